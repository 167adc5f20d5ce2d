#pragma once

// The interface to a machine's file system.  A running member's storage engine (LevelDB) reaches
// the disk through this interface, so production and the simulator run the same storage code.
//
// Calls that return an int return an errno value, or 0 for success.  A call that fails may have had
// a partial effect.  Paths are absolute, or relative to the process's working directory.  In
// production, any thread may make these calls.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/time.h"

namespace holdfast {

enum class WriteBack : std::uint8_t { kBegin, kFinish };

// An open file.  The destructor closes it.
class OpenFile {
 public:
  virtual ~OpenFile() = default;

  // Reads `bytes` bytes at offset `at` into `to`.  `*got` receives the number of bytes read, which
  // is less than `bytes` only at the end of the file.
  virtual int read(std::uint64_t at, std::size_t bytes, char* to, std::size_t* got) const = 0;

  // Writes `bytes` at offset `at`, overwriting existing contents.  The file grows if necessary.
  virtual int write(std::uint64_t at, std::string_view bytes) = 0;

  virtual int truncate(std::uint64_t bytes) = 0;

  // Starts writing the cached bytes between the offsets `from` and `to` to the disk, and with
  // kFinish waits until that is done.  This makes nothing durable, but a disk error may be reported
  // here instead of by the next sync.  Requires: from < to.
  virtual int write_back(std::uint64_t from, std::uint64_t to, WriteBack how) = 0;

  // Makes the file's contents durable.  To make its name durable, call Files::sync_directory().
  virtual int sync() = 0;
};

// A file lock.  It is released by the destructor, or when the process ends.
class HeldLock {
 public:
  virtual ~HeldLock() = default;
};

enum class Opening : std::uint8_t {
  kRead,
  // Opens for reading and writing.  The file is emptied, or created if it does not exist.
  kEmpty,
  // Like kEmpty, but for background work: write_back() waits for a gap between the syncs of other
  // files, so that it does not delay them.
  kPatient,
  // Opens for reading and writing, and keeps the existing contents.
  kKeep,
};

class Files {
 public:
  virtual ~Files() = default;

  virtual int open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) = 0;

  // Locks the file, and creates it if necessary.  Returns EAGAIN if the lock is already held.
  virtual int lock(const std::string& path, std::unique_ptr<HeldLock>* held) = 0;

  virtual bool exists(const std::string& path) = 0;
  virtual int size(const std::string& path, std::uint64_t* bytes) = 0;
  virtual int remove(const std::string& path) = 0;
  // If a file named `to` exists, it is replaced.
  virtual int rename(const std::string& from, const std::string& to) = 0;

  virtual int make_directory(const std::string& path) = 0;
  virtual int remove_directory(const std::string& path) = 0;
  // Stores the names of the directory's entries, without the directory's path, in `names`.
  virtual int list(const std::string& path, std::vector<std::string>* names) = 0;
  // Makes the creations, removals and renames of files in the directory durable.
  virtual int sync_directory(const std::string& path) = 0;

  // Runs `work` in the background, after all work that was scheduled before.
  virtual void schedule(void (*work)(void*), void* argument) = 0;

  // Sleeps for `time`.  Used to slow down a writer when the background work cannot keep up with it.
  virtual void pause(Duration time) = 0;
};

}  // namespace holdfast
