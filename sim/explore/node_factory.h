#pragma once

// The interface between the model checker and the code under test.  Each node is a process that
// uses the outside world only through Ports (interfaces to the clock, network, disk, randomness and
// tracer), and has a disk that outlives the process.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "protocol/env/node_id.h"
#include "protocol/env/process.h"
#include "protocol/env/state_hash.h"

namespace holdfast::explore {

// The checker numbers nodes from 0.  The NodeIds that the nodes themselves use start at 1.
using Node = std::uint32_t;

constexpr NodeId id_of(Node node) {
  return NodeId{static_cast<std::uint8_t>(node + 1)};
}

// The contents of a disk, encoded as a string so that equal strings mean equal disks.  The image of
// a new disk is empty.
using Image = std::string;

// An operation that a client asks a node to perform.  The node factory defines the kinds.  `serial`
// numbers the operations of one kind across all nodes.
struct Operation {
  std::uint8_t kind = 0;
  std::uint8_t serial = 0;

  friend auto operator<=>(const Operation&, const Operation&) = default;
};

constexpr std::uint8_t kOperationKinds = 10;

// A set of operation kinds, with bit k for kind k.
using Kinds = std::uint16_t;
static_assert(kOperationKinds <= 16);

constexpr Kinds kinds_of(std::uint8_t kind) {
  return static_cast<Kinds>(1u << kind);
}

// Says what any node may still lose in the rest of a run: nothing, its memory, or also its disk.
enum class Losses : std::uint8_t { kNone, kMemories, kDisks };

// A node from one boot until it ends: its process, its store and its client application.
class Actor : public Process {
 public:
  // Enables state_name().  Call it before start().
  virtual void watch_states() = 0;

  // Announces the next step, in which the node handles one event.  `input` is the hash of the event
  // that the node will receive.
  virtual void begin_step(const StateName& input) = 0;

  // Returns a hash of the node's state.  Nodes with equal hashes must react identically to the same
  // events, including what they write to disk.
  virtual StateName state_name() const = 0;

  // Returns true if the frame (a message) would change nothing and cause no reply, whenever it
  // arrives, even after the given `losses`.  Must return false when in doubt.
  virtual bool deaf_to(const Frame& frame, Losses losses) const = 0;

  // Performs the operation as one step.  Requires: asks() includes its kind.
  virtual void perform(Operation operation) = 0;

  // Returns true if the node handles frames.  It does not while it opens its store, or after that
  // has failed.
  virtual bool hears() const = 0;

  // Returns the kinds of operations that the node can perform now.
  virtual Kinds asks() const = 0;

  // Makes the store's next write or deletion report failure.  If `done`, it takes effect anyway.
  virtual void break_disk(bool done) = 0;

  // Returns true if the process has stopped by itself, which leaves its disk unchanged.
  virtual bool ended() const = 0;

  // Returns all possible contents of the disk if the power failed now, while no disk job is
  // running.  The result is never empty.
  virtual std::vector<Image> survivors() const = 0;
};

class NodeFactory {
 public:
  virtual ~NodeFactory() = default;

  virtual Node nodes() const = 0;

  // Returns the disk image with which the node starts.
  virtual Image first_image(Node node) const = 0;

  // Returns the node's disk image after it has lost its disk.
  virtual Image image_after_wipe(Node) const { return {}; }

  // Creates the node's process without starting it.  Its behaviour must depend only on the
  // arguments and on what the ports return.  The ports outlive it.  `life` is the node's boot
  // count, from 1.
  virtual std::unique_ptr<Actor> boot(Node node,
                                      std::uint32_t life,
                                      const Ports& ports,
                                      const Image& image) const = 0;

  // Returns the name of a kind of operation, such as "elect".
  virtual std::string name_of(std::uint8_t kind) const = 0;
};

}  // namespace holdfast::explore
