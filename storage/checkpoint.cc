#include "storage/checkpoint.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "storage/database.h"
#include "storage/files/file_checks.h"
#include "storage/files/table_scan.h"
#include "storage/key_format.h"
#include "storage/record_check.h"

namespace holdfast::storage {
namespace {

constexpr std::string_view kCheckpointMagic = "holdfast checkpoint 1\n";

struct Checkpoint {
  std::uint64_t log = 0;
  StateOutline outline{};
};

std::optional<Checkpoint> decode_checkpoint(std::string_view bytes) {
  const auto log = take_varint(bytes);
  auto open = Codec::decode_summary(take_string(bytes).value_or(""));
  auto state = decode_state(bytes);
  if (!log || !open || !state) return std::nullopt;
  return Checkpoint{*log, {std::move(*state), std::move(open->learned)}};
}

// Applies batches of write-ahead logs to a checkpoint.  The first ones may be in it already.  That
// does no harm, because every later write of the same key follows.
class LogReplay {
 public:
  LogReplay(StateOutline from, const std::string& directory, const RunPart& wanted)
      : check_(directory, codec_),
        wanted_(wanted),
        metadata_(from.state.metadata),
        count_(metadata_.count),
        mark_(from.state.learned_below) {
    // Of an open record, only a truncation changes the state when it is learned.
    for (const Interval& open : from.open.list()) {
      for (Position p = open.first; p <= open.last; p = p.next())
        open_[p] = {.action = {.position = p, .value = Value::nop()}, .is_alone = p < mark_};
    }
    for (Action& truncation : std::exchange(from.state.unlearned, {})) {
      Open& open = open_[truncation.position];
      open.action = std::move(truncation);
    }
    learned_.emplace(std::move(from.state));
  }

  void add(std::string_view bytes) {
    WriteBatch learned;
    for (const KeyVersion& version : versions_in(bytes)) {
      if (!version.value) {
        if (const auto deleted = position_of(version.key)) open_.erase(*deleted);
      } else if (check_.decode(version.key, *version.value, wanted_, record_)) {
        take_record(learned.actions);
      } else {
        is_whole_ = false;
      }
    }
    for (auto at = open_.begin(); at != open_.end() && at->first < mark_;) {
      Action& vote = at->second.action;
      vote.learned = vote.value && !at->second.is_alone;
      if (vote.learned) learned.actions.emplace_back(vote);
      at = vote.learned ? open_.erase(at) : std::next(at);
    }
    learned_->apply(learned, mark_);
  }

  bool is_whole() const { return is_whole_; }

  void finish(Replayed& out) {
    KnownState& state = out.outline.state = learned_->state();
    state.metadata = metadata_;
    state.metadata.count = count_;
    for (auto& [position, open] : open_) {
      if (position < state.begin.position) continue;
      out.outline.add_open(open.action);
      if (open.is_in_log) out.records.emplace(position, std::move(open.action));
    }
  }

 private:
  struct Open {
    Action action{};
    // See RecordMark::alone.
    bool is_alone = false;
    bool is_in_log = false;
  };

  void take_record(std::vector<RecordRun>& learned) {
    if (const auto* const metadata = std::get_if<Metadata>(&record_.other)) {
      metadata_ = *metadata;
      count_ = std::max(count_, metadata->count);
    } else if (const auto* const note = std::get_if<StoreNote>(&record_.other)) {
      metadata_.watermarks = note->watermarks;
      metadata_.marks = note->marks;
      count_ = std::max(count_, note->count);
    }
    mark_ = std::max(mark_, record_.learned_below());
    if (!record_.has_positions()) return;
    count_ = std::max(count_, record_.mark.count);
    for (Action& action : record_.actions) {
      const Position position = action.position;
      if (action.learned) {
        open_.erase(position);
        learned.emplace_back(std::move(action));
      } else if (!learned_->is_learned(position)) {
        open_[position] = {std::move(action), record_.mark.alone, true};
      }
    }
  }

  Codec codec_;
  RecordCheck check_;
  const RunPart wanted_;
  StoredRecord record_;
  Metadata metadata_;
  std::uint64_t count_;
  Position mark_;
  // Has the learned positions and `begin`.
  std::optional<StateTracker> learned_;
  std::map<Position, Open> open_;
  bool is_whole_ = true;
};

// Finds the tables and the logs that are in use.
leveldb::Status list_files(leveldb::Env& env, const std::string& directory, Replayed& out) {
  std::string manifest;
  std::vector<std::string> names;
  LogScan scan;
  leveldb::Status status = read_current(env, directory, manifest);
  if (manifest.ends_with('\n')) manifest.pop_back();
  if (status.ok() && !parse_file_name(manifest)) return leveldb::Status::Corruption("CURRENT");
  if (status.ok()) status = scan_manifest(env, directory + "/" + manifest, scan, out.files);
  if (status.ok()) status = env.GetChildren(directory, &names);
  for (const std::string& name : names) {
    const auto file = parse_file_name(name);
    if (file && file->kind == FileKind::kLog && file->number >= out.files.oldest_log)
      out.log_bytes[file->number] = 0;
  }
  return status;
}

}  // namespace

leveldb::Status write_checkpoint(leveldb::Env& env,
                                 const std::string& directory,
                                 const StateOutline& outline,
                                 std::uint64_t log) {
  std::string bytes;
  std::string open;
  put_varint(log, bytes);
  Codec::encode_record(StoreSummary{.learned = outline.open}, open);
  put_string(open, bytes);
  encode_state(outline.state, bytes);
  return write_sealed(env, directory + "/" + kCheckpointName, kCheckpointMagic, bytes);
}

StoreResult<std::optional<Replayed>> replay_checkpoint(leveldb::Env& env,
                                                       const std::string& directory,
                                                       const RunPart& wanted) {
  const auto bytes = read_sealed(env, directory, kCheckpointName, kCheckpointMagic);
  if (!bytes) return tl::unexpected(bytes.error());
  auto checkpoint = decode_checkpoint(*bytes);
  if (!checkpoint) return std::nullopt;
  Replayed replayed;
  leveldb::Status status = list_files(env, directory, replayed);
  const bool has_logs = replayed.log_bytes.contains(checkpoint->log);
  LogReplay replay(std::move(checkpoint->outline), directory, wanted);
  for (auto& [number, intact] : replayed.log_bytes) {
    if (!status.ok() || !has_logs) break;
    LogScan scan;
    status = scan_log_file(
        env, numbered_file(directory, number, ".log"), scan, [&](auto one) { replay.add(one); });
    intact = scan.intact_bytes;
  }
  if (status.IsIOError()) return tl::unexpected(store_error(status, directory, "reading its logs"));
  if (!status.ok() || !has_logs || !replay.is_whole()) return std::nullopt;
  replay.finish(replayed);
  return replayed;
}

void Checkpoints::before_write() {
  const std::lock_guard lock(mutex_);
  HOLDFAST_REQUIRE(!is_writing_);
  is_writing_ = true;
}

void Checkpoints::after_write(const WriteBatch& batch, Position learned_below) {
  const std::lock_guard lock(mutex_);
  tracker_.apply(batch, learned_below);
  is_writing_ = false;
}

// A write in progress may lie in a log that another lane has just ended, and the tracker lacks it.
// So the checkpoint is left to the lane of that write.
leveldb::Status Checkpoints::save_if_due() {
  leveldb::Status status;
  std::unique_lock lock(mutex_);
  while (!is_writing_ && !is_saving_ && saved_log_ != env_.newest_log()) {
    const std::uint64_t log = saved_log_ = env_.newest_log();
    const StateOutline outline = tracker_.outline();
    is_saving_ = true;
    lock.unlock();
    status = write_checkpoint(env_, directory_, outline, log);
    lock.lock();
    is_saving_ = false;
  }
  return status;
}

}  // namespace holdfast::storage
