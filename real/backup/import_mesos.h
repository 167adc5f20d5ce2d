#pragma once

// Imports the log of one replica of the Apache Mesos replicated log into a member's data directory.

#include <string>

#include "protocol/model/replica_store.h"

#include "real/config/config.h"

namespace holdfast::real {

// Copies the Mesos log in the directory `source` into the empty data directory of the member in
// `config`.  No process may have `source` open, and it is not modified.  Fails with
// StoreError::Kind::kForeign, and changes nothing, if `source` holds no log, if it belongs to a
// holdfast member, or if the data directory is not empty.  After any other error the data directory
// must be removed.  Requires: config.self is set, and this member has never voted in the cluster of
// `config`, because its Paxos promises would be forgotten.
StoreResult<void> import_mesos(const std::string& source, const Config& config);

}  // namespace holdfast::real
