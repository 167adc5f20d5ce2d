#pragma once

// The store of a member: a durable store that keeps the member's state when it is closed, and can
// rebuild itself at its opening if it is damaged (docs/internals/storage.md, Repair).

#include <atomic>
#include <cstdint>
#include <memory>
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
  // open() fails if it meets damage after this many findings within a day.
  std::size_t findings_max = 2;
  // The number of members, for a store that has no list of them.  0 if it is unknown.
  std::size_t members = 0;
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

  // See LevelDbStore::check_state().
  void check_state() const;

 private:
  StoreResult<Restored> open_store();
  StoreResult<Restored> open_or_rebuild();
  StoreResult<void> refuse_failing_device(StoreError::Cause cause = StoreError::Cause::kNone) const;
  StoreResult<void> rebuild_store(const StoreError& damage);
  StoreResult<Rebuilt> salvage_and_copy(const StoreError& damage);
  StoreResult<Rebuilt> copy(const Salvage& salvage, const std::string& to);
  StoreResult<void> refuse_loss(const Salvage& salvage,
                                const Rebuilt& rebuilt,
                                const StoreError& damage) const;
  void correct_times();
  void end_repair_if_due(const Metadata& metadata);
  void remove_damaged();

  std::uint64_t wall_ms() const { return options_.wall_ms ? options_.wall_ms() : 0; }

  Files& files_;
  const std::string path_;
  const LevelDbOptions options_;
  const DurableOptions durable_;
  const RepairOptions repair_;
  DurableEnv env_;
  Replacement replacement_;
  std::shared_ptr<LevelDbStore> store_;
  bool is_open_ = false;
  bool is_removal_due_ = false;
  Opening opening_;
  std::vector<PastFinding> findings_;
  std::atomic<bool> is_repairing_ = false;
};

}  // namespace holdfast::storage
