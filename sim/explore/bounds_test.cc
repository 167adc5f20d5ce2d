#include "sim/explore/bounds.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::explore {
namespace {

using ::testing::ElementsAre;

// The packed form of a budget goes into the state hashes that saved search results (certificates)
// contain, so it must not change.
TEST(Budgets, have_the_words_that_they_had_before_there_were_more_kinds) {
  const Budget budget{.operations = {1, 2, 3, 4, 5, 6, 7, 8},
                      .alarms = 9,
                      .crashes = 10,
                      .wipes = 11,
                      .duplicates = 12,
                      .cuts = 13,
                      .disk_errors = 14};
  EXPECT_THAT(words_of(budget), ElementsAre(0x01020304, 0x05060708, 0x090a0b0c, 0x0d0e0000));
}

TEST(Budgets, are_what_their_words_say) {
  Budget budget{.alarms = 21, .crashes = 22, .wipes = 23, .duplicates = 24, .cuts = 25};
  budget.disk_errors = 26;
  for (std::uint8_t kind = 0; kind < kOperationKinds; ++kind)
    budget.operations[kind] = kind + 1;
  EXPECT_EQ(budget_of(Words(words_of(budget))), budget);
}

TEST(Bounds, allow_everything_everywhere_unless_they_say_where) {
  const Where where;
  for (const std::uint32_t nodes : where.operations)
    EXPECT_EQ(nodes, ~0u);
}

}  // namespace
}  // namespace holdfast::explore
