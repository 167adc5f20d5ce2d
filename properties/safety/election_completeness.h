#pragma once

#include <array>
#include <optional>

#include "properties/facts/claim.h"
#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kElectionCompleteness{
    .name = "election_completeness",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "an elected coordinator knows everything that was acknowledged before its elect() "
        "was called, has learned all of it, and writes only above it",
    .reference = "docs/internals/proofs.md 6, I14",
};

// Compares with what was acknowledged when elect() began, not when it ended: a deposed coordinator
// may still acknowledge what its quorum accepted before the election reached it.
//
// Cannot see: the loss of a value that was chosen and never acknowledged (agreement).
class ElectionCompleteness : public Judge {
 public:
  explicit ElectionCompleteness(const Bench& bench);

  void on_event(const Event& e) override;
  void on_crash(NodeId node) override;

 private:
  struct Election {
    Ballot ballot;
    // The highest position acknowledged when elect() was called.
    std::optional<Claim> floor;
    std::uint64_t seq = 0;
  };

  struct Tenure {
    Ballot ballot;
    // The last position the fill covered.
    std::optional<Position> end;
    std::uint64_t seq = 0;
  };

  void acknowledged(const Event& e);
  void elected(const Event& e);
  void check_learned(const Event& e, Position last);
  void proposed(const Event& e);

  std::optional<Claim> acknowledged_;
  std::array<std::optional<Election>, 256> elections_;
  std::array<std::optional<Tenure>, 256> tenures_;
};

}  // namespace holdfast::properties
