#pragma once

// LevelDB's files on the file port (protocol/env/files.h).  Production and the simulator use the
// same code between LevelDB and that port.
//
// A sync of a file that grows also has to make its new size durable, perhaps through the journal of
// the file system, which all members on one disk share; one of bytes that are there does not.  So a
// log ("*.log") is written over one that LevelDB removed (SpareLogs), in sectors that tell the two
// apart (log_sectors.h), and where that ends into zeros, a large piece at a time, that were synced
// with a batch before.  LevelDB sees a log that ends with zeros, which it skips.
//
// Where there is no space for zeros, a log grows by what is written to it; and so it does while
// batches are large, since zeros would then cost more than they save.
//
// Flush() does nothing: LevelDB calls it after each piece of a batch, and every batch is synced.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "protocol/env/files.h"

#include "storage/files/spare_logs.h"

namespace holdfast::storage {

// Zeros written ahead of a log at a time.
inline constexpr std::size_t kLogZeros = 256 << 10;

// For one database.
class FileEnv final : public leveldb::Env {
 public:
  // `files` must outlive this, and every file opened through it.  `log_zeros` may be 0.
  explicit FileEnv(Files& files, std::size_t log_zeros = kLogZeros)
      : files_(files),
        log_zeros_(log_zeros),
        spares_(files) {}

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

  // LevelDB 1.23 never calls it.
  void StartThread(void (*work)(void*), void* argument) override;
  leveldb::Status GetTestDirectory(std::string* path) override;
  leveldb::Status NewLogger(const std::string& path, leveldb::Logger** logger) override;

  // The time spent in pauses: LevelDB needs a clock for its statistics only.
  std::uint64_t NowMicros() override { return slept_; }

  void SleepForMicroseconds(int micros) override;

 private:
  Files& files_;
  const std::size_t log_zeros_;
  SpareLogs spares_;
  std::atomic<std::uint64_t> slept_ = 0;
};

// The status that LevelDB gets for an errno.
leveldb::Status status_of(int error, const std::string& path);

}  // namespace holdfast::storage
