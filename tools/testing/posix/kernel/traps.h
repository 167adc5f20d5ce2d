#pragma once

// The border between a user's code and the modelled kernel, which share one real thread.  This is
// the only part that depends on the processor (x86-64).
//
// While the user's code runs, Linux turns each of its system calls into a signal (syscall user
// dispatch), so no call has a real effect unless the model makes it.  The model has thread-local
// storage and a heap of its own, and so never needs a lock that a waiting thread holds.

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "tools/testing/posix/kernel/system_call.h"

namespace holdfast::posix {

// These functions are called in kernel mode.  The first two may switch to other threads.
class TrapHandler {
 public:
  virtual ~TrapHandler() = default;

  // Sets the caller's registers to the result.
  virtual void on_system_call(const SystemCall& call) = 0;

  // A thread is at a lock operation, for example "after an unlock".  `caller` may be null.
  virtual void on_lock(const char* when, const void* caller) = 0;

  // Returns the result of the instruction rdtsc.
  virtual std::uint64_t ticks() = 0;

  // An instruction of the user's code has faulted, as `text` says.  Returns true if `context` now
  // enters the user's handler of the signal.
  virtual bool offer_fault(const siginfo_t& info, ucontext_t& context, const char* text) = 0;

  // Does not return.
  virtual void on_fault(std::string_view text) = 0;

  // Called after each kTickMs of processor time, and after each instruction while the trap flag is
  // set.  `registers` are null if the user's code was not running; otherwise threads may switch.
  virtual void on_tick(mcontext_t* registers) = 0;
  virtual void on_instruction(mcontext_t& registers) = 0;

  static constexpr int kTickMs = 10;
};

// Kernel mode lasts as long as this object.  Memory must be freed in the mode that allocated it.
class KernelMode {
 public:
  KernelMode();
  ~KernelMode();

  KernelMode(const KernelMode&) = delete;
  KernelMode& operator=(const KernelMode&) = delete;

  bool has_left_user_code() const;

  // The address of the thread-local storage to which the thread returns.
  std::uintptr_t& storage() { return storage_; }

 private:
  const char selector_;
  std::uintptr_t storage_;
};

// Returns what this machine or this build lacks, or an empty string.
std::string why_traps_cannot_work();

// Does what all processes need, once, in the process that they are forked from.
void prepare_for_traps();

// Turns the traps on, and creates the user's first thread.  The caller goes on in kernel mode.
void start_traps(TrapHandler& handler, void* (*first_thread)(void*), void* argument);

// Turns the traps on in the child of a real fork, where Linux has turned them off.
void restart_traps();

// Calls `work` in kernel mode, on the running thread's trap stack.  The test program's threads must
// enter the model in this way before they wait for a condition of their own, or move to another
// host (hosts.h), because other hosts cannot reach their stacks.
void call_in_trap(const std::function<void()>& work);

// Makes the next trap run on this stack.  Each thread has its own trap stack, because a thread can
// wait within a trap, and because some runtimes leave no room on a thread's normal stack.  When a
// trap returns, Linux reinstalls that trap's stack, so no call is needed then.
void use_trap_stack(std::span<char> stack);

// Leaves kernel mode with these registers, as the child of a call of clone() does.
[[noreturn]] void enter_thread(const mcontext_t& registers, std::uintptr_t storage);

bool is_user_code_running();

// Calls TrapHandler::on_lock() if the user's code is running.
void at_lock(const char* when, const void* caller = nullptr);

}  // namespace holdfast::posix
