#pragma once

// Implements LevelDB's Env on top of the Files interface (protocol/env/files.h).  Production and
// the simulator both use this code.
//
// Syncing a file that grows must also make its new size durable.  That may go through the file
// system's journal, which all processes on one disk share.  Syncing overwritten bytes avoids this
// cost.  A write-ahead log ("*.log") therefore reuses the file of a log that LevelDB removed
// (SpareLogs), in a sector format that distinguishes new data from old (log_sectors.h).  When the
// log outgrows the old file, the file is extended with zeros in large pieces.  These zeros are
// synced together with one write batch, and later batches overwrite them.  LevelDB sees a log that
// ends with zeros, and skips them.
//
// No zeros are written ahead if the disk has no space for them, or while batches are so large that
// the zeros would cost more than they save.  The log then simply grows with each write.
//
// Flush() does nothing, because LevelDB calls it after each piece of a batch and every batch is
// synced anyway.  After each sync of a log, its length goes into the file SYNCED (synced_file.h).

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <leveldb/env.h>

#include "protocol/env/files.h"

#include "storage/files/spare_logs.h"
#include "storage/files/synced_file.h"

namespace holdfast::storage {

// The default number of zero bytes that are appended ahead of a write-ahead log at a time.
inline constexpr std::size_t kLogZeros = 256 << 10;

// LevelDB's Env has no call that asks how far a write-ahead log's sectors have been written.  So
// GetFileSize() answers that if it gets the log's path with this ending added.  The result is
// written_log_bytes() (log_sectors.h), or 0 for a log that does not use the sector format.
inline constexpr std::string_view kWrittenEnding = ".written";

// Each FileEnv serves a single database.
class FileEnv final : public leveldb::Env {
 public:
  // `files` must outlive this object and every file opened through it.  If `log_zeros` is 0, no
  // zeros are written ahead.
  explicit FileEnv(Files& files, std::size_t log_zeros = kLogZeros)
      : files_(files),
        log_zeros_(log_zeros),
        spares_(files),
        synced_(files) {}

  // Durably notes that the database ends without an error; returns false if that fails.  Requires:
  // the database was opened, and gets no more writes.
  bool note_clean_stop() { return synced_.close() == 0; }

  leveldb::Status NewSequentialFile(const std::string& path,
                                    leveldb::SequentialFile** file) override;
  leveldb::Status NewRandomAccessFile(const std::string& path,
                                      leveldb::RandomAccessFile** file) override;
  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** file) override;
  leveldb::Status NewAppendableFile(const std::string& path, leveldb::WritableFile** file) override;

  bool FileExists(const std::string& path) override { return files_.exists(path); }

  leveldb::Status GetChildren(const std::string& path, std::vector<std::string>* names) override;
  leveldb::Status RemoveFile(const std::string& path) override;
  leveldb::Status CreateDir(const std::string& path) override;
  leveldb::Status RemoveDir(const std::string& path) override;
  leveldb::Status GetFileSize(const std::string& path, std::uint64_t* bytes) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status LockFile(const std::string& path, leveldb::FileLock** lock) override;
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override;

  void Schedule(void (*work)(void*), void* argument) override { files_.schedule(work, argument); }

  // Aborts, because LevelDB 1.23 never calls this method.
  void StartThread(void (*work)(void*), void* argument) override;
  leveldb::Status GetTestDirectory(std::string* path) override;
  leveldb::Status NewLogger(const std::string& path, leveldb::Logger** logger) override;

  // Returns the total time spent in SleepForMicroseconds() instead of the real time.  LevelDB needs
  // a clock only for its statistics.
  std::uint64_t NowMicros() override { return slept_; }

  void SleepForMicroseconds(int micros) override;

 private:
  Files& files_;
  const std::size_t log_zeros_;
  SpareLogs spares_;
  // LevelDB lets only one thread at a time create or sync a log.
  SyncedFile synced_;
  std::atomic<std::uint64_t> slept_ = 0;
};

// Converts an errno value, or 0 for success, into a LevelDB status.
leveldb::Status status_of(int error, const std::string& path);

}  // namespace holdfast::storage
