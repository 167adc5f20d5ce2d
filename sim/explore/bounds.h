#pragma once

// The bounds of a model-checking run: which events may happen, how often and at which nodes, and
// which redundant states are skipped.  Both search engines (cluster_space.h and replay_space.h) use
// these definitions.

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>

#include "sim/explore/fingerprint.h"
#include "sim/explore/node_factory.h"
#include "sim/explore/oracle.h"

namespace holdfast::explore {

// The kinds of events.
enum class Kind : std::uint8_t {
  kDeliver,    // A frame (a network message) is delivered.
  kDuplicate,  // A frame is delivered, and a copy stays in flight.
  kRing,
  kFinishJob,
  kPerform,
  kBoot,
  kCrash,  // A node loses power.  The event also selects what survives on its disk.
  kWipe,
  // The power fails while a node is handling a frame or a client operation.  This needs
  // Disks::kEager (life.h), with which disk jobs run within the event that submitted them.
  kCrashAtDelivery,
  kCrashAtOperation,
  kCut,        // A connection breaks, and its frames in flight are lost.
  kDiskError,  // The node's next write to disk reports failure; it may or may not take effect.
};

// The maximum number of distinct frames.
constexpr std::uint32_t kMessagesMax = 1u << 24;

// Encodes the argument of a kCut event from the receiver and the sender's boot count.
constexpr std::uint32_t argument_of_cut(std::uint32_t receiver, std::uint32_t life) {
  return life << 8 | receiver;
}

constexpr bool is_delivery(Kind kind) {
  return kind == Kind::kDeliver || kind == Kind::kDuplicate || kind == Kind::kCrashAtDelivery;
}

// Returns true for faults and alarms (timers that fire), and false for deliveries, disk jobs,
// operations and boots.
constexpr bool is_fault(Kind kind) {
  switch (kind) {
    case Kind::kDeliver:
    case Kind::kFinishJob:
    case Kind::kPerform:
    case Kind::kBoot:
      return false;
    default:
      return true;
  }
}

// A budget says how many events of each kind may happen.  Deliveries, disk jobs and boots are
// unlimited.
struct Budget {
  std::array<std::uint8_t, kOperationKinds> operations{};
  std::uint8_t alarms = 0;
  std::uint8_t crashes = 0;
  std::uint8_t wipes = 0;  // A wipe erases a node's disk, and stops the node if it is running.
  std::uint8_t duplicates = 0;
  std::uint8_t cuts = 0;  // A cut breaks a connection between running nodes.
  std::uint8_t disk_errors = 0;

  friend auto operator<=>(const Budget&, const Budget&) = default;
};

constexpr std::size_t kBudgetWords = 4;

std::array<std::uint32_t, kBudgetWords> words_of(const Budget& budget);
Budget budget_of(Words words);

// How the network treats frames in flight.
enum class Links : std::uint8_t {
  // Frames may be reordered arbitrarily, and may still arrive after their receiver has restarted.
  kUnordered,
  // As with TCP, frames on one connection stay in order, so a delayed frame delays all later ones.
  // Frames to a node are lost when it goes down and while it is down.  Frames that a node sent
  // before it went down may still arrive.
  kConnections,
};

constexpr std::array<std::uint32_t, kOperationKinds> anywhere() {
  std::array<std::uint32_t, kOperationKinds> nodes{};
  nodes.fill(~0u);
  return nodes;
}

// The nodes at which the search tries each kind of event.  In each mask, bit n stands for node n.
struct Where {
  std::array<std::uint32_t, kOperationKinds> operations = anywhere();
  std::uint32_t alarms = ~0u;
  std::uint32_t crashes = ~0u;
  std::uint32_t wipes = ~0u;
  std::uint32_t disk_errors = ~0u;
  // A node that is not in this mask stays down once it is down.
  std::uint32_t boots = ~0u;

  friend bool operator==(const Where&, const Where&) = default;
};

constexpr bool is_at(std::uint32_t nodes, Node node) {
  return (nodes >> node & 1) != 0;
}

// All limits on the events of a search.
struct Bounds {
  Budget budget;
  Links links = Links::kUnordered;
  Where where;
};

// Techniques that reduce the number of states.  docs/internals/simulation.md explains why each is
// sound.
struct Reductions {
  // Removes "dead" frames, which can never have any effect, as if they were lost.
  bool dead_frames = true;
  // With unordered links, skips a delivery that would have no effect now; the frame stays in
  // flight.
  bool idle_deliveries = true;
};

// A node's history of boots and disk losses.
struct BootHistory {
  // The number of boots, including the current one if the node is running.
  std::uint32_t lives = 0;
  // The value of `lives` when the node's disk was last wiped, or 0 if it never was.
  std::uint32_t lost = 0;

  friend bool operator==(const BootHistory&, const BootHistory&) = default;
};

// Returns what the search must assume that nodes can lose before a frame in flight is delivered:
// nothing, their memory (in a crash), or also their disks.  The search needs this to decide whether
// the frame is dead.  `left` is the remaining budget.  `succeeded` is true if the sender's disk has
// been wiped since it sent the frame.  With Links::kConnections a frame never reaches a later boot
// of its receiver, so the receiver cannot lose its memory before the delivery.
constexpr Losses losses(const Bounds& bounds, const Budget& left, bool succeeded) {
  if (succeeded || left.wipes > 0) return Losses::kDisks;
  if (bounds.links == Links::kConnections) return Losses::kNone;
  // This tests the initial budget of disk errors instead of the remaining one, because an error
  // that was already injected may still stop its node.
  const bool forgets = left.crashes > 0 || bounds.budget.disk_errors > 0;
  return forgets ? Losses::kMemories : Losses::kNone;
}

// These return the fingerprint (hash) of the local state of a node that is down, and of one that is
// up.
Fingerprint name_of_down(Node node, const BootHistory& past, const Image& image);
Fingerprint name_of_up(Node node, const BootHistory& past, const Fingerprint& state);

// The fingerprint of a whole system is the sum of one term for each of its parts: each node's local
// state, each frame in flight, the state of the property checker, and the remaining budget.  These
// functions compute the terms, so that all engines give a state the same fingerprint.
Fingerprint worth_of_local(Node node, const Fingerprint& name);
Fingerprint worth_of_flying(const Fingerprint& name);
Fingerprint worth_of_ruling(const OracleState& ruling);
Fingerprint worth_of_budget(const Budget& budget);

}  // namespace holdfast::explore
