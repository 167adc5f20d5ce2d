#include "tools/testing/protocols/case_file.h"

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "sim/plan/plan.h"
#include "sim/plan/text.h"

namespace holdfast::testing::own {
namespace {

using explore::Kind;
using explore::SystemEvent;
using Error = tl::unexpected<std::string>;
using Words = std::vector<std::string>;

struct Verb {
  Kind kind;
  std::string_view name;
  // After the verb and the node.
  std::size_t operands;
};

constexpr Verb kVerbs[] = {{Kind::kBoot, "boot", 0},
                           {Kind::kRing, "alarm", 0},
                           {Kind::kFinishJob, "saved", 0},
                           {Kind::kWipe, "wipe", 0},
                           {Kind::kPerform, "request", 1},
                           {Kind::kCrash, "crash", 1},
                           {Kind::kDiskError, "disk_error", 1},
                           {Kind::kDeliver, "deliver", 2},
                           {Kind::kDuplicate, "duplicate", 2}};

Words words_of(const std::string& line) {
  Words words;
  std::istringstream in(line);
  for (std::string word; in >> word;)
    words.push_back(word);
  return words;
}

std::optional<std::uint32_t> number_in(std::string_view word,
                                       std::uint32_t least,
                                       std::uint32_t most) {
  const auto number = sim::parse_unsigned(word);
  if (!number || *number < least || *number > most) return std::nullopt;
  return static_cast<std::uint32_t>(*number);
}

std::optional<std::uint32_t> request_named(const Protocol& protocol, std::string_view name) {
  const auto found = std::ranges::find(protocol.requests, name, &ProtocolRequest::name);
  if (found == protocol.requests.end()) return std::nullopt;
  return static_cast<std::uint32_t>(found - protocol.requests.begin());
}

std::string event_text(const Protocol& protocol, const SystemEvent& event) {
  const Verb& verb = *std::ranges::find(kVerbs, event.kind, &Verb::kind);
  if (is_delivery(event.kind)) {
    return fmt::format(
        "{} {} {} {}", verb.name, event.frame.sender + 1, event.frame.step, event.frame.output);
  }
  const std::string text = fmt::format("{} {}", verb.name, event.node + 1);
  if (event.kind == Kind::kPerform) return text + " " + protocol.requests[event.argument].name;
  return verb.operands == 0 ? text : fmt::format("{} {}", text, event.argument);
}

std::optional<SystemEvent> parse_event(const Protocol& protocol, const Words& words) {
  const Verb* verb = std::ranges::find(kVerbs, std::string_view(words[0]), &Verb::name);
  if (verb == std::end(kVerbs) || words.size() != 2 + verb->operands) return std::nullopt;
  const auto id = number_in(words[1], 1, static_cast<std::uint32_t>(protocol.nodes));
  if (!id) return std::nullopt;
  if (is_delivery(verb->kind)) {
    const auto step = number_in(words[2], 1, ~0u);
    const auto output = number_in(words[3], 0, ~0u);
    if (!step || !output) return std::nullopt;
    return SystemEvent{.kind = verb->kind, .frame = {*id - 1, *step, *output}};
  }
  std::optional<std::uint32_t> argument = 0;
  if (verb->operands == 1) {
    argument = verb->kind == Kind::kPerform ? request_named(protocol, words[2])
                                            : number_in(words[2], 0, 1);
  }
  if (!argument) return std::nullopt;
  return SystemEvent{.kind = verb->kind, .node = *id - 1, .argument = *argument};
}

std::optional<scenarios::Operation> parse_request(const Protocol& protocol, const Words& words) {
  if (words.size() != 3 || !words[1].starts_with("at=") || !words[2].starts_with("node="))
    return std::nullopt;
  const auto at = sim::parse_duration(words[1].substr(3));
  const auto id = number_in(words[2].substr(5), 1, static_cast<std::uint32_t>(protocol.nodes));
  if (!at || !id || !request_named(protocol, words[0])) return std::nullopt;
  return scenarios::Operation{.at = *at,
                              .node = {static_cast<std::uint8_t>(*id)},

                              .call = words[0]};
}

tl::expected<Schedule, std::string> schedule_in(const Protocol& protocol, const sim::Plan& file) {
  Schedule schedule;
  for (const std::string& line : file.operations) {
    const auto event = parse_event(protocol, words_of(line));
    if (!event)
      return Error(fmt::format(
          "'{}' is not an event of {}; correct it, or explore again", line, protocol.name));
    schedule.push_back(*event);
  }
  return schedule;
}

tl::expected<scenarios::RunPlan, std::string> plan_in(const Protocol& protocol,
                                                      const sim::Plan& file) {
  if (file.world.nodes != protocol.nodes) {
    return Error(fmt::format("it has {} nodes, and {} has {}; change `option nodes`",
                             file.world.nodes,
                             protocol.name,
                             protocol.nodes));
  }
  scenarios::RunPlan plan{.scenario = protocol.name, .world = file.world, .faults = file.faults};
  for (const std::string& line : file.operations) {
    const auto operation = parse_request(protocol, words_of(line));
    if (!operation) {
      return Error(fmt::format("'{}' is not a request of {}; write it as '{} at=1500ms node=1'",
                               line,
                               protocol.name,
                               protocol.requests[0].name));
    }
    plan.operations.push_back(*operation);
  }
  if (std::string problem = validate(plan); !problem.empty()) return Error(std::move(problem));
  return plan;
}

}  // namespace

std::string request_text(const scenarios::Operation& operation) {
  return fmt::format(
      "{} at={} node={}", operation.call, sim::format_duration(operation.at), operation.node.value);
}

std::string turn_on(Variant& variant, const std::string& name) {
  const std::vector<std::string>& all = variant.protocol.switches;
  if (std::ranges::count(all, name) == 0) {
    return fmt::format("'{}' is not a switch of {}; {}",
                       name,
                       variant.protocol.name,
                       all.empty() ? "it has none" : fmt::format("use {}", fmt::join(all, ", ")));
  }
  variant.switches.insert(name);
  return "";
}

std::string save_case(const Case& saved, std::string_view comment) {
  const Protocol& protocol = saved.variant.protocol;
  sim::Plan file{.scenario = {{"protocol", protocol.name},
                              {"with", fmt::format("{}", fmt::join(saved.variant.switches, " "))}}};
  const auto* plan = std::get_if<scenarios::RunPlan>(&saved.what);
  if (plan != nullptr) {
    file.world = plan->world;
    file.faults = plan->faults;
    for (const scenarios::Operation& operation : plan->operations)
      file.operations.push_back(request_text(operation));
  } else {
    file.scenario.emplace_back("schedule", "");
    for (const SystemEvent& event : std::get<Schedule>(saved.what))
      file.operations.push_back(event_text(protocol, event));
  }
  std::string text = fmt::format("# {}\n", comment.substr(0, comment.find('\n')));
  std::istringstream lines(save_plan(file));
  for (std::string line; std::getline(lines, line);)
    if (plan != nullptr || !line.starts_with("option ")) text += line + "\n";
  return text;
}

tl::expected<Case, std::string> parse_case(const Protocol& protocol, std::string_view text) {
  const auto file = sim::parse_plan(text);
  if (!file) return Error(file.error());
  std::map<std::string, std::string> keys(file->scenario.begin(), file->scenario.end());
  if (keys["protocol"] != protocol.name) {
    return Error(fmt::format(
        "it has no line 'scenario protocol {}'; replay it with the program that wrote it",
        protocol.name));
  }
  Variant variant{protocol};
  for (const std::string& name : words_of(keys["with"]))
    if (std::string problem = turn_on(variant, name); !problem.empty())
      return Error(std::move(problem));
  const auto as_case = [&](auto what) { return Case{variant, std::move(what)}; };
  if (keys.contains("schedule")) return schedule_in(protocol, *file).map(as_case);
  return plan_in(protocol, *file).map(as_case);
}

}  // namespace holdfast::testing::own
