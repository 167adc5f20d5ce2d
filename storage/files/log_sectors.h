#pragma once

// The on-disk layout of LevelDB's write-ahead logs.  Each sector identifies the log that it belongs
// to, so a new log can overwrite the file of an older one without erasing it first.
//
// A disk writes a sector either completely or not at all.  The first sector of a file holds the
// generation of its log, a number one higher than that of the previous log in the same file.  This
// sector is durable before any other is written.  Every other sector holds a stamp, which is an
// 8-byte value computed from the generation and the sector's number.  The stamp is followed by
// kSectorData bytes of the log.
//
// Sectors left by an older generation read as zeros, like sectors that were never written.  To
// LevelDB and to the damage scan (log_file.h), each log therefore appears to start in a file full
// of zeros.  A sector with any other stamp is damaged, and reads as bytes that match no checksum.
//
// Some logs lack this layout, and are read unchanged: those written by the replicated log of Apache
// Mesos, and those in holdfast's data directories of format version 1.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "protocol/env/files.h"

namespace holdfast::storage {

inline constexpr std::size_t kLogSectorBytes = 512;
inline constexpr std::size_t kSectorData = kLogSectorBytes - 8;

// Counts the logs that have been written to one file, starting at 1.
using Generation = std::uint32_t;

// Starts a new, empty log in `file` and syncs it.  Returns 0 or an errno value.
int begin_log(OpenFile& file, Generation generation);

// Sets `*generation` to that of the most recent log in `file`, or to 0 if the file does not use
// this layout.  Returns 0 or an errno value, which is EBADMSG if the file uses this layout but its
// first sector is damaged.
int generation_of(const OpenFile& file, Generation* generation);

// Like OpenFile::read(), but reads the contents of the log: `at` is an offset in the log, and the
// stamps are removed.
int read_log(const OpenFile& file,
             Generation generation,
             std::uint64_t at,
             std::span<char> to,
             std::size_t* got);

// Sets `*bytes` to the size of the log up to the first sector that it has never written.  A damaged
// sector counts as written.  Returns 0 or an errno value.
int written_log_bytes(const OpenFile& file, Generation generation, std::uint64_t* bytes);

// Returns the size of the log, including trailing zeros, in a file of `file_bytes` bytes.
constexpr std::uint64_t log_bytes(std::uint64_t file_bytes) {
  const std::uint64_t sectors = file_bytes / kLogSectorBytes;
  return sectors == 0 ? 0 : (sectors - 1) * kSectorData;
}

// The size of a page, which is also the size of a file with a new, empty log.
inline constexpr std::size_t kLogPageBytes = 4096;

// Writes the bytes of a log to its file in this layout.  It always writes whole pages, because the
// kernel would first have to read a page that is written only in part.
class SectorWriter {
 public:
  // Requires: begin_log() has been called for the file with the same `generation`.
  explicit SectorWriter(Generation generation);

  void append(std::string_view bytes);

  // Returns the number of log bytes appended since the last write().
  std::size_t waiting() const { return waiting_; }

  // Writes the appended bytes to `file`.  Returns 0 or an errno value.
  int write(OpenFile& file);

  // Returns the file offset up to which write() has written.
  std::uint64_t end() const { return end_; }

 private:
  Generation generation_;
  // The contents of the file from the offset `at_` on.  `at_` is always the start of a page.
  std::string pages_;
  std::uint64_t at_ = 0;
  std::size_t waiting_ = 0;
  std::uint64_t end_ = 0;
};

}  // namespace holdfast::storage
