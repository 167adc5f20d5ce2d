#include "tools/testing/machines/story.h"

#include <gtest/gtest.h>

namespace holdfast::testing {
namespace {

TEST(InQuotes, JsonStaysReadableAndWhole) {
  const std::string json = R"({"key":"/hosts/19/http","op":"put","value":"10.0.0.19:8080"})";
  EXPECT_EQ(in_quotes(json, 20), "'" + json + "'");
}

TEST(InQuotes, NoByteEndsTheQuotesOrTheLine) {
  EXPECT_EQ(in_quotes("a\"'\\\n\x1b", 20), R"('a"\'\\\x0a\x1b')");
}

TEST(InQuotes, TheMiddleOfALongTextIsLeftOut) {
  EXPECT_EQ(in_quotes("abcdefgh", 4), R"("ab...gh")");
}

}  // namespace
}  // namespace holdfast::testing
