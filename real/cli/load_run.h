#pragma once

// The load generator of `holdfast bench`.  It sends appends to a running cluster and measures their
// latency.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "real/client/append_stream.h"
#include "real/program/latency_histogram.h"
#include "real/wire/descriptor.h"

namespace holdfast::tools {

struct LoadOptions {
  // The limit on the total size of the entries in flight, because the client keeps each entry in
  // memory until it is acknowledged.
  static constexpr std::uint64_t kBytesUnderWayMax = std::uint64_t{4} << 30;

  real::ClientOptions client;
  // The timeout of each append.
  Duration patience = Duration::seconds(10);
  std::size_t connections = 1;
  // The size of each entry.
  std::size_t bytes = 100;
  // If set, each append is this command for a service instead.
  std::optional<std::string> command;
  // The run consists of a warm-up, which is not measured, followed by the measured `time`.
  Duration warm_up = Duration::seconds(1);
  Duration time = Duration::seconds(10);
  // For a closed loop: the total number of appends in flight.  Each completed append is followed by
  // a new one.
  std::size_t outstanding = 64;
  // If not 0, the load is an open loop: this many appends per second, evenly spaced and regardless
  // of whether earlier ones have completed.  Latency is measured from the scheduled time, so it
  // includes any wait before sending.
  std::uint64_t rate = 0;
};

// The latencies of the appends acknowledged in one interval.  An interval ends with the first
// acknowledgement that arrives a second or more after the interval began.
struct LoadSecond {
  Instant from;
  Instant until;
  Duration p99;
  // The histogram, as LatencyHistogram::steps() in real/program/latency_histogram.h returns it.
  std::vector<std::pair<Duration, std::uint64_t>> latencies;
};

struct LoadResult {
  Duration time;
  // The latencies of the acknowledged appends.  A closed loop counts those that completed during
  // the measured time, and an open loop those that were scheduled in it.
  LatencyHistogram latencies;
  // The latencies second by second.  A single stall of a disk can dominate the percentiles of
  // `latencies`, but affects only one of these intervals.
  std::vector<LoadSecond> seconds;
  // The number of failed appends, by the error's name (error_name() in protocol/client/messages.h).
  std::map<std::string, std::uint64_t> errors;
  // Set if the load never began, because the first append on a connection failed with this error.
  std::optional<real::Failed> not_begun;
  // The CPU time that this process used during the measured time.
  Duration processor;
  // True if the open loop was ended early because too many appends were in flight, which means that
  // the cluster cannot sustain the rate.
  bool overloaded = false;

  // Returns the acknowledged appends per second.
  double throughput() const;
};

class LoadRun {
 public:
  explicit LoadRun(LoadOptions options);

  LoadRun(const LoadRun&) = delete;
  LoadRun& operator=(const LoadRun&) = delete;

  // A callback that is called a few times a second with the results so far.  Returning false ends
  // the run early.
  using GoOn = std::function<bool(const LoadResult& so_far)>;

  // Runs the load.  The warm-up begins once one append has succeeded on every connection.  If one
  // of those appends fails, the run ends there.
  LoadResult run(const GoOn& go_on);

 private:
  struct Stream {
    std::unique_ptr<real::AppendStream> appends;
    // The connection number (AppendStream::connections()) and the poll events that were last
    // registered for this stream with the epoll instance `ready_`.
    std::uint64_t connection = 0;
    short events = 0;
  };

  // Sends one append on each connection and waits for the results.  This happens before the
  // warm-up, because the TLS handshakes of many connections can take longer than the warm-up.
  bool connect(const GoOn& go_on);
  void send(real::AppendStream& stream, real::AppendStream::Done done);
  void append(real::AppendStream& stream, Instant due);
  void append_due(Instant now);
  void wait(Instant until);
  void progress(std::size_t stream);
  void look_at_all(Instant now);
  void take(Instant due, Instant now, const real::ClientResult<Position>& result);
  void count(Instant now, Duration latency);
  std::size_t under_way() const;

  LoadOptions options_;
  std::vector<Stream> streams_;
  // The epoll instance that watches the connections of all streams.
  real::Descriptor ready_;
  // The earliest time at which a stream may have a timeout or a retry to handle.
  Instant look_at_;
  std::uint64_t client_ = 0;
  std::uint64_t sequence_ = 0;
  // A service takes only one command per client at a time, so each command in flight needs its own
  // client number.  These numbers have no command in flight, and can be used again.
  std::vector<std::uint64_t> idle_clients_;
  Instant from_;
  Instant to_;
  // For an open loop: when the load began, and how many appends it has sent.
  Instant began_;
  std::uint64_t sent_ = 0;
  bool ending_ = false;
  // The latencies of the current interval, which began at `second_from_`.
  LatencyHistogram second_;
  Instant second_from_;
  LoadResult result_;
};

}  // namespace holdfast::tools
