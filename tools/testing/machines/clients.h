#pragma once

// The clients of a user's state machine in one run: they make calls on the members, repeat writes,
// and keep the history.

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "scenarios/cluster/cluster.h"
#include "tools/testing/definition/definition.h"
#include "tools/testing/machines/story.h"

namespace holdfast::testing {

// Bits of the `arg` of an operation `ask`, which also seeds Call::draw().  With 1, the plainest,
// nothing is lost and a write is repeated soon.
inline constexpr std::uint32_t kAnswerArrives = 3;  // if both are 0, the first "ok" is lost
inline constexpr std::uint32_t kPauseBits = 12;     // how long the client waits before it repeats

class Clients {
 public:
  // The state machine on a member; null while there is none.
  using MachineOf = std::function<StateMachine*(NodeId)>;

  // The references outlive all events of the cluster's world.
  Clients(const Definition& definition,
          scenarios::Cluster& cluster,
          Story& story,
          MachineOf machine_of);

  // Between steps.  A client makes the call; nothing happens if it finds no member that is up.
  void ask(const scenarios::Operation& operation);

  // The same for one of the last calls, which is tried once.  `done` hears of its answer.
  void ask_last(const CallKind& kind,
                const std::string& key,
                NodeId member,
                std::function<void(const Call&)> done);

  // The process on a member has ended, and its calls with it.
  void on_death(NodeId member);

  // With all that is under way as unknown.
  const History& history();

  std::uint64_t calls() const { return history_.size(); }

  // The number of the latest call of that kind on a member (0: on any); 0: none.
  std::uint64_t latest_at(NodeId member, const std::string& name, const std::string& key) const;

 private:
  // What a client wants, over all attempts.
  struct Wish {
    const CallKind* kind = nullptr;
    std::string key;
    NodeId first_member;
    std::uint32_t arg = 1;
    int attempts_left = 1;
    int attempts = 0;
    // Set for the last calls.
    std::function<void(const Call&)> done = {};
    // 0: no member has had it yet.
    std::uint64_t number = 0;
    // An earlier attempt may have had an effect.
    bool is_open = false;
    bool has_lost_answer = false;
  };

  struct Attempt {
    Wish& wish;
    // What the body works on.
    Call call;
    std::size_t line = 0;
    bool is_over = false;
  };

  void send(Wish& wish);
  void repeat(Wish& wish);
  NodeId member_for(const Wish& wish) const;
  void begin(Wish& wish, NodeId member);
  void end(Attempt& attempt);
  void keep(const Attempt& attempt);
  Instant stamp();

  const Definition& definition_;
  scenarios::Cluster& cluster_;
  Story& story_;
  const MachineOf machine_of_;
  // Fibers and events of the world refer to the elements of both.
  std::deque<Wish> wishes_;
  std::deque<Attempt> attempts_;
  History history_;
  Instant stamped_;
};

}  // namespace holdfast::testing
