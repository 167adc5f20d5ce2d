// Tests what members do with the directories of an older log (docs/internals/protocol.md, 13).

#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast::test {
namespace {

// The parameter is the format of the first list, or 0 for a log without a list.
class Migration : public ::testing::TestWithParam<std::uint32_t> {
 protected:
  static void make_old(Metadata& metadata) {
    metadata.founding = {};
    if (GetParam() != 0) return with_format(GetParam())(metadata);
    metadata.list = {};
  }

  bool is_migrated(std::uint8_t id) { return cluster.node(id).members().has_current_list(); }

  Later<ChangeResult> set_format(std::uint32_t format) {
    return cluster.spawn(1, [format](Node& node) {
      const auto raise = [format](MemberList& list) {
        list.format = format;
        return std::string();
      };
      return node.change_settings(raise, node.scheduler().now() + Duration::seconds(30));
    });
  }

  Cluster cluster{{.edit_directory = make_old}};
};

TEST_P(Migration, a_start_raises_the_format_of_the_directory_and_leaves_its_list) {
  cluster.restart(2);
  const Metadata& metadata = cluster.image(2).metadata();
  EXPECT_EQ(metadata.confirmed_format, kFormat4);
  EXPECT_EQ(metadata.list ? metadata.list->format : 0, GetParam());
}

TEST_P(Migration, a_quorum_migrates_the_list_and_the_third_member_learns_it) {
  cluster.crash(3);
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "meanwhile").ok());
  ASSERT_TRUE(cluster.run_until([&] { return is_migrated(1) && is_migrated(2); }));
  const MemberList list = cluster.node(1).members().describe();
  EXPECT_EQ(list.format, kFormat4) << "the way back stays open";
  EXPECT_EQ(list.members.size(), 3u);
  EXPECT_EQ(list.members_version(), 1u);
  cluster.boot(3);
  ASSERT_TRUE(cluster.append(1, "later").ok());
  ASSERT_TRUE(cluster.run_until([&] { return is_migrated(3); }));
  EXPECT_EQ(cluster.node(3).members().describe(), list);
}

TEST_P(Migration, a_finish_waits_for_it_and_needs_every_member) {
  cluster.crash(3);
  ASSERT_TRUE(cluster.elect(1).ok());
  EXPECT_EQ(cluster.wait(set_format(kNewestFormat)).failure, Failure::kDeadline);
  EXPECT_EQ(cluster.node(1).members().describe().format, kFormat4);
  cluster.boot(3);
  ASSERT_TRUE(cluster.append(1, "later").ok());
  cluster.run_for(Duration::seconds(3));
  EXPECT_TRUE(cluster.wait(set_format(kNewestFormat)).ok());
  EXPECT_EQ(cluster.node(1).members().describe().format, kNewestFormat);
}

INSTANTIATE_TEST_SUITE_P(Formats, Migration, ::testing::Values(0u, 2u, 3u));

}  // namespace
}  // namespace holdfast::test
