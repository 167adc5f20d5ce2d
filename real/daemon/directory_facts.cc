#include "real/daemon/directory_facts.h"

#include <atomic>
#include <filesystem>
#include <sstream>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/disk/machine_files.h"
#include "real/member/data_directory.h"
#include "real/wire/descriptor.h"
#include "real/wire/monotonic.h"
#include "real/wire/whole_file.h"

namespace holdfast::real {
namespace {

constexpr Duration kMeasurePeriod = Duration::seconds(1);
// A log with very many files is measured less often, so that this takes a hundredth of the time.
constexpr std::int64_t kPausePerMeasurement = 100;
constexpr std::uint64_t kNoteBytesMax = 100;
// A greater age, of over 30 years, comes from a clock that was not set.
constexpr std::uint64_t kBackupAgeMaxMs = 1'000'000'000'000;

// Counts like du.  Files that vanish meanwhile are left out.
std::uint64_t bytes_on_disk(const std::string& folder) {
  std::uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    struct stat found = {};
    if (::lstat(at->path().c_str(), &found) == 0)
      bytes += static_cast<std::uint64_t>(found.st_blocks) * 512;
  }
  return bytes;
}

}  // namespace

struct DirectoryFacts::Size {
  std::string folder;
  std::atomic<std::uint64_t> bytes = 0;
  // Only the thread that has set `is_busy` may use `due`.
  std::atomic<bool> is_busy = false;
  Instant due;
};

DirectoryFacts::DirectoryFacts(Loop& loop, const Config& config)
    : loop_(loop),
      note_file_(config.self->data_directory + "/" + kLastBackup),
      cluster_(config.cluster),
      noted_(loop.now()),
      size_(std::make_shared<Size>()),
      timer_(loop, [this] { measure(); }) {
  size_->folder = config.self->data_directory + "/log";
  read_note();
  timer_.set(loop_.now());
}

void DirectoryFacts::read_note() {
  std::istringstream note(read_whole_file(note_file_, kNoteBytesMax).value_or(""));
  std::uint64_t cluster = 0;
  Position end;
  std::uint64_t at_ms = 0;
  if (!(note >> cluster >> end.value >> at_ms) || cluster != cluster_ || end > Position::max())
    return;
  backup_ = protocol_client::LastBackup{.end = end};
  // Both times are from this machine's clock, so it does not matter if that is always wrong.
  if (const std::uint64_t now_ms = wall_clock_ms();
      at_ms <= now_ms && now_ms - at_ms < kBackupAgeMaxMs)
    backup_->age = Duration::milliseconds(static_cast<std::int64_t>(now_ms - at_ms));
}

void DirectoryFacts::note_backup(Position end) {
  backup_ = protocol_client::LastBackup{.end = end, .age = Duration()};
  noted_ = loop_.now();
  // All notes have one length, so that a single write replaces the old one, also on a full disk.
  const std::string note = fmt::format("{:20} {:20} {:20}\n", cluster_, end.value, wall_clock_ms());
  const Descriptor file = open_descriptor(note_file_, O_WRONLY | O_CREAT);
  if (file.is_open()) maybe(write_all(file.get(), note) == 0);
}

void DirectoryFacts::describe(MemberStatus& status) const {
  status.log_disk_bytes = size_->bytes;
  status.last_backup = backup_;
  if (backup_ && backup_->age) status.last_backup->age = *backup_->age + (loop_.now() - noted_);
}

void DirectoryFacts::measure() {
  timer_.set(loop_.now() + kMeasurePeriod);
  if (size_->is_busy.exchange(true)) return;
  using Shared = std::shared_ptr<Size>;
  const auto work = [](void* argument) {
    const std::unique_ptr<Shared> owned(static_cast<Shared*>(argument));
    Size& size = **owned;
    if (const Instant began = monotonic_now(); began >= size.due) {
      size.bytes = bytes_on_disk(size.folder);
      size.due = began + (monotonic_now() - began) * kPausePerMeasurement;
    }
    size.is_busy = false;
  };
  machine_files().schedule(work, std::make_unique<Shared>(size_).release());
}

}  // namespace holdfast::real
