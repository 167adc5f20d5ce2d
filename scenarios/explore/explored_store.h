#pragma once

// What a member of the checker keeps its records in.

#include <vector>

#include "protocol/env/state_hash.h"

#include "protocol/model/replica_store.h"

#include "sim/explore/node_factory.h"

namespace holdfast::scenarios {

class ExploredStore : public ReplicaStore {
 public:
  // The next write or deletion fails; `done`: it has happened all the same.
  virtual void refuse_next(bool done) = 0;

  // What may be left after the power failed; never none.  Of a store that is asked for nothing
  // else afterwards.
  virtual std::vector<explore::Image> survivors() const = 0;

  // What tells it from other stores.
  virtual void add_state(StateHash& hash) const = 0;
};

}  // namespace holdfast::scenarios
