#pragma once

// Through whom the clients of this member write: through itself while it coordinates, else through
// whom it takes for the coordinator.  Who that is, the members' elector decides.

#include <cstdint>
#include <optional>
#include <set>

#include "protocol/client/messages.h"
#include "protocol/node.h"

namespace holdfast::protocol_service {

class Leadership {
 public:
  // `node` outlives it.
  explicit Leadership(Node& node);

  // For fibers.  Waits until somebody coordinates, or `deadline`: nothing when it is this member,
  // else what to tell a client.  Calls that wait return in the order in which they came, so that
  // the appends of a stream keep theirs through an election.
  std::optional<Failed> lead(Instant deadline);

  // Writes in the present term.  Requires of what is written: lead() has succeeded.
  Log::Writer writer() { return node_.log().current_writer(); }

  // For fibers.  Waits until this member knows of a coordinator; false at `deadline`.
  bool await_coordinator(Instant deadline);

  // A term of this member began or ended.
  void on_term() { changed_.notify_all(); }

 private:
  class Waiter;

  Node& node_;
  Event changed_;
  // Of those who wait for a coordinator.
  std::set<std::uint64_t> waiters_;
};

// The failed election or write, as a client is told.
Failed failed_write(Failure failure);

}  // namespace holdfast::protocol_service
