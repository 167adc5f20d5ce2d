#pragma once

// A subject is a system under test: the replicated log, a cluster that mixes an earlier release
// with the current code, or a user's state machine, protocol or program.  The simulator's commands
// generate, validate and execute plans only through this interface, so every command works for
// every subject.  A plan holds the settings, faults and operations of one run.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/model/points.h"

#include "sim/observer.h"

#include "scenarios/plan/run_plan.h"
#include "scenarios/plan/timeline.h"
#include "scenarios/plan/transform.h"

namespace holdfast {
class StackPool;
}

namespace holdfast::properties {
struct PropertyInfo;
}

namespace holdfast::scenarios {

// These two types are defined in scenarios/run.h.
struct RunHooks;
struct RunResult;

// A named way to generate the plan of a run from a seed.
struct Scenario {
  std::string_view name;
  // A one-line description, printed by `holdfast-sim list`.
  std::string_view summary;
  // Generates the plan for a seed.  It is set only for the log's own scenarios (scenarios/catalog);
  // other subjects override Subject::draw() instead.
  RunPlan (*draw)(std::uint64_t seed, sim::Profile profile) = nullptr;
  // True if the scenario has a deliberate bug, so that its runs are expected to fail.
  bool planted = false;
  // The coverage points (markers on rare code paths) that this scenario must reach when
  // `holdfast-sim soak` runs it with many seeds.  A point that no scenario lists must be reached by
  // the log's default scenario.
  std::span<const Point> reaches{};
};

// The text of one event, for a line of a trace or of a run's HTML page.
struct EventText {
  std::string name;
  std::string details;
  // False for a line that is only a remark for human readers.  The judges do not see it, and it has
  // no event number.
  bool is_numbered = true;
  LineKind kind = LineKind::kEvent;
  // The number of the call that begins or ends here, or 0.
  std::uint64_t call = 0;
};

// What a real copy of a simulated file or directory needs besides its contents.
struct FileKind {
  std::optional<std::uint32_t> permissions{};
  // Set if the file is a symbolic link.
  std::optional<std::string> link_target{};
};

class Subject {
 public:
  enum class Kind : std::uint8_t { kLog, kEarlierRelease, kStateMachine, kProtocol, kProgram };

  virtual ~Subject() = default;

  virtual Kind kind() const = 0;

  // True if the subject contains code that a user wrote.
  bool has_user_code() const { return kind() == Kind::kStateMachine || !runs_log(); }

  // True if the nodes are members of the log.  Otherwise RunPlan::cluster and the log's coverage
  // points have no meaning.
  bool runs_log() const { return kind() != Kind::kProtocol && kind() != Kind::kProgram; }

  // Returns how many machines run only clients of a user's program.  They have the highest ids.
  virtual int client_machines() const { return 0; }

  // Never empty.  The first scenario is the default.
  virtual std::span<const Scenario> scenarios() const = 0;

  // The properties that the judges check in every run.
  virtual std::vector<const properties::PropertyInfo*> properties() const = 0;

  // Says what a client could lose if the named property is violated.  Empty if that is unknown.
  virtual std::string_view impact_of(std::string_view property) const = 0;

  // Returns what the user's test has turned off by name, such as "the check of answers".  Every
  // verdict lists it.
  virtual std::vector<std::string> left_out() const { return {}; }

  // Returns the names of the subject's optional behaviours that the flag `--with` can turn on.
  virtual std::span<const std::string> switches() const { return {}; }

  // A hash of the user's code, or 0 if there is none.  It becomes part of the hash that identifies
  // the build, so that a run is never expected to repeat exactly under another version of the
  // user's code.
  virtual std::uint64_t code_digest() const { return 0; }

  // Generates the plan for a seed.  Requires: `scenario` is one of scenarios().
  virtual RunPlan draw(const Scenario& scenario,
                       std::uint64_t seed,
                       sim::Profile profile) const = 0;

  // Generates the faults and operations of `plan` again after the user has overridden settings of
  // the simulated world.  `drawn` is the original plan, and `plan` is a copy of it with the changed
  // settings.
  virtual void redraw(const RunPlan& drawn, RunPlan& plan) const = 0;

  // Says how transform() may change `plan`, which this subject has drawn.  The result must not
  // outlive this object.
  virtual Leeway leeway(const RunPlan& plan) const = 0;

  // Returns why this subject cannot execute the plan and what to do, or an empty string.  The
  // checks that all subjects share are in scenarios::validate(), which calls this function.
  virtual std::string validate(const RunPlan& plan) const = 0;

  // Executes a valid plan.  Callers use scenarios::run(), which checks the plan first.
  virtual RunResult run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks) const = 0;

  // These two format a trace event or a frame.  They return nullopt if the formatting for the log's
  // events and frames should be used.
  virtual std::optional<EventText> event_text(const sim::TraceEvent&) const { return std::nullopt; }

  virtual std::optional<std::string> frame_text(std::string_view) const { return std::nullopt; }

  // Decodes what the subject has stored in sim::File::attributes, which may be empty.
  virtual FileKind kind_of_file(std::string_view) const { return {}; }
};

// The subjects of one program.  The first one has the program's default scenario.
using Subjects = std::span<const Subject* const>;

// Returns the subject that has a scenario with this name, or null.
const Subject* find_subject(Subjects subjects, std::string_view scenario);

// Returns the subject's scenario with this name, or null.
const Scenario* find_scenario(const Subject& subject, std::string_view name);

}  // namespace holdfast::scenarios
