#pragma once

// A member's metrics for Prometheus.  docs/reference/metrics.md lists their names.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/env/disk.h"
#include "protocol/env/time.h"

#include "protocol/client/messages.h"
#include "protocol/service/service_metrics.h"

#include "real/ports/member_network.h"
#include "real/record/recording.h"
#include "real/trace/trace_ring.h"

namespace holdfast::real {

// A snapshot of the member's state at the time of a scrape.
struct MetricsSnapshot {
  // The numbers of frames from other members that were discarded, by reason.
  struct RefusedFrames {
    std::uint64_t corrupt = 0;             // undecodable, which includes frames of a later version
    std::uint64_t foreign = 0;             // from another cluster, log or member list
    std::uint64_t stale = 0;               // replies that are late or predate a restart
    std::uint64_t former_incarnation = 0;  // votes whose voter has since lost its disk
  };

  MemberStatus status;
  std::size_t members = 0;
  std::uint64_t members_version = 0;
  bool members_change = false;
  // Listeners are machines that copy the log but do not vote, and they pass the log on to each
  // other in a tree.  This is the machine's place in that tree: the machine from which it gets the
  // log, and the listeners that get the log from it.
  Branch branch{};
  NetworkCounters network;
  std::map<NodeId, LinkState> links;
  RefusedFrames refused_frames;
  std::uint64_t clients_refused = 0;
  std::uint64_t http_refused = 0;
  std::uint64_t grpc_refused = 0;
  // The next date on which a certificate expires, in Unix seconds, and the file of that certificate
  // (see Certificates::expiry()).  The date is unset if the member has no certificate.
  std::optional<std::int64_t> certificate_expires;
  std::string certificate_file = {};
  std::size_t requests_waiting = 0;
  std::size_t jobs_pending = 0;
  std::uint64_t disk_free_bytes = 0;
  bool disk_is_low = false;
  // The number of writes that were forwarded to the coordinator (the leader).
  std::uint64_t forwarded = 0;
  Retention retention{};
  // The latest report on retention (the automatic truncation of the log by age and size), and the
  // total bytes that retention has removed.  Both come from RetentionKeeper.
  std::optional<RetentionReport> kept{};
  std::uint64_t removed_bytes = 0;
  std::uint64_t manifest_bytes = 0;
  // See TraceRing::left_out().
  std::vector<std::uint64_t> events_left_out{};
  // See PageBudget.
  std::size_t read_memory_bytes = 0;
  std::size_t reads_waiting_for_memory = 0;
  // The waiting queries of a service, and the result of its report().
  std::size_t watches = 0;
  ServiceMetrics of_service{};
  // The consumers that wait for events of the service, and the size of the events that are kept.
  std::size_t consumers = 0;
  std::uint64_t feed_bytes = 0;
  std::uint64_t fetched_bytes = 0;
  // See FlightRecord.
  std::uint64_t restarted_after_failure = 0;
};

// Reads the counts of discarded frames from the member's tracer.
MetricsSnapshot::RefusedFrames refused_frames_of(const TraceRing& tracer);

// Use it only on the event loop's thread.
class Metrics {
 public:
  Metrics(std::string_view cluster, NodeId member, const Build& build = {});
  ~Metrics();

  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  // Records that a client's request was answered.  `kind` is the request's Request::body.index().
  void answered(std::size_t kind, const Response& response, Duration took, std::size_t appends = 0);

  // Records a completed disk job: how long it waited for its thread, and how long it ran.
  void job_ended(Lane lane, Duration waited, Duration ran);

  // Counts the member's trace events, and uses them to measure the duration of its elections.
  void on_event(const TracedEvent& event);

  // Returns all metrics in the text format of Prometheus, version 0.0.4.
  std::string text(const MetricsSnapshot& now) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace holdfast::real
