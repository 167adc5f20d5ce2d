#pragma once

// The command `holdfast service`, and what `holdfast upgrade` does for a service.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "protocol/client/survey.h"

#include "real/cli/call.h"

namespace holdfast::tools {

void add_service_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

// What the programs of all members and listeners say about the next version of their service.
struct ServiceUpgrade {
  // The version in the log, and the highest one that all machines support.  Both are 0 for a plain
  // log.
  std::uint32_t present = 0;
  std::uint32_t possible = 0;
  // A line for each machine that prevents the upgrade to a version which another machine supports.
  std::vector<std::string> obstacles = {};
  // A message if the machines run services with different names, or else "".  Such a difference
  // prevents finishing the upgrade.
  std::string other_names = {};
};

ServiceUpgrade plan_service_upgrade(real::Client& client, const real::Survey& found);

// Raises the version to `plan.possible`, prints the result and the obstacles, and returns the exit
// code.
int raise_service_version(const Call& call, const ServiceUpgrade& plan);

}  // namespace holdfast::tools
