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

}  // namespace

bool Calls::add(const std::shared_ptr<RpcCall>& call) {
  const std::lock_guard lock(mutex_);
  calls_.insert(call);
  return !stopped_;
}

void Calls::remove(std::shared_ptr<RpcCall> call) {
  Loop& own_loop = loop();
  {
    const std::lock_guard lock(mutex_);
    calls_.erase(call);
  }
  own_loop.post([call = std::move(call)] {});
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
                                         const Config& config) {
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
    if (wanted == config.cluster) continue;
    return Failed{.kind = ErrorKind::kRefused,
                  .text = "nothing was done: this is cluster " + std::to_string(config.cluster) +
                          ", not " + std::to_string(wanted) +
                          "; check the address. After a restore, forget what you read above the "
                          "end of the backup, and use the new id"};
  }
  return std::nullopt;
}

void ReadCall::write(const Entries& page) {
  v1::Page out;
  fill(out, page);
  out.set_next(page.next->value);
  out.set_cluster(config().cluster);
  send(out);
}

void AppendStreamCall::OnReadDone(bool ok) {
  v1::AppendStreamRequest request;
  const auto refusal = ok ? parse_payload(incoming_, config(), request) : std::nullopt;
  if (!ok || refusal) return post([this, refusal] { stop_reading(refusal); });
  RpcAppends appends{.entries = {}, .timeout = Duration::milliseconds(request.patience_ms())};
  appends.entries.reserve(static_cast<std::size_t>(request.entries_size()));
  for (v1::AppendRequest& entry : *request.mutable_entries())
    appends.entries.push_back(request_of(std::move(entry)));
  post([this, shared = std::make_shared<RpcAppends>(std::move(appends))] {
    take(std::move(*shared));
  });
}

void AppendStreamCall::write(const std::vector<RpcAppended>& results) {
  v1::AppendStreamResponse response;
  std::size_t text_bytes = 0;
  for (const auto& [position, failed] : results) {
    v1::AppendResult& result = *response.add_results();
    if (!failed) {
      result.set_position(position.value);
    } else if (text_bytes < kTextBytesMax) {
      v1::Failure& failure = *result.mutable_failure();
      fill(failure, *failed, config());
      text_bytes += failure.text().size() + failure.coordinator_address().size();
    } else {
      result.mutable_failure()->set_kind(std::string(error_name(failed->kind)));
      result.mutable_failure()->set_too_old(failed->is_too_old);
    }
  }
  response.set_cluster(config().cluster);
  send(response);
}

}  // namespace holdfast::real::grpc_api
