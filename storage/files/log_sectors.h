#pragma once

// How LevelDB's logs stand in their files: in sectors that say whose they are, so that a log can be
// written over an older one that nobody wiped.
//
// A disk writes a sector whole or not at all.  The first of a file holds the generation of its log,
// one higher than that of the log before it in that file, and is durable before any other is
// written.  Each of the others has a stamp, made of the generation and of its own number, and then
// kSectorData bytes of the log.
//
// What an older generation left reads as zeros, like what was never written: to LevelDB, and to
// what looks for damage (log_file.h), each log was begun in a file of zeros.  A sector with any
// other stamp was damaged, and reads as bytes that fit no checksum.
//
// Logs of Mesos, and of directories of version 1, have no such first sector, and are read as they
// are.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "protocol/env/files.h"

namespace holdfast::storage {

inline constexpr std::size_t kLogSectorBytes = 512;
inline constexpr std::size_t kSectorData = kLogSectorBytes - 8;

// At least 1.
using Generation = std::uint32_t;

// Begins a log in a file, durably.  Returns an errno.
int begin_log(OpenFile& file, Generation generation);

// Of the log that was last begun in the file; 0: it is no file of sectors.  Returns an errno:
// EBADMSG if it is one, but does not begin like one any more.
int generation_of(const OpenFile& file, Generation* generation);

// As OpenFile::read(), of the log instead of the file.
int read_log(const OpenFile& file,
             Generation generation,
             std::uint64_t at,
             std::span<char> to,
             std::size_t* got);

// How much of a log a file of `file_bytes` holds, with the zeros behind it.
constexpr std::uint64_t log_bytes(std::uint64_t file_bytes) {
  const std::uint64_t sectors = file_bytes / kLogSectorBytes;
  return sectors == 0 ? 0 : (sectors - 1) * kSectorData;
}

// The size of a file with a new, empty log.
inline constexpr std::size_t kLogPageBytes = 4096;

// Puts the bytes of a log into its file, whole pages at a time: the kernel reads the rest of one
// that is written in part.
class SectorWriter {
 public:
  // What begin_log() did is done.
  explicit SectorWriter(Generation generation);

  void append(std::string_view bytes);

  // Of the log, appended since the last write.
  std::size_t waiting() const { return waiting_; }

  // Writes what waits.  Returns an errno.
  int write(OpenFile& file);

  // The file is written up to there.
  std::uint64_t end() const { return end_; }

 private:
  Generation generation_;
  // The file from `at_` on, the beginning of a page.
  std::string pages_;
  std::uint64_t at_ = 0;
  std::size_t waiting_ = 0;
  std::uint64_t end_ = 0;
};

}  // namespace holdfast::storage
