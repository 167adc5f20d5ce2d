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

std::string left_out_line(const std::vector<std::string>& left_out) {
  if (left_out.empty()) return "";
  return fmt::format("turned off by the test: {}\n", fmt::join(left_out, ", "));
}

std::string left_out_text(const scenarios::Subject& subject, std::string_view profile) {
  std::string text;
  if (const auto names = judges_off(subject, profile); !names.empty())
    text = fmt::format("judges that are off in profile {}: {}\n", profile, fmt::join(names, ", "));
  return text + left_out_line(subject.left_out());
}

}  // namespace holdfast::tools
