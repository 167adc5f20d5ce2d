#pragma once

// Lets one thread decide on the system calls of another, before they have an effect.  It uses the
// notifications of seccomp (Linux 5.5), which need no signal and so do not disturb a debugger.  The
// filter belongs to one thread, and ends with that thread.

#include <cstdint>
#include <optional>
#include <string_view>

#include <sys/types.h>

namespace holdfast::tools {

// Something that a user's code does, and that no simulation controls.
enum class Escape : std::uint8_t {
  kClock,
  kRandom,
  kSleep,
  kThread,
  kProcess,
  kSocket,
  kFile,
  kSignal,
  kExit,
  // The code reads a file, or another fact of the machine.  This is forbidden only for a service.
  kLook,
  // Any other system call that is not known to stay within the process.
  kOther,
};

// Returns a name such as "openat", or "unknown".
std::string_view system_call_name(long number);

enum class Looks : std::uint8_t { kFree, kHeld };

// From now on, each system call of this thread that may be an Escape waits for an answer.  Returns
// the descriptor on which those calls arrive, or -1 with errno set.  With Looks::kFree, most
// calls of the kind Escape::kLook do not wait.
int hold_system_calls(Looks looks);

struct HeldCall {
  std::uint64_t id = 0;
  int number = 0;
  // Not set if the call is harmless, or comes from a child process or from UBSan.
  std::optional<Escape> escape = {};
  // The file of an Escape::kLook, or null.  It is valid until the call is answered.
  const char* path = nullptr;
  // True if the library of UndefinedBehaviorSanitizer makes the call.
  bool is_of_ubsan = false;
};

// Receives a call once `listener` is readable.  Returns nullopt if a signal has withdrawn the call.
// `thread` is the kernel's id of the thread of this process that has called hold_system_calls().
std::optional<HeldCall> receive_call(int listener, pid_t thread);

void allow_call(int listener, const HeldCall& call);

// The call fails with EPERM, and has no effect.
void deny_call(int listener, const HeldCall& call);

// The reason for which a thread waits.
enum class Wait : std::uint8_t {
  // The thread runs, or waits for a processor, a disk, a debugger or a reader of its output.
  kNone,
  kLock,
  kOther,
};

// Does not allocate, since `thread` may hold a lock of the allocator.
Wait wait_of(pid_t thread);

}  // namespace holdfast::tools
