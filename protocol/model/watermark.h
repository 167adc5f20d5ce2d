#pragma once

#include <algorithm>
#include <map>

#include "protocol/model/types.h"

namespace holdfast {

// How far the directory of a voting member has come.  As long as its disk keeps what it synced, the
// incarnation never falls, and under one incarnation neither do the other two.
struct Watermark {
  Incarnation incarnation;
  // The largest implicit promise.
  Ballot promised;
  // The highest position with any record.
  Position end;

  // A directory that has reached `other` cannot show this afterwards.
  bool is_below(const Watermark& other) const {
    if (incarnation != other.incarnation) return incarnation < other.incarnation;
    return promised < other.promised || end < other.end;
  }

  // Returns whether `to` was above it.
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
