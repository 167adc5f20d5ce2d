#pragma once

// The report that is printed when a simulated run fails to make progress.  Each row gives one
// node's state, the node's last event, and what the node is waiting for.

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
  // The lowest position at or above `begin` whose chosen value the node does not know.
  Position frontier;
  std::string_view last_event;
  std::uint64_t last_seq = 0;
  std::int64_t last_time_ns = 0;
  // Lists what the node has begun but not finished: an election, fetching missed entries from other
  // members, and client operations (oldest first).  Is the word "nothing" if there is no such work.
  std::string waits_for;
};

// Returns one row per member, in ascending order of ids.
std::vector<NodeReport> progress_report(const Facts& facts);

// Formats the report with one line per row.
std::string to_text(const std::vector<NodeReport>& report);

// Returns the name of the status, or "unknown" for nullopt.
std::string_view status_name(std::optional<Status> status);

}  // namespace holdfast::properties
