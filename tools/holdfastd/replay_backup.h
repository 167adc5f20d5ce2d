#pragma once

// The flag --replay of a service's program: it applies the commands of a backup without a cluster,
// and compares the answers with those that the log records.

#include <cstdio>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/service/replicator.h"

#include "real/config/exit_code.h"

namespace holdfast::tools {

struct ReplayFailure {
  std::string text;
  real::ExitCode code = real::ExitCode::kService;
};

// Prints a line for each command to `out`.  Returns a sentence that says how much was compared.
tl::expected<std::string, ReplayFailure> replay_backup(
    const std::string& file,
    const ServiceType& type,
    const std::vector<protocol_service::CommandSkip>& skips,
    std::FILE* out);

}  // namespace holdfast::tools
