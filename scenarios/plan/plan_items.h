#pragma once

// Functions that remove and move the items of a plan, in order to minimise a failing run
// (shrink.h).  A plan describes one simulated run, and an item is one of its faults or operations.

#include <algorithm>
#include <cstddef>

#include "scenarios/plan/run_plan.h"

namespace holdfast::scenarios {

inline std::size_t item_count(const RunPlan& plan) {
  return plan.faults.size() + plan.operations.size();
}

// Removes the items with the indexes `from` to `end` (exclusive).  Items are indexed in order of
// time, and a fault comes before an operation with the same time.  The remaining items keep their
// order.
void erase_items(RunPlan& plan, std::size_t from, std::size_t end);

// Returns the time of the last item, or 0 if the plan has no items.
Duration last_time(const RunPlan& plan);

// Calls `visit` with a reference to the time of each item, first for the faults and then for the
// operations.
template <typename Plan, typename Visit>
void for_each_time(Plan& plan, Visit&& visit) {
  for (auto& fault : plan.faults)
    visit(fault.at);
  for (auto& operation : plan.operations)
    visit(operation.at);
}

// Returns the plan without `member`.  Members with higher ids are renumbered down by one, items
// that concerned only `member` are removed, and the quorum size is set to a majority of the
// remaining members.  Requires: the plan has at least two members.
RunPlan without_member(const RunPlan& plan, NodeId member);

// Keeps only the items for whose time the predicate `which` returns true.
template <typename Which>
void keep(RunPlan& plan, Which&& which) {
  std::erase_if(plan.faults, [&](const sim::Fault& fault) { return !which(fault.at); });
  std::erase_if(plan.operations, [&](const Operation& operation) { return !which(operation.at); });
}

}  // namespace holdfast::scenarios
