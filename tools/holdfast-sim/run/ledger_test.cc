#include "tools/holdfast-sim/run/ledger.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::tools {
namespace {

using testing::HasSubstr;

SoakRange soak_range(std::uint64_t core, std::uint64_t first, std::uint64_t seeds) {
  return {.date = "2026-11-22",
          .core = core,
          .scenario = "swarm",
          .profile = "default",
          .first = first,
          .seeds = seeds,
          .events = 10 * seeds,
          .simulated_s = seeds,
          .result = "passed"};
}

Ledger example_ledger() {
  Ledger ledger;
  ledger.add(soak_range(7, Ledger::first_seed_of(7), 100), {{"cut", 5}, {"disk: wipe", 1}});
  ledger.add(soak_range(8, Ledger::first_seed_of(8), 30), {{"cut", 2}});
  ledger.add(soak_range(7, Ledger::first_seed_of(7) + 100, 50), {{"cut", 3}, {"freeze", 4}});
  return ledger;
}

std::string ledger_error_of(const std::string& text) {
  const auto parsed = Ledger::parse(text);
  return parsed ? "no error" : parsed.error();
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  const std::size_t at = text.find(from);
  EXPECT_NE(at, std::string::npos) << from;
  return text.replace(at, from.size(), to);
}

TEST(Ledger, ReadsBackWhatItWrote) {
  const Ledger ledger = example_ledger();
  const auto again = Ledger::parse(ledger.format());
  ASSERT_TRUE(again.has_value()) << again.error();
  EXPECT_EQ(again->ranges(), ledger.ranges());
  ASSERT_NE(again->faults(7), nullptr);
  EXPECT_EQ(*again->faults(7), (Counts{{"cut", 8}, {"disk: wipe", 1}, {"freeze", 4}}));
  EXPECT_EQ(again->format(), ledger.format());
}

TEST(Ledger, ReadsAndWritesWhatTheFirstReleaseDid) {
  const std::string text =
      "# Soak\n"
      "\n"
      "## Runs\n"
      "\n"
      "| date | core | scenario | profile | first seed | seeds | events | simulated s | result |\n"
      "|---|---|---|---|---:|---:|---:|---:|---|\n"
      "| 2026-11-22 | 8878d49ae1aefe12 | duel | default | 872018000000001 | 3 | 3470 | 15 | passed "
      "|\n"
      "\n"
      "## Core 8878d49ae1aefe12\n"
      "\n"
      "duel, profile default: 1 range, 3 seeds, 3,470 events, 15 simulated seconds, no failure.\n"
      "\n"
      "| fault | injected |\n"
      "|---|---:|\n"
      "| wipe | 1 |\n"
      "| cut | 2 |\n";
  const auto ledger = Ledger::parse(text);
  ASSERT_TRUE(ledger.has_value()) << ledger.error();
  EXPECT_EQ(ledger->format(), text);
}

TEST(Ledger, KeepsWhatPeopleWroteAboveTheTable) {
  const std::string text =
      "# Our soak\n\nMind the gap.\n\n" +
      example_ledger().format().substr(example_ledger().format().find("## Runs"));
  const auto parsed = Ledger::parse(text);
  ASSERT_TRUE(parsed.has_value()) << parsed.error();
  EXPECT_EQ(parsed->format(), text);
}

TEST(Ledger, OnlyEqualCoresAddUp) {
  const Ledger ledger = example_ledger();
  EXPECT_EQ(ledger.total(soak_range(7, 0, 0)).seeds, 150u);
  EXPECT_EQ(ledger.total(soak_range(7, 0, 0)).ranges, 2u);
  EXPECT_EQ(ledger.total(soak_range(8, 0, 0)).seeds, 30u);
  EXPECT_EQ(ledger.total(soak_range(9, 0, 0)).seeds, 0u);
  SoakRange other = soak_range(7, 0, 0);
  other.profile = "beyond";
  EXPECT_EQ(ledger.total(other).seeds, 0u);
}

TEST(Ledger, RangesNeverRepeat) {
  const Ledger ledger = example_ledger();
  EXPECT_EQ(ledger.next_seed(soak_range(7, 0, 0)), Ledger::first_seed_of(7) + 150);
  EXPECT_EQ(ledger.next_seed(soak_range(9, 0, 0)), Ledger::first_seed_of(9));
  EXPECT_NE(Ledger::first_seed_of(7), Ledger::first_seed_of(8));
}

TEST(Ledger, CountsRangesThatFailed) {
  Ledger ledger = example_ledger();
  SoakRange failed = soak_range(7, 1, 1);
  failed.result = "failed: safety 17";
  ledger.add(failed, {});
  EXPECT_EQ(ledger.total(failed).ranges_failed, 1u);
  EXPECT_THAT(to_string(ledger.total(failed)), HasSubstr("failures in 1 of them"));
}

TEST(Ledger, NamesTheLineItCannotRead) {
  const std::string text = example_ledger().format();
  EXPECT_THAT(ledger_error_of(replaced(text, "| 100 |", "| many |")),
              AllOf(HasSubstr("line"), HasSubstr("'many' is not a number")));
  EXPECT_THAT(ledger_error_of(replaced(text, "| passed |", "|")), HasSubstr("9 cells, not 8"));
  EXPECT_THAT(ledger_error_of(replaced(text, "| cut | 8 |", "| cut |")),
              HasSubstr("a row of faults"));
  EXPECT_THAT(ledger_error_of(replaced(text, "## Core 0", "## Core x")),
              HasSubstr("names no source hash"));
}

TEST(Ledger, GoesOnAfterTheSeedsThatASteeredRangeSkipped) {
  SoakRange steered = soak_range(7, Ledger::first_seed_of(7), 100);
  steered.among = 16;
  Ledger ledger;
  ledger.add(steered, {});
  const auto read = Ledger::parse(ledger.format());
  ASSERT_TRUE(read.has_value()) << read.error();
  EXPECT_EQ(read->ranges(), ledger.ranges());
  EXPECT_EQ(read->next_seed(steered), steered.first + 1600);
  EXPECT_EQ(read->total(steered).seeds, 100);
}

}  // namespace
}  // namespace holdfast::tools
