#include "protocol/replica/commit_queue.h"

#include <algorithm>

#include "protocol/env/check.h"

namespace holdfast {
namespace {

std::size_t bytes_of(const Action& record) {
  return record.value ? record.value->size() : 0;
}

}  // namespace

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

std::vector<Action> CommitQueue::in_order(std::vector<Action> records) {
  if (std::ranges::adjacent_find(records, std::greater_equal(), &Action::position) == records.end())
    return records;
  std::vector<Action*> order;
  order.reserve(records.size());
  for (Action& record : records)
    order.push_back(&record);
  std::ranges::stable_sort(order, {}, &Action::position);
  std::vector<Action> sorted;
  sorted.reserve(records.size());
  for (Action* const record : order) {
    if (!sorted.empty() && sorted.back().position == record->position) {
      HOLDFAST_CHECK(record->learned || !sorted.back().learned, record->position);
      sorted.pop_back();
    }
    sorted.push_back(std::move(*record));
  }
  return sorted;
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

void CommitQueue::put(const Action& record) {
  if (!apart_.empty() && record.position <= apart_last_) join();
  records_.push_back(record);
  staged_bytes_ += bytes_of(record) + kRecordBytes;
}

void CommitQueue::stage(const Action& record) {
  put(record);
  wanted_ = is_counted_ = true;
}

void CommitQueue::stage_lazily(const Action& record) {
  // No reply waits for a lazily staged record, so a crash may lose it.  That is safe only for a
  // learned record.
  HOLDFAST_REQUIRE(record.learned, record.position);
  put(record);
  lazy_positions_.add(1);
  lazy_bytes_.add(bytes_of(record));
  if (crowded()) wanted_ = true;
}

void CommitQueue::stage_apart(const Action& record) {
  HOLDFAST_REQUIRE(record.learned, record.position);
  for (; indexed_ < records_.size(); ++indexed_)
    staged_.add(records_[indexed_].position);
  if (apart_bytes_max_ == 0 || staged_.contains(record.position)) {
    stage_lazily(record);
    return;
  }
  apart_last_ = apart_.empty() ? record.position : std::max(apart_last_, record.position);
  apart_.push_back(record);
  apart_bytes_ += bytes_of(record) + kRecordBytes;
  if (whole_piece()) wanted_ = true;
}

void CommitQueue::join() {
  apart_bytes_ = 0;
  for (const Action& record : std::exchange(apart_, {}))
    stage_lazily(record);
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
  HOLDFAST_CHECK(apart_.empty() == (apart_bytes_ == 0), apart_.size(), apart_bytes_);
  const bool has_count = count_ != 0 || (metadata_ && !metadata_->boots.empty());
  if (std::exchange(is_counted_, false) && has_count) ++count_;
  if (metadata_) metadata_->count = count_;
  job_ = std::make_shared<Job>();
  job_->batch.metadata = std::move(metadata_);
  metadata_.reset();
  job_->batch.actions = in_order(std::exchange(records_, {}));
  records_.reserve(std::min(job_->batch.actions.size() * 2, 2 * kLazyPositionsMax));
  staged_ = {};
  indexed_ = 0;
  if (whole_piece()) {
    job_->apart = {.metadata = {}, .actions = in_order(std::exchange(apart_, {})), .apart = true};
    apart_bytes_ = 0;
  }
  job_->batch.count = job_->apart.count = count_;
  HOLDFAST_CHECK(!job_->batch.empty() || !job_->apart.empty(), next_);
  lazy_positions_.clear();
  lazy_bytes_.clear();
  staged_bytes_ = 0;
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
  const auto size_of_all = [](const std::vector<Action>& records) {
    std::size_t bytes = 0;
    for (const Action& record : records)
      bytes += bytes_of(record) + kRecordBytes;
    return bytes;
  };
  HOLDFAST_CHECK(staged_bytes_ == size_of_all(records_), staged_bytes_, size_of_all(records_));
  HOLDFAST_CHECK(apart_bytes_ == size_of_all(apart_), apart_bytes_, size_of_all(apart_));
  for (const Action& record : apart_)
    HOLDFAST_CHECK(record.position <= apart_last_, record.position, apart_last_);
  HOLDFAST_CHECK(indexed_ <= records_.size() && staged_.positions() <= indexed_, indexed_);
  for (std::size_t i = 0; i < indexed_; ++i)
    HOLDFAST_CHECK(staged_.contains(records_[i].position), records_[i].position);
  const std::uint64_t lazy = lazy_positions_.used();
  const std::uint64_t lazy_size = lazy_bytes_.used() + lazy * kRecordBytes;
  if (wanted_) {
    HOLDFAST_CHECK(lazy <= records_.size() && lazy_size <= staged_bytes_, lazy, lazy_size);
    HOLDFAST_CHECK(in_flight_, "a batch waits although the disk is free");
  } else {
    HOLDFAST_CHECK(lazy == records_.size() && lazy_size == staged_bytes_, lazy, lazy_size);
    HOLDFAST_CHECK(!metadata_ && !is_counted_ && !crowded());
  }
  HOLDFAST_CHECK(in_flight_ == (job_ != nullptr));
  HOLDFAST_CHECK(next_ - durable_ == (in_flight_ ? 2u : 1u), next_, durable_);
  for (const Held& held : held_)
    HOLDFAST_CHECK(held.sequence > durable_ && held.sequence <= last_staged(), held.sequence);
}

}  // namespace holdfast
