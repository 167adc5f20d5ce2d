#include "storage/files/read_watch_env.h"

#include <algorithm>
#include <memory>

#include "protocol/env/check.h"

namespace holdfast::storage {
namespace {

// A compaction reports damage only at its end, and seldom reads more tables than this.
constexpr std::size_t kRecentTables = 16;

}  // namespace

class ReadWatchEnv::Reader final : public leveldb::RandomAccessFile {
 public:
  Reader(ReadWatchEnv& env, leveldb::RandomAccessFile* file, std::string table)
      : env_(env),
        file_(file),
        table_(std::move(table)) {}

  leveldb::Status Read(std::uint64_t at,
                       std::size_t bytes,
                       leveldb::Slice* result,
                       char* scratch) const override {
    env_.note(table_);
    if (env_.on_read_) env_.on_read_(bytes);
    return file_->Read(at, bytes, result, scratch);
  }

 private:
  ReadWatchEnv& env_;
  const std::unique_ptr<leveldb::RandomAccessFile> file_;
  const std::string table_;
};

std::vector<std::string> ReadWatchEnv::recent_tables() const {
  const std::lock_guard lock(mutex_);
  for (const std::string& table : recent_)
    HOLDFAST_CHECK(std::ranges::count(recent_, table) == 1, table);
  return recent_;
}

void ReadWatchEnv::note(const std::string& table) {
  const std::lock_guard lock(mutex_);
  if (!recent_.empty() && recent_.front() == table) return;
  std::erase(recent_, table);
  recent_.insert(recent_.begin(), table);
  recent_.resize(std::min(recent_.size(), kRecentTables));
}

leveldb::Status ReadWatchEnv::NewRandomAccessFile(const std::string& name,
                                                  leveldb::RandomAccessFile** file) {
  const leveldb::Status status = target()->NewRandomAccessFile(name, file);
  if (status.ok() && (name.ends_with(".ldb") || name.ends_with(".sst")))
    *file = new Reader(*this, *file, name.substr(name.rfind('/') + 1));
  return status;
}

}  // namespace holdfast::storage
