#include "storage/file_watch.h"

#include <memory>

#include "storage/database.h"
#include "storage/files/file_checks.h"
#include "storage/files/synced_file.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kTablesPerLook = 1000;

leveldb::Status replaced(const std::string& name) {
  return leveldb::Status::Corruption(name, "was emptied or replaced while the member ran");
}

// Returns a corruption if `read`, the result of reading the file `name`, shows damage such as a
// missing file.  Other failures of the read are ignored.
leveldb::Status finding_of(const leveldb::Status& read, const std::string& name) {
  if (read.IsNotFound())
    return leveldb::Status::Corruption(name, "was deleted or moved while the member ran");
  return read.IsCorruption() ? read : leveldb::Status::OK();
}

}  // namespace

leveldb::Status FileWatch::look(Look how) {
  for (const auto& [name, written] : env_.growing_files()) {
    leveldb::Status status = check_growing(name, written, how);
    if (status.ok() && name.ends_with(".log")) status = check_synced(name, written.bytes);
    // A failure counts only if the file is still in use, because LevelDB may have retired it during
    // the check.
    if (!status.ok() && env_.growing_files().contains(name)) return status;
  }
  const leveldb::Status status = check_current();
  return status.ok() ? check_tables(how) : status;
}

// Checks a file that LevelDB is appending to, by comparing its first and last bytes with what was
// written.  Its size would prove nothing: if somebody empties the file, LevelDB's next write at the
// old offset restores the size.
leveldb::Status FileWatch::check_growing(const std::string& name,
                                         const Written& written,
                                         Look how) {
  leveldb::RandomAccessFile* opened = nullptr;
  leveldb::Status status = env_.NewRandomAccessFile(name, &opened);
  const std::unique_ptr<leveldb::RandomAccessFile> file(opened);
  std::string head;
  std::string tail;
  if (status.ok()) status = read_piece(*file, 0, written.head.size(), head);
  if (status.ok())
    status = read_piece(*file, written.bytes - written.tail.size(), written.tail.size(), tail);
  if (!status.ok()) return finding_of(status, name);
  if (head != written.head || tail != written.tail) return replaced(name);
  if (how == Look::kQuick) return status;
  LogFileScan scan(name, written.bytes);
  std::size_t budget = SIZE_MAX;
  status = scan.advance(env_, budget);
  return finding_of(status.ok() ? check_synced_bytes(name, scan.result(), written.bytes) : status,
                    name);
}

leveldb::Status FileWatch::check_synced(const std::string& log, std::uint64_t bytes) {
  const std::string name = directory_ + "/" + kSyncedName;
  std::uint64_t size = 0;
  if (const leveldb::Status status = env_.GetFileSize(name, &size); !status.ok())
    return finding_of(status, name);
  // A wrong checksum in SYNCED does not count as damage, because this read may overlap with a write
  // of the file.
  const Synced::Log newest = read_synced(env_, directory_).logs.front();
  const std::uint64_t number = parse_file_name(log.substr(log.rfind('/') + 1))->number;
  const bool is_behind = newest.number != 0 && bytes > 0 &&
                         std::pair(newest.number, newest.bytes) < std::pair(number, bytes);
  return size == 0 || is_behind ? replaced(name) : leveldb::Status::OK();
}

leveldb::Status FileWatch::check_current() {
  const std::string name = directory_ + "/CURRENT";
  std::string found;
  const leveldb::Status status = read_current(env_, directory_, found);
  if (!status.ok()) return finding_of(status, name);
  return directory_ + "/" + found == env_.manifest() + "\n" ? status : replaced(name);
}

leveldb::Status FileWatch::check_tables(Look how) {
  const auto tables = how == Look::kQuick ? env_.tables_from(next_table_, kTablesPerLook)
                                          : env_.tables_from(0, SIZE_MAX);
  next_table_ = tables.size() == kTablesPerLook ? tables.rbegin()->first + 1 : 0;
  for (const auto& [number, size] : tables) {
    const std::string name = table_file(env_, directory_, number);
    std::uint64_t found = 0;
    leveldb::Status status = env_.GetFileSize(name, &found);
    status = status.ok() && found < size ? replaced(name) : finding_of(status, name);
    if (!status.ok() && env_.tables_from(number, 1).contains(number)) return status;
  }
  return {};
}

}  // namespace holdfast::storage
