#pragma once

// What `holdfast install` finds on a machine, and the JSON in which that travels over ssh.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/model/replica_store.h"

#include "real/cli/setup/files.h"

namespace holdfast::tools {

struct MachineReport {
  // In ascending order of disturbance.  Each action includes writing the file.
  enum class Action : std::uint8_t {
    kNothing,
    kWrite,    // the process is left alone
    kReload,   // SIGHUP
    kStart,    // no process runs
    kRestart,  // the member is away for a moment
  };

  // What an installation does, or would do.
  Action action = Action::kNothing;
  // The keys in which the file differs from the machine's file, or from what its process uses.
  std::vector<std::string> changed_keys{};
  // The file that the machine had, without certificates and key.  Empty if it had none.
  std::string file{};
  // Warnings and hints for the operator.
  std::vector<std::string> notes{};

  // The owner of the data directory.  Both are 0 if no member has run there.
  std::uint64_t cluster = 0;
  NodeId member{};
  std::uint64_t free_bytes = 0;
  bool is_running = false;
  bool is_of_service = false;
  // A drop-in of the unit names the program.
  bool has_program = false;
  // A restore has been broken off while it exchanged the data, so the machine refuses to start.
  bool is_swapping = false;

  // The restore that the request names is committed on the machine.
  bool is_committed = false;
  // The metadata and end of a stopped directory, if it can be opened (see Machine).
  std::optional<Restored> stored{};
};

// Returns one line of JSON.
std::string report_json(const SetupResult<MachineReport>& outcome);

// Returns nullopt unless the last line of `output` is from report_json().
std::optional<SetupResult<MachineReport>> report_in(const std::string& output);

}  // namespace holdfast::tools
