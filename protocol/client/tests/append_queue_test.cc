#include "protocol/client/append_queue.h"

#include <optional>

#include <gtest/gtest.h>

#include "protocol/client/codec.h"

namespace holdfast::protocol_client {
namespace {

class AppendQueueTest : public ::testing::Test, private Random {
 protected:
  AppendQueueTest() {
    queue_.append(
        "entry", {1, 1}, [this](const auto& result) { result_ = result; }, Instant());
  }

  // Connects to a member that has learned up to `learned`.  Returns the field `after` of the append
  // that is then sent: the position above which the coordinator looks for duplicates.
  std::optional<Position> connect(std::uint64_t learned) {
    queue_.on_connected(1 << 20, kClientVersion);
    const Request status = next();
    EXPECT_FALSE(queue_.has_frames(Instant())) << "the append waits for the status";
    answer({status.id, MemberStatus{.member = {1}, .learned = Position{learned}}});
    return next_after();
  }

  Request next() { return decode_request(queue_.next_frame(Instant()).value()).value(); }

  std::optional<Position> next_after() { return std::get<AppendRequest>(next().body).after; }

  void answer(const Response& response) { queue_.on_frame(encode(response), Instant()); }

  void answer_too_old() {
    answer({1, Failed{.kind = ErrorKind::kUnknown, .position = Position{900}, .is_too_old = true}});
  }

  AppendQueue queue_{{.members = {{NodeId{1}, {"db1", 7101}}}}, Duration::seconds(10), *this};
  std::optional<ClientResult<Position>> result_;

 private:
  std::uint64_t draw(RandomStream) override { return 0; }
};

TEST_F(AppendQueueTest, AFirstAttemptThatIsTooOldTakesANewerAfter) {
  EXPECT_EQ(connect(7), Position{7});
  answer_too_old();
  EXPECT_EQ(next_after(), Position{900});
  EXPECT_FALSE(result_.has_value());
}

TEST_F(AppendQueueTest, AnAppendThatAnOverloadedMemberRefusesIsSentAgainAfterAPause) {
  connect(7);
  answer({1, Failed{.kind = ErrorKind::kOverloaded}});
  EXPECT_FALSE(queue_.has_frames(Instant()));
  const auto frame = queue_.next_frame(queue_.wake_at(Instant()));
  EXPECT_EQ(appends_in(decode_request(frame.value()).value()), 1u);
}

TEST_F(AppendQueueTest, AnAppendThatMayBeWrittenKeepsItsAfter) {
  EXPECT_EQ(connect(7), Position{7});
  queue_.disconnect({.kind = ErrorKind::kBroken}, Instant());
  EXPECT_EQ(connect(800), Position{7});
  answer_too_old();
  ASSERT_TRUE(result_ && !*result_);
  EXPECT_EQ(result_->error().kind, ErrorKind::kUnknown);
  EXPECT_TRUE(result_->error().is_too_old);
  EXPECT_EQ(result_->error().after, Position{7});
}

TEST_F(AppendQueueTest, QueuedAppendsShareARequestAndHaveTheirOwnOutcomes) {
  std::vector<Position> written;
  for (const std::uint64_t sequence : {2u, 3u})
    queue_.append(
        "more", {1, sequence}, [&](const auto& at) { written.push_back(at.value()); }, {});
  connect(7);
  EXPECT_FALSE(queue_.has_frames(Instant()));
  const auto unknown = std::make_shared<const Failed>(Failed{.kind = ErrorKind::kUnknown});
  answer({1, Appended{{{.failed = unknown}, {{9}}, {{4}}}}});
  EXPECT_EQ(written, (std::vector<Position>{{9}, {4}}));
  EXPECT_EQ(connect(800), Position{7});
  answer({1, Written{{8}}});
  EXPECT_EQ(result_.value().value(), Position{8});
}

TEST_F(AppendQueueTest, RefusedAppendsAreSentAgainInOrderOnceAllAreAnswered) {
  connect(7);
  queue_.append("second", {1, 2}, [](const auto&) {}, {});
  EXPECT_EQ(std::get<AppendRequest>(next().body).order, (StreamOrder{{1, 1}, 2}));
  answer_too_old();
  EXPECT_FALSE(queue_.has_frames(Instant()));
  answer({2, Failed{.kind = ErrorKind::kMissing}});
  const auto again = std::get<AppendRequest>(next().body);
  EXPECT_EQ(again.count(), 2u);
  EXPECT_EQ(again.order, (StreamOrder{{}, 2}));
}

// A late copy must not land behind entries that are queued only after it was sent.
TEST_F(AppendQueueTest, AnAppendWithADrawnKeyMayBeOvertakenByAnyLaterOne) {
  connect(7);
  queue_.append(
      "drawn", {}, [](const auto&) {}, Instant());
  EXPECT_EQ(std::get<AppendRequest>(next().body).order.last_sequence, UINT64_MAX);
}

TEST_F(AppendQueueTest, AnAppendThatLaterOnesHaveOvertakenFails) {
  connect(7);
  answer({1, Failed{.kind = ErrorKind::kMissing, .position = Position{9}}});
  EXPECT_EQ(result_.value().error().kind, ErrorKind::kMissing);
}

TEST_F(AppendQueueTest, AKeyInUseIsARefusalAlsoAfterAnUnknownOutcome) {
  connect(7);
  queue_.disconnect({.kind = ErrorKind::kBroken}, Instant());
  connect(7);
  answer({1, Failed{.kind = ErrorKind::kBadRequest, .position = Position{3}}});
  EXPECT_EQ(result_.value().error().kind, ErrorKind::kBadRequest);
}

TEST_F(AppendQueueTest, EachCommandHasItsOwnRequestAndAnswer) {
  std::vector<ClientResult<Answered>> results;
  for (const std::uint64_t client : {2u, 3u})
    queue_.submit("command", {client, 1}, [&](const auto& got) { results.push_back(got); }, {});
  connect(7);
  for (const std::uint64_t client : {2u, 3u}) {
    const auto sent = std::get<SubmitRequest>(next().body);
    EXPECT_EQ(sent.key, (IdempotencyKey{client, 1}));
    EXPECT_EQ(sent.after, Position{7});
  }
  answer({2, Answered{{9}, "answer"}});
  // `is_too_old` without a position means that the service has no stored answer to the command, so
  // the queue must not repeat it.
  answer({3, Failed{.kind = ErrorKind::kUnknown, .is_too_old = true}});
  ASSERT_EQ(results.size(), 2u);
  EXPECT_EQ(results[0].value(), (Answered{{9}, "answer"}));
  EXPECT_TRUE(results[1].error().is_too_old);
}

TEST_F(AppendQueueTest, SilenceCountsFromTheLastBytesOfTheMember) {
  connect(7);
  queue_.on_heard(Instant() + Duration::seconds(2));
  queue_.abandon_if_unresponsive(Instant() + Duration::seconds(4));
  EXPECT_TRUE(queue_.is_connected());
  queue_.abandon_if_unresponsive(Instant() + Duration::seconds(5));
  EXPECT_FALSE(queue_.is_connected());
}

TEST_F(AppendQueueTest, ALargeEntryIsNotSentToAMemberThatRedirects) {
  queue_.append(std::string(100'000, 'x'), {1, 2}, [](const auto&) {}, {});
  queue_.on_connected(1 << 20, kClientVersion);
  const Request status = next();
  EXPECT_TRUE(std::get<StatusRequest>(status.body).before_write);
  answer({status.id, Failed{.kind = ErrorKind::kNotCoordinator}});
  EXPECT_FALSE(queue_.is_connected());
  queue_.expire(Instant() + Duration::seconds(10));
  EXPECT_EQ(result_.value().error().kind, ErrorKind::kNotCoordinator);
}

TEST(AppendRequests, OnlyAMemberThatKnowsTheOrderGetsIt) {
  const StreamOrder order{{3, 4}, 9};
  const Request request{
      .body = AppendRequest{.entry = std::make_shared<const std::string>(), .order = order}};
  const auto sent = [&](std::uint16_t version) {
    return std::get<AppendRequest>(decode_request(encode(request, version))->body).order;
  };
  EXPECT_EQ(sent(kClientVersion), order);
  EXPECT_EQ(sent(kClientVersionMin), StreamOrder{});
}

TEST(AppendRequests, TooManyEntriesAreRefused) {
  const auto entry = std::make_shared<const std::string>();
  AppendRequest many{entry, {}, {}, {AppendRequest::kEntriesMax - 1, {entry, {}}}};
  EXPECT_TRUE(decode_request(encode(Request{.body = many})));
  many.more.push_back({entry, {}});
  EXPECT_FALSE(decode_request(encode(Request{.body = many})));
}

}  // namespace
}  // namespace holdfast::protocol_client
