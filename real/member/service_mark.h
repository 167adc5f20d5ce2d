#pragma once

// The file `service` in a data directory says that the log holds the state of a service.  A program
// without that service must not run there, because it would let clients truncate the state.

#include <string>

#include "protocol/model/replica_store.h"

namespace holdfast::real {

inline constexpr const char* kServiceMark = "service";

// Creates the file `service`.  It is not synced, because every start of the service creates it
// again.
void mark_as_service(const std::string& directory);

// Fails with StoreError::Kind::kForeign if the directory has the file `service`.
StoreResult<void> check_no_service(const std::string& directory);

}  // namespace holdfast::real
