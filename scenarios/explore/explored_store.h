#pragma once

// The interface of the store in which a member keeps its records under the model checker.  It adds
// fault injection and state hashing to ReplicaStore.

#include <vector>

#include "protocol/env/state_hash.h"

#include "protocol/model/replica_store.h"

#include "sim/explore/node_factory.h"

namespace holdfast::scenarios {

class ExploredStore : public ReplicaStore {
 public:
  // Makes the next write or deletion fail.  If `done` is true, the change takes effect although it
  // reports a failure.
  virtual void refuse_next(bool done) = 0;

  // Returns every disk image that a power failure could leave; there is always at least one.  The
  // store must not be used after this call.
  virtual std::vector<explore::Image> survivors() const = 0;

  // Adds to `hash` all state that distinguishes this store from other stores.
  virtual void add_state(StateHash& hash) const = 0;
};

}  // namespace holdfast::scenarios
