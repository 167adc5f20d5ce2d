#include "storage/repair/salvage.h"

#include <algorithm>
#include <set>
#include <utility>

#include "storage/database.h"
#include "storage/files/file_checks.h"
#include "storage/files/synced_file.h"
#include "storage/key_format.h"
#include "storage/learned_mark.h"

namespace holdfast::storage {
namespace {

std::string name_in(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

StoreResult<void> check_unchanged(const VersionMerge& merge) {
  if (merge.changed_table().empty()) return {};
  return tl::unexpected(StoreError{
      StoreError::Kind::kIo,
      merge.changed_table() + ": reads differently each time (check the device, and retry)"});
}

}  // namespace

// Says for ascending keys whether a damaged block may hold them.
class Salvage::HiddenKeys {
 public:
  // `ranges` must be sorted by their first keys, and outlive this object.
  explicit HiddenKeys(const std::vector<KeyRange>& ranges) : ranges_(ranges) {}

  bool contains(const std::string& key) {
    for (; passed_ < ranges_.size() && ranges_[passed_].first <= key; ++passed_)
      upto_ = std::max(upto_, ranges_[passed_].last);
    return key <= upto_;
  }

 private:
  const std::vector<KeyRange>& ranges_;
  std::size_t passed_ = 0;
  std::string upto_;
};

class Salvage::Records final : public SurvivorRecords {
 public:
  explicit Records(const Salvage& salvage)
      : salvage_(salvage),
        state_(salvage.state()),
        merge_(salvage.env_, salvage.tables_, salvage.logs_),
        from_(salvage.begin_.position) {}

  StoreResult<std::optional<Action>> next() override {
    while (!ahead_ && (taken_ < record_.actions.size() || read_record()))
      take(record_.actions[taken_++]);
    if (auto same = check_unchanged(merge_); !same) return tl::unexpected(same.error());
    if (state_ != nullptr && known_taken_ < state_->unlearned.size() &&
        (!ahead_ || state_->unlearned[known_taken_].position < ahead_->position)) {
      return state_->unlearned[known_taken_++];
    }
    return std::exchange(ahead_, std::nullopt);
  }

 private:
  // Reads the next record that has positions.  Returns false at the end.
  bool read_record() {
    RecordCheck check(salvage_.path_, codec_);
    taken_ = 0;
    while (merge_.advance()) {
      const OwnedVersion& version = merge_.version();
      if (!version.value || !position_of(merge_.key()) ||
          !check.decode(merge_.key(), *version.value, {}, record_) || record_.actions.empty()) {
        continue;
      }
      learned_below_ = salvage_.spans_.mark_beside(version.sequence);
      if (hidden_.contains(merge_.key())) return true;
      // A mark (learned_mark.h) may cover truncated votes that were never chosen.  Only the lowest
      // record can still hold such votes, and only if it is a run of several entries.  So
      // `firm_mark_` is not applied to that record, unless the member's state is known.
      const bool is_lowest = !std::exchange(has_lower_record_, true);
      if (state_ != nullptr || !is_lowest || !record_.is_run())
        learned_below_ = std::max(learned_below_, salvage_.firm_mark_);
      return true;
    }
    record_.actions.clear();
    return false;
  }

  void take(Action& action) {
    const Position at = action.position;
    // Damage can expose an old run (a record with several entries) that was since split into single
    // records.  A run has the key of its last position, so it is read after those records, and the
    // positions that they have supplied are skipped.
    if (at < from_) return;
    from_ = at.next();
    action.learned |= !record_.mark.alone && action.value && at < learned_below_;
    // A write that has failed may have reached the disk all the same.  So if the member's state is
    // known, only the positions that it lists as learned are taken from the disk.
    const bool is_in_state = state_ == nullptr || (state_->learned.contains(at) && action.value &&
                                                   !action.value->tombstone);
    if (is_in_state) ahead_ = std::move(action);
  }

  const Salvage& salvage_;
  const KnownState* const state_;
  VersionMerge merge_;
  Codec codec_;
  StoredRecord record_;
  // The number of actions that have been taken from `record_`, and from the state.
  std::size_t taken_ = 0;
  std::size_t known_taken_ = 0;
  // The votes of `record_` below this position are learned.
  Position learned_below_;
  Position from_;
  std::optional<Action> ahead_;
  HiddenKeys hidden_{salvage_.hidden_};
  bool has_lower_record_ = false;
};

StoreResult<std::unique_ptr<Salvage>> Salvage::open(leveldb::Env& env, const std::string& path) {
  std::unique_ptr<Salvage> salvage(new Salvage(env, path));
  return salvage->survey(nullptr).map([&] { return std::move(salvage); });
}

StoreResult<std::unique_ptr<Salvage>> Salvage::open_near(leveldb::Env& env,
                                                         const std::string& path,
                                                         const std::vector<std::string>& suspects) {
  std::unique_ptr<Salvage> salvage(new Salvage(env, path));
  return salvage->survey(&suspects).map([&] { return std::move(salvage); });
}

StoreResult<std::vector<std::string>> Salvage::doubtful_keys() const {
  std::vector<std::string> keys;
  Codec codec;
  StoredRecord record;
  HiddenKeys hidden(hidden_);
  VersionMerge merge(env_, tables_, logs_);
  while (merge.advance()) {
    const auto& [sequence, value] = merge.version();
    if (!value || !position_of(merge.key()) || !hidden.contains(merge.key())) continue;
    // The positions of a run agree in their flags, so the last one speaks for all.
    const bool is_chosen =
        RecordCheck(path_, codec).decode(merge.key(), *value, {.has_payloads = false}, record) &&
        !record.actions.empty() &&
        is_learned(record.actions.back(), record.mark, spans_.mark_beside(sequence));
    if (!is_chosen) keys.push_back(merge.key());
  }
  return check_unchanged(merge).map([&] { return std::move(keys); });
}

std::unique_ptr<SurvivorRecords> Salvage::records() const {
  return std::make_unique<Records>(*this);
}

StoreResult<void> Salvage::survey(const std::vector<std::string>* suspects) {
  std::vector<std::string> names;
  const leveldb::Status listed = twice([&] { return env_.GetChildren(path_, &names); });
  if (!listed.ok()) return tl::unexpected(store_error(listed, path_, "listing the files"));
  auto state = read_state(env_, path_);
  if (!state) return tl::unexpected(state.error());
  state_file_ = std::move(*state);
  if (suspects != nullptr && !state_file_) return {};
  const std::optional<Manifest> in_use = state_file_ ? state_file_->files : read_manifest();
  std::set<std::uint64_t> logs;
  std::ranges::sort(names);
  for (const std::string& name : names) {
    const auto file = parse_file_name(name);
    if (file && file->kind == FileKind::kLog && (!in_use || file->number >= in_use->oldest_log))
      logs.insert(file->number);
    if (file && file->kind == FileKind::kTable && !in_use) survey_table(file->number, {}, {});
  }
  if (in_use) {
    for (const auto& [number, size] : in_use->tables)
      if (suspects == nullptr) survey_table(number, size, in_use->keys.at(number));
    if (suspects != nullptr) survey_near(*in_use, *suspects);
    logs.insert(in_use->oldest_log);
  }
  survey_logs({logs.begin(), logs.end()}, in_use ? in_use->oldest_log : 0);
  if (!in_use) firm_mark_ = {};
  if (state_file_) take_state();
  std::ranges::stable_sort(tables_, {}, &SurveyedTable::first);
  std::ranges::stable_sort(hidden_, {}, &KeyRange::first);
  return {};
}

void Salvage::survey_near(const Manifest& in_use, const std::vector<std::string>& suspects) {
  std::set<std::uint64_t> seen;
  const auto visit = [&](std::uint64_t number) {
    if (in_use.tables.contains(number) && seen.insert(number).second)
      survey_table(number, in_use.tables.at(number), in_use.keys.at(number));
  };
  for (const auto& [number, size] : in_use.tables) {
    std::uint64_t found = 0;
    if (!env_.GetFileSize(table_file(env_, path_, number), &found).ok() || found != size)
      visit(number);
  }
  for (const std::string& name : suspects)
    if (const auto file = parse_file_name(name); file && hidden_.empty()) visit(file->number);
  // A table that is visited here may be damaged too, and then adds to `hidden_`.
  for (std::size_t next = 0; next < hidden_.size();) {
    const KeyRange range = hidden_[next++];
    for (const auto& [number, keys] : in_use.keys)
      if (keys.first <= range.last && range.first <= keys.last) visit(number);
  }
}

void Salvage::take_state() {
  const KnownState& state = state_file_->state;
  metadata_ = state.metadata;
  begin_ = state.begin;
  end_ = std::max(state.learned.last(), state.metadata.lost.last());
  if (!state.unlearned.empty()) end_ = std::max(end_, {state.unlearned.back().position});
  if (begin_.position > Position{0}) end_ = std::max(end_, {begin_.position.previous()});
  // The state says which positions are learned.  So if the write-ahead logs are intact, it serves
  // as a mark (learned_mark.h) that covers every position.
  has_whole_logs_ = check_logs(env_, path_, *state_file_).has_value();
  if (has_whole_logs_) firm_mark_ = Position::max();
}

// Returns nullopt if the MANIFEST may have lost an edit that matters.  Such a loss can be detected:
// LevelDB removes files after such an edit, so the earlier edits name a file that is missing.
std::optional<Manifest> Salvage::read_manifest() {
  std::string name;
  LogScan scan;
  Manifest in_use;
  leveldb::Status status = twice([&] { return read_current(env_, path_, name); });
  if (name.ends_with('\n')) name.pop_back();
  const bool is_named = parse_file_name(name) && env_.FileExists(path_ + "/" + name);
  if (is_named)
    status = twice([&] { return scan_manifest(env_, path_ + "/" + name, scan, in_use = {}); });
  if (status.IsIOError()) ++failed_reads_;
  const auto exists = [this](const auto& table) {
    return env_.FileExists(table_file(env_, path_, table.first));
  };
  if (status.ok() && is_named && !(scan.damage && scan.damage->intact_behind) &&
      env_.FileExists(numbered_file(path_, in_use.oldest_log, ".log")) &&
      std::ranges::all_of(in_use.tables, exists)) {
    return in_use;
  }
  damaged_files_.push_back(is_named ? name : "CURRENT");
  return std::nullopt;
}

void Salvage::survey_table(std::uint64_t number,
                           std::optional<std::uint64_t> size,
                           const KeyRange& keys) {
  SurveyedTable table{
      .name = table_file(env_, path_, number), .size = size.value_or(0), .first = ""};
  if (!size) maybe(env_.GetFileSize(table.name, &table.size).ok());
  TableScan scan(env_, table.name, table.size, keys);
  while (const KeyVersion* const version = scan.next()) {
    if (table.versions++ == 0) table.first = version->key;
    firm_mark_ = std::max(firm_mark_, survey_version(*version));
  }
  const TableScan::Damage& damage = scan.damage();
  if (damage.any()) damaged_files_.push_back(name_in(table.name));
  failed_reads_ += damage.unreadable.count() + (damage.has_unreadable_index ? 1 : 0);
  table_bytes_ += table.size;
  hidden_.insert(hidden_.end(), damage.hidden.begin(), damage.hidden.end());
  table.damaged_blocks = damage.blocks;
  if (damage.any()) damaged_tables_.push_back(table);
  if (table.versions > 0) tables_.push_back(std::move(table));
}

// Reads the write-ahead logs.  A mark (learned_mark.h) in them counts towards `firm_mark_` only if
// no write is missing between the start of the oldest log and that mark, which LevelDB's sequence
// numbers show.
void Salvage::survey_logs(const std::vector<std::uint64_t>& numbers, std::uint64_t oldest) {
  std::optional<std::uint64_t> expected;
  bool is_firm = true;
  for (const std::uint64_t number : numbers) {
    const bool is_whole = read_log(number, [&](std::string_view batch, bool follows_damage) {
      for (const KeyVersion& version : versions_in(batch)) {
        is_firm &= expected ? version.sequence == *expected : number == oldest && !follows_damage;
        expected = version.sequence + 1;
        const Position mark = survey_version(version);
        if (is_firm) firm_mark_ = std::max(firm_mark_, mark);
        OwnedVersion& newest = logs_[std::string(version.key)];
        if (version.sequence < newest.sequence) continue;
        newest.sequence = version.sequence;
        newest.value = version.value;
      }
    });
    if (!is_whole) damaged_files_.push_back(name_in(numbered_file(path_, number, ".log")));
  }
}

// Returns false if the log is damaged.  An unfinished write at its end is no damage.
bool Salvage::read_log(std::uint64_t number, const BatchReader::OnBatch& on_batch) {
  const std::string name = numbered_file(path_, number, ".log");
  leveldb::RandomAccessFile* opened = nullptr;
  std::uint64_t size = 0;
  leveldb::Status status = twice([&] { return env_.GetFileSize(name, &size); });
  if (status.ok()) status = twice([&] { return env_.NewRandomAccessFile(name, &opened); });
  const std::unique_ptr<leveldb::RandomAccessFile> file(opened);
  if (status.IsIOError()) ++failed_reads_;
  bool is_whole = status.ok();
  BatchReader reader([&](std::string_view batch, bool follows_damage) {
    is_whole &= !follows_damage;
    on_batch(batch, follows_damage);
  });
  std::string block;
  BadPlaces unreadable;
  for (std::uint64_t at = 0; file != nullptr && at < size; at += kLogBlockBytes) {
    if (!twice([&] { return read_piece(*file, at, kLogBlockBytes, block); }).ok())
      unreadable.add(at, kLogBlockBytes);
    block.resize(kLogBlockBytes);
    reader.add(block);
  }
  failed_reads_ += unreadable.count();
  LogScan scan;
  if (is_whole && scan_log_file(env_, name, scan).ok() && scan.damage)
    is_whole = scan.damage->may_be_unfinished();
  return is_whole && reader.end_of_batches() >= read_synced(env_, path_).bytes_of(number);
}

// Notes the facts in one write of a key that stay true even if a newer write has replaced it, such
// as how far the log reaches.  Returns the mark (learned_mark.h) that the write carries.
Position Salvage::survey_version(const KeyVersion& version) {
  Position mark;
  if (version.value) {
    // A record that cannot be decoded may be a truncation.  So it is treated like a lost write: its
    // sequence number is left out of `spans_`.
    if (!RecordCheck(path_, codec_)
             .decode(version.key, *version.value, {.has_payloads = false}, record_)) {
      return mark;
    }
    mark = record_.learned_below();
    if (const auto* const summary = std::get_if<StoreSummary>(&record_.other))
      begin_ = std::max(begin_, summary->begin);
    auto* const metadata = std::get_if<Metadata>(&record_.other);
    if (metadata == nullptr) {
      end_ = std::max(end_, {record_.positions.last});
    } else if (version.sequence >= metadata_sequence_) {
      metadata_ = std::move(*metadata);
      metadata_sequence_ = version.sequence;
    }
    for (const Action& action : record_.actions)
      if (const auto begin = begin_made_by(action); begin > begin_) begin_ = *begin;
  }
  spans_.add(version.sequence, mark);
  return mark;
}

}  // namespace holdfast::storage
