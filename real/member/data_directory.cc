#include "real/member/data_directory.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <climits>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <sstream>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "protocol/node.h"
#include "protocol/replica/member_lists.h"

#include "real/disk/machine_files.h"
#include "real/disk/periodic_sync.h"
#include "real/member/noted_damage.h"
#include "real/member/service_mark.h"
#include "real/wire/monotonic.h"
#include "real/wire/system_text.h"
#include "real/wire/whole_file.h"
#include "storage/files/file_env.h"
#include "storage/files/synced_file.h"
#include "storage/inspect.h"
#include "storage/repair/repairing_store.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;

tl::unexpected<StoreError> fail(StoreError::Kind kind, std::string text, int error_number = 0) {
  return tl::unexpected(StoreError{kind, std::move(text), error_number});
}

// Makes an error from the errno value `code`, which determines the exit code and the advice.
tl::unexpected<StoreError> fail(int code, const std::string& what, const char* next = "") {
  if (code == ENOSPC || code == EDQUOT) {
    return fail(StoreError::Kind::kFull, what + ": " + system_text(code), code);
  }
  return fail(StoreError::Kind::kIo, what + ": " + system_text(code) + next, code);
}

// This file exists while a restore or an import fills the directory.
constexpr const char* kFilling = "filling";

// Returns true for the names that a data directory may contain: a member's own files, the file
// system's lost+found, and old contents that a restore has moved aside.  Nothing reads `listed`,
// which release 0.4.0 leaves there.
bool is_ours(const std::string& name) {
  return name == "lock" || name == "identity" || name == "identity.new" || name == "log" ||
         name == "log.new" || name == "log.damaged" || name == "flight" ||
         name == "flight.crashed" || name == "flight.killed" || name == "ballast" ||
         name == "listed" || name == kServiceMark || name == kLastBackup || name == "lost+found" ||
         name == kMayFound || name == kSwapping || name.starts_with("old.");
}

// Tells the operator what to do after an unfinished restore or import.  The text does not suggest
// removing the whole directory, which could be a mount point or hold data that was set aside.
std::string refill_advice(const std::string& path) {
  return "remove `log` and `filling` from " + path + ", and repeat the restore or import";
}

StoreResult<void> make_directory(const std::string& path) {
  std::error_code error;
  const int made = machine_files().make_directory(path);
  if (made == 0) {
    const int code = machine_files().sync_directory(fs::path(path).parent_path().string());
    if (code == 0) return {};
    return fail(code, path + ": created, but its parent directory cannot be synced");
  }
  if (std::error_code ignored; !fs::is_directory(path, ignored)) {
    return fail(made,
                path + ": cannot be created",
                "; create its parent directory, and give this user write permission there");
  }
  // An unknown file does no harm in a directory that a member has already used.
  const bool is_used = fs::exists(path + "/identity", error);
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (is_ours(name) || (is_used && name != kFilling)) continue;
    if (name.starts_with("restoring") || name == "restored") {
      return fail(StoreError::Kind::kForeign,
                  path + ": a restore did not finish; repeat its command");
    }
    if (name == kFilling) {
      return fail(StoreError::Kind::kForeign,
                  path + ": an earlier restore or import did not finish; " + refill_advice(path));
    }
    return fail(StoreError::Kind::kForeign,
                path + ": holds " + name +
                    ", which does not belong in a member's directory; configure a directory for "
                    "this member alone");
  }
  if (error)
    return fail(
        StoreError::Kind::kIo, path + ": cannot be read: " + error.message(), error.value());
  return {};
}

// Takes all permissions on `folder` from the group and from others, in case an operator created it
// with a wider mode.  That fails if the folder belongs to another user, as the root of a volume
// can.  The failure is ignored, because only the member's user can access the files in it anyway.
void close_to_others(const std::string& folder) {
  struct stat found {};

  if (::stat(folder.c_str(), &found) == 0 && (found.st_mode & 077) != 0)
    maybe(::chmod(folder.c_str(), found.st_mode & 07700) == 0);
}

// The first line of the file `identity` names the newest format that the log may have.  A release
// that does not know that format refuses the directory, rather than report its records as damaged.
std::string version_line(std::uint32_t version) {
  return "holdfast " + std::to_string(version) + "\n";
}

// Returns the version that the first line of `identity` names, or 0 if it is unknown.
std::uint32_t version_in(const std::string& identity) {
  std::uint32_t version = kNewestFormat;
  while (version > 0 && !identity.starts_with(version_line(version)))
    --version;
  return version;
}

std::string with_version(const std::string& identity, std::uint32_t version) {
  return version_line(version) + identity.substr(identity.find('\n') + 1);
}

// The `identity` of a cluster with 255 members has about 1 KiB.
constexpr std::uint64_t kIdentityBytesMax = 64 << 10;

std::string founders_line(const Membership& founders) {
  std::string text = "\nmembers";
  for (const NodeId id : founders.founders().members)
    text.append(" ").append(std::to_string(int{id.value}));
  return text.append("\n");
}

// Returns the founders (the log's initial members) that the text of the file `identity` lists, or
// nullopt if their line is missing or damaged.
std::optional<Membership> founders_of(const std::string& identity) {
  const std::string key = "\nmembers ";
  const std::size_t at = identity.find(key);
  if (at == std::string::npos) return std::nullopt;
  std::istringstream words(identity.substr(at + key.size()));
  std::vector<NodeId> ids;
  for (unsigned id = 0; words >> id;) {
    if (id > 255 || id <= (ids.empty() ? 0u : ids.back().value)) return std::nullopt;
    ids.push_back(NodeId{static_cast<std::uint8_t>(id)});
  }
  return ids.empty() ? std::nullopt : std::optional(Membership(std::move(ids)));
}

// Returns the lines of the file `identity` that say which cluster, log and member own a directory.
std::string owner_lines(std::uint64_t cluster, std::uint64_t log, NodeId member) {
  return "cluster " + std::to_string(cluster) + "\nlog " + std::to_string(log) + "\nmember " +
         std::to_string(int{member.value});
}

std::string identity_of(const Config& config) {
  return version_line(kFormat4) + owner_lines(config.cluster, config.log, config.self->id) +
         founders_line(config.node.membership);
}

// Cuts off the line that lists the log's initial members, because a machine that joins later may
// not know them.
std::string without_founders(const std::string& identity) {
  return identity.substr(0, identity.find("\nmembers"));
}

// Quotes the first line in which `found` and `own` differ, for an error message.
std::string difference(const std::string& found, const std::string& own) {
  std::istringstream theirs(found);
  std::istringstream ours(own);
  std::string their_line;
  std::string our_line;
  while (std::getline(ours, our_line)) {
    if (!std::getline(theirs, their_line)) their_line = "nothing";
    if (their_line != our_line) break;
  }
  return "\"" + their_line + "\", but the configuration says \"" + our_line + "\"";
}

enum class From : std::uint8_t { kCache, kDevice };

// Returns the file's contents, or nullopt if the file does not exist.
StoreResult<std::optional<std::string>> read_file(const std::string& path,
                                                  From from = From::kDevice) {
  const auto failed = [&path](int code) {
    return fail(
        StoreError::Kind::kIo,
        path + ": cannot be read: " + read_problem(code, kIdentityBytesMax) +
            (code == EFBIG ? "" : "; give this user read permission, or check the disk for errors"),
        // For EFBIG the file is too long to be read, which no limit of the machine has caused.
        code == EFBIG ? 0 : code);
  };
  const Descriptor file = open_descriptor(path, O_RDONLY);
  if (!file.is_open() && errno == ENOENT) return std::nullopt;
  if (!file.is_open()) return failed(errno);
  if (from == From::kDevice) (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
  auto content = read_to_end(file.get(), kIdentityBytesMax);
  if (!content) return failed(content.error());
  return std::move(*content);
}

// Checks the file `identity` against `own`, apart from the version.
StoreResult<void> check_identity(const std::string& path,
                                 const std::string& own,
                                 bool is_newcomer) {
  const auto read = read_file(path + "/identity");
  if (!read) return tl::unexpected(read.error());
  if (!*read) return {};
  if (const std::string& text = **read; version_in(text) == 0) {
    return fail(StoreError::Kind::kForeign,
                path + "/identity: its first line is \"" + text.substr(0, text.find('\n')) +
                    "\", this release expects \"holdfast " + std::to_string(kNewestFormat) +
                    "\" or a lower number; start the release that created this directory or, if "
                    "the file is damaged, start the member with an empty directory");
  }
  const std::string found = with_version(**read, version_in(own));
  if (found == own || (is_newcomer && without_founders(found) == without_founders(own))) return {};
  return fail(StoreError::Kind::kForeign,
              path + ": belongs to another member; its identity says " + difference(found, own) +
                  ". Neither can be changed later: configure the right directory");
}

// Writes `bytes` to the file `path` and syncs it.  Returns 0 or an errno value.
int write_file(const std::string& path, const std::string& bytes) {
  std::unique_ptr<OpenFile> file;
  int code = machine_files().open(path, Opening::kEmpty, &file);
  if (code == 0) code = file->write(0, bytes);
  return code == 0 ? file->sync() : code;
}

// The expected contents of `identity` for each directory that this process has taken.  The event
// loop and the storage threads all access that file, and hold the mutex while they do.
struct KnownIdentities {
  std::mutex mutex;
  std::map<std::string, std::optional<std::string>> by_directory;
};

KnownIdentities& known_identities() {
  // The object is never destroyed, because a member may still run at exit.
  static auto* const known = new KnownIdentities;
  return *known;
}

// The file `identity` has no checksum, so the stored report of its damage quotes the correct lines
// after this text.  A later start can then tell whether the file was repaired.
constexpr std::string_view kIdentityChanged = "/identity: has changed; its lines were ";

std::string quoted_lines(std::string lines) {
  std::ranges::replace(lines, '\n', ';');
  return '"' + lines + '"';
}

// Fails if the background check for damage has found the file `identity` changed, and the file has
// not been repaired since.
StoreResult<void> check_noted_identity(const std::string& path, const std::string& found) {
  const std::string noted = damage_noted_in(path).value_or("");
  if (noted.find(kIdentityChanged) == std::string::npos ||
      noted.ends_with(std::string(kIdentityChanged) + quoted_lines(found))) {
    return {};
  }
  return fail(StoreError::Kind::kCorrupt, "the member has found damage earlier: " + noted);
}

// Remembers the contents of the file `identity`, with which the background check for damage later
// compares it.  Requires: the directory is locked.
StoreResult<void> learn_identity(const std::string& path) {
  KnownIdentities& known = known_identities();
  const std::lock_guard lock(known.mutex);
  const auto found = read_file(path + "/identity");
  if (!found) return tl::unexpected(found.error());
  known.by_directory[path] = *found;
  return *found ? check_noted_identity(path, **found) : StoreResult<void>();
}

int write_identity_file(const std::string& path, const std::string& contents) {
  const std::string file = path + "/identity";
  const int code = write_file(file + ".new", contents);
  return code == 0 ? machine_files().rename(file + ".new", file) : code;
}

// Writes the file `identity` again, with the contents that this process remembers.
void repair_identity(const std::string& path) {
  KnownIdentities& known = known_identities();
  const std::lock_guard lock(known.mutex);
  const std::optional<std::string>& expected = known.by_directory[path];
  maybe(expected && write_identity_file(path, *expected) == 0 &&
        machine_files().sync_directory(path) == 0);
}

// Fails if the file `identity` is missing or differs from the contents that this process remembers,
// or if the device refuses to read it.
StoreResult<void> compare_identity(const std::string& path, From from) {
  KnownIdentities& known = known_identities();
  const std::lock_guard lock(known.mutex);
  const std::optional<std::string>& expected = known.by_directory[path];
  auto found = read_file(path + "/identity", from);
  // A failed read from the cache is not reported as damage, because the process could merely be
  // short of file descriptors.
  if (!found && from == From::kCache) return {};
  if (!found) found = read_file(path + "/identity", from);
  if (!found) return tl::unexpected(found.error());
  if (!expected || *found == expected) return {};
  // A missing file is written again, because without it the next start would know neither the
  // member's id nor the format of the log.
  if (!*found)
    maybe(write_identity_file(path, *expected) == 0 && machine_files().sync_directory(path) == 0);
  return fail(StoreError::Kind::kCorrupt,
              *found ? path + std::string(kIdentityChanged) + quoted_lines(*expected)
                     : path + "/identity: was deleted or moved while the member ran");
}

// Replaces `identity` with the result of `edit`, which gets the file's contents, or `fallback` if
// the file does not exist.
StoreResult<void> edit_identity(const std::string& path,
                                const std::string& fallback,
                                const std::function<std::string(const std::string&)>& edit) {
  KnownIdentities& known = known_identities();
  const std::lock_guard lock(known.mutex);
  const std::string file = path + "/identity";
  const auto found = read_file(file);
  if (!found) return tl::unexpected(found.error());
  const std::string wanted = edit(found->value_or(fallback));
  if (*found == wanted) return {};
  int code = write_identity_file(path, wanted);
  if (code == 0) known.by_directory[path] = wanted;
  if (code == 0) code = machine_files().sync_directory(path);
  if (code != 0) return fail(code, file + ": cannot be written");
  return {};
}

std::uint32_t format_of(const WriteBatch& batch) {
  std::uint32_t format = batch.metadata ? batch.metadata->stored_format() : 0;
  for (const RecordRun& run : batch.actions) {
    const std::optional<Value>& value = run.first.value;
    if (value && value->list) format = std::max(format, value->list->format);
  }
  return format;
}

// The store of a data directory.  It raises the version in the file `identity` before the log gets
// a later format, includes that file in the background check for damage (the scrub), and syncs
// `log/SYNCED` once a second.
class DirectoryStore final : public ReplicaStore {
 public:
  DirectoryStore(std::shared_ptr<storage::RepairingStore> store,
                 std::string path,
                 const Config& config)
      : store_(std::move(store)),
        path_(std::move(path)),
        identity_(identity_of(config)),
        repairs_(config.repairs_damage),
        synced_(path_ + "/log/" + storage::kSyncedName, Duration::seconds(1)) {}

  // The version in the file `identity` is raised before the store opens, because opening can
  // rebuild the log in a later format.  If that file is missing, it is not written yet, because the
  // log could turn out to belong to another member.
  StoreResult<Restored> open() override {
    if (std::error_code error; fs::exists(path_ + "/identity", error) || error) {
      if (auto raised = raise_version(kFormat4); !raised) return tl::unexpected(raised.error());
    }
    auto restored = store_->open();
    if (restored) stored_format_ = restored->metadata.stored_format();
    return restored;
  }

  storage::RepairingStore& log() const { return *store_; }

  StoreResult<void> write(const WriteBatch& batch) override {
    if (batch.metadata) stored_format_ = batch.metadata->stored_format();
    HOLDFAST_REQUIRE(stored_format_ >= kFormat4, stored_format_);
    if (const std::uint32_t format = version_ < kNewestFormat ? format_of(batch) : 0;
        format > version_) {
      if (auto raised = raise_version(format); !raised) return raised;
    }
    if (const int code = synced_.error(); code != 0)
      return fail(code, synced_.path() + ": cannot be synced");
    auto written = store_->write(batch);
    synced_.note_change();
    return written;
  }

  StoreResult<std::vector<Action>> read(Position from,
                                        Position to,
                                        std::size_t bytes_max) override {
    return store_->read(from, to, bytes_max);
  }

  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override {
    return store_->erase_below(bound, records_max);
  }

  StoreResult<bool> free_below(Position bound,
                               std::size_t records_max,
                               std::size_t bytes_max) override {
    return store_->free_below(bound, records_max, bytes_max);
  }

  StoreResult<Scrubbed> scrub(Position end, std::size_t bytes_max) override {
    auto scrubbed = store_->scrub(end, bytes_max);
    if (!scrubbed || scrubbed->is_in_round || bytes_max == 0) return scrubbed;
    return look_at_identity(From::kDevice).map([&] { return *scrubbed; });
  }

  StoreResult<void> look_at_identity(From from) const {
    auto same = compare_identity(path_, from);
    if (!same && repairs_) repair_identity(path_);
    return same;
  }

  StoreResult<void> look_at_files() const {
    auto sound = store_->look_at_files();
    // A missing folder `log` is reported as an I/O error and not as damage, because there is
    // nothing to repair, and no place to note the damage.
    if (std::error_code error; !sound && !fs::exists(path_ + "/log", error) && !error)
      return fail(ENOENT, path_ + "/log: was deleted or moved while the member ran");
    return sound.and_then([this] { return look_at_identity(From::kCache); });
  }

 private:
  StoreResult<void> raise_version(std::uint32_t version) {
    const auto raise = [version](const std::string& found) {
      return with_version(found, std::max(version, version_in(found)));
    };
    return edit_identity(path_, identity_, raise).map([&] { version_ = version; });
  }

  const std::shared_ptr<storage::RepairingStore> store_;
  const std::string path_;
  const std::string identity_;
  const bool repairs_;
  // The file `identity` is known to name at least this version.
  std::uint32_t version_ = 0;
  // The format of the log, according to the metadata that was last read or written.
  std::uint32_t stored_format_ = 0;
  PeriodicSync synced_;
};

// Only a log with entries has such a table, so a long log need not be read to see that it is in
// use.
bool has_large_table(const std::string& log) {
  constexpr std::uintmax_t kLargeBytes = 1 << 20;
  std::error_code error;
  for (fs::directory_iterator at(log, error), end; !error && at != end; at.increment(error))
    if (at->path().extension() == ".ldb" && at->file_size(error) > kLargeBytes && !error)
      return true;
  return false;
}

StoreResult<void> check_findings(const storage::Inspection& seen) {
  using storage::Severity;
  const Severity worst = seen.worst();
  if (worst == Severity::kNote) return {};
  const auto found = std::ranges::find(seen.findings, worst, &storage::Finding::severity);
  const auto kind = worst == Severity::kDamaged      ? StoreError::Kind::kCorrupt
                    : worst == Severity::kUnreadable ? StoreError::Kind::kIo
                    : worst == Severity::kLocked     ? StoreError::Kind::kLocked
                                                     : StoreError::Kind::kForeign;
  return fail(kind, found->text + "; nothing was changed", found->error_number);
}

}  // namespace

StoreResult<DataDirectory> DataDirectory::take(const Config& config) {
  const std::string& path = config.self->data_directory;
  const auto made = check_on_disk(config).and_then([&] { return make_directory(path); });
  if (!made) return tl::unexpected(made.error());
  const std::string lock = path + "/lock";
  Descriptor held = open_descriptor(lock, O_RDWR | O_CREAT);
  if (!held.is_open()) {
    const int code = errno;
    return fail(code, lock + ": cannot be opened", "; give this user write permission there");
  }
  DataDirectory taken(path, identity_of(config), std::move(held));
  if (::flock(taken.lock_.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) {
      const int code = errno;
      return fail(StoreError::Kind::kIo, lock + ": cannot be locked: " + system_text(code), code);
    }
    return fail(StoreError::Kind::kLocked,
                path + ": in use by another process; stop it (fuser " + lock + " names it) first");
  }
  if (std::error_code ignored; fs::exists(path + "/" + kSwapping, ignored))
    return tl::unexpected(unfinished_swap(path));
  if (auto learned = learn_identity(path); !learned) return tl::unexpected(learned.error());
  if (auto owned = check_owner(config); !owned) return tl::unexpected(owned.error());
  close_to_others(path);
  close_to_others(taken.log_path());
  return taken;
}

StoreResult<void> check_on_disk(const Config& config) {
  if (config.may_be_in_memory) return {};
  const fs::path path = config.self->data_directory;
  // The log's folder, and even the data directory, may not exist yet.  So the file system of the
  // first existing folder is checked, because the entries will be stored there.
  for (const fs::path& folder : {path / "log", path, path.parent_path()}) {
    struct statfs disk {};

    if (::statfs(folder.c_str(), &disk) != 0) continue;
    if (disk.f_type != TMPFS_MAGIC && disk.f_type != RAMFS_MAGIC) break;
    return fail(StoreError::Kind::kForeign,
                path.string() +
                    ": is in memory (tmpfs or ramfs), so a reboot would lose acknowledged entries; "
                    "put member.data_directory on a disk or, if the entries may be lost, write "
                    "`in_memory = true` under [store]");
  }
  return {};
}

StoreResult<void> check_owner(const Config& config) {
  return check_identity(config.self->data_directory, identity_of(config), config.node.newcomer);
}

StoreResult<void> verify_identity(const std::string& path,
                                  const std::optional<Metadata>& metadata) {
  const std::string file = path + "/identity";
  const auto read = read_file(file);
  if (!read) return tl::unexpected(read.error());
  if (!*read) return {};
  const std::string& found = **read;
  if (auto same = check_noted_identity(path, found); !same) return same;
  const auto damaged = [&file](const std::string& why) {
    return fail(StoreError::Kind::kCorrupt,
                file + ": " + why +
                    "; start the member with an empty directory (docs/operate/disasters.md, A "
                    "disk is lost)");
  };
  std::istringstream words(found);
  std::string word;
  std::uint64_t version = 0;
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  unsigned id = 0;
  words >> word >> version >> word >> cluster >> word >> log >> word >> id;
  const std::string first_line = "holdfast " + std::to_string(version) + "\n";
  if (version > kNewestFormat && found.starts_with(first_line)) {
    return fail(StoreError::Kind::kForeign,
                file + ": has version " + std::to_string(version) +
                    "; use the later release that wrote it");
  }
  const NodeId member{static_cast<std::uint8_t>(id)};
  const std::string owner = owner_lines(cluster, log, member);
  const auto founders = founders_of(found);
  if (version == 0 || !founders || found != first_line + owner + founders_line(*founders))
    return damaged("is damaged");
  if (!metadata || metadata->cluster == 0) return {};
  // A machine that is about to join writes its id into the file `identity` before its store has
  // that id, so the id of an empty store is not compared.
  const NodeId stored = metadata->status == Status::kEmpty ? member : metadata->member;
  if (owner == owner_lines(metadata->cluster, metadata->log, stored)) return {};
  return damaged("does not name the owner of the log, member " + std::to_string(int{stored.value}) +
                 " of cluster " + std::to_string(metadata->cluster) + ", log " +
                 std::to_string(metadata->log));
}

StoreResult<void> DataDirectory::give_id(NodeId id) {
  const std::string key = "\nmember ";
  const std::size_t at = identity_.find(key) + key.size();
  identity_.replace(at, identity_.find('\n', at) - at, std::to_string(int{id.value}));
  return write_identity();
}

StoreResult<void> DataDirectory::set_founders(const Membership& founders) {
  identity_ = without_founders(identity_) + founders_line(founders);
  return write_identity();
}

StoreResult<void> DataDirectory::fill(const std::function<StoreResult<void>()>& fill_it,
                                      Cleanup cleanup) const {
  const std::string sign = path_ + "/" + kFilling;
  maybe(machine_files().remove(path_ + "/" + kServiceMark) == 0);
  int code = write_file(sign, "");
  if (code == 0) code = machine_files().sync_directory(path_);
  if (code != 0) return fail(code, sign + ": cannot be created");
  if (auto filled = fill_it(); !filled) {
    if (cleanup == Cleanup::kByOperator) filled.error().text += "; then " + refill_advice(path_);
    return filled;
  }
  code = machine_files().remove(sign);
  if (code == 0) code = machine_files().sync_directory(path_);
  if (code != 0) return fail(code, sign + ": cannot be removed");
  return mark();
}

StoreResult<void> DataDirectory::mark() const {
  std::error_code error;
  if (fs::exists(path_ + "/identity", error)) return {};
  return write_identity();
}

StoreResult<void> DataDirectory::write_identity() const {
  return edit_identity(path_, identity_, [this](const std::string& found) {
    return with_version(identity_, std::max(kFormat4, version_in(found)));
  });
}

std::optional<NodeId> given_id(const Config& config) {
  const auto identity = read_file(config.self->data_directory + "/identity");
  if (!identity || !*identity) return std::nullopt;
  const std::string key = "\nmember ";
  const std::size_t at = (*identity)->find(key);
  if (at == std::string::npos) return std::nullopt;
  NodeId id;
  const char* const digits = (*identity)->data() + at + key.size();
  maybe(std::from_chars(digits, (*identity)->data() + (*identity)->size(), id.value).ec ==
        std::errc());
  return id == NodeId{} ? std::nullopt : std::optional(id);
}

// Returns `config` with the member's id and the founders (the log's initial members) that the file
// `identity` in the data directory records.
//
// This ensures that no edit of the configuration can change a quorum.  A member counts votes by the
// member list in its log if there is one, and otherwise by `node.membership`.  For a founder, this
// function takes `node.membership` from `identity`, and the store also checks it against its own
// digest of the founders.  Any other machine has no vote until the log gives it a member list.
Config with_given_id(Config config) {
  if (!config.self) return config;
  const std::string path = config.self->data_directory;
  const auto identity = read_file(path + "/identity");
  const auto founders = identity && *identity ? founders_of(**identity) : std::nullopt;
  if (!founders) return config;
  const NodeId id = given_id(config).value_or(NodeId{});
  const bool is_founder = founders->founders().contains(id);
  if (config.self->id == NodeId{} || (config.self->has_id_by_address && !is_founder))
    config.give_id(id);
  NodeOptions& node = config.node;
  if (config.self->id != id || (node.newcomer && !is_founder)) return config;
  node.membership = *founders;
  const bool lists_founders = check_founders(config).has_value();
  const bool is_listed =
      is_founder && lists_founders && config.member(id).address == config.self->reached.address;
  node.newcomer = !is_founder || (node.newcomer && !is_listed);
  if (!lists_founders) node.auto_initialise = AutoInitialise::kOff;
  return config;
}

StoreResult<void> check_founders(const Config& config) {
  const Membership& founders = config.node.membership;
  if (config.listed_ids().digest() == founders.digest()) return {};
  return fail(StoreError::Kind::kForeign,
              config.self->data_directory + ": was made for the members " +
                  to_text(founders.founders().members) +
                  ", but [[members]] lists others; a new cluster needs a new directory");
}

std::size_t memtable_bytes(std::size_t write_buffer_bytes, NodeId member) {
  // Each member gets a different size, up to 50 % above `write_buffer_bytes`, so that the members
  // do not all flush their memtables at once.  The fractional parts of multiples of the golden
  // ratio (40503/65536) are evenly spread for any number of members.
  const std::uint64_t fraction = member.value * 40503u % 65536;
  return write_buffer_bytes + write_buffer_bytes * fraction / (2 * 65536);
}

std::uint64_t manifest_bytes(const Config& config) {
  const fs::path log = fs::path(config.self->data_directory) / "log";
  std::string name;
  std::ifstream(log / "CURRENT") >> std::setw(NAME_MAX) >> name;
  std::error_code error;
  const std::uint64_t bytes = fs::file_size(log / name, error);
  return error ? 0 : bytes;
}

std::shared_ptr<ReplicaStore> make_store(const DataDirectory& directory, const Config& config) {
  const std::size_t memtable = memtable_bytes(config.write_buffer_bytes, config.self->id);
  const storage::LevelDbOptions options{.database = {.write_buffer_bytes = memtable},
                                        .verifies_at_start = config.verifies_at_start,
                                        .wall_ms = wall_clock_ms,
                                        .bypass_cache = bypass_file_cache};
  storage::RepairOptions repair{.rebuilds = config.repairs_damage || config.repairs_at_start,
                                .members = config.node.newcomer ? 0 : config.members.size()};
  repair.free_bytes = [path = directory.path()] {
    std::error_code error;
    return std::uint64_t{fs::space(path, error).available};
  };
  if (config.repairs_at_start) repair.findings_max = SIZE_MAX;
  auto store = std::make_shared<storage::RepairingStore>(
      machine_files(), directory.log_path(), options, storage::DurableOptions(), repair);
  return std::make_shared<DirectoryStore>(std::move(store), directory.path(), config);
}

storage::RepairingStore& log_store_of(const ReplicaStore& store) {
  return dynamic_cast<const DirectoryStore&>(store).log();
}

StoreResult<void> look_at_files(const ReplicaStore& store) {
  return dynamic_cast<const DirectoryStore&>(store).look_at_files();
}

StoreResult<void> look_at_identity(const ReplicaStore& store) {
  return dynamic_cast<const DirectoryStore&>(store).look_at_identity(From::kCache);
}

std::vector<std::string> dropped_writes(const ReplicaStore& store) {
  return log_store_of(store).notes();
}

StoreResult<std::optional<Metadata>> owner_in(const std::string& identity_file) {
  const auto text = read_file(identity_file);
  if (!text) return tl::unexpected(text.error());
  std::istringstream words(text->value_or(""));
  std::string word;
  Metadata owner;
  unsigned id = 0;
  if (!(words >> word >> word >> word >> owner.cluster >> word >> owner.log >> word >> id))
    return std::nullopt;
  owner.member = {static_cast<std::uint8_t>(id)};
  return owner;
}

StoreResult<Restored> open_stopped(const std::string& path) {
  if (std::error_code ignored; !fs::exists(path + "/log/CURRENT", ignored))
    return fail(ENOENT, path + "/log");
  const storage::LevelDbOptions options{.wall_ms = wall_clock_ms,
                                        .bypass_cache = bypass_file_cache};
  storage::RepairingStore store(
      machine_files(), path + "/log", options, storage::DurableOptions(), storage::RepairOptions());
  return store.open();
}

StoreError unfinished_swap(const std::string& path) {
  return {StoreError::Kind::kForeign,
          path + ": a restore did not finish; repeat its command, `holdfast restore FOLDER`"};
}

// The files are only read at first, because opening a store may migrate or repair it.
StoreResult<std::shared_ptr<ReplicaStore>> open_unused(const DataDirectory& directory,
                                                       Config config,
                                                       const std::string& refusal) {
  const std::string path = directory.log_path();
  const auto is_used = fail(StoreError::Kind::kForeign, directory.path() + ": " + refusal);
  std::error_code error;
  if (fs::exists(path + storage::kDamagedEnding, error) || has_large_table(path)) return is_used;
  if (fs::exists(path + "/CURRENT", error)) {
    storage::FileEnv files(machine_files());
    const auto seen =
        storage::inspect(files, path, storage::posix_lock_probe, storage::Detail::kSummary);
    if (auto sound = check_findings(seen); !sound) return tl::unexpected(sound.error());
    const Metadata metadata = seen.metadata.value_or(Metadata());
    if (metadata.cluster != 0 &&
        (metadata.cluster != config.cluster || metadata.log != config.log ||
         metadata.member != config.self->id)) {
      return fail(StoreError::Kind::kForeign,
                  path + ": belongs to member " + std::to_string(int{metadata.member.value}) +
                      " of cluster " + std::to_string(metadata.cluster) + ", log " +
                      std::to_string(metadata.log) +
                      "; configure a directory for this member alone");
    }
    if (metadata.status != Status::kEmpty || seen.end || metadata.is_rebuilt_empty())
      return is_used;
  }
  config.repairs_damage = config.repairs_at_start = false;
  auto store = make_store(directory, config);
  return store->open().map([&](const Restored&) { return store; });
}

StoreResult<void> initialise(const Config& config) {
  const auto directory = DataDirectory::take(config);
  if (!directory) return tl::unexpected(directory.error());
  const auto store = open_unused(
      *directory, config, "is already initialised, and nothing was changed; start the member");
  if (!store) return tl::unexpected(store.error());
  if (auto same = check_founders(config); !same) return same;
  const WriteBatch batch =
      initial_batch(config.member_options(), Position{}, std::random_device()());
  if (const auto written = (*store)->write(batch); !written) return written;
  return directory->mark();
}

}  // namespace holdfast::real
