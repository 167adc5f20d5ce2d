#pragma once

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

// Judges how the members of a log change.  What is chosen under which list is counted by the facts
// that all judges share.
//
// Cannot see: a list that is written and never takes effect anywhere, except for what came before
// it was written.
class Lists : public Judge {
 public:
  explicit Lists(const Bench& bench);

  void on_event(const Event& e) override;

 private:
  // What was confirmed, under which list, and by whom.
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

  // For lists that may still be written.
  std::vector<Confirmation> confirmations_;
  // By version: the first event that said that the list is in force.
  std::map<std::uint64_t, std::uint64_t> in_force_;
};

}  // namespace holdfast::properties
