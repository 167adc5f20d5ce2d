#include "scenarios/releases/upgrades.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "protocol/env/hash.h"

#include "protocol/model/member_list.h"

#include "sim/plan/keyed_random.h"

#include "scenarios/catalog/catalog.h"
#include "scenarios/catalog/shares.h"
#include "scenarios/plan/cluster_options.h"
#include "scenarios/releases/situations.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

using sim::FaultKind;
using sim::KeyedRandom;

constexpr std::int64_t kChangesMax = 40;

// The members change in half of the runs.
RunPlan draw_members(std::uint64_t seed, sim::Profile profile) {
  const bool changes = sim::chance(KeyedRandom(seed).at("lists").draw(), 500'000);
  RunPlan plan = draw_members_only(seed, profile);
  for (std::uint64_t attempt = 1; (plan.cluster.newcomers != 0) != changes; ++attempt)
    plan = draw_members_only(mix(seed, attempt), profile);
  plan.world.seed = seed;
  return plan;
}

// Adds upgrades, downgrades and runs of `holdfast upgrade --finish` to a plan.
class Rolls {
 public:
  Rolls(RunPlan& plan, std::uint32_t earlier_format)
      : plan_(plan),
        earlier_format_(earlier_format),
        nodes_(static_cast<std::uint64_t>(plan.world.nodes)),
        length_(plan.world.length),
        upgraded_(nodes_) {}

  void draw(const KeyedRandom& key) {
    const bool is_old = plan_.cluster.first_format < earlier_format_;
    // The earlier release has the log to itself until `from`, so that it can raise the format.
    Duration from = sim::uniform(key.at("from").draw(), length_ / 5, length_ * 3 / 5);
    if (sim::chance(key.at("founders").draw(), is_old ? 100'000 : 400'000)) {
      from = Duration();
      upgrade_founders(key.at("founder"));
    } else if (is_old) {
      finish_earlier(from, key.at("finish"));
    }
    if (from == Duration() || !sim::chance(key.at("at once").draw(), is_old ? 650'000 : 250'000))
      return change_in_turn(from, key.at("roll"));
    upgrade_all(from, key.at("all"));
    const Duration later = sim::uniform(key.at("later").draw(), from, length_);
    if (sim::chance(key.at("newest").draw(), 400'000)) return finish_current(later, key.at("last"));
    if (sim::chance(key.at("back").draw(), 500'000)) change_in_turn(later, key.at("roll"));
  }

 private:
  static NodeId node_of(std::uint64_t index) { return sim::node_at(static_cast<unsigned>(index)); }

  // Installs the release that the machine does not have now.  If `arg` is 0, the machine runs it
  // only after its next restart.
  void install(std::uint64_t index, Duration at, std::uint32_t arg) {
    upgraded_[index] = !upgraded_[index];
    const auto kind = upgraded_[index] ? OperationKind::kUpgrade : OperationKind::kDowngrade;
    plan_.operations.push_back({.at = at, .node = node_of(index), .kind = kind, .arg = arg});
  }

  // Installs the other release while the machine is down, so that it opens what a crash has left.
  void install_in_crash(std::uint64_t index, Duration at, Duration down, const KeyedRandom& key) {
    constexpr std::array kCrashes{FaultKind::kCrashLost,
                                  FaultKind::kCrashPrefix,
                                  FaultKind::kCrashTorn,
                                  FaultKind::kCrashSectors,
                                  FaultKind::kCrashStretched};
    install(index, at, 0);
    plan_.faults.push_back({.kind = kCrashes[sim::below(key.at("kind").draw(), kCrashes.size())],
                            .at = at,
                            .duration = down,
                            .target = node_of(index),
                            .arg = sim::uniform(key.at("steps").draw(), 0, 3)});
  }

  void change_release(std::uint64_t index, Duration at, Duration down_max, const KeyedRandom& key) {
    if (!sim::chance(key.at("crash").draw(), 500'000)) return install(index, at, 1);
    install_in_crash(index, at, sim::uniform(key.at("down").draw(), down_max / 100, down_max), key);
  }

  void finish(Duration at, std::uint32_t format) {
    plan_.operations.push_back(
        {.at = at, .node = NodeId{1}, .kind = OperationKind::kFinish, .arg = format});
  }

  void upgrade_founders(const KeyedRandom& key) {
    for (std::uint64_t index = 0; index < nodes_; ++index)
      if (sim::chance(key.draw(index), 400'000)) install(index, Duration(), 0);
  }

  // Adds up to three runs of `holdfast upgrade --finish` by the earlier release.  The last one
  // begins so shortly before `end` that an upgrade can cut it short.
  void finish_earlier(Duration end, const KeyedRandom& key) {
    const auto format = [&](std::string_view name, std::int64_t least) {
      return static_cast<std::uint32_t>(
          sim::uniform(key.at(name).draw(), least, std::int64_t{earlier_format_}));
    };
    const auto during = [&](std::uint64_t draw) {
      return sim::uniform(key.draw(draw), end / 4, end);
    };
    if (sim::chance(key.at("list").draw(), 400'000)) finish(during(0), kUnstatedFormat);
    if (sim::chance(key.at("early").draw(), 300'000)) finish(during(1), format("first", 2));
    if (!sim::chance(key.at("late").draw(), 750'000)) return;
    const sim::NetworkOptions& network = plan_.world.network;
    const sim::LaneLatency& disk = plan_.world.disk.commit;
    const Duration step = network.delay_base + network.delay_spread + disk.base + disk.spread;
    finish(end - std::min(end / 2, sim::uniform(key.draw(2), step / 2, step * 4)),
           format("last", 3));
  }

  // Upgrades all machines at `at`.  In some runs one machine crashes before that, and stays down
  // until the faults end.
  void upgrade_all(Duration at, const KeyedRandom& key) {
    const std::uint64_t absent = sim::below(key.at("absent").draw(), nodes_ * 2);
    for (std::uint64_t index = 0; index < nodes_; ++index) {
      const KeyedRandom one = key.at(index);
      if (index == absent) {
        install_in_crash(index, sim::uniform(one.draw(), at * 3 / 4, at), length_, one);
      } else {
        change_release(index, at, length_ / 20, one);
      }
    }
  }

  // Finishes the upgrade to the current code at `at`.  Afterwards one machine loses its disk, and
  // comes back with the earlier release by mistake.
  void finish_current(Duration at, const KeyedRandom& key) {
    finish(at, kNewestFormat);
    const Duration lost = at + (length_ - at) / 2;
    const std::uint64_t index = sim::below(key.draw(), nodes_);
    install(index, lost, 0);
    plan_.faults.push_back({.kind = FaultKind::kWipe,
                            .at = lost,
                            .duration = length_ / 100,
                            .target = node_of(index)});
  }

  // The members switch releases in turn, as the manual says, or in any order.
  void change_in_turn(Duration from, const KeyedRandom& key) {
    const bool in_order = sim::chance(key.at("turns").draw(), 500'000);
    const std::uint64_t first = sim::below(key.at("first").draw(), nodes_);
    const std::int64_t changes = sim::log_uniform(key.at("changes").draw(), 2, kChangesMax);
    const Duration every = (length_ - from) / changes;
    for (std::int64_t i = 0; i < changes; ++i) {
      const auto number = static_cast<std::uint64_t>(i);
      const KeyedRandom one = key.at(number);
      const std::uint64_t index =
          in_order ? (first + number) % nodes_ : sim::below(one.draw(0), nodes_);
      const Duration at = from + every * i + sim::uniform(one.draw(1), every / 10, every * 9 / 10);
      change_release(index, at, std::max(every, length_ / 100), one);
    }
  }

  RunPlan& plan_;
  const std::uint32_t earlier_format_;
  const std::uint64_t nodes_;
  const Duration length_;
  std::vector<bool> upgraded_;
};

RunPlan draw_upgrades(const Release& release, std::uint64_t seed, sim::Profile profile) {
  constexpr Share kShares[] = {{OperationKind::kAppendKeyless, 30, 8, 1},
                               {OperationKind::kFollow, 30, 4, 32},
                               {OperationKind::kCopyAtOnce, 30, 4, 1},
                               {OperationKind::kRescue, 40, 4, 1000}};
  constexpr std::array<std::uint32_t, 8> kFirstFormats{2, 2, 2, 3, 3, 4, 4, 4};
  RunPlan plan = draw_members(seed, profile);
  const KeyedRandom key = KeyedRandom(seed).at("upgrades");
  ClusterOptions& cluster = plan.cluster;
  cluster.store = StoreKind::kLevelDb;
  // The earlier release stores no member list when it initialises a log by itself, so such a log
  // begins in the oldest format.
  cluster.first_format =
      cluster.auto_initialise == AutoInitialise::kOn
          ? kUnstatedFormat
          : kFirstFormats[sim::below(key.at("format").draw(), kFirstFormats.size())];
  draw_long_log_options(seed, cluster);
  add_shares(plan.operations, kShares, plan, key.at("shares"));
  Rolls(plan, release.newest_format()).draw(key);
  std::ranges::stable_sort(plan.operations, {}, &Operation::at);
  std::ranges::stable_sort(plan.faults, {}, &sim::Fault::at);
  return plan;
}

void remove_rolls(RunPlan& plan) {
  std::erase_if(plan.operations, [](const Operation& each) { return is_for_rollout(each.kind); });
}

}  // namespace

ReleaseSubject::ReleaseSubject(const Release& release)
    : control_name_("without-" + release.version()),
      release_(release),
      scenarios_{{{release.version(),
                   "the swarm scenario, while members are upgraded from this release to "
                   "the current code and downgraded again"},
                  {control_name_, "the same runs with the current code only, for comparison"}}} {}

RunPlan ReleaseSubject::draw(const Scenario& scenario,
                             std::uint64_t seed,
                             sim::Profile profile) const {
  RunPlan plan = draw_upgrades(release_, seed, profile);
  plan.scenario = scenario.name;
  if (plan.scenario == control_name_) remove_rolls(plan);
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
  if (std::max(cluster.first_format, cluster.odd_format) > release_.newest_format()) {
    return "release " + plan.scenario +
           " cannot found a log in that format; set log.first_format " + "to at most " +
           std::to_string(release_.newest_format());
  }
  RunPlan rest = plan;
  remove_rolls(rest);
  return validate_for_log(rest);
}

RunResult ReleaseSubject::run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks) const {
  if (plan.scenario == control_name_) return run_cluster(plan, stacks, hooks, {});
  Situations situations(hooks.watcher);
  RunHooks own = hooks;
  own.watcher = &situations;
  own.at_start = [&](Cluster& cluster) {
    situations.begin(cluster);
    if (hooks.at_start) hooks.at_start(cluster);
  };
  own.at_end = [&](Cluster& cluster) {
    situations.end();
    if (hooks.at_end) hooks.at_end(cluster);
  };
  RunResult result = run_cluster(plan, stacks, own, {.earlier = &release_});
  result.observations = situations.counts();
  return result;
}

}  // namespace holdfast::scenarios
