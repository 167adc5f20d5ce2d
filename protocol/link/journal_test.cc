#include "protocol/link/journal.h"

#include <gtest/gtest.h>

namespace holdfast::protocol_link {
namespace {

TEST(OncePerMinute, HoldsBackTheSameAndCounts) {
  OncePerMinute quiet;
  std::uint64_t held_back = 99;
  Instant now = Instant::at(5);
  EXPECT_TRUE(quiet.allows("a", now, held_back));
  EXPECT_EQ(held_back, 0u);
  for (int i = 0; i < 7; ++i)
    EXPECT_FALSE(quiet.allows("a", now + Duration::seconds(i), held_back));
  EXPECT_TRUE(quiet.allows("b", now, held_back));
  now = now + Duration::seconds(60);
  EXPECT_TRUE(quiet.allows("a", now, held_back));
  EXPECT_EQ(held_back, 7u);
  EXPECT_FALSE(quiet.allows("a", now, held_back));
}

// The rate limiter tracks 1024 keys, and allows one log line for each.  All further keys share one
// more line, which makes 1025.
TEST(OncePerMinute, RemembersABoundedNumber) {
  OncePerMinute quiet;
  std::uint64_t held_back = 0;
  int said = 0;
  for (int i = 0; i < 5'000; ++i) {
    if (quiet.allows(std::to_string(i), Instant::at(i), held_back)) ++said;
  }
  EXPECT_EQ(said, 1025);
  const Instant later = Instant::at(5'000) + Duration::seconds(60);
  EXPECT_EQ(quiet.take_unreported(later),
            (std::vector<OncePerMinute::Unreported>{{OncePerMinute::kOthers, 5'000 - 1025}}));
  EXPECT_TRUE(quiet.allows("later", later, held_back));
  EXPECT_EQ(held_back, 0u);
}

TEST(OncePerMinute, OthersAreToldOfInTheirNextLine) {
  OncePerMinute quiet;
  std::uint64_t held_back = 0;
  for (int minute = 0; minute < 2; ++minute) {
    const Instant now = Instant::at(minute * Duration::seconds(60).ns());
    // These 1024 keys fill the rate limiter's table, so that all other keys share one entry.  Each
    // is logged twice, because a key with a suppressed line is not evicted.
    for (int twice = 0; twice < 2; ++twice)
      for (int i = 0; i < 1024; ++i)
        quiet.allows(std::to_string(i), now, held_back);
    EXPECT_TRUE(quiet.allows("a", now, held_back));
    EXPECT_EQ(held_back, minute == 0 ? 0u : 2u);
    EXPECT_FALSE(quiet.allows("b", now, held_back));
    EXPECT_FALSE(quiet.allows("c", now, held_back));
  }
}

TEST(OncePerMinute, WhoeverStopsIsToldOfAllTheSame) {
  OncePerMinute quiet;
  std::uint64_t held_back = 0;
  const Instant now = Instant::at(5);
  EXPECT_TRUE(quiet.allows("once", now, held_back));
  EXPECT_FALSE(quiet.has_unreported());
  for (int i = 0; i < 8; ++i)
    quiet.allows("often", now, held_back);
  EXPECT_TRUE(quiet.has_unreported());
  EXPECT_TRUE(quiet.take_unreported(now + Duration::seconds(59)).empty());
  EXPECT_EQ(quiet.take_unreported(now + Duration::seconds(60)),
            (std::vector<OncePerMinute::Unreported>{{"often", 7}}));
  EXPECT_FALSE(quiet.has_unreported());
  EXPECT_TRUE(quiet.take_unreported(now + Duration::seconds(120)).empty());
}

}  // namespace
}  // namespace holdfast::protocol_link
