#include "tools/holdfast-sim/cli_farm.h"

#include <limits>
#include <random>

#include <fmt/format.h>

#include "sim/plan/text.h"

#include "tools/holdfast-sim/commit.h"

namespace holdfast::tools {
namespace {

constexpr std::uint64_t kSeedsOfRun = 1000;
// Every shard has a file, and names have room for so many digits.
constexpr std::uint64_t kShardsMax = 1'000'000;

// "3/8": the shard, from 0, and how many there are.
void take_shard(Seeds& seeds, const std::string& flag, const std::string& text) {
  const std::size_t slash = text.find('/');
  const auto shard = sim::parse_unsigned(text.substr(0, slash));
  const auto shards = slash == std::string::npos ? std::optional<std::uint64_t>()
                                                 : sim::parse_unsigned(text.substr(slash + 1));
  if (!shard || !shards || *shards == 0 || *shards > kShardsMax) {
    refuse(flag, text, "is not a shard; use I/N, such as 0/8 for the first of eight");
  }
  if (*shard >= *shards) {
    refuse(flag,
           text,
           fmt::format("is beyond the last one; shards count from 0/{} to {}/{}",
                       *shards,
                       *shards - 1,
                       *shards));
  }
  seeds.shard = *shard;
  seeds.shards = *shards;
}

// What all three have.  `name` is the scenario's.
void add_campaign(CLI::App& app, const std::string& name, Campaign& campaign, Later& later) {
  add_scenario(app, name, campaign.choice, later);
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
      "do not play 5 % of the seeds twice");
}

void add_failures(CLI::App& app, Campaign& campaign) {
  add(
      app,
      "--failures",
      [&campaign](const auto& flag, const auto& text) {
        campaign.failures_max = count_of(flag, text);
      },
      "stop after this many failed seeds (default 10)")
      ->type_name("K");
  app.add_option("--out", campaign.out, "folder for the decision files of failures")
      ->type_name("DIR")
      ->capture_default_str();
}

// Sets the default of --annotate, too.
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

// Refuses a range that goes beyond the last seed.
void check_range(const Seeds& seeds) {
  if (seeds.count - 1 > std::numeric_limits<std::uint64_t>::max() - seeds.first) {
    refuse("--seeds",
           std::to_string(seeds.count),
           "goes beyond the last seed; use fewer, or a lower --seed");
  }
}

// --seed, --commit and --seeds.  `first` and `count` say what happens without them.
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
      "the first seed is drawn from this commit: its whole id, or ci for the one that the CI "
      "system names")
      ->type_name("ID|ci")
      ->excludes(seed);
  add(
      app,
      "--seeds",
      [&seeds](const auto& flag, const auto& text) { seeds.count = count_of(flag, text); },
      "how many: S to S+N-1 (" + count + ")")
      ->type_name("N");
}

// Short enough to be typed.
std::uint64_t random_seed() {
  std::random_device device;
  const std::uint64_t high = device() & 0xff;
  return high << 32 | device();
}

void add_shrink_wish(CLI::App& run, RunCommand& command) {
  CLI::Option* yes = run.add_flag_callback(
      "--shrink",
      [&command] { command.shrink = ShrinkWish::kYes; },
      "make the first failure of each kind small (default: on a terminal only)");
  run.add_flag_callback(
         "--no-shrink", [&command] { command.shrink = ShrinkWish::kNo; }, "leave failures as large")
      ->excludes(yes);
  add(
      run,
      "--shrink-budget",
      [&command](const auto& flag, const auto& text) {
        command.shrink_budget = duration_of(flag, text);
      },
      "real time for that (default 60s)")
      ->type_name("T");
}

void add_steering(CLI::App& run, RunCommand& command) {
  CLI::Option* toward =
      run.add_option("--toward",
                     command.toward,
                     "after the first seeds, play of each 16 only the one whose settings have most "
                     "often led to this point, or to those of this source file; may be repeated")
          ->type_name("FILE|POINT")
          ->allow_extra_args(false);
  run.add_option("--changed",
                 command.changed,
                 "steer a fifth of the seeds to the files that this file lists, one on a line, as "
                 "git diff --name-only does")
      ->type_name("FILE")
      ->excludes(toward);
}

}  // namespace

void add_run(CLI::App& app, RunCommand& command, Later& later) {
  CLI::App& run = *app.add_subcommand("run", "play seeds and judge them");
  run.footer(kExitCodes);
  Campaign& campaign = command.campaign;
  Seeds& seeds = campaign.seeds;
  add_campaign(run, "SCENARIO", campaign, later);
  add_seeds(run, seeds, "default: drawn, and printed", "default 1000, or 1 with --seed");
  later.push_back([&run, &seeds, &command] {
    if (!run.parsed()) return;
    const bool given = run.count("--seed") != 0;
    if (!given && seeds.commit.empty()) seeds.first = random_seed();
    const bool single = given && command.toward.empty();
    if (run.count("--seeds") == 0) seeds.count = single ? 1 : kSeedsOfRun;
    check_range(seeds);
  });
  add_steering(run, command);
  add_settings(run, campaign.choice);
  add_failures(run, campaign);
  add_shrink_wish(run, command);
  run.add_flag("--gate-points",
               command.gate_points,
               "fail with 15 if a point that is not tagged rare is not reached");
  run.add_flag(
      "--gate-faults",
      command.gate_faults,
      "fail with 15 if a kind of fault, or a class of them aimed at a role, never strikes");
  run.add_flag_callback(
      "--verbose",
      [&command] { command.detail = Detail::kWhole; },
      "end with a line for every kind of fault, and for every point that was not reached");
  run.add_option(
         "--first", command.first, "play the decision files of this folder before the seeds")
      ->type_name("DIR");
  run.add_option("--quarantine",
                 command.quarantine,
                 "known failures, which are reported but do not fail the run")
      ->type_name("FILE");
  add_reports(run, command.files);
  run.add_option("--html", command.html, "draw the first failure as a page in this file")
      ->type_name("FILE");
}

void add_soak(CLI::App& app, SoakCommand& command, Later& later) {
  CLI::App& soak = *app.add_subcommand(
      "soak",
      "play seeds that this build of the core has not played yet, and record them in the ledger");
  soak.footer(kExitCodes);
  Campaign& campaign = command.campaign;
  campaign.seeds.count = std::numeric_limits<std::uint64_t>::max();
  add_campaign(soak, "SCENARIO", campaign, later);
  soak.add_flag_callback(
      "--resume",
      [&command] { command.resume = Resume::kYes; },
      "continue after the seeds that the ledger lists for this core");
  add(
      soak,
      "--seeds",
      [&campaign](const auto& flag, const auto& text) {
        campaign.seeds.count = count_of(flag, text);
      },
      "how many (default: until the budget is used up, or Ctrl-C)")
      ->type_name("N");
  soak.add_flag("--in-order",
                command.in_order,
                "do not steer the second half of --seeds or --budget to the points that the first "
                "has missed");
  add_failures(soak, campaign);
  soak.add_option("--ledger", command.ledger, "the file to continue")
      ->type_name("FILE")
      ->capture_default_str();
}

void add_sweep(CLI::App& app, SweepCommand& command, Later& later) {
  CLI::App& sweep =
      *app.add_subcommand("sweep", "play one shard of a range of seeds, for many machines");
  sweep.footer(
      "exit codes: 0 the shard is finished (merge reports its failures), 2 bad usage, or the\n"
      "folder cannot be read or written, 14 unfinished: the budget is used up, 130 interrupted;\n"
      "after all but 2 the same command goes on where it was.  See docs/ci/README.md.");
  Campaign& campaign = command.campaign;
  Seeds& seeds = campaign.seeds;
  campaign.failures_max = std::numeric_limits<std::uint64_t>::max();
  add_campaign(sweep, "--scenario", campaign, later);
  add(
      sweep,
      "--shard",
      [&seeds](const auto& flag, const auto& text) { take_shard(seeds, flag, text); },
      "which part of the seeds: shard I, from 0, of N")
      ->type_name("I/N")
      ->required();
  sweep.add_option("--out", command.folder, "the folder of the sweep, the same for all shards")
      ->type_name("DIR")
      ->required();
  add_seeds(sweep, seeds, "default 1", "over all shards together; required");
  later.push_back([&sweep, &seeds] {
    if (!sweep.parsed()) return;
    if (sweep.count("--seeds") == 0) {
      throw CLI::ValidationError("--seeds",
                                 "is missing; say how many seeds all shards play together");
    }
    check_range(seeds);
    if (seeds.shards <= seeds.count) return;
    refuse("--shard",
           fmt::format("{}/{}", seeds.shard, seeds.shards),
           fmt::format("has nothing to play: there are {} seeds; use fewer shards", seeds.count));
  });
  add(
      sweep,
      "--shrink",
      [&command](const auto& flag, const auto& text) {
        command.shrink.reset();
        if (text != "0s") command.shrink = duration_of(flag, text);
      },
      "real time to make an example of each class of failures small (default 60s; 0s: leave them)")
      ->type_name("T");
  add_settings(sweep, campaign.choice);
}

void add_merge(CLI::App& app, MergeCommand& command) {
  CLI::App& merge = *app.add_subcommand("merge", "combine the reports of all shards of a sweep");
  merge.footer(
      "exit codes: 0 all seeds were played and passed, 2 bad usage, 10 to 13 as of run, 14 seeds "
      "are\n"
      "missing; a failure counts more than missing seeds.  See docs/ci/README.md.");
  merge
      .add_option(
          "DIR", command.folders, "the --out folder of the sweep; several are added together")
      ->required();
  add_reports(merge, command.files);
}

}  // namespace holdfast::tools
