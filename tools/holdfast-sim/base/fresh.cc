#include "tools/holdfast-sim/base/fresh.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string_view>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "real/program/files.h"
#include "sim/plan/text.h"

#include "tools/holdfast-sim/base/input.h"

namespace holdfast::tools {
namespace {

using FreshError = tl::unexpected<std::string>;

constexpr const char* kFreshVariable = "HOLDFAST_FRESH_PROCESS";

// The destructor deletes the file.
class TemporaryFile {
 public:
  TemporaryFile()
      : path_((std::filesystem::temp_directory_path() / "holdfast-events-XXXXXX").string()) {
    const int file = ::mkstemp(path_.data());
    if (file >= 0) ::close(file);
  }

  ~TemporaryFile() { ::unlink(path_.c_str()); }

  TemporaryFile(const TemporaryFile&) = delete;
  TemporaryFile& operator=(const TemporaryFile&) = delete;

  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

std::string read_all(int file) {
  std::string text;
  char bytes[4096];
  while (true) {
    const ssize_t got = ::read(file, bytes, sizeof bytes);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return text;
    text.append(bytes, static_cast<std::size_t>(got));
  }
}

// Starts this program in a new process, whose standard output and error go to `output`.
std::optional<pid_t> spawn(const std::vector<std::string>& arguments, int output) {
  std::vector<char*> argv;
  for (const std::string& argument : arguments)
    argv.push_back(const_cast<char*>(argument.c_str()));
  argv.push_back(nullptr);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid != 0) return pid > 0 ? std::optional(pid) : std::nullopt;
  // The child gets its own process group, so that Ctrl-C reaches only the waiting parent, and it
  // ends with that parent.
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  ::setenv(kFreshVariable, "1", 1);
  if (::getppid() == parent) ::execv("/proc/self/exe", argv.data());
  ::_exit(1);
}

// Runs this program in a new process, and returns its output.  The exit code is ignored, because
// the replay of a failing run exits with an error too.
tl::expected<std::string, std::string> output_of(const std::vector<std::string>& arguments) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return FreshError("cannot make a pipe");
  const std::optional<pid_t> pid = spawn(arguments, ends[1]);
  ::close(ends[1]);
  const std::string text = pid ? read_all(ends[0]) : "";
  ::close(ends[0]);
  if (!pid) return FreshError(std::string("cannot start a new process: ") + std::strerror(errno));
  int status = 0;
  while (::waitpid(*pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFSIGNALED(status)) {
    return FreshError("the new process was killed by signal " + std::to_string(WTERMSIG(status)));
  }
  return text;
}

std::vector<std::string> replay_arguments(const FreshRun& run) {
  std::vector<std::string> arguments{::program_invocation_name, "replay", run.what, "--quiet"};
  arguments.insert(arguments.end(), run.arguments.begin(), run.arguments.end());
  return arguments;
}

}  // namespace

bool is_fresh_process() {
  return std::getenv(kFreshVariable) != nullptr;
}

tl::expected<FreshResult, std::string> run_afresh(const FreshRun& run) {
  const auto output = output_of(replay_arguments(run));
  if (!output) return FreshError(output.error());
  constexpr std::string_view kWord = "fingerprint ";
  const std::size_t at = output->rfind(kWord);
  if (at == std::string::npos) {
    return FreshError("the new process found no fingerprint, but printed: " + *output);
  }
  const auto value = sim::parse_unsigned("0x" + output->substr(at + kWord.size(), 16));
  if (!value) return FreshError("the new process printed no fingerprint: " + *output);
  return FreshResult{*value, *output};
}

tl::expected<sim::EventLog, std::string> events_afresh(const FreshRun& run) {
  const TemporaryFile file;
  std::vector<std::string> arguments = replay_arguments(run);
  arguments.insert(arguments.end(), {"--save-events", file.path()});
  const auto output = output_of(arguments);
  if (!output) return FreshError(output.error());
  const auto bytes = read_file(file.path(), kEventsBytesMax);
  if (!bytes) return FreshError(bytes.error());
  return sim::EventLog::load(*bytes);
}

}  // namespace holdfast::tools
