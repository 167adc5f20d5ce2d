#include "real/backup/replacement.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <tuple>
#include <vector>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "protocol/text/units.h"

#include "real/client/retry.h"
#include "real/disk/ballast.h"
#include "real/disk/machine_files.h"
#include "real/member/data_directory.h"
#include "real/wire/descriptor.h"
#include "real/wire/monotonic.h"
#include "real/wire/system_text.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;

// A replacement has four steps.  The backup is restored into the subfolder kRestoring.  The earlier
// contents of the data directory move into old.N.  kRestoring is renamed to kRestored.  Its files
// then move up into the data directory.  The file `identity` moves after the data, so after an
// interruption it still says to which cluster the directory belongs.
constexpr const char* kRestoring = "restoring";
constexpr const char* kRestored = "restored";
// An empty folder of this name inside kRestoring marks that the whole backup has been written.
constexpr const char* kStaged = "staged";

StoreResult<void> outcome_of(int code, const fs::path& path, const char* what) {
  if (code == 0) return {};
  if (code == EXDEV || code == EBUSY) {
    return tl::unexpected(StoreError{
        StoreError::Kind::kForeign,
        path.string() + ": cannot be " + what +
            ", because it is a mount point, or in a lower layer of an overlay; copy the data "
            "directory to an ordinary file system, and repeat the command"});
  }
  const bool is_full = code == ENOSPC || code == EDQUOT;
  return tl::unexpected(StoreError{is_full ? StoreError::Kind::kFull : StoreError::Kind::kIo,
                                   path.string() + ": cannot be " + what + ": " +
                                       system_text(code) + "; correct that, and repeat the command",
                                   code});
}

bool is_there(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(fs::symlink_status(path, ignored));
}

StoreResult<void> sync_folder(const fs::path& folder) {
  return outcome_of(machine_files().sync_directory(folder), folder, "synced");
}

StoreResult<void> make_folder(const fs::path& folder) {
  const int code = machine_files().make_directory(folder);
  if (code == 0) return sync_folder(folder.parent_path());
  return outcome_of(code == EEXIST ? 0 : code, folder, "created");
}

StoreResult<void> make_data_directory(const Config& config) {
  return check_on_disk(config).and_then([&] { return make_folder(config.self->data_directory); });
}

StoreResult<void> remove_folder(const fs::path& folder) {
  std::error_code error;
  fs::remove_all(folder, error);
  return outcome_of(error.value(), folder, "removed");
}

bool belongs_to(const Config& config, const fs::path& folder) {
  const auto owner = owner_in(folder / "identity");
  return owner && owner->cluster == config.cluster && !is_there(folder / "filling");
}

// Returns the names to move out of `folder`.
StoreResult<std::vector<std::string>> contents_of(const fs::path& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (name != "lock" && name != "lost+found" && name != kRestoring && name != kStaged &&
        !name.starts_with("old."))
      names.push_back(name);
  }
  // The file `filling` marks an unfinished directory, whose `identity` must not be trusted, so it
  // moves even after `identity`.  The folder `log` moves first, so that nothing has moved yet if
  // the file system turns out to be unable to rename a folder.
  std::ranges::sort(names, {}, [](const std::string& name) {
    return std::tuple(name == "filling", name == "identity", name != "log", name);
  });
  return outcome_of(error.value(), folder, "read").map([&] { return names; });
}

StoreResult<void> move_all(const std::vector<std::string>& names,
                           const fs::path& from,
                           const fs::path& to) {
  for (const std::string& name : names) {
    const auto moved =
        outcome_of(machine_files().rename(from / name, to / name), from / name, "moved")
            .and_then([&] { return sync_folder(to); })
            .and_then([&] { return sync_folder(from); });
    if (!moved) return moved;
  }
  return {};
}

// Returns the highest N of the folders old.N, or 0.  The operator may have deleted lower ones.
std::uint64_t last_old_number(const fs::path& directory) {
  std::uint64_t last = 0;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    std::uint32_t number = 0;
    if (name.starts_with("old."))
      std::from_chars(name.data() + 4, name.data() + name.size(), number);
    if (name == "old." + std::to_string(number)) last = std::max<std::uint64_t>(last, number);
  }
  return last;
}

// Moves the contents of `directory` into a folder old.N, and returns that folder, or "" if there
// was nothing to move.  If the last old.N has neither `identity` nor any of the names to move, an
// interrupted attempt has left it, and it is used again.
StoreResult<std::string> set_aside(const fs::path& directory) {
  const auto names = contents_of(directory);
  if (!names) return tl::unexpected(names.error());
  if (names->empty()) return "";
  const std::uint64_t last = last_old_number(directory);
  fs::path old = directory / ("old." + std::to_string(last));
  const auto has = [&](const std::string& name) { return is_there(old / name); };
  if (last == 0 || has("identity") || std::ranges::any_of(*names, has))
    old = directory / ("old." + std::to_string(last + 1));
  return make_folder(old).and_then([&] { return move_all(*names, directory, old); }).map([&] {
    return old.string();
  });
}

StoreResult<void> move_up(const fs::path& directory) {
  const fs::path restored = directory / kRestored;
  return contents_of(restored)
      .and_then([&](const auto& names) { return move_all(names, restored, directory); })
      .and_then([&] { return remove_folder(restored); });
}

bool is_staged(const Config& config) {
  const fs::path folder = fs::path(config.self->data_directory) / kRestoring;
  return belongs_to(config, folder) && is_there(folder / kStaged);
}

// Requires: the folder kRestoring does not exist.
StoreResult<void> write_backup(const std::string& file,
                               const Config& config,
                               const BackupProgress& at) {
  const fs::path directory = config.self->data_directory;
  Config staged = config;
  staged.self->data_directory = directory / kRestoring;
  auto written = restore(file, staged, at, DataDirectory::Cleanup::kByCaller);
  if (written) return written;
  maybe(remove_folder(directory / kRestoring).has_value());
  std::string& text = written.error().text;
  text += "; the earlier contents of " + directory.string() + " are unchanged";
  if (written.error().kind == StoreError::Kind::kFull)
    text += ": free space, or delete what you no longer need there, and repeat the command";
  return written;
}

// Fails unless the disk has room for the restored backup, and also for the free space that a member
// needs to work.  Both the old member, which may still run, and the restored one need that space.
StoreResult<void> check_room(const std::string& file, const Config& config) {
  constexpr std::uint64_t kBytesPerPosition = 80;
  const auto survey = survey_backup(file);
  if (!survey) return tl::unexpected(StoreError{StoreError::Kind::kCorrupt, survey.error()});
  std::error_code error;
  const std::uint64_t needed = fs::file_size(file, error) + survey->entries * kBytesPerPosition +
                               config.disk_reserve_bytes + Ballast::kBytesMax;
  const fs::space_info room = fs::space(config.self->data_directory, error);
  // A ramfs reports no capacity.
  if (error || room.capacity == 0 || room.available >= needed) return {};
  return tl::unexpected(StoreError{
      StoreError::Kind::kFull,
      config.self->data_directory + ": the restore needs " + size_text(needed) + ", but only " +
          size_text(room.available) + " are free; free space there, and repeat the command"});
}

StoreResult<void> stage_locked(const std::string& file,
                               const Config& config,
                               const BackupProgress& at) {
  const fs::path directory = config.self->data_directory;
  if (belongs_to(config, directory) || belongs_to(config, directory / kRestored) ||
      is_staged(config))
    return {};
  return remove_folder(directory / kRestoring)
      .and_then([&] { return check_room(file, config); })
      .and_then([&] { return write_backup(file, config, at); })
      .and_then([&] { return make_folder(directory / kRestoring / kStaged); });
}

StoreResult<Replacement> replace_locked(const std::string& file,
                                        const Config& config,
                                        const BackupProgress& at) {
  const fs::path directory = config.self->data_directory;
  if (belongs_to(config, directory))
    return remove_folder(directory / kRestored).map([] { return Replacement{.was_done = true}; });
  if (belongs_to(config, directory / kRestored))
    return move_up(directory).map([] { return Replacement(); });
  const bool is_member = config.listed_ids().founders().contains(config.self->id);
  if (!is_staged(config)) {
    if (is_member && file.empty())
      return tl::unexpected(
          StoreError{StoreError::Kind::kForeign,
                     directory.string() + ": the backup is not there yet; name it with --input"});
    const auto written = remove_folder(directory / kRestoring).and_then([&] {
      return is_member ? write_backup(file, config, at) : StoreResult<void>();
    });
    if (!written) return tl::unexpected(written.error());
  }
  const auto old = set_aside(directory);
  if (!old) return tl::unexpected(old.error());
  if (!is_member) return Replacement{.old_folder = *old};
  return outcome_of(machine_files().rename(directory / kRestoring, directory / kRestored),
                    directory / kRestoring,
                    "renamed")
      .and_then([&] { return sync_folder(directory); })
      .and_then([&] { return move_up(directory); })
      .map([&] { return Replacement{.old_folder = *old}; });
}

}  // namespace

// The old member may still be running and holding the file `lock`.  So concurrent calls of this
// function exclude each other by locking the directory itself.
StoreResult<void> stage_directory(const std::string& file,
                                  const Config& config,
                                  const BackupProgress& at) {
  const fs::path directory = config.self->data_directory;
  if (auto made = make_data_directory(config); !made) return made;
  const Descriptor held = open_descriptor(directory, O_RDONLY | O_DIRECTORY);
  if (!held.is_open()) return outcome_of(errno, directory, "opened");
  maybe(::flock(held.get(), LOCK_EX) == 0);
  return stage_locked(file, config, at);
}

StoreResult<Replacement> replace_directory(const std::string& file,
                                           const Config& config,
                                           Duration patience,
                                           const BackupProgress& at) {
  const fs::path directory = config.self->data_directory;
  if (const auto made = make_data_directory(config); !made) return tl::unexpected(made.error());
  const fs::path lock = directory / "lock";
  const Descriptor held = open_descriptor(lock, O_RDWR | O_CREAT);
  if (!held.is_open()) return tl::unexpected(outcome_of(errno, lock, "opened").error());
  const Instant end = monotonic_now() + patience;
  while (::flock(held.get(), LOCK_EX | LOCK_NB) != 0) {
    const bool is_done = belongs_to(config, directory);
    if (is_done || monotonic_now() > end) {
      if (is_done) return Replacement{.was_done = true};
      return tl::unexpected(StoreError{StoreError::Kind::kLocked,
                                       directory.string() +
                                           ": in use by another process; stop it (fuser " +
                                           lock.string() + " names it) first"});
    }
    sleep_until(monotonic_now() + Duration::milliseconds(50));
  }
  return replace_locked(file, config, at);
}

}  // namespace holdfast::real
