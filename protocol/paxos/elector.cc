#include "protocol/paxos/elector.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "protocol/fiber/stack_note.h"
#include "protocol/replica/state_names.h"

namespace holdfast {

namespace {

// The coordinator hands over to a preferred member that has been ready for this many election
// timeouts in a row.  The number doubles with each hand-over by this member, up to a limit, so that
// a member that keeps losing the role is offered it less often.
constexpr std::uint64_t kHealthyTimeouts = 4;
constexpr unsigned kHealthyDoublingsMax = 6;

// A disk counts as stalled if it has had work, but has finished no batch, for this many election
// timeouts.
constexpr std::uint64_t kStalledTimeouts = 2;

// After the connection to the coordinator has ended, a member waits between 1/32 and 1/8 of an
// election timeout before it asks for support, so that candidates on a fast network seldom
// collide.  All members notice the disconnection within 1/32 of the timeout.
constexpr std::int64_t kDisconnectedLeast = 32;
constexpr std::int64_t kDisconnectedMost = 8;

}  // namespace

Elector::Elector(Proposer::Wiring wiring, Coordinator& coordinator)
    : w_(wiring),
      coordinator_(coordinator),
      patience_(static_cast<std::uint64_t>(wiring.options.election_timeout.ns() /
                                           wiring.options.heartbeat_interval.ns())),
      state_changed_(wiring.scheduler) {
  HOLDFAST_REQUIRE(patience_ >= 3, patience_);
}

std::optional<NodeId> Elector::coordinator() const {
  if (coordinator_.elected()) return w_.options.self;
  if (known_coordinator_.node == NodeId{} || known_coordinator_.node == w_.options.self)
    return std::nullopt;
  return known_coordinator_.node;
}

// --- incoming messages

// Returns true if this member would support an election.  The same rule applies to its own
// candidacy and to that of another member.
bool Elector::supports() const {
  return voting() && silent_ >= patience_ && !coordinator_.elected() && !coordinator_.electing();
}

// A member supports one candidate at a time, perhaps itself, so that at most one of two
// simultaneous canvasses succeeds.
void Elector::favour(NodeId candidate) {
  favourite_ = candidate;
  favoured_for_ = patience_ / 2;
}

// Two candidates whose requests cross would refuse each other.  Both order the candidates in the
// same way, so exactly one of them gives up its canvass and supports the other.
bool Elector::gives_way_to(NodeId candidate) const {
  const NodeId self = w_.options.self;
  return favourite_ == self && std::pair(rank(candidate), candidate) < std::pair(rank(self), self);
}

// Returns the answer to a request for support.  A canvass is supported for half a timeout and not
// again, because a candidate that cannot receive the replies must not block other candidates.
bool Elector::grant_support(const Asker& asker) {
  // This member's own election is lost once it has promised a higher ballot.  That election may
  // still wait for a silent member until its deadline, and must not hold up others meanwhile.
  const bool has_lost = coordinator_.electing() && coordinator_.ballot() < promised();
  if (!supports() && !(has_lost && voting() && silent_ >= patience_)) return false;
  // The boot is part of a canvass's name, because each boot numbers its requests from the start.
  const std::pair asked(asker.node, RequestId{mix(asker.boot.value, asker.request.value)});
  if (asked != supported_ && (favoured_for_ == 0 || gives_way_to(asker.node))) favour(asker.node);
  if (favoured_for_ == 0 || favourite_ != asker.node) return false;
  supported_ = asked;
  return true;
}

void Elector::heard(const KnownCoordinator& belief) {
  // The sender has been deposed if this member has promised, or heard of, a higher ballot.
  if (belief.ballot < promised() || belief.ballot < known_coordinator_.ballot) return;
  // Messages that a coordinator sent before it handed over may arrive late, and are not signs of
  // life.
  if (belief.ballot <= over_) return;
  known_coordinator_ = belief;
  silent_ = 0;
  disconnected_ = false;
  has_canvassed_ = false;
  // A member normally stops being absent when a message of its arrives, but followers send each
  // other nothing.  So when a coordinator is heard, each member whose link is up stops being absent
  // too.
  if (belief.node != NodeId{} && absent_.any()) {
    for (const NodeId id : configuration().members)
      absent_[id.value] = absent_[id.value] && Links(w_).to(id).is_down;
  }
  // Another coordinator or candidate is alive, so this member abandons its own election.  It does
  // so only with automatic elections (on()), and not if the application started the election.
  if (on()) coordinator_.forgo();
  state_changed_.notify_all();
}

void Elector::on_coordinator_frame(NodeId from, Ballot ballot) {
  heard({from, ballot});
}

void Elector::on_heartbeat(const Asker& asker, const Heartbeat& heartbeat) {
  if (!on()) return;
  heard({heartbeat.elected ? asker.node : NodeId{}, heartbeat.ballot});
  if (coordinator_.elected() && coordinator_.ballot() < heartbeat.ballot) {
    w_.ports.tracer.reach(Point::kStepDownPromise);
    coordinator_.abandon(Failure::kHigherPromise);
  }
  // Only voters answer, because a coordinator that reaches only members without a vote cannot
  // write, and should step down.
  if (voting()) w_.peers.answer(asker, HeartbeatReply{promised(), ready()});
}

// A promise to another candidate counts as a sign of life, so that the candidate has time to finish
// its election.
void Elector::on_implicit_promise(Ballot ballot) {
  const bool own = coordinator_.electing() && coordinator_.ballot() == ballot;
  if (!own) heard({NodeId{}, ballot});
}

// A process that ends closes its connections, so this member need not wait for the election
// timeout.  If the coordinator is in fact alive, the only cost is a canvass, because the members
// that still hear the coordinator refuse their support.
void Elector::on_disconnect(NodeId member) {
  absent_[member.value] = true;
  if (!on() || known_coordinator_.node != member || coordinator_.claims()) return;
  w_.ports.tracer.reach(Point::kDisconnected);
  known_coordinator_.node = NodeId{};
  silent_ = std::max(silent_, patience_);
  disconnected_ = true;
  state_changed_.notify_all();
}

// If the last ballot that this member has promised is its own, the coordinator that it would wait
// for was its previous boot.  So it acts like the members that have seen its connections end.  It
// does not know which of them are up, and expects answers only from those that send something.
void Elector::on_own_restart() {
  if (!on() || promised().proposer() != w_.options.self) return;
  silent_ = patience_;
  disconnected_ = true;
  absent_.set();
}

// Returns true if this member could take over as coordinator: its disk is healthy, and it lags by
// less than a window behind the chosen position that the last heartbeat announced.
bool Elector::ready() const {
  const Position missing = w_.replica.image().first_needed();
  return !disk_lags_ && !unfit() &&
         missing.value + w_.options.near_window() > w_.peers.chosen().upto.value;
}

void Elector::on_canvass(const Asker& asker) {
  if (!on()) return;
  if (asker.node == known_coordinator_.node) has_canvassed_ = true;
  const auto known = coordinator();
  w_.peers.answer(asker,
                  CanvassReply{.supports = grant_support(asker),
                               .promised = promised(),
                               .coordinator = known.value_or(NodeId{}),
                               .ballot = coordinator_.elected() ? coordinator_.ballot()
                                                                : known_coordinator_.ballot});
}

void Elector::on_hand_over(const HandOver& message) {
  if (!on() || !voting()) return;
  told_by_ = message.ballot;
  over_ = std::max(over_, message.ballot);
  w_.ballots.observe(message.ballot);
  state_changed_.notify_all();
}

// --- heartbeats

void Elector::drive() {
  if (!on()) return;
  while (true) {
    w_.scheduler.sleep_for(w_.options.heartbeat_interval);
    watch_disk();
    if (coordinator_.claims()) {
      beat();
    } else {
      listen();
    }
  }
}

void Elector::watch_disk() {
  const CommitQueue::Sequence durable = w_.replica.durable();
  disk_lags_ = durable < staged_;
  const bool silent = disk_lags_ && durable == durable_;
  disk_silent_ = silent ? std::min(disk_silent_ + 1, kStalledTimeouts * patience_) : 0;
  durable_ = durable;
  staged_ = w_.replica.staged();
}

bool Elector::disk_stalls() const {
  return disk_silent_ == kStalledTimeouts * patience_;
}

// Returns true if a long transfer to or from `member` has made progress in the last interval.  That
// counts as a sign of life, because heartbeats can be held up on a link that has suddenly become
// slow.
bool Elector::has_moved(NodeId member) const {
  const LinkView link = Links(w_).to(member);
  const Duration interval = w_.options.heartbeat_interval;
  return coordinator_.claims() ? link.is_sending && link.sent_ago <= interval
                               : link.expected_bytes > 0 && link.received_ago <= interval;
}

void Elector::listen() {
  heartbeat_.reset();
  if (silent_ > 0 && silent_ < patience_ && !has_canvassed_ && has_moved(known_coordinator_.node))
    silent_ = 0;
  if (favoured_for_ > 0) --favoured_for_;
  if (++silent_ < patience_) return;
  if (silent_ == patience_) absent_[std::exchange(known_coordinator_.node, NodeId{}).value] = true;
  // The short pauses after a disconnection end after one timeout, so that a member that cannot win
  // leaves time for other candidates.
  if (silent_ >= 2 * patience_) disconnected_ = false;
  state_changed_.notify_all();
}

void Elector::beat() {
  HOLDFAST_REQUIRE(coordinator_.claims());
  const Ballot ballot = coordinator_.ballot();
  if (!heartbeat_ || heartbeat_ballot_ != ballot) {
    heartbeat_ballot_ = ballot;
    beats_ = 0;
    heartbeat_states_.fill({});
    heartbeat_.emplace(
        w_.requests,
        [this](const ReplySender& from, Message& message) {
          if (const auto* reply = std::get_if<HeartbeatReply>(&message)) {
            on_heartbeat_reply(from.node, *reply);
          }
        },
        [](NodeId) {},
        [] {});
  }
  // `beats_` counts the heartbeats since another member was last ready to take over.  A member
  // whose disk lags for a moment reports "not ready", just like a member without space.  So
  // has_successor() gives up only after kBeatsToAnswer such heartbeats, as it does at the start of
  // a term.
  beats_ = fittest_other() ? 0 : std::min(beats_ + 1, kBeatsToAnswer);
  known_coordinator_ = {w_.options.self, ballot};
  silent_ = 0;
  disconnected_ = false;
  for (const NodeId id : configuration().members) {
    HeartbeatState& hearing = heartbeat_states_[id.value];
    if (hearing.answered && hearing.missed > 1 && has_moved(id)) hearing.missed = 1;
    if (++hearing.missed > patience_) hearing.ready = 0;
  }
  if (!reachable()) {
    w_.ports.tracer.reach(Point::kUnreachable);
    coordinator_.abandon(Failure::kUnreachable);
    return;
  }
  w_.peers.broadcast(heartbeat_->id(), Heartbeat{ballot, coordinator_.elected()});
  coordinator_.note_broadcast();
  consider_hand_over();
}

// All heartbeats of a term share one request id, so a reply that takes longer than an interval
// still shows that its sender is alive.
void Elector::on_heartbeat_reply(NodeId from, const HeartbeatReply& reply) {
  if (!coordinator_.claims() || coordinator_.ballot() != heartbeat_ballot_) return;
  if (reply.promised > heartbeat_ballot_) {
    w_.ports.tracer.reach(Point::kHeartbeatRefused);
    w_.ballots.observe(reply.promised);
    coordinator_.abandon(Failure::kRejected);
    return;
  }
  HOLDFAST_REQUIRE(configuration().contains(from), from);
  HeartbeatState& hearing = heartbeat_states_[from.value];
  if (!reply.ready) {
    hearing.ready = 0;
  } else if (hearing.missed > 0) {
    ++hearing.ready;
  }
  hearing.missed = 0;
  hearing.answered = true;
}

bool Elector::reachable() const {
  std::size_t heard = 0;
  for (const NodeId id : configuration().members) {
    if (id == w_.options.self || heartbeat_states_[id.value].missed <= patience_) ++heard;
  }
  return configuration().quorum().reached(heard);
}

// --- preference

std::size_t Elector::rank(NodeId id) const {
  const auto& order = w_.options.preference;
  return static_cast<std::size_t>(std::find(order.begin(), order.end(), id) - order.begin());
}

// Returns the most preferred of the other members that are ready.  Among members of equal rank, the
// lowest id wins.
std::optional<NodeId> Elector::fittest_other() const {
  std::optional<NodeId> best;
  for (const NodeId id : configuration().members) {
    if (id == w_.options.self || !is_ready(id)) continue;
    if (!best || rank(id) < rank(*best)) best = id;
  }
  return best;
}

// If no member is ready, any member that answers is chosen, because handing over to a member that
// lags or is short of space is better than waiting for an election.
std::optional<NodeId> Elector::successor() const {
  if (const auto fit = fittest_other()) return fit;
  std::optional<NodeId> best;
  for (const NodeId id : configuration().members)
    if (hears(id) && (!best || rank(id) < rank(*best))) best = id;
  return best;
}

void Elector::consider_hand_over() {
  if (!coordinator_.elected() || handing_over_) return;
  if (unfit()) {
    if (const auto to = fittest_other()) hand_over_soon(*to);
    return;
  }
  if (!coordinator_.quiet()) return;
  const std::uint64_t wanted = kHealthyTimeouts * patience_
                               << std::min(handed_over_, kHealthyDoublingsMax);
  for (const NodeId id : w_.options.preference) {
    if (id == w_.options.self) return;
    const HeartbeatState& hearing = heartbeat_states_[id.value];
    if (hearing.ready < wanted || hearing.missed > 1) continue;
    hand_over_soon(id);
    return;
  }
}

void Elector::hand_over_soon(NodeId to) {
  handing_over_ = true;
  w_.scheduler.spawn_counted(&handing_over_, [this, to] {
    hand_over(to);
    handing_over_ = false;
  });
}

bool Elector::hand_over(NodeId to) {
  HOLDFAST_REQUIRE(to != w_.options.self, to);
  // The member `to` may have been removed since the caller chose it.
  if (!configuration().contains(to)) return false;
  const Ballot ballot = coordinator_.ballot();
  if (!coordinator_.retire()) return false;
  ++handed_over_;
  w_.ports.tracer.record(EventKind::kHandedOver, {to.value, ballot.value});
  w_.ports.tracer.reach(Point::kHandedOver);
  w_.peers.ask(to, RequestId{}, HandOver{ballot});
  return true;
}

// --- canvasses and elections

void Elector::run() {
  if (!on()) return;
  while (true) {
    if (!told_to_run() && !(wait_for_turn() && canvass())) continue;
    // A new coordinator sends a heartbeat at once, so that the other members know where to redirect
    // their clients.
    if (coordinator_.elect().ok()) beat();
  }
}

bool Elector::told_to_run() {
  const auto ballot = std::exchange(told_by_, std::nullopt);
  if (!ballot) return false;
  // The previous coordinator's request to take over is ignored as late or duplicated if an election
  // has taken place since it was sent.
  if (promised() > *ballot || coordinator_.elected()) {
    w_.ports.tracer.reach(Point::kHandOverLate);
    return false;
  }
  return true;
}

// Returns this member's delay before it seeks election.  Each rank in the configured preference
// gets its own part of the timeout, so that a preferred member goes first.  Members of the same
// rank are separated by a random delay.
Duration Elector::draw_pause() {
  const auto& order = w_.options.preference;
  const bool all_named = std::ranges::all_of(configuration().members, [&](NodeId id) {
    return std::ranges::find(order, id) != order.end();
  });
  const auto ranks = static_cast<std::int64_t>(order.size() + (all_named ? 0 : 1));
  const auto mine = static_cast<std::int64_t>(rank(w_.options.self));
  HOLDFAST_CHECK(mine < ranks, mine, ranks);
  const Duration timeout = w_.options.election_timeout;
  const Duration least = disconnected_ ? timeout / kDisconnectedLeast : Duration();
  const Duration part = ((disconnected_ ? timeout / kDisconnectedMost : timeout) - least) / ranks;
  // A member whose disk is nearly full or stalled waits until all members that could take appends
  // have had their turn to seek election.  It waits at least half a timeout, so that their requests
  // arrive first even over a long link, and it does not win a tie by its rank or id.
  if (unfit()) {
    const Duration first = std::max(part * ranks, timeout / 2);
    return least + w_.ports.random.between(RandomStream::kElection, first, first + part * ranks);
  }
  return least + w_.ports.random.between(RandomStream::kElection, part * mine, part * (mine + 1));
}

// Waits until no coordinator has been heard for an election timeout, and then for this member's
// turn.  Returns false if a coordinator or candidate is heard meanwhile, if this member supports
// another candidate, or if a HandOver arrives.
bool Elector::wait_for_turn() {
  while (!supports()) {
    const NotedWait wait(w_.scheduler, "for silence");
    state_changed_.wait();
    if (told_by_) return false;
  }
  const Instant turn = w_.scheduler.now() + draw_pause();
  const StackNote note(w_.scheduler, "turn", [&](StateHash& hash) { hash.add(turn); });
  while (w_.scheduler.now() < turn) {
    const NotedWait wait(w_.scheduler, "for its turn");
    const bool stirred = state_changed_.wait_until(turn);
    if (told_by_ || (stirred && !supports())) return false;
  }
  if (!supports() || favoured_for_ > 0) return false;
  favour(w_.options.self);
  return true;
}

bool Elector::canvass() {
  HOLDFAST_REQUIRE(supports(), silent_);
  w_.ports.tracer.record(EventKind::kCanvassing, {promised().value});
  // The known coordinator is forgotten, because it may be gone by now.  The replies to this request
  // for support name it again if the other members still follow it.
  known_coordinator_.node = NodeId{};
  Gather<CanvassReply> gather(w_.scheduler);
  bool ended = false;
  OpenRequest request(
      w_.requests,
      [&](const ReplySender& from, Message& message) {
        auto* reply = std::get_if<CanvassReply>(&message);
        if (reply == nullptr) return;
        observe(*reply);
        if (!gather.offer(from.node, *reply)) w_.ports.tracer.reach(Point::kDuplicateAnswer);
      },
      [&](NodeId member) { gather.forget(member); },
      [&] {
        ended = true;
        gather.wake();
      });
  const auto decided = [&](const auto& replies) {
    return ended || count(replies) != Quorum::Verdict::kOpen;
  };
  std::uint64_t round = 0;
  const StackNote note(w_.scheduler, "canvass", [&](StateHash& hash) {
    hash.add(request.id());
    hash.add(round);
    add_answers(hash, gather.replies());
  });
  for (; round < patience_; ++round) {
    w_.peers.broadcast(
        request.id(), CanvassRequest{}, [&](NodeId id) { return !gather.answered(id); });
    const NotedWait wait(w_.scheduler, "for support");
    if (gather.wait_until(w_.scheduler.now() + w_.options.heartbeat_interval, decided)) break;
  }
  const bool won = !ended && count(gather.replies()) == Quorum::Verdict::kYes;
  std::size_t supporters = supports() ? 1 : 0;
  std::size_t refusals = 0;
  for (const auto& [from, reply] : gather.replies())
    ++(reply.supports ? supporters : refusals);
  const bool overtaken = !supports() || favourite_ != w_.options.self;
  w_.ports.tracer.reach(won            ? Point::kCanvassWon
                        : overtaken    ? Point::kCanvassOvertaken
                        : refusals > 0 ? Point::kCanvassRefused
                                       : Point::kCanvassUnanswered);
  w_.ports.tracer.record(EventKind::kCanvassed, {supporters, won ? 1u : 0u});
  // If the other members still follow a coordinator, only this member's connection to it has ended.
  // So this member waits the normal time before it asks for support again, and not the short time
  // that applies after a disconnection.
  if (!won && known_coordinator_.node != NodeId{}) disconnected_ = false;
  // A member whose canvass is over is free to support the next candidate.
  if (favourite_ == w_.options.self) favoured_for_ = 0;
  return won;
}

Quorum::Verdict Elector::count(const std::vector<std::pair<NodeId, CanvassReply>>& replies) const {
  // A candidate that now supports another one must not also win with the support that it has.
  if (!supports() || told_by_ || favourite_ != w_.options.self) return Quorum::Verdict::kNo;
  std::size_t supporters = 1;
  auto awaited_in_vain = absent_;
  for (const auto& [from, reply] : replies) {
    supporters += reply.supports;
    awaited_in_vain[from.value] = false;
  }
  std::size_t refusals = replies.size() + 1 - supporters;
  // Members from which no answer is expected (`absent_`) count as refusing only once some member
  // has really refused.  Until then, giving up gains nothing: this canvass repeats its requests, so
  // it reaches a member that has come back just as well as a new canvass would.
  if (refusals > 0) {
    for (const NodeId id : configuration().members)
      refusals += id != w_.options.self && awaited_in_vain[id.value];
  }
  return configuration().quorum().decide(supporters, refusals);
}

// Takes two things from a reply: the sender's promise, which this member's next ballot must exceed,
// and the coordinator that the sender follows.  That coordinator is used only for redirects, and
// does not count as a sign of life.
void Elector::observe(const CanvassReply& reply) {
  w_.ballots.observe(reply.promised);
  if (reply.coordinator == NodeId{} || reply.coordinator == w_.options.self ||
      reply.ballot < promised() || reply.ballot < known_coordinator_.ballot) {
    return;
  }
  known_coordinator_ = {reply.coordinator, reply.ballot};
}

void Elector::check_state() const {
  HOLDFAST_CHECK(handing_over_ == (w_.scheduler.fibers_counted_in(&handing_over_) != 0));
  HOLDFAST_CHECK(!told_by_ || !state_changed_.has_waiter_without_timer(), *told_by_);
  HOLDFAST_CHECK(!heartbeat_ || w_.requests.is_open(heartbeat_->id()), heartbeat_ballot_);
  HOLDFAST_CHECK(!disconnected_ || silent_ >= patience_, silent_);
}

}  // namespace holdfast
