#pragma once

// Implements `holdfast restore FOLDER`, which restores and starts the machines of a folder that
// `holdfast prepare-restore` wrote.

#include <string>

#include "protocol/env/time.h"

namespace holdfast::tools {

struct RestoreRunArguments {
  // The cluster's folder, or that of one machine in it.
  std::string folder;
  // The path of the backup, if the file has moved since `holdfast prepare-restore`.
  std::string input;
  // The program to start for machines that have a loopback address, such as holdfastd.
  std::string program;
  // If true, a data directory is replaced even if it belongs to another cluster than the one that
  // this restore is meant to replace.
  bool replaces_any = false;
  Duration patience;
};

// Prints what it does, and returns the exit code.
int restore_machines(const RestoreRunArguments& arguments);

}  // namespace holdfast::tools
