#pragma once

// A system call as the modelled kernel gets it.  A result is a number, or a negated errno.

#include <array>
#include <cerrno>
#include <climits>
#include <cstdint>
#include <type_traits>

#include <sys/ucontext.h>

namespace holdfast::posix {

// A function returns this if it does not model the system call, or not with the given arguments.
inline constexpr long kNotModelled = LONG_MIN;

inline constexpr std::size_t kPageBytes = 4096;
// The id of the one user, and of its group.
inline constexpr unsigned kUserId = 1000;

constexpr std::size_t whole_pages(std::size_t bytes) {
  return (bytes + kPageBytes - 1) / kPageBytes * kPageBytes;
}

// A register.  It converts to the type of the parameter that it is passed to.
struct Argument {
  long value = 0;

  template <typename T, typename = std::enable_if_t<std::is_scalar_v<T>>>
  operator T() const {  // NOLINT(google-explicit-constructor): the conversion is its purpose
    return (T)value;
  }
};

struct SystemCall {
  long number = 0;
  std::array<Argument, 6> arguments{};
  // The caller's registers, and the address of its thread-local storage.  A change of them takes
  // effect when the call returns.
  ucontext_t* context = nullptr;
  std::uintptr_t* storage = nullptr;
};

// Stores a result at the caller's address, unless that is null.  Returns 0.
template <typename Value>
long store(Argument to, const Value& value) {
  if (Value* const result = to) *result = value;
  return 0;
}

// Converts the result of a real call of the C library.
inline long result_of(long returned) {
  return returned == -1 ? -errno : returned;
}

}  // namespace holdfast::posix
