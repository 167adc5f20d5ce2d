#pragma once

// The ports at which a member serves operators and clients: client_address, http_address and
// grpc_address.  This is only an interface, so that holdfast::member links no server.

#include <functional>
#include <memory>
#include <string>

#include "protocol/host.h"

#include "real/member/member.h"

namespace holdfast::real {

class StopSignals;

// The ports of one Member, which must outlive them.  They belong to the member's thread.
class MemberPorts {
 public:
  // Closes the ports and ends the member.
  virtual ~MemberPorts() = default;

  // Returns the callbacks for Member::boot().
  virtual Member::Callbacks callbacks() = 0;

  // Called before run().  `signals` holds any signal that arrived while the member was restarting
  // within this process, so that run() can still handle it.  `signals` must outlive run().
  virtual void use(StopSignals& /*signals*/) {}

  // Runs the member until it fails, has to start again, or has handed over after SIGTERM or SIGINT.
  // SIGHUP reloads the certificates.
  virtual void run() = 0;

  // Ends the member.  Returns true if it has to be opened again, with `config` as this call has
  // changed it: after an invitation, or after `holdfast init --running`.
  virtual bool end_for_restart(Config& config) = 0;
};

// Opens the ports, or logs why it cannot.  The arguments must outlive the ports.
using OpenedPorts = tl::expected<std::unique_ptr<MemberPorts>, ExitCode>;
using OpenPorts = OpenedPorts (*)(const Config& config, Journal& journal, Member& member);

// Returns `callbacks` with the calls that `host` needs, which come first.
inline Member::Callbacks with_host(Member::Callbacks callbacks, Host& host) {
  const auto add = [&host](std::function<void()>& callback, void (Host::*first)()) {
    callback = [&host, first, second = callback] {
      (host.*first)();
      if (second) second();
    };
  };
  add(callbacks.ready, &Host::ready);
  add(callbacks.elected, &Host::elected);
  add(callbacks.lost, &Host::lost);
  return callbacks;
}

// Returns the folder for the files of a state machine or a service.  It is inside the log's folder,
// so that it never outlives the log that it was computed from: whatever replaces or deletes the log
// takes these files with it.
inline std::string state_folder(const Config& config) {
  return config.self->data_directory + "/log/state";
}

}  // namespace holdfast::real
