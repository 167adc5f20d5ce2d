#include "properties/safety/lists.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "properties/facts/claim.h"

namespace holdfast::properties {

Lists::Lists(const JudgeContext& context)
    : Judge(kLists,
            {EventKind::kMembersChanged,
             EventKind::kSettled,
             EventKind::kProposed,
             EventKind::kAccepted},
            context) {}

void Lists::on_event(const Event& e) {
  if (e.kind == EventKind::kAccepted) {
    voted(e);
  } else if (e.kind == EventKind::kProposed) {
    if (Vote::of(e).value.is_list()) written(e);
  } else if (e.kind == EventKind::kMembersChanged) {
    changed(e);
  } else if (e.word(2) != 0) {
    confirmed(e);
  }
}

void Lists::confirmed(const Event& e) {
  const ReplicaView& view = facts().replica(e.node);
  const Position upto{e.word(1)};
  add({e.word(0)}, upto, e.node);
  const Position missing = std::max(view.learned.frontier(), view.begin);
  if (missing > upto) return;
  violated(
      e,
      fmt::format("this member confirmed that it has everything up to position {}, but has not "
                  "learned position {}",
                  upto.value,
                  missing.value));
}

void Lists::add(Ballot ballot, Position upto, NodeId node) {
  if (!facts().member(node)) return;
  const Voter voter = facts().voter(node);
  // Before a coordinator writes a new member list, members confirm that they have learned the log
  // up to `upto`.  Confirmations of the same coordinator's earlier requests are obsolete, and
  // dropped.
  std::erase_if(confirmations_, [&](const Confirmation& old) {
    return old.ballot == ballot && old.upto <= upto && old.version <= voter.version &&
           !(old.upto == upto && old.version == voter.version);
  });
  Confirmation* to = find(ballot, upto, voter.version);
  if (to == nullptr) {
    to = &confirmations_.emplace_back(
        Confirmation{.ballot = ballot, .upto = upto, .version = voter.version});
  }
  // If a member confirms again, its first confirmation is kept, because the coordinator may have
  // counted that one.
  const bool again = std::ranges::any_of(
      to->voters, [&](const Voter& before) { return before.same_disk_as(voter); });
  if (!again) to->voters.push_back(voter);
}

Lists::Confirmation* Lists::find(Ballot ballot, Position upto, std::uint64_t version) {
  const auto found = std::ranges::find_if(confirmations_, [&](const Confirmation& each) {
    return each.ballot == ballot && each.upto == upto && each.version == version;
  });
  return found == confirmations_.end() ? nullptr : &*found;
}

std::uint64_t Lists::in_force_since(std::uint64_t version) const {
  const auto found = in_force_.find(version);
  return found == in_force_.end() ? 0 : found->second;
}

void Lists::changed(const Event& e) {
  const std::uint64_t version = e.word(0);
  in_force_.try_emplace(version, e.seq);
  const auto& lists = facts().chosen().lists();
  const Electorate& list = lists.at(version);
  // The event gives the members as a bit set by id, and `lists` as a bit set by index.  The
  // founders have the lowest ids, from 1 on, so shifting their indexes by one gives the first word
  // of the event's set.
  const std::uint64_t founders = lists.begin()->second.members.words[0] << 1;
  const bool may_differ = may_first_lists_differ_ && version == 1 && e.word(2) == founders;
  if (list.digest != e.word(1) && !may_differ) {
    violated(e,
             fmt::format("there are two lists of version {}; the other took effect{}",
                         version,
                         at_event(in_force_since(version))));
  }
  const auto before = lists.find(version - 1);
  if (before == lists.end()) return;
  const ByteSet& former = before->second.members;
  const int differ = ((former | list.members) - (former & list.members)).size();
  if (differ <= 1) return;
  violated(
      e,
      fmt::format("list {} differs from the one before it by {} members; that one was in force{}",
                  version,
                  differ,
                  version == 1 ? " from the start" : at_event(in_force_since(version - 1))));
}

void Lists::written(const Event& e) {
  const Vote vote = Vote::of(e);
  // Before a coordinator writes a member list, a quorum must confirm that it has learned all
  // earlier positions.  A proposer that was not elected at this ballot is exempt from this check,
  // because it only repeats a list that a coordinator wrote.
  if (facts().replica(e.node).elected != vote.ballot) return;
  const std::uint64_t version = facts().replica(e.node).version;
  const Electorate& list = facts().chosen().lists().at(version);
  // Members confirm that they have learned all positions before a new member list.  A list at
  // position 0 has no such confirmation, because no position lies before it.
  const Confirmation* const confirmation =
      vote.position == Position{} ? nullptr
                                  : find(vote.ballot, Position{vote.position.value - 1}, version);
  const std::vector<Voter> voters =
      confirmation != nullptr ? confirmation->voters : std::vector<Voter>{};
  if (decide_together(voters, list.members, list.quorum)) return;
  ByteSet confirmed;
  for (const Voter& voter : voters)
    confirmed = confirmed | ByteSet::of(voter.index);
  const int count = (confirmed & list.members).size();
  violated(e,
           fmt::format("a list is written at position {} after {} members confirmed that they have "
                       "everything{}; {} are needed",
                       vote.position.value,
                       count,
                       std::cmp_less(count, list.quorum)
                           ? ""
                           : ", some of whom knew that others had lost their disks since",
                       list.quorum));
}

void Lists::voted(const Event& e) {
  const std::uint64_t version = facts().replica(e.node).version;
  if (version == 0) [[likely]]
    return;
  const auto member = facts().member(e.node);
  if (member && facts().chosen().lists().at(version).members.contains(*member)) return;
  violated(
      e,
      fmt::format(
          "this machine votes under list {}, of which it is not a member; the list took effect{}",
          version,
          at_event(in_force_since(version))));
}

}  // namespace holdfast::properties
