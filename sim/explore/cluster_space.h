#pragma once

// The model checker's state space for a small cluster.  A state consists of each node's local
// state, the frames (messages) in flight, the memory of the oracle (which checks the properties),
// and the remaining budget, which says how many more faults and operations of each kind may happen.
//
// The network may reorder frames, unless Bounds::links selects TCP-like connections.  It models
// loss by delaying a frame forever.  A delivery that changes nothing and sends nothing is not a
// transition.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/explore/bounds.h"
#include "sim/explore/fair_run.h"
#include "sim/explore/hash_tables.h"
#include "sim/explore/members.h"
#include "sim/explore/oracle.h"
#include "sim/explore/state_space.h"

namespace holdfast::explore {

struct Named {
  Kind kind = Kind::kDeliver;
  // The node at which the event happens.  Unused for deliveries.
  Node node = 0;
  // Depends on `kind`: the number of the message, the index of the disk's job queue, or the kind of
  // operation.  For a crash, it selects one of the possible contents of the disk afterwards.
  std::uint32_t argument = 0;
  // For a crash while the node is handling an event: selects one of the possible outcomes, which
  // differ in how far the node got.
  std::uint32_t variant = 0;

  EventName name() const;
  static Named of(EventName name);
};

// One command of a script that leads to the initial state of a search.
struct Command {
  enum class What : std::uint8_t {
    kBoot,
    kCrash,  // Crashes the node; all data that was not yet written is lost.
    kWipe,
    kRing,
    kPerform,
    kDeliver,  // Delivers the oldest frame from `node` to `to` that has any effect.
    kSettle,   // Delivers all frames and finishes all disk jobs, oldest first, until none is left.
  };

  What what = What::kSettle;
  Node node = 0;
  std::uint8_t operation = 0;
  Node to = 0;  // The receiver, for kDeliver.
  // For kSettle: the nodes that take part, with bit n for node n.  Frames from or to other nodes
  // stay in flight.
  std::uint32_t among = ~0u;
};

class ClusterSpace : public StateSpace {
 public:
  // `members` and `oracle` must outlive this object.
  ClusterSpace(Members& members, const Oracle& oracle, const Bounds& bounds, Reductions reductions);

  // Starts the search in the state that `script` leads to, instead of with all nodes down.  The
  // script's events are deducted from the budget.  Returns an error message if a command is
  // impossible, otherwise an empty string.
  std::string start_after(const std::vector<Command>& script);

  // From now on, also checks liveness: from each state, a run without further faults must reach the
  // goal with which `fair_run` was created (fair_run.h).  `fair_run` must outlive this object.
  void ask_for(FairRun& fair_run) { fair_run_ = &fair_run; }

  // Returns the events that led to the initial state of the search.
  const std::vector<EventName>& start_events() const { return start_events_; }

  // The number of distinct local states in all states passed to violation(), and a checksum of
  // them.
  struct LocalsMet {
    std::uint64_t count = 0;
    Fingerprint sum;

    friend bool operator==(const LocalsMet&, const LocalsMet&) = default;
  };

  const LocalsMet& locals_met() const { return met_; }

  void initial(Transitions& out) override;
  void successors(Words state, Transitions& out) override;
  Fingerprint fingerprint(Words state) override;
  std::string violation(Words state) override;

  // Returns true if `state` itself breaks a rule.  If violation() objects to any other state, the
  // members are stuck in it.
  bool breaks_rule(Words state);
  Mover mover_of(EventName event) const override;
  std::string text_of(Words state) const override;
  std::string text_of(Words from, EventName event) const override;

 private:
  // A state, decoded into its parts.
  struct View {
    Words locals;
    std::uint32_t ruling;
    Budget budget;
    Words flying;
  };

  View view(Words state) const;
  void begin();
  void take(const Transitions& out, std::size_t i);
  bool take(Named event);
  void settle(std::uint32_t among);
  bool deliver_oldest(Node from, Node to);
  void add_deliveries(Words state, const View& now, Transitions& out);
  void add_own(Words state, const View& now, Node node, Transitions& out);
  void add_failures(Words state, const View& now, Node node, Transitions& out);
  void add(
      Words state, Named event, const Reaction& reaction, const Budget& budget, Transitions& out);
  void add_disk_errors(Words state, const View& now, Node node, Transitions& out);
  void add_interrupted(
      Words state, Named event, LocalEvent local, const View& now, Transitions& out);
  void add_down(Words state, Named event, LocalState next, const Budget& budget, Transitions& out);
  void add_cuts(Words state, const View& now, Transitions& out);
  template <typename MayHaveDied>
  void drop_dead(const Budget& budget, const MayHaveDied& may_have_died);
  void drop_lost();
  bool only_lost(Words before) const;

  // Returns true if the search may try an event at `node`.  `nodes` is the bit mask of the nodes at
  // which that kind of event is allowed (Bounds::where in bounds.h).  While a script runs, every
  // node is allowed.
  bool looked_for(std::uint32_t nodes, Node node) const { return scripted_ || is_at(nodes, node); }

  bool connected() const { return bounds_.links == Links::kConnections; }

  // On ordered links, deliveries without effect cannot be skipped, because that would block the
  // frames behind them.
  bool leaves_out_idle() const { return reductions_.idle_deliveries && !connected(); }

  // Returns the key by which frames in flight are sorted.  Frames with equal keys stay in the order
  // in which they were sent.
  std::uint32_t place_of(Message message) const {
    return connected() ? members_.link(message) : message;
  }

  const Fingerprint& worth_of(const Budget& budget);
  Fingerprint worth_of(Words flying) const;
  std::uint32_t ruled(std::uint32_t ruling, Observation seen);

  Members& members_;
  const Oracle& oracle_;
  Bounds bounds_;
  Reductions reductions_;
  Node nodes_;
  std::size_t first_flying_;
  Interned<OracleState> rulings_;
  std::vector<Fingerprint> worths_of_rulings_;
  Budget last_budget_;
  std::optional<Fingerprint> worth_of_last_;
  HashMap<std::uint64_t, std::uint32_t> known_rulings_;
  std::vector<std::uint32_t> next_;
  std::vector<bool> is_met_;  // Indexed by local state.
  LocalsMet met_;
  FairRun* fair_run_ = nullptr;
  std::vector<std::uint32_t> start_;
  bool scripted_ = false;
  std::vector<EventName> start_events_;
};

}  // namespace holdfast::explore
