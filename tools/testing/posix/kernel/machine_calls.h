#pragma once

// Answers the system calls that ask about the machine, its user and its limits, and for random
// numbers.

#include <cstdint>
#include <span>

#include "tools/testing/posix/kernel/threads.h"

namespace holdfast::posix {

class MachineCalls {
 public:
  static constexpr int kDescriptorsMax = 4096;

  MachineCalls(Simulator& simulator, Threads& threads) : simulator_(simulator), threads_(threads) {}

  long answer(const SystemCall& call);

  long fill_randomly(std::span<char> bytes);

  rlimit limit_of(int resource) const;

 private:
  long refuse_optional(const SystemCall& call);
  long answer_about_user(const SystemCall& call);
  long answer_about_scheduling(const SystemCall& call);
  long set_limit(int resource, const rlimit* wanted, rlimit* before);
  long control(const SystemCall& call);

  Simulator& simulator_;
  Threads& threads_;
  std::uint64_t random_bytes_ = 0;
};

}  // namespace holdfast::posix
