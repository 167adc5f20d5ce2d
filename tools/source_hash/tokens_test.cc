#include "tools/source_hash/tokens.h"

#include <gtest/gtest.h>

namespace holdfast::tools {
namespace {

TEST(Tokens, tidying_up_changes_nothing) {
  const std::string tokens = tokens_of("int f(int a) { return a + 1'000; }");
  EXPECT_EQ(tokens, "int\nf\n(\nint\na\n)\n{\nreturn\na\n+\n1'000\n;\n}\n");
  EXPECT_EQ(tokens_of("// It's f.\nint f(int a /* \"in\" */)\r\n{\n\treturn a+1'000;\n}\n"),
            tokens);
  EXPECT_EQ(tokens_of("#pragma once\n#include \"a/b.h\"\n#include <map>\nx"), "x\n");
  EXPECT_EQ(tokens_of("import \"protocol/codec/log.proto\";\nx"), "x\n");
  EXPECT_EQ(tokens_of("f(\"one \"\n  \"two\")"), tokens_of("f(\"one two\")"));
  EXPECT_EQ(tokens_of("#define A \\\n  b\n"), tokens_of("#define A b\n"));
}

TEST(Tokens, a_change_of_meaning_changes_them) {
  EXPECT_NE(tokens_of("a < b"), tokens_of("a <= b"));
  EXPECT_NE(tokens_of("a + +b"), tokens_of("a ++b"));
  EXPECT_NE(tokens_of("int a"), tokens_of("inta"));
  EXPECT_NE(tokens_of("\"a b\""), tokens_of("\"a  b\""));
  EXPECT_NE(tokens_of(R"("\x1" "2")"), tokens_of(R"("\x12")"));
  EXPECT_NE(tokens_of("#define F(x) y"), tokens_of("#define F (x) y"));
  EXPECT_NE(tokens_of("#define A b\nc\n"), tokens_of("#define A b c\n"));
  EXPECT_NE(tokens_of("#pragma pack(1)\n"), "");
}

TEST(Tokens, a_literal_may_look_like_a_comment) {
  EXPECT_NE(tokens_of("\"http://a\""), tokens_of("\"http://b\""));
  EXPECT_NE(tokens_of(R"("\" // a")"), tokens_of(R"("\" // b")"));
  EXPECT_NE(tokens_of("R\"x(\" )\"\n// a)x\""), tokens_of("R\"x(\" )\"\n// b)x\""));
  EXPECT_EQ(tokens_of("'\"' // a"), tokens_of("'\"' // b"));
}

TEST(Tokens, a_source_may_end_anywhere) {
  const std::string source = "#define F(x) R\"a(b)a\" \"c\\\"\" '\\'' /* d */ 1'0 // e\n";
  for (std::size_t size = 1; size <= source.size(); ++size)
    EXPECT_TRUE(tokens_of(source.substr(0, size)).starts_with("#\n")) << size;
}

}  // namespace
}  // namespace holdfast::tools
