#include "protocol/server/backup_pins.h"

#include <gtest/gtest.h>

namespace holdfast::protocol_server {
namespace {

TEST(BackupPins, APinEndsWithItsBackupOrAfterItsLifetime) {
  const auto at = [](int seconds) { return Instant() + Duration::seconds(seconds); };
  BackupPins pins(Duration::seconds(60));
  EXPECT_TRUE(pins.set({"killed", Position{3}}, at(0)));
  EXPECT_TRUE(pins.set({"slow", Position{1}}, at(0)));
  EXPECT_TRUE(pins.set({"slow", Position{7}}, at(50)));
  EXPECT_EQ(pins.lowest(at(60)), Position{3});
  EXPECT_EQ(pins.lowest(at(61)), Position{7});
  EXPECT_TRUE(pins.set({"slow", Position::max()}, at(62)));
  EXPECT_EQ(pins.lowest(at(62)), std::nullopt);
}

TEST(BackupPins, TheirNumberIsLimited) {
  BackupPins pins(Duration::seconds(60));
  for (std::size_t i = 0; i < Retention::kHoldsMax; ++i)
    EXPECT_TRUE(pins.set({std::to_string(i), {}}, Instant()));
  EXPECT_FALSE(pins.set({"one more", {}}, Instant()));
  EXPECT_TRUE(pins.set({"0", Position{1}}, Instant()));
}

}  // namespace
}  // namespace holdfast::protocol_server
