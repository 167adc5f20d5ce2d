// These tests run the client library against fake members, whose answers each test sets.

#include "real/client/client.h"

#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "real/client/retry.h"
#include "real/client/test_members.h"

namespace holdfast::real {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

using ClientTest = TestMembers;

TEST(Retry, APauseThatIsNotPositiveIsNone) {
  EXPECT_EQ(drawn_pause(Duration()), Duration());
  EXPECT_EQ(drawn_pause(Duration::milliseconds(-5)), Duration());
  EXPECT_GE(drawn_pause(Duration::milliseconds(4)), Duration::milliseconds(2));
}

TEST_F(ClientTest, AnAppendFollowsRedirectsAndRemembersTheCoordinator) {
  answer(1, fails(ErrorKind::kNotCoordinator, NodeId{3}));
  Client client(options_);
  EXPECT_EQ(client.append("x", kPatience), Position{42});
  EXPECT_EQ(client.append("y", kPatience), Position{42});
  EXPECT_THAT(asked(), ElementsAre(1, 3, 3));
}

// Answers as a member whose log has the positions 3 to 9, with an entry only at 5.  A read that
// waits for a position beyond 9 is refused, but only after the request's whole timeout.
std::optional<Response> as_a_short_log(const Request& request) {
  const auto* const read = std::get_if<ReadRequest>(&request.body);
  if (read == nullptr) {
    return Response{
        request.id,
        MemberStatus{.member = NodeId{1}, .begin = Position{3}, .learned = Position{9}}};
  }
  const auto refuse = [&](ErrorKind kind) {
    return Response{request.id, Failed{.kind = kind, .text = "as told"}};
  };
  if (read->from < Position{3}) return refuse(ErrorKind::kTruncated);
  if (read->await > Position{9}) {
    sleep_until(monotonic_now() + request.patience + Duration::milliseconds(5));
    return refuse(ErrorKind::kNotCaughtUp);
  }
  Entries page;
  if (read->from <= Position{5})
    page.entries.push_back({Position{5}, std::make_shared<const std::string>("five"), {}});
  return Response{request.id, page};
}

TEST_F(ClientTest, FollowTellsOfTruncationEntriesEmptyPositionsAndNothingNew) {
  passes_status_on_ = true;
  using Kind = Followed::Kind;
  answer(1, as_a_short_log);
  options_.silence = Duration::seconds(60);
  Client client(options_);
  const auto follow = [&](Position from) {
    return client.follow(NodeId{1}, from, Duration::milliseconds(10)).value();
  };
  const Followed truncated = follow(Position{1});
  EXPECT_EQ(truncated.kind, Kind::kTruncated);
  EXPECT_EQ(truncated.next, Position{1});
  const Followed entries = follow(truncated.begin);
  ASSERT_EQ(entries.entries.size(), 1u);
  EXPECT_EQ(entries.next, Position{6});
  const Followed passed = follow(entries.next);
  EXPECT_EQ(passed.kind, Kind::kEntries);
  EXPECT_TRUE(passed.entries.empty());
  const Followed nothing = follow(passed.next);
  EXPECT_EQ(nothing.kind, Kind::kNothingYet);
  EXPECT_EQ(nothing.next, Position{10});
}

TEST_F(ClientTest, FollowPausesBeforeAnErrorAndATruncation) {
  passes_status_on_ = true;
  answer(1, as_a_short_log);
  answer(2, fails(ErrorKind::kNotReady));
  options_.pause = Duration::milliseconds(100);
  Client client(options_);
  for (const NodeId member : {NodeId{1}, NodeId{2}}) {
    const Instant start = monotonic_now();
    EXPECT_EQ(client.follow(member, Position{}, kPatience).has_value(), member == NodeId{1});
    EXPECT_GE(monotonic_now() - start, options_.pause / 2);
  }
}

TEST_F(ClientTest, AnUnknownOutcomeIsSentAgainUnderItsKey) {
  std::vector<IdempotencyKey> keys;
  const auto note = [&keys](const Request& r) {
    keys.push_back(std::get<AppendRequest>(r.body).key);
  };
  answer(1, [&](const Request& r) -> std::optional<Response> {
    note(r);
    return std::nullopt;
  });
  answer(2, [&](const Request& r) -> std::optional<Response> {
    note(r);
    return Response{r.id, Failed{.kind = ErrorKind::kUnknown, .text = "as told"}};
  });
  answer(3, [&](const Request& r) -> std::optional<Response> {
    note(r);
    return Response{r.id, Written{Position{42}}};
  });
  Client client(options_);
  EXPECT_EQ(client.append("x", kPatience, {7, 1}), Position{42});
  EXPECT_THAT(asked(), ElementsAre(1, 2, 3));
  EXPECT_THAT(keys, Each(IdempotencyKey{7, 1}));
}

TEST_F(ClientTest, WhatWasOnceUnknownStaysSoWhateverTheOthersRefuse) {
  answer(1, fails(ErrorKind::kUnknown));
  answer(2, fails(ErrorKind::kDeadline));
  answer(3, fails(ErrorKind::kNotVoting));
  Client client(options_);
  const auto told = client.append("x", Duration::milliseconds(300), {7, 1});
  ASSERT_FALSE(told.has_value());
  EXPECT_EQ(told.error().kind, ErrorKind::kUnknown);
}

TEST_F(ClientTest, AnAppendWithoutAKeyGetsOneAndIsRepeatedWithIt) {
  std::vector<IdempotencyKey> keys;
  for (const std::uint8_t id : {1, 2, 3}) {
    answer(id, [&](const Request& r) -> std::optional<Response> {
      keys.push_back(std::get<AppendRequest>(r.body).key);
      return keys.size() == 1 ? std::nullopt : std::optional(Response{r.id, Written{{42}}});
    });
  }
  Client client(options_);
  EXPECT_EQ(client.append("x", kPatience), Position{42});
  EXPECT_EQ(client.append("x", kPatience), Position{42});
  ASSERT_THAT(asked(), ElementsAre(1, 2, 2));
  const std::uint64_t drawn = keys[0].client;
  EXPECT_EQ(keys, (std::vector<IdempotencyKey>{{drawn, 1}, {drawn, 1}, {drawn, 2}}));
}

TEST_F(ClientTest, AnUnknownOutcomeNamesTheKeyForARepeat) {
  for (const std::uint8_t id : {1, 2, 3})
    answer(id, is_silent());
  Client client(options_);
  const auto told = client.append("x", Duration::seconds(1));
  ASSERT_FALSE(told.has_value());
  EXPECT_EQ(told.error().kind, ErrorKind::kUnknown) << told.error().text;
  EXPECT_EQ(told.error().key.sequence, 1u);
  EXPECT_EQ(client.append_again("x", kPatience, {}, {}).error().kind, ErrorKind::kBadRequest);
}

TEST_F(ClientTest, EachChildOfAForkHasKeysAndConnectionsOfItsOwn) {
  // A member that has seen a key before answers with the position 0.
  std::set<IdempotencyKey> keys;
  answer(1, [&](const Request& r) {
    const bool is_new = keys.insert(std::get<AppendRequest>(r.body).key).second;
    return Response{r.id, Written{{is_new ? keys.size() : 0}}};
  });
  Client client(options_);
  ASSERT_EQ(client.append("x", kPatience), Position{1});
  for (const std::uint64_t position : {2u, 3u})
    EXPECT_TRUE(
        holds_in_child([&] { return client.append("x", kPatience) == Position{position}; }));
  EXPECT_EQ(client.append("x", kPatience), Position{4});
  EXPECT_EQ(connections_made(), 3);
}

TEST_F(ClientTest, ASilentMemberIsPassedOverByWhatHasAKey) {
  answer(1, is_silent());
  options_.silence = kSilence;
  Client client(options_);
  EXPECT_EQ(client.append("x", kPatience, {7, 1}), Position{42});
  EXPECT_THAT(asked(), ElementsAre(1, 2));
  const auto told = Client(options_).append("x", Duration::milliseconds(100));
  ASSERT_FALSE(told.has_value());
  EXPECT_EQ(told.error().kind, ErrorKind::kUnknown);
  EXPECT_THAT(asked(), ElementsAre(1, 2, 1));
}

TEST_F(ClientTest, WhatPassesIsTriedAgainElsewhere) {
  for (const ErrorKind kind : {ErrorKind::kLostElection,
                               ErrorKind::kTooFewVoters,
                               ErrorKind::kNotVoting,
                               ErrorKind::kDeadline,
                               ErrorKind::kNotReady,
                               ErrorKind::kStopping}) {
    answer(1, fails(kind));
    Client client(options_);
    EXPECT_EQ(client.append("x", kPatience), Position{42}) << error_name(kind);
  }
}

TEST_F(ClientTest, AnOverloadedMemberIsAskedAgainAfterAPause) {
  std::atomic<int> refusals = 2;
  const auto refuse = fails(ErrorKind::kOverloaded);
  answer(1, [&](const Request& request) -> std::optional<Response> {
    if (refusals-- > 0) return refuse(request);
    return Response{request.id, Written{Position{42}}};
  });
  Client client(options_);
  EXPECT_EQ(client.append("x", kPatience), Position{42});
  EXPECT_THAT(asked(), ElementsAre(1, 1, 1));
}

TEST_F(ClientTest, WhatDoesNotPassIsTold) {
  for (const ErrorKind kind :
       {ErrorKind::kTooLarge, ErrorKind::kBadTruncate, ErrorKind::kBadRequest}) {
    answer(1, fails(kind));
    Client client(options_);
    const auto told = client.truncate(Position{1}, kPatience);
    ASSERT_FALSE(told.has_value());
    EXPECT_EQ(told.error().kind, kind);
    EXPECT_EQ(told.error().text, "as told");
  }
}

TEST_F(ClientTest, ADeadMemberIsPassedOver) {
  take_down(1);
  Client client(options_);
  EXPECT_EQ(client.append("x", kPatience), Position{42});
  EXPECT_THAT(asked(), ElementsAre(2));
}

TEST_F(ClientTest, WithAllMembersDeadNothingWasWritten) {
  for (const std::uint8_t id : {1, 2, 3})
    take_down(id);
  Client client(options_);
  const auto told = client.append("x", Duration::milliseconds(100));
  ASSERT_FALSE(told.has_value());
  EXPECT_EQ(told.error().kind, ErrorKind::kUnreachable);
  EXPECT_THAT(told.error().text, HasSubstr("127.0.0.1:"));
}

TEST_F(ClientTest, TheLastAttemptHidesNoReasonByItsDeadline) {
  verdict_ = Verdict::kCluster;
  // The kernel accepts connections for this listener, but its loop never runs, so none is answered.
  EventLoop idle;
  const auto mute = TcpListener::open(
      idle, {"127.0.0.1", 0}, {.frame_bytes_max = 1, .queue_bytes_max = 1}, nullptr);
  ASSERT_TRUE(mute.has_value());
  options_.members.resize(2);
  options_.members[1].address.port = (*mute)->port();
  Client client(options_);
  const auto told = client.append("x", Duration::seconds(1));
  ASSERT_FALSE(told.has_value());
  EXPECT_EQ(told.error().kind, ErrorKind::kRefused);
  EXPECT_THAT(told.error().text, HasSubstr("the cluster id differs"));
}

TEST_F(ClientTest, ARefusalSaysWhy) {
  verdict_ = Verdict::kCluster;
  Client client(options_);
  const auto told = client.status(NodeId{2}, kPatience);
  ASSERT_FALSE(told.has_value());
  EXPECT_EQ(told.error().kind, ErrorKind::kRefused);
  EXPECT_THAT(told.error().text, HasSubstr("the cluster id differs"));
}

TEST_F(ClientTest, AMemberBeforeThePreviousReleaseGetsNoRequest) {
  verdict_ = Verdict::kVersion;
  version_ = kClientVersionMin - 1;
  Client client(options_);
  const auto told = client.append("x", Duration::milliseconds(500));
  ASSERT_FALSE(told.has_value());
  EXPECT_EQ(told.error().kind, ErrorKind::kRefused);
  EXPECT_THAT(told.error().text, HasSubstr("before 0.4.0; upgrade the cluster"));
  EXPECT_TRUE(asked().empty());
}

TEST_F(ClientTest, AMemberOfThePreviousReleaseTakesAppends) {
  version_ = kClientVersionMin;
  EXPECT_EQ(Client(options_).append("x", kPatience), Position{42});
}

TEST_F(ClientTest, WhatTheMemberWouldNotReadIsNotSent) {
  Client client(options_);
  const auto told = client.append(std::string(20'000, 'x'), kPatience);
  ASSERT_FALSE(told.has_value());
  EXPECT_EQ(told.error().kind, ErrorKind::kTooLarge);
  EXPECT_TRUE(asked().empty());
}

TEST_F(ClientTest, AnAnswerToAnotherQuestionIsBroken) {
  passes_status_on_ = true;
  answer(2, [](const Request& r) { return Response{r.id, Written{Position{1}}}; });
  Client client(options_);
  const auto told = client.status(NodeId{2}, kPatience);
  ASSERT_FALSE(told.has_value());
  EXPECT_EQ(told.error().kind, ErrorKind::kBroken);
}

TEST_F(ClientTest, AHandOverGoesToWhoeverCoordinates) {
  answer(1, [](const Request& r) {
    return Response{r.id, Failed{ErrorKind::kNotCoordinator, "as told", {}, NodeId{3}}};
  });
  answer(3, [](const Request& r) {
    return Response{r.id, HandedOver{std::get<HandOverRequest>(r.body).to}};
  });
  Client client(options_);
  EXPECT_EQ(client.hand_over(NodeId{2}, kPatience), NodeId{2});
  EXPECT_THAT(asked(), ElementsAre(1, 3));
}

TEST_F(ClientTest, ReadsCatchUpsAndStatusGoToTheMemberNamed) {
  passes_status_on_ = true;
  answer(3, [](const Request& r) {
    Response response;
    response.id = r.id;
    if (std::holds_alternative<StatusRequest>(r.body)) {
      response.body = MemberStatus{.member = NodeId{3}};
    } else if (std::holds_alternative<CatchupRequest>(r.body)) {
      response.body = CaughtUp{Position{8}};
    } else {
      response.body = Entries{{}, Position{9}};
    }
    return response;
  });
  Client client(options_);
  EXPECT_EQ(client.status(NodeId{3}, kPatience)->member, NodeId{3});
  EXPECT_EQ(client.catchup(NodeId{3}, kPatience).value(), Position{8});
  EXPECT_EQ(client.read(NodeId{3}, {}, kPatience)->next, Position{9});
  EXPECT_EQ(asked().size(), 4u) << "the read makes the member catch up";
  EXPECT_EQ(client.read(NodeId{3}, {}, kPatience, Consistency::kStale)->next, Position{9});
  EXPECT_EQ(asked(), std::vector<int>(5, 3));
}

TEST_F(ClientTest, the_list_of_members_is_that_of_the_coordinator) {
  passes_status_on_ = true;
  const auto knows = [](std::uint64_t version) {
    return [version](const Request& r) {
      Response response;
      response.id = r.id;
      if (std::holds_alternative<StatusRequest>(r.body)) {
        response.body = MemberStatus{.member = NodeId{1}, .coordinator = NodeId{2}};
      } else {
        response.body =
            ListOfMembers{.version = version, .members = {{NodeId{1}}, {NodeId{2}}, {NodeId{3}}}};
      }
      return response;
    };
  };
  answer(1, knows(4));
  answer(2, knows(5));
  options_.silence = kSilence;
  Client client(options_);
  const auto version = [&]() -> std::uint64_t {
    const auto list = client.members(kPatience);
    if (!list) ADD_FAILURE() << list.error().text;
    return list ? list->version : 0;
  };
  EXPECT_EQ(version(), 5u);
  // Member 1 has version 4 of the member list, and reports that the coordinator is member
  // 2, which now has only version 3.  The client returns the newer list.
  answer(2, knows(3));
  EXPECT_EQ(version(), 4u);
  answer(2, is_silent());
  EXPECT_EQ(version(), 4u);
}

}  // namespace
}  // namespace holdfast::real
