#pragma once

// The model of Linux inside the real processes of one simulated machine.  It answers the system
// calls of the user's threads, and handles the inputs that the simulator sends.  A system call that
// is not modelled fails the run.

#include <deque>

#include "tools/testing/posix/kernel/files/attribute_calls.h"
#include "tools/testing/posix/kernel/files/file_calls.h"
#include "tools/testing/posix/kernel/files/name_calls.h"
#include "tools/testing/posix/kernel/files/segments.h"
#include "tools/testing/posix/kernel/files/unix_socket_calls.h"
#include "tools/testing/posix/kernel/polling.h"
#include "tools/testing/posix/kernel/socket_calls.h"
#include "tools/testing/posix/kernel/spin_watch.h"
#include "tools/testing/posix/kernel/traps.h"
#include "tools/testing/posix/process_calls.h"

namespace holdfast::posix {

class Kernel final : public TrapHandler {
 public:
  // `program` must outlive the kernel.
  Kernel(Simulator& simulator, const testing::Program& program);

  // Performs one step for each input, until the machine crashes.
  [[noreturn]] void run();

  // Called on a user's thread.  Waits until the simulator sends a call to perform
  // (Message::Kind::kCall).  The result is valid until the thread's next wait.
  const Message& next_call();

  // Implements ProgramContext::run().  Like next_call(), it is called on a user's thread, and its
  // result is valid until the thread's next wait.
  const testing::ProgramContext::Exit& run(const testing::ProgramContext::Command& command);

  bool disk_has_failed() const { return disk_.has_failed(); }

 private:
  void on_system_call(const SystemCall& call) override;
  void on_lock(const char* when, const void* caller) override;
  std::uint64_t ticks() override;
  bool offer_fault(const siginfo_t& info, ucontext_t& context, const char* text) override;
  void on_fault(std::string_view text) override;
  void on_tick(mcontext_t* registers) override;
  void on_instruction(mcontext_t& registers) override;

  void perform(const SystemCall& call);
  void let_others_run();
  long answer(const SystemCall& call);
  long answer_as_clone(const SystemCall& call);
  long fail_or_refuse(const SystemCall& call);
  // Returns the time of the next alarm.
  Instant step(const Message& input);

  Simulator& simulator_;
  const testing::Program& program_;
  Threads threads_;
  Memory memory_;
  MachineCalls machine_;
  Descriptors descriptors_;
  Signals signals_;
  Polling polling_;
  RemoteDisk disk_;
  RealFiles real_files_;
  Paths paths_;
  Mappings mappings_;
  Segments segments_;
  NameCalls names_;
  AttributeCalls attributes_;
  FileCalls files_;
  Loader loader_;
  ProcessCalls processes_;
  Tcp tcp_;
  SocketCalls sockets_;
  UnixSocketCalls unix_sockets_;
  std::deque<Message> calls_;
  Message call_;
  testing::ProgramContext::Exit exit_;
  const std::function<bool()> has_call_ = [this] { return !calls_.empty(); };
  // The ticks of the processor-time timer since the running thread's last system call or lock
  // operation, or since the start of the step.  Too many ticks mean an endless loop.
  unsigned busy_ticks_ = 0;
  SpinWatch spin_watch_;
};

}  // namespace holdfast::posix
