#include "real/backup/replacement.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <tuple>
#include <utility>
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
// A backup that has come as a stream.  A restore reads its input several times.
constexpr const char* kIncoming = "restoring.backup";
// An empty folder in old.N names the restore that has set it aside: one of these words, and the id
// of the restored cluster.
constexpr const char* kHeirMark = "heir.";
constexpr const char* kCommitMark = "committed.";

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

StoreResult<void> remove_durably(const fs::path& path) {
  if (!is_there(path)) return {};
  return remove_folder(path).and_then([&] { return sync_folder(path.parent_path()); });
}

// A folder of the heir that is still being filled counts as nobody's.
enum class Owner : std::uint8_t { kNobody, kHeir, kOther };

// Whose data a directory and its folders have.
struct Owners {
  Owner of_directory = Owner::kNobody;
  Owner of_restored = Owner::kNobody;
  Owner of_restoring = Owner::kNobody;
  bool is_staged = false;

  bool has_restored_data() const {
    return of_directory == Owner::kHeir || of_restored == Owner::kHeir || is_staged;
  }
};

// Fails if a file `identity` cannot be read, because a guess could replace or delete the wrong
// data.
StoreResult<Owners> owners_in(const fs::path& directory, std::uint64_t heir) {
  Owners owners;
  for (const auto& [owner, folder] : {std::pair(&owners.of_directory, directory),
                                      std::pair(&owners.of_restored, directory / kRestored),
                                      std::pair(&owners.of_restoring, directory / kRestoring)}) {
    const auto named = owner_in(folder / "identity");
    if (!named) return tl::unexpected(named.error());
    if (!*named) continue;
    if ((*named)->cluster != heir) {
      *owner = Owner::kOther;
    } else if (!is_there(folder / "filling")) {
      *owner = Owner::kHeir;
    }
  }
  owners.is_staged =
      owners.of_restoring == Owner::kHeir && is_there(directory / kRestoring / kStaged);
  return owners;
}

// Returns true if `folder` has a mark of this kind, from any restore.
bool has_mark(const fs::path& folder, const char* kind) {
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error))
    if (at->path().filename().string().starts_with(kind)) return true;
  return false;
}

StoreResult<Descriptor> lock_at_once(const fs::path& directory) {
  const fs::path lock = directory / "lock";
  Descriptor held = open_descriptor(lock, O_RDWR | O_CREAT);
  if (!held.is_open()) return tl::unexpected(outcome_of(errno, lock, "opened").error());
  if (::flock(held.get(), LOCK_EX | LOCK_NB) == 0) return held;
  return tl::unexpected(StoreError{StoreError::Kind::kLocked,
                                   directory.string() +
                                       ": in use by another process; stop it (fuser " +
                                       lock.string() + " names it) first"});
}

// Returns the names to move out of `folder`.
StoreResult<std::vector<std::string>> contents_of(const fs::path& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (name != "lock" && name != "lost+found" && name != kStaged && name != kSwapping &&
        !name.starts_with(kRestoring) && !name.starts_with("old.") &&
        !name.starts_with(kHeirMark) && !name.starts_with(kCommitMark))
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
StoreResult<std::string> set_aside(const fs::path& directory, std::uint64_t heir) {
  const auto names = contents_of(directory);
  if (!names) return tl::unexpected(names.error());
  if (names->empty()) return "";
  const std::uint64_t last = last_old_number(directory);
  fs::path old = directory / ("old." + std::to_string(last));
  const auto has = [&](const std::string& name) { return is_there(old / name); };
  if (last == 0 || has("identity") || has_mark(old, kCommitMark) ||
      std::ranges::any_of(*names, has))
    old = directory / ("old." + std::to_string(last + 1));
  return make_folder(old)
      .and_then([&] { return make_folder(old / (kHeirMark + std::to_string(heir))); })
      .and_then([&] { return move_all(*names, directory, old); })
      .map([&] { return old.string(); });
}

StoreResult<void> move_up(const fs::path& directory) {
  const fs::path restored = directory / kRestored;
  return contents_of(restored)
      .and_then([&](const auto& names) { return move_all(names, restored, directory); })
      .and_then([&] { return remove_folder(restored); });
}

// The mark goes first, so that the rest of an interrupted removal is not taken for a whole backup.
StoreResult<void> remove_staged(const fs::path& directory) {
  return remove_durably(directory / kRestoring / kStaged).and_then([&] {
    return remove_durably(directory / kRestoring);
  });
}

// Requires: the folder kRestoring does not exist.
StoreResult<void> write_backup(const std::string& file,
                               const Config& config,
                               const BackupProgress& at) {
  const fs::path directory = config.self->data_directory;
  Config staged = config;
  staged.self->data_directory = directory / kRestoring;
  auto written = restore(file, staged, at, DataDirectory::Cleanup::kByCaller);
  if (written) return make_folder(directory / kRestoring / kStaged);
  maybe(remove_folder(directory / kRestoring).has_value());
  std::string& text = written.error().text;
  text += "; the earlier contents of " + directory.string() + " are unchanged";
  if (written.error().kind == StoreError::Kind::kFull)
    text += ": free space, or delete what you no longer need there, and repeat the command";
  return written;
}

StoreResult<void> check_room(std::uint64_t needed, const Config& config) {
  std::error_code error;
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
  const auto owners = owners_in(directory, config.cluster);
  if (!owners) return tl::unexpected(owners.error());
  if (owners->has_restored_data()) return {};
  const auto survey = survey_backup(file);
  if (!survey) return tl::unexpected(StoreError{StoreError::Kind::kCorrupt, survey.error()});
  std::error_code ignored;
  const auto needed = room_to_restore(fs::file_size(file, ignored), survey->entries, config);
  return remove_staged(directory)
      .and_then([&] { return check_room(needed, config); })
      .and_then([&] { return write_backup(file, config, at); });
}

// The room is checked for each block, so that a member which runs meanwhile is never short of it.
StoreResult<void> save_stream(int input, const fs::path& file, const Config& config) {
  const Descriptor out = open_descriptor(file, O_WRONLY | O_CREAT | O_TRUNC);
  if (!out.is_open()) return outcome_of(errno, file, "created");
  std::string block(1 << 20, '\0');
  while (true) {
    const ssize_t got = TEMP_FAILURE_RETRY(::read(input, block.data(), block.size()));
    if (got <= 0) return outcome_of(got == 0 ? 0 : errno, "the backup", "read");
    const std::string_view bytes(block.data(), static_cast<std::size_t>(got));
    const auto written = check_room(room_to_restore(bytes.size(), 0, config), config).and_then([&] {
      return outcome_of(write_all(out.get(), bytes), file, "written");
    });
    if (!written) return written;
  }
}

StoreResult<Replacement> swap_locked(std::uint64_t heir, const fs::path& directory) {
  const auto owners = owners_in(directory, heir);
  if (!owners) return tl::unexpected(owners.error());
  if (owners->of_directory == Owner::kHeir)
    return remove_folder(directory / kRestored).map([] { return Replacement{.was_done = true}; });
  if (owners->of_restored == Owner::kHeir)
    return move_up(directory).map([] { return Replacement(); });
  const auto old = set_aside(directory, heir);
  if (!old) return tl::unexpected(old.error());
  const auto replaced = [&] { return Replacement{.old_folder = *old}; };
  if (!owners->is_staged) return remove_staged(directory).map(replaced);
  return outcome_of(machine_files().rename(directory / kRestoring, directory / kRestored),
                    directory / kRestoring,
                    "renamed")
      .and_then([&] { return sync_folder(directory); })
      .and_then([&] { return move_up(directory); })
      .map(replaced);
}

StoreResult<Replacement> replace_locked(const std::string& file,
                                        const Config& config,
                                        const BackupProgress& at) {
  const fs::path directory = config.self->data_directory;
  const bool is_member = config.listed_ids().founders().contains(config.self->id);
  const auto owners = owners_in(directory, config.cluster);
  if (!owners) return tl::unexpected(owners.error());
  if (is_member && !owners->has_restored_data()) {
    if (file.empty())
      return tl::unexpected(
          StoreError{StoreError::Kind::kForeign,
                     directory.string() + ": the backup is not there yet; name it with --input"});
    const auto written =
        remove_staged(directory).and_then([&] { return write_backup(file, config, at); });
    if (!written) return tl::unexpected(written.error());
  }
  return swap_locked(config.cluster, directory);
}

}  // namespace

// Beside the restored backup there must be the free space that a member needs to work.  Both the
// old member, which may still run, and the restored one need that space.
std::uint64_t room_to_restore(std::uint64_t bytes, std::uint64_t entries, const Config& config) {
  constexpr std::uint64_t kBytesPerPosition = 80;
  return bytes + entries * kBytesPerPosition + config.disk_reserve_bytes + Ballast::kBytesMax;
}

StoreResult<void> stage_stream(int input, const Config& config) {
  const fs::path directory = config.self->data_directory;
  const fs::path file = directory / kIncoming;
  const auto owners = owners_in(directory, config.cluster);
  if (!owners) return tl::unexpected(owners.error());
  if (owners->has_restored_data()) return remove_durably(file);
  const auto staged = make_data_directory(config)
                          .and_then([&] { return remove_staged(directory); })
                          .and_then([&] { return save_stream(input, file, config); })
                          .and_then([&] { return stage_directory(file, config, nullptr); });
  const auto removed = remove_durably(file);
  return staged ? removed : staged;
}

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
  const Instant end = monotonic_now() + patience;
  while (true) {
    const auto held = lock_at_once(directory);
    if (held) return replace_locked(file, config, at);
    const auto owners = owners_in(directory, config.cluster);
    if (owners && owners->of_directory == Owner::kHeir) return Replacement{.was_done = true};
    if (held.error().kind != StoreError::Kind::kLocked || monotonic_now() > end)
      return tl::unexpected(held.error());
    sleep_until(monotonic_now() + Duration::milliseconds(50));
  }
}

std::string DirectorySwap::new_folder() const {
  const fs::path directory = directory_;
  const auto owners = owners_in(directory, heir_);
  if (!owners || !owners->has_restored_data()) return "";
  if (owners->of_directory == Owner::kHeir) return directory_;
  if (owners->is_staged) return (directory / kRestoring).string();
  return is_there(directory / kRestored / "log") ? (directory / kRestored).string() : directory_;
}

std::string DirectorySwap::old_folder() const {
  const std::string id = std::to_string(heir_);
  std::error_code error;
  for (fs::directory_iterator at(directory_, error), end; !error && at != end;
       at.increment(error)) {
    const fs::path& old = at->path();
    if (is_there(old / (kHeirMark + id)) || is_there(old / (kCommitMark + id))) return old.string();
  }
  return "";
}

bool DirectorySwap::is_committed() const {
  const std::string old = old_folder();
  return !old.empty() && has_mark(old, kCommitMark);
}

StoreResult<void> DirectorySwap::close() const {
  const fs::path file = fs::path(directory_) / kSwapping;
  if (!open_descriptor(file, O_RDONLY | O_CREAT).is_open())
    return outcome_of(errno, file, "created");
  return sync_folder(directory_);
}

StoreResult<void> DirectorySwap::open() const {
  return remove_durably(fs::path(directory_) / kSwapping);
}

bool DirectorySwap::is_closed() const {
  return is_there(fs::path(directory_) / kSwapping);
}

StoreResult<void> DirectorySwap::swap() const {
  const auto held = lock_at_once(directory_);
  if (!held) return tl::unexpected(held.error());
  const auto swapped = swap_locked(heir_, directory_);
  if (!swapped) return tl::unexpected(swapped.error());
  return remove_durably(fs::path(directory_) / kIncoming);
}

// Files are deleted only on evidence that they are the heir's, and that evidence is deleted last:
// the file `identity`, or the folder kRestored, which appears once the earlier data is set aside.
StoreResult<void> DirectorySwap::discard() const {
  const fs::path directory = directory_;
  const auto owners = owners_in(directory, heir_);
  if (!owners) return tl::unexpected(owners.error());
  auto done = remove_durably(directory / kIncoming);
  if (done && owners->of_restoring != Owner::kOther) done = remove_staged(directory);
  const bool is_moving_up = is_there(directory / kRestored) &&
                            owners->of_restored != Owner::kOther &&
                            owners->of_directory != Owner::kOther;
  if (!done || (!is_moving_up && owners->of_directory != Owner::kHeir)) return done;
  const auto held = lock_at_once(directory);
  if (!held) return tl::unexpected(held.error());
  const auto names = contents_of(directory);
  if (!names) return tl::unexpected(names.error());
  for (const std::string& name : *names)
    if (done && name != kRestored) done = remove_durably(directory / name);
  return done.and_then([&] { return remove_durably(directory / kRestored); });
}

// The file `identity` returns first, so that discard() cannot take the other files for the heir's.
StoreResult<void> DirectorySwap::put_back() const {
  const fs::path directory = directory_;
  const fs::path old = old_folder();
  if (old.empty()) return {};
  const auto held = lock_at_once(directory);
  if (!held) return tl::unexpected(held.error());
  auto names = contents_of(old);
  if (!names) return tl::unexpected(names.error());
  std::ranges::reverse(*names);
  for (const std::string& name : *names) {
    // A listener of the heir may have left files, if it was killed before it wrote `identity`.
    const auto moved =
        remove_durably(directory / name).and_then([&] { return move_all({name}, old, directory); });
    if (!moved) return moved;
  }
  return remove_durably(old);
}

StoreResult<void> DirectorySwap::commit() const {
  const fs::path old = old_folder();
  if (old.empty()) return {};
  const std::string id = std::to_string(heir_);
  if (is_there(old / (kCommitMark + id))) return sync_folder(old);
  if (is_committed()) {
    return tl::unexpected(StoreError{StoreError::Kind::kForeign,
                                     old.string() + ": another restore has been committed there"});
  }
  return make_folder(old / (kCommitMark + id)).and_then([&] {
    return remove_durably(old / (kHeirMark + id));
  });
}

}  // namespace holdfast::real
