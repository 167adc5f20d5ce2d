#include "protocol/server/dispatcher.h"

#include <map>
#include <optional>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/link/hello.h"
#include "protocol/server/tests/test_loop.h"
#include "protocol/tests/test_cluster.h"

namespace holdfast::protocol_server {
namespace {

TEST(Dispatcher, the_upgrade_is_not_finished_while_a_member_runs_the_previous_release) {
  test::Cluster cluster({.edit_directory = test::with_format(kFormat4)});
  ASSERT_TRUE(cluster.elect(1).ok());
  TestLoop loop;
  std::map<NodeId, std::uint16_t> versions{{NodeId{2}, kWireVersion}};
  Dispatcher dispatcher(
      cluster.node(1),
      loop,
      {.step = [](const auto& body) { body(); }, .connected = [&] { return versions; }},
      {});
  const auto refusal = [&] {
    std::optional<Failed> failed;
    dispatcher.handle(
        {.body = ChangeMembersRequest{.purpose = ChangeMembersRequest::Purpose::kFinishUpgrade,
                                      .format = kNewestFormat}},
        [&](const Response& response) { failed = std::get<Failed>(response.body); });
    return failed && failed->kind == ErrorKind::kChangeRefused ? failed->text : "";
  };
  EXPECT_THAT(refusal(), testing::StartsWith("member 3 is not connected"));
  versions[NodeId{3}] = kWireVersionMin;
  EXPECT_THAT(refusal(), testing::StartsWith("member 3 runs release 0.4.0"));
  EXPECT_EQ(dispatcher.requests(), 0u);
  versions[NodeId{3}] = kWireVersion;
  EXPECT_EQ(refusal(), "");
  EXPECT_EQ(dispatcher.requests(), 1u);
}

TEST(Dispatcher, a_watch_is_told_that_a_restore_has_lost_its_answer) {
  const Interval gap{{10}, {99}};
  test::Cluster cluster({.edit_directory = [&](Metadata& metadata) {
    MemberList list = *metadata.list;
    list.gaps.add(gap);
    metadata.list = MemberListPtr(std::move(list));
  }});
  ASSERT_TRUE(cluster.elect(1).ok());
  TestLoop loop;
  Dispatcher dispatcher(cluster.node(1),
                        loop,
                        {.step = [](const auto& body) { body(); },
                         .connected = [] { return std::map<NodeId, std::uint16_t>(); }},
                        {});
  std::optional<Failed> failed;
  dispatcher.handle({.body = WatchRequest{.question = "q", .position = gap.first}},
                    [&](const Response& response) { failed = std::get<Failed>(response.body); });
  ASSERT_TRUE(failed.has_value());
  EXPECT_EQ(failed->kind, ErrorKind::kTruncated);
  EXPECT_EQ(failed->gap, gap);
}

}  // namespace
}  // namespace holdfast::protocol_server
