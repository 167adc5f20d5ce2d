#include "real/program/child.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <string_view>

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "protocol/env/check.h"

#include "real/wire/descriptor.h"

namespace holdfast::tools {
namespace {

// What the child needs between fork() and exec.  The parent prepares it, because the child of a
// process with threads must not allocate memory.
struct Launch {
  std::vector<char*> arguments;
  std::vector<char*> environment;
  std::array<int, 3> streams{};
  pid_t parent = 0;
};

std::vector<char*> pointers_to(const std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (const std::string& word : words)
    pointers.push_back(const_cast<char*>(word.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

std::vector<char*> environment_with(const std::vector<std::string>& added) {
  std::vector<char*> entries = pointers_to(added);
  for (char** entry = ::environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::string_view name = text.substr(0, text.find('=') + 1);
    if (std::ranges::none_of(added, [&](const std::string& own) { return own.starts_with(name); }))
      entries.insert(entries.end() - 1, *entry);
  }
  return entries;
}

// Bytes become a file in memory.  Unlike a pipe, it needs no writer that could block or get
// SIGPIPE.
tl::expected<real::Descriptor, int> input_file(const std::string& bytes) {
  real::Descriptor file(::memfd_create("input", MFD_CLOEXEC));
  if (!file.is_open()) return tl::unexpected(errno);
  if (const int error = real::write_all(file.get(), bytes)) return tl::unexpected(error);
  ::lseek(file.get(), 0, SEEK_SET);
  return file;
}

// Runs in the child.  It returns only on a failure, with errno set.
void become_program(const ChildOptions& options, Launch& launch) {
  if (options.has_own_session && ::setsid() < 0) return;
  if (options.dies_with_parent) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != launch.parent) ::_exit(1);
  }
  ::signal(SIGPIPE, SIG_DFL);
  if (options.resets_signals) {
    for (int number = 1; number < NSIG; ++number)
      ::signal(number, SIG_DFL);
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
  }
  // The streams are copied first, because one may be a standard descriptor that another replaces.
  for (int& stream : launch.streams) {
    stream = ::fcntl(stream, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    if (stream < 0) return;
  }
  for (int standard = 0; const int stream : launch.streams)
    if (::dup2(stream, standard++) < 0) return;
  const std::string& program = options.program.empty() ? options.words.front() : options.program;
  // execvpe() would hand a file that is no program to the shell, so it is used only to search.
  const auto execute = program.find('/') == std::string::npos ? ::execvpe : ::execve;
  execute(program.c_str(), launch.arguments.data(), launch.environment.data());
}

// Reads both pipes to their ends.  It takes from whichever has bytes, so that the child never
// blocks on the other.  Returns 0, or an errno value.
int collect_from(std::array<real::Pipe, 2>& pipes, const std::array<std::string*, 2>& texts) {
  std::array<char, 16 << 10> block{};
  while (pipes[0].read_end.is_open() || pipes[1].read_end.is_open()) {
    std::array<pollfd, 2> ends{
        {{pipes[0].read_end.get(), POLLIN, 0}, {pipes[1].read_end.get(), POLLIN, 0}}};
    if (TEMP_FAILURE_RETRY(::poll(ends.data(), ends.size(), -1)) < 0) return errno;
    for (std::size_t i = 0; i < ends.size(); ++i) {
      if (ends[i].revents == 0) continue;
      const ssize_t got = TEMP_FAILURE_RETRY(::read(ends[i].fd, block.data(), block.size()));
      if (got < 0) return errno;
      if (got == 0) pipes[i].read_end.close();
      texts[i]->append(block.data(), static_cast<std::size_t>(got));
    }
  }
  return 0;
}

}  // namespace

tl::expected<ChildResult, int> run_child(ChildOptions options) {
  std::array<real::Pipe, 2> pipes;
  const std::array<int*, 2> streams{&options.output, &options.errors};
  for (std::size_t i = 0; i < streams.size(); ++i) {
    if (*streams[i] != ChildOptions::kCollect) continue;
    auto made = real::make_pipe();
    if (!made) return tl::unexpected(made.error());
    pipes[i] = std::move(*made);
    *streams[i] = pipes[i].write_end.get();
  }
  const auto child = start_child(options);
  if (!child) return tl::unexpected(child.error());
  for (real::Pipe& each : pipes)
    each.write_end.close();
  ChildResult result;
  const int error = collect_from(pipes, {&result.output, &result.errors});
  // After an error, a child that still writes would hang on an open pipe.
  for (real::Pipe& each : pipes)
    each.read_end.close();
  const auto status = wait_for_child(*child);
  if (error != 0 || !status) return tl::unexpected(error != 0 ? error : status.error());
  result.signal = WIFSIGNALED(*status) ? WTERMSIG(*status) : 0;
  result.exit_code = result.signal != 0 ? 128 + result.signal : WEXITSTATUS(*status);
  return result;
}

tl::expected<pid_t, int> start_child(const ChildOptions& options) {
  HOLDFAST_REQUIRE(!options.words.empty());
  HOLDFAST_REQUIRE(options.output != ChildOptions::kCollect &&
                   options.errors != ChildOptions::kCollect);
  const std::string* const bytes = std::get_if<std::string>(&options.input);
  const auto input = bytes != nullptr ? input_file(*bytes) : real::Descriptor();
  if (!input) return tl::unexpected(input.error());
  Launch launch{
      .arguments = pointers_to(options.words),
      .environment = environment_with(options.environment),
      .streams = {bytes != nullptr ? input->get() : std::get<int>(options.input),
                  options.output,
                  options.errors == ChildOptions::kWithOutput ? options.output : options.errors},
      .parent = ::getpid()};
  // The child reports a failure through this pipe.  A successful exec closes it without a word.
  auto report = real::make_pipe();
  if (!report) return tl::unexpected(report.error());
  // What this process has printed so far must come before what the child prints.
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child < 0) return tl::unexpected(errno);
  int error = 0;
  if (child == 0) {
    become_program(options, launch);
    error = errno;
    maybe(::write(report->write_end.get(), &error, sizeof error) > 0);
    ::_exit(127);
  }
  report->write_end.close();
  if (TEMP_FAILURE_RETRY(::read(report->read_end.get(), &error, sizeof error)) <= 0) return child;
  maybe(wait_for_child(child).has_value());
  return tl::unexpected(error);
}

tl::expected<int, int> wait_for_child(pid_t child) {
  int status = 0;
  if (TEMP_FAILURE_RETRY(::waitpid(child, &status, 0)) < 0) return tl::unexpected(errno);
  return status;
}

}  // namespace holdfast::tools
