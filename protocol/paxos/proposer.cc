#include "protocol/paxos/proposer.h"

#include <algorithm>
#include <bitset>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"
#include "protocol/paxos/links.h"
#include "protocol/replica/state_names.h"

namespace holdfast {
namespace {

// Counts the replies of each kind, and says whether they decide the phase.
struct Tally {
  Quorum quorum;
  std::size_t accepts = 0;
  std::size_t rejects = 0;
  std::size_t ignores = 0;
  std::size_t truncates = 0;
  bool learned = false;

  void count(Answer answer) {
    switch (answer) {
      case Answer::kAccept:
        ++accepts;
        return;
      case Answer::kReject:
        ++rejects;
        return;
      case Answer::kIgnored:
        ++ignores;
        return;
      case Answer::kTruncated:
        ++truncates;
        return;
    }
  }

  // Returns nullopt if more replies are needed.  A rejection decides the phase only once a quorum
  // has accepted or rejected, or once a quorum of accepts is impossible.  So a single member with a
  // higher promise cannot end the phase at once.
  std::optional<Phase> decided() const {
    if (learned) return Phase::kLearned;
    if (truncates > 0) return Phase::kTruncated;
    if (quorum.reached(accepts)) return Phase::kAccepted;
    if (rejects > 0 && quorum.reached(accepts + rejects)) return Phase::kRejected;
    if (quorum.lost(ignores)) return Phase::kIgnored;
    if (quorum.lost(ignores + rejects)) return Phase::kRejected;
    return std::nullopt;
  }
};

template <typename Reply, typename Learned>
Tally tally(Quorum quorum, const std::vector<std::pair<NodeId, Reply>>& replies, Learned learned) {
  HOLDFAST_REQUIRE(replies.size() <= quorum.members(), replies.size(), quorum.members());
  Tally tally{.quorum = quorum};
  for (const auto& [from, reply] : replies) {
    // A reply that reports the position's chosen value is not a vote, but it decides the phase by
    // itself (docs/internals/origins.md, D6).
    if (learned(reply)) {
      tally.learned = true;
    } else {
      tally.count(reply.answer);
    }
  }
  return tally;
}

bool says_learned(const PromiseReply& reply) {
  return reply.action && reply.action->learned;
}

bool says_learned(const WriteReply& reply) {
  return reply.learned.has_value();
}

void merge(const PromiseReply& reply, PromiseOutcome& outcome) {
  if (reply.answer == Answer::kReject) outcome.ballot = std::max(outcome.ballot, reply.ballot);
  if (reply.answer == Answer::kTruncated || reply.answer == Answer::kAccept) {
    outcome.begin = std::max(outcome.begin, reply.begin);
    outcome.end = std::max(outcome.end, reply.end);
  }
  if (!reply.action || reply.answer != Answer::kAccept) return;
  const bool better =
      !outcome.action || reply.action->learned ||
      (!outcome.action->learned && outcome.action->performed < reply.action->performed);
  if (better) outcome.action = reply.action;
}

std::vector<NodeId> accepted_by(const std::vector<std::pair<NodeId, PromiseReply>>& replies) {
  std::vector<NodeId> members;
  for (const auto& [from, reply] : replies)
    if (reply.answer == Answer::kAccept) members.push_back(from);
  return members;
}

template <typename Reply>
void forget_ignored(Gather<Reply>& gather) {
  if constexpr (requires { &Reply::answer; }) {
    std::vector<NodeId> members;
    for (const auto& [from, reply] : gather.replies())
      if (reply.answer == Answer::kIgnored) members.push_back(from);
    for (const NodeId member : members)
      gather.forget(member);
  }
}

// Returns the delay before a request is first resent.  The delay is short for a request with
// `whole`, which asks members to confirm that they have the whole log before the member list
// changes: appends wait for that, and a member that lacks a few entries answers only when it is
// asked again.  It still includes the time that the links need.
Duration first_resend(const Message& message, const Proposer::Wiring& w) {
  const auto* const promise = std::get_if<PromiseRequest>(&message);
  if (promise == nullptr || !promise->whole) return Links(w).resend_delay();
  const Duration for_links = Links(w).resend_delay() - w.options.resend_min;
  return std::max(w.options.resend_min / 16 + for_links, Duration::microseconds(100));
}

// Tracks whether a request or its replies are still being transferred, so that the proposer neither
// resends the request nor gives up too early on a slow link.  This applies only where entries can
// be involved: to writes, and to promises for one position, whose replies can carry a vote.
class Transfers {
 public:
  Transfers(const Proposer::Wiring& w, const Message& request) : w_(w) {
    const auto* const promise = std::get_if<PromiseRequest>(&request);
    is_on_ = promise == nullptr || promise->position.has_value();
  }

  // Checks the links to the members that have not answered.  Returns true if a long transfer is
  // making progress on one of them.  It also returns true if that was so at the previous call,
  // because a member needs some time to answer what has just arrived.
  template <typename Reply>
  bool look(const Gather<Reply>& gather) {
    const Links links(w_);
    const bool has_moved = std::exchange(is_moving_, false);
    was_busy_ = std::exchange(busy_, {});
    for (const NodeId id : w_.members.now().members) {
      if (!is_on_ || gather.answered(id)) continue;
      const LinkView link = links.to(id);
      busy_[id.value] = link.is_sending || links.is_receiving(link);
      is_moving_ = is_moving_ || links.is_moving(link);
    }
    return is_moving_ || has_moved;
  }

  // Returns true if the request or its reply may still be on the link to `member`.
  bool is_busy(NodeId member) const { return busy_[member.value] || was_busy_[member.value]; }

 private:
  const Proposer::Wiring& w_;
  bool is_on_ = false;
  bool is_moving_ = false;
  std::bitset<256> busy_;
  std::bitset<256> was_busy_;
};

}  // namespace

void Proposer::ask_self(RequestId request, const Message& message) {
  const Asker self{w_.options.self, w_.peers.boot(), request};
  if (const auto* promise = std::get_if<PromiseRequest>(&message)) {
    w_.replica.on_promise(self, *promise);
  } else if (const auto* write = std::get_if<WriteRequest>(&message)) {
    w_.replica.on_write(self, *write);
  } else {
    w_.replica.on_recover(self, std::get<RecoverRequest>(message));
  }
}

template <typename Reply, typename Enough>
bool Proposer::call(const Message& message,
                    Instant deadline,
                    Gather<Reply>& gather,
                    Enough enough) {
  const std::uint64_t version = w_.members.version();
  bool ended = false;
  OpenRequest request(
      w_.requests,
      [&](const ReplySender& from, Message& reply) {
        // Replies under two member lists are not a quorum of either list.
        HOLDFAST_CHECK(w_.members.version() == version, version);
        auto* expected = std::get_if<Reply>(&reply);
        if (expected == nullptr) return;
        if (!gather.offer(from.node, std::move(*expected))) {
          w_.ports.tracer.reach(Point::kDuplicateAnswer);
        }
      },
      [&](NodeId member) { gather.forget(member); },
      [&] {
        ended = true;
        gather.wake();
      });
  Duration resend = first_resend(message, w_);
  Transfers transfers(w_, message);
  while (true) {
    if (!gather.answered(w_.options.self)) ask_self(request.id(), message);
    w_.peers.broadcast(request.id(), message, [&](NodeId id) {
      return !gather.answered(id) && !transfers.is_busy(id);
    });
    const StackNote note(w_.scheduler, "call", [&](StateHash& hash) {
      add_to(hash, message);
      hash.add(request.id());
      hash.add(deadline);
      hash.add(resend);
      add_answers(hash, gather.replies());
    });
    const NotedWait wait(w_.scheduler, "for answers");
    const Instant again = std::min(deadline, w_.scheduler.now() + resend);
    const auto over = [&](const auto& replies) { return ended || enough(replies); };
    if (gather.wait_until(again, over)) return !ended;
    resend = std::min(resend * 2, w_.options.resend_max);
    if (transfers.look(gather)) deadline = std::max(deadline, w_.scheduler.now() + resend);
    if (w_.scheduler.now() >= deadline) return !ended;
    // A deadline may have grown long during an outage, and a member that has ignored the request
    // may have recovered since.  Its answer was no vote, so it can be asked again.
    if (w_.scheduler.now() + w_.options.recovery_deadline < deadline) forget_ignored(gather);
  }
}

PromiseOutcome Proposer::promise(Ballot ballot,
                                 std::optional<Position> position,
                                 Instant deadline) {
  return promise(PromiseRequest{ballot, position}, deadline);
}

PromiseOutcome Proposer::settle(Ballot ballot, Position end, Instant deadline) {
  return promise(PromiseRequest{.ballot = ballot, .position = {}, .settles = end}, deadline);
}

PromiseOutcome Proposer::confirm(
    Ballot ballot, Position upto, const Suffice& suffice, Instant deadline, std::uint32_t format) {
  const PromiseRequest request{
      .ballot = ballot, .position = {}, .settles = upto, .whole = true, .format = format};
  return promise(request, deadline, suffice);
}

PromiseOutcome Proposer::promise(const PromiseRequest& request,
                                 Instant deadline,
                                 const Suffice& suffice) {
  const Quorum quorum = w_.members.quorum();
  Gather<PromiseReply> gather(w_.scheduler);
  const auto learned = [](const PromiseReply& reply) { return says_learned(reply); };
  const auto decided = [&](const auto& replies) {
    const auto phase = tally(quorum, replies, learned).decided();
    if (phase != Phase::kAccepted || !suffice) return phase;
    std::vector<NodeId> accepted = accepted_by(replies);
    if (suffice(accepted)) return phase;
    // A member that has answered is not asked again.  So waiting makes sense only if the condition
    // would hold once all the silent members have accepted.
    for (const NodeId id : w_.members.now().members)
      if (!gather.answered(id)) accepted.push_back(id);
    return suffice(accepted) ? std::nullopt : std::optional(Phase::kTimedOut);
  };
  const bool counts = call(
      request, deadline, gather, [&](const auto& replies) { return decided(replies).has_value(); });
  if (!counts) return {.phase = Phase::kNewMembers};
  PromiseOutcome outcome;
  for (const auto& [from, reply] : gather.replies())
    merge(reply, outcome);
  outcome.accepted = accepted_by(gather.replies());
  outcome.phase = decided(gather.replies()).value_or(Phase::kTimedOut);
  w_.ballots.observe(outcome.ballot);
  return outcome;
}

WriteOutcome Proposer::write(Ballot ballot,
                             Position position,
                             const Value& value,
                             Instant deadline) {
  const Quorum quorum = w_.members.quorum();
  w_.ports.tracer.record(EventKind::kProposed,
                         {position.value, ballot.value, event_flags(value, false), value.digest()});
  Gather<WriteReply> gather(w_.scheduler);
  const auto learned = [](const WriteReply& reply) { return says_learned(reply); };
  const WriteRequest request{ballot, position, value};
  const bool counts = call(request, deadline, gather, [&](const auto& replies) {
    return tally(quorum, replies, learned).decided().has_value();
  });
  if (!counts) return {.phase = Phase::kNewMembers};
  WriteOutcome outcome;
  for (const auto& [from, reply] : gather.replies()) {
    if (reply.answer == Answer::kReject) outcome.ballot = std::max(outcome.ballot, reply.ballot);
    if (reply.answer == Answer::kTruncated) outcome.begin = std::max(outcome.begin, reply.begin);
    if (reply.learned) outcome.action = reply.learned;
  }
  outcome.phase = tally(quorum, gather.replies(), learned).decided().value_or(Phase::kTimedOut);
  if (outcome.phase == Phase::kAccepted) {
    w_.ports.tracer.record(
        EventKind::kChosen,
        {position.value, ballot.value, event_flags(value, false), value.digest()});
  }
  w_.ballots.observe(outcome.ballot);
  return outcome;
}

void Proposer::learn_everywhere(Action action) {
  HOLDFAST_REQUIRE(action.value.has_value(), action.position);
  action.learned = true;
  w_.replica.on_learned(action);
  w_.peers.broadcast(RequestId{}, Learned{std::move(action)});
}

void Proposer::skip_truncated(Position position, const Begin& begin) {
  const bool one_by_one = w_.options.mesos_compat.d8;
  w_.replica.on_truncated(one_by_one ? Begin{position.next(), std::nullopt} : begin);
}

bool Proposer::fill(Position position, const RetryLimit& patience) {
  // Proposers that compete for one position obstruct each other, until one finishes between two
  // attempts of the others.  More competitors need longer pauses, so the backoff doubles up to this
  // factor.
  constexpr std::int64_t kBackoffGrowthMax = 64;
  std::int64_t growth = 1;
  const StackNote note(w_.scheduler, "fill", [&](StateHash& hash) {
    hash.add(position);
    hash.add(patience.deadline);
    hash.add(static_cast<std::uint64_t>(growth));
  });
  const auto is_known = [&] { return !w_.replica.image().missing(position); };
  while (!is_known()) {
    if (patience.over(w_.scheduler.now())) return false;
    if (fill_once(position, patience)) {
      // The position is now learned or truncated.  A truncation takes effect only when its
      // tombstone is durable, so the fiber may have to wait.
      const NotedWait wait(w_.scheduler, "until it is known");
      maybe(w_.replica.progress().await_until(patience.deadline, is_known));
      continue;
    }
    const Duration backoff = w_.options.backoff * growth;
    growth = std::min(growth * 2, kBackoffGrowthMax);
    const Duration pause = w_.ports.random.between(RandomStream::kBackoff, backoff, backoff * 2);
    const NotedWait wait(w_.scheduler, "to try again");
    const Instant retry_at = std::min(patience.deadline, w_.scheduler.now() + pause);
    maybe(w_.replica.progress().await_until(retry_at, is_known));
  }
  return true;
}

// A vote is void if a later election found nothing chosen at its position, because that election's
// quorum no longer votes at lower ballots.  A proposer must not propose the value of such a vote,
// since the client may have appended the entry again elsewhere (docs/internals/proofs.md, 7).
bool Proposer::is_void(Position position, const Action& vote) const {
  if (w_.options.mesos_compat.d14) return false;
  const ChosenUpto& settled = w_.peers.chosen();
  return position > settled.upto && vote.performed < settled.ballot;
}

// Runs both Paxos phases once, under a fresh ballot.  Returns true if the position is decided.
bool Proposer::fill_once(Position position, const RetryLimit& patience) {
  Tracer& tracer = w_.ports.tracer;
  const Ballot ballot = w_.ballots.next();
  // The caller may have given up while ballots.next() waited for the disk.  The ballot would then
  // only obstruct other proposers.
  if (patience.over(w_.scheduler.now())) return false;
  const Instant deadline = patience.deadline;
  const StackNote note(w_.scheduler, "ballot", [&](StateHash& hash) { hash.add(ballot); });
  PromiseOutcome promised = promise(ballot, position, deadline);
  switch (promised.phase) {
    case Phase::kLearned:
      tracer.reach(Point::kFillLearned);
      learn_everywhere(std::move(*promised.action));
      return true;
    case Phase::kTruncated:
      tracer.reach(Point::kFillTruncated);
      skip_truncated(position, promised.begin);
      return true;
    case Phase::kRejected:
      tracer.reach(Point::kFillRejected);
      return false;
    case Phase::kIgnored:
    case Phase::kTimedOut:
    case Phase::kNewMembers:
      return false;
    case Phase::kAccepted:
      break;
  }
  HOLDFAST_CHECK(!promised.action || promised.action->position == position, position);
  HOLDFAST_CHECK(
      !promised.action || promised.action->performed < ballot || w_.options.mesos_compat.d1,
      position,
      ballot);
  if (promised.action && is_void(position, *promised.action)) {
    tracer.reach(Point::kFillVoid);
    promised.action.reset();
  }
  // Rule P2c of "Paxos Made Simple": propose the value of the highest vote that the quorum
  // reported.  If there is no vote, any value is allowed, so propose a NOP.
  tracer.reach(promised.action ? Point::kFillAdopts : Point::kFillNop);
  const Value value = promised.action ? *promised.action->value : Value::nop();
  WriteOutcome written = write(ballot, position, value, deadline);
  switch (written.phase) {
    case Phase::kAccepted:
      learn_everywhere(
          {.position = position, .promised = ballot, .performed = ballot, .value = value});
      return true;
    case Phase::kLearned:
      learn_everywhere(std::move(*written.action));
      return true;
    case Phase::kTruncated:
      tracer.reach(Point::kFillTruncated);
      skip_truncated(position, written.begin);
      return true;
    case Phase::kRejected:
      tracer.reach(Point::kFillRejected);
      return false;
    case Phase::kIgnored:
    case Phase::kTimedOut:
    case Phase::kNewMembers:
      return false;
  }
  HOLDFAST_UNREACHABLE("phase");
}

void add_to(StateHash& hash, const Proposer::PeerStatus& testimony) {
  hash.add(testimony.member);
  hash.add(testimony.boot);
  hash.add(testimony.incarnation);
  hash.add(testimony.knows_voting);
  add_to(hash, Message(testimony.reply));
}

std::vector<Proposer::PeerStatus> Proposer::interview(const RecoverRequest& request,
                                                      Instant deadline,
                                                      const Until& enough,
                                                      Witnesses witnesses) {
  std::vector<PeerStatus> heard;
  while (true) {
    const std::uint64_t version = w_.members.version();
    interview_once(request, deadline, enough, witnesses, heard);
    const bool over = w_.scheduler.now() >= deadline || enough(heard);
    if (over || version == w_.members.version()) return heard;
  }
}

// Sends the status request to the members of the present member list, and collects their replies in
// `heard`.  If the list changes meanwhile, this returns with `heard` empty.
void Proposer::interview_once(const RecoverRequest& request,
                              Instant deadline,
                              const Until& enough,
                              Witnesses witnesses,
                              std::vector<PeerStatus>& heard) {
  Event answered(w_.scheduler);
  bool ended = false;
  const auto known = [&](NodeId id) {
    return std::ranges::find(heard, id, &PeerStatus::member) != heard.end();
  };
  OpenRequest open(
      w_.requests,
      [&](const ReplySender& from, Message& message) {
        auto* reply = std::get_if<RecoverReply>(&message);
        if (reply == nullptr) return;
        const bool counts = w_.peers.counts(from.node, from.incarnation, message);
        if (!counts && witnesses == Witnesses::kCounted) return;
        if (known(from.node)) {
          w_.ports.tracer.reach(Point::kDuplicateAnswer);
          return;
        }
        // `heard` is sorted by member id, so that no decision depends on the order of arrival.
        const auto after =
            std::ranges::find_if(heard, [&](const PeerStatus& t) { return from.node < t.member; });
        heard.insert(after, {from.node, from.boot, from.incarnation, from.knows_voting, *reply});
        answered.notify_all();
      },
      [&](NodeId member) {
        if (witnesses == Witnesses::kAny) return;
        std::erase_if(heard, [member](const PeerStatus& t) { return t.member == member; });
      },
      [&] {
        ended = true;
        heard.clear();
        answered.notify_all();
      });
  Duration resend = Links(w_).resend_delay();
  while (true) {
    if (!known(w_.options.self)) ask_self(open.id(), request);
    w_.peers.broadcast(open.id(), request, [&](NodeId id) { return !known(id); });
    const StackNote note(w_.scheduler, "interview", [&](StateHash& hash) {
      add_to(hash, request);
      hash.add(witnesses);
      hash.add(open.id());
      hash.add(deadline);
      hash.add(resend);
      hash.add(heard.size());
      for (const PeerStatus& testimony : heard)
        add_to(hash, testimony);
    });
    const NotedWait wait(w_.scheduler, "for testimonies");
    const Instant again = std::min(deadline, w_.scheduler.now() + resend);
    const bool over = answered.await_until(again, [&] { return ended || enough(heard); });
    if (over || w_.scheduler.now() >= deadline) return;
    resend = std::min(resend * 2, w_.options.resend_max);
  }
}

std::optional<Proposer::Bounds> Proposer::recover_bounds(Instant deadline) {
  const auto enough = [&](const std::vector<PeerStatus>& heard) {
    const auto voting = std::ranges::count(
        heard, Status::kVoting, [](const PeerStatus& t) { return t.reply.status; });
    return w_.members.quorum().reached(static_cast<std::size_t>(voting));
  };
  const StackNote note(w_.scheduler, "bounds", [](StateHash&) {});
  const std::vector<PeerStatus> heard = interview({}, deadline, enough);
  if (!enough(heard)) return std::nullopt;
  std::optional<Bounds> bounds;
  for (const PeerStatus& t : heard) {
    if (t.reply.status != Status::kVoting) continue;
    if (!bounds) bounds = Bounds{t.reply.begin, t.reply.end};
    bounds->begin = std::min(bounds->begin, t.reply.begin);
    bounds->end = std::max(bounds->end, t.reply.end);
  }
  HOLDFAST_CHECK(bounds.has_value(), heard.size());
  return bounds;
}

void Proposer::fetch(const FetchRequest& request,
                     Instant deadline,
                     const std::function<bool(NodeId)>& wanted,
                     const std::function<bool(FetchReply&)>& sink,
                     bool is_for_gaps) {
  HOLDFAST_REQUIRE(request.from <= request.to, request.from, request.to);
  std::size_t expected = 0;
  for (const NodeId id : w_.members.now().members) {
    if (id != w_.options.self && wanted(id)) ++expected;
  }
  if (expected == 0) return;
  Event own(w_.scheduler);
  Event& answered = is_for_gaps ? w_.replica.progress() : own;
  std::vector<NodeId> heard;
  bool enough = false;
  const auto take = [&](const ReplySender& from, Message& message) {
    auto* reply = std::get_if<FetchReply>(&message);
    if (reply == nullptr) return;
    if (std::find(heard.begin(), heard.end(), from.node) != heard.end()) {
      w_.ports.tracer.reach(Point::kDuplicateAnswer);
      return;
    }
    heard.push_back(from.node);
    enough = sink(*reply) || enough;
    answered.notify_all();
  };
  // A fetch returns only chosen values, which stay true even if their sender loses its disk or the
  // member list changes.  So the callback that would discard a member's replies does nothing.
  OpenRequest open(w_.requests, take, [](NodeId) {});
  w_.peers.broadcast(open.id(), request, wanted);
  const StackNote note(w_.scheduler, "fetch", [&](StateHash& hash) {
    hash.add(open.id());
    hash.add(deadline);
    hash.add(std::uint64_t{enough});
    std::vector<NodeId> members = heard;
    std::ranges::sort(members);
    for (const NodeId member : members)
      hash.add(member);
  });
  const NotedWait wait(w_.scheduler, "for actions");
  const auto is_over = [&] {
    return enough || heard.size() >= expected ||
           (is_for_gaps && w_.replica.image().missing(request.from, request.to, 1).empty());
  };
  // The deadline may have grown long during an outage.  So a fetch for gaps is repeated meanwhile,
  // also to the members that had nothing, unless its answer may be under way.
  const Links links(w_);
  while (is_for_gaps && w_.scheduler.now() + w_.options.resend_max * 2 < deadline) {
    if (answered.await_until(w_.scheduler.now() + w_.options.resend_max, is_over)) return;
    if (links.any_moves()) continue;
    heard.clear();
    w_.peers.broadcast(open.id(), request, wanted);
  }
  if (answered.await_until(deadline, is_over)) return;
  for (const NodeId id : std::vector(w_.members.now().members)) {
    const auto has_answered = [&] { return is_over() || std::ranges::count(heard, id) != 0; };
    if (wanted(id)) await_queued(id, answered, has_answered);
  }
}

// Waits for the frames that `member` has queued for this member, because the reply may be among
// them, but only as long as bytes keep arriving.  A member with a slow disk may queue its reply
// only during that wait, so the wait is repeated once.  Repeating it without a limit would never
// end on a link that is always busy.
void Proposer::await_queued(NodeId member, Event& answered, const std::function<bool()>& is_over) {
  const Links links(w_);
  for (int turn = 0; turn < 2 && !is_over(); ++turn) {
    LinkView link = links.to(member);
    const std::uint64_t end = link.received_bytes + link.expected_bytes;
    for (; links.is_receiving(link) && link.received_bytes < end; link = links.to(member))
      if (answered.await_until(w_.scheduler.now() + links.resend_delay(), is_over)) return;
  }
}

}  // namespace holdfast
