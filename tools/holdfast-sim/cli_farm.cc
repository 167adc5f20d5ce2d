#include "tools/holdfast-sim/cli_farm.h"

#include <limits>

#include <fmt/format.h>

#include "sim/plan/text.h"

#include "tools/holdfast-sim/cli_run.h"

namespace holdfast::tools {
namespace {

// The number of shards is limited because every shard has a file of its own.
constexpr std::uint64_t kShardsMax = 1'000'000;

// Parses a shard such as "3/8", which gives the shard's number (from 0) and the count of shards.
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

}  // namespace

void add_soak(CommandLine& line, SoakCommand& command) {
  CLI::App& soak = *line.app.add_subcommand(
      "soak",
      "run seeds that have not been run with this source hash, and record them in the ledger");
  soak.footer(std::string(kExitCodes) + kUntestedExitCode);
  Campaign& campaign = command.campaign;
  campaign.seeds.count = std::numeric_limits<std::uint64_t>::max();
  add_campaign(soak, "SCENARIO", campaign, line);
  soak.add_flag_callback(
      "--resume",
      [&command] { command.resume = Resume::kYes; },
      "continue after the seeds that the ledger lists for this source hash");
  add(
      soak,
      "--seeds",
      [&campaign](const auto& flag, const auto& text) {
        campaign.seeds.count = count_of(flag, text);
      },
      "the number of seeds (default: until the budget is used up, or Ctrl-C)")
      ->type_name("N");
  soak.add_flag("--in-order",
                command.in_order,
                "do not steer the second half of --seeds or --budget toward the coverage points "
                "that the first half missed");
  add_failures(soak, campaign);
  soak.add_option("--ledger", command.ledger, "the ledger file to add to")
      ->type_name("FILE")
      ->capture_default_str();
}

void add_sweep(CommandLine& line, SweepCommand& command) {
  CLI::App& sweep = *line.app.add_subcommand(
      "sweep", "run one shard of a range of seeds that is split over many machines");
  sweep.footer(
      "exit codes: 0 the shard is finished (merge reports its failures), 2 bad usage, or the\n"
      "folder cannot be read or written, 14 unfinished: the budget is used up, 130 interrupted;\n"
      "after all but 2 the same command continues where it stopped.  See docs/ci/README.md.");
  Campaign& campaign = command.campaign;
  Seeds& seeds = campaign.seeds;
  campaign.failures_max = std::numeric_limits<std::uint64_t>::max();
  add_campaign(sweep, "--scenario", campaign, line);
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
  add_seeds(sweep, seeds, "default 1", "the number of seeds of all shards together; required");
  line.later.push_back([&sweep, &seeds] {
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
      "limit on the real time spent shrinking one example of each class of failures (default 60s; "
      "0s: do not shrink)")
      ->type_name("T");
  add_settings(sweep, campaign.choice);
}

void add_merge(CommandLine& line, MergeCommand& command) {
  CLI::App& merge =
      *line.app.add_subcommand("merge", "combine the reports of all shards of a sweep");
  merge.footer(
      "exit codes: 0 all seeds were played and passed, 2 bad usage, 10 to 13 as for run, 14 seeds\n"
      "are missing or too many are undecided; a failure takes precedence over 14.\n"
      "See docs/ci/README.md.");
  merge
      .add_option(
          "DIR", command.folders, "the --out folder of the sweep; several folders are combined")
      ->required();
  add_reports(merge, command.files);
  command.subjects = line.subjects;
  command.program = line.program;
}

}  // namespace holdfast::tools
