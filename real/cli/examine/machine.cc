#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/timex.h>
#include <unistd.h>

#include "protocol/text/units.h"

#include "real/cli/examine/findings.h"
#include "real/config/descriptors.h"
#include "real/daemon/preflight.h"
#include "real/member/member.h"
#include "real/member/noted_damage.h"
#include "real/wire/descriptor.h"
#include "real/wire/monotonic.h"
#include "real/wire/system_text.h"
#include "real/wire/tls_care.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;
using enum Finding::Level;

constexpr std::size_t kSyncsMax = 40;
constexpr Duration kSyncTimeMax = Duration::seconds(2);
// A slower sync gets a warning, because each append waits for a sync.
constexpr Duration kSlowSync = Duration::milliseconds(20);

std::string duration_text(Duration time) {
  return fmt::format("{:.1f} ms", static_cast<double>(time.ns()) / 1e6);
}

Finding examine_clock() {
  timex state{};
  const int kind = ::adjtimex(&state);
  if (kind < 0) return {kFine, "clock", "cannot be examined here: " + real::system_text(errno)};
  if (kind != TIME_ERROR) return {kFine, "clock", "is synchronised"};
  return {kWarning,
          "clock",
          "is not synchronised; the log does not depend on it, but certificates and log lines do",
          "Run a time service, such as systemd-timesyncd or chrony."};
}

void examine_certificates(const real::Config& config, Findings& findings) {
  const auto add = [&findings](Finding::Level level, std::string text, const char* step) {
    findings.push_back({level, "certificate", std::move(text), step});
  };
  const auto read = real::Certificates::read(real::certificate_source(config));
  const auto tls = read.and_then([&](const real::CertificatesPtr& certificates) {
    return real::Tls::make(certificates, real::Tls::Others::kMembers, config.tls->mode);
  });
  if (!tls) return add(kProblem, tls.error(), "Correct the [tls] table, or the file.");
  const real::Certificates& certificates = **read;
  const std::int64_t now = std::time(nullptr);
  const char* const reload = "SIGHUP makes a member read the new file.";
  if (auto why = certificates.why_dates_invalid(now); !why.empty())
    return add(kProblem, std::move(why), reload);
  const std::vector<std::string> warnings = certificates.warnings(now);
  for (const std::string& warning : warnings)
    add(kWarning, warning, reload);
  if (!warnings.empty()) return;
  const real::Certificates::Expiry expiry = certificates.expiry(now);
  add(kFine, "is valid until " + real::date_text(expiry.at) + " (" + expiry.file + ")", "");
}

void examine_modes(const real::Config& config, Findings& findings) {
  const auto others_may = [](const std::string& path, mode_t what) {
    struct stat found {};

    return ::stat(path.c_str(), &found) == 0 && (found.st_mode & what) != 0;
  };
  if (config.tls && others_may(config.tls->pems.key.file(), S_IROTH)) {
    findings.push_back({kWarning,
                        "permissions",
                        "every user can read the key " + config.tls->pems.key.name(),
                        "Remove that permission: chmod o-rwx."});
  }
  for (const std::string& path : {config.file, config.self ? config.self->data_directory : ""}) {
    if (!others_may(path, S_IWOTH)) continue;
    findings.push_back({kProblem,
                        "permissions",
                        "every user can change " + path,
                        "Remove that permission: chmod o-w."});
  }
}

Finding examine_start(const real::Config& config) {
  if (real::is_of_another_user(config.self->data_directory)) {
    return {kWarning,
            "start",
            "was not examined, since the directory belongs to another user",
            "Run this command as the member's user as well."};
  }
  const auto said = real::check_before_start(config);
  if (!said) return {kProblem, "start", said.error().text, "The member cannot start until then."};
  if (real::damage_noted_in(config.self->data_directory)) {
    return {kProblem,
            "start",
            said->text,
            config.repairs_damage ? "Start the member, and check its disk."
                                  : "Start the member once with --repair, and check its disk."};
  }
  constexpr std::uint64_t kDayMs = 86'400'000;
  if (const auto finding =
          real::last_finding_in(config.self->data_directory, real::wall_clock_ms() - kDayMs)) {
    return {kWarning,
            "start",
            said->text + "; the member has had damage within the last day: " + *finding,
            "Check the disk. `holdfast status` says whether the repair has ended."};
  }
  if (!said->has_warning) return {kFine, "start", said->text};
  return {kWarning, "start", said->text, "Give the machine that address, or correct the file."};
}

// Returns the sorted durations of several syncs in `folder`, or an errno value.
tl::expected<std::vector<Duration>, int> time_syncs(const std::string& folder) {
  const real::Descriptor file = real::open_descriptor(folder, O_TMPFILE | O_WRONLY);
  if (!file.is_open()) return tl::unexpected(errno);
  const std::string block(4096, 'x');
  const Instant end = real::monotonic_now() + kSyncTimeMax;
  std::vector<Duration> times;
  int problem = 0;
  while (problem == 0 && times.size() < kSyncsMax &&
         (times.empty() || real::monotonic_now() < end)) {
    const Instant began = real::monotonic_now();
    // The block is overwritten in place, as the store does with its write-ahead log.
    if (::pwrite(file.get(), block.data(), block.size(), 0) < 0 || ::fdatasync(file.get()) != 0)
      problem = errno;
    times.push_back(real::monotonic_now() - began);
  }
  if (problem != 0) return tl::unexpected(problem);
  std::ranges::sort(times);
  return times;
}

Finding examine_speed(const real::Config& config,
                      const std::string& folder,
                      const struct statfs& disk) {
  if (disk.f_type == TMPFS_MAGIC || disk.f_type == RAMFS_MAGIC) {
    return {config.may_be_in_memory ? kWarning : kProblem,
            "disk",
            folder + " is in memory, so a loss of power loses acknowledged entries",
            "Put member.data_directory on a disk."};
  }
  const auto times = time_syncs(folder);
  if (!times && times.error() == EOPNOTSUPP)
    return {kFine, "disk", "is not timed, because the file system has no files without a name"};
  if (!times) {
    return {kWarning,
            "disk",
            "cannot be timed in " + folder + ": " + real::system_text(times.error()),
            "Run this command as the member's user, and check that the disk has space."};
  }
  const Duration usual = (*times)[times->size() / 2];
  const std::string text = fmt::format("a sync takes {}, the slowest of {} took {}",
                                       duration_text(usual),
                                       times->size(),
                                       duration_text(times->back()));
  if (usual < kSlowSync && times->back() < config.node.election_timeout / 4)
    return {kFine, "disk", text};
  return {kWarning,
          "disk",
          text,
          "Every append waits for a sync. Use an SSD that nothing else keeps busy."};
}

std::uint64_t bytes_below(const std::string& folder) {
  std::uint64_t bytes = 0;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    // Errors are ignored, because a running member removes files at any time.
    std::error_code gone;
    const std::uintmax_t size = at->file_size(gone);
    bytes += gone ? 0 : size;
  }
  return bytes;
}

Finding examine_room(const real::Config& config, const struct statfs& disk) {
  if (disk.f_blocks == 0) return {kFine, "room", "the file system does not say how much is free"};
  const std::uint64_t free = disk.f_bavail * static_cast<std::uint64_t>(disk.f_bsize);
  const std::uint64_t used = bytes_below(config.self->data_directory + "/log");
  const std::uint64_t needed = config.disk_reserve_bytes + 10 * config.write_buffer_bytes;
  const std::string text = fmt::format(
      "{} are free, and the log takes {}", real::size_text(free), real::size_text(used));
  const char* const step =
      "Add space or, unless a service owns the log, run `holdfast truncate --to POSITION`.";
  // A file system without a fixed number of inodes reports 0 for both the total and the free ones,
  // so it is not checked.
  if (constexpr std::uint64_t kInodesMin = 100; disk.f_files != 0 && disk.f_ffree < kInodesMin) {
    return {kProblem,
            "room",
            fmt::format("{}; but only {} inodes are free", text, disk.f_ffree),
            "Delete files that others have left on this file system."};
  }
  if (free < config.disk_reserve_bytes)
    return {kProblem, "room", text + "; that is below store.reserve", step};
  if (free < needed + used / 4)
    return {kWarning, "room", text + "; it cannot grow much more", step};
  return {kFine, "room", text};
}

Finding examine_limits() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  const std::string text =
      fmt::format("a member started from here may open {} files", limit.rlim_max);
  if (limit.rlim_max >= real::kDescriptorsWanted) return {kFine, "limits", text};
  return {kWarning,
          "limits",
          text + ", which leaves room for few clients",
          fmt::format("Raise `ulimit -Hn` to {} or more; the package's unit does.",
                      real::kDescriptorsWanted)};
}

}  // namespace

Findings examine_machine(const real::Config& config) {
  Findings findings{examine_clock()};
  if (config.tls) examine_certificates(config, findings);
  for (const real::ConfigError& warning : config.warnings)
    findings.push_back({kWarning, "file", warning.to_text(), "Correct the file."});
  examine_modes(config, findings);
  if (!config.self) return findings;
  findings.push_back(examine_start(config));
  if (const std::string why = real::why_log_is_apart(config); !why.empty())
    findings.push_back({kWarning, "start", why, "Link or mount the whole data directory instead."});
  const fs::path directory = config.self->data_directory;
  std::error_code ignored;
  const std::string folder =
      fs::is_directory(directory, ignored) ? directory : directory.parent_path();

  struct statfs disk {};

  // A missing folder is skipped here, because examine_start() reports it.
  if (::statfs(folder.c_str(), &disk) == 0) {
    findings.push_back(examine_speed(config, folder, disk));
    findings.push_back(examine_room(config, disk));
  }
  findings.push_back(examine_limits());
  return findings;
}

}  // namespace holdfast::tools
