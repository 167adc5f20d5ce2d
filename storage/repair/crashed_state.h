#pragma once

// Finds the state of a member that has crashed and then meets damage, from its checkpoint
// (checkpoint.h).

#include <string>

#include <leveldb/env.h>

#include "protocol/model/replica_store.h"

namespace holdfast::storage {

// Writes the file STATE, as if the member had closed its store, and returns true.  Returns false if
// there is a valid one already, or if damage may hide a part of the state.  Fails if the device
// refuses a read or the write, so that an error which may pass does not cost the member its vote.
StoreResult<bool> save_crashed_state(leveldb::Env& env, const std::string& path);

}  // namespace holdfast::storage
