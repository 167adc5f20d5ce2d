#include "protocol/server/waiting_reads.h"

#include <map>
#include <optional>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/server/tests/test_loop.h"

namespace holdfast::protocol_server {
namespace {

class WaitingReadsTest : public ::testing::Test {
 protected:
  WaitingReadsTest() {
    const auto resume = [this](const PendingRequest& read) { resumed_.push_back(read.request.id); };
    reads_.emplace(loop_,
                   2,
                   WaitingReads::Host{.is_learned = [this](Position p) { return p <= learned_; },
                                      .resume = resume});
  }

  // The position is also the id of the request.
  static Request read_of(std::uint64_t position, Duration timeout = Duration::seconds(1)) {
    ReadRequest read;
    read.await = Position{position};
    return {.id = position, .patience = timeout, .body = read};
  }

  void add(Request request) {
    reads_->add({std::move(request), [this](const Response& response) {
                   failed_[response.id] = std::get<Failed>(response.body).kind;
                 }});
  }

  TestLoop loop_;
  Position learned_{4};
  std::vector<std::uint64_t> resumed_;
  std::map<std::uint64_t, ErrorKind> failed_;
  std::optional<WaitingReads> reads_;
};

TEST_F(WaitingReadsTest, OnlyReadsOfUnlearnedPositionsWait) {
  EXPECT_TRUE(reads_->must_wait(read_of(5)));
  EXPECT_FALSE(reads_->must_wait(read_of(4)));
  EXPECT_FALSE(reads_->must_wait({.body = ReadRequest{}}));
  EXPECT_FALSE(reads_->must_wait({.body = StatusRequest{}}));
}

TEST_F(WaitingReadsTest, ResumesAReadAfterTheStepThatLearnedItsPosition) {
  add(read_of(5));
  add(read_of(6));
  learned_ = Position{5};
  reads_->on_learned();
  EXPECT_THAT(resumed_, ::testing::IsEmpty());
  loop_.advance(Duration());
  EXPECT_THAT(resumed_, ::testing::ElementsAre(5));
  EXPECT_EQ(reads_->size(), 1u);
}

TEST_F(WaitingReadsTest, FailsEachReadAtItsOwnDeadline) {
  add(read_of(5, Duration::seconds(2)));
  add(read_of(6, Duration::seconds(1)));
  loop_.advance(Duration::seconds(1));
  EXPECT_THAT(failed_, ::testing::ElementsAre(::testing::Pair(6, ErrorKind::kNotCaughtUp)));
  loop_.advance(Duration::seconds(1));
  EXPECT_EQ(failed_.size(), 2u);
}

TEST_F(WaitingReadsTest, RefusesReadsBeyondItsLimit) {
  for (const std::uint64_t position : {5, 6, 7})
    add(read_of(position));
  EXPECT_THAT(failed_, ::testing::ElementsAre(::testing::Pair(7, ErrorKind::kOverloaded)));
}

TEST_F(WaitingReadsTest, APostedCheckDoesNothingAfterDestruction) {
  add(read_of(5));
  learned_ = Position{5};
  reads_->on_learned();
  reads_.reset();
  loop_.advance(Duration());
  EXPECT_THAT(resumed_, ::testing::IsEmpty());
}

}  // namespace
}  // namespace holdfast::protocol_server
