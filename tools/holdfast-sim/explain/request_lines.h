#pragma once

// Selects the requests of clients and their answers that a timeline (story.h) shows:
//
//   - all that concern the failure: the violation names their operation, one of its events, its
//     value, or the position at which it was written
//   - other appends and truncations, unless they succeeded
//   - the requests that administer the cluster
//   - refused connections
//
// A message is shown when it is first sent.  Of attempts that end with the same error from the same
// member, only the first is shown.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/observer.h"

#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/base/service_text.h"

namespace holdfast::tools {

class RequestLines {
 public:
  struct Line {
    // The index of this line in the timeline, which the caller passed to on_frame().
    std::size_t index = 0;
    Instant at;
    NodeId from;
    NodeId to;
    std::string_view what;
    std::string text;
    bool concerns_failure = false;
  };

  void on_event(const sim::TraceEvent& event);

  // Returns true if select() might later return a line for this frame.  The caller must then
  // reserve the line `index` of its timeline for it.
  bool on_frame(const sim::FrameNote& note, std::size_t index);

  std::vector<Line> select(const ViolationRecord& failure) const;

 private:
  struct Sent {
    ServiceMessage message;
    std::size_t index = 0;
    Instant at;
    NodeId from;
    NodeId to;
    std::optional<Instant> arrived{};
    // For a request its answer, and for an answer its request, as an index into `sent_`.
    std::optional<std::size_t> partner{};
  };

  struct Operation {
    std::vector<std::uint64_t> events;
    // For a write, this is the digest of the value that it writes.
    std::optional<std::uint64_t> digest;
    // Of a read or a barrier: the answer that it returned, as an index into `sent_`.
    std::optional<std::size_t> answer;
  };

  // The values and the answers that a violation refers to.
  struct Concerns {
    std::set<std::uint64_t> digests;
    std::set<std::size_t> answers;
  };

  Concerns concerns_of(const ViolationRecord& failure) const;
  bool is_shown_anyway(const Sent& sent) const;
  Line line_for(const Sent& sent, bool concerns_failure) const;

  std::vector<Sent> sent_;
  // Both maps hold indices into `sent_`.  `by_hash_` finds a message by the hash of its frame, so
  // that a retransmission is recognised.  `unanswered_` finds a request that has no answer yet by
  // its connection and id.
  std::map<std::uint64_t, std::size_t> by_hash_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::size_t> unanswered_;
  // The answer that arrived last.
  std::optional<std::size_t> latest_answer_;
  std::map<std::uint64_t, Operation> operations_;
};

}  // namespace holdfast::tools
