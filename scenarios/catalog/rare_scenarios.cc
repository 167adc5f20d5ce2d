#include "scenarios/catalog/rare_scenarios.h"

#include <algorithm>
#include <array>

#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {
namespace {

using sim::FaultKind;

sim::NodeSet node(std::uint8_t id) {
  return sim::NodeSet::of(NodeId{id});
}

RunPlan rare_plan(const char* name, std::uint64_t seed, sim::Profile profile, int nodes) {
  RunPlan plan;
  plan.scenario = name;
  const sim::WorldOptions drawn = sim::draw_world_options(seed, profile, nodes);
  plan.world.seed = seed;
  plan.world.nodes = nodes;
  plan.world.quorum = nodes / 2 + 1;
  plan.world.profile = profile;
  plan.world.network.delay_base = std::min(drawn.network.delay_base, ms(2));
  plan.world.network.delay_spread = std::min(drawn.network.delay_spread, ms(4));
  plan.world.disk.directories = drawn.disk.directories;
  plan.cluster.store = draw_cluster_options(seed).store;
  plan.cluster.first_position = draw_cluster_options(seed).first_position;
  return plan;
}

void add_rare_operation(
    RunPlan& plan, Duration at, std::uint8_t node, OperationKind kind, std::uint32_t arg = 1) {
  plan.operations.push_back({.at = at, .node = NodeId{node}, .kind = kind, .arg = arg});
}

void suffer(RunPlan& plan, Duration from, Duration to, FaultKind kind, std::uint8_t node) {
  plan.faults.push_back({.kind = kind, .at = from, .duration = to - from, .target = NodeId{node}});
}

}  // namespace

// The coordinator n1 is cut off, and goes on writing.  Meanwhile n3 and n4 elect n2, which decides
// and truncates the same positions. n5 hears of that afterwards, and restarts: it forgets n2's
// election, but the new beginning of its log is on its disk.  Then n1 can reach only n5, whose only
// reason to refuse n1's writes is that their positions are truncated.
RunPlan draw_deposed_by_truncation(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = rare_plan("deposed_by_truncation", seed, profile, 5);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  const auto later = [&](std::uint64_t i) { return sim::uniform(key.draw(i), ms(0), ms(60)); };
  plan.world.length = Duration::seconds(3);
  plan.cluster.window = 8;
  plan.cluster.write_deadline = Duration::seconds(10);
  plan.cluster.resend_min = ms(20);
  plan.cluster.resend_max = ms(100);

  add_rare_operation(plan, ms(10), 1, OperationKind::kAppend, 4);
  suffer(plan, ms(400), ms(1500) + later(0), FaultKind::kIsolate, 1);
  suffer(plan, ms(400), ms(800) + later(1), FaultKind::kIsolate, 5);
  add_rare_operation(plan, ms(420) + later(2), 1, OperationKind::kAppend, 3);
  add_rare_operation(plan, ms(520) + later(3), 2, OperationKind::kAppend, 12);
  add_rare_operation(plan, ms(900) + later(4), 2, OperationKind::kTruncate, 1);
  plan.faults.push_back({.kind = FaultKind::kSplit,
                         .at = ms(1300),
                         .duration = ms(900),
                         .group = {.nodes = node(2) | node(3) | node(4)}});
  suffer(plan, ms(1320) + later(5), ms(1450), FaultKind::kCrashLost, 5);
  add_rare_operation(plan, ms(2500), 3, OperationKind::kAppend, 2);
  return plan;
}

// n3's files are copied.  It then loses its disk, recovers under a new incarnation, and votes.
// Finally an operator puts the copy back.
RunPlan draw_restored_backup(std::uint64_t seed, sim::Profile) {
  RunPlan plan = rare_plan("restored_backup", seed, sim::Profile::kBeyond, 3);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  const auto later = [&](std::uint64_t i) { return sim::uniform(key.draw(i), ms(0), ms(200)); };
  plan.world.length = Duration::seconds(6);
  // The fault copies files, so the store must be one that has files.
  plan.cluster.store = StoreKind::kLevelDb;

  add_rare_operation(plan, ms(10), 1, OperationKind::kAppend, 4);
  suffer(plan, ms(400) + later(0), ms(3500) + later(1), FaultKind::kStaleCopy, 3);
  suffer(plan, ms(700) + later(2), ms(1000) + later(3), FaultKind::kWipe, 3);
  for (std::int64_t at = 1200; at < 6000; at += 150)
    add_rare_operation(plan, ms(at), 1, OperationKind::kAppend, 2);
  return plan;
}

// n1 and n2 decide entries while n3 is down. n2 is then reset to a copy from before these entries,
// and decides other entries with n3 while n1 is down.  Then n1 returns.
RunPlan draw_older_copy_unseen(std::uint64_t seed, sim::Profile) {
  RunPlan plan = rare_plan("older_copy_unseen", seed, sim::Profile::kBeyond, 3);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  const auto later = [&](std::uint64_t i) { return sim::uniform(key.draw(i), ms(0), ms(100)); };
  const auto few = [&](std::uint64_t i) {
    return static_cast<std::uint32_t>(sim::uniform(key.draw(i), 1, 20));
  };
  plan.world.length = Duration::seconds(9);
  plan.cluster.comparisons = Comparisons::kOn;
  plan.cluster.witness_deadline = ms(200);
  plan.cluster.judges_conflicts = 1;

  add_rare_operation(plan, ms(300), 1, OperationKind::kAppend, few(0));
  suffer(plan, ms(800) + later(1), ms(2100) + later(2), FaultKind::kStaleCopy, 2);
  // n3 stays down until n2's disk has been replaced by its older copy.  Otherwise n3 would hear how
  // far n2's log had grown, and could detect the copy.
  suffer(plan, ms(950), ms(2200) + later(3), FaultKind::kCrashLost, 3);
  // The second append makes the members store what they have learned about the first.
  add_rare_operation(plan, ms(1000), 1, OperationKind::kAppend, few(4));
  add_rare_operation(plan, ms(1400), 1, OperationKind::kAppend, 1);
  suffer(plan, ms(1900) + later(5), ms(4000) + later(6), FaultKind::kRestart, 1);
  add_rare_operation(plan, ms(2800), 3, OperationKind::kAppend, few(7));
  return plan;
}

RunPlan draw_recent_copy(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = rare_plan("recent_copy", seed, profile, 3);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  plan.world.length = Duration::seconds(6);
  plan.cluster.witness_deadline = ms(200);
  plan.cluster.resend_min = ms(500);
  plan.cluster.fetch_delay = Duration::seconds(2);
  const auto append = [&](std::initializer_list<int> times) {
    for (const int at : times)
      add_rare_operation(plan, ms(at), 1, OperationKind::kAppend);
  };
  if (sim::chance(key.draw(0), 400'000)) {
    // n2 misses one write, and votes for it only when it is resent.  So the older copy of n2's disk
    // lacks a vote in the middle of its log.
    append({300, 1010, 1100});
    suffer(plan, ms(900), ms(3900), FaultKind::kIsolate, 3);
    suffer(plan, ms(1000), ms(1050), FaultKind::kIsolate, 2);
    suffer(plan, ms(1300), ms(2300), FaultKind::kStaleCopy, 2);
    suffer(plan, ms(3000), ms(5500), FaultKind::kIsolate, 1);
  } else {
    // The coordinator n1 restarts from an older copy of its disk.  It is then isolated for a long
    // time from the members that could detect the copy.
    append({300, 1400, 1600, 1800});
    suffer(plan, ms(1300), ms(2000), FaultKind::kStaleCopy, 1);
    suffer(plan, ms(2000) + Duration::nanoseconds(1), ms(3900), FaultKind::kIsolate, 1);
    const std::int64_t restarts = sim::uniform(key.draw(1), 0, 8);
    for (std::int64_t i = 0; i < restarts; ++i)
      suffer(plan, ms(2200 + 150 * i), ms(2220 + 150 * i), FaultKind::kRestart, 1);
  }
  add_rare_operation(plan, ms(4000), 3, OperationKind::kAppend);
  return plan;
}

RunPlan draw_stand_in(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = rare_plan("stand_in", seed, profile, 3);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  plan.world.length = Duration::seconds(9);
  plan.cluster.stand_in_at = ms(3000);
  // A second machine will replace n1 for a while, although n1 keeps running.  In most runs n1 has
  // lost its disk and recovered before that, and has not restarted since.
  if (sim::chance(key.draw(1), 700'000)) suffer(plan, ms(600), ms(700), FaultKind::kWipe, 1);
  for (const int at : {300, 2000, 5000, 6000})
    add_rare_operation(plan, ms(at), 2, OperationKind::kAppend, 3);
  return plan;
}

// n1 sends a batch of entries, which is delayed on its way to n5 and reaches no other member.  n5
// misses the election of n2 and n2's first entries.  So when the old batch arrives, n5 has no
// promise or record that makes it refuse the batch's first entries.
RunPlan draw_late_run(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = rare_plan("late_run", seed, profile, 5);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  const auto few = [&](std::uint64_t i) {
    return static_cast<std::uint32_t>(sim::uniform(key.draw(i), 1, 3));
  };
  plan.world.length = Duration::seconds(3);
  plan.cluster.window = 8;
  plan.cluster.write_deadline = Duration::seconds(10);
  plan.cluster.resend_min = plan.cluster.chosen_interval = Duration::seconds(1);
  plan.cluster.resend_max = plan.cluster.fetch_delay = Duration::seconds(2);
  const sim::Group majority{.nodes = node(2) | node(3) | node(4)};
  plan.faults = {{.kind = FaultKind::kSplit, .at = ms(400), .duration = ms(400), .group = majority},
                 {.kind = FaultKind::kCut,
                  .at = ms(400),
                  .duration = ms(1100),
                  .target = NodeId{1},
                  .group = majority,
                  .arg = static_cast<std::int64_t>(sim::Direction::kBoth)},
                 {.kind = FaultKind::kFreeze,
                  .at = ms(400),
                  .duration = sim::uniform(key.draw(1), ms(490), ms(600)),
                  .target = NodeId{1},
                  .group = {.nodes = node(5)},
                  .arg = static_cast<std::int64_t>(sim::Direction::kOut)}};
  add_rare_operation(plan, ms(10), 1, OperationKind::kAppend, 4);
  add_rare_operation(plan, ms(420), 1, OperationKind::kAppend, 3 + few(2));
  add_rare_operation(plan, ms(520), 2, OperationKind::kAppend, few(3));
  add_rare_operation(plan, ms(900), 2, OperationKind::kAppend, few(4));
  add_rare_operation(plan, ms(2500), 3, OperationKind::kAppend);
  return plan;
}

// n3 misses entries and fetches them.  Then it misses their truncation, and is elected at once.
RunPlan draw_truncated_run(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = rare_plan("truncated_run", seed, profile, 3);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  const auto kept = static_cast<std::uint32_t>(sim::uniform(key.draw(0), 1, 14));
  plan.world.length = Duration::seconds(3);
  plan.cluster.store = StoreKind::kLevelDb;
  plan.cluster.entry_bytes_max = 32;
  plan.cluster.fetch_delay = Duration::seconds(2);
  suffer(plan, ms(300), ms(600), FaultKind::kIsolate, 3);
  suffer(plan, ms(1100), ms(1500), FaultKind::kIsolate, 3);
  suffer(plan, sim::uniform(key.draw(1), ms(1501), ms(1540)), ms(1700), FaultKind::kCrashLost, 3);
  add_rare_operation(plan, ms(10), 1, OperationKind::kAppend, 4);
  add_rare_operation(plan, ms(350), 1, OperationKind::kAppend, 12);
  add_rare_operation(plan, ms(700), 3, OperationKind::kCatchUp);
  add_rare_operation(plan, ms(1000), 1, OperationKind::kAppend);
  add_rare_operation(plan, ms(1200), 1, OperationKind::kTruncate, kept);
  add_rare_operation(plan, ms(1501), 3, OperationKind::kAppend);
  return plan;
}

// n1 and n5 are cut off from the majority.  n5 misses the first entries of n1, and votes for a run
// of later ones.  n2 decides other entries for all these positions, which n5 then fetches.
RunPlan draw_run_over_votes(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = rare_plan("run_over_votes", seed, profile, 5);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  const auto count = [&](std::uint64_t i, std::int64_t most) {
    return static_cast<std::uint32_t>(sim::uniform(key.draw(i), 2, most));
  };
  plan.world.length = Duration::seconds(2);
  plan.cluster.store = StoreKind::kLevelDb;
  plan.cluster.entry_bytes_max = 32;
  plan.cluster.window = 40;
  plan.cluster.resend_min = plan.cluster.resend_max = ms(700);
  plan.cluster.chosen_interval = plan.cluster.fetch_delay = Duration::seconds(2);
  plan.faults.push_back({.kind = FaultKind::kSplit,
                         .at = ms(300),
                         .duration = ms(900),
                         .group = {.nodes = node(1) | node(5)}});
  suffer(plan, ms(300), ms(500), FaultKind::kIsolate, 5);
  suffer(plan, ms(700), ms(1600), FaultKind::kIsolate, 1);
  suffer(plan, ms(1700), ms(1800), FaultKind::kCrashLost, 5);
  add_rare_operation(plan, ms(10), 1, OperationKind::kAppend, 2);
  add_rare_operation(plan, ms(350), 1, OperationKind::kAppend, count(0, 6));
  add_rare_operation(plan, ms(600), 1, OperationKind::kAppend, count(1, 30));
  add_rare_operation(plan, ms(800), 2, OperationKind::kAppend, count(2, 40));
  add_rare_operation(plan, ms(1300), 5, OperationKind::kCatchUp);
  add_rare_operation(plan, ms(1500), 2, OperationKind::kAppend);
  return plan;
}

RunPlan draw_interrupted_starts(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = rare_plan("interrupted_starts", seed, profile, 3);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  constexpr std::array kCrashes{FaultKind::kCrashPrefix,
                                FaultKind::kCrashPrefix,
                                FaultKind::kCrashTorn,
                                FaultKind::kCrashSectors,
                                FaultKind::kCrashStretched,
                                FaultKind::kRestart};
  constexpr std::uint64_t kTurns = 24;
  constexpr std::uint64_t kStarts = 8;
  const Duration turn = ms(200);
  plan.world.length = turn * (kTurns + 1);
  plan.world.disk.commit.base = plan.world.disk.bulk.base = ms(2);
  plan.world.restart_min = plan.world.restart_max = ms(1);
  plan.cluster.store = StoreKind::kLevelDb;
  for (std::uint64_t i = 0; i < kTurns; ++i) {
    const Duration begin = turn * static_cast<std::int64_t>(i);
    add_rare_operation(plan, begin + ms(10), 1, OperationKind::kAppend, 2);
    const auto member = static_cast<std::uint8_t>(2 + i % 2);
    // The writes of the last starts may also fail, half done.
    suffer(plan, begin + ms(110), begin + ms(160), FaultKind::kWriteError, member);
    plan.faults.back().arg = 300'000;
    // Each crash but the first comes 1 ms after a boot, when the disk's first job is in flight.
    for (std::uint64_t k = 0; k < kStarts; ++k) {
      const Duration at = begin + ms(100) + ms(2) * static_cast<std::int64_t>(k);
      const FaultKind kind = kCrashes.at(sim::below(key.draw(i * kStarts + k), kCrashes.size()));
      suffer(plan, at, at + ms(1), kind, member);
    }
  }
  std::ranges::stable_sort(plan.faults, {}, &sim::Fault::at);
  return plan;
}

// n1 is cut off with several appends that are on its own disk only.  A client repeats one of them
// at n2, where it may get a lower position.  The next election then finds n1's old votes beyond the
// end of the log, and must not choose the entry a second time.
RunPlan draw_repeat_after_failover(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = rare_plan("repeat_after_failover", seed, profile, 3);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at(plan.scenario);
  const auto number = [&](std::uint64_t i, std::int64_t from, std::int64_t to) {
    return static_cast<std::uint8_t>(sim::uniform(key.draw(i), from, to));
  };
  plan.world.length = Duration::seconds(3);
  plan.cluster.window = 8;
  plan.cluster.write_deadline = ms(700);
  suffer(plan, ms(400), ms(1500), FaultKind::kIsolate, 1);
  suffer(plan, ms(1300), ms(2500), FaultKind::kIsolate, 2);
  // After this restart, only the disk of n3 can tell that n1's votes are void.
  suffer(plan, ms(1350), ms(1400), FaultKind::kCrashLost, 3);
  add_rare_operation(plan, ms(10), 1, OperationKind::kAppend, 2);
  add_rare_operation(plan, ms(420), 1, OperationKind::kAppend, number(1, 3, 8));
  add_rare_operation(plan, ms(600), 2, OperationKind::kRetry, number(2, 1, 2));
  // The first of these elections only tells n1 of the higher ballot.
  add_rare_operation(plan, ms(1600), 1, OperationKind::kElect);
  add_rare_operation(plan, ms(1800), 1, OperationKind::kElect);
  add_rare_operation(plan, ms(2000), 1, OperationKind::kAppend);
  return plan;
}

RunPlan draw_differing_votes(std::uint64_t seed, sim::Profile profile) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("differing_votes");
  const int nodes = sim::chance(key.draw(0), 500'000) ? 3 : 5;
  RunPlan plan = rare_plan("differing_votes", seed, profile, nodes);
  constexpr std::int64_t kTurns = 5;
  const Duration turn = ms(700);
  plan.world.length = turn * kTurns;
  plan.cluster.write_deadline = ms(200);
  // With these long intervals, voters hear late, or never, that their votes were chosen.
  plan.cluster.chosen_interval = plan.cluster.fetch_delay = Duration::seconds(1);
  for (std::int64_t i = 0; i < kTurns; ++i) {
    const sim::KeyedRandom one = key.at(static_cast<std::uint64_t>(i));
    const auto number = [&](std::uint64_t draw, std::int64_t from, std::int64_t to) {
      return static_cast<std::uint8_t>(sim::uniform(one.draw(draw), from, to));
    };
    const auto writer = static_cast<std::uint8_t>(1 + i % nodes);
    const Duration at = turn * i;
    add_rare_operation(plan, at + ms(10), writer, OperationKind::kElect);
    add_rare_operation(plan, at + ms(100), writer, OperationKind::kElect);
    // Many rescues follow each election, so that some copy the disks in the middle of a fill (the
    // Paxos round that decides an open position), between its promises and its votes.
    for (std::uint64_t k = 0; k < 12; ++k) {
      const Duration later =
          ms(k % 2 == 0 ? 10 : 100) + sim::uniform(one.draw(10 + k), ms(1), ms(25));
      add_rare_operation(plan, at + later, writer, OperationKind::kRescue, number(30 + k, 1, 255));
    }
    if (number(0, 0, 3) != 0)
      add_rare_operation(plan, at + ms(200), writer, OperationKind::kAppend, number(1, 1, 3));
    // The writer stays cut off during the next election, so the next coordinator does not adopt the
    // writer's votes.
    suffer(plan, at + ms(300), at + turn + ms(300), FaultKind::kIsolate, writer);
    add_rare_operation(plan, at + ms(300) - ms(number(2, 0, 4)), writer, OperationKind::kAppend);
    add_rare_operation(plan, at + ms(320), writer, OperationKind::kAppend, number(3, 1, 4));
    for (std::uint64_t k = 0; k < 3; ++k) {
      const Duration later = ms(400 + 50 * static_cast<std::int64_t>(k));
      add_rare_operation(
          plan, at + later, number(4 + k, 1, nodes), OperationKind::kRescue, number(7 + k, 1, 255));
    }
  }
  return plan;
}

// The listener n4 is down while n3 replaces n2, the only member that n4 knows.  n2 is then switched
// off, so n4 can find the log only through the addresses in its configuration.
RunPlan draw_members_replaced(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = rare_plan("members_replaced", seed, profile, 4);
  plan.world.length = Duration::seconds(9);
  plan.world.down_max = plan.world.nodes;
  plan.cluster.newcomers = 3;
  plan.cluster.recovery_pause = ms(50);
  const auto replace = [&](Duration at, std::uint8_t member, std::uint8_t by) {
    plan.operations.push_back(
        {.at = at, .node = NodeId{member}, .kind = OperationKind::kChange, .members = node(by)});
    add_rare_operation(plan, at + ms(2500), by, OperationKind::kAppend, 2);
  };
  add_rare_operation(plan, ms(10), 1, OperationKind::kAppend, 2);
  replace(ms(500), 1, 2);
  replace(ms(4500), 2, 3);
  suffer(plan, ms(4000), ms(8500), FaultKind::kCrashLost, 4);
  suffer(plan, ms(8000), ms(60'000), FaultKind::kCrashLost, 2);
  return plan;
}

}  // namespace holdfast::scenarios
