#include "tools/testing/exec/servers.h"

#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <thread>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "real/wire/descriptor.h"
#include "sim/plan/keyed_random.h"

#include "scenarios/subjects/protocols/callers.h"
#include "tools/testing/exec/checks.h"
#include "tools/testing/exec/client_pool.h"
#include "tools/testing/exec/json_lines.h"
#include "tools/testing/exec/placeholders.h"

namespace holdfast::exec {
namespace {

namespace fs = std::filesystem;
using testing::Call;
using testing::ProgramContext;
using testing::Role;

// The time limit of a client command, as a multiple of the test's `timeout`.  Without a limit, most
// clients would hang on a server that has lost power.
constexpr int kTimeoutsPerCommand = 100;
constexpr int kKilled = 128 + SIGKILL;
constexpr const char* kWrongExit = "wrong_exit";
constexpr const char* kFirstFails = "first_fails";
// These are marker files.  kFilledMark says that a new disk has got its initial files, and
// kSyncedMark that those files are durable.
constexpr const char* kFilledMark = "/.filled";
constexpr const char* kSyncedMark = "/.synced";

Values values_of(const ProgramContext& context) {
  const int id = context.self().value;
  return {{"id", std::to_string(id)}, {"address", ProgramContext::address_of(id)}};
}

ProgramContext::Command command_of(const ServerTest& test,
                                   const Words& words,
                                   const Values& values) {
  ProgramContext::Command command{words, test.environment};
  const fs::path assertions = path_of(posix::LineSource::kAssertions);
  for (const std::string& usual :
       Words{"HOME=/",
             "PATH=" + test.path,
             "ANTITHESIS_SDK_LOCAL_OUTPUT=" + assertions.string(),
             "ANTITHESIS_OUTPUT_DIR=" + assertions.parent_path().string()}) {
    const auto is_same = [&](const std::string& own) {
      return own.starts_with(usual.substr(0, usual.find('=') + 1));
    };
    if (std::ranges::none_of(test.environment, is_same)) command.environment.push_back(usual);
  }
  for (Words* const list : {&command.arguments, &command.environment})
    for (std::string& word : *list)
      word = filled(word, values);
  return command;
}

void write_files(const ServerTest& test, const ProgramContext& context) {
  std::string hosts = "127.0.0.1 localhost\n";
  for (int id = 1; id <= test.program.nodes + test.program.clients; ++id)
    hosts += fmt::format("{} node{}\n", ProgramContext::address_of(id), id);
  std::map<std::string, ServerTest::File> files = test.files;
  files.insert({{"/etc/hosts", {hosts}},
                {"/etc/nsswitch.conf", {"hosts: files\n"}},
                {"/etc/passwd", {"user:x:1000:1000::/:/bin/sh\n"}},
                {"/etc/group", {"user:x:1000:\n"}}});
  for (const fs::path& old : std::vector<fs::path>(fs::directory_iterator("/"), {}))
    fs::remove_all(old);
  fs::create_directory("/tmp");
  for (const auto& [path, file] : files) {
    fs::create_directories(file.is_folder ? fs::path(path) : fs::path(path).parent_path());
    if (!file.is_folder) {
      std::ofstream out(path);
      out << (file.has_placeholders ? filled(file.bytes, values_of(context)) : file.bytes);
      if (!out.flush())
        throw fs::filesystem_error("cannot write", path, {errno, std::system_category()});
    }
    fs::permissions(path, static_cast<fs::perms>(file.mode));
  }
}

// Gives a new disk its initial files, and on a server's machine runs the commands `test.first`.  If
// the machine crashes before that is complete, the next boot erases the disk and starts over.
void fill_disk(const ServerTest& test, ProgramContext& context) {
  const auto require = [](bool has_worked) {
    if (!has_worked) throw std::system_error(errno, std::system_category());
  };
  if (fs::exists(kSyncedMark)) return;
  const int root = ::open("/", O_RDONLY);
  if (!fs::exists(kFilledMark)) {
    write_files(test, context);
    for (const Words& words : test.first) {
      if (context.self().value > test.program.nodes) break;
      const int status = context.run(command_of(test, words, values_of(context))).status;
      if (status != 0 && !context.disk_has_failed()) context.emit(kFirstFails, {status});
      if (status != 0) ::_exit(status);
    }
    require(::syncfs(root) == 0 && ::creat(kFilledMark, 0644) >= 0);
  }
  require(::syncfs(root) == 0 && ::creat(kSyncedMark, 0644) >= 0 && ::syncfs(root) == 0);
  tell_simulator(posix::kDiskIsFilled);
}

// Calls fill_disk(), once in each boot.  If an injected disk error makes that fail, the process
// exits, so that the simulator starts it again.  Any other file error aborts.
void prepare_disk(const ServerTest& test, ProgramContext& context) {
  // Each boot of a machine is a new process, so statics start afresh at each boot.
  static std::once_flag has_disk;
  try {
    std::call_once(has_disk, [&] { fill_disk(test, context); });
  } catch (const std::system_error& error) {
    std::fprintf(stderr, "the new disk cannot be filled: %s\n", error.what());
    context.disk_has_failed() ? ::_exit(1) : std::abort();
  }
}

[[noreturn]] void serve(const ServerTest& test, ProgramContext& context) {
  prepare_disk(test, context);
  ProgramContext::Command command = command_of(test, test.server, values_of(context));
  command.takes_signals = true;
  const int status = context.run(command).status;
  if (test.wrong_for_server.contains(status) && !context.disk_has_failed())
    context.emit(kWrongExit, {status});
  ::_exit(status);
}

void sleep_for(Duration time) {
  std::this_thread::sleep_for(std::chrono::nanoseconds(time.ns()));
}

void await_readiness(const ServerTest& test, ProgramContext& context) {
  ProgramContext::Command command = command_of(test, test.ready, values_of(context));
  command.limit = test.program.timeout * kTimeoutsPerCommand;
  // The server gets a start first.  The pauses grow, because a command can cost as much as the
  // server.
  for (int attempt = 0; attempt == 0 || context.run(command).status != 0; ++attempt)
    sleep_for(test.program.timeout * (1 + attempt / 2));
  tell_simulator(posix::kNodeIsReady);
}

// Runs the client that chooses its own calls, and starts it again whenever it ends.
[[noreturn]] void run_own_calls(const ServerTest& test, ProgramContext& context) {
  ProgramContext::Command command = command_of(test, test.client.command, values_of(context));
  for (int starts = 1;; ++starts) {
    tell_simulator(posix::kClientStarts);
    const real::Descriptor lines =
        real::open_descriptor(path_of(posix::LineSource::kCalls), O_WRONLY);
    command.output = lines.get();
    context.run(command);
    sleep_for(test.program.timeout * std::min(starts, 32));
  }
}

void start_helpers(const ServerTest& test,
                   ProgramContext& context,
                   const posix::BootSettings& settings) {
  const bool asks = settings.awaits_ready != 0 && !test.ready.empty();
  const bool calls = context.self().value > test.program.nodes && test.client.chooses_calls;
  if (!asks && !calls) return;
  prepare_disk(test, context);
  std::thread(asks ? await_readiness : run_own_calls, std::cref(test), std::ref(context)).detach();
}

Values values_for(const ServerTest& test, const ProgramContext& context, const Call& call) {
  Values values = values_of(context);
  int node = testing::user::Servers::asked_by(call);
  if (node == 0)
    node = 1 + static_cast<int>(mix(call.seed, call.number) %
                                static_cast<unsigned>(test.program.nodes));
  values.insert({{"node", "node" + std::to_string(node)},
                 {"key", call.key},
                 {"input", input_of(call)},
                 {"number", std::to_string(call.number)}});
  return values;
}

ClientPool::Options pool_options_of(const ServerTest& test, const ProgramContext& context) {
  ProgramContext::Command command = command_of(test, test.client.command, values_of(context));
  command.limit = test.program.timeout * kTimeoutsPerCommand;
  return {command, test.client.processes, test.program.timeout};
}

void send_line(const ServerTest& test,
               const ServerTest::CallKind& kind,
               ProgramContext& context,
               Call& call) {
  static ClientPool pool(context, pool_options_of(test, context));
  const auto [outcome, output] = pool.ask(filled(kind.line, values_for(test, context, call)));
  if (outcome == Outcome::kOk) {
    call.returns(kept_output(test, call, output));
  } else if (outcome == Outcome::kFailed || kind.role == Role::kRead) {
    call.returns(std::nullopt);
  }
}

// Returns a descriptor from which `text` can be read.  The text fits into a pipe.
real::Descriptor descriptor_with(const std::string& text) {
  real::Pipe pipe = real::make_pipe().value();
  HOLDFAST_CHECK(real::write_all(pipe.write_end.get(), text) == 0, text);
  return std::move(pipe.read_end);
}

void run_commands(const ServerTest& test,
                  const ServerTest::CallKind& kind,
                  ProgramContext& context,
                  Call& call) {
  const Values values = values_for(test, context, call);
  ProgramContext::Exit end;
  bool may_have_effect = false;
  for (const Words& words : kind.commands) {
    ProgramContext::Command command = command_of(test, words, values);
    command.keeps_output = true;
    command.limit = test.program.timeout * kTimeoutsPerCommand;
    do {
      may_have_effect = &words != kind.commands.data() || command.killed_at_write != 0;
      const bool is_killed = kind.is_killed && call.draw(2) == 0;
      command.killed_at_write =
          is_killed ? static_cast<int>(sim::log_uniform(call.draw(UINT64_MAX), 1, 200)) : 0;
      const real::Descriptor input =
          kind.input ? descriptor_with(filled(*kind.input, values)) : real::Descriptor();
      command.input = input.get();
      end = context.run(command);
    } while (end.status == kKilled && command.killed_at_write != 0);
    if (end.status != 0) break;
  }
  if (kind.wrong.contains(end.status) && !context.disk_has_failed())
    context.emit(kWrongExit, {end.status});
  if (end.status == 0) {
    call.returns(kept_output(test, call, end.output));
  } else if (kind.role == Role::kRead || (kind.not_done.contains(end.status) && !may_have_effect)) {
    call.returns(std::nullopt);
  }
}

void perform(const ServerTest& test,
             const ServerTest::CallKind& kind,
             ProgramContext& context,
             Call& call) {
  static std::mutex one_at_a_time;
  prepare_disk(test, context);
  const std::unique_lock lock = kind.is_serial ? std::unique_lock(one_at_a_time, std::try_to_lock)
                                               : std::unique_lock<std::mutex>();
  // Only a plan that was written by hand can ask for one of the client's own calls.
  if ((kind.is_serial && !lock) || kind.is_own()) return call.returns(std::nullopt);
  (kind.line.empty() ? run_commands : send_line)(test, kind, context, call);
}

std::string judge_exit(testing::JudgeMemory&, const testing::Observation& observation) {
  if (observation.what != kWrongExit && observation.what != kFirstFails) return "";
  const auto status = static_cast<int>(observation.values.at(0));
  if (status == 128 + SIGPIPE)
    return "SIGPIPE has killed a program: it wrote to a closed connection";
  const bool is_first = observation.what == kFirstFails;
  return fmt::format("a command{} has ended with the status {}{}",
                     is_first ? " of `first`" : "",
                     status,
                     is_first ? "" : ", which is in its `wrong`");
}

}  // namespace

testing::Program program_of(const ServerTest& test) {
  testing::Program program = test.program;
  program.main = [&test](ProgramContext& context) { serve(test, context); };
  for (const ServerTest::CallKind& kind : test.calls)
    program.calls.push_back(
        {kind.name, kind.role, [&test, &kind](ProgramContext& context, Call& call) {
           perform(test, kind, context, call);
         }});
  program.judges = {{.name = "exit_status",
                     .impact = "a program reports an error that it should never meet",
                     .check = judge_exit}};
  program.checks = checks_of(test);
  return program;
}

posix::Executables executables_of(const ServerTest& test) {
  posix::Executables executables = test.executables;
  executables.site = {test.file.c_str(), test.nodes_line};
  executables.has_first = !test.first.empty();
  executables.at_boot = std::bind_front(start_helpers, std::cref(test));
  executables.make_reader = std::bind_front(make_line_reader, std::cref(test));
  for (const ServerTest::CallKind& kind : test.calls) {
    executables.plans.weights.push_back(kind.is_own() ? 0 : kind.weight);
    if (kind.is_own()) executables.own_calls.push_back(kind.name);
  }
  // This selects the calls that test whether a node works again after the faults.  Reads are
  // preferred, because another call, such as a ping, might succeed without the node's data.
  for (const Role role : {Role::kRead, Role::kWrite, Role::kOther}) {
    for (const ServerTest::CallKind& kind : test.calls)
      if (kind.names_node && kind.role == role) executables.calls_at_node.push_back(kind.name);
    if (!executables.calls_at_node.empty()) break;
  }
  return executables;
}

}  // namespace holdfast::exec
