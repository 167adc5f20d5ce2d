#pragma once

#include <functional>
#include <string>

#include "protocol/link/journal.h"

#include "real/config/config.h"
#include "real/config/exit_code.h"
#include "real/member/member.h"
#include "real/service/client_endpoint.h"

namespace holdfast::real {

struct DaemonOptions {
  // At SIGHUP certificates are read again, and this is given what the configuration's file says
  // now, if it is sound.
  std::function<void(const Config&)> reread = nullptr;
  // A further way in for clients; none: there is none.
  OpenEndpoint open_endpoint = nullptr;
  // See Member::trace_to; empty: none.
  std::string trace_file;
  MemberExtras extras;
};

// Runs the member that `config` is for until SIGTERM or SIGINT, or until its storage fails.  Says
// everything an operator needs to `journal`.  Requires: config.self.
ExitCode run_daemon(const Config& config, Journal& journal, const DaemonOptions& options = {});

}  // namespace holdfast::real
