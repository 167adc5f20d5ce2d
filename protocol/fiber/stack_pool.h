#pragma once

#include <cstddef>
#include <span>
#include <vector>

namespace holdfast {

// A pool of reusable stacks for fibers.  Mapping a new stack costs microseconds, while reusing one
// costs nanoseconds.
//
// Below each stack lies an inaccessible guard region, so an overflow causes a segmentation fault
// instead of silently overwriting other memory.  A stack frame larger than the guard faults only in
// code that is compiled with -fstack-clash-protection.  Our CMake targets and pkg-config files add
// that flag to users' code.
//
// A page uses physical memory only once it is touched.  The pool keeps all its stacks until it is
// destroyed, so its size is determined by the largest number of fibers that were alive at one time.
//
// A pool must be used by one thread only.  Many schedulers may share a pool, one after the other or
// at the same time.  The simulator gives all its nodes the same pool, so that booting a node maps
// no new stacks.
class StackPool {
 public:
  // The minimum usable size of a normal stack, which equals that of a thread's stack on Linux.
  static constexpr std::size_t kStackBytes = 8 << 20;
  static constexpr std::size_t kGuardBytes = 1 << 20;
  // The size of a small stack, and also the size of its guard region.
  static constexpr std::size_t kSmallStackBytes = 64 << 10;

  StackPool() = default;

  // Requires: every stack was given back.
  ~StackPool();

  StackPool(const StackPool&) = delete;
  StackPool& operator=(const StackPool&) = delete;

  // Returns a stack of at least kStackBytes.  If no stack can be mapped, stops the process with a
  // message.
  std::span<std::byte> take();

  // Like take(), but returns a stack of at least kSmallStackBytes.  Only for fibers that run
  // holdfast's own code.
  std::span<std::byte> take_small();

  // Requires: `stack` came from this pool, and nothing runs on it.
  void give_back(std::span<std::byte> stack);

  // Returns the number of stacks mapped so far, whether in use or idle.
  std::size_t mapped() const { return mapped_; }

  std::size_t idle() const { return idle_.size(); }

 private:
  std::span<std::byte> take_of(std::size_t bytes);

  std::size_t mapped_ = 0;
  // The stack given back last is reused first, because its pages are likely to be in the cache.
  std::vector<std::span<std::byte>> idle_;
};

}  // namespace holdfast
