#include "tools/holdfast-sim/base/judges_off.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "properties/catalog.h"
#include "tools/holdfast-sim/base/choice.h"

namespace holdfast::tools {

std::vector<std::string_view> judges_off(const scenarios::Subject& subject,
                                         std::string_view profile) {
  if (profile != name_of(sim::Profile::kBeyond) || !subject.runs_log()) return {};
  const auto all = subject.properties();
  std::vector<std::string_view> names;
  for (const properties::CatalogEntry& entry : properties::catalog()) {
    if (!is_active(*entry.info, properties::Profile::kBeyond) &&
        std::ranges::count(all, entry.info) != 0)
      names.push_back(entry.info->name);
  }
  return names;
}

std::string judges_off_line(const scenarios::Subject& subject, std::string_view profile) {
  const std::vector<std::string_view> names = judges_off(subject, profile);
  if (names.empty()) return "";
  return fmt::format("judges that are off in profile {}: {}\n", profile, fmt::join(names, ", "));
}

}  // namespace holdfast::tools
