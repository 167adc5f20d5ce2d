#include "tools/testing/exec/check_command.h"

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <stdexcept>

#include <fcntl.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "protocol/text/units.h"

#include "real/program/child.h"
#include "real/program/interrupt.h"
#include "real/wire/descriptor.h"

namespace holdfast::exec {
namespace {

using testing::Call;

std::string line_of(const Call& call) {
  const bool is_known = call.outcome != Outcome::kUnknown;
  nlohmann::ordered_json line{{"number", call.number},
                              {"name", call.name},
                              {"client", call.member.value},
                              {"key", call.key},
                              {"input", call.input},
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

struct CommandEnd {
  // An errno, if the command could not be started.
  int error = 0;
  // The status for wait().
  int status = 0;
};

// Starts the user's command and writes its CommandEnd to `report`.  This function runs in a process
// of its own, which leads the command's process group.  When the simulator dies, Linux signals only
// its direct child, so this process then kills the whole group.
[[noreturn]] void supervise(const ServerTest::CheckCommand& command, pid_t parent, int report) {
  ::setpgid(0, 0);
  ::signal(SIGHUP, [](int) { ::kill(0, SIGKILL); });
  ::prctl(PR_SET_PDEATHSIG, SIGHUP);
  if (::getppid() != parent) ::_exit(1);
  CommandEnd end;
  if (::chdir(command.folder.c_str()) != 0) {
    end.error = errno;
  } else if (const auto child =
                 tools::start_child({.words = command.words, .input = STDIN_FILENO})) {
    end.status = tools::wait_for_child(*child).value_or(0);
  } else {
    end.error = child.error();
  }
  (void)!::write(report, &end, sizeof end);
  ::kill(0, SIGKILL);
  ::_exit(1);
}

// Runs the command with these standard descriptors.  Returns nullopt if its time is over, or if the
// simulator is interrupted.
std::optional<CommandEnd> run(const ServerTest::CheckCommand& command,
                              std::array<int, 3> standard) {
  auto report = real::make_pipe();
  if (!report) return CommandEnd{report.error()};
  // The forked process must not inherit buffered output, because start_child() flushes it.
  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  const pid_t leader = ::fork();
  if (leader == 0) {
    for (int descriptor = 0; const int wanted : standard)
      ::dup2(wanted, descriptor++);
    supervise(command, parent, report->write_end.get());
  }
  std::optional<CommandEnd> end = leader < 0 ? std::optional(CommandEnd{errno}) : std::nullopt;
  report->write_end.close();
  const auto deadline =
      std::chrono::steady_clock::now() + std::chrono::nanoseconds(command.limit.ns());
  while (!end && std::chrono::steady_clock::now() < deadline && tools::interrupt_signal() == 0) {
    pollfd entry{report->read_end.get(), POLLIN, 0};
    // If the command has killed its own process group, the pipe closes without a report.  `end`
    // then keeps the status SIGKILL.
    if (::poll(&entry, 1, 50) == 1)
      (void)!::read(entry.fd, &end.emplace(CommandEnd{0, SIGKILL}), sizeof *end);
  }
  if (leader > 0) {
    ::setpgid(leader, leader);
    ::kill(-leader, SIGKILL);
    (void)tools::wait_for_child(leader);
  }
  return end;
}

// Returns the end of the command as run() does, and its standard output.
std::pair<std::optional<CommandEnd>, std::string> ask(const ServerTest::CheckCommand& command,
                                                      const std::string& input) {
  const real::Descriptor in(::memfd_create("history", MFD_CLOEXEC));
  const real::Descriptor out(::memfd_create("objection", MFD_CLOEXEC));
  const std::optional<CommandEnd> end =
      ::pwrite(in.get(), input.data(), input.size(), 0) == std::ssize(input)
          ? run(command, {in.get(), out.get(), STDERR_FILENO})
          : CommandEnd{ENOMEM};
  std::string output(4000, '\0');
  output.resize(
      static_cast<std::size_t>(std::max(::pread(out.get(), output.data(), output.size(), 0), 0L)));
  return {end, output.substr(0, output.find_last_not_of('\n') + 1)};
}

}  // namespace

bool is_idle(const ServerTest::CheckCommand& command) {
  // The input is a pipe, because reading consumes a pipe's bytes even if the command opens
  // /dev/stdin again.  So any bytes that are left afterwards were not read.
  auto in = real::make_pipe();
  if (!in) return false;
  const std::string line = line_of({.number = 1, .name = "trial"});
  if (real::write_all(in->write_end.get(), line) != 0) return false;
  in->write_end.close();
  const real::Descriptor nowhere = real::open_descriptor("/dev/null", O_WRONLY);
  const auto end =
      run({command.words, command.folder, std::min(command.limit, Duration::seconds(2))},
          {in->read_end.get(), nowhere.get(), nowhere.get()});
  char first = 0;
  const bool is_unread = ::read(in->read_end.get(), &first, 1) == 1 && first == line.front();
  return is_unread && end && end->error == 0 && end->status == 0;
}

testing::Check check_by_command(const ServerTest::CheckCommand& command) {
  const auto find = [=](const testing::History& history) -> std::optional<testing::Objection> {
    std::string lines;
    for (const Call& call : history)
      lines += line_of(call);
    const std::string& program = command.words.front();
    const auto [end, output] = ask(command, lines);
    if (!end) {
      return testing::Objection::undecided(
          fmt::format("{} has not ended within {}; make it faster, or raise `check_timeout`",
                      program,
                      protocol_text::write_duration(command.limit)));
    }
    if (end->error != 0)
      throw std::runtime_error(program + " cannot be run: " + std::strerror(end->error));
    if (end->status == 0) return std::nullopt;
    // A script that dies of an exception also exits with 1, but prints only to standard error.  So
    // the status 1 counts as an objection only if there is standard output.
    if (end->status != W_EXITCODE(1, 0) || output.empty())
      throw std::runtime_error(
          program +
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
