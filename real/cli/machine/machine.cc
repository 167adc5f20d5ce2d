#include "real/cli/machine/machine.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <thread>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "real/backup/replacement.h"
#include "real/cli/machine/install_command.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
#include "real/program/build_stamp.h"
#include "real/program/child.h"
#include "real/wire/descriptor.h"
#include "real/wire/system_text.h"

namespace holdfast::tools {
namespace {

// The remote shell joins these words, so each must be free of special characters.
SetupResult<std::vector<std::string>> install_words(const InstallRequest& request) {
  const char* const step = kInstallSteps.at(static_cast<std::size_t>(request.step));
  const std::string name = request.target.stem();
  std::vector<std::string> words{"holdfast", "install", "--step", step, "--json", "--name", name};
  if (request.founds) words.emplace_back("--found");
  if (!request.program.empty()) words.insert(words.end(), {"--program", request.program});
  if (request.ids.new_cluster != 0) {
    words.push_back(fmt::format("--old-cluster={}", request.ids.old_cluster));
    words.push_back(fmt::format("--new-cluster={}", request.ids.new_cluster));
  }
  words.emplace_back("-");
  for (const std::string& word : {name, request.program}) {
    if (!word.empty() && !consists_of(word, "/._+-"))
      return bad_usage(word + ": use a name without spaces or special characters");
  }
  return words;
}

std::vector<std::string> ssh_words(const std::string& host) {
  std::vector<std::string> words{
      "ssh", "-T", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=10"};
  if (::isatty(STDIN_FILENO) == 0) words.insert(words.end(), {"-o", "BatchMode=yes"});
  words.insert(words.end(), {"--", host});
  return words;
}

// A failure only ends the stream early, which the machine notices.
void feed_stream(real::Descriptor out, const std::string& head, int backup) {
  std::array<char, 64 << 10> block{};
  for (std::string_view bytes = head; real::write_all(out.get(), bytes) == 0;) {
    const ssize_t got = TEMP_FAILURE_RETRY(::read(backup, block.data(), block.size()));
    if (got <= 0) return;
    bytes = {block.data(), static_cast<std::size_t>(got)};
  }
}

// The command's standard input is `file`, a zero byte, and the contents of the file `backup`.
SetupResult<ChildResult> run_with_stream(std::vector<std::string> words,
                                         const std::string& file,
                                         const std::string& backup) {
  const real::Descriptor source =
      real::open_descriptor(backup.empty() ? "/dev/null" : backup, O_RDONLY);
  if (!source.is_open()) return bad_usage(backup + ": cannot be read: " + real::system_text(errno));
  auto stream = real::make_pipe();
  if (!stream) return bad_usage("no pipe can be made: " + real::system_text(stream.error()));
  std::thread feeder(feed_stream, std::move(stream->write_end), file + '\0', source.get());
  auto ran = run_child({.words = std::move(words),
                        .input = stream->read_end.get(),
                        .output = ChildOptions::kCollect,
                        .errors = ChildOptions::kCollect,
                        .dies_with_parent = true});
  stream->read_end.close();
  feeder.join();
  if (ran) return std::move(*ran);
  return bad_usage("ssh cannot be run: " + real::system_text(ran.error()) +
                   "; install it, or run `holdfast install FILE` on each machine");
}

// Returns what the command has printed on stderr, as one line in parentheses.
std::string quoted_errors(const ChildResult& ran) {
  std::string text = ran.errors.substr(0, ran.errors.find_last_not_of("\r\n") + 1);
  std::erase(text, '\r');
  std::ranges::replace(text, '\n', ' ');
  return " (" + (text.empty() ? fmt::format("exit code {}", ran.exit_code) : text) + ")";
}

}  // namespace

Machine::Machine(real::Config config, std::string program)
    : config_(std::move(config)),
      program_(std::move(program)) {}

bool Machine::is_local() const {
  return is_this_machine(host());
}

Machine::Outcome Machine::look() {
  return ask({.step = InstallStep::kLook});
}

Machine::Outcome Machine::look(RestoreIds ids) {
  return ask({.step = InstallStep::kLook, .ids = ids});
}

Machine::Outcome Machine::install() {
  return ask({.step = InstallStep::kInstall});
}

Machine::Outcome Machine::found() {
  return ask({.step = InstallStep::kInstall, .founds = true});
}

Machine::Outcome Machine::stop() {
  return ask({.step = InstallStep::kStop});
}

Machine::Outcome Machine::stage(RestoreIds ids, const std::string& backup) {
  return ask({.step = InstallStep::kStage, .ids = ids, .backup = backup});
}

Machine::Outcome Machine::swap(RestoreIds ids) {
  return ask({.step = InstallStep::kSwap, .ids = ids});
}

Machine::Outcome Machine::discard(RestoreIds ids) {
  return ask({.step = InstallStep::kDiscard, .ids = ids});
}

Machine::Outcome Machine::put_back(RestoreIds ids) {
  return ask({.step = InstallStep::kPutBack, .ids = ids});
}

Machine::Outcome Machine::commit(RestoreIds ids) {
  return ask({.step = InstallStep::kCommit, .ids = ids});
}

// Another machine also keeps a copy of the backup while it stages it.
std::uint64_t Machine::room_to_stage(std::uint64_t bytes, std::uint64_t entries) const {
  return real::room_to_restore(bytes, entries, config_) + (is_local() ? 0 : bytes);
}

Machine::Outcome Machine::ask(InstallRequest request) {
  std::error_code ignored;
  request.target = std::filesystem::absolute(config_.file, ignored);
  request.program = program_;
  if (!is_local()) return ask_by_ssh(request);
  request.supervisor = Supervisor::kUser;
  return carry_out(config_, request);
}

// The first try is without sudo.  That serves root, and tells a missing or older holdfast from a
// sudo that refuses, by the exit codes alone.
Machine::Outcome Machine::ask_by_ssh(const InstallRequest& request) {
  constexpr int kSshFailed = 255;
  constexpr int kNotFound = 127;
  const auto file = with_pem_inside(config_, config_.file);
  if (!file) return tl::unexpected(file.error());
  const auto command = install_words(request);
  if (!command) return tl::unexpected(command.error());
  std::vector<std::string> words = ssh_words(host());
  if (needs_sudo_) words.insert(words.end(), {"sudo", "-n"});
  words.insert(words.end(), command->begin(), command->end());
  const auto ran = run_with_stream(std::move(words), file->text, request.backup);
  if (!ran) return tl::unexpected(ran.error());
  const int code = ran->exit_code;
  if (code == kExitNeedsRoot && !std::exchange(needs_sudo_, true)) return ask_by_ssh(request);
  if (auto report = report_in(ran->output)) return std::move(*report);
  const std::string said = quoted_errors(*ran);
  if (needs_sudo_ && (code == 1 || code == kNotFound || code == kExitNeedsRoot)) {
    return bad_usage("sudo does not run holdfast there" + said +
                     "; allow `sudo holdfast install` without a password, or log in as root");
  }
  if (code == kNotFound || code == static_cast<int>(real::ExitCode::kUsage)) {
    return bad_usage(fmt::format("{}; install the package of release {} there",
                                 code == kNotFound ? "holdfast is not installed"
                                                   : "its holdfast is too old for this command",
                                 version()));
  }
  return tl::unexpected(SetupError{
      code == kSshFailed
          ? fmt::format("ssh has failed{}; see that `ssh {} true` works", said, host())
          : "`holdfast install` has ended without an answer" + said + "; repeat the command",
      real::ExitCode::kNoAnswer});
}

}  // namespace holdfast::tools
