#pragma once

// How a member ends when it is told to.  A planned end is no failover: the coordinator finishes
// what is in flight and hands over, and appends that come meanwhile are sent on.
//
//     handing over ---> draining ---> farewell ---> over

#include <cstddef>
#include <cstdint>
#include <functional>

#include "protocol/link/loop.h"
#include "protocol/node.h"
#include "protocol/service/dispatcher.h"

namespace holdfast::protocol_service {

class Shutdown {
 public:
  // All ways by which clients come.
  struct Endpoints {
    std::function<void(Request, Dispatcher::Reply)> handle;
    // From now on requests are refused.
    std::function<void()> wind_down;
    // Requests that wait for their answers.
    std::function<std::size_t()> waiting;
  };

  // Everything given outlives it, and the node's fibers end before it.
  Shutdown(Loop& loop, const Node& node, const Dispatcher& dispatcher, Endpoints endpoints);

  // Once.  Not from inside a step.
  void begin();

  // The process may end.
  bool is_over() const { return stage_ == Stage::kOver; }

 private:
  enum class Stage : std::uint8_t { kNotBegun, kHandingOver, kDraining, kFlushing, kOver };

  void check();
  bool hands_over();
  void enter(Stage stage, Duration at_most);

  Loop& loop_;
  const Node& node_;
  const Dispatcher& dispatcher_;
  Endpoints endpoints_;
  Stage stage_ = Stage::kNotBegun;
  // Of the stage.
  Instant deadline_;
  // A request to hand over is under way.
  bool is_asking_ = false;
  Timer timer_;
};

}  // namespace holdfast::protocol_service
