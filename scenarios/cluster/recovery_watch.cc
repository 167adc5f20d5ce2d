#include "scenarios/cluster/recovery_watch.h"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/link/mesh.h"
#include "protocol/model/events.h"

#include "sim/plan/text.h"

#include "properties/liveness/recovery_time.h"
#include "scenarios/cluster/member_process.h"
#include "scenarios/cluster/sim_server.h"

namespace holdfast::scenarios {
namespace {

constexpr Duration kSurveyInterval = Duration::milliseconds(50);
// Smaller entries count only by their number.
constexpr std::size_t kLargeBytes = 4 << 10;
// A member refuses a listener for this long after the operator has sent it away.
constexpr Duration kSentAwayTime = Duration::seconds(60);
// Links that lose or damage more of their frames than this allow no bound.
constexpr std::int64_t kHarmedPpmMax = 50'000;

// In the order of RecoveryWatch::Ailment.
constexpr std::array kAilmentTexts{"a machine is not ready",
                                   "no member seeks election",
                                   "there is no coordinator",
                                   "a write is not decided",
                                   "no append of a client is acknowledged",
                                   "a member lags",
                                   "a listener lags",
                                   "a member does not vote",
                                   "a change of the members neither ends nor says why"};

Position learned_end(const Node& node) {
  return node.image().first_missing(Position{});
}

// The result changes whenever the listener gets a reply or asks another machine.
StateName state_of_listener(const Node& node) {
  StateHash hash;
  node.listener().add_state(hash);
  return hash.name();
}

std::size_t size_of_entry(const std::optional<Action>& record) {
  return record && record->value && record->value->bytes ? record->value->bytes->size() : 0;
}

Duration slowest_job(const sim::DiskOptions& disk) {
  return (disk.commit.base + disk.commit.spread + disk.bulk.base + disk.bulk.spread) *
         (std::int64_t{1} << disk.commit.tail_doublings_max);
}

// Returns true if a link loses many frames by chance.  It also drops those that find its queue full
// of late duplicates.  Erlang's loss formula gives that share, if the members send only heartbeats.
bool is_lossy(const sim::NetworkOptions& network, const ClusterOptions& o) {
  if (network.loss_ppm + network.corrupt_ppm > kHarmedPpmMax) return true;
  if (o.clients.on != 0) return false;
  // The limit keeps the products below from overflowing.
  const std::int64_t queued_ppm =
      std::min<std::int64_t>(
          network.duplicate_delay_max.ns() / 2 / std::max<std::int64_t>(o.chosen_interval.ns(), 1),
          1'000'000) *
      network.duplicate_ppm;
  std::int64_t dropped_ppm = 1'000'000;
  for (std::int64_t size = 1; size <= network.queue_frames && dropped_ppm > kHarmedPpmMax; ++size) {
    const std::int64_t excess_ppm = queued_ppm * dropped_ppm / 1'000'000;
    dropped_ppm = excess_ppm * 1'000'000 / (size * 1'000'000 + excess_ppm);
  }
  return dropped_ppm > kHarmedPpmMax;
}

// A frame or a call that was lost just before the change is repeated after the longest pause.
Duration longest_retry(const ClusterOptions& o, Duration trip) {
  const Duration retry = o.resend_max + o.backoff * 2 + trip * 4;
  if (o.clients.on == 0) return retry;
  const protocol_link::NetworkOptions mesh{};
  return retry + (o.clients.is_production != 0 ? mesh.reconnect_max + mesh.call_deadline
                                               : o.clients.bound / 3);
}

// Without automatic elections, a machine cannot tell that it is out of date, and accepts listeners.
// A listener's search has two rounds, and stays with each such machine for three replies.
Duration stale_search(const ClusterOptions& o, Duration trip, std::int64_t machines) {
  if (o.elections == Elections::kByElector) return {};
  return (o.chosen_interval * 2 + trip) * (2 * 3 * machines);
}

}  // namespace

void RecoveryWatch::disturb() {
  episodes_.clear();
  leader_.reset();
  next_look_ = marked_at_ = context_.world.now();
}

void RecoveryWatch::on_fault(const sim::FaultNote& note) {
  if (note.moment != sim::FaultMoment::kBegan && note.moment != sim::FaultMoment::kEnded) return;
  disturb();
  // A clock that jumps makes timeouts expire, also those of connections.
  if (note.fault.kind == sim::FaultKind::kJump) unsteady_at_ = note.at;
}

void RecoveryWatch::on_operation(const Operation& operation) {
  if (operation.kind == OperationKind::kSteerListeners)
    sent_away_until_ = context_.world.now() + context_.options.clients.bound + kSentAwayTime;
}

bool RecoveryWatch::has_delayed_frames() const {
  const FaultHistory& faults = context_.faults;
  const Instant now = context_.world.now();
  const sim::NodeSet for_good = faults.degraded(now + Duration::seconds(86'400));
  return context_.world.options().network.in_order != 0 &&
         !((faults.degraded(now) - for_good) & faults.healed()).empty();
}

void RecoveryWatch::mark() {
  look();
  marked_at_ = context_.world.now();
}

std::optional<NodeId> RecoveryWatch::ailing() const {
  for (const auto& [key, episode] : episodes_)
    if (episode.since <= marked_at_) return key.second;
  return std::nullopt;
}

void RecoveryWatch::on_event(const sim::TraceEvent& event) {
  const Node* const member = context_.machines.node(event.node);
  const EventKind kind = event.kind;
  if (kind == EventKind::kLearned && member != nullptr) {
    const Position position{*event.words.begin()};
    const std::size_t size = size_of_entry(member->image().find(position));
    if (size >= kLargeBytes) large_[position] = size;
  } else if (kind == EventKind::kAppendReturned) {
    if (static_cast<Outcome>(event.words.begin()[1]) == Outcome::kOk)
      episodes_.erase({Ailment::kNoAppend, NodeId{}});
  } else if (kind == EventKind::kCanvassing || kind == EventKind::kElecting) {
    episodes_.erase({Ailment::kNoCandidate, NodeId{}});
  } else if (kind == EventKind::kMembersChanged || kind == EventKind::kElectCalled) {
    unsteady_at_ = event.at;
  } else if (kind == EventKind::kSteppedDown && leader_ == event.node) {
    const auto reason = static_cast<Failure>(event.words.begin()[1]);
    const Duration calm = event.at - unsteady_at_;
    if (reason == Failure::kHandedOver) unsteady_at_ = event.at;
    if (reason == Failure::kHandedOver || calm <= bound_of(Ailment::kNoCoordinator, {}, {}) ||
        context_.excuse.is_given())
      return;
    // Within one fault, links change without a note, and the last survey may be older than that.
    if (!has_quorum(voters_, leader_)) return;
    context_.judges.object(properties::kSteady,
                           event.node,
                           "this coordinator steps down, although it has had no reason for " +
                               sim::format_duration(calm));
  }
}

// --- What the world allows.

void RecoveryWatch::survey() {
  sim::World& world = context_.world;
  sim::NodeSet broken =
      context_.faults.degraded(world.now()) | context_.faults.with_stuck_disk(world.now());
  sim::NodeSet running;
  sim::NodeSet voters;
  for (const NodeId id : context_.machines.members()) {
    if (!context_.can_step(id)) continue;
    running = running | sim::NodeSet::of(id);
    // A stand-in takes the member's frames.
    if (context_.machines.running(id).process->has_stand_in())
      broken = broken | sim::NodeSet::of(id);
    if (node(id).is_ready() && context_.membership.voting().contains(id))
      voters = voters | sim::NodeSet::of(id);
  }
  // Another process with a member's id may have registered a later incarnation.  The member's votes
  // then count again only when it has taken a new one, for which it needs a quorum of the others.
  for_each_node(sim::NodeSet(voters), [&](NodeId id) {
    for (const NodeId other : context_.machines.members_among(running)) {
      if (node(other).image().metadata().known.of(id) > node(id).image().metadata().incarnation)
        voters = voters - sim::NodeSet::of(id);
    }
  });
  auto lists = context_.membership.lists_in_use();
  if (links_.have_changed(world) || sound_ != running - broken || voters_ != voters - broken ||
      lists_.empty() || lists_.front().members != lists.front().members)
    disturb();
  lists_ = std::move(lists);
  running_ = running;
  sound_ = running - broken;
  voters_ = voters - broken;
  leader_.reset();
  // A coordinator may not know yet that a higher ballot has deposed it.
  Ballot highest;
  for_each_node(running_, [&](NodeId id) {
    const std::optional<Ballot> ballot = context_.judges.facts().replica(id).elected;
    if (!node(id).coordinating() || ballot < highest) return;
    const MembershipTracker::List& list = lists_.front();
    if (linked_to(id, running_ & list.members).size() < list.quorum) return;
    leader_ = id;
    highest = *ballot;
  });
}

// The result includes `id`, if that is among `others`.
sim::NodeSet RecoveryWatch::linked_to(NodeId id, sim::NodeSet others) const {
  sim::NodeSet linked;
  for_each_node(others, [&](NodeId other) {
    if (other == id || context_.world.linked(id, other)) linked = linked | sim::NodeSet::of(other);
  });
  return linked;
}

// Returns true if damage has taken an entry from one of `members`, and none of them has learned it.
// That member does not vote there (I21), so these members may be unable to fill the position.
bool RecoveryWatch::lack_lost_entry(sim::NodeSet members) const {
  bool lack = false;
  for_each_node(members, [&](NodeId id) {
    if (!damage_.was_damaged(id)) return;
    const LogImage& image = node(id).image();
    const std::optional<Position> last = image.lost().last();
    for (Position p = learned_end(node(id)); last && p <= *last; p = p.next()) {
      bool is_lacked = image.lost().contains(p);
      for_each_node(members, [&](NodeId other) { is_lacked &= node(other).image().missing(p); });
      lack |= is_lacked;
    }
  });
  return lack;
}

// Returns true if some of `members` have links to each other and to `with`, have the entries that
// they have lost among them, and form a quorum of every member list that is in use.
bool RecoveryWatch::has_quorum(sim::NodeSet members, std::optional<NodeId> with) const {
  if (with) members = linked_to(*with, members);
  for (const MembershipTracker::List& list : lists_)
    if ((members & list.members).size() < list.quorum) return false;
  // Of two members without a link, at least one must be left out.
  std::optional<std::pair<NodeId, sim::NodeSet>> cut;
  for_each_node(members, [&](NodeId id) {
    if (const sim::NodeSet linked = linked_to(id, members); linked != members) cut = {id, linked};
  });
  if (!cut) return !lack_lost_entry(members);
  return has_quorum(cut->second) || has_quorum(members - sim::NodeSet::of(cut->first));
}

// Returns true if links and disks still have the delays and losses that strike by chance.
bool RecoveryWatch::has_noise() const {
  return !(running_ - context_.faults.healed()).empty();
}

// Returns true if the writes in flight do not fit into a link's send queue, which then drops some.
// Only seeds have such short queues: a real one holds twice the largest window.
bool RecoveryWatch::overflows_queue(NodeId leader) const {
  const ClientSettings& clients = context_.options.clients;
  return clients.on != 0 && std::cmp_greater(node(leader).window_bytes(), clients.queue_bytes_max);
}

// --- The ailments.

void RecoveryWatch::look() {
  const sim::World& world = context_.world;
  const Instant now = world.now();
  survey();
  next_look_ = now + kSurveyInterval;
  const sim::NetworkOptions& network = world.options().network;
  bool is_hindered = context_.excuse.is_given() || !context_.has_default_profile() ||
                     (has_noise() && is_lossy(network, context_.options));
  const sim::NodeSet degraded = context_.faults.degraded(now);
  for (const NodeId id : context_.machines.members()) {
    // A machine that is slow rather than gone holds up all others while it leads.  So may one with
    // an earlier release.
    const properties::ReplicaView& view = context_.judges.facts().replica(id);
    is_hindered |= degraded.contains(id) && (view.elected || view.electing);
    // Its late heartbeats keep them waiting even after it has stepped down.
    if (running_.contains(id) && node(id).is_ready())
      is_hindered |= node(id).coordinator() && degraded.contains(*node(id).coordinator());
    is_hindered |= world.up(id) && context_.machines.node(id) == nullptr;
  }
  const bool is_led = !is_hindered && leader_ && sound_.contains(*leader_) &&
                      voters_.contains(*leader_) && has_quorum(voters_, leader_);
  const bool elects = context_.options.elections == Elections::kByElector;
  const bool is_noisy =
      has_noise() && (network.loss_ppm + network.corrupt_ppm > 0 || longest_delay() > Duration());
  // A time without a coordinator is no reason for a further election, unless the world has changed.
  const bool is_calm = leader_ ? is_led : !is_hindered && marked_at_ != now && has_quorum(voters_);
  if (!is_calm || !elects || is_noisy || (leader_ && overflows_queue(*leader_))) unsteady_at_ = now;
  if (is_hindered) {
    unreachable_at_ = now;
    return episodes_.clear();
  }
  if (elects && !leader_ && has_quorum(voters_)) {
    suffer(Ailment::kNoCoordinator, NodeId{});
    bool has_candidate = false;
    for_each_node(running_, [&](NodeId id) {
      const properties::ReplicaView& view = context_.judges.facts().replica(id);
      has_candidate |= view.electing || view.elected;
    });
    if (!has_candidate) suffer(Ailment::kNoCandidate, NodeId{});
  }
  if (context_.options.clients.on != 0) look_at_clients();
  if (is_led) look_at_leader(*leader_);
  for_each_node(sound_, [&](NodeId id) { look_at_machine(id); });
  std::erase_if(episodes_, [&](const auto& each) { return each.second.seen != now; });
}

void RecoveryWatch::look_at_clients() {
  const sim::World& world = context_.world;
  const NodeId clients = context_.judges.facts().members().clients;
  bool is_reached = world.up(clients) && !world.paused(clients) &&
                    context_.faults.degraded(world.now()).empty() && has_quorum(voters_, clients);
  for_each_node(running_, [&](NodeId id) {
    if (node(id).coordinating() && !world.linked(id, clients)) is_reached = false;
  });
  if (!is_reached) unreachable_at_ = world.now();
  if (is_reached && may_append_() && world.now() < Instant() + world.options().length)
    suffer(Ailment::kNoAppend, NodeId{});
}

void RecoveryWatch::look_at_leader(NodeId leader) {
  const Node& coordinator = node(leader);
  await_position(Ailment::kOpenWrite, leader, coordinator.image().voting_end().next());
  if (!coordinator.members().describe().goal.empty() && coordinator.change_waits_for().empty())
    suffer(Ailment::kChange, leader);
  // With `d8`, a member behaves as in Mesos, and fetches nothing by itself.
  if (context_.options.mesos_compat.d8) return;
  for_each_node(linked_to(leader, sound_), [&](NodeId id) {
    if (!node(id).is_ready()) return;
    if (!node(id).listener().listens()) {
      if ((voters_ & lists_.front().members).contains(id) && has_quorum(voters_, id))
        await_position(Ailment::kLag, id, learned_end(coordinator));
    } else if (can_be_fed(id)) {
      await_position(Ailment::kListenerLag, id, learned_end(coordinator));
    }
  });
}

// A listener may keep an upstream that is slow, and listeners that it cannot reach may take all
// places at the machines that it can.  The operator may also have restricted its upstreams.
bool RecoveryWatch::can_be_fed(NodeId listener) const {
  if (context_.world.now() < sent_away_until_) return false;
  const sim::NodeSet beyond = running_ - linked_to(listener, sound_);
  // Without connections, only the listener's own growing timeout ends its call of such a machine.
  if (context_.options.clients.on == 0 && !(running_ - linked_to(listener, running_)).empty())
    return false;
  // Nor does it notice a lost frame sooner, which a real connection never has.
  const sim::NetworkOptions& network = context_.world.options().network;
  if (context_.options.clients.on == 0 && has_noise() && network.loss_ppm + network.corrupt_ppm > 0)
    return false;
  if (!node(listener).listener().upstreams().empty())
    return beyond.empty() &&
           running_.size() == static_cast<int>(context_.machines.members().size());
  const auto rivals = static_cast<std::size_t>((beyond - voters_).size());
  return linked_to(listener, running_ - sound_).empty() && rivals < context_.options.feeds_max &&
         has_quorum(voters_, listener);
}

void RecoveryWatch::look_at_machine(NodeId id) {
  if (!node(id).is_ready()) return suffer(Ailment::kStart, id);
  // A recovery needs all its answers within one deadline, which late frames may never allow.
  if (has_noise() && longest_delay() * 2 > context_.options.recovery_deadline) return;
  if (!voters_.contains(id) && lists_.front().members.contains(id) && has_quorum(voters_, id) &&
      (!leader_ || linked_to(id, sound_).contains(*leader_)))
    suffer(Ailment::kNoVote, id);
}

// The machine must learn all positions below `goal`.  A goal stands until it is reached, so that
// further appends do not prolong the ailment.
void RecoveryWatch::await_position(Ailment ailment, NodeId id, Position goal) {
  const Position end = learned_end(node(id));
  const auto open = episodes_.find({ailment, id});
  if (open != episodes_.end() && end >= open->second.goal) episodes_.erase(open);
  if (end < goal) suffer(ailment, id, goal);
}

void RecoveryWatch::suffer(Ailment ailment, NodeId id, Position goal) {
  const Instant now = context_.world.now();
  const auto [found, is_new] =
      episodes_.try_emplace({ailment, id}, Episode{now, Duration(), goal, now, {}});
  Episode& episode = found->second;
  episode.seen = now;
  // Unlike TCP, the network of a run without clients loses frames and keeps the connection.  For a
  // listener that waits for such a frame, the fault lasts until it asks again.
  if (ailment == Ailment::kListenerLag && context_.options.clients.on == 0) {
    const StateName listener = state_of_listener(node(id));
    if (is_new) episode.listener = listener;
    if (episode.listener == listener)
      episode.bound =
          std::max(episode.bound, now - episode.since + bound_of(ailment, id, episode.goal));
  }
  episode.bound = std::max(episode.bound, bound_of(ailment, id, episode.goal));
  const auto kind = static_cast<std::size_t>(ailment);
  const std::int64_t percent = (now - episode.since).ns() * 100 / episode.bound.ns();
  worst_percent_[kind] = std::max(worst_percent_[kind].value_or(0), percent);
  if (percent < context_.options.recovery_percent || std::exchange(has_objected_, true)) return;
  context_.judges.object(
      properties::kRecoveryTime,
      id,
      fmt::format("{} for {} ms, although the world allows it and has not changed; the settings, "
                  "the links and the bytes left explain {} ms",
                  kAilmentTexts[kind],
                  (now - episode.since).ns() / 1'000'000,
                  episode.bound.ns() / 1'000'000));
}

std::vector<std::string> RecoveryWatch::meters() const {
  std::vector<std::string> texts;
  for (std::size_t kind = 0; kind < kAilments; ++kind) {
    if (!worst_percent_[kind] || context_.options.recovery_percent == 100) continue;
    const std::int64_t tenth = *worst_percent_[kind] / 10;
    texts.push_back(fmt::format("{}: {:3} % of its bound", kAilmentTexts[kind], tenth * 10));
  }
  return texts;
}

// --- The bounds.

// Returns the longest time by which chance delays a frame.  On a link that keeps the order of its
// frames, a late duplicate delays those behind it.  Connections have no duplicates.
Duration RecoveryWatch::longest_delay() const {
  const sim::NetworkOptions& network = context_.world.options().network;
  const bool has_duplicates = network.in_order != 0 && context_.options.clients.on == 0;
  const std::int64_t tail =
      network.tail_ppm == 0 ? 0 : std::int64_t{1} << network.tail_doublings_max;
  return sim::round_trip_of(network) * tail +
         (has_duplicates ? network.duplicate_delay_max : Duration());
}

// A *turn* is a round trip, and two jobs in each queue of a disk.
Duration RecoveryWatch::turn() const {
  const sim::WorldOptions& world = context_.world.options();
  const sim::DiskOptions& disk = world.disk;
  return sim::round_trip_of(world.network) + sim::time_to_carry(world.network, kLargeBytes) +
         (disk.commit.base + disk.commit.spread + disk.bulk.base + disk.bulk.spread) * 2;
}

// Returns the time that a link takes for the entries that one running machine has and another may
// lack: the undecided ones or those that wait for a link, and the learned ones of the machine that
// is furthest behind.
Duration RecoveryWatch::time_for_bytes_left() const {
  const sim::NetworkOptions& network = context_.world.options().network;
  if (network.bandwidth_kbit == 0) return {};
  std::uint64_t open = 0;
  Position least = Position::max();
  for_each_node(running_, [&](NodeId id) {
    if (!node(id).is_open()) return;
    const LogImage& image = node(id).image();
    const Position end = learned_end(node(id));
    least = std::min(least, end);
    std::uint64_t bytes = 0;
    if (end <= image.voting_end()) {
      for (const Action& record : image.in_memory(end, image.voting_end()))
        bytes += size_of_entry(record) + 64;
    }
    if (const SimServer* const server = context_.machines.running(id).server) {
      for (const auto& [to, link] : server->links())
        bytes = std::max<std::uint64_t>(bytes, link.queued_bytes);
    }
    open = std::max({open, bytes, std::uint64_t{node(id).window_bytes()}});
  });
  for (auto entry = large_.lower_bound(least); entry != large_.end(); ++entry)
    open += entry->second;
  return sim::time_to_carry(network, open);
}

Duration RecoveryWatch::bound_of(Ailment ailment, NodeId id, Position goal) const {
  const ClusterOptions& o = context_.options;
  const sim::WorldOptions& world = context_.world.options();
  const sim::NetworkOptions& network = world.network;
  const bool is_held_up = has_noise() && network.in_order != 0;
  const Duration trip = turn() + (is_held_up ? longest_delay() : Duration());
  const Duration retry = longest_retry(o, trip);
  // One frame and one disk job may be slow by chance.
  Duration chance = slowest_job(world.disk);
  if (has_noise() || network.in_order != 0)
    chance = chance + longest_delay() + network.release_spread;
  // In the worst case, each position that a machine lacks takes a request of its own.
  Position least = id == NodeId{} ? Position::max() : learned_end(node(id));
  Position most = goal;
  Position begin;
  for_each_node(voters_, [&](NodeId voter) {
    if (id == NodeId{}) least = std::min(least, learned_end(node(voter)));
    begin = std::max(begin, node(voter).image().begin().position);
    if (goal == Position{}) most = std::max(most, node(voter).image().voting_end());
  });
  least = std::max(least, begin);
  const auto positions = static_cast<std::int64_t>(std::max(most, least).value - least.value);
  // A link with a short queue drops the rest of a burst, which then waits for a repeat.  So does a
  // member that may hold few unwritten bytes.
  const auto unwritten = static_cast<std::int64_t>(1 + o.unwritten_bytes_max / 512);
  const Duration dropped =
      o.resend_max * 2 / std::min<std::int64_t>(network.queue_frames, unwritten);
  const Duration work = (trip + o.fetch_pause + dropped) * positions + time_for_bytes_left() * 4;
  const Duration silence = o.election_timeout * 2 + o.heartbeat_interval * 2;
  const Duration election = silence * 4 + retry * 2 + trip * 24 + work;
  // A catch-up gets only a share of the time.  Its timeout doubles until replies arrive in time.
  const Duration attempt = o.fetch_delay + o.backoff * 2 + trip;
  Duration fetch = o.chosen_interval * 3 + (attempt + retry) * 2 +
                   work * 100 / static_cast<std::int64_t>(o.catch_up_share);
  for (Duration timeout = o.resend_min; timeout < trip * 4; timeout = timeout * 2)
    fetch = fetch + attempt;
  // Clocks may be slow, and each lost frame costs a repeat.
  const std::int64_t harmed = has_noise() ? network.loss_ppm + network.corrupt_ppm : 0;
  const std::int64_t percent = 100 + world.clock.drift_max_ppm / 5'000 + harmed / 250;
  const auto in_world = [&](Duration time) {
    return (time + chance + kSurveyInterval) / 100 * percent;
  };
  switch (ailment) {
    case Ailment::kStart:
      return in_world(o.witness_deadline * 2 + trip * 20);
    case Ailment::kNoCandidate:
      return in_world(silence * 2 + trip);
    case Ailment::kNoCoordinator:
      return in_world(election);
    case Ailment::kOpenWrite:
      return in_world(retry * 2 + work);
    case Ailment::kChange:
      return in_world(fetch * 2 + o.recovery_pause * 4);
    case Ailment::kNoAppend:
      if (o.clients.is_production == 0) return in_world(o.clients.bound);
      return in_world(election + retry + sim::time_to_carry(network, o.entry_bytes_max) * 8);
    case Ailment::kLag:
      return in_world(fetch);
    case Ailment::kListenerLag:
      return in_world((fetch + o.recovery_pause * 2) * (o.newcomers + 1) +
                      stale_search(o, trip, world.nodes));
    case Ailment::kNoVote:
      return in_world(o.recovery_deadline + o.recovery_pause * 4 + o.close_deadline + fetch * 2);
  }
  HOLDFAST_UNREACHABLE("an unknown ailment");
}

}  // namespace holdfast::scenarios
