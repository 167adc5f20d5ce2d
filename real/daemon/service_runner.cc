#include "real/daemon/service_runner.h"

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include <pthread.h>
#include <signal.h>

#include "real/disk/machine_files.h"
#include "real/trace/stack_overflow.h"
#include "real/wire/monotonic.h"

namespace holdfast::real {

ServiceRunner::ServiceRunner(ServiceType type,
                             const ServiceOptions& options,
                             ReportFailureFile::ProgramHash program)
    : type_(std::move(type)),
      program_(std::move(program)),
      settings_{.options = options, .worker_clock = monotonic_now} {
  // The new thread inherits this mask, so an operator's signal never interrupts the service's code.
  sigset_t blocked;
  sigset_t before;
  ::sigemptyset(&blocked);
  for (const int number : {SIGTERM, SIGINT, SIGHUP})
    ::sigaddset(&blocked, number);
  ::pthread_sigmask(SIG_BLOCK, &blocked, &before);
  thread_ = std::thread([this] { run_jobs(); });
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::pthread_setname_np(thread_.native_handle(), "hf-service");
}

ServiceRunner::~ServiceRunner() {
  {
    const std::lock_guard lock(mutex_);
    is_ending_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void ServiceRunner::skip(std::vector<protocol_service::CommandSkip> skips) {
  settings_.skips = std::move(skips);
}

Host& ServiceRunner::attach(Member& member, Server& server, const std::string& folder) {
  {
    const std::lock_guard lock(mutex_);
    member_ = &member;
  }
  const ReportFailureFile file(folder, program_);
  settings_.report_failure = file.read();
  settings_.keep_report_failure = std::bind_front(&ReportFailureFile::write, file);
  queue_.emplace(member.node().scheduler(), static_cast<Disk&>(*this), machine_files(), folder);
  return host_.emplace(member.node(), machine_files(), folder, [this, &server](Host& host) {
    auto replicator =
        std::make_unique<protocol_service::Replicator>(host, type_, settings_, &*queue_);
    server.serve(*replicator);
    return replicator;
  });
}

void ServiceRunner::catch_crashes() {
  crashes_.emplace(member_->loop(), thread_.native_handle(), [this](const std::string& signal) {
    auto* const replicator = static_cast<protocol_service::Replicator*>(host_->machine());
    if (replicator != nullptr) member_->act([&] { replicator->on_crash(signal); });
  });
}

void ServiceRunner::detach() {
  crashes_.reset();
  std::deque<Job> dropped;
  {
    const std::lock_guard lock(mutex_);
    member_ = nullptr;
    ++generation_;
    finished_ = 0;
    dropped.swap(jobs_);
  }
  dones_.clear();
  host_.reset();
  queue_.reset();
}

bool ServiceRunner::await_idle(Duration time) {
  std::unique_lock lock(mutex_);
  return changed_.wait_for(lock, std::chrono::nanoseconds(time.ns()), [this] { return !is_busy_; });
}

void ServiceRunner::submit(Lane, Job job, Done done) {
  dones_.push_back(std::move(done));
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(std::move(job));
  }
  changed_.notify_all();
}

void ServiceRunner::run_jobs() {
  use_signal_stack();
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return is_ending_ || !jobs_.empty(); });
    if (is_ending_) return;
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    const std::uint64_t generation = generation_;
    is_busy_ = true;
    lock.unlock();
    job();
    // The job is destroyed here, outside the lock.  If the service has been detached from the
    // member, the job holds the last reference to the service's object, which is then destroyed
    // too.
    job = nullptr;
    lock.lock();
    is_busy_ = false;
    changed_.notify_all();
    if (generation == generation_ && ++finished_ == 1) member_->loop().post([this] { complete(); });
  }
}

// Runs the callbacks of all finished jobs as a single event of the member, because every such event
// wakes all fibers that wait for a job.
void ServiceRunner::complete() {
  std::size_t count = 0;
  {
    const std::lock_guard lock(mutex_);
    count = std::exchange(finished_, 0);
  }
  member_->act([&] {
    for (; count > 0; --count) {
      dones_.front()();
      dones_.pop_front();
    }
  });
}

}  // namespace holdfast::real
