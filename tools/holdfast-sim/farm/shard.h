#pragma once

// The files of a sweep.  A sweep is a range of seeds that is divided into shards, so that processes
// on several machines can play it (run one simulation per seed) in parallel.  The processes share a
// folder with these files:
//
//   sweep.json                 the parameters; the first process writes them, the others check them
//   shard-03-of-64.json        the result of a finished shard, which never changes again
//   shard-03-of-64.part.json   the result so far of an unfinished shard
//   capsules/                  for some failed seeds, a file from which the run can be replayed
//
// No locks are needed.  A shard's result depends only on its seeds, every file is written
// atomically (to a temporary file that is synced and renamed), and finished and unfinished shards
// have different file names.  If two processes play the same shard, they only waste time, even over
// NFS.

#include <cstdint>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/run/seeds.h"
#include "tools/holdfast-sim/run/summary.h"

namespace holdfast::tools {

// The parameters that all shards of a sweep must have in common.
struct Sweep {
  // The hash of the program's sources that determine a simulated run.  Only programs with the same
  // hash play identical runs.
  std::string core;
  std::string scenario;
  std::string profile;
  // The command-line arguments that select the scenario (a simulated setup of machines, clients and
  // faults) and its settings.  See arguments_of() in tools/holdfast-sim/base/choice.h.
  std::vector<std::string> arguments;
  // The seeds of the whole sweep and the number of shards.  The index of a particular shard is in
  // ShardResult::shard.
  Seeds seeds;

  bool operator==(const Sweep&) const = default;
};

Sweep make_sweep(const Choice& choice, const Seeds& seeds);

// Describes a parameter in which two sweeps differ, with both values.  Returns an empty string if
// they do not differ.
std::string difference_of(const Sweep& a, const Sweep& b);

// The result of one shard, which may be unfinished.
struct ShardResult {
  Sweep sweep;
  // The index of the shard, counted from 0.
  std::uint64_t shard = 0;
  // The summary of the seeds played so far.  These are always the first `totals.seeds` seeds of
  // the shard.
  Summary totals;
  // True if the shard is finished, so that this result is final.
  bool finished = false;
};

// Joins `words` with spaces.
std::string joined(const std::vector<std::string>& words);

// Returns the seeds of a shard.  Requires: shard < sweep.seeds.shards.
SeedRange range_of(const Sweep& sweep, std::uint64_t shard);

// Describes a shard, for example as "shard 3/64 (seeds 31 to 40)".
std::string shard_text(const Sweep& sweep, std::uint64_t shard);

std::string sweep_path(const std::string& folder);
std::string finished_path(const std::string& folder, const Sweep& sweep, std::uint64_t shard);
std::string part_path(const std::string& folder, const Sweep& sweep, std::uint64_t shard);
std::string plan_files_path(const std::string& folder);

std::string save(const Sweep& sweep);
std::string save(const ShardResult& result);

// These two functions read and parse the file at `path`.  An error message names the file, and says
// what is wrong and what to do.
tl::expected<Sweep, std::string> load_sweep(const std::string& path);
tl::expected<ShardResult, std::string> load_shard(const std::string& path);

}  // namespace holdfast::tools
