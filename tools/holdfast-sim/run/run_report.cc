#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/model/points.h"

#include "real/program/build.h"

#include "tools/holdfast-sim/base/judges_off.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"
#include "tools/holdfast-sim/run/guide.h"
#include "tools/holdfast-sim/run/points.h"
#include "tools/holdfast-sim/run/run.h"

namespace holdfast::tools {
namespace {

using Json = nlohmann::ordered_json;

constexpr double kNsPerSecond = 1e9;

// Returns the JSON for the run of one seed or of one saved plan file.
Json record_json(const SeedRecord& record,
                 const std::string& quarantined,
                 const std::string& replay) {
  Json violations = Json::array();
  for (const ViolationRecord& found : record.found) {
    violations.push_back({{"property", found.property},
                          {"kind", found.kind},
                          {"event", found.event},
                          {"event_kind", found.event_kind},
                          {"time_ns", found.time_ns},
                          {"node", found.node},
                          {"text", found.text},
                          {"check", found.check}});
  }
  return {{"exit_code", record.exit_code()},
          {"kind", exit_name(record.exit_code())},
          {"violations", std::move(violations)},
          {"note", record.note},
          {"crash", record.crash},
          {"divergence", record.divergence},
          {"quarantined", quarantined},
          {"replay", replay}};
}

Json small_json(const std::optional<PlanSize>& size) {
  if (!size) return nullptr;
  return {{"members", size->members},
          {"faults", size->faults},
          {"operations", size->operations},
          {"settings", size->settings},
          {"events", size->events}};
}

Json totals_json(const Summary& totals) {
  const auto per_second = [&](std::uint64_t count) {
    return ratio_of(static_cast<double>(count) * kNsPerSecond, totals.real_ns);
  };
  Json json = totals;
  // The counts of faults and of coverage points are removed from the totals, because the JSON
  // report has separate tables for them.
  json.erase("faults");
  json.erase("points");
  json.update(
      {{"quarantined", totals.quarantined},
       {"simulated_seconds", static_cast<double>(totals.simulated_ns) / kNsPerSecond},
       {"real_seconds", static_cast<double>(totals.real_ns) / kNsPerSecond},
       {"simulated_per_real", ratio_of(static_cast<double>(totals.simulated_ns), totals.real_ns)},
       {"seeds_per_second", per_second(totals.seeds)},
       {"events_per_second", per_second(totals.events)}});
  return json;
}

Json faults_json(const Summary& totals) {
  Json rows = Json::array();
  for (const auto& [name, injected] : totals.faults) {
    rows.push_back({{"name", name},
                    {"injected", injected},
                    {"over_budget", number_of(totals.faults_over_budget, name)},
                    {"without_target", number_of(totals.faults_without_target, name)}});
  }
  return rows;
}

Json points_json(const Summary& totals) {
  Json rows = Json::array();
  if (totals.points.empty()) return rows;
  for (const PointInfo& point : points()) {
    rows.push_back({{"name", point.name},
                    {"text", point.text},
                    {"rare", point.rare},
                    {"reached", number_of(totals.points, point.name)}});
  }
  return rows;
}

Json steered_json(const Guide* guide) {
  if (guide == nullptr) return nullptr;
  Json names = Json::array();
  for (const Point point : guide->course().targets)
    names.push_back(points()[static_cast<std::size_t>(point)].name);
  return {{"seeds", guide->steered()}, {"toward", std::move(names)}};
}

Json json_of(const RunResult& result) {
  const RunCommand& command = result.command;
  const Campaign& campaign = command.campaign;
  const Summary& totals = result.seeds.totals;
  return {{"schema", "holdfast-sim/run/1"},
          {"version", version()},
          {"core", hex16(source_hash(campaign.choice.subject->code_digest()))},
          {"scenario", campaign.choice.scenario->name},
          {"planted", campaign.choice.scenario->planted},
          {"profile", name_of(campaign.choice.profile)},
          {"judges_off", judges_off(*campaign.choice.subject, name_of(campaign.choice.profile))},
          {"left_out", campaign.choice.subject->left_out()},
          {"arguments", arguments_of(campaign.choice)},
          {"first_seed", std::to_string(campaign.seeds.first)},
          {"seeds_asked", campaign.seeds.count},
          {"commit", campaign.seeds.commit},
          {"steered", steered_json(result.guide)},
          {"jobs", campaign.jobs},
          {"interrupted", result.seeds.end == CampaignResult::End::kInterrupted},
          {"exit_code", result.exit_code},
          {"fingerprint", hex16(totals.fingerprint)},
          {"totals", totals_json(totals)},
          {"faults", faults_json(totals)},
          {"points", points_json(totals)},
          {"failures", Json::array()},
          {"past", Json::array()},
          {"quarantine_stale", result.stale}};
}

Incident incident_of(const SeedRecord& record,
                     std::string who,
                     const std::string& quarantined,
                     const scenarios::Subject& subject) {
  const ViolationRecord* worst = worst_of(record);
  const std::string_view kind = exit_name(record.exit_code());
  Incident incident{.who = who,
                    .name = std::move(who),
                    .broke = std::string(kind),
                    .what = record.divergence,
                    .text = account_of(record, record.exit_code()),
                    .crash = record.crash,
                    .quarantined = quarantined};
  if (worst != nullptr) {
    incident.broke = fmt::format("{} ({})", worst->property, kind);
    incident.what = fmt::format("event {}: {}", worst->event, worst->text);
    incident.check = worst->check;
    incident.impact = subject.impact_of(worst->property);
  }
  // If the process died, its last output has the source location of the failed check.
  if (died_first(record)) incident.check = name_of(record)->check;
  return incident;
}

Rows rows_of(const RunResult& result) {
  const Campaign& campaign = result.command.campaign;
  const Summary& totals = result.seeds.totals;
  std::string seeds = fmt::format("{} of {} from {}",
                                  grouped(totals.seeds),
                                  grouped(campaign.seeds.count),
                                  campaign.seeds.first);
  if (!campaign.seeds.commit.empty()) seeds += ", drawn from commit " + campaign.seeds.commit;
  if (result.seeds.end == CampaignResult::End::kInterrupted) seeds += "; interrupted";
  Rows rows{{"program", program_line(campaign.choice.subject->code_digest())},
            {"arguments", line_of(campaign.choice)},
            {"seeds", std::move(seeds)},
            {"result",
             fmt::format("{} passed, {} failed ({} of them quarantined), {} undecided",
                         grouped(totals.passed),
                         grouped(totals.failed),
                         grouped(totals.quarantined),
                         grouped(totals.undecided))}};
  if (const auto off = judges_off(*campaign.choice.subject, name_of(campaign.choice.profile));
      !off.empty())
    rows.emplace_back("judges that are off", fmt::format("{}", fmt::join(off, ", ")));
  if (const auto left_out = campaign.choice.subject->left_out(); !left_out.empty())
    rows.emplace_back("turned off by the test", fmt::format("{}", fmt::join(left_out, ", ")));
  for (auto& row : call_rows(totals))
    rows.push_back(std::move(row));
  if (result.guide != nullptr) rows.emplace_back("steering", result.guide->summary());
  if (!result.past.empty()) rows.emplace_back("saved plan files", past_text(result.past));
  rows.emplace_back("simulated time", seconds_text(totals.simulated_ns));
  rows.emplace_back("real time", seconds_text(totals.real_ns));
  rows.emplace_back("fingerprint", hex16(totals.fingerprint));
  return rows;
}

}  // namespace

Report report_of(const RunResult& result) {
  const Campaign& campaign = result.command.campaign;
  Report report{.name = fmt::format("{} {}", simulator_name(), campaign.choice.scenario->name),
                .subject = campaign.choice.subject,
                .scenario = std::string(campaign.choice.scenario->name),
                .profile = std::string(name_of(campaign.choice.profile)),
                .exit_code = result.exit_code,
                .real_ns = result.seeds.totals.real_ns,
                .rows = rows_of(result),
                .notes = {{.topic = "quarantine",
                           .title = "To remove from the quarantine",
                           .lines = result.stale}},
                .unreached = suspect_points(result.seeds.totals),
                .json = json_of(result)};
  if (Shortfall shortfall = shortfall_of(result.seeds.totals, campaign.choice.profile);
      result.exit_code != kExitPassed && result.exit_code == shortfall.exit_code) {
    report.notes.push_back({.level = Notes::Level::kError,
                            .topic = "calls",
                            .title = "Tested too little",
                            .lines = std::move(shortfall.lines)});
  }
  for (const PastRun& run : result.past) {
    const std::string who = "past capsule " + run.capsule.name;
    const std::string replay = campaign.program + " replay " + shell_word(run.capsule.path);
    Json json = record_json(run.record, run.quarantined, replay);
    json.update({{"name", run.capsule.name},
                 {"file", run.capsule.path},
                 {"scenario", run.capsule.file.plan.scenario}});
    report.json["past"].push_back(std::move(json));
    if (run.record.failed()) {
      report.incidents.push_back(
          incident_of(run.record, who, run.quarantined, subject_of(run.capsule.file.plan)));
      report.incidents.back().replay = replay;
      report.incidents.back().story = timeline_text(run.record.story);
    } else if (!run.is_undecided) {
      report.passed.push_back(who);
    }
  }
  const std::string choice = line_of(campaign.choice);
  for (const FailedSeed& failed : result.seeds.totals.failures) {
    const std::string replay = replay_line(failed, campaign.program, choice);
    Json json = record_json(failed.record, failed.quarantined, replay);
    json.update({{"seed", std::to_string(failed.seed)},
                 {"file", failed.file},
                 {"small_file", failed.small_file},
                 {"small", small_json(failed.small)}});
    report.json["failures"].push_back(std::move(json));
    Incident& incident =
        report.incidents.emplace_back(incident_of(failed.record,
                                                  fmt::format("seed {}", failed.seed),
                                                  failed.quarantined,
                                                  *campaign.choice.subject));
    incident.text = failure_text(failed, campaign.program, campaign.choice);
    incident.replay = replay;
    incident.found = failed.record.found;
    incident.story = failed.story;
    if (!failed.small_file.empty())
      incident.story += where_text(campaign.program, failed.small_file);
  }
  return report;
}

}  // namespace holdfast::tools
