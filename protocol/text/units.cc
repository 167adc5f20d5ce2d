#include "protocol/text/units.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <limits>
#include <optional>
#include <span>

#include "protocol/env/check.h"

namespace holdfast::protocol_text {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t factor;
};

constexpr std::int64_t kUs = 1'000;
constexpr std::int64_t kMs = 1'000 * kUs;
constexpr std::int64_t kSec = 1'000 * kMs;
constexpr std::int64_t kMin = 60 * kSec;
constexpr std::int64_t kHr = 60 * kMin;
constexpr std::int64_t kDays = 24 * kHr;

// holdfast writes only these units, because every release can read them.
constexpr Unit kTimes[] = {
    {"us", kUs}, {"ms", kMs}, {"s", kSec}, {"m", kMin}, {"h", kHr}, {"d", kDays}};
constexpr Unit kSizes[] = {
    {"B", 1}, {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"TiB", std::int64_t{1} << 40}};

// These units are accepted, but never written.  A name of three or more letters may have a plural
// s.
constexpr Unit kOtherTimes[] = {{"\xc2\xb5s", kUs},
                                {"sec", kSec},
                                {"min", kMin},
                                {"hr", kHr},
                                {"hrs", kHr},
                                {"w", 7 * kDays},
                                {"week", 7 * kDays}};
constexpr Unit kOtherSizes[] = {{"byte", 1},
                                {"kB", 1'000},
                                {"KB", 1'000},
                                {"MB", 1'000'000},
                                {"GB", 1'000'000'000},
                                {"TB", 1'000'000'000'000}};

constexpr Unit kTimeWords[] = {{"day", kDays},
                               {"hour", kHr},
                               {"minute", kMin},
                               {"second", kSec},
                               {"millisecond", kMs},
                               {"microsecond", kUs}};

// Returns the factor of the unit `name`, or 0 if there is no such unit.
std::int64_t factor_in(std::span<const Unit> units, std::string_view name) {
  const bool is_plural = name.size() > 3 && name.ends_with('s');
  for (const Unit& unit : units)
    if (unit.name == name || (is_plural && unit.name == name.substr(0, name.size() - 1)))
      return unit.factor;
  return 0;
}

std::int64_t time_factor(std::string_view name) {
  return std::max(
      {factor_in(kTimes, name), factor_in(kOtherTimes, name), factor_in(kTimeWords, name)});
}

std::int64_t size_factor(std::string_view name) {
  return std::max(factor_in(kSizes, name), factor_in(kOtherSizes, name));
}

constexpr std::string_view kDecimalDigits = "0123456789";

// Removes the first `count` characters of `text`, or all if there are fewer, and returns them.
std::string_view take(std::string_view& text, std::size_t count) {
  const std::string_view taken = text.substr(0, count);
  text.remove_prefix(taken.size());
  return taken;
}

// A Term is one number with its unit, such as "1.5 GiB".
struct Term {
  std::string_view whole;
  std::string_view fraction;
  std::string_view unit;
};

std::optional<Term> take_term(std::string_view& text) {
  Term term;
  term.whole = take(text, text.find_first_not_of(kDecimalDigits));
  if (text.starts_with('.')) {
    take(text, 1);
    term.fraction = take(text, text.find_first_not_of(kDecimalDigits));
    if (term.fraction.empty()) return std::nullopt;
  }
  take(text, text.find_first_not_of(' '));
  term.unit = take(text, text.find_first_of(" 0123456789"));
  take(text, text.find_first_not_of(' '));
  return term.whole.empty() ? std::nullopt : std::optional(term);
}

// Adds the term's value, rounded down, to `sum`.  Returns false if the sum overflows.
bool add_term(const Term& term, std::int64_t factor, std::int64_t& sum) {
  std::int64_t whole = 0;
  const char* const end = term.whole.data() + term.whole.size();
  if (std::from_chars(term.whole.data(), end, whole).ec != std::errc()) return false;
  std::int64_t part = 0;
  for (auto digit = term.fraction.rbegin(); digit != term.fraction.rend(); ++digit)
    part = (part + (*digit - '0') * factor) / 10;
  return !__builtin_mul_overflow(whole, factor, &whole) &&
         !__builtin_add_overflow(sum, whole, &sum) && !__builtin_add_overflow(sum, part, &sum);
}

struct Quantity {
  std::int64_t (*factor_of)(std::string_view name);
  // Parsed values are rounded down to a multiple of this unit.
  Unit smallest;
  std::size_t terms_max;
  std::string_view how;
};

constexpr Quantity kTimeQuantity{
    time_factor,
    kTimes[0],
    std::size(kTimes) + 1,
    R"(a number with the unit us, ms, s, m (minutes), h, d or w, like "250ms" or "1h30m")"};
constexpr Quantity kSizeQuantity{
    size_factor,
    kSizes[0],
    1,
    R"(a number with the unit B, KiB, MiB, GiB, TiB, kB, MB, GB or TB, like "512KiB" or "1.5GB")"};

tl::expected<std::int64_t, std::string> parse(std::string_view text, const Quantity& quantity) {
  const auto refuse = [&](const std::string& why) {
    return tl::unexpected("\"" + std::string(text) + "\" is " + why + "; write " +
                          std::string(quantity.how));
  };
  std::string_view rest = text;
  std::int64_t sum = 0;
  std::int64_t last_factor = std::numeric_limits<std::int64_t>::max();
  for (std::size_t terms = 0; terms == 0 || !rest.empty(); ++terms) {
    const auto term = take_term(rest);
    const std::int64_t factor = term ? quantity.factor_of(term->unit) : 0;
    // Units must come in descending order, because a reader could take "1m1d" for a month and a
    // day.
    if (factor == 0 || factor >= last_factor || terms == quantity.terms_max)
      return refuse("not valid");
    if (!add_term(*term, factor, sum)) return refuse("too large");
    last_factor = factor;
  }
  sum -= sum % quantity.smallest.factor;
  // A positive value must not be rounded down to 0, because 0 often turns a limit off.
  if (sum == 0 && text.find_first_of("123456789") != std::string_view::npos)
    return refuse("less than 1" + std::string(quantity.smallest.name));
  return sum;
}

std::string write(std::int64_t number, std::span<const Unit> units) {
  HOLDFAST_REQUIRE(number >= 0 && number % units.front().factor == 0, number);
  const Unit* largest = &units.front();
  for (const Unit& unit : units)
    if (number >= unit.factor && number % unit.factor == 0) largest = &unit;
  return std::to_string(number / largest->factor).append(largest->name);
}

}  // namespace

tl::expected<Duration, std::string> parse_duration(std::string_view text) {
  const auto ns = parse(text, kTimeQuantity);
  if (!ns) return tl::unexpected(ns.error());
  return Duration::nanoseconds(*ns);
}

tl::expected<std::uint64_t, std::string> parse_size(std::string_view text) {
  const auto bytes = parse(text, kSizeQuantity);
  if (!bytes) return tl::unexpected(bytes.error());
  return static_cast<std::uint64_t>(*bytes);
}

std::string write_duration(Duration time) {
  return write(time.ns(), kTimes);
}

std::string write_size(std::uint64_t bytes) {
  return write(static_cast<std::int64_t>(bytes), kSizes);
}

std::string duration_words(Duration time) {
  std::string text;
  std::int64_t rest = time.ns();
  for (const Unit& unit : kTimeWords) {
    const std::int64_t count = rest / unit.factor;
    rest %= unit.factor;
    if (count == 0) continue;
    text.append(text.empty() ? "" : " ").append(std::to_string(count)).append(" ");
    text.append(unit.name).append(count == 1 ? "" : "s");
  }
  return text.empty() ? "0 seconds" : text;
}

std::string size_text(std::uint64_t bytes) {
  const Unit* unit = std::begin(kSizes);
  while (unit + 1 != std::end(kSizes) && bytes >= static_cast<std::uint64_t>(unit[1].factor))
    ++unit;
  const auto factor = static_cast<std::uint64_t>(unit->factor);
  std::string text = std::to_string(bytes / factor);
  // A size with one digit before the point gets one decimal place ("1.5 GiB"), unless that is 0.
  const std::uint64_t tenths = bytes % factor * 10 / factor;
  if (text.size() == 1 && tenths > 0) text.append(".").append(std::to_string(tenths));
  return text.append(" ").append(unit->name);
}

}  // namespace holdfast::protocol_text
