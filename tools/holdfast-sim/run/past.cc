#include "tools/holdfast-sim/run/past.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "real/program/interrupt.h"

#include "scenarios/run.h"
#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/pool.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

using Error = tl::unexpected<std::string>;

SeedRecord play_plan_file(const PastPlanFile& capsule,
                          StackPool& stacks,
                          const scenarios::RunHooks& hooks) {
  const scenarios::RunPlan& plan = capsule.file.plan;
  SeedRecord record = record_of(0, plan.world.seed, run(plan, stacks, hooks));
  record.interrupted = hooks.interrupted();
  if (!record.interrupted) {
    record.divergence = divergence_from(capsule.file, capsule.path, record);
  }
  return record;
}

}  // namespace

tl::expected<std::vector<PastPlanFile>, std::string> load_past(const std::string& folder,
                                                               scenarios::Subjects subjects) {
  const auto paths = list_files(folder, "", ".plan");
  if (!paths) return Error(paths.error());
  std::vector<PastPlanFile> capsules;
  for (const std::string& path : *paths) {
    auto file = load_plan_file(path, subjects);
    if (!file) return Error(file.error() + "; fix the file, or remove it from the folder");
    capsules.push_back(
        {.name = std::filesystem::path(path).filename(), .path = path, .file = std::move(*file)});
  }
  return capsules;
}

std::optional<std::vector<PastRun>> play_past(std::vector<PastPlanFile> capsules,
                                              unsigned jobs,
                                              const std::function<void(PastRun&)>& told) {
  std::vector<PastRun> past;
  StackPool stacks;
  if (capsules.empty()) return past;
  Pool pool(
      {.count = capsules.size(), .jobs = jobs, .here = is_debugged()},
      [&](std::uint64_t index, Pool::Dispatcher& dispatcher) {
        dispatcher.begins_run();
        return play_plan_file(capsules[index], stacks, hooks_of(dispatcher));
      },
      [&](const Pool::Death& death) {
        return record_of_death(capsules[death.index].file.plan.world.seed, death.text, death.found);
      });
  while (!pool.over()) {
    if (auto record = pool.next(Duration::milliseconds(100))) {
      PastRun& run = past.emplace_back();
      run.capsule = std::move(capsules[record->index]);
      run.record = std::move(*record);
      run.record.members = member_count(run.capsule.file.plan);
      run.is_undecided = is_unexpectedly_undecided(run.capsule.path, run.record);
      told(run);
    }
    if (interrupt_signal() == 0) continue;
    pool.interrupt();
    return std::nullopt;
  }
  return past;
}

std::string past_text(std::span<const PastRun> past) {
  const auto failed = std::count_if(
      past.begin(), past.end(), [](const PastRun& run) { return run.record.failed(); });
  const auto quarantined = std::count_if(
      past.begin(), past.end(), [](const PastRun& run) { return !run.quarantined.empty(); });
  const auto undecided = std::ranges::count_if(past, &PastRun::is_undecided);
  return fmt::format("{} played: {} passed, {} failed ({} of them quarantined){}",
                     past.size(),
                     std::ssize(past) - failed - undecided,
                     failed,
                     quarantined,
                     undecided == 0 ? "" : fmt::format(", {} undecided", undecided));
}

int exit_code_of(std::span<const PastRun> past) {
  int code = kExitPassed;
  for (const PastRun& run : past)
    if (run.quarantined.empty()) code = heavier_exit(code, run.record.exit_code());
  return code;
}

}  // namespace holdfast::tools
