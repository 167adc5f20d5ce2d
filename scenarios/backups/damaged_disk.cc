#include "scenarios/backups/damaged_disk.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/hash.h"

#include "sim/disk/sim_files.h"
#include "storage/files/file_checks.h"
#include "storage/files/file_env.h"
#include "storage/files/log_sectors.h"
#include "storage/known_state.h"
#include "storage/repair/replacement.h"

namespace holdfast::scenarios {
namespace {

constexpr int kRoundsToFind = 2;
constexpr std::array<std::string_view, 17> kFileKinds{".ldb",
                                                      ".ldb",
                                                      ".ldb",
                                                      ".ldb",
                                                      ".ldb",
                                                      ".ldb",
                                                      ".ldb",
                                                      ".log",
                                                      ".log",
                                                      ".log",
                                                      "MANIFEST",
                                                      "CURRENT",
                                                      "SYNCED",
                                                      "STATE",
                                                      "CHECKPOINT",
                                                      "damage",
                                                      "findings"};
const std::string kUsersFile = std::string("/") + storage::kUsersFolder + "/saved";

}  // namespace

DamagedDisk::DamagedDisk(sim::FileSystem& files, std::string directory, std::uint64_t key)
    : files_(files),
      directory_(std::move(directory)),
      spared_(key % 8 == 0 ? ".log" : storage::kSyncedName) {}

void DamagedDisk::write(const std::string& path, const std::string& bytes) {
  std::shared_ptr<sim::File> file;
  HOLDFAST_CHECK(
      files_.open(path, sim::FileSystem::Existing::kTruncate, &file) == sim::FileError::kNone,
      path);
  files_.write(*file, 0, bytes);
  files_.sync(*file);
  maybe(files_.sync_directory(path.substr(0, path.rfind('/'))) == sim::FileError::kNone);
}

std::uint64_t DamagedDisk::used_bytes(const std::string& path) {
  const std::uint64_t size = files_.find(path)->bytes.size();
  if (!path.ends_with(".log")) return size;
  sim::DiskFaultCounts no_faults;
  sim::SimFiles port(files_, 0, no_faults);
  storage::FileEnv env(port);
  storage::LogScan scan;
  maybe(storage::scan_log_file(env, path, scan).ok());
  const std::uint64_t sectors =
      1 + (scan.intact_bytes + storage::kSectorData - 1) / storage::kSectorData;
  return std::min(size, sectors * storage::kLogSectorBytes);
}

std::optional<sim::DamageSite> DamagedDisk::choose_site(std::uint64_t key) {
  std::vector<std::string> names;
  if (files_.list(directory_, &names) != sim::FileError::kNone || opened_ == nullptr)
    return std::nullopt;
  std::vector<std::string> paths;
  for (std::size_t i = 0; i < kFileKinds.size() && paths.empty(); ++i) {
    const std::string_view kind =
        kFileKinds.at((mix(key, 1) % kFileKinds.size() + i) % kFileKinds.size());
    if (kind == storage::kSyncedName && kind == spared_) continue;
    for (const std::string& name : names) {
      const std::string path = directory_ + "/" + name;
      if (name.find(kind) != std::string::npos && used_bytes(path) > 0) paths.push_back(path);
    }
  }
  if (paths.empty()) return std::nullopt;
  const std::string& path = paths[mix(key, 2) % paths.size()];
  const std::uint64_t used = used_bytes(path);
  if (!path.ends_with(".log") ||
      (spared_ != ".log" && !may_synced_be_old_ && mix(key, 5) % 3 != 0)) {
    before_damage(path);
    return sim::DamageSite{path, mix(key, 3) % used};
  }
  // The store must find a flipped bit in a write-ahead log even if the file SYNCED is out of date,
  // so SYNCED is not synced here.  The log's last write is the hardest case, so half of the flips
  // go there.
  note_damage(path);
  const std::uint64_t last = mix(key, 6) % 2 == 0 ? used : std::min(used, storage::kLogSectorBytes);
  return sim::DamageSite{.path = path, .at = used - 1 - mix(key, 3) % last, .only_flips = true};
}

void DamagedDisk::before_damage(const std::string& path) {
  // A real member syncs the file SYNCED once a second, and real damage mostly strikes writes that
  // are older than that.  So SYNCED is made durable before the damage.
  if (const auto synced = files_.find(directory_ + "/" + storage::kSyncedName))
    files_.sync(*synced);
  note_damage(path);
}

void DamagedDisk::note_damage(const std::string& path) {
  if (!std::exchange(made_users_file_, true)) {
    maybe(files_.make_directory(directory_ + "/" + storage::kUsersFolder) == sim::FileError::kNone);
    maybe(files_.sync_directory(directory_) == sim::FileError::kNone);
    write(directory_ + kUsersFile, kUsersFile);
  }
  if (path.ends_with(".ldb") && (!is_damaged_ || !tables_.empty())) {
    tables_[path] = files_.find(path);
  } else {
    tables_.clear();
  }
  struck_ = files_.look_up(directory_).directory;
  is_damaged_ = was_ever_damaged_ = true;
  scrubs_left_ = kRoundsToFind;
}

void DamagedDisk::on_wiped() {
  opened_ = nullptr;
  tables_.clear();
  scrubs_left_ = 0;
  is_damaged_ = made_users_file_ = false;
}

void DamagedDisk::on_put_back() {
  on_wiped();
  opened_ = files_.look_up(directory_).directory;
  is_damaged_ = was_ever_damaged_;
  if (is_damaged_) scrubs_left_ = kRoundsToFind;
}

void DamagedDisk::on_boot(bool keeps_state_file) {
  const auto file = files_.find(directory_ + "/" + storage::kStateName);
  state_file_ = file && keeps_state_file ? std::optional(file->bytes) : std::nullopt;
}

bool DamagedDisk::on_opened() {
  may_synced_be_old_ = false;
  const auto before = std::exchange(opened_, files_.look_up(directory_).directory);
  const bool is_rebuilt = before != nullptr && before != opened_;
  const auto is_gone = [&](const auto& table) { return files_.find(table.first) != table.second; };
  if ((is_rebuilt && struck_ != opened_) ||
      (!tables_.empty() && std::ranges::all_of(tables_, is_gone))) {
    is_damaged_ = false;
    scrubs_left_ = 0;
    tables_.clear();
  }
  if (!is_rebuilt && state_file_) write(directory_ + "/" + storage::kStateName, *state_file_);
  return is_rebuilt;
}

void DamagedDisk::on_scrubbed() {
  scrubs_left_ = std::max(scrubs_left_ - 1, 0);
}

bool DamagedDisk::has_damaged_copy() const {
  return files_.exists(directory_ + storage::kDamagedEnding);
}

bool DamagedDisk::has_users_file() const {
  const auto file = files_.find(directory_ + kUsersFile);
  return !made_users_file_ || (file != nullptr && file->bytes == kUsersFile);
}

}  // namespace holdfast::scenarios
