#pragma once

// A file of LevelDB that reports its length after each successful sync.

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include <leveldb/env.h>

namespace holdfast::storage {

class WatchedFile final : public leveldb::WritableFile {
 public:
  // Gets the number of bytes that are durable.  Its result is that of the sync.
  using OnSynced = std::function<leveldb::Status(std::uint64_t bytes)>;

  // Takes ownership of `file`, which must be empty.  All bytes are also appended to `copy`, unless
  // that is null.
  WatchedFile(leveldb::WritableFile* file, OnSynced on_synced, std::string* copy = nullptr)
      : file_(file),
        on_synced_(std::move(on_synced)),
        copy_(copy) {}

  leveldb::Status Append(const leveldb::Slice& bytes) override {
    bytes_ += bytes.size();
    if (copy_ != nullptr) copy_->append(bytes.data(), bytes.size());
    return file_->Append(bytes);
  }

  leveldb::Status Sync() override {
    const leveldb::Status status = file_->Sync();
    return status.ok() ? on_synced_(bytes_) : status;
  }

  leveldb::Status Flush() override { return file_->Flush(); }

  leveldb::Status Close() override { return file_->Close(); }

 private:
  const std::unique_ptr<leveldb::WritableFile> file_;
  const OnSynced on_synced_;
  std::string* const copy_;
  std::uint64_t bytes_ = 0;
};

}  // namespace holdfast::storage
