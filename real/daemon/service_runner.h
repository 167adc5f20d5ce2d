#pragma once

// Runs a replicated service (docs/program/services.md) inside a daemon.  The service's code gets a
// thread of its own, so it delays no heartbeat, commit or read of the member.

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "protocol/env/disk.h"

#include "protocol/host.h"
#include "protocol/server/server.h"
#include "protocol/service/replicator.h"

#include "real/daemon/crash_watch.h"
#include "real/daemon/report_failure.h"
#include "real/member/member.h"

namespace holdfast::real {

// Call all functions on the member's thread.  One runner serves all members that a process opens in
// turn, so the work for a new member waits for the last job of the old one.
class ServiceRunner final : private Disk {
 public:
  ServiceRunner(ServiceType type,
                const ServiceOptions& options,
                ReportFailureFile::ProgramHash program);

  // Waits for the running job.  Requires: no member is attached.
  ~ServiceRunner() override;

  const ServiceType& type() const { return type_; }

  // Sets the commands that the flag --skip names.  Call it before attach().
  void skip(std::vector<protocol_service::CommandSkip> skips);

  // Returns the host of a new instance of the service, which gets the commands and queries of
  // `server`.  Temporary files go into `folder`.
  Host& attach(Member& member, Server& server, const std::string& folder);

  // From now until detach(), a crash of the service is logged, and its query is answered, before
  // the process ends.  Call it after FlightRecord::catch_crashes().
  void catch_crashes();

  // Drops the instance and its queued jobs, without waiting for the running one.  Call it after
  // Member::end(), while the member still exists.
  void detach();

  // Returns false if the service's code still runs after `time`.
  bool await_idle(Duration time);

 private:
  void submit(Lane lane, Job job, Done done) override;
  void run_jobs();
  void complete();

  const ServiceType type_;
  const ReportFailureFile::ProgramHash program_;
  protocol_service::ReplicatorSettings settings_;
  std::optional<OwnFiles> queue_;
  std::optional<Host> host_;
  std::optional<CrashWatch> crashes_;
  std::deque<Done> dones_;

  // The mutex guards the fields below it.
  std::mutex mutex_;
  std::condition_variable changed_;
  Member* member_ = nullptr;
  // Rises at each detach(), so that a job which finishes after its member was detached does not run
  // a callback of the next member.
  std::uint64_t generation_ = 0;
  std::deque<Job> jobs_;
  // The number of finished jobs whose callbacks are still in `dones_`.
  std::size_t finished_ = 0;
  bool is_busy_ = false;
  bool is_ending_ = false;
  std::thread thread_;
};

}  // namespace holdfast::real
