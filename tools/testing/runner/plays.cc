#include "tools/testing/runner/plays.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <ostream>
#include <sstream>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "sim/plan/text.h"

#include "scenarios/subjects/services/service_operator.h"
#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/judges_off.h"
#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/plan_file_writer.h"
#include "tools/holdfast-sim/base/play.h"
#include "tools/holdfast-sim/base/pool.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explain/plan_runner.h"
#include "tools/holdfast-sim/explain/replay.h"
#include "tools/holdfast-sim/explain/shrink.h"
#include "tools/holdfast-sim/explore/command.h"
#include "tools/holdfast-sim/run/report.h"
#include "tools/holdfast-sim/run/seeds.h"
#include "tools/testing/runner/child_command.h"
#include "tools/testing/runner/simulations.h"

namespace holdfast::testing {
namespace {

using scenarios::RunOutcome;
using scenarios::RunPlan;
using tools::SeedRecord;

constexpr Duration kShrinkBudget = Duration::seconds(40);
constexpr std::string_view kFailures = "holdfast-failures";

Result failure(std::string_view text) {
  return {.passed = false, .text = tools::printable(text)};
}

unsigned cores() {
  return std::max(1u, std::thread::hardware_concurrency());
}

// Wraps `simulation` in a Subject, the simulator's interface to a system under test, and calls
// `body` with it.
template <typename Body>
Result with(const Definition& simulation, const Body& body) {
  const Definition* const all[] = {&simulation};
  const auto made = tools::subjects_of(all);
  return made ? body(*made->front()) : failure(made.error());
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

// Adds the way to replay `file` to the description of a failure.
Result failure_in_file(const std::string& text, const std::string& file) {
  Result result = failure(
      fmt::format("{}  replay: HOLDFAST_REPLAY={} and this test\n", text, tools::shell_word(file)));
  result.file = file;
  return result;
}

Result verdict_on(const Simulated& simulated,
                  const SeedRecord& record,
                  const std::string& addition) {
  if (record.failed()) return failure(account_of(record, record.exit_code()) + addition);
  if (record.figures.outcome == RunOutcome::kUndecided) {
    return {.text = tools::printable("the run is undecided: " + record.note), .is_undecided = true};
  }
  return {.passed = true,
          .text = "passed\n" + tools::left_out_line(simulated.left_out()) + addition};
}

// Returns the plan of a run that has only the calls and faults of `lines`.
tl::expected<RunPlan, std::string> plan_of_lines(const Simulated& simulated,
                                                 const std::vector<std::string>& lines) {
  const scenarios::Subject* const subjects[] = {&simulated};
  RunPlan plan = simulated.quiet_plan();
  const std::string quiet = scenarios::save_plan_file(plan, std::nullopt);
  for (const std::string& line : lines) {
    const auto file = scenarios::parse_plan_file(quiet + line + "\n", subjects);
    if (!file) return tl::unexpected("'" + line + "': " + file.error());
    const RunPlan& one = file->plan;
    if (one.faults.size() + one.operations.size() != 1)
      return tl::unexpected("'" + line + "' is neither a fault nor an operation");
    const Duration end =
        one.faults.empty() ? one.operations[0].at : one.faults[0].at + one.faults[0].duration;
    plan.world.length = std::max(plan.world.length, end + Duration::milliseconds(500));
    plan.faults.insert(plan.faults.end(), one.faults.begin(), one.faults.end());
    plan.operations.insert(plan.operations.end(), one.operations.begin(), one.operations.end());
  }
  if (std::ranges::count(plan.operations, kUpgradeCall, &scenarios::Operation::call) != 0)
    plan.cluster.clients.upgrades = 1;
  if (std::string problem = validate(plan); !problem.empty()) return tl::unexpected(problem);
  return plan;
}

// Minimises a failing run.  Writes a plan file that replays it, and an HTML report.  `noun` is
// "seed" or "case".
Result explain(const RunPlan& plan, const SeedRecord& record, std::string_view noun) {
  // For a nondeterministic run, the advice is to repeat the seed.  Replaying a plan file runs it
  // only once, and so could not show that two runs differ.
  if (!record.divergence.empty()) {
    return failure(fmt::format("{0}, seed {1} {2}  replay: HOLDFAST_SEED={1} and this test\n",
                               plan.scenario,
                               record.seed,
                               account_of(record, record.exit_code())));
  }
  const std::string file = fmt::format(
      "{}/{}-{}{}.plan", kFailures, plan.scenario, noun == "seed" ? "" : "case-", record.seed);
  const auto shrunk = tools::shrink(
      plan, {.jobs = cores(), .budget = kShrinkBudget, .explain = std::nullopt, .progress = false});
  const SeedRecord& told = shrunk ? shrunk->record : record;
  std::string text = fmt::format(
      "{}, {} {} {}", plan.scenario, noun, record.seed, account_of(told, told.exit_code()));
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
  const scenarios::Subject* const subjects[] = {plan.subject};
  if (tools::draw_run({.what = file, .choice = tools::default_choice(subjects), .html = page})
          .empty())
    text += fmt::format("  page:   {}\n", page);
  return failure_in_file(text, file);
}

// The runs of a test so far.
struct Tally {
  std::optional<SeedRecord> failed;
  tools::Summary totals;
  std::string why_undecided;

  void add(SeedRecord record) {
    ++totals.seeds;
    totals.add(record.calls);
    totals.add(record.observations);
    if (record.failed()) {
      failed = std::move(record);
    } else if (record.figures.outcome == RunOutcome::kUndecided) {
      ++totals.undecided;
      why_undecided = record.note;
    }
  }

  // Requires: no run has failed.
  Result sum_up(const scenarios::Subject& subject) const {
    std::string text = tools::count_text(totals.seeds - totals.undecided, "seed") + " passed\n";
    if (totals.undecided != 0)
      text += fmt::format("{} undecided: {}\n", totals.undecided, why_undecided);
    const tools::Shortfall shortfall = shortfall_of(totals, sim::Profile::kDefault);
    text += tools::to_text(call_rows(totals)) + tools::left_out_line(subject.left_out()) +
            tools::bulleted(shortfall.lines, "");
    return {.passed = shortfall.exit_code == tools::kExitPassed, .text = tools::printable(text)};
  }
};

Result play_range(const Simulated& simulated, tools::SeedRange range) {
  const scenarios::Subject* const subjects[] = {&simulated};
  const tools::Choice choice = tools::default_choice(subjects);
  tools::Player player(choice, tools::Repeats::kSomeHere);
  Tally tally;
  {
    tools::Pool pool(
        {.count = range.count, .jobs = cores(), .here = tools::is_debugged()},
        [&](std::uint64_t index, tools::Pool::Dispatcher& dispatcher) {
          return player.play(range.first + index,
                             {.at_violation = hooks_of(dispatcher).at_violation});
        },
        [&](const tools::Pool::Death& death) {
          return tools::record_of_death(range.first + death.index, death.text, death.found);
        });
    while (!pool.over() && !tally.failed) {
      auto record = pool.next(Duration::milliseconds(100));
      if (record && !record->invalid.empty()) return failure(record->invalid);
      if (record) tally.add(std::move(*record));
    }
  }
  if (!tally.failed) return tally.sum_up(simulated);
  return explain(*tools::plan_of(choice, tally.failed->seed), *tally.failed, "seed");
}

using LinesOfSeed = std::function<std::vector<std::string>(std::uint64_t)>;

Result play_batches(const Simulated& simulated,
                    const LinesOfSeed& lines_of,
                    tools::SeedRange range) {
  const std::uint64_t batch = std::uint64_t{4} * cores();
  Tally tally;
  for (std::uint64_t done = 0; done < range.count;) {
    std::vector<RunPlan> plans;
    for (; done < range.count && plans.size() < batch; ++done) {
      auto plan = plan_of_lines(simulated, lines_of(range.first + done));
      if (!plan) return failure(plan.error());
      plan->world.seed = range.first + done;
      plans.push_back(std::move(*plan));
    }
    const std::vector<SeedRecord> records =
        tools::PlanRunner({.jobs = cores()}).play_all(plans, tools::PlanRunner::Until::kViolation);
    if (records.size() < plans.size()) return failure("interrupted");
    for (std::size_t i = 0; i < plans.size(); ++i) {
      tally.add(records[i]);
      if (tally.failed) return explain(plans[i], records[i], "case");
    }
  }
  return tally.sum_up(simulated);
}

// Returns the file that HOLDFAST_REPLAY names, unless that belongs to another simulation.  The
// tests of the other simulations then run as usual.
std::optional<std::string> file_to_replay(const Definition& simulation) {
  const char* const file = std::getenv("HOLDFAST_REPLAY");
  if (file == nullptr || *file == '\0') return std::nullopt;
  for (const std::string& line :
       tools::split_lines(tools::read_text(file, tools::kPlanBytesMax).value_or(""))) {
    // These lines name the simulation in a plan file, and in the two formats of schedules.
    for (const std::string_view start : {"scenario name ", "configuration ", "simulation "}) {
      if (!line.starts_with(start)) continue;
      const std::size_t end = line.find_last_not_of(" \r") + 1;
      if (line.substr(0, end) != std::string(start) + simulation.name) return std::nullopt;
    }
  }
  return file;
}

// Calls `play` with the seeds from 1 to `count`, or does what the environment variables say.
template <typename Play>
Result with_seeds(const Definition& simulation, std::uint64_t count, const Play& play) {
  if (const auto file = file_to_replay(simulation)) return play_file(simulation, *file);
  tools::SeedRange range{.first = 1, .count = count};
  const std::string problem =
      read_variable("HOLDFAST_SEED", &range.first) + read_variable("HOLDFAST_SEEDS", &range.count);
  if (!problem.empty()) return failure(problem);
  if (range.count == 0) return failure("0 seeds test nothing; ask for at least 1");
  return with(simulation, [&](const Simulated& simulated) { return play(simulated, range); });
}

}  // namespace

std::ostream& operator<<(std::ostream& out, const Result& result) {
  return out << result.text;
}

Result play_seeds(const Definition& simulation, std::uint64_t seeds) {
  return with_seeds(simulation, seeds, play_range);
}

Result play_drawn(const Definition& simulation, const LinesOfSeed& lines_of, std::uint64_t cases) {
  return with_seeds(simulation, cases, [&](const Simulated& simulated, tools::SeedRange range) {
    return play_batches(simulated, lines_of, range);
  });
}

Result play_schedules(const Definition& simulation, const std::string& flags) {
  if (const auto file = file_to_replay(simulation)) return play_file(simulation, *file);
  const std::string file = fmt::format("{}/{}.schedule", kFailures, simulation.name);
  std::vector<std::string> words{"explore"};
  std::istringstream stream(flags);
  for (std::string word; stream >> word;)
    words.push_back(word);
  words.insert(words.end(), {"--save", file});
  tools::CommandOutput output = tools::run_in_child(simulation, std::move(words));
  // The output of `explore` says which command line replays the failure.  A unit test's program has
  // no such command, so that advice is replaced by one with HOLDFAST_REPLAY.
  const std::size_t line = output.text.rfind("\nreplay: ");
  if (line == std::string::npos)
    return {.passed = output.exit_code == tools::kExitPassed, .text = std::move(output.text)};
  return failure_in_file(output.text.substr(0, line + 1), file);
}

Result play_file(const Definition& simulation, const std::string& path) {
  if (tools::is_schedule(path)) {
    tools::CommandOutput output = tools::run_in_child(simulation, {"replay", "--", path});
    return {.passed = output.exit_code == tools::kExitPassed, .text = std::move(output.text)};
  }
  return with(simulation, [&](const Simulated& simulated) {
    const scenarios::Subject* const subjects[] = {&simulated};
    const auto file = tools::load_plan_file(path, subjects);
    if (!file) return failure(file.error());
    if (!file->skipped.empty())
      return failure(path + " has a line that this build cannot read: " + file->skipped.front());
    const auto record = tools::PlanRunner({}).play(file->plan, tools::PlanRunner::Until::kEnd);
    if (!record) return failure("interrupted");
    return verdict_on(
        simulated, *record, file->recording ? compared_with(*file->recording, *record) : "");
  });
}

Result play_lines(const Definition& simulation, const std::vector<std::string>& lines) {
  return with(simulation, [&](const Simulated& simulated) {
    const auto plan = plan_of_lines(simulated, lines);
    if (!plan) return failure(plan.error());
    const auto record = tools::PlanRunner({}).play(*plan, tools::PlanRunner::Until::kEnd);
    if (!record) return failure("interrupted");
    if (!record->failed()) return verdict_on(simulated, *record, "");
    const std::string file =
        fmt::format("{}/{}-{}.plan", kFailures, simulation.name, class_of(*record).name.property);
    const std::string problem = tools::write_plan_file(file, *plan, *record, "");
    if (!problem.empty()) return verdict_on(simulated, *record, "  " + problem + "\n");
    Result result = verdict_on(
        simulated, *record, fmt::format("  replay: play_file(simulation, \"{}\")\n", file));
    result.file = file;
    return result;
  });
}

}  // namespace holdfast::testing
