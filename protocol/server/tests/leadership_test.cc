#include "protocol/server/leadership.h"

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/tests/test_cluster.h"

namespace holdfast::protocol_server {
namespace {

// Each waiting fiber polls on its own timer, and the order of those timers must not decide which
// fiber goes on first.
TEST(Leadership, those_who_wait_for_an_election_go_on_in_the_order_in_which_they_came) {
  test::Cluster cluster;
  Node& node = cluster.node(1);
  Leadership leadership(node);
  std::vector<int> order;
  for (int number = 0; number < 5; ++number) {
    cluster.spawn(1, [&, number](Node&) {
      // lead() waits until this member coordinates, and returns no error if it does.  The fiber
      // calls it twice, because the server does so for each append.
      if (!leadership.lead(Instant::never()) && !leadership.lead(Instant::never())) {
        order.push_back(number);
      }
      return 0;
    });
    cluster.run_for(node.options().heartbeat_interval * 3 / 8);
  }
  cluster.wait(cluster.spawn(1, [&](Node&) {
    const bool elected = node.log().writer().start().ok();
    leadership.on_term();
    return elected;
  }));
  EXPECT_THAT(order, ::testing::ElementsAre(0, 1, 2, 3, 4));
}

}  // namespace
}  // namespace holdfast::protocol_server
