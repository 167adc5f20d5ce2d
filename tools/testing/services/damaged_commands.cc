#include "tools/testing/services/damaged_commands.h"

#include <algorithm>
#include <array>

#include "protocol/env/hash.h"

namespace holdfast::testing {
namespace {

// Each may replace a word or a number.
constexpr std::array<std::string_view, 14> kOddWords{"",
                                                     "0",
                                                     "-1",
                                                     "1.5",
                                                     "2147483648",
                                                     "9223372036854775807",
                                                     "18446744073709551616",
                                                     "1e999",
                                                     "x",
                                                     "null",
                                                     "[]",
                                                     "\"\"",
                                                     "\xff\xfe",
                                                     std::string_view("\0", 1)};

bool is_in_word(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

std::string repeated(std::string_view text, std::size_t times) {
  std::string all;
  for (; times > 0; --times)
    all += text;
  return all;
}

void damage(std::string& text, std::string_view other, std::uint64_t seed) {
  const auto below = [&seed](std::size_t end) { return (seed = mix(seed, end)) % end; };
  const std::size_t at = below(text.size() + 1);
  std::size_t from = at;
  std::size_t to = at;
  while (from > 0 && is_in_word(text[from - 1]))
    --from;
  while (to < text.size() && is_in_word(text[to]))
    ++to;
  const std::size_t kind = below(10);
  if (kind == 0) {
    text.resize(at);
  } else if (kind == 1 && at < text.size()) {
    text[at] = static_cast<char>(text[at] ^ (1 << below(8)));
  } else if (kind == 2) {
    text.erase(at, 1 + below(8));
  } else if (kind == 3) {
    text.replace(at, text.size(), other.substr(below(other.size() + 1)));
  } else if (kind == 4) {
    text.insert(at, repeated(text.substr(at, 1 + below(8)), 1 + below(200)));
  } else if (kind <= 6) {
    // A cut at any length may split one of these characters.
    text.replace(from, to - from, repeated("a", below(2)) + repeated("\xc3\xa9", 1 + below(200)));
  } else {
    text.replace(from, to - from, kOddWords[below(kOddWords.size())]);
  }
}

}  // namespace

std::string damaged_command(std::string command, std::string_view other, std::uint64_t seed) {
  damage(command, other, seed);
  if (mix(seed, 1) % 4 == 0) damage(command, other, mix(seed, 2));
  return command;
}

}  // namespace holdfast::testing
