#include "properties/safety/learned_is_chosen.h"

#include <algorithm>
#include <span>
#include <string>

#include <fmt/format.h>

namespace holdfast::properties {
namespace {

// Returns true if every initial member has lost its disk, and one of them votes as if it had not.
// They have then begun a new log that reuses the old log's ballots, so a member may learn a wrong
// value from an old message which says that a ballot is chosen.
bool is_founded_again(const Facts& facts) {
  const Members& members = facts.members();
  const auto founders =
      std::span(members.ids).first(members.founders == 0 ? members.ids.size() : members.founders);
  const auto has_lost_disk = [&](NodeId id) { return facts.replica(id).disks_lost > 0; };
  const auto votes_in_first_life = [&](NodeId id) {
    const ReplicaView& view = facts.replica(id);
    return view.status == Status::kVoting && view.incarnation == Incarnation();
  };
  return std::ranges::all_of(founders, has_lost_disk) &&
         std::ranges::any_of(founders, votes_in_first_life);
}

}  // namespace

LearnedIsChosen::LearnedIsChosen(const JudgeContext& context)
    : Judge(kLearnedIsChosen,
            {EventKind::kLearned, EventKind::kChosen, EventKind::kRestoredLearned},
            context) {}

void LearnedIsChosen::on_event(const Event& e) {
  if (e.kind == EventKind::kLearned) {
    learned(e, Learning::of(e));
  } else if (e.kind == EventKind::kChosen) {
    said_chosen(e, Vote::of(e));
  } else {
    restored(e, {e.word(0)}, {e.word(1)});
  }
}

void LearnedIsChosen::learned(const Event& e, const Learning& learning) {
  const ChosenLog& log = facts().chosen();
  const Position p = learning.position;
  if (learning.value.tombstone()) {
    if (p < log.truncated()) return;
    violated(e,
             fmt::format("position {}: a tombstone is learned, but no chosen TRUNCATE covers it; "
                         "the furthest keeps {}",
                         p.value,
                         log.truncated().value));
    return;
  }
  if (log.chosen(p, learning.value.digest)) [[likely]]
    return;
  if (p < log.forgotten()) return;
  // No violation is reported if a member may run on an older copy of its disk.  Such a member
  // reuses ballots, so a message which says that a ballot is chosen can make another member learn a
  // different value that it accepted at the same ballot.
  const auto is_copy = [this](NodeId id) {
    return facts().replica(id).may_be_copy && facts().replica(id).status.has_value();
  };
  if (std::ranges::any_of(facts().members().ids, is_copy) || is_founded_again(facts())) return;
  violated(e,
           fmt::format("position {}: {} is learned, but no quorum of {} accepted it at one ballot; "
                       "votes: {}",
                       p.value,
                       show(learning.value),
                       facts().members().quorum,
                       votes_at(p)));
}

void LearnedIsChosen::said_chosen(const Event& e, const Vote& chosen) {
  const ChosenLog& log = facts().chosen();
  if (chosen.position < log.forgotten()) return;
  const std::uint64_t version = facts().replica(e.node).version;
  const Tally* votes = log.votes(chosen.position, chosen.ballot, chosen.value.digest, version);
  if (votes != nullptr && log.decides(*votes)) [[likely]]
    return;
  violated(e,
           fmt::format("position {}: {} is reported as chosen at ballot {}, but no {} members "
                       "answered ACCEPT at that ballot in incarnations that still count; votes: {}",
                       chosen.position.value,
                       show(chosen.value),
                       show(chosen.ballot),
                       facts().members().quorum,
                       votes_at(chosen.position)));
}

// A position that a disk records as learned also needs a quorum that has accepted a value there.
void LearnedIsChosen::restored(const Event& e, Position first, Position last) {
  const ChosenLog& log = facts().chosen();
  // The check skips the positions below a chosen truncation, because they may hold a tombstone, a
  // marker of the truncation for which no member has voted.
  Position p = std::max({first, log.truncated(), log.forgotten()});
  for (; p <= last; p = p.next()) {
    if (p < log.frontier()) p = std::min(last, log.frontier().previous());
    if (log.decided(p)) continue;
    violated(e,
             fmt::format("position {}: the directory says it is learned, but no quorum accepted "
                         "any value there; votes: {}",
                         p.value,
                         votes_at(p)));
    return;
  }
}

std::string LearnedIsChosen::votes_at(Position p) const {
  const ChosenSlot* slot = facts().chosen().find(p);
  if (slot == nullptr || slot->first.voters.empty()) return "none";
  std::string text;
  const auto add = [&](const Tally& tally) {
    text += fmt::format(
        "{}{} at ballot {} by", text.empty() ? "" : "; ", show(tally.value), show(tally.ballot));
    const auto& ids = facts().members().ids;
    for (std::size_t i = 0; tally.lives.empty() && i < ids.size(); ++i)
      if (tally.voters.contains(i)) text += fmt::format(" {}", ids[i].value);
    for (const Voter& voter : tally.lives)
      text += fmt::format(" {}/{}", ids[voter.index].value, voter.incarnation.value);
  };
  add(slot->first);
  std::for_each(slot->more.begin(), slot->more.end(), add);
  return text;
}

}  // namespace holdfast::properties
