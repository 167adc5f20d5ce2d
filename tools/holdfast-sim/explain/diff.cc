#include "tools/holdfast-sim/explain/diff.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "real/program/interrupt.h"

#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/timeline_text.h"
#include "tools/holdfast-sim/explain/plan_runner.h"

namespace holdfast::tools {
namespace {

constexpr int kExitDiffer = 1;
constexpr std::size_t kBefore = 5;

std::string line_or_end(const std::vector<scenarios::TimelineLine>& lines, std::size_t at) {
  return at < lines.size() ? line_text(lines[at]) : "  (end of the run)";
}

void print_parting(const DiffCommand& command,
                   const std::vector<scenarios::TimelineLine>& first,
                   const std::vector<scenarios::TimelineLine>& second,
                   std::size_t at) {
  print_text("the runs differ after {}\n", count_text(at, "equal line"));
  for (std::size_t i = at - std::min(at, kBefore); i < at; ++i)
    print_text("  {}\n", line_text(first[i]));
  print_text("{}:\n  {}\n{}:\n  {}\n",
             command.first,
             line_or_end(first, at),
             command.second,
             line_or_end(second, at));
}

}  // namespace

int diff_command(const DiffCommand& command) {
  std::vector<scenarios::RunPlan> plans;
  for (const std::string& what : {command.first, command.second}) {
    auto file = load_run(what, command.choice);
    if (!file) return complain("diff", file.error());
    plans.push_back(std::move(file->plan));
  }
  PlanRunner plan_runner({.jobs = command.jobs, .budget = {}});
  const auto records = plan_runner.play_all(plans, PlanRunner::Until::kEndTold);
  if (records.size() < plans.size()) {
    print_text("interrupted\n");
    return 128 + interrupt_signal();
  }
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (records[i].crash.empty()) continue;
    return complain("diff",
                    fmt::format("the process that played {} died, so that there is nothing to "
                                "compare; replay --trace shows the run up to that event\n"
                                "{}",
                                i == 0 ? command.first : command.second,
                                records[i].crash));
  }
  const std::vector<scenarios::TimelineLine>& first = records[0].events.lines;
  const std::vector<scenarios::TimelineLine>& second = records[1].events.lines;
  const auto same = [&](const scenarios::TimelineLine& a, const scenarios::TimelineLine& b) {
    return command.ignore_times ? is_same_event(a, b) : line_text(a) == line_text(b);
  };
  const auto at =
      static_cast<std::size_t>(std::ranges::mismatch(first, second, same).in1 - first.begin());
  if (at < first.size() || at < second.size()) {
    print_parting(command, first, second, at);
    return kExitDiffer;
  }
  print_text("the runs are the same: {} lines\n", grouped(first.size()));
  return kExitPassed;
}

}  // namespace holdfast::tools
