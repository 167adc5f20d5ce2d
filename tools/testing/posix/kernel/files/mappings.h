#pragma once

// Mappings of files.  They are real mappings of the file's pages (Inode::pages()), so protection
// and sharing are those of Linux.  What a process changes through them goes to the simulated disk
// at the end of each step, like a write.  So it survives a kill, but a loss of power only after a
// sync.

#include <list>

#include "tools/testing/posix/kernel/files/disk_file.h"
#include "tools/testing/posix/kernel/memory.h"

namespace holdfast::posix {

class Mappings {
 public:
  Mappings(Threads& threads, Memory& memory, Descriptors& descriptors)
      : threads_(threads),
        memory_(memory),
        descriptors_(descriptors) {}

  // Answers all calls about memory.  It never waits, except for msync().
  long answer(const SystemCall& call);

  void write_back();

  // Call this when the range is unmapped.
  void forget(std::span<char> range);

 private:
  struct Mapping {
    std::span<char> bytes;
    std::shared_ptr<DiskFile> file;
    bool is_shared = false;
  };

  long map(const SystemCall& call);
  long protect(const SystemCall& call, std::span<char> range);
  long sync(std::span<char> range, int flags);
  std::vector<Mapping> within(std::span<char> range) const;

  Threads& threads_;
  Memory& memory_;
  Descriptors& descriptors_;
  // Mappings of real files are not listed.
  std::list<Mapping> mappings_;
};

}  // namespace holdfast::posix
