#include "real/endpoints/service.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "real/wire/monotonic.h"

namespace holdfast::real {

Dispatcher::Host dispatcher_host(Machine& machine, Recording* recording) {
  Dispatcher::Host host{
      .step = [&machine](const Dispatcher::Host::Body& body) { machine.step(body); },
      .connected = [&machine] { return machine.network().versions(); }};
  host.wall_ms = wall_clock_ms;
  if (recording != nullptr) host.record = std::bind_front(&Recording::requests, recording);
  return host;
}

Service::Service(Node& node, EventLoop& loop, Machine& machine, Limits limits)
    : Dispatcher(node,
                 loop,
                 dispatcher_host(machine, limits.recording),
                 {.requests_max = limits.requests_max,
                  .answers = limits.answers,
                  .awaiting_max = limits.awaiting_max,
                  .disk = limits.disk,
                  .founders = std::move(limits.founders),
                  .describe = std::move(limits.describe)}) {}

}  // namespace holdfast::real
