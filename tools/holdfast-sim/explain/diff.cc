#include "tools/holdfast-sim/explain/diff.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "real/program/interrupt.h"

#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explain/plan_runner.h"

namespace holdfast::tools {
namespace {

constexpr int kExitDiffer = 1;
constexpr std::size_t kBefore = 5;

// Returns a line of a trace, without its time if `ignore_times` is set.
std::string_view content_of(const std::string& line, bool ignore_times) {
  const std::size_t end = ignore_times ? line.find('s') : std::string::npos;
  return std::string_view(line).substr(end == std::string::npos ? 0 : end + 1);
}

std::string line_or_end(const std::vector<std::string>& lines, std::size_t at) {
  return at < lines.size() ? lines[at] : "  (end of the run)";
}

void print_parting(const DiffCommand& command,
                   const std::vector<std::string>& first,
                   const std::vector<std::string>& second,
                   std::size_t at) {
  print_text("the runs differ after {}\n", count_text(at, "equal line"));
  for (std::size_t i = at - std::min(at, kBefore); i < at; ++i)
    print_text("  {}\n", first[i]);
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
  const std::vector<std::string> first = split_lines(records[0].telling);
  const std::vector<std::string> second = split_lines(records[1].telling);
  const auto same = [&](const std::string& a, const std::string& b) {
    return content_of(a, command.ignore_times) == content_of(b, command.ignore_times);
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
