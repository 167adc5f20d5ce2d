#include "tools/testing/program/explore_schedule.h"

#include <algorithm>
#include <optional>
#include <span>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "sim/plan/text.h"

#include "tools/holdfast-sim/explore/schedule.h"
#include "tools/testing/machines/explore/story.h"
#include "tools/testing/program/explore_flags.h"

namespace holdfast::tools {
namespace {

namespace guest = scenarios::guest;

using explore::Kind;
using explore::SystemEvent;
using Words = std::vector<std::string>;

// Without comments; some are empty.
std::vector<Words> lines_of(std::string_view text) {
  std::vector<Words> lines;
  std::istringstream in{std::string(text)};
  for (std::string line; std::getline(in, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    lines.emplace_back();
    for (std::string word; words >> word;)
      lines.back().push_back(word);
  }
  return lines;
}

std::string line_of(const guest::Setup& setup, SystemEvent event) {
  const bool crashes =
      event.kind == Kind::kCrashAtDelivery || event.kind == Kind::kCrashAtOperation;
  const std::string crash = crashes ? fmt::format("crash-in {} ", event.variant) : "";
  if (event.kind == Kind::kPerform || event.kind == Kind::kCrashAtOperation) {
    const std::string name = setup.name_of(static_cast<std::uint8_t>(event.argument));
    return fmt::format("{}do {} {}", crash, name, event.node + 1);
  }
  if (crashes) event.kind = Kind::kDeliver;
  return crash + event_line(event);
}

std::optional<SystemEvent> operation_of(const guest::Setup& setup,
                                        std::span<const std::string> words) {
  const std::uint64_t member = words.size() == 3 ? sim::parse_unsigned(words[2]).value_or(0) : 0;
  if (member == 0 || member > setup.members) return std::nullopt;
  for (std::uint8_t kind = 0; kind < guest::kFirstCall + setup.calls.size(); ++kind) {
    if (setup.name_of(kind) != words[1]) continue;
    const auto node = static_cast<explore::Node>(member - 1);
    return SystemEvent{.kind = Kind::kPerform, .node = node, .argument = kind};
  }
  return std::nullopt;
}

// An event that schedules of the log have as well.
std::optional<SystemEvent> common_event(std::span<const std::string> words) {
  const auto schedule = parse_schedule(
      fmt::format("holdfast-schedule 1\nconfiguration any\n{}\n", fmt::join(words, " ")));
  if (!schedule || schedule->events.size() != 1) return std::nullopt;
  const SystemEvent& event = schedule->events.front();
  const bool is_the_logs = event.kind == Kind::kPerform || event.kind == Kind::kCrashAtOperation;
  return is_the_logs ? std::nullopt : std::optional(event);
}

std::optional<SystemEvent> event_of(const guest::Setup& setup, std::span<const std::string> words) {
  if (words[0] == "do") return operation_of(setup, words);
  if (words[0] != "crash-in") return common_event(words);
  const auto variant = words.size() > 2 ? sim::parse_unsigned(words[1]) : std::nullopt;
  if (!variant || *variant > 0xffff || words[2] == "crash-in") return std::nullopt;
  std::optional<SystemEvent> event = event_of(setup, words.subspan(2));
  if (!event || (event->kind != Kind::kDeliver && event->kind != Kind::kPerform)) return {};
  event->kind = event->kind == Kind::kDeliver ? Kind::kCrashAtDelivery : Kind::kCrashAtOperation;
  event->variant = static_cast<std::uint32_t>(*variant);
  return event;
}

}  // namespace

std::string own_schedule_text(const guest::Setup& setup, const guest::Played& played) {
  std::string text = fmt::format("{}\nsimulation {}\narguments {}\n\n",
                                 kOwnScheduleHeader,
                                 setup.definition->name,
                                 fmt::join(arguments_of(setup), " "));
  std::vector<std::string> comments = guest::story_of(setup, played.events);
  comments.push_back(played.violation);
  for (std::string& comment : comments) {
    std::ranges::replace(comment, '\n', ' ');
    text += "# " + comment + "\n";
  }
  text += "\n";
  for (const scenarios::Happened& happened : played.events)
    text += line_of(setup, happened.event) + "\n";
  return text;
}

std::string simulation_named_in(std::string_view text) {
  for (const Words& words : lines_of(text))
    if (words.size() == 2 && words[0] == "simulation") return words[1];
  return {};
}

tl::expected<OwnSchedule, std::string> parse_own_schedule(const testing::Definition& definition,
                                                          std::string_view text) {
  const std::vector<Words> lines = lines_of(text);
  if (lines.empty() || fmt::format("{}", fmt::join(lines[0], " ")) != kOwnScheduleHeader) {
    return tl::unexpected(fmt::format("line 1: a schedule begins with '{}'", kOwnScheduleHeader));
  }
  if (const std::string name = simulation_named_in(text); name != definition.name) {
    return tl::unexpected(
        fmt::format("it is of the simulation '{}', not of '{}'", name, definition.name));
  }
  OwnSchedule schedule;
  for (std::size_t i = 1; i < lines.size(); ++i) {
    const Words& words = lines[i];
    const auto refuse = [&](const std::string& problem) {
      return tl::unexpected(fmt::format("line {}: {}", i + 1, problem));
    };
    if (words.empty() || words[0] == "simulation") continue;
    if (schedule.setup.definition == nullptr) {
      if (words[0] != "arguments") return refuse("a line 'arguments' must come before the events");
      const auto search = parse_own_search(definition, std::span(words).subspan(1));
      if (!search) return refuse(search.error());
      schedule.setup = search->setup;
      continue;
    }
    const std::optional<SystemEvent> event = event_of(schedule.setup, words);
    if (!event) return refuse(fmt::format("'{}' is not an event", fmt::join(words, " ")));
    schedule.events.push_back(*event);
    schedule.lines.push_back(i + 1);
  }
  if (schedule.events.empty()) return tl::unexpected(std::string("it has no events"));
  return schedule;
}

}  // namespace holdfast::tools
