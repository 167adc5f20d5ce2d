#pragma once

// The memory of a simulated machine.  It is real memory, but its addresses are the same in every
// replay.  The calling thread might hold a lock of malloc, so no function here waits and lets other
// threads run.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "tools/testing/posix/kernel/system_call.h"

namespace holdfast::posix {

// The part of the machine's memory that one executable owns.  The destructor frees it.
class AddressSpace {
 public:
  // Code that is mapped from a real file.
  struct Code {
    std::span<char> bytes;
    std::string real_path;
    std::uint64_t offset = 0;
  };

  AddressSpace() = default;
  ~AddressSpace();

  AddressSpace(const AddressSpace&) = delete;
  AddressSpace& operator=(const AddressSpace&) = delete;

  std::vector<std::span<char>> ranges;
  std::vector<Code> code;
  // The range of brk(), and how much of it is in use.
  std::span<char> heap;
  std::size_t heap_bytes = 0;
};

// `owner` is null for the first process, whose memory lasts until the machine's end.
class Memory {
 public:
  // Answers the calls about anonymous memory.
  long answer(const SystemCall& call, AddressSpace* owner);

  // Maps zeros, as mmap() does.
  long map(AddressSpace* owner, std::uintptr_t at, std::size_t bytes, int protection, int flags);

 private:
  // All memory is mapped in this range of addresses, which Linux uses for neither programs nor
  // libraries.  No address is used twice.
  static constexpr std::uintptr_t kFirst = 0x1000'0000'0000;
  static constexpr std::uintptr_t kEnd = 0x5000'0000'0000;

  long remap(AddressSpace* owner, const SystemCall& call);
  long move_break(AddressSpace& owner, const char* to);

  std::uintptr_t next_ = kFirst;
};

}  // namespace holdfast::posix
