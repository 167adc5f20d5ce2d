#include "scenarios/backups/directory_audit.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>
#include <vector>

#include "protocol/env/hash.h"

#include "sim/disk/sim_files.h"
#include "storage/damage_note.h"
#include "storage/durable_store.h"
#include "storage/files/file_checks.h"
#include "storage/files/synced_file.h"
#include "storage/inspect.h"
#include "storage/repair/repairing_store.h"
#include "storage/repair/salvage.h"

#include "properties/clients/reported.h"
#include "properties/safety/durability.h"
#include "properties/safety/repaired.h"

namespace holdfast::scenarios {
namespace {

constexpr std::size_t kScrubBytes = 2 << 10;
// The audit flips bits only in the first 32,000 bytes of LevelDB's MANIFEST file, because the end
// of its first 32 KiB block may be padding, where damage would go unnoticed.
constexpr std::size_t kUsedManifestBytes = 32'000;

// A private file system with a copy of a member's files, as a killed process would leave them.
class AuditedCopy {
 public:
  AuditedCopy(const sim::FileSystemImage& image, std::string directory)
      : directory_(std::move(directory)) {
    sim::FileSystemImage own = image;
    std::erase_if(own.files,
                  [this](const auto& file) { return !file.first.starts_with(directory_ + "/"); });
    files_.restore(own);
  }

  ~AuditedCopy() { port_.drain(); }

  AuditedCopy(const AuditedCopy&) = delete;
  AuditedCopy& operator=(const AuditedCopy&) = delete;

  StoreResult<Restored> open(const storage::LevelDbOptions& options = {}) {
    store_ = storage::make_leveldb_store(port_, directory_, options, {.log_zeros = 0});
    return store_->open();
  }

  // Returns the kind of store that a member uses, with a clock that shows `wall_ms`.  The store
  // must be destroyed before this object.  If `files` is given, the store reaches port() through
  // it.
  std::unique_ptr<storage::RepairingStore> members_store(std::uint64_t wall_ms = 0,
                                                         Files* files = nullptr) {
    storage::LevelDbOptions options;
    options.wall_ms = [wall_ms] { return wall_ms; };
    return std::make_unique<storage::RepairingStore>(
        files != nullptr ? *files : port_,
        directory_,
        std::move(options),
        storage::DurableOptions{.log_zeros = 0},
        storage::RepairOptions{.rebuilds = true, .findings_max = SIZE_MAX});
  }

  bool passes_check() {
    storage::FileEnv env(port_);
    const auto unlocked = [](const std::string&) { return std::optional<std::string>(); };
    return storage::inspect(env, directory_, unlocked, storage::Detail::kSummary).worst() ==
           storage::Severity::kNote;
  }

  // Returns the value that the salvage reader calls learned at `position`.
  std::optional<Value> salvaged_at(Position position) {
    storage::FileEnv env(port_);
    const auto salvage = storage::Salvage::open(env, directory_).value();
    for (const auto records = salvage->records(); const auto action = records->next().value();)
      if (action->position == position && action->learned) return action->value;
    return std::nullopt;
  }

  // Returns the path of the highest-numbered file whose name contains `part`.
  std::string newest(std::string_view part) const {
    std::vector<std::string> names;
    HOLDFAST_CHECK(files_.list(directory_, &names) == sim::FileError::kNone);
    std::erase_if(names, [&](const auto& name) { return name.find(part) == std::string::npos; });
    HOLDFAST_CHECK(!names.empty(), part);
    return directory_ + "/" + names.back();
  }

  std::size_t intact_bytes(const std::string& log) {
    storage::FileEnv env(port_);
    storage::LogScan scan;
    return storage::scan_log_file(env, log, scan).ok() ? scan.intact_bytes : 0;
  }

  // Changing the returned bytes changes the file, as damage to the device would.
  std::string& bytes(const std::string& path) { return files_.find(path)->bytes; }

  void finish_compactions() { port_.drain(); }

  Files& port() { return port_; }

  sim::FileSystem& files() { return files_; }

  storage::LevelDbStore& store() { return *store_; }

  const std::string& directory() const { return directory_; }

 private:
  const std::string directory_;
  sim::FileSystem files_{sim::DirectoryModel::kStrictPosix};
  sim::DiskFaultCounts no_faults_;
  sim::SimFiles port_{files_, 0, no_faults_};
  const sim::RunningFiles running_{port_};
  std::shared_ptr<storage::LevelDbStore> store_;
};

// A file system on which one folder cannot be renamed, like a mount point (EBUSY), or a folder in
// the lower layer of an overlay (EXDEV).
class FilesWithFixedFolder final : public Files {
 public:
  FilesWithFixedFolder(Files& files, std::string folder, int error)
      : files_(files),
        folder_(std::move(folder)),
        error_(error) {}

  int rename(const std::string& from, const std::string& to) override {
    return from == folder_ ? error_ : files_.rename(from, to);
  }

  int open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) override {
    return files_.open(path, how, file);
  }

  int lock(const std::string& path, std::unique_ptr<HeldLock>* held) override {
    return files_.lock(path, held);
  }

  bool exists(const std::string& path) override { return files_.exists(path); }

  int size(const std::string& path, std::uint64_t* bytes) override {
    return files_.size(path, bytes);
  }

  int remove(const std::string& path) override { return files_.remove(path); }

  int make_directory(const std::string& path) override { return files_.make_directory(path); }

  int remove_directory(const std::string& path) override { return files_.remove_directory(path); }

  int list(const std::string& path, std::vector<std::string>* names) override {
    return files_.list(path, names);
  }

  int sync_directory(const std::string& path) override { return files_.sync_directory(path); }

  void schedule(void (*work)(void*), void* argument) override { files_.schedule(work, argument); }

  void pause(Duration time) override { files_.pause(time); }

 private:
  Files& files_;
  const std::string folder_;
  const int error_;
};

AuditFinding against_stored(std::string text) {
  return {&properties::kStored, std::move(text)};
}

// Flips a bit whose change the store can detect, by a checksum or by comparison with what it holds
// in memory.  Returns the damaged file, or nullopt if there is no file of the chosen kind.
std::optional<std::string> flip_used_bit(AuditedCopy& copy, std::uint64_t key) {
  constexpr std::array<std::string_view, 6> kKinds = {
      ".ldb", ".ldb", ".ldb", ".log", "MANIFEST", "CURRENT"};
  const std::string_view kind = kKinds.at(mix(key, 2) % kKinds.size());
  if (kind == ".ldb") return copy.files().flip_bit(kind, key);
  const std::string path = copy.newest(kind);
  std::string& bytes = copy.bytes(path);
  const bool is_log = kind == ".log";
  const std::size_t used = is_log ? std::min(copy.intact_bytes(path), storage::kSectorData)
                                  : std::min(bytes.size(), kUsedManifestBytes);
  char& byte = bytes.at((is_log ? storage::kLogSectorBytes : 0) + key / 8 % used);
  byte = static_cast<char>(byte ^ 1 << key % 8);
  return path;
}

// Runs the store's check for damage (the scrub) once over the whole log.  Returns false if it finds
// damage.
bool scrub_all(ReplicaStore& store, Position end) {
  while (true) {
    const auto scrubbed = store.scrub(end, kScrubBytes);
    if (!scrubbed || !scrubbed->is_in_round) return scrubbed.has_value();
  }
}

std::optional<AuditFinding> audit_scrub(AuditedCopy& copy,
                                        const Restored& restored,
                                        std::uint64_t key) {
  // Opening the store has left the write-ahead log empty, so this write gives it bytes to damage.
  const auto written = copy.store().write(
      {.metadata = restored.metadata, .actions = {}, .count = restored.metadata.count});
  if (!written) return against_stored(written.error().text);
  copy.finish_compactions();
  const auto path = flip_used_bit(copy, key);
  if (!path) return std::nullopt;
  if (mix(key, 8) % 4 == 0 && copy.passes_check())
    return against_stored("`holdfast check` misses a flipped bit in " + *path);
  if (scrub_all(copy.store(), *restored.end))
    return against_stored("a scrub misses a flipped bit in " + *path);
  if (!AuditedCopy(copy.files().snapshot(), copy.directory()).open()) return std::nullopt;
  return AuditFinding{&properties::kRepaired,
                      "a scrub has found a flipped bit in " + *path + ", but the next start works"};
}

// Checks that the salvage reader does not call a replaced vote learned when damage hides the vote
// that replaced it.  Random damage hardly ever strikes that very block.  So this function writes
// two votes for different values at one position, and then marks the position as learned, each in a
// LevelDB table of its own.  Then it damages the second vote.
std::optional<AuditFinding> audit_replaced_vote(AuditedCopy& copy,
                                                const Restored& restored,
                                                std::uint64_t key) {
  const Position position = std::max(restored.end->next(), restored.begin.position);
  const auto vote = [](Position at, std::uint64_t ballot, const char* text) {
    return Action{at,
                  {ballot},
                  {ballot},
                  false,
                  Value::append(std::make_shared<const std::string>(text), {})};
  };
  std::vector<Action> chosen;
  for (const Action& open : restored.unlearned)
    chosen.push_back(vote(open.position, 2, "earlier"));
  chosen.push_back(vote(position, 2, "the chosen vote"));
  const std::vector<Action> votes[] = {{vote(position, 1, "the replaced vote")}, {chosen.back()}};
  for (Action& action : chosen)
    action.learned = true;
  for (const std::vector<Action>& actions : {votes[0], votes[1], chosen}) {
    const auto written =
        copy.store()
            .write({.metadata = {}, .actions = runs_of(actions), .count = restored.metadata.count})
            .and_then([&] { return copy.store().flush(); });
    if (!written) return against_stored(written.error().text);
  }
  copy.finish_compactions();
  if (key % 2 == 0) copy.store().close();
  for (const auto& [path, bytes] : copy.files().snapshot().files) {
    const std::size_t at = bytes.find(*chosen.back().value->bytes);
    if (path.ends_with(".ldb") && at != std::string::npos)
      copy.files().damage({path, at}, sim::FileSystem::Damage::kBit, key);
  }
  if (copy.salvaged_at(position).value_or(*chosen.back().value) == chosen.back().value)
    return std::nullopt;
  return AuditFinding{
      &properties::kBackups,
      "damage hides a vote, and the salvage reader calls the one before it learned"};
}

// Removes the file, empties it, or puts `older` under its name.  Returns what has happened to it.
std::string take_away(AuditedCopy& copy,
                      const std::string& path,
                      const std::string& older,
                      std::uint64_t key) {
  if (key % 3 == 0) {
    copy.files().truncate(*copy.files().find(path), 0);
    return path + " is emptied";
  }
  HOLDFAST_CHECK(copy.files().remove(path) == sim::FileError::kNone);
  if (key % 3 == 1 || older.empty()) return path + " is removed";
  std::shared_ptr<sim::File> file;
  HOLDFAST_CHECK(copy.files().open(path, sim::FileSystem::Existing::kKeep, &file) ==
                 sim::FileError::kNone);
  copy.files().write(*file, 0, older);
  return path + " is replaced by an older copy";
}

// Takes a file away from the open store, between two writes.  The store must notice that in
// look_at_files(), and when it is closed.  Unless the file was a LevelDB table, the store must then
// open again with all that it had.
std::optional<AuditFinding> audit_taken_file(AuditedCopy& copy, std::uint64_t key) {
  constexpr std::array<std::string_view, 8> kKinds = {
      ".log", ".log", ".log", ".log", ".ldb", "MANIFEST", "CURRENT", storage::kSyncedName};
  const std::string_view kind = kKinds.at(mix(key, 2) % kKinds.size());
  auto store = copy.members_store();
  const auto before = store->open();
  if (!before) return against_stored(before.error().text);
  if (!before->end) return std::nullopt;
  Position next = std::max(before->end->next(), before->begin.position);
  // The store writes whole pages, so writing a smaller entry could refill an emptied write-ahead
  // log, and leave nothing to detect.
  const auto entry = std::make_shared<const std::string>(storage::kLogPageBytes, 'e');
  const auto append = [&] {
    const Action action{std::exchange(next, next.next()), {1}, {1}, true, Value::append(entry, {})};
    return store->write({.metadata = {}, .actions = {action}, .count = before->metadata.count});
  };
  copy.finish_compactions();
  const std::string path = copy.newest(kind);
  HOLDFAST_CHECK(append().has_value());
  const bool grows = kind == ".log" || kind == storage::kSyncedName;
  const std::string what = take_away(copy, path, grows ? copy.bytes(path) : "", mix(key, 4));
  const auto against = [&](const std::string& text) {
    return AuditFinding{&properties::kDurability, what + " while the store is open, " + text};
  };
  HOLDFAST_CHECK(append().has_value());
  // If SYNCED was emptied, that write has filled it again, so there is nothing left to detect.
  if (kind == storage::kSyncedName && mix(key, 4) % 3 == 0) return std::nullopt;
  if (mix(key, 5) % 2 == 0 && store->look_at_files()) return against("but a look misses that");
  if (!store->close()) return against("but the stop misses that");
  if (kind == ".ldb") return std::nullopt;
  store = copy.members_store();
  const auto after = store->open();
  copy.finish_compactions();
  if (!after) return against("and the next start fails: " + after.error().text);
  if (after->learned.positions() == before->learned.positions() + 2 &&
      after->unlearned == before->unlearned) {
    return std::nullopt;
  }
  return against("and records are gone after a clean restart");
}

// A member finds damage while its clock is a month ahead, and restarts when the clock is right.  A
// day later, the finding must no longer be recent.
std::optional<AuditFinding> audit_wrong_clock(AuditedCopy& copy) {
  constexpr std::uint64_t kDayMs = 86'400'000;
  constexpr std::uint64_t kRightMs = 20'000 * kDayMs;
  storage::FileEnv env(copy.port());
  HOLDFAST_CHECK(storage::note_damage(env, copy.directory(), "a read has failed"));
  std::vector<storage::PastFinding> findings;
  for (const std::uint64_t now_ms : {kRightMs + 30 * kDayMs, kRightMs, kRightMs + kDayMs}) {
    const auto store = copy.members_store(now_ms);
    const auto opened = store->open();
    copy.finish_compactions();
    if (!opened) return against_stored(opened.error().text);
    findings = store->findings();
  }
  if (!findings.empty() && findings.back().at_ms <= kRightMs) return std::nullopt;
  return AuditFinding{&properties::kRepaired,
                      "damage that was found under a wrong clock is forgotten, or is still recent "
                      "a day after a start with the right clock"};
}

// A repair that cannot rename the folder must blame the file system, because a member that blames
// its disk gets that disk replaced.  On an ordinary file system the repair must then succeed.
std::optional<AuditFinding> audit_fixed_folder(AuditedCopy& copy, std::uint64_t key) {
  const auto start = [&](Files& files) {
    const auto store = copy.members_store(0, &files);
    auto opened = store->open();
    copy.finish_compactions();
    return opened;
  };
  const auto before = start(copy.port());
  if (!before) return against_stored(before.error().text);
  if (!before->end) return std::nullopt;
  copy.bytes(copy.newest("CURRENT")).front() = '?';
  FilesWithFixedFolder fixed(copy.port(), copy.directory(), key % 2 == 0 ? EXDEV : EBUSY);
  const auto against = [](const std::string& text) {
    return AuditFinding{&properties::kRepaired, "a repair cannot rename the folder, " + text};
  };
  const auto refused = start(fixed);
  if (refused) return against("but the start succeeds");
  if (refused.error().kind != StoreError::Kind::kForeign)
    return against("and blames the disk: " + refused.error().text);
  const auto after = start(copy.port());
  if (!after) return against("and fails on an ordinary file system too: " + after.error().text);
  if (after->learned == before->learned) return std::nullopt;
  return against("and entries are gone after a repair on an ordinary file system");
}

// Flips a bit in the last kilobyte that was written to the write-ahead log `log`.  Also removes the
// file SYNCED, so that the store cannot learn from it that those bytes were durable.
void flip_last_write(AuditedCopy& copy, const std::string& log, std::uint64_t key) {
  const std::size_t written = copy.intact_bytes(log);
  const std::size_t end = written + storage::kLogSectorBytes +
                          (1 + (written - 1) / storage::kSectorData) *
                              (storage::kLogSectorBytes - storage::kSectorData);
  const std::size_t span = std::min(written, std::size_t{64} << mix(key, 2) % 5);
  copy.files().damage({log, end - 1 - mix(key, 3) % span}, sim::FileSystem::Damage::kBit, key);
  maybe(copy.files().remove(copy.directory() + "/" + storage::kSyncedName) ==
        sim::FileError::kNone);
}

// Cuts the file, or overwrites its end with zeros or with other bytes.
void destroy_last_page(AuditedCopy& copy, const std::string& log, std::uint64_t key) {
  const std::size_t last =
      (1 + (copy.intact_bytes(log) - 1) / storage::kSectorData) * storage::kLogSectorBytes;
  std::string& bytes = copy.bytes(log);
  const std::size_t size = bytes.size();
  bytes.resize(last - last % storage::kLogPageBytes);
  if (key % 3 != 0) bytes.resize(size, key % 3 == 1 ? '\0' : 'x');
}

}  // namespace

std::optional<AuditFinding> audit_directory(const sim::FileSystemImage& files,
                                            const std::string& directory,
                                            std::uint64_t key) {
  if (const std::uint64_t choice = mix(key, 7) % 64; choice < 2) {
    AuditedCopy further(files, directory);
    auto found = choice == 0 ? audit_wrong_clock(further) : audit_fixed_folder(further, key);
    if (found) return found;
  }
  AuditedCopy copy(files, directory);
  if (mix(key, 6) % 8 == 0) return audit_taken_file(copy, key);
  const auto restored = copy.open({.database = {}, .verifies_at_start = true});
  if (!restored) return against_stored(restored.error().text);
  if (!restored->end) return std::nullopt;
  const Position bound = garbage_bound(restored->begin);
  const auto read_all = [&] { return copy.store().read({}, Position::max(), SIZE_MAX); };
  const auto intact =
      copy.store().erase_below(bound, SIZE_MAX).and_then([&](std::size_t) { return read_all(); });
  if (!intact) return against_stored(intact.error().text);
  IntervalSet learned;
  for (const Action& action : *intact) {
    if (action.position < bound) {
      return against_stored("position " + std::to_string(action.position.value) +
                            " is deleted, but can be read");
    }
    if (action.learned && action.position >= restored->begin.position) learned.add(action.position);
  }
  if (learned != restored->learned)
    return against_stored("a start and a read disagree on the learned positions");
  if (mix(key, 3) % 8 == 0) return audit_replaced_vote(copy, *restored, key);
  if (mix(key, 1) % 2 == 0) return audit_scrub(copy, *restored, key);
  copy.finish_compactions();
  if (!copy.files().flip_bit(".ldb", key)) return std::nullopt;
  const auto damaged = read_all();
  if (!damaged || *damaged == *intact) return std::nullopt;
  return against_stored(
      "after a bit of a table is flipped, a read returns other records, and no error");
}

std::optional<AuditFinding> audit_last_write(const sim::FileSystemImage& files,
                                             const std::string& directory,
                                             std::uint64_t key) {
  AuditedCopy copy(files, directory);
  const std::string log = copy.newest(".log");
  const std::size_t written = copy.intact_bytes(log);
  if (written == 0) return std::nullopt;
  const bool flips = mix(key, 4) % 2 == 0;
  (flips ? flip_last_write : destroy_last_page)(copy, log, key);
  // If the damage has struck only padding, or has put zeros where zeros were, no data is lost and
  // there is nothing to detect.
  if (copy.intact_bytes(log) == written) return std::nullopt;
  const bool checks = mix(key, 1) % 4 == 0;
  if (checks ? !copy.passes_check() : !copy.open()) return std::nullopt;
  return AuditFinding{&properties::kDurability,
                      (flips ? "a bit flips at the end of " + log + " and the power fails, but "
                             : "the last page of " + log + " is destroyed, but ") +
                          (checks ? "a check" : "a start") + " misses the loss of synced writes"};
}

}  // namespace holdfast::scenarios
