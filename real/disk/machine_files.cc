#include "real/disk/machine_files.h"

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <leveldb/env.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "real/config/no_thread.h"
#include "real/disk/ballast.h"
#include "real/disk/sync_gaps.h"
#include "real/ports/worker.h"
#include "real/wire/descriptor.h"
#include "real/wire/monotonic.h"
#include "storage/files/paced_writes.h"

namespace holdfast::real {
namespace {

// This is the nice value of LevelDB's background thread.  On a busy core it gives the thread about
// a tenth of the processor time, which is more than the thread needs.
constexpr int kBackgroundNice = 10;

thread_local bool bypasses_cache = false;
// This points to the file that this thread last evicted from the kernel's page cache, so that
// consecutive reads of one file evict it only once.
thread_local const void* dropped_file = nullptr;

int result(int done) {
  return done == 0 ? 0 : errno;
}

// Like result(), but "not supported" counts as success, because a file system that lacks the call
// does not need it.
int result_if_supported(int done) {
  const int error = result(done);
  return error == EINVAL || error == ENOSYS || error == EOPNOTSUPP ? 0 : error;
}

Worker& background() {
  // The worker is never destroyed, because a database may still be open at exit.
  static Worker* const worker = [] {
    auto* const made = new Worker("hf-tables");
    // A failure to lower the thread's priority is ignored, because it only costs speed.
    made->add([] { (void)::setpriority(PRIO_PROCESS, 0, kBackgroundNice); });
    return made;
  }();
  return *worker;
}

class MachineFile : public OpenFile {
 public:
  MachineFile(Descriptor descriptor, SyncGaps& gaps)
      : descriptor_(std::move(descriptor)),
        gaps_(gaps) {}

  ~MachineFile() override {
    // `dropped_file` names the file last evicted from the page cache.  It is cleared, because a new
    // file at the same address would otherwise be taken for already evicted.
    if (dropped_file == this) dropped_file = nullptr;
  }

  MachineFile(const MachineFile&) = delete;
  MachineFile& operator=(const MachineFile&) = delete;

  int read(std::uint64_t at, std::size_t bytes, char* to, std::size_t* got) const final {
    // To bypass the page cache, the whole file is evicted from it, and not only the range to read,
    // because the kernel keeps cached pages that a range covers only in part.
    if (bypasses_cache && std::exchange(dropped_file, this) != this)
      (void)::posix_fadvise(descriptor_.get(), 0, 0, POSIX_FADV_DONTNEED);
    *got = 0;
    while (*got < bytes) {
      const ssize_t count =
          ::pread(descriptor_.get(), to + *got, bytes - *got, static_cast<off_t>(at + *got));
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return errno;
      if (count == 0) break;
      *got += static_cast<std::size_t>(count);
    }
    return 0;
  }

  int write(std::uint64_t at, std::string_view bytes) override {
    written_ += bytes.size();
    while (!bytes.empty()) {
      const ssize_t count =
          ::pwrite(descriptor_.get(), bytes.data(), bytes.size(), static_cast<off_t>(at));
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return errno;
      bytes.remove_prefix(static_cast<std::size_t>(count));
      at += static_cast<std::uint64_t>(count);
    }
    return 0;
  }

  int truncate(std::uint64_t bytes) final {
    return result(::ftruncate(descriptor_.get(), static_cast<off_t>(bytes)));
  }

  int write_back(std::uint64_t from, std::uint64_t to, WriteBack how) override {
    const unsigned wait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WAIT_AFTER;
    return result_if_supported(::sync_file_range(
        descriptor_.get(),
        static_cast<off_t>(from),
        static_cast<off_t>(to - from),
        how == WriteBack::kBegin ? SYNC_FILE_RANGE_WRITE : SYNC_FILE_RANGE_WRITE | wait));
  }

  int sync() override {
    const Instant began = monotonic_now();
    const int error = result(::fdatasync(descriptor_.get()));
    if (error == 0) gaps_.synced(std::exchange(written_, 0), began, monotonic_now());
    return error;
  }

 protected:
  const Descriptor descriptor_;
  SyncGaps& gaps_;

 private:
  // This counts the bytes written since the last sync.
  std::uint64_t written_ = 0;
};

// A LevelDB table file that is written to the disk in the pauses between syncs of the write-ahead
// log, if there are such pauses.  Its whole pieces go past the page cache if the file system allows
// that, because filling new pages takes more processor time than all else that a member does.
class PatientFile final : public MachineFile {
 public:
  PatientFile(const std::string& path, Descriptor descriptor, SyncGaps& gaps)
      : MachineFile(std::move(descriptor), gaps),
        synced_before_(gaps.synced_bytes()),
        unchanged_(open_descriptor(unchanged_beside(path), O_RDONLY)) {}

  int write(std::uint64_t at, std::string_view bytes) override {
    for (; is_direct_ && at % alignof(Piece) == 0 && bytes.size() >= sizeof(Piece);
         at += sizeof(Piece), bytes.remove_prefix(sizeof(Piece))) {
      const int error = write_directly(at, bytes.substr(0, sizeof(Piece)));
      is_direct_ = error != EINVAL;
      if (!is_direct_) break;
      if (error != 0) return error;
    }
    return MachineFile::write(at, bytes);
  }

  int write_back(std::uint64_t from, std::uint64_t to, WriteBack how) override {
    if (to <= direct_end_) return 0;
    const bool gap = how == WriteBack::kBegin && await_gap(to);
    const int error = MachineFile::write_back(from, to, gap ? WriteBack::kFinish : how);
    return error == 0 && gap ? flush_disk_cache() : error;
  }

  int sync() override { return result(::fdatasync(descriptor_.get())); }

 private:
  struct alignas(4096) Piece {
    std::array<char, storage::PacedWrites::kPieceBytes> bytes;
  };

  // Before the table is written up to the offset `to`, it waits until the write-ahead log has
  // synced `to / 2` bytes since the table was opened.  So the table is complete by the time that
  // the log holds half of the data for the next table.
  bool await_gap(std::uint64_t to) { return gaps_.wait(synced_before_ + to / 2); }

  // Returns EINVAL if the file system refuses O_DIRECT, which some do only at the first write.
  int write_directly(std::uint64_t at, std::string_view bytes) {
    if (!piece_) piece_ = std::make_unique_for_overwrite<Piece>();
    bytes.copy(piece_->bytes.data(), sizeof(Piece));
    if (::fcntl(descriptor_.get(), F_SETFL, O_DIRECT) != 0) return EINVAL;
    const bool gap = await_gap(at + sizeof(Piece));
    const int error = MachineFile::write(at, {piece_->bytes.data(), sizeof(Piece)});
    if (::fcntl(descriptor_.get(), F_SETFL, 0) != 0) return errno;
    if (error != 0) return error;
    direct_end_ = at + sizeof(Piece);
    return gap ? flush_disk_cache() : 0;
  }

  static std::string unchanged_beside(const std::string& path) {
    return path.substr(0, path.rfind('/') + 1) + "CURRENT";
  }

  // Flushes the disk's own write cache, so that the next sync of the write-ahead log need not wait
  // for it.  Syncing this file would also write its metadata, which can wait until it is complete.
  int flush_disk_cache() const {
    return unchanged_.is_open() ? result(::fdatasync(unchanged_.get())) : 0;
  }

  // This is the total number of bytes that write-ahead logs had synced when this file was opened.
  const std::uint64_t synced_before_;
  // This descriptor refers to LevelDB's file CURRENT, if it opened.  That file has no unsynced
  // data, so syncing it only flushes the disk's write cache.
  const Descriptor unchanged_;
  bool is_direct_ = true;
  // The offset up to which the file has been written past the page cache.
  std::uint64_t direct_end_ = 0;
  std::unique_ptr<Piece> piece_;
};

// A lock on a database directory.  It uses LevelDB's own locking, so it also excludes databases
// that this process opened through LevelDB directly, and not through the Files interface.
class Lock final : public HeldLock {
 public:
  explicit Lock(leveldb::FileLock* lock) : lock_(lock) {}

  ~Lock() override { (void)leveldb::Env::Default()->UnlockFile(lock_); }

  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;

 private:
  leveldb::FileLock* const lock_;
};

class MachineFiles final : public Files {
 public:
  int open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) override {
    const int flags = how == Opening::kRead   ? O_RDONLY
                      : how == Opening::kKeep ? O_RDWR | O_CREAT
                                              : O_RDWR | O_CREAT | O_TRUNC;
    Descriptor descriptor = open_descriptor(path, flags);
    if (!descriptor.is_open()) return errno;
    if (how == Opening::kPatient) {
      *file = std::make_unique<PatientFile>(path, std::move(descriptor), gaps_);
    } else {
      *file = std::make_unique<MachineFile>(std::move(descriptor), gaps_);
    }
    return 0;
  }

  int lock(const std::string& path, std::unique_ptr<HeldLock>* held) override {
    // LevelDB would create the file with the mode 0644.  A file that exists must not be opened
    // here, because closing it would release a lock that this process holds.
    open_descriptor(path, O_WRONLY | O_CREAT | O_EXCL).close();
    leveldb::FileLock* lock = nullptr;
    errno = 0;
    if (!leveldb::Env::Default()->LockFile(path, &lock).ok()) return errno != 0 ? errno : EAGAIN;
    *held = std::make_unique<Lock>(lock);
    return 0;
  }

  bool exists(const std::string& path) override { return ::access(path.c_str(), F_OK) == 0; }

  int size(const std::string& path, std::uint64_t* bytes) override {
    struct stat status {};

    const int error = result(::stat(path.c_str(), &status));
    *bytes = error == 0 ? static_cast<std::uint64_t>(status.st_size) : 0;
    return error;
  }

  int remove(const std::string& path) override { return result(::unlink(path.c_str())); }

  int rename(const std::string& from, const std::string& to) override {
    return result(std::rename(from.c_str(), to.c_str()));
  }

  int make_directory(const std::string& path) override {
    return result(::mkdir(path.c_str(), 0700));
  }

  int remove_directory(const std::string& path) override { return result(::rmdir(path.c_str())); }

  int list(const std::string& path, std::vector<std::string>* names) override {
    names->clear();
    std::error_code error;
    for (std::filesystem::directory_iterator at(path, error), end; !error && at != end;
         at.increment(error)) {
      names->push_back(at->path().filename());
    }
    return error.value();
  }

  int sync_directory(const std::string& path) override {
    const Descriptor directory = open_descriptor(path, O_RDONLY | O_DIRECTORY);
    return directory.is_open() ? result_if_supported(::fsync(directory.get())) : errno;
  }

  void schedule(void (*work)(void*), void* argument) override {
    try {
      background().add([work, argument] { work(argument); });
    } catch (const std::system_error& error) {
      // The background thread could not be started.  The process exits, because LevelDB holds its
      // mutex during this call, and would hang, waiting for work that never runs.
      std::_Exit(static_cast<int>(say_no_thread(error)));
    }
  }

  void pause(Duration time) override {
    leveldb::Env::Default()->SleepForMicroseconds(static_cast<int>(time.ns() / 1000));
  }

 private:
  SyncGaps gaps_{Duration::milliseconds(10)};
};

}  // namespace

void start_background_thread() {
  background();
}

void bypass_file_cache(bool is_on) {
  bypasses_cache = is_on;
  dropped_file = nullptr;
}

Files& machine_files() {
  // The object is never destroyed, because LevelDB's background thread may still use it at exit.
  static Files* const files = new BallastedFiles(*new MachineFiles, Ballast::give_up_for);
  return *files;
}

}  // namespace holdfast::real
