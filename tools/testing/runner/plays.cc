#include "tools/testing/runner/plays.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <ostream>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "sim/plan/text.h"

#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/plan_file_writer.h"
#include "tools/holdfast-sim/base/play.h"
#include "tools/holdfast-sim/base/pool.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explain/plan_runner.h"
#include "tools/holdfast-sim/explain/replay.h"
#include "tools/holdfast-sim/explain/shrink.h"
#include "tools/holdfast-sim/run/report.h"
#include "tools/testing/runner/simulations.h"

namespace holdfast::testing {
namespace {

using scenarios::RunOutcome;
using scenarios::RunPlan;
using tools::SeedRecord;

constexpr Duration kShrinkBudget = Duration::seconds(40);

Result failure(std::string_view text) {
  return {.passed = false, .text = tools::printable(text)};
}

unsigned cores() {
  return std::max(1u, std::thread::hardware_concurrency());
}

// Wraps `simulation` in a Subject, the simulator's interface to a system under test.  Calls `body`
// with that Subject, and with an array that holds only it.
template <typename Body>
Result with(const Definition& simulation, const Body& body) {
  const Definition* const all[] = {&simulation};
  const auto made = tools::subjects_of(all);
  if (!made) return failure(made.error());
  const scenarios::Subject* const subjects[] = {made->front().get()};
  return body(*made->front(), subjects);
}

// Sets `number` if the environment variable is set.  Returns an error message, or an empty string.
std::string read_variable(const char* name, std::uint64_t* number) {
  const char* const text = std::getenv(name);
  if (text == nullptr || *text == '\0') return "";
  const auto parsed = sim::parse_unsigned(text);
  if (!parsed) return fmt::format("{} is '{}'; use a number, such as 1000", name, text);
  *number = *parsed;
  return "";
}

Result play_plan(const RunPlan& plan, const std::optional<scenarios::Recording>& recorded) {
  const auto record = tools::PlanRunner({}).play(plan, tools::PlanRunner::Until::kEnd);
  if (!record) return failure("interrupted");
  const std::string compared = recorded ? tools::compared_with(*recorded, *record) : "";
  if (record->failed()) return failure(account_of(*record, record->exit_code()) + compared);
  if (record->figures.outcome == RunOutcome::kUndecided) {
    return {.text = tools::printable("the run is undecided: " + record->note),
            .is_undecided = true};
  }
  return {.passed = true, .text = "passed\n" + compared};
}

// Minimises the failing run of a seed.  Writes a plan file that replays it, and an HTML report.
Result explain(const tools::Choice& choice, const SeedRecord& record) {
  const std::string_view name = choice.scenario->name;
  const RunPlan plan = *tools::plan_of(choice, record.seed);
  const std::string file = fmt::format("holdfast-failures/{}-{}.plan", name, record.seed);
  const auto shrunk = tools::shrink(
      plan, {.jobs = cores(), .budget = kShrinkBudget, .explain = std::nullopt, .progress = false});
  const SeedRecord& told = shrunk ? shrunk->record : record;
  std::string text =
      fmt::format("{}, seed {} {}", name, record.seed, account_of(told, told.exit_code()));
  const std::string problem =
      shrunk ? write_small_plan(*shrunk, file) : tools::write_plan_file(file, plan, record, "");
  if (shrunk && told.story.empty()) {
    for (const std::string& line : tools::item_lines(shrunk->plan))
      text += "  " + line + "\n";
  }
  if (!problem.empty()) {
    return failure(fmt::format(
        "{}  {}\n  replay: HOLDFAST_SEED={} and this test\n", text, problem, record.seed));
  }
  const std::string page = file + ".html";
  if (tools::draw_run({.what = file, .choice = choice, .html = page}).empty())
    text += fmt::format("  page:   {}\n", page);
  text += fmt::format("  replay: HOLDFAST_REPLAY={} and this test\n", tools::shell_word(file));
  return {.passed = false, .text = tools::printable(text), .file = file};
}

struct Tally {
  std::optional<SeedRecord> failed;
  tools::Summary totals;
  std::string why_undecided;
};

Tally play_until_failure(const tools::Choice& choice, std::uint64_t first, std::uint64_t count) {
  tools::Player player(choice, tools::Repeats::kSomeHere);
  tools::Pool pool(
      {.count = count, .jobs = cores(), .here = tools::is_debugged()},
      [&](std::uint64_t index, tools::Pool::Dispatcher& dispatcher) {
        return player.play(first + index, {.at_violation = hooks_of(dispatcher).at_violation});
      },
      [&](const tools::Pool::Death& death) {
        return tools::record_of_death(first + death.index, death.text, death.found);
      });
  Tally tally;
  while (!pool.over() && !tally.failed) {
    auto record = pool.next(Duration::milliseconds(100));
    if (!record) continue;
    ++tally.totals.seeds;
    tally.totals.add(record->calls);
    if (record->failed()) {
      tally.failed = std::move(record);
    } else if (record->figures.outcome == RunOutcome::kUndecided) {
      ++tally.totals.undecided;
      tally.why_undecided = record->note;
    }
  }
  return tally;
}

// Returns the result for a range of seeds in which no seed has failed.
Result sum_up(const Tally& tally) {
  const tools::Summary& totals = tally.totals;
  const tools::Shortfall shortfall = shortfall_of(totals, sim::Profile::kDefault);
  std::string text = fmt::format("{} seeds passed\n", totals.seeds - totals.undecided);
  if (totals.undecided != 0) {
    text += fmt::format(
        "{} of {} seeds are undecided: {}\n", totals.undecided, totals.seeds, tally.why_undecided);
  }
  text += tools::to_text(call_rows(totals)) + tools::bulleted(shortfall.lines, "");
  return {.passed = shortfall.exit_code == tools::kExitPassed, .text = tools::printable(text)};
}

// Returns the name of the simulation in a plan file, or an empty string if the file names none.
std::string simulation_in(const std::string& text) {
  constexpr std::string_view kLine = "scenario name ";
  for (const std::string& line : tools::split_lines(text)) {
    if (line.starts_with(kLine))
      return line.substr(kLine.size(), line.find_last_not_of(" \r") + 1 - kLine.size());
  }
  return "";
}

}  // namespace

std::ostream& operator<<(std::ostream& out, const Result& result) {
  return out << result.text;
}

Result play_seeds(const Definition& simulation, std::uint64_t seeds) {
  if (const char* const file = std::getenv("HOLDFAST_REPLAY"); file != nullptr && *file != '\0') {
    // Only the simulation that the file names replays it.  The others play their seeds as usual.
    const std::string owner =
        simulation_in(tools::read_text(file, tools::kPlanBytesMax).value_or(""));
    if (owner.empty() || owner == simulation.name) return play_file(simulation, file);
  }
  std::uint64_t first = 1;
  const std::string problem =
      read_variable("HOLDFAST_SEED", &first) + read_variable("HOLDFAST_SEEDS", &seeds);
  if (!problem.empty()) return failure(problem);
  if (seeds == 0) return failure("0 seeds test nothing; ask for at least 1");
  return with(simulation, [&](const Simulated&, scenarios::Subjects subjects) -> Result {
    const tools::Choice choice = tools::default_choice(subjects);
    const Tally tally = play_until_failure(choice, first, seeds);
    return tally.failed ? explain(choice, *tally.failed) : sum_up(tally);
  });
}

Result play_file(const Definition& simulation, const std::string& path) {
  return with(simulation, [&](const Simulated&, scenarios::Subjects subjects) {
    const auto file = tools::load_plan_file(path, subjects);
    if (!file) return failure(file.error());
    if (!file->skipped.empty())
      return failure(path + " has a line that this build cannot read: " + file->skipped.front());
    return play_plan(file->plan, file->recording);
  });
}

Result play_lines(const Definition& simulation, const std::vector<std::string>& lines) {
  return with(simulation, [&](const Simulated& simulated, scenarios::Subjects subjects) {
    RunPlan plan = simulated.quiet_plan();
    for (const std::string& line : lines) {
      const auto file = scenarios::parse_plan_file(
          scenarios::save_plan_file(simulated.quiet_plan(), std::nullopt) + line + "\n", subjects);
      if (!file) return failure("'" + line + "': " + file.error());
      const RunPlan& one = file->plan;
      if (one.faults.size() + one.operations.size() != 1)
        return failure("'" + line + "' is neither a fault nor an operation");
      const Duration end =
          one.faults.empty() ? one.operations[0].at : one.faults[0].at + one.faults[0].duration;
      plan.world.length = std::max(plan.world.length, end + Duration::milliseconds(500));
      plan.faults.insert(plan.faults.end(), one.faults.begin(), one.faults.end());
      plan.operations.insert(plan.operations.end(), one.operations.begin(), one.operations.end());
    }
    const std::string problem = validate(plan);
    return problem.empty() ? play_plan(plan, std::nullopt) : failure(problem);
  });
}

}  // namespace holdfast::testing
