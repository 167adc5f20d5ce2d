#include "tools/holdfast-sim/explore/schedule.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "real/program/build.h"
#include "sim/plan/text.h"

#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/explore/report.h"

namespace holdfast::tools {
namespace {

using explore::Kind;
using explore::SystemEvent;
using Tokens = std::span<const std::string>;

constexpr std::string_view kHeader = "holdfast-schedule 1";
constexpr std::string_view kStateMachineHeader = "holdfast-own-schedule 1";
constexpr std::string_view kProtocolHeader = "holdfast-plan 1";

constexpr std::pair<std::string_view, Kind> kKinds[] = {
    {"deliver", Kind::kDeliver},
    {"duplicate", Kind::kDuplicate},
    {"alarm", Kind::kRing},
    {"job", Kind::kFinishJob},
    {"boot", Kind::kBoot},
    {"crash", Kind::kCrash},
    {"wipe", Kind::kWipe},
    {"cut", Kind::kCut},
    {"error", Kind::kDiskError},
};

std::string operation_words(const ExploreModel& model, std::uint32_t kind) {
  const std::string& name = model.operations[kind];
  const auto is_it = [&](const auto& each) { return each.first == name; };
  const bool is_taken = name == "do" || name == "crash-in" || std::ranges::any_of(kKinds, is_it);
  return is_taken ? "do " + name : name;
}

std::string frame_name(const explore::Origin& frame) {
  return fmt::format("{}.{}.{}", frame.sender + 1, frame.step, frame.output);
}

std::vector<std::string> tokens_of(std::string_view line) {
  line = line.substr(0, line.find('#'));
  std::vector<std::string> tokens;
  while (true) {
    const std::size_t begin = line.find_first_not_of(" \t\r");
    if (begin == std::string_view::npos) return tokens;
    line.remove_prefix(begin);
    const std::size_t end = std::min(line.find_first_of(" \t\r"), line.size());
    tokens.emplace_back(line.substr(0, end));
    line.remove_prefix(end);
  }
}

std::optional<std::uint32_t> small(std::string_view text) {
  const auto number = sim::parse_unsigned(text);
  constexpr std::uint64_t kMost = 0xffff;
  if (!number || *number > kMost) return std::nullopt;
  return static_cast<std::uint32_t>(*number);
}

std::optional<explore::Node> member(std::string_view text) {
  const auto number = small(text);
  constexpr std::uint32_t kMost = 64;
  if (!number || *number == 0 || *number > kMost) return std::nullopt;
  return *number - 1;
}

std::optional<explore::Origin> frame(std::string_view text) {
  const std::size_t first = text.find('.');
  if (first == std::string_view::npos) return std::nullopt;
  const std::size_t second = text.find('.', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  const auto sender = member(text.substr(0, first));
  const auto step = small(text.substr(first + 1, second - first - 1));
  const auto output = small(text.substr(second + 1));
  if (!sender || !step || !output) return std::nullopt;
  return explore::Origin{.sender = *sender, .step = *step, .output = *output};
}

std::optional<std::uint32_t> operation(const ExploreModel& model, const std::string& name) {
  for (const std::string& spelling : {name, "call:" + name}) {
    const auto found = std::ranges::find(model.operations, spelling);
    if (found != model.operations.end()) {
      return static_cast<std::uint32_t>(found - model.operations.begin());
    }
  }
  return std::nullopt;
}

// Parses an event of a saved counterexample.  "deliver 1.9.0" names a message, and gets the kind
// `delivery`.  "elect 1" or "do elect 1" is an operation at member 1, and gets the kind
// `performance`.
std::optional<SystemEvent> deed(const ExploreModel& model,
                                Tokens words,
                                Kind delivery,
                                Kind performance) {
  if (words.size() != (words[0] == "do" ? 3 : 2)) return std::nullopt;
  if (words[0] == "deliver") {
    const auto name = frame(words[1]);
    if (!name) return std::nullopt;
    return SystemEvent{.kind = delivery, .frame = *name};
  }
  const auto kind = operation(model, words[words.size() - 2]);
  const auto node = member(words.back());
  if (!kind || !node) return std::nullopt;
  return SystemEvent{.kind = performance, .node = *node, .argument = *kind};
}

// Parses an event whose first argument is a member.
std::optional<SystemEvent> of_member(Kind kind, Tokens rest) {
  const auto node = rest.empty() ? std::nullopt : member(rest[0]);
  if (!node) return std::nullopt;
  SystemEvent event{.kind = kind, .node = *node};
  switch (kind) {
    case Kind::kFinishJob:
      if (rest.size() != 2 || (rest[1] != "commit" && rest[1] != "bulk")) return std::nullopt;
      event.argument = rest[1] == "commit" ? 0 : 1;
      return event;
    case Kind::kDiskError:
      if (rest.size() != 2 || (rest[1] != "undone" && rest[1] != "done")) return std::nullopt;
      event.argument = rest[1] == "done" ? 1 : 0;
      return event;
    case Kind::kCrash: {
      const auto image = rest.size() == 2 ? small(rest[1]) : std::nullopt;
      if (!image) return std::nullopt;
      event.argument = *image;
      return event;
    }
    case Kind::kCut: {
      const auto to = rest.size() == 3 ? member(rest[1]) : std::nullopt;
      const auto life = rest.size() == 3 ? small(rest[2]) : std::nullopt;
      if (!to || !life) return std::nullopt;
      event.argument = explore::argument_of_cut(*to, *life);
      return event;
    }
    default:
      return rest.size() == 1 ? std::optional(event) : std::nullopt;
  }
}

std::optional<SystemEvent> event_of(const ExploreModel& model, Tokens words) {
  if (words[0] == "crash-in") {
    const auto variant = words.size() >= 4 ? small(words.back()) : std::nullopt;
    if (!variant) return std::nullopt;
    auto event = deed(
        model, words.subspan(1, words.size() - 2), Kind::kCrashAtDelivery, Kind::kCrashAtOperation);
    if (event) event->variant = *variant;
    return event;
  }
  if (words[0] == "duplicate") {
    const auto name = words.size() == 2 ? frame(words[1]) : std::nullopt;
    if (!name) return std::nullopt;
    return SystemEvent{.kind = Kind::kDuplicate, .frame = *name};
  }
  for (const auto& [word, kind] : kKinds)
    if (word == words[0] && !explore::is_delivery(kind)) return of_member(kind, words.subspan(1));
  return deed(model, words, Kind::kDeliver, Kind::kPerform);
}

// A ScheduleLine holds the words of one line that is not empty, without its comment.
struct ScheduleLine {
  std::size_t number = 0;
  std::vector<std::string> words;

  std::string text() const { return fmt::format("{}", fmt::join(words, " ")); }
};

std::vector<ScheduleLine> lines_of(std::string_view text) {
  std::vector<ScheduleLine> lines;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    ScheduleLine line{number, tokens_of(text.substr(0, end))};
    if (!line.words.empty()) lines.push_back(std::move(line));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines;
}

// Converts a line of the older file format for counterexamples of a user's protocol to the current
// format.  Returns no words if the current format has no such line.
std::vector<std::string> from_protocol_plan(std::vector<std::string> words) {
  if (words[0] == "option") return {};
  if (words.size() < 2 || (words[0] != "scenario" && words[0] != "operation")) return words;
  words.erase(words.begin());
  const auto is = [&](std::string_view word, std::size_t size) {
    return words[0] == word && words.size() == size;
  };
  if (is("schedule", 1) || is("with", 1)) return {};
  if (is("protocol", 2)) return {"configuration", words[1]};
  if (is("request", 3)) return {"do", words[2], words[1]};
  if (is("saved", 2)) return {"job", words[1], "commit"};
  if (is("disk_error", 3) && (words[2] == "0" || words[2] == "1")) {
    return {"error", words[1], words[2] == "0" ? "undone" : "done"};
  }
  if (is("deliver", 4) || is("duplicate", 4)) {
    return {words[0], fmt::format("{}.{}.{}", words[1], words[2], words[3])};
  }
  return words;
}

// Returns the lines of a saved counterexample that follow its header.  Lines in one of the two
// older file formats are converted to the current format.
tl::expected<std::vector<ScheduleLine>, std::string> body_of(std::string_view text) {
  const std::vector<ScheduleLine> lines = lines_of(text);
  if (lines.empty()) {
    return tl::unexpected(fmt::format("it is empty; a schedule begins with '{}'", kHeader));
  }
  const std::string header = lines.front().text();
  if (header != kHeader && header != kStateMachineHeader && header != kProtocolHeader) {
    return tl::unexpected(
        fmt::format("line {}: a schedule begins with '{}'", lines.front().number, kHeader));
  }
  std::vector<ScheduleLine> body;
  for (ScheduleLine line : std::span(lines).subspan(1)) {
    std::vector<std::string>& words = line.words;
    if (header == kProtocolHeader) words = from_protocol_plan(words);
    if (header == kStateMachineHeader && words[0] == "arguments") {
      // This older file format has all flags on one line, "arguments".  In the current format, each
      // flag is a line of its own, without the "--".
      for (std::size_t i = 1; i < words.size(); ++i) {
        if (i == 1 || words[i].starts_with("--")) body.push_back({line.number, {}});
        body.back().words.push_back(words[i].substr(words[i].starts_with("--") ? 2 : 0));
      }
      continue;
    }
    if (header == kStateMachineHeader && words[0] == "simulation") words[0] = "configuration";
    // In this older file format, the number that says how far the node got before it crashed
    // follows "crash-in" directly.  The current format has it at the end of the line.
    if (header == kStateMachineHeader && words[0] == "crash-in" && words.size() > 2) {
      std::rotate(words.begin() + 1, words.begin() + 2, words.end());
    }
    if (!words.empty()) body.push_back(std::move(line));
  }
  return body;
}

// Stores the setting that a line gives.  Returns false if the line is not a setting.
bool take_setting(Tokens words, const std::vector<ModelSetting>& known, ModelSettings& settings) {
  if (words[0] == "configuration" && words.size() == 2) {
    settings.name = words[1];
    return true;
  }
  if (words[0] == "dead-frames" && words.size() == 2) {
    if (words[1] == "kept") settings.values["keep-dead"] = "";
    return words[1] == "kept" || words[1] == "dropped";
  }
  const auto setting = std::ranges::find(known, words[0], &ModelSetting::name);
  if (setting == known.end()) return false;
  if (setting->is_list()) {
    for (const std::string& item : words.subspan(1))
      settings.add_to_list(setting->name, item);
    return true;
  }
  if (words.size() != (setting->value.empty() ? 1 : 2)) return false;
  settings.values[setting->name] = setting->value.empty() ? "" : words[1];
  return true;
}

tl::expected<LoadedSchedule, std::string> parse_schedule(const Explorables& subjects,
                                                         std::string_view text) {
  const auto body = body_of(text);
  if (!body) return tl::unexpected(body.error());
  std::vector<ModelSetting> known = common_settings();
  for (const ModelSetting& setting : subjects.front()->info().settings)
    known.push_back(setting);
  ModelSettings settings{.is_replay = true};
  auto line = body->begin();
  bool checks_liveness = false;
  for (; line != body->end(); ++line) {
    if (line->text() == "liveness") {
      checks_liveness = true;
    } else if (!take_setting(line->words, known, settings)) {
      break;
    }
  }
  if (settings.name.empty()) {
    return tl::unexpected(std::string("it has no line 'configuration NAME'"));
  }
  const auto subject = find_explorable(subjects, settings.name);
  if (!subject) return tl::unexpected(subject.error());
  MadeModel model = (*subject)->model(settings);
  if (!model) return tl::unexpected(model.error());
  LoadedSchedule schedule{.model = std::move(*model), .checks_liveness = checks_liveness};
  for (; line != body->end(); ++line) {
    const auto event = event_of(*schedule.model, line->words);
    if (!event) {
      return tl::unexpected(fmt::format(
          "line {}: '{}' is not an event; write one such as 'deliver 1.9.0', 'duplicate 1.9.0', "
          "'{} 1' (or another operation), 'alarm 1', 'job 1 commit', 'boot 1', 'crash 1 0', "
          "'crash-in deliver 1.9.0 0', 'wipe 1', 'cut 1 2 1', 'error 1 undone'",
          line->number,
          line->text(),
          operation_words(*schedule.model, 0)));
    }
    schedule.events.push_back(*event);
    schedule.lines.push_back(line->number);
  }
  if (schedule.events.empty() && text.starts_with(kStateMachineHeader)) {
    return tl::unexpected(std::string("it has no events"));
  }
  return schedule;
}

}  // namespace

std::string event_line(const ExploreModel& model, const SystemEvent& event) {
  switch (event.kind) {
    case Kind::kDeliver:
      return "deliver " + frame_name(event.frame);
    case Kind::kDuplicate:
      return "duplicate " + frame_name(event.frame);
    case Kind::kRing:
      return fmt::format("alarm {}", event.node + 1);
    case Kind::kFinishJob:
      return fmt::format("job {} {}", event.node + 1, event.argument == 0 ? "commit" : "bulk");
    case Kind::kPerform:
      return fmt::format("{} {}", operation_words(model, event.argument), event.node + 1);
    case Kind::kBoot:
      return fmt::format("boot {}", event.node + 1);
    case Kind::kCrash:
      return fmt::format("crash {} {}", event.node + 1, event.argument);
    case Kind::kWipe:
      return fmt::format("wipe {}", event.node + 1);
    case Kind::kCrashAtDelivery:
      return fmt::format("crash-in deliver {} {}", frame_name(event.frame), event.variant);
    case Kind::kCrashAtOperation:
      return fmt::format("crash-in {} {} {}",
                         operation_words(model, event.argument),
                         event.node + 1,
                         event.variant);
    case Kind::kDiskError:
      return fmt::format("error {} {}", event.node + 1, event.argument == 0 ? "undone" : "done");
    case Kind::kCut:
      return fmt::format(
          "cut {} {} {}", event.node + 1, (event.argument & 0xff) + 1, event.argument >> 8);
  }
  return "?";
}

bool is_schedule(const std::string& path) {
  if (has_first_line(path, kHeader) || has_first_line(path, kStateMachineHeader)) return true;
  // Only a regular file is inspected.  Reading a pipe here would consume the input that the caller
  // then has to parse as the plan of a simulated run.
  if (std::error_code error; !std::filesystem::is_regular_file(path, error)) return false;
  const auto lines = lines_of(read_text(path, kListBytesMax).value_or(""));
  return !lines.empty() && lines.front().text() == kProtocolHeader &&
         std::ranges::count(lines, "scenario schedule", &ScheduleLine::text) > 0;
}

tl::expected<LoadedSchedule, std::string> load_schedule(const Explorables& subjects,
                                                        const std::string& path) {
  const auto text = read_text(path, kListBytesMax);
  if (!text) return tl::unexpected(text.error());
  auto schedule = parse_schedule(subjects, *text);
  if (!schedule) return tl::unexpected(fmt::format("{}: {}", path, schedule.error()));
  return schedule;
}

std::string schedule_of(const ExploreReport& report) {
  const ExploreModel& model = report.model;
  std::string text = fmt::format(
      "{}\n# {}\n# written by holdfast-sim {}, core {}\nconfiguration {}\nlinks {}\ndead-frames "
      "{}\n",
      kHeader,
      printable_line(report.explored.result.violation.text),
      version(),
      source_hash_text(model),
      model.name,
      model.bounds.links == explore::Links::kUnordered ? "any" : "connections",
      model.reductions.dead_frames ? "dropped" : "kept");
  for (const auto& [name, value] : model.schedule_settings)
    text += name + (value.empty() ? "" : " ") + value + "\n";
  if (report.explored.is_stuck) text += "liveness\n";
  text += "\n# the script\n";
  std::vector<explore::PlayedEvent> events = report.explored.counterexample;
  if (report.fatal) events.push_back(*report.fatal);
  for (std::size_t i = 0; i < events.size(); ++i) {
    if (i == report.explored.script_events) text += "\n# what was found\n";
    text += fmt::format(
        "{:<28} # {}\n", event_line(model, events[i].event), event_text(model, events[i]));
  }
  return text;
}

}  // namespace holdfast::tools
