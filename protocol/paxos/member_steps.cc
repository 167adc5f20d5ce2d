#include "protocol/paxos/member_steps.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/model/quorum.h"

namespace holdfast {
namespace {

bool contains(const std::vector<ListedMember>& members, const ListedMember& member) {
  return std::ranges::any_of(members, [&](const auto& other) { return is_same(member, other); });
}

std::string name_of(const ListedMember& member) {
  if (!member.address.empty()) return member.address;
  return "member " + std::to_string(member.id.value);
}

class Steps {
 public:
  Steps(const MemberList& now, const std::vector<MachineStatus>& statuses, NodeId self)
      : now_(now),
        standing_(statuses),
        self_(self) {}

  MemberStep next() {
    HOLDFAST_REQUIRE(!now_.members.empty(), now_.version);
    if (now_.goal.empty()) return {};
    for (const ListedMember& member : now_.members)
      if (!contains(now_.goal, member) && status_of_machine(member).silent) return without(member);
    for (const ListedMember& member : now_.goal)
      if (!contains(now_.members, member)) return with(member);
    for (const ListedMember& member : now_.members)
      if (!contains(now_.goal, member) && member.id != self_) return without(member);
    for (const ListedMember& member : now_.members) {
      if (contains(now_.goal, member)) continue;
      // If the coordinator itself is to be removed, it leaves last, after handing its role to
      // another member.  If it cannot, it writes the member list without itself (`step.next`) and
      // then steps down.
      MemberStep step = without(member);
      if (step.kind == MemberStep::Kind::kWrite) step.kind = MemberStep::Kind::kHandOver;
      return step;
    }
    return write(now_);
  }

  std::string missing_newcomer() const {
    for (const ListedMember& member : now_.goal)
      if (!contains(now_.members, member) && !status_of_machine(member).ready)
        return why_not(member);
    return "";
  }

 private:
  std::string why_not(const ListedMember& newcomer) const {
    const MachineStatus statuses = status_of_machine(newcomer);
    return name_of(newcomer) + " " + (statuses.why.empty() ? "is not ready" : statuses.why);
  }

  MachineStatus status_of_machine(const ListedMember& member) const {
    for (const MachineStatus& each : standing_) {
      if (member.directory.value != 0 ? each.directory == member.directory
                                      : each.id == member.id && each.directory.value == 0) {
        return each;
      }
    }
    return {.id = member.id, .directory = member.directory};
  }

  static MemberStep wait(std::string why) {
    return {.kind = MemberStep::Kind::kWait, .next = {}, .why = std::move(why)};
  }

  MemberStep without(const ListedMember& leaver) const {
    MemberList next = now_;
    std::erase_if(next.members, [&](const auto& member) { return is_same(member, leaver); });
    if (next.members.empty()) return wait("the last member cannot leave");
    return write(std::move(next));
  }

  MemberStep with(const ListedMember& newcomer) const {
    if (!status_of_machine(newcomer).ready) return wait(why_not(newcomer));
    MemberList next = now_;
    HOLDFAST_REQUIRE(newcomer.id != NodeId{}, now_.version);
    if (next.known.of(newcomer.id).value >= std::numeric_limits<std::uint16_t>::max() - 1) {
      return wait("id " + std::to_string(newcomer.id.value) + " has been used too often");
    }
    if (next.find(newcomer.id) != nullptr) {
      // A member that already has the newcomer's id is removed first.  If that member is this
      // coordinator, the change waits instead.
      return newcomer.id == self_ ? wait("this member has the id of a newcomer")
                                  : without(*next.find(newcomer.id));
    }
    const auto at = std::ranges::lower_bound(next.members, newcomer.id, {}, &ListedMember::id);
    next.members.insert(at, newcomer);
    return write(std::move(next));
  }

  // Returns the step that writes the member list `next`, or waits if `next` would have no quorum of
  // voters.  If `next` has exactly the members that the operator asked for (its `goal`), the step
  // also copies their addresses from `goal`, and clears `goal`.
  MemberStep write(MemberList next) const {
    const Quorum quorum(next.members.size());
    std::size_t ready = 0;
    std::string missing;
    for (const ListedMember& member : next.members) {
      if (status_of_machine(member).ready) {
        ++ready;
      } else {
        missing += (missing.empty() ? "" : ", ") + name_of(member);
      }
    }
    if (!quorum.reached(ready)) {
      return wait("the next list would have no quorum of members that vote; not voting: " +
                  missing);
    }
    const auto wanted = [&](const ListedMember& member) { return contains(next.goal, member); };
    if (next.members.size() == next.goal.size() && std::ranges::all_of(next.members, wanted)) {
      for (ListedMember& member : next.members) {
        const auto& goal = *std::ranges::find_if(
            next.goal, [&](const auto& other) { return is_same(member, other); });
        member.address = goal.address;
        member.client_address = goal.client_address;
        member.http_address = goal.http_address;
        member.grpc_address = goal.grpc_address;
      }
      next.goal.clear();
    }
    ++next.version;
    HOLDFAST_CHECK(next.members.size() <= now_.members.size() + 1, next.version);
    HOLDFAST_CHECK(next.members.size() + 1 >= now_.members.size(), next.version);
    return {.kind = MemberStep::Kind::kWrite, .next = std::move(next), .why = {}};
  }

  const MemberList& now_;
  const std::vector<MachineStatus>& standing_;
  const NodeId self_;
};

}  // namespace

bool give_ids(MemberList& list) {
  const auto is_free = [&](NodeId id) {
    return list.find(id) == nullptr &&
           std::ranges::find(list.goal, id, &ListedMember::id) == list.goal.end();
  };
  for (ListedMember& member : list.goal) {
    if (member.id != NodeId{}) continue;
    NodeId best;
    // An id's incarnation number starts at 0 and rises whenever a member joins or leaves under the
    // id, so the free id with the lowest incarnation is the least used one.
    for (NodeId id{1}; id != NodeId{}; ++id.value) {
      if (is_free(id) && (best == NodeId{} || list.known.of(id) < list.known.of(best))) best = id;
    }
    if (best == NodeId{}) return false;
    member.id = best;
  }
  return true;
}

bool is_same(const ListedMember& a, const ListedMember& b) {
  if (a.directory != b.directory) return false;
  return a.directory != DirectoryId{} || a.id == b.id;
}

std::string missing_newcomer(const MemberList& now, const std::vector<MachineStatus>& statuses) {
  return Steps(now, statuses, NodeId{}).missing_newcomer();
}

MemberStep next_step(const MemberList& now,
                     const std::vector<MachineStatus>& statuses,
                     NodeId self) {
  return Steps(now, statuses, self).next();
}

void seal(MemberList& next, const MemberList& before, const Incarnations& seen) {
  HOLDFAST_REQUIRE(next.version == before.version + 1, next.version, before.version);
  for (const Incarnations::Entry& entry : seen.list())
    next.known.raise(entry);
  constexpr std::uint16_t kMost = std::numeric_limits<std::uint16_t>::max();
  const auto above = [&](NodeId id) {
    const std::uint16_t known = next.known.of(id).value;
    return Incarnation{known == kMost ? kMost : static_cast<std::uint16_t>(known + 1)};
  };
  std::size_t changed = 0;
  for (const ListedMember& member : before.members) {
    if (contains(next.members, member)) continue;
    next.known.raise(member.id, above(member.id));
    ++changed;
  }
  for (ListedMember& member : next.members) {
    if (contains(before.members, member)) continue;
    HOLDFAST_CHECK(next.known.of(member.id).value < kMost, member.id);
    member.first_life = above(member.id);
    next.known.raise_voted(member.id, member.first_life);
    ++changed;
  }
  HOLDFAST_REQUIRE(changed <= 1, changed, next.version);
}

}  // namespace holdfast
