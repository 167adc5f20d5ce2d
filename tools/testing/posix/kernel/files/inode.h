#pragma once

// A file or directory, as the modelled kernel knows it.  Nothing else changes that
// machine's disk, so this knowledge cannot become outdated.
//
// As with a page cache, a change is visible at once, and durable only after a sync.  A sync takes
// the disk's time, and so do some changes; a crash can therefore fall between any two of them.

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <sys/stat.h>

#include "tools/testing/posix/kernel/files/attributes.h"
#include "tools/testing/posix/kernel/files/memory_folder.h"
#include "tools/testing/posix/kernel/threads.h"

namespace holdfast::posix {

// Requests to the disk.  They return a negated errno, or 0.
class RemoteDisk {
 public:
  RemoteDisk(Simulator& simulator, Threads& threads) : simulator_(simulator), threads_(threads) {}

  void begin_step(bool may_fail) { may_fail_ = may_fail; }

  // Returns false if no fault of the disk is active.
  bool may_fail() const { return may_fail_; }

  // ask() sends a request and returns its result; tell() sends a request that has no answer.
  // Neither lets other threads run in the meantime.
  long ask(const Message& request, Message* result = nullptr);

  void tell(const Message& request);

  // Like ask(), for a request that has an answer only if the disk may fail.
  long ask_if_it_may_fail(const Message& request);

  // Waits for the request's kDiskDone.
  long await(Message request);

  void on_done(std::int64_t ticket, long error) { done_[ticket] = error; }

  // Notes an operation in the timeline, and returns `result`.
  long noted(long result, std::string_view verb, std::string_view object);

  // Like noted(), but with a probability of 1 in `odds` the thread then waits for the disk, so that
  // other threads can run.
  long changed(long result, std::string_view verb, std::string_view object, unsigned odds = 8);

  // Returns the modification time for a file that changes now.  As on Linux, this clock is coarse:
  // it advances in steps of 4 ms.
  std::int64_t file_time() const { return threads_.wall_ns() / 4'000'000 * 4'000'000; }

  bool has_failed() const { return has_failed_; }

 private:
  long result_of(long error);

  Simulator& simulator_;
  Threads& threads_;
  MemoryFolder memory_folder_;
  std::int64_t tickets_ = 0;
  std::map<std::int64_t, long> done_;
  bool may_fail_ = true;
  bool has_failed_ = false;
};

class Inode {
 public:
  // The size of a file is limited, because the simulator keeps all files in memory.
  static constexpr off_t kSizeMax = 1 << 30;

  // A lock of flock() or fcntl().  Locks of the two calls do not exclude each other.
  struct Lock {
    // The owner is an open file (a Description) or, for a classic record lock, a process.
    const void* owner = nullptr;
    bool is_of_flock = false;
    int process = -1;
    bool is_exclusive = false;
    off_t from = 0;
    off_t to = INT64_MAX;
  };

  // `disk` is null for a real file, for a folder that only leads to real files, and in /proc and
  // /sys.
  Inode(RemoteDisk* disk, std::string its_path) : path(std::move(its_path)), disk_(disk) {}

  ~Inode();

  Inode(const Inode&) = delete;
  Inode& operator=(const Inode&) = delete;

  bool is_real() const { return disk_ == nullptr; }

  bool is_directory() const { return S_ISDIR(attributes.mode); }

  bool is_link() const { return S_ISLNK(attributes.mode); }

  std::int64_t number() const { return static_cast<std::int64_t>(attributes.number); }

  void save_attributes();

  // Sets the time of the last change to now.
  void touch();

  // --- These require a file of the simulated disk that has been opened.  Only sync() lets other
  // threads run.

  long read(off_t at, std::span<char> to);
  // As on Linux, a write that fails after some bytes returns their number.
  long write(off_t at, std::string_view bytes);
  long resize(off_t new_size);
  // Takes the space for the first `bytes` bytes, and leaves the size alone.
  long reserve(off_t bytes);
  long sync(SyncScope scope);

  // Returns a real descriptor of memory with the file's contents, for mapping it.  Reads and writes
  // use that memory too, until drop_pages().  A file in /dev/shm never drops its pages.
  long pages();
  void drop_pages();

  // From now on, write_back() looks for changes in the pages.
  void watch_pages();

  // Writes the pages that have changed through a mapping, without making them durable.
  long write_back();

  // If the file has several hard links, this is one of its present or former names.
  std::string path;
  Attributes attributes;
  std::string link_target;
  std::string real_path;
  // Only files in /proc and /sys have a text, and only directories there have names.
  std::optional<std::string> text;
  std::vector<std::string> names;
  off_t size = 0;
  nlink_t links = 1;
  std::vector<Lock> locks;

 private:
  long write_to_disk(off_t at, std::string_view bytes);
  void set_size(off_t new_size);

  bool is_in_memory() const { return MemoryFolder::has_file(number()); }

  RemoteDisk* const disk_;
  int pages_ = -1;
  // After watch_pages(), `view_` is a mapping of the pages in the first host, and `written_` is a
  // copy of the contents that the simulated disk has.  write_back() compares them to find the
  // changes.
  char* view_ = nullptr;
  std::optional<std::string> written_;
};

}  // namespace holdfast::posix
