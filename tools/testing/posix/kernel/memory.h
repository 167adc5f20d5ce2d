#pragma once

// The memory of a simulated machine.  It is real memory, but its addresses are the same in every
// replay.  The calling thread might hold a lock of malloc, so no function here waits and lets other
// threads run.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <sys/types.h>

#include "tools/testing/posix/kernel/hosts.h"
#include "tools/testing/posix/kernel/system_call.h"

namespace holdfast::posix {

// The memory of one executable.
class AddressSpace {
 public:
  // Code that is mapped from a real file.
  struct Code {
    std::span<char> bytes;
    std::string real_path;
    std::uint64_t offset = 0;
  };

  // Only code that runs in this host can reach the memory.
  Host host{};
  // A mapping without an address of the program's choice begins at `next` or later, and ends before
  // `end`.  So no such address is used twice.
  std::uintptr_t next = 0;
  std::uintptr_t end = 0;
  // The begin and the end of all ranges that were ever mapped.  No two of them touch.
  std::map<std::uintptr_t, std::uintptr_t> ranges = {};
  std::vector<Code> code = {};
  // The range of brk(), and how much of it is in use.
  std::span<char> heap = {};
  std::size_t heap_bytes = 0;
  // The first thread's stack, and the arguments of execve(), each with a zero byte after it.
  std::span<char> stack = {};
  std::string command_line = {};
};

// `owner` is null for the first process, whose memory lasts until the machine's end.  The caller
// must be in the owner's host.
class Memory {
 public:
  // The arguments of mmap().  `file` is a real descriptor, or -1 for zeros.
  struct Request {
    std::size_t bytes = 0;
    int protection = 0;
    std::uintptr_t at = 0;
    int flags = 0;
    int file = -1;
    off_t offset = 0;
  };

  Memory();

  // Answers the calls about anonymous memory.
  long answer(const SystemCall& call, AddressSpace* owner);

  long map(AddressSpace* owner, const Request& request);

  // These return an empty address space, or a copy as fork() makes it.  The memory is freed with
  // the last pointer.  If the caller is in its host then, it may find itself in the first host.
  std::shared_ptr<AddressSpace> new_space();
  std::shared_ptr<AddressSpace> copy_of(const AddressSpace& original);

 private:
  bool may_choose(const AddressSpace* owner, std::uintptr_t at, std::size_t bytes) const;
  Host empty_host();
  long remap(AddressSpace* owner, const SystemCall& call);
  long move_break(AddressSpace& owner, const char* to);

  AddressSpace of_first_process_;
  // An executable may map no address below this one.
  const std::uintptr_t lowest_;
  // The hosts without an executable.  They are kept, because a real fork costs as much as a short
  // command.  The first host is among them, so a machine with one executable needs no other.
  std::vector<Host> idle_{first_host()};
  std::map<Host, const AddressSpace*> tenants_;
};

}  // namespace holdfast::posix
