#pragma once

// Says how a state machine is tested (docs/test/state-machines.md).

#include <concepts>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/testing/definition/definition.h"

namespace holdfast::testing {

template <std::derived_from<StateMachine> Machine>
class Simulation {
 public:
  // Runs on a fiber of a member, so it may wait; sets the outcome and the output of the call.
  using Body = std::function<void(Machine&, Call&)>;

  // Each life of each member gets a Machine(host, arguments...).  Names of simulations, calls, keys
  // and checks consist of letters, digits and `_`.
  template <typename... Arguments>
  explicit Simulation(std::string name, Arguments... arguments)
      : definition_{.name = std::move(name), .make = [arguments...](Host& host) {
                      return std::make_unique<Machine>(host, arguments...);
                    }} {}

  // What reads and writes are about; by default "a" and "b".
  Simulation& keys(std::vector<std::string> keys) {
    definition_.keys = std::move(keys);
    return *this;
  }

  // A call that changes a key.  It goes to the coordinator.  If its outcome is not kOk, the client
  // may repeat it with the same Call::id(), at any time and at another member.
  Simulation& write(std::string name, Body body) {
    return add(std::move(name), Role::kWrite, To::kCoordinator, std::move(body));
  }

  // A call that reads a key, at any member.  When the faults have ended, it must succeed for every
  // key on every member.
  Simulation& read(std::string name, Body body) {
    return add(std::move(name), Role::kRead, To::kAnyMember, std::move(body));
  }

  // Any other call, such as "save a snapshot".  It is not repeated.
  Simulation& call(std::string name, To to, Body body) {
    return add(std::move(name), Role::kOther, to, std::move(body));
  }

  // A promise about the history of calls; checks.h has ready ones.
  Simulation& check(Check check, Site site = Site::here()) {
    check.site = site;
    definition_.checks.push_back(std::move(check));
    return *this;
  }

  // A promise about all live instances, after every step: `find` says what is wrong, or returns "".
  Simulation& always(std::string name,
                     std::function<std::string(const std::vector<const Machine*>&)> find,
                     Site site = Site::here()) {
    definition_.invariants.push_back(
        {std::move(name),
         [find = std::move(find)](const std::vector<Instance>& instances) {
           std::vector<const Machine*> machines;
           machines.reserve(instances.size());
           for (const Instance& each : instances)
             machines.push_back(static_cast<const Machine*>(each.machine));
           return find(machines);
         },
         site});
    return *this;
  }

  // Promises that a standby equals the coordinator: any two instances that have come equally far
  // hold the same state, and all catch up when the faults have ended.
  Simulation& standbys_agree(std::function<Applied(const Machine&)> applied,
                             Site site = Site::here()) {
    definition_.applied_site = site;
    definition_.applied = [applied = std::move(applied)](const StateMachine& machine) {
      return applied(static_cast<const Machine&>(machine));
    };
    return *this;
  }

  // Faults that the state machine does not promise to survive.
  Simulation& without(Faults faults) {
    definition_.without.push_back(faults);
    return *this;
  }

  // For code that reads the real clock without depending on it, such as a logging library.
  Simulation& allow_real_clock() {
    definition_.may_read_real_clock = true;
    return *this;
  }

  // For the model checker, which merges instances with equal digests.
  Simulation& digest(std::function<std::string(const Machine&)> digest) {
    definition_.digest = [digest = std::move(digest)](const StateMachine& machine) {
      return digest(static_cast<const Machine&>(machine));
    };
    return *this;
  }

  // NOLINTNEXTLINE(google-explicit-constructor): whatever runs simulations takes any of them.
  operator const Definition&() const { return definition_; }

 private:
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
