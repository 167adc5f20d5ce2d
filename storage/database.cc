#include "storage/database.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <system_error>
#include <utility>

#include "storage/checkpoint.h"
#include "storage/damage_note.h"
#include "storage/files/file_checks.h"
#include "storage/files/log_file.h"
#include "storage/files/synced_file.h"
#include "storage/known_state.h"

namespace holdfast::storage {

namespace {

constexpr std::size_t kOpenFiles = 74;  // LevelDB accepts no lower limit.

tl::unexpected<StoreError> fail(StoreError::Kind kind, std::string text) {
  return tl::unexpected(StoreError{kind, std::move(text)});
}

// Reads only the first `bytes` of a file, and then reports the end of the file.
class ShortenedFile : public leveldb::SequentialFile {
 public:
  ShortenedFile(std::unique_ptr<leveldb::SequentialFile> file, std::uint64_t bytes)
      : file_(std::move(file)),
        left_(bytes) {}

  leveldb::Status Read(std::size_t n, leveldb::Slice* result, char* scratch) override {
    const leveldb::Status status = file_->Read(std::min<std::uint64_t>(n, left_), result, scratch);
    left_ -= std::min<std::uint64_t>(left_, result->size());
    return status;
  }

  leveldb::Status Skip(std::uint64_t n) override {
    const std::uint64_t step = std::min(n, left_);
    left_ -= step;
    return file_->Skip(step);
  }

 private:
  std::unique_ptr<leveldb::SequentialFile> file_;
  std::uint64_t left_;
};

// Reports two kinds of damage that LevelDB 1.23 does not survive.  It decodes a table's footer
// without checking how many bytes it got.  And it allocates as many bytes for the index as the
// footer says, which has no checksum.
class Table : public leveldb::RandomAccessFile {
 public:
  Table(std::unique_ptr<leveldb::RandomAccessFile> file, std::string name)
      : file_(std::move(file)),
        name_(std::move(name)) {}

  leveldb::Status Read(std::uint64_t at,
                       std::size_t n,
                       leveldb::Slice* result,
                       char* scratch) const override {
    const leveldb::Status status = file_->Read(at, n, result, scratch);
    if (!status.ok()) return status;
    if (result->size() != n)
      return leveldb::Status::Corruption(name_, "the end of the table is missing");
    if (is_footer_with_excess({result->data(), n}, at))
      return leveldb::Status::Corruption(name_, "the footer of the table is damaged");
    return status;
  }

 private:
  const std::unique_ptr<leveldb::RandomAccessFile> file_;
  const std::string name_;
};

std::optional<std::uint64_t> number_in(std::string_view digits) {
  std::uint64_t number = 0;
  const char* end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, number);
  if (error != std::errc{} || stop != end) return std::nullopt;
  return number;
}

// Returns the kind and the errno of a failure, without a text.  A leveldb::Status has no room for
// an errno, and LevelDB hands out copies of it later and on other threads.  So this function has to
// look for the system's own description of an errno, which status_of() has put into the status.
StoreError classify(const leveldb::Status& status) {
  using Kind = StoreError::Kind;
  const std::string said = status.ToString();
  const auto has = [&said](const std::string& part) { return said.find(part) != said.npos; };
  int code = 0;
  for (const int each :
       {ENOSPC, EDQUOT, EIO, EACCES, EPERM, EROFS, ENFILE, EMFILE, ENOENT, ENOTDIR, EFBIG})
    if (code == 0 && has(": " + std::generic_category().message(each))) code = each;
  if (code == ENOSPC || code == EDQUOT) return {Kind::kFull, "", code};
  if (status.IsCorruption()) return {Kind::kCorrupt, "", code};
  if (status.IsInvalidArgument() || status.IsNotSupportedError()) return {Kind::kForeign, "", code};
  // The first text means that another process holds the lock, and the second that this one does.
  const bool is_locked =
      has("LOCK: " + std::generic_category().message(EAGAIN)) || has("already held by process");
  return {is_locked ? Kind::kLocked : Kind::kIo, "", code};
}

std::string_view advice(StoreError::Kind kind) {
  switch (kind) {
    case StoreError::Kind::kIo:
      return "check the device and the permissions";
    case StoreError::Kind::kFull:
      return "free some space";
    case StoreError::Kind::kCorrupt:
      return "the files are damaged; `holdfast check` lists the damage";
    case StoreError::Kind::kLocked:
      return "stop the process that has it open";
    case StoreError::Kind::kForeign:
      return "name the right directory";
    case StoreError::Kind::kConflict:
      HOLDFAST_UNREACHABLE("what others have learned no file says");
  }
  HOLDFAST_UNREACHABLE("kind of store error");
}

}  // namespace

StoreError store_error(const leveldb::Status& status,
                       const std::string& path,
                       std::string_view doing) {
  HOLDFAST_REQUIRE(!status.ok());
  StoreError error = classify(status);
  error.text = path + ": while " + std::string(doing) + ": " + status.ToString() + " (" +
               std::string(advice(error.kind)) + ")";
  return error;
}

bool is_device_error(const StoreError& error) {
  return error.kind == StoreError::Kind::kIo && error.error_number == EIO;
}

std::optional<FileName> parse_file_name(std::string_view name) {
  if (name == "CURRENT") return FileName{FileKind::kCurrent};
  if (name == "LOCK") return FileName{FileKind::kLock};
  if (name == "LOG" || name == "LOG.old") return FileName{FileKind::kInfoLog};
  constexpr std::string_view kManifestPrefix = "MANIFEST-";
  if (name.starts_with(kManifestPrefix)) {
    const auto number = number_in(name.substr(kManifestPrefix.size()));
    if (!number) return std::nullopt;
    return FileName{FileKind::kManifest, *number};
  }
  const std::size_t dot = name.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const auto number = number_in(name.substr(0, dot));
  const std::string_view ending = name.substr(dot);
  if (!number) return std::nullopt;
  if (ending == ".log") return FileName{FileKind::kLog, *number};
  if (ending == ".ldb" || ending == ".sst") return FileName{FileKind::kTable, *number};
  if (ending == ".dbtmp") return FileName{FileKind::kTemp, *number};
  return std::nullopt;
}

leveldb::Status ShortenedFilesEnv::NewSequentialFile(const std::string& name,
                                                     leveldb::SequentialFile** file) {
  const leveldb::Status status = target()->NewSequentialFile(name, file);
  const auto end = ends_.find(name);
  if (status.ok() && end != ends_.end()) {
    *file = new ShortenedFile(std::unique_ptr<leveldb::SequentialFile>(*file), end->second);
  }
  return status;
}

leveldb::Status ShortenedFilesEnv::NewRandomAccessFile(const std::string& name,
                                                       leveldb::RandomAccessFile** file) {
  const leveldb::Status status = target()->NewRandomAccessFile(name, file);
  const auto parsed = parse_file_name(std::string_view(name).substr(name.rfind('/') + 1));
  if (status.ok() && parsed && parsed->kind == FileKind::kTable) {
    *file = new Table(std::unique_ptr<leveldb::RandomAccessFile>(*file), name);
  }
  return status;
}

// Refuses a directory that has no file CURRENT but is not new.  LevelDB would create an empty
// database there, and delete the tables that it finds.
StoreResult<void> Database::recognise(leveldb::Env& env) {
  if (env.FileExists(path_ + "/CURRENT")) return {};
  std::vector<std::string> names;
  if (!env.GetChildren(path_, &names).ok()) {
    if (!env.FileExists(path_)) return {};
    return fail(StoreError::Kind::kForeign, path_ + ": is not a directory that can be listed");
  }
  const auto damaged = [this](const std::string& name) {
    return fail(StoreError::Kind::kCorrupt,
                path_ + ": the file CURRENT is missing, but " + name +
                    " is there: the log was damaged (" +
                    std::string(advice(StoreError::Kind::kCorrupt)) + ")");
  };
  for (const char* const name : {kDamageName, kStateName, kCheckpointName})
    if (env.FileExists(path_ + "/" + name)) return damaged(name);
  if (read_synced(env, path_).logs.front().number != 0) return damaged(kSyncedName);
  for (const std::string& name : names) {
    if (name == "." || name == ".." || name == kSyncedName) continue;
    const auto file = parse_file_name(name);
    if (!file) {
      return fail(StoreError::Kind::kForeign,
                  path_ + ": is not a log directory: it holds the file " + name +
                      " and no file CURRENT (name an empty or a new directory)");
    }
    const bool of_a_used_database = file->kind == FileKind::kLog ||
                                    file->kind == FileKind::kTable ||
                                    (file->kind == FileKind::kManifest && file->number > 1);
    if (of_a_used_database) return damaged(name);
  }
  return {};
}

StoreResult<std::map<std::uint64_t, Database::WrittenLog>> Database::logs() {
  std::vector<std::string> names;
  std::map<std::uint64_t, WrittenLog> found;
  // A directory that does not exist yet has no logs.
  const leveldb::Status listed = view_.GetChildren(path_, &names);
  if (listed.IsNotFound()) return found;
  if (!listed.ok()) return tl::unexpected(store_error(listed, path_, "listing its logs"));
  for (const std::string& name : names) {
    const auto file = parse_file_name(name);
    if (!file || file->kind != FileKind::kLog || file->number < oldest_log_) continue;
    const std::string full = path_ + "/" + name;
    const auto adds_up = end_adds_up(full);
    if (!adds_up) return tl::unexpected(adds_up.error());
    if (*adds_up) found.emplace(file->number, WrittenLog{full, **adds_up});
  }
  return found;
}

StoreResult<std::optional<bool>> Database::end_adds_up(const std::string& name) {
  std::uint64_t size = 0;
  leveldb::RandomAccessFile* opened = nullptr;
  leveldb::Status status = view_.GetFileSize(name, &size);
  if (status.ok() && size > 0) status = view_.NewRandomAccessFile(name, &opened);
  const std::unique_ptr<leveldb::RandomAccessFile> file(opened);
  const std::unique_ptr<char[]> scratch(new char[kLogBlockBytes]);
  for (std::uint64_t end = size; status.ok() && end > 0; end = last_block_start(end)) {
    const std::uint64_t start = last_block_start(end);
    leveldb::Slice block;
    status = file->Read(start, end - start, &block, scratch.get());
    const std::string_view bytes(block.data(), block.size());
    if (status.ok() && !all_zeros(bytes)) return lengths_add_up(bytes);
  }
  if (!status.ok()) {
    return tl::unexpected(store_error(status, path_, "reading the end of " + name));
  }
  return std::nullopt;
}

StoreResult<std::string> Database::manifest() {
  std::string current;
  if (!view_.FileExists(path_ + "/CURRENT")) return std::string();
  const leveldb::Status status = read_current(view_, path_, current);
  if (!status.ok()) return tl::unexpected(store_error(status, path_, "reading CURRENT"));
  if (current.ends_with('\n')) current.pop_back();
  const auto file = parse_file_name(current);
  if (!file || file->kind != FileKind::kManifest || !view_.FileExists(path_ + "/" + current)) {
    return fail(StoreError::Kind::kCorrupt,
                path_ + ": the file CURRENT does not name a MANIFEST that exists (" +
                    std::string(advice(StoreError::Kind::kCorrupt)) + ")");
  }
  return path_ + "/" + current;
}

// If the damage in `scan` is an unfinished write, hides it from LevelDB by shortening the file.
// Any other damage is an error.
StoreResult<void> Database::leave_out_unfinished(const std::string& name, const LogScan& scan) {
  if (!scan.damage) return {};
  const std::string where = name + " at byte " + std::to_string(scan.damage->offset) + ": ";
  if (!scan.damage->may_be_unfinished()) {
    const char* const proof = scan.damage->intact_behind
                                  ? ", and intact records follow it"
                                  : ", although all its sectors were written";
    return fail(StoreError::Kind::kCorrupt,
                where + scan.damage->text + proof + ": it is no unfinished write (" +
                    std::string(advice(StoreError::Kind::kCorrupt)) + ")");
  }
  view_.shorten(name, scan.intact_bytes);
  notes_.push_back(where + scan.damage->text + ", nothing intact follows: left out " +
                   std::to_string(scan.bytes - scan.intact_bytes) +
                   " bytes as an unfinished write");
  return {};
}

StoreResult<void> Database::leave_out_unfinished(const std::string& name) {
  // This function is meant to hide an unfinished write at the end of the file from LevelDB.  If the
  // file is already shortened for that purpose, nothing is left to do.
  if (view_.is_shortened(name)) return {};
  LogScan scan;
  const leveldb::Status status = scan_log_file(view_, name, scan);
  if (!status.ok()) return tl::unexpected(store_error(status, path_, "reading " + name));
  return leave_out_unfinished(name, scan);
}

// LevelDB accepts any prefix of a MANIFEST.  But it removes a log only after the edit that retires
// the log is durable.  So if the MANIFEST names a missing log, its last edits are lost.
StoreResult<void> Database::check_manifest(const std::string& name) {
  LogScan scan;
  Manifest in_use;
  const leveldb::Status status = scan_manifest(view_, name, scan, in_use);
  if (!status.ok()) return tl::unexpected(store_error(status, path_, "reading " + name));
  if (auto done = leave_out_unfinished(name, scan); !done) return done;
  oldest_log_ = in_use.oldest_log;
  const std::string log = numbered_file(path_, oldest_log_, ".log");
  if (oldest_log_ == 0 || view_.FileExists(log)) return {};
  return fail(StoreError::Kind::kCorrupt,
              log + ": is in use according to " + name + ", but missing: one of the two " +
                  "lost its end (" + std::string(advice(StoreError::Kind::kCorrupt)) + ")");
}

// Checks that each write-ahead log has as many bytes as the file SYNCED lists as durable.  The
// member may have replied on the basis of these bytes, so their loss must not pass for an
// unfinished write.
StoreResult<void> Database::check_synced() {
  const Synced synced = read_synced(view_, path_);
  was_closed_ = synced.is_closed && synced.logs.front().number >= oldest_log_;
  for (const Synced::Log& log : synced.logs) {
    if (log.number < oldest_log_ || log.bytes == 0) continue;
    const std::string name = numbered_file(path_, log.number, ".log");
    LogScan scan;
    leveldb::Status status = scan_log_file(view_, name, scan);
    if (scan.damage && scan.damage->intact_behind) return leave_out_unfinished(name, scan);
    if (status.ok() || status.IsNotFound()) status = check_synced_bytes(name, scan, log.bytes);
    if (!status.ok()) return tl::unexpected(store_error(status, path_, "reading its logs"));
  }
  return {};
}

// Checks the write-ahead logs whose record lengths do not add up at their end.  In the newest log
// that may be an unfinished write, which is left out.  In an older log it is damage.
StoreResult<void> Database::check_log_tails(const std::map<std::uint64_t, WrittenLog>& logs) {
  for (const auto& [number, log] : logs) {
    if (log.adds_up) continue;
    if (number == logs.rbegin()->first) return leave_out_unfinished(log.name);
    return fail(StoreError::Kind::kCorrupt,
                log.name + ": the end is damaged, and a newer log follows it (" +
                    std::string(advice(StoreError::Kind::kCorrupt)) + ")");
  }
  return {};
}

StoreResult<void> Database::check_tails() {
  const auto current = manifest();
  if (!current) return tl::unexpected(current.error());
  if (current->empty()) return {};
  if (auto sound = check_manifest(*current); !sound) return sound;
  if (auto whole = check_synced(); !whole) return whole;
  const auto found = logs();
  if (!found) return tl::unexpected(found.error());
  return check_log_tails(*found);
}

leveldb::Status Database::open_leveldb(const DatabaseOptions& options) {
  leveldb::Options chosen;
  chosen.create_if_missing = true;
  chosen.paranoid_checks = true;
  chosen.env = &view_;
  chosen.info_log = &logger_;
  chosen.write_buffer_size = options.write_buffer_bytes;
  chosen.max_open_files = kOpenFiles;
  chosen.reuse_logs = false;
  // With a null block cache, LevelDB creates one for this database.  A shared cache would make
  // simulated runs depend on each other.
  chosen.block_cache = nullptr;
  switch (options.compression) {
    case Compression::kNone:
      chosen.compression = leveldb::kNoCompression;
      break;
    case Compression::kSnappy:
      chosen.compression = leveldb::kSnappyCompression;
      break;
  }
  leveldb::DB* db = nullptr;
  const leveldb::Status status = leveldb::DB::Open(chosen, path_, &db);
  HOLDFAST_CHECK(status.ok() == (db != nullptr), status.ToString());
  db_.reset(db);
  return status;
}

StoreResult<std::unique_ptr<Database>> Database::open(leveldb::Env& env,
                                                      const std::string& path,
                                                      const DatabaseOptions& options) {
  HOLDFAST_REQUIRE(options.write_buffer_bytes >= 64 << 10, options.write_buffer_bytes);
  std::unique_ptr<Database> database(new Database(env, path));
  if (auto known = database->recognise(env); !known) return tl::unexpected(known.error());
  if (auto sound = database->check_tails(); !sound) return tl::unexpected(sound.error());
  leveldb::Status status = database->open_leveldb(options);
  if (status.IsCorruption()) {
    // The checks above look only at record lengths, and LevelDB has now found bad contents.  If
    // these are an unfinished write at the end of the newest log, it is hidden and the opening is
    // retried.
    const auto logs = database->logs();
    if (!logs) return tl::unexpected(logs.error());
    if (!logs->empty()) {
      const auto done = database->leave_out_unfinished(logs->rbegin()->second.name);
      if (!done) return tl::unexpected(done.error());
    }
    if (database->view_.any()) status = database->open_leveldb(options);
  }
  if (!status.ok()) return tl::unexpected(store_error(status, path, "opening it"));
  return database;
}

}  // namespace holdfast::storage
