#include "protocol/server/restore/succession.h"

#include <gtest/gtest.h>

#include "protocol/link/hello.h"

namespace holdfast::protocol_server {
namespace {

using Obstacle = Inheritance::Obstacle;
using ClusterIds = std::vector<std::uint64_t>;

constexpr std::uint64_t kReplaced = 7;

MemberList list_with(std::uint64_t version, const std::vector<std::uint8_t>& ids) {
  MemberList list;
  list.version = version;
  for (const std::uint8_t id : ids) {
    list.members.emplace_back();
    list.members.back().id = NodeId{id};
  }
  return list;
}

Metadata voter_with(std::uint8_t id, const MemberList& list) {
  Metadata directory;
  directory.status = Status::kVoting;
  directory.cluster = kReplaced;
  directory.member = NodeId{id};
  directory.list = MemberListPtr(list);
  return directory;
}

Succession succession_with(std::vector<Metadata> directories) {
  return {
      .old_cluster = kReplaced, .backup_cluster = kReplaced, .set_aside = std::move(directories)};
}

Obstacle obstacle_with(std::vector<Metadata> directories) {
  return inheritance_of(succession_with(std::move(directories))).obstacle;
}

class SuccessionTest : public testing::Test {
 protected:
  const MemberList three_ = list_with(1, {1, 2, 3});
  const Metadata first_ = voter_with(1, three_);
  Metadata second_ = voter_with(2, three_);
};

TEST_F(SuccessionTest, NeedsAQuorumOfDirectories) {
  const Inheritance found = inheritance_of(succession_with({first_, second_}));
  EXPECT_EQ(found.earlier_ids, ClusterIds{kReplaced});
  EXPECT_EQ(found.missing, std::vector{NodeId{3}});
  EXPECT_EQ(obstacle_with({first_, first_}), Obstacle::kMayStillRun);
  EXPECT_EQ(obstacle_with({}), Obstacle::kNoList);
}

TEST_F(SuccessionTest, CountsOnlyVotingDirectoriesOfTheOldCluster) {
  for (const Status status : {Status::kEmpty, Status::kStarting, Status::kRecovering}) {
    Metadata other = second_;
    other.status = status;
    EXPECT_EQ(obstacle_with({first_, other}), Obstacle::kMayStillRun);
  }
  second_.cluster = kReplaced + 1;
  EXPECT_EQ(obstacle_with({first_, second_}), Obstacle::kMayStillRun);
}

TEST_F(SuccessionTest, IgnoresAnEarlierIncarnationAndAFormerHolderOfTheId) {
  second_.known.raise(NodeId{1}, Incarnation{1});
  EXPECT_EQ(obstacle_with({first_, second_}), Obstacle::kMayStillRun);
  MemberList later = list_with(3, {1, 2, 3});
  later.members[0].first_life = Incarnation{2};
  EXPECT_EQ(obstacle_with({first_, voter_with(2, later)}), Obstacle::kMayStillRun);
}

TEST_F(SuccessionTest, HalfOfTheNewestListIsNotEnough) {
  const MemberList four = list_with(2, {1, 2, 3, 4});
  EXPECT_EQ(obstacle_with({first_, voter_with(2, four)}), Obstacle::kMayStillRun);
  EXPECT_EQ(obstacle_with({first_, second_, voter_with(4, four)}), Obstacle::kNone);
}

TEST_F(SuccessionTest, RefusesAnOutdatedListAndAnotherLog) {
  Succession succession = succession_with({first_, second_});
  succession.reported_version = 2;
  EXPECT_EQ(inheritance_of(succession).obstacle, Obstacle::kOutdatedList);
  succession.reported_version = 1;
  succession.backup_cluster = 3;
  EXPECT_EQ(inheritance_of(succession).obstacle, Obstacle::kOtherLog);
  succession.old_earlier_ids = {3};
  EXPECT_EQ(inheritance_of(succession).earlier_ids, (ClusterIds{3, kReplaced}));
}

TEST_F(SuccessionTest, ForgetsTheOldestId) {
  Succession succession = succession_with({first_, second_});
  for (std::uint64_t i = 0; i < protocol_link::Heritage::kEarlierIdsMax; ++i)
    succession.old_earlier_ids.push_back(100 + i);
  const ClusterIds ids = inheritance_of(succession).earlier_ids;
  ASSERT_EQ(ids.size(), protocol_link::Heritage::kEarlierIdsMax);
  EXPECT_EQ(ids.front(), 101u);
  EXPECT_EQ(ids.back(), kReplaced);
}

TEST_F(SuccessionTest, PutsBackOnlyIfNoQuorumCanHaveVoted) {
  MemberList list = three_;
  list.gaps.add({{10}, {99}});
  std::vector<Restored> stopped(3);
  for (std::uint8_t id = 1; id <= 3; ++id) {
    stopped[id - 1].metadata = voter_with(id, list);
    stopped[id - 1].end = Position{id == 1 ? 100u : 99u};
  }
  EXPECT_TRUE(may_put_back(stopped));
  stopped.pop_back();
  EXPECT_FALSE(may_put_back(stopped));
  EXPECT_FALSE(may_put_back({}));
}

TEST_F(SuccessionTest, AnHeirServesClientsAndNoMachines) {
  using namespace protocol_link;
  const Hello client{.party = Party::kClient,
                     .version_min = kClientVersionMin,
                     .version_max = kClientVersion,
                     .cluster = kReplaced};
  Hello own = client;
  own.cluster = 8;
  own.sender = NodeId{1};
  const Heritage heritage{.earlier_ids = {kReplaced}};
  const Peer member{.name = "", .is_member = true};
  EXPECT_EQ(judge_client(client, {}, own, heritage), Verdict::kWelcome);
  EXPECT_EQ(judge_client(client, {}, own, {}), Verdict::kCluster);
  EXPECT_EQ(judge_client(client, {}, own, {.is_on_trial = true}), Verdict::kOnTrial);
  EXPECT_EQ(judge_client(client, member, own, heritage), Verdict::kCluster);
  Hello other = client;
  other.sender = NodeId{2};
  EXPECT_EQ(judge_client(other, {}, own, heritage), Verdict::kCluster);
  other = client;
  other.version_max = kGapsVersion - 1;
  EXPECT_EQ(judge_client(other, {}, own, heritage), Verdict::kCluster);
  other = client;
  other.log = 2;
  EXPECT_EQ(judge_client(other, {}, own, heritage), Verdict::kLog);

  const Welcome welcome{.version = kClientVersion, .heir = own.cluster};
  EXPECT_EQ(decode_welcome(encode(welcome)), welcome);
}

}  // namespace
}  // namespace holdfast::protocol_server
