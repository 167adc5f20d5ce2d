#include "tools/holdfast-sim/explore/log.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <utility>

#include <fmt/format.h>

#include "sim/plan/text.h"

#include "tools/common/files.h"
#include "tools/common/interrupt.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explore/abort.h"
#include "tools/holdfast-sim/explore/bounds.h"
#include "tools/holdfast-sim/explore/picture.h"
#include "tools/holdfast-sim/explore/report.h"
#include "tools/holdfast-sim/explore/resume.h"
#include "tools/holdfast-sim/explore/schedule.h"

namespace holdfast::tools {
namespace {

using explore::Ending;
using scenarios::Configuration;

int usage(const std::string& problem) {
  print_error("holdfast-sim explore: {}\n", problem);
  return kExitUsage;
}

int list_configurations() {
  for (const Configuration& each : scenarios::configurations()) {
    print_text(
        "{:<10} {}\n{:<10} by default: {}\n", each.name, each.text, "", bounds_text(each.bounds));
  }
  return kExitPassed;
}

// Repeats what was asked for, whatever is to be written of it.
std::string command_line(const ExploreCommand& command) {
  std::string line = "holdfast-sim explore " + shell_word(command.configuration);
  const auto add = [&](bool given, const std::string& flag) {
    if (given) line += " " + flag;
  };
  const scenarios::ExploreOptions& options = command.options;
  const explore::WalkOptions& walks = options.walks;
  add(!command.budget.empty(), fmt::format("--budget {}", fmt::join(command.budget, ",")));
  add(!command.where.empty(), fmt::format("--where {}", fmt::join(command.where, ",")));
  add(command.from_boot, "--from-boot");
  add(command.links == explore::Links::kConnections, "--links connections");
  add(options.terms.disks == explore::Disks::kSlow, "--disks slow");
  add(options.engine == scenarios::Engine::kReplay, "--engine replay");
  add(options.order == explore::Order::kDepthFirst, "--order depth");
  add(options.liveness, "--liveness");
  add(command.fewest_faults, "--fewest-faults");
  add(options.terms.identity == explore::Identity::kHistory, "--histories");
  add(!options.reductions.dead_frames, "--keep-dead");
  add(!options.reductions.idle_deliveries, "--keep-idle");
  add(walks.walks > 0, fmt::format("--walks {} --seed {}", walks.walks, walks.seed));
  add(walks.choice == explore::Choice::kPriorities, fmt::format("--bug-depth {}", walks.bug_depth));
  add(options.trace_stores, "--storage");
  add(options.terms.audit, "--audit");
  return line;
}

// Plays the violation again, or looks for it again.
std::string replay_line(const ExploreCommand& command) {
  const std::string& file = command.replay.empty() ? command.save : command.replay;
  return file.empty() ? command_line(command)
                      : fmt::format("holdfast-sim replay {}", shell_word(file));
}

// The page of a violation, if one is asked for.  Returns what is wrong, or nothing.
std::string draw(const ExploreCommand& command, const ExploreReport& report) {
  if (command.html.empty()) return {};
  const Picture picture = picture_of(report, replay_line(command));
  std::string problem = write_file(command.html, page_of(picture));
  if (problem.empty()) print_text("page: {}\n", command.html);
  return problem;
}

// Every write that the exploration met, on the store that production uses.
scenarios::StorageChecked check_stores(const Configuration& configuration,
                                       const ExploreCommand& command,
                                       const scenarios::StoreTrace& stores) {
  ExploreWatch watch(configuration.name + ", writes of stores", command.limits);
  return scenarios::check_storage(
      stores, {.go_on = [&](std::uint64_t done) {
        return watch.go_on({.states = stores.steps(), .expanded = done, .transitions = done});
      }});
}

scenarios::Explored explored_aloud(const Configuration& configuration,
                                   scenarios::ExploreOptions options,
                                   const explore::Limits& limits) {
  scenarios::LastWords words;
  const ExploreAbort abort(
      fmt::format("{}, {}", configuration.name, bounds_text(configuration.bounds)), words);
  options.last_words = &words;
  return scenarios::explore_log(configuration, options, limits);
}

int exit_code_of(const ExploreReport& report) {
  const scenarios::Explored& explored = report.explored;
  if (report.storage && !report.storage->problem.empty()) return kExitSafety;
  if (report.storage && report.storage->stopped) {
    return interrupt_signal() != 0 ? 128 + interrupt_signal() : kExitUnfinished;
  }
  switch (explored.result.ending) {
    case Ending::kExhausted:
      return kExitPassed;
    case Ending::kViolation:
      if (explored.not_deterministic || !explored.agreed()) return kExitNotDeterministic;
      if (report.tried && !report.tried->agrees(explored.counterexample.size())) {
        return kExitNotDeterministic;
      }
      if (explored.is_stuck) return kExitLiveness;
      return kExitSafety;
    case Ending::kStopped:
    case Ending::kStatesLimit:
      return interrupt_signal() != 0 ? 128 + interrupt_signal() : kExitUnfinished;
  }
  return kExitUsage;
}

int replay_schedule(const ExploreCommand& command) {
  const auto loaded = load_schedule(command.replay);
  if (!loaded) return usage(loaded.error());
  const auto& [schedule, configuration, options] = *loaded;
  scenarios::Explored played = scenarios::play_events(configuration, options, schedule.events);
  const std::size_t count = played.counterexample.size();
  played.result.violation.text = played.confirmed;
  const ExploreReport report{
      .configuration = configuration,
      .options = options,
      .explored = played,
      .stopped_by = {},
      .real_ns = 0,
      .command = {},
      .storage = {},
      .tried = scenarios::try_events(
          configuration, options, scenarios::events_of(played.counterexample))};
  print_text("{}", happened_text(played.counterexample, 0));
  if (!played.confirmed.empty()) {
    print_text(
        "after event {} (line {}): {}\n", count, schedule.lines[count - 1], played.confirmed);
    print_text("{}", tried_text(report));
    if (const std::string problem = draw(command, report); !problem.empty()) return usage(problem);
    return report.tried->agrees(count) ? kExitSafety : kExitNotDeterministic;
  }
  if (count < schedule.events.size()) {
    return usage(
        fmt::format("{}: line {}: '{}' is not possible at this point, or exceeds the file's budget",
                    command.replay,
                    schedule.lines[count],
                    event_line(schedule.events[count])));
  }
  print_text("{} events, and nothing is wrong\n{}", count, tried_text(report));
  if (!report.tried->violations.empty()) return kExitSafety;
  return report.tried->agrees(count) ? kExitPassed : kExitNotDeterministic;
}

// What --fewest-faults counts.
constexpr std::array kFaults{&explore::Budget::alarms,
                             &explore::Budget::crashes,
                             &explore::Budget::wipes,
                             &explore::Budget::duplicates,
                             &explore::Budget::cuts,
                             &explore::Budget::disk_errors};

// What of the command goes with what not.  Nothing: it can be done.
std::string refusal_of(const ExploreCommand& command, const explore::Bounds& bounds) {
  const scenarios::ExploreOptions& options = command.options;
  const bool walks = options.walks.walks > 0;
  const bool replay = options.engine == scenarios::Engine::kReplay;
  if (!walks && options.walks.choice == explore::Choice::kPriorities) {
    return "--bug-depth says how to walk; give --walks N as well";
  }
  if (replay && (options.trace_stores || options.liveness)) {
    return "--storage and --liveness go with the engine memo";
  }
  if (command.fewest_faults && (walks || options.trace_stores || !command.resume.empty() ||
                                options.order != explore::Order::kBreadthFirst)) {
    return "--fewest-faults is for searches breadth first, and goes with none of --walks, "
           "--storage and --resume";
  }
  constexpr std::uint64_t kMostRungs = 1000;
  std::uint64_t rungs = 1;
  for (const auto fault : kFaults)
    rungs *= bounds.budget.*fault + 1u;
  if (command.fewest_faults && rungs > kMostRungs) {
    return fmt::format(
        "--fewest-faults would be more than {} explorations; give smaller budgets of faults",
        kMostRungs);
  }
  if (command.resume.empty()) return {};
  if (options.order != explore::Order::kDepthFirst) {
    return "--resume goes with --order depth: of a search by levels the whole frontier would have "
           "to be kept";
  }
  if (walks) return "--resume is for searches; walks always start from the beginning";
  if (replay || options.liveness || options.trace_stores || options.terms.audit) {
    return "--resume goes with none of --engine replay, --liveness, --storage and --audit";
  }
  return {};
}

// With its budget, links and beginning.
tl::expected<Configuration, std::string> configured(const ExploreCommand& command) {
  const auto& all = scenarios::configurations();
  const auto found = std::ranges::find(all, command.configuration, &Configuration::name);
  if (found == all.end()) {
    std::string known;
    for (const Configuration& each : all)
      known += (known.empty() ? "" : ", ") + each.name;
    const std::string what =
        command.configuration.empty()
            ? "no configuration is named"
            : fmt::format("'{}' is not a configuration", command.configuration);
    return tl::unexpected(fmt::format("{}; use one of {} (--list describes them)", what, known));
  }
  if (command.options.liveness && found->node_factory.wanted != 0) {
    return tl::unexpected(fmt::format(
        "--liveness expects every machine to vote, and the members of '{}' change", found->name));
  }
  Configuration configuration =
      command.from_boot ? scenarios::from_boot(*found) : Configuration(*found);
  if (!command.budget.empty()) configuration.bounds.budget = {};
  configuration.bounds.links = command.links;
  for (const std::string& text : command.budget) {
    if (std::string problem = set_budget(text, configuration.bounds); !problem.empty()) {
      return tl::unexpected(std::move(problem));
    }
  }
  for (const std::string& text : command.where) {
    std::string problem = set_where(text, configuration.node_factory.members, configuration.bounds);
    if (!problem.empty()) return tl::unexpected(std::move(problem));
  }
  return configuration;
}

// All faults that the budget has, and fewer: those with the fewest first.
std::vector<explore::Budget> rungs_of(const explore::Budget& budget) {
  explore::Budget none = budget;
  for (const auto fault : kFaults)
    none.*fault = 0;
  std::vector<explore::Budget> rungs{none};
  for (const auto fault : kFaults) {
    // Each of those there are, with one more of it.
    for (std::size_t i = 0; i < rungs.size(); ++i) {
      if (rungs[i].*fault == budget.*fault) continue;
      explore::Budget more = rungs[i];
      ++(more.*fault);
      rungs.push_back(more);
    }
  }
  const auto faults = [](const explore::Budget& each) {
    unsigned sum = 0;
    for (const auto fault : kFaults)
      sum += each.*fault;
    return sum;
  };
  std::ranges::sort(rungs, [&](const explore::Budget& a, const explore::Budget& b) {
    return std::pair(faults(a), a) < std::pair(faults(b), b);
  });
  return rungs;
}

// One exploration, and what is told of it.
class Exploration {
 public:
  Exploration(const ExploreCommand& command, Configuration configuration)
      : command_(command),
        configuration_(std::move(configuration)),
        options_(command.options),
        resumed_(command.resume, subject_json(configuration_, command.options)),
        watch_(configuration_.name, command.limits) {
    if (options_.walks.walks > 0 && options_.engine == scenarios::Engine::kReplay) {
      // Nothing is named there, so that nothing can be left out by its name either.
      options_.terms.identity = explore::Identity::kHistory;
      options_.reductions.dead_frames = false;
    }
  }

  // Returns the exit code.
  int run() {
    if (!resumed_.problem().empty()) return usage(resumed_.problem());
    if (command_.fewest_faults) {
      climb();
    } else {
      explore();
    }
    if (!explored_.unreachable.empty()) {
      return usage(
          fmt::format("{} can not be reached: {}", configuration_.name, explored_.unreachable));
    }
    ExploreReport report = this->report();
    print_text("{}", certificate_text(report));
    print_text("{}", resumed_.last_line(explored_.result.ending));
    if (command_.options.trace_stores && explored_.result.ending != Ending::kViolation) {
      std::fflush(stdout);
      report.storage = check_stores(configuration_, command_, explored_.stores);
      print_text("{}", storage_text(report));
    }
    if (const std::string problem = write(report); !problem.empty()) return usage(problem);
    if (const std::string problem = attempt(report); !problem.empty()) return usage(problem);
    if (!resumed_.problem().empty()) return usage(resumed_.problem());
    return exit_code_of(report);
  }

 private:
  void explore() {
    explore::Limits limits{
        .go_on = [&](const explore::Progress& progress) { return watch_.go_on(progress); }};
    resumed_.attach(limits, watch_);
    explored_ = explored_aloud(configuration_, options_, limits);
  }

  // Until something is wrong, with the fewest faults that it takes.
  void climb() {
    const std::vector<explore::Budget> rungs = rungs_of(configuration_.bounds.budget);
    for (const explore::Budget& rung : rungs) {
      configuration_.bounds.budget = rung;
      explore();
      if (explored_.result.ending != Ending::kExhausted || &rung == &rungs.back()) return;
      print_text("exhausted with {}: {} states\n",
                 bounds_text(configuration_.bounds),
                 grouped(explored_.result.progress.states));
      std::fflush(stdout);
    }
  }

  ExploreReport report() const {
    return {.configuration = configuration_,
            .options = options_,
            .explored = explored_,
            .stopped_by = watch_.stopped_by(),
            .real_ns = resumed_.real_ns_before() + watch_.real_ns(),
            .sessions = resumed_.sessions(),
            .command = command_line(command_),
            .storage = {},
            .tried = {}};
  }

  // What is asked for; returns what is wrong, or nothing.
  std::string write(const ExploreReport& report) const {
    std::string problem;
    if (explored_.result.ending == Ending::kViolation) {
      print_text("{}", counterexample_text(report));
      if (!command_.save.empty()) problem = write_file(command_.save, schedule_of(report));
      if (!problem.empty()) return problem;
      if (!command_.save.empty()) print_text("replay: {}\n", replay_line(command_));
      problem = draw(command_, report);
    }
    if (problem.empty() && !command_.json.empty()) {
      problem = write_file(command_.json, certificate_json(report));
    }
    return problem;
  }

  // Shows a violation to the simulator, once all is written down: a member may abort there.
  // Returns what is wrong with a file, or nothing.
  std::string attempt(ExploreReport& report) const {
    if (explored_.result.ending != Ending::kViolation || explored_.not_deterministic ||
        explored_.is_stuck) {
      return {};
    }
    Configuration all = configuration_;
    all.bounds = explored_.bounds;
    report.tried =
        scenarios::try_events(all, options_, scenarios::events_of(explored_.counterexample));
    print_text("{}", tried_text(report));
    return command_.json.empty() ? "" : write_file(command_.json, certificate_json(report));
  }

  const ExploreCommand& command_;
  Configuration configuration_;
  scenarios::ExploreOptions options_;
  Resumed resumed_;
  ExploreWatch watch_;
  scenarios::Explored explored_;
};

}  // namespace

int explore_command(const ExploreCommand& command) {
  if (command.list) return list_configurations();
  if (!command.replay.empty() && !command.configuration.empty()) {
    return usage("--replay takes the configuration from the file; name none");
  }
  if (!command.replay.empty()) return replay_schedule(command);
  auto configuration = configured(command);
  if (!configuration) return usage(configuration.error());
  if (const std::string refusal = refusal_of(command, configuration->bounds); !refusal.empty())
    return usage(refusal);
  return Exploration(command, std::move(*configuration)).run();
}

}  // namespace holdfast::tools
