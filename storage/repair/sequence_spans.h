#pragma once

// LevelDB gives each write a sequence number.  This class keeps the numbers that the salvage reader
// has seen, as spans without gaps, so no write within a span can be hidden by damage.  Each span
// has the highest mark (learned_mark.h) that was written within it.

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>

#include "protocol/model/types.h"

namespace holdfast::storage {

class SequenceSpans {
 public:
  // Beyond this number of spans, new ones are dropped, so that memory stays bounded.
  static constexpr std::size_t kSpansMax = 1 << 18;

  void add(std::uint64_t sequence, Position mark) {
    const auto next = spans_.upper_bound(sequence);
    auto own = next == spans_.begin() ? spans_.end() : std::prev(next);
    if (own == spans_.end() || own->second.last + 1 < sequence) {
      if (spans_.size() >= kSpansMax) return;
      own = spans_.emplace_hint(next, sequence, Span{});
    }
    Span& span = own->second;
    span = {std::max(span.last, sequence), std::max(span.mark, mark)};
    if (next == spans_.end() || next->first != span.last + 1) return;
    span = {next->second.last, std::max(span.mark, next->second.mark)};
    spans_.erase(next);
  }

  // Returns the highest mark in the span of `sequence`, or 0 if there is no such span.
  Position mark_beside(std::uint64_t sequence) const {
    const auto next = spans_.upper_bound(sequence);
    if (next == spans_.begin() || std::prev(next)->second.last < sequence) return {};
    return std::prev(next)->second.mark;
  }

 private:
  struct Span {
    std::uint64_t last = 0;
    Position mark;
  };

  // The key is the first sequence number of the span.
  std::map<std::uint64_t, Span> spans_;
};

}  // namespace holdfast::storage
