#include "protocol/replica/commit_queue.h"

#include <utility>

#include "protocol/env/check.h"

namespace holdfast {

CommitQueue::CommitQueue(Disk& disk,
                         Scheduler& scheduler,
                         std::shared_ptr<ReplicaStore> store,
                         Failed failed,
                         std::size_t apart_bytes)
    : disk_(disk),
      scheduler_(scheduler),
      store_(std::move(store)),
      failed_(std::move(failed)),
      apart_bytes_max_(apart_bytes),
      became_durable_(scheduler) {
  HOLDFAST_REQUIRE(store_ != nullptr);
  HOLDFAST_REQUIRE(failed_ != nullptr);
}

// The member's status in the metadata can imply that every position up to some point is learned.
// So join() adds the fetched records that wait in a separate buffer to the same batch.
void CommitQueue::stage(const Metadata& metadata) {
  join();
  stage_uncounted(metadata);
  is_counted_ = true;
}

void CommitQueue::stage_uncounted(const Metadata& metadata) {
  metadata_ = metadata;
  wanted_ = true;
}

void CommitQueue::put(const RecordRun& run) {
  const Action& record = run.first;
  if (apart_.first_from(record.position) != nullptr) join();
  const RecordRun* const before = records_.find(record.position, run.last());
  HOLDFAST_CHECK(record.learned || before == nullptr || !before->first.learned, record.position);
  records_.set(run);
}

void CommitQueue::stage(const RecordRun& run) {
  put(run);
  wanted_ = is_counted_ = true;
}

void CommitQueue::stage_lazily(const RecordRun& run) {
  // No reply waits for a lazily staged record, so a crash may lose it.  That is safe only for a
  // learned record.
  HOLDFAST_REQUIRE(run.first.learned, run.first.position);
  put(run);
  lazy_positions_.add(run.count());
  lazy_bytes_.add(run.size());
  if (crowded()) wanted_ = true;
}

void CommitQueue::stage_apart(const RecordRun& run) {
  HOLDFAST_REQUIRE(run.first.learned, run.first.position);
  if (apart_bytes_max_ == 0 || records_.find(run.first.position, run.last()) != nullptr) {
    stage_lazily(run);
    return;
  }
  apart_.set(run);
  if (whole_piece()) wanted_ = true;
}

void CommitQueue::join() {
  for (const RecordRun& run : apart_.take())
    stage_lazily(run);
}

void CommitQueue::hurry() {
  join();
  if (lazy_positions_.used() > 0) wanted_ = true;
}

bool CommitQueue::when_durable(Effect effect) {
  const Sequence sequence = last_staged();
  if (sequence <= durable_) {
    effect();
    return false;
  }
  HOLDFAST_CHECK(held_.empty() || held_.back().sequence <= sequence, sequence);
  held_.push_back({sequence, std::move(effect), scheduler_.moment()});
  return true;
}

void CommitQueue::wait(Sequence sequence) {
  HOLDFAST_REQUIRE(dead_ || sequence <= last_staged(), sequence, last_staged());
  became_durable_.await([&] { return durable_ >= sequence; });
}

bool CommitQueue::wait_until(Sequence sequence, Instant deadline) {
  HOLDFAST_REQUIRE(dead_ || sequence <= last_staged(), sequence, last_staged());
  return became_durable_.await_until(deadline, [&] { return durable_ >= sequence; });
}

void CommitQueue::begin(const std::function<void(const WriteBatch&)>& finished) {
  if (!wanted_ || in_flight_ || dead_) return;
  HOLDFAST_CHECK(job_ == nullptr, next_);
  HOLDFAST_CHECK(held_.empty() || held_.front().sequence == next_, next_);
  const bool has_count = count_ != 0 || (metadata_ && !metadata_->boots.empty());
  if (std::exchange(is_counted_, false) && has_count) ++count_;
  if (metadata_) metadata_->count = count_;
  job_ = std::make_shared<Job>();
  job_->batch.metadata = std::move(metadata_);
  metadata_.reset();
  job_->batch.actions = records_.take();
  if (whole_piece()) job_->apart = {.metadata = {}, .actions = apart_.take(), .apart = true};
  job_->batch.count = job_->apart.count = count_;
  HOLDFAST_CHECK(!job_->batch.empty() || !job_->apart.empty(), next_);
  lazy_positions_.clear();
  lazy_bytes_.clear();
  wanted_ = false;
  in_flight_ = true;
  ++next_;
  finished_ = finished;
  // The disk job shares ownership of its batch and of the store, because the node may be destroyed
  // before the job ends.
  disk_.submit(
      Lane::kCommit,
      [job = job_, store = store_] {
        StoreResult<void> result;
        if (!job->batch.empty()) result = store->write(job->batch);
        if (result && !job->apart.empty()) result = store->write(job->apart);
        if (!result) job->error = result.error();
      },
      [this] { on_written(); });
}

void CommitQueue::on_written() {
  HOLDFAST_CHECK(in_flight_);
  in_flight_ = false;
  const std::shared_ptr<Job> job = std::move(job_);
  if (job->error) {
    dead_ = true;
    failed_(*job->error);
    return;
  }
  HOLDFAST_CHECK(durable_ + 1 == next_ - 1, durable_, next_);
  durable_ = next_ - 1;
  if (!job->batch.empty()) finished_(job->batch);
  if (!job->apart.empty()) finished_(job->apart);
  release_held();
  became_durable_.notify_all();
}

// An effect may append further effects to `held_`, so the loop uses an index.  The new effects
// belong to later batches.
void CommitQueue::release_held() {
  std::size_t released = 0;
  while (released < held_.size() && held_[released].sequence <= durable_) {
    Effect effect = std::move(held_[released].effect);
    ++released;
    effect();
  }
  held_.erase(held_.begin(), held_.begin() + static_cast<std::ptrdiff_t>(released));
}

void CommitQueue::check_state() const {
  if (dead_) return;
  records_.check_state();
  apart_.check_state();
  const std::uint64_t lazy = lazy_positions_.used();
  if (wanted_) {
    HOLDFAST_CHECK(lazy <= records_.positions(), lazy, records_.positions());
    HOLDFAST_CHECK(in_flight_, "a batch waits although the disk is free");
  } else {
    HOLDFAST_CHECK(lazy == records_.positions() && lazy_bytes_.used() == records_.bytes(), lazy);
    HOLDFAST_CHECK(!metadata_ && !is_counted_ && !crowded());
  }
  HOLDFAST_CHECK(in_flight_ == (job_ != nullptr));
  HOLDFAST_CHECK(next_ - durable_ == (in_flight_ ? 2u : 1u), next_, durable_);
  for (const Held& held : held_)
    HOLDFAST_CHECK(held.sequence > durable_ && held.sequence <= last_staged(), held.sequence);
}

}  // namespace holdfast
