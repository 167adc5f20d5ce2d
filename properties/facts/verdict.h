#pragma once

// The result of checking a simulated run: the violations of the log's properties that were found.

#include <cstdint>
#include <map>
#include <source_location>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/node_id.h"

namespace holdfast::properties {

// The kind of a failure, in ascending order of severity.  A run with several kinds is reported
// under the most severe one.
enum class FailureClass : std::uint8_t {
  kCrash = 1,
  kLiveness = 2,
  kSafety = 3,
};

// Returns the exit code for a run with this failure: 10 for crash, 11 for liveness, 12 for safety.
int exit_code(FailureClass failure);
std::string_view name_of(FailureClass failure);

// The source location of a check.
struct CheckSite {
  const char* file = "";
  unsigned line = 0;

  // When used as a default argument, returns the location of the caller.
  static constexpr CheckSite current(std::source_location at = std::source_location::current()) {
    return {at.file_name(), at.line()};
  }
};

// One violation of a property, with the details needed to understand it.
struct Violation {
  // The name of the violated property (see properties/catalog.h).  The string has static lifetime.
  std::string_view property;
  FailureClass failure = FailureClass::kSafety;
  // The sequence number of the event that revealed the violation.
  std::uint64_t seq = 0;
  // The name of that event's kind (protocol/model/events.h), or empty if the violation is not tied
  // to an event.  The string has static lifetime.
  std::string_view event_kind;
  std::int64_t time_ns = 0;
  // The node concerned, or 0 if the violation concerns no single node.
  NodeId node;
  // A sentence that describes the violation, with all values involved.
  std::string text;
  // The location of the check that failed.
  CheckSite where;

  // Returns one line with the property, event, time, node, text and location of the check.
  std::string describe() const;
};

// Collects the violations of a run.  The first kKeptPerProperty violations of each property are
// stored; further ones are only counted.
class Verdict {
 public:
  static constexpr std::size_t kKeptPerProperty = 20;

  void add(Violation violation);

  bool clean() const { return total_ == 0; }

  // Returns the number of violations, including those that were not stored.
  std::uint64_t total() const { return total_; }

  std::uint64_t count(std::string_view property) const;

  // Returns the stored violations in the order in which they were found.
  const std::vector<Violation>& violations() const { return kept_; }

  // Returns the first violation of the most severe class.  Requires: not clean().
  const Violation& worst() const;

  // Returns 0 if there is no violation, otherwise the exit code of the most severe class.
  int exit_code() const;

 private:
  std::vector<Violation> kept_;
  std::map<std::string_view, std::uint64_t> counts_;
  std::uint64_t total_ = 0;
};

}  // namespace holdfast::properties
