#include "storage/files/file_env.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

#include "storage/files/log_sectors.h"
#include "storage/files/null_logger.h"
#include "storage/files/paced_writes.h"
#include "storage/files/watched_file.h"

namespace holdfast::storage {

using leveldb::Slice;
using leveldb::Status;

namespace {

// A file's buffer is written out when it reaches this size, without waiting for the next sync.
std::size_t buffer_bytes() {
  return lowered(Limit::kFileBuffer, PacedWrites::kPieceBytes);
}

// A write-ahead log is normally extended with zeros ahead of its writes.  That is skipped while the
// average write batch is larger than this, because the zeros would cost more than they save.
constexpr std::size_t kPaddedBatchMax = 100 << 10;

bool is_log(const std::string& path) {
  return path.ends_with(".log");
}

enum class Part : std::uint8_t { kWholePieces, kAll };

// Buffers small writes, as LevelDB's own files do.  `Contents` determines the layout of the bytes
// in the file.
template <typename Contents>
class Writer final : public leveldb::WritableFile {
 public:
  Writer(std::unique_ptr<OpenFile> file, std::string path, Contents contents)
      : file_(std::move(file)),
        path_(std::move(path)),
        contents_(std::move(contents)) {}

  ~Writer() override { (void)Close(); }

  Status Append(const Slice& bytes) override {
    contents_.add({bytes.data(), bytes.size()});
    return contents_.waiting() < buffer_bytes() ? Status::OK() : write(Part::kWholePieces);
  }

  Status Flush() override { return Status::OK(); }

  Status Sync() override {
    const Status written = write(Part::kAll);
    return written.ok() ? status_of(file_->sync(), path_) : written;
  }

  Status Close() override {
    const Status written = write(Part::kAll);
    file_.reset();
    return written;
  }

 private:
  Status write(Part part) {
    if (contents_.waiting() == 0) return Status::OK();
    // After a large write, `paced_` starts flushing the bytes to the disk, so that they do not pile
    // up before the sync.  A small write is about to be synced anyway.
    const bool is_much =
        contents_.waiting() >= lowered(Limit::kFilePiece, PacedWrites::kPieceBytes);
    int error = file_ ? contents_.write(*file_, part) : EBADF;
    if (error == 0 && is_much) error = paced_.wrote(*file_, contents_.end());
    return status_of(error, path_);
  }

  std::unique_ptr<OpenFile> file_;
  const std::string path_;
  Contents contents_;
  PacedWrites paced_;
};

class PlainContents {
 public:
  explicit PlainContents(std::uint64_t at) : at_(at) {}

  void add(std::string_view bytes) { buffer_.append(bytes); }

  std::size_t waiting() const { return buffer_.size(); }

  // Returns the offset up to which the file has been written.
  std::uint64_t end() const { return at_; }

  // Unless `part` is kAll, only a multiple of buffer_bytes() is written, because a write that
  // begins or ends within a page takes twice the processor time.
  int write(OpenFile& file, Part part) {
    const std::size_t rest = part == Part::kAll ? 0 : buffer_.size() % buffer_bytes();
    const std::size_t bytes = buffer_.size() - rest;
    const int error = file.write(at_, std::string_view(buffer_).substr(0, bytes));
    at_ += bytes;
    buffer_.erase(0, bytes);
    return error;
  }

 private:
  std::uint64_t at_;
  std::string buffer_;
};

class LogContents {
 public:
  // `bytes` is the present size of the file, in which begin_log() has started the log.
  LogContents(Generation generation, std::uint64_t bytes, std::size_t zeros)
      : zeros_(zeros, '\0'),
        sectors_(generation),
        size_(bytes) {}

  void add(std::string_view bytes) { sectors_.append(bytes); }

  std::size_t waiting() const { return sectors_.waiting(); }

  std::uint64_t end() const { return sectors_.end(); }

  // Writes the waiting bytes and, if the file has to grow, preallocates more space by appending
  // zeros.  Both happen in this call, so that one sync makes both durable.
  int write(OpenFile& file, Part) {
    const std::size_t bytes = sectors_.waiting();
    HOLDFAST_REQUIRE(bytes > 0);
    usual_ = usual_ == 0 ? bytes : (usual_ * 7 + bytes) / 8;
    if (const int error = sectors_.write(file); error != 0) return error;
    if (sectors_.end() <= size_) return 0;
    size_ = sectors_.end();
    if (zeros_.empty() || usual_ > lowered(Limit::kPaddedBatch, kPaddedBatchMax)) return 0;
    const int error = file.write(size_, zeros_);
    if (error == 0) {
      size_ += zeros_.size();
      return 0;
    }
    if (error != ENOSPC && error != EDQUOT && error != EFBIG) return error;
    zeros_.clear();
    return file.truncate(size_);
  }

 private:
  std::string zeros_;
  SectorWriter sectors_;
  // `size_` is the size of the file, including the preallocated zeros and, if the file is reused,
  // the remains of an older log.
  std::uint64_t size_;
  // `usual_` is a moving average of the batch size.  Space is preallocated only while it is small,
  // so one small batch between large ones does not cause that.
  std::size_t usual_ = 0;
};

class Reader final : public leveldb::SequentialFile, public leveldb::RandomAccessFile {
 public:
  // `generation` is the number with which a write-ahead log tags each of its sectors
  // (log_sectors.h), or 0 if the file has no such tags and is as LevelDB wrote it.
  Reader(std::unique_ptr<OpenFile> file, std::string path, Generation generation)
      : file_(std::move(file)),
        path_(std::move(path)),
        generation_(generation) {}

  Status Read(std::size_t bytes, Slice* result, char* scratch) override {
    const Status status = Read(at_, bytes, result, scratch);
    at_ += result->size();
    return status;
  }

  Status Skip(std::uint64_t bytes) override {
    at_ += bytes;
    return Status::OK();
  }

  Status Read(std::uint64_t at, std::size_t bytes, Slice* result, char* scratch) const override {
    std::size_t got = 0;
    const int error = generation_ == 0 ? file_->read(at, bytes, scratch, &got)
                                       : read_log(*file_, generation_, at, {scratch, bytes}, &got);
    *result = Slice(scratch, error == 0 ? got : 0);
    return status_of(error, path_);
  }

 private:
  const std::unique_ptr<OpenFile> file_;
  const std::string path_;
  const Generation generation_;
  std::uint64_t at_ = 0;
};

// Sets `*generation` to the number with which this write-ahead log tags its sectors
// (log_sectors.h), or to 0 for a file without such tags.
Status find_generation(const OpenFile& file, const std::string& path, Generation* generation) {
  *generation = 0;
  if (!is_log(path)) return Status::OK();
  const int error = generation_of(file, generation);
  return error == EBADMSG ? Status::Corruption(path, "its first sector is damaged")
                          : status_of(error, path);
}

template <typename Interface>
Status open_to_read(Files& files, const std::string& path, Interface** result) {
  *result = nullptr;
  std::unique_ptr<OpenFile> file;
  if (const int error = files.open(path, Opening::kRead, &file); error != 0) {
    return status_of(error, path);
  }
  Generation generation = 0;
  const Status status = find_generation(*file, path, &generation);
  if (!status.ok()) return status;
  *result = new Reader(std::move(file), path, generation);
  return status;
}

class Lock final : public leveldb::FileLock {
 public:
  explicit Lock(std::unique_ptr<HeldLock> held) : held_(std::move(held)) {}

 private:
  const std::unique_ptr<HeldLock> held_;
};

}  // namespace

Status status_of(int error, const std::string& path) {
  if (error == 0) return Status::OK();
  const std::string text = std::generic_category().message(error);
  return error == ENOENT ? Status::NotFound(path, text) : Status::IOError(path, text);
}

Status FileEnv::NewSequentialFile(const std::string& path, leveldb::SequentialFile** file) {
  return open_to_read(files_, path, file);
}

Status FileEnv::NewRandomAccessFile(const std::string& path, leveldb::RandomAccessFile** file) {
  return open_to_read(files_, path, file);
}

Status FileEnv::NewWritableFile(const std::string& path, leveldb::WritableFile** file) {
  *file = nullptr;
  if (!is_log(path)) {
    const Opening how = path.ends_with(".ldb") ? Opening::kPatient : Opening::kEmpty;
    std::unique_ptr<OpenFile> opened;
    const int error = files_.open(path, how, &opened);
    if (error == 0) *file = new Writer(std::move(opened), path, PlainContents(0));
    return status_of(error, path);
  }
  if (const int error = synced_.begin_log(path); error != 0)
    return status_of(error, synced_.path());
  std::optional<SpareLogs::Spare> log = spares_.take(path);
  if (!log) {
    log.emplace(SpareLogs::Spare{.file = nullptr, .bytes = kLogPageBytes, .generation = 1});
    int error = files_.open(path, Opening::kEmpty, &log->file);
    if (error == 0) error = begin_log(*log->file, log->generation);
    if (error != 0) return status_of(error, path);
  }
  *file = new WatchedFile(
      new Writer(std::move(log->file), path, LogContents(log->generation, log->bytes, log_zeros_)),
      [this](const Written& written) {
        return status_of(synced_.on_synced(written.bytes), synced_.path());
      });
  return Status::OK();
}

Status FileEnv::NewAppendableFile(const std::string& path, leveldb::WritableFile** file) {
  *file = nullptr;
  if (is_log(path)) return Status::NotSupported(path, "a log is written from its beginning on");
  std::unique_ptr<OpenFile> opened;
  std::uint64_t bytes = 0;
  int error = files_.open(path, Opening::kKeep, &opened);
  if (error == 0) error = files_.size(path, &bytes);
  if (error != 0) return status_of(error, path);
  *file = new Writer(std::move(opened), path, PlainContents(bytes));
  return Status::OK();
}

Status FileEnv::GetChildren(const std::string& path, std::vector<std::string>* names) {
  const int error = files_.list(path, names);
  // Old write-ahead logs that are kept for reuse are hidden from LevelDB, because they have the
  // names of temporary files, which it would remove.
  std::erase_if(*names, [&](const auto& name) { return spares_.has(path + "/" + name); });
  return status_of(error, path);
}

Status FileEnv::RemoveFile(const std::string& path) {
  if (is_log(path) && spares_.keep(path)) return Status::OK();
  return status_of(files_.remove(path), path);
}

Status FileEnv::CreateDir(const std::string& path) {
  return status_of(files_.make_directory(path), path);
}

Status FileEnv::RemoveDir(const std::string& path) {
  return status_of(files_.remove_directory(path), path);
}

Status FileEnv::GetFileSize(const std::string& path, std::uint64_t* bytes) {
  *bytes = 0;
  const bool asks_written = path.ends_with(kWrittenEnding);
  const std::string name = path.substr(0, path.size() - (asks_written ? kWrittenEnding.size() : 0));
  if (!is_log(name)) return status_of(files_.size(path, bytes), path);
  std::unique_ptr<OpenFile> file;
  if (const int error = files_.open(name, Opening::kRead, &file); error != 0)
    return status_of(error, name);
  Generation generation = 0;
  if (const Status status = find_generation(*file, name, &generation); !status.ok()) return status;
  if (asks_written)
    return status_of(generation == 0 ? 0 : written_log_bytes(*file, generation, bytes), name);
  const int error = files_.size(name, bytes);
  if (generation != 0) *bytes = log_bytes(*bytes);
  return status_of(error, name);
}

Status FileEnv::RenameFile(const std::string& from, const std::string& to) {
  return status_of(files_.rename(from, to), from);
}

Status FileEnv::LockFile(const std::string& path, leveldb::FileLock** lock) {
  *lock = nullptr;
  std::unique_ptr<HeldLock> held;
  const int error = files_.lock(path, &held);
  if (error != 0) return status_of(error, "lock " + path);
  *lock = new Lock(std::move(held));
  return Status::OK();
}

Status FileEnv::UnlockFile(leveldb::FileLock* lock) {
  delete lock;
  return Status::OK();
}

void FileEnv::StartThread(void (*)(void*), void*) {
  HOLDFAST_UNREACHABLE("LevelDB 1.23 starts no thread through its Env");
}

Status FileEnv::GetTestDirectory(std::string* path) {
  return Status::NotSupported(*path, "there is no directory for tests");
}

Status FileEnv::NewLogger(const std::string&, leveldb::Logger** logger) {
  *logger = new NullLogger;
  return Status::OK();
}

void FileEnv::SleepForMicroseconds(int micros) {
  slept_ += static_cast<std::uint64_t>(std::max(micros, 0));
  files_.pause(Duration::microseconds(std::max(micros, 0)));
}

}  // namespace holdfast::storage
