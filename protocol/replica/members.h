#pragma once

#include <utility>

#include "protocol/model/founding.h"
#include "protocol/model/member_list.h"
#include "protocol/model/membership.h"

namespace holdfast {

// The current voting members.  All code in a running member gets the member list and the quorum
// size from this class.
//
// Initially the members are the *founders*, which the configuration names.  Later they are those of
// the newest member list that this member knows to be chosen.
class Members {
 public:
  // A newcomer (a machine that joins an existing log) starts without the digest of the founders,
  // because its configuration need not name all of them.
  explicit Members(const Membership& founders, bool is_newcomer = false)
      : founders_(is_newcomer ? 0 : founders.digest()),
        now_(founders.founders()) {}

  const Configuration& now() const { return now_; }

  Quorum quorum() const { return now_.quorum(); }

  std::size_t count() const { return now_.members.size(); }

  bool contains(NodeId id) const { return now_.contains(id); }

  // Returns the number of members other than `self`, which need not be a member.
  std::size_t others(NodeId self) const { return count() - (contains(self) ? 1 : 0); }

  // Returns the digest of the list of founders, which permanently identifies the log in messages
  // and data directories.  Returns 0 if this machine does not know the digest yet.
  std::uint64_t founders() const { return founders_; }

  void set_founders(std::uint64_t digest) { founders_ = digest; }

  // Returns true if a message with this digest of founders may belong to this log.
  bool may_be_of(std::uint64_t digest) const { return founders_ == 0 || digest == founders_; }

  // Returns the random numbers that distinguish this log from another one with the same founders.
  const Founding& founding() const { return founding_; }

  // See Founding::learn().
  bool learn_founding(const Founding& founding) { return founding_.learn(founding); }

  // Returns the version of the member list, which is 0 for the founders and rises by one with every
  // change.
  std::uint64_t version() const { return list_ ? list_->version : 0; }

  // Returns false while this machine has no member list, or has one in a format below 4, which a
  // coordinator has yet to migrate.
  bool has_current_list() const { return list_ && list_->format >= kFormat4; }

  // Returns the positions that restores have left out.  The reference is valid until the next call
  // of take_over().
  const RestoreGaps& gaps() const { return list_ ? list_->gaps : no_gaps_; }

  // Returns the current member list, or null while the version is 0.
  const MemberListPtr& list() const { return list_; }

  // Makes `list` the current member list.  Requires: its version is above the current one.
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

  // Returns the current members as a MemberList, the form that is stored in the log, even while the
  // version is 0.
  MemberList describe() const {
    if (list_) return *list_;
    MemberList list{.founders = founders_, .format = kUnstatedFormat};
    for (const NodeId id : now_.members)
      list.members.push_back({.id = id});
    return list;
  }

 private:
  std::uint64_t founders_;
  Founding founding_;
  Configuration now_;
  MemberListPtr list_;
  RestoreGaps no_gaps_;
};

}  // namespace holdfast
