// Tests a cluster that is initialised again with the same configuration, while some machines keep
// their data directories from the old log.

#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast::test {
namespace {

using ::testing::ElementsAreArray;
using ::testing::HasSubstr;

constexpr std::uint8_t kListener = 6;
constexpr int kOldEntries = 12;

struct Case {
  int new_entries = 0;
  bool is_old_log_truncated = false;
};

class FoundedAgain : public ::testing::TestWithParam<Case> {
 protected:
  static ClusterOptions options() {
    ClusterOptions options;
    options.members = 5;
    options.newcomers = 1;
    options.change = [](NodeOptions& o) { o.witness_deadline = Duration::milliseconds(100); };
    return options;
  }

  void SetUp() override {
    cluster_.run_for(Duration::seconds(1));
    ASSERT_TRUE(cluster_.elect(5).ok());
    for (int i = 0; i < kOldEntries; ++i)
      ASSERT_TRUE(cluster_.append(5, "old").ok());
    if (GetParam().is_old_log_truncated) {
      ASSERT_TRUE(cluster_.truncate(5, Position{kOldEntries}).ok());
    }
    cluster_.run_for(Duration::seconds(2));
    for (std::uint8_t id = 1; id <= kListener; ++id)
      cluster_.crash(id);
    cluster_.run_for(Duration::seconds(1));
    for (const std::uint8_t id : {1, 2, 3})
      initialise(id);
  }

  void initialise(std::uint8_t id) {
    Cluster::Member& member = cluster_.member(id);
    member.image = ToyImage();
    ToyStore(member.image).seed(initial_batch(member.options, Position{}, ++last_number_));
  }

  void begin_new_log() {
    for (const std::uint8_t id : {1, 2, 3})
      cluster_.boot(id);
    cluster_.run_for(Duration::seconds(1));
    ASSERT_TRUE(cluster_.elect(1).ok());
    for (int i = 0; i < GetParam().new_entries; ++i)
      append_through(1);
  }

  void append_through(std::uint8_t id) {
    ASSERT_TRUE(cluster_.append(id, "new").ok());
    entries_.emplace_back("new");
  }

  void expect_stop(std::uint8_t id) {
    const auto& stopped = cluster_.member(id).stopped;
    ASSERT_TRUE(cluster_.run_until([&] { return stopped.has_value(); }, Duration::seconds(60)));
    EXPECT_EQ(stopped->kind, StoreError::Kind::kConflict);
    EXPECT_THAT(stopped->text, HasSubstr("another log with the same cluster id"));
  }

  void expect_new_log_at(const std::vector<std::uint8_t>& machines) {
    ASSERT_TRUE(cluster_.elect(2).ok());
    append_through(2);
    cluster_.run_for(Duration::seconds(5));
    for (const std::uint8_t id : machines) {
      const Position last = cluster_.image(id).first_missing(Position{}).previous();
      EXPECT_THAT(cluster_.texts(id, 0, last.value), ElementsAreArray(entries_)) << int{id};
    }
  }

  Cluster cluster_{options()};
  std::uint32_t last_number_ = 1000;
  std::vector<std::string> entries_;
};

TEST_P(FoundedAgain, forgotten_members_stop_and_recover_once_they_are_emptied) {
  begin_new_log();
  for (const std::uint8_t id : {4, 5}) {
    cluster_.boot(id);
    expect_stop(id);
  }
  expect_new_log_at({1, 2, 3});
  for (const std::uint8_t id : {4, 5}) {
    cluster_.crash(id);
    cluster_.member(id).image = ToyImage();
    cluster_.boot(id);
  }
  cluster_.run_for(Duration::seconds(10));
  expect_new_log_at({1, 2, 3, 4, 5});
}

TEST_P(FoundedAgain, the_numbers_survive_a_restart_of_all) {
  begin_new_log();
  for (const std::uint8_t id : {1, 2, 3})
    cluster_.crash(id);
  cluster_.boot(5);
  for (const std::uint8_t id : {1, 2, 3}) {
    cluster_.boot(id);
    cluster_.run_for(Duration::seconds(1));
  }
  expect_new_log_at({1, 2, 3});
}

TEST_P(FoundedAgain, a_forgotten_listener_that_runs_first_stops) {
  cluster_.boot(kListener);
  cluster_.boot(1);
  cluster_.run_for(Duration::seconds(5));
  cluster_.crash(1);
  begin_new_log();
  expect_stop(kListener);
  expect_new_log_at({1, 2, 3});
}

TEST_P(FoundedAgain, a_minority_of_the_earlier_log_stops_no_machine_of_the_new_one) {
  begin_new_log();
  cluster_.member(kListener).image = ToyImage();
  cluster_.boot(kListener);
  cluster_.run_for(Duration::seconds(2));
  // Members 4 and 5 still have the old log.  With member 3 down, they never hear a quorum of the
  // new log, so they stay up.
  cluster_.crash(3);
  for (const std::uint8_t id : {4, 5})
    cluster_.boot(id);
  cluster_.crash(kListener);
  cluster_.boot(kListener);
  cluster_.run_for(Duration::seconds(10));
  for (const std::uint8_t id : {1, 2, 4, 5, 6})
    ASSERT_FALSE(cluster_.member(id).stopped.has_value()) << int{id};
  cluster_.boot(3);
  cluster_.run_for(Duration::seconds(1));
  expect_new_log_at({1, 2, 3, kListener});
}

TEST_P(FoundedAgain, emptied_members_that_hear_the_earlier_log_first_stop_no_member) {
  begin_new_log();
  for (const std::uint8_t id : {1, 2, 3})
    cluster_.crash(id);
  for (const std::uint8_t id : {2, 3})
    cluster_.member(id).image = ToyImage();
  for (const std::uint8_t id : {5, 2, 3})
    cluster_.boot(id);
  cluster_.run_for(Duration::seconds(5));
  cluster_.boot(1);
  cluster_.run_for(Duration::seconds(10));
  ASSERT_TRUE(
      cluster_.node(1).members().founding().contradicts(cluster_.node(2).members().founding()));
  EXPECT_FALSE(cluster_.member(1).stopped.has_value());
}

INSTANTIATE_TEST_SUITE_P(Logs,
                         FoundedAgain,
                         ::testing::Values(Case{1, false}, Case{20, false}, Case{1, true}));

class FirstStart : public ::testing::Test {
 protected:
  static ClusterOptions options() {
    return {.members = 3, .newcomers = 1, .empty = {1, 2, 3}, .change = [](NodeOptions& o) {
              o.auto_initialise = AutoInitialise::kOn;
              // Members would ask their contacts over connections that Cluster::rule does not see.
              if (!o.newcomer) o.contacts.clear();
            }};
  }

  Status status(std::uint8_t id) { return cluster_.image(id).metadata().status; }

  const Founding& founding(std::uint8_t id) { return cluster_.node(id).members().founding(); }

  bool run_until_voting(std::uint8_t id) {
    return cluster_.run_until([&] { return status(id) == Status::kVoting; });
  }

  // Lets member `id` begin to vote, while the other members stay STARTING and hear nothing of it.
  bool let_vote_alone(std::uint8_t id) {
    cluster_.rule = hold([this, id](const SentMessage& m) {
      return m.to != NodeId{id} && status(m.to.value) == Status::kStarting &&
             (m.as<RecoverReply>() != nullptr || !m.envelope.founding.empty());
    });
    const bool votes = run_until_voting(id);
    for (const std::uint8_t other : {1, 2, 3})
      EXPECT_EQ(status(other), other == id ? Status::kVoting : Status::kStarting) << int{other};
    cluster_.run_for(Duration::seconds(5));
    return votes;
  }

  Cluster cluster_{options()};
};

TEST_F(FirstStart, members_that_initialise_themselves_never_vote_in_an_older_format) {
  for (int step = 0; step < 5000; ++step) {
    cluster_.run_for(Duration::milliseconds(1));
    for (const std::uint8_t id : {1, 2, 3}) {
      if (status(id) != Status::kVoting) continue;
      ASSERT_EQ(cluster_.node(id).members().describe().format, kNewestFormat);
    }
  }
  ASSERT_TRUE(cluster_.elect(1).ok());
  ASSERT_TRUE(cluster_.append(1, "first").ok());
  EXPECT_TRUE(founding(1).is_complete());
}

TEST_F(FirstStart, a_founder_that_crashes_as_it_begins_to_vote_keeps_its_number) {
  ASSERT_TRUE(run_until_voting(1));
  const Founding before = founding(1);
  ASSERT_FALSE(before.empty() || before.is_complete());
  cluster_.crash(1);
  cluster_.boot(1);
  ASSERT_TRUE(cluster_.run_until([&] { return status(1) == Status::kStarting; }));
  ASSERT_TRUE(run_until_voting(1));
  EXPECT_EQ(founding(1), before);
}

TEST_F(FirstStart, a_late_frame_from_the_lost_disk_of_a_founder_shuts_out_no_member) {
  cluster_.crash(4);
  ASSERT_TRUE(let_vote_alone(1));
  const auto late = std::exchange(cluster_.held, {});
  cluster_.wipe(1);
  ASSERT_TRUE(let_vote_alone(1));

  // Member 2 gets the frames with the founder's first number, and member 3 only its second number.
  for (const SentMessage& m : late)
    if (m.to == NodeId{2}) cluster_.deliver(m.to, m.frame);
  cluster_.rule = drop([this](const SentMessage& m) {
    return m.to == NodeId{3} || (m.from == NodeId{2} && status(2) == Status::kVoting);
  });
  ASSERT_TRUE(run_until_voting(2));
  cluster_.rule = Cluster::isolate(2);
  ASSERT_TRUE(run_until_voting(3));
  cluster_.run_for(Duration::seconds(5));
  ASSERT_TRUE(cluster_.elect(1).ok());

  cluster_.rule = {};
  cluster_.run_for(Duration::seconds(5));
  ASSERT_TRUE(cluster_.append(1, "first").ok());
  cluster_.run_for(Duration::seconds(5));
  ASSERT_FALSE(cluster_.member(2).stopped.has_value());
  EXPECT_EQ(founding(2), founding(1));
}

TEST_F(FirstStart, a_listener_that_has_heard_the_lost_disk_of_a_founder_follows_the_log) {
  ASSERT_TRUE(let_vote_alone(1));
  ASSERT_FALSE(founding(4).empty()) << "the listener has heard member 1";
  cluster_.crash(4);
  cluster_.wipe(1);
  ASSERT_TRUE(let_vote_alone(2));
  cluster_.boot(4);
  cluster_.run_for(Duration::seconds(10));

  // The listener has heard member 2 as well, and is away while the log begins.
  cluster_.crash(4);
  cluster_.rule = Cluster::isolate(3);
  ASSERT_TRUE(run_until_voting(1));
  cluster_.rule = {};
  cluster_.run_for(Duration::seconds(10));
  ASSERT_TRUE(cluster_.elect(1).ok());
  ASSERT_TRUE(cluster_.append(1, "first").ok());
  cluster_.boot(4);
  cluster_.run_for(Duration::seconds(10));
  ASSERT_FALSE(cluster_.member(4).stopped.has_value());
  EXPECT_EQ(founding(4), founding(1));
}

TEST_F(FirstStart, a_member_that_recovers_before_any_election_has_a_complete_founding) {
  cluster_.run_for(Duration::seconds(10));
  cluster_.wipe(3);
  ASSERT_TRUE(run_until_voting(3));
  EXPECT_TRUE(founding(3).is_complete());
}

// Returns the founding of member 3 after it has joined two members that already vote.  Of these,
// only member 1 may have a number.
Founding founding_of_late_member(std::uint32_t format, bool has_founding) {
  const auto edit = [=, seeded = 0](Metadata& metadata) mutable {
    with_format(format)(metadata);
    if (++seeded > 1 || !has_founding) metadata.founding = {};
    if (seeded == 3) metadata.status = Status::kStarting;
  };
  Cluster cluster({.members = 3, .edit_directory = edit});
  cluster.run_for(Duration::seconds(5));
  EXPECT_EQ(cluster.image(3).metadata().status, Status::kVoting);
  return cluster.node(3).members().founding();
}

TEST(LateFounder, completes_the_founding) {
  EXPECT_TRUE(founding_of_late_member(kFormat5, true).is_complete());
}

TEST(LateFounder, adds_no_number_to_a_log_in_an_older_format) {
  const Founding founding = founding_of_late_member(kFormat5 - 1, true);
  EXPECT_FALSE(founding.empty());
  EXPECT_FALSE(founding.is_complete());
}

TEST(LateFounder, adds_no_number_to_a_log_without_a_founding) {
  EXPECT_TRUE(founding_of_late_member(kFormat5, false).empty());
}

}  // namespace
}  // namespace holdfast::test
