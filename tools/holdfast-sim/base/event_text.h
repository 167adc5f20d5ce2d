#pragma once

// What nodes say, in words: events of protocol/model/events.h and frames of
// protocol/model/messages.h.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "protocol/codec/codec.h"
#include "protocol/model/events.h"
#include "protocol/model/interval_set.h"

namespace holdfast::tools {

// "position 17, ballot 3.0.1, append 5d0e0c1a, learned"; a word too many or too few is shown as it
// is.
std::string words_text(EventKind kind, std::span<const std::uint64_t> words);

// When, which event, its words and its bytes, in columns.
std::string event_line(std::string_view time,
                       EventKind kind,
                       std::span<const std::uint64_t> words,
                       std::string_view bytes);

// "write #41 ballot 3.0.1, position 17, append of 12 bytes", or why it cannot be read.
std::string frame_text(Codec& codec, std::string_view frame);

// What an event or a frame is about, for filters.
struct Topic {
  // None: of no position, or of the whole log.
  std::optional<Interval> positions;
  std::optional<Ballot> ballot;

  bool operator==(const Topic&) const = default;
};

Topic topic_of(EventKind kind, std::span<const std::uint64_t> words);

// Of a frame that cannot be read: nothing.
Topic topic_of(Codec& codec, std::string_view frame);

// Reads what ballot_text() writes.
std::optional<Ballot> parse_ballot(std::string_view text);

}  // namespace holdfast::tools
