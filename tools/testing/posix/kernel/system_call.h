#pragma once

// A system call as the modelled kernel gets it.  A result is a number, or a negated errno.

#include <array>
#include <climits>
#include <type_traits>

#include <sys/ucontext.h>

namespace holdfast::posix {

// The result of a function that does not model the call, or not with these arguments.
inline constexpr long kNotModelled = LONG_MIN;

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
  const mcontext_t* registers = nullptr;
};

}  // namespace holdfast::posix
