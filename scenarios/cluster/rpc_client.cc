#include "scenarios/cluster/rpc_client.h"

#include <algorithm>
#include <array>
#include <vector>

#include "protocol/env/lowered_limits.h"

namespace holdfast::scenarios {

using protocol_client::ClientResult;
using protocol_client::ErrorKind;
using protocol_server::RpcReading;

std::shared_ptr<const RpcExchange> RpcClient::call(const std::string& method,
                                                   NodeId at,
                                                   RpcExchange request) {
  const std::uint64_t op = calls_.asked("gRPC " + method + " at node " + std::to_string(at.value));
  request.lifetime = calls_.timeout();
  request.has_deadline = calls_.below(4) != 0;
  // The delay ranges from that of a fast network to that of a client that reads slowly.
  request.delay = Duration::microseconds(std::int64_t{100} << calls_.below(9));
  // A member with a lowered limit on streams might read only one request in each round trip, so the
  // call gets one more round trip for each request.
  const auto* const stream = std::get_if<RpcExchange::Stream>(&request.request);
  if (stream != nullptr &&
      std::ranges::any_of(
          std::array{Limit::kStreamRequests, Limit::kStreamEntries, Limit::kStreamBytes},
          [](Limit limit) { return LoweredLimits::of(limit) != 0; }))
    request.lifetime = request.lifetime + request.delay * 2 * std::ssize(*stream);
  const auto exchange = std::make_shared<RpcExchange>(std::move(request));
  if (!calls_.host().start_rpc(at, exchange))
    exchange->end = {protocol_client::Failed{ErrorKind::kUnreachable, "no connection"}};
  Scheduler& scheduler = calls_.machine().scheduler;
  const Instant deadline = scheduler.now() + exchange->lifetime;
  for (Duration pause = exchange->delay * 2; !exchange->end && scheduler.now() < deadline;) {
    scheduler.sleep_for(pause);
    pause = std::min(pause * 2, exchange->lifetime / 10);
  }
  const auto failed = failure_of(*exchange);
  const auto* const reading = std::get_if<RpcReading>(&exchange->request);
  const bool is_tail = reading != nullptr && reading->follow;
  if (is_tail && !failed) calls_.object(properties::kReports, "gRPC Tail ends without an error");
  if (is_tail && failed && !exchange->pages.empty()) {
    calls_.answered(op, Outcome::kOk, "pages, until the call ended with " + error_text(*failed));
  } else if (failed) {
    calls_.answered(op, outcome_of<int>(tl::unexpected(*failed)), error_text(*failed));
  } else {
    calls_.answered(op, Outcome::kOk, "done");
  }
  // The result is a copy, because late messages may still change the original.
  return std::make_shared<const RpcExchange>(*exchange);
}

std::optional<protocol_client::Failed> RpcClient::failure_of(const RpcExchange& exchange) {
  if (exchange.end && !exchange.end->is_cancelled) return exchange.end->failed;
  return protocol_client::Failed{ErrorKind::kUnknown, "the client has given up"};
}

bool RpcClient::append(NodeId at) {
  Notebook::Attempt entry = calls_.new_entry();
  if (calls_.below(2) == 0) entry.key = {};
  const ClientCalls::Append append = calls_.called(entry);
  auto written = ask<protocol_client::Written>(
      "Append",
      at,
      Certificate::kWriter,
      protocol_client::AppendRequest{entry.bytes, entry.key, append.after});
  // If the only attempt is too old, and gets a position for the next one, nothing was written.
  if (!written && written.error().is_too_old && written.error().position)
    written.error().kind = ErrorKind::kDeadline;
  calls_.returned(append, written.map(&protocol_client::Written::position));
  return written.has_value();
}

bool RpcClient::stream(NodeId at, std::uint32_t count, std::optional<std::size_t> bytes) {
  RpcExchange::Stream requests;
  std::vector<ClientCalls::Append> appends;
  const std::uint64_t batch_max = 1 + calls_.below(16);
  // Responses keep their order, so one request with the long default timeout delays all later ones.
  // In most streams, therefore, every request has a short timeout.
  const bool has_timeouts = calls_.below(3) != 0;
  while (appends.size() < count) {
    protocol_server::RpcAppends& request = requests.emplace_back();
    if (has_timeouts || calls_.below(2) == 0) request.timeout = calls_.timeout() / 2;
    for (auto left = calls_.below(batch_max + 1); left > 0 && appends.size() < count; --left) {
      appends.push_back(calls_.called(calls_.new_entry(bytes)));
      calls_.leave_unprotected(appends.back().key);
      calls_.add_to_stream(appends.back(), appends.front().op);
      request.entries.push_back({appends.back().bytes, appends.back().key});
    }
  }
  const auto exchange =
      call("AppendStream", at, {.request = requests, .certificate = Certificate::kWriter});
  std::vector<ClientResult<Position>> results;
  for (std::size_t i = 0; i < exchange->results.size(); ++i) {
    if (i >= requests.size() || exchange->results[i].size() != requests[i].entries.size())
      calls_.object(properties::kReports, "a response of AppendStream does not match its request");
    for (const auto& [position, failed] : exchange->results[i])
      results.push_back(failed ? ClientResult<Position>(tl::unexpected(*failed)) : position);
  }
  // The appends without a result of their own fail with the stream's final gRPC status.
  const auto failed = failure_of(*exchange);
  if (!failed && exchange->results.size() != requests.size())
    calls_.object(properties::kReports, "AppendStream succeeds without a response to each request");
  results.resize(appends.size(), tl::unexpected(failed.value_or(*failure_of({}))));
  for (std::size_t i = 0; i < appends.size(); ++i)
    calls_.returned(appends[i], results[i]);
  return !failed && std::ranges::all_of(results, [](const auto& one) { return one.has_value(); });
}

bool RpcClient::truncate(NodeId at, std::uint32_t keep) {
  using protocol_client::Written;
  ClientResult<Written> written;
  calls_.truncate(keep, [&](Position to) {
    written =
        ask<Written>("Truncate", at, Certificate::kCleaner, protocol_client::TruncateRequest{to});
    return written.map(&Written::position);
  });
  return written.has_value();
}

// Chooses where the read starts, and returns that choice in words for the trace.
std::string RpcClient::choose_start(RpcReading& reading, std::uint32_t back) {
  const std::uint64_t way = calls_.below(4);
  if (way == 0) return "";
  if (way == 1 && seen_.time_ms != 0) {
    reading.since_ms = seen_.time_ms;
    reading.accepts_gap = calls_.below(2) == 0;
    return " since a time";
  }
  reading.from = calls_.first_of_last(back - 1);
  return " from a position";
}

bool RpcClient::read(NodeId at, std::uint32_t back) {
  RpcReading reading;
  const std::optional<Position> last = calls_.host().notebook.last_acknowledged();
  const std::string start = choose_start(reading, back);
  switch (calls_.below(5)) {
    case 0:
      reading.linearizable = true;
      return read("Read linearizable", at, reading, last);
    case 1:
      reading.await = last;
      return read("Read with await", at, reading, last);
    case 2:
      reading.to = last;
      return read("Read with an end", at, reading, last);
    case 3:
      reading.from = calls_.barrier([&] {
        return ask<protocol_client::CaughtUp>(
                   "CatchUp", at, Certificate::kReader, protocol_client::CatchupRequest{})
            .map(&protocol_client::CaughtUp::upto);
      });
      reading.since_ms.reset();
      return read("Read", at, reading, std::nullopt);
    default:
      return read("Read" + start, at, reading, std::nullopt);
  }
}

bool RpcClient::tail(NodeId at, std::uint32_t back) {
  RpcReading reading{.follow = true};
  const std::string start = choose_start(reading, back);
  return read("Tail" + start, at, reading, calls_.acknowledged().next());
}

bool RpcClient::read_everything(NodeId at) {
  // A call has a fixed timeout, which is too short for the whole log of a long run.
  constexpr std::uint64_t kPositionsMax = 500;
  const Position last = calls_.acknowledged();
  RpcReading reading{.linearizable = true};
  if (last > calls_.host().judges.facts().chosen().truncated() + kPositionsMax)
    reading.from = calls_.host().notebook.back(last, kPositionsMax);
  return read("Read linearizable", at, reading, last);
}

bool RpcClient::read(const std::string& method,
                     NodeId at,
                     const RpcReading& reading,
                     std::optional<Position> must_include) {
  const Position since = seen_.position;
  const bool is_sure = !seen_.is_time_unsure;
  const auto exchange = call(method, at, {.request = reading});
  const Position truncated =
      calls_.host().notebook.gaps().position_of(calls_.host().judges.facts().chosen().truncated());
  const auto wrong = [&](const std::string& what) {
    calls_.object(properties::kReports, "gRPC " + method + " " + what);
  };
  std::optional<Position> next = reading.from;
  for (const protocol_client::Entries& page : exchange->pages) {
    // In a read from a given time, leading empty pages are skipped.  A member that lags starts
    // before that time, and sends empty pages for the older entries.
    if (reading.since_ms && !next && page.entries.empty()) continue;
    for (const protocol_client::ReadEntry& entry : page.entries) {
      // Entries whose time is flagged as unsure are exempt.  The invariant checker `times` has
      // verified that an injected fault explains each such flag.
      if (entry.time_ms != 0 && !entry.is_time_unsure && entry.time_ms < reading.since_ms)
        wrong("returns an older entry");
      if (reading.to && entry.position > reading.to) wrong("returns an entry after its end");
      if (calls_.below(8) == 0) seen_ = entry;
    }
    // The read is recorded from the latest position at which it was allowed to start, so that the
    // invariant checker `no_holes` notices if the first page has skipped entries.
    if (!next && !page.entries.empty() && (reading.since_ms || !reading.follow)) {
      if (reading.since_ms && !reading.accepts_gap && page.entries.front().position > since &&
          is_sure)
        wrong("hides that entries since its time are truncated");
      const Position latest_start = reading.since_ms ? std::max(since, truncated) : truncated;
      next = std::min(latest_start, page.entries.front().position);
    }
    calls_.record_page("gRPC Read", next, page);
  }
  const auto failed = failure_of(*exchange);
  if (failed && failed->kind == ErrorKind::kTruncated) {
    const std::optional<Position>& begin = exchange->end->begin;
    if (begin <= failed->position || begin > truncated)
      wrong("fails with `truncated`, but does not name the first position that is left");
  }
  const bool has_all = next > must_include;
  if (reading.follow) return has_all;
  // A read without a start may rightly return nothing: a truncation may have removed all entries
  // that it had to return, or its time may be later than all of them.
  const bool may_be_empty =
      !next && (must_include < truncated ||
                (reading.since_ms && (since < truncated || must_include < since)));
  if (!failed && must_include && !has_all && !may_be_empty)
    wrong("succeeds without the acknowledged position " + std::to_string(must_include->value));
  return !failed;
}

}  // namespace holdfast::scenarios
