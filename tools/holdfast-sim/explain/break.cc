#include "tools/holdfast-sim/explain/break.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <vector>

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include "real/wire/descriptor.h"

#include "gdb_script.h"
#include "scenarios/cluster/cluster.h"
#include "tools/holdfast-sim/base/state.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/trace.h"

namespace holdfast::tools {
namespace {

struct Debugged {
  scenarios::Cluster* cluster = nullptr;
  // The next three strings describe the run at the event at which the debugger stops.
  std::string event;
  std::string state;
  std::string fibers;
  // `answer` keeps the string alive that was last returned to gdb.
  std::string answer;
};

Debugged debugged;

std::string state_of(const FiberInfo& fiber) {
  const std::string cancelled = fiber.cancelled ? ", cancelled" : "";
  if (fiber.state == FiberInfo::State::kRunning) return "running" + cancelled;
  if (fiber.put_away == nullptr) return "new" + cancelled;
  if (fiber.state == FiberInfo::State::kReady) return "ready" + cancelled;
  if (fiber.wakes == Instant::never()) return "waiting" + cancelled;
  return fmt::format("waiting until {}{}", seconds_text(fiber.wakes.ns()), cancelled);
}

// Returns a line "NODE ADDRESS STATE" for each fiber of every node that is up.  ADDRESS is where
// the fiber's registers are saved, in hexadecimal, and STATE is free text.
std::string fibers_text(scenarios::Cluster& cluster) {
  std::string text;
  const auto nodes = static_cast<unsigned>(cluster.world().options().nodes);
  for (unsigned i = 0; i < nodes; ++i) {
    const NodeId id = sim::node_at(i);
    Node* const node = cluster.node(id);
    if (node == nullptr) continue;
    for (const FiberInfo& fiber : node->scheduler().list()) {
      text += fmt::format("{} {:#x} {}\n",
                          id.value,
                          reinterpret_cast<std::uintptr_t>(fiber.put_away),
                          state_of(fiber));
    }
  }
  return text;
}

// Returns the command line of this process.
std::vector<std::string> own_arguments() {
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  const std::string all{std::istreambuf_iterator<char>(file), {}};
  std::vector<std::string> words;
  for (std::size_t at = 0; at < all.size(); at += words.back().size() + 1)
    words.emplace_back(all.c_str() + at);
  return words;
}

// Puts the gdb script into a file in memory, which needs no cleanup, and returns its path.  On an
// error, the path is empty and errno is set.
std::string script_path() {
  // The descriptor lacks MFD_CLOEXEC, because gdb must inherit it.
  const int file = ::memfd_create("holdfast.py", 0);
  if (file < 0 || real::write_all(file, kGdbScript) != 0) return "";
  return fmt::format("/proc/self/fd/{}", file);
}

std::string own_program() {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/exe", ignored);
}

}  // namespace

// gdb stops at these functions or calls them.  They have C names and plain types, because the
// project's CMake presets build with debug information that describes neither types nor variables.
#define HOLDFAST_FOR_GDB extern "C" [[gnu::noinline, gnu::used, gnu::visibility("default")]]

HOLDFAST_FOR_GDB void holdfast_sim_break() {
  // The empty asm statement keeps the compiler from removing the calls of this function.
  asm volatile("" : : : "memory");
}

// When gdb stops at the requested event, it reads these variables instead of calling the functions
// below, because gdb 13 cannot call functions on a processor with the AMX extension.
extern "C" {
[[gnu::used, gnu::visibility("default")]] const char* holdfast_sim_event = "";
[[gnu::used, gnu::visibility("default")]] const char* holdfast_sim_state_at_event = "";
[[gnu::used, gnu::visibility("default")]] const char* holdfast_sim_fibers_at_event = "";
}

HOLDFAST_FOR_GDB const char* holdfast_sim_state() {
  debugged.answer = debugged.cluster == nullptr ? "" : state_text(*debugged.cluster);
  return debugged.answer.c_str();
}

HOLDFAST_FOR_GDB const char* holdfast_sim_fibers() {
  debugged.answer = debugged.cluster == nullptr ? "" : fibers_text(*debugged.cluster);
  return debugged.answer.c_str();
}

BreakPoint::~BreakPoint() {
  debugged = {};
}

void BreakPoint::attach(scenarios::Cluster& cluster) {
  debugged.cluster = &cluster;
}

void BreakPoint::on_event(const sim::TraceEvent& event) {
  last_ = std::max(last_, event.sequence);
  if (event.sequence != event_) return;
  debugged.event = event_line(event, plan_);
  debugged.state = holdfast_sim_state();
  debugged.fibers = holdfast_sim_fibers();
  holdfast_sim_event = debugged.event.c_str();
  holdfast_sim_state_at_event = debugged.state.c_str();
  holdfast_sim_fibers_at_event = debugged.fibers.c_str();
  holdfast_sim_break();
}

std::string BreakPoint::problem() const {
  if (!debugged.event.empty()) return "";
  return fmt::format("--break-at {}: the run has no such event; the last one is {}", event_, last_);
}

std::string become_debugger() {
  const std::string script = script_path();
  if (script.empty()) return fmt::format("cannot hand gdb its script: {}", std::strerror(errno));
  const std::string program = own_program();
  const std::vector<std::string> own = own_arguments();
  if (program.empty() || own.empty()) {
    return "cannot read the command line from /proc, which has to be mounted";
  }
  const bool terminal = ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1;
  // On a terminal, gdb loads the user's settings.  A test must not depend on those settings.
  std::vector<std::string> words{"gdb", "-q"};
  if (!terminal) words.insert(words.end(), {"-nx", "-batch"});
  words.insert(words.end(),
               {"-iex",
                "set debuginfod enabled off",
                "-iex",
                fmt::format("python holdfast_prompt = {}", terminal ? "True" : "False"),
                "-iex",
                fmt::format("python exec(open('{}').read())", script),
                "-ex",
                "holdfast-start",
                "--args",
                program});
  words.insert(words.end(), own.begin() + 1, own.end());
  std::vector<char*> arguments;
  for (std::string& word : words)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);
  // AddressSanitizer cannot check a traced process for leaks, and aborts if it tries.
  const char* const asan = std::getenv("ASAN_OPTIONS");
  const std::string options = (asan != nullptr ? std::string(asan) + ":" : "") + "detect_leaks=0";
  ::setenv("ASAN_OPTIONS", options.c_str(), 1);
  std::fflush(nullptr);
  ::execvp("gdb", arguments.data());
  const int error = errno;
  if (error == ENOENT)
    return "gdb is not installed on this machine; install it (apt-get install gdb)";
  return fmt::format("gdb does not start: {}", std::strerror(error));
}

}  // namespace holdfast::tools
