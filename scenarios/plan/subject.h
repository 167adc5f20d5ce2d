#pragma once

// A subject is a system under test: the log, the log beside an earlier release, a user's state
// machine, or a user's protocol.  The simulator's commands draw, check and play plans only through
// this interface, so every command works for every subject.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/model/points.h"

#include "sim/observer.h"

#include "scenarios/plan/run_plan.h"

namespace holdfast {
class StackPool;
}

namespace holdfast::properties {
struct PropertyInfo;
}

namespace holdfast::scenarios {

// Both are defined in scenarios/run.h.
struct RunHooks;
struct RunResult;

// A named way to draw the plan of a run from a seed.
struct Scenario {
  std::string_view name;
  // A one-line description, printed by `holdfast-sim list`.
  std::string_view summary;
  // Only the scenarios of the catalog have a function.  Other subjects override Subject::draw().
  RunPlan (*draw)(std::uint64_t seed, sim::Profile profile) = nullptr;
  // The scenario has a planted bug, so its runs are expected to fail.
  bool planted = false;
  // Rare coverage points that a soak of this scenario must reach.  A soak of the log's default
  // scenario must reach all points that no scenario lists.
  std::span<const Point> reaches{};
};

// One event, as a line of a trace or of the page shows it.
struct EventText {
  std::string name;
  std::string details;
  // False for a remark, which the judges do not see and which has no event number.
  bool is_numbered = true;
};

class Subject {
 public:
  enum class Kind : std::uint8_t { kLog, kEarlierRelease, kStateMachine, kProtocol };

  virtual ~Subject() = default;

  virtual Kind kind() const = 0;

  // True if the subject contains code that a user wrote.
  bool has_user_code() const { return kind() == Kind::kStateMachine || kind() == Kind::kProtocol; }

  // True if the nodes are members of the log.  Otherwise RunPlan::cluster and the log's coverage
  // points have no meaning.
  bool runs_log() const { return kind() != Kind::kProtocol; }

  // Never empty.  The first scenario is the default.
  virtual std::span<const Scenario> scenarios() const = 0;

  // The properties that the judges check in every run.
  virtual std::vector<const properties::PropertyInfo*> properties() const = 0;

  // What a client could lose if the named property is violated.  Empty if that is unknown.
  virtual std::string_view impact_of(std::string_view property) const = 0;

  // The names that `--with` accepts.
  virtual std::span<const std::string> switches() const { return {}; }

  // A hash of the user's code, or 0 if there is none.  It becomes part of the source hash, so that
  // fingerprints of different versions of that code are not compared.
  virtual std::uint64_t code_digest() const { return 0; }

  // Returns the plan of a seed.  Requires: `scenario` is one of scenarios().
  virtual RunPlan draw(const Scenario& scenario,
                       std::uint64_t seed,
                       sim::Profile profile) const = 0;

  // `plan` is a copy of `drawn` in which settings of the world were changed.  Draws its faults and
  // operations again for the new settings.
  virtual void redraw(const RunPlan& drawn, RunPlan& plan) const = 0;

  // Returns why this subject cannot play the plan and what to do, or an empty string.  The checks
  // that all subjects share are in scenarios::validate(), which calls this function.
  virtual std::string validate(const RunPlan& plan) const = 0;

  // Plays a valid plan.  Callers use scenarios::run(), which checks the plan first.
  virtual RunResult run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks) const = 0;

  // The text of an event or a frame.  No value means that it is in the log's format.
  virtual std::optional<EventText> event_text(const sim::TraceEvent&) const { return std::nullopt; }

  virtual std::optional<std::string> frame_text(std::string_view) const { return std::nullopt; }
};

// The subjects of one program.  The first one has the program's default scenario.
using Subjects = std::span<const Subject* const>;

// Returns the subject that has a scenario with this name, or null.
const Subject* find_subject(Subjects subjects, std::string_view scenario);

// Returns the subject's scenario with this name, or null.
const Scenario* find_scenario(const Subject& subject, std::string_view name);

}  // namespace holdfast::scenarios
