#include "protocol/client/survey.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <gmock/gmock.h>

#include "protocol/client/causes.h"
#include "protocol/client/codec.h"
#include "protocol/client/readers.h"
#include "protocol/client/seed_search.h"
#include "protocol/client/tail.h"

namespace holdfast::protocol_client {
namespace {

// Three members in virtual time, of which member 1 coordinates.  A test changes their answers.
class SurveyTest : public ::testing::Test {
 protected:
  using Body = decltype(Response::body);
  using Level = HealthSummary::Level;

  ClusterClient connect() {
    ClientOptions options;
    for (std::uint8_t id = 1; id <= 3; ++id)
      options.members.push_back({NodeId{id}, {"db", id}});
    return {options, std::make_unique<FakeDialer>(*this)};
  }

  HealthSummary summary() {
    ClusterClient client = connect();
    return survey_with_holds(client, Duration::seconds(1)).health_summary;
  }

  Duration elapsed_;
  // The connections that are open now, and the most that were open during an attempt to connect.
  mutable int open_ = 0;
  int held_max_ = 0;
  // The member whose client port is closed.
  std::optional<NodeId> closed_;
  // If true, each member has the same listener, which is too stale to be read.
  bool has_listener_ = false;
  // Member 1 has this many further listeners.
  int listeners_ = 0;
  Duration connect_time_;
  // If true, the members' addresses belong to another cluster.
  bool is_replaced_ = false;
  std::function<Body(MemberStatus)> status_ = [](MemberStatus status) { return status; };
  std::function<Body(Duration patience)> holds_ = [](Duration) { return RetentionReport{}; };

 private:
  Body answer(NodeId id, const Request& request) const {
    if (std::holds_alternative<MembersRequest>(request.body)) return ListOfMembers{};
    if (std::holds_alternative<RetentionRequest>(request.body)) return holds_(request.patience);
    if (std::holds_alternative<ReadRequest>(request.body))
      return Failed{.kind = ErrorKind::kNotReady, .text = "too stale"};
    if (std::holds_alternative<ListenersRequest>(request.body)) {
      Branch branch{.member = id};
      if (has_listener_ && id != NodeId{}) branch.listeners.emplace_back().client_address = "db:9";
      for (int i = 0; id == NodeId{1} && i < listeners_; ++i) {
        Branch::Fed& fed = branch.listeners.emplace_back();
        fed.address = fed.client_address = "db:" + std::to_string(1000 + i);
      }
      return branch;
    }
    return status_({.member = id,
                    .status = Status::kVoting,
                    .role = id == NodeId{1} ? MemberRole::kCoordinator : MemberRole::kFollower,
                    .coordinator = NodeId{1},
                    .connected = 2,
                    .disk = DiskStatus{},
                    .age = Duration::milliseconds(30)});
  }

  class FakeChannel final : public Channel {
   public:
    FakeChannel(const SurveyTest& test, NodeId id) : test_(test), id_(id) { ++test_.open_; }

    ~FakeChannel() override { --test_.open_; }

    std::uint16_t version() const override { return kClientVersion; }

    std::size_t frame_bytes_max() const override { return 1 << 20; }

    bool is_readable() const override { return false; }

    Error send_frame(std::string_view body, Instant) const override {
      request_ = *decode_request(body);
      return "";
    }

    Error receive_frame(Frame& frame, Instant) override {
      frame = std::make_shared<const std::string>(
          encode(Response{request_.id, test_.answer(id_, request_)}));
      return "";
    }

   private:
    const SurveyTest& test_;
    const NodeId id_;
    mutable Request request_;
  };

  class FakeDialer final : public Dialer, private Random {
   public:
    explicit FakeDialer(SurveyTest& test) : test_(test) {}

    Instant now() const override { return Instant() + test_.elapsed_; }

    void sleep_until(Instant then) override { test_.elapsed_ = then - Instant(); }

    Random& random() override { return *this; }

    ClientResult<std::unique_ptr<Channel>> open(const Address&,
                                                const Hello& hello,
                                                Instant deadline) override {
      const Instant connected = now() + test_.connect_time_;
      sleep_until(std::clamp(deadline, now(), connected));
      if (now() < connected) return tl::unexpected(Failed{.kind = ErrorKind::kUnreachable});
      test_.held_max_ = std::max(test_.held_max_, test_.open_);
      if (hello.receiver == test_.closed_)
        return tl::unexpected(Failed{.kind = ErrorKind::kUnreachable, .text = "refused"});
      if (test_.is_replaced_ && hello.receiver != NodeId{}) {
        return tl::unexpected(Failed{.kind = ErrorKind::kRefused,
                                     .text = "any words",
                                     .cause = cause_of(Verdict::kCluster)});
      }
      return std::make_unique<FakeChannel>(test_, hello.receiver);
    }

   private:
    std::uint64_t draw(RandomStream) override { return 0; }

    SurveyTest& test_;
  };
};

TEST_F(SurveyTest, AHealthyClusterCostsNoPause) {
  EXPECT_EQ(summary().level, Level::kWell);
  EXPECT_EQ(elapsed_, Duration());
}

TEST_F(SurveyTest, OnlyTheLongerSurveyFindsManyOrDistantListeners) {
  for (const auto& [count, connect_ms] : {std::pair(150, 0), std::pair(5, 800)}) {
    listeners_ = count;
    connect_time_ = Duration::milliseconds(connect_ms);
    ClusterClient hurried = connect();
    EXPECT_TRUE(survey(hurried, Duration::seconds(3)).has_more_listeners);
    ClusterClient client = connect();
    EXPECT_EQ(std::ssize(survey_with_all_listeners(client, Duration::seconds(3)).listeners), count);
  }
}

TEST_F(SurveyTest, TheSecondSearchReachesOneOfManyDistantSeeds) {
  connect_time_ = Duration::milliseconds(800);
  ClusterClient client = connect();
  ClientOptions options = client.options();
  options.seeds = {{"db", 1}, {"db", 2}, {"db", 3}};
  Dialer& dialer = client.dialer();
  SeedSearch search;
  EXPECT_FALSE(search.run(dialer, options, dialer.now() + options.connect_deadline));
  EXPECT_TRUE(search.run(dialer, options, dialer.now() + options.connect_deadline));
}

TEST_F(SurveyTest, AReaderThatSearchesHoldsNoPlaceAtOtherMembers) {
  status_ = [](MemberStatus status) {
    status.status = Status::kEmpty;
    return status;
  };
  ClusterClient client = connect();
  EXPECT_FALSE(TailSource(client, std::nullopt, Duration::seconds(1)).choose());
  EXPECT_EQ(open_, 0);
  EXPECT_FALSE(choose_reader(client, Duration::seconds(1)));
  EXPECT_EQ(held_max_, 0);
}

TEST_F(SurveyTest, AReaderAtALeftoverListenerLearnsThatTheClusterWasReplaced) {
  has_listener_ = true;
  ClusterClient client = connect();
  TailSource source(client, std::nullopt, Duration::seconds(1));
  ASSERT_EQ(source.choose().value_or(Address{}).text(), "db:9");
  is_replaced_ = true;
  status_ = [](MemberStatus status) {
    status.out_of_touch = true;
    return status;
  };
  const auto page = source.read(Position{});
  ASSERT_FALSE(page);
  EXPECT_TRUE(is_other_cluster(page.error())) << page.error().text;
}

TEST_F(SurveyTest, ACoordinatorThatOnlyTheMembersHearStopsAppends) {
  closed_ = NodeId{1};
  EXPECT_EQ(summary().level, Level::kStopped);
  EXPECT_THAT(summary().answer, ::testing::HasSubstr("member 1 coordinates, but its client"));
}

TEST_F(SurveyTest, ACoordinatorThatHasJustFailedMeansAShortElection) {
  closed_ = NodeId{1};
  status_ = [this](MemberStatus status) {
    status.age = elapsed_;
    return status;
  };
  EXPECT_EQ(summary().level, Level::kAtRisk);
  EXPECT_LE(elapsed_, Duration::seconds(1));
}

TEST_F(SurveyTest, AnOverloadedCoordinatorRefusesAppendsUnlessThatPasses) {
  Duration until = Duration::milliseconds(50);
  status_ = [&](MemberStatus status) -> Body {
    if (status.member != NodeId{1} || elapsed_ >= until) return status;
    return Failed{.kind = ErrorKind::kOverloaded, .text = "too many"};
  };
  EXPECT_EQ(summary().level, Level::kWell);
  until = Duration::seconds(60);
  EXPECT_EQ(summary().level, Level::kRefused);
  EXPECT_THAT(summary().answer, ::testing::HasSubstr("too many requests"));
}

TEST_F(SurveyTest, TwoCoordinatorsAreUnsafeUnlessOneStepsDown) {
  Duration until = Duration::milliseconds(200);
  status_ = [&](MemberStatus status) {
    if (status.member == NodeId{2} && elapsed_ < until) status.role = MemberRole::kCoordinator;
    return status;
  };
  EXPECT_EQ(summary().level, Level::kWell);
  until = Duration::seconds(60);
  EXPECT_EQ(summary().level, Level::kRefused);
}

TEST_F(SurveyTest, WritesThatAreOnlySlowStopNothing) {
  Duration needed = Duration::seconds(2);
  holds_ = [&](Duration patience) -> Body {
    if (patience >= needed) return RetentionReport{};
    return Failed{.kind = ErrorKind::kDeadline, .text = "late"};
  };
  EXPECT_EQ(summary().level, Level::kWell);
  needed = Duration::seconds(60);
  EXPECT_EQ(summary().level, Level::kStopped);
}

TEST_F(SurveyTest, AClientWithoutTheRoleReadSeesAHealthyCluster) {
  holds_ = [](Duration) {
    return Failed{.kind = ErrorKind::kNotAllowed, .text = "lacks the role"};
  };
  EXPECT_EQ(summary().level, Level::kWell);
}

}  // namespace
}  // namespace holdfast::protocol_client
