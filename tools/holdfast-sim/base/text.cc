#include "tools/holdfast-sim/base/text.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <map>
#include <sstream>

#include <fmt/format.h>

#include "real/program/build.h"

#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/timeline_text.h"

namespace holdfast::tools {
namespace {

constexpr std::int64_t kSecond = 1'000'000'000;

// Returns the kind of a fault or operation, which is the first word of its line.
std::string kind_of(const std::string& line) {
  return line.substr(0, line.find(' '));
}

std::string counted(std::string_view title, const std::map<std::string, std::uint64_t>& kinds) {
  std::string text(title);
  if (kinds.empty()) text += " none";
  const char* separator = " ";
  for (const auto& [kind, count] : kinds) {
    text += fmt::format("{}{} {}", separator, count, kind);
    separator = ", ";
  }
  return text + "\n";
}

std::string indented(const std::string& text, std::string_view by) {
  std::string out(by);
  for (std::size_t i = 0; i < text.size(); ++i) {
    out += text[i];
    if (text[i] == '\n' && i + 1 < text.size()) out += by;
  }
  if (!out.ends_with('\n')) out += '\n';
  return out;
}

std::string found_text(const ViolationRecord& found, int members) {
  return fmt::format("  {} ({}) at event {}, {}, {}\n{}    check {}\n",
                     found.property,
                     found.kind,
                     found.event,
                     seconds_text(found.time_ns),
                     found.node == 0 ? "no single machine" : machine_text(found.node, members),
                     indented(found.text, "    "),
                     found.check);
}

}  // namespace

const ViolationRecord* worst_of(const SeedRecord& record) {
  if (record.found.empty()) return nullptr;
  const std::string_view wanted = exit_name(record.exit_code());
  const auto it = std::find_if(record.found.begin(),
                               record.found.end(),
                               [&](const ViolationRecord& found) { return found.kind == wanted; });
  return it == record.found.end() ? &record.found.front() : &*it;
}

double ratio_of(double amount, std::int64_t real_ns) {
  return real_ns <= 0 ? 0 : amount / static_cast<double>(real_ns);
}

std::string seconds_text(std::int64_t ns) {
  return fmt::format("{}.{:06}s", ns / kSecond, ns % kSecond / 1000);
}

std::string rounded_time_text(std::uint64_t ns, std::string_view adjective) {
  double amount = static_cast<double>(ns) / kSecond;
  std::string_view unit = "seconds";
  for (const std::string_view larger : {"minutes", "hours"}) {
    if (amount < 120) break;
    amount /= 60;
    unit = larger;
  }
  const std::string number = amount < 9.95
                                 ? fmt::format("{:.{}f}", amount, amount < 1 ? 2 : 1)
                                 : grouped(static_cast<std::uint64_t>(std::llround(amount)));
  return fmt::format("{} {}{}", number, adjective, unit);
}

std::string grouped(std::uint64_t value) {
  std::string text = std::to_string(value);
  for (std::size_t at = text.size(); at > 3;)
    text.insert(at -= 3, ",");
  return text;
}

std::string count_text(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", grouped(count), noun, count == 1 ? "" : "s");
}

int member_count(const scenarios::RunPlan& plan) {
  if (!subject_of(plan).runs_log()) return 0;
  return static_cast<int>(plan.world.nodes) - (plan.cluster.clients.on != 0 ? 1 : 0);
}

std::string machine_text(int id, int members) {
  return fmt::format("{} {}", id <= members ? "member" : "node", id);
}

std::string machines_text(const scenarios::RunPlan& plan) {
  const int members = member_count(plan);
  if (members > 0) return count_text(static_cast<std::uint64_t>(members), "member");
  const auto clients = static_cast<std::uint64_t>(subject_of(plan).client_machines());
  return count_text(static_cast<std::uint64_t>(plan.world.nodes) - clients, "node") +
         (clients == 0 ? "" : " and " + count_text(clients, "client"));
}

std::string shell_word(std::string_view text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=./:,@%";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos) {
    return std::string(text);
  }
  if (printable_line(text) != text) {
    std::string escaped;
    for (const char c : text)
      escaped += c == '\'' || c == '\\' ? std::string{'\\', c} : std::string(1, c);
    return "$'" + printable_line(escaped) + "'";
  }
  std::string quoted = "'";
  for (const char c : text)
    quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string simulator_command(const std::string& program) {
  const char* const file = std::getenv(kExecFileVariable);
  return file == nullptr ? shell_word(program) : shell_line({program, "exec", file});
}

std::string shell_line(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words)
    line += (line.empty() ? "" : " ") + shell_word(word);
  return line;
}

std::string describe_plan(const scenarios::RunPlan& plan) {
  std::map<std::string, std::uint64_t> faults;
  for (const sim::Fault& fault : plan.faults)
    ++faults[kind_of(to_string(fault))];
  std::map<std::string, std::uint64_t> operations;
  for (const scenarios::Operation& operation : plan.operations)
    ++operations[kind_of(to_string(operation))];
  const std::string cluster =
      subject_of(plan).runs_log() ? "cluster\n" + indented(describe(plan.cluster), "  ") : "";
  return "world\n" + indented(describe(plan.world), "  ") + cluster +
         counted("faults drawn:", faults) + counted("operations drawn:", operations);
}

std::vector<std::string> split_lines(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);)
    lines.push_back(line);
  return lines;
}

std::vector<std::string> item_lines(const scenarios::RunPlan& plan) {
  struct Line {
    Duration at;
    std::string text;
  };

  std::vector<Line> lines;
  for (const sim::Fault& fault : plan.faults)
    lines.push_back({fault.at, "fault      " + sim::to_string(fault)});
  for (const scenarios::Operation& operation : plan.operations)
    lines.push_back({operation.at, "operation  " + scenarios::to_string(operation)});
  std::ranges::stable_sort(lines, {}, &Line::at);
  std::vector<std::string> texts;
  for (Line& line : lines)
    texts.push_back(std::move(line.text));
  return texts;
}

std::string account_of(const SeedRecord& record, int exit_code) {
  std::string text = fmt::format("FAILED: {}\n", exit_name(exit_code));
  if (!record.crash.empty()) text += indented("the process died: " + record.crash, "  ");
  if (!record.divergence.empty()) text += indented(record.divergence, "  ");
  const ViolationRecord* worst = worst_of(record);
  if (worst != nullptr) text += found_text(*worst, record.members);
  constexpr std::size_t kShown = 5;
  std::size_t others = 0;
  for (const ViolationRecord& found : record.found)
    if (&found != worst && ++others <= kShown) text += found_text(found, record.members);
  if (others > kShown) text += fmt::format("  and {} more violations\n", others - kShown);
  if (!record.note.empty()) text += indented(record.note, "  ");
  if (!record.story.empty())
    text += "  timeline (* marks the failure)\n" + indented(timeline_text(record.story), "  ");
  return text;
}

int complain(std::string_view command, const std::string& problem, int code) {
  if (problem.empty()) return code;
  print_error("{} {}: {}\n", simulator_name(), command, problem);
  return code == kExitPassed ? kExitUsage : code;
}

}  // namespace holdfast::tools
