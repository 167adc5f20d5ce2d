#pragma once

// Creates the nodes on which the model checker explores a user's state machine.  Each node is a
// production Node (one member of the log) with a Host (protocol/host.h) that runs the state
// machine.
//
// The checker merges states with equal hashes, which is sound only if they behave the same in
// future.  A member's future behaviour depends on four things, all of which are hashed:
//
//   * the Node (see docs/internals/adr/0009-names-of-states.md);
//   * the disk: the log's records, the state machine's files with their unsynced changes, and the
//     disk jobs (asynchronous disk operations) that are waiting;
//   * the state machine object and everything it points to, which the user's function
//     Simulation::digest() returns as a string, the digest;
//   * the stacks of the state machine's fibers, each represented by a hash called a trail.
//
// A trail (scenarios/subjects/machines/explore/trails.h) hashes the inputs of a fiber each time the
// fiber runs.  The inputs are the digest, the clock, the log's first and last positions, the
// member's status and term, the current coordinator (leader), the results of disk jobs, and the
// results of calls to the log.  So the checker makes two assumptions.  First, the digest omits
// nothing.  Second, while a fiber waits, its local variables hold no data from the Node other than
// these inputs.  Examples of such other data are the reason for a failure, and a log record read
// through Node::image().  If Setup::audit (setup.h) is set, the checker looks for violations of
// both assumptions.
//
// The rest of a global state consists of the messages in flight, the number of operations and
// faults that may still happen, and the data that the property checks keep (oracle.h).

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/fiber/stack_pool.h"

#include "sim/explore/life.h"
#include "sim/explore/node_factory.h"

#include "scenarios/subjects/machines/explore/setup.h"

namespace holdfast::testing::checker {

// Returns the checker's settings for this setup.  Disk jobs complete within the step (one run of an
// event handler) that submits them, unless the member's PortGate queues them
// (scenarios/subjects/machines/explore/port_gate.h).
explore::ExecutionOptions terms_of(const Setup& setup);

// The maximum number of different folder states that one power failure may leave.  A state machine
// that exceeds it gets a report that the checker cannot model its behaviour.
constexpr std::size_t kSurvivorsMax = 48;

class NodeFactory final : public explore::NodeFactory {
 public:
  // `setup` must outlive this object.  If `narrates` is true, the report of each boot also says
  // which disk job the preceding crash interrupted.
  explicit NodeFactory(const Setup& setup, bool narrates = false)
      : setup_(setup),
        narrates_(narrates) {}

  explore::Node nodes() const override { return setup_.members; }

  explore::Image first_image(explore::Node node) const override;
  std::unique_ptr<explore::Actor> boot(explore::Node node,
                                       std::uint32_t life,
                                       const Ports& ports,
                                       const explore::Image& image) const override;

  std::string name_of(std::uint8_t kind) const override { return setup_.name_of(kind); }

  // Returns an instance of the state machine (a C++ object) on which the user's invariants can be
  // checked.  `name` selects the instance.  It is the hash of the instance's member, its role
  // (coordinator or not) and its digest, and comes from a Report::kInstance event (reports.h).  The
  // invariants need this function because they examine the instances of all members at once.  Must
  // not be called during a step.
  const testing::Instance& instance(const StateName& name) const;

 private:
  class Member;

  // The steps that led to one state of an instance, and a process that has replayed them to
  // recreate the instance in that state.
  struct InstanceReplay {
    std::uint32_t life = 0;
    explore::Image image;
    std::vector<std::function<void(explore::NodeProcess&)>> steps;
    testing::Instance instance;
    std::unique_ptr<explore::NodeProcess> alive = {};
  };

  const Setup& setup_;
  const bool narrates_;
  mutable StackPool stacks_;
  mutable std::map<StateName, InstanceReplay> replays_;
  mutable const Member* last_booted_ = nullptr;
  // The description of the disk job that a crash interrupted, keyed by the disk image that the
  // crash left.
  mutable std::map<explore::Image, std::string> cut_short_;
};

}  // namespace holdfast::testing::checker
