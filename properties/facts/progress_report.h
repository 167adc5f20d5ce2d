#pragma once

// One row of the report that accompanies a liveness failure.  It gives a node's state, the node's
// last event, and what the node is waiting for.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "properties/facts/facts.h"

namespace holdfast::properties {

struct NodeReport {
  NodeId node;
  bool live = false;
  std::optional<Status> status;
  Position begin;
  // The lowest position at or above `begin` that the node has not learned.
  Position frontier;
  std::string_view last_event;
  std::uint64_t last_seq = 0;
  std::int64_t last_time_ns = 0;
  // Lists the node's unfinished election, catch-up and client operations (oldest first), or is the
  // word "nothing".
  std::string waits_for;
};

// Returns one row per member, in ascending order of ids.
std::vector<NodeReport> progress_report(const Facts& facts);

// Formats the report with one line per row.
std::string to_text(const std::vector<NodeReport>& report);

// Returns the name of the status, or "unknown" for nullopt.
std::string_view status_name(std::optional<Status> status);

}  // namespace holdfast::properties
