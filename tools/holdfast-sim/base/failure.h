#pragma once

// Identifies the failure of a simulated run, so that two runs can be recognised as failing in the
// same way, and measures the size of a failing plan (the settings, faults and operations of one
// run).

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

// Identifies a failure by the run's first violation of a property, because later violations may be
// mere consequences of the first.
struct FailureName {
  // The kind of failure: "safety", "liveness" or "crash".
  std::string kind;
  std::string property;
  // The source location of the check that failed, as FILE:LINE.  Empty if the process died without
  // naming a check.
  std::string check;
  // A user's check can have several rules, and this field tells them apart.  It holds the words of
  // the check's error message, without the numbers and quoted values, which differ between runs.
  std::string objection = {};

  auto operator<=>(const FailureName&) const = default;
};

// Formats the name, for example as "agreement (safety), check properties/safety/agreement.cc:41".
std::string to_string(const FailureName& name);

// Returns nullopt if the run did not fail, or if its only failure is that it was not deterministic.
std::optional<FailureName> name_of(const SeedRecord& record);

// The size of a plan, as shown in reports.
struct PlanSize {
  std::size_t members = 0;
  std::size_t faults = 0;
  std::size_t operations = 0;
  // The number of settings that differ from their defaults.
  std::size_t settings = 0;
  // The number of protocol events (protocol/model/events.h) before the failure, or 0 if that is not
  // known.
  std::uint64_t events = 0;
};

// A location in a source file.
struct SourceLine {
  std::string file;
  std::string line;
};

// Splits `check`, which has the form FILE:LINE, for tools that link to the source.  Returns nullopt
// if `check` has another form.
std::optional<SourceLine> source_line_of(std::string_view check);

// Returns the numbers that follow `prefix` in `text`.  With the text of a violation and the prefix
// "#", these are the events that it names.
std::set<std::string> numbers_after(std::string_view prefix, const std::string& text);

}  // namespace holdfast::tools
