#pragma once

// Tells AddressSanitizer about the stack switches of fibers.  In builds without AddressSanitizer
// these functions do nothing.

#include <cstddef>
#include <span>

#if defined(__SANITIZE_ADDRESS__)
#define HOLDFAST_ADDRESS_SANITIZER 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define HOLDFAST_ADDRESS_SANITIZER 1
#endif
#endif

#ifdef HOLDFAST_ADDRESS_SANITIZER
#include <sanitizer/asan_interface.h>
#include <sanitizer/common_interface_defs.h>
#endif

namespace holdfast::internal {

// The address range of a stack, in the form that the sanitizer uses.
struct StackBounds {
  const void* lowest = nullptr;
  std::size_t size = 0;
};

#ifdef HOLDFAST_ADDRESS_SANITIZER

inline constexpr bool kAddressSanitizer = true;

// Call before switching to the stack `to`.  `*own_fake_stack` receives a value to pass to
// finish_switch() when the current stack runs again.  Pass null if the current stack will never run
// again.
inline void start_switch(void** own_fake_stack, StackBounds to) {
  __sanitizer_start_switch_fiber(own_fake_stack, to.lowest, to.size);
}

// Call immediately after a switch.  Unless `from` is null, it receives the bounds of the previous
// stack.
inline void finish_switch(void* own_fake_stack, StackBounds* from) {
  __sanitizer_finish_switch_fiber(
      own_fake_stack, from ? &from->lowest : nullptr, from ? &from->size : nullptr);
}

inline void unpoison(std::span<std::byte> memory) {
  __asan_unpoison_memory_region(memory.data(), memory.size());
}

#else

inline constexpr bool kAddressSanitizer = false;

inline void start_switch(void**, StackBounds) {}

inline void finish_switch(void*, StackBounds*) {}

inline void unpoison(std::span<std::byte>) {}

#endif

}  // namespace holdfast::internal
