#include "real/config/folder.h"

#include <filesystem>
#include <vector>

#include "real/client/cluster_config.h"
#include "real/config/config.h"

namespace holdfast::real {

namespace fs = std::filesystem;

tl::expected<std::string, std::string> member_configuration_at(const std::string& place) {
  std::error_code ignored;
  if (!fs::is_directory(place, ignored)) return place;
  std::vector<std::string> files = configurations_in(place);
  // Files that are only for clients are dropped.  A file that cannot be loaded is kept, because it
  // may be the member's file that the operator meant.
  std::erase_if(files, [](const std::string& file) {
    const auto config = load_config(file);
    return config && !config->self;
  });
  if (files.size() == 1) return files.front();
  std::string found = files.empty() ? "has no configuration of a member" : "has several:";
  for (const std::string& file : files)
    found += " " + fs::path(file).filename().string();
  return tl::unexpected("which member? Give --config FILE; " + place + " " + found);
}

}  // namespace holdfast::real
