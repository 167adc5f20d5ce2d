#include "protocol/server/clock_readings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace holdfast::protocol_server {
namespace {

constexpr std::uint64_t kTrueMs = 1'800'000'000'000;
constexpr std::uint64_t kDayMs = 86'400'000;

Configuration first_members(int count) {
  Configuration members;
  for (int id = 1; id <= count; ++id)
    members.members.push_back(NodeId{static_cast<std::uint8_t>(id)});
  return members;
}

Instant steady_at(std::uint64_t ms) {
  return Instant() + Duration::milliseconds(static_cast<std::int64_t>(ms));
}

// Returns the readings of member 1 of three, whose clock shows `own_ms`.  A time of 0 means that
// the other member's clock was not read.
ClockReadings readings_of(std::uint64_t own_ms, std::uint64_t second_ms, std::uint64_t third_ms) {
  ClockReadings readings(NodeId{1});
  readings.note(NodeId{2}, second_ms, Instant(), {Instant(), own_ms});
  readings.note(NodeId{3}, third_ms, Instant(), {Instant(), own_ms});
  return readings;
}

std::int64_t error_of_entry(std::uint64_t own_ms, std::uint64_t second_ms, std::uint64_t third_ms) {
  return static_cast<std::int64_t>(
      readings_of(own_ms, second_ms, third_ms).time_for_entry(first_members(3), {{}, own_ms}) -
      kTrueMs);
}

TEST(ClockReadings, OneWrongClockOfThreeDoesNotCount) {
  for (const std::uint64_t wrong : {kTrueMs - kDayMs, kTrueMs + kDayMs}) {
    EXPECT_NEAR(error_of_entry(wrong, kTrueMs, kTrueMs), 0, 2);
    EXPECT_EQ(error_of_entry(kTrueMs, wrong, kTrueMs), 0);
  }
}

TEST(ClockReadings, OfTwoClocksTheLaterOneStampsAndTheEarlierOneRemoves) {
  EXPECT_NEAR(error_of_entry(kTrueMs - kDayMs, kTrueMs, 0), 0, 2);
  const auto bounds =
      readings_of(kTrueMs + kDayMs, kTrueMs, 0).bounds(first_members(3), {{}, kTrueMs + kDayMs});
  EXPECT_EQ(bounds.value().earliest_ms, kTrueMs);
}

TEST(ClockReadings, TheOwnClockAndThoseOfFormerMembersAreNoQuorum) {
  ClockReadings readings = readings_of(kTrueMs, 0, 0);
  readings.note(NodeId{4}, kTrueMs, Instant(), {Instant(), kTrueMs});
  EXPECT_FALSE(readings.bounds(first_members(3), {{}, kTrueMs}));
  EXPECT_TRUE(readings.bounds(first_members(1), {{}, kTrueMs}));
}

TEST(ClockReadings, LateAndImpossibleAnswersAreNotUsed) {
  ClockReadings readings(NodeId{1});
  EXPECT_FALSE(readings.note(NodeId{2}, kTrueMs, Instant(), {steady_at(1001), kTrueMs}));
  EXPECT_FALSE(readings.note(NodeId{2}, ~std::uint64_t{0}, Instant(), {Instant(), kTrueMs}));
  EXPECT_FALSE(readings.bounds(first_members(3), {steady_at(1001), kTrueMs}));
}

TEST(ClockReadings, ASuspensionOutdatesAllReadings) {
  ClockReadings readings = readings_of(kTrueMs, kTrueMs, kTrueMs);
  EXPECT_TRUE(readings.forget_outdated({steady_at(kDayMs), kTrueMs + kDayMs}).empty());
  const ClockReadings::Now resumed{steady_at(kDayMs), kTrueMs + 2 * kDayMs};
  EXPECT_THAT(readings.forget_outdated(resumed), testing::ElementsAre(NodeId{2}, NodeId{3}));
  EXPECT_FALSE(readings.bounds(first_members(3), resumed));
}

std::uint64_t any_up_to(std::uint64_t most) {
  return *rc::gen::resize(100, rc::gen::inRange<std::uint64_t>(0, most + 1));
}

// The test draws a minority of wrong clocks, the clocks that are not read, and the delay of each
// answer.
RC_GTEST_PROP(ClockReadings, TheTrueTimeLiesBetweenTheBounds, ()) {
  const Configuration members = first_members(static_cast<int>(1 + any_up_to(6)));
  std::size_t right = members.members.size();
  const auto draw_start = [&] {
    if (!members.quorum().reached(right - 1) || any_up_to(1) == 0) return kTrueMs;
    --right;
    return kTrueMs - 5000 + any_up_to(10'000);
  };
  const std::uint64_t own_start = draw_start();
  const auto own = [&](std::uint64_t ms) -> ClockReadings::Now {
    return {steady_at(ms), own_start + ms};
  };
  ClockReadings readings(NodeId{1});
  for (const NodeId member : members.members) {
    if (member == NodeId{1} || any_up_to(3) == 0) continue;
    const std::uint64_t asked = any_up_to(5000);
    const std::uint64_t read = asked + any_up_to(600);
    readings.note(member, draw_start() + read, steady_at(asked), own(read + any_up_to(600)));
  }
  const std::uint64_t now = 7000 + any_up_to(kDayMs);
  const auto bounds = readings.bounds(members, own(now));
  RC_PRE(bounds.has_value());
  RC_ASSERT(bounds->earliest_ms <= kTrueMs + now && kTrueMs + now <= bounds->latest_ms);
  RC_ASSERT(readings.time_for_entry(members, own(now)) + ClockReadings::kErrorMaxMs >=
            kTrueMs + now);
}

}  // namespace
}  // namespace holdfast::protocol_server
