#pragma once

// The state that the threads of one process share.  The first process of a machine is the test
// program itself.  The others run executables.

#include <algorithm>
#include <array>
#include <bit>
#include <csignal>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/resource.h>
#include <sys/types.h>

#include "protocol/env/time.h"

#include "tools/testing/posix/kernel/system_call.h"

namespace holdfast::posix {

class AddressSpace;
class Description;

// A set of signals, with the bit 0 for the signal 1.
using SignalSet = std::uint64_t;

constexpr SignalSet signal_bit(int signal) {
  return SignalSet{1} << (signal - 1);
}

// `sender` is the id of a process.
inline siginfo_t signal_info(int signal, int code, int sender) {
  siginfo_t info{};
  info.si_signo = signal;
  info.si_code = code;
  info.si_pid = sender;
  info.si_uid = kUserId;
  return info;
}

// The signals that a thread or a process has not taken yet.  Real-time signals queue up, and each
// other signal is pending at most once.
class PendingSignals {
 public:
  SignalSet set() const { return set_; }

  void add(const siginfo_t& info) {
    constexpr int kFirstRealTime = 32;
    if (info.si_signo >= kFirstRealTime || (set_ & signal_bit(info.si_signo)) == 0)
      queue_.push_back(info);
    set_ |= signal_bit(info.si_signo);
  }

  // Removes the lowest of the wanted signals.  `si_signo` is 0 if there is none.
  siginfo_t take(SignalSet wanted) {
    if ((set_ & wanted) == 0) return {};
    const int signal = std::countr_zero(set_ & wanted) + 1;
    const auto first = std::ranges::find(queue_, signal, &siginfo_t::si_signo);
    const siginfo_t info = *first;
    queue_.erase(first);
    if (std::ranges::count(queue_, signal, &siginfo_t::si_signo) == 0) set_ &= ~signal_bit(signal);
    return info;
  }

 private:
  SignalSet set_ = 0;
  std::vector<siginfo_t> queue_;
};

struct Process {
  struct Slot {
    std::shared_ptr<Description> description;
    bool closes_on_exec = false;
  };

  // The argument of rt_sigaction().
  struct Action {
    std::uint64_t handler = 0;
    std::uint64_t flags = 0;
    std::uint64_t restorer = 0;
    SignalSet mask = 0;
  };

  static constexpr int kFirstId = 1;
  static constexpr int kSignalsMax = 64;

  bool is_first() const { return id == kFirstId; }

  // Returns true if the first argument of the caller's kill() or wait4() names this process: by its
  // id, by its negated group, or with 0 for the caller's group.
  bool is_named_by(int name, const Process& caller) const {
    return name > 0 ? id == name : -group == (name == 0 ? -caller.group : name);
  }

  // --- A child gets copies of these fields.

  std::string executable = {};
  // The process that ProgramContext::run() has started, and from which this one descends.
  int command = kFirstId;
  int group = kFirstId;
  int session = kFirstId;
  std::shared_ptr<AddressSpace> memory = {};
  std::vector<Slot> descriptors = {};
  std::string working_directory = "/";
  mode_t umask = 022;
  std::map<int, rlimit> limits = {};
  std::array<Action, kSignalsMax + 1> actions = {};

  // --- A child process does not inherit these fields.

  int id = kFirstId;
  // The id of the parent process, or 0 once the parent has ended.
  int parent = 0;
  // True from vfork() until execve() or the end.  The parent waits for that long.
  bool holds_parent = false;
  // False once the process has called execve(), or if it does not come from a fork.
  bool is_copy = false;
  // The signal of PR_SET_PDEATHSIG, or 0.
  int signal_at_parents_end = 0;
  PendingSignals pending = {};
  Instant alarm = Instant::never();
  Duration alarm_interval = {};
  // As in ProgramContext::Command.
  bool takes_signals = false;
  int killed_at_write = 0;
  // The status for wait().  It is set before the threads have ended.
  std::optional<int> status = {};
  bool has_ended = false;
};

}  // namespace holdfast::posix
