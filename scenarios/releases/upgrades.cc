#include "scenarios/releases/upgrades.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "protocol/env/hash.h"

#include "protocol/model/member_list.h"

#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/catalog.h"
#include "scenarios/catalog/shares.h"
#include "scenarios/cluster/rollout.h"
#include "scenarios/plan/cluster_options.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

using sim::FaultKind;
using sim::KeyedRandom;

constexpr std::int64_t kChangesMax = 40;

// If the earlier release has no member lists, a change of the members would make a downgrade
// impossible.  With other releases the members change in half of the runs.
RunPlan draw_members(const Release& release, std::uint64_t seed, sim::Profile profile) {
  const bool changes =
      release.has_member_lists() && sim::chance(KeyedRandom(seed).at("lists").draw(), 500'000);
  RunPlan plan = draw_members_only(seed, profile);
  for (std::uint64_t attempt = 1; (plan.cluster.newcomers != 0) != changes; ++attempt)
    plan = draw_members_only(mix(seed, attempt), profile);
  plan.world.seed = seed;
  return plan;
}

// Adds the features that came with format 3: logs in that format, the settings for long logs, and
// further operations.
void use_format3_features(RunPlan& plan, const KeyedRandom& key) {
  constexpr Share kShares[] = {{OperationKind::kAppendKeyless, 30, 8, 1},
                               {OperationKind::kFollow, 30, 4, 32},
                               {OperationKind::kCopyAtOnce, 30, 4, 1},
                               {OperationKind::kRescue, 40, 4, 1000}};
  if (sim::chance(key.at("format").draw(), 700'000)) plan.cluster.first_format = kFormat3;
  draw_long_log_options(plan.world.seed, plan.cluster);
  add_shares(plan.operations, kShares, plan, key.at("shares"));
}

// Adds an upgrade or downgrade of one member.  Half of them are clean restarts.  In the others the
// machine crashes, so that the newly installed release opens what the crash has left.
void change_release(RunPlan& plan, Operation change, const KeyedRandom& key, Duration every) {
  constexpr std::array kCrashes{FaultKind::kCrashLost,
                                FaultKind::kCrashPrefix,
                                FaultKind::kCrashTorn,
                                FaultKind::kCrashSectors,
                                FaultKind::kCrashStretched};
  if (sim::chance(key.at("crash").draw(), 500'000)) {
    change.arg = 0;
    plan.faults.push_back({.kind = kCrashes[sim::below(key.at("kind").draw(), kCrashes.size())],
                           .at = change.at,
                           .duration = sim::uniform(key.at("down").draw(), every / 100, every),
                           .target = change.node,
                           .arg = sim::uniform(key.at("steps").draw(), 0, 3)});
  }
  plan.operations.push_back(change);
}

RunPlan draw_upgrades(const Release& release, std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = draw_members(release, seed, profile);
  plan.cluster.store = StoreKind::kLevelDb;
  const KeyedRandom key = KeyedRandom(seed).at("upgrades");
  if (release.has_format3()) use_format3_features(plan, key);
  const auto nodes = static_cast<std::uint64_t>(plan.world.nodes);
  std::vector<bool> upgraded(nodes);
  const auto next_of = [&](std::uint64_t index, Duration at) {
    upgraded[index] = !upgraded[index];
    return Operation{.at = at,
                     .node = sim::node_at(static_cast<unsigned>(index)),
                     .kind = upgraded[index] ? OperationKind::kUpgrade : OperationKind::kDowngrade};
  };

  // Each value is a probability that a member runs the current release from the start.  So most
  // clusters start on the earlier release, some on the current one, and some on both.
  constexpr std::array<std::int64_t, 5> kFoundersUpgradedPpm{0, 0, 0, 500'000, 1'000'000};
  const std::int64_t share =
      kFoundersUpgradedPpm[sim::below(key.at("founders").draw(), kFoundersUpgradedPpm.size())];
  for (std::uint64_t index = 0; index < nodes; ++index) {
    if (!sim::chance(key.at("founder").draw(index), share)) continue;
    plan.operations.push_back(next_of(index, Duration()));
    plan.operations.back().arg = 0;
  }

  // The members switch releases in turn, as the manual says, or in any order.  Most clusters end up
  // with both releases, and must make progress in that state after the faults.
  const bool in_turns = sim::chance(key.at("turns").draw(), 500'000);
  const std::uint64_t first = sim::below(key.at("first").draw(), nodes);
  const std::int64_t changes = sim::log_uniform(key.at("changes").draw(), 2, kChangesMax);
  const Duration every = plan.world.length / changes;
  for (std::int64_t i = 0; i < changes; ++i) {
    const auto number = static_cast<std::uint64_t>(i);
    const KeyedRandom one = key.at("change").at(number);
    const std::uint64_t index =
        in_turns ? (first + number) % nodes : sim::below(one.draw(0), nodes);
    const Duration at = every * i + sim::uniform(one.draw(1), every / 10, every * 9 / 10);
    change_release(plan, next_of(index, at), one, every);
  }
  std::ranges::stable_sort(plan.operations, {}, &Operation::at);
  std::ranges::stable_sort(plan.faults, {}, &sim::Fault::at);
  return plan;
}

}  // namespace

ReleaseSubject::ReleaseSubject(std::string version, const Release& release)
    : version_(std::move(version)),
      control_name_("without-" + version_),
      release_(release),
      scenarios_{{{version_,
                   "the swarm scenario, while members are upgraded from this release to "
                   "the current code and downgraded again"},
                  {control_name_, "the same runs with the current code only, for comparison"}}} {}

RunPlan ReleaseSubject::draw(const Scenario& scenario,
                             std::uint64_t seed,
                             sim::Profile profile) const {
  RunPlan plan = draw_upgrades(release_, seed, profile);
  plan.scenario = scenario.name;
  if (plan.scenario == control_name_) std::erase_if(plan.operations, changes_release);
  return plan;
}

std::string ReleaseSubject::validate(const RunPlan& plan) const {
  if (plan.scenario == control_name_) return validate_for_log(plan);
  const ClusterOptions& cluster = plan.cluster;
  if (cluster.store != StoreKind::kLevelDb) {
    return "releases share their directories as files; set store to leveldb";
  }
  if (cluster.clients.on != 0)
    return "an earlier release cannot be simulated with clients; set service.on to 0";
  if (cluster.newcomers != 0 && !release_.has_member_lists()) {
    return "release " + plan.scenario + " cannot change its members; set log.newcomers to 0";
  }
  if (cluster.first_format >= kFormat3 && !release_.has_format3())
    return "release " + plan.scenario + " cannot read format 3; set log.first_format to 2";
  RunPlan rest = plan;
  std::erase_if(rest.operations, changes_release);
  return validate_for_log(rest);
}

RunResult ReleaseSubject::run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks) const {
  const bool is_control = plan.scenario == control_name_;
  return run_cluster(plan, stacks, hooks, {.earlier = is_control ? nullptr : &release_});
}

}  // namespace holdfast::scenarios
