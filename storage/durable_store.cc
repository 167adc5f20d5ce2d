#include "storage/durable_store.h"

namespace holdfast::storage {
namespace {

// DurableEnv is the first base, so that the Env outlives the store that uses it.
class DurableStore final : private DurableEnv, public LevelDbStore {
 public:
  DurableStore(Files& files,
               const std::string& path,
               const LevelDbOptions& options,
               const DurableOptions& durable)
      : DurableEnv(files, durable),
        LevelDbStore(get(), path, options) {}

  // A failure to record the clean stop is harmless, because the next start then merely begins a
  // background check of all stored entries.
  ~DurableStore() override {
    if (is_sound()) maybe(note_clean_stop());
  }
};

}  // namespace

DurableEnv::DurableEnv(Files& files, const DurableOptions& options)
    : file_env_(files, options.log_zeros),
      syncing_env_(file_env_, [&files, syncs = options.syncs_directories](const std::string& path) {
        return !syncs || files.sync_directory(path) == 0;
      }) {}

std::shared_ptr<LevelDbStore> make_leveldb_store(Files& files,
                                                 const std::string& path,
                                                 const LevelDbOptions& options,
                                                 const DurableOptions& durable) {
  return std::make_shared<DurableStore>(files, path, options, durable);
}

std::shared_ptr<ReplicaStore> make_durable_store(Files& files,
                                                 const std::string& path,
                                                 const LevelDbOptions& options,
                                                 const DurableOptions& durable) {
  return make_leveldb_store(files, path, options, durable);
}

}  // namespace holdfast::storage
