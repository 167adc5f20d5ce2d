#include "storage/leveldb_store.h"

#include <utility>

#include "storage/key_format.h"
#include "storage/record_check.h"
#include "storage/restorer.h"

namespace holdfast::storage {

using leveldb::Slice;

namespace {

// Deleting a small record takes as long as deleting one of this size.
constexpr std::size_t kErasedBytesMin = 256;
constexpr int kCompactionAttempts = 3;

leveldb::ReadOptions read_options() {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = false;
  return options;
}

leveldb::WriteOptions synced() {
  leveldb::WriteOptions options;
  options.sync = true;
  return options;
}

Slice slice(std::string_view text) {
  return {text.data(), text.size()};
}

// LevelDB verifies the index of a table only when it opens the table.  One that is damaged later
// may lead to a lower key than the one that was looked for.
leveldb::Status misled(const Slice& key) {
  return leveldb::Status::Corruption("the damaged index of a table leads to another record", key);
}

}  // namespace

struct LevelDbStore::Erasing {
  Position bound;
  std::size_t records_max = 0;
  std::size_t bytes_max = SIZE_MAX;
  leveldb::WriteBatch batch{};
  std::size_t records = 0;
  std::size_t bytes = 0;
  // No record is left below this position.
  Position next = bound;
};

LevelDbStore::LevelDbStore(leveldb::Env& env, std::string path, LevelDbOptions options)
    : env_(env),
      path_(std::move(path)),
      options_(options) {}

LevelDbStore::~LevelDbStore() = default;

StoreResult<void> LevelDbStore::alive() const {
  if (!dead_.load(std::memory_order_acquire)) return {};
  const std::lock_guard<std::mutex> guard(mutex_);
  HOLDFAST_CHECK(first_error_.has_value());
  StoreError error = *first_error_;
  error.text = "the store stopped at its first error: " + error.text;
  return tl::unexpected(std::move(error));
}

tl::unexpected<StoreError> LevelDbStore::die(StoreError error) {
  const std::lock_guard<std::mutex> guard(mutex_);
  if (!first_error_) first_error_ = error;
  dead_.store(true, std::memory_order_release);
  return tl::unexpected(std::move(error));
}

tl::unexpected<StoreError> LevelDbStore::die(const leveldb::Status& status,
                                             std::string_view doing) {
  return die(store_error(status, path_, doing));
}

leveldb::Status LevelDbStore::outcome(const leveldb::Status& said) const {
  const leveldb::Status failure = env_.failure();
  return failure.ok() ? said : failure;
}

StoreResult<Restored> LevelDbStore::open() {
  HOLDFAST_REQUIRE(database_ == nullptr);
  auto database = Database::open(env_, path_, options_.database);
  if (!database) return die(std::move(database.error()));
  database_ = std::move(*database);
  auto restored = scan();
  if (!restored) return die(std::move(restored.error()));
  if (const leveldb::Status opened = outcome({}); !opened.ok()) return die(opened, "opening it");
  return restored;
}

StoreResult<Restored> LevelDbStore::scan() {
  const std::unique_ptr<leveldb::Iterator> it(database_->db().NewIterator(read_options()));
  Metadata metadata;
  Restorer restorer;
  RecordCheck check(path_, read_codec_);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    auto record = check.outline(view(it->key()), view(it->value()));
    if (!record) return tl::unexpected(std::move(record.error()));
    if (auto* stored = std::get_if<Metadata>(&*record)) {
      metadata = std::move(*stored);
    } else {
      restorer.add(std::get<Action>(*record), check.mark());
    }
  }
  if (!it->status().ok()) return tl::unexpected(store_error(it->status(), path_, "scanning it"));
  Restored restored = restorer.take(std::move(metadata));
  if (auto read = read_whole(restored.unlearned, check); !read) {
    return tl::unexpected(std::move(read.error()));
  }
  learned_.restore(restorer.votes(), restored.unlearned, restored.end, restorer.learned_below());
  erase_from_ = restored.first.value_or(Position::max()).value;
  status_ = restored.metadata.status;
  return restored;
}

// Few, at most what was in flight: nearly every record is a vote until one above it says more.
StoreResult<void> LevelDbStore::read_whole(std::vector<Action>& outlines,
                                           RecordCheck& check) const {
  std::string value;
  for (Action& action : outlines) {
    if (!action.value || action.value->type != ValueType::kAppend) continue;
    const RecordKey key(action.position);
    const leveldb::Status status = database_->db().Get(read_options(), slice(key.view()), &value);
    if (!status.ok()) return tl::unexpected(store_error(status, path_, "reading a vote"));
    auto record = check.whole(key.view(), value);
    if (!record) return tl::unexpected(std::move(record.error()));
    Action whole = std::get<Action>(std::move(*record));
    HOLDFAST_CHECK(whole.promised == action.promised && whole.performed == action.performed,
                   action.position);
    action = std::move(whole);
  }
  return {};
}

// What LevelDB has in memory becomes a table, and what comes next goes into another.  Tables whose
// keys do not overlap are never merged.  A write of nothing is how LevelDB asks this of itself.
leveldb::Status LevelDbStore::begin_table() {
  return outcome(database_->db().Write(leveldb::WriteOptions(), nullptr));
}

StoreResult<void> LevelDbStore::write(const WriteBatch& batch) {
  HOLDFAST_REQUIRE(database_ != nullptr && !batch.empty());
  if (auto ok = alive(); !ok) return ok;
  if (batch.apart != apart_ || status_changed_) {
    if (const leveldb::Status begun = begin_table(); !begun.ok())
      return die(begun, "beginning a table");
    apart_ = batch.apart;
    status_changed_ = false;
  }
  write_batch_.Clear();
  if (batch.metadata) {
    write_codec_.encode_record(*batch.metadata, value_);
    write_batch_.Put(slice(kMetadataKey), value_);
  }
  for (const auto& [action, mark] : learned_.plan(batch, {erase_from_})) {
    write_codec_.encode_record(*action, value_, mark);
    write_batch_.Put(slice(RecordKey(action->position).view()), value_);
  }
  const leveldb::Status status = outcome(database_->db().Write(synced(), &write_batch_));
  if (!status.ok()) return die(status, "writing records");
  if (batch.metadata && batch.metadata->status != status_) {
    status_ = batch.metadata->status;
    status_changed_ = true;
  }
  learned_.became_durable();
  for (const Action& action : batch.actions)
    lower_erase_from(action.position);
  return {};
}

StoreResult<std::vector<Action>> LevelDbStore::read(Position from,
                                                    Position to,
                                                    std::size_t bytes_max) {
  HOLDFAST_REQUIRE(database_ != nullptr);
  if (auto ok = alive(); !ok) return tl::unexpected(ok.error());
  std::vector<Action> found;
  if (from > to || from > Position::max()) return found;
  const RecordKey first(from);
  const RecordKey last(std::min(to, Position::max()));
  // Before anything is looked at: what replaces a vote may be learned in the same batch.
  const Position learned_below = learned_.durable_below();
  const std::unique_ptr<leveldb::Iterator> it(database_->db().NewIterator(read_options()));
  RecordCheck check(path_, read_codec_);
  std::size_t bytes = 0;
  for (it->Seek(slice(first.view())); it->Valid(); it->Next()) {
    if (view(it->key()) < first.view()) return die(misled(it->key()), "reading records");
    if (view(it->key()) > last.view()) break;
    auto record = check.whole(view(it->key()), view(it->value()));
    if (!record) return die(std::move(record.error()));
    Action& action = found.emplace_back(std::move(std::get<Action>(*record)));
    HOLDFAST_CHECK(from <= action.position && action.position <= to, action.position, from, to);
    action.learned = is_learned(action, check.mark(), learned_below);
    bytes += action.value ? action.value->size() : 0;
    if (bytes >= bytes_max) break;
  }
  if (const leveldb::Status status = outcome(it->status()); !status.ok()) {
    return die(status, "reading records");
  }
  return found;
}

leveldb::Status LevelDbStore::collect(Position from, Erasing& erasing) {
  const RecordKey first(from);
  const RecordKey bound(erasing.bound);
  const std::unique_ptr<leveldb::Iterator> it(database_->db().NewIterator(read_options()));
  for (it->Seek(slice(first.view())); it->Valid(); it->Next()) {
    const std::string_view key = view(it->key());
    if (key < first.view()) return misled(it->key());
    if (key >= bound.view()) break;
    const auto position = position_of(key);
    HOLDFAST_CHECK(position.has_value(), key);
    HOLDFAST_CHECK(from <= *position && *position < erasing.bound, *position, from, erasing.bound);
    if (erasing.records == erasing.records_max || erasing.bytes >= erasing.bytes_max) {
      erasing.next = *position;
      break;
    }
    erasing.bytes += std::max(it->value().size(), kErasedBytesMin);
    ++erasing.records;
    erasing.batch.Delete(it->key());
  }
  return it->status();
}

StoreResult<void> LevelDbStore::erase_batch(Erasing& erasing) {
  HOLDFAST_REQUIRE(database_ != nullptr && erasing.records_max > 0);
  HOLDFAST_REQUIRE(erasing.bound <= Position::max(), erasing.bound);
  if (auto ok = alive(); !ok) return ok;
  std::uint64_t from = erase_from_;
  if (Position{from} >= erasing.bound) return {};
  leveldb::Status status = collect({from}, erasing);
  if (!status.ok()) return die(status, "looking for records to delete");
  if (erasing.records > 0) {
    status = outcome(database_->db().Write(synced(), &erasing.batch));
    if (!status.ok()) return die(status, "deleting records");
  }
  // Unless a write below it came in meanwhile.
  erase_from_.compare_exchange_strong(from, erasing.next.value);
  erased_since_compaction_ += erasing.records;
  return {};
}

StoreResult<std::size_t> LevelDbStore::erase_below(Position bound, std::size_t records_max) {
  Erasing erasing{bound, records_max};
  if (auto erased = erase_batch(erasing); !erased) return tl::unexpected(erased.error());
  // A compaction writes before it frees, and it would copy the records that the next call erases.
  // On a disk that is nearly full there is no room for them.
  if (erasing.records < records_max || erased_since_compaction_ >= options_.compact_after_erased)
    compact_if_due(erasing.next);
  return erasing.records;
}

StoreResult<bool> LevelDbStore::free_below(Position bound,
                                           std::size_t records_max,
                                           std::size_t bytes_max) {
  if (bytes_max == 0) return ReplicaStore::free_below(bound, records_max, 0);
  // The compaction of a small part would copy the rest.
  const bool frees_parts = bytes_max >= options_.database.write_buffer_bytes;
  while (true) {
    Erasing erasing{bound, records_max, bytes_max};
    if (auto erased = erase_batch(erasing); !erased) return tl::unexpected(erased.error());
    bytes_max -= std::min(bytes_max, erasing.bytes);
    if (erasing.next < bound && bytes_max > 0) continue;
    if (erasing.next == bound || frees_parts) compact_if_due(erasing.next);
    return erasing.next == bound;
  }
}

void LevelDbStore::lower_erase_from(Position position) {
  std::uint64_t from = erase_from_;
  while (position.value < from && !erase_from_.compare_exchange_weak(from, position.value)) {
  }
}

// About: tables are counted by their blocks.
std::uint64_t LevelDbStore::table_bytes_below(Position bound) const {
  const RecordKey first(Position{0});
  const RecordKey end(bound);
  const leveldb::Range range(slice(first.view()), slice(end.view()));
  std::uint64_t bytes = 0;
  database_->db().GetApproximateSizes(&range, 1, &bytes);
  return bytes;
}

// Requires: no record below `bound` is left.
void LevelDbStore::compact_if_due(Position bound) {
  const bool many = erased_since_compaction_ >= options_.compact_after_erased;
  if (!many && table_bytes_below(bound) < left_by_compaction_ + options_.compact_after_bytes) {
    return;
  }
  const RecordKey first(Position{0});
  const RecordKey end(bound);
  const Slice from = slice(first.view());
  const Slice to = slice(end.view());
  // LevelDB may merge the request to flush the deletions into another thread's write, and then
  // frees nothing.
  for (int attempt = 0; attempt < kCompactionAttempts; ++attempt) {
    database_->db().CompactRange(&from, &to);
    left_by_compaction_ = table_bytes_below(bound);
    if (left_by_compaction_ < options_.compact_after_bytes) break;
  }
  erased_since_compaction_ = 0;
}

}  // namespace holdfast::storage
