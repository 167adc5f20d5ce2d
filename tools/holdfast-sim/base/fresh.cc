#include "tools/holdfast-sim/base/fresh.h"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string_view>

#include <unistd.h>

#include "real/program/child.h"
#include "real/program/files.h"
#include "real/wire/descriptor.h"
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
    real::Descriptor(::mkstemp(path_.data())).close();
  }

  ~TemporaryFile() { ::unlink(path_.c_str()); }

  TemporaryFile(const TemporaryFile&) = delete;
  TemporaryFile& operator=(const TemporaryFile&) = delete;

  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

// Runs this program in a new process, and returns its output.  The exit code is ignored, because
// the replay of a failing run exits with an error too.
tl::expected<std::string, std::string> output_of(const std::vector<std::string>& arguments) {
  // The child has its own session, so that Ctrl-C reaches only the waiting parent.
  const auto result = run_child({.words = arguments,
                                 .program = "/proc/self/exe",
                                 .environment = {std::string(kFreshVariable) + "=1"},
                                 .input = STDIN_FILENO,
                                 .output = ChildOptions::kCollect,
                                 .errors = ChildOptions::kWithOutput,
                                 .has_own_session = true,
                                 .dies_with_parent = true});
  if (!result)
    return FreshError(std::string("cannot start a new process: ") + std::strerror(result.error()));
  if (result->signal != 0)
    return FreshError("the new process was killed by signal " + std::to_string(result->signal));
  return result->output;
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
