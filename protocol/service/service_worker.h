#pragma once

// Runs all work on a service's state, one job after the other.  In production the jobs run on a
// thread of their own, so that a slow service cannot delay its member.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/own_files.h"
#include "protocol/service/service_state.h"

namespace holdfast::protocol_service {

// The data that belongs to the worker's jobs.  No other code is allowed to touch it.
struct ServiceWorkspace {
  ServiceState state;
  // The snapshot that is being appended, and the one that is being collected from the log.
  Spool outgoing = {};
  Spool incoming = {};
  // Where a new spool keeps its pieces.
  Spool::Place place = {};
  // Why the member must stop.  No job runs once this is set.
  std::optional<StateError> failure = {};
};

// The progress of one job, which the member's thread may look at while the job waits or runs.
class ServiceCall {
 public:
  static constexpr std::string_view kConstructor = "the constructor";
  static constexpr std::string_view kApply = "apply()";
  static constexpr std::string_view kQuery = "query()";
  static constexpr std::string_view kSave = "save()";
  static constexpr std::string_view kRestore = "restore()";
  static constexpr std::string_view kTick = "tick()";
  static constexpr std::string_view kReport = "report()";
  static constexpr std::string_view kDump = "dump()";
  static constexpr std::string_view kCheckState = "check_state()";
  static constexpr std::string_view kSpool = "the temporary file";

  // `name` must outlive this object.
  explicit ServiceCall(std::string_view name) : name_(name) {}

  std::string_view name() const { return name_; }

  // The worker calls start() to run the job, and the caller withdraw() to cancel it.  Only the
  // first of these calls returns true, so a withdrawn job never runs.
  bool start() { return leave_queue(Stage::kRunning); }

  bool withdraw() { return leave_queue(Stage::kOver); }

  void finish() { stage_ = Stage::kOver; }

  bool is_over() const { return stage_ == Stage::kOver; }

  // The index of the command or the question at which the job is.  It is unset before the first.
  void reach(std::size_t index) { reached_.store(index + 1, std::memory_order_relaxed); }

  std::optional<std::size_t> reached() const {
    const std::size_t count = reached_;
    return count == 0 ? std::nullopt : std::optional(count - 1);
  }

 private:
  enum class Stage : std::uint8_t { kQueued, kRunning, kOver };

  bool leave_queue(Stage next) {
    Stage queued = Stage::kQueued;
    return stage_.compare_exchange_strong(queued, next);
  }

  const std::string_view name_;
  std::atomic<Stage> stage_ = Stage::kQueued;
  std::atomic<std::size_t> reached_ = 0;
};

using ServiceCallPtr = std::shared_ptr<ServiceCall>;

class ServiceWorker {
 public:
  // `queue` runs the jobs, and must outlive this object.  If it is null, they run at once on the
  // calling fiber, and use no files.
  ServiceWorker(ServiceState state, std::uint64_t spool_memory_bytes, OwnFiles* queue)
      : workspace_(std::make_shared<ServiceWorkspace>(ServiceWorkspace{std::move(state)})),
        queue_(queue) {
    workspace_->place.memory_bytes = spool_memory_bytes;
  }

  // Runs `job(workspace)`, which returns a StateResult, and waits for it.  After an error, all
  // later calls return that error.  The job goes on if the fiber is cancelled, so it must own its
  // data.  A caller that withdraws `call` must also cancel the fiber.
  template <typename Job, typename Result = std::invoke_result_t<Job&, ServiceWorkspace&>>
  Result run(const ServiceCallPtr& call, Job job) {
    if (queue_ == nullptr) return run_in(*workspace_, job);
    forget_calls_that_are_over();
    calls_.push_back(call);
    const auto result = std::make_shared<std::optional<Result>>();
    maybe(queue_
              ->run("work for the service",
                    [call, result, workspace = workspace_, job = std::move(job)](
                        Files& files, const std::string& folder) mutable {
                      if (!call->start()) return 0;
                      if (std::exchange(workspace->place.files, &files) == nullptr)
                        workspace->place.folder = folder;
                      result->emplace(run_in(*workspace, job));
                      call->finish();
                      return 0;
                    })
              .has_value());
    return std::move(**result);
  }

  // Runs a job that the caller neither watches nor withdraws.
  template <typename Job>
  auto run(Job job) {
    return run(std::make_shared<ServiceCall>("a job"), std::move(job));
  }

  bool has_queue() const { return queue_ != nullptr; }

  // Returns the call that all others wait for, or null if there is none.
  ServiceCallPtr oldest_call() {
    forget_calls_that_are_over();
    return calls_.empty() ? nullptr : calls_.front();
  }

  // Requires: the worker has no queue, so that jobs run on the calling fiber.
  const ServiceWorkspace& workspace() const {
    HOLDFAST_REQUIRE(queue_ == nullptr);
    return *workspace_;
  }

  // These two read the workspace, so no job may run on another thread.
  std::size_t sessions() const { return workspace_->state.sessions(); }

  void check_state() const {
    workspace_->state.check_state();
    workspace_->outgoing.check_state();
    workspace_->incoming.check_state();
    HOLDFAST_CHECK(queue_ != nullptr || calls_.empty());
  }

 private:
  void forget_calls_that_are_over() {
    while (!calls_.empty() && calls_.front()->is_over())
      calls_.pop_front();
  }

  template <typename Job, typename Result = std::invoke_result_t<Job&, ServiceWorkspace&>>
  static Result run_in(ServiceWorkspace& workspace, Job& job) {
    if (workspace.failure) return tl::unexpected(*workspace.failure);
    Result result = job(workspace);
    if (!result) workspace.failure = result.error();
    return result;
  }

  const std::shared_ptr<ServiceWorkspace> workspace_;
  OwnFiles* const queue_;
  std::deque<ServiceCallPtr> calls_;
};

}  // namespace holdfast::protocol_service
