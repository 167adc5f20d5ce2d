#include "tools/testing/program/explore.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <ctime>
#include <optional>

#include <fmt/format.h>

#include "tools/common/files.h"
#include "tools/common/interrupt.h"
#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explore/abort.h"
#include "tools/testing/machines/explore/reports.h"
#include "tools/testing/machines/explore/search.h"
#include "tools/testing/program/explore_flags.h"
#include "tools/testing/program/explore_report.h"
#include "tools/testing/program/explore_schedule.h"

namespace holdfast::tools {
namespace {

namespace guest = scenarios::guest;

using explore::Ending;

int usage(std::string_view command, const std::string& problem) {
  std::fflush(stdout);
  print_error("{} {}: {}\n", ::program_invocation_short_name, command, problem);
  return kExitUsage;
}

int exit_code_of(const std::string& violation) {
  return violation.starts_with(guest::kUnmodelled) ? kExitUnfinished : kExitSafety;
}

// Where the promise that it names is made, or nothing.
std::string site_text(const testing::Definition& definition, const std::string& violation) {
  const std::string name = violation.substr(0, violation.find(':'));
  testing::Site site = name == "standbys_agree" ? definition.applied_site : testing::Site{};
  for (const testing::Check& check : definition.checks)
    if (check.name == name) site = check.site;
  for (const testing::Invariant& invariant : definition.invariants)
    if (invariant.name == name) site = invariant.site;
  return site.line == 0 ? "" : fmt::format("promised at {}:{}\n", site.file, site.line);
}

// Returns the exit code.
int tell_violation(const OwnSearch& search, const guest::Searched& searched) {
  const guest::Setup& setup = search.setup;
  const guest::Played& played = searched.confirmed;
  const std::string& violation = searched.result.violation.text;
  print_text("{}", story_text(setup, played));
  if (searched.not_deterministic || played.violation != violation) {
    print_text(
        "not_deterministic: {}{}\n"
        "The machine keeps something that the checker cannot see: a field that its digest leaves "
        "out,\na global variable, an order of addresses, or a local variable that the "
        "certificate's "
        "assumptions exclude.\n",
        searched.not_deterministic ? "" : "new members do not repeat what the search found: ",
        violation);
    return kExitNotDeterministic;
  }
  print_text("{}no schedule is shorter, and new members repeat it from their boots on\n",
             site_text(*setup.definition, violation));
  if (const std::string problem = write_file(search.save, own_schedule_text(setup, played));
      !problem.empty()) {
    return usage("explore", problem);
  }
  print_text(
      "replay: {} replay {}\n", shell_word(::program_invocation_name), shell_word(search.save));
  return exit_code_of(violation);
}

guest::Searched search_aloud(const guest::Setup& setup, ExploreWatch& watch) {
  scenarios::LastWords words;
  const ExploreAbort abort(fmt::format("{}, {}", setup.definition->name, budget_text(setup)),
                           words);
  const auto go_on = [&](const explore::Progress& progress) { return watch.go_on(progress); };
  return guest::search(setup, {.go_on = go_on}, &words);
}

}  // namespace

int explore_own(const testing::Definition& definition, std::span<const std::string> arguments) {
  if (std::ranges::count(arguments, "--help") + std::ranges::count(arguments, "-h") > 0) {
    print_text("{}", own_search_help(definition));
    return kExitPassed;
  }
  const auto search = parse_own_search(definition, arguments);
  if (!search) return usage("explore", search.error());
  note_interrupts();
  const std::clock_t began = std::clock();
  std::optional<ExploreWatch> watch(std::in_place, definition.name, search->limits);
  const guest::Searched searched = search_aloud(search->setup, *watch);
  const OwnReport report{.setup = search->setup,
                         .searched = searched,
                         .stopped_by = watch->stopped_by(),
                         .real_ns = watch->real_ns(),
                         .cpu_ns = (std::clock() - began) * (1'000'000'000 / CLOCKS_PER_SEC)};
  // Takes the line of progress away.
  watch.reset();
  if (!searched.unreachable.empty()) return usage("explore", searched.unreachable);

  print_text("{}", certificate_text(report));
  int code = interrupt_signal() != 0 ? 128 + interrupt_signal() : kExitUnfinished;
  if (searched.result.ending == Ending::kViolation) code = tell_violation(*search, searched);
  if (searched.result.ending == Ending::kExhausted) {
    code = report.calls_in_vain().empty() ? kExitPassed : kExitPoints;
  }
  if (search->json.empty()) return code;
  const std::string problem = write_file(search->json, certificate_json(report));
  return problem.empty() ? code : usage("explore", problem);
}

bool is_own_schedule(const std::string& path) {
  return has_first_line(path, kOwnScheduleHeader);
}

tl::expected<std::string, std::string> simulation_of_own_schedule(const std::string& path) {
  return read_text(path, kListBytesMax).map(simulation_named_in);
}

int replay_own_schedule(const testing::Definition& definition, const std::string& path) {
  const auto text = read_text(path, kListBytesMax);
  if (!text) return usage("replay", text.error());
  const auto schedule = parse_own_schedule(definition, *text);
  if (!schedule) return usage("replay", path + ": " + schedule.error());
  const scenarios::LastWords no_words;
  const ExploreAbort abort(path, no_words);
  const guest::Played played = guest::play(schedule->setup, schedule->events);
  print_text("{}", story_text(schedule->setup, played));
  if (!played.violation.empty()) {
    print_text("{}", site_text(definition, played.violation));
    return exit_code_of(played.violation);
  }
  if (played.events.size() < schedule->events.size()) {
    return usage("replay",
                 fmt::format("{}: line {}: nothing is wrong so far, but this event is not possible "
                             "here; if the machine has changed, search again: explore {} {}",
                             path,
                             schedule->lines[played.events.size()],
                             shell_word(definition.name),
                             shell_line(arguments_of(schedule->setup))));
  }
  print_text("{} events, and nothing is wrong\n", played.events.size());
  return kExitPassed;
}

}  // namespace holdfast::tools
