#include "protocol/members/list_search.h"

#include <algorithm>
#include <vector>

namespace holdfast {

void ListSearch::ask(Instant now) {
  if (now < asked_at_ + interval_) return;
  const std::vector<std::string> addresses = channel_.members_and_contacts();
  if (addresses.empty()) return;
  asked_at_ = now;
  const std::string& address = addresses[questions_++ % addresses.size()];
  ConnectionId& line = lines_[address];
  channel_.hang_up(line);
  line = channel_.call(address);
  channel_.say(line, StandingRequest{});
}

void ListSearch::end(ConnectionId line) {
  if (std::erase_if(lines_, [&](const auto& entry) { return entry.second == line; }) != 0)
    channel_.hang_up(line);
}

void ListSearch::add_state(StateHash& hash) const {
  hash.add(questions_);
  hash.add(asked_at_);
  for (const auto& [address, line] : lines_) {
    hash.add(address);
    hash.add(line);
  }
}

}  // namespace holdfast
