#include "real/cli/times.h"

#include <cstdlib>
#include <ctime>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "protocol/client/notices.h"
#include "protocol/text/units.h"

namespace holdfast::tools {
namespace {

// This is 2026-12-26T18:58:34Z.
constexpr std::uint64_t kNowMs = 1'798'311'514'000;

// Parses `text` in the time zone of Central Europe.  Returns the time in UTC, or the error.
std::string understood(const std::string& text) {
  ::setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
  ::tzset();
  const auto ms = parse_time(text, kNowMs);
  return ms ? time_text(*ms) : ms.error();
}

TEST(Times, OrdinarySpellingsAreRead) {
  for (const char* text : {"2026-03-01 02:10:00 +0100",
                           "2026-03-01 02:10:00+01",
                           "2026-03-01T02:10:00+01:00",
                           "2026-03-01 00:10 -01:00",
                           "2026-03-01 00:10-0100",
                           "2026-03-01 01:10:00 UTC",
                           "2026-03-01 02:10"}) {
    EXPECT_EQ(understood(text), "2026-03-01T01:10:00.000Z") << text;
  }
  EXPECT_EQ(understood("yesterday"), "2026-12-24T23:00:00.000Z");
  EXPECT_EQ(understood("yesterday 23:30"), "2026-12-25T22:30:00.000Z");
  EXPECT_EQ(understood("today"), "2026-12-25T23:00:00.000Z");
  EXPECT_EQ(understood("today 23:30"), "2026-12-26T22:30:00.000Z");
  EXPECT_EQ(understood("23:30"), "2026-12-25T22:30:00.000Z");
  EXPECT_EQ(understood("now"), "2026-12-26T18:58:34.000Z");
  EXPECT_EQ(understood("1h30m"), "2026-12-26T17:28:34.000Z");
  EXPECT_EQ(understood("2 hours ago"), "2026-12-26T16:58:34.000Z");
  EXPECT_EQ(understood("@1798311514"), "2026-12-26T18:58:34.000Z");
  EXPECT_EQ(understood("@1798311514.25"), "2026-12-26T18:58:34.250Z");
}

TEST(Times, AnHourThatTheClockShowsTwiceIsTheFirst) {
  EXPECT_EQ(understood("2026-10-25 02:30"), "2026-10-25T00:30:00.000Z");
  EXPECT_EQ(understood("2026-10-25 03:30"), "2026-10-25T02:30:00.000Z");
  EXPECT_EQ(understood("2026-07-01 02:30"), "2026-07-01T00:30:00.000Z");
}

TEST(Times, AnythingElseIsRefused) {
  for (const char* text : {"",
                           "@",
                           "@-1",
                           "@1798311514000",
                           "1798311514",
                           "-1h",
                           "6M",
                           "ago",
                           "yesterdays",
                           "02:10 0100",
                           "02:10 +1",
                           "02:10 +01:",
                           "02:10 CET",
                           "02:10 --0100",
                           "2026-03-01-01",
                           "01/03/2026"}) {
    EXPECT_THAT(understood(text), testing::HasSubstr("is not a time")) << text;
  }
}

template <typename Number>
Number any_below(Number end) {
  return *rc::gen::resize(100, rc::gen::inRange<Number>(0, end));
}

RC_GTEST_PROP(Times, EveryPrintedTimeReadsBack, ()) {
  const auto ms = any_below<std::uint64_t>(253'402'300'800'000);
  const std::string text = time_text(ms);
  RC_ASSERT(parse_time(text, kNowMs).value() == ms);
  // `holdfast check-backup` and `holdfast status` print times in these two shorter forms.
  RC_ASSERT(parse_time(text.substr(0, 19) + "Z", kNowMs).value() == ms - ms % 1000);
  RC_ASSERT(parse_time(text.substr(11, 8) + " UTC", ms).value() == ms - ms % 1000);
}

RC_GTEST_PROP(Times, EveryAgeInTheStatusReadsBack, ()) {
  const auto seconds = any_below<std::int64_t>(std::int64_t{2} << any_below(30));
  const Duration rounded = real::parse_duration(real::seconds_text(seconds)).value();
  RC_ASSERT(rounded.ns() <= Duration::seconds(seconds).ns());
  RC_ASSERT(rounded.ns() >= Duration::seconds(seconds).ns() / 2);
}

}  // namespace
}  // namespace holdfast::tools
