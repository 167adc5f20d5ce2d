#pragma once

// Lets one allocation of a service fail, as on a machine that is short of memory.

#include <cstdint>
#include <functional>

namespace holdfast::testing {

// Calls `code`, and returns how often the service's class has called operator new in it.
std::uint64_t allocations_of(const std::function<void()>& code);

enum class Ending : std::uint8_t {
  kReturns,
  kThrows,
  // The exception has met `noexcept`, which stops a real member.  The call was left without
  // unwinding, so the objects that it has used must not be touched again, not even destroyed.
  kTerminates,
};

// Calls `code`, and makes one allocation of the service's class throw std::bad_alloc.  `number`
// says which, counting from 1.
Ending with_failing_allocation(std::uint64_t number, const std::function<void()>& code);

}  // namespace holdfast::testing
