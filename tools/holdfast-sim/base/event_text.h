#pragma once

// Formats protocol events (protocol/model/events.h) and frames (messages between members,
// protocol/model/messages.h) as readable text.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "protocol/codec/codec.h"
#include "protocol/model/events.h"
#include "protocol/model/interval_set.h"

namespace holdfast::tools {

// Formats the words (the numeric arguments) of an event, for example as "position 17, ballot 3.0.1,
// append 5d0e0c1a, learned".  Missing words are skipped, and surplus words are printed as plain
// numbers.
std::string words_text(EventKind kind, std::span<const std::uint64_t> words);

// Formats an event as one line, with columns for its time, its name, its words and its payload
// `bytes`.
std::string event_line(std::string_view time,
                       EventKind kind,
                       std::span<const std::uint64_t> words,
                       std::string_view bytes);

// Formats a frame, for example as "write #41 ballot 3.0.1, position 17, append of 12 bytes".  If
// the frame cannot be decoded, returns the reason.
std::string frame_text(Codec& codec, std::string_view frame);

// The log positions and the ballot that an event or a frame refers to.  The filters that select
// lines of a printed trace (trace.h) compare these values.
struct Topic {
  // Absent if the event or frame refers to no position, or to the whole log.
  std::optional<Interval> positions;
  std::optional<Ballot> ballot;

  bool operator==(const Topic&) const = default;
};

Topic topic_of(EventKind kind, std::span<const std::uint64_t> words);

// Returns an empty Topic if the frame cannot be decoded.
Topic topic_of(Codec& codec, std::string_view frame);

// Parses a ballot such as "3.0.1", in the format of ballot_text() in protocol/model/text.h.
std::optional<Ballot> parse_ballot(std::string_view text);

}  // namespace holdfast::tools
