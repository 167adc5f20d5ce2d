#include "sim/world.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "sim/network/sim_non_voter_network.h"
#include "sim/plan/keyed_random.h"

namespace holdfast::sim {
namespace {

// Returns the number that a frame adds to the hash of the run.  The protocol's frames begin with a
// checksum of their other bytes, so the first eight bytes stand for the whole frame.
std::uint64_t digest_of(const std::string& frame) {
  if (frame.size() < 8) return hash_bytes(frame);
  std::uint64_t checksum = 0;
  std::memcpy(&checksum, frame.data(), sizeof checksum);
  return checksum + frame.size();
}

}  // namespace

World::World(const WorldOptions& options, NodeFactory& node_factory, Observer& observer)
    : options_(options),
      node_factory_(node_factory),
      observer_(observer),
      wants_frames_(observer.wants_frames()),
      context_{observer, Instant()},
      network_(options.network, options.seed, static_cast<int>(options.nodes)),
      queue_(options_, context_.now),
      faults_({.options = options_,
               .queue = queue_,
               .recorder = recorder_,
               .network = network_,
               .machines = machines_,
               .node_factory = node_factory,
               .observer = observer,
               .host = static_cast<FaultHost&>(*this)}) {
  const std::string problem = validate(options);
  HOLDFAST_REQUIRE(problem.empty(), problem);
  machines_.reserve(static_cast<std::size_t>(options.nodes));
  DiskHost& host = *this;
  for (int i = 0; i < options.nodes; ++i) {
    const NodeId node = node_at(static_cast<unsigned>(i));
    machines_.emplace_back(
        std::make_unique<SimNode>(node, options_, host, context_, disk_stacks_), options_, queue_);
  }
}

World::~World() {
  for (WorldMachine& machine : machines_) {
    if (!machine.up()) continue;
    machine.node().disk().crash(CrashChoice{.commit = {}, .bulk = {}, .power = std::nullopt});
    machine.node().end_life();
  }
}

template <typename Call>
void World::run_step(WorldMachine& machine, Call&& call) {
  HOLDFAST_REQUIRE(!stepping_, machine.id());
  stepping_ = true;
  machine.node().begin_step();
  call();
  machine.node().end_step();
  stepping_ = false;
  ++counted_.steps;
  finish_step(machine);
}

// --- Scheduling future events.

void World::at(Instant at, Action action) {
  this->at(at, NodeId{0}, std::move(action));
}

void World::at(Instant at, NodeId node, Action action) {
  HOLDFAST_REQUIRE(action != nullptr && (node == NodeId{0} || exists(node)), node);
  if (free_actions_.empty()) {
    free_actions_.push_back(actions_.size());
    actions_.emplace_back();
  }
  const std::size_t number = free_actions_.back();
  free_actions_.pop_back();
  actions_[number] = std::move(action);
  QueuedEvent event;
  event.kind = node == NodeId{0} ? WorldEventKind::kAction : WorldEventKind::kNodeAction;
  event.word = number;
  event.node = node.value;
  queue_.push_numbered(at, actions_added_++, std::move(event));
}

World::Action World::take_action(std::size_t number) {
  Action action = std::move(actions_[number]);
  actions_[number] = nullptr;
  free_actions_.push_back(number);
  return action;
}

void World::disk_wakeup(NodeId node, std::uint64_t ticket, Duration after) {
  QueuedEvent event;
  event.kind = WorldEventKind::kDisk;
  event.node = node.value;
  event.word = ticket;
  event.life = node_of(node).life();
  queue_.push_numbered(now() + after, ticket, std::move(event));
}

// --- The event loop.

RunEnd World::run_while(const std::function<bool()>& go_on) {
  stopped_ = false;
  while (go_on()) {
    if (queue_.empty()) return RunEnd::kQuiet;
    run_one();
    if (stopped_) return RunEnd::kStopped;
  }
  return RunEnd::kReached;
}

RunEnd World::run_until(Instant until) {
  HOLDFAST_REQUIRE(until >= now(), until, now());
  stopped_ = false;
  while (!queue_.empty() && queue_.next_time() <= until) {
    run_one();
    if (stopped_) return RunEnd::kStopped;
  }
  context_.now = until;
  return queue_.empty() ? RunEnd::kQuiet : RunEnd::kReached;
}

RunEnd World::run_until(const std::function<bool()>& done, std::uint64_t events_max) {
  const std::uint64_t last = events() + events_max;
  bool reached = false;
  const RunEnd end = run_while([&] {
    reached = done();
    return !reached && events() < last;
  });
  return end == RunEnd::kReached && !reached ? RunEnd::kBudget : end;
}

RunEnd World::run_events(std::uint64_t count) {
  const std::uint64_t last = events() + count;
  return run_while([&] { return events() < last; });
}

// Makes all further random decisions follow from a new seed.  The fixed properties of links and
// clocks stay as they are.
void World::rekey() {
  options_.seed = options_.rekey_seed;
  options_.rekey_at = Duration();
  network_.rekey(options_.seed);
  for (WorldMachine& machine : machines_)
    machine.node().rekey(options_.seed);
}

void World::run_one() {
  HOLDFAST_REQUIRE(!stepping_);
  context_.now = queue_.next_time();
  const Duration rekey_at = options_.rekey_at;
  if (rekey_at != Duration() && context_.now >= Instant() + rekey_at) rekey();
  QueuedEvent event = queue_.pop();
  const NodeId node{event.node};
  if (!handle_event(event)) return;
  if (events() >= next_check_) check_state(node);
  recorder_.close();
}

// A check takes time in proportion to the state, which can grow with each event.  So the gaps
// between checks grow too, and the checks remain a small share of a long run.
void World::check_state(NodeId node) {
  constexpr std::uint64_t kFirstGap = 16;
  constexpr std::uint64_t kEventsPerGap = 128;
  if (!exists(node) || !up(node)) return;
  next_check_ = events() + kFirstGap + events() / kEventsPerGap;
  node_factory_.check_state(node);
}

bool World::handle_event(QueuedEvent& event) {
  switch (event.kind) {
    case WorldEventKind::kDelivery:
      return deliver(event);
    case WorldEventKind::kAlarm:
      return ring(event);
    case WorldEventKind::kDisk:
      return finish_job(event);
    case WorldEventKind::kDeparture:
      return depart(event);
    case WorldEventKind::kBoot:
      return boot_as_planned(event);
    case WorldEventKind::kFaultBegins:
      return faults_.begin_fault(event);
    case WorldEventKind::kFaultEnds:
      return faults_.end_fault(event);
    case WorldEventKind::kAction:
      return act(event);
    case WorldEventKind::kNodeAction:
      return act_on_node(event);
    case WorldEventKind::kDisconnect:
      return disconnect(event);
  }
  HOLDFAST_UNREACHABLE("an event of no kind");
}

void World::stop_recording(const Unaccounted& key) {
  recorder_.turn_off();
  for (WorldMachine& machine : machines_)
    machine.node().disk().stop_recording(key);
}

// --- The handlers of events.

bool World::deliver(QueuedEvent& event) {
  const NodeId from{event.from};
  const NodeId to{event.node};
  WorldMachine& machine = machine_of(to);
  if (machine.park_if_paused(event)) return false;
  const Frame frame = event.frame;
  const std::uint64_t digest = event.damaged ? hash_bytes(*frame) : digest_of(*frame);
  const SimNetwork::Arrival arrival = network_.arrive(from, to, event.frame);
  const bool arrived = arrival == SimNetwork::Arrival::kDelivered;
  event.life = machine.node().life();
  recorder_.open(now(), event, arrived ? digest : ~digest);
  if (!arrived) {
    const bool held = arrival == SimNetwork::Arrival::kHeld;
    note_frame(held ? FrameMoment::kHeld : FrameMoment::kCut, from, to, frame);
  } else if (!machine.up()) {
    ++counted_.receiver_down;
    note_frame(FrameMoment::kReceiverDown, from, to, frame);
  } else {
    note_frame(FrameMoment::kDelivered, from, to, frame);
    run_step(machine, [&] { machine.node().process().on_frame(frame); });
  }
  return true;
}

bool World::ring(QueuedEvent& event) {
  WorldMachine& machine = machine_of(NodeId{event.node});
  if (!machine.take_alarm(event)) return false;
  recorder_.open(now(), event, static_cast<std::uint64_t>(machine.node().alarm().ns()));
  machine.node().clear_alarm();
  run_step(machine, [&] { machine.node().process().on_alarm(); });
  return true;
}

bool World::finish_job(QueuedEvent& event) {
  WorldMachine& machine = machine_of(NodeId{event.node});
  if (!machine.up() || event.life != machine.node().life()) return false;
  if (machine.park_if_paused(event)) return false;
  recorder_.open(now(), event, event.word);
  run_step(machine, [&] { machine.node().disk().complete(event.word); });
  recorder_.fold(machine.node().disk().digest());
  return true;
}

bool World::depart(const QueuedEvent& event) {
  WorldMachine& machine = machine_of(NodeId{event.node});
  std::optional<Requests> requests = machine.take_delayed(event);
  if (!requests) return false;
  recorder_.open(now(), event, event.word);
  carry_out(machine, *requests);
  return true;
}

bool World::act(const QueuedEvent& event) {
  recorder_.open(now(), event, event.word);
  const Action action = take_action(event.word);
  action();
  return true;
}

bool World::act_on_node(QueuedEvent& event) {
  WorldMachine& machine = machine_of(NodeId{event.node});
  if (machine.park_if_paused(event)) return false;
  recorder_.open(now(), event, event.word);
  const Action action = take_action(event.word);
  if (machine.up()) run_step(machine, action);
  return true;
}

bool World::disconnect(QueuedEvent& event) {
  WorldMachine& machine = machine_of(NodeId{event.node});
  if (machine.park_if_paused(event)) return false;
  if (!machine.up()) return false;
  event.life = machine.node().life();
  recorder_.open(now(), event, event.word);
  run_step(machine, [&] { machine.node().process().on_disconnect(NodeId{event.from}); });
  return true;
}

// Schedules the notice to `to` that its connection from `from` has ended, after about the delay of
// a frame.  One in eight ends goes unnoticed.  No notice is sent if the link is not open, or if a
// script (`courier_`) decides what the nodes receive.
void World::plan_disconnect(NodeId from, NodeId to, std::uint64_t key) {
  constexpr std::int64_t kUnnoticedPpm = 125'000;
  const KeyedRandom random(key);
  if (courier_ || !network_.open(from, to) || chance(random.draw(1), kUnnoticedPpm)) return;
  const NetworkOptions& network = options_.network;
  QueuedEvent event;
  event.kind = WorldEventKind::kDisconnect;
  event.node = to.value;
  event.from = from.value;
  event.word = key;
  const Duration travel =
      network.delay_base + uniform(random.draw(2), Duration(), network.delay_spread * 2);
  queue_.push(now() + travel, random.draw(3), std::move(event));
}

// --- Steps.

void World::step(NodeId node, const Action& action) {
  HOLDFAST_REQUIRE(exists(node) && up(node) && !paused(node), node);
  run_step(machine_of(node), action);
}

void World::record(const Requests& requests) {
  if (!recorder_.is_on()) return;
  for (const Requests::Send& each : requests.sends) {
    recorder_.fold(digest_of(*each.frame) ^ static_cast<std::uint64_t>(each.to.value) << 56);
  }
  for (const Requests::Submit& each : requests.submits) {
    recorder_.fold(static_cast<std::uint64_t>(each.lane));
  }
}

void World::finish_step(WorldMachine& machine) {
  Requests& requests = machine.node().requests();
  record(requests);
  if (requests.size() > 0 && faults_.interrupts_step(machine.id(), requests)) {
    carry_out(machine, requests);
    faults_.finish_crash(machine.id());
  } else if (machine.delays_requests()) {
    machine.delay_requests();
  } else {
    carry_out(machine, requests);
  }
  if (machine.up()) machine.schedule_alarm();
  if (ending_ != NodeSet()) end_processes();
}

void World::carry_out(WorldMachine& machine, Requests& requests) {
  for (Requests::Send& each : requests.sends)
    send(machine.id(), each);
  for (Requests::Submit& each : requests.submits) {
    machine.node().disk().submit(each.lane, std::move(each.job), std::move(each.done));
  }
  requests.clear();
}

void World::set_lag(NodeId node, Duration lag) {
  WorldMachine& machine = machine_of(node);
  for (Requests& requests : machine.set_lag(lag))
    carry_out(machine, requests);
}

void World::send(NodeId from, Requests::Send& send) {
  const NodeId to = send.to;
  note_frame(FrameMoment::kSent, from, to, send.frame);
  if (!exists(to)) {
    note_frame(FrameMoment::kLost, from, to, send.frame);
    return;
  }
  if (courier_) {
    const std::optional<Duration> travel = courier_(from, to, send.frame);
    if (travel) transmit(from, to, std::move(send.frame), *travel);
    return;
  }
  const auto carrier = SimNonVoterNetwork::is_on_a_line(*send.frame)
                           ? SimNetwork::Carrier::kConnection
                           : SimNetwork::Carrier::kNetwork;
  const SimNetwork::Fate fate = network_.send(from, to, now(), carrier, send.frame->size());
  if (fate.copies == 0) {
    using Loss = SimNetwork::Fate::Loss;
    const FrameMoment moment = fate.loss == Loss::kCut          ? FrameMoment::kCut
                               : fate.loss == Loss::kOverflowed ? FrameMoment::kOverflowed
                                                                : FrameMoment::kLost;
    note_frame(moment, from, to, send.frame);
    return;
  }
  QueuedEvent event;
  event.kind = WorldEventKind::kDelivery;
  event.node = to.value;
  event.from = from.value;
  if (fate.copies == 2) {
    note_frame(FrameMoment::kDuplicated, from, to, send.frame);
    event.frame = send.frame;
    queue_.push(fate.copy[1].at, fate.copy[1].tie_break, event);
  }
  event.frame = std::move(send.frame);
  if (fate.damage != 0) {
    event.frame = damaged(event.frame, fate.damage);
    event.damaged = true;
    note_frame(FrameMoment::kDamaged, from, to, event.frame);
  }
  queue_.push(fate.copy[0].at, fate.copy[0].tie_break, std::move(event));
}

void World::transmit(NodeId from, NodeId to, Frame frame, Duration travel) {
  HOLDFAST_REQUIRE(exists(from) && exists(to), from, to);
  // send() is called only to update the counters and to learn whether the link lets the frame pass.
  // The frame arrives after `travel`, not after the delay that send() draws.
  if (network_.send(from, to, now()).copies == 0) return;
  QueuedEvent event;
  event.kind = WorldEventKind::kDelivery;
  event.node = to.value;
  event.from = from.value;
  event.frame = std::move(frame);
  queue_.push(now() + travel, network_.counters().sent, std::move(event));
}

void World::note_frame(FrameMoment moment, NodeId from, NodeId to, const Frame& frame) {
  if (wants_frames_) observer_.on_frame({now(), moment, from, to, frame});
}

// --- Boots, crashes and pauses.

void World::note_life(LifeMoment moment, NodeId node) {
  recorder_.fold(static_cast<std::uint64_t>(moment) << 8 | node.value);
  observer_.on_life({now(), moment, node, node_of(node).life()});
}

void World::boot(NodeId id) {
  HOLDFAST_REQUIRE(exists(id) && !up(id) && !stepping_, id);
  WorldMachine& machine = machine_of(id);
  SimNode& node = machine.node();
  faults_.on_boot(id);
  machine.power_on();
  ++counted_.boots;
  note_life(LifeMoment::kBooted, id);
  run_step(machine, [&] {
    node.adopt(node_factory_.boot(id, node.ports(), node.disk().files()));
    HOLDFAST_CHECK(node.up(), id);
    node.process().start();
  });
}

void World::boot_all() {
  for (const WorldMachine& machine : machines_)
    boot(machine.id());
}

void World::crash(NodeId id, const CrashChoice& choice) {
  HOLDFAST_REQUIRE(exists(id) && up(id) && !stepping_, id);
  for (const QueuedEvent& event : machine_of(id).crash(choice)) {
    if (event.kind == WorldEventKind::kDelivery) network_.forget(NodeId{event.from}, id);
    if (event.kind == WorldEventKind::kNodeAction) take_action(event.word);
  }
  recorder_.fold(disk(id).digest());
  faults_.on_crash(id);
  ++counted_.crashes;
  note_life(choice.power ? LifeMoment::kPowerLost : LifeMoment::kKilled, id);
  if (choice.power) return node_factory_.power_failed(id);
  // The operating system closes the connections of a process that has ended.
  const KeyedRandom ends = KeyedRandom(options_.seed).at("disconnect").at(id.value);
  const KeyedRandom life = ends.at(node_of(id).life());
  for (const WorldMachine& other : machines_) {
    const NodeId to = other.id();
    if (to != id) plan_disconnect(id, to, life.draw(to.value));
  }
}

void World::wipe(NodeId node) {
  disk(node).wipe();
  note_life(LifeMoment::kWiped, node);
  node_factory_.wiped(node);
}

void World::end_processes() {
  const NodeSet ending = std::exchange(ending_, NodeSet());
  for_each_node(ending, [&](NodeId id) {
    if (!up(id)) return;
    ++counted_.stops;
    note_life(LifeMoment::kStopped, id);
    crash(id, CrashChoice{.commit = {}, .bulk = {}, .power = std::nullopt});
    const KeyedRandom restarts = KeyedRandom(options_.seed).at("restart").at(id.value);
    const std::uint64_t draw = restarts.draw(node_of(id).life());
    plan_boot(id, uniform(draw, options_.restart_min, options_.restart_max));
  });
}

// Schedules a boot.  Once heal() has ended the faults for a set of nodes, only these boot again.
void World::plan_boot(NodeId node, Duration after) {
  if (!healed_ || healed_->contains(node)) machine_of(node).plan_boot(after);
}

bool World::boot_as_planned(const QueuedEvent& event) {
  const NodeId id{event.node};
  if (!machine_of(id).is_due(event)) return false;
  recorder_.open(now(), event, event.word);
  boot(id);
  return true;
}

void World::begin_pause(NodeId node) {
  const bool was_paused = paused(node);
  machine_of(node).add_pause();
  if (!was_paused) note_life(LifeMoment::kPaused, node);
}

void World::end_pause(NodeId node) {
  machine_of(node).remove_pause();
  if (paused(node)) return;
  note_life(LifeMoment::kResumed, node);
  machine_of(node).requeue_parked();
}

void World::heal(NodeSet core) {
  HOLDFAST_REQUIRE(!stepping_ &&
                   (core - NodeSet::first(static_cast<int>(machines_.size()))).empty());
  faults_.stop();
  healed_ = core;
  const auto& words = core.indexes.words;
  recorder_.fold(words[0]);
  // The empty words of the bit set are skipped, so that the hash of a run with few nodes does not
  // depend on how many nodes a NodeSet can hold.
  for (std::size_t i = 1; i < words.size(); ++i)
    if (words[i] != 0) recorder_.fold(words[i]);
  observer_.on_heal(now(), core);
  queue_.push_released(network_.heal(links_between(core, core), now()));
  for (WorldMachine& machine : machines_)
    machine.cancel_planned_boot();
  for_each_node(core, [&](NodeId id) { heal_node(id); });
}

void World::heal_node(NodeId node) {
  machine_of(node).remove_drift();
  set_lag(node, Duration());
  SimDisk& disk = node_of(node).disk();
  for (std::size_t i = 0; i < kDiskOperationCount; ++i) {
    disk.set_errors(static_cast<DiskOperation>(i), 0);
  }
  disk.clear_full();
  disk.clear_stalled();
  disk.set_slow(1);
  disk.file_system().mend_sectors();
  while (paused(node))
    end_pause(node);
  if (!up(node)) boot(node);
}

WorldCounters World::counters() const {
  WorldCounters counters = counted_;
  faults_.copy_counts_to(counters);
  counters.events = events();
  counters.trace_events = context_.trace_events;
  counters.network = network_.counters();
  for (const WorldMachine& machine : machines_) {
    for (std::size_t i = 0; i < kDiskFaultCount; ++i) {
      counters.disk_faults[i] += machine.disk_faults().of(static_cast<DiskFault>(i));
    }
  }
  return counters;
}

}  // namespace holdfast::sim
