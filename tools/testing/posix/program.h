#pragma once

// The description of a test of plain POSIX code.  Each boot of a simulated machine is a process
// with its own heap and statics, whose system calls the simulator answers.  The process starts as a
// copy of the test program at its call of program_main().

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/subjects/protocols/protocol.h"

namespace holdfast::testing {

// A process reaches the test through this interface.  Any of its threads may use this object.
class ProgramContext {
 public:
  virtual ~ProgramContext() = default;

  // Nodes have the ids 1 to Program::nodes, and the clients' machines the next ones.
  virtual NodeId self() const = 0;

  // Returns a machine's IPv4 address, such as "192.0.2.1".
  static std::string address_of(int id) { return "192.0.2." + std::to_string(id); }

  // Returns true if the simulator has made a file operation of this process fail.
  virtual bool disk_has_failed() const = 0;

  // These are as in NodeContext.  Standard output and standard error go to the timeline.
  virtual bool has(std::string_view name) const = 0;
  virtual void emit(std::string_view what, const std::vector<std::int64_t>& values) = 0;
  virtual void role(std::string_view name) = 0;

  struct Command {
    // The first word is a path, or the name of a program in /usr/local/bin, /usr/bin or /usr/sbin.
    std::vector<std::string> arguments;
    // Each item is NAME=VALUE.
    std::vector<std::string> environment = {};
    bool keeps_output = false;
    // If true, the process gets Program::signals.
    bool takes_signals = false;
    // The process is killed after the time `limit`.  It is also killed just before its Nth system
    // call that writes, sends, syncs or changes a file's name, where N is `killed_at_write`, unless
    // N is 0.
    Duration limit = Duration::max();
    int killed_at_write = 0;
    // Descriptors of the caller that become the standard input and output, unless they are -1.  If
    // `output` is a pipe, closing its other end kills the process.
    int input = -1;
    int output = -1;
  };

  struct Exit {
    // As in a shell: 127 if the program cannot be run, and 128 + N after the signal N.
    int status = 0;
    // The standard output, with `keeps_output`.
    std::string output = {};
  };

  // Runs a real executable as a further process of this machine, and waits for its end
  // (docs/test/servers.md).  If you implement this interface yourself, it throws std::logic_error.
  virtual Exit run(const Command& command);
};

struct ProgramCall {
  // The name of the call, as a single word.
  std::string name;
  Role role = Role::kOther;
  // Performs the call and sets its `outcome` and `output`.  Calls overlap, on different threads.
  std::function<void(ProgramContext&, Call&)> body;
};

struct Program {
  // The name of the test, as a single word.
  std::string name;
  // `nodes` machines run `main`, and `clients` further machines make the calls; there can be at
  // most 7 machines in all.  Without clients, the nodes make the calls themselves, once their
  // `main` has returned.
  int nodes = 1;
  int clients = 0;
  // Runs at each boot of a node.  The process goes on if it returns.  After exit(), the process is
  // started again.
  std::function<void(ProgramContext&)> main;
  // The kinds of calls that the test makes.  There must be 1 to 10 of them.
  std::vector<ProgramCall> calls = {};

  // These are as in Protocol.  There must be a check or a judge; see also left_out.h.
  std::vector<std::string> keys = {"a", "b", "c"};
  std::vector<Check> checks = {};
  std::vector<ProtocolJudge> judges = {};
  std::vector<std::string> switches = {};
  std::vector<std::string> roles = {};
  std::vector<std::string> must_occur = {};
  std::vector<sim::FaultKind> without = {};
  int wipes = 0;
  Duration timeout = Duration::milliseconds(100);
  int calls_max = 100;

  // The default size of a thread's stack, from 64 KiB to 1 GiB.
  std::size_t stack_bytes = 8 << 20;

  // System calls that are not modelled, and shall fail with this errno instead of ending the run.
  std::map<std::string, int> failing_calls = {};
  // If true, the disk behaves like ext4, where changes of names become durable in their order.
  // Otherwise most seeds promise only what POSIX does.
  bool has_journal = false;
  // The wall clock's time when a run begins, since 1970.
  Duration date = Duration::seconds(1'700'000'000);
  // Executables can read the real folders /usr, /lib and /bin, and also the files listed here.
  // Each key is an absolute path on the simulated machines, and its value is the real file or
  // folder that appears there.
  std::map<std::string, std::string> shown = {};
  // Signals that the nodes' executables get at random times.  Each counts towards the limit on the
  // kinds of calls.
  std::vector<int> signals = {};
  // If true, some seeds kill a process that an executable with `takes_signals` has started.  This
  // counts as a kind of call too, and is left out if there are too many kinds.
  bool kills_children = false;
};

// Runs the simulator's command line, with one scenario for each program, and returns the exit code.
// Call it before any thread is started.
int program_main(int argc, char** argv, const std::vector<Program>& programs);

}  // namespace holdfast::testing
