// Tests where a read of the gRPC API begins at a member that lags.

#include "protocol/server/rpc/read_call.h"

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/server/tests/test_loop.h"

namespace holdfast::protocol_server {
namespace {

class WatchedTail final : public RpcReadCall {
 public:
  using RpcReadCall::RpcReadCall;

  std::vector<std::uint64_t> positions;

 private:
  void write(const Entries& page) override {
    for (const ReadEntry& entry : page.entries)
      positions.push_back(entry.position.value);
    written();
  }

  void finish(const RpcEnd&) override {}

  std::optional<Duration> time_left() const override { return std::nullopt; }
};

// The member has only position 1, whose entry has no time.  It learns the others when it is asked.
class ReadCallTest : public ::testing::Test {
 protected:
  static constexpr std::array<std::uint64_t, 4> kTimes{0, 0, 10, 30};
  static constexpr Position kLast{3};

  // Returns the positions of a tail since the time 20.
  std::vector<std::uint64_t> tail() {
    const auto call = std::make_shared<WatchedTail>(
        endpoint_, nullptr, RpcReading{.since_ms = 20, .accepts_gap = true, .follow = true});
    call->begin();
    for (; !asked_.empty(); asked_.pop_front())
      if (const auto response = answer(asked_.front().first)) asked_.front().second(*response);
    return call->positions;
  }

  std::optional<Response> answer(const Request& request) {
    if (std::holds_alternative<CatchupRequest>(request.body)) {
      if (catches_up_) learned_ = kLast;
      return Response{0, CaughtUp{learned_}};
    }
    if (std::holds_alternative<FindRequest>(request.body))
      return Response{0, Found{learned_ == kLast ? kLast : Position{1}}};
    if (const auto* const read = std::get_if<ReadRequest>(&request.body)) {
      if (*read->from > kLast) return std::nullopt;
      learned_ = std::max(learned_, *read->from);
      const ReadEntry entry{
          *read->from, std::make_shared<const std::string>("x"), {}, kTimes.at(read->from->value)};
      return Response{0, Entries{{entry}, read->from->next()}};
    }
    MemberStatus status;
    status.learned = learned_;
    return Response{0, status};
  }

  bool catches_up_ = true;
  Position learned_{1};
  TestLoop loop_;
  std::deque<std::pair<Request, std::function<void(Response)>>> asked_;
  RpcEndpoint endpoint_{loop_, [this](Request request, std::function<void(Response)> reply) {
                          asked_.emplace_back(std::move(request), std::move(reply));
                        }};
};

TEST_F(ReadCallTest, ATailSinceATimeCatchesUpBeforeItSearches) {
  EXPECT_THAT(tail(), ::testing::ElementsAre(3));
}

TEST_F(ReadCallTest, ATailThatHasBegunSkipsNoOlderEntry) {
  catches_up_ = false;
  EXPECT_THAT(tail(), ::testing::ElementsAre(1, 2, 3));
}

}  // namespace
}  // namespace holdfast::protocol_server
