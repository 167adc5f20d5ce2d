#include "sim/disk/sim_files.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "sim/disk/disk_threads.h"

namespace holdfast::sim {
namespace {

// Each change of a file or directory is added to a running hash of the disk's activity, with one of
// these numbers for its kind.
enum Change : std::uint64_t {
  kWritten = 1,
  kSynced,
  kOpened,
  kRemoved,
  kRenamed,
  kMadeDirectory,
  kRemovedDirectory,
  kSyncedDirectory,
  kTruncated,
  kLinked,
  kExtended,
  kReserved,
};

// Each kind of random decision has its own number, so that the decisions are independent.
enum FileStream : std::uint64_t { kErrorStream = 101, kPartStream };

}  // namespace

class SimFiles::Handle final : public OpenFile {
 public:
  Handle(SimFiles& files, std::shared_ptr<File> file, const std::string& path)
      : files_(files),
        life_(files.life_),
        file_(files.keep_open(std::move(file))),
        name_hash_(hash_bytes(path)) {}

  int read(std::uint64_t at, std::size_t bytes, char* to, std::size_t* got) const override {
    *got = 0;
    if (files_.begin(DiskOperation::kRead, Effect::kReads, life_) != Verdict::kGo) return EIO;
    if (file_->has_bad_sector(at, at + bytes)) return EIO;
    const std::uint64_t size = file_->size();
    *got = std::min<std::uint64_t>(bytes, size - std::min(at, size));
    const std::size_t stored = at < file_->bytes.size() ? file_->bytes.copy(to, *got, at) : 0;
    std::fill(to + stored, to + *got, '\0');
    return 0;
  }

  int write(std::uint64_t at, std::string_view bytes) override {
    files_.pass();
    if (!files_.plain(life_)) return files_.write_guarded(*file_, life_, at, bytes);
    files_.write(*file_, at, bytes);
    return 0;
  }

  int truncate(std::uint64_t bytes) override {
    if (files_.begin(DiskOperation::kAppend, Effect::kChanges, life_) != Verdict::kGo) return EIO;
    files_.files_.truncate(*file_, bytes);
    files_.changed(kTruncated, [bytes] { return bytes; });
    return 0;
  }

  int write_back(std::uint64_t from, std::uint64_t to, WriteBack) override {
    HOLDFAST_REQUIRE(from < to && to <= file_->bytes.size(), from, to, file_->bytes.size());
    const Verdict verdict = files_.begin(DiskOperation::kSync, Effect::kReads, life_);
    if (verdict == Verdict::kFails) files_.files_.fail_sync(*file_);
    return verdict == Verdict::kGo ? 0 : EIO;
  }

  int sync() override {
    const Verdict verdict = files_.begin(DiskOperation::kSync, Effect::kChanges, life_);
    if (verdict == Verdict::kFails) files_.files_.fail_sync(*file_);
    if (verdict != Verdict::kGo) return EIO;
    files_.files_.sync(*file_);
    files_.changed(kSynced, [this] { return name_hash_; });
    return 0;
  }

 private:
  SimFiles& files_;
  const std::uint64_t life_;
  const std::shared_ptr<File> file_;
  const std::uint64_t name_hash_;
};

class SimFiles::Lock final : public HeldLock {
 public:
  Lock(SimFiles& files, std::string path)
      : files_(files),
        path_(std::move(path)),
        life_(files.life_) {}

  ~Lock() override {
    if (life_ == files_.life_) files_.locks_.erase(path_);
  }

  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;

 private:
  SimFiles& files_;
  const std::string path_;
  const std::uint64_t life_;
};

SimFiles::SimFiles(FileSystem& files, std::uint64_t key, DiskFaultCounts& faults)
    : files_(files),
      key_(key),
      faults_(faults) {}

void SimFiles::set_errors(DiskOperation operation, std::uint32_t per_million) {
  HOLDFAST_REQUIRE(per_million <= 1'000'000, per_million);
  errors_[static_cast<std::size_t>(operation)].per_million = per_million;
  rearm();
}

void SimFiles::fail_nth(DiskOperation operation, std::uint64_t n) {
  HOLDFAST_REQUIRE(n > 0);
  errors_[static_cast<std::size_t>(operation)].nth = n;
  rearm();
}

void SimFiles::clear_errors() {
  for (ErrorRule& rule : errors_) {
    rule.per_million = 0;
    rule.nth = 0;
  }
  rearm();
}

void SimFiles::set_free_space(std::uint64_t bytes) {
  limited_ = true;
  capacity_bytes_ = used_bytes() + bytes;
  rearm();
}

void SimFiles::clear_free_space() {
  limited_ = false;
  rearm();
}

void SimFiles::die() {
  dead_ = true;
  dying_ = false;
  rearm();
}

void SimFiles::die_after(std::uint64_t changes, std::uint64_t tear) {
  dying_ = true;
  changes_left_ = changes;
  tear_ = tear;
  rearm();
}

void SimFiles::cancel_death() {
  dying_ = false;
  rearm();
}

void SimFiles::begin_life() {
  HOLDFAST_REQUIRE(background_.empty(), background_.size());
  ++life_;
  dead_ = false;
  dying_ = false;
  locks_.clear();
  open_files_.clear();
  rearm();
}

void SimFiles::rearm() {
  armed_ = dead_ || dying_ || limited_ ||
           std::any_of(errors_.begin(), errors_.end(), [](const ErrorRule& rule) {
             return rule.per_million > 0 || rule.nth > 0;
           });
}

void SimFiles::pass() {
  if (threads_ != nullptr) threads_->pass();
}

SimFiles::Verdict SimFiles::begin(DiskOperation operation, Effect effect, std::uint64_t life) {
  pass();
  return admit(operation, effect, life);
}

SimFiles::Verdict SimFiles::admit(DiskOperation operation, Effect effect, std::uint64_t life) {
  if (life != life_) return Verdict::kDead;
  return armed_ ? judge(operation, effect) : Verdict::kGo;
}

SimFiles::Verdict SimFiles::judge(DiskOperation operation, Effect effect) {
  if (dead_) return Verdict::kDead;
  if (dying_ && effect == Effect::kChanges) {
    if (changes_left_ == 0) {
      die();
      return Verdict::kCut;
    }
    --changes_left_;
  }
  if (!error_strikes(operation)) return Verdict::kGo;
  faults_.add(error_fault(operation));
  return Verdict::kFails;
}

bool SimFiles::error_strikes(DiskOperation operation) {
  ErrorRule& rule = errors_[static_cast<std::size_t>(operation)];
  const std::uint64_t call = rule.calls++;
  if (rule.nth > 0 && --rule.nth == 0) {
    rearm();
    return true;
  }
  if (rule.per_million == 0) return false;
  const std::uint64_t kind = static_cast<std::uint64_t>(operation);
  return mix(mix(key_, kErrorStream + kind * 1'000), call) % 1'000'000 < rule.per_million;
}

template <typename Detail>
void SimFiles::changed(std::uint64_t what, Detail detail) {
  ++changes_;
  if (accounts_) digest_ = mix(digest_ ^ what, detail());
}

int SimFiles::finish(FileError error, std::uint64_t what, const std::string& path) {
  if (error != FileError::kNone) return errno_of(error);
  changed(what, [&] { return hash_bytes(path); });
  return 0;
}

template <typename Change>
int SimFiles::change_names(std::uint64_t what, const std::string& path, Change change) {
  if (begin(DiskOperation::kDirectory, Effect::kChanges, life_) != Verdict::kGo) return EIO;
  return finish(change(), what, path);
}

void SimFiles::write(File& file, std::uint64_t at, std::string_view bytes) {
  files_.write(file, at, bytes);
  changed(kWritten, [&] { return hash_bytes(bytes); });
}

void SimFiles::write_part(File& file,
                          std::uint64_t at,
                          std::string_view bytes,
                          std::uint64_t choice) {
  const std::uint64_t random = mix(mix(key_, kPartStream), choice);
  const std::uint64_t end = files_.short_write_end(file, at, at + random % (bytes.size() + 1));
  write(file, at, bytes.substr(0, end - at));
}

int SimFiles::write_guarded(File& file,
                            std::uint64_t life,
                            std::uint64_t at,
                            std::string_view bytes) {
  const Verdict verdict = admit(DiskOperation::kAppend, Effect::kChanges, life);
  if (verdict == Verdict::kCut) write_part(file, at, bytes, tear_);
  if (verdict == Verdict::kFails) write_part(file, at, bytes, changes_);
  if (verdict != Verdict::kGo) return EIO;
  const std::uint64_t space = file.space();
  const std::uint64_t fits = limited_ ? space - std::min(at, space) + free_space() : bytes.size();
  if (bytes.size() > fits) {
    write(file, at, bytes.substr(0, files_.short_write_end(file, at, at + fits) - at));
    faults_.add(DiskFault::kFull);
    return ENOSPC;
  }
  write(file, at, bytes);
  return 0;
}

std::shared_ptr<File> SimFiles::keep_open(std::shared_ptr<File> file) {
  std::erase_if(open_files_, [](const std::weak_ptr<File>& open) { return open.expired(); });
  for (const std::weak_ptr<File>& open : open_files_)
    if (open.lock() == file) return open.lock();
  // The result gets a reference count of its own.  The count of `file` cannot tell whether the file
  // is open, because directories point to it too.
  const auto owner = std::make_shared<std::shared_ptr<File>>(std::move(file));
  std::shared_ptr<File> open(owner, owner->get());
  open_files_.push_back(open);
  return open;
}

std::uint64_t SimFiles::used_bytes() const {
  std::uint64_t used = files_.used_bytes();
  for (const std::weak_ptr<File>& open : open_files_)
    if (const auto file = open.lock(); file && file->links == 0) used += file->space();
  return used;
}

std::uint64_t SimFiles::free_space() const {
  return capacity_bytes_ - std::min(used_bytes(), capacity_bytes_);
}

int SimFiles::admit_growth(const File& file, std::uint64_t bytes) {
  if (begin(DiskOperation::kAppend, Effect::kChanges, life_) != Verdict::kGo) return EIO;
  if (!limited_ || bytes <= file.space() + free_space()) return 0;
  faults_.add(DiskFault::kFull);
  return ENOSPC;
}

int SimFiles::open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) {
  file->reset();
  const Effect effect = how == Opening::kRead ? Effect::kReads : Effect::kChanges;
  if (begin(DiskOperation::kOpen, effect, life_) != Verdict::kGo) return EIO;
  std::shared_ptr<File> found;
  if (how == Opening::kRead) {
    found = files_.find(path);
    if (!found) return ENOENT;
  } else {
    const auto existing =
        how == Opening::kKeep ? FileSystem::Existing::kKeep : FileSystem::Existing::kTruncate;
    const int error = finish(files_.open(path, existing, &found), kOpened, path);
    if (error != 0) return error;
  }
  *file = std::make_unique<Handle>(*this, std::move(found), path);
  return 0;
}

int SimFiles::lock(const std::string& path, std::unique_ptr<HeldLock>* held) {
  held->reset();
  if (begin(DiskOperation::kOpen, Effect::kChanges, life_) != Verdict::kGo) return EIO;
  if (locks_.contains(path)) return EAGAIN;
  std::shared_ptr<File> file;
  const int error = finish(files_.open(path, FileSystem::Existing::kKeep, &file), kOpened, path);
  if (error != 0) return error;
  locks_.insert(path);
  *held = std::make_unique<Lock>(*this, path);
  return 0;
}

bool SimFiles::exists(const std::string& path) {
  return !dead_ && files_.exists(path);
}

int SimFiles::size(const std::string& path, std::uint64_t* bytes) {
  *bytes = 0;
  if (begin(DiskOperation::kOpen, Effect::kReads, life_) != Verdict::kGo) return EIO;
  const std::shared_ptr<File> file = files_.find(path);
  if (!file) return ENOENT;
  *bytes = file->size();
  return 0;
}

int SimFiles::remove(const std::string& path) {
  return change_names(kRemoved, path, [&] { return files_.remove(path); });
}

int SimFiles::rename(const std::string& from, const std::string& to) {
  return change_names(kRenamed, from, [&] { return files_.rename(from, to); });
}

int SimFiles::link(const std::string& from, const std::string& to) {
  return change_names(kLinked, to, [&] { return files_.link(from, to); });
}

int SimFiles::extend(File& file, std::uint64_t bytes) {
  HOLDFAST_REQUIRE(bytes > file.size(), bytes, file.size());
  if (const int error = admit_growth(file, bytes)) return error;
  files_.set_length(file, bytes);
  changed(kExtended, [bytes] { return bytes; });
  return 0;
}

int SimFiles::reserve(File& file, std::uint64_t bytes) {
  if (const int error = admit_growth(file, bytes)) return error;
  files_.set_reserved(file, std::max(file.reserved, bytes));
  changed(kReserved, [bytes] { return bytes; });
  return 0;
}

int SimFiles::sync_everything() {
  if (begin(DiskOperation::kSync, Effect::kChanges, life_) != Verdict::kGo) return EIO;
  files_.sync_everything();
  changed(kSynced, [] { return 0U; });
  return 0;
}

int SimFiles::make_directory(const std::string& path) {
  return change_names(kMadeDirectory, path, [&] { return files_.make_directory(path); });
}

int SimFiles::remove_directory(const std::string& path) {
  return change_names(kRemovedDirectory, path, [&] { return files_.remove_directory(path); });
}

int SimFiles::list(const std::string& path, std::vector<std::string>* names) {
  names->clear();
  if (begin(DiskOperation::kDirectory, Effect::kReads, life_) != Verdict::kGo) return EIO;
  return errno_of(files_.list(path, names));
}

int SimFiles::sync_directory(const std::string& path) {
  return change_names(kSyncedDirectory, path, [&] { return files_.sync_directory(path); });
}

void SimFiles::schedule(void (*work)(void*), void* argument) {
  background_.push_back({.function = work, .argument = argument});
}

bool SimFiles::run_one() {
  if (background_.empty()) return false;
  const Work work = background_.front();
  background_.pop_front();
  work.function(work.argument);
  return true;
}

bool SimFiles::wait_for_lock() {
  if (threads_ == nullptr || !threads_->inside()) return false;
  threads_->give_way();
  return true;
}

bool SimFiles::wait_for_work() {
  return wait_for_lock() || run_one();
}

void SimFiles::drain() {
  if (background_.empty()) return;
  const RunningFiles running(*this);
  while (run_one()) {
  }
}

}  // namespace holdfast::sim
