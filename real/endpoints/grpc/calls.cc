#include "real/endpoints/grpc/calls.h"

#include <charconv>
#include <chrono>
#include <cstddef>
#include <string>

namespace holdfast::real::grpc_api {
namespace {

// Once the error texts in one response of AppendStream reach this size, further failures are sent
// without a text, because the response must fit into the 4 MiB that clients accept by default.
constexpr std::size_t kTextBytesMax = 1 << 20;

grpc::ByteBuffer stream_response_of(const std::vector<RpcAppended>& results, const Config& config) {
  v1::AppendStreamResponse response;
  std::size_t text_bytes = 0;
  for (const auto& [position, failed] : results) {
    v1::AppendResult& result = *response.add_results();
    if (!failed) {
      result.set_position(position.value);
    } else if (text_bytes < kTextBytesMax) {
      v1::Failure& failure = *result.mutable_failure();
      fill(failure, *failed, config);
      text_bytes += failure.text().size() + failure.coordinator_address().size();
    } else {
      result.mutable_failure()->set_kind(std::string(error_name(failed->kind)));
      result.mutable_failure()->set_too_old(failed->is_too_old);
    }
  }
  response.set_cluster(config.cluster);
  return payload_of(response);
}

}  // namespace

bool Calls::add(const std::shared_ptr<RpcCall>& call) {
  const std::lock_guard lock(mutex_);
  calls_.insert(call);
  return !stopped_;
}

void Calls::remove(const std::shared_ptr<RpcCall>& call) {
  const std::lock_guard lock(mutex_);
  calls_.erase(call);
}

Heritage Calls::heritage() {
  const std::lock_guard lock(mutex_);
  return heritage_;
}

void Calls::set_heritage(Heritage heritage) {
  const std::lock_guard lock(mutex_);
  heritage_ = std::move(heritage);
}

void Calls::stop() {
  std::set<std::shared_ptr<RpcCall>> all;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    all = calls_;
  }
  for (const auto& call : all)
    call->stop();
}

grpc::Status final_status(const RpcEnd& how,
                          grpc::CallbackServerContext& context,
                          const Config& config) {
  if (!how.failed) return how.is_cancelled ? grpc::Status::CANCELLED : grpc::Status::OK;
  v1::Failure failure;
  fill(failure, *how.failed, config);
  if (how.begin) failure.set_begin(how.begin->value);
  context.AddTrailingMetadata(kFailureKey, failure.SerializeAsString());
  return status_of(*how.failed);
}

std::optional<Duration> time_left_of(const grpc::CallbackServerContext& context) {
  using Clock = std::chrono::system_clock;
  if (context.deadline() == Clock::time_point::max()) return std::nullopt;
  const auto left = context.deadline() - Clock::now();
  return Duration::milliseconds(std::chrono::floor<std::chrono::milliseconds>(left).count());
}

std::optional<Failed> refusal_of_cluster(const grpc::CallbackServerContext& context,
                                         const Config& config,
                                         const Heritage& heritage) {
  const auto on_trial = [] {
    return Failed{.kind = ErrorKind::kNotReady,
                  .text = "nothing was done: " + std::string(verdict_text(Verdict::kOnTrial))};
  };
  if (heritage.is_on_trial && context.client_metadata().count("holdfast-cluster") == 0)
    return on_trial();
  for (auto [at, end] = context.client_metadata().equal_range("holdfast-cluster"); at != end;
       ++at) {
    std::uint64_t wanted = 0;
    const auto read = std::from_chars(at->second.begin(), at->second.end(), wanted);
    if (read.ec != std::errc() || read.ptr != at->second.end()) {
      return Failed{.kind = ErrorKind::kBadRequest,
                    .text =
                        "nothing was done: the metadata holdfast-cluster is not a decimal number; "
                        "send the field `cluster` of an earlier response"};
    }
    if (wanted == config.cluster || heritage.includes(wanted)) continue;
    if (heritage.is_on_trial) return on_trial();
    return Failed{.kind = ErrorKind::kRefused,
                  .text = "nothing was done: this is cluster " + std::to_string(config.cluster) +
                          ", not " + std::to_string(wanted) +
                          "; check the address. After a restore, forget what you read above the "
                          "end of the backup, and use the new id"};
  }
  return std::nullopt;
}

void ReadCall::write(const Entries& page) {
  if (const auto refusal = caller().refusal_if_expired()) return fail(*refusal);
  v1::Page out;
  fill(out, page);
  out.set_next(page.next->value);
  out.set_cluster(config().cluster);
  outgoing_ = payload_of(out);
  StartWrite(&outgoing_);
}

void ReadCall::OnWriteDone(bool ok) {
  post([this, ok] {
    // The buffer is released now, because an idle Tail call would otherwise keep its last page.
    outgoing_.Clear();
    ok ? written() : cancel();
  });
}

void FeedCall::write(const EventPage& page) {
  if (const auto refusal = caller().refusal_if_expired()) return fail(*refusal);
  v1::EventPage out;
  for (const ServiceEvent& event : page.events) {
    v1::Event& added = *out.add_events();
    added.set_position(event.position.value);
    added.set_event(event.bytes);
  }
  out.set_next(page.next.value);
  out.set_cluster(config().cluster);
  outgoing_ = payload_of(out);
  StartWrite(&outgoing_);
}

void FeedCall::OnWriteDone(bool ok) {
  post([this, ok] {
    outgoing_.Clear();
    ok ? written() : cancel();
  });
}

void WatchCall::write(const protocol_client::Answered& answered) {
  if (const auto refusal = caller().refusal_if_expired()) return fail(*refusal);
  v1::QueryResponse out;
  out.set_position(answered.position.value);
  out.set_cluster(config().cluster);
  out.set_answer(answered.answer);
  outgoing_ = payload_of(out);
  StartWrite(&outgoing_);
}

void WatchCall::OnWriteDone(bool ok) {
  post([this, ok] {
    outgoing_.Clear();
    ok ? written() : cancel();
  });
}

void AppendStreamCall::read(const RpcStreamLoad& held) {
  const std::lock_guard lock(mutex_);
  taken_load_ = held;
  read_if_room();
}

void AppendStreamCall::read_if_room() {
  RpcStreamLoad load = taken_load_;
  load += arrived_load_;
  if (is_finished_ || is_reading_ || load.is_full()) return;
  is_reading_ = true;
  StartRead(&incoming_);
}

void AppendStreamCall::OnReadDone(bool ok) {
  v1::AppendStreamRequest request;
  auto refusal = ok ? caller().refusal_if_expired() : std::nullopt;
  if (ok && !refusal) refusal = parse_payload(incoming_, config(), request);
  // `is_reading_` stays true after the last message, so that no further read starts.
  if (!ok || refusal) return post([this, refusal] { stop_reading(refusal); });
  RpcAppends appends{.entries = {},
                     .timeout = Duration::milliseconds(request.patience_ms()),
                     .last_sequence = request.last_sequence()};
  appends.entries.reserve(static_cast<std::size_t>(request.entries_size()));
  for (v1::AppendRequest& entry : *request.mutable_entries())
    appends.entries.push_back(request_of(std::move(entry)));
  const std::lock_guard lock(mutex_);
  arrived_load_ += RpcStreamLoad::of(appends);
  arrived_.push_back(std::move(appends));
  if (arrived_.size() == 1) post([this] { take_arrived(); });
  is_reading_ = false;
  read_if_room();
}

void AppendStreamCall::take_arrived() {
  std::unique_lock lock(mutex_);
  std::vector<RpcAppends> requests = std::exchange(arrived_, {});
  taken_load_ += std::exchange(arrived_load_, {});
  lock.unlock();
  take(std::move(requests));
}

void AppendStreamCall::write(const std::vector<std::vector<RpcAppended>>& responses) {
  std::deque<grpc::ByteBuffer> payloads;
  for (const std::vector<RpcAppended>& results : responses)
    payloads.push_back(stream_response_of(results, config()));
  const std::lock_guard lock(mutex_);
  outgoing_ = std::move(payloads);
  write_next();
}

// While more responses are queued, a write gets gRPC's buffer hint, which makes gRPC hold it back
// and send all of them in one system call.  The first write of a call never gets the hint, because
// it also carries the headers, and would then never complete.
void AppendStreamCall::write_next() {
  grpc::WriteOptions options;
  if (std::exchange(has_written_, true) && outgoing_.size() > 1) options.set_buffer_hint();
  StartWrite(&outgoing_.front(), options);
}

void AppendStreamCall::OnWriteDone(bool ok) {
  const std::lock_guard lock(mutex_);
  outgoing_.pop_front();
  if (ok && !is_finished_ && !outgoing_.empty()) return write_next();
  post([this, ok] { ok ? written() : cancel(); });
}

void AppendStreamCall::finish(const RpcEnd& how) {
  {
    const std::lock_guard lock(mutex_);
    is_finished_ = true;
  }
  ReactorCall::finish(how);
}

}  // namespace holdfast::real::grpc_api
