#pragma once

// A snapshot of a member's status and of its part of the log at one point of a simulated run.
// `replay --until` prints these snapshots, and the HTML page of a run shows them for the selected
// event.

#include <optional>
#include <string>
#include <vector>

#include "protocol/model/interval_set.h"
#include "protocol/model/types.h"

namespace holdfast {
class Node;
}

namespace holdfast::scenarios {
class Cluster;
}

namespace holdfast::tools {

struct MemberState {
  enum class Life : std::uint8_t {
    kDown,
    // The member's process is running, but the member is still opening its data directory or has
    // stopped working.  Its status and log are unknown.
    kOpening,
    kUp,
  };

  Life life = Life::kDown;
  bool paused = false;

  // This field and the following ones are valid only while the member is up (`life` is kUp).
  Status status = Status::kEmpty;
  Incarnation incarnation;
  // The highest ballot that the member has promised for all positions at once (phase 1 of
  // multi-Paxos).
  Ballot promised;
  Position begin;
  std::optional<Position> end;
  std::vector<Interval> learned;
  bool coordinating = false;

  bool operator==(const MemberState&) const = default;
};

MemberState state_of(scenarios::Cluster& cluster, NodeId id);

// Formats the state, for example as "VOTING, promised 3.0.1, begin 0, end 17, learned 0-15,17,
// coordinating".  This member knows the chosen values at the positions 0 to 15 and 17, and is the
// leader.
std::string to_text(const MemberState& state);

// Describes what the member holds at one position, for example "accepted append 5d0e0c1a by 3.0.1".
// Requires: the member is up.
std::string record_text(const Node& member, Position position);

// Returns one line per node.  The line says whether the node is up, and gives its status, its
// highest promised ballot and the part of the log that it has.
std::string state_text(scenarios::Cluster& cluster);

}  // namespace holdfast::tools
