#pragma once

// Distinguishes a thread that spins (waits in a loop) from one that computes.  Only a spinning
// thread is safe to interrupt.  How far a computation gets in some real time differs between runs,
// so interrupting it would break determinism.
//
// The thread is single-stepped.  It is spinning if its registers go through the same cycle of
// values again and again.  It is always stopped at the same point of that cycle, no matter when the
// single-stepping began.

#include <cstdint>
#include <optional>
#include <vector>

#include <sys/ucontext.h>

namespace holdfast::posix {

class SpinWatch {
 public:
  // Makes the thread trap after each instruction.  That is slow, and most threads only compute.  So
  // the watch is short at first, and grows with the `ticks` for which the thread has been busy.
  void begin(mcontext_t& registers, unsigned ticks);

  // Call this at each such trap.  Returns true if the thread waits, and is to be stopped here.
  bool after_instruction(mcontext_t& registers);

  static void end(mcontext_t& registers);

 private:
  // A hash of the registers after each instruction.
  std::vector<std::uint64_t> states_;
  std::optional<std::uint64_t> stop_;
  std::size_t states_max_ = 0;
};

}  // namespace holdfast::posix
