#include "tools/testing/exec/check_command.h"

#include <cstring>
#include <stdexcept>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace holdfast::exec {
namespace {

using testing::Call;
using testing::Role;

std::string line_of(const Call& call) {
  const bool is_known = call.outcome != Outcome::kUnknown;
  nlohmann::ordered_json line{{"number", call.number},
                              {"name", call.name},
                              {"key", call.key},
                              {"input", call.role == Role::kWrite ? input_of(call) : ""},
                              {"outcome",
                               call.outcome == Outcome::kOk ? "ok"
                               : is_known                   ? "failed"
                                                            : "unknown"},
                              {"output", call.output},
                              {"called_ns", call.called.ns()},
                              {"returned_ns", nullptr}};
  if (is_known) line["returned_ns"] = call.returned.ns();
  return line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

// Returns the status for wait(), and the standard output.
std::pair<int, std::string> run(const Words& words,
                                const std::string& folder,
                                const std::string& input) {
  const int in = ::memfd_create("history", MFD_CLOEXEC);
  const int out = ::memfd_create("objection", MFD_CLOEXEC);
  int error = ::pwrite(in, input.data(), input.size(), 0) == std::ssize(input) ? 0 : ENOMEM;
  std::vector<char*> arguments;
  for (const std::string& word : words)
    arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, in, STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO);
  ::posix_spawn_file_actions_addchdir_np(&actions, folder.c_str());
  pid_t child = 0;
  int status = 0;
  if (error == 0)
    error = ::posix_spawn(&child, arguments[0], &actions, nullptr, arguments.data(), ::environ);
  if (error == 0) TEMP_FAILURE_RETRY(::waitpid(child, &status, 0));
  ::posix_spawn_file_actions_destroy(&actions);
  std::string output(4000, '\0');
  output.resize(
      static_cast<std::size_t>(std::max(::pread(out, output.data(), output.size(), 0), 0L)));
  ::close(in);
  ::close(out);
  if (error != 0) throw std::runtime_error(words[0] + " cannot be run: " + std::strerror(error));
  return {status, output.substr(0, output.find_last_not_of('\n') + 1)};
}

}  // namespace

std::string input_of(const Call& call) {
  return fmt::format("{}_{}_", call.key, call.number);
}

testing::Check check_by_command(const Words& words, const std::string& folder) {
  const auto find = [=](const testing::History& history) -> std::optional<testing::Objection> {
    std::string lines;
    for (const Call& call : history)
      lines += line_of(call);
    const auto [status, output] = run(words, folder, lines);
    if (status == 0) return std::nullopt;
    // A script that fails with an exception exits with 1 too, but prints to its standard error.
    if (status != W_EXITCODE(1, 0) || output.empty())
      throw std::runtime_error(
          words[0] +
          " has failed itself; it must exit with 0, or print an objection and exit with 1");
    testing::Objection objection{output};
    for (const Call& call : history) {
      const std::string name = fmt::format("call {}", call.number);
      for (std::size_t at = 0; (at = output.find(name, at)) != std::string::npos; ++at)
        if (std::isdigit(output[at + name.size()]) == 0) objection.calls.push_back(call.number);
    }
    return objection;
  };
  return {"check_command", "the command of `check` accepts the history", find};
}

}  // namespace holdfast::exec
