#include "real/trace/stack_overflow.h"

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include <sys/syscall.h>
#include <sys/ucontext.h>
#include <unistd.h>

#include "protocol/env/check.h"

namespace holdfast::real {
namespace {

// The stack for signal handlers is this large, because the model checker's handler formats the
// whole sequence of events that led to the crash.  Pages that are never touched take no memory.
constexpr std::size_t kSignalStackBytes = 1 << 20;

// An instruction that builds a stack frame may write this far below the stack pointer.
constexpr std::uintptr_t kReachBytes = 1024;

class SignalStack {
 public:
  SignalStack() {
    const stack_t stack{.ss_sp = bytes_.get(), .ss_flags = 0, .ss_size = kSignalStackBytes};
    HOLDFAST_CHECK(::sigaltstack(&stack, &before_) == 0, errno);
  }

  ~SignalStack() { maybe(::sigaltstack(&before_, nullptr) == 0); }

  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  std::unique_ptr<std::byte[]> bytes_ =
      std::make_unique_for_overwrite<std::byte[]>(kSignalStackBytes);
  stack_t before_{};
};

std::optional<std::uintptr_t> stack_pointer([[maybe_unused]] const ucontext_t& context) {
#if defined(__x86_64__)
  return static_cast<std::uintptr_t>(context.uc_mcontext.gregs[REG_RSP]);
#elif defined(__aarch64__)
  return context.uc_mcontext.sp;
#else
  return std::nullopt;
#endif
}

// Returns true if the memory at `address` can be read, without risking a fault.  The system call
// reads a signal set there before it refuses its invalid first argument, so it changes nothing.
bool is_readable(std::uintptr_t address) {
  const int error_before = errno;
  ::syscall(SYS_rt_sigprocmask, -1, address, nullptr, sizeof(std::uint64_t));
  const bool readable = errno != EFAULT;
  errno = error_before;
  return readable;
}

}  // namespace

void use_signal_stack() {
  thread_local const SignalStack stack;
}

bool is_stack_overflow(const siginfo_t& info, const void* context) {
  // Only a real segmentation fault can be a stack overflow.  An si_code of 0 or less means that a
  // process has sent the signal.
  if (info.si_signo != SIGSEGV || info.si_code <= 0) return false;
  const auto pointer = stack_pointer(*static_cast<const ucontext_t*>(context));
  return pointer && !is_readable(*pointer - kReachBytes);
}

}  // namespace holdfast::real
