#pragma once

// The builder with which a user describes the test of a state machine: the calls that clients make,
// and the properties that must hold.  See docs/test/state-machines.md.

#include <concepts>
#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/subjects/definition/definition.h"

namespace holdfast::testing {

// The test of a class that is not a StateMachine is in scenarios/subjects/services/simulation.h.
template <typename Machine>
class Simulation {
  static_assert(std::derived_from<Machine, StateMachine>);

 public:
  // A function that performs a call on the state machine, and sets the call's outcome and output.
  // It runs on a fiber of a member, so it may wait.
  using Body = std::function<void(Machine&, Call&)>;

  // Each time a member of the simulated cluster starts, the test constructs a Machine(host,
  // arguments...).  The names of simulations, calls, keys and checks may contain only letters,
  // digits and `_`.
  //
  // If Machine has a public `void check_state() const`, the test calls it each time a member has
  // handled an event, and fails if it throws.
  template <typename... Arguments>
  explicit Simulation(std::string name, Arguments... arguments)
      : definition_{.name = std::move(name), .make = [arguments...](Host& host) {
                      return std::make_unique<Machine>(host, arguments...);
                    }} {
    if constexpr (requires(const Machine& machine) { machine.check_state(); })
      definition_.invariants.push_back({"check_state", check_states, Site::here()});
  }

  // Sets the keys that reads and writes use.  The default keys are "a" and "b".
  Simulation& keys(std::vector<std::string> keys) {
    definition_.keys = std::move(keys);
    return *this;
  }

  // Adds a call that changes a key.  Clients send it to the coordinator (the leader).  If its
  // outcome is not kOk, the client may retry it with the same Call::id(), at any time and at
  // another member.  A copy of an acknowledged write may also arrive after the client's later
  // writes.
  Simulation& write(std::string name, Body body) {
    return add(std::move(name), Role::kWrite, To::kCoordinator, std::move(body));
  }

  // Adds a call that reads a key.  Clients send it to any member.  After the faults have ended, it
  // must succeed for every key on every member.
  Simulation& read(std::string name, Body body) {
    return add(std::move(name), Role::kRead, To::kAnyMember, std::move(body));
  }

  // Adds a call that is neither a read nor a write, such as "save a snapshot".  Clients do not
  // retry it.
  Simulation& call(std::string name, To to, Body body) {
    return add(std::move(name), Role::kOther, to, std::move(body));
  }

  // Adds a check of the history of calls.  checks.h has ready-made checks.
  Simulation& check(Check check, Site site = Site::here()) {
    check.site = site;
    definition_.checks.push_back(std::move(check));
    return *this;
  }

  // Gets the Machine objects (instances) of running members.  Returns a description of what is
  // wrong, or an empty string if the condition holds.
  using Condition = std::function<std::string(const std::vector<const Machine*>&)>;

  // Adds a condition that must hold each time a member has handled an event.
  Simulation& always(std::string name, Condition find, Site site = Site::here()) {
    definition_.invariants.push_back(erased(std::move(name), std::move(find), site));
    return *this;
  }

  // Adds a condition that must hold within 30 simulated seconds after the faults have ended.  It
  // gets the instances of the members that are free of faults then.  The model checker does not
  // judge it.
  Simulation& eventually(std::string name, Condition find, Site site = Site::here()) {
    definition_.end_conditions.push_back(erased(std::move(name), std::move(find), site));
    return *this;
  }

  // Checks that the instances on all members agree: any two that have applied the log up to the
  // same position must have the same state, and all must catch up after the faults have ended.
  Simulation& standbys_agree(std::function<Applied(const Machine&)> applied,
                             Site site = Site::here()) {
    definition_.applied_site = site;
    definition_.applied = [applied = std::move(applied)](const StateMachine& machine) {
      return applied(static_cast<const Machine&>(machine));
    };
    return *this;
  }

  // Limits the calls in progress; further calls wait for their turn.  Fewer calls at a time leave
  // linearizable() fewer orders to try.  The default, 0, means no limit.  The limit does not apply
  // to the final calls of a run, or to the model checker.
  Simulation& calls_at_a_time(std::size_t most) {
    definition_.calls_at_a_time = most;
    return *this;
  }

  // Leaves out a category of faults that the state machine is not meant to survive.
  Simulation& without(Faults faults) {
    definition_.without.push_back(faults);
    return *this;
  }

  // Gives each write a `client` of its own in Call::id(), for code that identifies a call by that
  // field alone.  No copy of an acknowledged write arrives late then.
  Simulation& client_for_each_write() {
    definition_.has_client_for_each_write = true;
    return *this;
  }

  // Allows the state machine to read the real clock, which otherwise fails the run.  Use this for
  // code whose behaviour does not depend on that time, such as a logging library.
  Simulation& allow_real_clock() {
    definition_.may_read_real_clock = true;
    return *this;
  }

  // Sets the function that returns all state of an instance that affects its future behaviour.  The
  // model checker treats instances with equal results of this function as being in the same state.
  Simulation& digest(std::function<std::string(const Machine&)> digest) {
    definition_.digest = [digest = std::move(digest)](const StateMachine& machine) {
      return digest(static_cast<const Machine&>(machine));
    };
    return *this;
  }

  // NOLINTNEXTLINE(google-explicit-constructor): so that any Simulation converts to a Definition.
  operator const Definition&() const { return definition_; }

 private:
  static std::string check_states(const std::vector<Instance>& instances) {
    for (const Instance& each : instances) {
      try {
        static_cast<const Machine*>(each.machine)->check_state();
      } catch (const std::exception& error) {
        return "check_state() of member " + std::to_string(each.member.value) +
               " throws: " + error.what();
      }
    }
    return "";
  }

  static Invariant erased(std::string name, Condition find, Site site) {
    const auto of_instances = [find = std::move(find)](const std::vector<Instance>& instances) {
      std::vector<const Machine*> machines;
      machines.reserve(instances.size());
      for (const Instance& each : instances)
        machines.push_back(static_cast<const Machine*>(each.machine));
      return find(machines);
    };
    return {std::move(name), of_instances, site};
  }

  Simulation& add(std::string name, Role role, To to, Body body) {
    definition_.calls.push_back(
        {std::move(name), role, to, [body = std::move(body)](StateMachine& machine, Call& call) {
           body(static_cast<Machine&>(machine), call);
         }});
    return *this;
  }

  Definition definition_;
};

}  // namespace holdfast::testing
