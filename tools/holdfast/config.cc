#include "tools/holdfast/config.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <utility>
#include <vector>

#include "real/member/data_directory.h"

#include "tools/holdfast/call.h"

namespace holdfast::tools {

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

std::optional<std::string> default_config_or_complain() {
  const char* const named = std::getenv("HOLDFAST_CONFIG");
  const std::string place = named != nullptr && *named != '\0' ? named : "/etc/holdfast";
  std::error_code ignored;
  if (named != nullptr && named == place && !fs::is_directory(place, ignored)) return place;
  const std::vector<std::string> all = configurations_in(place);
  // A guess must not lead to another cluster, so a file that cannot be read counts as a rival.
  std::vector<std::string> of_clients;
  std::vector<std::uint64_t> clusters;
  bool is_certain = true;
  for (const std::string& file : all) {
    const auto config = real::load_config(file);
    is_certain = is_certain && config.has_value();
    if (config) clusters.push_back(config->cluster);
    if (config && !config->self) of_clients.push_back(file);
  }
  is_certain =
      is_certain && std::ranges::adjacent_find(clusters, std::not_equal_to()) == clusters.end();
  if (all.size() == 1) return all.front();
  if (!all.empty() && is_certain) return (of_clients.empty() ? all : of_clients).front();
  std::string found = all.empty() ? "has no configuration" : "has several:";
  for (const std::string& file : all)
    found += " " + fs::path(file).filename().string();
  complain("which cluster? Give --config FILE, or set HOLDFAST_CONFIG; " + place + " " + found,
           real::ExitCode::kUsage);
  return std::nullopt;
}

std::optional<real::Config> load_or_complain(const std::string& file) {
  auto config = real::load_config(file);
  if (config) return real::with_given_id(std::move(*config));
  for (const real::ConfigError& error : config.error())
    complain(error.to_text(), real::ExitCode::kUsage);
  return std::nullopt;
}

std::optional<real::Config> load_member_or_complain(const std::string& file) {
  auto config = load_or_complain(file);
  if (!config || config->self) return config;
  complain(
      file +
          ": has no [member] table, so it is a client's configuration; use the member's own file",
      real::ExitCode::kUsage);
  return std::nullopt;
}

}  // namespace holdfast::tools
