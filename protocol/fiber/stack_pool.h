#pragma once

#include <cstddef>
#include <span>
#include <vector>

namespace holdfast {

// Stacks for fibers, kept for reuse: mapping one costs microseconds, taking a used one nanoseconds.
//
// Below each stack lies a guard that cannot be touched, so an overflow is a segmentation fault and
// not a silent overwrite of other memory.  A frame larger than the guard faults only in code that
// is compiled with -fstack-clash-protection; our CMake targets and pkg-config files add that flag
// to users' code.
//
// Pages are backed by memory only once touched.  The pool holds what was ever mapped until it is
// destroyed, so its size follows the largest number of fibers that were alive at one time.
//
// For one thread.  Many schedulers may use one pool, one after the other or at the same time: a
// simulator gives all its nodes the same, and booting a node maps nothing.
class StackPool {
 public:
  // What a fiber can use, at least: as much as a thread has on Linux.
  static constexpr std::size_t kStackBytes = 8 << 20;
  static constexpr std::size_t kGuardBytes = 1 << 20;
  // Of a small stack, and of its guard.
  static constexpr std::size_t kSmallStackBytes = 64 << 10;

  StackPool() = default;

  // Requires: every stack was given back.
  ~StackPool();

  StackPool(const StackPool&) = delete;
  StackPool& operator=(const StackPool&) = delete;

  // At least kStackBytes.  Never fails: a process that cannot map a stack stops, with a message.
  std::span<std::byte> take();

  // The same with at least kSmallStackBytes, for holdfast's own code only.
  std::span<std::byte> take_small();

  // Requires: `stack` came from this pool, and nothing runs on it.
  void give_back(std::span<std::byte> stack);

  // Stacks mapped so far, in use or idle.
  std::size_t mapped() const { return mapped_; }

  std::size_t idle() const { return idle_.size(); }

 private:
  std::span<std::byte> take_of(std::size_t bytes);

  std::size_t mapped_ = 0;
  std::vector<std::span<std::byte>> idle_;  // last given back, first taken: its pages are warm
};

}  // namespace holdfast
