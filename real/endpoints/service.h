#pragma once

// Connects a Dispatcher, which starts clients' requests on a Node (a member's protocol code), to a
// real machine.  The machine runs the node's event handlers, and supplies the state of its
// connections and the wall clock.  Optionally the requests are recorded for a later replay
// (real/record/recording.h).

#include <cstddef>
#include <functional>
#include <vector>

#include "protocol/server/dispatcher.h"

#include "real/disk/disk_watch.h"
#include "real/ports/event_loop.h"
#include "real/ports/machine.h"
#include "real/record/recording.h"

namespace holdfast::real {

// Returns the callbacks through which a Dispatcher uses this machine.  Each request that starts is
// written to `recording`, unless that is null.  Both arguments must outlive the dispatcher.
Dispatcher::Host dispatcher_host(Machine& machine, Recording* recording);

class Service : public Dispatcher {
 public:
  // All fields but `recording` are described in Dispatcher::Limits (protocol/server/dispatcher.h).
  struct Limits {
    std::size_t requests_max = Dispatcher::Limits().requests_max;
    RequestHandler::Limits answers = {};
    std::size_t awaiting_max = Dispatcher::Limits().awaiting_max;
    const DiskWatch* disk = nullptr;
    // Each request that starts is written to this recording, unless it is null.
    Recording* recording = nullptr;
    std::vector<ListedMember> founders = {};
    std::function<void(MemberStatus&)> describe = {};
  };

  // The references must outlive the service, and the node's fibers must end before the service is
  // destroyed.
  Service(Node& node, EventLoop& loop, Machine& machine, Limits limits);
};

}  // namespace holdfast::real
