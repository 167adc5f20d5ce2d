#include "storage/files/fail_stop_env.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast::storage {

using leveldb::Slice;
using leveldb::Status;

class FailStopEnv::Writer final : public leveldb::WritableFile {
 public:
  // `file` is null if it could not be opened.  `table` receives a copy of the bytes, and is null
  // for files that LevelDB does not read back.
  Writer(FailStopEnv& env, std::unique_ptr<leveldb::WritableFile> file, Bytes table)
      : env_(env),
        file_(std::move(file)),
        table_(std::move(table)) {}

  Status Append(const Slice& bytes) override {
    if (table_) table_->append(bytes.data(), bytes.size());
    env_.change([&] { return file_->Append(bytes); });
    return Status::OK();
  }

  Status Flush() override {
    env_.change([&] { return file_->Flush(); });
    return Status::OK();
  }

  Status Sync() override {
    env_.change([&] { return file_->Sync(); });
    return Status::OK();
  }

  Status Close() override {
    env_.change([&] { return file_->Close(); });
    return Status::OK();
  }

 private:
  FailStopEnv& env_;
  const std::unique_ptr<leveldb::WritableFile> file_;
  const Bytes table_;
};

// Reads a table from its file until the store's first I/O error, so that the background check for
// damage sees what the device holds.  After an error the file may be incomplete or missing, so
// reads use the copy in memory.
class FailStopEnv::TableReader final : public leveldb::RandomAccessFile {
 public:
  // `file` is null if it could not be opened.
  TableReader(FailStopEnv& env, std::unique_ptr<leveldb::RandomAccessFile> file, const Bytes& table)
      : env_(env),
        file_(std::move(file)),
        table_(table),
        kept_(file_ == nullptr ? table : nullptr) {}

  Status Read(std::uint64_t at, std::size_t bytes, Slice* result, char* scratch) const override {
    const Bytes table = table_.lock();
    HOLDFAST_CHECK(table != nullptr || file_ != nullptr);
    if (!table) return file_->Read(at, bytes, result, scratch);
    // LevelDB must not see an error while it verifies the table that it has just written.  So a
    // failed read is tried once more, and if it fails again, the bytes come from the copy in
    // memory.
    const auto read = [&] { return file_->Read(at, bytes, result, scratch); };
    env_.change([&] { return read().ok() ? Status::OK() : read(); });
    if (!env_.failed_) return Status::OK();
    *result = Slice(scratch, at < table->size() ? table->copy(scratch, bytes, at) : 0);
    return Status::OK();
  }

 private:
  FailStopEnv& env_;
  const std::unique_ptr<leveldb::RandomAccessFile> file_;
  const std::weak_ptr<std::string> table_;
  const Bytes kept_;
};

Status FailStopEnv::failure() const {
  if (!failed_) return Status::OK();
  const std::lock_guard lock(mutex_);
  HOLDFAST_CHECK(!failure_.ok());
  return failure_;
}

template <typename Change>
void FailStopEnv::change(Change make) {
  if (failed_) return;
  const Status status = make();
  if (status.ok()) return;
  const std::lock_guard lock(mutex_);
  if (failure_.ok()) failure_ = status;
  failed_ = true;
}

template <typename Open>
leveldb::WritableFile* FailStopEnv::begin(const std::string& name, Open open) {
  leveldb::WritableFile* opened = nullptr;
  change([&] { return open(&opened); });
  Bytes table;
  if (name.ends_with(".ldb")) {
    table = std::make_shared<std::string>();
    const std::lock_guard lock(mutex_);
    // Tables have about the same size, so the in-memory copy of the new table reserves the size of
    // an earlier one, plus an eighth.  That saves reallocations while it grows.
    if (!tables_.empty()) table->reserve(tables_.begin()->second->size() / 8 * 9);
    if (!failed_) tables_.clear();
    tables_[name] = table;
  }
  return new Writer(*this, std::unique_ptr<leveldb::WritableFile>(opened), std::move(table));
}

Status FailStopEnv::NewWritableFile(const std::string& name, leveldb::WritableFile** file) {
  *file = begin(name, [&](auto opened) { return target()->NewWritableFile(name, opened); });
  return Status::OK();
}

Status FailStopEnv::NewAppendableFile(const std::string& name, leveldb::WritableFile** file) {
  *file = begin(name, [&](auto opened) { return target()->NewAppendableFile(name, opened); });
  return Status::OK();
}

Status FailStopEnv::NewRandomAccessFile(const std::string& name, leveldb::RandomAccessFile** file) {
  Bytes table;
  {
    const std::lock_guard lock(mutex_);
    const auto found = tables_.find(name);
    if (found != tables_.end()) table = found->second;
  }
  const Status status = target()->NewRandomAccessFile(name, file);
  if (!table) return status;
  change([&] { return status; });
  *file = new TableReader(*this, std::unique_ptr<leveldb::RandomAccessFile>(*file), table);
  return Status::OK();
}

Status FailStopEnv::RenameFile(const std::string& from, const std::string& to) {
  change([&] { return target()->RenameFile(from, to); });
  return Status::OK();
}

// An error here does not stop the store, because LevelDB ignores failed removals and files that
// reappear.
Status FailStopEnv::RemoveFile(const std::string& name) {
  return failed_ ? Status::OK() : target()->RemoveFile(name);
}

// An error here does not stop the store, because the directory already exists at every start but
// the first.
Status FailStopEnv::CreateDir(const std::string& name) {
  return failed_ ? Status::OK() : target()->CreateDir(name);
}

}  // namespace holdfast::storage
