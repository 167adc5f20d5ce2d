#pragma once

// The flag --replay of a service's program: it applies the commands of a backup without a cluster,
// and compares the answers with those that the log records.

#include <cstdint>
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

// The exit code of a replay that has found no difference only because it has compared no answer.
inline constexpr int kExitNothingCompared = 16;

struct Replayed {
  std::uint64_t commands = 0;
  // How many of the commands have an answer that a check or a snapshot in the log confirms.
  std::uint64_t compared = 0;

  std::string text() const;
};

// Prints a line for each command to `out`.
tl::expected<Replayed, ReplayFailure> replay_backup(
    const std::string& file,
    const ServiceType& type,
    const std::vector<protocol_service::CommandSkip>& skips,
    std::FILE* out);

}  // namespace holdfast::tools
