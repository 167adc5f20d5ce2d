#pragma once

// A fixture for testing the simulated disk with LevelDB.  It opens a database on the files of a
// simulated machine in the same way as a member's production store does, but with a small write
// buffer so that LevelDB flushes and compacts early.  The test chooses whether directories are
// synced after a file is created or renamed.

#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>
#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include "sim/disk/sim_files.h"
#include "storage/database.h"
#include "storage/files/directory_syncing_env.h"
#include "storage/files/file_env.h"

namespace holdfast::scenarios {

inline const char* const kDatabasePath = "/node/log";

enum class DirectorySyncs { kStock, kAdded };

// An open database, for one boot of the machine.  LevelDB's queued background work must be run with
// SimFiles::drain() before the database is destroyed, even after a simulated crash
// (SimFiles::die()).
class Database {
 public:
  Database(sim::SimFiles& files, DirectorySyncs syncs, std::size_t log_zeros = 0)
      : files_(files),
        file_env_(files, log_zeros),
        env_(file_env_, [&files, syncs](const std::string& path) {
          return syncs == DirectorySyncs::kStock || files.sync_directory(path) == 0;
        }) {
    const sim::RunningFiles running(files_);
    make_directory();
    auto opened = storage::Database::open(env_, kDatabasePath, {.write_buffer_bytes = 64 << 10});
    if (opened) {
      database_ = std::move(*opened);
    } else {
      why_not_ = opened.error().text;
    }
    files_.drain();
  }

  ~Database() {
    const sim::RunningFiles running(files_);
    files_.drain();
    database_.reset();
  }

  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  bool opened() const { return database_ != nullptr; }

  const std::string& why_not() const { return why_not_; }

  leveldb::DB& db() { return database_->db(); }

  leveldb::Status write(leveldb::WriteBatch* batch) {
    const sim::RunningFiles running(files_);
    leveldb::WriteOptions options;
    options.sync = true;
    const leveldb::Status written = db().Write(options, batch);
    files_.drain();
    return written;
  }

  leveldb::Status put(const std::string& key, const std::string& value) {
    leveldb::WriteBatch batch;
    batch.Put(key, value);
    return write(&batch);
  }

  leveldb::Status get(const std::string& key, std::string* value) {
    const sim::RunningFiles running(files_);
    leveldb::ReadOptions options;
    options.verify_checksums = true;
    const leveldb::Status read = db().Get(options, key, value);
    files_.drain();
    return read;
  }

 private:
  // Creates the directories, as an operator would before the first start.
  void make_directory() {
    if (files_.exists(kDatabasePath)) return;
    (void)files_.make_directory("/node");
    (void)files_.make_directory(kDatabasePath);
    (void)files_.sync_directory("/node");
    (void)files_.sync_directory("/");
  }

  sim::SimFiles& files_;
  storage::FileEnv file_env_;
  storage::DirectorySyncingEnv env_;
  std::string why_not_;
  std::unique_ptr<storage::Database> database_;
};

}  // namespace holdfast::scenarios
