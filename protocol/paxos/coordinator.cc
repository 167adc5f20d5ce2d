#include "protocol/paxos/coordinator.h"

#include <algorithm>
#include <utility>

#include "protocol/fiber/stack_note.h"
#include "protocol/paxos/member_steps.h"

namespace holdfast {

Coordinator::Coordinator(Proposer::Wiring wiring, Proposer& proposer, CatchUp& catchup)
    : w_(wiring),
      proposer_(proposer),
      catchup_(catchup),
      work_(wiring.scheduler),
      settled_(wiring.scheduler) {}

// --- election

ElectResult Coordinator::elect() {
  if (state_ == State::kElecting) return {.failure = Failure::kBusy};
  if (state_ == State::kElected) step_down(Failure::kRestarted);
  if (w_.replica.image().metadata().status != Status::kVoting) {
    return {.failure = Failure::kNotVoting};
  }

  // This guard resets the state if the election does not succeed, even if the caller's fiber is
  // cancelled.
  class Campaigning {
   public:
    explicit Campaigning(State& state) : state_(state) { state_ = State::kElecting; }

    ~Campaigning() {
      if (state_ == State::kElecting) state_ = State::kIdle;
    }

   private:
    State& state_;
  } campaigning(state_);

  HOLDFAST_CHECK(window_.empty() && queue_.empty(), window_.size(), queue_.size());
  HOLDFAST_CHECK(unsent_ == 0 && keyed_.empty(), unsent_, keyed_.spans());
  abandoned_ = Failure::kNone;
  asked_ = promised_ = false;
  const Ballot ballot = w_.ballots.next();
  if (abandoned_ != Failure::kNone) {
    w_.ports.tracer.reach(Point::kElectionForgone);
    return {.failure = abandoned_};
  }
  asked_ = true;
  ballot_ = ballot;
  // While ballots.next() waited for the disk, this replica may have promised other ballots.  Only a
  // higher one supersedes this election.
  superseded_ = w_.replica.image().metadata().promised > ballot;
  w_.ports.tracer.record(EventKind::kElecting, {ballot.value});
  Position end;
  const Failure failure = campaign(ballot, end);
  if (failure != Failure::kNone) {
    w_.ports.tracer.record(EventKind::kElectionLost,
                           {ballot.value, static_cast<std::uint64_t>(failure)});
    return {.failure = failure};
  }
  HOLDFAST_CHECK(state_ == State::kElecting && ballot_ == ballot, state_, ballot_, ballot);
  state_ = State::kElected;
  ++term_;
  acknowledged_ = end;
  stamp_ = w_.replica.image().last_stamp();
  open_request();
  follow_links();
  last_broadcast_ = w_.scheduler.now();
  w_.ports.tracer.record(EventKind::kElected, {ballot.value, end.value});
  // The election has learned every position up to `end`, so all of them are chosen.
  w_.replica.on_chosen({ballot, end});
  work_.notify_all();
  return {.term = term_, .end = end};
}

Failure Coordinator::campaign(Ballot ballot, Position& end) {
  HOLDFAST_REQUIRE(!promised_, ballot);
  Tracer& tracer = w_.ports.tracer;
  // A StackNote hashes local variables for the model checker.  This one need not say which phase of
  // the election is running, because each call below adds its own note.
  const StackNote note(w_.scheduler, "campaign", [&](StateHash& hash) {
    hash.add(ballot);
    hash.add(end);
  });
  deadline_ = w_.scheduler.now() + w_.options.election_deadline;
  const PromiseOutcome promised = proposer_.promise(ballot, std::nullopt, deadline_);
  switch (promised.phase) {
    case Phase::kRejected:
      tracer.reach(Point::kElectRejected);
      return Failure::kRejected;
    case Phase::kIgnored:
      tracer.reach(Point::kElectIgnored);
      return Failure::kTooFewVoters;
    case Phase::kTimedOut:
      tracer.reach(Point::kElectTimedOut);
      return Failure::kDeadline;
    case Phase::kNewMembers:
      return Failure::kNewMembers;
    case Phase::kTruncated:
    case Phase::kLearned:
      HOLDFAST_UNREACHABLE("an implicit promise names no position");
    case Phase::kAccepted:
      break;
  }
  // `end` includes the end of this member's own replica, because its votes may be for chosen values
  // even if its reply was not among the first quorum.
  promised_ = true;
  end = std::max(promised.end, w_.replica.image().voting_end());
  if (!w_.options.mesos_compat.d8) w_.replica.on_truncated(promised.begin);
  if (w_.replica.image().first_needed() <= end) tracer.reach(Point::kElectFills);
  // An election that can no longer be won stops running ballots for missing positions, because they
  // would only obstruct the rival candidate.
  const auto lost = [this] { return superseded_ || abandoned_ != Failure::kNone; };
  bool complete = false;
  // The loop repeats only if prolong_election() has moved the deadline.
  for (Instant tried; !complete && (tried == Instant() || (tried < deadline_ && !lost()));) {
    tried = deadline_;
    complete = catchup_.complete(end, CatchUp::Means::kFetchFill, RetryLimit{deadline_, lost});
  }
  if (superseded_) return Failure::kHigherPromise;
  if (abandoned_ != Failure::kNone) return abandoned_;
  if (!complete) {
    tracer.reach(Point::kElectTimedOut);
    return Failure::kDeadline;
  }
  return settle(ballot, end);
}

// The deadline is not extended if this candidate lacks entries that are known to be chosen, because
// another member may have them all and could be elected at once.
void Coordinator::prolong_election() {
  if (!electing() || !promised_ || !Links(w_).any_moves()) return;
  if (w_.replica.image().first_needed() <= w_.peers.chosen().upto) return;
  deadline_ = std::max(deadline_, w_.scheduler.now() + w_.options.election_deadline);
}

Failure Coordinator::settle(Ballot ballot, Position end) {
  if (w_.options.mesos_compat.d14) return Failure::kNone;
  const PromiseOutcome settled = proposer_.settle(ballot, end, deadline_);
  if (superseded_) return Failure::kHigherPromise;
  if (settled.phase == Phase::kAccepted) return abandoned_;
  if (settled.phase == Phase::kNewMembers) return Failure::kNewMembers;
  w_.ports.tracer.reach(Point::kElectOvertaken);
  if (settled.phase == Phase::kRejected) return Failure::kRejected;
  return settled.phase == Phase::kIgnored ? Failure::kTooFewVoters : Failure::kDeadline;
}

// --- writing

WriteResult Coordinator::not_elected(std::uint64_t term) const {
  WriteResult result{.outcome = Outcome::kFailed, .failure = Failure::kNotElected, .position = {}};
  if (term != 0) result.ended_by = term == term_ ? stepped_down_for_ : Failure::kRestarted;
  return result;
}

// All writes of a term share one request id.  The id shows that a reply belongs to this term, and
// the reply's positions say which writes it answers.
void Coordinator::open_request() {
  HOLDFAST_REQUIRE(elected(), state_);
  request_ = w_.requests.open(
      [this](const ReplySender& from, Message& reply) {
        if (auto* written = std::get_if<WriteReply>(&reply)) on_write_reply(from.node, *written);
      },
      [this](NodeId member) { forget_votes(member); },
      // This callback for a change of the member list is empty, because on_members_changed() and
      // continue_under_list() handle the change.
      [] {});
}

void Coordinator::follow_links() {
  const Links links(w_);
  limit_ = links.window();
  resend_delay_ = links.resend_delay();
}

bool Coordinator::has_room(std::size_t positions) const {
  const std::size_t used = window_end().value - acknowledged_.value;
  return window_.empty() || (used + positions <= limit_.positions && window_bytes_ < limit_.bytes);
}

void Coordinator::fill_window() {
  // A coordinator whose own disk stalls can go on with the votes of other members, but only until
  // its unwritten entries reach the memory limit.
  if (changing_ || (w_.replica.overloaded() && !retiring_)) return;
  while (state_ == State::kElected && !queue_.empty() && has_room(queue_.front()->count())) {
    put(std::move(queue_.front()));
    queue_.pop_front();
  }
}

void Coordinator::put(std::shared_ptr<Pending> pending) {
  HOLDFAST_REQUIRE(elected() && has_room(pending->count()), window_.size());
  Slot slot;
  slot.position = window_end().next();
  slot.pending = std::move(pending);
  const Instant now = w_.scheduler.now();
  // The deadline is measured in `waited_`, the total time that the coordinator's background fiber
  // has slept.  One poll interval is added, because the fiber's current sleep began before this
  // write but will count in full.
  slot.deadline = waited_ + poll_interval() + w_.options.write_deadline;
  window_bytes_ += slot.pending->bytes;
  slot.resend = resend_delay_;
  if (w_.options.resend_round_trips != 0) {
    // A large write also needs time at the disks, which are assumed to take 10 MB a second.
    const Duration writing = Duration::nanoseconds(static_cast<std::int64_t>(window_bytes_) * 100);
    slot.resend = std::min(slot.resend + writing, w_.options.resend_max);
  }
  slot.sent_at = now;
  slot.resend_at = now + slot.resend;
  place(*slot.pending, slot.position);
  record(EventKind::kProposed, slot);
  window_.push_back(std::move(slot));
  ++unsent_;
}

void Coordinator::record(EventKind kind, const Slot& slot) {
  const std::uint64_t flags = event_flags(slot.pending->value(), false);
  slot.pending->run.trace(w_.ports.tracer, kind, [&](Position position, std::uint64_t digest) {
    w_.ports.tracer.record(kind, {position.value, ballot_.value, flags, digest});
  });
}

bool Coordinator::send_new() {
  if (!queue_.empty()) fill_window();
  if (!queue_.empty()) w_.ports.tracer.reach(Point::kWindowQueued);
  if (unsent_ == 0) return false;
  while (unsent_ > 0)
    send_run();
  return true;
}

// Returns a request for the slots from the index `from` to below `end`, or for as many of them as
// fit into one frame.  The frame's size is limited, because the receiver would refuse a larger one.
// A slot with several positions has a frame of its own.
WriteRequest Coordinator::run_of(std::size_t from, std::size_t end) const {
  const RecordRun& first = window_[from].pending->run;
  WriteRequest request{ballot_, first.first.position, *first.first.value, {}, first.encoded};
  end = first.encoded ? from : std::min(end, from + WriteRequest::kPositionsMax);
  std::size_t bytes = first.size() + RecordRun::kEntryBytes;
  for (std::size_t i = from + 1; i < end; ++i) {
    const RecordRun& next = window_[i].pending->run;
    bytes += next.size() + RecordRun::kEntryBytes;
    if (next.encoded || bytes > w_.options.fetch_bytes_max) break;
    request.rest.push_back(*next.first.value);
  }
  return request;
}

// Sends the next unsent writes in one frame.
void Coordinator::send_run() {
  HOLDFAST_REQUIRE(unsent_ > 0 && unsent_ <= window_.size(), unsent_, window_.size());
  WriteRequest request = run_of(window_.size() - unsent_, window_.size());
  if (request.count() > 1) w_.ports.tracer.reach(Point::kWritesTogether);
  unsent_ -= request.rest.size() + 1;
  last_broadcast_ = w_.scheduler.now();
  request = w_.peers.broadcast_write(request_, std::move(request));
  // The local replica is asked last, because its reply may make this coordinator step down.
  w_.replica.on_write({w_.options.self, w_.peers.boot(), request_}, request);
}

Coordinator::Slot* Coordinator::slot_at(Position position) {
  if (state_ != State::kElected || position <= acknowledged_) return nullptr;
  const auto slot = std::ranges::lower_bound(window_, position, {}, &Slot::last);
  return slot == window_.end() ? nullptr : &*slot;
}

// Discards the votes of a member that has lost its disk since it cast them.  Chosen positions stay
// chosen.  For the other positions, the next resend asks that member again.
void Coordinator::forget_votes(NodeId member) {
  for (Slot& slot : window_) {
    if (slot.chosen) continue;
    if (slot.votes[member.value]) w_.ports.tracer.reach(Point::kVoteForgotten);
    slot.votes.reset(member.value);
    slot.vote_count = static_cast<std::uint16_t>(slot.votes.count());
    slot.ignored.reset(member.value);
  }
}

void Coordinator::on_write_reply(NodeId from, WriteReply& reply) {
  HOLDFAST_REQUIRE(w_.members.contains(from), from);
  if (reply.answer == Answer::kAccept && !reply.learned) {
    on_accept(from, reply.position, reply.last());
    return;
  }
  if (reply.answer == Answer::kIgnored) {
    on_ignored(from, reply.position, reply.last());
    return;
  }
  Slot* const slot = slot_at(reply.position);
  if (slot == nullptr) return;
  switch (reply.answer) {
    case Answer::kAccept:
      w_.ports.tracer.reach(Point::kStepDownLearned);
      step_down(Failure::kLearned);
      return;
    case Answer::kReject:
      w_.ports.tracer.reach(Point::kStepDownRejected);
      w_.ballots.observe(reply.ballot);
      if (w_.options.mesos_compat.d3) {
        continue_under_ballot(reply.ballot);
      } else {
        step_down(Failure::kRejected);
      }
      return;
    case Answer::kTruncated:
      w_.ports.tracer.reach(Point::kStepDownTruncated);
      step_down(Failure::kTruncated);
      return;
    case Answer::kIgnored:
      HOLDFAST_UNREACHABLE("answered above");
  }
}

void Coordinator::on_ignored(NodeId from, Position first, Position last) {
  for (Position p = std::max(first, acknowledged_.next()); p <= last;) {
    Slot* const slot = slot_at(p);
    if (slot == nullptr) return;
    p = slot->last().next();
    slot->ignored.set(from.value);
    if (w_.members.quorum().lost(slot->ignored.count())) {
      step_down(Failure::kTooFewVoters);
      return;
    }
  }
}

// A vote counts for a slot only if it covers all of its positions.
void Coordinator::on_accept(NodeId from, Position first, Position last) {
  auto slot = std::ranges::lower_bound(window_, first, {}, &Slot::position);
  bool is_in_order = slot == window_.begin() || std::prev(slot)->chosen;
  for (; slot != window_.end() && slot->last() <= last; ++slot) {
    const bool was_chosen = slot->chosen;
    count_vote(from, *slot);
    if (slot->chosen && !was_chosen && !is_in_order)
      w_.ports.tracer.reach(Point::kWindowOutOfOrder);
    is_in_order = slot->chosen;
  }
  if (elected() && !window_.empty() && window_.front().chosen) acknowledge();
}

void Coordinator::count_vote(NodeId from, Slot& slot) {
  if (slot.votes[from.value]) {
    w_.ports.tracer.reach(Point::kDuplicateAnswer);
    return;
  }
  slot.votes.set(from.value);
  ++slot.vote_count;
  HOLDFAST_CHECK(slot.vote_count <= w_.members.count(), slot.position, from);
  if (slot.chosen || !w_.members.quorum().reached(slot.vote_count)) return;
  slot.chosen = true;
  record(EventKind::kChosen, slot);
}

// Acknowledges the chosen positions at the front of the window, so that clients get their results
// in the order of positions.
void Coordinator::acknowledge() {
  std::vector<std::shared_ptr<Pending>> done;
  done.reserve(window_.size());
  MemberListPtr list;
  while (!window_.empty() && window_.front().chosen) {
    HOLDFAST_CHECK(window_.front().position == acknowledged_.next(), acknowledged_);
    done.push_back(std::move(window_.front().pending));
    window_bytes_ -= done.back()->bytes;
    if (done.back()->value().list) list = done.back()->value().list;
    acknowledged_ = done.back()->run.last();
    window_.pop_front();
  }
  HOLDFAST_CHECK(!list || (done.size() == 1 && window_.empty()), acknowledged_);
  // The local replica learns first, so that a client reads its own writes.
  decided_list_ = list != nullptr;
  w_.replica.on_chosen({ballot_, acknowledged_});
  if (list) continue_under_list(list);
  for (const auto& pending : done)
    finish(*pending, Outcome::kOk, Failure::kNone, pending->run.first.position);
  fill_window();
  if (window_.empty()) settled_.notify_all();
}

// Continues the term under the new member list.  No election is needed, because a quorum of the
// previous list has promised the ballot (docs/internals/proofs.md, 12).
void Coordinator::continue_under_list(const MemberListPtr& list) {
  // The local replica may not have voted for the list, in which case on_chosen() has not made it
  // learn the list.
  w_.replica.take_over(list);
  decided_list_ = false;
  if (!w_.replica.has_membership()) {
    // This coordinator may be the only member that knows that the list is chosen, so it tells the
    // others before it steps down.
    w_.peers.broadcast(RequestId{}, ChosenNotice{});
    step_down(Failure::kRemoved);
    return;
  }
  w_.requests.close(request_);
  open_request();
  changing_ = false;
}

void Coordinator::finish(Pending& pending, Outcome outcome, Failure failure, Position position) {
  HOLDFAST_REQUIRE(!pending.done, position);
  for (const IdempotencyKey key : pending.key_spans)
    keyed_.remove_span(key);
  pending.done = true;
  pending.result = {.outcome = outcome, .failure = failure, .position = position};
  pending.finished.notify_all();
}

void Coordinator::step_down(Failure reason) {
  HOLDFAST_CHECK(state_ == State::kElected);
  if (!has_room(1)) w_.ports.tracer.reach(Point::kStepDownFull);
  state_ = State::kIdle;
  retiring_ = false;
  changing_ = false;
  decided_list_ = false;
  stepped_down_for_ = reason;
  w_.requests.close(request_);
  settled_.notify_all();
  w_.ports.tracer.record(EventKind::kSteppedDown,
                         {ballot_.value, static_cast<std::uint64_t>(reason)});
  give_up_writes(reason);
}

// Imitates Mesos (MesosCompat::d3): after a rejection the coordinator gives up its writes, but
// stays elected and continues under the winner's ballot.
void Coordinator::continue_under_ballot(Ballot winner) {
  give_up_writes(Failure::kRejected);
  w_.requests.close(request_);
  open_request();
  ballot_ = winner;
}

void Coordinator::give_up_writes(Failure reason) {
  // A write that was sent has an unknown outcome.  A write that was never sent has certainly
  // failed.
  const std::size_t sent = window_.size() - unsent_;
  for (std::size_t i = 0; i < window_.size(); ++i) {
    const Outcome outcome = i < sent ? Outcome::kUnknown : Outcome::kFailed;
    finish(*window_[i].pending, outcome, reason, Position{});
  }
  for (const auto& pending : queue_)
    finish(*pending, Outcome::kFailed, reason, Position{});
  window_.clear();
  window_bytes_ = 0;
  unsent_ = 0;
  queue_.clear();
  HOLDFAST_CHECK(keyed_.empty(), keyed_.spans());
}

void Coordinator::abandon(Failure reason) {
  if (elected()) {
    step_down(reason);
  } else if (electing()) {
    abandoned_ = reason;
    promised_ = false;
  }
}

void Coordinator::forgo() {
  if (electing() && !asked_) abandoned_ = Failure::kForgone;
}

bool Coordinator::drain(std::uint64_t term) {
  settled_.await([&] { return !elected() || term_ != term || window_.empty(); });
  return elected() && term_ == term;
}

ChangeResult Coordinator::change_members(MemberList next) {
  if (!elected()) return {.failure = Failure::kNotElected};
  if (changing_ || retiring_) return {.failure = Failure::kBusy};
  if (next.version != w_.members.version() + 1) return {.failure = Failure::kNewMembers};
  const std::uint64_t term = term_;
  const StackNote note(w_.scheduler, "change members", [&](StateHash& hash) {
    hash.add(term);
    hash.add(next.digest());
  });

  // This guard blocks appends during a membership change, and admits them again even if the
  // caller's fiber is cancelled.  If the new member list is already in flight, appends stay
  // blocked, because the list must be the only write in flight.
  class Changing {
   public:
    Changing(Coordinator& coordinator, std::uint64_t term) : of_(coordinator), term_(term) {
      of_.changing_ = true;
    }

    ~Changing() {
      if (!of_.elected() || of_.term_ != term_ || of_.writes_list()) return;
      of_.changing_ = false;
      of_.fill_window();
    }

   private:
    Coordinator& of_;
    std::uint64_t term_;
  };

  {
    const Changing changing(*this, term);
    if (!drain(term)) return {.failure = stepped_down_for_};
    if (ChangeResult confirmed = confirm(next); !confirmed.ok()) return confirmed;
    const Failure written = write_list(std::move(next));
    if (written != Failure::kNone) return {.failure = written};
  }
  // Once a NOP is chosen under the new list, a quorum of the new members has that list on disk.
  const Failure done = write(term, Value::nop()).failure;
  return {.failure = done == Failure::kNotElected ? stepped_down_for_ : done};
}

bool Coordinator::writes_list() const {
  return !window_.empty() && window_.front().pending->value().list;
}

// Has members confirm that they have learned the log so far, before the member list `next` is
// written.  Together with the joining members, they must also be a quorum of `next`.  Otherwise
// nothing could be chosen after the change.  A list that finishes an upgrade needs every member,
// because a member that runs the previous release could not read it.
ChangeResult Coordinator::confirm(const MemberList& next) {
  const bool needs_all = next.format > std::max(kFormat4, w_.members.describe().format);
  // Appends are blocked during the confirmation, so it gets only a part of `write_deadline`.
  const Duration patience = w_.options.write_deadline / 4;
  const std::uint64_t term = term_;
  std::size_t newcomers = 0;
  for (const ListedMember& member : next.members)
    newcomers += w_.members.contains(member.id) ? 0 : 1;
  const auto has = [](const std::vector<NodeId>& ids, NodeId id) {
    return std::ranges::find(ids, id) != ids.end();
  };
  const auto suffice = [&](const std::vector<NodeId>& accepted) {
    const auto stay = static_cast<std::size_t>(
        std::ranges::count_if(accepted, [&](NodeId id) { return next.find(id) != nullptr; }));
    return Quorum(next.members.size()).reached(stay + newcomers) &&
           (!needs_all || stay == w_.members.count());
  };
  const PromiseOutcome confirmed = proposer_.confirm(
      ballot_, acknowledged_, suffice, w_.scheduler.now() + patience, next.format);
  if (!elected() || term_ != term) return {.failure = stepped_down_for_};
  if (confirmed.phase == Phase::kAccepted) return {};
  if (confirmed.phase == Phase::kRejected) {
    w_.ports.tracer.reach(Point::kStepDownRejected);
    step_down(Failure::kRejected);
    return {.failure = Failure::kRejected};
  }
  w_.ports.tracer.reach(Point::kChangeGivenUp);
  std::string missing;
  for (const NodeId id : w_.members.now().members) {
    if (has(confirmed.accepted, id)) continue;
    missing += (missing.empty() ? "" : ", ") + std::to_string(id.value);
  }
  return {.failure = Failure::kDeadline,
          .why = "members that have not confirmed that they have the whole log: " + missing};
}

Failure Coordinator::write_list(MemberList next) {
  HOLDFAST_REQUIRE(changing_ && window_.empty(), window_.size());
  seal(next, w_.members.describe(), w_.peers.seen());
  auto pending =
      std::make_shared<Pending>(w_.scheduler, Value::members(MemberListPtr(std::move(next))));
  put(pending);
  return await(InFlight{pending}).failure;
}

bool Coordinator::retire() {
  if (!elected()) return false;
  retiring_ = true;
  fill_window();
  const std::uint64_t term = term_;
  const auto same = [&] { return elected() && term_ == term; };
  settled_.await([&] { return !same() || (window_.empty() && queue_.empty()); });
  if (!same()) return false;
  step_down(Failure::kHandedOver);
  return true;
}

// --- other events

void Coordinator::close(Position upto) {
  // This function appends NOPs up to `upto`.  A request that reaches further than the largest
  // window cannot be about writes that were in flight, and is ignored.
  if (!elected()) return;
  Position planned = window_end();
  for (const auto& pending : queue_)
    planned = planned + pending->count();
  if (upto <= planned || upto.value - planned.value > NodeOptions::kFarWindowMax) return;
  w_.ports.tracer.reach(Point::kRangeClosed);
  for (std::uint64_t n = upto.value - planned.value; n > 0; --n)
    queue_.push_back(std::make_shared<Pending>(w_.scheduler, Value::nop()));
  fill_window();
}

void Coordinator::on_members_changed() {
  if (!decided_list_) abandon(Failure::kNewMembers);
}

void Coordinator::on_vote_lost() {
  superseded_ = true;
  if (elected()) step_down(Failure::kNotVoting);
}

void Coordinator::drive() {
  while (true) {
    if (!elected()) {
      w_.scheduler.rest("idle coordinator");
      work_.wait();
      continue;
    }
    const Instant now = w_.scheduler.now();
    if (!window_.empty() && window_.front().deadline <= waited_) {
      w_.ports.tracer.reach(Point::kStepDownDeadline);
      step_down(Failure::kDeadline);
      continue;
    }
    follow_links();
    resend_overdue(now);
    if (!elected()) continue;
    // Appends that were queued while the replica was overloaded may fit into the window now.
    fill_window();
    if (last_broadcast_ + w_.options.chosen_interval <= now) {
      w_.peers.broadcast(RequestId{}, ChosenNotice{});
      last_broadcast_ = now;
    }
    w_.scheduler.rest("coordinator");
    w_.scheduler.sleep_for(poll_interval());
    if (!is_front_moving()) waited_ = waited_ + poll_interval();
  }
}

void Coordinator::on_implicit_promise(Ballot ballot) {
  if (ballot <= ballot_) return;
  superseded_ = true;
  if (!elected() || w_.options.mesos_compat.d3) return;
  w_.ports.tracer.reach(Point::kStepDownPromise);
  step_down(Failure::kHigherPromise);
}

void Coordinator::on_learned(Position position) {
  // This coordinator acknowledges its own positions before the replica learns them.  So a learned
  // position above `acknowledged_` was decided by another proposer.
  if (!elected() || position <= acknowledged_ || w_.options.mesos_compat.d3) return;
  w_.ports.tracer.reach(Point::kStepDownLearned);
  step_down(Failure::kLearned);
}

void Coordinator::on_chosen_heard(const ChosenUpto& chosen) {
  if (!elected() || chosen.ballot <= ballot_ || w_.options.mesos_compat.d3) return;
  w_.ports.tracer.reach(Point::kStepDownPair);
  step_down(Failure::kHigherPair);
}

}  // namespace holdfast
