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

TEST(Dispatcher, the_upgrade_is_not_finished_while_a_member_runs_the_first_release) {
  test::Cluster cluster;
  ASSERT_TRUE(cluster.elect(1).ok());
  TestLoop loop;
  std::map<NodeId, std::uint16_t> versions{{NodeId{2}, kListsVersion}};
  Dispatcher dispatcher(
      cluster.node(1),
      loop,
      {.step = [](const auto& body) { body(); }, .connected = [&] { return versions; }},
      {});
  const auto refusal = [&] {
    std::optional<Failed> failed;
    dispatcher.handle(
        {.body = ChangeMembersRequest{.purpose = ChangeMembersRequest::Purpose::kFinishUpgrade}},
        [&](const Response& response) { failed = std::get<Failed>(response.body); });
    return failed && failed->kind == ErrorKind::kChangeRefused ? failed->text : "";
  };
  EXPECT_THAT(refusal(), testing::StartsWith("member 3 is not connected"));
  versions[NodeId{3}] = kListsVersion - 1;
  EXPECT_THAT(refusal(), testing::StartsWith("member 3 runs an older release"));
  EXPECT_EQ(dispatcher.requests(), 0u);
  versions[NodeId{3}] = kListsVersion;
  EXPECT_EQ(refusal(), "");
  EXPECT_EQ(dispatcher.requests(), 1u);
}

}  // namespace
}  // namespace holdfast::protocol_server
