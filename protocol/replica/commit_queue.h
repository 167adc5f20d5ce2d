#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/env/amount.h"
#include "protocol/env/disk.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/fiber/event.h"
#include "protocol/model/replica_store.h"
#include "protocol/model/run_map.h"
#include "protocol/replica/inline_function.h"

namespace holdfast {

// Group commit for a replica.  The queue collects changes into batches, writes and syncs one batch
// at a time, and delays actions such as replies until the changes that they depend on are durable.
//
// A change is *staged* when it has been applied in memory and queued here.  All changes that are
// staged while a batch is being synced form the next batch.
//
// Learned records (those whose value is known to be chosen) can be staged *lazily*: they join the
// next batch, but do not start one.  They do start a batch once there are many of them, because a
// replica that only learns would otherwise keep the log in memory and forget it at a restart.
//
// Learned records that a voting member fetches to catch up can be staged *apart*.  They collect in
// a separate buffer, which is written only when it is full, so several batches may be written
// before them.  The buffer joins the next batch early if another change depends on it or replaces
// one of its records.
class CommitQueue {
 public:
  // The number of a batch.  Batches become durable in the order of their numbers.
  using Sequence = std::uint64_t;

  using Failed = std::function<void(const StoreError&)>;

  // An action that is delayed until a batch is durable.  Its inline storage is large enough to hold
  // a reply.
  using Effect = InlineFunction<400>;

  static constexpr std::size_t kLazyPositionsMax = 8192;
  static constexpr std::size_t kLazyBytesMax = 1 << 20;

  // `disk` and `scheduler` must outlive the queue.  `failed` is called once, when writing a batch
  // has failed, and no delayed effect runs after that.  `apart_bytes` is the size at which the
  // buffer of records staged apart is written.  If it is 0, stage_apart() behaves like
  // stage_lazily().
  CommitQueue(Disk& disk,
              Scheduler& scheduler,
              std::shared_ptr<ReplicaStore> store,
              Failed failed,
              std::size_t apart_bytes = 0);

  // Sets the directory's count of synced batches (protocol/model/lineage.h) to the value found on
  // the disk.  Counting starts with the first batch whose metadata lists a boot.  A batch raises
  // the count only if it has a change from stage().
  void restore_count(std::uint64_t count) { count_ = count; }

  void stage(const Metadata& metadata);

  // Like stage(), but does not raise the directory's count.  For changes in what this member
  // remembers of the other members.
  void stage_uncounted(const Metadata& metadata);
  // Stages `run`, and replaces any staged records for the same positions.
  void stage(const RecordRun& run);
  void stage_lazily(const RecordRun& run);
  // Stages learned records in the separate buffer for fetched records.
  void stage_apart(const RecordRun& run);
  // Stages the contents of the separate buffer lazily, so that they go with the next batch.  Call
  // when no more fetched records will come, or when another change relies on them.
  void join();

  // Makes the records staged lazily or apart start a batch as soon as the disk is free.
  void hurry();

  // Returns true if so many records are staged lazily or apart that they start a batch by
  // themselves.
  bool crowded() const {
    return lazy_positions_.is_full() || lazy_bytes_.is_full() || whole_piece();
  }

  // Returns the batch that contains the most recent change.  Once that batch is durable, so are all
  // changes so far, except for records staged lazily or apart.
  Sequence last_staged() const { return wanted_ ? next_ : in_flight_ ? next_ - 1 : durable_; }

  Sequence durable() const { return durable_; }

  // Returns roughly how many bytes are waiting behind the batch that is being written, or 0 if no
  // batch is being written.
  std::size_t waiting_bytes() const {
    return in_flight_ ? memory_of(records_) + held_.size() * sizeof(Held) : 0;
  }

  // Runs `effect` once the batch last_staged() is durable, and inside this call if it is durable
  // already.  Effects run in the order of these calls.  Returns true if the effect had to be
  // delayed.
  bool when_durable(Effect effect);

  // Waits until the batch `sequence` is durable.  Call only from a fiber.
  void wait(Sequence sequence);
  // Like wait(), but returns false if the deadline comes first.
  [[nodiscard]] bool wait_until(Sequence sequence, Instant deadline);

  // Starts writing the next batch, if one is needed and no batch is being written.  Call this each
  // time the node has finished handling an event.  `finished` is called when the batch has become
  // durable, before the delayed effects run.
  void begin(const std::function<void(const WriteBatch&)>& finished);

  // Hashes all state that affects future behaviour, so that the model checker can compare states.
  void add_state(StateHash& hash) const;

  // Returns true if the batch that is being written has several positions.
  bool is_batch_shared() const {
    if (!job_ || job_->batch.actions.empty()) return false;
    return job_->batch.actions.front().first.position < job_->batch.actions.back().last();
  }

  // Checks the derived state against its source (protocol/env/amount.h).
  void check_state() const;

 private:
  struct Job {
    WriteBatch batch;
    // The records that were staged apart.  The store writes them after `batch`, and the order
    // matters only for speed.
    //
    // The store, LevelDB, puts these records into a file of their own, and starts another file for
    // later writes.  It has to merge files whose ranges of positions overlap.  `batch` may rewrite
    // a recent vote to mark that vote as learned.  If `batch` is written first, the rewritten
    // record goes into the same file as the vote, and causes no overlap.
    WriteBatch apart;
    std::optional<StoreError> error;
  };

  struct Held {
    Sequence sequence;
    Effect effect;
    // Used only by the model checker: a hash that stands for the values that the effect has
    // captured.
    StateName name;
  };

  static std::size_t memory_of(const RunMap& records) {
    return records.bytes() + records.positions() * RecordRun::kEntryBytes;
  }

  bool whole_piece() const { return apart_bytes_max_ > 0 && memory_of(apart_) >= apart_bytes_max_; }

  void put(const RecordRun& run);
  void on_written();
  void release_held();

  Disk& disk_;
  Scheduler& scheduler_;
  std::shared_ptr<ReplicaStore> store_;
  Failed failed_;
  std::size_t apart_bytes_max_;
  Event became_durable_;

  std::optional<Metadata> metadata_;
  RunMap records_;
  // The number and the size of the records staged lazily since the last batch began.
  Amount lazy_positions_{Limit::kLazyPositions, kLazyPositionsMax};
  Amount lazy_bytes_{Limit::kLazyBytes, kLazyBytesMax};
  // The records staged apart.  None of them is in `records_`.
  RunMap apart_;
  // True if the staged changes require a batch to be written.
  bool wanted_ = false;
  // `is_counted_` is true if the staged changes raise the directory's count.  `count_` is the count
  // of the last batch that has begun.
  bool is_counted_ = false;
  std::uint64_t count_ = 0;
  bool in_flight_ = false;
  bool dead_ = false;
  // The number of the batch that is being collected.  The batch being written, if any, has the
  // number before it.
  Sequence next_ = 1;
  Sequence durable_ = 0;
  // The delayed effects, in the order of their batch numbers.
  std::vector<Held> held_;
  std::shared_ptr<Job> job_;
  std::function<void(const WriteBatch&)> finished_;
};

}  // namespace holdfast
