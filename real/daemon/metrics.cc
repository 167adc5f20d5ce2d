// This is the only file that uses the library prometheus-cpp, which keeps and formats the metrics.

#include "real/daemon/metrics.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <stdexcept>
#include <utility>
#include <vector>

#include <prometheus/counter.h>
#include <prometheus/family.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include "protocol/client/append_many.h"
#include "protocol/client/health.h"
#include "protocol/client/notices.h"
#include "protocol/client/request_traits.h"
#include "protocol/model/events.h"
#include "protocol/model/points.h"
#include "protocol/text/terminal_text.h"

#include "real/daemon/process_figures.h"
#include "real/member/event_text.h"
#include "real/member/frame_kind.h"

namespace holdfast::real {
namespace {

using prometheus::Counter;
using prometheus::Family;
using prometheus::Gauge;
using prometheus::Histogram;

// The buckets, in seconds, range from a write to a fast disk up to a client's timeout.
const Histogram::BucketBoundaries kSeconds{0.0001,
                                           0.00025,
                                           0.0005,
                                           0.001,
                                           0.0025,
                                           0.005,
                                           0.01,
                                           0.025,
                                           0.05,
                                           0.1,
                                           0.25,
                                           0.5,
                                           1,
                                           2.5,
                                           5,
                                           10};

double seconds(Duration time) {
  return static_cast<double>(time.ns()) / 1e9;
}

constexpr std::array<Status, 4> kStatuses{
    Status::kVoting, Status::kRecovering, Status::kStarting, Status::kEmpty};

void add_network_counters(prometheus::Registry& scrape,
                          const prometheus::Labels& labels,
                          const MetricsSnapshot& now) {
  auto& frames =
      prometheus::BuildCounter()
          .Name("holdfast_frames_total")
          .Help("Frames between members by message: sent, lost before they were sent, and received")
          .Labels(labels)
          .Register(scrape);
  for (const auto& [kind, counts] : now.network.by_kind) {
    const auto add = [&, message = std::string(frame_kind_name(kind))](const char* what,
                                                                       std::uint64_t number) {
      frames.Add({{"message", message}, {"what", what}}).Increment(static_cast<double>(number));
    };
    add("sent", counts.sent);
    add("dropped", counts.dropped);
    add("received", counts.received);
  }
  auto& refused = prometheus::BuildCounter()
                      .Name("holdfast_refused_connections_total")
                      .Help("Refused connections by port")
                      .Labels(labels)
                      .Register(scrape);
  refused.Add({{"port", "members"}}).Increment(static_cast<double>(now.network.refused));
  refused.Add({{"port", "clients"}}).Increment(static_cast<double>(now.clients_refused));
  refused.Add({{"port", "http"}}).Increment(static_cast<double>(now.http_refused));
  refused.Add({{"port", "grpc"}}).Increment(static_cast<double>(now.grpc_refused));
  auto& refused_frames = prometheus::BuildCounter()
                             .Name("holdfast_refused_frames_total")
                             .Help("Frames from members that were discarded, by reason")
                             .Labels(labels)
                             .Register(scrape);
  const auto count = [&](const char* reason, std::uint64_t number) {
    refused_frames.Add({{"reason", reason}}).Increment(static_cast<double>(number));
  };
  count("corrupt", now.refused_frames.corrupt);
  count("foreign", now.refused_frames.foreign);
  count("stale", now.refused_frames.stale);
  count("former_incarnation", now.refused_frames.former_incarnation);
}

// Escapes the help text of a metric.  Prometheus treats a backslash there as an escape character,
// and prometheus-cpp does not escape the text itself.
std::string help_text(std::string_view given) {
  std::string text;
  for (const char c : terminal_text(given))
    text.append(c == '\\' ? 2 : 1, c);
  return text;
}

using AddGauge = std::function<void(const char* name, const char* help, double value)>;

void add_members(const AddGauge& gauge, const MetricsSnapshot& now) {
  gauge("holdfast_members", "Members of the cluster", static_cast<double>(now.members));
  gauge("holdfast_members_version",
        "Version of the list of members that this member knows; 0: the members never changed",
        static_cast<double>(now.members_version));
  gauge("holdfast_members_changing",
        "1 while a change of the members is under way",
        now.members_change ? 1 : 0);
  gauge(
      "holdfast_out_of_touch",
      "1 while this machine has not been up to date with a coordinator for five election timeouts",
      now.status.out_of_touch ? 1 : 0);
  gauge("holdfast_listeners",
        "Listeners that learn the log from this machine",
        static_cast<double>(now.branch.listeners.size()));
  gauge("holdfast_listening_depth",
        "Hops from a member to this listener; 0: this machine votes, or has no upstream",
        now.branch.depth);
  gauge("holdfast_listening_age_seconds",
        "Staleness: time since a member in contact with the coordinator sent this machine's newest "
        "information",
        now.branch.depth == 0 ? 0 : static_cast<double>(now.branch.age.ns()) / 1e9);
}

void add_disk(const AddGauge& gauge, const MetricsSnapshot& now) {
  const MemberStatus& status = now.status;
  gauge("holdfast_disk_free_bytes",
        "Free bytes on the file system of the data directory",
        static_cast<double>(now.disk_free_bytes));
  gauge("holdfast_disk_low",
        "1 while less than store.reserve is free, so that another member should coordinate",
        now.disk_is_low ? 1 : 0);
  gauge("holdfast_disk_silent_seconds",
        "For how long the disk has not completed a job that is due; 0: less than 5 seconds",
        status.disk ? seconds(status.disk->silent) : 0);
  gauge("holdfast_appends_refused",
        "1 while this member coordinates but refuses appends, since its disk is nearly full",
        status.refuses_appends ? 1 : 0);
  gauge("holdfast_scrub_age_seconds",
        "Every stored entry has been checked or written within this time; -1: there is no scrub",
        status.scrub_age ? seconds(*status.scrub_age) : -1);
  gauge("holdfast_damage_found_seconds",
        "When this machine last found damage on its disk, in Unix time; 0: never",
        static_cast<double>(status.damage_found_ms) / 1000);
  gauge("holdfast_repairing",
        "1 from the start of a repair until nothing is left to fetch or to recover",
        status.is_repairing ? 1 : 0);
  gauge("holdfast_repair_progress_ratio",
        "How far the rewriting of damaged files has come, from 0 to 1; 1: none is rewritten",
        static_cast<double>(status.repair_percent.value_or(100U)) / 100);
  gauge("holdfast_log_time_ahead_seconds",
        "By how much the time of the last entry is ahead of this machine's clock; 0: less than 10 "
        "seconds",
        static_cast<double>(status.log_time_ahead_ms) / 1000);
  gauge("holdfast_restart_after_failure_seconds",
        "When this process started, in Unix time, if the one before it crashed, was killed or "
        "failed; else 0",
        static_cast<double>(now.restarted_after_failure));
  gauge("holdfast_lost_positions",
        "Positions that damage has destroyed here, and that are not fetched yet",
        static_cast<double>(status.lost));
  gauge("holdfast_manifest_bytes",
        "Size of LevelDB's list of changes to its tables, which the next start reads",
        static_cast<double>(now.manifest_bytes));
  gauge("holdfast_disk_jobs_pending",
        "Disk jobs that are queued or running",
        static_cast<double>(now.jobs_pending));
}

// Adds the samples of the service's report().  Returns the number that had to be left out.
std::size_t add_reported(prometheus::Registry& scrape,
                         const prometheus::Labels& labels,
                         const ServiceMetrics& reported) {
  constexpr std::size_t kSamplesMax = 10'000;
  std::size_t added = 0;
  for (const ServiceMetrics::Sample& sample : reported.samples()) {
    const std::string& name = sample.name;
    if (added == kSamplesMax || name.starts_with("holdfast_") || name.starts_with("process_"))
      continue;
    const auto family = [&](auto builder) -> auto& {
      return builder.Name(name).Help(help_text(sample.help)).Labels(labels).Register(scrape);
    };
    prometheus::Labels own;
    for (const auto& [key, value] : sample.labels)
      own[key] = terminal_text(value);
    try {
      sample.is_counter ? family(prometheus::BuildCounter()).Add(own).Increment(sample.value)
                        : family(prometheus::BuildGauge()).Add(own).Set(sample.value);
      ++added;
    } catch (const std::invalid_argument&) {
      continue;
    }
  }
  return reported.samples().size() - added;
}

void add_service(const AddGauge& gauge, const MetricsSnapshot& now, std::size_t left_out) {
  const MemberStatus& status = now.status;
  const ServiceStatus& service = *status.service;
  gauge("holdfast_service_ready",
        "0 while the service restores a snapshot, applies what its log had at the start, is "
        "stuck in a call, or is suspended",
        service.is_ready ? 1 : 0);
  gauge("holdfast_service_unapplied",
        "Positions that this machine has learned and its service has not applied",
        static_cast<double>(unapplied_of(status)));
  gauge("holdfast_service_snapshot_position",
        "The position of the service's latest snapshot; 0: none",
        static_cast<double>(service.snapshot.value));
  gauge("holdfast_service_snapshot_bytes",
        "Size of the service's latest snapshot",
        static_cast<double>(service.snapshot_bytes));
  gauge("holdfast_service_sessions",
        "Clients whose last answer the service keeps",
        static_cast<double>(service.sessions));
  gauge("holdfast_service_version",
        "The version with which the service applies the next command",
        service.version);
  gauge("holdfast_service_differs",
        "1 while this machine's answers or state differ from the log's record, or the members do "
        "not agree",
        service.differs ? 1 : 0);
  gauge("holdfast_service_suspended",
        "1 while the service answers nothing, because it differs or has skipped a command",
        service.is_suspended ? 1 : 0);
  gauge("holdfast_service_watches",
        "Queries that wait for their answer to change",
        static_cast<double>(now.watches));
  gauge("holdfast_service_consumers",
        "Consumers that wait for the service's next event",
        static_cast<double>(now.consumers));
  gauge("holdfast_service_feed_bytes",
        "The size of the service's events that this machine keeps",
        static_cast<double>(now.feed_bytes));
  gauge("holdfast_service_metrics_left_out",
        "Samples of the service's report() with an invalid or reserved name or label, or beyond "
        "10000",
        static_cast<double>(left_out));
}

void add_retention(prometheus::Registry& scrape,
                   const prometheus::Labels& labels,
                   const AddGauge& gauge,
                   const MetricsSnapshot& now) {
  const auto counter = [&](const char* name, const char* help, std::uint64_t value) {
    prometheus::BuildCounter()
        .Name(name)
        .Help(help)
        .Labels(labels)
        .Register(scrape)
        .Add({})
        .Increment(static_cast<double>(value));
  };
  counter("holdfast_fetched_bytes_total",
          "Bytes of entries that other members have sent in answer to this member's fetches",
          now.fetched_bytes);
  counter("holdfast_forwarded_total",
          "Writes that this member passed on to the coordinator",
          now.forwarded);
  counter("holdfast_retention_removed_bytes_total",
          "Bytes of entries that this member truncated to keep the log's limits",
          now.removed_bytes);
  gauge("holdfast_retention_age_seconds",
        "How long the log keeps entries; 0: no limit",
        static_cast<double>(now.retention.age_ms) / 1e3);
  gauge("holdfast_retention_bytes",
        "How many bytes of entries the log keeps; 0: no limit",
        static_cast<double>(now.retention.bytes));
  gauge("holdfast_retention_held",
        "1 while this member coordinates, and a reader's hold keeps entries that retention would "
        "delete",
        now.kept && !now.kept->held_by.empty() ? 1 : 0);
  // The metric leaves out the name of the hold, because seeing names needs the role `read`, and the
  // HTTP port does not authenticate its callers.
  if (const Retention::Hold* const hold = now.retention.lowest_hold()) {
    gauge("holdfast_hold_position",
          "The lowest position that a reader holds; absent without holds",
          static_cast<double>(hold->from.value));
  }
  if (!now.kept) return;
  gauge("holdfast_log_bytes",
        "Bytes of the entries that have a time; reported by the coordinator if the log has a limit",
        static_cast<double>(now.kept->bytes));
  gauge("holdfast_oldest_entry_seconds",
        "The earliest time of an entry, in seconds since 1970; 0: none; reported by the "
        "coordinator if the log has a limit",
        static_cast<double>(now.kept->oldest_ms) / 1e3);
}

void add_statuses(prometheus::Registry& scrape,
                  const prometheus::Labels& labels,
                  const MemberStatus& status) {
  auto& statuses = prometheus::BuildGauge()
                       .Name("holdfast_status")
                       .Help("1 for the member's current status (docs/operate/monitor.md)")
                       .Labels(labels)
                       .Register(scrape);
  const auto add = [&](std::string_view name) {
    const bool is_current = name == protocol_client::shown_status(status);
    statuses.Add({{"status", std::string(name)}}).Set(is_current ? 1 : 0);
  };
  for (const Status each : kStatuses)
    add(status_name(each));
  add(protocol_client::kRepairingName);
}

void add_process(prometheus::Registry& scrape, const prometheus::Labels& labels) {
  for (const auto& [name, help, value] : process_figures()) {
    if (std::string_view(name).ends_with("_total")) {
      prometheus::BuildCounter()
          .Name(name)
          .Help(help)
          .Labels(labels)
          .Register(scrape)
          .Add({})
          .Increment(value);
    } else {
      prometheus::BuildGauge().Name(name).Help(help).Labels(labels).Register(scrape).Add({}).Set(
          value);
    }
  }
}

void add_links(prometheus::Registry& scrape,
               const prometheus::Labels& labels,
               const std::map<NodeId, LinkState>& links) {
  const auto gauges = [&](const char* name, const char* help) -> auto& {
    return prometheus::BuildGauge().Name(name).Help(help).Labels(labels).Register(scrape);
  };
  auto& up =
      gauges("holdfast_link_up", "1 while this member is connected to the member in the label");
  auto& queued = gauges("holdfast_link_queued_bytes",
                        "Bytes in memory that wait to be sent to the member in the label");
  auto& round_trip = gauges("holdfast_link_round_trip_seconds",
                            "Measured round trip to the member in the label; 0: not connected");
  auto& backlog =
      gauges("holdfast_link_backlog_bytes",
             "Bytes of entries whose arrival the member in the label has not confirmed");
  auto& age =
      gauges("holdfast_link_backlog_age_seconds",
             "Age of the oldest entry whose arrival the member in the label has not confirmed");
  for (const auto& [member, link] : links) {
    const prometheus::Labels to{{"to", std::to_string(int{member.value})}};
    up.Add(to).Set(link.up ? 1 : 0);
    queued.Add(to).Set(static_cast<double>(link.queued_bytes));
    round_trip.Add(to).Set(static_cast<double>(link.round_trip.ns()) / 1e9);
    backlog.Add(to).Set(static_cast<double>(link.backlog_bytes));
    age.Add(to).Set(static_cast<double>(link.backlog_age.ns()) / 1e9);
  }
}

// Counts the positions that this member has not learned, up to the last one that it has heard of.
std::uint64_t lag_of(const MemberStatus& status) {
  if (!status.end) return 0;
  const Position next = status.learned ? status.learned->next() : status.begin;
  return *status.end < next ? 0
                            : status.gaps.count(next, status.end->next()) - status.learned_above;
}

void add_certificates(prometheus::Registry& scrape,
                      const prometheus::Labels& labels,
                      const MetricsSnapshot& now) {
  if (!now.certificate_expires) return;
  const auto add = [&](const char* name, const char* help, const prometheus::Labels& more) {
    prometheus::BuildGauge().Name(name).Help(help).Labels(labels).Register(scrape).Add(more).Set(
        static_cast<double>(*now.certificate_expires));
  };
  add("holdfast_certificate_expiry_seconds",
      "When the first of the member's certificates and authorities expires, in seconds since 1970",
      {});
  add("holdfast_certificate_file_expiry_seconds",
      "The same as holdfast_certificate_expiry_seconds, with the file that has this date",
      {{"file", terminal_text(now.certificate_file)}});
}

}  // namespace

MetricsSnapshot::RefusedFrames refused_frames_of(const TraceRing& tracer) {
  return {.corrupt = tracer.reached(Point::kFrameCorrupt),
          .foreign = tracer.reached(Point::kFrameForeign),
          .stale = tracer.reached(Point::kStaleAnswer),
          .former_incarnation = tracer.reached(Point::kFormerIncarnation)};
}

struct Metrics::Impl {
  explicit Impl(const prometheus::Labels& who)
      : requests(histograms(
            "holdfast_request_seconds", "Duration of client requests, by kind and outcome", who)),
        jobs(histograms("holdfast_disk_seconds",
                        "Duration of disk jobs; those of the commit lane end with a sync",
                        who)),
        job_waits(histograms(
            "holdfast_disk_wait_seconds", "How long disk jobs waited for their thread", who)),
        elections(histograms(
            "holdfast_election_seconds", "Duration of elections that this member ran", who)),
        events(prometheus::BuildCounter()
                   .Name("holdfast_events_total")
                   .Help("Events of this member, by name")
                   .Labels(who)
                   .Register(registry)),
        labels(who) {}

  Family<Histogram>& histograms(const char* name, const char* help, const prometheus::Labels& who) {
    return prometheus::BuildHistogram().Name(name).Help(help).Labels(who).Register(registry);
  }

  // Returns the histogram for this kind and outcome, which is created at its first use and cached.
  Histogram& request(std::size_t kind, ErrorKind error) {
    auto& known = requests_known[{kind, error}];
    if (known == nullptr) {
      const std::string outcome(error == ErrorKind{} ? "ok" : error_name(error));
      const std::string name(request_name(kind));
      known = &requests.Add({{"kind", name}, {"outcome", outcome}}, kSeconds);
    }
    return *known;
  }

  void begin_series_of(const Request& write) {
    for (const ErrorKind outcome : {ErrorKind{},
                                    ErrorKind::kDeadline,
                                    ErrorKind::kUnknown,
                                    ErrorKind::kTooFewVoters,
                                    ErrorKind::kOverloaded,
                                    ErrorKind::kLostElection,
                                    ErrorKind::kDiskLow,
                                    ErrorKind::kNotAllowed}) {
      request(write.body.index(), outcome);
    }
  }

  Histogram& job(Family<Histogram>& family, Lane lane) {
    constexpr std::array kLanes{"commit", "bulk", "free"};
    Histogram*& known = jobs_known[&family == &jobs ? 0 : 1][static_cast<std::size_t>(lane)];
    if (known == nullptr)
      known = &family.Add({{"lane", kLanes[static_cast<std::size_t>(lane)]}}, kSeconds);
    return *known;
  }

  void count_events(const std::vector<std::uint64_t>& left_out) {
    for (std::size_t kind = 0; kind < event_counts.size(); ++kind) {
      // The kinds of events that are logged for operators have a Prometheus series from the start.
      // Any other kind gets its series when it first occurs.
      if (event_counts[kind] == 0 && !is_for_operators(static_cast<EventKind>(kind))) continue;
      const std::string name(event_name(static_cast<EventKind>(kind)));
      Counter& counter = events.Add({{"event", name}});
      const std::uint64_t count =
          event_counts[kind] + (kind < left_out.size() ? left_out[kind] : 0);
      counter.Increment(static_cast<double>(count) - counter.Value());
    }
  }

  prometheus::Registry registry;
  Family<Histogram>& requests;
  Family<Histogram>& jobs;
  Family<Histogram>& job_waits;
  Family<Histogram>& elections;
  Family<Counter>& events;
  prometheus::Labels labels;
  std::map<std::pair<std::size_t, ErrorKind>, Histogram*> requests_known;
  std::array<std::array<Histogram*, 3>, 2> jobs_known{};
  // Events are counted here by kind, and copied to `events` only at a scrape, because some kinds
  // occur with every append.
  std::vector<std::uint64_t> event_counts = std::vector<std::uint64_t>(256);
  std::optional<Instant> election_began;
};

Metrics::Metrics(std::string_view cluster, NodeId member, const Build& build)
    : impl_(std::make_unique<Impl>(prometheus::Labels{
          {"cluster", std::string(cluster)}, {"member", std::to_string(int{member.value})}})) {
  prometheus::BuildGauge()
      .Name("holdfast_build_info")
      .Help("Always 1; the labels name the release and the source hash")
      .Labels(impl_->labels)
      .Register(impl_->registry)
      .Add({{"version", build.version}, {"core", build.core}})
      .Set(1);
  for (const Lane lane : {Lane::kCommit, Lane::kBulk, Lane::kFree}) {
    impl_->job(impl_->jobs, lane);
    impl_->job(impl_->job_waits, lane);
  }
  // The series that alerts use exist from the start, because increase() in Prometheus misses the
  // event that begins a series.
  for (const char* const outcome : {"won", "lost"})
    impl_->elections.Add({{"outcome", outcome}}, kSeconds);
  impl_->begin_series_of({.body = AppendRequest{}});
  for (const Request& request : {Request{.body = ReadRequest{}},
                                 Request{.body = TruncateRequest{}},
                                 Request{.body = CatchupRequest{}}}) {
    impl_->request(request.body.index(), ErrorKind{});
  }
}

Metrics::~Metrics() = default;

void Metrics::answered(std::size_t kind,
                       const Response& response,
                       Duration took,
                       std::size_t appends) {
  // Each entry counts as one request, however the client has batched its entries.
  if (appends > 1) {
    std::map<ErrorKind, double> counts;
    for (const AppendOutcome& each : outcomes_of(response, appends))
      ++counts[each.failed ? each.failed->kind : ErrorKind{}];
    std::vector<double> buckets(kSeconds.size() + 1);
    for (const auto& [error, count] : counts) {
      buckets[static_cast<std::size_t>(std::ranges::lower_bound(kSeconds, seconds(took)) -
                                       kSeconds.begin())] = count;
      impl_->request(kind, error).ObserveMultiple(buckets, count * seconds(took));
    }
    return;
  }
  const auto* const failed = std::get_if<Failed>(&response.body);
  impl_->request(kind, failed != nullptr ? failed->kind : ErrorKind{}).Observe(seconds(took));
}

void Metrics::job_ended(Lane lane, Duration waited, Duration ran) {
  impl_->job(impl_->jobs, lane).Observe(seconds(ran));
  impl_->job(impl_->job_waits, lane).Observe(seconds(waited));
}

void Metrics::on_event(const TracedEvent& event) {
  const auto kind = static_cast<std::size_t>(event.kind);
  if (impl_->event_counts.size() <= kind) impl_->event_counts.resize(kind + 1);
  ++impl_->event_counts[kind];
  const auto ended = [&](const char* outcome) {
    if (!impl_->election_began) return;
    impl_->elections.Add({{"outcome", outcome}}, kSeconds)
        .Observe(seconds(event.at - *impl_->election_began));
    impl_->election_began.reset();
  };
  switch (event.kind) {
    case EventKind::kElecting:
      if (!impl_->election_began) impl_->election_began = event.at;
      break;
    case EventKind::kElected:
      ended("won");
      break;
    case EventKind::kElectionLost:
      ended("lost");
      break;
    default:
      break;
  }
}

std::string Metrics::text(const MetricsSnapshot& now) const {
  // Each scrape gets a new registry, so that series such as those of a removed member disappear.
  prometheus::Registry scrape;
  const auto gauge = [&](const char* name, const char* help, double value) {
    prometheus::BuildGauge()
        .Name(name)
        .Help(help)
        .Labels(impl_->labels)
        .Register(scrape)
        .Add({})
        .Set(value);
  };
  const MemberStatus& status = now.status;
  gauge("holdfast_begin",
        "The first position that is not truncated",
        static_cast<double>(status.begin.value));
  // For a log without records, the next two gauges are -1, which is below any position.
  gauge("holdfast_end",
        "The last position with any record on this member; -1: none",
        status.end ? static_cast<double>(status.end->value) : -1);
  gauge("holdfast_learned",
        "This member has learned every position up to this one; -1: none",
        status.learned ? static_cast<double>(status.learned->value) : -1);
  gauge("holdfast_lag",
        "Positions up to holdfast_end that this member has not learned yet",
        static_cast<double>(lag_of(status)));
  gauge("holdfast_incarnation",
        "Rises when this member recovers, and may also rise although its disk is fine",
        status.incarnation.value);
  gauge("holdfast_coordinating",
        "1 while this member coordinates",
        status.role == MemberRole::kCoordinator ? 1 : 0);
  gauge("holdfast_coordinator",
        "The coordinator's id, as far as this member knows; 0: none known",
        status.coordinator ? status.coordinator->value : 0);
  add_members(gauge, now);
  gauge("holdfast_connected_members",
        "Other members that this one is connected to",
        status.connected);
  gauge("holdfast_uptime_seconds", "Seconds since the process started", seconds(status.uptime));
  gauge("holdfast_requests_waiting",
        "Client requests in progress",
        static_cast<double>(now.requests_waiting));
  gauge("holdfast_read_memory_bytes",
        "Bytes of entries that wait to be sent to readers; member.read_memory limits them",
        static_cast<double>(now.read_memory_bytes));
  gauge("holdfast_reads_waiting_for_memory",
        "Reads that wait because stalled readers hold member.read_memory",
        static_cast<double>(now.reads_waiting_for_memory));
  add_certificates(scrape, impl_->labels, now);
  add_disk(gauge, now);
  if (status.service) {
    add_service(gauge, now, add_reported(scrape, impl_->labels, now.of_service));
    impl_->begin_series_of({.body = SubmitRequest{}});
  }
  add_retention(scrape, impl_->labels, gauge, now);
  add_statuses(scrape, impl_->labels, status);
  add_network_counters(scrape, impl_->labels, now);
  add_links(scrape, impl_->labels, now.links);
  add_process(scrape, impl_->labels);
  impl_->count_events(now.events_left_out);
  auto families = impl_->registry.Collect();
  for (auto& family : scrape.Collect())
    families.push_back(std::move(family));
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace holdfast::real
