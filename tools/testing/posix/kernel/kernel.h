#pragma once

// The model of Linux inside the process of one simulated machine.  It answers the system calls of
// the user's threads, and takes the inputs of the simulator.  Any other call fails the run.

#include <deque>

#include "tools/testing/posix/kernel/file_calls.h"
#include "tools/testing/posix/kernel/polling.h"
#include "tools/testing/posix/kernel/socket_calls.h"
#include "tools/testing/posix/kernel/traps.h"

namespace holdfast::posix {

class Kernel final : public TrapHandler {
 public:
  struct Options {
    int machines = 1;
    // Delays of threads and retransmissions scale with this time.
    Duration timeout;
  };

  Kernel(Simulator& simulator, const Options& options);

  // Performs one step for each input, until the machine crashes.
  [[noreturn]] void run();

  // For a thread of the user: waits for a kCall.  The result is valid until the thread's next wait.
  const Message& next_call();

  bool disk_has_failed() const { return disk_.has_failed(); }

 private:
  long on_system_call(const SystemCall& call) override;
  void on_lock(const char* when, const void* caller) override;
  std::uint64_t ticks() override;
  void on_fault(std::string_view text) override;
  void on_second() override;

  long answer(const SystemCall& call);
  // Returns the time of the next alarm.
  Instant step(const Message& input);

  Simulator& simulator_;
  Threads threads_;
  Memory memory_;
  ProcessCalls process_;
  Descriptors descriptors_;
  Polling polling_;
  RemoteDisk disk_;
  FileCalls files_;
  Tcp tcp_;
  SocketCalls sockets_;
  std::deque<Message> calls_;
  Message call_;
  const std::function<bool()> has_call_ = [this] { return !calls_.empty(); };
  int busy_seconds_ = 0;
};

}  // namespace holdfast::posix
