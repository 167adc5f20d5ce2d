#pragma once

// The border between a user's code and the modelled kernel, which share one real thread.  This is
// the only part that depends on the processor (x86-64).
//
// While the user's code runs, Linux turns each of its system calls into a signal (syscall user
// dispatch), so no call has a real effect unless the model makes it.  The model has thread-local
// storage and a malloc arena of its own, and so never needs a lock that a waiting thread holds.

#include <cstdint>
#include <string>

#include "tools/testing/posix/kernel/system_call.h"

namespace holdfast::posix {

// These functions are called in kernel mode.  The first two may switch to other threads.
class TrapHandler {
 public:
  virtual ~TrapHandler() = default;

  virtual long on_system_call(const SystemCall& call) = 0;

  // A thread is at a lock operation, for example "after an unlock".  `caller` may be null.
  virtual void on_lock(const char* when, const void* caller) = 0;

  // Returns the result of the instruction rdtsc.
  virtual std::uint64_t ticks() = 0;

  // Does not return.
  virtual void on_fault(std::string_view text) = 0;

  // Called after each second of processor time.
  virtual void on_second() = 0;
};

// Kernel mode lasts as long as this object.  Memory must be freed in the mode that allocated it.
class KernelMode {
 public:
  KernelMode();
  ~KernelMode();

  KernelMode(const KernelMode&) = delete;
  KernelMode& operator=(const KernelMode&) = delete;

 private:
  const char selector_;
  const std::uintptr_t storage_;
};

// Returns what this machine or this build lacks, or an empty string.
std::string why_traps_cannot_work();

// Does what all processes need, once, in the process that they are forked from.
void prepare_for_traps();

// Turns the traps on, and creates the user's first thread.  The caller goes on in kernel mode.
void start_traps(TrapHandler& handler, void* (*first_thread)(void*), void* argument);

// Leaves kernel mode as the child of a call of clone(), which was made with these registers.
[[noreturn]] void enter_thread(const mcontext_t& registers, void* stack, std::uintptr_t storage);

bool is_user_code_running();

// Calls TrapHandler::on_lock() if the user's code is running.
void at_lock(const char* when, const void* caller = nullptr);

}  // namespace holdfast::posix
