#include "protocol/link/journal.h"

#include <algorithm>

#include "protocol/env/lowered_limits.h"

namespace holdfast::protocol_link {
namespace {

constexpr std::size_t kKeysMax = 1024;

}  // namespace

bool OncePerMinute::allows(const std::string& key, Instant now, std::uint64_t& held_back) {
  const std::size_t keys_max = lowered(Limit::kJournalKeys, kKeysMax);
  auto found = seen_.find(key);
  if (found == seen_.end() && seen_.size() >= keys_max) {
    // To make room, keys whose last log line is a minute old are dropped.  A key with suppressed
    // lines stays, so that take_unreported() can still report their number.
    std::erase_if(seen_, [&](const auto& entry) {
      return entry.second.held_back == 0 && now - entry.second.said >= minute_;
    });
    if (seen_.size() >= keys_max) found = seen_.find(kOthers);
  }
  if (found != seen_.end()) {
    if (now - found->second.said < minute_) {
      ++found->second.held_back;
      return false;
    }
    held_back = std::exchange(found->second, Seen{now, 0}).held_back;
    return true;
  }
  seen_.emplace(seen_.size() < keys_max ? key : kOthers, Seen{now, 0});
  held_back = 0;
  return true;
}

std::vector<OncePerMinute::Unreported> OncePerMinute::take_unreported(Instant now) {
  std::vector<Unreported> owed;
  for (auto at = seen_.begin(); at != seen_.end();) {
    if (now - at->second.said < minute_) {
      ++at;
      continue;
    }
    if (at->second.held_back != 0) owed.push_back({at->first, at->second.held_back});
    at = seen_.erase(at);
  }
  return owed;
}

bool OncePerMinute::has_unreported() const {
  return std::ranges::any_of(seen_, [](const auto& entry) { return entry.second.held_back != 0; });
}

}  // namespace holdfast::protocol_link
