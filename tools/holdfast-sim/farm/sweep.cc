#include "tools/holdfast-sim/farm/sweep.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "real/program/files.h"
#include "real/program/interrupt.h"

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/farm/shard.h"
#include "tools/holdfast-sim/run/report.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;
using Error = tl::unexpected<std::string>;
using End = CampaignResult::End;

// A shard keeps this many failed runs of each class of failure as examples.
constexpr std::uint64_t kExamplesMax = 3;

bool exists(const std::string& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

// Returns advice if this process may not write into the folder or create it, or else an empty
// string.
std::string permission_problem(const std::string& folder) {
  std::error_code ignored;
  fs::path nearest = fs::absolute(folder, ignored);
  while (!exists(nearest.string()) && nearest.has_relative_path())
    nearest = nearest.parent_path();
  if (::access(nearest.c_str(), W_OK) == 0 || errno != EACCES) return "";
  return fmt::format(
      "\nThis process runs as user {0} and group {1}, and may not write to '{2}'.  Name another "
      "folder with --out,\nor give that user write access.  In Kubernetes, set "
      "securityContext.fsGroup of the pod to {1}",
      ::getuid(),
      ::getgid(),
      nearest.string());
}

// Writes the sweep's description into the folder, or compares it with the one that is there.
// Returns an error message, or an empty string.
std::string join(const std::string& folder, const Sweep& sweep) {
  const std::string path = sweep_path(folder);
  if (!exists(path)) {
    // Other processes may write the file at the same time.  The last write wins, so every process
    // reads the file again below.
    if (std::string problem = write_file(path, save(sweep)); !problem.empty()) return problem;
  }
  const auto there = load_sweep(path);
  if (!there) return there.error();
  const std::string difference = difference_of(sweep, *there);
  if (difference.empty()) return "";
  return fmt::format(
      "'{}' holds another sweep: here {} there; use another --out, or remove that "
      "folder",
      folder,
      difference);
}

class Shard {
 public:
  explicit Shard(const SweepCommand& command)
      : command_(command),
        campaign_(command.campaign),
        result_({.sweep = make_sweep(campaign_.choice, campaign_.seeds),
                 .shard = campaign_.seeds.shard}),
        text_(shard_text(result_.sweep, result_.shard)),
        finished_path_(finished_path(command.folder, result_.sweep, result_.shard)),
        part_path_(part_path(command.folder, result_.sweep, result_.shard)) {
    campaign_.examples_max = kExamplesMax;
    campaign_.out = plan_files_path(command.folder);
    campaign_.on_interrupt = Campaign::OnInterrupt::kFinishRuns;
    // Progress is saved at this interval, so that little work is lost if the machine fails.
    campaign_.keep_every = Duration::seconds(3);
    campaign_.keep = [this](const CampaignResult& so_far) { return keep(so_far); };
  }

  int run() {
    const auto first = plan_of(campaign_.choice, campaign_.seeds.left().first);
    if (!first) return complain("sweep", first.error());
    if (std::string problem = join(command_.folder, result_.sweep); !problem.empty()) {
      return complain("sweep", problem + permission_problem(command_.folder));
    }
    if (exists(finished_path_)) return leave_finished();
    if (exists(part_path_)) {
      auto there = load_own(part_path_);
      if (!there) return complain("sweep", there.error());
      result_ = std::move(*there);
    }
    print_banner(campaign_, text_);
    if (result_.totals.seeds != 0) print_text("goes on after {}\n", came_out(result_.totals));
    std::fflush(stdout);
    // This early write detects an unwritable folder before any seed is played.
    if (std::string problem = flush(); !problem.empty())
      return complain("sweep", problem + permission_problem(command_.folder));
    campaign_.seeds.done = result_.totals.seeds;
    if (campaign_.seeds.left().count != 0) {
      CampaignResult played = play(campaign_, std::move(result_.totals));
      if (played.end == End::kInvalid) return complain("sweep", played.problem);
      if (overtaken_) {
        print_text("another process has finished {}\n", text_);
        remove_part();
        return kExitPassed;
      }
      if (problem_.empty()) problem_ = played.problem;
      if (!problem_.empty()) return give_up(problem_);
      result_.totals = std::move(played.totals);
      campaign_.seeds.done = result_.totals.seeds;
      if (campaign_.seeds.left().count != 0) {
        return leave_unfinished(played.end == End::kInterrupted ? 128 + interrupt_signal()
                                                                : kExitUnfinished);
      }
    }
    const bool all_are_small = shrink_examples();
    if (!problem_.empty()) return give_up(problem_);
    return all_are_small ? finish() : leave_unfinished(128 + interrupt_signal());
  }

 private:
  // Loads a shard's file, and fails if the file belongs to another sweep or shard.
  tl::expected<ShardResult, std::string> load_own(const std::string& path) const {
    auto there = load_shard(path);
    if (!there) return there;
    const std::string difference = difference_of(result_.sweep, there->sweep);
    if (difference.empty() && there->shard == result_.shard) return there;
    return Error(
        fmt::format("'{}' belongs to another sweep or shard ({}); remove it, or use another --out",
                    path,
                    difference.empty() ? fmt::format("shard {}", there->shard) : difference));
  }

  int leave_finished() const {
    const auto there = load_own(finished_path_);
    if (!there) return complain("sweep", there.error());
    print_text("{} is finished already: {}\n", text_, came_out(there->totals));
    return kExitPassed;
  }

  static std::string came_out(const Summary& totals) {
    return fmt::format("{} ({})", count_text(totals.seeds, "seed"), outcome_text(totals));
  }

  // Saves the progress, unless another process on the same shard has saved more.  Returns an error
  // message, or an empty string.
  std::string flush() const {
    if (exists(part_path_)) {
      const auto there = load_own(part_path_);
      if (there && there->totals.seeds > result_.totals.seeds) return "";
    }
    return write_file(part_path_, save(result_));
  }

  // Saves the progress.  Returns false if another process has finished the shard, or on an error.
  bool keep(const CampaignResult& so_far) {
    overtaken_ = exists(finished_path_);
    problem_ = so_far.problem;
    if (overtaken_ || !problem_.empty()) return false;
    result_.totals = so_far.totals;
    problem_ = flush();
    return problem_.empty();
  }

  int leave_unfinished(int code) const {
    if (std::string problem = flush(); !problem.empty()) return give_up(problem);
    print_text("{} is unfinished: {}; the same command goes on\n", text_, came_out(result_.totals));
    return code;
  }

  static int give_up(const std::string& problem) {
    return complain("sweep",
                    problem +
                        "\n"
                        "Seeds played since the last file are lost; once the problem is fixed, "
                        "the same command continues");
  }

  // Shrinks one example of each class of failure.  Returns false after an interrupt or an error.
  bool shrink_examples() {
    std::set<FailureClass> seen;
    for (FailedSeed& failed : result_.totals.failures) {
      if (!command_.shrink || !seen.insert(failed.what).second) continue;
      if (failed.file.empty() || !failed.small_file.empty()) continue;
      FailedSeed small = failed;
      const auto shrunk =
          shrink_failure(small,
                         campaign_.choice,
                         {.jobs = campaign_.jobs, .budget = command_.shrink, .progress = false});
      // The result of an interrupted shrink is dropped, because the run could become smaller still.
      if (interrupt_signal() != 0) return false;
      if (!shrunk) {
        print_text("seed {} was not shrunk: {}\n", failed.seed, shrunk.error());
        continue;
      }
      failed = std::move(small);
      print_text("seed {} shrunk: {} to {}: {}\n",
                 failed.seed,
                 to_string(shrunk->before),
                 to_string(shrunk->after),
                 failed.small_file);
      std::fflush(stdout);
      problem_ = flush();
      if (!problem_.empty()) return false;
    }
    return true;
  }

  // Deletes the file with the shard's partial results.  An error is ignored, because readers prefer
  // the file with the final results if both exist.
  void remove_part() const {
    std::error_code ignored;
    fs::remove(part_path_, ignored);
  }

  int finish() {
    result_.finished = true;
    if (std::string problem = write_file(finished_path_, save(result_)); !problem.empty()) {
      return give_up(problem);
    }
    remove_part();
    print_text("{} is finished: {}\n", text_, came_out(result_.totals));
    return kExitPassed;
  }

  const SweepCommand& command_;
  Campaign campaign_;
  ShardResult result_;
  const std::string text_;
  const std::string finished_path_;
  const std::string part_path_;
  std::string problem_;
  bool overtaken_ = false;
};

}  // namespace

int sweep_command(const SweepCommand& command) {
  if (command.campaign.choice.is_first_of_several) {
    return complain("sweep",
                    "a sweep is about one simulation, and this program has several; name one with "
                    "--scenario (`list --names` prints them), and give each its own --out");
  }
  return Shard(command).run();
}

}  // namespace holdfast::tools
