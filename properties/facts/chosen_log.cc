#include "properties/facts/chosen_log.h"

#include <algorithm>

namespace holdfast::properties {
namespace {

// Returns true if `needed` more voters, from the index `from` on, can be added to `taken`.  All
// must be different members, and none may know that another has voted with a disk that was since
// replaced (Voter::agrees_with()).  Backtracking is cheap, because there are few voters.
bool agreeing(const std::vector<Voter>& voters,
              const ByteSet& members,
              std::size_t from,
              std::size_t needed,
              std::vector<const Voter*>& taken) {
  if (needed == 0) return true;
  for (std::size_t i = from; i + needed <= voters.size(); ++i) {
    const Voter& next = voters[i];
    const bool fits =
        members.contains(next.index) && std::ranges::all_of(taken, [&](const Voter* other) {
          return other->index != next.index && other->agrees_with(next);
        });
    if (!fits) continue;
    taken.push_back(&next);
    if (agreeing(voters, members, i + 1, needed - 1, taken)) return true;
    taken.pop_back();
  }
  return false;
}

void add_life(std::vector<Voter>& lives, const ByteSet& first_lives, const Voter& voter) {
  if (lives.empty()) {
    if (voter.first_life()) return;
    // `lives` records with which disk each member voted, and stays empty until a lost disk is
    // involved.  So the earlier voters, none of which had lost a disk, are added now.
    for_each(first_lives, [&](std::size_t index) {
      Voter before;
      before.index = index;
      lives.push_back(before);
    });
  }
  // If a vote is repeated, the first one is kept: the voter knew of fewer lost disks then, and a
  // proposer may have counted that vote.
  const bool again =
      std::ranges::any_of(lives, [&](const Voter& before) { return before.same_disk_as(voter); });
  if (!again) lives.push_back(voter);
}

}  // namespace

bool decide_together(const std::vector<Voter>& voters, const ByteSet& members, std::size_t quorum) {
  std::vector<const Voter*> taken;
  return agreeing(voters, members, 0, quorum, taken);
}

void Tally::add(const Voter& voter) {
  add_life(lives, voters, voter);
  voters = voters | ByteSet::of(voter.index);
}

bool Voter::agrees_with(const Voter& other) const {
  const auto outdated = [](const Voter& a, const Voter& b) {
    return a.known && (*a.known)[b.index] > b.incarnation;
  };
  return !outdated(*this, other) && !outdated(other, *this);
}

ChosenLog::ChosenLog(Electorate founders) : founders_(founders) {
  HOLDFAST_REQUIRE(founders.quorum > 0);
  lists_.emplace(0, founders);
}

bool ChosenLog::add_list(std::uint64_t version, const Electorate& list) {
  const auto [at, fresh] = lists_.emplace(version, list);
  return fresh || at->second.digest == list.digest;
}

const Electorate& ChosenLog::list_of(std::uint64_t version) const {
  if (version == 0) [[likely]]
    return founders_;
  const auto at = lists_.find(version);
  HOLDFAST_REQUIRE(at != lists_.end(), version);
  return at->second;
}

Tally& ChosenLog::tally(ChosenSlot& slot, const Vote& vote, std::uint64_t version) {
  const auto matches = [&](const Tally& t) {
    return t.ballot == vote.ballot && t.value.digest == vote.value.digest && t.version == version;
  };
  if (slot.first.voters.empty()) {
    slot.first = {.ballot = vote.ballot, .value = vote.value, .version = version};
  }
  if (matches(slot.first)) return slot.first;
  const auto it = std::find_if(slot.more.begin(), slot.more.end(), matches);
  if (it != slot.more.end()) return *it;
  return slot.more.emplace_back(
      Tally{.ballot = vote.ballot, .value = vote.value, .version = version});
}

bool ChosenLog::decides(const Tally& tally) const {
  const Electorate& list = list_of(tally.version);
  if (tally.lives.empty()) return (tally.voters & list.members).has(list.quorum);
  return decide_together(tally.lives, list.members, list.quorum);
}

std::optional<Decision> ChosenLog::vote(const Vote& vote, const Voter& voter) {
  ChosenSlot& slot = slots_.at(vote.position);
  Tally& t = tally(slot, vote, voter.version);
  const bool before = decides(t);
  t.add(voter);
  if (before || !decides(t)) return std::nullopt;
  if (slot.decided && slot.named && slot.value.digest == vote.value.digest) return std::nullopt;
  decide(slot, vote.value);
  advance();
  return Decision{vote.position, vote.ballot, vote.value};
}

void ChosenLog::decide(ChosenSlot& slot, ValueName value) {
  if (!slot.decided || !slot.named) {
    slot.value = value;
    slot.named = true;
  }
  slot.decided = true;
}

void ChosenLog::inherit(Position p) {
  ChosenSlot& slot = slots_.at(p);
  slot.decided = true;
  slot.inherited = true;
  advance();
}

void ChosenLog::inherit_begin(Position begin) {
  truncated_to(begin);
  frontier_ = std::max(frontier_, begin);
  advance();
}

void ChosenLog::name(Position p, ValueName value) {
  ChosenSlot& slot = slots_.at(p);
  if (slot.inherited && !slot.named) decide(slot, value);
}

void ChosenLog::truncated_to(Position to) {
  truncated_ = std::max(truncated_, to);
}

bool ChosenLog::decided(Position p) const {
  const ChosenSlot* slot = find(p);
  return slot != nullptr && slot->decided;
}

bool ChosenLog::chosen(Position p, std::uint64_t digest) const {
  const ChosenSlot* slot = find(p);
  if (slot == nullptr || !slot->decided) return false;
  if (!slot->named || slot->value.digest == digest) return true;
  const auto won = [&](const Tally& t) { return t.value.digest == digest && decides(t); };
  return won(slot->first) || std::any_of(slot->more.begin(), slot->more.end(), won);
}

const Tally* ChosenLog::votes(Position p,
                              Ballot ballot,
                              std::uint64_t digest,
                              std::uint64_t version) const {
  const ChosenSlot* slot = find(p);
  if (slot == nullptr) return nullptr;
  const auto matches = [&](const Tally& t) {
    return t.ballot == ballot && t.value.digest == digest && t.version == version;
  };
  if (matches(slot->first)) return &slot->first;
  const auto it = std::find_if(slot->more.begin(), slot->more.end(), matches);
  return it == slot->more.end() ? nullptr : &*it;
}

void ChosenLog::advance() {
  while (decided(frontier_))
    frontier_ = frontier_.next();
}

void ChosenLog::forget_below(Position p) {
  if (p <= forgotten_) return;
  forgotten_ = p;
  slots_.drop_below(p);
  frontier_ = std::max(frontier_, p);
  advance();
}

}  // namespace holdfast::properties
