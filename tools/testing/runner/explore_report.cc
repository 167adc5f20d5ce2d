#include "tools/testing/runner/explore_report.h"

#include <algorithm>
#include <ctime>
#include <iterator>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "scenarios/subjects/definition/check_needs.h"
#include "scenarios/subjects/machines/explore/model.h"
#include "scenarios/subjects/machines/explore/story.h"
#include "scenarios/subjects/services/checked_service.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"

namespace holdfast::tools {
namespace {

namespace checker = testing::checker;

using Texts = std::vector<std::string>;

Texts sentences_of(const scenarios::Timeline& timeline) {
  Texts sentences;
  sentences.reserve(timeline.lines.size());
  for (const scenarios::TimelineLine& line : timeline.lines)
    sentences.push_back(line.words);
  return sentences;
}

// Returns true if the search lacks a kind of call without which the check can never object.
bool is_idle(const testing::Check& check, const checker::Setup& setup) {
  std::vector<testing::CallKind> kinds;
  kinds.reserve(setup.calls.size());
  for (std::size_t place = 0; place < setup.calls.size(); ++place)
    kinds.push_back(setup.kind_of(place));
  return !unmet_need(check, kinds).empty();
}

// Returns true if the search compares the service with its earlier class (upgrades_from()).  That
// is possible only while the log has a version that the earlier class supports.
bool compares_releases(const testing::ServiceDefinition& service) {
  return service.earlier && service.earlier->info.newest == service.type.info.newest;
}

Texts judges_of(const testing::ServiceDefinition& service) {
  Texts names;
  for (const testing::ServiceDefinition::Condition& condition : service.conditions)
    names.push_back(condition.name);
  for (const std::string_view name : {testing::kExpected,
                                      testing::kDeterministic,
                                      testing::kRestores,
                                      testing::kReadsOnly,
                                      testing::kExactlyOnce})
    names.emplace_back(name);
  if (compares_releases(service)) names.emplace_back(testing::kUpgrades);
  if (service.gets_bad_requests()) names.emplace_back(testing::kSurvives);
  if (service.type.has_report) names.emplace_back(testing::kReports);
  return names;
}

std::string unjudged_end(const std::string& condition) {
  return condition + " is off, because only `run` judges the end";
}

Texts gaps_of(const testing::ServiceDefinition& service) {
  Texts all{
      "each client draws one fixed sequence, and at most a few damaged copies of a command are "
      "tried; `run` tries far more inputs",
      "the class reads no clock, file or environment variable; `run` checks that"};
  for (const testing::ServiceDefinition::Condition& condition : service.end_conditions)
    all.push_back(unjudged_end(condition.name));
  if (service.earlier) {
    all.push_back(fmt::format(
        "the log has version {}, and every member runs the later class; `run` also tests the roll",
        service.type.info.newest));
  }
  return all;
}

Texts judges_of(const checker::Setup& setup) {
  const testing::Definition& definition = *setup.definition;
  Texts names = definition.service ? judges_of(*definition.service) : Texts();
  for (const testing::Check& check : definition.checks)
    if (!is_idle(check, setup)) names.push_back(check.name);
  for (const testing::Invariant& invariant : definition.invariants)
    names.push_back(invariant.name);
  if (definition.applied) names.emplace_back("standbys_agree");
  names.insert(names.end(), {"no_stop", "no_exception", "the log's oracle"});
  return names;
}

std::string pauses_of(const checker::Setup& setup) {
  const std::size_t paused_max = setup.resumes().size();
  if (paused_max == 0) return "a client never pauses, so some orders of requests are missing";
  const auto& amounts = setup.bounds.budget.operations;
  std::size_t clients = amounts[checker::kRetry];
  for (std::size_t place = 0; place < setup.calls.size(); ++place)
    clients += amounts[checker::kFirstCall + place];
  if (clients <= paused_max) return "anything may happen between two requests of a client";
  return fmt::format(
      "at most {} clients of a member pause between two requests, so some orders of requests may "
      "be missing",
      paused_max);
}

Texts coverage_of(const checker::Setup& setup) {
  const explore::Budget& budget = setup.bounds.budget;
  std::string start = fmt::format("the log has {} member{}, up and at rest; member 1 coordinates",
                                  setup.members,
                                  setup.members == 1 ? "" : "s");
  for (std::size_t i = 0; i < setup.script.size(); ++i)
    start += (i == 0 ? " and has served " : ", ") + setup.name_of(setup.script[i]);
  Texts all{start};
  all.emplace_back(
      "calls for the coordinator go to any member that has been coordinator since its boot");
  if (setup.definition->service) all.push_back(pauses_of(setup));
  all.emplace_back(setup.bounds.links == explore::Links::kConnections
                       ? "frames keep their order on each connection, which may stall forever"
                       : "any frame may overtake any other, or be lost");
  all.emplace_back(setup.slow_files
                       ? "anything may happen while a job on files waits; commits take no time"
                       : "jobs on files and commits of the log take no time");
  if (budget.crashes > 0) {
    all.emplace_back(
        "a crash happens between steps, at a crash point, or before or within a disk job");
    all.push_back(fmt::format(
        "a crash keeps any subset of unsynced directory changes, and leaves unsynced writes whole, "
        "undone or cut {}",
        setup.tears == 1 ? "in the middle" : fmt::format("at one of {} places", setup.tears)));
  }
  if (budget.operations[checker::kElect] == 0) {
    all.emplace_back("there is no further election, so nobody takes over");
  }
  if (budget.alarms == 0) all.emplace_back("no time passes, so no timer is ever due");
  if (setup.seed) all.push_back(fmt::format("calls draw the numbers of seed {}", *setup.seed));
  return all;
}

std::string list_text(std::string_view title, const Texts& items) {
  std::string text = fmt::format("  {}:\n", title);
  for (const std::string& item : items)
    text += "    " + item + "\n";
  return text;
}

// Returns the source line that declares the violated check, or an empty string if it is unknown.
std::string site_text(const testing::Definition& definition, const std::string& violation) {
  const std::string name = violation.substr(0, violation.find(':'));
  testing::Site site = name == "standbys_agree" ? definition.applied_site : testing::Site{};
  for (const testing::Check& check : definition.checks)
    if (check.name == name) site = check.site;
  for (const testing::Invariant& invariant : definition.invariants)
    if (invariant.name == name) site = invariant.site;
  if (definition.service) {
    for (const testing::ServiceDefinition::Condition& condition : definition.service->conditions)
      if (condition.name == name) site = condition.site;
  }
  return site.line == 0 ? "" : fmt::format("promised at {}:{}\n", site.file, site.line);
}

// Returns the flags that select this model, whatever the defaults are.
Texts arguments_of(const ExploreModel& model) {
  const bool is_unordered = model.bounds.links == explore::Links::kUnordered;
  Texts all{"--links", is_unordered ? "any" : "connections"};
  for (const auto& [name, value] : model.schedule_settings) {
    all.push_back("--" + name);
    if (!value.empty()) all.push_back(value);
  }
  return all;
}

}  // namespace

Texts assumptions_of(const checker::Setup& setup) {
  Texts all{
      "the digest covers everything that the state machine's object holds or points to",
      setup.trusts_digest ? "local variables that live across a wait for the log are "
                            "determined by the digest and the call"
                          : "local variables keep nothing from the node except results of "
                            "calls, bounds, roles and time",
      "checks do not depend on the order of two consecutive call starts, or of two consecutive "
      "answers",
      "members are elected by events of the budget, not by their elector",
      "members keep no marks, because no directory is replaced by an older copy"};
  std::string absent;
  for (const testing::CallKind& kind : setup.definition->calls) {
    const auto is_it = [&](const checker::KeyedCall& call) {
      return setup.definition->calls[call.index].name == kind.name;
    };
    if (std::ranges::none_of(setup.calls, is_it))
      absent += (absent.empty() ? "" : ", ") + kind.name;
  }
  if (!absent.empty()) all.push_back("these do not happen, because --budget lacks them: " + absent);
  for (const testing::Check& check : setup.definition->checks) {
    if (is_idle(check, setup))
      all.push_back(check.name + " is off, because --budget lacks a write or a read for it");
  }
  for (const testing::Invariant& condition : setup.definition->end_conditions)
    all.push_back(unjudged_end(condition.name));
  if (setup.definition->service)
    std::ranges::move(gaps_of(*setup.definition->service), std::back_inserter(all));
  return all;
}

Findings findings_of(const checker::Setup& setup, const ExploreReport& report) {
  const explore::Explored& explored = report.explored;
  const checker::Reached& reached = checker::reached_in(report.model);
  Texts in_vain;
  for (std::size_t place = 0; place < setup.calls.size(); ++place)
    if (!reached.calls.contains(place)) in_vain.push_back(setup.calls[place].name);
  Findings found;
  found.json = {{"schema", "holdfast-sim/own-certificate/1"},
                {"simulation", setup.definition->name},
                {"arguments", arguments_of(report.model)},
                {"locals", explored.locals.count},
                {"histories", reached.histories},
                {"judged_by", judges_of(setup)},
                {"moments", reached.moments},
                {"never_succeeded", in_vain},
                {"covered", coverage_of(setup)},
                {"violation", explored.result.violation.text},
                {"story", sentences_of(checker::story_of(setup, explored.counterexample))},
                {"cpu_seconds", static_cast<double>(std::clock()) / CLOCKS_PER_SEC}};
  if (explored.result.ending != explore::Ending::kExhausted) return found;
  std::string& text = found.text;
  text += fmt::format("  {} histories of calls\n", grouped(reached.histories));
  if (!setup.audit) text += "  the digest was not audited (--audit)\n";
  text += fmt::format("  judged by: {}\n", fmt::join(judges_of(setup), ", "));
  if (!reached.moments.empty()) {
    text += fmt::format("  crash points reached: {}\n", fmt::join(reached.moments, ", "));
  }
  if (!explored.walked) {
    text +=
        list_text("covered", coverage_of(setup)) + list_text("assumed", report.model.assumptions);
  }
  for (const std::string& name : in_vain) {
    text += fmt::format(
        "'{}' never succeeded, so little is known of it; if it waits for a timer, add alarm=N to "
        "the budget\n",
        name);
    found.exit_code = kExitPoints;
  }
  return found;
}

std::string story_text(const checker::Setup& setup, const explore::Explored& explored) {
  return "all members are up, and member 1 coordinates; then\n" +
         timeline_text(checker::story_of(setup, explored.counterexample)) +
         site_text(*setup.definition, explored.confirmed);
}

}  // namespace holdfast::tools
