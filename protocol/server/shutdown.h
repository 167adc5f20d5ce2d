#pragma once

// Shuts a member down in an orderly way, so that clients see no failover.  The shutdown has three
// stages, each with a time limit:
//
//   handing over   a coordinator finishes its writes and passes its role to another member
//   draining       new requests are refused, and the requests in progress finish
//   flushing       the last responses leave the machine

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>

#include "protocol/link/live_callbacks.h"
#include "protocol/link/loop.h"
#include "protocol/node.h"
#include "protocol/server/dispatcher.h"

namespace holdfast::protocol_server {

class Shutdown {
 public:
  // Functions that act on all of the member's endpoints (the network addresses at which clients
  // connect) together.
  struct Endpoints {
    std::function<void(Request, Dispatcher::Reply)> handle;
    // Makes the endpoints refuse all new requests.
    std::function<void()> wind_down;
    // Returns the number of requests that wait for their responses.
    std::function<std::size_t()> waiting;
  };

  // The references must outlive this object, and the node's fibers must end before it is destroyed.
  // `drain_time` limits the wait for requests in progress.
  Shutdown(Loop& loop,
           const Node& node,
           const Dispatcher& dispatcher,
           Endpoints endpoints,
           Duration drain_time = Duration::seconds(2));

  // Starts the shutdown.  Call it at most once, and not from code that the node is running, such as
  // a fiber or a callback.
  void begin();

  // True once the shutdown is complete and the process may exit.
  bool is_over() const { return stage_ == Stage::kOver; }

  void check_state() const;

 private:
  enum class Stage : std::uint8_t { kNotBegun, kHandingOver, kDraining, kFlushing, kOver };

  void check();
  bool hands_over();
  std::optional<NodeId> next_successor() const;
  bool may_yet_answer(NodeId other) const;
  void enter(Stage stage, Duration at_most);

  Loop& loop_;
  const Node& node_;
  const Dispatcher& dispatcher_;
  Endpoints endpoints_;
  const Duration drain_time_;
  Stage stage_ = Stage::kNotBegun;
  // When the present stage ends at the latest.
  Instant deadline_;
  // True while a request to hand over the coordinator's role is in progress.
  bool is_asking_ = false;
  LiveCallbacks requests_;
  // The members to which this one has passed the role during the shutdown.  If the role has come
  // back, they are stopping too, or are unfit.
  std::set<NodeId> tried_;
  Timer timer_;
};

}  // namespace holdfast::protocol_server
