#include "protocol/client/member_move.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace holdfast::protocol_client {
namespace {

class MoveAll {
 public:
  MoveAll(ClusterClient& client, ListOfMembers list, const ChangeControl& control)
      : client_(client),
        control_(control),
        list_(std::move(list)),
        wait_(client.dialer(), control) {}

  ClientResult<ListOfMembers> run(const std::vector<ListedClient>& file, OldMachines old_machines) {
    for (const ListedClient& listed : list_.members) {
      const auto wanted = std::ranges::find(file, listed.id, &ListedClient::id);
      find(listed, wanted == file.end() ? listed : *wanted);
    }
    if (!silent_.empty())
      control_.report("members that do not answer, and are not moved: " + names_of(silent_));
    if (!has_coordinator_) {
      if (auto failed = connect_members(old_machines)) return give_up(std::move(*failed));
    }
    for (const Found& member : found_) {
      if (!member.has_moved) continue;
      auto changed = change_and_wait(client_, request_for(member.now), list_, control_);
      if (!changed) return give_up(std::move(changed.error()));
      has_begun_ = true;
      list_ = std::move(*changed);
    }
    return list_;
  }

 private:
  using Purpose = ChangeMembersRequest::Purpose;

  // A member that has answered a status request, with the addresses that it has now.
  struct Found {
    ListedClient now;
    bool has_moved = false;
    bool votes = false;
  };

  // Asks for the status at exactly the member's client address.  ClusterClient::status() would fall
  // back to the address in the configuration.
  std::optional<MemberStatus> status_of(const ListedClient& member) {
    Dialer& dialer = client_.dialer();
    const auto at = Address::parse(member.client_address);
    if (!at) return std::nullopt;
    const Instant deadline = dialer.now() + ChangeWait(dialer, control_).request_timeout();
    const auto channel = dialer.open(*at, urgent_hello_of(client_.options(), member.id), deadline);
    while (channel && dialer.now() < deadline) {
      const auto response =
          exchange(**channel, {.id = 1, .body = StatusRequest{}}, dialer.now(), deadline);
      if (!response) break;
      if (const auto* const status = std::get_if<MemberStatus>(&response->body)) return *status;
      // An error response means that the member is still starting, so the loop asks again.
      dialer.sleep_until(dialer.now() + control_.poll_interval);
    }
    return std::nullopt;
  }

  // Decides whether a member is at its addresses in the member list (`listed`) or in the
  // configuration file (`wanted`).  Files are often outdated, so the list wins if the member
  // answers at its listed client address.  If only the address for traffic between members differs,
  // which a client cannot test, the file wins.
  void find(const ListedClient& listed, const ListedClient& wanted) {
    const bool has_two = wanted.client_address != listed.client_address;
    std::optional<MemberStatus> status = status_of(listed);
    const bool has_moved = has_two ? !status : wanted.address != listed.address;
    if (has_two && !status) status = status_of(wanted);
    if (!status) return silent_.push_back(listed);
    found_.push_back({has_moved ? wanted : listed, has_moved, status->status == Status::kVoting});
    has_coordinator_ |= status->role == MemberRole::kCoordinator;
  }

  // A member list must not contain an address twice.  So if `moved` takes another member's address,
  // all moved members change their addresses in one request.
  ChangeMembersRequest request_for(const ListedClient& moved) const {
    ChangeMembersRequest request{.moved = moved};
    const auto is_taken = [&](const std::string& address) {
      return std::ranges::any_of(list_.members, [&](const ListedClient& other) {
        return other.id != moved.id &&
               (other.address == address || other.client_address == address);
      });
    };
    if (!is_taken(moved.address) && !is_taken(moved.client_address)) return request;
    for (const Found& other : found_)
      if (other.has_moved && other.now.id != moved.id) request.also_moved.push_back(other.now);
    return request;
  }

  std::optional<Failed> connect_members(OldMachines old_machines) {
    const auto unchanged = [](const std::string& why) {
      return Failed{.kind = ErrorKind::kChangeRefused, .text = "nothing was changed: " + why};
    };
    if (std::ranges::none_of(found_, &Found::has_moved))
      return unchanged(
          "no member coordinates, and none answers at a new address in the file; see `holdfast "
          "status`");
    if (!silent_.empty() && old_machines == OldMachines::kMayRun) {
      return unchanged(
          "these members do not answer, and may still work with the machines at the old "
          "addresses: " +
          names_of(silent_) +
          "; start them or, if nothing runs at the old addresses, repeat the command with "
          "--old-machine-is-off");
    }
    // A member's move to a new machine has three phases, and all other members finish each phase
    // before the next begins.  They check the new machine, then stop counting the old machine's
    // votes, and then connect to the new machine.
    for (const Purpose purpose : {Purpose::kCheckMove, Purpose::kMarkMoved, Purpose::kCallMoved}) {
      for (const Found& moved : found_) {
        // The other members are not told about a moved member that does not vote, because they let
        // an empty or recovering member catch up only at its address in the member list.
        if (!moved.has_moved || !moved.votes) continue;
        if (auto failed = tell_others(moved.now, purpose)) return failed;
      }
    }
    return std::nullopt;
  }

  std::optional<Failed> tell_others(const ListedClient& moved, Purpose purpose) {
    ChangeMembersRequest request = request_for(moved);
    request.version = list_.version;
    request.purpose = purpose;
    request.instead = true;
    has_begun_ |= purpose != Purpose::kCheckMove;
    for (const Found& other : found_) {
      wait_.restart();
      while (other.now.id != moved.id) {
        auto told = client_.tell_of_move(
            *Address::parse(other.now.client_address), request, wait_.request_timeout());
        if (told) break;
        Failed& failed = told.error();
        failed.text = "member " + names_of({other.now}) + ": " + failed.text;
        const bool may_pass = is_temporary_error(failed.kind) ||
                              failed.kind == ErrorKind::kBroken ||
                              failed.kind == ErrorKind::kNewcomerWaits;
        if (!may_pass || wait_.is_over() || control_.is_interrupted()) return failed;
        control_.report(failed.text);
        wait_.adapt_to(failed);
        wait_.pause();
      }
    }
    return std::nullopt;
  }

  tl::unexpected<Failed> give_up(Failed failed) const {
    if (has_begun_) {
      failed.kind = ErrorKind::kUnknown;
      failed.text =
          "some members may have moved; repeat the command or, to keep the listed addresses, "
          "restart all members there with the directories that they use now, never with others; "
          "its last step failed: " +
          failed.text;
    }
    return tl::unexpected(std::move(failed));
  }

  ClusterClient& client_;
  const ChangeControl& control_;
  ListOfMembers list_;
  ChangeWait wait_;
  std::vector<Found> found_;
  std::vector<ListedClient> silent_;
  bool has_coordinator_ = false;
  bool has_begun_ = false;
};

}  // namespace

ClientResult<ListOfMembers> move_all(ClusterClient& client,
                                     const std::vector<ListedClient>& file,
                                     OldMachines old_machines,
                                     const ChangeControl& control) {
  auto list = client.members(control.timeout);
  if (!list) return list;
  if (list->version == 0) {
    return tl::unexpected(
        Failed{.kind = ErrorKind::kChangeRefused,
               .text = "nothing was changed: the log has no member list yet, so the members' files "
                       "decide the addresses; correct them, and restart the members"});
  }
  return MoveAll(client, std::move(*list), control).run(file, old_machines);
}

}  // namespace holdfast::protocol_client
