// Tests membership changes on the toy cluster.  scenarios/catalog/member_scenarios.h tests them
// with faults.

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast::test {
namespace {

using ::testing::ElementsAre;

ClusterOptions with_newcomers(std::uint8_t members, std::uint8_t newcomers) {
  ClusterOptions options;
  options.members = members;
  options.newcomers = newcomers;
  return options;
}

class Members : public ::testing::Test {
 protected:
  static std::vector<ListedMember> goal(Cluster& cluster, std::vector<std::uint8_t> ids) {
    const MemberList now = cluster.node(1).members().describe();
    std::vector<ListedMember> goal;
    for (const std::uint8_t id : ids) {
      const ListedMember* const present = now.find({id});
      goal.push_back(
          present != nullptr
              ? *present
              : ListedMember{
                    .id = {id}, .first_life = {}, .directory = {}, .address = std::to_string(id)});
    }
    return goal;
  }

  static ChangeResult change(Cluster& cluster, std::uint8_t by, std::vector<std::uint8_t> ids) {
    return cluster.wait(cluster.spawn(by, [wanted = goal(cluster, std::move(ids))](Node& node) {
      return node.change_members(wanted, std::nullopt, Duration::seconds(5));
    }));
  }

  static std::vector<int> ids(Cluster& cluster, std::uint8_t of) {
    std::vector<int> ids;
    for (const NodeId id : cluster.node(of).members().now().members)
      ids.push_back(id.value);
    return ids;
  }
};

TEST_F(Members, grow_from_one_to_three) {
  Cluster cluster(with_newcomers(1, 2));
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "before").ok());
  const ChangeResult result = change(cluster, 1, {1, 2, 3});
  ASSERT_TRUE(result.ok()) << failure_text(result.failure) << result.why;
  EXPECT_TRUE(cluster.append(1, "after").ok()) << "the coordinator goes on";
  cluster.run_for(Duration::seconds(2));
  EXPECT_THAT(ids(cluster, 3), ElementsAre(1, 2, 3));
  EXPECT_EQ(cluster.image(3).metadata().status, Status::kVoting);

  // The two members that joined have the whole log even when member 1, the original one, is down.
  cluster.crash(1);
  ASSERT_TRUE(cluster.elect(2).ok());
  const auto end = cluster.catchup(2);
  ASSERT_TRUE(end && *end);
  EXPECT_THAT(cluster.texts(2, 0, (*end)->value), ElementsAre("before", "after"));
  EXPECT_THAT(cluster.trace.disagreements, ElementsAre());
}

TEST_F(Members, a_goal_names_no_machine_twice) {
  Cluster cluster(with_newcomers(1, 2));
  ASSERT_TRUE(cluster.elect(1).ok());
  const ChangeResult result = change(cluster, 1, {1, 2, 2});
  EXPECT_EQ(result.failure, Failure::kBadMembers);
  EXPECT_EQ(result.why, "member 2 is named twice");
}

WriteResult append_at(Cluster& cluster, std::uint8_t by, std::uint64_t time_ms) {
  return cluster.wait(cluster.spawn(by, [time_ms](Node& node) {
    return node.log().current_writer().append_at(time_ms,
                                                 std::make_shared<const std::string>("12345"));
  }));
}

TEST_F(Members, the_stamps_of_entries_never_fall) {
  Cluster cluster(with_newcomers(3, 1));
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(append_at(cluster, 1, 100).ok());
  ASSERT_TRUE(change(cluster, 1, {1, 2, 3, 4}).ok());
  ASSERT_TRUE(append_at(cluster, 1, 200).ok());
  // Member 2 restarts and writes with a clock that is behind.  Member 3 then writes without a
  // clock.
  cluster.run_for(Duration::seconds(2));
  cluster.restart(2);
  ASSERT_TRUE(cluster.elect(2).ok());
  ASSERT_TRUE(append_at(cluster, 2, 150).ok());
  ASSERT_TRUE(cluster.elect(3).ok());
  ASSERT_TRUE(append_at(cluster, 3, 0).ok());
  const WriteResult last = append_at(cluster, 3, 300);
  cluster.run_for(Duration::seconds(2));
  const auto entries = cluster.read(4, 0, last.position.value);
  std::vector<Stamp> stamps;
  for (const Entry& entry : entries.value())
    stamps.push_back(entry.stamp);
  EXPECT_THAT(
      stamps,
      ElementsAre(Stamp{100, 5}, Stamp{200, 10}, Stamp{200, 15}, Stamp{200, 20}, Stamp{300, 25}));
}

TEST_F(Members, retention_survives_changes_truncations_and_restarts) {
  Cluster cluster(with_newcomers(1, 2));
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(change(cluster, 1, {1, 2}).ok());
  const std::uint64_t version = cluster.node(1).members().version();
  const Retention kept{.age_ms = 7, .holds = {{"reader", {3}}}};
  const auto setting = cluster.spawn(1, [&](Node& node) {
    const auto edit = [&](Retention& retention) {
      retention = kept;
      return "";
    };
    return node.change_retention(edit, Instant::never());
  });
  // The members are changed while the change of the retention settings, started above, is running.
  ASSERT_TRUE(change(cluster, 1, {1, 2, 3}).ok());
  ASSERT_TRUE(cluster.wait(setting).ok());
  ASSERT_TRUE(cluster.truncate(1, cluster.append(1, "last").position).ok());
  cluster.run_for(Duration::seconds(2));
  cluster.restart(3);
  const MemberList list = cluster.node(3).members().describe();
  EXPECT_EQ(list.retention, kept);
  EXPECT_GT(list.members_version(), version);
  EXPECT_EQ(list.members_version(), list.version - 1);
}

// The list says who may read the entries, and a truncation has removed it from the log.
TEST_F(Members, take_no_entry_before_the_list_that_came_before_it) {
  Cluster cluster(with_newcomers(3, 1));
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(change(cluster, 1, {1, 2, 3, 4}).ok());
  cluster.run_for(Duration::seconds(2));
  cluster.rule = Cluster::isolate(3);
  ASSERT_TRUE(cluster
                  .wait(cluster.spawn(1,
                                      [](Node& node) {
                                        const auto edit = [](MemberList& list) {
                                          list.access.roles["read"] = {"audit"};
                                          return "";
                                        };
                                        return node.change_settings(edit, Instant::never());
                                      }))
                  .ok());
  const Position secret = cluster.append(1, "secret").position;
  ASSERT_TRUE(cluster.truncate(1, secret).ok());
  cluster.rule = drop([](const SentMessage& m) { return m.envelope.list != nullptr; });
  ASSERT_TRUE(cluster.append(1, "later").ok());
  cluster.run_for(Duration::seconds(2));
  EXPECT_FALSE(cluster.read(3, secret.value, secret.value).has_value());
  cluster.rule = {};
  ASSERT_TRUE(cluster.append(1, "last").ok());
  cluster.run_for(Duration::seconds(10));
  EXPECT_THAT(cluster.texts(3, secret.value, secret.value), ElementsAre("secret"));
  EXPECT_FALSE(cluster.node(3).members().list()->access.roles.empty());
}

// A node must report a new member to its application before it sends that member a message, so that
// the application has begun to connect to it.
TEST_F(Members, are_reported_before_they_are_written_to) {
  Cluster cluster(with_newcomers(1, 2));
  std::vector<NodeId> reported;
  cluster.member(1).members = [&] { reported = cluster.node(1).members().now().members; };
  cluster.restart(1);
  std::size_t sent = 0;
  cluster.rule = [&](const SentMessage& mail) {
    if (mail.from == NodeId{1}) {
      ++sent;
      EXPECT_THAT(reported, ::testing::Contains(mail.to));
    }
    return Fate::kDeliver;
  };
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(change(cluster, 1, {1, 2, 3}).ok());
  EXPECT_GT(sent, 0u);
}

TEST_F(Members, a_dead_member_is_replaced) {
  Cluster cluster(with_newcomers(3, 1));
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "a").ok());
  cluster.crash(3);
  const ChangeResult result = change(cluster, 1, {1, 2, 4});
  ASSERT_TRUE(result.ok()) << failure_text(result.failure) << result.why;
  EXPECT_THAT(ids(cluster, 1), ElementsAre(1, 2, 4));
  // The dead member 3 no longer counts, so members 1 and 4 are a quorum when member 2 crashes too.
  cluster.run_for(Duration::seconds(1));
  cluster.crash(2);
  EXPECT_TRUE(cluster.append(1, "b").ok());

  // Member 3 finds out that it was removed, and does not depose the coordinator.
  cluster.boot(3);
  cluster.run_for(Duration::seconds(2));
  EXPECT_FALSE(cluster.elect(3).ok());
  EXPECT_TRUE(cluster.node(1).coordinating());
  EXPECT_NE(cluster.image(3).metadata().status, Status::kVoting);
}

TEST_F(Members, once_a_change_is_done_the_others_survive_without_who_left) {
  Cluster cluster(with_newcomers(4, 0));
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(change(cluster, 1, {1, 2, 3}).ok());
  cluster.crash(4);
  cluster.crash(1);
  EXPECT_TRUE(cluster.run_until([&] { return cluster.elect(2).ok(); }));
}

TEST_F(Members, the_former_holder_of_an_id_never_votes_again) {
  Cluster cluster(with_newcomers(3, 0));
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.crash(3);
  Cluster::Member& third = cluster.member(3);
  const ToyImage former = third.image;
  ASSERT_TRUE(change(cluster, 1, {1, 2}).ok());
  third.image = {};
  third.options.newcomer = true;
  cluster.boot(3);
  const ChangeResult joined = change(cluster, 1, {1, 2, 3});
  ASSERT_TRUE(joined.ok()) << joined.why;
  cluster.run_for(Duration::seconds(1));
  EXPECT_EQ(cluster.image(3).metadata().status, Status::kVoting);

  cluster.crash(3);
  third.image = former;
  third.options.newcomer = false;
  cluster.boot(3);
  cluster.run_for(Duration::seconds(1));
  EXPECT_NE(cluster.image(3).metadata().status, Status::kVoting);
}

TEST_F(Members, the_coordinator_can_leave) {
  Cluster cluster(with_newcomers(3, 0));
  ASSERT_TRUE(cluster.elect(1).ok());
  change(cluster, 1, {2, 3});
  cluster.run_for(Duration::seconds(1));
  EXPECT_FALSE(cluster.node(1).coordinating());
  ASSERT_TRUE(cluster.elect(2).ok());
  EXPECT_THAT(ids(cluster, 2), ElementsAre(2, 3));
  EXPECT_FALSE(cluster.elect(1).ok());
}

TEST_F(Members, nothing_is_written_while_a_newcomer_is_down) {
  Cluster cluster(with_newcomers(3, 1));
  ASSERT_TRUE(cluster.elect(1).ok());
  const auto wanted = goal(cluster, {1, 2, 3, 4});
  cluster.crash(4);
  const ChangeResult result = cluster.wait(cluster.spawn(1, [wanted](Node& node) {
    return node.change_members(wanted, std::nullopt, Duration::seconds(5));
  }));
  EXPECT_EQ(result.failure, Failure::kDeadline);
  EXPECT_EQ(result.why, "4 does not answer");
  EXPECT_EQ(cluster.node(1).members().version(), 1u);
  EXPECT_TRUE(cluster.append(1, "a").ok());
}

TEST_F(Members, a_successor_goes_on_with_the_goal) {
  Cluster cluster(with_newcomers(3, 2));
  ASSERT_TRUE(cluster.elect(1).ok());
  const auto later = cluster.spawn(1, [wanted = goal(cluster, {2, 3, 4, 5})](Node& node) {
    return node.change_members(wanted, std::nullopt, Duration::seconds(5));
  });
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(2).members().version() > 1; }));
  cluster.crash(1);
  ASSERT_TRUE(cluster.elect(2).ok());
  const auto done = [&] { return cluster.node(2).members().describe().goal.empty(); };
  ASSERT_TRUE(cluster.run_until(done)) << cluster.node(2).change_waits_for();
  EXPECT_THAT(ids(cluster, 2), ElementsAre(2, 3, 4, 5));
}

TEST_F(Members, a_change_that_is_cancelled_is_no_success) {
  Cluster cluster(with_newcomers(3, 2));
  ASSERT_TRUE(cluster.elect(1).ok());
  const auto adding = cluster.spawn(1, [wanted = goal(cluster, {1, 2, 3, 4, 5})](Node& node) {
    return node.change_members(wanted, std::nullopt, Duration::seconds(60));
  });
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(1).members().version() > 1; }));
  cluster.crash(5);
  cluster.run_for(Duration::seconds(2));
  const ChangeResult cancelled = cluster.wait(cluster.spawn(1, [](Node& node) {
    return node.change_members(
        node.members().describe().members, std::nullopt, Duration::seconds(5), OpenGoal::kReplaced);
  }));
  EXPECT_TRUE(cancelled.ok()) << cancelled.why;
  EXPECT_THAT(ids(cluster, 1), ElementsAre(1, 2, 3, 4));
  EXPECT_EQ(cluster.wait(adding).failure, Failure::kNewMembers);
}

}  // namespace
}  // namespace holdfast::test
