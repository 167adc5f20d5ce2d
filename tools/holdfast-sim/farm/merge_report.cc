#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "real/program/build.h"

#include "tools/holdfast-sim/base/judges_off.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explain/story.h"
#include "tools/holdfast-sim/farm/merge.h"
#include "tools/holdfast-sim/run/points.h"

namespace holdfast::tools {
namespace {

using Json = nlohmann::ordered_json;

// Returns the errors and warnings about the sweep itself, such as missing shards.
std::vector<Notes> notes_of(const Merged& merged) {
  using Level = Notes::Level;
  std::vector<Notes> all{
      {Level::kError, "", "played twice, with different results", merged.contradictions},
      {Level::kWarning, "", "refused", merged.refused},
      {Level::kWarning, "", "missing", merged.missing},
      {Level::kWarning, "", "unfinished", merged.unfinished},
      {Level::kNotice, "", "counted once", merged.overlapping}};
  Shortfall shortfall = shortfall_of(merged);
  all.push_back({shortfall.exit_code == kExitPassed ? Level::kNotice : Level::kError,
                 "",
                 "tested too little",
                 std::move(shortfall.lines)});
  std::erase_if(all, [](const Notes& notes) { return notes.lines.empty(); });
  for (Notes& notes : all)
    notes.topic = "sweep: " + notes.title;
  return all;
}

std::string needs_text(const FailedSeed& story) {
  if (story.small_file.empty()) return "not shrunk";
  return story.faults.empty() ? "needs no fault" : "needs " + joined(story.faults);
}

std::string replay_of(const Merged& merged, const FailedSeed& story, std::string_view program) {
  const std::string& file = story.smallest_file();
  if (!file.empty()) return fmt::format("{} replay {}", program, shell_word(file));
  return fmt::format("{} replay {} {}", program, story.seed, shell_line(merged.sweep.arguments));
}

std::string class_text(const Merged& merged,
                       const FailureClass& what,
                       std::uint64_t seeds,
                       std::string_view program) {
  std::string text = fmt::format("FAILED: {}: {} seeds\n", to_string(what), grouped(seeds)) +
                     impact_text(what.name.property, *merged.subject);
  for (const FailedSeed& story : stories_of(merged.totals, what)) {
    text += fmt::format("  {}: seed {}, event {}: {}\n    replay: {}\n",
                        needs_text(story),
                        story.seed,
                        story.event,
                        printable_line(story.text),
                        replay_of(merged, story, program));
  }
  return text;
}

Rows rows_of(const Merged& merged) {
  return {{"source hash", merged.sweep.core},
          {"arguments", joined(merged.sweep.arguments)},
          {"shards",
           fmt::format("{} of {} finished, {} of {} seeds",
                       grouped(merged.shards_finished),
                       grouped(merged.shards),
                       grouped(merged.totals.seeds),
                       grouped(merged.asked))},
          {"digest", hex16(merged.totals.digest)}};
}

constexpr std::string_view kRealTime = "time of all shards";

Json json_of(const Merged& merged) {
  return {{"schema", "holdfast-sim/merge/1"},
          {"version", version()},
          {"core", merged.sweep.core},
          {"scenario", merged.sweep.scenario},
          {"profile", merged.sweep.profile},
          {"left_out", merged.subject->left_out()},
          {"arguments", merged.sweep.arguments},
          {"exit_code", exit_code_of(merged)},
          {"seeds_asked", merged.asked},
          {"shards", merged.shards},
          {"shards_finished", merged.shards_finished},
          {"missing", merged.missing},
          {"unfinished", merged.unfinished},
          {"overlapping", merged.overlapping},
          {"refused", merged.refused},
          {"contradictions", merged.contradictions},
          {"sums", merged.totals},
          {"failures", Json::array()}};
}

}  // namespace

std::vector<FailedSeed> stories_of(const Summary& totals, const FailureClass& failure) {
  std::vector<FailedSeed> stories;
  const FailedSeed* first = nullptr;
  for (const FailedSeed& failed : totals.failures) {
    if (failed.what != failure) continue;
    if (first == nullptr) first = &failed;
    const bool known = std::any_of(stories.begin(), stories.end(), [&](const FailedSeed& story) {
      return story.faults == failed.faults;
    });
    if (!failed.small_file.empty() && !known) stories.push_back(failed);
  }
  if (stories.empty() && first != nullptr) stories.push_back(*first);
  return stories;
}

std::string summary_text(const Merged& merged, std::string_view program) {
  std::string text = program_line(merged.subject->code_digest()) + "\n";
  for (const auto& [what, count] : merged.totals.classes)
    text += class_text(merged, what, count.seeds, program);
  for (const Notes& notes : notes_of(merged))
    text += fmt::format("{}:\n", notes.title) + bulleted(notes.lines, "  ");
  return text + "summary\n" + to_text(rows_of(merged)) + whole_text(merged.totals, kRealTime) +
         left_out_text(*merged.subject, merged.sweep.profile);
}

Report report_of(const Merged& merged, std::string_view program) {
  Report report{.name = simulator_name() + " sweep " + merged.sweep.scenario,
                .subject = merged.subject,
                .scenario = merged.sweep.scenario,
                .profile = merged.sweep.profile,
                .exit_code = exit_code_of(merged),
                .real_ns = merged.totals.real_ns,
                .rows = rows_of(merged),
                .notes = notes_of(merged),
                .unreached = suspect_points(merged.totals),
                .json = json_of(merged)};
  report.rows.emplace_back("result", outcome_text(merged.totals));
  if (const auto left_out = merged.subject->left_out(); !left_out.empty())
    report.rows.emplace_back("turned off by the test", fmt::to_string(fmt::join(left_out, ", ")));
  for (auto& row : figures_of(merged.totals, kRealTime))
    report.rows.push_back(std::move(row));
  for (const auto& [what, count] : merged.totals.classes) {
    Json stories = Json::array();
    for (const FailedSeed& story : stories_of(merged.totals, what)) {
      const std::string replay = replay_of(merged, story, program);
      stories.push_back({{"faults", story.faults},
                         {"shrunk", !story.small_file.empty()},
                         {"seed", std::to_string(story.seed)},
                         {"event", story.event},
                         {"text", story.text},
                         {"file", story.smallest_file()},
                         {"replay", replay}});
      report.incidents.push_back(
          {.who = fmt::format(
               "{} seeds, {}: seed {}", grouped(count.seeds), needs_text(story), story.seed),
           .name = to_string(what),
           .broke = fmt::format("{} ({})", what.name.property, what.name.kind),
           .what = fmt::format("event {}: {}", story.event, story.text),
           .text = class_text(merged, what, count.seeds, program),
           .check = what.name.check,
           .replay = replay,
           .found = {{.property = what.name.property,
                      .event = story.event,
                      .text = story.text,
                      .check = what.name.check}},
           .impact = std::string(merged.subject->impact_of(what.name.property)),
           .story = story.story});
    }
    report.json["failures"].push_back({{"property", what.name.property},
                                       {"kind", what.name.kind},
                                       {"event_kind", what.event_kind},
                                       {"check", what.name.check},
                                       {"exit_code", count.exit_code},
                                       {"seeds", count.seeds},
                                       {"stories", std::move(stories)}});
  }
  return report;
}

}  // namespace holdfast::tools
