#pragma once

// A cluster in which all nodes run as live processes, without any caching of states.  It is the
// model checker's reference, against which the caching engine (ClusterSpace) is checked.  Its state
// is simply the result of the events applied so far.
//
// An event is identified by its content, never by an index into a list, so that a sequence of
// events can be edited.  A step is a node's handling of one event.  A frame (a message) is
// identified by its sender, the number of the sender's step, and its index among the frames sent in
// that step.

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "sim/explore/bounds.h"
#include "sim/explore/life.h"
#include "sim/explore/oracle.h"

namespace holdfast::explore {

// Identifies a frame.
struct Origin {
  Node sender = 0;
  std::uint32_t step = 0;    // The sender's step, counted from 1 across all its boots.
  std::uint32_t output = 0;  // The index among the frames sent in that step, from 0.

  friend auto operator<=>(const Origin&, const Origin&) = default;
};

struct SystemEvent {
  Kind kind = Kind::kDeliver;
  // For a delivery: the frame.
  Origin frame{};
  // For all other events: the node.
  Node node = 0;
  // Depends on `kind`: the index of the disk's job queue, or the kind of operation.  For a crash,
  // it selects one of the possible contents of the disk afterwards.
  std::uint32_t argument = 0;
  // For a crash within a step: selects one of the possible outcomes, which differ in how far the
  // node got.
  std::uint32_t variant = 0;

  friend auto operator<=>(const SystemEvent&, const SystemEvent&) = default;
};

// Returns the field that selects among the event's possible outcomes.
constexpr std::uint32_t& way_of(SystemEvent& event) {
  return event.kind == Kind::kCrash ? event.argument : event.variant;
}

class System {
 public:
  // `node_factory` and `oracle` (the property checker) must outlive this object.
  System(const NodeFactory& node_factory,
         const Oracle& oracle,
         const Bounds& bounds,
         ExecutionOptions terms,
         Reductions reductions);

  struct Flying {
    Origin origin;
    std::uint32_t life = 0;  // The sender's boot count.
    Sent sent;

    bool has_link_of(const Flying& other) const {
      return origin.sender == other.origin.sender && life == other.life && sent.to == other.sent.to;
    }
  };

  // Returns all events that can happen now, once per outcome, in a fixed order.  Of several
  // identical frames, only the first is included.
  std::vector<SystemEvent> possible() const;

  // Like possible(), but lists each event only once, however many outcomes it has.
  std::vector<SystemEvent> enabled() const;

  // Returns the number of possible outcomes of the event.  Requires: it is in enabled().
  std::size_t variants(const SystemEvent& event) const;

  // Requires: the frame is in flight.
  Node receiver_of(const Origin& frame) const;

  // Applies the event, or returns false without any change if it is impossible.  This function
  // ignores Bounds::where, which only restricts the nodes at which a search tries events.
  bool apply(const SystemEvent& event);

  // Returns the frames that the last event removed because they can never have an effect any more.
  const std::vector<Origin>& died() const { return died_; }

  // Replays an event that an identical system has applied before.  It removes the frames in `died`,
  // which that system reported, instead of determining them again.  Requires: the event is
  // possible, and those frames are in flight.
  void repeat(const SystemEvent& event, std::span<const Origin> died);

  // Returns the state's fingerprint (hash), which equals ClusterSpace::fingerprint() of the same
  // state.
  Fingerprint name() const;

  // differs_in_frames_only() returns true if the states of all nodes and of the oracle are the same
  // as in `before`.  lost_frames_only() returns true if nothing at all has changed, except that
  // frames may be gone.
  bool differs_in_frames_only(const System& before) const;
  bool lost_frames_only(const System& before) const;

  const std::vector<Flying>& flying() const { return flying_; }

  const std::string& violation() const { return ruling_.violation; }

  // Returns what the last event reported to the oracle.
  const Observed& observed() const { return observed_; }

  // Returns true if the last event sent nothing and recorded nothing.
  bool silent() const { return silent_; }

  const Budget& budget() const { return budget_; }

 private:
  // A step that can be applied to a node's process.
  using StepFunction = std::function<Effects(NodeProcess&)>;

  // One node: its process if it is running, and its disk image.
  struct Machine {
    std::unique_ptr<NodeProcess> life;
    BootHistory lived;
    Image image;
    std::uint32_t steps = 0;
    // While the node is running: its steps since the boot, and a hash of them.
    std::vector<StepFunction> past;
    Fingerprint history;
  };

  bool is_enabled(const SystemEvent& event) const;
  bool is_possible(const SystemEvent& event) const;

  // Returns true if the ordering rules of the links allow this frame to be delivered next.
  bool is_next(const Flying& frame) const;

  bool may_fail_in_step() const { return budget_.crashes > 0 && terms_.disks == Disks::kEager; }

  void execute(const SystemEvent& event);
  void deliver(const SystemEvent& event);
  void execute_at_node(const SystemEvent& event);
  void fail(const SystemEvent& event);
  void fail_in(const SystemEvent& event);
  void take(Node node, const Fingerprint& input);
  void observe(Observed observed);
  std::unique_ptr<NodeProcess> twin(Node node) const;
  std::vector<Image> survivors(Node node) const;

  // One outcome of a power loss within a step.
  struct Interruption {
    Effects effects;
    Image image;
  };

  std::vector<Interruption> interruptions(Node node, const StepFunction& deed) const;
  StepFunction step_of(const SystemEvent& event) const;
  void send(Node node, std::vector<Sent> sent);
  Fingerprint name_of_node(Node node) const;
  bool is_dead(const Flying& frame) const;

  const NodeFactory& node_factory_;
  const Oracle& oracle_;
  Bounds bounds_;
  ExecutionOptions terms_;
  Reductions reductions_;
  std::vector<Machine> machines_;
  std::vector<Flying> flying_;
  OracleState ruling_;
  Budget budget_;
  Observed observed_;
  std::vector<Origin> died_;
  bool silent_ = true;
};

}  // namespace holdfast::explore
