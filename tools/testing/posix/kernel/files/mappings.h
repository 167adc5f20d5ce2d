#pragma once

// Mappings of files and of shared memory.  Those of files are real mappings of the file's pages
// (Inode::pages()), so protection and sharing are those of Linux.  What a process changes through
// them goes to the simulated disk at the end of each step, like a write.  So it survives a kill,
// but a loss of power only after a sync.

#include <list>

#include "tools/testing/posix/kernel/files/disk_file.h"
#include "tools/testing/posix/kernel/memory.h"

namespace holdfast::posix {

class Mappings {
 public:
  struct Mapping {
    std::span<char> bytes;
    // Null unless the mapping is shared.  All shared mappings of the same memory have the same
    // object here, and keep it alive.
    std::shared_ptr<const void> shared = {};
    // Null for anonymous memory.
    std::shared_ptr<DiskFile> file = {};
    // The position of `bytes` in that memory or file.
    off_t offset = 0;
    const AddressSpace* owner = nullptr;
  };

  Mappings(Threads& threads, Memory& memory, Descriptors& descriptors);

  // Answers all calls about memory.  It never waits, except for msync().
  long answer(const SystemCall& call);

  void write_back();

  // Adds a mapping that the running process has made.  It replaces all others in its range.
  void add(const Mapping& mapping);

  // Returns the running process's mappings that overlap the range.
  std::vector<Mapping> within(std::span<char> range) const;

  // Call this after a fork, to give the child the parent's mappings.
  void copy(const AddressSpace& from, const AddressSpace& to);

  // Call this before an address space is freed.
  void forget_all(const AddressSpace& owner);

 private:
  long map(const SystemCall& call);
  long protect(const SystemCall& call, std::span<char> range);
  long sync(std::span<char> range, int flags);
  void note_move(std::span<char> from, std::span<char> to);
  void replace(std::span<char> range, const Mapping& mapping);
  void forget(std::span<char> range);
  void drop_if_unmapped(const std::shared_ptr<DiskFile>& file) const;

  AddressSpace* own_space() const { return threads_.process().memory.get(); }

  Threads& threads_;
  Memory& memory_;
  Descriptors& descriptors_;
  // Mappings of real files, and private anonymous ones, are not listed.
  std::list<Mapping> mappings_;
};

}  // namespace holdfast::posix
