#include "scenarios/subjects/services/damaged_commands.h"

#include <algorithm>
#include <array>
#include <vector>

#include "protocol/env/hash.h"

namespace holdfast::testing {
namespace {

// damage() replaces a word or a number of a command with one of these.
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

// The numbers of value bits in signed and unsigned integers, and in a float and a double.
constexpr std::array<unsigned, 9> kWidths{7, 8, 15, 16, 24, 31, 32, 53, 63};

constexpr std::size_t kCommandBytesMax = (1 << 20) - 48;

bool is_figure(char c) {
  return c >= '0' && c <= '9';
}

bool is_in_word(char c) {
  return is_figure(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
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
    // The word becomes a long series of two-byte UTF-8 characters, at an even or an odd offset.  So
    // code that shortens the text to a fixed number of bytes can split a character.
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

std::optional<std::string> with_larger_number(std::string command, std::uint64_t seed) {
  std::vector<std::size_t> starts;
  for (std::size_t at = 0; at < command.size(); ++at)
    if (is_figure(command[at]) && (at == 0 || !is_figure(command[at - 1]))) starts.push_back(at);
  if (starts.empty()) return std::nullopt;
  const std::size_t from = starts[mix(seed, 1) % starts.size()];
  const std::size_t to = std::min(command.find_first_not_of("0123456789", from), command.size());
  const std::uint64_t power = std::uint64_t{1} << kWidths[mix(seed, 2) % kWidths.size()];
  return command.replace(from, to - from, std::to_string(power + 1 + mix(seed, 3) % 100));
}

std::string stretched_command(std::string command, std::uint64_t seed) {
  const std::size_t size = kCommandBytesMax >> (mix(seed, 1) % 2 * (1 + mix(seed, 2) % 10));
  if (command.empty()) command = "a";
  const std::size_t at = mix(seed, 3) % command.size();
  return command.insert(at, size - std::min(size, command.size()), command[at]);
}

}  // namespace holdfast::testing
