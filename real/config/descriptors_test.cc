#include "real/config/descriptors.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

namespace holdfast::real {
namespace {

TEST(Descriptors, AreRaisedToWhatIsAllowed) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit low = before;
  low.rlim_cur = 100;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  EXPECT_EQ(descriptor_limit(), 100u);
  raise_descriptor_limit();
  EXPECT_EQ(descriptor_limit(), before.rlim_max);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST(Descriptors, LeaveRoomForTheStore) {
  EXPECT_EQ(connection_limits_for(1 << 20),
            (ConnectionLimits{.clients = 8192, .grpc = 1024, .strangers = 64, .http = 64}));
  EXPECT_EQ(connection_limits_for(20'000).clients, 6928u);
  EXPECT_EQ(connection_limits_for(256),
            (ConnectionLimits{.clients = 32, .grpc = 16, .strangers = 12, .http = 12}));
  for (std::uint64_t descriptors = 200; descriptors < 100'000; ++descriptors) {
    const ConnectionLimits connection_limits = connection_limits_for(descriptors);
    const std::uint64_t all = connection_limits.clients + connection_limits.grpc +
                              5 * connection_limits.strangers + connection_limits.http;
    // A fifth of the descriptors must remain for LevelDB's tables, and 60 for everything else.
    ASSERT_LE(all + descriptors / 5 + 60, descriptors) << descriptors;
  }
  EXPECT_EQ(connection_limits_for(0),
            (ConnectionLimits{.clients = 8, .grpc = 8, .strangers = 8, .http = 8}));
}

}  // namespace
}  // namespace holdfast::real
