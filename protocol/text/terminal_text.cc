#include "protocol/text/terminal_text.h"

#include <cstddef>
#include <cstdint>
#include <cstring>

namespace holdfast::protocol_text {
namespace {

// Returns the length in bytes of the first character of `text`, or 0 if it is a control character
// or not UTF-8.
std::size_t printable_length(std::string_view text) {
  const auto first = static_cast<unsigned char>(text.front());
  if (first < 0x80) return first >= 0x20 && first != 0x7f ? 1 : 0;
  if (first < 0xc2 || first > 0xf4) return 0;
  const std::size_t length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  if (text.size() < length) return 0;
  std::uint32_t code = first & (0x7fu >> length);
  for (const char c : text.substr(1, length - 1)) {
    const auto next = static_cast<unsigned char>(c);
    if ((next & 0xc0) != 0x80) return 0;
    code = code << 6 | (next & 0x3fu);
  }
  // This is the smallest printable code point for each length.  A smaller one is an overlong
  // encoding or, with two bytes, a C1 control character.
  constexpr std::uint32_t kSmallest[] = {0, 0, 0xa0, 0x800, 0x10000};
  const bool is_surrogate = code >= 0xd800 && code <= 0xdfff;
  return code < kSmallest[length] || code > 0x10ffff || is_surrogate ? 0 : length;
}

// Returns true if each of the eight bytes is from ' ' to '~'.
bool is_printable_ascii(const char* bytes) {
  constexpr std::uint64_t kOnes = 0x0101010101010101;
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return ((word | (word + kOnes) | (word - ' ' * kOnes)) & 0x80 * kOnes) == 0;
}

// Returns the number of bytes before the first one that needs an escape.
std::size_t printable_prefix(std::string_view text) {
  std::size_t end = 0;
  while (end < text.size()) {
    const std::string_view rest = text.substr(end);
    const bool has_word = rest.size() >= 8 && is_printable_ascii(rest.data());
    const std::size_t length = has_word ? 8 : printable_length(rest);
    if (length == 0) break;
    end += length;
  }
  return end;
}

std::string escape_of(char c) {
  if (c == '\n') return "\\n";
  if (c == '\r') return "\\r";
  if (c == '\t') return "\\t";
  constexpr std::string_view kDigits = "0123456789abcdef";
  const auto byte = static_cast<unsigned char>(c);
  return {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 0xfu]};
}

std::string escape_except(std::string_view text, std::string_view kept) {
  std::string safe;
  safe.reserve(text.size());
  while (true) {
    const std::size_t length = printable_prefix(text);
    safe += text.substr(0, length);
    if (length == text.size()) return safe;
    safe += kept.contains(text[length]) ? std::string(1, text[length]) : escape_of(text[length]);
    text.remove_prefix(length + 1);
  }
}

}  // namespace

std::string terminal_text(std::string_view text) {
  return escape_except(text, "");
}

bool is_printable(std::string_view text) {
  return printable_prefix(text) == text.size();
}

std::string terminal_lines(std::string_view text) {
  return escape_except(text, "\n\t");
}

}  // namespace holdfast::protocol_text
