#pragma once

// Makes this machine match one configuration, or takes one step of a restore on it.  Each step can
// be killed at any moment and repeated.  machine.h describes the steps.

#include <array>
#include <cstdint>
#include <filesystem>
#include <string>

#include "real/cli/machine/report.h"
#include "real/config/config.h"

namespace holdfast::tools {

enum class InstallStep : std::uint8_t {
  kLook,
  kInstall,
  kStop,
  kStage,
  kSwap,
  kDiscard,
  kPutBack,
  kCommit,
};

// The values of `holdfast install --step`, in the order of InstallStep.
inline constexpr std::array<const char*, 8> kInstallSteps{
    "look", "install", "stop", "stage", "swap", "discard", "put-back", "commit"};

// The ids of the cluster that a restore replaces, and of the one that it makes.
struct RestoreIds {
  std::uint64_t old_cluster = 0;
  std::uint64_t new_cluster = 0;
};

// Who runs the member.
enum class Supervisor : std::uint8_t {
  kSystemd,
  kUser,    // a detached process of this user, which runs from the cluster's folder
  kNobody,  // only files are written
};

struct InstallRequest {
  InstallStep step = InstallStep::kInstall;
  // The member may begin a new log, together with all other members.
  bool founds = false;
  // The program of a service, or empty.
  std::string program{};
  RestoreIds ids{};
  // For kStage: the path of the backup.  If it is empty, the backup is the rest of standard input.
  std::string backup{};

  Supervisor supervisor = Supervisor::kSystemd;
  // Where the machine keeps its file.  The name of the systemd unit follows from the file's name.
  std::filesystem::path target{};
  std::filesystem::path units = "/etc/systemd/system";
};

// Requires: config.self is set, and `config` means the same when its text is at `request.target`.
SetupResult<MachineReport> carry_out(const real::Config& config, const InstallRequest& request);

}  // namespace holdfast::tools
