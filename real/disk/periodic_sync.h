#pragma once

// Syncs a file that others overwrite, on a thread of its own, so that no writer waits for that.

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

#include "protocol/env/time.h"

namespace holdfast::real {

// All methods may be called from any thread.
class PeriodicSync {
 public:
  // Syncs the file at `path` once in each `period` in which it has changed.  Throws
  // std::system_error if no thread can be started.
  PeriodicSync(std::string path, Duration period);
  // Waits for a sync that is under way, and begins no other.
  ~PeriodicSync();

  PeriodicSync(const PeriodicSync&) = delete;
  PeriodicSync& operator=(const PeriodicSync&) = delete;

  // Call this after each change.  It makes no system call.
  void note_change() { has_changed_ = true; }

  // Returns the errno value of a sync that has failed, or 0.
  int error() const { return error_; }

  const std::string& path() const { return path_; }

 private:
  void run(Duration period);
  void sync();

  const std::string path_;
  std::atomic<bool> has_changed_ = false;
  std::atomic<int> error_ = 0;
  std::mutex mutex_;
  std::condition_variable ended_;
  bool is_ending_ = false;
  std::thread thread_;
};

}  // namespace holdfast::real
