#include "tools/holdfast-sim/cli_run.h"

#include <limits>
#include <random>

#include "tools/holdfast-sim/commit.h"

namespace holdfast::tools {
namespace {

constexpr std::uint64_t kSeedsOfRun = 1000;

// Returns a random seed of only 40 bits, so that a person can type it.
std::uint64_t random_seed() {
  std::random_device device;
  const std::uint64_t high = device() & 0xff;
  return high << 32 | device();
}

void add_shrinking(CLI::App& run, RunCommand& command) {
  // Options take effect in the order in which they are added, so --shrink-budget overrides this
  // one.
  CLI::Option* longer = run.add_flag_callback(
      "--shrink",
      [&command] { command.shrink_budget = Duration::seconds(60); },
      "shrink for up to 60s instead of 5s");
  run.add_flag_callback(
         "--no-shrink", [&command] { command.shrinks = false; }, "do not shrink failures")
      ->excludes(longer);
  add(
      run,
      "--shrink-budget",
      [&command](const auto& flag, const auto& text) {
        command.shrink_budget = duration_of(flag, text);
      },
      "limit on the real time spent shrinking the first failure of each kind (default 5s in all)")
      ->type_name("T");
}

void add_steering(CLI::App& run, RunCommand& command) {
  CLI::Option* toward =
      run.add_option("--toward",
                     command.toward,
                     "steer toward this coverage point, or those of this source file: after the "
                     "first seeds, run only one seed in 16, the one whose settings have reached "
                     "the target most often; may be repeated")
          ->type_name("FILE|POINT")
          ->allow_extra_args(false);
  run.add_option("--changed",
                 command.changed,
                 "steer a fifth of the seeds toward the source files that this file lists, one per "
                 "line, as git diff --name-only prints them")
      ->type_name("FILE")
      ->excludes(toward);
}

// Adds the options that apply only to holdfast's own log, such as those about coverage points
// (counters on rare paths of its code).
void add_coverage(CLI::App& run, RunCommand& command) {
  add_steering(run, command);
  run.add_flag("--gate-points",
               command.gate_points,
               "exit with 15 if a coverage point that is not tagged rare is never reached");
  run.add_flag("--gate-features",
               command.gate_features,
               "exit with 15 if a public call never succeeds, or two features never occur in the "
               "same run");
  run.add_flag("--gate-refusals",
               command.gate_refusals,
               "exit with 15 if a reason for a server's refusal is never met");
}

}  // namespace

void add_campaign(CLI::App& app, const std::string& name, Campaign& campaign, CommandLine& line) {
  add_scenario(app, name, campaign.choice, line);
  campaign.program = line.program;
  campaign.repeats = repeats_of(*campaign.choice.subject);
  add_jobs(app, campaign.jobs);
  add(
      app,
      "--budget",
      [&campaign](const auto& flag, const auto& text) {
        campaign.seeds.budget = duration_of(flag, text);
      },
      "start no further seed after this much real time")
      ->type_name("T");
  add_profile(app, campaign.choice);
  app.add_flag_callback(
      "--no-double-runs",
      [&campaign] { campaign.repeats = Repeats::kNone; },
      "skip the determinism check, which runs 5 % of the seeds twice");
}

void add_failures(CLI::App& app, Campaign& campaign) {
  add(
      app,
      "--failures",
      [&campaign](const auto& flag, const auto& text) {
        campaign.failures_max = count_of(flag, text);
      },
      "stop after this many failed seeds (default " + std::to_string(campaign.failures_max) + ")")
      ->type_name("K");
  app.add_option("--out", campaign.out, "folder for the plan files of failed runs")
      ->type_name("DIR")
      ->capture_default_str();
}

void add_reports(CLI::App& app, ReportFiles& files) {
  app.add_option("--json", files.json, "write the report to this file, as JSON")->type_name("FILE");
  app.add_option("--junit", files.junit, "write the report to this file, as JUnit XML")
      ->type_name("FILE");
  app.add_option("--summary-markdown",
                 files.markdown,
                 "append the report to this file, as Markdown (for GITHUB_STEP_SUMMARY)")
      ->type_name("FILE");
  files.annotate = running_on_github();
  app.add_flag_callback(
      "--annotate",
      [&files] { files.annotate = true; },
      "print annotations for GitHub: the file and line of each violated check (default where "
      "GITHUB_ACTIONS is true)");
}

void check_range(const Seeds& seeds) {
  if (seeds.count - 1 > std::numeric_limits<std::uint64_t>::max() - seeds.first) {
    refuse("--seeds",
           std::to_string(seeds.count),
           "goes beyond the last seed; use fewer, or a lower --seed");
  }
}

void add_seeds(CLI::App& app, Seeds& seeds, const std::string& first, const std::string& count) {
  CLI::Option* seed = add(
      app,
      "--seed",
      [&seeds](const auto& flag, const auto& text) { seeds.first = seed_of(flag, text); },
      "the first seed (" + first + ")");
  seed->type_name("S");
  add(
      app,
      "--commit",
      [&seeds](const auto& flag, const auto& text) {
        const auto commit = find_commit(text);
        if (!commit) refuse(flag, text, commit.error());
        seeds.commit = *commit;
        seeds.first = first_seed_of(*commit);
      },
      "derive the first seed from this commit: its full id, or ci for the commit that the CI "
      "system names")
      ->type_name("ID|ci")
      ->excludes(seed);
  add(
      app,
      "--seeds",
      [&seeds](const auto& flag, const auto& text) { seeds.count = count_of(flag, text); },
      "the number of seeds, which are S to S+N-1 (" + count + ")")
      ->type_name("N");
}

namespace {

void set_default_seeds(const CLI::App& run, RunCommand& command, bool is_fixed) {
  Seeds& seeds = command.campaign.seeds;
  const bool given = run.count("--seed") != 0;
  const bool from_one = is_fixed || command.campaign.choice.scenario->planted;
  if (!given && seeds.commit.empty()) seeds.first = from_one ? 1 : random_seed();
  const bool single = given && command.toward.empty() && !is_fixed;
  if (run.count("--seeds") == 0) seeds.count = single ? 1 : kSeedsOfRun;
  check_range(seeds);
}

}  // namespace

void add_run(CommandLine& line, RunCommand& command) {
  CLI::App& run = *line.app.add_subcommand(
      "run", "run a scenario with many seeds, and check each run with the judges");
  run.footer(std::string(kExitCodes) + kUntestedExitCode);
  Campaign& campaign = command.campaign;
  Seeds& seeds = campaign.seeds;
  add_campaign(run, "SCENARIO", campaign, line);
  const scenarios::Subject& subject = *campaign.choice.subject;
  campaign.failures_max = 1;
  // A program that tests a user's protocol runs the seeds 1 to 1000 by default, not random ones.
  const bool is_fixed = !subject.runs_log();
  add_seeds(
      run,
      seeds,
      is_fixed ? "default 1" : "default: chosen at random and printed, or 1 for a planted bug",
      is_fixed ? "default 1000" : "default 1000, or 1 with --seed");
  // The default seeds depend on the scenario.  `line.later` lists functions that run in order after
  // parsing, so this one is appended behind the function that looks the scenario up by its name.
  run.callback([&line, &run, &command, is_fixed] {
    line.later.push_back([&run, &command, is_fixed] { set_default_seeds(run, command, is_fixed); });
    // With a report file, a run of holdfast's own code goes on after the first failure, because the
    // programs that read such reports expect all failures.
    const ReportFiles& files = command.files;
    const bool reports = !(files.json + files.junit + files.markdown).empty();
    if (reports && run.count("--failures") == 0 &&
        command.campaign.choice.subject->code_digest() == 0)
      command.campaign.failures_max = Campaign().failures_max;
  });
  if (subject.runs_log()) add_coverage(run, command);
  add_settings(run, campaign.choice);
  add_failures(run, campaign);
  if (subject.code_digest() == 0) {
    run.get_option("--failures")
        ->description("stop after this many failed seeds (default 1, or 10 with a report file)");
  }
  add_shrinking(run, command);
  run.add_flag(
      "--gate-faults",
      command.gate_faults,
      "exit with 15 if a kind of fault, or a class of faults aimed at a role, is never injected");
  run.add_flag_callback(
      "--verbose",
      [&command] { command.detail = Detail::kWhole; },
      "also print later violations, longer timelines, what a shrunk failure needs, and all "
      "statistics");
  run.add_option("--first", command.first, "replay the plan files in this folder before the seeds")
      ->type_name("DIR");
  run.add_option("--quarantine",
                 command.quarantine,
                 "a file of known failures, which are reported but do not fail the run")
      ->type_name("FILE");
  add_reports(run, command.files);
  run.add_flag("--trace", command.trace, "print every event, frame and fault of the first failure");
  run.add_option("--html", command.html, "write the first failure as an HTML page to this file")
      ->type_name("FILE");
}

}  // namespace holdfast::tools
