#include "real/config/tunables.h"

#include "protocol/env/check.h"

#include "protocol/text/units.h"

namespace holdfast::real {
namespace {

using Setting = NodeOptions::Setting;

std::string range_of(const Setting& setting) {
  const std::string max = value_text(setting, setting.numbers.max);
  return setting.unit == Setting::Unit::kCount ? std::to_string(setting.numbers.min) + " to " + max
                                               : "at most " + max;
}

}  // namespace

std::string value_text(const Setting& setting, std::int64_t value) {
  switch (setting.unit) {
    case Setting::Unit::kCount:
      return std::to_string(value);
    case Setting::Unit::kBytes:
      return write_size(static_cast<std::uint64_t>(value));
    case Setting::Unit::kTime:
      return write_duration(Duration::nanoseconds(value));
  }
  HOLDFAST_UNREACHABLE("unit of a setting");
}

std::string tunables_text() {
  const NodeOptions defaults = Setting::defaults(Setting::Place::kConfiguration);
  std::string text =
      "# All settings are optional; these are the defaults.  Give all members the same.\n"
      "[tunables]\n";
  for (const Setting& setting : NodeOptions::settings()) {
    if (!setting.is_in(Setting::Place::kConfiguration)) continue;
    const std::string value = value_text(setting, setting.value_in(defaults));
    const std::string_view quote = setting.unit == Setting::Unit::kCount ? "" : "\"";
    text.append("\n# ").append(setting.text).append(" (").append(range_of(setting)).append(")\n");
    text.append(setting.name).append(" = ").append(quote).append(value).append(quote).append("\n");
  }
  return text;
}

}  // namespace holdfast::real
