#pragma once

// The input of the judges: the events of protocol/model/events.h with a sequence number and a time.
// An event's operands are 64-bit "words"; the structs below decode those that several judges read.

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string_view>

#include "protocol/env/node_id.h"
#include "protocol/env/tracer.h"

#include "protocol/model/action.h"
#include "protocol/model/events.h"
#include "protocol/model/types.h"

namespace holdfast::properties {

// One event of a run.  `words` and `bytes` are valid only during the call that passes the event.
struct Event {
  // The sequence number.  It increases by one with each event, and may start at any value.
  std::uint64_t seq = 0;
  // The simulator's true time, not the time on the node's clock.
  std::int64_t time_ns = 0;
  NodeId node;
  EventKind kind{};
  std::span<const std::uint64_t> words;
  std::string_view bytes;

  // Requires: i < words.size().  Before a judge sees an event, JudgeSet (properties/judge_set.h)
  // checks that the event has the right number of words for its kind.
  std::uint64_t word(std::size_t i) const { return words[i]; }
};

// Identifies a log value by its digest and by flags that encode its type (see event_flags() in
// protocol/model/events.h).
struct ValueName {
  std::uint64_t flags = 0;
  std::uint64_t digest = 0;

  constexpr ValueType type() const { return static_cast<ValueType>(flags >> 8 & 0xff); }

  constexpr bool tombstone() const { return (flags & 2) != 0; }

  constexpr bool is_list() const { return (flags & 4) != 0; }
};

// The decoded words of a kAccepted, kProposed or kChosen event.
struct Vote {
  Position position;
  Ballot ballot;
  ValueName value;

  static Vote of(const Event& e) {
    return {{e.word(0)}, {e.word(1)}, {.flags = e.word(2), .digest = e.word(3)}};
  }
};

// The decoded words of a kLearned event.
struct Learning {
  Position position;
  ValueName value;
  // The position to truncate to.  Meaningful only if the value is a truncation of the log.
  Position truncate_to;

  static Learning of(const Event& e) {
    return {{e.word(0)}, {.flags = e.word(1), .digest = e.word(2)}, {e.word(3)}};
  }
};

// The decoded words of a kRestored event: the state that a node read from its disk at boot.
struct Restoration {
  Status status;
  Ballot promised;
  Position begin;
  std::uint64_t rounds;
  Incarnation incarnation;

  static Restoration of(const Event& e) {
    return {static_cast<Status>(e.word(0)),
            {e.word(1)},
            {e.word(2)},
            e.word(5),
            {static_cast<std::uint16_t>(e.word(6))}};
  }
};

// The decoded words of an event that reports the result of a call, such as kAppendReturned.  Does
// not apply to kReadReturned.
struct OpResult {
  std::uint64_t op;
  Outcome outcome;
  // The position of the operation's entry.  For an election, and for catchup() and barrier() of
  // Log::Reader (protocol/log.h), it is the last position of the log.
  Position position;

  static OpResult of(const Event& e) {
    return {e.word(0), static_cast<Outcome>(e.word(1)), {e.word(2)}};
  }
};

// A set of event kinds, stored as a bit mask.
class KindSet {
 public:
  constexpr KindSet() = default;

  constexpr KindSet(std::initializer_list<EventKind> kinds) {
    for (const EventKind kind : kinds)
      bits_ |= std::uint64_t{1} << static_cast<unsigned>(kind);
  }

  constexpr bool contains(std::size_t number) const { return (bits_ >> number & 1) != 0; }

 private:
  std::uint64_t bits_ = 0;
};

}  // namespace holdfast::properties
