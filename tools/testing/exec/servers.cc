#include "tools/testing/exec/servers.h"

#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <mutex>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "sim/plan/keyed_random.h"

#include "scenarios/subjects/protocols/callers.h"
#include "tools/testing/exec/check_command.h"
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
  for (const std::string& usual : Words{"HOME=/", "PATH=" + test.path}) {
    const auto is_same = [&](const std::string& own) {
      return own.starts_with(usual.substr(0, 5));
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
    fs::create_directories(fs::path(path).parent_path());
    std::ofstream out(path);
    out << (file.has_placeholders ? filled(file.bytes, values_of(context)) : file.bytes);
    if (!out.flush())
      throw fs::filesystem_error("cannot write", path, {errno, std::system_category()});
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
      if (status != 0 && !context.disk_has_failed()) context.emit(kWrongExit, {status, 1});
      if (status != 0) ::_exit(status);
    }
    require(::syncfs(root) == 0 && ::creat(kFilledMark, 0644) >= 0);
  }
  require(::syncfs(root) == 0 && ::creat(kSyncedMark, 0644) >= 0 && ::syncfs(root) == 0);
}

// Calls fill_disk().  If an injected disk error makes that fail, the process exits, so that the
// simulator starts it again.  Any other file error aborts.
void prepare_disk(const ServerTest& test, ProgramContext& context) {
  try {
    fill_disk(test, context);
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

// Finds the written values of `key` in a read's `output`, and converts them to the form that the
// built-in checks expect.  For the key "a", the value "a_12_" becomes "<12>".
std::string inputs_in(const std::string& output, const std::string& key) {
  std::string inputs;
  for (std::size_t at = 0; (at = output.find(key + "_", at)) != std::string::npos;) {
    at += key.size() + 1;
    const std::size_t end = std::min(output.find_first_not_of("0123456789", at), output.size());
    if (end > at && output[end] == '_') inputs += "<" + output.substr(at, end - at) + ">";
  }
  return inputs;
}

void perform(const ServerTest& test,
             const ServerTest::CallKind& kind,
             ProgramContext& context,
             Call& call) {
  // Each boot of a machine is a new process, so these statics start afresh at each boot.
  static std::once_flag has_disk;
  static std::mutex one_at_a_time;
  std::call_once(has_disk, [&] { prepare_disk(test, context); });
  const std::unique_lock lock = kind.is_serial ? std::unique_lock(one_at_a_time, std::try_to_lock)
                                               : std::unique_lock<std::mutex>();
  if (kind.is_serial && !lock) return call.returns(std::nullopt);
  Values values = values_of(context);
  int node = testing::user::Servers::asked_by(call);
  if (node == 0)
    node = 1 + static_cast<int>(mix(call.seed, call.number) %
                                static_cast<unsigned>(test.program.nodes));
  values.insert({{"node", "node" + std::to_string(node)},
                 {"key", call.key},
                 {"input", input_of(call)},
                 {"number", std::to_string(call.number)}});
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
      end = context.run(command);
    } while (end.status == kKilled && command.killed_at_write != 0);
    if (end.status != 0) break;
  }
  if (kind.wrong.contains(end.status) && !context.disk_has_failed())
    context.emit(kWrongExit, {end.status});
  if (end.status == 0) {
    const bool is_read = kind.role == Role::kRead;
    call.returns(test.check_name.empty() ? end.output
                 : is_read               ? inputs_in(end.output, call.key)
                                         : "");
  } else if (kind.role == Role::kRead || (kind.not_done.contains(end.status) && !may_have_effect)) {
    call.returns(std::nullopt);
  }
}

std::string judge_exit(testing::JudgeMemory&, const testing::Observation& observation) {
  if (observation.what != kWrongExit) return "";
  const auto status = static_cast<int>(observation.values.at(0));
  if (status == 128 + SIGPIPE)
    return "SIGPIPE has killed a program: it wrote to a closed connection";
  const bool is_first = observation.values.size() > 1;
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
  if (test.check_name == "register")
    program.checks = {testing::linearizable(testing::register_model)};
  if (test.check_name == "list") program.checks = {testing::linearizable(testing::list_model)};
  if (test.check_name == "set") program.checks = {testing::nothing_lost()};
  if (test.check_name == "none") program.checks = {testing::no_check()};
  if (test.check_name.empty()) program.checks = {check_by_command(test.check_command)};
  return program;
}

posix::Executables executables_of(const ServerTest& test) {
  posix::Executables executables{test.inputs, test.after_faults};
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
