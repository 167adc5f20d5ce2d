#pragma once

#include <utility>

#include "protocol/model/member_list.h"
#include "protocol/model/membership.h"

namespace holdfast {

// Who votes now: the only source of members and quorums in a running member.
//
// At first the founders, whom the configuration names.  Then the latest list that this member has
// heard to be chosen.
class Members {
 public:
  // A newcomer has yet to hear who founded the log: its configuration need not name them all.
  explicit Members(const Membership& founders, bool is_newcomer = false)
      : founders_(is_newcomer ? 0 : founders.digest()),
        now_(founders.founders()) {}

  const Configuration& now() const { return now_; }

  Quorum quorum() const { return now_.quorum(); }

  std::size_t count() const { return now_.members.size(); }

  bool contains(NodeId id) const { return now_.contains(id); }

  // How many members there are besides this one, which may be none itself.
  std::size_t others(NodeId self) const { return count() - (contains(self) ? 1 : 0); }

  // Names the log in envelopes and directories for as long as it lives.  0: not heard yet.
  std::uint64_t founders() const { return founders_; }

  void set_founders(std::uint64_t digest) { founders_ = digest; }

  // What is said under this digest may be about this log.
  bool may_be_of(std::uint64_t digest) const { return founders_ == 0 || digest == founders_; }

  // Rises by one with every change.  0: the founders.
  std::uint64_t version() const { return list_ ? list_->version : 0; }

  // None: the founders.
  const MemberListPtr& list() const { return list_; }

  // Requires: a higher version than this one.
  void take_over(MemberListPtr list) {
    HOLDFAST_REQUIRE(list->version > version(), list->version, version());
    HOLDFAST_REQUIRE(!list->members.empty(), list->version);
    list_ = std::move(list);
    now_.members.clear();
    for (const ListedMember& member : list_->members) {
      HOLDFAST_REQUIRE(now_.members.empty() || now_.members.back() < member.id, member.id);
      now_.members.push_back(member.id);
    }
  }

  // The present list as an entry would hold it.
  MemberList describe() const {
    if (list_) return *list_;
    MemberList list{.founders = founders_};
    for (const NodeId id : now_.members)
      list.members.push_back({.id = id});
    return list;
  }

 private:
  std::uint64_t founders_;
  Configuration now_;
  MemberListPtr list_;
};

}  // namespace holdfast
