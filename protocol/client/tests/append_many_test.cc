#include "protocol/client/append_many.h"

#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

namespace holdfast::protocol_client {
namespace {

// A request has one `after`.  A higher one would hide the first attempt of a repeated append.
TEST(AppendPack, TakesOnlyAppendsWithItsOwnAfter) {
  const auto entry = std::make_shared<const std::string>("a");
  AppendPack pack({entry, {1, 1}, Position{7}});
  EXPECT_FALSE(pack.add(entry, {1, 2}, Position{6}));
  EXPECT_FALSE(pack.add(entry, {1, 2}, Position{8}));
  EXPECT_FALSE(pack.add(entry, {1, 2}, std::nullopt));
  EXPECT_TRUE(pack.add(entry, {1, 2}, Position{7}));
  EXPECT_EQ(pack.request().count(), 2u);
}

}  // namespace
}  // namespace holdfast::protocol_client
