#pragma once

// A plan describes one run as data: the simulator's settings, the faults, and any data of the
// scenario, which is the test setup that supplies the run's nodes and clients.  A seed is just one
// way to generate a plan.  A plan can be written to a file, edited, shortened and run again.
//
// A plan file (version 1) is text with one item per line.  Empty lines and lines that begin with
// '#' are skipped.
//
//   holdfast-plan 1
//   option NAME VALUE              a setting of WorldOptions; omitted settings have their default
//   fault KIND FIELD=VALUE...      a fault (faults.h); faults may be listed in any order
//   scenario KEY TEXT              read only by the scenario; each key may appear once
//   operation TEXT                 read only by the scenario; the order of these lines is kept
//
// Values include their units: 1500ms, 20000ppm, 150%.  A fault is skipped, and counted as skipped,
// if its target does not exist when it fires or if the limits on simultaneous faults
// (fault_budget.h) forbid it.  A plan therefore still runs after parts of it have been removed.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <tl/expected.hpp>

#include "sim/plan/faults.h"
#include "sim/plan/options.h"

namespace holdfast::sim {

struct Plan {
  WorldOptions world;
  std::vector<Fault> faults;
  // Keys and texts must be single lines without leading or trailing spaces; keys contain no spaces.
  std::vector<std::pair<std::string, std::string>> scenario;
  std::vector<std::string> operations;

  bool operator==(const Plan&) const = default;
};

std::string save_plan(const Plan& plan);

// Parses a plan file.  An error message names the line and the field, and says how to fix them.
// If a single line is at fault, its number is stored in `wrong_line`, unless that is null.
tl::expected<Plan, std::string> parse_plan(std::string_view text,
                                           std::size_t* wrong_line = nullptr);

// Parses one fault line of a plan file, without the leading word "fault".
tl::expected<Fault, std::string> parse_fault(std::string_view text);

}  // namespace holdfast::sim
