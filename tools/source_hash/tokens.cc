#include "tools/source_hash/tokens.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <vector>

namespace holdfast::tools {
namespace {

// Longer operators come first, so that the longest match wins.
constexpr std::string_view kOperators[] = {
    "<<=", ">>=", "<=>", "->*", "...", "::", "->", "++", "--", "<<", ">>", "<=", ">=", "==",
    "!=",  "&&",  "||",  "+=",  "-=",  "*=", "/=", "%=", "&=", "|=", "^=", "##", ".*"};

// This token ends a preprocessor directive.
constexpr std::string_view kEndOfLine = "\\n";

bool is_digit(char c) {
  return std::isdigit(static_cast<unsigned char>(c)) != 0;
}

bool is_of_word(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

// Returns the length of `text` up to and including the first `end` at or after `from`.
std::size_t through(std::string_view text, std::string_view end, std::size_t from) {
  const std::size_t at = text.find(end, from);
  return at == std::string_view::npos ? text.size() : at + end.size();
}

// Returns the length of the white space or comment at the start of `text`, without a newline.
std::size_t ignored_length(std::string_view text) {
  if (text.starts_with("//")) return std::min(text.find('\n'), text.size());
  if (text.starts_with("/*")) return through(text, "*/", 2);
  if (text.starts_with("\\\n") || text.starts_with("\\\r\n")) return through(text, "\n", 1);
  return text[0] == ' ' || text[0] == '\t' || text[0] == '\r' ? 1 : 0;
}

std::size_t literal_length(std::string_view text) {
  std::size_t at = 1;
  while (at < text.size() && text[at] != text[0])
    at += text[at] == '\\' ? 2 : 1;
  return std::min(at + 1, text.size());
}

// Returns the length of a name, a number, or a raw string literal with its prefix.
std::size_t word_length(std::string_view text) {
  const bool is_number = is_digit(text[0]);
  std::size_t at = 1;
  while (at < text.size() && (is_of_word(text[at]) || (is_number && text[at] == '\'')))
    ++at;
  if (text[at - 1] != 'R' || !text.substr(at).starts_with('"')) return at;
  const std::size_t open = through(text, "(", at);
  return through(text, ")" + std::string(text.substr(at + 1, open - at - 2)) + '"', open);
}

std::size_t token_length(std::string_view text) {
  if (text[0] == '"' || text[0] == '\'') return literal_length(text);
  if (is_of_word(text[0])) return word_length(text);
  for (const std::string_view candidate : kOperators)
    if (text.starts_with(candidate)) return candidate.size();
  return 1;
}

// Removes the next line from `text`, and returns its tokens.
std::vector<std::string_view> take_line(std::string_view& text) {
  std::vector<std::string_view> line;
  while (!text.empty() && text[0] != '\n') {
    std::size_t length = ignored_length(text);
    if (length == 0) {
      length = token_length(text);
      // "#define F(x)" takes an argument, and "#define F (x)" does not.
      if (line.size() == 2 && line[1] == "define" && text.substr(length).starts_with('(')) ++length;
      line.push_back(text.substr(0, length));
    }
    text.remove_prefix(length);
  }
  if (!text.empty()) text.remove_prefix(1);
  return line;
}

bool names_only_files(const std::vector<std::string_view>& line) {
  if (line.size() < 3) return false;
  if (line[0] == "import") return line[1].starts_with('"');
  return line[0] == "#" && (line[1] == "include" || (line[1] == "pragma" && line[2] == "once"));
}

// Returns true if `token` is a string literal to which a following literal can be joined.  One with
// a numeric escape cannot be, because "\x1" "2" does not mean the same as "\x12".
bool can_be_continued(std::string_view token) {
  if (!token.starts_with('"')) return false;
  for (std::size_t at = token.find('\\'); at < token.size() - 1; at = token.find('\\', at + 2))
    if (token[at + 1] == 'x' || is_digit(token[at + 1])) return false;
  return true;
}

}  // namespace

std::string tokens_of(std::string_view source) {
  std::string tokens;
  std::string_view previous;
  while (!source.empty()) {
    std::vector<std::string_view> line = take_line(source);
    if (line.empty() || names_only_files(line)) continue;
    if (line[0] == "#") line.push_back(kEndOfLine);
    for (const std::string_view token : line) {
      const bool joins = token.starts_with('"') && can_be_continued(previous);
      if (joins) tokens.resize(tokens.size() - 2);
      tokens.append(token.substr(joins ? 1 : 0)).push_back('\n');
      previous = token;
    }
  }
  return tokens;
}

}  // namespace holdfast::tools
