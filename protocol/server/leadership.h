#pragma once

// Decides where a client's write goes.  If this member is the coordinator, it writes itself;
// otherwise it redirects the client to the coordinator.  This class starts no elections: class
// Elector (protocol/paxos/elector.h) does that.

#include <cstdint>
#include <optional>
#include <set>

#include "protocol/client/messages.h"
#include "protocol/node.h"

namespace holdfast::protocol_server {

class Leadership {
 public:
  // `node` must outlive this object.
  explicit Leadership(Node& node);

  // Blocks the calling fiber until there is a coordinator, or until `deadline`.  Returns nothing if
  // this member is the coordinator, and otherwise the error for the client.  Blocked calls return
  // in the order in which they were made, so that the pipelined appends of a client keep their
  // order across an election.
  std::optional<Failed> lead(Instant deadline);

  // Returns a writer for this member's present term as coordinator.  Requires: lead() has succeeded
  // for the request that will be written.
  Log::Writer writer() { return node_.log().current_writer(); }

  // Blocks the calling fiber until this member knows of a coordinator.  Returns false if `deadline`
  // passes first.
  bool await_coordinator(Instant deadline);

  // Must be called when this member becomes the coordinator or stops being it.
  void on_term() { changed_.notify_all(); }

 private:
  class Waiter;

  Node& node_;
  Event changed_;
  // The sequence numbers of the fibers that wait for a coordinator.
  std::set<std::uint64_t> waiters_;
};

// Converts the failure of an election or a write into the error that a client receives.
Failed failed_write(Failure failure);

}  // namespace holdfast::protocol_server
