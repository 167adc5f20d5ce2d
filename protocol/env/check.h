#pragma once

// Assertions that are enabled in every build.  A failed assertion stops the process and prints its
// source location, its condition and its operands.
//
//   HOLDFAST_CHECK(x, ...)        x is false only if holdfast itself has a bug
//   HOLDFAST_REQUIRE(x, ...)      x is false only if the caller broke the function's contract
//   HOLDFAST_UNREACHABLE(why)     execution must never reach this line
//   maybe(x)                      documents that x may be true or false; checks nothing
//
// The operands after the condition are printed with their names and values.  An operand may be an
// integer, an enum, a string, or an object with a member `value` or `ns()`.

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast {

constexpr void maybe(bool) {}

namespace internal {

// Unlike std::source_location, this names a function without its signature.
struct SourcePlace {
  const char* file;
  unsigned line;
  const char* function;
};

[[noreturn]] void check_failed(std::string_view word,
                               std::string_view condition,
                               std::string_view operands,
                               SourcePlace where);

template <typename T>
std::string show(const T& x) {
  if constexpr (std::convertible_to<T, std::string_view>) {
    return std::string(std::string_view(x));
  } else if constexpr (std::is_enum_v<T>) {
    return std::to_string(static_cast<std::uint64_t>(x));
  } else if constexpr (requires { std::to_string(x); }) {
    return std::to_string(x);
  } else if constexpr (requires { x.ns(); }) {
    return std::to_string(x.ns()) + "ns";
  } else {
    return std::to_string(x.value);
  }
}

template <typename... Ts>
[[noreturn]] void check_failed_with(std::string_view word,
                                    std::string_view condition,
                                    SourcePlace where,
                                    std::string_view names,
                                    const Ts&... operands) {
  std::string text;
  if constexpr (sizeof...(Ts) > 0) {
    text.append(names).append(" =");
    ((text += ' ', text += show(operands)), ...);
  }
  check_failed(word, condition, text, where);
}

}  // namespace internal
}  // namespace holdfast

#define HOLDFAST_PLACE                \
  ::holdfast::internal::SourcePlace { \
    __FILE__, __LINE__, __func__      \
  }
#define HOLDFAST_CHECK(condition, ...)               \
  (__builtin_expect(static_cast<bool>(condition), 1) \
       ? static_cast<void>(0)                        \
       : ::holdfast::internal::check_failed_with(    \
             "check", #condition, HOLDFAST_PLACE, #__VA_ARGS__ __VA_OPT__(, ) __VA_ARGS__))
#define HOLDFAST_REQUIRE(condition, ...)             \
  (__builtin_expect(static_cast<bool>(condition), 1) \
       ? static_cast<void>(0)                        \
       : ::holdfast::internal::check_failed_with(    \
             "require", #condition, HOLDFAST_PLACE, #__VA_ARGS__ __VA_OPT__(, ) __VA_ARGS__))
#define HOLDFAST_UNREACHABLE(why) \
  ::holdfast::internal::check_failed("unreachable", why, "", HOLDFAST_PLACE)
