#pragma once

// This judge checks that the member list (the cluster's configuration) is changed safely.

#include <cstdint>
#include <map>
#include <vector>

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kLists{
    .name = "lists",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .beyond = Beyond::kNotPromised,
    .statement =
        "each version of the member list is one list and differs from the one before by one "
        "member at most; it is written only after a quorum confirmed that it has the whole log on "
        "its disks; and only members vote",
    .reference = "docs/internals/proofs.md 12",
};

// Checks the rules for writing and using a new member list.  For example, before a list is written,
// a quorum must confirm that it has the whole log on disk.  The votes under each list are counted
// elsewhere (properties/facts/chosen_log.h).
//
// If a list is written but never takes effect on any node, this judge checks only the confirmations
// that preceded the write, not the contents of the list.
class Lists : public Judge {
 public:
  explicit Lists(const JudgeContext& context);

  // Call this if the founders (the log's initial members) begin with different storage formats.
  // They can then have different first member lists, which would otherwise be a violation.  That is
  // safe, because all these lists name the same members, and so have the same quorums.
  void allow_first_lists_to_differ() { may_first_lists_differ_ = true; }

  void on_event(const Event& e) override;

 private:
  // The members that confirmed, for one ballot and one version of the member list, that they have
  // the whole log up to `upto` on disk.
  struct Confirmation {
    Ballot ballot;
    Position upto;
    std::uint64_t version = 0;
    std::vector<Voter> voters{};
  };

  std::uint64_t in_force_since(std::uint64_t version) const;
  void changed(const Event& e);
  void confirmed(const Event& e);
  void add(Ballot ballot, Position upto, NodeId node);
  Confirmation* find(Ballot ballot, Position upto, std::uint64_t version);
  void written(const Event& e);
  void voted(const Event& e);

  // The confirmations on which a future write of a member list may still rely.
  std::vector<Confirmation> confirmations_;
  // For each version of the list, the sequence number of the first event that reported it in force.
  std::map<std::uint64_t, std::uint64_t> in_force_;
  bool may_first_lists_differ_ = false;
};

}  // namespace holdfast::properties
