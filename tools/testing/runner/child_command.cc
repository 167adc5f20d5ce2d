#include "tools/testing/runner/child_command.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "real/program/build.h"
#include "real/program/child.h"
#include "real/wire/descriptor.h"

#include "tools/holdfast-sim/base/record.h"
#include "tools/testing/runner/program.h"

namespace holdfast::tools {
namespace {

// Returns the rest of `file`.  Unless `copy` is null, each part is also written there at once.
std::string read_to_end(int file, std::FILE* copy) {
  std::string text;
  std::array<char, 4096> part{};
  for (ssize_t size = 0; (size = ::read(file, part.data(), part.size())) != 0;) {
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) break;
    text.append(part.data(), static_cast<std::size_t>(size));
    if (copy != nullptr) std::fwrite(part.data(), 1, static_cast<std::size_t>(size), copy);
  }
  return text;
}

[[noreturn]] void become_command(const testing::Definition& simulation,
                                 std::vector<std::string>& words) noexcept {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  words.insert(words.begin(), simulator_name());
  std::vector<char*> argv;
  argv.reserve(words.size());
  for (std::string& word : words)
    argv.push_back(word.data());
  const int code = testing::main_of(static_cast<int>(argv.size()), argv.data(), {simulation});
  std::fflush(nullptr);
  std::_Exit(code);
}

CommandOutput output_of_child(pid_t child, int output, int errors) {
  const std::string complaints = read_to_end(errors, stderr);
  const int status = wait_for_child(child).value_or(0);
  ::lseek(output, 0, SEEK_SET);
  const std::string text = read_to_end(output, nullptr);
  if (!WIFEXITED(status))
    return {kExitCrash, fmt::format("{}the process ended by signal {}\n", text, WTERMSIG(status))};
  return {WEXITSTATUS(status), WEXITSTATUS(status) == kExitUsage ? text + complaints : text};
}

}  // namespace

CommandOutput run_in_child(const testing::Definition& simulation, std::vector<std::string> words) {
  std::fflush(nullptr);
  const real::Descriptor output(::memfd_create("output", MFD_CLOEXEC));
  auto errors = real::make_pipe();
  const pid_t child = output.is_open() && errors ? ::fork() : -1;
  if (child < 0)
    return {kExitUsage, fmt::format("cannot start a process: {}", std::strerror(errno))};
  if (child == 0) {
    ::dup2(output.get(), STDOUT_FILENO);
    ::dup2(errors->write_end.get(), STDERR_FILENO);
    become_command(simulation, words);
  }
  errors->write_end.close();
  return output_of_child(child, output.get(), errors->read_end.get());
}

}  // namespace holdfast::tools
