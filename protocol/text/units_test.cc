#include "protocol/text/units.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace holdfast::protocol_text {
namespace {

TEST(Units, TimesAreRead) {
  EXPECT_EQ(parse_duration("0ms"), Duration());
  EXPECT_EQ(parse_duration("15us"), Duration::microseconds(15));
  EXPECT_EQ(parse_duration("250ms"), Duration::milliseconds(250));
  EXPECT_EQ(parse_duration("2s"), Duration::seconds(2));
  EXPECT_EQ(parse_duration("5m"), Duration::seconds(300));
  EXPECT_EQ(parse_duration("1h"), Duration::seconds(3'600));
}

TEST(Units, SizesAreRead) {
  EXPECT_EQ(parse_size("7B"), 7u);
  EXPECT_EQ(parse_size("3KiB"), 3u << 10);
  EXPECT_EQ(parse_size("4MiB"), 4u << 20);
  EXPECT_EQ(parse_size("2GiB"), std::uint64_t{2} << 30);
}

TEST(Units, OrdinarySpellingsAreRead) {
  EXPECT_EQ(parse_duration("1w"), Duration::seconds(7 * 86'400));
  for (const char* text : {"1h30m", "1h 30m", "1.5h", "90 min", "090m", "1 hour 30 minutes"})
    EXPECT_EQ(parse_duration(text), Duration::seconds(5'400)) << text;
  EXPECT_EQ(parse_duration("0.1239 ms"), Duration::microseconds(123));
  EXPECT_EQ(parse_size("1.5GiB"), std::uint64_t{3} << 29);
  EXPECT_EQ(parse_size("10 GiB"), std::uint64_t{10} << 30);
  EXPECT_EQ(parse_size("10GB"), 10'000'000'000u);
  EXPECT_EQ(parse_size("1.1 KiB"), 1126u);
  EXPECT_EQ(parse_size("100 bytes"), 100u);
}

TEST(Units, AnythingElseIsRefusedWithTheWayToWriteIt) {
  for (const char* text : {"",
                           "10",
                           "s",
                           "-1s",
                           "1S",
                           "6M",
                           "6mo",
                           "1mss",
                           "1,5s",
                           "1.s",
                           ".5s",
                           "1h30",
                           "1m1d",
                           "1m1m",
                           "1h-5m",
                           "1e3s",
                           "0.1us",
                           "99999999999999999999s",
                           "9999999999h",
                           "106751d24h"}) {
    const auto time = parse_duration(text);
    ASSERT_FALSE(time.has_value()) << text;
    EXPECT_THAT(time.error(), ::testing::HasSubstr("\"" + std::string(text) + "\""));
    EXPECT_THAT(time.error(), ::testing::HasSubstr("250ms"));
  }
  for (const char* text :
       {"", "1", "1k", "10G", "1Gb", "-1B", "0.5B", "1,000MB", "1GiB 1MiB", "99999999999GiB"}) {
    const auto size = parse_size(text);
    ASSERT_FALSE(size.has_value()) << text;
    EXPECT_THAT(size.error(), ::testing::HasSubstr("512KiB"));
  }
}

// Returns a random amount whose order of magnitude is random too.
std::int64_t any_amount() {
  const auto bits = *rc::gen::resize(100, rc::gen::arbitrary<std::uint64_t>());
  return static_cast<std::int64_t>(bits >> *rc::gen::resize(100, rc::gen::inRange(1, 64)));
}

RC_GTEST_PROP(Units, EveryPrintedDurationReadsBack, ()) {
  const Duration time = Duration::microseconds(any_amount() / 1000);
  RC_ASSERT(parse_duration(write_duration(time)).value().ns() == time.ns());
  RC_ASSERT(parse_duration(duration_words(time)).value().ns() == time.ns());
}

RC_GTEST_PROP(Units, EveryPrintedSizeReadsBack, ()) {
  const auto bytes = static_cast<std::uint64_t>(any_amount());
  RC_ASSERT(parse_size(write_size(bytes)).value() == bytes);
  // size_text() rounds down to at least two digits, so it loses at most a tenth.
  const std::uint64_t rounded = parse_size(size_text(bytes)).value();
  RC_ASSERT(rounded <= bytes);
  RC_ASSERT(bytes - rounded <= bytes / 10);
}

TEST(Units, DurationsHaveWords) {
  EXPECT_EQ(duration_words(Duration::seconds(360)), "6 minutes");
  EXPECT_EQ(duration_words(Duration::seconds(36 * 3'600)), "1 day 12 hours");
}

TEST(Units, WhatIsWrittenReadsBack) {
  for (const char* text : {"0us", "15us", "1500ms", "2s", "90s", "5m", "1h"})
    EXPECT_EQ(write_duration(*parse_duration(text)), text);
  for (const char* text : {"0B", "1025B", "136KiB", "4MiB", "2GiB"})
    EXPECT_EQ(write_size(*parse_size(text)), text);
  EXPECT_EQ(write_duration(Duration::seconds(60)), "1m");
}

}  // namespace
}  // namespace holdfast::protocol_text
