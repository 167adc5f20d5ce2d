#pragma once

// The flags --to and --until, with which a restore stops before the end of its backup.

#include <cstdint>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "protocol/model/types.h"

#include "real/cli/setup/files.h"

namespace holdfast::tools {

struct LimitArguments {
  std::optional<std::uint64_t> to;
  std::optional<std::string> until;

  bool is_set() const { return to || until; }
};

void add_limit_options(CLI::App& command, LimitArguments& limit);

struct ChosenEnd {
  Position end;
  // Whole lines that say what is kept, and what is not.
  std::string text;
};

// Finds where the restore ends under `limit`.  Fails if nothing of the backup would be left or, for
// the log of a service, too little to rebuild the service's state.
SetupResult<ChosenEnd> choose_end(const std::string& backup, const LimitArguments& limit);

}  // namespace holdfast::tools
