#pragma once

// Runs tasks one after the other on a thread of its own.

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace holdfast::real {

class Worker {
 public:
  // `name` identifies the thread in top -H.  Throws std::system_error if no thread can be started.
  explicit Worker(const char* name);
  // Waits for the running task, and drops the others.
  ~Worker();

  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Any thread may call this.
  void add(std::function<void()> task);

 private:
  void run();

  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<std::function<void()>> tasks_;
  bool ending_ = false;
  // The thread is declared last, because it uses the fields above as soon as it starts.
  std::thread thread_;
};

}  // namespace holdfast::real
