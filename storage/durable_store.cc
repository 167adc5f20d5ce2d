#include "storage/durable_store.h"

#include "storage/files/directory_syncing_env.h"

namespace holdfast::storage {
namespace {

// DurableStore inherits from this struct first, so that the Env outlives the store that uses it.
struct OwnEnv {
  OwnEnv(Files& files, const DurableOptions& options)
      : file_env(files, options.log_zeros),
        env(file_env, [&files, syncs = options.syncs_directories](const std::string& path) {
          return !syncs || files.sync_directory(path) == 0;
        }) {}

  FileEnv file_env;
  DirectorySyncingEnv env;
};

class DurableStore final : private OwnEnv, public LevelDbStore {
 public:
  DurableStore(Files& files,
               const std::string& path,
               const LevelDbOptions& options,
               const DurableOptions& durable)
      : OwnEnv(files, durable),
        LevelDbStore(env, path, options) {}

  // A failure to record the clean stop is harmless, because the next start then merely begins a
  // background check of all stored entries.
  ~DurableStore() override {
    if (is_sound()) maybe(file_env.note_clean_stop());
  }
};

}  // namespace

std::shared_ptr<ReplicaStore> make_durable_store(Files& files,
                                                 const std::string& path,
                                                 const LevelDbOptions& options,
                                                 const DurableOptions& durable) {
  return std::make_shared<DurableStore>(files, path, options, durable);
}

}  // namespace holdfast::storage
