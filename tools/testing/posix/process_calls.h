#pragma once

// Starts and ends processes.  All of them share one address space, so there is no fork(): a process
// comes from ProgramContext::run(), or from vfork() and execve().

#include "tools/testing/posix/kernel/files/mappings.h"
#include "tools/testing/posix/kernel/signals.h"
#include "tools/testing/posix/loader.h"
#include "tools/testing/posix/program.h"

namespace holdfast::posix {

class ProcessCalls {
 public:
  struct Parts {
    Simulator& simulator;
    Threads& threads;
    Descriptors& descriptors;
    Signals& signals;
    Mappings& mappings;
    Loader& loader;
  };

  explicit ProcessCalls(const Parts& parts) : parts_(parts), threads_(parts.threads) {}

  long answer(const SystemCall& call);

  // Implements ProgramContext::run().  Only a thread of the machine's first process calls this.
  testing::ProgramContext::Exit run(const testing::ProgramContext::Command& command);

  // Call this before each system call that writes.  It counts down Command::killed_at_write, and at
  // 0 kills the running process and its group.
  void before_write();

  // Ends the running thread, and its process if no other thread is left.
  [[noreturn]] void end_thread();

 private:
  std::shared_ptr<Process> add_child();
  void adopt(Process& process, Loader::Loaded loaded);
  void release_memory(Process& process);
  long start_child(const SystemCall& call, long flags, char* stack);
  long execute(const char* name, const char* const* arguments, const char* const* environment);
  // Returns the id of a child that has ended, 0 or a negated errno.
  long await_child(int id, int options, int& status);
  long describe_child(int kind, int id, siginfo_t* info, int options);

  const Parts parts_;
  Threads& threads_;
};

}  // namespace holdfast::posix
