#pragma once

// Gather lets a fiber wait until enough nodes have replied to a request, or until a deadline.
// Requests to a quorum are built on it.

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/env/check.h"
#include "protocol/env/node_id.h"

#include "protocol/fiber/event.h"

namespace holdfast {

// Collects at most one reply from each node for one request.  The object must outlive all waits on
// it.
template <typename Reply>
class Gather {
 public:
  explicit Gather(Scheduler& scheduler) : arrived_(scheduler) {}

  // Stores the reply of the node `from`.  Returns false, and keeps the first reply, if that node
  // has already replied.
  bool offer(NodeId from, Reply reply) {
    HOLDFAST_REQUIRE(from != NodeId{});
    if (answered(from)) return false;
    const auto after =
        std::ranges::find_if(replies_, [from](const auto& entry) { return from < entry.first; });
    replies_.emplace(after, from, std::move(reply));
    arrived_.notify_all();
    return true;
  }

  // Discards the reply of the node `from`, which may then reply again.
  void forget(NodeId from) {
    std::erase_if(replies_, [from](const auto& entry) { return entry.first == from; });
  }

  // Makes the waiting fibers check their condition again.
  void wake() { arrived_.notify_all(); }

  bool answered(NodeId from) const {
    for (const auto& [id, reply] : replies_) {
      if (id == from) return true;
    }
    return false;
  }

  // Returns the replies sorted by node id, so that no decision depends on their order of arrival.
  const std::vector<std::pair<NodeId, Reply>>& replies() const { return replies_; }

  // Waits until `enough(replies())` is true or `deadline` is reached, and returns the last result
  // of `enough`.  `enough` is called immediately, after every reply, and at the deadline, so a
  // reply that has arrived by then counts.
  template <typename Enough>
  [[nodiscard]] bool wait_until(Instant deadline, Enough enough) {
    return arrived_.await_until(deadline, [&] { return enough(replies_); });
  }

 private:
  std::vector<std::pair<NodeId, Reply>> replies_;
  Event arrived_;
};

}  // namespace holdfast
