// Tests how a long catch-up sizes and times its rounds.

#include "protocol/paxos/copy_window.h"

#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast {
namespace {

using test::Cluster;
using test::SentMessage;

TEST(CopyWindow, ShrinksWhenRoundsGetSlowAndPausesOnlyWhenAhead) {
  NodeOptions options;
  options.catch_up_bytes = 4 << 20;
  CopyWindow window(options);
  const Action entry{.value = Value::append(test::text(std::string(64 << 10, 'x')), {})};
  const auto round = [&](std::int64_t ms) {
    window.on_reply({.actions = std::vector(64, entry)});
    window.on_round(Duration::milliseconds(ms));
    return window.plan().requests;
  };
  EXPECT_EQ(round(10), 4u);
  EXPECT_EQ(window.pause(32), Duration::milliseconds(10));
  EXPECT_EQ(window.pause(33), Duration());
  EXPECT_EQ(round(500), 2u);
  EXPECT_EQ(round(500), 1u);
}

TEST(CopyWindow, ASilentSourceDoesNotProlongLaterCatchUps) {
  Cluster cluster({.change = [](NodeOptions& options) { options.catch_up_bytes = 4 << 20; }});
  ASSERT_TRUE(cluster.elect(1).ok());
  const auto asks_two = [](const SentMessage& m) {
    return m.as<FetchRequest>() && m.to.value == 2;
  };
  for (int round = 0; round < 5; ++round) {
    cluster.rule = Cluster::isolate(3);
    for (int i = 0; i < 40; ++i)
      ASSERT_TRUE(cluster.append(1, "missed").ok());
    cluster.rule = test::drop(asks_two);
    cluster.run_for(NodeOptions().chosen_interval * 3);
    ASSERT_EQ(cluster.image(3).first_missing({}), cluster.image(1).first_missing({})) << round;
  }
}

}  // namespace
}  // namespace holdfast
