#pragma once

// Starts, signals and stops the member of one machine: by systemd, or as a process of this user.

#include <optional>
#include <string>
#include <vector>

#include "real/cli/machine/installation.h"
#include "real/config/config.h"

namespace holdfast::tools {

// Returns true if a process has locked this data directory.
bool is_directory_in_use(const std::string& directory);

// Returns the id of the process that has the log of this data directory open, or 0.
int process_in(const std::string& directory);

struct ProcessState {
  // The keys whose values in the process differ from its file, or from the wanted certificates.
  std::vector<std::string> stale_keys;
  std::string release;
  // The member waits for a first start, or for others from which it can recover.
  bool lacks_log = false;
};

// Asks the running member of `config`.  Returns nullopt if it does not answer.
std::optional<ProcessState> ask_process(const real::Config& config);

// With Supervisor::kNobody these functions do nothing, but stop() fails if a member runs.
class MemberProcess {
 public:
  // `request` must outlive this object.
  MemberProcess(const InstallRequest& request, std::string directory);

  const std::string& unit() const { return unit_; }

  // The file to which a process of this user writes its log.
  std::filesystem::path log_file() const;

  // Returns false if systemd would not start the member at a boot.
  bool is_enabled() const;
  // Also makes systemd read the unit's drop-ins.
  SetupResult<void> enable() const;

  // Stops the member if it runs, and starts it.  `config` is what its file says.
  SetupResult<void> restart(const real::Config& config) const;
  SetupResult<void> reload() const;
  // Also disables the unit.
  SetupResult<void> stop() const;

 private:
  SetupResult<void> systemctl(std::vector<std::string> words) const;
  SetupResult<void> start_detached(const real::Config& config) const;
  bool send(int signal) const;

  const InstallRequest& request_;
  const std::string directory_;
  const std::string unit_;
};

}  // namespace holdfast::tools
