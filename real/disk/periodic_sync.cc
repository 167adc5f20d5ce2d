#include "real/disk/periodic_sync.h"

#include <cerrno>
#include <chrono>
#include <csignal>
#include <memory>
#include <utility>

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include "real/wire/descriptor.h"

namespace holdfast::real {

PeriodicSync::PeriodicSync(std::string path, Duration period) : path_(std::move(path)) {
  // The new thread blocks all signals, so that they go to the application's own threads.
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &before);
  const auto restore = [](const sigset_t* mask) { ::pthread_sigmask(SIG_SETMASK, mask, nullptr); };
  const std::unique_ptr<const sigset_t, decltype(restore)> at_end(&before, restore);
  thread_ = std::thread([this, period] { run(period); });
  ::pthread_setname_np(thread_.native_handle(), "hf-sync");
}

PeriodicSync::~PeriodicSync() {
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  ended_.notify_all();
  thread_.join();
}

void PeriodicSync::run(Duration period) {
  std::unique_lock lock(mutex_);
  const std::chrono::nanoseconds pause(period.ns());
  while (!ended_.wait_for(lock, pause, [this] { return is_ending_; })) {
    if (has_changed_.exchange(false)) sync();
  }
}

void PeriodicSync::sync() {
  const Descriptor file = open_descriptor(path_, O_RDONLY);
  // If the file cannot be opened, as when the process is short of descriptors, it is marked as
  // changed again, so that the next periodic sync retries.
  if (!file.is_open()) return note_change();
  if (::fdatasync(file.get()) != 0) error_ = errno;
}

}  // namespace holdfast::real
