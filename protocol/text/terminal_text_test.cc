#include "protocol/text/terminal_text.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace holdfast::protocol_text {
namespace {

TEST(TerminalText, EscapesControlCharacters) {
  EXPECT_EQ(terminal_text("ok\n99\tforged\033[2J\r\x7f"), R"(ok\n99\tforged\x1b[2J\r\x7f)");
  EXPECT_EQ(terminal_text(std::string("a\0z", 3)), R"(a\x00z)");
  EXPECT_EQ(terminal_text("\xc2\x9b[2J"), R"(\xc2\x9b[2J)");
  EXPECT_EQ(terminal_lines("a\n\tb\r\033"), "a\n\tb\\r\\x1b");
}

TEST(TerminalText, KeepsUtf8) {
  const std::string text = "caf\xc3\xa9 \xc2\xa0 \xe6\x97\xa5 \xf0\x9f\x98\x80 \"\\n\"";
  EXPECT_EQ(terminal_text(text), text);
}

TEST(TerminalText, EscapesBytesThatAreNotUtf8) {
  EXPECT_EQ(terminal_text("\x9b"), R"(\x9b)");
  EXPECT_EQ(terminal_text("\xe6\x97"), R"(\xe6\x97)");
  EXPECT_EQ(terminal_text("\xe6\x97z"), R"(\xe6\x97z)");
  EXPECT_EQ(terminal_text("\xe0\x80\x9b"), R"(\xe0\x80\x9b)");
  EXPECT_EQ(terminal_text("\xed\xa0\x80"), R"(\xed\xa0\x80)");
  EXPECT_EQ(terminal_text("\xf4\x90\x80\x80"), R"(\xf4\x90\x80\x80)");
}

TEST(TerminalText, FindsEachByteAtEachPlaceOfALongText) {
  for (int byte = 0; byte < 256; ++byte) {
    for (std::size_t place = 0; place < 17; ++place) {
      std::string text(17, place % 2 == 0 ? ' ' : '~');
      text[place] = static_cast<char>(byte);
      EXPECT_EQ(is_printable(text), byte >= ' ' && byte <= '~') << byte << " at " << place;
    }
  }
}

RC_GTEST_PROP(TerminalText, LeavesNothingToEscape, (const std::string& text)) {
  const std::string safe = terminal_text(text);
  for (const char c : safe)
    RC_ASSERT(static_cast<unsigned char>(c) >= 0x20);
  RC_ASSERT(terminal_text(safe) == safe);
}

}  // namespace
}  // namespace holdfast::protocol_text
