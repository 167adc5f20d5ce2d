#pragma once

// Carries the frames (encoded messages) between the members of the simulated cluster on which a
// test script runs.  Each frame is delivered after a fixed delay, unless the script holds back,
// drops or duplicates it.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include "protocol/env/network.h"
#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "protocol/codec/codec.h"
#include "protocol/model/non_voter_messages.h"

#include "sim/world.h"

#include "scenarios/script/trace.h"

namespace holdfast::scenarios::script {

// Selects frames by sender, receiver and kind of message.  NodeId{0} matches every member, and an
// empty `kinds` matches every kind.
struct Route {
  NodeId from;
  NodeId to;
  std::vector<std::string> kinds;

  bool takes(NodeId sender, NodeId receiver, std::string_view kind) const;
};

class MessageQueue {
 public:
  // Takes over the delivery of all frames of `world`.  Both arguments must outlive this object.
  MessageQueue(sim::World& world, Trace& trace);

  // Holds back matching frames that are sent from now on, until release().
  void hold(Route route) { rules_.push_back({std::move(route), Fate::kHeld}); }

  // Drops matching frames that are sent from now on, until mend().
  void drop(Route route) { rules_.push_back({std::move(route), Fate::kLost}); }

  // Exempts matching frames from earlier hold() and drop() rules, until release() or mend().
  void pass(Route route) { rules_.push_back({std::move(route), Fate::kDelivered}); }

  // Removes all hold() rules, and sends up to `count` held frames that match `route`, oldest first.
  // The other frames stay held until a later release() or discard().  Returns the number sent.
  std::size_t release(const Route& route, std::size_t count);

  // Removes all hold() rules and drops all held frames.  Returns the number of dropped frames.
  std::size_t discard();

  // Removes all drop() rules.
  void mend();

  // For each combination of sender, receiver and kind that matches `route`, sends the most recent
  // frame again.  Returns the number of frames sent.
  std::size_t repeat(const Route& route);

 private:
  enum class Fate : std::uint8_t { kDelivered, kHeld, kLost };

  struct Rule {
    Route route;
    Fate fate;
  };

  struct QueuedMessage {
    NodeId from;
    NodeId to;
    std::string kind;
    std::variant<Envelope, LineMessage> message;
    Frame frame;
  };

  void end(Fate fate);
  QueuedMessage open(NodeId from, NodeId to, const Frame& frame);
  void show(const QueuedMessage& letter, std::string_view mark);
  std::optional<Duration> take(NodeId from, NodeId to, const Frame& frame);
  void transmit(const QueuedMessage& letter, std::string_view mark);
  std::string_view mark_of(NodeId to) const;

  sim::World& world_;
  Trace& trace_;
  Codec codec_;
  std::vector<Rule> rules_;
  std::vector<QueuedMessage> held_;
  // The most recent frame for each combination of sender, receiver and kind.
  std::map<std::tuple<NodeId, NodeId, std::string>, QueuedMessage> last_;
};

}  // namespace holdfast::scenarios::script
