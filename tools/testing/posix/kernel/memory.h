#pragma once

// The memory of a machine's process.  It is real, but its addresses are the same in every replay.
// The caller may hold a lock of malloc, so nothing here waits.

#include <cstddef>
#include <cstdint>

#include "tools/testing/posix/kernel/system_call.h"

namespace holdfast::posix {

class Memory {
 public:
  // Answers the calls about anonymous memory.
  long answer(const SystemCall& call);

  // Maps zeros, as mmap() does.
  long map(std::uintptr_t at, std::size_t bytes, int protection, int flags);

 private:
  // Linux puts neither programs nor libraries here.  No address is used twice.
  static constexpr std::uintptr_t kFirst = 0x1000'0000'0000;
  static constexpr std::uintptr_t kEnd = 0x5000'0000'0000;

  long remap(std::uintptr_t at, std::size_t bytes, std::size_t new_bytes, int flags);

  std::uintptr_t next_ = kFirst;
};

}  // namespace holdfast::posix
