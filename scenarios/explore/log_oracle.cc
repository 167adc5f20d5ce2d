#include "scenarios/explore/log_oracle.h"

#include <algorithm>
#include <bit>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "protocol/model/events.h"
#include "protocol/model/text.h"

#include "scenarios/explore/log_node_factory.h"
#include "scenarios/explore/voting_memory.h"

namespace holdfast::scenarios {
namespace {

using Memory = VotingMemory;
using explore::Observed;
using explore::Seen;

constexpr std::uint64_t kLearnedFlag = 1;
constexpr std::uint64_t kTombstoneFlag = 2;

std::uint64_t unlearned(std::uint64_t flags) {
  return flags & ~kLearnedFlag;
}

ValueType type_of(std::uint64_t flags) {
  return static_cast<ValueType>(flags >> 8 & 0xff);
}

LogOperation operation_of(std::uint64_t op) {
  return LogOperation{static_cast<std::uint8_t>(op >> 8)};
}

std::string shown(Memory::Ballot ballot) {
  return ballot_text(Ballot{ballot});
}

class Trial {
 public:
  Trial(Memory& memory, std::uint32_t member)
      : memory_(memory),
        member_(member),
        begin_before_(self().begin) {}

  // Returns the violation that the event reveals, or an empty string.
  std::string take(const Seen& seen) {
    const std::vector<std::uint64_t>& w = seen.words;
    switch (seen.kind) {
      case EventKind::kRestored:
        return restored(w);
      case EventKind::kRestoredAction:
        return restored_action(w);
      case EventKind::kStatus:
        return became(w);
      case EventKind::kKnown:
        raise(self().known, w);
        if (found_) raise(*found_, w);
        return {};
      case EventKind::kVouched:
        raise(self().stored, w);
        return {};
      case EventKind::kMembersChanged:
        return members_changed(w);
      case EventKind::kMembersStored:
        self().stored_version = std::max(self().stored_version, w[0]);
        return {};
      case EventKind::kSettled:
        settled(w[0], w[1], w[2] != 0);
        return {};
      case EventKind::kPromised:
        return w[0] == kNoPosition ? promised(w[1]) : promised_at(w[0], w[1]);
      case EventKind::kAccepted:
        if (std::string problem = kept(w[0], w[2]); !problem.empty()) return problem;
        return accepted(w[0], w[1], w[2], w[3]);
      case EventKind::kChosen:
        return counted(w[0], w[3]);
      case EventKind::kLearned:
        if (std::string problem = kept(w[0], w[1]); !problem.empty()) return problem;
        return learned(w);
      case EventKind::kBegin:
        return begin_moved(w[0]);
      case EventKind::kAppendCalled:
        memory_.calls[w[0]].value = w[1];
        if (operation_of(w[0]) == LogOperation::kRetry) memory_.retried.insert(w[1]);
        return {};
      case EventKind::kAppendReturned:
        return append_returned(w[0], static_cast<Outcome>(w[1]), w[2]);
      case EventKind::kReadEntry:
        read_[w[1]] = w[2];
        return {};
      case EventKind::kReadReturned:
        return read_returned(w[0], static_cast<Outcome>(w[1]), w[2], w[3]);
      case EventKind::kElectCalled:
      case EventKind::kBarrierCalled:
        remember_acknowledged(w[0]);
        return {};
      case EventKind::kBarrierReturned:
        return barrier_returned(w[0], static_cast<Outcome>(w[1]), w[2]);
      case EventKind::kElectReturned:
        return elect_returned(w[0], static_cast<Outcome>(w[1]), w[2]);
      default:
        return {};
    }
  }

  // Runs the checks that are due after all events from one input to the member have been seen.
  std::string finish() {
    if (found_ && self().version < self().stored_version) {
      return about("monotonic",
                   fmt::format("restarted with member list {}, after it had stored {}",
                               self().version,
                               self().stored_version));
    }
    for (std::size_t i = 0; found_ && i < found_->size(); ++i) {
      if ((*found_)[i] >= self().stored[i]) continue;
      return about(
          "monotonic",
          fmt::format("restarted without incarnation {} of member {}, which it had confirmed",
                      self().stored[i],
                      i + 1));
    }
    return {};
  }

 private:
  struct Voter {
    std::uint32_t member;
    std::uint16_t incarnation;
    const Memory::Vote* vote;

    bool counts(const Voter& other) const {
      return other.member != member && vote->known[other.member] <= other.incarnation;
    }
  };

  const Memory::Member& self() const { return memory_.members[member_]; }

  Memory::Member& self() { return memory_.members[member_]; }

  Memory::Acceptor& acceptor() { return self().acceptors[self().incarnation]; }

  std::string about(const char* property, const std::string& what) const {
    return fmt::format("{}: member {} {}", property, member_ + 1, what);
  }

  std::string restored(const std::vector<std::uint64_t>& w) {
    self().incarnation = static_cast<std::uint16_t>(w[6]);
    const bool says_voting = static_cast<Status>(w[0]) == Status::kVoting;
    self().may_be_copy = self().may_be_copy && says_voting;
    self().voting = says_voting && !self().may_be_copy;
    self().version = 0;
    // `found_` will collect each member's incarnation (its disk's number) as read from this disk.
    self().known = self().stored;
    found_.emplace(self().stored.size());
    if (std::string problem = begins(w[2], w[3]); !problem.empty()) return problem;
    // A member that has lost its disk has no incarnation yet, so there is nothing to compare.
    if (!self().voting) return {};
    if (w[1] >= acceptor().promised) return reserves(w[5]);
    return about(
        "monotonic",
        fmt::format(
            "restarted with promise {}, after it had reported {}", w[1], acceptor().promised));
  }

  // Checks that the member will not use a ballot again that other members have already heard from
  // it.
  std::string reserves(std::uint64_t rounds) const {
    const Memory::Ballot own = Ballot::of(0, self().incarnation, explore::id_of(member_)).value;
    std::uint64_t used = 0;
    const auto heard = [&](Memory::Ballot ballot) {
      const std::uint64_t round = Ballot{ballot}.round();
      if (Ballot::of(round, 0, NodeId{}).value + own == ballot) used = std::max(used, round);
    };
    for (const Memory::Member& member : memory_.members) {
      for (const auto& [incarnation, acceptor] : member.acceptors) {
        heard(acceptor.promised);
        for (const auto& [position, spot] : acceptor.spots) {
          heard(spot.promised);
          for (const auto& [booth, vote] : spot.votes)
            heard(booth.ballot);
        }
      }
    }
    if (used <= rounds) return {};
    return about(
        "monotonic",
        fmt::format(
            "restarted with rounds reserved up to {}, after it had used round {}", rounds, used));
  }

  // Checks where a restarted member's log begins; `made_at` is the position of the TRUNCATE entry
  // that set `begin`.  The member may have stored that entry, and crashed before it reported it.
  std::string begins(Memory::Position begin, Memory::Position made_at) {
    if (begin < self().begin) {
      return about(
          "truncation",
          fmt::format("restarted with begin {}, after it had reported {}", begin, self().begin));
    }
    self().begin = begin;
    const auto maker = memory_.chosen.find(made_at);
    const bool is_made =
        maker != memory_.chosen.end() && type_of(maker->second.flags) == ValueType::kTruncate;
    if (is_made) memory_.begin = std::max(memory_.begin, begin);
    return {};
  }

  std::string begin_moved(Memory::Position begin) {
    if (begin < self().begin) {
      return about("truncation",
                   fmt::format("moved begin back to {}, from {}", begin, self().begin));
    }
    if (begin > memory_.begin) {
      return about("truncation",
                   fmt::format("moved begin to {}, which no chosen TRUNCATE allows", begin));
    }
    self().begin = begin;
    return {};
  }

  // A member must store nothing below the position at which its log began before this step, whose
  // events may come in any order.  The one exception is the tombstone, a record that marks the
  // log's beginning and lies just below it.
  std::string kept(Memory::Position position, std::uint64_t flags) const {
    const bool carrier = (flags & kTombstoneFlag) != 0 && position + 1 == begin_before_;
    if (position >= begin_before_ || carrier) return {};
    return about(
        "truncation",
        fmt::format("stored position {}, though its log begins at {}", position, begin_before_));
  }

  // Counts a vote found on the disk at a restart, in case a crash kept its event from being
  // recorded.
  std::string restored_action(const std::vector<std::uint64_t>& w) {
    if (w[2] == 0 || !is_in(memory_.lists.at(self().version), member_)) return {};
    // Votes below the ballot that chose a value are skipped: the oracle no longer keeps track of
    // them.
    const auto chosen = memory_.chosen.find(w[0]);
    if (chosen != memory_.chosen.end() && w[2] < chosen->second.ballot) return {};
    // A vote that the oracle already has is not added again, so it keeps its original member list.
    const Memory::Vote* const said = vote_at(spot(w[0]), w[2]);
    if (said != nullptr && said->value == w[4]) return {};
    return accepted(w[0], w[2], w[3], w[4]);
  }

  // A member that begins to vote is bound only by the promises on its present disk.  So all votes
  // cast so far are checked again, and must still be safe.
  std::string became(const std::vector<std::uint64_t>& w) {
    self().incarnation = static_cast<std::uint16_t>(w[1]);
    self().voting = static_cast<Status>(w[0]) == Status::kVoting;
    self().may_be_copy = false;
    acceptor().promised = std::max(acceptor().promised, w[2]);
    // The incarnations (numbers of members' disks) that it has heard of now count as stored too.
    for (std::size_t i = 0; i < self().stored.size(); ++i)
      self().stored[i] = std::max(self().stored[i], self().known[i]);
    if (!self().voting) return {};
    for (const Memory::Member& member : memory_.members) {
      for (const auto& [incarnation, acceptor] : member.acceptors) {
        for (const auto& [position, spot] : acceptor.spots) {
          for (const auto& [booth, vote] : spot.votes) {
            if (is_safe(position, booth.ballot, vote.value)) continue;
            return about("voting",
                         fmt::format("begins to vote, although that could overwrite the value "
                                     "accepted for position {} at ballot {}",
                                     position,
                                     shown(booth.ballot)));
          }
        }
      }
    }
    return {};
  }

  std::string members_changed(const std::vector<std::uint64_t>& w) {
    const Memory::Version version = w[0];
    // w[2] has bit n set for member n, and the shift moves member 1 to bit 0.  The event's later
    // words are for higher ids than the model checker uses.
    const Memory::List list{.members = w[2] >> 1, .digest = w[1]};
    self().version = version;
    // A start reports the list from its disk first, so that list counts as stored.
    if (found_ && !std::exchange(has_found_list_, true))
      self().stored_version = std::max(self().stored_version, version);
    const auto [known, is_new] = memory_.lists.try_emplace(version, list);
    if (!is_new) {
      if (known->second == list) return {};
      return about(
          "lists",
          fmt::format(
              "has a member list of version {} that differs from another list of that version",
              version));
    }
    const auto before = memory_.lists.find(version - 1);
    if (before == memory_.lists.end()) return {};
    if (std::popcount(before->second.members ^ list.members) > 1) {
      return about("lists",
                   fmt::format("has list {}, which differs from the one before it by more than one "
                               "member",
                               version));
    }
    const bool is_founding = version == 1 && list.members == before->second.members && is_unused();
    if (!is_founding && !was_confirmed(version - 1)) {
      return about("lists",
                   fmt::format("has list {}, which was written before a quorum confirmed that it "
                               "has the whole log",
                               version));
    }
    for (Memory::Member& member : memory_.members)
      if (member.confirmed && member.confirmed->version < version) member.confirmed.reset();
    return {};
  }

  // Returns true if no member has promised or voted yet.  A new log stores its first member list
  // in that state, so that list needs no confirmation by a quorum.
  bool is_unused() const {
    for (const Memory::Member& member : memory_.members)
      for (const auto& [incarnation, acceptor] : member.acceptors)
        if (acceptor != Memory::Acceptor{}) return false;
    return memory_.chosen.empty();
  }

  // Returns true if a quorum of member list `version` has confirmed, for the same ballot and
  // position, that it has the whole log.  Members that have lost their disks since still count.
  bool was_confirmed(Memory::Version version) const {
    const Memory::List& list = memory_.lists.at(version);
    return std::ranges::any_of(memory_.members, [&](const Memory::Member& one) {
      if (!one.confirmed || one.confirmed->version != version) return false;
      std::size_t agree = 0;
      for (std::uint32_t i = 0; i < memory_.members.size(); ++i)
        if (is_in(list, i) && memory_.members[i].confirmed == one.confirmed) ++agree;
      return agree >= quorum(list);
    });
  }

  // The member has stored the result of `ballot`'s election or, if `whole`, that it has the log up
  // to `upto`.  Either is a promise for all positions, which matters only once the members change.
  void settled(Memory::Ballot ballot, Memory::Position upto, bool whole) {
    if (whole) self().confirmed = {.ballot = ballot, .upto = upto, .version = self().version};
    if (!whole && !memory_.have_members_changed()) return;
    for (auto& [position, spot] : acceptor().spots) {
      const auto chosen = memory_.chosen.find(position);
      const bool is_open = chosen == memory_.chosen.end();
      spot.promised =
          std::max(spot.promised, is_open ? ballot : std::min(ballot, chosen->second.ballot));
    }
  }

  static void raise(Memory::Numbers& numbers, const std::vector<std::uint64_t>& w) {
    std::uint16_t& number = numbers[w[0] - 1];
    number = std::max(number, static_cast<std::uint16_t>(w[1]));
  }

  std::string promised(Memory::Ballot ballot) {
    Memory::Acceptor& mine = acceptor();
    if (ballot < mine.promised) {
      return about("monotonic",
                   fmt::format("promised {}, after {}", shown(ballot), shown(mine.promised)));
    }
    mine.promised = ballot;
    return {};
  }

  // A position without a promise of its own starts with the member's promise for all positions.
  Memory::PositionState& spot(Memory::Position position) {
    Memory::Acceptor& mine = acceptor();
    return mine.spots
        .try_emplace(position, Memory::PositionState{.promised = mine.promised, .votes = {}})
        .first->second;
  }

  std::string promised_at(Memory::Position position, Memory::Ballot ballot) {
    Memory::PositionState& mine = spot(position);
    const auto chosen = memory_.chosen.find(position);
    if (chosen != memory_.chosen.end()) {
      // Promises above the ballot at which the value was chosen make no difference, so they are
      // capped.
      mine.promised = std::max(mine.promised, std::min(ballot, chosen->second.ballot));
      return {};
    }
    if (ballot < mine.promised) {
      return about("monotonic",
                   fmt::format("promised {} of position {}, after {}",
                               shown(ballot),
                               position,
                               shown(mine.promised)));
    }
    mine.promised = ballot;
    return {};
  }

  std::string too_late(Memory::Position position,
                       Memory::Ballot ballot,
                       Memory::Ballot promised) const {
    return about("voting",
                 fmt::format("accepted position {} at ballot {}, after it promised {}",
                             position,
                             shown(ballot),
                             shown(promised)));
  }

  // A member that has learned the chosen value repeats its vote for it, whatever it has promised
  // since.  One more vote for that value changes nothing.
  std::string accepted_chosen(Memory::Position position,
                              Memory::Ballot ballot,
                              Memory::Digest value) {
    const Memory::Chosen& chosen = memory_.chosen.at(position);
    Memory::PositionState& mine = spot(position);
    if (value != chosen.value && ballot > chosen.ballot) {
      return about(
          "voting",
          fmt::format("accepted a value of position {} at ballot {}, after another one was "
                      "chosen at {}",
                      position,
                      shown(ballot),
                      shown(chosen.ballot)));
    }
    if (value != chosen.value && ballot < mine.promised) {
      return too_late(position, ballot, mine.promised);
    }
    mine.promised = std::max(mine.promised, std::min(ballot, chosen.ballot));
    return {};
  }

  std::string accepted(Memory::Position position,
                       Memory::Ballot ballot,
                       std::uint64_t flags,
                       Memory::Digest value) {
    const Memory::Version version = self().version;
    if (!is_in(memory_.lists.at(version), member_)) {
      return about("lists",
                   fmt::format("votes under list {}, of which it is not a member", version));
    }
    if (memory_.chosen.contains(position)) return accepted_chosen(position, ballot, value);
    Memory::PositionState& mine = spot(position);
    const Memory::VoteKey booth{.ballot = ballot, .version = version};
    const auto before = mine.votes.find(booth);
    if (before != mine.votes.end()) {
      if (before->second.value == value) return {};
      return about(
          "voting",
          fmt::format("accepted two values of position {} at ballot {}", position, shown(ballot)));
    }
    if (ballot < mine.promised) return too_late(position, ballot, mine.promised);
    mine.promised = ballot;
    mine.votes[booth] = {.value = value, .known = self().known};
    if (std::string problem = one_value(position, ballot, value); !problem.empty()) return problem;
    if (!is_safe(position, ballot, value)) {
      return about(
          "voting",
          fmt::format("accepted a value of position {} at ballot {} while another one was, "
                      "or could still be, chosen in a lower one",
                      position,
                      shown(ballot)));
    }
    if (!has_quorum(position, booth, value)) return {};
    return choose(position, ballot, flags, value);
  }

  // Calls `act` with each voter, and with the version of the list under which it voted.
  template <typename Do>
  void for_each_vote(Memory::Position position, Memory::Ballot ballot, Do act) const {
    for (std::uint32_t i = 0; i < memory_.members.size(); ++i) {
      for (const auto& [incarnation, acceptor] : memory_.members[i].acceptors) {
        const auto spot = acceptor.spots.find(position);
        if (spot == acceptor.spots.end()) continue;
        const auto& votes = spot->second.votes;
        for (auto vote = votes.lower_bound({.ballot = ballot});
             vote != votes.end() && vote->first.ballot == ballot;
             ++vote)
          act(Voter{i, incarnation, &vote->second}, vote->first.version);
      }
    }
  }

  std::string one_value(Memory::Position position,
                        Memory::Ballot ballot,
                        Memory::Digest value) const {
    std::string problem;
    for_each_vote(position, ballot, [&](const Voter& voter, Memory::Version) {
      if (voter.vote->value == value) return;
      problem =
          about("voting",
                fmt::format("accepted another value of position {} at ballot {} than member {}",
                            position,
                            shown(ballot),
                            voter.member + 1));
    });
    return problem;
  }

  // Returns true if no other value can be chosen in a lower ballot (NoneOtherChoosableAt in
  // Lamport's Voting).  Ballots without votes are all alike, so only the highest is checked.
  bool is_safe(Memory::Position position, Memory::Ballot ballot, Memory::Digest value) const {
    std::set<Memory::Ballot> lower{ballot - 1};
    for (const Memory::Member& member : memory_.members) {
      for (const auto& [incarnation, acceptor] : member.acceptors) {
        const auto spot = acceptor.spots.find(position);
        if (spot == acceptor.spots.end()) continue;
        for (const auto& [voted, vote] : spot->second.votes)
          if (voted.ballot < ballot) lower.insert(voted.ballot);
      }
    }
    return std::ranges::none_of(
        lower, [&](Memory::Ballot c) { return another_can_be_chosen(position, c, value); });
  }

  // Returns true if a value other than `value` can still be chosen in ballot `c`, under a member
  // list that a voter of `c` had, or under any list if `c` has no votes.
  bool another_can_be_chosen(Memory::Position position,
                             Memory::Ballot c,
                             Memory::Digest value) const {
    std::set<Memory::Version> under;
    bool voted_for_value = false;
    for_each_vote(position, c, [&](const Voter& voter, Memory::Version version) {
      under.insert(version);
      voted_for_value = voted_for_value || voter.vote->value == value;
    });
    // All votes of one ballot are for the same value, so a vote for `value` rules out any other.
    if (voted_for_value) return false;
    return std::ranges::any_of(memory_.lists, [&](const auto& list) {
      const bool may_be = under.empty() || under.contains(list.first);
      return may_be && can_be_chosen({.ballot = c, .version = list.first}, position);
    });
  }

  // Counts the members that voted in this ballot, in any incarnation, and the members that still
  // can.  A member that has a newer list no longer votes under the older one.
  bool can_be_chosen(const Memory::VoteKey& booth, Memory::Position position) const {
    std::vector<Voter> voters = voters_at(booth, position);
    std::vector<Memory::Vote> votes(memory_.members.size());
    for (std::uint32_t i = 0; i < memory_.members.size(); ++i) {
      const Memory::Member& member = memory_.members[i];
      const bool may = member.stored_version <= booth.version;
      if (!may || !can_vote(member, position, booth.ballot)) continue;
      votes[i].known = member.stored;
      voters.push_back({i, member.incarnation, &votes[i]});
    }
    return decide(std::move(voters), memory_.lists.at(booth.version));
  }

  std::vector<Voter> voters_at(const Memory::VoteKey& booth, Memory::Position position) const {
    std::vector<Voter> voters;
    for_each_vote(position, booth.ballot, [&](const Voter& voter, Memory::Version version) {
      if (version == booth.version) voters.push_back(voter);
    });
    return voters;
  }

  static bool can_vote(const Memory::Member& member, Memory::Position position, Memory::Ballot c) {
    if (!member.voting) return false;
    const auto acceptor = member.acceptors.find(member.incarnation);
    if (acceptor == member.acceptors.end()) return true;
    const auto spot = acceptor->second.spots.find(position);
    if (spot == acceptor->second.spots.end()) return acceptor->second.promised <= c;
    return spot->second.promised <= c && vote_at(spot->second, c) == nullptr;
  }

  // Returns the vote in `ballot` under any member list, or null.
  static const Memory::Vote* vote_at(const Memory::PositionState& spot, Memory::Ballot ballot) {
    const auto vote = spot.votes.lower_bound({.ballot = ballot});
    const bool is_there = vote != spot.votes.end() && vote->first.ballot == ballot;
    return is_there ? &vote->second : nullptr;
  }

  // Returns true if a quorum of different members has voted for `value`.  Two votes do not count
  // together if one voter knew that the other's vote came from a disk that was since lost.
  bool has_quorum(Memory::Position position,
                  const Memory::VoteKey& booth,
                  Memory::Digest value) const {
    std::vector<Voter> voters = voters_at(booth, position);
    std::erase_if(voters, [&](const Voter& voter) { return voter.vote->value != value; });
    return decide(std::move(voters), memory_.lists.at(booth.version));
  }

  static bool is_in(const Memory::List& list, std::uint32_t member) {
    return (list.members >> member & 1) != 0;
  }

  static std::size_t quorum(const Memory::List& list) {
    return static_cast<std::size_t>(std::popcount(list.members)) / 2 + 1;
  }

  static bool decide(std::vector<Voter> voters, const Memory::List& list) {
    std::erase_if(voters, [&](const Voter& voter) { return !is_in(list, voter.member); });
    std::vector<Voter> taken;
    return agree(voters, quorum(list), taken);
  }

  static bool agree(std::span<const Voter> voters, std::size_t quorum, std::vector<Voter>& taken) {
    if (taken.size() == quorum) return true;
    for (std::size_t i = 0; i < voters.size(); ++i) {
      const bool fits = std::ranges::all_of(taken, [&](const Voter& other) {
        return other.counts(voters[i]) && voters[i].counts(other);
      });
      if (!fits) continue;
      taken.push_back(voters[i]);
      if (agree(voters.subspan(i + 1), quorum, taken)) return true;
      taken.pop_back();
    }
    return false;
  }

  std::string choose(Memory::Position position,
                     Memory::Ballot ballot,
                     std::uint64_t flags,
                     Memory::Digest value) {
    if (type_of(flags) == ValueType::kAppend) {
      if (std::string problem = chosen_once(position, value); !problem.empty()) return problem;
    }
    memory_.chosen[position] = {.value = value, .flags = unlearned(flags), .ballot = ballot};
    for (Memory::Member& member : memory_.members) {
      for (auto& [incarnation, acceptor] : member.acceptors) {
        const auto spot = acceptor.spots.find(position);
        if (spot == acceptor.spots.end()) continue;
        spot->second = {.promised = std::min(spot->second.promised, ballot), .votes = {}};
      }
    }
    return {};
  }

  std::string chosen_once(Memory::Position position, Memory::Digest value) const {
    for (const auto& [other, before] : memory_.chosen) {
      // The log forgets the keys of truncated entries, so such an entry may be appended again.
      if (before.value == value && other >= memory_.begin) {
        return about(
            "exactly_once",
            fmt::format("caused one append to be chosen twice, at {} and at {}", other, position));
      }
    }
    // An append that has failed may still be chosen if the client has retried it.
    if (memory_.retried.contains(value)) return {};
    for (const auto& [op, call] : memory_.calls) {
      if (call.failed && call.value == value) {
        return about("exactly_once",
                     fmt::format("caused a failed append to be chosen at {}", position));
      }
    }
    return {};
  }

  std::string counted(Memory::Position position, Memory::Digest value) const {
    const auto chosen = memory_.chosen.find(position);
    if (chosen != memory_.chosen.end() && chosen->second.value == value) return {};
    return about("learned_is_chosen",
                 fmt::format("counted a quorum at position {} that does not exist", position));
  }

  std::string learned(const std::vector<std::uint64_t>& w) {
    if ((w[1] & kTombstoneFlag) != 0) {
      if (w[0] < memory_.begin) return {};
      return about("learned_is_chosen",
                   fmt::format("learned a tombstone at {}, which no TRUNCATE covers", w[0]));
    }
    const auto chosen = memory_.chosen.find(w[0]);
    if (chosen == memory_.chosen.end() || chosen->second.value != w[2]) {
      return about("learned_is_chosen",
                   fmt::format("learned at position {} a value that no quorum accepted", w[0]));
    }
    if (type_of(w[1]) == ValueType::kTruncate) return truncated(w[0], w[3]);
    return {};
  }

  // A TRUNCATE may remove only positions that are decided.
  std::string truncated(Memory::Position position, Memory::Position to) {
    for (Memory::Position below = memory_.begin; below < to; ++below) {
      if (below < position && memory_.chosen.contains(below)) continue;
      return about(
          "truncation",
          fmt::format(
              "learned a TRUNCATE to {} at {}, while {} is not decided", to, position, below));
    }
    memory_.begin = std::max(memory_.begin, to);
    return {};
  }

  std::string append_returned(std::uint64_t op, Outcome outcome, Memory::Position position) {
    Memory::Call& call = memory_.calls[op];
    const auto is_it = [&](const auto& entry) { return entry.second.value == call.value; };
    if (outcome == Outcome::kFailed) {
      call.failed = true;
      const bool retried = memory_.retried.contains(call.value);
      if (retried || std::ranges::none_of(memory_.chosen, is_it)) return {};
      return about("exactly_once", "reported an append as failed, although it is chosen");
    }
    if (outcome == Outcome::kUnknown) memory_.calls.erase(op);
    if (outcome != Outcome::kOk) return {};
    const auto chosen = memory_.chosen.find(position);
    if (chosen == memory_.chosen.end() || chosen->second.value != call.value) {
      return about(
          "durability",
          fmt::format("acknowledged position {}, where the entry is not chosen", position));
    }
    memory_.acknowledged = std::max(memory_.acknowledged.value_or(0), position);
    memory_.calls.erase(op);
    return {};
  }

  // A read must return every entry that is chosen in its range, and nothing else.
  std::string read_returned(std::uint64_t op,
                            Outcome outcome,
                            Memory::Position from,
                            Memory::Position to) {
    const std::map<Memory::Position, Memory::Digest> entries = std::exchange(read_, {});
    // A read may fail if a truncation has meanwhile removed its first position.
    const bool overtaken = from < memory_.begin;
    if (outcome != Outcome::kOk && operation_of(op) == LogOperation::kElect && !overtaken) {
      return about("election_completeness",
                   fmt::format("was elected with end {}, which it can not read", to));
    }
    if (outcome != Outcome::kOk) return {};
    for (Memory::Position position = from; position <= to; ++position) {
      const auto chosen = memory_.chosen.find(position);
      if (chosen == memory_.chosen.end()) {
        return about("no_holes",
                     fmt::format("read over position {}, where nothing is chosen", position));
      }
      const auto entry = entries.find(position);
      const bool wanted = type_of(chosen->second.flags) == ValueType::kAppend;
      if (wanted != (entry != entries.end()) || (wanted && entry->second != chosen->second.value)) {
        return about("no_holes",
                     fmt::format("read at position {} {}",
                                 position,
                                 wanted ? "a value other than the chosen one"
                                        : "an entry, although the chosen value is not an append"));
      }
    }
    return {};
  }

  // A barrier must cover every position that was acknowledged to any client before its call.
  std::string barrier_returned(std::uint64_t op, Outcome outcome, Memory::Position end) {
    const std::optional<Memory::Position> floor = memory_.calls[op].acknowledged;
    memory_.calls.erase(op);
    if (outcome != Outcome::kOk || !floor || (end != kNoPosition && end >= *floor)) return {};
    return about("history",
                 fmt::format("passed a barrier with end {}, while {} had been acknowledged",
                             end == kNoPosition ? "none" : std::to_string(end),
                             *floor));
  }

  void remember_acknowledged(std::uint64_t op) {
    memory_.calls[op].acknowledged = memory_.acknowledged;
  }

  std::string elect_returned(std::uint64_t op, Outcome outcome, Memory::Position end) {
    const std::optional<Memory::Position> floor = memory_.calls[op].acknowledged;
    memory_.calls.erase(op);
    if (outcome != Outcome::kOk || !floor || end >= *floor) return {};
    return about(
        "election_completeness",
        fmt::format("was elected with end {}, while {} had been acknowledged", end, *floor));
  }

  Memory& memory_;
  std::uint32_t member_;
  // The entries of the read that is about to return.  A read records them all in one step.
  std::map<Memory::Position, Memory::Digest> read_;
  Memory::Position begin_before_;
  // If the member starts in this step: the incarnations of all members that it finds on its disk.
  std::optional<Memory::Numbers> found_;
  bool has_found_list_ = false;
};

}  // namespace

std::string LogOracle::start() const {
  VotingMemory memory;
  memory.members.resize(members_);
  memory.lists[0].members = (std::uint64_t{1} << founders_) - 1;
  for (VotingMemory::Member& member : memory.members) {
    member.known.resize(members_);
    member.stored.resize(members_);
  }
  return memory.bytes();
}

explore::OracleState LogOracle::judge(const std::string& memory, const Observed& observed) const {
  VotingMemory now = VotingMemory::of(memory);
  std::string problem;
  if (observed.what == Observed::What::kWipe) {
    // The member's earlier votes are kept, because proposers may have counted them.
    now.members[observed.node].voting = false;
    now.members[observed.node].may_be_copy = true;
    now.members[observed.node].version = now.members[observed.node].stored_version = 0;
    now.members[observed.node].known.assign(members_, 0);
    now.members[observed.node].stored.assign(members_, 0);
    now.members[observed.node].begin = 0;
  }
  Trial trial(now, observed.node);
  for (const Seen& seen : observed.seen) {
    problem = trial.take(seen);
    if (!problem.empty()) break;
  }
  if (problem.empty()) problem = trial.finish();
  return {.memory = now.bytes(), .violation = std::move(problem)};
}

}  // namespace holdfast::scenarios
