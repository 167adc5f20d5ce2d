#include "sim/explore/driver/exploration.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/env/check.h"

#include "sim/explore/live_walk.h"
#include "sim/explore/replay_space.h"

namespace holdfast::explore {
namespace {

System system_of(const Model& model, const Code& code) {
  return {*code.node_factory, *code.oracle, model.whole_bounds(), model.terms, model.reductions};
}

void enter_code(Activity& activity) {
  activity.seconds_in_code = 0;
  activity.is_in_code = true;
}

// Clears the callbacks of an Activity (the record of what the search is doing) at the end of a
// scope, because they refer to local variables of that scope.
struct ActivityScope {
  ~ActivityScope() {
    activity.is_in_code = false;
    activity.events = nullptr;
    activity.last_step = nullptr;
  }

  Activity& activity;
};

// Forwards every call to another StateSpace, and notes in `activity` when the code under test may
// be running, so that a hang of that code can be reported.
class TimedSpace final : public StateSpace {
 public:
  TimedSpace(StateSpace& space, Activity& activity) : space_(space), activity_(activity) {
    activity_.is_in_code = false;
  }

  // Returns the state whose successors are being computed.
  Words expanding() const { return expanding_; }

  void initial(Transitions& out) override {
    enter_code(activity_);
    space_.initial(out);
    activity_.is_in_code = false;
  }

  void successors(Words state, Transitions& out) override {
    expanding_ = state;
    enter_code(activity_);
    space_.successors(state, out);
    activity_.is_in_code = false;
    expanding_ = {};
  }

  std::string violation(Words state) override {
    enter_code(activity_);
    std::string text = space_.violation(state);
    activity_.is_in_code = false;
    return text;
  }

  Fingerprint fingerprint(Words state) override { return space_.fingerprint(state); }

  Mover mover_of(EventName event) const override { return space_.mover_of(event); }

 private:
  StateSpace& space_;
  Activity& activity_;
  Words expanding_;
};

std::vector<FoundEvent> joined(std::vector<FoundEvent> all, const std::vector<SystemEvent>& more) {
  for (const SystemEvent& event : more)
    all.push_back({.event = event});
  return all;
}

// Plays the events until the oracle reports a violation that `is_end` accepts.  Returns false if an
// event is not possible.
bool play_until(SchedulePlayer& player,
                const std::vector<FoundEvent>& events,
                const std::function<bool(const std::string&)>& is_end,
                Activity& activity) {
  const ActivityScope scope{activity};
  activity.events = [&] { return joined({}, events_of(player.events())); };
  for (const FoundEvent& event : events) {
    enter_code(activity);
    if (!player.play(event)) return false;
    if (!player.system().violation().empty() && is_end(player.system().violation())) break;
  }
  return true;
}

// Returns true if the fast engine's event `name` is the one that the reference engine has played.
bool is_same_event(const Members& members, EventName name, const PlayedEvent& played) {
  const Named named = Named::of(name);
  if (named.kind != played.event.kind || named.variant != played.event.variant) return false;
  if (!is_delivery(named.kind))
    return named.node == played.event.node && named.argument == played.event.argument;
  const auto& sent = members.message(named.argument);
  return sent.to == played.to && *sent.frame == played.frame;
}

class Exploration {
 public:
  Exploration(const Model& model, const SearchOptions& options, const Limits& limits)
      : model_(model),
        options_(options),
        limits_(limits),
        activity_(options.activity != nullptr ? *options.activity : unwatched_),
        members_(*model.code.node_factory, model.terms),
        space_(members_, *model.code.oracle, model.whole_bounds(), model.reductions) {}

  Explored run() && {
    explored_.bounds = model_.whole_bounds();
    explored_.unreachable = play_script();
    if (fails_in_script()) return std::move(explored_);
    if (!explored_.unreachable.empty()) {
      explored_.result.ending = Ending::kStopped;
      return std::move(explored_);
    }
    const auto events = options_.engine == Engine::kReplay ? by_replay() : by_memo();
    if (explored_.result.ending == Ending::kViolation) {
      explored_.script_events = space_.start_events().size();
      confirm(events);
      shorten_if_long();
    }
    return std::move(explored_);
  }

 private:
  // Returns the fixed events that set up the model's initial state, followed by `more`.
  std::vector<FoundEvent> after_script(const std::vector<EventName>& more) const {
    std::vector<EventName> names = space_.start_events();
    names.insert(names.end(), more.begin(), more.end());
    std::vector<FoundEvent> events;
    for (const EventName name : names) {
      const Named named = Named::of(name);
      FoundEvent& found = events.emplace_back();
      found.event = {.kind = named.kind, .variant = named.variant};
      if (is_delivery(named.kind)) {
        found.to = members_.message(named.argument).to;
        found.frame = *members_.message(named.argument).frame;
      } else {
        found.event.node = named.node;
        found.event.argument = named.argument;
      }
    }
    return events;
  }

  std::string last_step() const {
    const Members::Doing& doing = members_.doing();
    return fmt::format(
        "in the code of member {}, {}", doing.node + 1, members_.text_of(doing.event));
  }

  std::string play_script() {
    const ActivityScope scope{activity_};
    activity_.events = [&] { return after_script({}); };
    activity_.last_step = [&] { return last_step(); };
    enter_code(activity_);
    return model_.script ? model_.script(space_) : space_.start_after({});
  }

  // Returns true if a property is already violated by the script, the fixed events that set up the
  // initial state.  That violation is the result, also if the rest of the script was not possible.
  bool fails_in_script() {
    Transitions start;
    space_.initial(start);
    const std::string violation = space_.violation(start.next(0));
    if (violation.empty() || !members_.problem().empty()) return false;
    explored_.unreachable.clear();
    explored_.result.ending = Ending::kViolation;
    explored_.result.violation.text = violation;
    explored_.script_events = space_.start_events().size();
    confirm(after_script({}));
    return true;
  }

  // Calls `walk`, which follows random paths through the state space and stores any violation.  Its
  // argument tells it whether to continue.
  template <typename Walk>
  void take_walks(const Walk& walk) {
    Result& result = explored_.result;
    const auto count = [&](const Walked& so_far) {
      result.progress.transitions = so_far.steps;
      result.progress.depth = so_far.longest;
    };
    explored_.walked = walk([&](const Walked& so_far) {
      count(so_far);
      return !limits_.go_on || limits_.go_on(result.progress);
    });
    count(*explored_.walked);
    result.ending = !result.violation.text.empty() ? Ending::kViolation
                    : explored_.walked->stopped    ? Ending::kStopped
                                                   : Ending::kExhausted;
  }

  // Explores the model with the slow engine, which replays all nodes from their boots for every
  // transition.  Returns the events that lead to the violation, if there is one.
  std::vector<FoundEvent> by_replay() {
    const ActivityScope scope{activity_};
    SchedulePlayer player(model_);
    for (const FoundEvent& event : after_script({}))
      HOLDFAST_CHECK(player.play(event));
    const std::vector<SystemEvent> script = events_of(player.events());
    Result& result = explored_.result;
    if (options_.walks.walks > 0) {
      LivePath path;
      activity_.events = [&] { return joined(joined({}, script), path.events); };
      const auto begin = [&] {
        enter_code(activity_);
        System system = system_of(model_, model_.code);
        for (const SystemEvent& event : script)
          HOLDFAST_CHECK(system.apply(event));
        return system;
      };
      take_walks([&](const auto& go_on) {
        const Walked walked = walk_alive(begin, options_.walks, go_on, path);
        result.violation.text = path.violation;
        return walked;
      });
      return activity_.events();
    }
    ReplaySpace replay(*model_.code.node_factory,
                       *model_.code.oracle,
                       explored_.bounds,
                       model_.terms,
                       model_.reductions);
    replay.begin_after(script);
    TimedSpace timed(replay, activity_);
    const auto path_to = [&](Words state) {
      return joined(joined({}, script), ReplaySpace::events_of(state));
    };
    activity_.events = [&] { return path_to(timed.expanding()); };
    result = search(timed, options_.order, limits_);
    return path_to(result.ending == Ending::kViolation ? result.violation.states.back() : Words());
  }

  std::vector<FoundEvent> by_memo() {
    const ActivityScope scope{activity_};
    HOLDFAST_REQUIRE(model_.goal || !options_.liveness);
    FairRun fair_run(members_, model_.goal.value_or(Goal{}));
    if (options_.liveness) space_.ask_for(fair_run);
    TimedSpace timed(space_, activity_);
    Result& result = explored_.result;
    SearchPosition whereabouts;
    activity_.last_step = [&] { return last_step(); };
    activity_.events = [&] {
      return after_script(whereabouts.events ? whereabouts.events() : result.violation.events);
    };
    if (options_.walks.walks > 0) {
      take_walks(
          [&](const auto& go_on) { return walk(timed, options_.walks, go_on, result.violation); });
    } else {
      Limits limits = limits_;
      limits.whereabouts = &whereabouts;
      result = search(timed, options_.order, limits);
    }
    explored_.locals = space_.locals_met();
    explored_.messages = members_.messages();
    explored_.first_runs = members_.first_runs();
    explored_.steps_run = members_.steps_run();
    explored_.audits = members_.audits();
    explored_.fair_runs = fair_run.runs();
    explored_.fair_steps = fair_run.steps();
    explored_.not_deterministic = !members_.problem().empty();
    if (explored_.not_deterministic) {
      result.ending = Ending::kViolation;
      result.violation.text = members_.problem();
    }
    explored_.is_stuck = options_.liveness && result.ending == Ending::kViolation &&
                         !explored_.not_deterministic &&
                         !space_.breaks_rule(result.violation.states.back());
    return after_script(result.violation.events);
  }

  // Checks the violation that the search has found, by playing its events again on the slow
  // reference implementation of the model checker.
  void confirm(const std::vector<FoundEvent>& events) {
    SchedulePlayer player(model_);
    const auto is_found = [&](const std::string& text) {
      return text == explored_.result.violation.text;
    };
    explored_.confirmed = play_until(player, events, is_found, activity_)
                              ? player.system().violation()
                              : "an event is not possible where the search found it";
    explored_.counterexample = player.events();
    explored_.script_events = std::min(explored_.script_events, player.events().size());
  }

  // Only a breadth-first search finds a shortest counterexample, so all others are shortened.
  void shorten_if_long() {
    const bool shortest = options_.walks.walks == 0 && options_.order == Order::kBreadthFirst;
    if (shortest || explored_.not_deterministic || explored_.is_stuck || !explored_.agreed()) {
      return;
    }
    explored_.found_events = explored_.counterexample.size() - explored_.script_events;
    const auto begin = [&] {
      enter_code(activity_);
      return system_of(model_, model_.code);
    };
    Shortened shortened = shorten(begin, explored_.counterexample, explored_.script_events);
    explored_.result.violation.text = std::move(shortened.violation);
    confirm(joined({}, events_of(shortened.events)));
  }

  const Model& model_;
  const SearchOptions& options_;
  const Limits& limits_;
  Activity unwatched_;
  Activity& activity_;
  Members members_;
  ClusterSpace space_;
  Explored explored_;
};

}  // namespace

Bounds Model::whole_bounds() const {
  Bounds whole = bounds;
  Budget& budget = whole.budget;
  const auto add = [](std::uint8_t& sum, std::uint8_t more) {
    sum = static_cast<std::uint8_t>(sum + more);
  };
  for (std::size_t kind = 0; kind < kOperationKinds; ++kind)
    add(budget.operations[kind], script_budget.operations[kind]);
  for (const auto fault : kFaultBudgets)
    add(budget.*fault, script_budget.*fault);
  return whole;
}

Explored explore_model(const Model& model, const SearchOptions& options, const Limits& limits) {
  return Exploration(model, options, limits).run();
}

SchedulePlayer::SchedulePlayer(const Model& model)
    : code_(model.code_for_replay ? model.code_for_replay() : model.code),
      system_(system_of(model, code_)) {}

bool SchedulePlayer::play(const FoundEvent& found) {
  SystemEvent event = found.event;
  if (found.frame) {
    const auto& flying = system_.flying();
    const auto same = std::ranges::find_if(flying, [&](const System::Flying& each) {
      return each.sent.to == found.to && *each.sent.frame == *found.frame;
    });
    if (same == flying.end()) return false;
    event.frame = same->origin;
  }
  std::optional<PlayedEvent> happened = play_event(system_, event);
  if (happened) events_.push_back(std::move(*happened));
  return happened.has_value();
}

Explored play_schedule(const Model& model,
                       const std::vector<SystemEvent>& events,
                       Activity* activity) {
  Activity unwatched;
  SchedulePlayer player(model);
  const auto any = [](const std::string&) { return true; };
  play_until(player, joined({}, events), any, activity != nullptr ? *activity : unwatched);
  Explored explored;
  explored.bounds = model.whole_bounds();
  explored.counterexample = player.events();
  explored.confirmed = explored.result.violation.text = player.system().violation();
  if (!explored.confirmed.empty()) explored.result.ending = Ending::kViolation;
  return explored;
}

void check_liveness(const Model& model, Explored& played) {
  HOLDFAST_REQUIRE(model.goal && played.confirmed.empty());
  // A schedule that was edited by hand may deliver a frame that has no effect.
  Reductions reductions = model.reductions;
  reductions.idle_deliveries = false;
  Members members(*model.code.node_factory, model.terms);
  ClusterSpace space(members, *model.code.oracle, model.whole_bounds(), reductions);
  Transitions start;
  space.initial(start);
  std::vector<std::uint32_t> state(std::from_range, start.next(0));
  for (const PlayedEvent& event : played.counterexample) {
    Transitions out;
    space.successors(state, out);
    std::size_t i = 0;
    while (i < out.size() && !is_same_event(members, out.event(i), event))
      ++i;
    if (i == out.size()) {
      played.unreachable = "the fast engine cannot play all events";
      return;
    }
    state.assign_range(out.next(i));
  }
  FairRun fair_run(members, *model.goal);
  space.ask_for(fair_run);
  played.result.violation.text = space.violation(state);
  played.is_stuck = !played.result.violation.text.empty();
  if (played.is_stuck) played.result.ending = Ending::kViolation;
}

}  // namespace holdfast::explore
