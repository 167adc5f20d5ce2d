#pragma once

// Finds the members for a client whose list is outdated.  It asks at every address behind
// ClientOptions::seeds, and at the addresses of the client's file that the list no longer has.

#include <cstddef>
#include <optional>

#include "protocol/client/dialer.h"

namespace holdfast::protocol_client {

class SeedSearch {
 public:
  // Returns the newest member list that a machine reports by `deadline`.  The search ends early at
  // a member that is in touch with a coordinator.  If a distant machine has accepted the connection
  // by `deadline`, the search waits for its answers until `latest` at most.
  std::optional<ListOfMembers> run(Dialer& dialer,
                                   const ClientOptions& options,
                                   Instant deadline,
                                   Instant latest = {});

  // Returns `failed`.  But if the error is kUnreachable, and the last search found only another
  // cluster behind the seeds, returns that cluster's refusal.
  Failed explain(Failed failed) const;

  // Returns the id of a restored cluster if the last search has met one (Channel::heir()), and
  // otherwise 0.  The search has then returned only that cluster's list.
  std::uint64_t heir() const { return heir_; }

 private:
  std::uint64_t heir_ = 0;
  std::optional<Failed> refusal_;
  // The searches in a row that have found no list.
  std::size_t failures_ = 0;
};

}  // namespace holdfast::protocol_client
