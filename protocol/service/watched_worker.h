#pragma once

// Calls into the user's service, and tells the operator when such a call fails, crashes or is slow.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/service/log_cursor.h"
#include "protocol/service/service_worker.h"

namespace holdfast::protocol_service {

// Every function that runs a job waits for it, and stops the member if the service has failed.
class WatchedWorker {
 public:
  struct AppliedCommand {
    GivenAnswer given;
    // The value of given.hash(), which is computed on the worker's thread.
    std::uint64_t hash = 0;
    // What the service has passed to Command::log().
    std::vector<std::string> lines = {};
  };

  // What the member's thread needs of a restored snapshot.
  struct Restored {
    KeptEvents events;
    Position last_command;
    std::size_t sessions = 0;
  };

  // `queue` is that of ServiceWorker.
  WatchedWorker(const ServiceSetup& setup,
                const LogCursor& cursor,
                const ServiceIdentity& identity,
                ServiceType type,
                OwnFiles* queue);

  // Runs `job` as ServiceWorker::run() does, with the log's present version of the service.
  template <typename Job>
  auto run(const ServiceCallPtr& call, Job job) {
    auto result = worker_.run(
        call,
        [context = identity_.context(), job = std::move(job)](ServiceWorkspace& workspace) mutable {
          workspace.state.enter(context);
          return job(workspace);
        });
    if (!result) fail(call, result.error());
    return result;
  }

  template <typename Job>
  auto run(std::string_view name, Job job) {
    return run(std::make_shared<ServiceCall>(name), std::move(job));
  }

  // Requires: this machine does not search for a snapshot.
  std::vector<AppliedCommand> apply(std::vector<Entry> commands);

  // Restores the snapshot in ServiceWorkspace::incoming, which begins at `mark`.  Requires: this
  // machine searches for a snapshot.
  Restored restore(Position mark);

  // Returns a hash of the values that the service's save() writes.
  std::uint64_t hash_state();

  // The number of sessions after the last apply() or restore().
  std::size_t sessions() const { return sessions_; }

  // Looks which call is at the head of the worker's queue.  Returns that call the first time that
  // it is found slow, and otherwise null.
  ServiceCallPtr watch();

  // For how long watch() has seen the same unfinished call, or zero.
  Duration age_of_call() const;

  bool has_slow_call() const { return age_of_call() > setup_.settings.stuck_after; }

  // Requires: watch() has seen a call.
  std::string_view name_of_call() const;

  ServiceCallPtr oldest_call() { return worker_.oldest_call(); }

  void say_slow(const ServiceCallPtr& call) const;
  // `call` is null if no call was running.
  void say_crashed(const ServiceCallPtr& call, const std::string& signal) const;
  std::string trouble() const;

  const ServiceWorker& inner() const { return worker_; }

  void check_state() const;

 private:
  // The commands that one job applies.
  struct Applying {
    ServiceCallPtr call;
    std::vector<Entry> commands;
  };

  // The call that watch() last saw at the head of the worker's queue.
  struct WatchedCall {
    ServiceCallPtr call = {};
    Instant since = {};
    bool is_logged = false;
  };

  Journal::Fields command_of(const ServiceCallPtr& call) const;
  [[noreturn]] void fail(const ServiceCallPtr& call, const StateError& error) const;
  std::string advice_for(const ServiceCallPtr& call) const;

  const ServiceSetup& setup_;
  const LogCursor& cursor_;
  const ServiceIdentity& identity_;
  ServiceWorker worker_;
  std::shared_ptr<const Applying> applying_;
  std::size_t sessions_ = 0;
  WatchedCall watched_;
};

// Calls the service's report(), which supplies its metrics, once a second.
class MetricsReporter {
 public:
  MetricsReporter(const ServiceSetup& setup, WatchedWorker& worker)
      : setup_(setup),
        worker_(worker),
        failure_(setup.settings.report_failure) {}

  // The body of a fiber.  It returns once the reports are turned off.
  void run();

  // Stops calling report() after it has failed.  All machines reach the same state, so the failure
  // would otherwise hit all of them, and again after each start.  Metrics are not worth an outage
  // of the service.
  void turn_off(const std::string& why);

  const ServiceMetrics& metrics() const { return metrics_; }

  std::string trouble() const;

  void check_state() const { HOLDFAST_CHECK(is_on() || metrics_.samples().empty()); }

 private:
  bool is_on() const { return failure_.empty(); }

  void say_off() const;

  const ServiceSetup& setup_;
  WatchedWorker& worker_;
  ServiceMetrics metrics_;
  // Why report() is no longer called, or empty.
  std::string failure_;
};

}  // namespace holdfast::protocol_service
