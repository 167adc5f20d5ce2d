#pragma once

// Tells AddressSanitizer about the stacks that fibers switch between.
//
// The sanitizer's functions are weak references, which are null in a program without the sanitizer.
// So a user can build a program with the sanitizer without rebuilding holdfast's libraries.

#include <cstddef>
#include <span>

// NOLINTBEGIN(readability-identifier-naming): the sanitizer's names
extern "C" {
__attribute__((weak)) void __sanitizer_start_switch_fiber(void**, const void*, std::size_t);
__attribute__((weak)) void __sanitizer_finish_switch_fiber(void*, const void**, std::size_t*);
__attribute__((weak)) void __asan_unpoison_memory_region(const volatile void*, std::size_t);
}

// NOLINTEND(readability-identifier-naming): the sanitizer's names

namespace holdfast::internal {

// The address range of a stack.
struct StackBounds {
  const void* lowest = nullptr;
  std::size_t size = 0;
};

inline bool has_address_sanitizer() {
  return __asan_unpoison_memory_region != nullptr;
}

// Call this before switching to the stack `to`.  `own_fake_stack` receives a value that must be
// passed to finish_switch() when the current stack runs again.  Pass null if the current stack will
// never run again.
inline void start_switch(void** own_fake_stack, StackBounds to) {
  if (has_address_sanitizer()) __sanitizer_start_switch_fiber(own_fake_stack, to.lowest, to.size);
}

// Call this immediately after a switch.  `from`, if not null, receives the bounds of the previous
// stack.
inline void finish_switch(void* own_fake_stack, StackBounds* from) {
  if (!has_address_sanitizer()) return;
  __sanitizer_finish_switch_fiber(
      own_fake_stack, from ? &from->lowest : nullptr, from ? &from->size : nullptr);
}

// Makes the sanitizer forget which parts of a stack earlier calls had marked as invalid.  Call this
// before another fiber reuses the stack.
inline void unpoison(std::span<std::byte> memory) {
  if (has_address_sanitizer()) __asan_unpoison_memory_region(memory.data(), memory.size());
}

}  // namespace holdfast::internal
