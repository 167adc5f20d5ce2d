#pragma once

// The judge that compares a member's watermark (protocol/model/watermark.h) with the member's votes
// and promises.

#include "protocol/model/watermark.h"

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kWatermark{
    .name = "watermark",
    .modality = Modality::kAlways,
    .order = Order::kPerNode,
    .statement =
        "a member's watermark covers every vote and promise that the member sends, and the other "
        "members remember it",
    .reference = "docs/internals/protocol.md 9.2",
};

// A watermark summarises what a member has made durable.  The other members remember it, so that
// they notice if the member comes back with an older copy of its disk.  The simulator injects that
// fault only if a remembered watermark is ahead of the copy.  A bug that keeps watermarks too low
// would thus prevent the fault that exposes it, so this judge checks them directly.
//
// Events do not show watermarks, so the code that runs the simulation passes them in.  That the
// other members remember a watermark is checked only at the end of a run (scenarios/run.cc).
class WatermarkJudge : public Judge {
 public:
  explicit WatermarkJudge(const JudgeContext& context) : Judge(kWatermark, {}, context) {}

  // `shown` is the watermark of the node of `e`, at the time of `e`.  Events other than votes and
  // promises are ignored.
  void compare(const Event& e, const Watermark& shown);

  void on_event(const Event&) override {}
};

}  // namespace holdfast::properties
