#pragma once

// An open file or directory on the simulated disk.
//
// As with a page cache, a change is visible at once, and durable only after a sync.  A sync takes
// the disk's time, and so do some changes; a crash can therefore fall between any two of them.

#include <map>
#include <memory>
#include <string>

#include "tools/testing/posix/kernel/descriptors.h"

namespace holdfast::posix {

// Requests to the disk.  They return a negated errno, or 0.
class RemoteDisk {
 public:
  RemoteDisk(Simulator& simulator, Threads& threads) : simulator_(simulator), threads_(threads) {}

  // Does not let other threads run.
  long ask(const Message& request, Message* result = nullptr);

  // Waits for the request's kDiskDone.
  long await(Message request);

  void on_done(std::int64_t ticket, long error) { done_[ticket] = error; }

  // Notes an operation in the timeline, and returns `result`.
  long noted(long result, std::string_view verb, std::string_view object);

  // Like noted(), but also lets the operation take time in one of `odds` cases.
  long changed(long result, std::string_view verb, std::string_view object, unsigned odds = 8);

  void close(std::int64_t handle) { simulator_.send({Message::Kind::kClose, {handle}}); }

  bool has_failed() const { return has_failed_; }

 private:
  long result_of(long error);

  Simulator& simulator_;
  Threads& threads_;
  std::int64_t tickets_ = 0;
  std::map<std::int64_t, long> done_;
  bool has_failed_ = false;
};

// An Inode caches the facts about a file or directory.  No other process changes the disk.
struct Inode {
  struct Mapping {
    std::span<char> bytes;
    off_t offset = 0;
    // A writable mapping is private, and does not follow the file.
    bool is_writable = false;
  };

  // Copies bytes of the file into its read-only mappings.
  void update_mappings(off_t at, std::string_view bytes) const;

  ino_t number = 0;
  std::string path;
  bool is_directory = false;
  off_t size = 0;
  bool is_linked = true;
  // How many descriptions hold a lock of flock(), and its kind.
  int lock_holders = 0;
  int lock_kind = 0;
  std::vector<Mapping> mappings = {};
};

class DiskFile final : public Description {
 public:
  // The simulator keeps files in memory.
  static constexpr off_t kSizeMax = 1 << 30;

  DiskFile(RemoteDisk& disk, std::shared_ptr<Inode> inode, std::int64_t handle)
      : disk_(disk),
        inode_(std::move(inode)),
        handle_(handle) {}

  ~DiskFile() override;

  long read(std::span<char> to) override;
  long write(std::string_view bytes) override;

  mode_t type() const override { return inode_->is_directory ? S_IFDIR : S_IFREG; }

  long read_at(off_t at, char* to, std::size_t count);
  long write_at(off_t at, std::string_view bytes);
  long seek(off_t offset, int whence);
  long truncate(off_t size);
  long sync();
  long lock(int operation, Threads& threads);
  // Fills the buffer of getdents64().
  long list(char* to, std::size_t room);

  const std::shared_ptr<Inode>& inode() const { return inode_; }

 private:
  // Writes at `at` and advances it, before other threads can run.
  long write_and_advance(off_t& at, std::string_view bytes);

  RemoteDisk& disk_;
  const std::shared_ptr<Inode> inode_;
  const std::int64_t handle_;
  off_t offset_ = 0;
  bool holds_lock_ = false;
  // A directory's names when its listing began, as kList returns them.
  std::string names_;
};

}  // namespace holdfast::posix
