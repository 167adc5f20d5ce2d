#include "protocol/model/key_table.h"

#include <algorithm>
#include <map>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

namespace holdfast {
namespace {

constexpr IdempotencyKey key(std::uint64_t n) {
  return {.client = 1, .sequence = n};
}

TEST(KeyTable, AnEmptyOneKnowsNothing) {
  EXPECT_FALSE(KeyTable(4).find(key(1)));
}

TEST(KeyTable, FindsWhereAKeyIs) {
  KeyTable table(4);
  table.add({7}, key(1));
  table.add({8}, key(2));
  EXPECT_EQ(table.find(key(1)), Position{7});
  EXPECT_EQ(table.find(key(2)), Position{8});
  EXPECT_FALSE(table.find(key(3)));
  EXPECT_FALSE(table.find({.client = 2, .sequence = 1}));
}

TEST(KeyTable, ForgetsTheLowestSpanAndSaysSo) {
  KeyTable table(4);
  for (std::uint64_t p = 1; p <= 5; ++p)
    table.add({p}, key(2 * p));
  EXPECT_FALSE(table.find(key(2)));
  EXPECT_EQ(table.find(key(4)), Position{2});
  EXPECT_EQ(table.complete_from(), Position{2});
}

TEST(KeyTable, AStreamTakesOneSpanInWhateverOrderItIsLearned) {
  KeyTable table(4);
  for (std::uint64_t p = 0; p < 1000; ++p)
    table.add({p ^ 3}, key((p ^ 3) + 7));
  EXPECT_EQ(table.spans({10}), (std::vector<KeyedPosition>{{{10}, key(17), 990}}));
  EXPECT_EQ(table.find(key(7)), Position{0});
  EXPECT_EQ(table.highest_upto(key(500)), key(500));
  EXPECT_EQ(table.highest_upto(key(UINT64_MAX)), key(1006));
  EXPECT_FALSE(table.highest_upto(key(6)));
  EXPECT_FALSE(table.highest_upto({.client = 2, .sequence = 500}));
}

TEST(KeyTable, ASpanEndsAtTheHighestSequenceNumber) {
  KeyTable table(4);
  table.add({1}, key(UINT64_MAX));
  table.add({2}, key(0));
  EXPECT_EQ(table.find(key(UINT64_MAX)), Position{1});
  EXPECT_EQ(table.find(key(0)), Position{2});
}

TEST(KeyTable, WhatIsLearnedLateTakesNoNewerOnesPlace) {
  KeyTable table(1);
  table.add({9}, key(9));
  table.add({5}, key(5));
  EXPECT_EQ(table.find(key(9)), Position{9});
  EXPECT_FALSE(table.find(key(5)));
}

TEST(KeyTable, OfAKeyAppendedAgainTheLaterEntryIsFound) {
  KeyTable table(4);
  table.add({1}, key(1));
  table.add({4}, key(1));
  table.add({5}, key(5));
  EXPECT_EQ(table.find(key(1)), Position{4});
}

// The keys are close to their positions, so that spans (consecutive positions with consecutive
// keys) form, merge, and are split by repeated keys.
RC_GTEST_PROP(KeyTable, RemembersAtLeastTheHighestPositions, ()) {
  const auto positions = *rc::gen::inRange<std::size_t>(1, 20);
  const auto adds = *rc::gen::container<std::vector<std::pair<std::uint64_t, std::uint64_t>>>(
      rc::gen::pair(rc::gen::inRange<std::uint64_t>(0, 40), rc::gen::inRange<std::uint64_t>(1, 4)));
  KeyTable table(positions);
  std::map<std::uint64_t, std::uint64_t> log;  // A position has one key.
  for (const auto& [p, k] : adds) {
    const std::uint64_t its = log.try_emplace(p, p + k).first->second;
    table.add({p}, key(its));
    KeyTable smaller(3);
    smaller.restore(table.spans({}), table.complete_from());
    std::map<std::uint64_t, std::uint64_t> highest;
    for (const auto& [at, held] : log)
      highest[held] = at;
    for (const auto& [held, at] : highest) {
      const auto found = table.find(key(held));
      if (at >= table.complete_from().value) RC_ASSERT(found == Position{at});
      if (at >= smaller.complete_from().value) RC_ASSERT(smaller.find(key(held)) == Position{at});
      if (found) RC_ASSERT(log.at(found->value) == held);
      if (at + positions > log.rbegin()->first) RC_ASSERT(found == Position{at});
    }
  }
}

}  // namespace
}  // namespace holdfast
