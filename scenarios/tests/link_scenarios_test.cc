// Runs members with the settings of production on slow and distant links.

#include "scenarios/catalog/link_scenarios.h"

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/model/events.h"

#include "scenarios/cluster/cluster.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

// Measures the time from each kill of the coordinator until an append of its successor succeeds.
class Outages final : public sim::Observer {
 public:
  std::vector<Duration> times;

  void on_life(const sim::LifeNote& note) override {
    if (note.moment != sim::LifeMoment::kKilled) return;
    killed_at_ = note.at;
    successor_ = {};
  }

  void on_event(const sim::TraceEvent& event) override {
    if (event.kind == EventKind::kElected) successor_ = event.node;
    if (event.kind != EventKind::kAppendReturned || event.node != successor_ || !killed_at_) return;
    if (static_cast<Outcome>(event.words.begin()[1]) != Outcome::kOk) return;
    times.push_back(event.at - *killed_at_);
    killed_at_.reset();
  }

  void on_point(NodeId, Point) override {}

  void on_fault(const sim::FaultNote&) override {}

  void on_heal(Instant, sim::NodeSet) override {}

 private:
  std::optional<Instant> killed_at_;
  NodeId successor_;
};

std::string violations_of(const RunResult& result) {
  std::string text;
  for (const properties::Violation& violation : result.violations)
    text += violation.describe();
  return text;
}

TEST(LinkScenarios, WritesResumeSoonAfterTwoHundredKillsAtADistance) {
  StackPool stacks;
  Outages outages;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    const RunPlan plan = draw_distant_failover(seed, sim::Profile::kDefault);
    ASSERT_EQ(violations_of(run(plan, stacks, {.watcher = &outages})), "") << seed;
  }
  ASSERT_EQ(outages.times.size(), 200u);
  std::ranges::sort(outages.times);
  std::cout << "simulated time until writes resume: median " << outages.times[100].ns() / 1'000'000
            << " ms, worst " << outages.times.back().ns() / 1'000'000 << " ms\n";
  EXPECT_LE(outages.times[100], Duration::seconds(1));
  EXPECT_LE(outages.times.back(), Duration::seconds(3));
}

TEST(LinkScenarios, TheOperatorsCommandsSucceedAtADistance) {
  StackPool stacks;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const RunResult result = run(draw_distant_commands(seed, sim::Profile::kDefault), stacks);
    EXPECT_EQ(result.outcome, RunOutcome::kPassed) << seed << violations_of(result);
  }
}

// Returns a plan with one entry of `kib` KiB on links of `kbit`, a listener, and a lost disk.
RunPlan plan_with_one_entry(std::uint32_t kib, std::int64_t kbit) {
  RunPlan plan = draw_distant_failover(1, sim::Profile::kDefault);
  plan.world.nodes = 5;
  plan.world.network.bandwidth_kbit = kbit;
  plan.world.length = Duration::seconds(70);
  plan.cluster.newcomers = 1;
  plan.cluster.steady_load = {};
  plan.cluster.entry_bytes_max = std::size_t{kib} << 10;
  plan.operations = {{.at = Duration::seconds(8),
                      .node = NodeId{1},
                      .kind = OperationKind::kAppendLarge,
                      .arg = kib}};
  plan.faults = {{.kind = sim::FaultKind::kWipe,
                  .at = Duration::seconds(50),
                  .duration = Duration::seconds(1),
                  .target = NodeId{2}}};
  return plan;
}

TEST(LinkScenarios, ALargeEntryReachesEachMachineOnce) {
  StackPool stacks;
  for (const auto& [kib, kbit] : {std::pair(1u << 10, 4000), std::pair(16u << 10, 20'000)}) {
    std::uint64_t to_listener = 0;
    const auto count = [&](Cluster& cluster) {
      for (const std::uint8_t from : {1, 2, 3})
        to_listener += cluster.world().bytes_sent(NodeId{from}, NodeId{4});
    };
    const RunResult result = run(plan_with_one_entry(kib, kbit), stacks, {.at_end = count});
    EXPECT_EQ(violations_of(result), "") << kib;
    EXPECT_EQ(result.outcome, RunOutcome::kPassed) << result.note;
    EXPECT_GE(to_listener, kib << 10);
    EXPECT_LE(to_listener, (kib << 10) * 13 / 10);
  }
}

// A window that is set keeps its size, and is too small for a burst between distant members.
TEST(LinkScenarios, AFixedWindowIsTooSlowForABurstAtADistance) {
  StackPool stacks;
  RunPlan plan = draw_distant_failover(1, sim::Profile::kDefault);
  plan.faults.clear();
  plan.world.length = Duration::seconds(15);
  plan.operations = {{.at = Duration::seconds(8),
                      .node = NodeId{1},
                      .kind = OperationKind::kBurst,
                      .arg = 12'000}};
  EXPECT_EQ(violations_of(run(plan, stacks)), "");
  plan.cluster.window_max = 0;
  const RunResult fixed = run(plan, stacks);
  ASSERT_FALSE(fixed.violations.empty());
  EXPECT_EQ(fixed.violations.front().property, "timely");
}

}  // namespace
}  // namespace holdfast::scenarios
