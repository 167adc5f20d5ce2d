#pragma once

// Wraps a file that LevelDB writes.  After each successful sync it reports the file's length, and
// its first and last bytes.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <leveldb/env.h>

namespace holdfast::storage {

// The length of a file, and its first and last bytes.
struct Written {
  static constexpr std::size_t kEndBytes = 32;

  std::uint64_t bytes = 0;
  std::string head{};
  std::string tail{};

  void add(std::string_view more) {
    bytes += more.size();
    head.append(more.substr(0, kEndBytes - head.size()));
    tail.append(more.substr(more.size() - std::min(more.size(), kEndBytes)));
    tail.erase(0, tail.size() - std::min(tail.size(), kEndBytes));
  }
};

class WatchedFile final : public leveldb::WritableFile {
 public:
  // Called after each successful sync with what is now durable.  Sync() returns its result.
  using OnSynced = std::function<leveldb::Status(const Written&)>;

  // Takes ownership of `file`, which must be empty.  All bytes are also appended to `copy`, unless
  // that is null.
  WatchedFile(leveldb::WritableFile* file, OnSynced on_synced, std::string* copy = nullptr)
      : file_(file),
        on_synced_(std::move(on_synced)),
        copy_(copy) {}

  leveldb::Status Append(const leveldb::Slice& bytes) override {
    written_.add({bytes.data(), bytes.size()});
    if (copy_ != nullptr) copy_->append(bytes.data(), bytes.size());
    return file_->Append(bytes);
  }

  leveldb::Status Sync() override {
    const leveldb::Status status = file_->Sync();
    return status.ok() ? on_synced_(written_) : status;
  }

  leveldb::Status Flush() override { return file_->Flush(); }

  leveldb::Status Close() override { return file_->Close(); }

 private:
  const std::unique_ptr<leveldb::WritableFile> file_;
  const OnSynced on_synced_;
  std::string* const copy_;
  Written written_;
};

}  // namespace holdfast::storage
