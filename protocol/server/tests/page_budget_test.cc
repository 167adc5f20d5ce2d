#include "protocol/server/page_budget.h"

#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "protocol/server/tests/test_loop.h"

namespace holdfast::protocol_server {
namespace {

// Returns a page whose entries are at the even positions from 10 on.  Each entry counts `bytes`
// against the budget.
Entries page_of_equal_entries(std::size_t count, std::size_t bytes) {
  const auto payload =
      std::make_shared<const std::string>(bytes - PageBudget::kEntryOverheadBytes, 'x');
  Entries page;
  for (std::size_t i = 0; i < count; ++i)
    page.entries.push_back({.position = {10 + 2 * i}, .bytes = payload, .key = {}});
  return page;
}

class PageBudgetTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kBytes = 1 << 20;

  // Takes a page for a reader that never releases it.  Returns how many entries the reader got.
  std::size_t stall(const std::string& connection, Entries page) {
    const auto charge = budget_->take(connection, page);
    if (charge) charges_.push_back(*charge);
    return charge ? page.entries.size() : 0;
  }

  void wait(const std::string& name, Instant deadline = Instant::never()) {
    budget_->wait(page_of_equal_entries(1, kBytes / 4),
                  {.connection = name,
                   .reader = reader_,
                   .resume = [this, name] { calls_ += "resume " + name + ";"; },
                   .deadline = deadline,
                   .expire = [this, name] { calls_ += "expire " + name + ";"; }});
  }

  void fill() {
    for (const char* const connection : {"1", "2", "3", "4"})
      ASSERT_EQ(stall(connection, page_of_equal_entries(1, kBytes / 4)), 1U);
  }

  TestLoop loop_;
  std::shared_ptr<PageBudget> budget_ = std::make_shared<PageBudget>(loop_, kBytes);
  std::vector<PageBudget::Charge> charges_;
  std::shared_ptr<int> reader_ = std::make_shared<int>();
  std::string calls_;
};

TEST_F(PageBudgetTest, PagesGetShorterAndGoOnAfterTheirLastEntry) {
  EXPECT_EQ(stall("a", page_of_equal_entries(1024, 256)), 1024U);
  Entries page = page_of_equal_entries(1024, 256);
  ASSERT_TRUE(budget_->take("a", page));
  EXPECT_EQ(page.entries.size(), 4U);
  EXPECT_EQ(page.next, Position{17});
}

TEST_F(PageBudgetTest, OneConnectionLeavesMemoryToTheOthers) {
  while (stall("stalled", page_of_equal_entries(10, 1000)) > 0) {
  }
  EXPECT_LE(budget_->bytes(), kBytes / 4 * 3);
  EXPECT_EQ(stall("other", page_of_equal_entries(1, 2 * kBytes)), 1U);
}

TEST_F(PageBudgetTest, OnlyAsManyReadsResumeAsFit) {
  fill();
  EXPECT_EQ(stall("a", page_of_equal_entries(1, 100)), 0U);
  wait("a");
  wait("b");
  loop_.advance(Duration::seconds(1));
  EXPECT_EQ(calls_, "");
  charges_.pop_back();
  loop_.advance(Duration());
  EXPECT_EQ(calls_, "resume a;");
  // Reader "a" has taken no page, as if its read had failed, so the memory is still free for "b".
  loop_.advance(Duration::seconds(1));
  EXPECT_EQ(calls_, "resume a;resume b;");
}

TEST_F(PageBudgetTest, AWaitEndsWithItsDeadlineOrItsReader) {
  fill();
  wait("a", loop_.now() + Duration::seconds(1));
  wait("b");
  loop_.advance(Duration::seconds(1));
  reader_.reset();
  loop_.advance(Duration::seconds(1));
  EXPECT_EQ(calls_, "expire a;");
  EXPECT_EQ(budget_->waiting(), 0U);
}

TEST_F(PageBudgetTest, AChargeMayOutliveTheBudget) {
  fill();
  const std::weak_ptr<PageBudget> weak = std::exchange(budget_, nullptr);
  EXPECT_TRUE(weak.expired());
  charges_.clear();
}

RC_GTEST_FIXTURE_PROP(PageBudgetTest, PagesExceedTheBudgetByLessThanAnEntry, ()) {
  constexpr std::size_t kEntryMax = kBytes / 3;
  const auto draw = [](std::size_t least, std::size_t most) {
    return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange(least, most));
  };
  for (int step = 0; step < 50; ++step) {
    const std::string connection = std::to_string(draw(0, 20));
    stall(connection, page_of_equal_entries(draw(1, 20), draw(100, kEntryMax >> draw(0, 10))));
    RC_ASSERT(budget_->bytes() < kBytes + kEntryMax);
    if (!charges_.empty() && draw(0, 4) == 0) charges_.erase(charges_.begin());
  }
  charges_.clear();
  RC_ASSERT(budget_->bytes() == 0U);
}

}  // namespace
}  // namespace holdfast::protocol_server
