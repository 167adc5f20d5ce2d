#pragma once

// The judges of a user's protocol, with what they remember.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "tools/testing/protocols/protocol.h"

namespace holdfast::testing::user {

// What is broken by a step or a judge that throws.
inline constexpr std::string_view kNoException = "no_exception";

// Letters, digits, - and _, and at least one of them.
bool is_word(std::string_view text);

// "acknowledged 3 7", and back.  Requires: the text was written by the first.
std::string to_text(const Observation& observation);
Observation observation_of(NodeId node, std::string_view text);

struct Violation {
  // The name of a judge, or kNoException.
  std::string judge;
  std::string text;
  // The number of the event that shows it, and its time.
  std::uint64_t event = 0;
  Instant at = {};
  // The node of that event; 0 if it has none.
  NodeId node = {};
  // It was the end of the run that a judge objected to.
  bool at_end = false;
};

class JudgeSet {
 public:
  // `memory`: as memory() gave it.  The protocol outlives the judge set.
  explicit JudgeSet(const Protocol& protocol, std::string_view memory = {});

  // The first objection, if any.  Events count from 1; 0: they are not numbered.
  std::optional<Violation> hear(const Observation& observation, std::uint64_t event);

  // Equal bytes: the judges remember the same.
  std::string memory() const;

 private:
  class Memory;

  struct Entry {
    std::int64_t value = 0;
    std::uint64_t event = 0;
  };

  const Protocol& protocol_;
  // By the judge's name, a blank and the entry's; none is 0.
  std::map<std::string, Entry> entries_;
};

}  // namespace holdfast::testing::user
