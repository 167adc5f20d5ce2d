#include "protocol/link/units.h"

#include <charconv>
#include <iterator>
#include <limits>
#include <span>

#include "protocol/env/check.h"

namespace holdfast::real {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t factor;
};

constexpr Unit kTimes[] = {{"us", 1'000},
                           {"ms", 1'000'000},
                           {"s", 1'000'000'000},
                           {"m", 60'000'000'000},
                           {"h", 3'600'000'000'000},
                           {"d", 86'400'000'000'000}};
constexpr Unit kSizes[] = {
    {"B", 1}, {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"TiB", std::int64_t{1} << 40}};

tl::expected<std::int64_t, std::string> parse(std::string_view text,
                                              std::span<const Unit> units,
                                              std::string_view how) {
  std::int64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, number);
  const std::string_view name(stopped, static_cast<std::size_t>(end - stopped));
  for (const Unit& unit : units) {
    if (error != std::errc() || number < 0 || unit.name != name) continue;
    if (number > std::numeric_limits<std::int64_t>::max() / unit.factor) break;
    return number * unit.factor;
  }
  return tl::unexpected("\"" + std::string(text) + "\" is not valid; write " + std::string(how));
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
  const auto ns = parse(
      text, kTimes, "a whole number with the unit us, ms, s, m, h or d, like \"250ms\" or \"10s\"");
  if (!ns) return tl::unexpected(ns.error());
  return Duration::nanoseconds(*ns);
}

tl::expected<std::uint64_t, std::string> parse_size(std::string_view text) {
  const auto bytes =
      parse(text, kSizes, "a whole number with the unit B, KiB, MiB, GiB or TiB, like \"512KiB\"");
  if (!bytes) return tl::unexpected(bytes.error());
  return static_cast<std::uint64_t>(*bytes);
}

std::string write_duration(Duration time) {
  return write(time.ns(), kTimes);
}

std::string write_size(std::uint64_t bytes) {
  return write(static_cast<std::int64_t>(bytes), kSizes);
}

std::string size_text(std::uint64_t bytes) {
  const Unit* unit = std::begin(kSizes);
  while (unit + 1 != std::end(kSizes) && bytes >= static_cast<std::uint64_t>(unit[1].factor))
    ++unit;
  const auto factor = static_cast<std::uint64_t>(unit->factor);
  std::string text = std::to_string(bytes / factor);
  // Two digits at least, where there are more.
  const std::uint64_t tenths = bytes % factor * 10 / factor;
  if (text.size() == 1 && tenths > 0) text.append(".").append(std::to_string(tenths));
  return text.append(" ").append(unit->name);
}

}  // namespace holdfast::real
