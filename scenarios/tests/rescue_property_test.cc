// Random runs are cut short, and some of the disks are merged as after the loss of all others: what
// the rescue says must agree with what was chosen.

#include <algorithm>
#include <map>
#include <set>

#include <gtest/gtest.h>

#include "sim/plan/keyed_random.h"
#include "storage/rescue.h"
#include "storage/restorer.h"

#include "scenarios/catalog/member_scenarios.h"
#include "scenarios/catalog/wipes.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

using storage::Certainty;
using storage::Rescue;
using storage::Rescued;
using storage::Survivor;

#ifdef __SANITIZE_ADDRESS__
constexpr std::uint64_t kSeeds = 100;
#else
constexpr std::uint64_t kSeeds = 800;
#endif
// Sets of disks that are tried after each run.
constexpr std::uint64_t kSets = 12;

class Records final : public storage::SurvivorRecords {
 public:
  explicit Records(const std::map<Position, Action>& records)
      : next_(records.begin()),
        end_(records.end()) {}

  StoreResult<std::optional<Action>> next() override {
    if (next_ == end_) return std::nullopt;
    return (next_++)->second;
  }

 private:
  std::map<Position, Action>::const_iterator next_;
  std::map<Position, Action>::const_iterator end_;
};

// None: the disk is empty.
std::optional<Survivor> survivor_of(NodeId id, Cluster& cluster, const RunPlan& plan) {
  const storage::MemoryImage& image = cluster.image(id);
  if (!image.metadata()) return std::nullopt;
  Survivor survivor{.name = std::to_string(int{id.value}), .metadata = *image.metadata()};
  if (survivor.metadata.directory == DirectoryId{}) {
    for (int i = 0; i < plan.world.nodes - plan.cluster.newcomers; ++i)
      survivor.founders.push_back(sim::node_at(static_cast<unsigned>(i)));
  }
  storage::Restorer restorer;
  for (const auto& [position, action] : image.records()) {
    restorer.add(action);
    if (action.value && action.value->list) survivor.lists.push_back(action);
  }
  const Restored restored = restorer.take(survivor.metadata);
  survivor.begin = restored.begin;
  survivor.end = restored.end;
  return survivor;
}

// What was seen over all runs: a test of nothing would pass as well.
struct Seen {
  std::uint64_t merged = 0;
  std::uint64_t quorums = 0;
  // Of fewer than a quorum.
  std::uint64_t complete = 0;
  std::uint64_t of_changed_members = 0;
  std::uint64_t certain = 0;
  std::uint64_t votes = 0;
  // Something chosen was missing or wrong, and the report had said that this may be.
  std::uint64_t missed = 0;
};

class Merge {
 public:
  Merge(Cluster& cluster, const RunPlan& plan, Seen& seen)
      : cluster_(cluster),
        plan_(plan),
        chosen_(cluster.judge_set().facts().chosen()),
        seen_(seen) {}

  void run(sim::NodeSet disks) {
    std::vector<Survivor> survivors;
    std::vector<NodeId> ids;
    sim::for_each_node(disks, [&](NodeId id) {
      auto survivor = survivor_of(id, cluster_, plan_);
      if (!survivor) return;
      survivors.push_back(std::move(*survivor));
      ids.push_back(id);
    });
    if (survivors.empty()) return;
    const auto refused = refuse_to_merge(survivors);
    ASSERT_FALSE(refused.has_value()) << refused->text;
    std::vector<Records> records;
    records.reserve(ids.size());
    std::vector<Rescue::Source> sources;
    for (std::size_t i = 0; i < ids.size(); ++i) {
      records.emplace_back(cluster_.image(ids[i]).records());
      sources.push_back({survivors[i], &records[i]});
    }
    Rescue rescue(std::move(sources));
    std::map<Position, Rescued> merged;
    while (true) {
      auto next = rescue.next();
      ASSERT_TRUE(next.has_value()) << next.error().text;
      if (!*next) break;
      merged.emplace((*next)->position, **next);
    }
    ++seen_.merged;
    check_learned(rescue, merged, ids);
    check_certain(rescue, merged);
    const bool has_quorum = !quorum_among(survivors).empty();
    const bool is_complete = rescue.report().may_miss.empty();
    seen_.quorums += has_quorum ? 1 : 0;
    seen_.complete += is_complete && !has_quorum ? 1 : 0;
    const bool has_changed = std::ranges::any_of(
        survivors, [](const Survivor& survivor) { return survivor.metadata.list != nullptr; });
    seen_.of_changed_members += is_complete && !has_quorum && has_changed ? 1 : 0;
    const std::string lost = first_lost(rescue, merged);
    if (has_quorum || is_complete) {
      EXPECT_EQ(lost, "") << "it says that nothing is missing";
    } else {
      seen_.missed += lost.empty() ? 0 : 1;
    }
  }

 private:
  // Nothing that any of them had learned is missing, or called uncertain.
  void check_learned(const Rescue& rescue,
                     const std::map<Position, Rescued>& merged,
                     const std::vector<NodeId>& ids) {
    for (const NodeId id : ids) {
      for (const auto& [position, action] : cluster_.image(id).records()) {
        if (position < rescue.begin() || !action.learned) continue;
        const auto at = merged.find(position);
        ASSERT_NE(at, merged.end()) << position.value;
        EXPECT_EQ(at->second.certainty, Certainty::kLearned) << position.value;
        EXPECT_EQ(at->second.value, *action.value) << position.value;
      }
    }
  }

  // Everything called certain was chosen, and begin was truncated to.
  void check_certain(const Rescue& rescue, const std::map<Position, Rescued>& merged) {
    EXPECT_LE(rescue.begin(), std::max(chosen_.truncated(), Position{first_position()}));
    for (const auto& [position, rescued] : merged) {
      if (rescued.certainty == Certainty::kVoted) ++seen_.votes;
      if (rescued.certainty != Certainty::kLearned || position < chosen_.forgotten()) continue;
      ++seen_.certain;
      EXPECT_TRUE(chosen_.chosen(position, rescued.value.digest())) << position.value;
    }
    const auto& upto = rescue.report().certain_upto;
    for (Position p = rescue.begin(); upto && p <= *upto; p = p.next()) {
      const auto at = merged.find(p);
      ASSERT_NE(at, merged.end()) << p.value;
      EXPECT_EQ(at->second.certainty, Certainty::kLearned) << p.value;
    }
  }

  // The first position whose chosen value was not rescued; empty: there is none.
  std::string first_lost(const Rescue& rescue, const std::map<Position, Rescued>& merged) const {
    // Far enough above all that is here for a window of somebody else.
    const Position last = std::max(rescue.end().value_or(Position{0}), chosen_.frontier()) + 2000;
    for (Position p = std::max(rescue.begin(), chosen_.forgotten()); p <= last; p = p.next()) {
      if (!chosen_.decided(p)) continue;
      const auto at = merged.find(p);
      const std::string where = "position " + std::to_string(p.value);
      // What a client never sees may as well be missing.
      if (at == merged.end()) {
        if (chosen_.chosen(p, Value::nop().digest())) continue;
        return where + " is missing";
      }
      if (!chosen_.chosen(p, at->second.value.digest())) return where + " has another value";
    }
    return "";
  }

  std::uint64_t first_position() const { return plan_.cluster.first_position; }

  Cluster& cluster_;
  const RunPlan& plan_;
  const properties::ChosenLog& chosen_;
  Seen& seen_;
};

void merge_after(std::uint64_t seed, StackPool& stacks, Seen& seen) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("rescue");
  RunPlan plan = seed % 3 == 0 ? draw_wipes(seed, sim::Profile::kDefault)
                               : draw_change_members(seed, sim::Profile::kDefault);
  plan.cluster.store = StoreKind::kMemory;
  RunHooks hooks;
  hooks.until_event = static_cast<std::uint64_t>(sim::uniform(key.draw(0), 50, 3000));
  hooks.at_end = [&](Cluster& cluster) {
    Merge merge(cluster, plan, seen);
    const auto all = (std::uint32_t{1} << plan.world.nodes) - 1;
    std::set<std::uint32_t> sets;
    for (std::uint64_t i = 0; i < kSets; ++i)
      sets.insert(static_cast<std::uint32_t>(1 + sim::below(key.draw(i + 1), all)));
    for (const std::uint32_t disks : sets) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", disks " + std::to_string(disks));
      merge.run(sim::NodeSet{disks});
    }
  };
  maybe(run(plan, stacks, hooks).exit_code == 0);
}

TEST(RescueProperty, WhatItSaysIsSoWhateverWasLost) {
  StackPool stacks;
  Seen seen;
  for (std::uint64_t seed = 1; seed <= kSeeds && !HasFailure(); ++seed)
    merge_after(seed, stacks, seen);
  EXPECT_GT(seen.merged, kSeeds * 4);
  EXPECT_GT(seen.certain, kSeeds * 4);
  EXPECT_GT(seen.votes, kSeeds);
  EXPECT_GT(seen.quorums, kSeeds);
  EXPECT_GT(seen.complete, kSeeds / 10);
  EXPECT_GT(seen.of_changed_members, kSeeds / 20);
  EXPECT_GT(seen.missed, kSeeds / 10) << "nothing is ever missing: the test sees nothing";
}

}  // namespace
}  // namespace holdfast::scenarios
