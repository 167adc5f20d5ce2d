#include "tools/testing/machines/explore/search.h"

#include <utility>

#include <fmt/format.h>

#include "protocol/env/check.h"

#include "sim/explore/replay_space.h"

namespace holdfast::scenarios::guest {
namespace {

using explore::ClusterSpace;
using explore::Command;
using explore::Named;
using explore::System;
using explore::SystemEvent;

// The reference, with all that it borrows.
struct Reference {
  Reference(const Setup& setup, bool narrates)
      : node_factory(setup, narrates),
        oracle(setup, node_factory),
        system(node_factory, oracle, setup.whole_bounds(), terms_of(setup), {}) {}

  NodeFactory node_factory;
  Oracle oracle;
  System system;
};

// Until no frame is in flight and no job waits.  False: that does not come about.
bool come_to_rest(ClusterSpace& space, explore::Node nodes) {
  constexpr unsigned kRoundsMax = 200;
  for (unsigned round = 0; round < kRoundsMax; ++round) {
    space.start_after({{.what = Command::What::kSettle}});
    bool any = false;
    for (explore::Node node = 0; node < nodes; ++node) {
      const Command job{.what = Command::What::kPerform, .node = node, .operation = kJob};
      any = space.start_after({job}).empty() || any;
    }
    if (!any) return true;
  }
  return false;
}

// Returns what is wrong, or nothing.
std::string play_script(const Setup& setup, ClusterSpace& space) {
  for (explore::Node node = 0; node < setup.members; ++node)
    space.start_after({{.what = Command::What::kBoot, .node = node}});
  std::vector<std::uint8_t> kinds = setup.script;
  kinds.insert(kinds.begin(), kElect);
  bool rests = come_to_rest(space, setup.members);
  for (const std::uint8_t kind : kinds) {
    const Command command{.what = Command::What::kPerform, .node = 0, .operation = kind};
    if (!space.start_after({command}).empty()) {
      return fmt::format("member 1 cannot take '{}' before the search", setup.name_of(kind));
    }
    rests = rests && come_to_rest(space, setup.members);
  }
  // Ends the script, which a line that is not possible does not.
  space.start_after({});
  return rests ? "" : "the machine starts jobs of the disk without end, and never comes to rest";
}

// The same events of the reference, which knows frames by where they are from.
std::vector<SystemEvent> translated(const Setup& setup,
                                    const explore::Members& members,
                                    const std::vector<explore::EventName>& names) {
  Reference reference(setup, false);
  std::vector<SystemEvent> events;
  for (const explore::EventName name : names) {
    const Named named = Named::of(name);
    SystemEvent event{.kind = named.kind, .variant = named.variant};
    if (is_delivery(named.kind)) {
      const explore::Sent& wanted = members.message(named.argument);
      const auto& flying = reference.system.flying();
      const auto found = std::ranges::find_if(flying, [&](const System::Flying& each) {
        return each.sent.to == wanted.to && *each.sent.frame == *wanted.frame;
      });
      if (found != flying.end()) event.frame = found->origin;
    } else {
      event.node = named.node;
      event.argument = named.argument;
    }
    if (!reference.system.apply(event)) break;
    events.push_back(event);
  }
  return events;
}

// No code of a member may run here, so only the events themselves can be told.
std::vector<std::string> last_lines(const ClusterSpace& space,
                                    const explore::Members& members,
                                    const explore::Whereabouts& whereabouts) {
  std::vector<explore::EventName> events = space.start_events();
  if (whereabouts.events) {
    for (const explore::EventName event : whereabouts.events())
      events.push_back(event);
  }
  std::vector<std::string> lines;
  for (const explore::EventName event : events)
    if (Named::of(event).kind != explore::Kind::kDeliver) lines.push_back(space.text_of({}, event));
  const explore::Members::Doing& doing = members.doing();
  lines.push_back(
      fmt::format("in the code of member {}, {}", doing.node + 1, members.text_of(doing.event)));
  return lines;
}

void search_by_replay(const Setup& setup,
                      std::vector<SystemEvent> events,
                      const explore::Limits& limits,
                      Searched& searched) {
  const Reference reference(setup, false);
  explore::ReplaySpace space(
      reference.node_factory, reference.oracle, setup.whole_bounds(), terms_of(setup), {}, events);
  searched.result = explore::search(space, explore::Order::kBreadthFirst, limits);
  searched.reached = reference.oracle.reached();
  if (searched.result.ending != explore::Ending::kViolation) return;
  for (const SystemEvent& event : space.events_of(searched.result.violation.states.back()))
    events.push_back(event);
  searched.confirmed = play(setup, events);
}

}  // namespace

Searched search(const Setup& setup,
                const explore::Limits& limits,
                LastWords* last_words,
                Engine engine) {
  HOLDFAST_REQUIRE(setup.definition->digest != nullptr);
  const NodeFactory node_factory(setup);
  const Oracle oracle(setup, node_factory);
  explore::Members members(node_factory, terms_of(setup));
  ClusterSpace space(members, oracle, setup.whole_bounds(), {});
  explore::Whereabouts whereabouts;
  if (last_words != nullptr) {
    last_words->lines = [&] { return last_lines(space, members, whereabouts); };
  }
  Searched searched;
  searched.unreachable = play_script(setup, space);
  std::vector<explore::EventName> names = space.start_events();
  explore::Transitions first;
  space.initial(first);
  // The better reason for a script that does not get through.
  if (!space.violation(first.next(0)).empty()) searched.unreachable.clear();
  if (searched.unreachable.empty() && engine == Engine::kReplay) {
    search_by_replay(setup, translated(setup, members, names), limits, searched);
  } else if (searched.unreachable.empty()) {
    explore::Limits told = limits;
    told.whereabouts = &whereabouts;
    searched.result = explore::search(space, explore::Order::kBreadthFirst, told);
    searched.reached = oracle.reached();
  }
  if (last_words != nullptr) last_words->lines = nullptr;
  searched.locals = space.locals_met().count;
  searched.reactions = members.first_runs();
  searched.audits = members.audits();
  if (engine == Engine::kReplay || searched.result.ending != explore::Ending::kViolation) {
    return searched;
  }
  const explore::Violation& violation = searched.result.violation;
  searched.not_deterministic = violation.text == members.problem();
  names.insert(names.end(), violation.events.begin(), violation.events.end());
  searched.confirmed = play(setup, translated(setup, members, names));
  return searched;
}

Played play(const Setup& setup, const std::vector<SystemEvent>& events) {
  Reference reference(setup, true);
  Played played;
  for (const SystemEvent& event : events) {
    std::optional<Happened> happened = happen(reference.system, event);
    if (!happened) break;
    played.events.push_back(std::move(*happened));
    played.violation = reference.system.violation();
    if (!played.violation.empty()) break;
  }
  return played;
}

}  // namespace holdfast::scenarios::guest
