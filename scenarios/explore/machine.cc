#include "scenarios/explore/machine.h"

#include "protocol/env/check.h"

#include "storage/durable_store.h"

namespace holdfast::scenarios {
namespace {

constexpr const char* kDirectory = "/member/log";
constexpr std::size_t kNoLimit = ~std::size_t{0};

}  // namespace

Machine::Machine(const ExecutionOptions& terms)
    : terms_(terms),
      files_(sim::DirectoryModel::kStrictPosix),
      port_(files_, 1, faults_) {
  // An operator creates these directories once, before the first start.
  for (const char* const directory : {"/member", kDirectory})
    HOLDFAST_CHECK(files_.make_directory(directory) == sim::FileError::kNone);
  for (const char* const directory : {"/", "/member"})
    HOLDFAST_CHECK(files_.sync_directory(directory) == sim::FileError::kNone);
}

StoreResult<Restored> Machine::open() {
  const sim::RunningFiles running(port_);
  store_ = make_store();
  auto restored = store_->open();
  port_.drain();
  return restored;
}

StoreResult<void> Machine::apply(const StoreChange& change) {
  switch (change.kind) {
    case StoreChange::Kind::kOpen:
      return open().map([](const Restored&) {});
    case StoreChange::Kind::kWrite: {
      const sim::RunningFiles running(port_);
      auto written = store_->write(change.batch);
      port_.drain();
      return written;
    }
    case StoreChange::Kind::kErase:
      return erase_below(change.bound, change.records_max).map([](std::size_t) {});
  }
  HOLDFAST_UNREACHABLE("kind of change");
}

StoreResult<std::size_t> Machine::erase_below(Position bound, std::size_t records_max) {
  const sim::RunningFiles running(port_);
  auto erased = store_->erase_below(bound, records_max);
  port_.drain();
  return erased;
}

StoreResult<std::vector<Action>> Machine::read(Position from, Position to, std::size_t bytes_max) {
  const sim::RunningFiles running(port_);
  auto records = store_->read(from, to, bytes_max);
  port_.drain();
  return records;
}

void Machine::close() {
  const sim::RunningFiles running(port_);
  port_.drain();
  store_.reset();
}

void Machine::prepare(const explore::Image& image) {
  const DiskImage disk = DiskImage::of(image);
  WriteBatch batch{.metadata = disk.metadata, .actions = {}};
  for (const auto& [position, action] : disk.records)
    batch.actions.push_back(action);
  if (batch.empty()) return;
  HOLDFAST_CHECK(open().has_value());
  HOLDFAST_CHECK(apply({.kind = StoreChange::Kind::kWrite, .image = {}, .batch = batch}));
  close();
  port_.begin_life();
}

StoreResult<DiskImage> Machine::contents() {
  const auto restored = open();
  if (!restored) return tl::unexpected(restored.error());
  DiskImage disk;
  disk.metadata = restored->metadata;
  const auto records = read(Position{}, restored->end.value_or(Position{}), kNoLimit);
  if (!records) return tl::unexpected(records.error());
  for (const Action& action : *records)
    disk.records.emplace(action.position, action);
  return disk;
}

std::shared_ptr<ReplicaStore> Machine::make_store() {
  return storage::make_durable_store(
      port_,
      kDirectory,
      // With so small a `summary_bytes`, the store writes a summary of its records with about every
      // second batch.
      {.database = {}, .summary_bytes = 100, .verifies_at_start = true},
      {.log_zeros = terms_.log_padding, .syncs_directories = !terms_.directories_unsynced});
}

}  // namespace holdfast::scenarios
