#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "protocol/model/points.h"

#include "real/program/build.h"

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
std::string rate(std::uint64_t count, const Summary& totals) {
  return decimal(ratio_of(static_cast<double>(count) * kSecond, totals.real_ns));
}

std::string speed(const Summary& totals) {
  return decimal(ratio_of(static_cast<double>(totals.simulated_ns), totals.real_ns));
}

std::string points_reached(const Summary& totals) {
  const auto reached = std::count_if(totals.points.begin(),
                                     totals.points.end(),
                                     [](const auto& point) { return point.second != 0; });
  return fmt::format("{} of {}", reached, totals.points.size());
}

std::string seeds_line(const Summary& totals) {
  std::string text =
      to_text({{"seeds", fmt::format("{} ({})", grouped(totals.seeds), outcome_text(totals))}});
  if (totals.quarantined != 0) {
    text += fmt::format("    quarantined: {} of the failed seeds\n", grouped(totals.quarantined));
  }
  for (const auto& [reason, count] : totals.undecided_reasons)
    text += fmt::format("    undecided: {} of them because {}\n", grouped(count), reason);
  return text + to_text(call_rows(totals));
}

std::string faults_text(const Summary& totals) {
  std::string text = fmt::format("  {:<34}{:>14}", "faults", "injected");
  // The two columns for skipped faults are left out if there are no such counts, as in totals that
  // were merged from the result files of a sweep.
  if (!totals.faults_over_budget.empty()) {
    text += fmt::format("{:>14}{:>14}", "over budget", "no target");
  }
  text += "\n";
  for (const auto& [name, injected] : totals.faults) {
    const std::uint64_t over_budget = number_of(totals.faults_over_budget, name);
    const std::uint64_t without_target = number_of(totals.faults_without_target, name);
    // A single run lacks most kinds of faults, so its table omits the rows that are all zero.
    if (totals.seeds == 1 && injected + over_budget + without_target == 0) continue;
    text += fmt::format("  {:<34}{:>14}", name, grouped(injected));
    if (over_budget + without_target != 0) {
      text += fmt::format("{:>14}{:>14}", grouped(over_budget), grouped(without_target));
    }
    text += "\n";
  }
  return text;
}

std::string points_text(const Summary& totals) {
  if (totals.points.empty()) return "";
  std::string text = to_text({{"coverage points", points_reached(totals)}});
  for (const auto& [point, related] : unreached_points(totals)) {
    text += fmt::format("    not reached{}{}: {} ({})\n",
                        point->rare ? ", rare" : "",
                        related ? ", near the failure" : "",
                        point->text,
                        point->name);
  }
  return text;
}

Rows short_figures_of(const Summary& totals) {
  std::uint64_t injected = 0;
  std::uint64_t kinds = 0;
  for (const auto& [name, count] : totals.faults) {
    injected += count;
    kinds += count != 0;
  }
  Rows rows{
      {"simulated time",
       fmt::format("{}, {} times as fast as real time",
                   rounded_time_text(totals.simulated_ns),
                   speed(totals))},
      {"events",
       fmt::format(
           "{}, including {} messages", grouped(totals.events), grouped(totals.messages_sent))},
      {"faults",
       fmt::format(
           "{} of {} kinds, {} crashes", grouped(injected), kinds, grouped(totals.crashes))}};
  if (!totals.points.empty()) {
    rows.emplace_back("coverage points",
                      points_reached(totals) +
                          " rare paths of the code were reached; --verbose lists the others");
  }
  return rows;
}

// Warns of the calls of a server's test that have mostly not succeeded, unless many have.
std::string few_successes_text(const Summary& totals) {
  constexpr std::uint64_t kMany = 1000;
  std::string text;
  for (const auto& [name, ok, failed, unknown] : totals.calls) {
    if (ok >= kMany || ok >= failed + unknown) continue;
    text += fmt::format(
        "only {} of {} calls of '{}' succeeded\n", ok, grouped(ok + failed + unknown), name);
  }
  if (text.empty()) return text;
  return text +
         "  so little was tested; raise `calls_min` or `timeout`, or see "
         "docs/test/server-faults.md#when-few-calls-succeed\n";
}

// A failure of determinism shows only when two runs are compared, so its replay needs --twice.
std::string_view replay_flags(const FailedSeed& failed) {
  return failed.record.divergence.empty() ? "" : " --twice";
}

std::string seed_line(const FailedSeed& failed, std::string_view program, std::string_view choice) {
  return fmt::format("{} replay {} {}{}", program, failed.seed, choice, replay_flags(failed));
}

}  // namespace

std::string progress_text(const Summary& totals) {
  return fmt::format("{} seeds, {} seeds/s, {}x real time, {} events/s, {} failed{}",
                     grouped(totals.seeds),
                     rate(totals.seeds, totals),
                     speed(totals),
                     rate(totals.events, totals),
                     totals.failed,
                     totals.points.empty() ? "" : ", " + points_reached(totals) + " points");
}

std::string replay_line(const FailedSeed& failed,
                        std::string_view program,
                        std::string_view choice) {
  if (failed.file.empty()) return seed_line(failed, program, choice);
  return fmt::format("{} replay {}{}", program, shell_word(failed.file), replay_flags(failed));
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
  if (!failed.file.empty()) text += "  or:        " + seed_line(failed, program, choice) + "\n";
  return text;
}

std::string to_text(const Rows& rows) {
  std::string text;
  for (const auto& [name, value] : rows)
    text += fmt::format("  {:<20} {}\n", name, value);
  return text;
}

std::string outcome_text(const Summary& totals) {
  return fmt::format("{} passed, {} failed, {} undecided",
                     grouped(totals.passed),
                     grouped(totals.failed),
                     grouped(totals.undecided));
}

Rows call_rows(const Summary& totals) {
  Rows rows;
  for (const auto& [name, ok, failed, unknown] : totals.calls) {
    // A user's call has a name of one word.  So a name with a space is something that the test
    // itself did to the service.
    if (name.find(' ') != std::string::npos) {
      rows.emplace_back(name, grouped(ok) + " times, staged by the test");
      continue;
    }
    rows.emplace_back(
        "call " + name,
        fmt::format(
            "{} ok, {} failed, {} unknown", grouped(ok), grouped(failed), grouped(unknown)));
  }
  for (const scenarios::ObservationCount& count : totals.observations) {
    // An observation that a node reported has a name of one word.  A name with a space comes from
    // the simulator, for example for a refused system call, and so does not get the prefix.
    rows.emplace_back(
        (count.name.find(' ') == std::string::npos ? "reported " : "") + count.name,
        fmt::format("{} times, in {} seeds", grouped(count.times), grouped(count.runs)));
  }
  if (std::ranges::any_of(rows, [](const auto& row) { return row.first.starts_with("refused "); }))
    rows.emplace_back("note", "a refused system call matters only if you test what needs it");
  return rows;
}

Rows figures_of(const Summary& totals, std::string_view real_time) {
  return {{"events", grouped(totals.events)},
          {"messages",
           fmt::format("{} sent, {} delivered",
                       grouped(totals.messages_sent),
                       grouped(totals.messages_delivered))},
          {"operations", grouped(totals.operations)},
          {"boots", fmt::format("{}, {} crashes", grouped(totals.boots), grouped(totals.crashes))},
          {"simulated time", rounded_time_text(totals.simulated_ns)},
          {std::string(real_time), rounded_time_text(totals.real_ns)},
          {"simulated/real", speed(totals)},
          {"seeds/s", rate(totals.seeds, totals)},
          {"events/s", rate(totals.events, totals)},
          {"played twice",
           fmt::format("{} seeds, {} of them in a new process",
                       grouped(totals.played_twice),
                       grouped(totals.played_afresh))}};
}

std::string whole_text(const Summary& totals, std::string_view real_time) {
  return seeds_line(totals) + to_text(figures_of(totals, real_time)) + faults_text(totals) +
         points_text(totals);
}

std::string success_text(const Summary& totals, const scenarios::Subject& subject) {
  return fmt::format("{} passed: {} in {}\n{}",
                     count_text(totals.passed, subject.runs_log() ? "cluster" : "run"),
                     rounded_time_text(totals.simulated_ns, "simulated "),
                     rounded_time_text(totals.real_ns),
                     std::getenv(kExecFileVariable) != nullptr ? few_successes_text(totals) : "");
}

std::string summary_text(const Summary& totals, Detail detail) {
  if (detail == Detail::kShort && totals.failed > totals.quarantined) {
    return fmt::format("summary: {}; --verbose adds statistics and later violations\n",
                       outcome_text(totals));
  }
  return "summary\n" +
         (detail == Detail::kWhole ? whole_text(totals, "real time")
                                   : seeds_line(totals) + to_text(short_figures_of(totals))) +
         "the same seeds always give the same events, and so this hash of them:\n"
         "fingerprint " +
         hex16(totals.fingerprint) + "\n";
}

}  // namespace holdfast::tools
