#pragma once

// A load of appends on a running cluster, and how long each took.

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

#include "tools/common/latency_histogram.h"

namespace holdfast::tools {

struct LoadOptions {
  // The client keeps each entry until it is acknowledged.
  static constexpr std::uint64_t kBytesUnderWayMax = std::uint64_t{4} << 30;

  real::ClientOptions client;
  // Of each append.
  Duration patience = Duration::seconds(10);
  std::size_t connections = 1;
  // Of each entry.
  std::size_t bytes = 100;
  // Not counted, then counted.
  Duration warm_up = Duration::seconds(1);
  Duration time = Duration::seconds(10);
  // Closed loop: whenever one is done, the next is sent; so many are under way in all.
  std::size_t outstanding = 64;
  // Open loop, if not 0: so many a second, at even times, whatever becomes of those before.  A time
  // is counted from when it was due, so that what had to wait to be sent counts as well.
  std::uint64_t rate = 0;
};

// What was acknowledged within a second, or within more where nothing was for so long.
struct LoadSecond {
  Instant from;
  Instant until;
  Duration p99;
  // As LatencyHistogram::steps().
  std::vector<std::pair<Duration, std::uint64_t>> latencies;
};

struct LoadResult {
  Duration time;
  // Acknowledged; of a closed loop within the time, of an open one of those that were due in it.
  LatencyHistogram latencies;
  // A disk that stalled once is in one of them, and decides the percentiles of `latencies`.
  std::vector<LoadSecond> seconds;
  // By the word of the error.
  std::map<std::string, std::uint64_t> errors;
  // Why the load did not begin: the first append of a connection failed so.
  std::optional<real::Failed> not_begun;
  // Of this process, while it was counted.
  Duration processor;
  // The open loop was ended because too many were under way: the cluster is slower than the rate.
  bool overloaded = false;

  // Acknowledged in a second.
  double throughput() const;
};

class LoadRun {
 public:
  explicit LoadRun(LoadOptions options);
  ~LoadRun();

  LoadRun(const LoadRun&) = delete;
  LoadRun& operator=(const LoadRun&) = delete;

  // Called a few times a second; false ends it early.
  using GoOn = std::function<bool(const LoadResult& so_far)>;

  // The warm-up begins when each connection has had an answer.  If one gets none, that is all.
  LoadResult run(const GoOn& go_on);

 private:
  struct Stream {
    std::unique_ptr<real::AppendStream> appends;
    // What `ready_` was told last: of which connection, and what it waits for.
    std::uint64_t connection = 0;
    short events = 0;
  };

  // One append on each connection.  With TLS that takes a while: over many connections more than a
  // warm-up.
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
  // An epoll of their connections.
  int ready_;
  // Before that no stream has anything to do by itself.
  Instant look_at_;
  std::uint64_t client_ = 0;
  std::uint64_t sequence_ = 0;
  Instant from_;
  Instant to_;
  // Open loop.
  Instant began_;
  std::uint64_t sent_ = 0;
  bool ending_ = false;
  // What was acknowledged since then.
  LatencyHistogram second_;
  Instant second_from_;
  LoadResult result_;
};

}  // namespace holdfast::tools
