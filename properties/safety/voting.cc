#include "properties/safety/voting.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>

namespace holdfast::properties {
namespace {

template <typename Visit>
void for_each_tally(const ChosenSlot& slot, Visit visit) {
  if (!slot.first.voters.empty()) visit(slot.first);
  std::ranges::for_each(slot.more, visit);
}

bool holds_vote_of(const Tally& tally, const Voter& life) {
  if (!tally.voters.contains(life.index)) return false;
  // `lives` records with which disk each member voted.  If it is empty, no voter had lost a disk.
  if (tally.lives.empty()) return life.incarnation == Incarnation{} && life.disks_lost == 0;
  return std::ranges::any_of(tally.lives,
                             [&](const Voter& voter) { return voter.same_disk_as(life); });
}

}  // namespace

Voting::Voting(const JudgeContext& context)
    : Judge(kVoting,
            {EventKind::kPromised,
             EventKind::kAccepted,
             EventKind::kRestored,
             EventKind::kRestoredAction,
             EventKind::kStatus,
             EventKind::kVouched,
             EventKind::kSettled},
            context),
      acceptors_(context.facts.members().ids.size()) {}

void Voting::on_event(const Event& e) {
  const auto member = facts().member(e.node);
  if (!member) return;
  Acceptor& acceptor = acceptors_[*member];
  switch (e.kind) {
    case EventKind::kAccepted:
      accepted(e, *member);
      return;
    case EventKind::kPromised:
      if (e.word(0) != kNoPosition) {
        promise(*member, {e.word(0)}, {e.word(1)});
      } else {
        acceptor.promised = std::max(acceptor.promised, Ballot{e.word(1)});
      }
      return;
    case EventKind::kSettled:
      acceptor.settled = std::max(acceptor.settled, Ballot{e.word(0)});
      return;
    case EventKind::kRestored:
      acceptor.promised = Restoration::of(e).promised;
      return;
    case EventKind::kRestoredAction:
      promise(*member, {e.word(0)}, {std::max(e.word(1), e.word(2))});
      return;
    case EventKind::kVouched:
      vouched(*member, e);
      return;
    case EventKind::kStatus:
      acceptor.promised = std::max(acceptor.promised, Ballot{e.word(2)});
      adopted(*member);
      if (static_cast<Status>(e.word(0)) == Status::kVoting) started_to_vote(e);
      return;
    default:
      HOLDFAST_UNREACHABLE("event kind");
  }
}

void Voting::on_wipe(NodeId node) {
  if (const auto member = facts().member(node)) acceptors_[*member] = {};
}

void Voting::forget_below(Position p) {
  spots_.drop_below(p);
  first_votes_.drop_below(p);
}

void Voting::note_first(const Event& e, const Vote& vote) {
  FirstVotes& votes = first_votes_.at(vote.position);
  const FirstVote first{.ballot = vote.ballot, .digest = vote.value.digest, .seq = e.seq};
  if (votes.first.seq == 0) {
    votes.first = first;
    return;
  }
  // A vote that equals the last recorded one is not added, because a member answers a resent write
  // with the same vote.
  const FirstVote& last = votes.more.empty() ? votes.first : votes.more.back();
  if (last.ballot != first.ballot || last.digest != first.digest) votes.more.push_back(first);
}

std::string Voting::first_vote_text(const Event& e, Position p, const Tally& tally) const {
  const FirstVotes* votes = first_votes_.find(p);
  if (votes == nullptr) return "";
  const auto is_it = [&](const FirstVote& vote) {
    return vote.ballot == tally.ballot && vote.digest == tally.value.digest;
  };
  const auto later = std::ranges::find_if(votes->more, is_it);
  const std::uint64_t seq = is_it(votes->first)          ? votes->first.seq
                            : later != votes->more.end() ? later->seq
                                                         : 0;
  return seq == 0 || seq == e.seq ? "" : fmt::format(" (first vote: #{})", seq);
}

void Voting::promise(std::size_t member, Position p, Ballot ballot) {
  if (p < facts().chosen().forgotten()) return;
  std::vector<Promise>& spot = spots_.at(p);
  spot.resize(acceptors_.size());
  const std::uint64_t disks_lost = replica(member).disks_lost;
  Promise& mine = spot[member];
  if (mine.disks_lost == disks_lost && mine.ballot >= ballot) return;
  mine = {.ballot = ballot, .disks_lost = disks_lost};
}

// If the member has made no promise for `p` itself, its promise for all positions applies.
Ballot Voting::promised(std::size_t member, Position p) const {
  const Acceptor& acceptor = acceptors_[member];
  const Ballot of_all = std::max(acceptor.promised, acceptor.settled);
  const std::vector<Promise>* spot = spots_.find(p);
  if (spot == nullptr || spot->empty()) return of_all;
  const Promise& mine = (*spot)[member];
  const bool said = mine.ballot != Ballot{} && mine.disks_lost == replica(member).disks_lost;
  return said ? std::max(mine.ballot, acceptor.settled) : of_all;
}

void Voting::vouched(std::size_t member, const Event& e) {
  const auto of = facts().member({static_cast<std::uint8_t>(e.word(0))});
  if (of) store(member, *of, {static_cast<std::uint16_t>(e.word(1))});
}

// Records that the member's disk now holds all incarnations (disk generations of the members) that
// it knows.  A recovering member stores them before it reports its new status.
void Voting::adopted(std::size_t member) {
  const auto& known = replica(member).known;
  if (known == nullptr) return;
  for (std::size_t of = 0; of < known->size(); ++of)
    store(member, of, (*known)[of]);
}

void Voting::store(std::size_t member, std::size_t of, Incarnation incarnation) {
  std::vector<Incarnation>& known = acceptors_[member].known;
  known.resize(acceptors_.size());
  known[of] = std::max(known[of], incarnation);
}

// A vote is safe if no other value can be chosen at a lower ballot.  A safe vote stays safe, so
// only the first vote for a value at a ballot is checked.
void Voting::accepted(const Event& e, std::size_t member) {
  const Vote vote = Vote::of(e);
  const ChosenSlot* slot = facts().chosen().find(vote.position);
  const std::uint64_t version = replica(member).version;
  const Tally* tally =
      facts().chosen().votes(vote.position, vote.ballot, vote.value.digest, version);
  if (slot == nullptr || tally == nullptr) return;
  promise(member, vote.position, vote.ballot);
  if (tally->voters.size() != 1) return;
  note_first(e, vote);
  check(e, vote.position, *slot, *tally);
}

void Voting::started_to_vote(const Event& e) {
  spots_.for_each([&](Position p, const std::vector<Promise>&) {
    const ChosenSlot* slot = facts().chosen().find(p);
    if (slot == nullptr || slot->decided) return;
    for_each_tally(*slot, [&](const Tally& tally) { check(e, p, *slot, tally); });
  });
}

void Voting::check(const Event& e, Position p, const ChosenSlot& slot, const Tally& vote) {
  // A vote for the chosen value needs no check.  Neither does any vote if the chosen value predates
  // the simulated run and is still unknown (`named` is false).
  if (slot.decided && (!slot.named || slot.value.digest == vote.value.digest)) return;
  const Ballot below{vote.ballot.value - 1};
  bool voted_below = false;
  for_each_tally(slot, [&](const Tally& other) {
    voted_below = voted_below || other.ballot == below;
    if (other.ballot >= vote.ballot || other.value.digest == vote.value.digest) return;
    if (!can_be_chosen(p, slot, other.ballot, &other)) return;
    violated(
        e,
        fmt::format("position {}: {} is voted for at ballot {}{}, while {} was, or could still "
                    "be, chosen at ballot {}{}",
                    p.value,
                    show(vote.value),
                    show(vote.ballot),
                    first_vote_text(e, p, vote),
                    show(other.value),
                    show(other.ballot),
                    first_vote_text(e, p, other)));
  });
  // It must also be impossible to choose a value at a lower ballot that has no votes yet.  Only
  // `below`, the next lower ballot, is tested: if none can be chosen there, none can at a lower
  // one.
  if (voted_below || !can_be_chosen(p, slot, below, nullptr)) return;
  violated(
      e,
      fmt::format("position {}: {} is voted for at ballot {}{}, while {} members may still vote "
                  "for anything at lower ballots",
                  p.value,
                  show(vote.value),
                  show(vote.ballot),
                  first_vote_text(e, p, vote),
                  facts().members().quorum));
}

bool Voting::can_be_chosen(Position p,
                           const ChosenSlot& slot,
                           Ballot ballot,
                           const Tally* votes) const {
  if (votes != nullptr) return can_be_chosen_under(votes->version, p, slot, ballot, votes);
  return std::ranges::any_of(facts().chosen().lists(), [&](const auto& list) {
    return can_be_chosen_under(list.first, p, slot, ballot, nullptr);
  });
}

// Returns true if the votes cast at `ballot`, plus the members that may still vote at it, form a
// quorum under the member list `version`.  A member with a newer list no longer votes under it.
bool Voting::can_be_chosen_under(std::uint64_t version,
                                 Position p,
                                 const ChosenSlot& slot,
                                 Ballot ballot,
                                 const Tally* votes) const {
  Tally possible =
      votes != nullptr ? *votes : Tally{.ballot = ballot, .value = {}, .version = version};
  for (std::size_t i = 0; i < acceptors_.size(); ++i) {
    const bool may = replica(i).version <= version && can_vote(i, p, slot, ballot);
    if (may) possible.add(present_voter(i));
  }
  return facts().chosen().decides(possible);
}

bool Voting::can_vote(std::size_t member, Position p, const ChosenSlot& slot, Ballot ballot) const {
  if (replica(member).status != Status::kVoting || promised(member, p) > ballot) return false;
  const Voter life = present_voter(member);
  bool voted = false;
  for_each_tally(slot, [&](const Tally& tally) {
    voted = voted || (tally.ballot == ballot && holds_vote_of(tally, life));
  });
  return !voted;
}

// Returns the member as it would vote after a restart, when it knows only what its disk holds.
Voter Voting::present_voter(std::size_t member) const {
  const ReplicaView& view = replica(member);
  const std::vector<Incarnation>& known = acceptors_[member].known;
  return {
      .index = member,
      .incarnation = view.incarnation,
      .known = known.empty() ? nullptr : std::make_shared<const std::vector<Incarnation>>(known),
      .disks_lost = view.disks_lost};
}

}  // namespace holdfast::properties
