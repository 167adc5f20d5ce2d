#pragma once

// Formats the result of a model checker's search of the log, as text and as JSON.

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
  std::string stopped_by =
      {};  // Why the search was stopped early; empty if it was not.
           // The elapsed real time, including the earlier searches that this one resumed.
  std::int64_t real_ns = 0;  // explorations that this one goes on from included
  std::uint64_t sessions = 1;
  // Repeats it.  Empty: a schedule file was played, and nothing was searched.
  std::string command = {};
  int exit_code = 0;
  // If the process died: the event after the counterexample in which it dies, if that is known.
  std::optional<explore::PlayedEvent> fatal = {};
};

// Returns the certificate, which says what the search covered and what it assumed.
std::string certificate_text(const ExploreReport& report);

// The events that lead to a violation.  `trace` asks for every event and frame.
std::string counterexample_text(const ExploreReport& report, bool trace);

// One event in one line, for people.
std::string event_text(const ExploreModel& model, const explore::PlayedEvent& happened);

// "running, append=2 crash=1"
std::string title_of(const ExploreModel& model);

nlohmann::ordered_json certificate_json(const ExploreReport& report);

// One search as a test case of JUnit.
struct SearchCase {
  std::string name;
  // What the command has printed about it.
  std::string text;
  int exit_code = 0;
  std::int64_t real_ns = 0;
};

std::string junit_of(const std::vector<SearchCase>& cases);

// Returns, as JSON, the parameters that a later search must share with this one to resume it.
std::string subject_json(const ExploreModel& model, const ModelSettings& settings);

// The hash of the code under test, as certificates and schedules name it.
std::string source_hash_text(const ExploreModel& model);

}  // namespace holdfast::tools
