#include "protocol/client/route.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast::protocol_client {

bool is_temporary_error(ErrorKind kind) {
  switch (kind) {
    case ErrorKind::kNotCoordinator:
    case ErrorKind::kLostElection:
    case ErrorKind::kTooFewVoters:
    case ErrorKind::kNotVoting:
    case ErrorKind::kDeadline:
    case ErrorKind::kNotReady:
    case ErrorKind::kOverloaded:
    case ErrorKind::kStopping:
    case ErrorKind::kUnreachable:
    case ErrorKind::kRefused:
      return true;
    case ErrorKind::kUnknown:
    case ErrorKind::kTooLarge:
    case ErrorKind::kBadTruncate:
    case ErrorKind::kBadRange:
    case ErrorKind::kTruncated:
    case ErrorKind::kPastEnd:
    case ErrorKind::kPending:
    case ErrorKind::kMissing:
    case ErrorKind::kNotCaughtUp:
    case ErrorKind::kNoQuorum:
    case ErrorKind::kBadRequest:
    case ErrorKind::kDiskLow:
    case ErrorKind::kChangeRefused:
    case ErrorKind::kNewcomerWaits:
    case ErrorKind::kNotAllowed:
    case ErrorKind::kBroken:
      return false;
  }
  HOLDFAST_UNREACHABLE("error kind");
}

bool follow_list(ClientOptions& options, const std::vector<ListedClient>& list) {
  std::vector<ClientOptions::Member> members;
  for (const ListedClient& listed : list) {
    if (const auto address = Address::parse(listed.client_address)) {
      members.push_back({listed.id, *address});
      continue;
    }
    const auto known = std::ranges::find(options.members, listed.id, &ClientOptions::Member::id);
    if (known != options.members.end()) members.push_back(*known);
  }
  if (members.empty()) return false;
  if (options.configured.empty()) options.configured = options.members;
  options.members = std::move(members);
  return true;
}

const ClientOptions::Member* fallback_of(const ClientOptions& options, NodeId member) {
  const auto at = std::ranges::find(options.configured, member, &ClientOptions::Member::id);
  if (at == options.configured.end()) return nullptr;
  const bool is_listed =
      std::ranges::count(options.members, at->address, &ClientOptions::Member::address) != 0;
  return is_listed ? nullptr : &*at;
}

std::size_t place_of(const ClientOptions& options, NodeId member) {
  const auto at = std::ranges::find(options.members, member, &ClientOptions::Member::id);
  return at == options.members.end() ? 0 : static_cast<std::size_t>(at - options.members.begin());
}

std::size_t next_target(const ClientOptions& options, std::size_t target, const Failed& why) {
  HOLDFAST_REQUIRE(!options.members.empty());
  // The client stays with an overloaded member, because the other members would only redirect it
  // back.
  if (why.kind == ErrorKind::kOverloaded) return target;
  if (why.coordinator) {
    const auto named =
        std::ranges::find(options.members, *why.coordinator, &ClientOptions::Member::id);
    if (named != options.members.end()) {
      return static_cast<std::size_t>(named - options.members.begin());
    }
  }
  return (target + 1) % options.members.size();
}

Duration drawn_pause(Random& random, Duration at_most) {
  // The application may have configured a negative pause, which is treated as no pause.
  if (at_most <= Duration()) return {};
  return random.between(RandomStream::kBackoff, at_most / 2, at_most);
}

bool Backoff::is_strain(const Failed& why, Duration taken) const {
  return why.kind == ErrorKind::kOverloaded || why.kind == ErrorKind::kRefused || taken >= late_;
}

Duration Backoff::after(const Failed& why, Duration taken, Random& random) {
  const Duration pause = drawn_pause(random, next_);
  next_ = std::min(next_ + (is_strain(why, taken) ? next_ : next_ / 8), first_ * kPausesMax);
  return pause;
}

Route::Route(ClientOptions options)
    : options_(std::move(options)),
      backoff_(options_),
      connect_time_(options_.connect_deadline) {
  HOLDFAST_REQUIRE(!options_.members.empty());
}

const ClientOptions::Member& Route::target() const {
  HOLDFAST_CHECK(target_ < options_.members.size(), target_, options_.members.size());
  const ClientOptions::Member& listed = options_.members[target_];
  const auto* const fallback =
      silent_.contains(listed.id) ? fallback_of(options_, listed.id) : nullptr;
  return fallback != nullptr ? *fallback : listed;
}

bool Route::follow(const std::vector<ListedClient>& list) {
  const NodeId before = target().id;
  if (options_.forward || !follow_list(options_, list)) return false;
  target_ = place_of(options_, before);
  lacks_coordinator_ = false;
  return true;
}

void Route::add(std::vector<ListedClient> list) {
  const std::vector<ClientOptions::Member> known = options_.members;
  for (const ClientOptions::Member& member : known)
    if (std::ranges::count(list, member.id, &ListedClient::id) == 0)
      list.push_back({.id = member.id});
  if (!follow(list)) return;
  const auto fresh = std::ranges::find_if(options_.members, [&](const auto& member) {
    return std::ranges::count(known, member.address, &ClientOptions::Member::address) == 0;
  });
  if (fresh == options_.members.end()) return;
  target_ = place_of(options_, fresh->id);
  silent_.erase(fresh->id);
}

// The client pauses in three cases: it has tried every member, it is about to ask the same member
// again, or the attempt was late (it took at least ClientOptions::connect_deadline).  The first
// attempt never counts as late, so one dead member causes no pause.
Duration Route::move_on(const Failed& why, std::size_t refusals, Instant now, Random& random) {
  if (refusals == 1) {
    backoff_.reset();
    connect_time_ = options_.connect_deadline;
  }
  const Duration taken = refusals == 1 ? Duration() : now - due_at_;
  const bool is_late = taken >= options_.connect_deadline;
  if (is_late)
    connect_time_ = std::max(connect_time_, std::min(connect_time_ * 2, options_.silence));
  const NodeId before = target().id;
  // A member that cannot be reached at its address in the member list enters `silent_`, so that the
  // client next tries its address from the configuration.  Any failure at that address removes it
  // from `silent_` again, because the machine there may no longer be the member.
  const bool is_silent = why.kind == ErrorKind::kUnreachable || why.kind == ErrorKind::kRefused;
  if (silent_.erase(before) == 0 && is_silent) silent_.insert(before);
  unanswered_ = is_silent ? unanswered_ + 1 : 0;
  maybe(follow(why.members));
  // A refusal may carry no member list.  The client may then lack the address of the coordinator
  // that the refusal names.
  if (why.coordinator && why.members.empty())
    lacks_coordinator_ =
        options_.members[place_of(options_, *why.coordinator)].id != why.coordinator;
  target_ = next_target(options_, target_, why);
  const bool pauses = is_late || target().id == before || refusals % options_.members.size() == 0;
  const Duration pause = pauses ? backoff_.after(why, taken, random) : Duration();
  due_at_ = now + pause;
  return pause;
}

void Route::note_success() {
  connect_time_ = options_.connect_deadline;
  unanswered_ = 0;
  failing_since_.reset();
  has_searched_ = false;
}

bool Route::begin_search(Instant now) {
  HOLDFAST_CHECK(!has_searched_ || failing_since_.has_value());
  if (!failing_since_) failing_since_ = now;
  const Duration pause = has_searched_ ? options_.connect_deadline : Duration();
  if (now < *failing_since_ + (unanswered_ >= options_.members.size() ? pause : options_.silence))
    return false;
  unanswered_ = 0;
  failing_since_ = now;
  has_searched_ = true;
  return true;
}

void Route::check_state() const {
  HOLDFAST_CHECK(target_ < options_.members.size(), target_, options_.members.size());
  HOLDFAST_CHECK(connect_time_ <= std::max(options_.connect_deadline, options_.silence),
                 connect_time_);
  HOLDFAST_CHECK(connect_time_ >= options_.connect_deadline, connect_time_);
  HOLDFAST_CHECK(!has_searched_ || failing_since_.has_value());
}

}  // namespace holdfast::protocol_client
