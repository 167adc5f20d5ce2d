#pragma once

#include <algorithm>
#include <initializer_list>
#include <vector>

#include "protocol/model/types.h"

namespace holdfast {

// The highest known incarnation numbers of each member (docs/internals/protocol.md, 9).  An
// incarnation numbers the data directories of a member: it is 0 at first, and rises when the member
// replaces a lost disk.  A member that is not listed has 0 for both numbers of Entry.  The numbers
// never decrease.
class Incarnations {
 public:
  struct Entry {
    NodeId member;
    // The highest incarnation that has registered, which means that it asked the other members to
    // count its votes instead of those of earlier incarnations.
    Incarnation registered;
    // The highest incarnation that has announced that it is about to vote.  It is at most
    // `registered`, and is lower if the registered incarnation has not got that far or was lost
    // before it did.
    Incarnation voted;

    bool operator==(const Entry&) const = default;
  };

  Incarnations() = default;

  Incarnations(std::initializer_list<Entry> entries) {
    for (const Entry& entry : entries)
      raise(entry);
  }

  Incarnation of(NodeId member) const { return entry(member).registered; }

  Incarnation voted(NodeId member) const { return entry(member).voted; }

  // The raise functions increase a member's numbers to at least the given values.  Each returns
  // true if that changed anything.
  bool raise(NodeId member, Incarnation registered) {
    return raise({.member = member, .registered = registered, .voted = {}});
  }

  bool raise_voted(NodeId member, Incarnation voted) {
    return raise({.member = member, .registered = voted, .voted = voted});
  }

  bool raise(const Entry& to) {
    HOLDFAST_REQUIRE(to.member != NodeId{}, to.registered);
    HOLDFAST_REQUIRE(to.voted <= to.registered, to.member, to.voted, to.registered);
    const Entry before = entry(to.member);
    const Entry after{.member = to.member,
                      .registered = std::max(before.registered, to.registered),
                      .voted = std::max(before.voted, to.voted)};
    if (after == before) return false;
    const auto at = entries_.begin() + (find(to.member) - entries_.begin());
    if (at != entries_.end() && at->member == to.member) {
      *at = after;
    } else {
      entries_.insert(at, after);
    }
    return true;
  }

  bool empty() const { return entries_.empty(); }

  // Returns the entries in ascending order of member id.
  const std::vector<Entry>& list() const { return entries_; }

  bool operator==(const Incarnations&) const = default;

 private:
  Entry entry(NodeId member) const {
    const auto it = find(member);
    return it != entries_.end() && it->member == member ? *it : Entry{.member = member};
  }

  std::vector<Entry>::const_iterator find(NodeId member) const {
    return std::ranges::lower_bound(entries_, member, {}, &Entry::member);
  }

  std::vector<Entry> entries_;
};

}  // namespace holdfast
