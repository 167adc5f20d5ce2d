#include "protocol/client/route.h"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

#include "protocol/env/hash.h"

namespace holdfast::protocol_client {
namespace {

class NoChance final : public Random {
 public:
  std::uint64_t draw(RandomStream) override { return 0; }
};

TEST(Route, FallsBackToTheConfiguredAddressWhileTheListedOneIsSilent) {
  Route route({.members = {{{1}, {"a", 1}}, {{2}, {"b", 1}}}});
  NoChance random;
  const auto after = [&](const Failed& why) {
    maybe(route.move_on(why, 1, Instant(), random) > Duration());
    return route.target().address.text();
  };
  const Failed redirect{.kind = ErrorKind::kNotCoordinator,
                        .coordinator = NodeId{2},
                        .members = {{{1}, "", "a:1"}, {{2}, "", "typo:1"}}};
  EXPECT_EQ(after(redirect), "typo:1");
  EXPECT_EQ(after({.kind = ErrorKind::kUnreachable}), "a:1");
  EXPECT_EQ(after(redirect), "b:1");
  EXPECT_EQ(after({.kind = ErrorKind::kNotVoting}), "a:1");
  EXPECT_EQ(after(redirect), "typo:1") << "the machine at the old address is of no use";
}

// One of a crowd of clients, whose every attempt fails.
struct FailingClient final : Random {
  explicit FailingClient(std::uint64_t seed) : state(seed) {}

  std::uint64_t draw(RandomStream) override { return state = mix(state, 1); }

  // Returns the pause after an attempt that has taken the time `taken`.
  Duration fail(ErrorKind kind, Duration taken) {
    now = now + taken;
    const Duration pause = route.move_on({.kind = kind}, ++failures, now, *this);
    now = now + pause;
    return pause;
  }

  std::uint64_t state;
  Route route{{.members = {{{1}, {"a", 1}}, {{2}, {"b", 1}}, {{3}, {"c", 1}}}}};
  Instant now;
  std::size_t failures = 0;
};

TEST(Route, ACrowdBacksOffAndSpreadsOutWhileHandshakesAreLate) {
  std::set<std::int64_t> tenths;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    FailingClient client(seed);
    while (client.now < Instant() + Duration::seconds(60))
      client.fail(ErrorKind::kUnreachable, client.route.connect_time());
    EXPECT_LE(client.failures, 16u) << "without a backoff, 60";
    EXPECT_EQ(client.route.connect_time(), client.route.options().silence);
    tenths.insert((client.now - Instant()).ns() / 100'000'000);
  }
  EXPECT_GE(tenths.size(), 30u);
}

TEST(Route, PausesDoubleUpToALimitWhileMembersRefuseOrAreOverloaded) {
  for (const ErrorKind kind : {ErrorKind::kRefused, ErrorKind::kOverloaded}) {
    FailingClient client(1);
    Duration limit = Duration::milliseconds(100);
    for (int i = 0; i < 30; ++i) {
      const Duration pause = client.fail(kind, {});
      if (pause == Duration()) continue;
      EXPECT_GE(pause, limit / 2);
      EXPECT_LE(pause, limit);
      limit = std::min(limit * 2, Duration::milliseconds(3200));
    }
    EXPECT_EQ(limit, Duration::milliseconds(3200));
  }
}

TEST(Route, AnElectionCausesOnlyShortPausesAndALongOutageLongOnes) {
  FailingClient client(1);
  EXPECT_EQ(client.fail(ErrorKind::kUnreachable, Duration::seconds(1)), Duration());
  while (client.now < Instant() + Duration::seconds(2))
    EXPECT_LE(client.fail(ErrorKind::kNotCoordinator, {}), Duration::milliseconds(400));
  while (client.now < Instant() + Duration::seconds(60))
    client.fail(ErrorKind::kNotCoordinator, {});
  EXPECT_LE(client.failures, 200u) << "without a backoff, 2400";
  client.failures = 0;
  EXPECT_LE(client.fail(ErrorKind::kOverloaded, {}), Duration::milliseconds(100)) << "a new call";
}

TEST(Route, NeverFallsBackToTheAddressOfAnotherMember) {
  ClientOptions options{.members = {{{1}, {"a", 1}}, {{2}, {"b", 1}}}};
  ASSERT_TRUE(follow_list(options, {{{1}, "", "b:1"}, {{2}, "", "c:1"}}));
  ASSERT_NE(fallback_of(options, {1}), nullptr);
  EXPECT_EQ(fallback_of(options, {1})->address.text(), "a:1");
  EXPECT_EQ(fallback_of(options, {2}), nullptr);
}

}  // namespace
}  // namespace holdfast::protocol_client
