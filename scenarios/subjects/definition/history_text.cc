#include "scenarios/subjects/definition/history_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>
#include <vector>

namespace holdfast::testing {
namespace {

constexpr std::string_view kFields =
    "number name role key member called returned outcome input output";
constexpr std::string_view kBlanks = " \t\r";

// The names are in the order of the enumerators of Role and Outcome.
using Names = std::array<std::string_view, 3>;
constexpr Names kRoles = {"write", "read", "other"};
constexpr Names kOutcomes = {"ok", "failed", "unknown"};

template <typename T>
using Parsed = tl::expected<T, std::string>;

std::string word(const std::string& text) {
  const std::string field = in_quotes(text);
  const bool is_plain =
      !text.empty() && field.size() == text.size() + 2 && text.find(' ') == std::string::npos;
  return is_plain ? text : field;
}

template <typename Number>
bool parse_number(std::string_view text, Number& number, int base = 10) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size();
}

template <typename Enum>
bool parse_name(std::string_view text, const Names& names, Enum& value) {
  const auto index = std::ranges::find(names, text) - names.begin();
  value = static_cast<Enum>(index);
  return index < std::ssize(names);
}

// Takes a quoted field from the front of `rest`, which begins just after the opening quote.
Parsed<std::string> take_quoted(std::string_view& rest) {
  std::string field;
  while (!rest.empty() && rest.front() != '"') {
    unsigned char byte = 0;
    if (rest.front() != '\\') {
      field += rest.front();
      rest.remove_prefix(1);
    } else if (rest.starts_with("\\\"") || rest.starts_with("\\\\")) {
      field += rest[1];
      rest.remove_prefix(2);
    } else if (rest.size() >= 4 && rest[1] == 'x' && parse_number(rest.substr(2, 2), byte, 16)) {
      field += static_cast<char>(byte);
      rest.remove_prefix(4);
    } else {
      return tl::unexpected<std::string>(
          R"(unknown escape; write \", \\ or \x and two hexadecimal digits)");
    }
  }
  if (rest.empty()) return tl::unexpected<std::string>("a closing quote is missing");
  rest.remove_prefix(1);
  return field;
}

Parsed<std::vector<std::string>> split(std::string_view rest) {
  std::vector<std::string> fields;
  while (true) {
    rest.remove_prefix(std::min(rest.find_first_not_of(kBlanks), rest.size()));
    if (rest.empty()) return fields;
    if (rest.front() != '"') {
      rest.remove_prefix(fields.emplace_back(rest.substr(0, rest.find_first_of(kBlanks))).size());
      continue;
    }
    rest.remove_prefix(1);
    auto field = take_quoted(rest);
    if (!field) return tl::unexpected(field.error());
    fields.push_back(std::move(*field));
  }
}

Parsed<Call> parse_call(std::vector<std::string> fields) {
  if (fields.size() != 10) {
    return tl::unexpected(std::to_string(fields.size()) +
                          " fields instead of these 10: " + std::string(kFields));
  }
  const auto wrong = [&](std::size_t i, std::string_view wanted) {
    return tl::unexpected(in_quotes(fields[i]) + " is not " + std::string(wanted));
  };
  Call call;
  std::int64_t called = 0;
  std::int64_t returned = Instant::never().ns();
  if (!parse_number(fields[0], call.number)) return wrong(0, "the number of a call");
  if (!parse_name(fields[2], kRoles, call.role)) return wrong(2, "a role: write, read or other");
  if (!parse_number(fields[4], call.member.value)) return wrong(4, "a member: 0 to 255");
  if (!parse_number(fields[5], called)) return wrong(5, "a time in whole nanoseconds");
  if (!parse_name(fields[7], kOutcomes, call.outcome))
    return wrong(7, "an outcome: ok, failed or unknown");
  if (call.outcome == Outcome::kUnknown) {
    if (fields[6] != "-") return wrong(6, "-, although the outcome is unknown");
  } else if (!parse_number(fields[6], returned) || returned < called) {
    return wrong(6, "a time in whole nanoseconds, at or after the beginning of the call");
  }
  call.called = Instant::at(called);
  call.returned = Instant::at(returned);
  call.name = std::move(fields[1]);
  call.key = std::move(fields[3]);
  call.input = std::move(fields[8]);
  call.output = std::move(fields[9]);
  return call;
}

}  // namespace

std::string in_quotes(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string field = "\"";
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      field += {'\\', c};
    } else if (byte < ' ' || byte > '~') {
      field += {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
    } else {
      field += c;
    }
  }
  return field + '"';
}

std::string to_text(const History& history) {
  std::string text = "# " + std::string(kFields) + '\n';
  for (const Call& call : history) {
    const bool is_unknown = call.outcome == Outcome::kUnknown;
    for (const std::string& field :
         {std::to_string(call.number),
          word(call.name),
          std::string(kRoles.at(static_cast<std::size_t>(call.role))),
          word(call.key),
          std::to_string(int{call.member.value}),
          std::to_string(call.called.ns()),
          is_unknown ? "-" : std::to_string(call.returned.ns()),
          std::string(kOutcomes.at(static_cast<std::size_t>(call.outcome))),
          in_quotes(call.input),
          in_quotes(call.output)})
      text.append(field).push_back(' ');
    text.back() = '\n';
  }
  return text;
}

tl::expected<History, std::string> parse_history(std::string_view text) {
  History history;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const std::size_t first = line.find_first_not_of(kBlanks);
    if (first == std::string_view::npos || line[first] == '#') continue;
    Parsed<Call> call = split(line).and_then(parse_call);
    if (call && !history.empty() && call->number <= history.back().number)
      call = tl::unexpected<std::string>("the numbers of the calls must ascend");
    if (!call)
      return tl::unexpected<std::string>("line " + std::to_string(number) + ": " + call.error());
    history.push_back(std::move(*call));
  }
  return history;
}

}  // namespace holdfast::testing
