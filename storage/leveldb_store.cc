#include "storage/leveldb_store.h"

#include <utility>

#include "protocol/env/check.h"

#include "storage/damage_note.h"
#include "storage/file_scrub.h"
#include "storage/inspect.h"
#include "storage/key_format.h"
#include "storage/note_keeper.h"
#include "storage/run_packer.h"
#include "storage/start_scan.h"

namespace holdfast::storage {

using leveldb::Slice;

namespace {

// A deletion is counted as at least this many bytes, because smaller records are no faster to
// delete.
constexpr std::size_t kErasedBytesMin = 256;
constexpr int kCompactionAttempts = 3;
// The time since the last full check of the stored entries is capped at ten years, in case the wall
// clock is far off.
constexpr std::uint64_t kAgeMaxMs = std::uint64_t{3650} * 86'400'000;

leveldb::WriteOptions synced() {
  leveldb::WriteOptions options;
  options.sync = true;
  return options;
}

Slice slice(std::string_view text) {
  return {text.data(), text.size()};
}

// The marks may differ, because a store writes its mark only when that covers another vote.
bool agree(const StateOutline& a, const StateOutline& b) {
  return a.state.metadata == b.state.metadata && a.state.learned == b.state.learned &&
         a.state.begin.position == b.state.begin.position && a.open == b.open;
}

bool is_failed_read(const StoreResult<void>& result) {
  return !result && is_device_error(result.error());
}

}  // namespace

struct LevelDbStore::Erasing {
  Position bound;
  std::size_t records_max = 0;
  std::size_t bytes_max = SIZE_MAX;
  leveldb::WriteBatch batch{};
  std::size_t records = 0;
  std::size_t bytes = 0;
  // Once `batch` is written, no record is left below this position, so the next deletion starts
  // here.
  Position next = bound;
};

LevelDbStore::LevelDbStore(leveldb::Env& env, std::string path, LevelDbOptions options)
    : reads_(env, options.on_read),
      device_(reads_),
      env_(device_),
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

bool LevelDbStore::is_sound() const {
  return was_closed_sound_ || (database_ != nullptr && alive() && env_.failure().ok());
}

tl::unexpected<StoreError> LevelDbStore::die(StoreError error) {
  {
    const std::lock_guard<std::mutex> guard(mutex_);
    if (!first_error_) first_error_ = error;
    dead_.store(true, std::memory_order_release);
  }
  // Damage is recorded in a file for the next start.  That is not needed if it keeps the database
  // from opening, because the next start then finds it again.
  if (error.kind == StoreError::Kind::kCorrupt && database_ != nullptr)
    maybe(note_damage(device_, path_, error.text, recent_tables()));
  return tl::unexpected(std::move(error));
}

tl::unexpected<StoreError> LevelDbStore::die(const leveldb::Status& status,
                                             std::string_view doing) {
  HOLDFAST_REQUIRE(!status.ok(), doing);
  return die(store_error(status, path_, doing));
}

leveldb::Status LevelDbStore::outcome(const leveldb::Status& said) const {
  const leveldb::Status failure = env_.failure();
  return failure.ok() ? said : failure;
}

void LevelDbStore::bypass_cache(bool is_on) const {
  if (options_.bypass_cache) options_.bypass_cache(is_on);
}

StoreResult<void> LevelDbStore::check_noted_damage() {
  // The directory is checked only if an earlier process has recorded damage in it.  Without
  // LevelDB's file CURRENT the check is skipped too, because Database::open() refuses such a
  // directory.
  if (!noted_damage(device_, path_) || !device_.FileExists(path_ + "/CURRENT")) return {};
  const auto unlocked = [](const std::string&) { return std::optional<std::string>(); };
  bypass_cache(true);
  const Inspection found = inspect(device_, path_, unlocked, Detail::kSummary);
  bypass_cache(false);
  const std::string note = path_ + "/" + kDamageName;
  if (const Severity worst = found.worst(); worst != Severity::kNote) {
    const Finding& first = *std::ranges::find(found.findings, worst, &Finding::severity);
    return tl::unexpected(StoreError{
        worst == Severity::kUnreadable ? StoreError::Kind::kIo : StoreError::Kind::kCorrupt,
        note + ": the member has found damage earlier, and the check at this start fails: " +
            first.text,
        first.error_number,
        first.cause});
  }
  options_.reach(Point::kDamageGone);
  const leveldb::Status removed = device_.RemoveFile(note);
  if (!removed.ok()) return tl::unexpected(store_error(removed, path_, "removing " + note));
  return {};
}

// Returns what the last process knew of the store, from the file STATE or else from its checkpoint.
StoreResult<std::optional<StateOutline>> LevelDbStore::recall_state() {
  if (auto file = read_state(device_, path_).value_or(std::nullopt)) {
    if (auto whole = check_logs(device_, path_, *file); !whole)
      return tl::unexpected(whole.error());
    return known_.emplace(device_, path_, std::move(file->state)).tracker().outline();
  }
  auto replayed = replay_checkpoint(device_, path_, {.has_payloads = false}).value_or(std::nullopt);
  return replayed ? std::optional(std::move(replayed->outline)) : std::nullopt;
}

StoreResult<Restored> LevelDbStore::open() {
  HOLDFAST_REQUIRE(database_ == nullptr);
  if (auto sound = check_noted_damage(); !sound) return die(std::move(sound.error()));
  const auto recalled = recall_state();
  if (!recalled) return die(recalled.error());
  auto database = Database::open(env_, path_, options_.database);
  if (!database) return die(std::move(database.error()));
  database_ = std::move(*database);
  notes_ = database_->notes();
  if (!notes_.empty()) options_.reach(Point::kUnfinishedWrite);
  // The opening has retired the logs of the last checkpoint, and the scan may meet damage.
  if (*recalled && env_.failure().ok())
    maybe(write_checkpoint(device_, path_, **recalled, device_.newest_log()).ok());
  auto restored = scan();
  if (!restored) return die(std::move(restored.error()));
  if (const leveldb::Status opened = outcome({}); !opened.ok()) return die(opened, "opening it");
  const bool is_replayed = *recalled && !known_;
  known_.emplace(device_, path_, KnownState::of(*restored, learned_.below()));
  has_wrong_checkpoint_ = is_replayed && !agree(**recalled, known_->tracker().outline());
  // The checkpoint above must not stay, because it may lack a write that had failed.
  if (const leveldb::Status saved = known_->save_if_due(); !saved.ok())
    return die(saved, "writing its checkpoint");
  // Opening the database has made the file STATE invalid, so a failure to remove it does no harm.
  if (const std::string state = path_ + "/" + kStateName; device_.FileExists(state))
    maybe(device_.RemoveFile(state).ok());
  return restored;
}

StoreResult<void> LevelDbStore::look_at_files(Look how) {
  HOLDFAST_REQUIRE(database_ != nullptr);
  if (const leveldb::Status status = watch_.look(how); !status.ok())
    return die(status, "looking at its files");
  return {};
}

// LevelDB writes its memtable to a table before it compacts a range.  Compacting a range that has
// no keys therefore does only that.
StoreResult<void> LevelDbStore::flush() {
  const Slice beyond = "~";
  if (database_ != nullptr && env_.failure().ok()) database_->db().CompactRange(&beyond, &beyond);
  if (const leveldb::Status status = outcome({}); !status.ok())
    return die(status, "writing a table");
  return {};
}

void LevelDbStore::close() {
  if (database_ == nullptr) return;
  was_closed_sound_ = is_sound();
  file_scrub_.reset();
  packer_.reset();
  database_.reset();
  // An error is ignored.  The file STATE matters only if the next start finds damage, and the
  // checkpoint then usually serves as well.
  if (known_) maybe(save_state(device_, path_, known_->tracker().state()).ok());
}

RecordCursor LevelDbStore::cursor() {
  HOLDFAST_REQUIRE(database_ != nullptr);
  return {database_->db(), path_, read_codec_};
}

StoreResult<Restored> LevelDbStore::scan() {
  HOLDFAST_REQUIRE(packer_ == nullptr && keeper_ == nullptr);
  const ScrubPlace verified{.verified_ms = wall_ms()};
  auto scanned = scan_from_summary(cursor(), path_, options_.key_positions);
  if (!scanned) return tl::unexpected(scanned.error());
  if (!scanned->has_read_all) options_.reach(Point::kOpenedBySummary);
  if (options_.verifies_at_start && !std::exchange(scanned->has_read_all, true)) {
    const auto same = scan_all(cursor()).and_then(
        [&](const Scanned& all) { return compare_scans(*scanned, all.restorer, path_); });
    if (!same) return tl::unexpected(same.error());
  }
  const Restorer& restorer = scanned->restorer;
  Restored& restored = scanned->restored;
  if (auto read = read_payloads(cursor(), restored.unlearned); !read)
    return tl::unexpected(read.error());
  learned_.restore(restorer.votes(), restored.unlearned, restored.end, restorer.learned_below());
  packer_ = std::make_unique<RunPacker>(database_->db(), path_, options_.run_bytes, write_batch_);
  packer_->restore(restored);
  keeper_ = std::make_unique<NoteKeeper>(*scanned, options_.summary_bytes);
  scrub_ = scanned->has_read_all ? verified : restorer.note().value_or(StoreNote()).scrub;
  // After an unclean stop a scrub (a background check of all records) begins, because the last
  // process may have found damage that it could not record on the disk.
  if (!scanned->has_read_all && !database_->was_closed() && !scrub_.rest)
    scrub_ = {Interval{{}, restored.end.value_or(Position{})}, wall_ms(), scrub_.verified_ms};
  erase_from_ = scanned->lowest.value;
  bound_ = garbage_bound(restored.begin).value;
  status_ = restored.metadata.status;
  return std::move(restored);
}

// Makes LevelDB write its memtable to a table, so that later records go into another table.  Tables
// whose keys do not overlap are never merged.  LevelDB itself requests this with a null batch.
leveldb::Status LevelDbStore::begin_table() {
  return outcome(database_->db().Write(leveldb::WriteOptions(), nullptr));
}

StoreResult<void> LevelDbStore::write(const WriteBatch& batch) {
  HOLDFAST_REQUIRE(database_ != nullptr && !batch.empty());
  if (auto ok = alive(); !ok) return ok;
  HOLDFAST_CHECK(packer_ != nullptr && keeper_ != nullptr && known_.has_value());
  if (batch.apart != apart_ || status_changed_) {
    if (const leveldb::Status begun = begin_table(); !begun.ok())
      return die(begun, "beginning a table");
    apart_ = batch.apart;
    options_.reach(Point::kTableBegun);
    status_changed_ = false;
  }
  write_batch_.Clear();
  if (keeper_->begin(batch)) {
    write_codec_.encode_record(*batch.metadata, value_);
    write_batch_.Put(slice(kMetadataKey), value_);
  }
  if (auto packed = packer_->put(learned_.plan(batch, {erase_from_}), {bound_}); !packed)
    return die(std::move(packed.error()));
  keeper_->finish(batch, learned_, scrub_place(), write_batch_);
  if (learned_.needs_note()) options_.reach(Point::kMarkInNote);
  known_->before_write();
  const leveldb::Status status = outcome(database_->db().Write(synced(), &write_batch_));
  if (!status.ok()) return die(status, "writing records");
  if (batch.metadata && batch.metadata->status != status_) {
    status_ = batch.metadata->status;
    status_changed_ = true;
  }
  HOLDFAST_CHECK(!status_changed_ || batch.metadata.has_value());
  learned_.became_durable();
  known_->after_write(batch, learned_.below());
  for (const RecordRun& run : batch.actions)
    lower_erase_from(run.first.position);
  maybe(known_->save_if_due().ok());
  return {};
}

StoreResult<std::vector<Action>> LevelDbStore::read(Position from,
                                                    Position to,
                                                    std::size_t bytes_max) {
  HOLDFAST_REQUIRE(database_ != nullptr);
  if (auto ok = alive(); !ok) return tl::unexpected(ok.error());
  std::vector<Action> found;
  if (from > to || from > Position::max()) return found;
  // The position below which stored votes count as chosen is read before the records.  Otherwise a
  // concurrent batch could replace a vote and raise that position, and this read would report the
  // old vote as chosen.
  const Position learned_below = learned_.durable_below();
  const Position bound{bound_};
  RecordCursor records = cursor();
  records.seek(from);
  std::size_t bytes = 0;
  for (bool wants_more = true; wants_more;) {
    const auto next = records.next_actions({{from, to}});
    if (!next) return die(next.error());
    if (*next == nullptr) break;
    StoredRecord& record = **next;
    wants_more = record.positions.last < to;
    for (Action& action : record.actions) {
      if (record.is_run() && action.position < bound) continue;
      action.learned = is_learned(action, record.mark, learned_below);
      bytes += action.value ? action.value->size() : 0;
      found.push_back(std::move(action));
      if (bytes < bytes_max) continue;
      wants_more = false;
      break;
    }
  }
  if (const leveldb::Status status = outcome({}); !status.ok())
    return die(status, "reading records");
  return found;
}

ScrubPlace LevelDbStore::scrub_place() const {
  const std::lock_guard<std::mutex> guard(mutex_);
  return scrub_;
}

// Walking over the records reads every block of every table, including blocks whose records have
// been replaced.
StoreResult<void> LevelDbStore::scrub_records(ScrubPlace& place, std::size_t& budget) {
  HOLDFAST_REQUIRE(place.rest.has_value() && file_scrub_ == nullptr);
  RecordCursor records = cursor();
  // A check that is under way resumes at the first unchecked position.  A new check starts at the
  // very first key instead, so that it also reads the metadata record, which precedes position 0.
  if (place.rest->first > Position{0}) records.seek(place.rest->first);
  while (true) {
    const auto next = records.next({.has_payloads = false});
    if (!next) return tl::unexpected(next.error());
    if (*next != nullptr && !(*next)->has_positions()) continue;
    if (*next == nullptr || (*next)->positions.first > place.rest->last) {
      budget -= std::min<std::uint64_t>(budget, records.bytes());
      file_scrub_ = std::make_unique<FileScrub>(device_, path_);
      return {};
    }
    // The next call resumes at this record, not after it, so that it also checks the store's
    // bookkeeping records (notes), whose keys follow this record's key.
    const Position reached = (*next)->positions.first;
    if (records.bytes() < budget || reached <= place.rest->first) continue;
    place.rest->first = reached;
    return {};
  }
}

StoreResult<void> LevelDbStore::scrub_on(ScrubPlace& place, std::size_t bytes_max) {
  HOLDFAST_REQUIRE(place.rest.has_value() && bytes_max > 0, bytes_max);
  if (file_scrub_ == nullptr) {
    if (auto checked = scrub_records(place, bytes_max); !checked || !file_scrub_) return checked;
  }
  if (const leveldb::Status status = file_scrub_->advance(bytes_max); !status.ok())
    return tl::unexpected(store_error(status, path_, "checking its files"));
  if (!file_scrub_->is_done()) return {};
  file_scrub_.reset();
  place = {.verified_ms = place.began_ms};
  return {};
}

StoreResult<Scrubbed> LevelDbStore::scrub(Position end, std::size_t bytes_max) {
  HOLDFAST_REQUIRE(database_ != nullptr);
  if (auto ok = alive(); !ok) return tl::unexpected(ok.error());
  ScrubPlace place = scrub_place();
  const std::uint64_t now_ms = wall_ms();
  if (bytes_max > 0) {
    if (const leveldb::Status status = outcome({}); !status.ok())
      return die(status, "writing in the background");
    if (!place.rest) place = {Interval{{}, end}, now_ms, place.verified_ms};
    bypass_cache(true);
    auto checked = scrub_on(place, bytes_max);
    if (is_failed_read(checked)) options_.reach(Point::kScrubReadsAgain);
    if (is_failed_read(checked)) checked = scrub_on(place, bytes_max);
    bypass_cache(false);
    // LevelDB never sees a failed read of its newest table, because our file layer (FailStopEnv)
    // then serves a copy from memory.  outcome() asks that layer whether such a read has failed.
    if (const leveldb::Status status = outcome({}); checked && !status.ok())
      checked = tl::unexpected(store_error(status, path_, "checking its files"));
    if (is_failed_read(checked))
      maybe(note_damage(device_, path_, checked.error().text, recent_tables()));
    if (!checked) return die(checked.error());
    const std::lock_guard<std::mutex> guard(mutex_);
    scrub_ = place;
  }
  // A time in the future comes from a wrong clock, and must not pass for a recent scrub.  So the
  // age is the distance from now in either direction.
  const auto [earlier, later] = std::minmax(now_ms, place.verified_ms);
  const std::uint64_t age_ms = std::min(later - earlier, kAgeMaxMs);
  return Scrubbed{place.rest.has_value(),
                  Duration::milliseconds(static_cast<std::int64_t>(age_ms))};
}

leveldb::Status LevelDbStore::collect(Position from, Erasing& erasing) {
  HOLDFAST_REQUIRE(from < erasing.bound && erasing.records == 0, from, erasing.bound);
  const RecordKey first(from);
  const RecordKey bound(erasing.bound);
  const std::unique_ptr<leveldb::Iterator> it(database_->db().NewIterator(read_options()));
  for (it->Seek(slice(first.view())); it->Valid(); it->Next()) {
    const std::string_view key = view(it->key());
    if (key < first.view()) return misled(it->key());
    if (key >= bound.view()) break;
    const auto position = place_of(key);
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
  bound_ = std::max(bound_.load(), erasing.bound.value);
  std::uint64_t from = erase_from_;
  if (Position{from} >= erasing.bound) return {};
  leveldb::Status status = collect({from}, erasing);
  if (!status.ok()) return die(status, "looking for records to delete");
  HOLDFAST_CHECK(erasing.records <= erasing.records_max, erasing.records);
  HOLDFAST_CHECK(from <= erasing.next.value && erasing.next <= erasing.bound, from, erasing.next);
  if (erasing.records > 0) {
    status = outcome(database_->db().Write(synced(), &erasing.batch));
    if (!status.ok()) return die(status, "deleting records");
  }
  // The position at which the next deletion starts (`erase_from_`) advances, unless a concurrent
  // write has lowered it meanwhile.
  erase_from_.compare_exchange_strong(from, erasing.next.value);
  erased_since_compaction_ += erasing.records;
  maybe(known_->save_if_due().ok());
  return {};
}

StoreResult<std::size_t> LevelDbStore::erase_below(Position bound, std::size_t records_max) {
  Erasing erasing{bound, records_max};
  if (auto erased = erase_batch(erasing); !erased) return tl::unexpected(erased.error());
  // The compaction is put off while more records are to be erased.  It would copy those records
  // before it frees anything, and a nearly full disk has no room for the copies.
  if (erasing.records < records_max || erased_since_compaction_ >= options_.compact_after_erased)
    compact_if_due(erasing.next);
  return erasing.records;
}

StoreResult<bool> LevelDbStore::free_below(Position bound,
                                           std::size_t records_max,
                                           std::size_t bytes_max) {
  if (bytes_max == 0) return ReplicaStore::free_below(bound, records_max, 0);
  // If a call may erase fewer bytes than a memtable holds, only the last call compacts.  An earlier
  // compaction would copy the records that are still to be erased.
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

// The result is approximate, because LevelDB measures tables in whole blocks.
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
  HOLDFAST_REQUIRE(bound.value <= bound_.load(), bound);
  const bool many = erased_since_compaction_ >= options_.compact_after_erased;
  if (!many && table_bytes_below(bound) < left_by_compaction_ + options_.compact_after_bytes) {
    return;
  }
  const RecordKey first(Position{0});
  const RecordKey end(bound);
  const Slice from = slice(first.view());
  const Slice to = slice(end.view());
  // The compaction is repeated if necessary, because LevelDB may merge the request to flush the
  // deletions into another thread's write, and then frees nothing.
  for (int attempt = 0; attempt < kCompactionAttempts; ++attempt) {
    options_.reach(attempt == 0 ? Point::kCompacted : Point::kCompactedAgain);
    database_->db().CompactRange(&from, &to);
    left_by_compaction_ = table_bytes_below(bound);
    if (left_by_compaction_ < options_.compact_after_bytes) break;
  }
  erased_since_compaction_ = 0;
  maybe(known_->save_if_due().ok());
}

void LevelDbStore::check_state() const {
  HOLDFAST_CHECK(dead_.load() == first_error_.has_value());
  if (dead_ || packer_ == nullptr || !known_) return;
  learned_.check_state();
  HOLDFAST_CHECK(!has_wrong_checkpoint_);
  HOLDFAST_CHECK(file_scrub_ == nullptr || !file_scrub_->is_done());
  const StateTracker& tracker = known_->tracker();
  tracker.check_state();
  HOLDFAST_CHECK(status_ == tracker.status(), status_, tracker.status());
}

}  // namespace holdfast::storage
