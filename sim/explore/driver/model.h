#pragma once

// Everything that the model checker must know about a system in order to search it.

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "sim/explore/cluster_space.h"

namespace holdfast::explore {

// The fields of a budget that count faults.
inline constexpr std::array kFaultBudgets{&Budget::alarms,
                                          &Budget::crashes,
                                          &Budget::wipes,
                                          &Budget::duplicates,
                                          &Budget::cuts,
                                          &Budget::disk_errors};

// The code under test, and the oracle that judges what it records.
struct Code {
  std::shared_ptr<const NodeFactory> node_factory;
  std::shared_ptr<const Oracle> oracle;
};

struct Model {
  Code code;
  // Makes new code on which a finished schedule is played.  Set it if the factory or the oracle
  // remembers anything of the search; otherwise `code` is used.
  std::function<Code()> code_for_replay;

  // Leads the space from all nodes being down to the state in which the search begins, and returns
  // why that is not possible, or an empty text.  Without a script, the search begins at once.
  std::function<std::string(ClusterSpace&)> script;
  // What the script uses up.  It comes on top of the budget in `bounds`.
  Budget script_budget;

  // What may happen after the script.
  Bounds bounds;
  ExecutionOptions terms{.disks = Disks::kEager, .identity = Identity::kState};
  Reductions reductions;
  // What a fair run must reach from every state, for a search that checks liveness.
  std::optional<Goal> goal;

  // What may happen from the first boot on, the script included.
  Bounds whole_bounds() const;
};

}  // namespace holdfast::explore
