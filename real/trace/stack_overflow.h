#pragma once

// Helpers with which a signal handler reports a stack overflow, of a fiber or of a thread.

#include <csignal>
#include <string_view>

namespace holdfast::real {

// The message that programs print after a stack overflow while running users' code in the simulator
// or the model checker.
inline constexpr std::string_view kStackOverflowText =
    "Stack overflow: the code needs more than the 8 MiB that a fiber or a thread has.  Look for "
    "deep recursion\n(std::regex on long input is one) or a large local array.\n";

// Gives the calling thread an alternate stack for signal handlers with SA_ONSTACK, until the thread
// ends.  Only the first call on a thread has an effect.
void use_signal_stack();

// Returns true if the signal is a fault caused by a stack overflow.  The arguments are those of a
// handler with SA_SIGINFO.  Always returns false on processors other than x86-64 and AArch64.
bool is_stack_overflow(const siginfo_t& info, const void* context);

}  // namespace holdfast::real
