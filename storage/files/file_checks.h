#pragma once

// Reads and verifies single files of a LevelDB directory.  The memory that this takes does not
// depend on the size that a damaged file has.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <leveldb/env.h>

#include "storage/files/log_file.h"

namespace holdfast::storage {

// A table's footer has the offsets and sizes of two blocks, then zeros, and then kTableMagic.
inline constexpr std::size_t kFooterBytes = 48;
inline constexpr std::uint64_t kTableMagic = 0xdb4775248b80fb57;
// Each block of a table is followed by a byte for its compression, and a checksum of the block and
// that byte.
inline constexpr std::size_t kBlockTrailerBytes = 5;

// Calls `read`, and once more if the device has refused it.
template <typename Read>
leveldb::Status twice(Read read) {
  const leveldb::Status status = read();
  return status.IsIOError() ? read() : status;
}

// Returns the path of LevelDB's file with this number and `ending`, such as ".log".
std::string numbered_file(const std::string& directory,
                          std::uint64_t number,
                          std::string_view ending);

// Reads at most the first `bytes_max` bytes of the file `name`.
leveldb::Status read_start(leveldb::Env& env,
                           const std::string& name,
                           std::size_t bytes_max,
                           std::string& bytes);

// Reads `count` bytes at the offset `at`, or fewer if the file ends before.
leveldb::Status read_piece(const leveldb::RandomAccessFile& file,
                           std::uint64_t at,
                           std::size_t count,
                           std::string& bytes);

// Replaces the contents of the file `name`, and syncs it.
leveldb::Status write_whole(leveldb::Env& env, const std::string& name, const std::string& bytes);

// Reads the file CURRENT, which names the MANIFEST.  A file that is too long for a name is cut.
leveldb::Status read_current(leveldb::Env& env, const std::string& directory, std::string& text);

// Scans the first `bytes` of a write-ahead log or a MANIFEST, in as many steps as the caller wants.
class LogFileScan {
 public:
  LogFileScan(std::string name, std::uint64_t bytes, LogScanner::OnBatch on_batch = {})
      : name_(std::move(name)),
        bytes_(bytes),
        scanner_(std::move(on_batch)) {}

  // Reads about `budget` more bytes, and subtracts them.  The call after an error repeats the read
  // that failed.
  leveldb::Status advance(leveldb::Env& env, std::size_t& budget);

  bool is_done() const { return at_ >= bytes_; }

  const std::string& name() const { return name_; }

  std::uint64_t bytes() const { return bytes_; }

  LogScan result() const { return scanner_.result(); }

 private:
  std::string name_;
  std::uint64_t bytes_;
  std::uint64_t at_ = 0;
  LogScanner scanner_;
};

// Scans a whole write-ahead log.
leveldb::Status scan_log_file(leveldb::Env& env,
                              const std::string& name,
                              LogScan& scan,
                              LogScanner::OnBatch on_batch = {});

// Scans a whole MANIFEST, and applies its intact part to `manifest`.
leveldb::Status scan_manifest(leveldb::Env& env,
                              const std::string& name,
                              LogScan& scan,
                              Manifest& manifest);

// Fails with a corruption unless the first `synced` bytes of the scanned file `name` are intact.
leveldb::Status check_synced_bytes(const std::string& name,
                                   const LogScan& scan,
                                   std::uint64_t synced);

// Returns the path of a table.  Old versions of LevelDB gave tables another ending.
std::string table_file(leveldb::Env& env, const std::string& directory, std::uint64_t number);

// Returns true if `bytes`, found at the offset `at` of a table, are a footer with an offset or a
// size that cannot be right, because it is larger than `at`.
bool is_footer_with_excess(std::string_view bytes, std::uint64_t at);

// Verifies the two indexes and the footer, which follow the records in a table of `size` bytes.
// LevelDB reads them only when it opens the table.  Subtracts the bytes read from `budget`.
// `index`, if not null, gets the index of the records, with its trailer.
leveldb::Status check_table_end(leveldb::Env& env,
                                const std::string& name,
                                std::uint64_t size,
                                std::size_t& budget,
                                std::string* index = nullptr);

}  // namespace holdfast::storage
