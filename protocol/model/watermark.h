#pragma once

#include <algorithm>
#include <map>

#include "protocol/model/types.h"

namespace holdfast {

// A watermark summarises, in three numbers, what a voting member has made durable in its data
// directory.  Members remember each other's watermarks in order to detect a directory that was
// replaced by an older copy.
//
// `incarnation` numbers the member's directories, and rises when the member replaces a lost disk.
// As long as the disk keeps what was synced, `incarnation` never decreases, and within one
// incarnation neither do `promised` and `end`.
struct Watermark {
  Incarnation incarnation;
  // The highest ballot that the member has promised for all positions that have no record.
  Ballot promised;
  // The highest position that has any record.
  Position end;

  // Returns true if this watermark describes an earlier state than `other`.  A directory that once
  // had the watermark `other`, and later has this one, has then lost data.
  bool is_below(const Watermark& other) const {
    if (incarnation != other.incarnation) return incarnation < other.incarnation;
    return promised < other.promised || end < other.end;
  }

  // Advances this watermark to at least `to`.  Returns true if it changed.
  bool raise(const Watermark& to) {
    if (!is_below(to)) return false;
    if (incarnation < to.incarnation) *this = to;
    promised = std::max(promised, to.promised);
    end = std::max(end, to.end);
    return true;
  }

  bool operator==(const Watermark&) const = default;
};

using Watermarks = std::map<NodeId, Watermark>;

}  // namespace holdfast
