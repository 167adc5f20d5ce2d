#pragma once

// A database that compacts nothing until it is closed.  A compaction might meet the damage that a
// repair is about to remove, and LevelDB would then refuse every write.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/database.h"

namespace holdfast::storage {

class HeldDatabase : private leveldb::EnvWrapper {
 public:
  // `env` must outlive this object.
  explicit HeldDatabase(leveldb::Env& env) : EnvWrapper(&env) {}

  // LevelDB's destructor waits for the work that it has scheduled, and makes that work end early.
  ~HeldDatabase() override {
    is_closing_ = true;
    for (const auto& [work, argument] : held_)
      target()->Schedule(work, argument);
    database_.reset();
  }

  StoreResult<void> open(const std::string& path, DatabaseOptions options) {
    // A write to a full memtable would wait for the work that is held.
    options.write_buffer_bytes = 1 << 30;
    return Database::open(*this, path, options).map([this](std::unique_ptr<Database> opened) {
      database_ = std::move(opened);
    });
  }

  // Requires: open() has succeeded.
  Database* operator->() const { return database_.get(); }

 private:
  void Schedule(void (*work)(void*), void* argument) override {
    if (is_closing_) return target()->Schedule(work, argument);
    held_.emplace_back(work, argument);
  }

  std::unique_ptr<Database> database_;
  std::vector<std::pair<void (*)(void*), void*>> held_;
  bool is_closing_ = false;
};

}  // namespace holdfast::storage
