#include "scenarios/catalog/catalog.h"

#include <algorithm>
#include <array>

#include "sim/plan/keyed_random.h"
#include "sim/plan/schedule.h"

#include "scenarios/catalog/client_scenarios.h"
#include "scenarios/catalog/close_calls.h"
#include "scenarios/catalog/disk_scenarios.h"
#include "scenarios/catalog/durations.h"
#include "scenarios/catalog/elector_scenarios.h"
#include "scenarios/catalog/link_scenarios.h"
#include "scenarios/catalog/listener_scenarios.h"
#include "scenarios/catalog/member_scenarios.h"
#include "scenarios/catalog/mesos_scenarios.h"
#include "scenarios/catalog/rare_scenarios.h"
#include "scenarios/catalog/recovery_scenarios.h"
#include "scenarios/catalog/restore_scenarios.h"
#include "scenarios/catalog/swarm.h"
#include "scenarios/catalog/wipes.h"

namespace holdfast::scenarios {
namespace {

using sim::FaultKind;
using sim::Role;

// Returns a plan without faults, for a scenario that adds its own.  The timing still depends on the
// seed.
RunPlan quiet(std::string_view name, std::uint64_t seed, sim::Profile profile, int nodes) {
  RunPlan plan;
  plan.scenario = std::string(name);
  const sim::WorldOptions drawn = sim::draw_world_options(seed, profile, nodes);
  plan.world.seed = seed;
  plan.world.nodes = nodes;
  plan.world.quorum = nodes / 2 + 1;
  plan.world.profile = profile;
  plan.world.length = Duration::seconds(5);
  plan.world.network.delay_base = std::min(drawn.network.delay_base, ms(2));
  plan.world.network.delay_spread = std::min(drawn.network.delay_spread, ms(10));
  plan.world.clock = drawn.clock;
  plan.world.disk.directories = drawn.disk.directories;
  plan.cluster.store = draw_cluster_options(seed).store;
  plan.cluster.first_position = draw_cluster_options(seed).first_position;
  return plan;
}

Operation operation(std::int64_t at_ms, int node, OperationKind kind, std::uint32_t arg = 1) {
  return {
      .at = ms(at_ms), .node = NodeId{static_cast<std::uint8_t>(node)}, .kind = kind, .arg = arg};
}

// Makes `node` append `count` entries every `every_ms`, throughout the period in which faults can
// begin (`plan.world.length`).
void append_steadily(RunPlan& plan, int node, std::int64_t every_ms, std::uint32_t count) {
  for (std::int64_t at = every_ms; at < plan.world.length.ns() / 1'000'000; at += every_ms) {
    plan.operations.push_back(operation(at, node, OperationKind::kAppend, count));
  }
}

sim::KeyedRandom key_of(std::uint64_t seed, std::string_view name) {
  return sim::KeyedRandom(seed).at("scenario").at(name);
}

// --- Scenarios with hand-written faults and operations.

RunPlan draw_steady(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = quiet("steady", seed, profile, 5);
  plan.operations.push_back(operation(1, 1, OperationKind::kElect));
  append_steadily(plan, 1, 20, 1);
  return plan;
}

RunPlan draw_duel(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = quiet("duel", seed, profile, 3);
  const auto key = key_of(seed, "duel");
  std::int64_t at = 1;
  for (std::uint64_t i = 0; i < 40; ++i) {
    const int node = 1 + static_cast<int>(i % 2);
    plan.operations.push_back(operation(at, node, OperationKind::kElect));
    plan.operations.push_back(
        operation(at + sim::uniform(key.at(i).draw(0), 0, 40), node, OperationKind::kAppend, 3));
    at += sim::uniform(key.at(i).draw(1), 0, 120);
  }
  return plan;
}

RunPlan draw_coordinator_crash(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = quiet("coordinator_crash", seed, profile, 5);
  const auto key = key_of(seed, "coordinator_crash");
  plan.cluster.window = 8;
  for (std::uint64_t i = 0; i < 5; ++i) {
    const std::int64_t at = 100 + static_cast<std::int64_t>(i) * 900;
    const int node = 1 + static_cast<int>(i % 5);
    plan.operations.push_back(operation(at, node, OperationKind::kElect));
    plan.operations.push_back(operation(at + 200, node, OperationKind::kAppend, 40));
    // The coordinator crashes within 20 ms of getting 40 appends, while it has as many of them in
    // flight as its limit (`window`, 8) allows.
    plan.faults.push_back({.kind = FaultKind::kCrashLost,
                           .at = ms(at + 200) + sim::uniform(key.at(i).draw(), Duration(), ms(20)),
                           .duration = ms(300),
                           .target = Role::kCoordinator});
  }
  return plan;
}

// A member that does not append keeps copying the log while the log is truncated all the time.  The
// judge `no_holes` checks the entries that it reads, and `refusals` the reasons for refused reads.
RunPlan draw_standby(std::uint64_t seed, sim::Profile profile) {
  const auto key = key_of(seed, "standby");
  const auto draw = [&](std::string_view what, std::int64_t from, std::int64_t to) {
    return sim::uniform(key.at(what).draw(), from, to);
  };
  RunPlan plan = quiet("standby", seed, profile, static_cast<int>(draw("size", 0, 1)) * 2 + 3);
  plan.world.length = Duration::milliseconds(1200);
  plan.world.network.loss_ppm = draw("loss", 0, 50'000);
  plan.world.network.duplicate_ppm = draw("duplicate", 0, 50'000);
  plan.cluster.fetch_positions_max = draw("fetch", 1, 16);
  plan.cluster.erase_records_max = draw("erase", 1, 16);
  plan.cluster.window = draw("window", 1, 16);
  plan.cluster.chosen_interval = ms(draw("chosen", 5, 200));
  append_steadily(plan, 1, draw("appends", 5, 30), static_cast<std::uint32_t>(draw("burst", 1, 6)));
  // Now and then member 2 takes over as the writer.
  for (std::int64_t at = draw("rival", 300, 2000); at < 1200; at += 700)
    plan.operations.push_back(operation(at, 2, OperationKind::kAppend, 2));
  const std::int64_t truncations = draw("truncations", 5, 60);
  const auto keep = static_cast<std::uint32_t>(draw("keep", 0, 30));
  for (std::int64_t at = 60; at < 1200; at += truncations)
    plan.operations.push_back(operation(at, 1, OperationKind::kTruncate, keep));
  const std::int64_t copies = draw("copies", 10, 60);
  for (std::int64_t at = 50; at < 1200; at += copies) {
    plan.operations.push_back(operation(at, 3, OperationKind::kCopy));
    plan.operations.push_back(operation(at + copies / 2, 3, OperationKind::kBarrier));
  }
  for (std::uint64_t i = 0; i < 3; ++i) {
    constexpr std::array kKinds{FaultKind::kIsolate, FaultKind::kFreeze, FaultKind::kCrashLost};
    const auto one = key.at("fault").at(i);
    const FaultKind kind = kKinds[sim::below(one.draw(0), kKinds.size())];
    plan.faults.push_back(
        {.kind = kind,
         .at = ms(sim::uniform(one.draw(1), 100, 900)),
         .duration = ms(sim::uniform(one.draw(2), 10, 400)),
         .target = NodeId{3},
         // For kFreeze, `arg` says which of the member's frames are held back: outgoing (0),
         // incoming (1) or both (2).  For kCrashLost, the member crashes at once (0), or while it
         // handles its next event (1) or the one after that (2).
         .arg = kind == FaultKind::kIsolate ? 0 : sim::uniform(one.draw(3), 0, 2)});
  }
  return plan;
}

RunPlan draw_full_disk(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = quiet("full_disk", seed, profile, 3);
  plan.cluster.store = StoreKind::kLevelDb;
  append_steadily(plan, 1, 20, 4);
  append_steadily(plan, 2, 450, 2);
  for (std::int64_t i = 0; i < 4; ++i) {
    plan.faults.push_back({.kind = FaultKind::kDiskFull,
                           .at = ms(400 + 1000 * i),
                           .duration = ms(500),
                           .target = NodeId{static_cast<std::uint8_t>(1 + i % 3)},
                           .arg = 1000});
  }
  return plan;
}

// --- Scenarios with planted bugs.

// This is the run of docs/start/first-simulation.md.  Member 1 appends twice, and each time another
// member loses power just before its commit of that entry would end.  The seed decides only the
// delays, and what a power loss leaves of the commit.
RunPlan draw_canary(std::uint64_t seed, sim::Profile profile) {
  constexpr std::int64_t kCommitMs = 3;
  RunPlan plan;
  plan.scenario = "canary";
  plan.world.seed = seed;
  plan.world.nodes = 3;
  plan.world.quorum = 2;
  plan.world.profile = profile;
  plan.world.length = Duration::seconds(1);
  plan.world.disk.commit.base = ms(kCommitMs);
  plan.cluster.store = StoreKind::kMemory;
  plan.cluster.canary = 1;
  plan.operations.push_back(operation(20, 1, OperationKind::kElect));
  for (const std::uint8_t follower : {2, 3}) {
    const std::int64_t at = std::int64_t{300} * (follower - 1);
    plan.operations.push_back(operation(at, 1, OperationKind::kAppend));
    plan.faults.push_back({.kind = FaultKind::kCrashLost,
                           .at = ms(at + kCommitMs),
                           .duration = ms(50),
                           .target = NodeId{follower}});
  }
  return plan;
}

RunPlan draw_no_directory_sync(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = draw_members_only(seed, profile);
  plan.scenario = "no_directory_sync";
  plan.cluster.store = StoreKind::kLevelDb;
  plan.cluster.directory_sync = 0;
  plan.world.disk.directories = sim::DirectoryModel::kStrictPosix;
  return plan;
}

RunPlan draw_members_only_scenario(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = draw_members_only(seed, profile);
  plan.scenario = "members_only";
  return plan;
}

// Each array lists the coverage points (marked rare code paths) that one scenario must reach.  The
// points in kOfLostDisks are reached only if a member loses a replacement disk before it has voted
// with that disk, so their scenario must lose many disks.
constexpr std::array kOfLostDisks{
    Point::kRecoveryRenumbered, Point::kRenumberedVoting, Point::kOutnumbered};
constexpr std::array kOfChanges{Point::kListLearned,
                                Point::kListTold,
                                Point::kListAskedFor,
                                Point::kFenced,
                                Point::kBorn,
                                Point::kRetired,
                                Point::kSummaryIncomplete,
                                Point::kChangeGivenUp};
constexpr std::array kOfDamage{Point::kLostFetched};
constexpr std::array kOfOldCopies{Point::kOlderCopy};
constexpr std::array kOfTruncation{Point::kStepDownTruncated};

constexpr Scenario kScenarios[] = {
    {"swarm", "all settings, faults and operations are drawn from the seed", draw_swarm},
    {"wipes",
     "short runs with many lost disks and recoveries, cheap enough for a million seeds",
     draw_wipes,
     false,
     kOfLostDisks},
    {"members_only",
     "the swarm's ordinary runs: no clients, steady load, rescues or scrubs",
     draw_members_only_scenario},
    {"change_members",
     "the member list changes arbitrarily, while disks are lost and the log is truncated",
     draw_change_members,
     false,
     kOfChanges},
    {"listeners",
     "sixty listeners learn the log from five members and from each other, under bursts of faults",
     draw_listeners},
    {"damaged_disks",
     "the swarm's runs, each with flipped bits, overwritten blocks, cut files or bad sectors",
     draw_damaged_disks,
     false,
     kOfDamage},
    {"broken_disks",
     "disks fail, fill up and stall while LevelDB compacts constantly",
     draw_broken_disks},
    {"clients",
     "members and listeners serve hundreds of clients under faults, while an operator changes "
     "members, addresses, limits, holds and roles",
     draw_clients},
    {"slow_links",
     "members with production's settings meet large entries, bursts and kills on slow or distant "
     "links",
     draw_slow_links},
    {"distant_failover",
     "the coordinator is killed five times, with production's settings and round trips of 100 ms",
     draw_distant_failover},
    {"distant_commands",
     "an operator runs commands, with production's settings and round trips of up to 300 ms",
     draw_distant_commands},
    {"steady", "one coordinator appends to five replicas, without faults", draw_steady},
    {"duel", "two coordinators repeatedly depose each other", draw_duel},
    {"coordinator_crash", "the coordinator dies with a full window", draw_coordinator_crash},
    {"standby", "a standby reads all of the log while it is truncated all the time", draw_standby},
    {"full_disk", "disks fill up and get free space again, one at a time", draw_full_disk},
    {"deposed_by_truncation",
     "a deposed coordinator's writes are refused only because their positions are truncated",
     draw_deposed_by_truncation,
     false,
     kOfTruncation},
    {"restored_backup",
     "a member comes back with the files it had before it lost its disk",
     draw_restored_backup,
     false,
     kOfOldCopies},
    {"older_copy_unseen",
     "a member restarts from an old disk copy while the only member that could detect it is away; "
     "that member later reports the conflict",
     draw_older_copy_unseen},
    {"recent_copy", "a disk is replaced by a copy that lacks only a few votes", draw_recent_copy},
    {"stand_in",
     "an empty machine recovers in the place of a member that still runs",
     draw_stand_in},
    {"late_run", "a late run of entries meets a newer vote in its middle", draw_late_run},
    {"truncated_run", "a truncation ends inside a run that was fetched", draw_truncated_run},
    {"run_over_votes", "a fetched run covers a gap and older votes", draw_run_over_votes},
    {"interrupted_starts",
     "members lose power or meet disk errors while they start",
     draw_interrupted_starts},
    {"repeat_after_failover",
     "an append is repeated at a new coordinator, and the old one returns with its first attempt",
     draw_repeat_after_failover},
    {"differing_votes",
     "disks with different votes for the same positions are merged by a rescue",
     draw_differing_votes},
    {"members_replaced",
     "a listener returns after all members that it knew were replaced",
     draw_members_replaced},
    {"elector_steady",
     "slow disks, drifting and jumping clocks, short pauses and lost messages must not cause a "
     "second election",
     draw_elector_steady},
    {"elector_partial_partition",
     "links to the coordinator are cut, some in one direction; a coordinator that still reaches a "
     "quorum must stay in office",
     draw_elector_partial_partition},
    {"elector_failover",
     "the coordinator dies repeatedly, and another must be elected quickly each time",
     draw_elector_failover},
    {"elector_preference",
     "the preferred member stops and restarts repeatedly, and takes over as coordinator when it is "
     "back",
     draw_elector_preference},
    {"recovery_crash_steps", "crashes at every step of a recovery", draw_recovery_crash_steps},
    {"recovery_outnumbered",
     "an incarnation whose disk was lost had registered a higher number, but at one member only",
     draw_recovery_outnumbered},
    {"first_start",
     "empty members initialise a log through staggered boots, crashes and lost messages",
     draw_first_start},
    {"first_start_lost_disk",
     "disks are lost during a first start, before every member has been up",
     draw_first_start_lost_disk},
    {"last_witness",
     "members recover while the only other holder of an entry is cut off, then elect without it",
     draw_last_witness},
    {"late_fill",
     "the notice that a position was filled arrives after the log was truncated past it",
     draw_late_fill},
    {"recovery_all_disks",
     "every disk is lost, and no member may start a new, empty log",
     draw_recovery_all_disks},
    {"wipe_hour",
     "one of five members loses its disk every minute, for an hour",
     draw_recovery_hour},
    {"restores",
     "clients keep running while restores replace their cluster, also beside a cut-off majority",
     draw_restores},
    {"canary", "planted bug: members answer before their write is synced", draw_canary, true},
    {"no_directory_sync",
     "planted fault: directories are not synced",
     draw_no_directory_sync,
     true},
    {"mesos_g1",
     "planted bug: a vote does not raise the promise, so an acknowledged entry is overwritten (gap "
     "G1)",
     draw_mesos_g1,
     true},
    {"mesos_g2a",
     "planted bug: a wiped member forgets what it promised, so two coordinators write (gap G2)",
     draw_mesos_g2a,
     true},
    {"mesos_g2b",
     "planted bug: a wiped member's vote still counts, so its entry is overwritten (gap G2)",
     draw_mesos_g2b,
     true},
    {"mesos_g3",
     "planted bug: a refused coordinator continues with the winner's ballot (gap G3)",
     draw_mesos_g3,
     true},
};

}  // namespace

std::span<const Scenario> scenarios() {
  return kScenarios;
}

bool is_exact(const Scenario& scenario) {
  constexpr std::array kRandom{draw_swarm,
                               draw_wipes,
                               draw_members_only_scenario,
                               draw_change_members,
                               draw_damaged_disks,
                               draw_broken_disks,
                               draw_clients,
                               draw_slow_links,
                               draw_restores};
  return scenario.draw != nullptr && std::ranges::count(kRandom, scenario.draw) == 0;
}

const Scenario* find_scenario(std::string_view name) {
  for (const Scenario& scenario : scenarios()) {
    if (scenario.name == name) return &scenario;
  }
  return nullptr;
}

}  // namespace holdfast::scenarios
