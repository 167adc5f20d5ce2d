#pragma once

// Signals and the timers that send them.  A handler runs when a system call returns or an
// instruction faults, and a signal interrupts a call that waits.

#include <sys/time.h>

#include "tools/testing/posix/kernel/descriptors.h"

namespace holdfast::posix {

class Signals {
 public:
  Signals(Simulator& simulator, Threads& threads, Descriptors& descriptors);

  long answer(const SystemCall& call);

  // An abort fails the run, unless this returns true.  SIGABRT is then a signal like any other.
  std::function<bool()> may_abort;

  // Makes the running thread enter the handlers of its pending signals.  Requires: the registers
  // have the result of the call.  An interrupted call may be made again afterwards.
  void deliver(const SystemCall& call, std::optional<Threads::Interrupted> interruption);

  // Implements TrapHandler::offer_fault().
  bool offer_fault(const siginfo_t& info, ucontext_t& context, const char* text);

  // Some handlers make a fault an exception of their language, and others report it and exit.  So
  // this fails the run if `call` exits with an error, and the thread has not gone back to waiting
  // for work since its last fault.
  void judge_fault(const SystemCall& call);

  // Answers rt_sigreturn(), which sets all registers.
  void return_from_handler(const SystemCall& call);

  void send(Process& to, const siginfo_t& info);

  // Sends SIGIO and the signals of timers that are due, and returns when the next one is.
  Instant on_time();

 private:
  struct Reader;

  long kill(int id, int signal);
  long kill_thread(int id, int signal);
  long set_action(unsigned signal, const Process::Action* action, Process::Action* before);
  long set_mask(int how, const SignalSet* signals, SignalSet* before);
  long set_stack(const stack_t* stack, stack_t* before);
  long set_timer(int which, const itimerval* wanted, itimerval* before);
  long await(SignalSet wanted, siginfo_t* info, const timespec* timeout);
  // Removes one pending signal of the running thread.  `si_signo` is 0 if there is none.
  siginfo_t take(SignalSet wanted);
  void enter_handler(ucontext_t& context, const siginfo_t& info);

  Simulator& simulator_;
  Threads& threads_;
  Descriptors& descriptors_;
  // The signal and the text of each fault that judge_fault() still watches, by the thread's id.
  std::map<int, std::pair<int, const char*>> faults_;
};

}  // namespace holdfast::posix
