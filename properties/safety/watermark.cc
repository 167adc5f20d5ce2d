#include "properties/safety/watermark.h"

#include <fmt/format.h>

namespace holdfast::properties {

void WatermarkJudge::compare(const Event& e, const Watermark& shown) {
  if (e.kind == EventKind::kAccepted) {
    const Position position = Vote::of(e).position;
    // `shown.end` is the highest position at which the member claims to have voted.  A vote above
    // it is allowed for a learned or truncated position, because the member need not store that
    // vote.
    if (position <= shown.end || facts().replica(e.node).truncated_or_learned(position)) return;
    violated(e,
             fmt::format("voted at position {}, but its watermark ends at position {}",
                         position.value,
                         shown.end.value));
  } else if (e.kind == EventKind::kPromised && e.word(0) == kNoPosition) {
    const Ballot ballot{e.word(1)};
    if (ballot <= shown.promised) return;
    violated(e,
             fmt::format("promised ballot {}, but its watermark has ballot {}",
                         show(ballot),
                         show(shown.promised)));
  }
}

}  // namespace holdfast::properties
