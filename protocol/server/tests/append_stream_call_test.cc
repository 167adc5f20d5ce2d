// Tests how the stream of the gRPC API groups its requests and responses, and what it may read.

#include "protocol/server/rpc/append_stream_call.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/client/append_many.h"
#include "protocol/server/tests/test_loop.h"

namespace holdfast::protocol_server {
namespace {

using ::testing::ElementsAre;

class WatchedStream final : public RpcAppendStreamCall {
 public:
  using RpcAppendStreamCall::RpcAppendStreamCall;
  using RpcAppendStreamCall::stop_reading;
  using RpcAppendStreamCall::take;
  using RpcAppendStreamCall::written;

  // The number of unfinished requests at each call of read().
  std::vector<std::size_t> reads;
  // One text for each call of write(), with the positions of each response in brackets.
  std::vector<std::string> writes;

 private:
  void read(const RpcStreamLoad& held) override { reads.push_back(held.requests); }

  void write(const std::vector<std::vector<RpcAppended>>& responses) override {
    std::string& text = writes.emplace_back();
    for (const auto& results : responses) {
      text += "[";
      for (const RpcAppended& result : results)
        text += std::to_string(result.position.value);
      text += "]";
    }
  }

  void finish(const RpcEnd&) override {}

  std::optional<Duration> time_left() const override { return std::nullopt; }
};

class AppendStreamCallTest : public ::testing::Test {
 protected:
  AppendStreamCallTest() { stream_->begin(); }

  static RpcAppends request_with(std::size_t entries, Duration timeout = {}) {
    const AppendRequest entry{.entry = std::make_shared<const std::string>("x"), .key = {}};
    return {std::vector(entries, entry), timeout};
  }

  // Answers one request to the member, with consecutive positions from `first` on.
  void answer(std::size_t request, std::uint64_t first) {
    std::vector<AppendOutcome> outcomes(counts_.at(request));
    for (AppendOutcome& outcome : outcomes)
      outcome.position = Position{first++};
    replies_.at(request)({0, reply_of(std::move(outcomes))});
  }

  TestLoop loop_;
  // The number of entries in each request to the member, and the function that answers it.
  std::vector<std::size_t> counts_;
  std::vector<std::function<void(Response)>> replies_;
  RpcEndpoint endpoint_{loop_, [this](const Request& request, std::function<void(Response)> reply) {
                          counts_.push_back(std::get<AppendRequest>(request.body).count());
                          replies_.push_back(std::move(reply));
                        }};
  std::shared_ptr<WatchedStream> stream_ = std::make_shared<WatchedStream>(endpoint_, nullptr);
};

TEST_F(AppendStreamCallTest, RequestsThatArriveTogetherShareARequestAndAWrite) {
  stream_->take({request_with(1), request_with(0), request_with(2), request_with(1)});
  ASSERT_THAT(counts_, ElementsAre(4));
  answer(0, 1);
  EXPECT_THAT(stream_->writes, ElementsAre("[1][][23][4]"));
}

TEST_F(AppendStreamCallTest, EachEntryKeepsItsTimeoutAndResponsesKeepTheirOrder) {
  stream_->take({request_with(0), request_with(1), request_with(2, Duration::seconds(1))});
  stream_->take({request_with(1)});
  ASSERT_THAT(counts_, ElementsAre(1, 2, 1));
  stream_->stop_reading(std::nullopt);
  answer(2, 4);
  answer(0, 1);
  stream_->written();
  stream_->written();
  EXPECT_FALSE(stream_->ended());
  answer(1, 2);
  EXPECT_THAT(stream_->writes, ElementsAre("[]", "[1]", "[23][4]"));
  stream_->written();
  EXPECT_TRUE(stream_->ended());
}

TEST_F(AppendStreamCallTest, AFullStreamReadsOnOnlyAfterItsResponsesHaveLeft) {
  stream_->take(std::vector(RpcStreamLoad::kRequestsMax, request_with(4)));
  ASSERT_THAT(counts_, ElementsAre(256, 256, 256, 256));
  answer(0, 1);
  EXPECT_THAT(stream_->reads, ElementsAre(0));
  stream_->written();
  EXPECT_THAT(stream_->reads, ElementsAre(0, 192));
}

TEST_F(AppendStreamCallTest, TheEntriesThatWaitForTheMemberAreLimited) {
  stream_->take({request_with(1), request_with(RpcStreamLoad::kEntriesMax + 2)});
  ASSERT_EQ(counts_.size(), RpcStreamLoad::kEntriesMax / AppendPack::kEntries);
  answer(0, 1);
  stream_->written();
  loop_.advance({});
  EXPECT_EQ(counts_.back(), 3u);
  EXPECT_THAT(stream_->reads, ElementsAre(0));
}

}  // namespace
}  // namespace holdfast::protocol_server
