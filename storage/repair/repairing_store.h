#pragma once

// The store of a member: a durable store that keeps the member's state when it is closed, and can
// repair itself at its opening if it is damaged (docs/internals/storage.md, Repair).

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "storage/durable_store.h"
#include "storage/repair/findings.h"
#include "storage/repair/rebuild.h"
#include "storage/repair/replacement.h"

namespace holdfast::storage {

class Salvage;

struct RepairOptions {
  // If false, open() fails on a damaged store.
  bool rebuilds = false;
  // After this many findings within a day, open() makes no whole copy.  After eight times as many,
  // it repairs no table either.
  std::size_t findings_max = 2;
  // The number of members, for a store that has no list of them.  0 if it is unknown.
  std::size_t members = 0;
  // Returns the free space on the store's disk.  If empty, a whole copy is simply tried.
  std::function<std::uint64_t()> free_bytes{};
};

class RepairingStore final : public ReplicaStore {
 public:
  // What open() has met and done.
  struct Opening {
    // The damage, or "".
    std::string finding;
    // True if this process has found the damage, and false if an earlier one has.
    bool is_new = false;
    std::optional<Rebuilt> rebuilt{};
  };

  struct Progress {
    // When open() has learned of the damage, in Unix milliseconds.
    std::uint64_t found_ms = 0;
    unsigned percent = 0;
    std::string finding;
  };

  // `files` must outlive the store.
  RepairingStore(Files& files,
                 std::string path,
                 LevelDbOptions options,
                 const DurableOptions& durable,
                 const RepairOptions& repair);

  // Closes the database and writes the file STATE, unless close() has done so.
  ~RepairingStore() override;

  StoreResult<Restored> open() override;
  StoreResult<void> write(const WriteBatch& batch) override;
  StoreResult<std::vector<Action>> read(Position from, Position to, std::size_t bytes_max) override;
  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override;
  StoreResult<bool> free_below(Position bound,
                               std::size_t records_max,
                               std::size_t bytes_max) override;
  StoreResult<Scrubbed> scrub(Position end, std::size_t bytes_max) override;

  // See LevelDbStore::look_at_files().  A running member calls this once a second.
  StoreResult<void> look_at_files() { return store_->look_at_files(Look::kQuick); }

  // Checks that the files are still in place, closes the database and writes the file STATE.
  // `failure` is the error for which the member has stopped, if any.  If that error or the check
  // shows damage, the damage is noted for the next start (damage_note.h).  Returns true if the
  // store was open and such a note exists.  Requires: no other call runs or follows.
  bool close(const std::optional<StoreError>& failure = std::nullopt);

  // These three require that open() has returned.  See LevelDbStore::notes().
  const std::vector<std::string>& notes() const { return store_->notes(); }

  const Opening& opening() const { return opening_; }

  const std::vector<PastFinding>& findings() const { return findings_; }

  // True from a rebuild until nothing is left to fetch or to recover.  Any thread may call it.
  bool is_repairing() const { return is_repairing_; }

  // Has a value while open() checks or repairs a damaged store.  Any thread may call it.
  std::optional<Progress> progress() const;

  // See LevelDbStore::check_state().
  void check_state() const;

 private:
  StoreResult<Restored> open_store();
  StoreResult<Restored> open_or_repair();
  StoreResult<Restored> repair_and_open(StoreResult<Restored> opened);
  void begin_repair(std::string finding);
  void note_finding(const std::string& directory);
  StoreResult<void> refuse_failing_device(std::size_t findings_max, StoreError::Cause cause) const;
  StoreResult<bool> repair_near(const std::vector<std::string>& suspects, const StoreError& damage);
  StoreResult<bool> repair_tables(const Salvage& salvage, const StoreError& damage);
  StoreResult<void> repair_all(const StoreError& damage);
  StoreResult<Rebuilt> copy(const Salvage& salvage, const StoreError& damage);
  StoreResult<void> refuse_loss(const Salvage& salvage,
                                const Rebuilt& rebuilt,
                                const StoreError& damage) const;
  void correct_times();
  void end_repair_if_due(const Metadata& metadata);
  void remove_damaged();

  std::uint64_t wall_ms() const { return options_.wall_ms ? options_.wall_ms() : 0; }

  Files& files_;
  const std::string path_;
  LevelDbOptions options_;
  const DurableOptions durable_;
  const RepairOptions repair_;
  DurableEnv env_;
  // The same files, with the reads counted in `bytes_read_`.
  ReadWatchEnv counted_env_;
  Replacement replacement_;
  std::shared_ptr<LevelDbStore> store_;
  bool is_open_ = false;
  bool is_removal_due_ = false;
  Opening opening_;
  std::vector<PastFinding> findings_;
  bool has_noted_finding_ = false;
  std::atomic<bool> is_repairing_ = false;
  std::atomic<std::uint64_t> bytes_read_ = 0;
  mutable std::mutex mutex_;
  // These two are guarded by `mutex_`.
  std::optional<Progress> progress_;
  std::uint64_t bytes_to_read_ = 1;
};

}  // namespace holdfast::storage
