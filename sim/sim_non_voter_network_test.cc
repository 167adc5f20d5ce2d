#include "sim/network/sim_non_voter_network.h"

#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/env/check.h"

namespace holdfast::sim {
namespace {

using testing::ElementsAre;

class Outbox final : public Network {
 public:
  void send(NodeId to, Frame frame) override { sent.emplace_back(to, std::move(frame)); }

  std::vector<std::pair<NodeId, Frame>> sent;
};

Frame frame(std::string text) {
  return std::make_shared<const std::string>(std::move(text));
}

class TwoProcesses : public testing::Test {
 protected:
  // Delivers the last frame that `from` has sent to `to`, and returns the result.
  static std::optional<SimNonVoterNetwork::Heard> pass(const Outbox& from, SimNonVoterNetwork& to) {
    HOLDFAST_CHECK(SimNonVoterNetwork::carries(from.sent.back().second));
    return to.hear(from.sent.back().second);
  }

  Outbox of_one_;
  Outbox of_two_;
  SimNonVoterNetwork one_{of_one_, {1}, 1};
  SimNonVoterNetwork two_{of_two_, {2}, 1};
};

TEST_F(TwoProcesses, frames_go_both_ways) {
  one_.call({1}, SimNonVoterNetwork::address_of({2}));
  one_.send({1}, frame("question"));
  EXPECT_EQ(of_one_.sent.back().first, NodeId{2});
  const auto heard = pass(of_one_, two_);
  ASSERT_TRUE(heard);
  EXPECT_EQ(*heard->frame, "question");
  EXPECT_EQ(heard->line.value % 2, 0u);
  two_.send(heard->line, frame("answer"));
  const auto answer = pass(of_two_, one_);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->line, ConnectionId{1});
  EXPECT_EQ(*answer->frame, "answer");
}

TEST_F(TwoProcesses, nothing_comes_on_a_line_that_ended) {
  one_.call({1}, "2");
  one_.send({1}, frame("question"));
  const auto heard = pass(of_one_, two_);
  two_.send(heard->line, frame("answer"));
  one_.hang_up({1});
  EXPECT_FALSE(pass(of_two_, one_));
  EXPECT_THAT(two_.cut({1}), ElementsAre(heard->line));
  EXPECT_THAT(two_.cut({1}), ElementsAre());
}

TEST_F(TwoProcesses, a_line_is_over_for_its_caller_alone) {
  one_.call({1}, "2");
  one_.send({1}, frame("question"));
  const Frame question = of_one_.sent.back().second;
  EXPECT_FALSE(two_.is_over(question));
  two_.send(pass(of_one_, two_)->line, frame("answer"));
  const Frame answer = of_two_.sent.back().second;
  EXPECT_FALSE(one_.is_over(answer));
  EXPECT_TRUE(SimNonVoterNetwork(of_one_, {1}, 2).is_over(answer));
  one_.hang_up({1});
  EXPECT_TRUE(one_.is_over(answer));
}

TEST_F(TwoProcesses, no_two_lives_say_the_same) {
  one_.call({1}, "2");
  one_.send({1}, frame("question"));
  SimNonVoterNetwork next_life{of_two_, {2}, 2};
  two_.send(pass(of_one_, two_)->line, frame("answer"));
  next_life.send(pass(of_one_, next_life)->line, frame("answer"));
  ASSERT_EQ(of_two_.sent.size(), 2u);
  EXPECT_NE(*of_two_.sent[0].second, *of_two_.sent[1].second);
  EXPECT_EQ(*pass(of_two_, one_)->frame, "answer");
}

TEST_F(TwoProcesses, what_is_damaged_is_not_taken_for_a_line) {
  one_.call({1}, "2");
  one_.send({1}, frame("question"));
  std::string bytes = *of_one_.sent.back().second;
  bytes.back() = '!';
  EXPECT_FALSE(SimNonVoterNetwork::carries(frame(bytes)));
  EXPECT_FALSE(SimNonVoterNetwork::carries(frame("")));
}

TEST_F(TwoProcesses, an_address_without_a_machine_reaches_nobody) {
  one_.call({1}, "nobody");
  one_.send({1}, frame("question"));
  EXPECT_EQ(of_one_.sent.back().first, NodeId{});
}

}  // namespace
}  // namespace holdfast::sim
