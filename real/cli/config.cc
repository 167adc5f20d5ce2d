#include "real/cli/config.h"

#include <cstdlib>
#include <utility>

#include "real/cli/call.h"
#include "real/client/cluster_config.h"
#include "real/config/folder.h"
#include "real/member/data_directory.h"

namespace holdfast::tools {
namespace {

std::optional<std::string> which_cluster(const std::string& found) {
  complain("which cluster? Give --config FILE, or set HOLDFAST_CONFIG; " + found,
           real::ExitCode::kUsage);
  return std::nullopt;
}

std::optional<std::string> file_at(const std::string& place) {
  const auto file = real::client_configuration_at(place);
  return file ? *file : which_cluster(file.error());
}

}  // namespace

std::optional<std::string> default_config_or_complain() {
  const char* const named = std::getenv("HOLDFAST_CONFIG");
  if (named != nullptr) return *named != '\0' ? named : which_cluster("that variable is empty");
  const std::string folder = "/etc/holdfast";
  if (real::configurations_in(folder).empty())
    return which_cluster(folder + " has no configuration");
  return file_at(folder);
}

std::optional<real::Config> load_or_complain(const std::string& place) {
  const auto file = file_at(place);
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
