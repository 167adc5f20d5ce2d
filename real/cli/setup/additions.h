#pragma once

// Adds the folder of a machine or a client to a cluster's folder, and notes in pending.toml what
// remains to be done.  Both functions return the text for the operator, and can be repeated.

#include <string>

#include "real/cli/setup/cluster_folder.h"
#include "real/cli/setup/config_text.h"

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
  // The path of the service's program on that machine, or empty for that of the others.
  std::string program = {};
  // The id of the member that it replaces, or 0.
  unsigned replaces = 0;
};

SetupResult<std::string> write_new_machine(ClusterFolder& folder,
                                           const NewMachineArguments& arguments);

// `client` is NAME or NAME:ROLE,ROLE.
SetupResult<std::string> write_new_client(ClusterFolder& folder,
                                          const std::string& client,
                                          PemForm form);

}  // namespace holdfast::tools
