#include "real/daemon/http_pages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace holdfast::real {
namespace {

using ::testing::HasSubstr;

class HttpPagesTest : public ::testing::Test {
 protected:
  HttpPagesTest() {
    config_.cluster_name = "orders";
    config_.members = {{NodeId{1}, {"a", 1}, {"a", 2}, Address{"a", 3}},
                       {NodeId{2}, {"b", 1}, {"b", 2}, {}}};
    config_.self = Config::Self{NodeId{1}, "/data"};
    status_.member = NodeId{1};
    status_.status = Status::kVoting;
    status_.coordinator = NodeId{2};
  }

  Config config_;
  MemberStatus status_;
  ListOfMembers members_{.members = {{{1}, "a:1", "a:2"}, {{2}, "b:1", "b:2"}}};
  Branch branch_{.votes = true};
  HttpPages pages_{config_,
                   {.status = [this] { return status_; },
                    .members = [this] { return members_; },
                    .branch = [this] { return branch_; },
                    .metrics = [] { return "m 1\n"; }}};
};

TEST_F(HttpPagesTest, HealthIsToAnswer) {
  EXPECT_EQ(pages_.answer("/healthz").status, 200u);
}

TEST_F(HttpPagesTest, OnlyPagesOfTheClusterMayReadTheMetrics) {
  members_.members[1].http_address = "0.0.0.0:80";
  Branch::Fed& listener = branch_.listeners.emplace_back();
  listener.http_address = "127.0.0.1:9";
  EXPECT_THAT(pages_.answer("/metrics").readers,
              ::testing::IsSupersetOf(
                  {"http://a:3", "http://b", "http://127.0.0.1:9", "http://localhost:9"}));
  EXPECT_THAT(pages_.answer("/status.json").readers, ::testing::IsEmpty());
  EXPECT_THAT(pages_.answer("/cluster.json").readers, ::testing::IsEmpty());
}

TEST_F(HttpPagesTest, ReadyIsToVoteAndToKnowWhoCoordinates) {
  EXPECT_EQ(pages_.answer("/readyz").status, 200u);
  status_.coordinator.reset();
  EXPECT_EQ(pages_.answer("/readyz").status, 503u);
  EXPECT_THAT(pages_.answer("/readyz").body, HasSubstr("no coordinator is known"));
  status_.status = Status::kRecovering;
  status_.waits_for = "two members";
  EXPECT_EQ(pages_.answer("/readyz").body, "RECOVERING: two members\n");
}

TEST_F(HttpPagesTest, ARepairDoesNotLookLikeAnEmptyDirectory) {
  status_.status = Status::kEmpty;
  status_.is_repairing = true;
  status_.repair_percent = 40U;
  status_.waits_for = "40 %";
  EXPECT_EQ(pages_.answer("/readyz").body, "REPAIRING: 40 %\n");
  const auto json = nlohmann::json::parse(pages_.answer("/status.json").body);
  EXPECT_EQ(json["status"], "REPAIRING");
  EXPECT_EQ(json["repair_percent"], 40);
}

TEST_F(HttpPagesTest, StatusIsForPrograms) {
  status_.end = Position{7};
  const HttpAnswer answer = pages_.answer("/status.json");
  EXPECT_EQ(answer.content_type, "application/json");
  const auto json = nlohmann::json::parse(answer.body);
  EXPECT_EQ(json["cluster"], "orders");
  EXPECT_EQ(json["member"], 1);
  EXPECT_EQ(json["status"], "VOTING");
  EXPECT_EQ(json["end"], 7);
  EXPECT_TRUE(json["learned"].is_null());
  EXPECT_EQ(json["coordinator"], 2);
  ASSERT_EQ(json["members"].size(), 2u);
  EXPECT_EQ(json["members"][0]["http_address"], "a:3");
  EXPECT_TRUE(json["members"][1]["http_address"].is_null());
}

TEST_F(HttpPagesTest, a_change_of_the_members_is_shown) {
  EXPECT_TRUE(nlohmann::json::parse(pages_.answer("/status.json").body)["change"].is_null());
  members_.goal = {{{1}, "a:1", "a:2"}, {{3}, "c:1", "c:2"}};
  members_.waits_for = "c:1 is learning the log";
  const auto change = nlohmann::json::parse(pages_.answer("/status.json").body)["change"];
  EXPECT_EQ(change["goal"].size(), 2u);
  EXPECT_EQ(change["waits_for"], "c:1 is learning the log");
}

TEST_F(HttpPagesTest, a_machine_without_a_vote_is_ready_once_it_learns_the_log) {
  status_.status = Status::kEmpty;
  branch_ = {.waits_for = "it coordinates"};
  EXPECT_EQ(pages_.answer("/readyz").status, 503u);
  branch_ = {.upstream = "b:1", .depth = 2, .age = Duration::milliseconds(40)};
  EXPECT_EQ(pages_.answer("/readyz").status, 200u);
  const auto json = nlohmann::json::parse(pages_.answer("/status.json").body);
  EXPECT_EQ(json["learns_from"]["upstream"], "b:1");
  EXPECT_EQ(json["learns_from"]["depth"], 2);
  EXPECT_EQ(json["learns_from"]["age_ms"], 40);
}

TEST_F(HttpPagesTest, those_that_learn_from_it_are_listed) {
  branch_.listeners = {{"d:1", "d:2", "d:3"}, {"e:1", "e:2", ""}};
  const auto json = nlohmann::json::parse(pages_.answer("/status.json").body);
  EXPECT_TRUE(json["learns_from"].is_null());
  ASSERT_EQ(json["listeners"].size(), 2u);
  EXPECT_EQ(json["listeners"][0]["http_address"], "d:3");
  EXPECT_TRUE(json["listeners"][1]["http_address"].is_null());
}

// This fixture adds HTTP pages that also show the other members' status, which each test supplies.
class AskingPagesTest : public HttpPagesTest {
 protected:
  // Asks for a page as HttpPort does.  Returns nullopt if the port would keep waiting.
  std::optional<HttpAnswer> get(std::string_view path, std::string_view query, Duration waited) {
    const HttpAnswer first = asking_.answer(path);
    return first.instead ? first.instead(query, waited) : first;
  }

  void others_answered(Duration ago) {
    Survey found;
    found.health_summary = {
        HealthSummary::Level::kAtRisk, "Appends work, just.", "Start member 2."};
    asked_ = AgedSurvey{found, ago};
  }

  int looks_ = 0;
  tl::expected<AgedSurvey, std::string> asked_ = tl::unexpected(std::string());
  HttpPages asking_{config_,
                    {.status = [this] { return status_; },
                     .members = [this] { return members_; },
                     .branch = [this] { return branch_; },
                     .metrics = [] { return ""; },
                     .survey =
                         [this] {
                           ++looks_;
                           return asked_;
                         }}};
};

TEST_F(AskingPagesTest, ProbesAskNobody) {
  EXPECT_EQ(get("/readyz", "", {})->body, "ready\n");
  EXPECT_EQ(get("/readyz", "unverbose", {})->body, "ready\n");
  EXPECT_EQ(get("/healthz", "verbose", {})->body, "ok\n");
  EXPECT_EQ(get("/metrics", "", {})->status, 200u);
  EXPECT_EQ(looks_, 0);
}

TEST_F(AskingPagesTest, VerboseReadinessBeginsWithTheAnswerAndKeepsTheStatus) {
  EXPECT_FALSE(get("/readyz", "verbose", {}));
  others_answered({});
  EXPECT_EQ(get("/readyz", "verbose", {})->body,
            "Appends work, just.\nStart member 2.\nThis machine is ready.\n");
  status_.coordinator.reset();
  const auto unready = get("/readyz", "a=b&verbose=1", {});
  EXPECT_EQ(unready->status, 503u);
  EXPECT_THAT(unready->body, HasSubstr("\nThis machine is not ready: no coordinator is known"));
}

TEST_F(AskingPagesTest, StatusWaitsBrieflyForTheOthersAndNeverGivesAnOldAnswer) {
  status_.connected = 1;
  others_answered(Duration::seconds(10));
  EXPECT_FALSE(get("/status.json", "", {}));
  auto json = nlohmann::json::parse(get("/status.json", "", Duration::milliseconds(250))->body);
  EXPECT_EQ(json["answer"], "Appends seem to work.");
  EXPECT_EQ(json["others_asked"], false);
  others_answered({});
  json = nlohmann::json::parse(get("/status.json", "", {})->body);
  EXPECT_EQ(json["answer"], "Appends work, just.");
  EXPECT_EQ(json["others_asked"], true);
}

TEST_F(HttpPagesTest, OtherPathsAreNamed) {
  EXPECT_EQ(pages_.answer("/metrics").body, "m 1\n");
  EXPECT_THAT(pages_.answer("/").body, HasSubstr("<!doctype html>"));
  EXPECT_EQ(pages_.answer("/else").status, 404u);
  EXPECT_THAT(pages_.answer("/else").body, HasSubstr("/readyz"));
}

}  // namespace
}  // namespace holdfast::real
