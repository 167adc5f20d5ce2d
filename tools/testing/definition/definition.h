#pragma once

// All that a user says about a state machine and its tests, without the user's types.  Written by
// testing::Simulation; read by the simulator and the model checker.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "protocol/host.h"

#include "tools/testing/definition/history.h"

namespace holdfast::testing {

// Where a client takes a call.
enum class To : std::uint8_t {
  kAnyMember,
  // It asks any member who coordinates, and believes the answer.
  kCoordinator,
};

// What a state machine may decline to survive.
enum class Faults : std::uint8_t {
  kNetwork,     // links that are cut or stall; frames that are lost, late or repeated
  kCrashes,     // killed processes and losses of power, also at moments
  kPauses,      // processes that stand still or run slowly
  kClocks,      // drift and jumps
  kDiskErrors,  // failed operations, and full or slow disks
  kWipes,       // lost disks
};

struct CallKind {
  std::string name;
  Role role = Role::kOther;
  To to = To::kAnyMember;
  // Runs on a fiber of the member.
  std::function<void(StateMachine&, Call&)> body;
};

// How far an instance has come, and what it holds there.
struct Applied {
  // The first position that it has not applied.
  Position next;
  // Equal on all members that have come equally far.
  std::string state;
};

struct Instance {
  NodeId member;
  bool coordinates = false;
  const StateMachine* machine = nullptr;
};

// A promise about all live instances; `find` says what is wrong, or returns an empty text.
struct Invariant {
  std::string name;
  std::function<std::string(const std::vector<Instance>&)> find;
  Site site = {};
};

struct Definition {
  std::string name;
  Host::Make make;
  std::vector<std::string> keys = {"a", "b"};
  std::vector<CallKind> calls = {};
  std::vector<Check> checks = {};
  std::vector<Invariant> invariants = {};
  // If set, standbys must equal the coordinator.
  std::function<Applied(const StateMachine&)> applied = {};
  Site applied_site = {};
  std::vector<Faults> without = {};
  bool may_read_real_clock = false;
  // For the model checker: everything in the object that its future depends on.
  std::function<std::string(const StateMachine&)> digest = {};
};

}  // namespace holdfast::testing
