#pragma once

// Tells a thread that waits in a loop from one that computes.  Only the first may be interrupted:
// where a computation stands after some real time would differ between runs.
//
// The thread is followed instruction by instruction.  It waits if its registers go through the same
// values again and again.  It is stopped at a point of that cycle which does not depend on when the
// watch has begun.

#include <cstdint>
#include <optional>
#include <vector>

#include <sys/ucontext.h>

namespace holdfast::posix {

class SpinWatch {
 public:
  // Makes the thread trap after each instruction.
  void begin(mcontext_t& registers);

  // Call this at each such trap.  Returns true if the thread waits, and is to be stopped here.
  bool after_instruction(mcontext_t& registers);

  static void end(mcontext_t& registers);

 private:
  // A hash of the registers after each instruction.
  std::vector<std::uint64_t> states_;
  std::optional<std::uint64_t> stop_;
};

}  // namespace holdfast::posix
