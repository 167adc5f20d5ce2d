#include <algorithm>

#include <fmt/format.h>

#include "protocol/model/points.h"

#include "tools/common/build.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explain/short_report.h"
#include "tools/holdfast-sim/explain/story.h"
#include "tools/holdfast-sim/run/points.h"
#include "tools/holdfast-sim/run/report.h"

namespace holdfast::tools {
namespace {

constexpr double kSecond = 1e9;

std::string decimal(double value) {
  return value < 1000 ? fmt::format("{:.1f}", value) : grouped(static_cast<std::uint64_t>(value));
}

// Formats `count` per second of real time.
std::string rate(std::uint64_t count, const Summary& account) {
  return decimal(ratio_of(static_cast<double>(count) * kSecond, account.real_ns));
}

std::string speed(const Summary& account) {
  return decimal(ratio_of(static_cast<double>(account.simulated_ns), account.real_ns));
}

std::string points_reached(const Summary& account) {
  const auto reached = std::count_if(account.points.begin(),
                                     account.points.end(),
                                     [](const auto& point) { return point.second != 0; });
  return fmt::format("{} of {}", reached, account.points.size());
}

std::string seeds_line(const Summary& account) {
  std::string text =
      to_text({{"seeds", fmt::format("{} ({})", grouped(account.seeds), outcome_text(account))}});
  if (account.quarantined != 0) {
    text += fmt::format("    quarantined: {} of the failed seeds\n", grouped(account.quarantined));
  }
  for (const auto& [reason, count] : account.undecided_reasons)
    text += fmt::format("    undecided: {} of them because {}\n", grouped(count), reason);
  return text + to_text(call_rows(account));
}

std::string faults_text(const Summary& account) {
  std::string text = fmt::format("  {:<34}{:>14}", "faults", "injected");
  // The files of shards do not store the counts of skipped faults.
  if (!account.faults_over_budget.empty()) {
    text += fmt::format("{:>14}{:>14}", "over budget", "no target");
  }
  text += "\n";
  for (const auto& [name, injected] : account.faults) {
    const std::uint64_t over_budget = number_of(account.faults_over_budget, name);
    const std::uint64_t without_target = number_of(account.faults_without_target, name);
    // A single run lacks most kinds of faults, so its table omits the rows that are all zero.
    if (account.seeds == 1 && injected + over_budget + without_target == 0) continue;
    text += fmt::format("  {:<34}{:>14}", name, grouped(injected));
    if (over_budget + without_target != 0) {
      text += fmt::format("{:>14}{:>14}", grouped(over_budget), grouped(without_target));
    }
    text += "\n";
  }
  return text;
}

std::string points_text(const Summary& account) {
  if (account.points.empty()) return "";
  std::string text = to_text({{"coverage points", points_reached(account)}});
  for (const auto& [point, related] : unreached_points(account)) {
    text += fmt::format("    not reached{}{}: {} ({})\n",
                        point->rare ? ", rare" : "",
                        related ? ", near the failure" : "",
                        point->text,
                        point->name);
  }
  return text;
}

Rows short_figures_of(const Summary& account) {
  std::uint64_t injected = 0;
  std::uint64_t kinds = 0;
  for (const auto& [name, count] : account.faults) {
    injected += count;
    kinds += count != 0;
  }
  Rows rows{
      {"simulated time",
       fmt::format("{}, {} times as fast as real time",
                   rounded_time_text(account.simulated_ns),
                   speed(account))},
      {"events",
       fmt::format(
           "{}, including {} messages", grouped(account.events), grouped(account.messages_sent))},
      {"faults",
       fmt::format(
           "{} of {} kinds, {} crashes", grouped(injected), kinds, grouped(account.crashes))}};
  if (!account.points.empty()) {
    rows.emplace_back("coverage points",
                      points_reached(account) +
                          " rare paths of the code were reached; --verbose lists the others");
  }
  return rows;
}

}  // namespace

std::string progress_text(const Summary& account) {
  return fmt::format("{} seeds, {} seeds/s, {}x real time, {} events/s, {} failed, {} points",
                     grouped(account.seeds),
                     rate(account.seeds, account),
                     speed(account),
                     rate(account.events, account),
                     account.failed,
                     points_reached(account));
}

std::string replay_line(const FailedSeed& failed,
                        std::string_view program,
                        std::string_view choice) {
  if (!failed.file.empty()) return fmt::format("{} replay {}", program, shell_word(failed.file));
  return fmt::format("{} replay {} {}", program, failed.seed, choice);
}

std::string failure_text(const FailedSeed& failed,
                         std::string_view program,
                         const Choice& chosen,
                         Detail detail) {
  const std::string choice = line_of(chosen);
  const auto describe = detail == Detail::kShort ? short_account : account_with_impact;
  std::string text =
      fmt::format("seed {} {}", failed.seed, describe(failed.record, *chosen.subject));
  if (!failed.file.empty()) text += "  plan file: " + failed.file + "\n";
  if (!failed.quarantined.empty()) text += "  quarantined: " + failed.quarantined + "\n";
  text += "  replay:    " + replay_line(failed, program, choice) + "\n";
  if (!failed.file.empty()) {
    text += fmt::format("  or:        {} replay {} {}\n", program, failed.seed, choice);
  }
  return text;
}

std::string to_text(const Rows& rows) {
  std::string text;
  for (const auto& [name, value] : rows)
    text += fmt::format("  {:<20} {}\n", name, value);
  return text;
}

std::string outcome_text(const Summary& account) {
  return fmt::format("{} passed, {} failed, {} undecided",
                     grouped(account.passed),
                     grouped(account.failed),
                     grouped(account.undecided));
}

Rows call_rows(const Summary& account) {
  Rows rows;
  for (const auto& [name, ok, failed, unknown] : account.calls) {
    rows.emplace_back(
        "call " + name,
        fmt::format(
            "{} ok, {} failed, {} unknown", grouped(ok), grouped(failed), grouped(unknown)));
  }
  for (const scenarios::ObservationCount& count : account.observations) {
    rows.emplace_back(
        "reported " + count.name,
        fmt::format("{} times, in {} seeds", grouped(count.times), grouped(count.runs)));
  }
  return rows;
}

Rows figures_of(const Summary& account, std::string_view real_time) {
  return {
      {"events", grouped(account.events)},
      {"messages",
       fmt::format("{} sent, {} delivered",
                   grouped(account.messages_sent),
                   grouped(account.messages_delivered))},
      {"operations", grouped(account.operations)},
      {"boots", fmt::format("{}, {} crashes", grouped(account.boots), grouped(account.crashes))},
      {"simulated time", rounded_time_text(account.simulated_ns)},
      {std::string(real_time), rounded_time_text(account.real_ns)},
      {"simulated/real", speed(account)},
      {"seeds/s", rate(account.seeds, account)},
      {"events/s", rate(account.events, account)},
      {"played twice",
       fmt::format("{} seeds, {} of them in a new process",
                   grouped(account.played_twice),
                   grouped(account.played_afresh))}};
}

std::string whole_text(const Summary& account, std::string_view real_time) {
  return seeds_line(account) + to_text(figures_of(account, real_time)) + faults_text(account) +
         points_text(account);
}

std::string success_text(const Summary& account, const scenarios::Subject& subject) {
  return fmt::format("{} passed: {} in {}\n",
                     count_text(account.passed, subject.runs_log() ? "cluster" : "run"),
                     rounded_time_text(account.simulated_ns, "simulated "),
                     rounded_time_text(account.real_ns));
}

std::string summary_text(const Summary& account, Detail detail) {
  if (detail == Detail::kShort && account.failed > account.quarantined) {
    return fmt::format("summary: {}; --verbose adds statistics and later violations\n",
                       outcome_text(account));
  }
  return "summary\n" +
         (detail == Detail::kWhole ? whole_text(account, "real time")
                                   : seeds_line(account) + to_text(short_figures_of(account))) +
         "the same seeds always give the same events, and so this hash of them:\n"
         "fingerprint " +
         hex16(account.fingerprint) + "\n";
}

}  // namespace holdfast::tools
