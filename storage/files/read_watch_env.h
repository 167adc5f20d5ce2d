#pragma once

// A LevelDB Env (its interface to the file system) that notes which tables were read last.  LevelDB
// reports a damaged block without the name of its file, so a repair looks at these tables first.

#include <cstddef>
#include <functional>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <leveldb/env.h>

namespace holdfast::storage {

// All methods may be called from any thread.
class ReadWatchEnv final : public leveldb::EnvWrapper {
 public:
  // Gets the size of each read of a table.  May be empty.
  using OnRead = std::function<void(std::size_t)>;

  // `base` must outlive this object, and this object the files that it opens.
  ReadWatchEnv(leveldb::Env& base, OnRead on_read)
      : EnvWrapper(&base),
        on_read_(std::move(on_read)) {}

  // Returns the names of the tables without their directory, the one that was read last first.
  std::vector<std::string> recent_tables() const;

  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** file) override;

 private:
  class Reader;

  void note(const std::string& table);

  const OnRead on_read_;
  mutable std::mutex mutex_;
  std::vector<std::string> recent_;
};

}  // namespace holdfast::storage
