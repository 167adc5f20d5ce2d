#include "real/cli/machine/process.h"

#include <cerrno>
#include <csignal>
#include <fstream>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/file.h>
#include <sys/wait.h>

#include "real/cli/machine/system_files.h"
#include "real/client/retry.h"
#include "real/program/child.h"
#include "real/wire/certificates.h"
#include "real/wire/descriptor.h"
#include "real/wire/monotonic.h"
#include "real/wire/system_text.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

constexpr Duration kProcessAnswerTime = Duration::seconds(5);
constexpr Duration kProcessPatience = Duration::seconds(30);
constexpr Duration kProcessPause = Duration::milliseconds(20);

// Returns the options of a client that accepts any member id at the machine's address.
std::optional<real::ClientOptions> options_for_own(const real::Config& config) {
  auto options = config.client_options();
  if (!options) return std::nullopt;
  options->members = {{NodeId{}, config.self->reached.client_address}};
  options->configured.clear();
  return std::move(*options);
}

// Prefers the holdfastd that was installed or built together with this program.
std::string daemon_program() {
  std::error_code error;
  const fs::path beside = fs::read_symlink("/proc/self/exe", error).replace_filename("holdfastd");
  return !error && path_exists(beside) ? beside.string() : "holdfastd";
}

std::string last_line_after(const fs::path& file, off_t offset) {
  std::ifstream lines(file);
  lines.seekg(offset);
  std::string last;
  for (std::string line; std::getline(lines, line);)
    last = line;
  return last;
}

}  // namespace

bool is_directory_in_use(const std::string& directory) {
  const real::Descriptor lock = real::open_descriptor(directory + "/lock", O_RDONLY | O_NONBLOCK);
  // A daemon that boots its member again has only this lock for a moment (real/daemon/daemon.cc).
  const auto has_daemon = [&] {
    struct flock other = {};
    other.l_type = F_WRLCK;
    return ::fcntl(lock.get(), F_OFD_GETLK, &other) == 0 && other.l_type != F_UNLCK;
  };
  if (!lock.is_open()) return false;
  if (has_daemon()) return true;
  if (::flock(lock.get(), LOCK_SH | LOCK_NB) != 0) return errno == EWOULDBLOCK;
  return has_daemon();
}

// The kernel names the holder of LevelDB's lock, which a member takes soon after its directory's.
int process_in(const std::string& directory) {
  const real::Descriptor file = real::open_descriptor(directory + "/log/LOCK", O_RDONLY);
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  return ::fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK ? lock.l_pid : 0;
}

std::optional<ProcessState> ask_process(const real::Config& config) {
  const auto options = options_for_own(config);
  if (!options) return std::nullopt;
  real::Client client(*options);
  const real::Address& at = config.self->reached.client_address;
  const auto status = client.status(at, kProcessAnswerTime);
  if (!status) return std::nullopt;
  ProcessState state{
      .stale_keys = {}, .release = status->version, .lacks_log = status->status == Status::kEmpty};
  const auto branch =
      client.inspect(at, real::ListenersRequest::Detail::kFiles, kProcessAnswerTime);
  if (!branch || !branch->files) return state;
  state.stale_keys = branch->files->pending;
  if (!config.tls) return state;
  if (const auto wanted = real::Certificates::read({config.tls->pems})) {
    if (branch->files->certificate != (*wanted)->hash_of_own())
      state.stale_keys.emplace_back("tls.certificate");
    if (branch->files->authorities != (*wanted)->hash_of_authorities())
      state.stale_keys.emplace_back("tls.authority");
  }
  return state;
}

MemberProcess::MemberProcess(const InstallRequest& request, std::string directory)
    : request_(request),
      directory_(std::move(directory)),
      unit_("holdfastd@" + request.target.stem().string()) {}

fs::path MemberProcess::log_file() const {
  return fs::path(request_.target).replace_extension(".log");
}

SetupResult<void> MemberProcess::systemctl(std::vector<std::string> words) const {
  if (request_.supervisor != Supervisor::kSystemd) return {};
  words.insert(words.begin(), "systemctl");
  const auto ran = run_child(
      {.words = words, .output = ChildOptions::kCollect, .errors = ChildOptions::kWithOutput});
  if (!ran) {
    return bad_usage("systemctl cannot be run: " + real::system_text(ran.error()) +
                     "; on a machine without systemd, use `holdfast install --no-systemd`");
  }
  if (ran->exit_code == 0) return {};
  return tl::unexpected(
      SetupError{fmt::format("`{}` has failed: {}; see `journalctl -u {}`, and repeat the command",
                             fmt::join(words, " "),
                             ran->output.substr(0, ran->output.find('\n')),
                             unit_),
                 real::ExitCode::kRefused});
}

bool MemberProcess::is_enabled() const {
  return systemctl({"is-enabled", unit_}).has_value();
}

SetupResult<void> MemberProcess::enable() const {
  return systemctl({"daemon-reload"}).and_then([this] { return systemctl({"enable", unit_}); });
}

bool MemberProcess::send(int signal) const {
  const int process = process_in(directory_);
  return process > 0 && ::kill(process, signal) == 0;
}

SetupResult<void> MemberProcess::reload() const {
  if (request_.supervisor != Supervisor::kUser) return systemctl({"reload", unit_});
  // While the member boots, the kernel names no process.
  const Instant end = real::monotonic_now() + kProcessPatience;
  while (process_in(directory_) == 0 && is_directory_in_use(directory_) &&
         real::monotonic_now() < end)
    real::sleep_until(real::monotonic_now() + kProcessPause);
  if (send(SIGHUP)) return {};
  return tl::unexpected(
      SetupError{directory_ + ": its process cannot be signalled; stop it, and repeat the command",
                 real::ExitCode::kInUse});
}

SetupResult<void> MemberProcess::stop() const {
  if (auto stopped = systemctl({"disable", "--now", unit_}); !stopped) return stopped;
  const Instant end = real::monotonic_now() + kProcessPatience;
  for (bool is_sent = false; is_directory_in_use(directory_);) {
    if (request_.supervisor != Supervisor::kUser || real::monotonic_now() > end) {
      return tl::unexpected(
          SetupError{directory_ + ": is still in use; stop its process, and repeat the command",
                     real::ExitCode::kInUse});
    }
    is_sent = is_sent || send(SIGTERM);
    real::sleep_until(real::monotonic_now() + kProcessPause);
  }
  return {};
}

SetupResult<void> MemberProcess::restart(const real::Config& config) const {
  if (request_.supervisor != Supervisor::kUser) return systemctl({"restart", unit_});
  return stop().and_then([&] { return start_detached(config); });
}

// Waits until the process answers or ends.  One that does neither may be reading a long log.
SetupResult<void> MemberProcess::start_detached(const real::Config& config) const {
  const std::string program = request_.program.empty() ? daemon_program() : request_.program;
  const real::Descriptor log = real::open_descriptor(log_file(), O_WRONLY | O_CREAT | O_APPEND);
  if (!log.is_open())
    return bad_usage(log_file().string() + ": cannot be written: " + real::system_text(errno));
  const off_t before = ::lseek(log.get(), 0, SEEK_END);
  const auto child = start_child({.words = {program, "--config", request_.target.string()},
                                  .output = log.get(),
                                  .errors = ChildOptions::kWithOutput,
                                  .resets_signals = true,
                                  .has_own_session = true});
  if (!child)
    return bad_usage(program + ": cannot be started: " + real::system_text(child.error()));
  const auto options = options_for_own(config);
  const Instant end = real::monotonic_now() + kProcessPatience;
  while (options && real::monotonic_now() < end) {
    real::sleep_until(real::monotonic_now() + kProcessPause);
    if (::waitpid(*child, nullptr, WNOHANG) == *child) {
      return tl::unexpected(SetupError{fmt::format("{} has ended at once: {}; see {}",
                                                   program,
                                                   last_line_after(log_file(), before),
                                                   log_file().string()),
                                       real::ExitCode::kRefused});
    }
    real::Client client(*options);
    if (client.status(config.self->reached.client_address, Duration::seconds(1))) break;
  }
  return {};
}

}  // namespace holdfast::tools
