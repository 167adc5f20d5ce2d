#include "real/service/service.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "real/wire/monotonic.h"

namespace holdfast::real {
namespace {

Dispatcher::Host host_of(Machine& machine, Recording* recording) {
  Dispatcher::Host host{
      .step = [&machine](const Dispatcher::Host::Body& body) { machine.step(body); },
      .connected = [&machine] { return machine.network().versions(); }};
  host.wall_ms = wall_clock_ms;
  if (recording != nullptr) host.record = std::bind_front(&Recording::requests, recording);
  return host;
}

}  // namespace

Service::Service(Node& node, EventLoop& loop, Machine& machine, Limits limits)
    : Dispatcher(node,
                 loop,
                 host_of(machine, limits.recording),
                 {.requests_max = limits.requests_max,
                  .answers = limits.answers,
                  .awaiting_max = limits.awaiting_max,
                  .disk = limits.disk,
                  .founders = std::move(limits.founders),
                  .describe = std::move(limits.describe)}) {}

}  // namespace holdfast::real
