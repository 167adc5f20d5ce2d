#pragma once

// An open file or directory: one of the simulated disk, or a real one that can only be read.

#include <memory>
#include <string>

#include "tools/testing/posix/kernel/descriptors.h"
#include "tools/testing/posix/kernel/files/inode.h"
#include "tools/testing/posix/kernel/files/real_files.h"

namespace holdfast::posix {

class DiskFile final : public Description {
 public:
  DiskFile(RemoteDisk& disk, Threads& threads, std::shared_ptr<Inode> inode);
  ~DiskFile() override;

  long read(std::span<char> to) override;
  long write(std::string_view bytes) override;

  bool accepts(std::span<const iovec> parts) const override { return accepts(parts, offset_); }

  std::size_t unread_bytes() const override {
    return static_cast<std::size_t>(std::max<off_t>(inode_->size - offset_, 0));
  }

  void on_close() override;

  mode_t type() const override { return inode_->attributes.mode & S_IFMT; }

  // Returns false if O_DIRECT forbids a transfer at this offset.
  bool accepts(std::span<const iovec> parts, off_t at) const;

  // These are preadv2() and pwritev2(), at a given offset.
  long read_at(off_t at, std::span<const iovec> parts);
  long write_at(off_t at, std::span<const iovec> parts, int how = 0);

  long seek(off_t offset, int whence);
  long truncate(off_t size);
  long reserve(off_t bytes);
  long sync(SyncScope scope);
  long lock(int operation);
  // Answers the commands of fcntl() for record locks.
  long lock_records(int command, struct flock& wanted);
  // Fills the buffer of getdents64().
  long list(std::span<char> to, const RealFiles& real_files, const Attributes& parent);

  const std::shared_ptr<Inode>& inode() const { return inode_; }

  int real_descriptor() const { return real_descriptor_; }

 private:
  long read_some(off_t at, std::span<char> to);
  // Writes at the offset `at`.  It advances `at` before any other thread can run, so that two
  // threads that share a file offset do not overwrite each other's bytes.
  long write_and_advance(off_t& at, std::string_view bytes, int how);
  const Inode::Lock* obstacle_to(const Inode::Lock& lock) const;
  // Removes the range of `lock` from its owner's locks.
  void unlock(const Inode::Lock& lock);
  long acquire(const Inode::Lock& lock, bool waits);

  RemoteDisk& disk_;
  Threads& threads_;
  const std::shared_ptr<Inode> inode_;
  const int real_descriptor_;
  off_t offset_ = 0;
  // A directory's entries when its listing began.
  std::string entries_;
};

}  // namespace holdfast::posix
