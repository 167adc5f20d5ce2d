#include "protocol/server/append_batcher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/server/tests/test_loop.h"

namespace holdfast::protocol_server {
namespace {

class AppendBatcherTest : public ::testing::Test {
 protected:
  void add(int appends) {
    for (int i = 0; i < appends; ++i)
      batcher_.add({.request = {.id = ++last_id_, .body = AppendRequest{}}, .reply = nullptr});
  }

  std::vector<std::uint64_t> take() {
    std::vector<std::uint64_t> ids;
    for (const PendingRequest& append : batcher_.take_batch())
      ids.push_back(append.request.id);
    return ids;
  }

  TestLoop loop_;
  int waits_ended_ = 0;
  AppendBatcher batcher_{loop_, [this] { ++waits_ended_; }};
  std::uint64_t last_id_ = 0;
};

TEST_F(AppendBatcherTest, ASingleClientNeverWaits) {
  for (std::uint64_t id = 1; id <= 5; ++id) {
    add(1);
    ASSERT_THAT(take(), ::testing::ElementsAre(id));
    batcher_.on_answered();
  }
  EXPECT_TRUE(batcher_.empty());
}

TEST_F(AppendBatcherTest, WaitsUntilMostClientsAreBack) {
  add(4);
  ASSERT_EQ(take().size(), 4u);
  for (int i = 0; i < 4; ++i)
    batcher_.on_answered();
  add(2);
  EXPECT_THAT(take(), ::testing::IsEmpty());
  add(1);
  EXPECT_THAT(take(), ::testing::ElementsAre(5, 6, 7));
}

TEST_F(AppendBatcherTest, StopsWaitingForClientsThatDoNotComeBack) {
  add(10);
  ASSERT_EQ(take().size(), 10u);
  add(1);
  EXPECT_THAT(take(), ::testing::IsEmpty());
  loop_.advance(BatchPolicy::kWaitMax);
  EXPECT_EQ(waits_ended_, 1);
  EXPECT_THAT(take(), ::testing::ElementsAre(11));
}

}  // namespace
}  // namespace holdfast::protocol_server
