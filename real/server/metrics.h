#pragma once

// What a member counts and measures, as Prometheus reads it.  docs/operate/deploy.md lists the
// names.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/env/disk.h"
#include "protocol/env/time.h"

#include "protocol/client/messages.h"

#include "real/ports/member_network.h"
#include "real/record/recording.h"
#include "real/trace/trace_ring.h"

namespace holdfast::real {

// What is so at the moment of a scrape.
struct MetricsMoment {
  // Frames of members that were thrown away.
  struct RefusedFrames {
    std::uint64_t corrupt = 0;             // do not decode; also of a later version
    std::uint64_t foreign = 0;             // of another cluster, log or member list
    std::uint64_t stale = 0;               // answers to an earlier life, or too late
    std::uint64_t former_incarnation = 0;  // votes of a disk that was lost
  };

  MemberStatus status;
  std::size_t members = 0;
  std::uint64_t members_version = 0;
  bool members_change = false;
  // From whom it learns, and who learns from it.
  Branch branch{};
  NetworkCounters network;
  std::map<NodeId, LinkState> links;
  RefusedFrames refused_frames;
  std::uint64_t clients_refused = 0;
  std::uint64_t http_refused = 0;
  std::uint64_t grpc_refused = 0;
  // Certificates::expiry(), in seconds since 1970, and its file; none: it has no certificate.
  std::optional<std::int64_t> certificate_expires;
  std::string certificate_file = {};
  std::size_t requests_waiting = 0;
  std::size_t jobs_pending = 0;
  std::uint64_t disk_free_bytes = 0;
  bool disk_is_low = false;
  // Writes passed on to the coordinator.
  std::uint64_t forwarded = 0;
  Retention retention{};
  // As RetentionKeeper has them.
  std::optional<RetentionReport> kept{};
  std::uint64_t removed_bytes = 0;
};

// By what the member's tracer was told.
MetricsMoment::RefusedFrames refused_frames_of(const TraceRing& tracer);

// Belongs to the loop's thread.
class Metrics {
 public:
  Metrics(std::string_view cluster, NodeId member, const Build& build = {});
  ~Metrics();

  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  // A client's request was answered; `kind` is its Request::body.index().
  void answered(std::size_t kind, const Response& response, Duration took);

  // A job of the disk ended: how long it waited for its thread, and how long it ran.
  void job_ended(Lane lane, Duration waited, Duration ran);

  // Counts what the member records, and measures its elections.
  void on_event(const TracedEvent& event);

  // In the text format of Prometheus, version 0.0.4.
  std::string text(const MetricsMoment& now) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace holdfast::real
