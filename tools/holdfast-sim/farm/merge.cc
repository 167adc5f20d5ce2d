#include "tools/holdfast-sim/farm/merge.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <fmt/format.h>

#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;
using Error = tl::unexpected<std::string>;

// The end of a range of seeds may be 2^64, which needs more than 64 bits.
using Wide = unsigned __int128;

Wide end_of(const SeedRange& range) {
  return Wide{range.first} + range.count;
}

// A sweep divides a range of seeds into shards, each with a file of results.  A Result is one such
// file.
struct Result {
  std::string path;
  ShardResult shard;
  SeedRange range;
};

struct Folder {
  std::string path;
  Sweep sweep;
  std::vector<Result> results;
};

tl::expected<Folder, std::string> load_folder(const std::string& path, Merged& merged) {
  std::error_code ignored;
  if (!fs::is_directory(path, ignored)) {
    return Error(fmt::format("'{}' is not a folder; name the --out folder of a sweep", path));
  }
  if (!fs::exists(sweep_path(path), ignored)) {
    return Error(fmt::format(
        "'{}' is not the folder of a sweep: it has no sweep.json; name the --out folder of a sweep",
        path));
  }
  const auto sweep = load_sweep(sweep_path(path));
  if (!sweep) return Error(sweep.error());
  auto paths = list_files(path, "shard-", ".json");
  if (!paths) return Error(paths.error());
  // A finished shard may still have a file with its earlier, partial results.  That file sorts
  // directly after the one with the final results, so std::unique() below drops it.
  const auto same_shard = [](const std::string& a, const std::string& b) {
    return fs::path(a).stem().stem() == fs::path(b).stem().stem();
  };
  paths->erase(std::unique(paths->begin(), paths->end(), same_shard), paths->end());
  Folder folder{.path = path, .sweep = *sweep, .results = {}};
  for (const std::string& file : *paths) {
    auto shard = load_shard(file);
    if (!shard) {
      merged.refused.push_back(shard.error());
      continue;
    }
    const std::string difference = difference_of(shard->sweep, *sweep);
    if (difference.empty()) {
      const SeedRange range = range_of(shard->sweep, shard->shard);
      folder.results.push_back({.path = file, .shard = std::move(*shard), .range = range});
    } else {
      merged.refused.push_back(fmt::format(
          "'{}' belongs to another sweep than its folder: {}; remove it", file, difference));
    }
  }
  return folder;
}

// Returns why the results of two folders cannot be added up, or an empty string if they can.
std::string incomparable(const Folder& a, const Folder& b) {
  Sweep like = b.sweep;
  like.seeds = a.sweep.seeds;
  const std::string difference = difference_of(a.sweep, like);
  if (difference.empty()) return "";
  return fmt::format(
      "'{}' and '{}' do not add up: {}; merge them separately", a.path, b.path, difference);
}

class Merger {
 public:
  explicit Merger(Merged& merged) : merged_(merged) {}

  void run(std::vector<Folder> folders) {
    count_asked(folders);
    for (Folder& folder : folders)
      for (Result& result : folder.results)
        results_.push_back(std::move(result));
    // Results are sorted by their first seed.  On a tie, the one with the most seeds comes first,
    // because only the first of several overlapping results is counted.
    std::stable_sort(results_.begin(), results_.end(), [](const Result& a, const Result& b) {
      if (a.range.first != b.range.first) return a.range.first < b.range.first;
      return a.shard.totals.seeds > b.shard.totals.seeds;
    });
    for (const Result& result : results_)
      take(result);
    std::vector<Sweep> seen;
    for (const Folder& folder : folders) {
      if (std::find(seen.begin(), seen.end(), folder.sweep) != seen.end()) continue;
      seen.push_back(folder.sweep);
      for (std::uint64_t shard = 0; shard < folder.sweep.seeds.shards; ++shard)
        look_for(folder.sweep, shard);
    }
  }

 private:
  void count_asked(const std::vector<Folder>& folders) {
    std::vector<SeedRange> ranges;
    for (const Folder& folder : folders)
      ranges.push_back({.first = folder.sweep.seeds.first, .count = folder.sweep.seeds.count});
    std::sort(ranges.begin(), ranges.end(), [](const SeedRange& a, const SeedRange& b) {
      return a.first < b.first;
    });
    Wide counted = 0;
    for (const SeedRange& range : ranges) {
      const Wide from = std::max(counted, Wide{range.first});
      if (end_of(range) <= from) continue;
      merged_.asked += static_cast<std::uint64_t>(end_of(range) - from);
      counted = end_of(range);
    }
  }

  // Adds a result to the totals, unless some of its seeds were already counted.
  void take(const Result& result) {
    const Summary& totals = result.shard.totals;
    if (totals.seeds == 0) return;
    if (last_ != nullptr && result.range.first < covered_) {
      merged_.overlapping.push_back(
          fmt::format("'{}' has seeds of '{}', which are counted there", result.path, last_->path));
      const bool same = result.range == last_->range && result.shard.finished;
      if (same && totals.digest != last_->shard.totals.digest) {
        merged_.contradictions.push_back(
            fmt::format("'{}' and '{}' cover the same seeds, but have different results",
                        last_->path,
                        result.path));
      }
      return;
    }
    last_ = &result;
    counted_.push_back({.first = result.range.first, .count = totals.seeds});
    covered_ = end_of(counted_.back());
    merged_.totals += totals;
  }

  // Returns how many seeds of `range` were counted.
  std::uint64_t counted_of(const SeedRange& range) const {
    Wide sum = 0;
    for (const SeedRange& each : counted_) {
      const Wide from = std::max(Wide{range.first}, Wide{each.first});
      const Wide to = std::min(end_of(range), end_of(each));
      if (from < to) sum += to - from;
    }
    return static_cast<std::uint64_t>(sum);
  }

  void look_for(const Sweep& sweep, std::uint64_t shard) {
    const SeedRange range = range_of(sweep, shard);
    const std::uint64_t counted = counted_of(range);
    ++merged_.shards;
    if (counted == range.count) {
      ++merged_.shards_finished;
    } else if (counted == 0) {
      merged_.missing.push_back(shard_text(sweep, shard));
    } else {
      merged_.unfinished.push_back(fmt::format(
          "{}: {} of {} seeds", shard_text(sweep, shard), grouped(counted), grouped(range.count)));
    }
  }

  Merged& merged_;
  std::vector<Result> results_;
  std::vector<SeedRange> counted_;
  // `last_` is the result that was counted last, and `covered_` is the end of its seeds.
  const Result* last_ = nullptr;
  Wide covered_ = 0;
};

}  // namespace

tl::expected<Merged, std::string> merge(const std::vector<std::string>& paths) {
  Merged merged;
  std::vector<Folder> folders;
  for (const std::string& path : paths) {
    auto folder = load_folder(path, merged);
    if (!folder) return Error(folder.error());
    folders.push_back(std::move(*folder));
    const std::string problem = incomparable(folders.front(), folders.back());
    if (!problem.empty()) return Error(problem);
  }
  merged.sweep = folders.front().sweep;
  Merger(merged).run(std::move(folders));
  std::ranges::stable_sort(merged.totals.failures, {}, &FailedSeed::seed);
  return merged;
}

int exit_code_of(const Merged& merged) {
  const int code =
      heavier_exit(merged.totals.exit_code(),
                   merged.contradictions.empty() ? kExitPassed : kExitNotDeterministic);
  if (code != kExitPassed) return code;
  return merged.totals.seeds == merged.asked ? shortfall_of(merged).exit_code : kExitUnfinished;
}

Shortfall shortfall_of(const Merged& merged) {
  const bool is_beyond = merged.sweep.profile == name_of(sim::Profile::kBeyond);
  return shortfall_of(merged.totals, is_beyond ? sim::Profile::kBeyond : sim::Profile::kDefault);
}

int merge_command(const MergeCommand& command) {
  auto merged = merge(command.folders);
  if (!merged) return complain("merge", merged.error());
  const auto* const named = find_subject(command.subjects, merged->sweep.scenario);
  merged->subject = named != nullptr ? named : command.subjects.front();
  print_text("{}", summary_text(*merged, command.program));
  const Report report = report_of(*merged, command.program);
  return complain("merge", publish(report, command.files), report.exit_code);
}

}  // namespace holdfast::tools
