#include "storage/repair/table_repair.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

#include "storage/files/file_checks.h"
#include "storage/files/overlay_env.h"
#include "storage/files/table_copy.h"
#include "storage/key_format.h"
#include "storage/note_keeper.h"
#include "storage/repair/held_database.h"
#include "storage/repair/replacement.h"
#include "storage/run_packer.h"
#include "storage/start_scan.h"

namespace holdfast::storage {
namespace {

// The new tables are held in memory.  A disk with more damaged ones gets a whole copy.
constexpr std::size_t kRepairedTablesMax = 16;

// Builds the batch of a TableRepair on a database in memory that already has the new tables.  Each
// step is written there, so that the next one reads what a start will read.
class Rehearsal {
 public:
  Rehearsal(leveldb::DB& db,
            const std::string& path,
            const LevelDbOptions& options,
            TableRepair& out)
      : db_(db),
        path_(path),
        options_(options),
        state_(out.before),
        out_(out) {}

  StoreResult<void> run(const std::vector<KeyRange>& hidden,
                        const std::vector<std::string>& doubtful) {
    for (const std::string& key : doubtful)
      step_.Delete(key);
    put_metadata(state_.metadata);
    StoreResult<void> done = write_step();
    for (const KeyRange& range : hidden)
      if (done && range.first <= range.last) done = find_absent(range);
    return done.and_then([this] { return put_known_records(); })
        .and_then([this] { return delete_notes_above_end(); })
        .and_then([this] { return summarize(); });
  }

 private:
  using Iterator = std::unique_ptr<leveldb::Iterator>;

  StoreResult<void> result_of(const leveldb::Status& status) const {
    if (status.ok()) return {};
    return tl::unexpected(store_error(status, path_, "trying a repair in place"));
  }

  StoreResult<void> mismatch() const {
    return result_of(leveldb::Status::Corruption("the records differ from the member's state"));
  }

  StoreResult<void> write_step() {
    out_.batch.Append(step_);
    const leveldb::Status status = db_.Write({}, &step_);
    step_.Clear();
    return result_of(status);
  }

  void put_metadata(const Metadata& metadata) {
    std::string value;
    codec_.encode_record(metadata, value);
    step_.Put(std::string(kMetadataKey), value);
  }

  // Returns the last position of the last record whose key is below `key`.
  StoreResult<std::optional<Position>> record_below(const std::string& key) {
    const Iterator it(db_.NewIterator(read_options()));
    it->Seek(key);
    it->Valid() ? it->Prev() : it->SeekToLast();
    while (it->Valid() && !position_of(view(it->key())))
      it->Prev();
    const auto found = it->Valid() ? position_of(view(it->key())) : std::nullopt;
    return result_of(it->status()).map([&] { return found; });
  }

  // Notes the positions without a record between the intact neighbours of `range`.  A record has
  // the key of its last position, so the first hidden one may have begun far below the range.
  StoreResult<void> find_absent(const KeyRange& range) {
    const auto below = record_below(range.first);
    if (!below) return tl::unexpected(below.error());
    Position next = below->value_or(Position{});
    RecordCursor cursor(db_, path_, codec_);
    cursor.seek(next);
    while (true) {
      const auto read = cursor.next_actions({.has_payloads = false});
      if (!read) return tl::unexpected(read.error());
      const StoredRecord* const record = *read;
      const Position first = record == nullptr ? Position::max() : record->positions.first;
      if (next < first) absent_.add(next, first.previous());
      if (record == nullptr) return {};
      for (const Action& action : record->actions) {
        if (state_.learned.contains(action.position) &&
            !is_learned(action, record->mark, state_.learned_below))
          return mismatch();
      }
      next = record->positions.last.next();
      if (RecordKey(record->positions.last).view() > range.last) return {};
    }
  }

  // Writes the missing records that the state has: the open ones, and one that says `begin`.
  StoreResult<void> put_known_records() {
    const Begin& begin = state_.begin;
    const auto tombstone = tombstone_for(begin, {});
    std::vector<RunPacker::Written> written;
    std::deque<RecordRun> records;
    const auto put = [&](const Action& action) {
      const Position mark = state_.learned_below;
      written.push_back({&records.emplace_back(action),
                         {.learned_below = std::min(mark, action.position.next()),
                          .alone = !action.learned && action.position < mark}});
    };
    if (tombstone && (absent_.contains(tombstone->position) ||
                      absent_.contains(begin.made_at.value_or(tombstone->position))))
      put(*tombstone);
    for (const Action& action : state_.unlearned)
      if (absent_.contains(action.position)) put(action);
    RunPacker packer(db_, path_, options_.run_bytes, step_);
    Restored everything;
    everything.learned.add({0}, Position::max());
    packer.restore(everything);
    return packer.put(written, garbage_bound(begin)).and_then([this] { return write_step(); });
  }

  // If the last records are lost, the notes and summaries beside them would outrank the new ones.
  StoreResult<void> delete_notes_above_end() {
    const auto end = record_below("~");
    if (!end) return tl::unexpected(end.error());
    end_ = *end;
    const Iterator it(db_.NewIterator(read_options()));
    const RecordKey above(end_ ? end_->next() : Position{});
    for (it->Seek(std::string(above.view())); it->Valid(); it->Next())
      step_.Delete(it->key());
    return result_of(it->status()).and_then([this] { return write_step(); });
  }

  // Reads the database as a start does, and accepts it only if that gives the member's state.
  StoreResult<void> summarize() {
    KnownState& after = out_.after = state_;
    for (const Interval& absent : absent_.list())
      after.learned.remove(absent.first, absent.last);
    after.metadata.lost = state_.chosen();
    for (const Interval& kept : after.learned.list())
      after.metadata.lost.remove(kept.first, kept.last);
    after.learned_below = std::min(state_.learned_below, end_ ? end_->next() : Position{});
    IntervalSet changed = after.metadata.lost;
    if (after.begin.position > Position{}) changed.add(after.begin.position.previous());
    auto scanned = scan_from_summary({db_, path_, codec_}, path_, options_.key_positions, changed);
    if (!scanned) return tl::unexpected(scanned.error());
    const Metadata& metadata = after.metadata;
    const StoreNote note{after.learned_below,
                         metadata.count,
                         metadata.watermarks,
                         metadata.marks,
                         scanned->restorer.note().value_or(StoreNote()).scrub};
    scanned->restorer.add(StoredRecord{.other = note, .positions = {}, .actions = {}, .mark = {}});
    scanned->restored = scanned->restorer.take(metadata);
    if (!has_same_records(KnownState::of(scanned->restored), after)) return mismatch();
    put_metadata(metadata);
    LearnedMark mark;
    mark.restore({}, {}, end_, after.learned_below);
    NoteKeeper(*scanned, 0).finish({}, mark, note.scrub, step_);
    return write_step();
  }

  static bool has_same_records(const KnownState& found, const KnownState& wanted) {
    const auto ballots = [](const Action& a) {
      return std::tuple(a.position, a.promised, a.performed);
    };
    return found.metadata == wanted.metadata && found.begin.position == wanted.begin.position &&
           found.learned == wanted.learned &&
           std::ranges::equal(found.unlearned, wanted.unlearned, {}, ballots, ballots);
  }

  leveldb::DB& db_;
  const std::string& path_;
  const LevelDbOptions& options_;
  const KnownState& state_;
  TableRepair& out_;
  Codec codec_;
  leveldb::WriteBatch step_;
  IntervalSet absent_;
  std::optional<Position> end_;
};

// Returns false if a table cannot be copied, or reads differently than in the survey.
bool copy_tables(leveldb::Env& env, const Salvage& salvage, TableRepair& repair) {
  for (const SurveyedTable& table : salvage.damaged_tables()) {
    TableScan scan(env, table.name, table.size, {}, table.damaged_blocks);
    auto copy = copy_table(scan, table.size);
    if (!copy || copy->versions != table.versions) return false;
    repair.tables[table.name] = std::move(copy->bytes);
    repair.result.tables.push_back(table.name.substr(table.name.rfind('/') + 1));
  }
  return true;
}

leveldb::Status write_new_tables(leveldb::Env& env, const TableRepair& repair) {
  leveldb::Status status;
  for (const auto& [table, bytes] : repair.tables) {
    // LevelDB opens no database that lacks a table.  An empty file is just as damaged.
    if (status.ok() && !env.FileExists(table)) status = write_whole(env, table, "");
    if (status.ok()) status = write_whole(env, new_table_of(table), bytes);
  }
  return status;
}

}  // namespace

StoreResult<std::optional<TableRepair>> plan_table_repair(leveldb::Env& env,
                                                          const std::string& path,
                                                          const Salvage& salvage,
                                                          const LevelDbOptions& options) {
  // An earlier release has not saved the mark, and its directory may not take a summary yet.
  const KnownState* const state = salvage.state();
  const std::size_t damaged = salvage.damaged_tables().size();
  if (state == nullptr || state->learned_below == Position{} ||
      state->metadata.stored_format() < kFormat4 || !salvage.has_whole_logs() || damaged == 0 ||
      damaged > kRepairedTablesMax)
    return std::nullopt;
  TableRepair repair{.before = *state};
  if (!copy_tables(env, salvage, repair)) return std::nullopt;
  const auto doubtful = salvage.doubtful_keys();
  if (!doubtful) return tl::unexpected(doubtful.error());
  OverlayEnv overlay(&env);
  for (const auto& [table, bytes] : repair.tables)
    overlay.put(table, bytes);
  HeldDatabase database(overlay);
  const auto tried = database.open(path, options.database).and_then([&] {
    return Rehearsal(database->db(), path, options, repair).run(salvage.hidden(), *doubtful);
  });
  if (!tried && tried.error().kind == StoreError::Kind::kIo) return tl::unexpected(tried.error());
  if (!tried) return std::nullopt;
  if (!doubtful->empty()) options.reach(Point::kOlderVersionDeleted);
  repair.result.kept = repair.after.learned.positions();
  repair.result.lost = repair.after.metadata.lost;
  repair.result.keeps_state = true;
  return repair;
}

StoreResult<void> write_table_repair(leveldb::Env& env,
                                     const std::string& path,
                                     TableRepair& repair,
                                     const DatabaseOptions& options) {
  const auto result_of = [&](const leveldb::Status& status) -> StoreResult<void> {
    if (status.ok()) return {};
    return tl::unexpected(store_error(status, path, "repairing a table"));
  };
  SyncedLengthsEnv device(env);
  FailStopEnv guarded(device);
  const auto written = result_of(write_new_tables(env, repair)).and_then([&] {
    HeldDatabase database(guarded);
    return database.open(path, options).and_then([&] {
      leveldb::WriteOptions synced;
      synced.sync = true;
      const leveldb::Status said = database->db().Write(synced, &repair.batch);
      return result_of(guarded.failure().ok() ? said : guarded.failure());
    });
  });
  for (const auto& [table, bytes] : repair.tables)
    if (!written) maybe(env.RemoveFile(new_table_of(table)).ok());
  // The opening has made the old file STATE void.
  const auto saved = result_of(save_state(device, path, written ? repair.after : repair.before));
  return written ? saved : written;
}

}  // namespace holdfast::storage
