#pragma once

// Formats the result of a model checker's search as text, JSON and JUnit XML.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/holdfast-sim/explore/explorable.h"

namespace holdfast::tools {

struct ExploreReport {
  const ExploreModel& model;
  const explore::SearchOptions& options;
  const explore::Explored& explored;
  // Why the search was stopped early; empty if it was not.
  std::string stopped_by = {};
  // The elapsed real time, including the earlier searches that this one resumed.
  std::int64_t real_ns = 0;
  std::uint64_t sessions = 1;
  // The command line that repeats the search.  Empty if a schedule file (a saved sequence of
  // events) was replayed instead of a search.
  std::string command = {};
  int exit_code = 0;
  // If the explored code crashed or hung, this is the event in which it did so.  It comes after the
  // last event of the counterexample.  Absent if the event is not known.
  std::optional<explore::PlayedEvent> fatal = {};
};

// Returns the certificate: the part of the report that says what the search covered and what it
// assumed.
std::string certificate_text(const ExploreReport& report);

// Lists the events that lead to the violation.  If `trace` is true, every event and network message
// is listed.
std::string counterexample_text(const ExploreReport& report, bool trace);

// Formats one event as a line of readable text.
std::string event_text(const ExploreModel& model, const explore::PlayedEvent& happened);

// Returns the model's name and its limits on each kind of event, such as "running, append=2
// crash=1" for the model named `running`.
std::string title_of(const ExploreModel& model);

nlohmann::ordered_json certificate_json(const ExploreReport& report);

// The result of one search, which becomes one test case in the JUnit report.
struct SearchCase {
  std::string name;
  // The text that the command printed for this search.
  std::string text;
  int exit_code = 0;
  std::int64_t real_ns = 0;
};

std::string junit_of(const std::vector<SearchCase>& cases);

// Returns, as JSON, the parameters that a later search must share with this one to resume it.
std::string subject_json(const ExploreModel& model, const ModelSettings& settings);

// Returns the hash of the source code under test, formatted as in certificates and schedule files.
std::string source_hash_text(const ExploreModel& model);

}  // namespace holdfast::tools
