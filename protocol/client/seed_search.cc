#include "protocol/client/seed_search.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/client/causes.h"
#include "protocol/model/points.h"

namespace holdfast::protocol_client {
namespace {

// A machine counts as distant if connecting to it takes longer than this.
constexpr Duration kNearConnectTime = Duration::milliseconds(200);

template <typename Answer>
std::optional<Answer> ask_seed(Channel& channel, Request request, Instant now, Instant deadline) {
  auto response = exchange(channel, std::move(request), now, deadline);
  auto* const answer = response ? std::get_if<Answer>(&response->body) : nullptr;
  return answer != nullptr ? std::optional(std::move(*answer)) : std::nullopt;
}

struct SeedPlace {
  Address address;
  bool is_seed = false;
};

// Returns the addresses to ask for the member list.  The caller asks the last one first, and gives
// it the most time.  The addresses from DNS (`seeds`) are shuffled, so that the same silent ones do
// not use up the time of every search.
std::vector<SeedPlace> places_to_ask(Dialer& dialer,
                                     const ClientOptions& options,
                                     Instant deadline) {
  std::vector<SeedPlace> places;
  for (const ClientOptions::Member& old : options.configured) {
    if (std::ranges::count(options.members, old.address, &ClientOptions::Member::address) == 0)
      places.push_back({.address = old.address});
  }
  const std::size_t first = places.size();
  for (const Address& seed : options.seeds) {
    for (Address& address : dialer.resolve(seed, dialer.now() + (deadline - dialer.now()) / 2)) {
      places.push_back({.address = std::move(address), .is_seed = true});
      std::swap(
          places.back(),
          places[first + dialer.random().below(RandomStream::kBackoff, places.size() - first)]);
    }
  }
  return places;
}

}  // namespace

std::optional<ListOfMembers> SeedSearch::run(Dialer& dialer,
                                             const ClientOptions& options,
                                             Instant deadline,
                                             Instant latest) {
  heir_ = 0;
  if (options.forward || dialer.now() >= deadline) return std::nullopt;
  std::vector<SeedPlace> places = places_to_ask(dialer, options, deadline);
  std::optional<ListOfMembers> newest;
  Hello hello = hello_of(options, NodeId{});
  refusal_.reset();
  while (!places.empty() && dialer.now() < deadline) {
    const SeedPlace place = std::move(places.back());
    places.pop_back();
    // Each address gets half of the remaining time, so that a silent address leaves time for the
    // others.  That may be too little for distant seeds, so they get all of it in every other
    // search.
    const bool gets_all = places.empty() || (place.is_seed && failures_ % 2 == 1);
    const Instant began = dialer.now();
    const Duration share = (deadline - began) / (gets_all ? 1 : 2);
    const Instant until = began + std::min(share, options.connect_deadline);
    const auto channel = dialer.open(place.address, hello, until);
    if (!channel && place.is_seed && is_other_cluster(channel.error())) refusal_ = channel.error();
    if (!channel) continue;
    if ((*channel)->heir() != 0) {
      hello.cluster = heir_ = (*channel)->heir();
      newest.reset();
    }
    // A distant machine gets extra time for each answer.  An answer takes one round trip, and
    // connecting has taken at least two, so a little over half of the time for connecting is
    // enough.
    const Duration taken = dialer.now() - began;
    const Duration answer_time = taken > kNearConnectTime ? taken * 5 / 8 : Duration();
    const auto answered_by = [&] {
      return std::max(until, std::min(dialer.now() + answer_time, std::max(deadline, latest)));
    };
    const auto status = ask_seed<MemberStatus>(
        **channel, {.id = 1, .body = StatusRequest{}}, dialer.now(), answered_by());
    if (!status) continue;
    auto list = ask_seed<ListOfMembers>(
        **channel, {.id = 2, .body = MembersRequest{}}, dialer.now(), answered_by());
    const bool votes = status->status == Status::kVoting;
    // A list of version 0 from a machine that does not vote is ignored, because it comes from that
    // machine's own configuration file and not from the log.
    if (!list || (list->version == 0 && !votes)) continue;
    if (!newest || list->version > newest->version) newest = std::move(list);
    if (votes && status->coordinator && !status->out_of_touch) break;
  }
  if (newest) refusal_.reset();
  if (newest) dialer.reach(Point::kSearchFinds);
  failures_ = newest ? 0 : failures_ + 1;
  return newest;
}

Failed SeedSearch::explain(Failed failed) const {
  if (failed.kind == ErrorKind::kUnreachable && refusal_) return *refusal_;
  return failed;
}

}  // namespace holdfast::protocol_client
