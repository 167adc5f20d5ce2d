#pragma once

// Runs all work on a service's state, one job after the other.  In production the jobs run on a
// thread of their own, so that a slow service cannot delay its member.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/own_files.h"
#include "protocol/service/replicated/service_state.h"

namespace holdfast::protocol_service {

// Everything that only jobs may touch.
struct ServiceWorkspace {
  ServiceState state;
  // The snapshot that is being appended, and the one that is being collected from the log.
  Spool outgoing = {};
  Spool incoming = {};
  // Where a new spool keeps its pieces.
  Spool::Place place = {};
  // Why the member must stop.  No job runs once this is set.
  std::string failure = {};
};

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
  // data.
  template <typename Job, typename Result = std::invoke_result_t<Job&, ServiceWorkspace&>>
  Result run(Job job) {
    if (queue_ == nullptr) return run_in(*workspace_, job);
    const auto result = std::make_shared<std::optional<Result>>();
    maybe(queue_
              ->run("work for the service",
                    [result, workspace = workspace_, job = std::move(job)](
                        Files& files, const std::string& folder) mutable {
                      if (std::exchange(workspace->place.files, &files) == nullptr)
                        workspace->place.folder = folder;
                      result->emplace(run_in(*workspace, job));
                      return 0;
                    })
              .has_value());
    return std::move(**result);
  }

  // Requires: the jobs run at once.
  const ServiceWorkspace& workspace() const {
    HOLDFAST_REQUIRE(queue_ == nullptr);
    return *workspace_;
  }

 private:
  template <typename Job, typename Result = std::invoke_result_t<Job&, ServiceWorkspace&>>
  static Result run_in(ServiceWorkspace& workspace, Job& job) {
    if (!workspace.failure.empty()) return tl::unexpected(workspace.failure);
    Result result = job(workspace);
    if (!result) workspace.failure = result.error();
    return result;
  }

  const std::shared_ptr<ServiceWorkspace> workspace_;
  OwnFiles* const queue_;
};

}  // namespace holdfast::protocol_service
