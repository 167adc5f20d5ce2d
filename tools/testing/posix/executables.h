#pragma once

// What a test of `holdfast-sim exec` has beside its Program (docs/test/servers.md).

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tools/testing/posix/kernel/channel.h"
#include "tools/testing/posix/kernel/line_source.h"
#include "tools/testing/posix/program.h"

namespace holdfast::posix {

// The properties that fail if an assertion of a program does, and if a line cannot be understood.
inline constexpr std::string_view kAssertionsHold = "assertions";
inline constexpr std::string_view kLinesReadable = "lines_readable";

// What each node must do when the faults have ended: answer a call, keep its server up, or nothing.
enum class AfterFaults : std::uint8_t { kServe, kRun, kNothing };

// Takes what a LineReader learns from a line.
class Findings {
 public:
  virtual ~Findings() = default;

  // Adds a call to the history, and sets its number.  It stays unknown until end_call().
  virtual void begin_call(testing::Call& call) = 0;
  virtual void end_call(const testing::Call& call) = 0;

  // Fails the run at the machine that wrote the line.
  virtual void fail(std::string_view property, const std::string& text) = 0;

  // Says that some seed must meet a goal, and that this one has met it `times` more times.
  virtual void count_goal(const std::string& goal, std::uint64_t times) = 0;
};

// Understands the lines that programs write to the files of kernel/line_file.h during one run.
class LineReader {
 public:
  virtual ~LineReader() = default;

  virtual void read_assertion(std::string_view line) = 0;
  virtual void read_call(NodeId machine, std::string_view line) = 0;
  // A new client starts on this machine, so the calls of the earlier one will never end.
  virtual void forget_calls(NodeId machine) = 0;
};

// How the plans of a test differ from those of other programs.
struct PlanChoices {
  // One weight for each of Program::calls.  If there is none, all calls are equally likely.
  std::vector<std::uint32_t> weights = {};
  int calls_min = 0;
  // If true, the faults of a client's machine strike a node instead.
  bool spares_clients = false;
  // If true, a seed that would get none of the allowed faults draws its rates of faults again.
  bool needs_faults = false;
  // If true, half of the seeds have strikes (strikes.h).
  bool has_strikes = false;
};

struct Executables {
  // The real files from which the test was made.  A plan file records their hashes.
  std::set<std::string> inputs;
  // Reports name this place, unless a check with a site of its own has failed.
  testing::Site site = {};
  AfterFaults after_faults = AfterFaults::kNothing;
  // The kinds of calls that can ask a given node, and those that a client makes by itself
  // (testing::user::Servers).
  std::vector<std::string> calls_at_node = {};
  std::vector<std::string> own_calls = {};
  PlanChoices plans = {};
  // True if filling a node's disk takes commands, so that a copy is worth keeping (first_disks.h).
  bool has_first = false;
  // If true, the plan begins when each node has written kNodeIsReady, or printed `ready_text`.
  bool awaits_ready = false;
  std::string ready_text = {};
  // A node takes one of Program::roles by printing the text with the same index.
  std::vector<std::string> role_texts = {};
  // Runs on each machine at each boot, before Program::main.
  std::function<void(testing::ProgramContext&, const BootSettings&)> at_boot = {};
  std::function<std::unique_ptr<LineReader>(Findings&)> make_reader = {};

  // False for the test of a Program in C++.
  bool exist() const { return !inputs.empty(); }
};

}  // namespace holdfast::posix
