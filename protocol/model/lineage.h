#pragma once

// These types distinguish a voter's data directory from an older copy of it, and from a copy that
// has run beside it (docs/internals/protocol.md, 9.2).
//
// A directory *counts* the synced batches that hold a vote, a promise or a boot.  A *boot* is one
// run of the member's process.

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "protocol/model/types.h"
#include "protocol/model/watermark.h"

namespace holdfast {

// A *mark*: the latest state of a voter's directory that another member has heard of.  It consists
// of the voter's incarnation (`life`), its boot and its count.
struct VoterMark {
  Incarnation life;
  BootNonce boot;
  std::uint64_t count = 0;

  bool operator==(const VoterMark&) const = default;
};

using VoterMarks = std::map<NodeId, VoterMark>;

// The durable state with which a voter's boot has ended.  A process that starts its member again,
// as for a repair, keeps it in memory for the next boot.
struct PreviousBoot {
  VoterMark mark;
  Watermark watermark;
};

// The recent history of one directory.
struct Lineage {
  static constexpr std::size_t kBootsMax = 16;

  struct Boot {
    BootNonce nonce;
    // The directory's count of synced batches at the start of this boot.
    std::uint64_t opened_at = 0;

    bool operator==(const Boot&) const = default;
  };

  Incarnation life;
  std::uint64_t count = 0;
  // The last boots, ending with the present one.
  std::vector<Boot> boots;

  // Requires: `boots` is not empty.
  VoterMark mark() const { return {life, boots.back().nonce, count}; }

  // Returns true if this directory has every batch that the mark `known` counts, or if the member
  // has recovered under a later incarnation since.  A mark that is older than all remembered boots
  // cannot be checked, so the result is then true as well.
  bool descends_from(const VoterMark& known) const {
    const auto boot = std::ranges::find(boots, known.boot, &Boot::nonce);
    if (boot != boots.end() && boot + 1 == boots.end()) return true;
    if (life != known.life) return life > known.life;
    if (boot != boots.end()) return (boot + 1)->opened_at >= known.count;
    return boots.size() == kBootsMax && boots.front().opened_at >= known.count;
  }

  bool operator==(const Lineage&) const = default;
};

}  // namespace holdfast
