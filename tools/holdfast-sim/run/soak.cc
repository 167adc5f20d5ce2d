#include "tools/holdfast-sim/run/soak.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <limits>
#include <optional>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include "protocol/env/hash.h"

#include "real/program/build.h"
#include "real/program/files.h"
#include "real/wire/descriptor.h"

#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/judges_off.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/run/date.h"
#include "tools/holdfast-sim/run/guide.h"
#include "tools/holdfast-sim/run/ledger.h"
#include "tools/holdfast-sim/run/points.h"
#include "tools/holdfast-sim/run/report.h"

namespace holdfast::tools {
namespace {

using End = CampaignResult::End;

// Keeps two `soak` commands from using one ledger (the file that records which seeds were run),
// since both would run the same seeds.  The lock is on the ledger's folder, so that no lock file is
// left behind.
class LedgerLock {
 public:
  explicit LedgerLock(const std::string& ledger) {
    const auto folder = std::filesystem::absolute(ledger).parent_path();
    file_ = real::open_descriptor(folder, O_RDONLY | O_DIRECTORY);
    held_ = exists() && ::flock(file_.get(), LOCK_EX | LOCK_NB) == 0;
  }

  bool exists() const { return file_.is_open(); }

  bool held() const { return held_; }

 private:
  real::Descriptor file_;
  bool held_ = false;
};

std::string result_text(const Summary& totals) {
  if (totals.failed == 0) {
    return totals.undecided == 0 ? "passed"
                                 : fmt::format("passed ({} undecided)", totals.undecided);
  }
  std::string text = "failed:";
  for (const FailedSeed& failed : totals.failures)
    text += fmt::format(" {} {}", exit_name(failed.record.exit_code()), failed.seed);
  return text;
}

bool has_end(const Seeds& seeds) {
  return seeds.budget || seeds.count != std::numeric_limits<std::uint64_t>::max();
}

class Soak {
 public:
  Soak(const SoakCommand& command, Ledger ledger)
      : command_(command),
        before_(std::move(ledger)),
        campaign_(command.campaign),
        guide_(campaign_.choice) {
    range_.date = today();
    range_.core = source_hash(campaign_.choice.subject->code_digest());
    range_.scenario = std::string(campaign_.choice.scenario->name);
    range_.profile = std::string(name_of(campaign_.choice.profile));
    range_.first = before_.next_seed(range_);
    // A soak (a long run of new seeds) continues one sequence of seeds, whose start is derived from
    // the hash of the sources.  The seeds that earlier soaks have run count as done.
    Seeds& seeds = campaign_.seeds;
    seeds.first = Ledger::first_seed_of(range_.core);
    seeds.done = range_.first - seeds.first;
    seeds.count = seeds.done +
                  std::min(seeds.count, std::numeric_limits<std::uint64_t>::max() - range_.first);
    campaign_.on_interrupt = Campaign::OnInterrupt::kFinishRuns;
    // This callback saves the progress in the ledger, the file that records which seeds were run.
    // It returns true (go on) even if the write fails, because the next write may succeed.
    campaign_.keep = [this](const CampaignResult& result) {
      problem_ = write_file(command_.ledger, after(result.totals).format());
      return true;
    };
  }

  int run() {
    const SoakTotal done = before_.total(range_);
    if (done.seeds != 0 && command_.resume == Resume::kNo) {
      return complain("soak",
                      fmt::format("{} has {} seeds of source hash {}, {} and profile {} already; "
                                  "add --resume to continue after them",
                                  command_.ledger,
                                  grouped(done.seeds),
                                  hex16(range_.core),
                                  range_.scenario,
                                  range_.profile));
    }
    print_banner(campaign_, fmt::format("seeds from {} on", range_.first));
    print_text("ledger {}\n", command_.ledger);
    std::fflush(stdout);
    CampaignResult result = has_halves() ? play_halves() : play(campaign_);
    if (result.end == End::kInvalid) return complain("soak", result.problem);
    campaign_.keep(result);
    const SoakTotal total = after(result.totals).total(range_);
    if (first_half_) {
      print_text("{}\n", guide_.summary());
      const std::uint64_t fingerprint = mix(first_half_->fingerprint, result.totals.fingerprint);
      result.totals = *first_half_ += result.totals;
      result.totals.fingerprint = fingerprint;
    }
    print_text("{}{}this source hash, {}, profile {}, in all: {}\n",
               summary_text(result.totals, Detail::kWhole),
               left_out_text(*campaign_.choice.subject, range_.profile),
               range_.scenario,
               range_.profile,
               to_string(total));
    std::fflush(stdout);
    int code = result.exit_code();
    if (code == kExitPassed && !gate(result.totals)) code = kExitPoints;
    if (code == kExitPassed) {
      const Shortfall shortfall = shortfall_of(result.totals, campaign_.choice.profile);
      print_text("{}", bulleted(shortfall.lines, ""));
      code = shortfall.exit_code;
    }
    return complain("soak", problem_, code);
  }

 private:
  bool has_halves() const {
    const Seeds& seeds = command_.campaign.seeds;
    return !command_.in_order && has_end(seeds) && seeds.count / 2 >= Guide::kLearning &&
           !points_to_reach({}, *campaign_.choice.scenario).empty();
  }

  // Runs half of the seeds in order.  If those miss required coverage points, the other half is
  // picked for its chance to reach them, and gets its own row in the ledger (the record of seeds
  // run).  Returns the result for the last row.
  CampaignResult play_halves() {
    Campaign half = campaign_;
    half.guide = &guide_;
    half.seeds.count -= half.seeds.left().count / 2;
    if (half.seeds.budget) half.seeds.budget = *half.seeds.budget / 2;
    CampaignResult first = play(half);
    if (first.end != End::kAll && first.end != End::kBudget) return first;
    Campaign rest = campaign_;
    rest.seeds.done += first.totals.seeds;
    if (rest.seeds.budget) {
      const auto spent = static_cast<std::int64_t>(first.totals.real_ns);
      rest.seeds.budget = *rest.seeds.budget - Duration::nanoseconds(spent);
      if (*rest.seeds.budget <= Duration()) return first;
    }
    const Targets missed = points_to_reach(first.totals.points, *campaign_.choice.scenario);
    if (missed.empty() || first.totals.seeds < Guide::kLearning) return play(rest, first.totals);

    campaign_.keep(first);
    before_ = after(first.totals);
    range_.first += first.totals.seeds;
    range_.among = Guide::kAmong;
    guide_.set({.targets = missed, .once = true});
    rest.guide = &guide_;
    rest.failures_max -= first.totals.failed;
    first_half_ = std::move(first.totals);
    return play(rest);
  }

  // Returns false if a soak with enough seeds has missed a coverage point that the scenario must
  // reach, which means that the scenario is too weak.
  bool gate(const Summary& totals) const {
    const scenarios::Scenario& scenario = *campaign_.choice.scenario;
    if (totals.seeds < seeds_to_reach(scenario)) return true;
    const std::string missed = missed_points(totals.points, scenario);
    if (missed.empty()) return true;
    print_text("coverage points that {} seeds did not reach, rare ones included:\n{}",
               grouped(totals.seeds),
               missed);
    return false;
  }

  Ledger after(const Summary& totals) const {
    Ledger ledger = before_;
    if (totals.seeds == 0) return ledger;
    SoakRange range = range_;
    range.seeds = totals.seeds;
    range.events = totals.events;
    range.simulated_s = totals.simulated_ns / 1'000'000'000;
    range.result = result_text(totals);
    ledger.add(range, totals.faults);
    return ledger;
  }

  const SoakCommand& command_;
  // `before_` holds the recorded ranges of seeds, without the range that is being run now.
  Ledger before_;
  Campaign campaign_;
  Guide guide_;
  // `first_half_` holds the totals of the first half of the seeds.  It is set only if the second
  // half is picked to reach the coverage points that the first half missed.
  std::optional<Summary> first_half_;
  SoakRange range_;
  std::string problem_;
};

int soak_scenario(const SoakCommand& command) {
  std::string text;
  if (std::filesystem::exists(command.ledger)) {
    const auto content = read_text(command.ledger, kListBytesMax);
    if (!content) return complain("soak", content.error());
    text = *content;
  }
  auto ledger = Ledger::parse(text);
  if (!ledger) return complain("soak", command.ledger + ", " + ledger.error());
  return Soak(command, std::move(*ledger)).run();
}

}  // namespace

int soak_command(const SoakCommand& command) {
  if (command.campaign.choice.is_first_of_several && !has_end(command.campaign.seeds)) {
    return complain("soak",
                    "the first simulation would never stop, so the others would never be "
                    "played; add --budget or --seeds, or name one simulation");
  }
  if (command.campaign.choice.scenario->planted) {
    return complain("soak",
                    fmt::format("{} has a bug planted in it; soak is for scenarios that must pass",
                                command.campaign.choice.scenario->name));
  }
  const LedgerLock lock(command.ledger);
  if (!lock.exists()) {
    return complain("soak", "--ledger " + command.ledger + ": there is no such folder");
  }
  if (!lock.held()) {
    return complain(
        "soak",
        command.ledger +
            " is in use by another soak; wait until it ends, or name another file with --ledger");
  }
  SoakCommand each = command;
  for (Campaign& campaign : campaigns_of(command.campaign)) {
    each.campaign = std::move(campaign);
    if (const int code = soak_scenario(each); code != kExitPassed) return code;
  }
  return kExitPassed;
}

}  // namespace holdfast::tools
