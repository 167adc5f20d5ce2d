#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "protocol/env/files.h"

#include "protocol/model/replica_store.h"

#include "storage/files/file_env.h"
#include "storage/leveldb_store.h"

namespace holdfast::storage {

struct DurableOptions {
  // See FileEnv.
  std::size_t log_zeros = kLogZeros;
  // LevelDB alone does not sync directories.  Tests switch it off to see that the loss is noticed.
  bool syncs_directories = true;
};

// A replica's store as it must be built: LevelDB over the files of a machine, which must outlive
// it, with names made durable.
std::shared_ptr<ReplicaStore> make_durable_store(Files& files,
                                                 const std::string& path,
                                                 const LevelDbOptions& options = {},
                                                 const DurableOptions& durable = {});

}  // namespace holdfast::storage
