#pragma once

// The result of one simulated run, in the form in which a worker process sends it to the process
// that reports.  This header also defines the program's exit codes.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/run.h"

namespace holdfast::tools {

// The exit codes of the program.  The codes 10 to 12 are those of properties::exit_code().
inline constexpr int kExitPassed = 0;
inline constexpr int kExitUsage = 2;
inline constexpr int kExitCrash = 10;
inline constexpr int kExitLiveness = 11;
inline constexpr int kExitSafety = 12;
inline constexpr int kExitNotDeterministic = 13;
// The command did not finish: seeds are missing or undecided, or a limit ended a search.
inline constexpr int kExitUnfinished = 14;
// No run failed, but a required coverage point (a marker on a rare path of the code) was never
// reached, a required kind of fault was never injected, or a kind of call never succeeded.
inline constexpr int kExitPoints = 15;
// The command `calibrate`, which tests the model checker on published models, did not find the
// published number of states.
inline constexpr int kExitFigures = 16;
inline constexpr int kExitInterrupted = 130;

// Returns the more serious of two exit codes.  From most to least serious, the order is safety,
// determinism, liveness, crash.
int heavier_exit(int a, int b);

// Returns the kind of failure that an exit code stands for, such as "safety" or "not
// deterministic".
std::string_view exit_name(int code);

// A copy of a properties::Violation that owns all its strings.
struct ViolationRecord {
  std::string property;
  std::string kind;
  std::uint64_t event = 0;
  std::string event_kind;
  std::int64_t time_ns = 0;
  std::uint8_t node = 0;
  std::string text;
  std::string check;

  bool operator==(const ViolationRecord&) const = default;
};

// The outcome and the counters of a run.  The struct is copied between processes as plain bytes.
struct RunFigures {
  scenarios::RunOutcome outcome = scenarios::RunOutcome::kPassed;
  int exit_code = 0;
  std::uint64_t fingerprint = 0;
  std::int64_t simulated_ns = 0;
  std::uint64_t operations = 0;
  sim::WorldCounters counters;
  scenarios::PointCounts points{};
  // How often the run was repeated to check determinism, in the same process and in a new process.
  std::uint32_t repeated = 0;
  std::uint32_t repeated_afresh = 0;

  // Adds the counters of another run to these.
  void add(const RunFigures& other);
};

struct SeedRecord {
  std::uint64_t index = 0;
  std::uint64_t seed = 0;
  RunFigures figures;
  std::vector<ViolationRecord> found;
  std::vector<scenarios::CallCount> calls;
  std::vector<scenarios::ObservationCount> observations;
  // For a run that neither passed nor failed, for example because it reached its limit of events,
  // this text gives the reason.  After a liveness failure, it says what each member is waiting for.
  std::string note;
  // When a user's state machine is tested: a readable list of the run's calls and faults.  See
  // scenarios::RunResult::story.
  scenarios::Timeline story;
  // The events of the run, if the caller has asked the worker for them (explain/plan_runner.h).
  scenarios::Timeline events;
  // If not empty, a repetition of the run differed from the first run, and this text says how.
  std::string divergence;
  // If not empty, the process that executed the run died, and this text says how.
  std::string crash;
  // If not empty, no valid plan (the settings, faults and operations of the run) could be generated
  // for the seed, and this text says why.
  std::string invalid;
  // For a run with a violation: one hash byte per protocol event (see trail.h).
  std::string trail;
  // See scenarios::RunResult::real_files.
  std::string real_files;
  // Additional text that the worker passes back to its caller, such as where a replayed run
  // differs from its recording.
  std::string telling;
  // The text that the run wrote to standard error.
  std::string output;
  // False if the worker crashed while generating the plan.  The parent process sets this field, and
  // save() does not store it.
  bool has_plan = true;
  // Reports call the nodes up to this id members (see member_count() in text.h).  The parent
  // process sets this field when it has the plan, and save() does not store it.
  int members = 0;
  // True if the run was interrupted, so that its result is meaningless.
  bool interrupted = false;

  bool failed() const { return exit_code() != kExitPassed; }

  // Returns the exit code for this run.  Requires: `invalid` is empty.
  int exit_code() const;
};

SeedRecord record_of(std::uint64_t index, std::uint64_t seed, const scenarios::RunResult& result);

// Converts violations to the form in which a SeedRecord stores them.
std::vector<ViolationRecord> found_of(const std::vector<properties::Violation>& violations);

// What a dying process knows of its run.
struct CrashContext {
  std::uint64_t event = 0;
  std::int64_t time_ns = 0;
  unsigned node = 0;
  // The code that failed, as one word.  Crashes at different places are different failures.
  std::string place;
  scenarios::Timeline timeline;
};

// If this text ends a process's standard error, record_of_death() takes the context from it.
std::string to_text(const CrashContext& context);

// Returns the record of a run whose process died.  Whatever the cause, the death counts as a
// violation of the property `no_abort` (properties/safety/no_abort.h).  `before` lists the
// violations reported before the death.  The most serious of all violations determines the exit
// code.
SeedRecord record_of_death(std::uint64_t seed,
                           std::string text,
                           std::vector<ViolationRecord> before);

// Returns true if the process died before any violation of a property was reported.  The death is
// then the failure itself, and not the consequence of an earlier violation.
bool died_first(const SeedRecord& record);

// Serialises a record.  Only the same program on the same machine can read the result.
std::string save(const SeedRecord& record);

// Deserialises a record.  Returns nullopt if `bytes` is not a result of save().
std::optional<SeedRecord> load(std::string_view bytes);

}  // namespace holdfast::tools
