#pragma once

// A state space for the model checker, made of nodes that communicate only by messages.
//
// A node's reaction to a message depends only on its own (local) state and on the message.  The
// node's code therefore runs once for each such pair, and the result is cached.  The search itself
// works only with numbers: a state of the system is one local state per node, plus the multiset of
// messages in flight.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "sim/explore/hash_tables.h"
#include "sim/explore/state_space.h"

namespace holdfast::explore {

// Each distinct local state, message, observation and judgement gets a number when the search first
// meets it; these are the types of those numbers.  Local states of different nodes never share a
// number.
using LocalState = std::uint32_t;
using Message = std::uint32_t;
using Node = std::uint32_t;
using Observation = std::uint32_t;
using Judgement = std::uint32_t;

constexpr Observation kNothingSeen = 0;

// The result of one step of a node.
struct Reaction {
  LocalState next = 0;
  std::vector<Message> sent;
  Observation seen = kNothingSeen;  // The Judge gets this observation.

  friend bool operator==(const Reaction&, const Reaction&) = default;
};

// Checks a property from the observations of all nodes.  Its state, a Judgement, should hold only
// what later checks need.
class Judge {
 public:
  virtual ~Judge() = default;

  virtual Judgement start() = 0;

  // Returns the judge's next state.  The result must depend only on the arguments.
  virtual Judgement observe(Judgement now, Observation seen) = 0;

  // Returns a description of the violation, or an empty string if there is none.
  virtual std::string violation(Judgement now) = 0;
};

// Defines how the nodes start and how they react to messages.
class Behaviour {
 public:
  virtual ~Behaviour() = default;

  virtual Node nodes() const = 0;

  virtual Reaction start(Node node) = 0;

  // The result must depend only on the arguments.  Called once for each pair of state and message.
  virtual Reaction deliver(Node node, LocalState state, Message message) = 0;

  virtual Node receiver(Message message) const = 0;

  virtual std::string text_of_local(Node node, LocalState state) const = 0;
  virtual std::string text_of_message(Message message) const = 0;
};

// The network is unordered and delivers each message at most once.  It models loss by delaying a
// message forever.  A delivery that changes nothing and sends nothing is not a transition; the
// message stays in flight instead.  Each transition is identified (EventName) by the number of the
// delivered message.
//
// The judge's state is part of the system's state.  Otherwise a violating path into an already
// visited state would go unnoticed.
class Automata : public StateSpace {
 public:
  // Both arguments must outlive this object.
  Automata(Behaviour& behaviour, Judge& judge)
      : behaviour_(behaviour),
        judge_(judge),
        nodes_(behaviour.nodes()) {}

  void initial(Transitions& out) override;
  void successors(Words state, Transitions& out) override;
  std::string violation(Words state) override;
  std::string text_of(Words state) const override;
  std::string text_of(Words from, EventName event) const override;

  // Returns how often the nodes' code has run.
  std::uint64_t executions() const { return reactions_.size(); }

 private:
  // A cache whose key is two 32-bit numbers packed into one.
  using Memory = HashMap<std::uint64_t, std::uint32_t>;

  const Reaction& reaction(Node node, LocalState state, Message message);
  Judgement judged(Judgement now, Observation seen);

  Behaviour& behaviour_;
  Judge& judge_;
  Node nodes_;
  std::vector<Reaction> reactions_;
  Memory known_reactions_;  // Indexes into `reactions_`, by local state and message.
  Memory known_judgements_;
  std::vector<std::uint32_t> next_;
};

}  // namespace holdfast::explore
