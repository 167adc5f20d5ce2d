#include "tools/holdfast-sim/explore/search.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "real/program/build.h"
#include "real/program/files.h"
#include "real/program/interrupt.h"

#include "tools/holdfast-sim/base/judges_off.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explore/bounds.h"
#include "tools/holdfast-sim/explore/guard.h"
#include "tools/holdfast-sim/explore/report.h"
#include "tools/holdfast-sim/explore/resume.h"
#include "tools/holdfast-sim/explore/schedule.h"

namespace holdfast::tools {
namespace {

using explore::Ending;

// This is the default time limit for a search of a user's code.  A user can easily allow so many
// events that the search would practically never end.  The limit counts processor time, so that a
// busy machine does not change the verdict.
constexpr Duration kTimeOfUsersSearch = Duration::seconds(120);

int usage(const std::string& problem, std::string_view command = "explore") {
  std::fflush(stdout);
  return complain(command, problem);
}

int list_models(const Explorables& subjects) {
  for (const auto& subject : subjects) {
    for (const ExplorableInfo::Named& each : subject->info().names) {
      const MadeModel model = subject->model({.name = each.name});
      print_text("{:<10} {}\n{:<10} {}\n",
                 each.name,
                 each.text,
                 "",
                 model ? "by default: " + bounds_text(**model) : model.error());
    }
  }
  return kExitPassed;
}

// Returns the arguments that repeat this search, without the flags for output files.
std::string search_arguments(const ExploreCommand& command, const Explorable& subject) {
  const ModelSettings& settings = command.settings;
  std::string line = "explore " + shell_word(settings.name);
  const auto add = [&](bool given, const std::string& flag) {
    if (given) line += " " + flag;
  };
  const auto add_setting = [&](const std::string& name) {
    const std::string value = settings.get(name);
    add(settings.has(name), "--" + name + (value.empty() ? "" : " " + shell_word(value)));
  };
  const std::vector<ModelSetting> its_settings = subject.info().settings;
  add_setting("budget");
  add_setting("where");
  for (const ModelSetting& setting : its_settings)
    if (setting.value.empty()) add_setting(setting.name);
  add_setting("links");
  for (const ModelSetting& setting : its_settings)
    if (!setting.value.empty() && setting.name != "seed") add_setting(setting.name);
  const explore::SearchOptions& options = command.options;
  const explore::WalkOptions& walks = options.walks;
  add(options.engine == explore::Engine::kReplay, "--engine replay");
  add(options.order == explore::Order::kDepthFirst, "--order depth");
  add(options.liveness, "--liveness");
  add(command.fewest_faults, "--fewest-faults");
  add(walks.walks > 0, fmt::format("--walks {}", walks.walks));
  add_setting("seed");
  add(walks.choice == explore::Choice::kPriorities, fmt::format("--bug-depth {}", walks.bug_depth));
  for (const ModelSetting& setting : common_settings())
    if (setting.value.empty()) add_setting(setting.name);
  return line;
}

// Writes the HTML page unless `file` is empty.  Returns an error message, or an empty string.
std::string draw(const ExploreReport& report, const std::string& file, const std::string& replay) {
  if (file.empty()) return {};
  std::string problem = write_file(file, report.model.page(report, replay));
  if (problem.empty()) print_text("page: {}\n", file);
  return problem;
}

int exit_code_of(const ExploreModel& model, const explore::Explored& explored) {
  if (explored.result.ending == Ending::kExhausted) return kExitPassed;
  if (explored.result.ending != Ending::kViolation) {
    return interrupt_signal() != 0 ? 128 + interrupt_signal() : kExitUnfinished;
  }
  if (explored.not_deterministic || !explored.agreed()) return kExitNotDeterministic;
  return explored.is_stuck ? kExitLiveness : model.exit_code_of(explored.result.violation.text);
}

// Replays the events that completed before the process died.
explore::Explored before_death(explore::SchedulePlayer& player, const Death& death) {
  for (const explore::FoundEvent& event : death.events)
    if (!player.play(event)) break;
  explore::Explored explored;
  explored.result.ending = Ending::kViolation;
  explored.confirmed = explored.result.violation.text = death.violation;
  explored.counterexample = player.events();
  return explored;
}

// Describes an event that has not happened yet, so its effects are unknown.
explore::PlayedEvent pending(const explore::System& system, const explore::SystemEvent& event) {
  explore::PlayedEvent happened{.event = event, .to = event.node};
  for (const explore::System::Flying& flying : system.flying()) {
    if (!is_delivery(event.kind) || flying.origin != event.frame) continue;
    happened.frame = *flying.sent.frame;
    happened.to = flying.sent.to;
  }
  return happened;
}

std::string death_text(const ExploreReport& report, const Death& death, bool trace) {
  std::string text = report.model.timeline(report.explored, trace);
  if (report.fatal) {
    text += fmt::format("the process does not get through the next event:\n  {:>4}  {}\n",
                        report.explored.counterexample.size() + 1,
                        event_text(report.model, *report.fatal));
  } else {
    text +=
        "the process died while the checker looked ahead from here; no single event repeats it\n";
  }
  return death.last_step.empty() ? text : text + death.last_step + "\n";
}

// Returns an error message if the command's flags cannot be combined, or else an empty string.
std::string refusal_of(const ExploreCommand& command, const ExploreModel& model) {
  const explore::SearchOptions& options = command.options;
  const bool walks = options.walks.walks > 0;
  const bool replay = options.engine == explore::Engine::kReplay;
  const bool storage = command.settings.has("storage");
  if (options.liveness && !model.goal) return model.why_no_goal;
  if (!walks && options.walks.choice == explore::Choice::kPriorities) {
    return "--bug-depth applies to random walks; give --walks N as well";
  }
  if (replay && (storage || options.liveness)) {
    return "--storage and --liveness need --engine memo";
  }
  if (command.fewest_faults && (walks || storage || !command.resume.empty() ||
                                options.order != explore::Order::kBreadthFirst)) {
    return "--fewest-faults needs a breadth-first search, and cannot be combined with --walks, "
           "--storage or --resume";
  }
  constexpr std::uint64_t kMostRungs = 1000;
  std::uint64_t rungs = 1;
  for (const auto fault : explore::kFaultBudgets)
    rungs *= model.bounds.budget.*fault + 1u;
  if (command.fewest_faults && rungs > kMostRungs) {
    return fmt::format(
        "--fewest-faults would be more than {} explorations; give smaller budgets of faults",
        kMostRungs);
  }
  if (command.resume.empty()) return {};
  if (options.order != explore::Order::kDepthFirst) {
    return "--resume needs --order depth: a breadth-first search would have to save its whole "
           "frontier";
  }
  if (walks) return "--resume is for searches; walks always start from the beginning";
  if (command.states != 0) {
    return "--resume cannot save a search that --states ends; limit it with --time or --memory";
  }
  if (replay || options.liveness || storage || command.settings.has("audit")) {
    return "--resume cannot be combined with --engine replay, --liveness, --storage or --audit";
  }
  return {};
}

// A budget limits how often each kind of fault may happen.  Returns every budget that exceeds none
// of the limits in `budget`, ordered by their total number of faults, the lowest first.
std::vector<explore::Budget> rungs_of(const explore::Budget& budget) {
  explore::Budget none = budget;
  for (const auto fault : explore::kFaultBudgets)
    none.*fault = 0;
  std::vector<explore::Budget> rungs{none};
  for (const auto fault : explore::kFaultBudgets) {
    // Each budget in the list, including the new ones, is copied with one more fault of this kind.
    for (std::size_t i = 0; i < rungs.size(); ++i) {
      if (rungs[i].*fault == budget.*fault) continue;
      explore::Budget more = rungs[i];
      ++(more.*fault);
      rungs.push_back(more);
    }
  }
  const auto faults = [](const explore::Budget& each) {
    unsigned sum = 0;
    for (const auto fault : explore::kFaultBudgets)
      sum += each.*fault;
    return sum;
  };
  std::ranges::sort(rungs, [&](const explore::Budget& a, const explore::Budget& b) {
    return std::pair(faults(a), a) < std::pair(faults(b), b);
  });
  return rungs;
}

// Returns the budget with one operation less, or else with one fault less.  Returns nullopt if
// nothing would be left to search.
std::optional<explore::Budget> smaller_budget(explore::Budget budget) {
  if (const auto most = std::ranges::max_element(budget.operations); *most > 1) {
    --*most;
    return budget;
  }
  for (const auto fault : explore::kFaultBudgets) {
    if (budget.*fault == 0) continue;
    --(budget.*fault);
    return budget;
  }
  return std::nullopt;
}

// Says what to do after a limit has ended a search.
std::string advice_text(const ExploreModel& model) {
  std::string text = "nothing was wrong so far, but the search is not complete; you can\n";
  if (const auto smaller = smaller_budget(model.bounds.budget)) {
    text += fmt::format("  search less:         --budget {}\n",
                        shell_word(budget_setting(model, *smaller)));
  }
  return text +
         "  try some schedules:  --walks 10000\n"
         "  raise the limit:     --time 1h, --memory MB or --states N\n";
}

// The searches of one command collect their results here, for its JSON and JUnit files.
struct FinishedSearches {
  std::vector<nlohmann::ordered_json> certificates;
  std::vector<SearchCase> cases;
};

// An Exploration runs one search and reports its result.
class Exploration {
 public:
  Exploration(const Explorable& subject, ExploreCommand command, FinishedSearches& finished)
      : subject_(subject),
        command_(std::move(command)),
        arguments_(search_arguments(command_, subject)),
        finished_(finished) {}

  // Runs the search, reports its result, and returns the program's exit code.
  int run() {
    if (const std::string problem = make_model(); !problem.empty()) return usage(problem);
    if (const std::string text = refusal_of(command_, *model_); !text.empty()) return usage(text);
    if (command_.save.empty()) command_.save = model_->default_save;
    // A search that reaches a limit of states cannot be saved, so --resume gets no default limit.
    if (command_.states == 0 && command_.resume.empty()) command_.states = model_->default_states;
    if (command_.limits.bytes == 0) command_.limits.bytes = model_->default_megabytes * 1'000'000;
    if (command_.limits.real_ns == 0 && model_->is_users_code)
      command_.limits.processor_ns = kTimeOfUsersSearch.ns();
    Resumed resumed(command_.resume, subject_json(*model_, command_.settings));
    if (!resumed.problem().empty()) return usage(resumed.problem());
    std::optional<ExploreWatch> watch(std::in_place, model_->name, command_.limits);
    const explore::Explored explored =
        command_.fewest_faults ? climb(resumed, *watch) : search(resumed, *watch);
    ExploreReport report{.model = *model_,
                         .options = command_.options,
                         .explored = explored,
                         .stopped_by = watch->stopped_by(),
                         .real_ns = resumed.real_ns_before() + watch->real_ns(),
                         .sessions = resumed.sessions(),
                         .command = simulator_name() + " " + arguments_,
                         .exit_code = exit_code_of(*model_, explored)};
    // Destroying the watch erases the progress line.
    watch.reset();
    if (!explored.unreachable.empty()) {
      usage(fmt::format("{} can not be reached: {}", model_->name, explored.unreachable));
      return model_->exit_code_if_unreachable;
    }
    const Findings findings = model_->findings(report);
    report.exit_code = findings.exit_code.value_or(report.exit_code);
    std::string text = certificate_text(report) + findings.text + left_out_line(model_->left_out);
    const bool was_cut_short =
        report.exit_code == kExitUnfinished && explored.result.ending != Ending::kViolation;
    if (was_cut_short && command_.resume.empty() && !explored.walked) text += advice_text(*model_);
    text += resumed.last_line(explored.result.ending);
    if (explored.result.ending == Ending::kViolation) {
      text += counterexample_text(report, command_.trace);
    }
    print_text("{}", text);
    std::string problem = write(report, text, findings);
    if (problem.empty()) problem = cross_check(report);
    if (problem.empty()) problem = resumed.problem();
    return problem.empty() ? report.exit_code : usage(problem);
  }

 private:
  // Builds the model to search from the command's settings.  Returns an error message, or an empty
  // string on success.
  std::string make_model() {
    MadeModel model = subject_.model(command_.settings);
    if (!model) return model.error();
    model_ = std::move(*model);
    if (command_.options.walks.walks > 0 && command_.options.engine == explore::Engine::kReplay) {
      // With --engine replay, random walks identify a node's state by its history instead of a hash
      // of its content.  The checker then cannot drop "dead" messages, which can never have an
      // effect.
      model_->terms.identity = explore::Identity::kHistory;
      model_->reductions.dead_frames = false;
    }
    return {};
  }

  explore::Explored search(Resumed& resumed, ExploreWatch& watch) {
    explore::Limits limits{
        .go_on = [&](const explore::Progress& progress) { return watch.go_on(progress); }};
    if (command_.states > 0) limits.states = std::min(limits.states, command_.states);
    resumed.attach(limits, watch);
    ExploreGuard guard(title_of(*model_), [&](const Death& death) { report_death(death, watch); });
    explore::SearchOptions options = command_.options;
    options.activity = &guard.activity();
    return explore_model(*model_, options, limits);
  }

  // Searches with growing budgets of faults, so that a violation is found with the fewest faults.
  explore::Explored climb(Resumed& resumed, ExploreWatch& watch) {
    const ModelSettings given = command_.settings;
    const std::vector<explore::Budget> rungs = rungs_of(model_->bounds.budget);
    for (auto rung = rungs.begin();; ++rung) {
      command_.settings = given;
      command_.settings.add_to_list("budget", budget_setting(*model_, *rung, true));
      if (std::string problem = make_model(); !problem.empty()) return {.unreachable = problem};
      explore::Explored explored = search(resumed, watch);
      if (explored.result.ending != Ending::kExhausted || rung + 1 == rungs.end()) return explored;
      print_text("exhausted with {}: {} states\n",
                 bounds_text(*model_),
                 grouped(explored.result.progress.states));
    }
  }

  // Reports a crash or hang of the searching process, from a process that was forked beforehand.
  // It replays the completed events, and tries each possible next event to find the fatal one.
  void report_death(const Death& death, const ExploreWatch& watch) {
    explore::SchedulePlayer player(*model_);
    const explore::Explored explored = before_death(player, death);
    ExploreReport report{.model = *model_,
                         .options = command_.options,
                         .explored = explored,
                         .real_ns = watch.real_ns(),
                         .command = simulator_name() + " " + arguments_,
                         .exit_code = kExitCrash};
    for (const explore::SystemEvent& event : player.system().enabled()) {
      if (!kills_a_process([&] { player.play({.event = event}); })) continue;
      report.fatal = pending(player.system(), event);
      break;
    }
    const std::string text = death_text(report, death, command_.trace);
    print_text("{}", text);
    usage(write(report, death.violation + "\n" + text, model_->findings(report)));
  }

  // Writes the files that the command asks for.  Returns an error message, or an empty string.
  std::string write(const ExploreReport& report, std::string text, const Findings& findings) {
    finished_.certificates.push_back(certificate_json(report));
    finished_.cases.push_back(
        {.name = title_of(*model_), .text = std::move(text), .real_ns = report.real_ns});
    if (report.explored.result.ending == Ending::kViolation) {
      std::string replay = command_.program + " " + arguments_;
      if (!command_.save.empty()) {
        std::string problem = write_file(command_.save, schedule_of(report));
        if (!problem.empty()) return problem;
        replay = fmt::format("{} replay {}", command_.program, shell_word(command_.save));
      }
      const std::string last_line =
          (command_.save.empty() ? "again: " : "replay: ") + replay + "\n";
      print_text("{}", last_line);
      finished_.cases.back().text += last_line;
      std::string problem = draw(report, command_.html, replay);
      if (!problem.empty()) return problem;
    }
    return write_for_programs(report, findings);
  }

  // Checks the search's result with an independent method, if the model has one, and adds the
  // findings to the reports.  Returns an error message if a file cannot be written.
  std::string cross_check(ExploreReport& report) {
    std::fflush(stdout);
    const Findings findings = model_->cross_check(report, command_.limits);
    if (findings.text.empty()) return {};
    print_text("{}", findings.text);
    finished_.cases.back().text += findings.text;
    report.exit_code = findings.exit_code.value_or(report.exit_code);
    return write_for_programs(report, findings);
  }

  // Writes the machine-readable reports.  The JSON file holds the record of what this search has
  // covered (its "certificate"), and inside it the records of the command's earlier searches.
  std::string write_for_programs(const ExploreReport& report, const Findings& findings) {
    finished_.cases.back().exit_code = report.exit_code;
    finished_.certificates.back().merge_patch(findings.json);
    nlohmann::ordered_json json = finished_.certificates.back();
    for (std::size_t i = 0; i + 1 < finished_.certificates.size(); ++i)
      json["earlier_searches"].push_back(finished_.certificates[i]);
    std::string problem;
    if (!command_.json.empty()) {
      const auto replace = nlohmann::ordered_json::error_handler_t::replace;
      problem = write_file(command_.json, json.dump(2, ' ', true, replace) + "\n");
    }
    if (!problem.empty() || command_.junit.empty()) return problem;
    return write_file(command_.junit, junit_of(finished_.cases));
  }

  const Explorable& subject_;
  ExploreCommand command_;
  const std::string arguments_;
  FinishedSearches& finished_;
  std::unique_ptr<ExploreModel> model_;
};

explore::Explored play_guarded(const LoadedSchedule& schedule, const ScheduleReplay& replay) {
  const ExploreModel& model = *schedule.model;
  ExploreGuard guard(replay.path, [&](const Death& death) {
    explore::SchedulePlayer player(model);
    const explore::Explored explored = before_death(player, death);
    const explore::SearchOptions options;
    const ExploreReport report{
        .model = model,
        .options = options,
        .explored = explored,
        .fatal = pending(player.system(), schedule.events.at(death.events.size()))};
    print_text("{}", death_text(report, death, replay.trace));
  });
  return play_schedule(model, schedule.events, &guard.activity());
}

struct PlannedSearch {
  const Explorable* subject = nullptr;
  ModelSettings settings;
};

// Returns all searches of a command.  If it names none of a user's simulations, it searches each.
tl::expected<std::vector<PlannedSearch>, std::string> searches_of(const Explorables& subjects,
                                                                  ModelSettings given) {
  const bool wants_all = given.name.empty() && subjects.size() > 1 &&
                         subjects.front()->info().unnamed == ExplorableInfo::Default::kFirst;
  std::vector<PlannedSearch> all;
  for (std::size_t i = 0; i < (wants_all ? subjects.size() : 1); ++i) {
    if (wants_all) given.name = subjects[i]->info().names.front().name;
    const auto subject = find_explorable(subjects, given.name);
    if (!subject) return tl::unexpected(subject.error());
    for (ModelSettings& settings : (*subject)->searches(given))
      all.push_back({*subject, std::move(settings)});
    if (!wants_all) break;
    // Settings that do not suit a later simulation are refused before any search has taken time.
    if (const MadeModel model = (*subject)->model(all.back().settings); !model) {
      return tl::unexpected(model.error() +
                            "\nWithout a name, every simulation is explored; name one after "
                            "`explore` to search only that one");
    }
  }
  return all;
}

}  // namespace

int replay_schedule_file(const Explorables& subjects, const ScheduleReplay& replay) {
  const auto schedule = load_schedule(subjects, replay.path);
  if (!schedule) return usage(schedule.error(), "replay");
  const ExploreModel& model = *schedule->model;
  const bool checks_liveness = replay.liveness || schedule->checks_liveness;
  if (checks_liveness && !model.goal) return usage(model.why_no_goal, "replay");
  explore::Explored played = play_guarded(*schedule, replay);
  const std::size_t count = played.counterexample.size();
  if (checks_liveness && played.confirmed.empty() && count == schedule->events.size())
    check_liveness(model, played);
  const explore::SearchOptions options;
  const ExploreReport report{.model = model,
                             .options = options,
                             .explored = played,
                             .exit_code = exit_code_of(model, played)};
  print_text("{}", model.timeline(played, replay.trace));
  if (!played.confirmed.empty()) {
    print_text(
        "after event {} (line {}): {}\n", count, schedule->lines[count - 1], played.confirmed);
  } else if (count < schedule->events.size()) {
    return usage(fmt::format("{}: line {}: '{}' is not possible at this point, or exceeds the "
                             "file's budget; if the code has changed, explore it again",
                             replay.path,
                             schedule->lines[count],
                             event_line(model, schedule->events[count])),
                 "replay");
  } else if (!played.unreachable.empty()) {
    return usage(fmt::format("{}: liveness is not checked, because {}; explore it again",
                             replay.path,
                             played.unreachable),
                 "replay");
  } else if (played.is_stuck) {
    print_text("after {} events: {}\n", count, played.result.violation.text);
  } else {
    print_text("{} events, and nothing is wrong\n", count);
  }
  std::fflush(stdout);
  const Findings findings = model.cross_check(report, {});
  print_text("{}", findings.text);
  const std::string problem = draw(
      report, replay.html, fmt::format("{} replay {}", replay.program, shell_word(replay.path)));
  return problem.empty() ? findings.exit_code.value_or(report.exit_code) : usage(problem, "replay");
}

int explore_command(const Explorables& subjects, const ExploreCommand& command) {
  if (command.list) return list_models(subjects);
  if (!command.replay.empty() && !command.settings.name.empty()) {
    return usage("--replay takes the configuration from the file; name none");
  }
  if (!command.replay.empty()) {
    return replay_schedule_file(
        subjects,
        {command.program, command.replay, command.html, command.trace, command.options.liveness});
  }
  const auto searches = searches_of(subjects, command.settings);
  if (!searches) return usage(searches.error());
  ExploreCommand each = command;
  if (searches->size() > 1 && !command.resume.empty()) {
    each.settings = searches->front().settings;
    return usage(fmt::format("--resume keeps one search, and this is {}; give one, such as: {} {}",
                             searches->size(),
                             command.program,
                             search_arguments(each, *searches->front().subject)));
  }
  FinishedSearches finished;
  for (const auto& [subject, settings] : *searches) {
    each.settings = settings;
    const int code = Exploration(*subject, each, finished).run();
    if (code != kExitPassed) return code;
    // --time limits all searches together, so the next search gets only the time that is left.  At
    // least 1 ns is left, because 0 would mean no limit.
    std::int64_t& left = each.limits.real_ns;
    if (left > 0) left = std::max<std::int64_t>(1, left - finished.cases.back().real_ns);
  }
  return kExitPassed;
}

}  // namespace holdfast::tools
