#pragma once

// Simulations as release 0.2.0 let people write them.  NEVER EDITED.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <holdfast/testing/simulation.h>

#include "list.h"

namespace simulations {

using namespace holdfast;
using namespace holdfast::testing;

inline void append(List& list, Call& call) {
  call.outcome = list.append(call.input, call.id());
}

inline void get(List& list, Call& call) {
  call.returns(list.get());
}

inline std::optional<Objection> find_disorder(const History& history) {
  for (const Call& call : history) {
    if (call.returned < call.called) return Objection{"it ends before it begins", {call.number}};
  }
  return std::nullopt;
}

inline std::string find_garbage(const std::vector<const List*>& lists) {
  for (const List* list : lists)
    if (!list->items().empty() && list->items().back() != '>') return "an item is cut";
  return "";
}

inline Simulation<List> with_read(std::string name, Simulation<List>::Body read) {
  Simulation<List> list(std::move(name), Duration::seconds(5));
  list.keys({"a"}).write("append", append).read("get", std::move(read));
  list.check(exactly_once()).check(nothing_lost(occurrences)).check(linearizable(list_model));
  list.check({.name = "ordered", .statement = "calls end after they begin", .find = find_disorder},
             Site::here());
  list.always("whole", find_garbage).digest(&List::digest);
  list.standbys_agree([](const List& each) { return Applied{each.next(), each.items()}; });
  return list;
}

// Keeps its promises.
inline Simulation<List> list() {
  Simulation<List> list = with_read("list", get);
  list.call("note", To::kAnyMember, [](List& each, Call& call) {
    each.host().note(std::to_string(call.draw(10)));
    call.outcome = Outcome::kOk;
  });
  list.call("rest", To::kCoordinator, [](List&, Call& call) { call.outcome = Outcome::kFailed; });
  return list.without(Faults::kWipes).allow_real_clock();
}

// Its reads show nothing.
inline Simulation<List> stale() {
  return with_read("stale", [](List&, Call& call) { call.returns(""); });
}

// Its reads fail.
inline Simulation<List> stuck() {
  Simulation<List> list = with_read("stuck", [](List&, Call& call) { call.returns(std::nullopt); });
  for (const Faults faults : {Faults::kNetwork,
                              Faults::kCrashes,
                              Faults::kPauses,
                              Faults::kClocks,
                              Faults::kDiskErrors,
                              Faults::kWipes})
    list.without(faults);
  return list;
}

}  // namespace simulations
