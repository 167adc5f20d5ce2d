#pragma once

// The desk of a member on this machine.

#include <cstddef>
#include <functional>
#include <vector>

#include "protocol/service/desk.h"

#include "real/disk/disk_watch.h"
#include "real/ports/event_loop.h"
#include "real/ports/machine.h"
#include "real/record/recording.h"

namespace holdfast::real {

class Service : public Desk {
 public:
  // As Desk::Limits.
  struct Limits {
    std::size_t requests_max = Desk::Limits().requests_max;
    Answers::Limits answers = {};
    std::size_t awaiting_max = Desk::Limits().awaiting_max;
    const DiskWatch* disk = nullptr;
    // Hears of every request that begins; null: nobody writes it down.
    Recording* recording = nullptr;
    std::vector<ListedMember> founders = {};
    std::function<void(MemberStatus&)> describe = {};
  };

  // All outlive it; the node's fibers end before it.
  Service(Node& node, EventLoop& loop, Machine& machine, Limits limits);
};

}  // namespace holdfast::real
