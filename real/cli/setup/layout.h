#pragma once

// Writes the folder of a new cluster: a folder for each member and client, and `authorities`.

#include <string>
#include <vector>

#include "real/cli/setup/files.h"

namespace holdfast::tools {

struct NewClusterArguments {
  std::vector<std::string> hosts;
  std::string name = "holdfast";
  std::string output;
  std::string data = "/var/lib/holdfast";
  unsigned port = 7001;
  // A port of 0 means that its flag was not given.
  unsigned client_port = 0;
  unsigned http_port = 0;
  unsigned grpc_port = 0;
  // Without either flag, a cluster has TLS unless it is on loopback and asks for no certificate.
  bool tls = false;
  bool clear_text = false;
  bool public_http = false;
  // Write the certificates beside the configurations, and not into them.
  bool pem_files = false;
  // The path of a service's program on the machines, or empty for a plain log.
  std::string program;
  // NAME:ROLE,ROLE
  std::vector<std::string> clients;
  // Each member's certificate has these names besides its host.
  std::vector<std::string> further_names;

  unsigned first_client_port() const { return client_port != 0 ? client_port : port + 100; }

  unsigned first_http_port() const { return http_port != 0 ? http_port : port + 200; }
};

// Returns the text for the operator, which ends with the next command.
SetupResult<std::string> write_new_cluster(NewClusterArguments arguments);

}  // namespace holdfast::tools
