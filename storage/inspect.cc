#include "storage/inspect.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <memory>
#include <set>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "storage/damage_note.h"
#include "storage/database.h"
#include "storage/files/file_checks.h"
#include "storage/files/file_env.h"
#include "storage/files/overlay_env.h"
#include "storage/files/synced_file.h"
#include "storage/key_format.h"
#include "storage/learned_mark.h"
#include "storage/old_records.h"
#include "storage/start_scan.h"

namespace holdfast::storage {

namespace {

Severity severity_of(StoreError::Kind kind) {
  switch (kind) {
    case StoreError::Kind::kIo:
    case StoreError::Kind::kFull:
      return Severity::kUnreadable;
    case StoreError::Kind::kCorrupt:
    case StoreError::Kind::kConflict:
      return Severity::kDamaged;
    case StoreError::Kind::kForeign:
      return Severity::kForeign;
    case StoreError::Kind::kLocked:
      return Severity::kLocked;
  }
  HOLDFAST_UNREACHABLE("kind of store error");
}

// An empty `sink` asks only for the summary.
class Inspector {
 public:
  Inspector(leveldb::Env& files, const std::string& path, const RecordSink& sink)
      : files_(files),
        path_(path),
        sink_(sink) {
    result_.directory = path;
  }

  Inspection run(const LockProbe& locked) {
    HOLDFAST_REQUIRE(locked != nullptr);
    if (!is_database() || held(locked, "")) return std::move(result_);
    noted_ = noted_damage(files_, path_);
    synced_ = read_synced(files_, path_);
    check_logs();
    read_records();
    if (!files_.FileExists(full("CURRENT"))) {
      result_.worst() == Severity::kNote
          ? find(Severity::kForeign, path_ + ": has no log, because its creation was interrupted")
          : find(Severity::kNote, full("CURRENT") + ": does not exist");
    }
    if (noted_)
      find(Severity::kNote,
           full(kDamageName) + ": the member has found damage earlier: " + *noted_);
    // The lock is checked again, because a member may have opened the directory during the check.
    held(locked, "; it started during this check, so the results may be wrong");
    return std::move(result_);
  }

 private:
  void find(Severity severity, std::string text) {
    result_.findings.push_back({severity, std::move(text)});
  }

  void find(StoreError error) {
    result_.findings.push_back(
        {severity_of(error.kind), std::move(error.text), error.error_number, error.cause});
  }

  void find_failed_read(const leveldb::Status& status) {
    result_.findings.push_back({status.IsIOError() ? Severity::kUnreadable : Severity::kDamaged,
                                status.ToString(),
                                store_error(status, path_, "reading").error_number});
  }

  bool is_database() {
    const leveldb::Status listed = files_.GetChildren(path_, &names_);
    if (listed.IsNotFound()) {
      find(Severity::kForeign, path_ + ": the directory does not exist");
      return false;
    }
    if (!listed.ok()) {
      find(store_error(listed, path_, "listing the files"));
      return false;
    }
    std::sort(names_.begin(), names_.end());
    for (const std::string& name : names_)
      if (parse_file_name(name)) return true;
    find(Severity::kForeign, path_ + ": contains no file of a log");
    return false;
  }

  bool held(const LockProbe& locked, std::string_view when) {
    const auto why = locked(path_);
    if (why) find(Severity::kLocked, path_ + ": " + *why + std::string(when));
    return why.has_value();
  }

  std::string full(const std::string& name) const { return path_ + "/" + name; }

  // Checks the MANIFEST and the write-ahead logs, which share LevelDB's log format.  Opening the
  // database checks them too, but stops at the first damage.
  void check_logs() {
    std::string manifest;
    LogScan scan;
    leveldb::Status read = read_current(files_, path_, manifest);
    if (manifest.ends_with('\n')) manifest.pop_back();
    if (read.ok() && parse_file_name(manifest)) {
      read = scan_manifest(files_, full(manifest), scan, in_use_);
      if (read.ok()) check_log(manifest, scan, Tail::kMayBeUnfinished);
    }
    // If the MANIFEST cannot be read, the logs are not checked.  Only the MANIFEST says which of
    // them are retired, and a retired log would look damaged.
    if (read.IsIOError()) return find_failed_read(read);
    // Only the newest write-ahead log that is not empty may end in an unfinished write.  So each
    // log is judged only when it is known whether another such log follows it.
    std::string newest;
    LogScan newest_scan;
    const auto check_newest = [&](Tail tail) {
      if (!newest.empty()) check_log(newest, newest_scan, tail);
      newest.clear();
    };
    for (const std::string& name : names_) {
      const auto file = parse_file_name(name);
      if (!file || file->kind != FileKind::kLog || file->number < in_use_.oldest_log) continue;
      const leveldb::Status status = scan_log_file(files_, full(name), scan);
      if (status.ok() && scan.is_blank && synced_.bytes_of(file->number) == 0) continue;
      check_newest(Tail::kIsFinished);
      if (!status.ok()) {
        find_failed_read(status);
        continue;
      }
      newest = name;
      newest_scan = scan;
    }
    check_newest(Tail::kMayBeUnfinished);
    for (const Synced::Log& log : synced_.logs) {
      const std::string name = numbered_file(path_, log.number, ".log");
      if (log.number >= in_use_.oldest_log && log.bytes > 0 && !files_.FileExists(name))
        find(Severity::kDamaged, name + ": is missing, but the member had synced records to it");
    }
  }

  enum class Tail : std::uint8_t { kMayBeUnfinished, kIsFinished };

  void check_log(const std::string& name, const LogScan& scan, Tail tail) {
    const FileName file = *parse_file_name(name);
    const leveldb::Status whole = check_synced_bytes(
        full(name), scan, file.kind == FileKind::kLog ? synced_.bytes_of(file.number) : 0);
    if (!whole.ok() && !(scan.damage && scan.damage->intact_behind))
      return find(Severity::kDamaged, whole.ToString());
    if (!scan.damage) return;
    const std::string where =
        full(name) + " at byte " + std::to_string(scan.damage->offset) + ": " + scan.damage->text;
    // If the running member recorded damage in this file, the damage is not an unfinished write.
    // The member knew exactly what it had synced, whereas the lengths in the file SYNCED may lag
    // behind.
    const bool is_noted = noted_ && noted_->find("/" + name + " at byte") != std::string::npos;
    if (tail == Tail::kMayBeUnfinished && scan.damage->may_be_unfinished() && !is_noted) {
      find(Severity::kNote,
           where + "; nothing intact follows, so this is taken for an unfinished write (" +
               std::to_string(scan.bytes - scan.intact_bytes) + " bytes are left out)");
      return;
    }
    find(Severity::kDamaged, where + "; records after it cannot be trusted");
  }

  void check_table_ends() {
    std::size_t budget = SIZE_MAX;
    for (const auto& [number, size] : in_use_.tables) {
      const leveldb::Status status =
          check_table_end(files_, table_file(files_, path_, number), size, budget);
      if (!status.ok()) find(store_error(status, path_, "checking its tables"));
    }
  }

  // The file SYNCED and the tags on a log's sectors (files/log_sectors.h) can prove that a bad end
  // of the log is damage, and the database then refuses to open.  This hides both in the overlay,
  // so that the remaining records can be shown.
  void hide_proofs_of_damage(OverlayEnv& overlay) const {
    maybe(overlay.RemoveFile(full(kSyncedName)).ok());
    for (const std::string& name : names_)
      if (name.ends_with(".log")) overlay.put(full(name).append(kWrittenEnding), "");
  }

  void read_records() {
    OverlayEnv overlay(&files_);
    if (result_.worst() != Severity::kNote && files_.FileExists(full("CURRENT")))
      hide_proofs_of_damage(overlay);
    auto database = Database::open(overlay, path_, DatabaseOptions{});
    if (!database) {
      find(std::move(database.error()));
      return;
    }
    check_table_ends();
    check_records((*database)->db());
    if (sink_) pass_records((*database)->db());
  }

  void check_records(leveldb::DB& db) {
    RecordCursor cursor(db, path_, codec_);
    while (true) {
      const auto record = cursor.next({.has_payloads = false});
      if (record == nullptr) break;
      record ? add(**record) : find(record.error());
    }
    summarize();
    if (!result_.metadata || !may_have_summaries(*result_.metadata) ||
        result_.worst() != Severity::kNote)
      return;
    const auto same =
        scan_from_summary({db, path_, codec_}, path_).and_then([this](const Scanned& scanned) {
          return compare_scans(scanned, restorer_, path_);
        });
    if (!same) find(same.error());
  }

  // This takes a second pass, because only the last records tell which earlier ones are learned.
  void pass_records(leveldb::DB& db) {
    std::set<std::string> known;
    for (const Finding& finding : result_.findings)
      known.insert(finding.text);
    RecordCursor cursor(db, path_, codec_);
    while (true) {
      const auto record = cursor.next();
      if (record == nullptr || (record && !pass(**record))) return;
      if (!record && !known.contains(record.error().text)) find(record.error());
    }
  }

  bool pass(StoredRecord& record) const {
    for (Action& action : record.actions) {
      if (record.is_run() && action.position < garbage_bound(result_.begin)) continue;
      // A vote also counts as learned (known to be chosen) if a later record says that the votes
      // below some higher position are learned.
      action.learned = is_learned(action, {.alone = record.mark.alone}, restorer_.learned_below());
      if (!sink_(result_, std::move(action))) return false;
    }
    return true;
  }

  void add(StoredRecord& record) {
    restorer_.add(record);
    result_.record_count += record.actions.size();
    if (record.is_run()) result_.in_runs += record.actions.size();
  }

  void summarize() {
    const Restored restored = restorer_.take(restorer_.metadata().value_or(Metadata()));
    if (restorer_.metadata()) result_.metadata = restored.metadata;
    result_.begin = restored.begin;
    result_.end = restored.end;
    result_.unlearned = restored.unlearned.size();
    if (!restored.end || *restored.end < restored.begin.position) return;
    IntervalSet known = restored.learned;
    for (const Action& action : restored.unlearned)
      known.add(action.position);
    result_.holes = known.absent(
        restored.begin.position, *restored.end, std::numeric_limits<std::size_t>::max());
  }

  leveldb::Env& files_;
  const std::string path_;
  const RecordSink& sink_;
  std::vector<std::string> names_;
  std::optional<std::string> noted_;
  Synced synced_;
  Manifest in_use_;
  Codec codec_;
  Restorer restorer_;
  Inspection result_;
};

}  // namespace

Severity Inspection::worst() const {
  Severity worst = Severity::kNote;
  for (const Finding& finding : findings)
    worst = std::max(worst, finding.severity);
  return worst;
}

std::optional<std::string> posix_lock_probe(const std::string& path) {
  const std::string name = path + "/LOCK";
  const int file = ::open(name.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) {
    if (errno == ENOENT) return std::nullopt;
    return "its file LOCK cannot be opened: " + std::string(std::strerror(errno));
  }

  struct flock lock {};

  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  const int asked = ::fcntl(file, F_GETLK, &lock);
  const int why = errno;
  ::close(file);
  if (asked != 0) return "the state of its lock cannot be read: " + std::string(std::strerror(why));
  if (lock.l_type == F_UNLCK) return std::nullopt;
  return "process " + std::to_string(lock.l_pid) + " has it open (stop that process first)";
}

Inspection inspect(leveldb::Env& files,
                   const std::string& path,
                   const LockProbe& locked,
                   Detail detail) {
  if (detail == Detail::kSummary) return inspect(files, path, locked, RecordSink());
  std::vector<Action> records;
  Inspection inspection = inspect(files, path, locked, [&](const Inspection&, Action record) {
    records.push_back(std::move(record));
    return true;
  });
  inspection.records = std::move(records);
  return inspection;
}

Inspection inspect(leveldb::Env& files,
                   const std::string& path,
                   const LockProbe& locked,
                   const RecordSink& sink) {
  return Inspector(files, path, sink).run(locked);
}

int exit_code(const Inspection& inspection) {
  switch (inspection.worst()) {
    case Severity::kNote:
      return 0;
    case Severity::kDamaged:
      return 3;
    case Severity::kUnreadable:
      return 10;
    case Severity::kForeign:
      return 4;
    case Severity::kLocked:
      return 5;
  }
  HOLDFAST_UNREACHABLE("severity");
}

}  // namespace holdfast::storage
