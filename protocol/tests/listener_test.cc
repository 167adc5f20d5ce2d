// Tests listeners and newcomers, the machines without a vote, on the toy cluster.

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast::test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr std::uint8_t kNewcomer = 4;

ClusterOptions with_a_newcomer(std::uint8_t members = 3) {
  ClusterOptions options;
  options.members = members;
  options.newcomers = 1;
  return options;
}

std::vector<std::string> learned_by(Cluster& cluster, std::uint8_t id) {
  const auto last = cluster.node(id).log().reader().learned();
  return last ? cluster.texts(id, 0, last->value) : std::vector<std::string>();
}

ChangeResult add(Cluster& cluster, const ListedMember& newcomer) {
  return cluster.wait(cluster.spawn(1, [newcomer](Node& node) {
    std::vector<ListedMember> goal = node.members().describe().members;
    goal.push_back(newcomer);
    return node.change_members(goal, std::nullopt, Duration::seconds(5));
  }));
}

ListedMember at(std::string address) {
  return {.id = {}, .first_life = {}, .directory = {}, .address = std::move(address)};
}

TEST(Listener, keeps_up_with_the_log_without_a_vote) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  for (const char* const entry : {"a", "b", "c"})
    ASSERT_TRUE(cluster.append(1, entry).ok());
  ASSERT_TRUE(cluster.run_until([&] { return learned_by(cluster, kNewcomer).size() == 3; },
                                Duration::seconds(10)));
  EXPECT_THAT(learned_by(cluster, kNewcomer), ElementsAre("a", "b", "c"));
  EXPECT_EQ(cluster.image(kNewcomer).metadata().status, Status::kEmpty);
  EXPECT_EQ(cluster.node(1).listeners(), 0u) << "followers feed it, not the coordinator";
  EXPECT_EQ(cluster.node(2).listeners() + cluster.node(3).listeners(), 1u);

  ASSERT_TRUE(cluster.truncate(1, Position{3}).ok());
  ASSERT_TRUE(cluster.run_until([&] {
    return cluster.image(kNewcomer).begin().position == Position{3};
  })) << "a truncated prefix is skipped";
}

// The members have initialised a new log under the same cluster id.  The listener, a machine that
// copies the log without voting, still has the old log.
class LeftoverListener : public ::testing::TestWithParam<int> {
 protected:
  static ClusterOptions options() {
    ClusterOptions options = with_a_newcomer();
    options.change = [](NodeOptions& o) { o.comparisons = Comparisons::kOn; };
    return options;
  }

  void SetUp() override {
    for (const std::uint8_t id : {2, 3, 1}) {
      ASSERT_TRUE(cluster_.elect(id).ok());
      ASSERT_TRUE(cluster_.append(id, "old").ok());
    }
    ASSERT_TRUE(cluster_.run_until([&] { return learned_by(cluster_, kNewcomer).size() == 3; }));
  }

  void found_again() {
    for (const std::uint8_t id : {1, 2, 3})
      cluster_.crash(id);
    cluster_.run_for(Duration::seconds(1));
    for (const std::uint8_t id : {1, 2, 3}) {
      Cluster::Member& member = cluster_.member(id);
      member.image = ToyImage();
      ToyStore(member.image).seed(initial_batch(member.options, Position{}));
      cluster_.boot(id);
    }
    cluster_.run_for(Duration::seconds(10));
  }

  void append_to_new_log() {
    ASSERT_TRUE(cluster_.elect(1).ok());
    for (int i = 0; i < GetParam(); ++i)
      ASSERT_TRUE(cluster_.append(1, "new").ok());
  }

  Cluster cluster_{options()};
};

TEST_P(LeftoverListener, does_not_change_the_new_log) {
  found_again();
  for (const std::uint8_t id : {1, 2, 3})
    EXPECT_EQ(cluster_.image(id).first_missing(Position{}), Position{});
  append_to_new_log();
  cluster_.crash(1);
  ASSERT_TRUE(cluster_.elect(2).ok());
  EXPECT_THAT(learned_by(cluster_, 2), ::testing::SizeIs(GetParam()));
}

TEST_P(LeftoverListener, stops) {
  found_again();
  append_to_new_log();
  const auto& stopped = cluster_.member(kNewcomer).stopped;
  ASSERT_TRUE(cluster_.run_until([&] { return stopped.has_value(); }, Duration::seconds(10)));
  EXPECT_EQ(stopped->kind, StoreError::Kind::kConflict);
}

TEST_P(LeftoverListener, with_no_position_in_common_has_no_upstream_and_cannot_join) {
  for (int i = 0; i < 20; ++i)
    ASSERT_TRUE(cluster_.append(1, "old").ok());
  ASSERT_TRUE(cluster_.truncate(1, Position{20}).ok());
  cluster_.run_for(Duration::seconds(2));
  found_again();
  append_to_new_log();
  cluster_.run_for(Duration::seconds(5));
  EXPECT_EQ(cluster_.node(kNewcomer).listener().upstream(), std::nullopt);
  EXPECT_THAT(add(cluster_, at("4")).why, HasSubstr("another log"));
  EXPECT_EQ(cluster_.node(1).members().count(), 3u);
}

// The new log is shorter than the old one, equally long, or longer.
INSTANTIATE_TEST_SUITE_P(Entries, LeftoverListener, ::testing::Values(1, 3, 8));

TEST(Listener, has_on_its_disk_what_it_learned) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "a").ok());
  ASSERT_TRUE(cluster.run_until([&] { return learned_by(cluster, kNewcomer).size() == 1; }));
  cluster.run_for(Duration::milliseconds(100));
  for (const std::uint8_t id : {1, 2, 3, 4})
    cluster.crash(id);
  cluster.restart(kNewcomer);
  EXPECT_TRUE(cluster.run_until([&] { return learned_by(cluster, kNewcomer).size() == 1; },
                                Duration::seconds(5)));
}

TEST(Listener, a_log_with_one_member_can_have_one) {
  Cluster cluster(with_a_newcomer(1));
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "a").ok());
  ASSERT_TRUE(cluster.run_until([&] { return learned_by(cluster, 2).size() == 1; }));
  EXPECT_EQ(cluster.node(1).listeners(), 1u);
}

TEST(Listener, waits_for_a_place_until_another_listener_has_gone) {
  Cluster cluster({.members = 1, .newcomers = 2, .change = [](NodeOptions& node) {
                     node.feeds_max = 1;
                     if (node.newcomer) node.upstreams = {"1"};
                   }});
  cluster.crash(3);
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "a").ok());
  ASSERT_TRUE(cluster.run_until([&] { return learned_by(cluster, 2).size() == 1; }));
  cluster.boot(3);
  cluster.run_for(Duration::seconds(30));
  ASSERT_FALSE(cluster.node(3).listener().is_fed());

  cluster.crash(2);
  EXPECT_TRUE(cluster.run_until([&] { return learned_by(cluster, 3).size() == 1; }));
}

TEST(Listener, finds_another_upstream_when_its_own_dies) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "a").ok());
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.node(kNewcomer).listener().upstream().has_value(); }));
  const auto upstream = cluster.node(kNewcomer).listener().upstream();
  cluster.crash(static_cast<std::uint8_t>(std::stoi(*upstream)));
  ASSERT_TRUE(cluster.append(1, "b").ok());
  ASSERT_TRUE(cluster.run_until([&] { return learned_by(cluster, kNewcomer).size() == 2; }));
}

TEST(Listener, does_not_learn_from_its_own_listener) {
  ClusterOptions options = with_a_newcomer();
  options.newcomers = 2;
  Cluster cluster(options);
  const auto restrict_to = [&](std::uint8_t id, std::string upstream) {
    cluster.wait(cluster.spawn(id, [upstream](Node& node) {
      node.reset_upstreams({upstream});
      return true;
    }));
  };
  ASSERT_TRUE(cluster.elect(1).ok());
  restrict_to(5, "4");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(5).listener().upstream() == "4"; }));

  restrict_to(4, "5");
  const Listener& listener = cluster.node(4).listener();
  ASSERT_TRUE(cluster.run_until([&] { return !listener.refused_for().empty(); }));
  EXPECT_EQ(listener.refused_for(), "it learns from this machine");
  EXPECT_FALSE(cluster.run_until([&] { return listener.is_fed(); }, Duration::seconds(5)));
}

// The cluster has five members and sixty listeners, which copy the log without voting.  Each
// machine passes the log on to at most three listeners, so they form a tree.
class Tree : public ::testing::Test {
 protected:
  static constexpr std::uint8_t kMembers = 5;
  static constexpr std::uint8_t kAll = 65;

  static ClusterOptions options() {
    ClusterOptions options;
    options.members = kMembers;
    options.newcomers = kAll - kMembers;
    options.change = [](NodeOptions& node) { node.feeds_max = 3; };
    return options;
  }

  bool all_have(std::size_t entries) {
    for (std::uint8_t id = kMembers + 1; id <= kAll; ++id)
      if (cluster_.up(id) && learned_by(cluster_, id).size() < entries) return false;
    return true;
  }

  Cluster cluster_{options()};
};

TEST_F(Tree, fills_from_the_top) {
  ASSERT_TRUE(cluster_.elect(1).ok());
  ASSERT_TRUE(cluster_.append(1, "a").ok());
  ASSERT_TRUE(cluster_.run_until([&] { return all_have(1); }));
  EXPECT_EQ(cluster_.node(1).listeners(), 0u) << "it coordinates";
  std::size_t deepest = 0;
  for (std::uint8_t id = 2; id <= kAll; ++id) {
    EXPECT_LE(cluster_.node(id).listeners(), 3u);
    deepest = std::max(deepest, cluster_.node(id).listener().path().size());
  }
  // Three levels of the tree, with room for 12, 36 and 108 listeners, would hold all 60.  All
  // listeners start at once, so some attach at a deeper level first, and move up later.
  EXPECT_LE(deepest, 6u);
}

TEST_F(Tree, ends_with_every_listener_at_the_least_free_depth) {
  ASSERT_TRUE(cluster_.elect(1).ok());
  cluster_.crash(5);
  cluster_.run_for(Duration::seconds(20));
  cluster_.restart(5);
  cluster_.run_for(Duration::seconds(200));
  std::vector<int> at_depth(Listener::kDepthMax);
  for (std::uint8_t id = kMembers + 1; id <= kAll; ++id)
    ++at_depth.at(cluster_.node(id).listener().path().size());
  EXPECT_THAT(at_depth, ElementsAre(12, 36, 12, 0, 0, 0));
}

TEST(Listener, uses_only_the_upstreams_of_its_options) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  cluster.member(kNewcomer).options.upstreams = {"1", "3"};
  cluster.crash(3);
  cluster.restart(kNewcomer);
  const Listener& listener = cluster.node(kNewcomer).listener();
  ASSERT_TRUE(cluster.run_until([&] { return listener.upstream().has_value(); }));
  EXPECT_EQ(listener.upstream(), "1") << "the coordinator is the last resort";
  cluster.restart(3);
  EXPECT_TRUE(cluster.run_until([&] { return listener.upstream() == "3"; }, Duration::seconds(15)));
}

// Listener 6 may learn from the listeners 4 and 5, and from member 3, which is down.  So it
// searches again and again, and the other listener offers a place that is no better.
class SearchingListener : public ::testing::Test {
 protected:
  static constexpr std::size_t kEntryBytes = 100'000;

  static ClusterOptions options() {
    ClusterOptions options;
    options.newcomers = 3;
    options.change = [](NodeOptions& node) {
      node.comparisons = Comparisons::kOn;
      if (node.address == "6") node.upstreams = {"3", "4", "5"};
    };
    return options;
  }

  void SetUp() override {
    cluster_.crash(3);
    ASSERT_TRUE(cluster_.elect(1).ok());
    cluster_.run_for(Duration::seconds(20));
    ASSERT_EQ(cluster_.node(6).listener().path().size(), 1u);
  }

  // Appends for 30 s, and returns how many entries listener 6 has received more than once.
  std::size_t repeated_entries() {
    constexpr std::size_t kEntries = 60;
    for (std::size_t i = 0; i < kEntries; ++i) {
      EXPECT_TRUE(cluster_.append(1, std::string(kEntryBytes, 'x')).ok());
      cluster_.run_for(Duration::milliseconds(500));
    }
    idle(cluster_);
    EXPECT_EQ(learned_by(cluster_, 6).size(), kEntries);
    return cluster_.member(6).line_bytes_received / kEntryBytes - kEntries;
  }

  Cluster cluster_{options()};
};

TEST_F(SearchingListener, gets_each_entry_once) {
  EXPECT_EQ(repeated_entries(), 0u);
}

TEST_F(SearchingListener, moves_up_under_load_and_repeats_no_entry) {
  cluster_.at(Duration::seconds(5), [this] { cluster_.boot(3); });
  EXPECT_EQ(repeated_entries(), 0u);
  EXPECT_EQ(cluster_.node(6).listener().upstream(), "3");
}

TEST_F(SearchingListener, loses_its_upstream_and_repeats_no_entry) {
  const auto upstream =
      static_cast<std::uint8_t>(std::stoi(cluster_.node(6).listener().upstream().value()));
  cluster_.at(Duration::seconds(5), [this, upstream] { cluster_.crash(upstream); });
  EXPECT_EQ(repeated_entries(), 0u);
}

TEST(Listener, stops_if_the_hash_of_its_last_entry_differs) {
  ClusterOptions options = with_a_newcomer(1);
  options.change = [](NodeOptions& node) { node.comparisons = Comparisons::kOn; };
  Cluster cluster(options);
  Cluster other(options);
  ASSERT_TRUE(cluster.elect(1).ok() && cluster.append(1, std::string(10'000, 'a')).ok());
  ASSERT_TRUE(other.elect(1).ok() && other.append(1, std::string(10'000, 'b')).ok());
  ASSERT_TRUE(cluster.run_until([&] { return learned_by(cluster, 2).size() == 1; }));

  cluster.crash(1);
  cluster.member(1).image = other.member(1).image;
  cluster.boot(1);
  cluster.run_for(Duration::milliseconds(5));
  ASSERT_TRUE(cluster.elect(1).ok());
  const auto& stopped = cluster.member(2).stopped;
  ASSERT_TRUE(cluster.run_until([&] { return stopped.has_value(); }));
  EXPECT_EQ(stopped->kind, StoreError::Kind::kConflict);
}

TEST(Listener, is_back_within_seconds_after_its_connections_were_refused) {
  Cluster cluster(with_a_newcomer());
  for (const std::uint8_t id : {1, 2, 3})
    cluster.crash(id);
  cluster.restart(kNewcomer);
  for (int turn = 0; turn < 100; ++turn) {
    cluster.run_for(Duration::milliseconds(200));
    for (std::uint64_t line = 1; line < 1000; line += 2)
      cluster.node(kNewcomer).on_line_end(ConnectionId{line}, "Connection refused");
  }
  // The members stay down a little longer, so that the listener's next request is lost.
  cluster.run_for(Duration::seconds(2));
  for (const std::uint8_t id : {1, 2, 3})
    cluster.restart(id);
  EXPECT_TRUE(cluster.run_until([&] { return cluster.node(kNewcomer).listener().is_fed(); },
                                Duration::seconds(6)));
}

TEST_F(Tree, goes_on_when_members_and_listeners_end) {
  ASSERT_TRUE(cluster_.elect(1).ok());
  ASSERT_TRUE(cluster_.append(1, "a").ok());
  ASSERT_TRUE(cluster_.run_until([&] { return all_have(1); }));
  for (const std::uint8_t id : {2, 3, 10, 20, 30, 40})
    cluster_.crash(id);
  ASSERT_TRUE(cluster_.append(1, "b").ok());
  ASSERT_TRUE(cluster_.run_until([&] { return all_have(2); }));
  EXPECT_EQ(cluster_.node(1).listeners(), 0u);
}

TEST(Listener, leaves_a_member_that_is_cut_off) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "a").ok());
  const Listener& listener = cluster.node(kNewcomer).listener();
  ASSERT_TRUE(cluster.run_until([&] { return listener.upstream().has_value(); }));
  cluster.rule = Cluster::isolate(static_cast<std::uint8_t>(std::stoi(*listener.upstream())));
  ASSERT_TRUE(cluster.append(1, "b").ok());
  EXPECT_TRUE(cluster.run_until([&] { return learned_by(cluster, kNewcomer).size() == 2; }));
}

TEST(Listener, leaves_a_member_that_hears_of_entries_and_does_not_get_them) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "a").ok());
  ASSERT_TRUE(cluster.run_until([&] { return learned_by(cluster, kNewcomer).size() == 1; }));
  const auto upstream =
      static_cast<std::uint8_t>(std::stoi(cluster.node(kNewcomer).listener().upstream().value()));
  cluster.rule = [upstream](const SentMessage& m) {
    const bool has_entries =
        m.as<WriteRequest>() || m.as<Learned>() || m.as<FetchReply>() || m.as<PromiseReply>();
    return m.to.value == upstream && has_entries ? Fate::kDrop : Fate::kDeliver;
  };
  ASSERT_TRUE(cluster.append(1, "b").ok());
  // The listener (a non-voting copy of the log) must switch away from the lagging member by itself.
  // It gets 10 times the longest wait for a reply (feed_hold()), because after 15 such waits the
  // lagging member would send it away.
  EXPECT_TRUE(cluster.run_until([&] { return learned_by(cluster, kNewcomer).size() == 2; },
                                feed_hold(cluster.member(upstream).options) * 10));
  EXPECT_THAT(learned_by(cluster, upstream), ElementsAre("a"));
}

TEST_F(Tree, whoever_begins_to_coordinate_sends_its_listeners_on) {
  ASSERT_TRUE(cluster_.elect(1).ok());
  ASSERT_TRUE(cluster_.append(1, "a").ok());
  ASSERT_TRUE(cluster_.run_until([&] { return all_have(1); }));
  ASSERT_TRUE(cluster_.elect(2).ok());
  ASSERT_TRUE(cluster_.append(2, "b").ok());
  ASSERT_TRUE(cluster_.run_until([&] { return all_have(2); }));
  EXPECT_TRUE(cluster_.run_until([&] { return cluster_.node(2).listeners() == 0; }));
}

TEST(Listener, has_the_log_before_it_votes) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(cluster.append(1, "a").ok());
  // The newcomer's only contact does not exist, so it cannot learn the log and must not join.
  cluster.member(kNewcomer).options.contacts = {"9"};
  cluster.wipe(kNewcomer);
  const ChangeResult result = add(cluster, at("4"));
  EXPECT_EQ(result.failure, Failure::kDeadline);
  EXPECT_THAT(result.why, HasSubstr("4 is learning the log"));
  EXPECT_EQ(cluster.node(1).members().version(), 1u);
}

TEST(Listener, is_told_its_id_when_it_is_to_join) {
  Cluster cluster(with_a_newcomer());
  std::optional<NodeId> invited;
  cluster.member(kNewcomer).options.self = {};
  cluster.member(kNewcomer).invited = [&](NodeId id) { invited = id; };
  cluster.restart(kNewcomer);
  ASSERT_TRUE(cluster.elect(1).ok());
  const auto result = cluster.spawn(1, [](Node& node) {
    std::vector<ListedMember> goal = node.members().describe().members;
    goal.push_back(at("4"));
    return node.change_members(goal, std::nullopt, Duration::seconds(30));
  });
  ASSERT_TRUE(cluster.run_until([&] { return invited.has_value(); }));
  EXPECT_EQ(*invited, NodeId{4});
  cluster.member(kNewcomer).options.self = *invited;
  cluster.restart(kNewcomer);
  EXPECT_TRUE(cluster.wait(result).ok()) << cluster.wait(result).why;
  EXPECT_EQ(cluster.image(kNewcomer).metadata().status, Status::kVoting);
}

// Adds and removes member 4, and lets an empty machine that is configured with the id 4 ask to
// join.  Returns the id that the machine is given.
NodeId id_after_4_was_used(const std::vector<std::string>& contacts) {
  Cluster cluster(with_a_newcomer());
  EXPECT_TRUE(cluster.elect(1).ok());
  EXPECT_TRUE(add(cluster, at("4")).ok());
  const auto removed = cluster.wait(cluster.spawn(1, [](Node& node) {
    std::vector<ListedMember> goal = node.members().describe().members;
    goal.pop_back();
    return node.change_members(goal, std::nullopt, Duration::seconds(5));
  }));
  EXPECT_TRUE(removed.ok()) << removed.why;
  NodeId id{4};
  cluster.member(kNewcomer).options.contacts = contacts;
  cluster.member(kNewcomer).invited = [&](NodeId as) { id = as; };
  cluster.wipe(kNewcomer);
  cluster.run_for(Duration::seconds(1));
  // The machine joins at once only if it keeps its id, because a new id needs a restart.
  const bool has_joined = add(cluster, at("4")).ok();
  EXPECT_EQ(has_joined, id == NodeId{4});
  return id;
}

TEST(Listener, gives_up_an_id_that_was_used_unless_its_configuration_names_it) {
  EXPECT_EQ(id_after_4_was_used({"1", "2", "3"}), NodeId{5});
  EXPECT_EQ(id_after_4_was_used({"1", "2", "4"}), NodeId{4});
}

TEST(Listener, a_member_without_a_disk_finds_its_id_by_its_address) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(add(cluster, at("4")).ok());
  std::optional<NodeId> invited;
  cluster.member(kNewcomer).options.self = {};
  cluster.member(kNewcomer).invited = [&](NodeId id) { invited = id; };
  cluster.wipe(kNewcomer);
  ASSERT_TRUE(cluster.run_until([&] { return invited.has_value(); }));
  EXPECT_EQ(*invited, NodeId{4});
  cluster.member(kNewcomer).options.self = *invited;
  cluster.restart(kNewcomer);
  ASSERT_TRUE(cluster.run_until(
      [&] { return cluster.image(kNewcomer).metadata().status == Status::kVoting; }));
}

TEST(Listener, a_former_member_keeps_up_and_is_not_taken_back_with_its_directory) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(add(cluster, at("4")).ok());
  const auto removed = cluster.wait(cluster.spawn(1, [](Node& node) {
    std::vector<ListedMember> goal = node.members().describe().members;
    goal.pop_back();
    return node.change_members(goal, std::nullopt, Duration::seconds(5));
  }));
  ASSERT_TRUE(removed.ok()) << removed.why;
  ASSERT_TRUE(cluster.append(1, "later").ok());
  ASSERT_TRUE(cluster.run_until([&] { return learned_by(cluster, kNewcomer).size() == 1; }));
  EXPECT_THAT(add(cluster, at("4")).why, HasSubstr("start it with an empty directory"));
}

TEST(Listener, asks_its_contacts_when_the_members_of_its_list_are_gone) {
  ClusterOptions options = with_a_newcomer(1);
  options.newcomers = 3;
  Cluster cluster(options);
  ASSERT_TRUE(cluster.elect(1).ok());
  // The listener's member list must have the address of every member.  Otherwise the listener would
  // use the addresses in its configuration (its contacts) anyway.
  const auto first_list = cluster.spawn(1, [](Node& node) {
    std::vector<ListedMember> goal = node.members().describe().members;
    goal.front().address = "1";
    goal.push_back(at("2"));
    return node.change_members(goal, std::nullopt, Duration::seconds(5));
  });
  ASSERT_TRUE(cluster.wait(first_list).ok());
  ASSERT_TRUE(cluster.run_until([&] { return cluster.node(kNewcomer).members().contains({2}); }));
  cluster.run_for(Duration::seconds(5));
  ASSERT_EQ(cluster.node(kNewcomer).members().list()->members.front().address, "1");
  cluster.crash(kNewcomer);
  ASSERT_TRUE(add(cluster, at("3")).ok());
  ASSERT_TRUE(cluster.append(1, "a").ok());
  ASSERT_TRUE(cluster.run_until([&] { return learned_by(cluster, 3).size() == 1; }));
  cluster.crash(1);
  cluster.crash(2);
  cluster.member(kNewcomer).options.contacts = {"3"};
  cluster.restart(kNewcomer);
  EXPECT_TRUE(cluster.run_until([&] { return learned_by(cluster, kNewcomer).size() == 1; }));
}

TEST(Listener, addresses_of_members_are_refused) {
  Cluster cluster(with_a_newcomer());
  ASSERT_TRUE(cluster.elect(1).ok());
  ASSERT_TRUE(add(cluster, at("4")).ok());
  const ChangeResult again = add(cluster, at("4"));
  EXPECT_EQ(again.failure, Failure::kBadMembers);
  EXPECT_THAT(again.why, HasSubstr("4 is the address of member 4"));
}

}  // namespace
}  // namespace holdfast::test
