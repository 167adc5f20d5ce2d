#include "real/config/folder.h"

#include <algorithm>
#include <filesystem>

#include "real/config/config.h"

namespace holdfast::real {

namespace fs = std::filesystem;

std::vector<std::string> configurations_in(const std::string& folder) {
  std::vector<std::string> files;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    const fs::path& path = at->path();
    if (path.extension() == ".toml" && path.filename() != "example.toml") files.push_back(path);
  }
  std::ranges::sort(files);
  return files;
}

tl::expected<std::string, std::string> member_configuration_at(const std::string& place) {
  std::error_code ignored;
  if (!fs::is_directory(place, ignored)) return place;
  std::vector<std::string> files = configurations_in(place);
  // A file that cannot be read may be the one that was meant.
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
