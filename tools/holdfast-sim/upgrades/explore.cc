#include "tools/holdfast-sim/upgrades/explore.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <sstream>
#include <vector>

#include <fmt/format.h>

#include "sim/plan/text.h"

#include "scenarios/explore/exploration.h"
#include "scenarios/releases/mixed_node_factory.h"
#include "tools/common/build.h"
#include "tools/common/interrupt.h"
#include "tools/holdfast-sim/base/event_text.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explore/abort.h"
#include "tools/holdfast-sim/explore/bounds.h"

namespace holdfast::tools {
namespace {

using explore::Kind;
using scenarios::LogOperation;
using scenarios::MixedNodeFactory;
using scenarios::Release;

constexpr const char* kUsage =
    R"(Usage: holdfast-upgrades explore [RELEASE] [OPTIONS]

Searches every schedule of three members, of which member 1 coordinates at first.  RELEASE is the
latest one unless it is given.

  --budget LIST     what may happen, on top of append=1,crash=1,upgrade=1,downgrade=1; the other
                    names are those of holdfast-sim explore
  --upgraded LIST   the members that begin with today's code, such as 1,3, or none (default: one
                    search for each mixture)
  --links KIND      unordered (default) or connections

exit codes: 0 exhausted, 2 bad usage, 10 a member aborted, 12 a promise was broken, 14 unfinished,
130 interrupted
)";

struct Search {
  const Release* release = nullptr;
  explore::Bounds bounds;
  // As MixedNodeFactory takes them.  Members 2 and 3 differ in their ids only, but ids break ties.
  std::vector<std::uint32_t> mixtures{0, 1, 2, 3, 4, 5, 6, 7};
  // As they were given, for the line that repeats a search.
  std::string flags;
};

std::string add_to_budget(const std::string& item, explore::Bounds& bounds) {
  const std::string name = item.substr(0, item.find('='));
  if (name == "change") return "the members cannot change in this search; `run` changes them";
  if (name != "upgrade" && name != "downgrade") return set_budget(item, bounds);
  const auto amount = sim::parse_unsigned(item.substr(std::min(name.size() + 1, item.size())));
  if (!amount || *amount > 100) return "'" + item + "' needs a number up to 100, such as upgrade=2";
  const std::uint8_t kind =
      name == "upgrade" ? MixedNodeFactory::kUpgrade : MixedNodeFactory::kDowngrade;
  bounds.budget.operations[kind] = static_cast<std::uint8_t>(*amount);
  return "";
}

// What is wrong with the flag, or nothing.
std::string take_flag(const std::string& flag, const std::string& value, Search& search) {
  if (flag == "--upgraded") {
    const auto members = value == "none" ? sim::NodeSet() : sim::parse_nodes(value);
    if (!members || !(*members - sim::NodeSet::first(MixedNodeFactory::kMembers)).empty()) {
      return "--upgraded takes members from 1 to 3, such as 1,3, or none";
    }
    search.mixtures = {static_cast<std::uint32_t>(members->indexes.words[0])};
    return "";
  }
  search.flags += " " + flag + " " + shell_word(value);
  if (flag == "--links") {
    if (value != "unordered" && value != "connections")
      return "--links is unordered or connections";
    search.bounds.links =
        value == "unordered" ? explore::Links::kUnordered : explore::Links::kConnections;
    return "";
  }
  if (flag != "--budget") return "there is no flag " + flag + "; see explore --help";
  std::istringstream items(value);
  for (std::string item; std::getline(items, item, ',');) {
    std::string wrong = add_to_budget(item, search.bounds);
    if (!wrong.empty()) return wrong;
  }
  return "";
}

tl::expected<Search, std::string> parse(std::span<const std::unique_ptr<Release>> releases,
                                        std::span<const std::string> words) {
  Search search{.release = releases.back().get()};
  explore::Budget& budget = search.bounds.budget;
  budget.operations[static_cast<std::size_t>(LogOperation::kAppend)] = 1;
  budget.operations[MixedNodeFactory::kUpgrade] = budget.operations[MixedNodeFactory::kDowngrade] =
      1;
  budget.crashes = 1;
  if (!words.empty() && !words.front().starts_with('-')) {
    const auto named = std::ranges::find(releases, words.front(), &Release::version);
    if (named == releases.end()) {
      return tl::unexpected("'" + words.front() + "' is not a release; `list` shows them");
    }
    search.release = named->get();
    words = words.subspan(1);
  }
  for (; !words.empty(); words = words.subspan(2)) {
    if (words.size() == 1) return tl::unexpected(words[0] + " has no value; see explore --help");
    const std::string wrong = take_flag(words[0], words[1], search);
    if (!wrong.empty()) return tl::unexpected(wrong);
  }
  return search;
}

std::string members_text(std::uint32_t nodes) {
  std::vector<explore::Node> ids;
  for (explore::Node node = 0; node < MixedNodeFactory::kMembers; ++node)
    if (explore::is_at(nodes, node)) ids.push_back(node + 1);
  return ids.empty() ? "none" : fmt::format("{}", fmt::join(ids, ","));
}

std::string whole_budget_text(explore::Bounds bounds) {
  auto& operations = bounds.budget.operations;
  const int upgrades = std::exchange(operations[MixedNodeFactory::kUpgrade], 0);
  const int downgrades = std::exchange(operations[MixedNodeFactory::kDowngrade], 0);
  return fmt::format("{} upgrade={} downgrade={}", budget_text(bounds), upgrades, downgrades);
}

scenarios::Configuration configuration_of(const explore::Bounds& bounds) {
  using What = explore::Command::What;
  scenarios::Configuration configuration{.node_factory = {.members = MixedNodeFactory::kMembers},
                                         .bounds = bounds};
  for (explore::Node node = 0; node < MixedNodeFactory::kMembers; ++node)
    configuration.script.push_back({.what = What::kBoot, .node = node});
  configuration.script.push_back({.what = What::kSettle});
  configuration.script.push_back(
      {.what = What::kPerform, .operation = static_cast<std::uint8_t>(LogOperation::kElect)});
  configuration.script.push_back({.what = What::kSettle});
  return configuration;
}

std::string text_of(const scenarios::Happened& happened, const MixedNodeFactory& node_factory) {
  const explore::SystemEvent& event = happened.event;
  const bool dies = event.kind == Kind::kCrashAtDelivery || event.kind == Kind::kCrashAtOperation;
  const std::string end = dies ? "; the power fails in this step" : "";
  if (explore::is_delivery(event.kind)) {
    Codec codec;
    return fmt::format("{}>{}  {}{}",
                       event.frame.sender + 1,
                       happened.to + 1,
                       frame_text(codec, happened.frame),
                       end);
  }
  const std::string what = event.kind == Kind::kBoot        ? "boot"
                           : event.kind == Kind::kCrash     ? "crash"
                           : event.kind == Kind::kWipe      ? "wipe"
                           : event.kind == Kind::kRing      ? "alarm"
                           : event.kind == Kind::kCut       ? "cut"
                           : event.kind == Kind::kDiskError ? "error"
                           : event.kind == Kind::kFinishJob
                               ? "disk job"
                               : node_factory.name_of(static_cast<std::uint8_t>(event.argument));
  return fmt::format("{:>3}  {}{}", event.node + 1, what, end);
}

void tell_violation(const scenarios::Explored& explored, const MixedNodeFactory& node_factory) {
  fmt::print("  {}\n", explored.result.violation.text);
  if (!explored.agreed()) fmt::print("  the reference engine says: {}\n", explored.confirmed);
  for (const scenarios::Happened& happened : explored.counterexample) {
    fmt::print("  {}\n", text_of(happened, node_factory));
    for (const explore::Seen& seen : happened.observed.seen)
      fmt::print("         {} {}\n", event_name(seen.kind), words_text(seen.kind, seen.words));
  }
}

// A search is deterministic, so its command is also how its failure is repeated.
int search_one(const Search& search, std::uint32_t upgraded) {
  const std::string command = fmt::format("holdfast-upgrades explore {} --upgraded {}{}",
                                          search.release->version(),
                                          members_text(upgraded),
                                          search.flags);
  const MixedNodeFactory node_factory(*search.release, upgraded, search.bounds.links);
  scenarios::LastWords last_words;
  const ExploreAbort abort(command, last_words);
  const scenarios::Explored explored = scenarios::explore_node_factory(
      node_factory,
      configuration_of(search.bounds),
      {.last_words = &last_words},
      {.go_on = [](const explore::Progress&) { return interrupt_signal() == 0; }});
  const explore::Result& result = explored.result;
  if (result.ending == explore::Ending::kViolation) {
    fmt::print("violation: {}\n", command);
    tell_violation(explored, node_factory);
    return kExitSafety;
  }
  if (!explored.unreachable.empty()) {
    fmt::print("violation: {}\n  member 1 cannot run for coordinator\n", command);
    return kExitLiveness;
  }
  const bool exhausted = result.ending == explore::Ending::kExhausted;
  fmt::print("upgraded at first {:<5}  {}: {} states, {} transitions, depth {}\n",
             members_text(upgraded),
             exhausted ? "exhausted" : "unfinished",
             grouped(result.progress.states),
             grouped(result.progress.transitions),
             result.progress.depth);
  std::fflush(stdout);
  if (exhausted) return kExitPassed;
  return interrupt_signal() != 0 ? kExitInterrupted : kExitUnfinished;
}

}  // namespace

int explore_upgrades(std::span<const std::unique_ptr<Release>> releases,
                     std::span<const std::string> words) {
  if (std::ranges::count(words, "--help") + std::ranges::count(words, "-h") != 0) {
    fmt::print("{}", kUsage);
    return kExitPassed;
  }
  const auto search = parse(releases, words);
  if (!search) return complain("explore", search.error());
  note_interrupts();
  fmt::print("{}; with release {}\n{}; {}\n",
             program_line(),
             search->release->version(),
             whole_budget_text(search->bounds),
             search->bounds.links == explore::Links::kUnordered ? "unordered" : "connections");
  for (const std::uint32_t upgraded : search->mixtures)
    if (const int code = search_one(*search, upgraded); code != kExitPassed) return code;
  return kExitPassed;
}

}  // namespace holdfast::tools
