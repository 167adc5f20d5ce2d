// The store of release 0.1.0 on simulated files: its own PaddedEnv, over an Env that does what
// LevelDB's default one does on Linux.

#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <storage/durable_store.h>
#include <storage/null_logger.h>

// PaddedEnv has no header: in production a process has one, and here each life of a member.
#include <real/server/padded_env.cc>  // NOLINT(bugprone-suspicious-include): see above

#include "scenarios/releases/0.1.0/parts.h"

namespace holdfast::plugged {
namespace {

using leveldb::Slice;
using leveldb::Status;

Status status_of(int error, const std::string& path) {
  if (error == 0) return Status::OK();
  const std::string text = real::system_text(error);
  return error == ENOENT ? Status::NotFound(path, text) : Status::IOError(path, text);
}

class PlainFile final : public leveldb::SequentialFile,
                        public leveldb::RandomAccessFile,
                        public leveldb::WritableFile {
 public:
  PlainFile(const Mount& mount, std::string path, std::unique_ptr<plug::File> file)
      : mount_(mount),
        path_(std::move(path)),
        file_(std::move(file)) {}

  ~PlainFile() override { (void)Close(); }

  Status Read(std::size_t bytes, Slice* result, char* scratch) override {
    std::size_t got = 0;
    const int error = file_->read(at_, bytes, scratch, &got);
    *result = Slice(scratch, got);
    at_ += got;
    return status_of(error, path_);
  }

  Status Skip(std::uint64_t bytes) override {
    at_ += bytes;
    return Status::OK();
  }

  // LevelDB maps such files, and refuses to read beyond the end.
  Status Read(std::uint64_t at, std::size_t bytes, Slice* result, char* scratch) const override {
    std::size_t got = 0;
    int error = file_->read(at, bytes, scratch, &got);
    if (error == 0 && got < bytes) error = EINVAL;
    *result = Slice(scratch, error == 0 ? got : 0);
    return status_of(error, path_);
  }

  Status Append(const Slice& bytes) override {
    buffer_.append(bytes.data(), bytes.size());
    return Status::OK();
  }

  Status Flush() override {
    if (buffer_.empty()) return Status::OK();
    const std::string bytes = std::exchange(buffer_, {});
    return status_of(file_->write(std::exchange(at_, at_ + bytes.size()), bytes), path_);
  }

  Status Close() override { return Flush(); }

  Status Sync() override {
    if (path_.find("/MANIFEST") != std::string::npos) {
      const std::string directory = mount_.within(storage::parent_directory(path_));
      const int error = mount_.files().sync_directory(directory);
      if (error != 0) return status_of(error, path_);
    }
    const Status flushed = Flush();
    return flushed.ok() ? status_of(file_->sync(), path_) : flushed;
  }

 private:
  const Mount& mount_;
  const std::string path_;
  const std::unique_ptr<plug::File> file_;
  std::uint64_t at_ = 0;
  std::string buffer_;
};

struct Lock final : leveldb::FileLock {
  std::shared_ptr<void> held;
};

class PlainEnv final : public leveldb::Env {
 public:
  explicit PlainEnv(Mount& mount) : mount_(mount), files_(mount.files()) {}

  Status NewSequentialFile(const std::string& path, leveldb::SequentialFile** file) override {
    return open(path, plug::Opening::kRead, file);
  }

  Status NewRandomAccessFile(const std::string& path, leveldb::RandomAccessFile** file) override {
    return open(path, plug::Opening::kRead, file);
  }

  Status NewWritableFile(const std::string& path, leveldb::WritableFile** file) override {
    return open(path, plug::Opening::kEmpty, file);
  }

  bool FileExists(const std::string& path) override { return files_.exists(mount_.within(path)); }

  Status GetChildren(const std::string& path, std::vector<std::string>* names) override {
    const int error = files_.list(mount_.within(path), names);
    if (error != 0 && error != ENOENT) mount_.note_misleading();
    const auto is_log = [](const std::string& name) { return name.ends_with(".log"); };
    mount_.note_logs(static_cast<std::size_t>(std::ranges::count_if(*names, is_log)));
    return status_of(error, path);
  }

  Status RemoveFile(const std::string& path) override {
    return status_of(files_.remove(mount_.within(path)), path);
  }

  Status CreateDir(const std::string& path) override {
    return status_of(files_.make_directory(mount_.within(path)), path);
  }

  Status RemoveDir(const std::string& path) override {
    return status_of(files_.remove_directory(mount_.within(path)), path);
  }

  Status GetFileSize(const std::string& path, std::uint64_t* bytes) override {
    return status_of(files_.size(mount_.within(path), bytes), path);
  }

  Status RenameFile(const std::string& from, const std::string& to) override {
    return status_of(files_.rename(mount_.within(from), mount_.within(to)), from);
  }

  Status LockFile(const std::string& path, leveldb::FileLock** result) override {
    auto lock = std::make_unique<Lock>();
    const int error = files_.lock(mount_.within(path), &lock->held);
    *result = error == 0 ? lock.release() : nullptr;
    return status_of(error, "lock " + path);
  }

  Status UnlockFile(leveldb::FileLock* lock) override {
    delete lock;
    return Status::OK();
  }

  void Schedule(void (*work)(void*), void* argument) override { files_.schedule(work, argument); }

  void StartThread(void (*)(void*), void*) override {
    HOLDFAST_UNREACHABLE("LevelDB 1.23 starts no thread through its Env");
  }

  Status GetTestDirectory(std::string* path) override { return Status::NotSupported(*path); }

  Status NewLogger(const std::string&, leveldb::Logger** logger) override {
    *logger = new storage::NullLogger;
    return Status::OK();
  }

  std::uint64_t NowMicros() override { return 0; }

  void SleepForMicroseconds(int) override {}

 private:
  template <typename Interface>
  Status open(const std::string& path, plug::Opening how, Interface** result) {
    std::unique_ptr<plug::File> file;
    const int error = files_.open(mount_.within(path), how, &file);
    *result = error == 0 ? new PlainFile(mount_, path, std::move(file)) : nullptr;
    return status_of(error, path);
  }

  Mount& mount_;
  plug::Files& files_;
};

// A store and all that it stands on.
struct Stack {
  Stack(const plug::Settings& settings, std::shared_ptr<Mount> own)
      : mount(std::move(own)),
        plain(*mount) {
    padded.target_ = &plain;
    // It would lower the priority of the simulator's thread.
    padded.gives_way_ = true;
    const auto sync_directory = [this](const std::string& path) {
      return mount->files().sync_directory(path == mount->path() ? "/" : mount->within(path)) == 0;
    };
    // `compact_after_erased` stays as in production, which runs do not reach: this release crashes
    // inside LevelDB if a write fails while it waits for that compaction.
    const auto buffer = static_cast<std::size_t>(settings.numbers.at("write_buffer_bytes"));
    store = storage::make_durable_store(padded,
                                        sync_directory,
                                        mount->path() + settings.directory,
                                        {.database = {.write_buffer_bytes = buffer}});
  }

  const std::shared_ptr<Mount> mount;
  PlainEnv plain;
  real::PaddedEnv padded;
  std::shared_ptr<ReplicaStore> store;
};

}  // namespace

std::shared_ptr<ReplicaStore> make_store(const plug::Settings& settings,
                                         std::shared_ptr<Mount> mount) {
  const auto stack = std::make_shared<Stack>(settings, std::move(mount));
  return {stack, stack->store.get()};
}

}  // namespace holdfast::plugged
