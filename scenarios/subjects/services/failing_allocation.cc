#include "scenarios/subjects/services/failing_allocation.h"

#include <csetjmp>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <limits>

#include <cxxabi.h>

#include "scenarios/subjects/machines/conditions.h"
#include "scenarios/subjects/services/running_code.h"

namespace holdfast::testing {
namespace {

// What a thread knows of its exceptions, as the Itanium C++ ABI lays it out.
struct ExceptionState {
  void* caught;
  unsigned uncaught;
};

// lint: allow(thread_local) a handler of std::terminate() has no arguments
constinit thread_local std::jmp_buf* way_back = nullptr;

[[noreturn]] void go_back() {
  if (way_back == nullptr) std::abort();
  // NOLINTNEXTLINE(cert-err52-cpp): no exception can leave std::terminate()
  std::longjmp(*way_back, 1);
}

// Sets `allocations_left` while it exists.
class Countdown {
 public:
  explicit Countdown(std::uint64_t from) { allocations_left = from; }

  ~Countdown() { allocations_left = 0; }

  Countdown(const Countdown&) = delete;
  Countdown& operator=(const Countdown&) = delete;
};

// While this object exists, std::terminate() jumps to `place`.  The jump skips destructors, so this
// object restores `running_code`, and forget_exceptions() the thread's exception state.
class TerminateScope {
 public:
  explicit TerminateScope(std::jmp_buf& place)
      : handler_(std::set_terminate(go_back)),
        running_(running_code) {
    std::memcpy(&exceptions_, abi::__cxa_get_globals(), sizeof exceptions_);
    way_back = &place;
  }

  ~TerminateScope() {
    way_back = nullptr;
    std::set_terminate(handler_);
  }

  TerminateScope(const TerminateScope&) = delete;
  TerminateScope& operator=(const TerminateScope&) = delete;

  void forget_exceptions() const {
    std::memcpy(abi::__cxa_get_globals(), &exceptions_, sizeof exceptions_);
  }

 private:
  const std::terminate_handler handler_;
  const RunningScope running_;
  ExceptionState exceptions_{};
};

}  // namespace

std::uint64_t allocations_of(const std::function<void()>& code) {
  constexpr std::uint64_t kNever = std::numeric_limits<std::uint64_t>::max();
  const Countdown countdown(kNever);
  code();
  return kNever - allocations_left;
}

// std::terminate() is intercepted and not treated as a crash, because even correct code can
// allocate in a `noexcept` function.  The destructor of nlohmann::json does.
Ending with_failing_allocation(std::uint64_t number, const std::function<void()>& code) {
  std::jmp_buf place;
  const TerminateScope scope(place);
  const Countdown countdown(number);
  // NOLINTNEXTLINE(cert-err52-cpp): see go_back()
  if (setjmp(place) == 0) return thrown_by(code) ? Ending::kThrows : Ending::kReturns;
  scope.forget_exceptions();
  return Ending::kTerminates;
}

}  // namespace holdfast::testing
