#include "scenarios/subjects/machines/story.h"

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

TEST(Story, AShortenedTimelineKeepsTheCallsOfTheFailingClient) {
  Story story;
  story.add_call({}, 1, false, "the first call of client 7", 7);
  for (std::uint64_t call = 2; call < 40; ++call)
    story.add_call({}, call, false, "call " + std::to_string(call) + " of client 8", 8);
  story.add_call({}, 40, false, "the failing call of client 7", 7);
  const scenarios::Timeline timeline = story.tell({}, {40});
  ASSERT_EQ(timeline.lines.size(), 10u);
  EXPECT_EQ(timeline.lines[0].words, "the first call of client 7");
  EXPECT_EQ(timeline.lines[1].words, "call 32 of client 8");
  EXPECT_EQ(timeline.lines[1].left_out_before, 30u);
  EXPECT_EQ(timeline.lines.back().mark, scenarios::LineMark::kFailure);
}

}  // namespace
}  // namespace holdfast::testing
