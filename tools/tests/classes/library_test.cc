// Tests the simulation of a service at its edges.  The default run of holdfast-sim tests the
// library's own code for services under all faults.

#include <gtest/gtest.h>

#include "tools/testing/gtest.h"

namespace holdfast::testing {
namespace {

// This service hashes each command into all later answers, so that a lost or repeated command
// shows.  Its tick() submits a command of its own after every few commands of clients.
struct Chain {
  std::uint64_t digest = 0;
  std::uint64_t since_tick = 0;

  std::string apply(const Command& command) {
    digest = mix(digest, hash_bytes(command.bytes) + command.time_ms);
    since_tick = command.is_from_tick ? 0 : since_tick + 1;
    return query("");
  }

  std::string query(std::string_view) const { return std::to_string(digest % 10'000); }

  void tick(Leader& leader) const {
    if (since_tick > 2) leader.submit("tick");
  }

  void save(Sink& out) const { out.write(digest, since_tick); }

  void restore(Source& in) { in.read(digest, since_tick); }
};

TEST(ServiceLibrary, PassesACorrectServiceWithLargeCommands) {
  Simulation<Chain> chain("chain");
  chain.client("write", [](Session& s) { s.submit(std::string(100'000, 'z')); });
  const std::vector<std::string> burst(200, "operation ask at=500ms node=1 call=write");
  EXPECT_TRUE(holds(play_lines(chain, burst)));
}

TEST(ServiceLibrary, RefusesATestWithoutClientsOrWithTakenNames) {
  Simulation<Chain> chain("chain");
  EXPECT_THAT(play_seeds(chain, 1).text, ::testing::HasSubstr("add one with client()"));
  chain.client("snapshot", [](Session&) {});
  EXPECT_THAT(play_seeds(chain, 1).text, ::testing::HasSubstr("named \"snapshot\" already"));
}

TEST(ServiceLibrary, ObjectsToClientsThatNeverSubmit) {
  Simulation<Chain> chain("chain");
  chain.client("read", [](Session& s) { s.query(""); });
  const Result result = play_seeds(chain, 20);
  EXPECT_FALSE(result.passed);
  EXPECT_THAT(result.text, ::testing::HasSubstr("submit"));
}

}  // namespace
}  // namespace holdfast::testing
