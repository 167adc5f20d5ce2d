#include "protocol/paxos/requests.h"

#include <vector>

#include "protocol/model/points.h"

namespace holdfast {

void Requests::on_reply(const ReplySender& from, RequestId id, Message& reply) {
  const auto it = open_.find(id);
  if (it == open_.end()) {
    tracer_.reach(Point::kStaleAnswer);
    return;
  }
  // The reply callback `sink` is copied, because it may close its own request, which destroys the
  // original.
  const Sink sink = it->second.sink;
  sink(from, reply);
}

// A `forget` callback never closes a request, so the loop may iterate over `open_` directly.
void Requests::on_succession(NodeId member) {
  for (auto& [id, open] : open_)
    open.forget(member);
}

void Requests::on_members_changed() {
  std::vector<Ended> ended;
  std::erase_if(open_, [&](auto& entry) {
    if (!entry.second.ended) return false;
    ended.push_back(std::move(entry.second.ended));
    return true;
  });
  for (const Ended& tell : ended)
    tell();
}

}  // namespace holdfast
