#include "tools/holdfast-sim/base/print.h"

#include <gtest/gtest.h>

#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

TEST(Printable, LeavesOrdinaryTextAlone) {
  constexpr std::string_view kText = "größer\n\tstd::map ## [1] \\n\n";
  EXPECT_EQ(printable(kText), kText);
}

TEST(Printable, GivesNoCommands) {
  EXPECT_EQ(printable("a\x1b[2J\r"), "a\\x1b[2J\\r");
  EXPECT_EQ(printable("::a\n \t::b\n\u00a0::c"), "\\x3a:a\n \t\\x3a:b\n\u00a0\\x3a:c");
  EXPECT_EQ(printable("a ##[error] ##vso[x]"), "a \\x23#[error] \\x23#vso[x]");
  EXPECT_EQ(printable_line("a\n::b"), "a\\n::b");
}

TEST(Printable, LeavesWordsForTheShellAlone) {
  const std::string word = shell_word("it's\n\\\x1b");
  EXPECT_EQ(word, R"($'it\'s\n\\\x1b')");
  EXPECT_EQ(printable(word), word);
}

}  // namespace
}  // namespace holdfast::tools
