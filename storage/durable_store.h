#pragma once

// Assembles a replica's LevelDB store with all the layers that it needs to survive a power failure.

#include <cstddef>
#include <memory>
#include <string>

#include "protocol/env/files.h"

#include "protocol/model/replica_store.h"

#include "storage/files/directory_syncing_env.h"
#include "storage/files/file_env.h"
#include "storage/leveldb_store.h"

namespace holdfast::storage {

struct DurableOptions {
  // How many bytes of zeros are written at a time to preallocate space at the end of a write-ahead
  // log; see files/file_env.h.
  std::size_t log_zeros = kLogZeros;
  // Whether to sync directories, which LevelDB alone does not do.  Tests turn this off to check
  // that the resulting data loss is detected.
  bool syncs_directories = true;
};

// LevelDB's Env for one database, which makes file names durable as well as file contents.
class DurableEnv {
 public:
  // `files` must outlive this object.
  DurableEnv(Files& files, const DurableOptions& options);

  leveldb::Env& get() { return syncing_env_; }

  // See FileEnv::note_clean_stop().
  bool note_clean_stop() { return file_env_.note_clean_stop(); }

 private:
  FileEnv file_env_;
  DirectorySyncingEnv syncing_env_;
};

// Creates a LevelDbStore in the directory `path`, on a DurableEnv.  `files` must outlive the store.
std::shared_ptr<LevelDbStore> make_leveldb_store(Files& files,
                                                 const std::string& path,
                                                 const LevelDbOptions& options = {},
                                                 const DurableOptions& durable = {});

// The same, as a ReplicaStore.
std::shared_ptr<ReplicaStore> make_durable_store(Files& files,
                                                 const std::string& path,
                                                 const LevelDbOptions& options = {},
                                                 const DurableOptions& durable = {});

}  // namespace holdfast::storage
