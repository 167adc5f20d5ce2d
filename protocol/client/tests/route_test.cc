#include "protocol/client/route.h"

#include <gtest/gtest.h>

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
    maybe(route.move_on(why, 1, random) > Duration());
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

TEST(Route, NeverFallsBackToTheAddressOfAnotherMember) {
  ClientOptions options{.members = {{{1}, {"a", 1}}, {{2}, {"b", 1}}}};
  ASSERT_TRUE(follow_list(options, {{{1}, "", "b:1"}, {{2}, "", "c:1"}}));
  ASSERT_NE(fallback_of(options, {1}), nullptr);
  EXPECT_EQ(fallback_of(options, {1})->address.text(), "a:1");
  EXPECT_EQ(fallback_of(options, {2}), nullptr);
}

}  // namespace
}  // namespace holdfast::protocol_client
