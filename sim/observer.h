#pragma once

// The interface through which property checkers, reports and traces observe a simulation.
// Observing has no effect on random decisions, time, or the run's fingerprint (the hash of all its
// events).  All arguments are valid only during the call.

#include <cstdint>
#include <initializer_list>
#include <string_view>

#include "protocol/env/network.h"
#include "protocol/env/node_id.h"
#include "protocol/env/time.h"
#include "protocol/env/tracer.h"

#include "sim/plan/faults.h"
#include "sim/plan/topology.h"

namespace holdfast::sim {

// An event that a node recorded with its tracer.
struct TraceEvent {
  // The event's number among all trace events of the run, counted from 0.
  std::uint64_t sequence;
  // The simulator's true time, not the time on the node's clock.
  Instant at;
  NodeId node;
  EventKind kind;
  std::initializer_list<std::uint64_t> words;
  std::string_view bytes;
};

enum class FaultMoment : std::uint8_t {
  kBegan,
  kEnded,
  kSkippedByBudget,
  // The fault was skipped because no node has the role that the fault targets (such as leader), or
  // because the fault does not apply to the node in its current state.
  kSkippedForTarget,
};

struct FaultNote {
  Instant at;
  FaultMoment moment;
  const Fault& fault;
  // The affected node, or 0 if the fault has no single target.
  NodeId node;
};

enum class LifeMoment : std::uint8_t {
  kBooted,
  kPowerLost,
  kKilled,
  kStopped,
  kWiped,
  kResumed,
  kPaused
};

struct LifeNote {
  Instant at;
  LifeMoment moment;
  NodeId node;
  // Counts the boots of the node, from 1.
  std::uint32_t life;
};

enum class FrameMoment : std::uint8_t {
  kSent,
  kDelivered,
  kLost,
  kCut,
  kOverflowed,
  kHeld,
  kDamaged,
  kDuplicated,
  kReceiverDown,
};

struct FrameNote {
  Instant at;
  FrameMoment moment;
  NodeId from;
  NodeId to;
  const Frame& frame;
};

class Observer {
 public:
  virtual ~Observer() = default;

  virtual void on_event(const TraceEvent& event) = 0;

  virtual void on_point(NodeId node, Point point) = 0;

  virtual void on_life(const LifeNote& note) = 0;

  virtual void on_fault(const FaultNote& note) = 0;

  // Called when faults stop for the nodes in `core` and the links between them.  These nodes form a
  // quorum, which must then make progress.  The other nodes and links stay in their current state.
  virtual void on_heal(Instant at, NodeSet core) = 0;

  // Returns true if on_frame() should be called.  It is queried once, when the World is
  // constructed.
  virtual bool wants_frames() const { return false; }

  virtual void on_frame(const FrameNote&) {}
};

std::string_view name_of(LifeMoment moment);
std::string_view name_of(FrameMoment moment);

}  // namespace holdfast::sim
