#include "protocol/client/successor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "real/client/test_members.h"

namespace holdfast::real {
namespace {

using ::testing::ElementsAre;

class SuccessorTest : public TestMembers {
 protected:
  SuccessorTest() {
    passes_status_on_ = true;
    says(1, {.status = Status::kVoting, .role = MemberRole::kCoordinator, .learned = Position{9}});
    says(2, {.status = Status::kVoting, .learned = Position{7}});
    says(3, {.status = Status::kVoting, .learned = Position{8}});
  }

  void says(std::uint8_t id, MemberStatus status) {
    status.member = NodeId{id};
    answer(id, [status](const Request& r) { return Response{r.id, status}; });
  }

  std::optional<NodeId> chosen(const std::vector<NodeId>& preference = {},
                               std::optional<NodeId> leaving = std::nullopt) {
    Client client(options_);
    return choose_successor(client, preference, leaving);
  }
};

TEST_F(SuccessorTest, IsWhoHasLearnedMostAndDoesNotCoordinate) {
  EXPECT_EQ(chosen(), NodeId{3});
}

TEST_F(SuccessorTest, IsWhoIsPreferred) {
  EXPECT_EQ(chosen({NodeId{1}, NodeId{2}}), NodeId{2});
}

TEST_F(SuccessorTest, VotesAndAnswers) {
  says(3, {.status = Status::kRecovering, .learned = Position{8}});
  EXPECT_EQ(chosen({NodeId{3}}), NodeId{2});
  take_down(2);
  EXPECT_EQ(chosen({NodeId{3}}), std::nullopt);
}

TEST_F(SuccessorTest, TheOneThatLeavesIsNotAsked) {
  EXPECT_EQ(chosen({}, NodeId{3}), NodeId{2});
  EXPECT_THAT(asked(), ElementsAre(1, 2));
}

}  // namespace
}  // namespace holdfast::real
