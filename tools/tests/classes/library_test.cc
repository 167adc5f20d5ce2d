// Tests the simulation of a service at its edges.  The default run of holdfast-sim tests the
// library's own code for services under all faults.

#include <gtest/gtest.h>

#include "tools/testing/gtest.h"

namespace holdfast::testing {
namespace {

struct ByteCount {
  std::uint64_t bytes = 0;

  std::string apply(const Command& command) {
    return std::to_string(bytes += command.bytes.size());
  }

  std::string query(std::string_view) const { return std::to_string(bytes); }

  void save(Sink& out) const { out.write(bytes); }

  void restore(Source& in) { in.read(bytes); }
};

TEST(ServiceLibrary, PassesACorrectServiceWithLargeCommands) {
  Simulation<ByteCount> count("count");
  count.client("write", [](Session& s) { s.submit(std::string(100'000, 'z')); });
  const std::vector<std::string> burst(200, "operation ask at=500ms node=1 call=write");
  EXPECT_TRUE(holds(play_lines(count, burst)));
}

TEST(ServiceLibrary, RefusesATestWithoutClientsOrWithTakenNames) {
  Simulation<ByteCount> count("count");
  EXPECT_THAT(play_seeds(count, 1).text, ::testing::HasSubstr("add one with client()"));
  count.client("snapshot", [](Session&) {});
  EXPECT_THAT(play_seeds(count, 1).text, ::testing::HasSubstr("named \"snapshot\" already"));
}

TEST(ServiceLibrary, ObjectsToClientsThatNeverSubmit) {
  Simulation<ByteCount> count("count");
  count.client("read", [](Session& s) { s.query(""); });
  const Result result = play_seeds(count, 20);
  EXPECT_FALSE(result.passed);
  EXPECT_THAT(result.text, ::testing::HasSubstr("submit"));
}

}  // namespace
}  // namespace holdfast::testing
