#pragma once

// The state that the threads of one process share.  The first process of a machine is the test
// program itself.  The others run executables, within the address space of the first.

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/resource.h>
#include <sys/types.h>

#include "protocol/env/time.h"

namespace holdfast::posix {

class AddressSpace;
class Description;

// A set of signals, with the bit 0 for the signal 1.
using SignalSet = std::uint64_t;

constexpr SignalSet signal_bit(int signal) {
  return SignalSet{1} << (signal - 1);
}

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

  // --- A child gets copies of these fields.

  std::string executable = {};
  // The process that ProgramContext::run() has started, and from which this one descends.
  int group = kFirstId;
  std::shared_ptr<AddressSpace> memory = {};
  std::vector<Slot> descriptors = {};
  std::string working_directory = "/";
  mode_t umask = 022;
  std::map<int, rlimit> limits = {};
  std::array<Action, kSignalsMax + 1> actions = {};

  // --- A child has its own.

  int id = kFirstId;
  // 0 once the parent has ended.
  int parent = 0;
  // True from vfork() until execve() or the end.
  bool borrows_memory = false;
  SignalSet pending = 0;
  std::array<int, kSignalsMax + 1> senders = {};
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
