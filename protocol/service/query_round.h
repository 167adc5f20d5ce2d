#pragma once

// The questions and answers of one round for waiting queries (protocol/server/waiting_queries.h).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"

namespace holdfast::protocol_service {

// One question of a round.  `known` is the hash of the answer that its clients already have.  If
// the new answer has the same hash, its text is not returned.
struct RoundQuestion {
  Payload text;
  std::optional<std::uint64_t> known;
};

struct QueryRound {
  struct Answer {
    std::uint64_t hash = 0;
    // Null if the answer has the hash RoundQuestion::known.
    tl::expected<Payload, Failed> text = {};
  };

  // The position of the last command that the answers include.
  Position position = {};
  // The answers, in the order of the questions.  The round ends early if the answers take much
  // memory, so there may be fewer answers than questions.
  std::vector<Answer> answers = {};
  // The index of a question whose query() has crashed or is stuck.  There are no answers then.
  std::optional<std::size_t> fatal = {};
  // For how long the service has worked on the round.
  Duration took = {};
};

}  // namespace holdfast::protocol_service
