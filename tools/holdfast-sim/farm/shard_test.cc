#include "tools/holdfast-sim/farm/shard.h"

#include <fstream>
#include <limits>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "real/program/files.h"
#include "real/wire/test_folder.h"

namespace holdfast::tools {
namespace {

using real::TestFolder;

using testing::AllOf;
using testing::HasSubstr;

constexpr std::uint64_t kMax = std::numeric_limits<std::uint64_t>::max();

Sweep sweep_with(std::uint64_t first_seed, std::uint64_t seeds, std::uint64_t shards) {
  return {.core = "0123456789abcdef",
          .scenario = "wipes",
          .profile = "default",
          .arguments = {"--scenario", "wipes", "--set", "nodes=5"},
          .seeds = {.first = first_seed, .count = seeds, .shards = shards}};
}

ShardResult example() {
  ShardResult result{.sweep = sweep_with(kMax - 9, 10, 2), .shard = 1};
  Summary& totals = result.totals;
  totals = {.seeds = 5, .passed = 2, .failed = 2, .undecided = 1};
  totals.undecided_reasons = {{"lost \"too\" much", 1}};
  totals.digest = kMax - 1;
  totals.faults = {{"cut", 7}};
  const FailureClass what{.name = {.kind = "safety",
                                   .property = "agreement",
                                   .check = "properties/safety/agreement.cc:32"},
                          .event_kind = "accepted"};
  totals.classes[what] = {.exit_code = 12, .seeds = 2};
  totals.failures.push_back({.seed = kMax - 1,
                             .what = what,
                             .event = 17,
                             .text = "two values",
                             .faults = {"cut", "freeze"},
                             .small_file = "capsules/wipes-7.small.plan"});
  result.finished = true;
  return result;
}

TEST(Shard, RangesCoverTheSweepOnceAndInOrder) {
  for (const Sweep& sweep : {sweep_with(1, 100'000, 7),
                             sweep_with(0, 8, 8),
                             sweep_with(5, 9, 8),
                             sweep_with(3, 1, 1),
                             sweep_with(0, kMax, 1'000'000),
                             sweep_with(kMax - 9, 10, 3)}) {
    std::uint64_t next = sweep.seeds.first;
    std::uint64_t seeds = 0;
    const std::uint64_t least = sweep.seeds.count / sweep.seeds.shards;
    for (std::uint64_t shard = 0; shard < sweep.seeds.shards; ++shard) {
      const SeedRange range = range_of(sweep, shard);
      ASSERT_EQ(range.first, next) << shard;
      ASSERT_TRUE(range.count == least || range.count == least + 1) << shard;
      next += range.count;
      seeds += range.count;
    }
    EXPECT_EQ(seeds, sweep.seeds.count);
  }
}

TEST(Shard, ReadsBackWhatItWrote) {
  const TestFolder folder("shard");
  const ShardResult result = example();
  ASSERT_EQ(write_file(folder.path("x.json"), save(result)), "");
  const auto again = load_shard(folder.path("x.json"));
  ASSERT_TRUE(again.has_value()) << again.error();
  EXPECT_EQ(save(*again), save(result));
  EXPECT_EQ(again->totals.failures.front().small_file, folder.path("capsules/wipes-7.small.plan"));
  ASSERT_EQ(write_file(folder.path("sweep.json"), save(result.sweep)), "");
  EXPECT_EQ(load_sweep(folder.path("sweep.json")), result.sweep);
  EXPECT_THAT(load_shard(folder.path("sweep.json")).error(), HasSubstr("schema"));
}

TEST(Shard, NamesAFileThatWasCut) {
  const TestFolder folder("shard");
  const std::string whole = save(example());
  // Every truncated copy of the file must be refused.  The loop leaves out the copy that lacks only
  // the final line break, because that copy is still valid.
  for (std::size_t size = 0; size + 1 < whole.size(); ++size) {
    std::ofstream(folder.path("x.json"), std::ios::trunc) << whole.substr(0, size);
    const auto refused = load_shard(folder.path("x.json"));
    ASSERT_FALSE(refused.has_value()) << size;
    ASSERT_THAT(refused.error(), AllOf(HasSubstr(folder.path("x.json")), HasSubstr("remove it")));
  }
}

TEST(Shard, NamesFiguresThatCannotBe) {
  const TestFolder folder("shard");
  const auto error_of = [&](void (*spoil)(ShardResult&)) {
    ShardResult result = example();
    spoil(result);
    EXPECT_EQ(write_file(folder.path("x.json"), save(result)), "");
    const auto loaded = load_shard(folder.path("x.json"));
    return loaded ? "no error" : loaded.error();
  };
  EXPECT_THAT(error_of([](ShardResult& r) { ++r.totals.passed; }), HasSubstr("do not add up"));
  EXPECT_THAT(error_of([](ShardResult& r) { r.totals.classes.clear(); }), HasSubstr("failures"));
  EXPECT_THAT(error_of([](ShardResult& r) { r.shard = 2; }), HasSubstr("no such shard"));
  EXPECT_THAT(error_of([](ShardResult& r) { r.sweep.seeds.shards = 11; }),
              HasSubstr("more shards"));
  EXPECT_THAT(error_of([](ShardResult& r) { --r.totals.seeds, --r.totals.passed; }),
              HasSubstr("without all its seeds"));
}

TEST(Shard, SaysWhereTwoSweepsDiffer) {
  const Sweep sweep = sweep_with(1, 100, 4);
  EXPECT_EQ(difference_of(sweep, sweep), "");
  Sweep other = sweep_with(1, 200, 4);
  other.core = "fedcba9876543210";
  EXPECT_EQ(difference_of(sweep, other),
            "core 0123456789abcdef instead of fedcba9876543210, seeds 100 instead of 200");
}

}  // namespace
}  // namespace holdfast::tools
