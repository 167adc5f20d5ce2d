#include "sim/fault_injector.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "sim/plan/keyed_random.h"

namespace holdfast::sim {
namespace {

bool is_crash(FaultKind kind) {
  switch (info(kind).fault_class) {
    case FaultClass::kCrashes:
    case FaultClass::kWipes:
      return true;
    case FaultClass::kBeyond:
    case FaultClass::kCuts:
    case FaultClass::kFreezes:
    case FaultClass::kPhases:
    case FaultClass::kClogs:
    case FaultClass::kBursts:
    case FaultClass::kPauses:
    case FaultClass::kClocks:
    case FaultClass::kDisks:
      return false;
  }
  HOLDFAST_UNREACHABLE("a fault class of no kind");
}

JobFate draw_job_fate(KeyedRandom key) {
  constexpr std::array<std::uint32_t, 3> kWeights{1, 2, 1};
  return {.kind = static_cast<JobFate::Kind>(weighted(key.draw(1), kWeights)),
          .operation = below(key.draw(2), 12),
          .tear = key.draw(3)};
}

// Returns nullopt if only the process ends, and the machine keeps its power.
std::optional<UnsyncedData> unsynced_data_of(FaultKind kind) {
  if (kind == FaultKind::kRestart) return std::nullopt;
  if (kind == FaultKind::kCrashPrefix) return UnsyncedData::kPrefix;
  if (kind == FaultKind::kCrashTorn) return UnsyncedData::kTorn;
  if (kind == FaultKind::kCrashSectors) return UnsyncedData::kSectors;
  if (kind == FaultKind::kCrashStretched) return UnsyncedData::kStretched;
  return UnsyncedData::kLost;
}

CrashChoice draw_crash(FaultKind kind, KeyedRandom key) {
  CrashChoice choice{.commit = draw_job_fate(key.at(1)), .bulk = draw_job_fate(key.at(2))};
  choice.first = chance(key.draw(3), kWhole / 2) ? Lane::kCommit : Lane::kBulk;
  choice.power = std::nullopt;
  if (const auto data = unsynced_data_of(kind)) {
    choice.power = PowerLoss{*data, static_cast<UnsyncedEntries>(below(key.draw(4), 4))};
  }
  if (kind != FaultKind::kCrashInWrite) return choice;
  // The crash interrupts the disk job that commits a batch.  That job is a write and then a sync,
  // so it is stopped either before the write (0) or before the sync (1).
  choice.commit = {JobFate::Kind::kCut, below(key.draw(5), 2), choice.commit.tear};
  choice.first = Lane::kCommit;
  constexpr std::array kData{UnsyncedData::kLost, UnsyncedData::kPrefix, UnsyncedData::kTorn};
  choice.power->data = kData[below(key.draw(6), kData.size())];
  return choice;
}

std::optional<DiskOperation> disk_operation_of(FaultKind kind) {
  if (kind == FaultKind::kOpenError) return DiskOperation::kOpen;
  if (kind == FaultKind::kReadError) return DiskOperation::kRead;
  if (kind == FaultKind::kWriteError) return DiskOperation::kAppend;
  if (kind == FaultKind::kSyncError) return DiskOperation::kSync;
  if (kind == FaultKind::kDirectoryError) return DiskOperation::kDirectory;
  return std::nullopt;
}

std::optional<FrameFault> trouble_of(FaultKind kind) {
  if (kind == FaultKind::kLoss) return FrameFault::kLoss;
  if (kind == FaultKind::kDuplicate) return FrameFault::kDuplicate;
  if (kind == FaultKind::kCorrupt) return FrameFault::kCorrupt;
  return std::nullopt;
}

// Returns true for the kinds of faults that act on links, even if they name a node as their target.
bool acts_on_links(FaultKind kind) {
  switch (info(kind).fault_class) {
    case FaultClass::kCuts:
    case FaultClass::kFreezes:
    case FaultClass::kPhases:
    case FaultClass::kClogs:
    case FaultClass::kBursts:
      return true;
    case FaultClass::kCrashes:
    case FaultClass::kPauses:
    case FaultClass::kClocks:
    case FaultClass::kDisks:
    case FaultClass::kWipes:
    case FaultClass::kBeyond:
      return false;
  }
  HOLDFAST_UNREACHABLE("a fault class of no kind");
}

}  // namespace

FaultInjector::FaultInjector(const Wiring& wiring)
    : options_(wiring.options),
      queue_(wiring.queue),
      recorder_(wiring.recorder),
      network_(wiring.network),
      machines_(wiring.machines),
      node_factory_(wiring.node_factory),
      observer_(wiring.observer),
      host_(wiring.host),
      budget_(options_),
      active_(static_cast<std::size_t>(options_.nodes)) {}

void FaultInjector::stop() {
  is_stopped_ = true;
  for (ActiveFaults& active : active_)
    active.armed = nullptr;
}

void FaultInjector::copy_counts_to(WorldCounters& counters) const {
  counters.injected = injected_;
  counters.skipped_by_budget = skipped_by_budget_;
  counters.skipped_for_target = skipped_for_target_;
}

void FaultInjector::schedule(std::span<const Fault> faults) {
  for (const Fault& fault : faults) {
    const std::string problem = validate(fault, static_cast<int>(options_.nodes));
    HOLDFAST_REQUIRE(problem.empty(), problem, to_string(fault));
    schedule_one(fault, FaultOrigin::kPlanned);
  }
}

void FaultInjector::schedule_one(const Fault& fault, FaultOrigin origin) {
  const Instant at = Instant() + fault.at;
  if (at < now()) return;
  auto scheduled = std::make_unique<ScheduledFault>();
  scheduled->fault = fault;
  scheduled->origin = origin;
  faults_.push_back(std::move(scheduled));
  QueuedEvent event;
  event.kind = WorldEventKind::kFaultBegins;
  event.word = faults_.size() - 1;
  queue_.push(at, mix(options_.seed, identity(fault)), std::move(event));
}

void FaultInjector::note_fault(FaultMoment moment, const ScheduledFault& scheduled) {
  if (scheduled.origin == FaultOrigin::kDerived) return;
  const std::size_t index = catalogue_index(scheduled.fault.kind);
  switch (moment) {
    case FaultMoment::kBegan:
      ++injected_[index];
      break;
    case FaultMoment::kEnded:
      break;
    case FaultMoment::kSkippedByBudget:
      ++skipped_by_budget_[index];
      break;
    case FaultMoment::kSkippedForTarget:
      ++skipped_for_target_[index];
      break;
  }
  observer_.on_fault({now(), moment, scheduled.fault, scheduled.node});
}

NodeId FaultInjector::resolve(const Fault& fault) {
  if (const NodeId* node = std::get_if<NodeId>(&fault.target)) {
    return exists(*node) ? *node : NodeId{0};
  }
  const std::vector<NodeId> players = node_factory_.with_role(std::get<Role>(fault.target));
  if (players.empty()) return NodeId{0};
  const KeyedRandom targets = KeyedRandom(options_.seed).at("target");
  const NodeId chosen = players[below(targets.draw(identity(fault)), players.size())];
  HOLDFAST_REQUIRE(exists(chosen), chosen);
  return chosen;
}

bool FaultInjector::applies_to(const Fault& fault, NodeId node) {
  if (node == NodeId{0}) return false;
  WorldMachine& machine = machine_of(node);
  if (is_crash(fault.kind)) return machine.up() && active_on(node).armed == nullptr;
  if (fault.kind == FaultKind::kPause || fault.kind == FaultKind::kJump) return machine.up();
  return !is_damage(fault.kind) || machine.node().disk().used_bytes() > 0;
}

bool FaultInjector::affordable(const Fault& fault, NodeId node) {
  return budget_.allows(fault.kind, node) && dispensable(fault, node);
}

// Returns false if the fault would erase a disk that the cluster cannot spare.  A delayed wipe asks
// again when it happens, because other disks may have been lost in the meantime.
bool FaultInjector::dispensable(const Fault& fault, NodeId node) {
  const bool promised = options_.profile == Profile::kDefault;
  if (is_damage(fault.kind) && (promised || fault.kind != FaultKind::kBitFlip))
    return node_factory_.may_damage(node, fault);
  return fault.kind != FaultKind::kWipe || !promised || node_factory_.may_wipe(node);
}

bool FaultInjector::begin_fault(const QueuedEvent& event) {
  if (is_stopped_) return false;
  ScheduledFault& scheduled = *faults_[event.word];
  const Fault& fault = scheduled.fault;
  recorder_.open(now(), event, identity(fault));
  if (info(fault.kind).targeted) {
    const NodeId node = resolve(fault);
    if (!applies_to(fault, node)) {
      note_fault(FaultMoment::kSkippedForTarget, scheduled);
      return true;
    }
    scheduled.node = node;
    scheduled.life = machine_of(node).node().life();
    if (!affordable(fault, node)) {
      note_fault(FaultMoment::kSkippedByBudget, scheduled);
      return true;
    }
  }
  recorder_.set_node(scheduled.node);
  scheduled.links = links_of(fault, scheduled.node);
  note_fault(FaultMoment::kBegan, scheduled);
  begin(event.word);
  return true;
}

void FaultInjector::begin(std::size_t number) {
  ScheduledFault& scheduled = *faults_[number];
  const Fault& fault = scheduled.fault;
  if (is_crash(fault.kind)) {
    begin_crash(scheduled);
    return;
  }
  if (fault.kind == FaultKind::kSwizzle) {
    begin_swizzle(fault);
  } else if (acts_on_links(fault.kind)) {
    begin_on_links(scheduled);
  } else {
    begin_on_node(scheduled);
  }
  if (!info(fault.kind).lasts) return;
  QueuedEvent event;
  event.kind = WorldEventKind::kFaultEnds;
  event.word = number;
  event.node = scheduled.node.value;
  queue_.push(now() + fault.duration, mix(~options_.seed, identity(fault)), std::move(event));
}

bool FaultInjector::end_fault(const QueuedEvent& event) {
  if (is_stopped_) return false;
  ScheduledFault& scheduled = *faults_[event.word];
  recorder_.open(now(), event, identity(scheduled.fault));
  if (scheduled.fault.kind == FaultKind::kStaleCopy && !may_put_back(scheduled)) {
    --injected_[catalogue_index(scheduled.fault.kind)];
    note_fault(FaultMoment::kSkippedByBudget, scheduled);
    return true;
  }
  if (acts_on_links(scheduled.fault.kind)) {
    end_on_links(scheduled);
  } else {
    end_on_node(scheduled);
  }
  note_fault(FaultMoment::kEnded, scheduled);
  return true;
}

// --- Links.

LinkSet FaultInjector::links_of(const Fault& fault, NodeId node) const {
  const NodeSet everybody = NodeSet::first(static_cast<int>(machines_.size()));
  const NodeSet self = node == NodeId{0} ? NodeSet() : NodeSet::of(node);
  const NodeSet side = fault.group.nodes & everybody;
  const LinkSet all = links_from_to(everybody, everybody);
  const NodeSet peers = side.empty() ? everybody : side;
  using K = FaultKind;
  if (fault.kind == K::kCut || fault.kind == K::kFreeze) {
    if (fault.arg == static_cast<std::int64_t>(Direction::kOut)) return links_from_to(self, peers);
    if (fault.arg == static_cast<std::int64_t>(Direction::kIn)) return links_from_to(peers, self);
    return links_between(self, peers);
  }
  if (fault.kind == K::kClog) return links_between(self, peers);
  if (fault.kind == K::kIsolate) return links_between(self, everybody);
  if (fault.kind == K::kSplit) return links_between(side, everybody - side);
  if (fault.kind == K::kBridge) return links_between(side - self, everybody - side - self);
  if (fault.kind == K::kRing) {
    return ring_of_majorities_cuts(
        static_cast<int>(machines_.size()), static_cast<RingKind>(fault.arg), fault.group.key);
  }
  if (fault.kind == K::kPhase) return fault.group.links & all;
  if (trouble_of(fault.kind)) return fault.group.links.empty() ? all : fault.group.links & all;
  return LinkSet();
}

void FaultInjector::begin_on_links(const ScheduledFault& scheduled) {
  const Fault& fault = scheduled.fault;
  if (const auto trouble = trouble_of(fault.kind)) {
    network_.raise(*trouble, scheduled.links, fault.arg);
  } else if (fault.kind == FaultKind::kFreeze || fault.kind == FaultKind::kPhase) {
    network_.freeze(scheduled.links);
  } else if (fault.kind == FaultKind::kClog) {
    network_.clog(scheduled.links, now(), fault.arg);
  } else {
    // For about half of the cut links, the receiver sees its connection end, although
    // the sender's process still runs.
    constexpr std::int64_t kNoticedPpm = 500'000;
    const KeyedRandom ends = KeyedRandom(options_.seed).at("disconnect.cut").at(identity(fault));
    for_each_link(scheduled.links, [&](NodeId from, NodeId to) {
      const KeyedRandom link = ends.at(from.value).at(to.value);
      if (chance(link.draw(1), kNoticedPpm)) host_.plan_disconnect(from, to, link.draw(2));
    });
    network_.cut(scheduled.links);
  }
}

void FaultInjector::end_on_links(const ScheduledFault& scheduled) {
  const Fault& fault = scheduled.fault;
  if (const auto trouble = trouble_of(fault.kind)) {
    network_.raise(*trouble, scheduled.links, -fault.arg);
  } else if (fault.kind == FaultKind::kFreeze || fault.kind == FaultKind::kPhase) {
    queue_.push_released(network_.thaw(scheduled.links, now()));
  } else if (fault.kind == FaultKind::kClog) {
    network_.unclog(scheduled.links);
  } else {
    network_.mend(scheduled.links);
  }
}

// The links of each node freeze at a random time in the first half of the fault, and thaw at a
// random time in the second half.
void FaultInjector::begin_swizzle(const Fault& fault) {
  const KeyedRandom key = KeyedRandom(options_.seed).at("swizzle").at(identity(fault));
  const NodeSet everybody = NodeSet::first(static_cast<int>(machines_.size()));
  for_each_node(fault.group.nodes & everybody, [&](NodeId node) {
    const Duration half = fault.duration / 2;
    const Duration from = uniform(key.at(1).draw(node.value), Duration(), half);
    const Duration to = uniform(key.at(2).draw(node.value), half, fault.duration);
    const Fault freeze{.kind = FaultKind::kFreeze,
                       .at = fault.at + from,
                       .duration = to - from,
                       .target = node,
                       .group = {},
                       .arg = static_cast<std::int64_t>(Direction::kBoth)};
    schedule_one(freeze, FaultOrigin::kDerived);
  });
}

// --- Nodes.

void FaultInjector::begin_on_node(ScheduledFault& scheduled) {
  const Fault& fault = scheduled.fault;
  WorldMachine& machine = machine_of(scheduled.node);
  using K = FaultKind;
  if (fault.kind == K::kPause) return host_.begin_pause(scheduled.node);
  if (fault.kind == K::kDrift) return machine.change_drift(fault.arg);
  if (fault.kind == K::kSlow) {
    host_.set_lag(scheduled.node, machine.lag() + Duration::nanoseconds(fault.arg));
  } else if (fault.kind == K::kJump) {
    machine.node().clock().jump(now(), Duration::nanoseconds(fault.arg));
    machine.change_drift(0);
  } else if (fault.kind == K::kBitFlip && options_.profile != Profile::kDefault) {
    machine.node().disk().flip_bit("", fault.group.key);
  } else if (is_damage(fault.kind)) {
    damage(scheduled);
  } else if (fault.kind == K::kStaleCopy) {
    scheduled.image = std::make_unique<FileSystemImage>(machine.node().disk().snapshot());
    node_factory_.copied(scheduled.node, identity(fault));
  } else {
    begin_on_disk(scheduled);
  }
}

void FaultInjector::end_on_node(ScheduledFault& scheduled) {
  const Fault& fault = scheduled.fault;
  WorldMachine& machine = machine_of(scheduled.node);
  using K = FaultKind;
  if (fault.kind == K::kDrift) return machine.change_drift(-fault.arg);
  if (fault.kind == K::kStaleCopy) return restore_stale_copy(scheduled);
  if (fault.kind == K::kBadSector) return machine.node().disk().file_system().mend_sectors();
  if (fault.kind == K::kSlow) {
    host_.set_lag(scheduled.node, machine.lag() - Duration::nanoseconds(fault.arg));
  } else if (fault.kind == K::kPause) {
    // The node is resumed only if it has not rebooted since this fault paused it (life() counts its
    // boots).  A crash ends a pause, so a pause after a reboot belongs to another fault.
    if (machine.node().life() == scheduled.life && machine.paused())
      host_.end_pause(scheduled.node);
  } else {
    end_on_disk(scheduled);
  }
}

void FaultInjector::damage(const ScheduledFault& scheduled) {
  const Fault& fault = scheduled.fault;
  const auto site = node_factory_.site_of_damage(scheduled.node, fault.group.key);
  if (!site) return;
  using enum FileSystem::Damage;
  const bool flips = fault.kind == FaultKind::kBitFlip || site->only_flips;
  const FileSystem::Damage how = flips                                 ? kBit
                                 : fault.kind == FaultKind::kOverwrite ? kBlock
                                 : fault.kind == FaultKind::kCutFile   ? kEnd
                                                                       : kSector;
  machine_of(scheduled.node).node().disk().file_system().damage(*site, how, fault.group.key);
}

void FaultInjector::begin_on_disk(const ScheduledFault& scheduled) {
  const Fault& fault = scheduled.fault;
  ActiveFaults& active = active_on(scheduled.node);
  SimDisk& disk = machine_of(scheduled.node).node().disk();
  if (disk_operation_of(fault.kind)) {
    budget_.disk_broke(scheduled.node);
    change_disk_errors(scheduled, fault.arg);
  } else if (fault.kind == FaultKind::kDiskFull) {
    budget_.disk_broke(scheduled.node);
    ++active.disks_full;
    disk.set_full(static_cast<std::uint64_t>(fault.arg));
  } else if (fault.kind == FaultKind::kDiskStall) {
    ++active.disk_stalls;
    disk.set_stalled();
  } else {
    HOLDFAST_CHECK(fault.kind == FaultKind::kDiskSlow, fault.kind);
    ++active.disk_slows;
    disk.set_slow(fault.arg);
  }
}

void FaultInjector::end_on_disk(const ScheduledFault& scheduled) {
  const Fault& fault = scheduled.fault;
  ActiveFaults& active = active_on(scheduled.node);
  SimDisk& disk = machine_of(scheduled.node).node().disk();
  if (disk_operation_of(fault.kind)) {
    budget_.disk_mended(scheduled.node);
    change_disk_errors(scheduled, -fault.arg);
  } else if (fault.kind == FaultKind::kDiskFull) {
    budget_.disk_mended(scheduled.node);
    if (--active.disks_full == 0) disk.clear_full();
  } else if (fault.kind == FaultKind::kDiskStall) {
    if (--active.disk_stalls == 0) disk.clear_stalled();
  } else {
    HOLDFAST_CHECK(fault.kind == FaultKind::kDiskSlow, fault.kind);
    if (--active.disk_slows == 0) disk.set_slow(1);
  }
}

bool FaultInjector::may_put_back(const ScheduledFault& scheduled) {
  if (options_.profile != Profile::kDefault) return true;
  return budget_.allows(FaultKind::kRestart, scheduled.node) &&
         node_factory_.may_put_back(scheduled.node, identity(scheduled.fault));
}

void FaultInjector::restore_stale_copy(const ScheduledFault& scheduled) {
  WorldMachine& machine = machine_of(scheduled.node);
  const KeyedRandom key = KeyedRandom(options_.seed).at("crash").at(identity(scheduled.fault));
  if (machine.up()) host_.crash(scheduled.node, draw_crash(FaultKind::kRestart, key));
  machine.node().disk().restore_snapshot(*scheduled.image);
  node_factory_.put_back(scheduled.node, identity(scheduled.fault));
  host_.plan_boot(scheduled.node, options_.restart_min);
}

void FaultInjector::change_disk_errors(const ScheduledFault& scheduled, std::int64_t more_ppm) {
  const auto operation = disk_operation_of(scheduled.fault.kind);
  HOLDFAST_REQUIRE(operation.has_value());
  const auto index = static_cast<std::size_t>(*operation);
  std::int64_t& sum = active_on(scheduled.node).disk_errors_ppm[index];
  sum += more_ppm;
  const std::int64_t always = options_.disk.errors_per_million[index];
  const std::int64_t ppm = std::min(always + sum, kWhole);
  machine_of(scheduled.node).node().disk().set_errors(*operation, static_cast<std::uint32_t>(ppm));
}

// --- Crashes.

void FaultInjector::begin_crash(const ScheduledFault& scheduled) {
  if (scheduled.fault.arg == 0 && scheduled.fault.kind != FaultKind::kCrashInWrite)
    return crash(scheduled);
  ActiveFaults& active = active_on(scheduled.node);
  active.armed = &scheduled;
  active.armed_steps = scheduled.fault.arg;
  budget_.went_down(scheduled.node);
}

bool FaultInjector::interrupts_step(NodeId node, Requests& requests) {
  ActiveFaults& active = active_on(node);
  if (active.armed == nullptr) return false;
  const ScheduledFault& scheduled = *active.armed;
  if (scheduled.fault.kind == FaultKind::kCrashInWrite)
    return std::ranges::count(requests.submits, Lane::kCommit, &Requests::Submit::lane) != 0;
  if (--active.armed_steps > 0) return false;
  if (dispensable(scheduled.fault, node)) {
    const KeyedRandom cuts = KeyedRandom(options_.seed).at("crash.cut");
    requests.truncate(below(cuts.draw(identity(scheduled.fault)), requests.size() + 1));
    return true;
  }
  active.armed = nullptr;
  budget_.came_up(node);
  --injected_[catalogue_index(scheduled.fault.kind)];
  note_fault(FaultMoment::kSkippedByBudget, scheduled);
  return false;
}

void FaultInjector::finish_crash(NodeId node) {
  HOLDFAST_REQUIRE(active_on(node).armed != nullptr, node);
  crash(*active_on(node).armed);
}

void FaultInjector::crash(const ScheduledFault& scheduled) {
  const Fault& fault = scheduled.fault;
  const KeyedRandom key = KeyedRandom(options_.seed).at("crash").at(identity(fault));
  host_.crash(scheduled.node, draw_crash(fault.kind, key));
  if (fault.kind == FaultKind::kWipe) host_.wipe(scheduled.node);
  host_.plan_boot(scheduled.node, fault.duration);
}

void FaultInjector::on_crash(NodeId node) {
  active_on(node).armed = nullptr;
  budget_.went_down(node);
}

}  // namespace holdfast::sim
