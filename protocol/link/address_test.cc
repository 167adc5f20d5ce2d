#include "protocol/link/address.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::protocol_link {
namespace {

TEST(Address, WhatCannotBeOneIsRefused) {
  for (const std::string text : {" 127.0.0.1:1", "127.0.0.300:1", "1.2.3.99999999999:1", "a b:1"})
    EXPECT_FALSE(Address::parse(text).has_value()) << text;
  for (const std::string text : {"127.0.0.255:1", "127.1:1", "1.2.3.400.example:1", "300:1"})
    EXPECT_TRUE(Address::parse(text).has_value()) << text;
}

TEST(Address, HostsAreNamesOrIpAddresses) {
  for (const std::string host : {"a\xff", "a\nb", "a\x1b[2J", "a\"b", "a/b", "[a", "a,b"})
    EXPECT_FALSE(Address::parse(host + ":1").has_value()) << host;
  EXPECT_FALSE(Address::parse(std::string(255, 'a') + ":1").has_value());
  EXPECT_THAT(Address::parse("a\xff:1").error(), ::testing::StartsWith("\"a\\x"));
  for (const std::string text : {"Db_1.example.:1", "[fe80::1%eth0]:1", "[::ffff:10.0.0.1]:1"})
    EXPECT_TRUE(Address::parse(text).has_value()) << text;
}

TEST(Address, IsReadAsItIsWritten) {
  for (const char* text : {"127.0.0.1:7000", "[::1]:7000", "replica-1.example.net:65535", "h:0"}) {
    const auto address = Address::parse(text);
    ASSERT_TRUE(address.has_value()) << text;
    EXPECT_EQ(address->text(), text);
  }
  EXPECT_EQ(Address::parse("[::1]:7000")->host, "::1");
  EXPECT_EQ(Address::parse("h:0010")->port, 10);
}

TEST(Address, RefusesWhatIsNone) {
  for (const char* text : {"",
                           ":",
                           "host",
                           "host:",
                           ":1",
                           "::1:7000",
                           "host:65536",
                           "host:-1",
                           "host:1x",
                           "host: 1"}) {
    const auto address = Address::parse(text);
    ASSERT_FALSE(address.has_value()) << text;
    EXPECT_THAT(address.error(), ::testing::HasSubstr(std::string("\"") + text + "\""));
    EXPECT_THAT(address.error(), ::testing::HasSubstr("HOST:PORT"));
  }
  EXPECT_THAT(Address::parse("http://127.0.0.1:7001").error(), ::testing::HasSubstr("scheme"));
}

}  // namespace
}  // namespace holdfast::protocol_link
