#pragma once

// The questions and answers of one round for waiting queries (protocol/server/waiting_queries.h).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"

namespace holdfast::protocol_service {

// The answer is not wanted if it has the hash `known`.
struct RoundQuestion {
  Payload text;
  std::optional<std::uint64_t> known;
};

struct QueryRound {
  struct Answer {
    std::uint64_t hash = 0;
    // Null if the answer is the known one.
    tl::expected<Payload, Failed> text = {};
  };

  // The position of the last command that the answers include.
  Position position = {};
  // The answers to the first questions.  The others are left out if these take much memory.
  std::vector<Answer> answers = {};
  // The index of a question whose query() has crashed or is stuck.  There are no answers then.
  std::optional<std::size_t> fatal = {};
  // For how long the service has worked on the round.
  Duration took = {};
};

}  // namespace holdfast::protocol_service
