#pragma once

// The type-erased description of a user's state machine and of its test: the calls, the checks, and
// the faults to leave out.  testing::Simulation builds this description, and the simulator and the
// model checker read it.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/host.h"

#include "scenarios/subjects/definition/history.h"

namespace holdfast::testing {

// The member to which a client sends a call.
enum class To : std::uint8_t {
  kAnyMember,
  // The client asks some member which member is the coordinator (the leader), and sends the call
  // there even if the answer is out of date.
  kCoordinator,
};

// The categories of faults that a test can leave out with Simulation::without().
enum class Faults : std::uint8_t {
  kNetwork,  // Cut or stalled links, and lost, late or duplicated messages.
  // Killed processes and power failures, including those at the places that the state machine's
  // code marks by calling Host::moment() (protocol/host.h).
  kCrashes,
  kPauses,      // Processes that are paused or run slowly.
  kClocks,      // Clocks that drift or jump.
  kDiskErrors,  // Failed disk operations, and full or slow disks.
  kWipes,       // Disks that lose all their data.
  // Only for a service: damaged copies of its commands and questions, and repetitions of old
  // commands.
  kBadRequests,
  // Only for a service: running at a version below ServiceInfo::newest, and upgrading from it.
  kUpgrades,
};

struct CallKind {
  std::string name;
  Role role = Role::kOther;
  To to = To::kAnyMember;
  // Performs the call.  It runs on a fiber of the member that received the call.
  std::function<void(StateMachine&, Call&)> body;
  // Replaces `body` for a client of a service, which makes several requests.  The client calls
  // `pause` between two requests, and the model checker lets any other event happen there.
  std::function<void(StateMachine&, Call&, const std::function<void()>& pause)> client = {};
};

// How much of the log an instance of the state machine (its object on one member) has applied, and
// the resulting state.
struct Applied {
  // The first log position that the instance has not applied.
  Position next;
  // The instance's state, which must be equal on all members that have the same `next`.
  std::string state;
};

struct Instance {
  NodeId member;
  bool coordinates = false;
  const StateMachine* machine = nullptr;
};

// A condition on all running instances of the state machine.  `find` returns a description of a
// violation, or an empty string if the condition holds.
struct Invariant {
  std::string name;
  std::function<std::string(const std::vector<Instance>&)> find;
  Site site = {};
};

struct ServiceDefinition;

struct Definition {
  std::string name;
  Host::Make make;
  std::vector<std::string> keys = {"a", "b"};
  std::vector<CallKind> calls = {};
  std::vector<Check> checks = {};
  std::vector<Invariant> invariants = {};
  // If set, the test checks that instances which have applied the same positions have the same
  // state.  See Simulation::standbys_agree().
  std::function<Applied(const StateMachine&)> applied = {};
  Site applied_site = {};
  std::vector<Faults> without = {};
  bool may_read_real_clock = false;
  // Returns all state of an instance that affects its future behaviour.  Only the model checker
  // needs this.
  std::function<std::string(const StateMachine&)> digest = {};
  // Set for the test of a plain class (scenarios/subjects/services/).  The fields above then
  // describe how the model checker runs it, and `violation` returns what an instance has found
  // wrong.
  std::shared_ptr<const ServiceDefinition> service = {};
  std::function<std::string(const StateMachine&)> violation = {};
  // See Simulation::calls_at_a_time().  0 means no limit.
  std::size_t calls_at_a_time = 0;
  // See Simulation::client_for_each_write().
  bool has_client_for_each_write = false;
  // See Simulation::eventually().  A service keeps its end conditions in `service` instead.
  std::vector<Invariant> end_conditions = {};
};

}  // namespace holdfast::testing
