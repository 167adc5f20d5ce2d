#pragma once

#include <functional>
#include <string>

#include "protocol/link/journal.h"

#include "real/config/config.h"
#include "real/config/exit_code.h"
#include "real/endpoints/client_endpoint.h"
#include "real/member/member.h"
#include "real/member/member_ports.h"

namespace holdfast::real {

class ServiceRunner;

struct DaemonOptions {
  // On SIGHUP the daemon reads its configuration file and its certificates again.  If the file is
  // valid, this function is called with the new configuration.
  std::function<void(const Config&)> reread = nullptr;
  // Opens an additional endpoint for clients, such as gRPC.  It may be null.
  OpenEndpoint open_door = nullptr;
  // The file to which the member writes its protocol events (Member::trace_to()), or "" for no such
  // file.
  std::string trace_file;
  MemberExtras extras;
  // The service inside the member (service_runner.h), or null for a plain log.
  ServiceRunner* service = nullptr;
};

// Runs the member that `config` describes until SIGTERM or SIGINT arrives, or until its storage
// fails.  All messages for the operator are logged to `journal`.  Requires: config.self is set.
ExitCode run_daemon(const Config& config, Journal& journal, const DaemonOptions& options = {});

// Opens a daemon's ports for a member whose state machine writes the log.  Clients cannot append,
// truncate or set limits there.  All arguments but `options` must outlive the ports.
OpenedPorts open_operator_ports(const Config& config,
                                Journal& journal,
                                Member& member,
                                const DaemonOptions& options);

}  // namespace holdfast::real
