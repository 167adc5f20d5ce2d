#pragma once

// A test fixture that runs a member's durable store, without the protocol code, on a simulated
// machine that can lose power.

#include <cstdint>
#include <memory>
#include <string>

#include "protocol/model/replica_store.h"

#include "sim/disk/sim_files.h"
#include "storage/durable_store.h"

namespace holdfast::scenarios {

class StoreMachine {
 public:
  static constexpr const char* kDirectory = "/log";

  StoreMachine() = default;

  ~StoreMachine() { end_life(); }

  StoreMachine(const StoreMachine&) = delete;
  StoreMachine& operator=(const StoreMachine&) = delete;

  bool open() {
    const sim::RunningFiles running(files_);
    store_ = storage::make_durable_store(files_, kDirectory, {}, {.log_zeros = 4096});
    auto opened = store_->open();
    error_ = opened ? "" : opened.error().text;
    if (opened) found_ = std::move(*opened);
    return opened.has_value();
  }

  bool write(const WriteBatch& batch) {
    const sim::RunningFiles running(files_);
    return store_->write(batch).has_value();
  }

  void end_life() {
    files_.die();
    files_.drain();
    const sim::RunningFiles running(files_);
    store_.reset();
  }

  void lose_power(const sim::PowerLoss& loss, std::uint64_t key) {
    end_life();
    file_system_.lose_power(loss, key);
    files_.begin_life();
  }

  sim::SimFiles& files() { return files_; }

  // found() returns the state restored by the last successful open().  error() returns the message
  // of the last open(), or an empty string if it succeeded.
  const Restored& found() const { return found_; }

  const std::string& error() const { return error_; }

 private:
  sim::DiskFaultCounts faults_;
  sim::FileSystem file_system_{sim::DirectoryModel::kStrictPosix};
  sim::SimFiles files_{file_system_, 1, faults_};
  std::shared_ptr<ReplicaStore> store_;
  Restored found_;
  std::string error_;
};

}  // namespace holdfast::scenarios
