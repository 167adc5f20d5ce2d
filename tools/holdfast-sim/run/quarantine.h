#pragma once

// The quarantine is a list of known failures that do not make the command `run` fail.  Users keep
// it in a small text file beside their tests, with one entry per line:
//
//   capsule NAME [until=DATE] [issue=REF] REASON...
//   property SCENARIO PROPERTY [until=DATE] [issue=REF] REASON...
//
// A `capsule` entry names one plan file, which stores the settings, faults and operations of one
// simulated run.  NAME is either a file that was kept from a past failure, or the file that `run`
// writes when a particular seed fails.  A `property` entry names a scenario (a simulated setup) and
// a property.  A run of that scenario is tolerated if every property that it violates has such an
// entry.  Each entry needs a reason, and an expiry date or an issue or both.  After its expiry
// date, an entry has no effect.  `#` begins a comment.

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "scenarios/plan/subject.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {

struct QuarantineEntry {
  std::size_t line = 0;
  // For a `capsule` entry: the name of the plan file.  Otherwise empty.
  std::string capsule;
  // For a `property` entry: the names of the scenario and of the property.  Otherwise empty.
  std::string scenario;
  std::string property;
  // The expiry date and the issue.  Each is empty if the entry does not give it.
  std::string until;
  std::string issue;
  std::string reason;
};

// A failed run that is to be looked up in the quarantine.
struct FailedRun {
  std::string_view scenario;
  // The name of the run's plan file, without its folder.
  std::string_view capsule;
  const SeedRecord& record;
};

// All runs that a command has executed.  It is used to find entries that are no longer needed.
struct Played {
  // The names of the plan files of past failures that were replayed.  If this set is empty, no past
  // failures were requested, and unused `capsule` entries are not reported.
  std::set<std::string, std::less<>> capsules;
  // The number of runs of each scenario.
  std::map<std::string, std::uint64_t, std::less<>> runs;
};

class Quarantine {
 public:
  // Creates an empty quarantine.
  Quarantine() = default;

  // Parses the text of a quarantine file.  `path` is used only in messages, and `today` determines
  // which entries have expired.  An error message names the line and says what to do.
  static tl::expected<Quarantine, std::string> parse(std::string_view text,
                                                     const std::string& path,
                                                     std::string_view today,
                                                     scenarios::Subjects subjects);

  // Returns the reason why the failure is quarantined, or an empty string if the failure counts.
  // Marks the matching entries as used.
  std::string excuse(const FailedRun& suspect);

  // Returns one message, with file and line, for each entry that should be removed: because it has
  // expired, or because what it names no longer fails or does not exist.
  std::vector<std::string> stale(const Played& played) const;

 private:
  struct Row {
    QuarantineEntry entry;
    bool expired = false;
    bool used = false;
  };

  static tl::expected<QuarantineEntry, std::string> parse_entry(std::string_view line,
                                                                scenarios::Subjects subjects);

  // Returns the first unexpired entry for which `names` returns true, or null if there is none.
  Row* find(const std::function<bool(const QuarantineEntry&)>& names);

  std::string path_;
  std::vector<Row> rows_;
};

}  // namespace holdfast::tools
