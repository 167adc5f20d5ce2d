#include "protocol/model/read_error.h"

#include "protocol/model/restore_gaps.h"

namespace holdfast {

std::string_view read_error_text(ReadError::Kind kind) {
  using Kind = ReadError::Kind;
  switch (kind) {
    case Kind::kBadRange:
      return "bad read range: it ends before it begins";
    case Kind::kTruncated:
      return "bad read range: truncated position";
    case Kind::kPastEnd:
      return "bad read range: past the end of the log";
    case Kind::kPending:
      return "bad read range: includes a pending entry";
    case Kind::kMissing:
      return "bad read range: includes a missing entry; catch up first";
    case Kind::kNotVoting:
      return "this member does not vote, so it cannot tell which entries are chosen";
    case Kind::kNoQuorum:
      return "fewer than a quorum of voting members answered in time";
    case Kind::kNotCaughtUp:
      return "this member did not learn the requested positions in time";
  }
  HOLDFAST_UNREACHABLE("read error");
}

std::string ReadError::text() const {
  if (gap) return lost_position_text(position, *gap);
  return std::string(read_error_text(kind)) + " (position " + std::to_string(position.value) + ")";
}

}  // namespace holdfast
