#pragma once

// Answers the system calls about the process and its machine, random numbers, signals and exit.
// Signal handlers can be set, but are never called.

#include <array>
#include <cstdint>
#include <span>

#include "tools/testing/posix/kernel/threads.h"

namespace holdfast::posix {

class ProcessCalls {
 public:
  static constexpr int kDescriptorsMax = 4096;

  ProcessCalls(Simulator& simulator, Threads& threads);

  long answer(const SystemCall& call);

  long fill_randomly(std::span<char> bytes);

  // Fails the run, unless the process ignores, handles or blocks SIGPIPE.
  void raise_broken_pipe();

 private:
  // A handler, flags, a restorer and a mask.
  using Action = std::array<std::uint64_t, 4>;

  long answer_about_machine(const SystemCall& call) const;
  long set_action(unsigned signal, const Action* action, Action* before);
  long set_mask(int how, const std::uint64_t* signals, std::uint64_t* before);

  Simulator& simulator_;
  Threads& threads_;
  std::uint64_t random_bytes_ = 0;
  std::array<Action, 65> actions_{};
};

}  // namespace holdfast::posix
