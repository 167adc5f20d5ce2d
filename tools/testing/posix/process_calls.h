#pragma once

// Starts and ends processes, and keeps their groups and sessions.  A process comes from
// ProgramContext::run(), or from an executable's fork() or vfork().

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
    Memory& memory;
    Mappings& mappings;
    Loader& loader;
  };

  explicit ProcessCalls(const Parts& parts) : parts_(parts), threads_(parts.threads) {}

  long answer(const SystemCall& call);

  // Implements ProgramContext::run().  Only a thread of the machine's first process calls this,
  // within a trap.
  testing::ProgramContext::Exit run(testing::ProgramContext::Command command);

  // Kills one process that descends from a command with `takes_signals`.  It is either a random one
  // at once, or one that is about to write within the time `patience`.  The second way also hits
  // children that live only for a moment.
  void kill_child(Duration patience);

  // Call this before each system call that writes.  It counts down Command::killed_at_write, and at
  // 0 kills the running process and its command.  It may also complete a kill_child().
  void before_write();

  // Ends the running thread, and its process if no other thread is left.
  [[noreturn]] void end_thread();

 private:
  std::shared_ptr<Process> add_child();
  void adopt(Process& process, Loader::Loaded loaded);
  void release_memory(Process& process);
  bool has_room() const;
  // Returns the running process for the id 0, and null for an unknown id.
  Process* find(int id) const;
  long set_group(int id, int group);
  long start_session();
  bool is_child_of_server(const Process& process) const;
  void strike(Process& child);
  void tell_relatives(Process& ended);
  // `how` has the arguments of clone().
  long start_child(const SystemCall& call, const std::array<Argument, 6>& how);
  long execute(const char* name, const char* const* arguments, const char* const* environment);
  // Returns the id of a child that has ended, 0 or a negated errno.  `id` is as in wait4().
  long await_child(int id, int options, int& status);
  long describe_child(int kind, int id, siginfo_t* info, int options);

  const Parts parts_;
  Threads& threads_;
  // Until this time, a child of a server may be killed before a write.
  Instant kills_writer_until_;
};

}  // namespace holdfast::posix
