#pragma once

// Implements `holdfast restore FOLDER`, which restores and starts the machines of a folder that
// `holdfast prepare-restore` wrote.

#include <string>

#include "protocol/env/time.h"

namespace holdfast::tools {

struct RestoreRunArguments {
  // The cluster's folder, or that of one machine in it.
  std::string folder;
  // The backup, if it is no longer where it was.
  std::string input;
  // What runs a machine on loopback.
  std::string program;
  // Also replace the directories of other clusters than the expected one.
  bool replaces_any = false;
  Duration patience;
};

// Prints what it does, and returns the exit code.
int restore_machines(const RestoreRunArguments& arguments);

}  // namespace holdfast::tools
