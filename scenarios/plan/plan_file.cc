#include "scenarios/plan/plan_file.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "protocol/env/hash.h"

#include "sim/plan/plan.h"
#include "sim/plan/text.h"

#include "scenarios/plan/shrink.h"

namespace holdfast::scenarios {
namespace {

using Error = tl::unexpected<std::string>;

constexpr std::string_view kName = "name";
// Release 0.2.0 wrote this key instead of kName for a user's protocol.
constexpr std::string_view kProtocol = "protocol";
constexpr std::string_view kWith = "with";
constexpr std::string_view kEventsMax = "events_max";
constexpr std::string_view kLivenessEventsMax = "liveness_events_max";
constexpr std::string_view kCore = "recorded.core";
constexpr std::string_view kFingerprint = "recorded.fingerprint";
constexpr std::string_view kPlan = "recorded.plan";
constexpr std::string_view kProperty = "recorded.property";
constexpr std::string_view kEvent = "recorded.event";
constexpr std::string_view kFile = "recorded.file.";
constexpr std::string_view kTrail = "recorded.trail.";
// A trail has one hash byte for each event of a recorded run.  Each line of it in a plan file holds
// this number of events.
constexpr std::size_t kTrailPerLine = 48;

// A plan file has the line kAnnounced and, later, the line kEnd, so a file with only the first was
// cut short.  Both lines are comments, so that earlier releases can read the file.
constexpr std::string_view kAnnounced = "# A whole file also has the line: # end";
constexpr std::string_view kEnd = "\n# end";

constexpr std::string_view kDigits = "0123456789abcdef";

std::string hexadecimal(std::uint64_t value) {
  std::string text = "0x";
  for (int shift = 60; shift >= 0; shift -= 4)
    text += kDigits[value >> shift & 15];
  return text;
}

std::string hexadecimal(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) {
    text += kDigits[static_cast<unsigned char>(byte) >> 4];
    text += kDigits[static_cast<unsigned char>(byte) & 15];
  }
  return text;
}

// Returns nullopt if a character is not a hexadecimal digit, or if the number of digits is odd.
std::optional<std::string> bytes_of(std::string_view hex) {
  if (hex.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (std::size_t i = 0; i < hex.size(); i += 2) {
    const std::size_t high = kDigits.find(hex[i]);
    const std::size_t low = kDigits.find(hex[i + 1]);
    if (high == std::string_view::npos || low == std::string_view::npos) return std::nullopt;
    bytes += static_cast<char>(high << 4 | low);
  }
  return bytes;
}

sim::Plan to_sim_plan(const RunPlan& plan) {
  sim::Plan out;
  out.world = plan.world;
  out.faults = plan.faults;
  out.scenario.emplace_back(kName, plan.scenario);
  if (plan.subject == nullptr || plan.subject->runs_log()) {
    out.scenario.emplace_back(kEventsMax, std::to_string(plan.events_max));
    out.scenario.emplace_back(kLivenessEventsMax, std::to_string(plan.liveness_events_max));
    for (auto& setting : list_options(plan.cluster))
      out.scenario.push_back(std::move(setting));
  } else {
    std::string switches;
    for (const std::string& name : plan.switches)
      switches += (switches.empty() ? "" : " ") + name;
    out.scenario.emplace_back(kWith, switches);
  }
  for (const Operation& operation : plan.operations)
    out.operations.push_back(to_string(operation));
  return out;
}

// Returns a hash that changes with every change of the plan.
std::uint64_t digest_of(const RunPlan& plan) {
  return hash_bytes(sim::save_plan(to_sim_plan(plan)));
}

// Returns the numbers of the lines that begin with `word`, in order.
std::vector<std::size_t> lines_of(std::string_view text, std::string_view word) {
  std::vector<std::size_t> numbers;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = text.find('\n');
    std::string_view line = text.substr(0, end);
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    if (line.substr(0, line.find_first_of(" \t\r")) == word) numbers.push_back(number);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return numbers;
}

std::vector<std::string> split_lines(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return lines;
}

// Finds the system under test for the scenario that the file names.  Null stands for holdfast's own
// log.
tl::expected<const Subject*, std::string> subject_in(const sim::Plan& file, Subjects subjects) {
  std::string name = RunPlan().scenario;
  for (const auto& [key, value] : file.scenario)
    if (key == kName || key == kProtocol) name = value;
  const Subject* const subject = find_subject(subjects, name);
  if (subject != nullptr || subjects.empty() || !subjects.front()->has_user_code()) return subject;
  // The test of a server is named after its file, and a changed copy of that file checks a fix.
  if (subjects.size() == 1 && subjects.front()->kind() == Subject::Kind::kProgram)
    return subjects.front();
  return Error("this program has no simulation '" + name +
               "'; use the program that wrote the file, or `holdfast-sim exec " + name + ".toml`");
}

// Release 0.2.0 wrote a request to a user's protocol as "NAME at=1s node=1".
std::string as_call(const std::string& operation) {
  const bool is_new =
      operation.find("call=") != std::string::npos || operation.starts_with("strike ");
  return is_new ? operation : "ask call=" + operation;
}

// Reads the `scenario` lines of a plan file, one at a time.
class ScenarioLines {
 public:
  explicit ScenarioLines(RunPlan& plan) : plan_(plan) {}

  // Returns an error message, or an empty string if the line is valid.
  std::string take(const std::string& key, const std::string& value) {
    if (key == kWith) return take_switches(value);
    if (key == kName || key == kProtocol) {
      plan_.scenario = value;
      return value.empty() ? "scenario name has no value; say what drew the plan" : "";
    }
    if (key == kEventsMax) return take_number(key, value, plan_.events_max);
    if (key == kLivenessEventsMax) return take_number(key, value, plan_.liveness_events_max);
    if (key == kCore) return take_optional(key, value, core_);
    if (key == kFingerprint) return take_optional(key, value, fingerprint_);
    if (key == kPlan) return take_optional(key, value, digest_);
    if (key == kEvent) return take_number(key, value, outcome_.event);
    if (key == kProperty) {
      outcome_.property = value;
      return "";
    }
    if (key.starts_with(kFile)) {
      outcome_.real_files += value + "\n";
      return "";
    }
    if (key.starts_with(kTrail)) return take_trail(key, value);
    // The files of earlier releases have these two settings, which no judge needs any more.
    if (key == "judge.elections_max" || key == "judge.leaderless_max") return "";
    const std::string problem = set_option(plan_.cluster, key, value);
    return problem.empty() ? "" : "scenario '" + key + "': " + problem;
  }

  // Returns an error message if a required line is missing, and otherwise an empty string.
  std::string finish(PlanFile& file) const {
    const bool outcome = !outcome_.property.empty() || !outcome_.trail.empty();
    if (!core_ && !fingerprint_ && !digest_ && !outcome) return "";
    if (!core_ || !digest_) {
      return "of recorded.core and recorded.plan one is missing; remove all lines 'scenario "
             "recorded...', or none";
    }
    file.recording = outcome_;
    file.recording->core = *core_;
    file.recording->fingerprint = fingerprint_;
    file.edited = *digest_ != digest_of(plan_);
    return "";
  }

 private:
  std::string take_switches(std::string_view names) {
    while (!names.empty()) {
      const std::string_view name = names.substr(0, names.find_first_of(" \t"));
      if (!name.empty()) plan_.switches.emplace_back(name);
      names.remove_prefix(std::min(name.size() + 1, names.size()));
    }
    std::ranges::sort(plan_.switches);
    return "";
  }

  // Parses one line of the trail, which has a hash byte for each event of the recorded run.  The
  // lines must be in order, because a missing line would shift all later events.
  std::string take_trail(const std::string& key, const std::string& value) {
    const std::string expected = std::string(kTrail) + std::to_string(trail_lines_);
    if (key != expected) {
      return "scenario '" + key + "': '" + expected +
             "' is missing; take all lines of the trail out, or none";
    }
    const auto bytes = bytes_of(value);
    if (!bytes) return "scenario '" + key + "': not an even number of digits 0-9a-f";
    ++trail_lines_;
    outcome_.trail += *bytes;
    return "";
  }

  static std::string take_number(const std::string& key,
                                 const std::string& value,
                                 std::uint64_t& out) {
    const auto number = sim::parse_unsigned(value);
    if (!number)
      return "scenario '" + key + "': '" + value + "' is not a number; use 3000000 or 0x5eed";
    out = *number;
    return "";
  }

  static std::string take_optional(const std::string& key,
                                   const std::string& value,
                                   std::optional<std::uint64_t>& out) {
    return take_number(key, value, out.emplace());
  }

  RunPlan& plan_;
  std::optional<std::uint64_t> core_;
  std::optional<std::uint64_t> fingerprint_;
  std::optional<std::uint64_t> digest_;
  Recording outcome_;
  std::size_t trail_lines_ = 0;
};

// The sections of a saved file, in their order.
enum class Section : std::uint8_t { kBasics, kChanged, kItems, kOtherSettings, kRecorded };

constexpr std::string_view kSectionHeadings[] = {
    "",
    "\n# Settings that differ from their defaults\n",
    "\n# Faults and operations\n",
    "\n# All other settings, so that a new default cannot change this run\n",
    "\n# The result of the run, with which a replay is compared\n"};

Section section_of(std::string_view line, const std::set<std::string_view>& changed) {
  if (line.starts_with("fault ") || line.starts_with("operation ")) return Section::kItems;
  line.remove_prefix(line.find(' ') + 1);
  const std::string_view key = line.substr(0, line.find(' '));
  constexpr std::string_view kBasic[] = {
      kName, kWith, "seed", "nodes", "quorum", "profile", "length", "store"};
  if (std::ranges::count(kBasic, key) != 0) return Section::kBasics;
  if (key.starts_with("recorded.")) return Section::kRecorded;
  return changed.contains(key) ? Section::kChanged : Section::kOtherSettings;
}

// Arranges the lines of `plan` so that a reader finds the few important ones first.  Only the order
// among faults, among operations and within the trail has a meaning, and that order is kept.
std::string in_sections(std::span<const std::string> lines, const RunPlan& plan) {
  const auto unusual = list_unusual_settings(plan);
  std::set<std::string_view> changed;
  for (const auto& [name, value] : unusual)
    changed.insert(name);
  std::map<Section, std::string> sections;
  for (const std::string& line : lines)
    sections[section_of(line, changed)].append(line).append("\n");
  std::string text;
  for (const auto& [section, its_lines] : sections)
    text.append(kSectionHeadings[static_cast<std::size_t>(section)]).append(its_lines);
  return text;
}

}  // namespace

std::string save_plan_file(const RunPlan& plan,
                           const std::optional<Recording>& recording,
                           std::string_view comment) {
  sim::Plan out = to_sim_plan(plan);
  if (recording) {
    out.scenario.emplace_back(kCore, hexadecimal(recording->core));
    if (recording->fingerprint) {
      out.scenario.emplace_back(kFingerprint, hexadecimal(*recording->fingerprint));
    }
    out.scenario.emplace_back(kPlan, hexadecimal(digest_of(plan)));
    if (!recording->property.empty()) {
      out.scenario.emplace_back(kProperty, recording->property);
      out.scenario.emplace_back(kEvent, std::to_string(recording->event));
    }
    std::string_view files = recording->real_files;
    for (std::size_t line = 0; !files.empty(); ++line) {
      const std::string_view file = files.substr(0, files.find('\n'));
      out.scenario.emplace_back(std::string(kFile) + std::to_string(line), file);
      files.remove_prefix(std::min(file.size() + 1, files.size()));
    }
    std::string_view trail = recording->trail;
    for (std::size_t line = 0; !trail.empty(); ++line) {
      const std::string_view part = trail.substr(0, kTrailPerLine);
      out.scenario.emplace_back(std::string(kTrail) + std::to_string(line), hexadecimal(part));
      trail.remove_prefix(part.size());
    }
  }
  std::string text;
  while (!comment.empty()) {
    const std::size_t end = comment.find('\n');
    text.append("# ").append(comment.substr(0, end)).append("\n");
    comment.remove_prefix(end == std::string_view::npos ? comment.size() : end + 1);
  }
  const std::vector<std::string> lines = split_lines(sim::save_plan(out));
  text.append(lines.front()).append("\n").append(kAnnounced).append("\n");
  return text.append(in_sections(std::span(lines).subspan(1), plan)).append(kEnd).append("\n");
}

namespace {

// If a single line is at fault, its number is stored in `wrong_line`.
tl::expected<PlanFile, std::string> parse_plan_lines(std::string_view text,
                                                     Subjects subjects,
                                                     std::size_t& wrong_line) {
  const auto at_line = [&wrong_line](std::size_t number, const std::string& problem) {
    wrong_line = number;
    return "line " + std::to_string(number) + ": " + problem;
  };
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  const auto has = [text](std::string_view line) {
    return text.find(line) != std::string_view::npos;
  };
  if (has(kAnnounced) && !has(kEnd)) {
    return Error("the file is truncated, its end is missing; copy it again");
  }
  tl::expected<sim::Plan, std::string> in = sim::parse_plan(text, &wrong_line);
  if (!in) return Error(in.error());
  const auto subject = subject_in(*in, subjects);
  if (!subject) return Error(subject.error());
  const bool has_requests = *subject != nullptr && !(*subject)->runs_log();

  PlanFile file;
  RunPlan& plan = file.plan;
  plan.subject = *subject;
  plan.world = in->world;
  plan.faults = std::move(in->faults);
  const std::vector<std::size_t> operation_lines = lines_of(text, "operation");
  for (std::size_t i = 0; i < in->operations.size(); ++i) {
    std::string problem;
    const std::string& line = in->operations[i];
    const auto operation = parse_operation(has_requests ? as_call(line) : line, problem);
    if (!operation) return Error(at_line(operation_lines.at(i), "operation: " + problem));
    plan.operations.push_back(*operation);
  }
  ScenarioLines scenario(plan);
  const std::vector<std::size_t> scenario_lines = lines_of(text, "scenario");
  for (std::size_t i = 0; i < in->scenario.size(); ++i) {
    const auto& [key, value] = in->scenario[i];
    const std::string problem = scenario.take(key, value);
    if (!problem.empty()) return Error(at_line(scenario_lines.at(i), problem));
  }
  if (std::string problem = scenario.finish(file); !problem.empty()) return Error(problem);
  if (has_requests) plan.scenario = (*subject)->scenarios().front().name;
  if (std::string problem = validate(plan); !problem.empty()) return Error(problem);
  return file;
}

}  // namespace

tl::expected<PlanFile, std::string> parse_plan_file(std::string_view text, Subjects subjects) {
  std::size_t wrong_line = 0;
  return parse_plan_lines(text, subjects, wrong_line);
}

tl::expected<PlanFile, std::string> parse_foreign_plan_file(std::string_view text,
                                                            Subjects subjects) {
  std::vector<std::string> lines = split_lines(text);
  std::vector<std::string> skipped;
  while (true) {
    std::string readable;
    for (const std::string& line : lines)
      readable += line + "\n";
    std::size_t number = 0;
    auto file = parse_plan_lines(readable, subjects, number);
    if (file) {
      file->skipped = std::move(skipped);
      return file;
    }
    // The first line cannot be skipped, because it names the file's format.
    if (number <= 1 || number > lines.size() || lines[number - 1].empty()) return file;
    skipped.push_back(file.error());
    lines[number - 1].clear();
  }
}

std::optional<std::uint64_t> recorded_core(std::string_view text) {
  for (const std::string& line : split_lines(text)) {
    const std::string prefix = "scenario " + std::string(kCore) + " ";
    if (line.starts_with(prefix)) return sim::parse_unsigned(line.substr(prefix.size()));
  }
  return std::nullopt;
}

}  // namespace holdfast::scenarios
