#include "protocol/server/rpc/feed_call.h"

namespace holdfast::protocol_server {
namespace {

// One wait lasts at most this long, because the member is not told when a client leaves.
constexpr Duration kChangesWait = Duration::seconds(10);

}  // namespace

void RpcFeedCall::begin() {
  feeding_.wrong ? fail(*feeding_.wrong) : written();
}

void RpcFeedCall::written() {
  const auto answered = [this](const Response& response) { send(response); };
  if (const auto* const changes = std::get_if<ChangesRequest>(&feeding_.next))
    return ask(*changes, kChangesWait, answered);
  if (const auto* const dump = std::get_if<DumpRequest>(&feeding_.next))
    return ask(*dump, answered);
  end({});
}

void RpcFeedCall::send(const Response& response) {
  // fail() would add where the log begins, which says nothing about the feed.
  if (const auto* const failed = std::get_if<Failed>(&response.body)) return end({*failed});
  const auto& page = std::get<EventPage>(response.body);
  if (auto* const changes = std::get_if<ChangesRequest>(&feeding_.next)) {
    if (std::exchange(changes->from, page.next) == page.next) return written();
  } else if (page.rest) {
    feeding_.next = *page.rest;
  } else {
    feeding_.next = std::monostate();
  }
  write(page);
}

}  // namespace holdfast::protocol_server
