#pragma once

// Adds the folder of a machine or a client to a cluster's folder.  Both functions return the steps
// that remain, and change nothing if they fail.

#include <string>

#include "real/cli/setup/cluster_folder.h"

namespace holdfast::tools {

struct NewMachineArguments {
  // "member" or "listener".
  std::string kind;
  std::string host;
  // A port of 0 means that its flag was not given.
  unsigned port = 0;
  unsigned client_port = 0;
  unsigned http_port = 0;
  unsigned grpc_port = 0;
  // The path of the service's program on that machine, or empty for a plain log.
  std::string program = {};
};

SetupResult<std::string> write_new_machine(const ClusterFolder& folder,
                                           const NewMachineArguments& arguments);

// `client` is NAME or NAME:ROLE,ROLE.  The roles go into the files of all machines.
SetupResult<std::string> write_new_client(const ClusterFolder& folder, const std::string& client);

}  // namespace holdfast::tools
