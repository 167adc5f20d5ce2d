#include "protocol/client/readers.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/client/causes.h"

namespace holdfast::protocol_client {
namespace {

class Walk {
 public:
  Walk(ClusterClient& client, Duration patience)
      : client_(client),
        deadline_(client.dialer().now() + patience) {}

  ClientResult<Address> run() {
    std::vector<ClientOptions::Member> members = client_.options().members;
    while (!members.empty()) {
      std::swap(members.back(), members[below(members.size())]);
      if (auto found = from(members.back().address)) return std::move(*found);
      members.pop_back();
    }
    if (last_resort_) return std::move(*last_resort_);
    if (youngest_) return std::move(youngest_->second);
    return tl::unexpected(std::move(last_error_));
  }

 private:
  std::size_t below(std::size_t end) {
    return client_.dialer().random().below(RandomStream::kBackoff, end);
  }

  Duration left() const {
    return std::max(deadline_ - client_.dialer().now(), Duration::milliseconds(1));
  }

  // Picks a machine to read from at random: `member`, or a listener (a machine without a vote) that
  // copies the log from it, directly or not.  Returns nothing if the member does not answer, does
  // not vote or is too stale, or if it is the coordinator and no listener was picked.
  std::optional<Address> from(const Address& member) {
    const auto status = client_.status(member, left());
    if (!status) {
      last_error_ = status.error();
      return std::nullopt;
    }
    if (status->status != Status::kVoting) {
      last_error_ = {.kind = ErrorKind::kNotVoting,
                     .text = "none of the members that answer votes"};
      return std::nullopt;
    }
    if (status->out_of_touch) {
      if (!youngest_ || status->age < youngest_->first) youngest_ = {status->age, member};
      return std::nullopt;
    }
    std::optional<Address> at = member;
    if (status->role == MemberRole::kCoordinator) {
      last_resort_ = member;
      at = std::nullopt;
    }
    Address top = member;
    while (true) {
      const auto branch = client_.listeners(top, left());
      if (!branch || branch->listeners.empty()) return at;
      // The current machine is as likely to be chosen as each of its listeners.
      const std::size_t choice = below(branch->listeners.size() + (at ? 1 : 0));
      if (choice == branch->listeners.size()) return at;
      const auto next = Address::parse(branch->listeners[choice].client_address);
      if (!next) return at;
      if (const auto its = client_.status(*next, left()); !its || its->out_of_touch) return at;
      at = top = *next;
    }
  }

  ClusterClient& client_;
  const Instant deadline_;
  std::optional<Address> last_resort_;
  // Among the members that are too stale for readers, the address of the least stale one, and the
  // time since it was last up to date.
  std::optional<std::pair<std::optional<Duration>, Address>> youngest_;
  Failed last_error_{.kind = ErrorKind::kUnreachable, .text = "no member answers"};
};

}  // namespace

ClientResult<Address> choose_reader(ClusterClient& client, Duration patience) {
  return client.visit_one_at_a_time([&] { return Walk(client, patience).run(); });
}

ClientResult<NodeId> choose_voter(ClusterClient& client, Duration timeout) {
  Failed last;
  ClientResult<NodeId> any_voter = tl::unexpected(last);
  // All configured members may have been removed, so a second round uses the present member list.
  for (const bool again : {false, true}) {
    if (again) {
      const auto list = client.members(timeout);
      if (!list && is_other_cluster(list.error())) last = list.error();
      if (!list) break;
    }
    any_voter = tl::unexpected(last);
    const std::vector<ClientOptions::Member> members = client.options().members;
    for (const ClientOptions::Member& member : members) {
      const auto status = client.status(member.id, timeout);
      if (status && status->status == Status::kVoting) {
        if (status->coordinator && !status->out_of_touch) return member.id;
        any_voter = any_voter.value_or(member.id);
      }
      last = status ? Failed{.kind = ErrorKind::kNotVoting,
                             .text = "none of the members that answer votes"}
                    : status.error();
    }
  }
  if (any_voter) return any_voter;
  return tl::unexpected(std::move(last));
}

}  // namespace holdfast::protocol_client
