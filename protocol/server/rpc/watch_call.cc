#include "protocol/server/rpc/watch_call.h"

#include <variant>

#include "protocol/env/hash.h"

namespace holdfast::protocol_server {
namespace {

// One wait lasts at most this long, because the member is not told when a client leaves.
constexpr Duration kWatchWait = Duration::seconds(10);

}  // namespace

void RpcWatchCall::begin() {
  if (watching_.wrong) return fail(*watching_.wrong);
  if (watching_.has_previous) return written();
  ask(QueryRequest{watching_.watch.question}, [this](const Response& response) { send(response); });
}

void RpcWatchCall::written() {
  ask(watching_.watch, kWatchWait, [this](const Response& response) {
    const auto* const failed = std::get_if<Failed>(&response.body);
    failed != nullptr && failed->kind == ErrorKind::kNotCaughtUp ? written() : send(response);
  });
}

void RpcWatchCall::send(const Response& response) {
  if (const auto* const failed = std::get_if<Failed>(&response.body)) return fail(*failed);
  const auto& answered = std::get<Answered>(response.body);
  watching_.watch.position = answered.position;
  watching_.watch.hash = hash_bytes(answered.answer);
  write(answered);
}

}  // namespace holdfast::protocol_server
