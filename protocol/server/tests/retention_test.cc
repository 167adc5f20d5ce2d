#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "protocol/server/stamp_search.h"
#include "protocol/server/wanted_retention.h"

namespace holdfast::protocol_server {
namespace {

using ::testing::HasSubstr;
using Purpose = RetentionRequest::Purpose;

std::string refusal_of_applying(const RetentionRequest& request, Retention& retention) {
  return apply(request, retention).value_or(Failed{}).text;
}

struct ToyLog {
  Position begin;
  Position end;
  std::vector<Entry> entries;
  Stamp last;

  void add(std::uint64_t time_ms, std::size_t bytes) {
    if (time_ms != 0) last = last.next(time_ms, bytes);
    entries.push_back({end, std::make_shared<const std::string>(bytes, 'x'), {}, last});
    end = end.next();
  }

  LearnedLog view() const {
    return {begin, end, last, [this](Position from, Position to) -> ReadResult<std::vector<Entry>> {
              RC_ASSERT(begin <= from && from <= to && to < end);
              std::vector<Entry> found;
              std::ranges::copy_if(entries, std::back_inserter(found), [&](const Entry& entry) {
                return from <= entry.position && entry.position <= to;
              });
              return found;
            }};
  }
};

std::uint64_t up_to(std::uint64_t most) {
  return *rc::gen::resize(100, rc::gen::inRange<std::uint64_t>(0, most + 1));
}

// Draws a random log that has entries without timestamps, followed by entries with timestamps.
// Positions without entries can be anywhere.
ToyLog pick_log() {
  ToyLog log;
  log.begin = log.end = Position{up_to(3)};
  const std::uint64_t unstamped = up_to(1) * up_to(5);
  const std::uint64_t count = up_to(30);
  for (std::uint64_t i = 0; i < count; ++i) {
    if (up_to(3) == 0) log.end = log.end + up_to(200);
    log.add(i < unstamped ? 0 : std::max<std::uint64_t>(log.last.time_ms, 1000) + up_to(3),
            up_to(9));
  }
  log.end = log.end + up_to(3);
  return log;
}

RC_GTEST_PROP(StampSearch, since_passes_over_what_is_known_to_be_older, ()) {
  const ToyLog log = pick_log();
  const std::uint64_t since = 995 + up_to(70);
  Position wanted = log.begin;
  for (const Entry& entry : log.entries)
    if (entry.stamp && entry.stamp.time_ms < since) wanted = entry.position.next();
  RC_ASSERT(find_since(log.view(), since)->value == wanted.value);
}

RC_GTEST_PROP(StampSearch, retention_removes_what_exceeds_a_limit_and_is_not_held, ()) {
  const ToyLog log = pick_log();
  Retention kept{.age_ms = up_to(1) * up_to(60), .bytes = up_to(1) * up_to(150)};
  if (up_to(1) == 0) kept.holds = {{"a", log.end}, {"b", Position{up_to(log.end.value)}}};
  const std::uint64_t now = up_to(5) == 0 ? 0 : 1000 + up_to(90);

  std::uint64_t bytes = 0;
  for (const Entry& entry : log.entries)
    bytes += entry.stamp ? entry.bytes->size() : 0;
  Position over = log.begin;
  std::uint64_t left = bytes;
  for (const Entry& entry : log.entries) {
    if (!entry.stamp) continue;
    const bool is_old = kept.age_ms != 0 && entry.stamp.time_ms + kept.age_ms < now;
    if (is_old || (kept.bytes != 0 && left > kept.bytes)) over = entry.position.next();
    left -= entry.bytes->size();
  }
  const Position held = kept.holds.empty() ? log.end : kept.holds[1].from;
  Position keep_from = log.begin;
  std::uint64_t to_go = 0;
  for (const Entry& entry : log.entries) {
    if (entry.position >= std::min(over, held)) break;
    keep_from = entry.position.next();
    to_go += entry.stamp ? entry.bytes->size() : 0;
  }

  const RetentionReport report = *plan_retention(log.view(), kept, now);
  RC_ASSERT(report.keep_from.value == keep_from.value);
  RC_ASSERT(report.bytes == bytes);
  RC_ASSERT(report.bytes_to_go == to_go);
  RC_ASSERT(report.held_by == (over > log.begin && held < over ? "b" : ""));
  RC_ASSERT(!report.is_due || keep_from > log.begin);
}

// Entry p has 100 bytes and the time 1000 + p.
LearnedLog long_log(std::uint64_t count, std::uint64_t& reads) {
  const Payload bytes = std::make_shared<const std::string>(100, 'x');
  return {
      .begin = {0},
      .end = {count},
      .last = {999 + count, 100 * count},
      .read = [bytes, &reads](Position from, Position to) {
        reads += to.value - from.value + 1;
        return std::vector<Entry>{{from, bytes, {}, {1000 + from.value, 100 * from.next().value}}};
      }};
}

TEST(StampSearch, reads_little_of_a_long_log) {
  std::uint64_t reads = 0;
  const LearnedLog log = long_log(1'000'000'000, reads);
  EXPECT_EQ(*find_since(log, 1000 + 123'456'789), Position{123'456'789});
  EXPECT_LE(reads, 32u);
  reads = 0;
  EXPECT_FALSE(
      plan_retention(log, {.bytes = std::numeric_limits<std::uint64_t>::max()}, 5000)->is_due);
  EXPECT_LE(reads, 3u) << "as a coordinator looks every second";
}

TEST(StampSearch, a_truncation_is_due_once_a_limit_is_exceeded_by_the_slack) {
  std::uint64_t reads = 0;
  const Retention kept{.bytes = 100 * 10 * kRetentionSlack};
  const auto within = plan_retention(long_log(10 * kRetentionSlack + 10, reads), kept, 0);
  EXPECT_EQ(within->keep_from, Position{10});
  EXPECT_FALSE(within->is_due);
  const auto beyond = plan_retention(long_log(10 * kRetentionSlack + 11, reads), kept, 0);
  EXPECT_EQ(beyond->keep_from, Position{11});
  EXPECT_TRUE(beyond->is_due);
}

TEST(StampSearch, a_failed_read_is_no_answer) {
  const LearnedLog log{
      .begin = {0}, .end = {9}, .last = {5, 5}, .read = [](Position from, Position) {
        return tl::unexpected(ReadError{ReadError::Kind::kTruncated, from});
      }};
  EXPECT_FALSE(find_since(log, 9).has_value());
  EXPECT_FALSE(plan_retention(log, {.age_ms = 1}, 9).has_value());
}

TEST(WantedRetention, a_limit_that_is_not_named_stays) {
  Retention kept{.age_ms = 5000, .bytes = 1 << 20};
  EXPECT_EQ(refusal_of_applying({.purpose = Purpose::kSet, .bytes = 0}, kept), "");
  EXPECT_EQ(kept, (Retention{.age_ms = 5000}));
  EXPECT_THAT(refusal_of_applying({.purpose = Purpose::kSet, .age_ms = 9000, .bytes = 7}, kept),
              HasSubstr("1MiB"));
  EXPECT_THAT(refusal_of_applying({.purpose = Purpose::kSet, .age_ms = 999}, kept),
              HasSubstr("1s"));
  EXPECT_EQ(kept, (Retention{.age_ms = 5000}));
}

TEST(WantedRetention, a_limit_ends_the_hold_of_a_restore_and_no_other) {
  Retention kept{.age_ms = 1000, .holds = {restored_hold()}};
  EXPECT_EQ(refusal_of_applying({.purpose = Purpose::kShow}, kept), "");
  EXPECT_EQ(kept.holds.size(), 1u);
  EXPECT_EQ(refusal_of_applying({.purpose = Purpose::kSet, .age_ms = 1000}, kept), "");
  EXPECT_TRUE(kept.holds.empty());
  kept.holds = {{restored_hold().name, {5}}};
  EXPECT_EQ(refusal_of_applying({.purpose = Purpose::kSet, .age_ms = 1000}, kept), "");
  EXPECT_EQ(kept.holds.size(), 1u);
}

TEST(WantedRetention, an_unknown_role_is_refused) {
  const auto set = [](const std::string& role) {
    MemberList list;
    Request request;
    request.body = RetentionRequest{.purpose = Purpose::kSetRoles, .roles = {{role, {"audit"}}}};
    const auto refusal = apply_settings(request, 1000, list);
    return refusal ? refusal->text : "";
  };
  EXPECT_EQ(set("read"), "");
  EXPECT_THAT(set("raed"), HasSubstr("the roles are"));
}

TEST(WantedRetention, holds_are_sorted_moved_released_and_limited) {
  Retention kept;
  const auto hold = [&](const std::string& name, std::uint64_t from) {
    return refusal_of_applying({.purpose = Purpose::kHold, .hold = {name, {from}}}, kept);
  };
  EXPECT_EQ(hold("b", 1), "");
  EXPECT_EQ(hold("a", 9), "");
  EXPECT_EQ(hold("b", 4), "");
  EXPECT_EQ(kept.holds, (std::vector<Retention::Hold>{{"a", {9}}, {"b", {4}}}));
  for (int twice = 0; twice < 2; ++twice)
    EXPECT_EQ(refusal_of_applying({.purpose = Purpose::kRelease, .hold = {"b", {}}}, kept), "");
  EXPECT_EQ(kept.lowest_hold()->name, "a");
  for (const std::string& name : {std::string(), std::string("a b"), std::string(65, 'x')})
    EXPECT_THAT(hold(name, 1), HasSubstr("letters"));
  while (kept.holds.size() < Retention::kHoldsMax)
    ASSERT_EQ(hold(std::to_string(kept.holds.size()), 1), "");
  EXPECT_THAT(hold("more", 1), HasSubstr("limit"));
  EXPECT_EQ(hold("a", 10), "");
}

RC_GTEST_PROP(StampSearch, AppendsThatAnElectionReplacedCountForNoBytes, ()) {
  ToyLog with_losses;
  ToyLog without;
  IntervalSet filled;
  for (std::uint64_t i = up_to(30) + 1; i > 0; --i) {
    const std::uint64_t bytes = up_to(9);
    if (i > 1 && up_to(2) == 0) {
      filled.add(without.end, without.end);
      with_losses.last = with_losses.last.next(1000, bytes);
      with_losses.end = without.end = without.end + (1 + up_to(1));
    } else {
      with_losses.add(1000, bytes);
      without.add(1000, bytes);
    }
  }
  LostBytes known;
  LearnedLog view = with_losses.view();
  view.filled = filled.list();
  view.lost_bytes = &known;
  for (int search = 0; search < 2; ++search) {
    const Retention limit{.bytes = up_to(100)};
    RC_ASSERT(*plan_retention(view, limit, 0) == *plan_retention(without.view(), limit, 0));
  }
}

TEST(StampSearch, UnsureEntriesGoOnlyWithALaterSureOne) {
  ToyLog log;
  for (const std::uint64_t time_ms : {1000, 1000, 1000, 9000})
    log.add(time_ms, 1);
  log.entries[1].stamp.unsure_from = log.entries[2].stamp.unsure_from = Position{1};
  EXPECT_EQ(*find_since(log.view(), 5000), Position{1});
  EXPECT_EQ(plan_retention(log.view(), {.age_ms = 1000}, 9500)->keep_from, Position{1});
  EXPECT_EQ(plan_retention(log.view(), {.age_ms = 1000}, 20'000)->keep_from, Position{4});
  EXPECT_EQ(plan_retention(log.view(), {.age_ms = 1000, .bytes = 2}, 9500)->keep_from, Position{2});
}

}  // namespace
}  // namespace holdfast::protocol_server
