#include "tools/holdfast/config.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <utility>
#include <vector>

#include "real/config/folder.h"
#include "real/member/data_directory.h"

#include "tools/holdfast/call.h"

namespace holdfast::tools {

namespace fs = std::filesystem;

namespace {

std::optional<std::string> choose_in_folder(const std::string& place) {
  const std::vector<std::string> all = real::configurations_in(place);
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

}  // namespace

std::optional<std::string> default_config_or_complain() {
  const char* const named = std::getenv("HOLDFAST_CONFIG");
  if (named != nullptr && *named != '\0') return named;
  return choose_in_folder("/etc/holdfast");
}

std::optional<real::Config> load_or_complain(const std::string& place) {
  std::error_code ignored;
  const auto file = fs::is_directory(place, ignored) ? choose_in_folder(place) : place;
  if (!file) return std::nullopt;
  auto config = real::load_config(*file);
  if (config) return real::with_given_id(std::move(*config));
  for (const real::ConfigError& error : config.error())
    complain(error.to_text(), real::ExitCode::kUsage);
  return std::nullopt;
}

std::optional<real::Config> load_member_or_complain(const std::string& place) {
  const auto file = real::member_configuration_at(place);
  if (!file) complain(file.error(), real::ExitCode::kUsage);
  auto config = file ? load_or_complain(*file) : std::nullopt;
  if (!config || (config->self && config->self->id != NodeId{})) return config;
  complain(
      *file + (config->self ? ": [[members]] does not list this machine, so it cannot found a "
                              "cluster; to join one, start it with an empty directory"
                            : ": has no [member] table, so it is a client's configuration; use "
                              "the member's own file"),
      real::ExitCode::kUsage);
  return std::nullopt;
}

}  // namespace holdfast::tools
