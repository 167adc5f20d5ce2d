#include "protocol/model/quorum.h"

#include <array>

#include <gtest/gtest.h>

namespace holdfast {
namespace {

TEST(Quorum, table) {
  struct Row {
    std::size_t members;
    std::size_t size;
    // `spare` is the largest number of members that may be silent.
    std::size_t spare;
    bool survives_a_loss;
    std::size_t witnesses;
  };

  constexpr std::array kRows{
      Row{1, 1, 0, false, 0},
      Row{2, 2, 0, false, 1},
      Row{3, 2, 1, true, 1},
      Row{4, 3, 1, true, 2},
      Row{5, 3, 2, true, 2},
      Row{6, 4, 2, true, 3},
      Row{7, 4, 3, true, 3},
      Row{9, 5, 4, true, 4},
  };
  for (const Row& row : kRows) {
    SCOPED_TRACE(row.members);
    const Quorum quorum(row.members);
    EXPECT_EQ(quorum.size(), row.size);
    EXPECT_FALSE(quorum.reached(row.size - 1));
    EXPECT_TRUE(quorum.reached(row.size));
    EXPECT_FALSE(quorum.lost(row.spare));
    EXPECT_TRUE(quorum.lost(row.spare + 1));
    EXPECT_EQ(quorum.survives_a_loss(), row.survives_a_loss);
    EXPECT_EQ(quorum.witnesses(), row.witnesses);
  }
}

TEST(Quorum, verdicts) {
  using Verdict = Quorum::Verdict;
  const Quorum five(5);
  EXPECT_EQ(five.decide(0, 0), Verdict::kOpen);
  EXPECT_EQ(five.decide(2, 2), Verdict::kOpen);
  EXPECT_EQ(five.decide(3, 0), Verdict::kYes);
  EXPECT_EQ(five.decide(3, 2), Verdict::kYes);
  EXPECT_EQ(five.decide(2, 3), Verdict::kNo);
  // The arguments are the numbers of yes and no votes.  Four members need three for a majority, so
  // one refusal leaves the result open, and two rule out a quorum.
  EXPECT_EQ(Quorum(4).decide(2, 1), Verdict::kOpen);
  EXPECT_EQ(Quorum(4).decide(2, 2), Verdict::kNo);
}

// Member lists that differ by one member may be in use at the same time, so their quorums must
// intersect.
TEST(Quorum, those_of_neighbouring_lists_meet) {
  for (std::size_t n = 1; n < 255; ++n)
    EXPECT_GT(Quorum(n).size() + Quorum(n + 1).size(), n + 1) << n;
}

TEST(Quorum, any_two_meet_and_witnesses_meet_them) {
  for (std::size_t n = 1; n <= 255; ++n) {
    const Quorum quorum(n);
    EXPECT_GT(2 * quorum.size(), n) << n;
    EXPECT_GT(quorum.size() + quorum.witnesses(), n - 1) << n;
  }
}

}  // namespace
}  // namespace holdfast
