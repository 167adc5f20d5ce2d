#pragma once

// The simulated clients of a user's state machine in one run.  They make calls on the members,
// retry writes, and record the history of all calls.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/cluster/cluster.h"
#include "scenarios/subjects/definition/definition.h"
#include "scenarios/subjects/machines/story.h"

namespace holdfast::testing {

// A run's list of operations (scenarios/plan/run_plan.h) includes operations of the kind `ask`,
// each of which makes a client perform a call.  The constants below are bit masks for the field
// `arg` of such an operation.  `arg` also seeds the call's random numbers (Call::draw()).  An `arg`
// of 1 gives the simplest behaviour: no answer is lost, and a write is retried after the shortest
// pause.
//
// If (arg & kAnswerArrives) is 0, the call's first successful answer is lost, provided that the
// client can still retry the call.
inline constexpr std::uint32_t kAnswerArrives = 3;
inline constexpr std::uint32_t kPauseBits = 12;  // Selects the pause before a retry.
// If this bit is set, a copy of one of the client's earlier writes arrives after this write has
// been acknowledged.  Nobody hears the answer to that copy.  The higher bits select the write.  The
// copy is a fault of the network, so without(Faults::kNetwork) leaves it out.
inline constexpr std::uint32_t kRepeatsOldWrite = 16;

class Clients {
 public:
  // Returns the instance of the state machine on a member, or null if none is running there.
  using MachineOf = std::function<StateMachine*(NodeId)>;

  // The referenced objects must stay valid for as long as the simulation of `cluster` is running.
  Clients(const Definition& definition,
          scenarios::Cluster& cluster,
          Story& story,
          MachineOf machine_of);

  // Makes a client perform the call that `operation` describes.  Nothing happens if the client
  // finds no running member.  The call waits while Definition::calls_at_a_time are in progress.
  // Call this only while no member's code is running.
  void ask(const scenarios::Operation& operation);

  // Like ask(), for one of the final calls that check liveness after the faults have ended.  The
  // call is tried once, and `done` receives its result.
  void ask_last(const CallKind& kind,
                const std::string& key,
                NodeId member,
                std::function<void(const Call&)> done);

  // Reports that a member's process has ended.  Its calls in progress end with an unknown outcome.
  void on_death(NodeId member);

  // Returns the history of calls.  Calls that are still in progress have an unknown outcome.
  const History& history();

  std::uint64_t calls() const { return history_.size(); }

  // Returns the outcomes in the history, for each kind of call.
  std::vector<scenarios::CallCount> counts() const;

  // Returns the number of the latest call with this name and key at `member`, or at any member if
  // `member` is 0.  Returns 0 if there is no such call.
  std::uint64_t latest_at(NodeId member, const std::string& name, const std::string& key) const;

 private:
  // The state of one call across all its attempts.
  struct PendingCall {
    const CallKind* kind = nullptr;
    std::string key;
    NodeId first_member;
    std::uint32_t arg = 1;
    int attempts_left = 1;
    int attempts = 0;
    // Set only for the final calls (ask_last()).
    std::function<void(const Call&)> done = {};
    // The number of the call, or 0 until an attempt has reached a member.
    std::uint64_t number = 0;
    // True if an earlier attempt may have taken effect.
    bool is_open = false;
    bool has_lost_answer = false;
    // True while the call counts against Definition::calls_at_a_time.
    bool is_in_progress = false;
    // The member to which an attempt is on its way, or 0.
    NodeId sent_to = {};
    // Operation::client, or 0 if the call has a client of its own.
    std::uint32_t client = 0;
    IdempotencyKey id = {};
    bool is_acknowledged = false;
    // True for a copy of an acknowledged write, which leaves the history as it is.
    bool is_late_copy = false;
  };

  // A client that makes several writes.
  struct Writer {
    bool is_busy = false;
    // Its writes so far, all of which were acknowledged.
    std::vector<const PendingCall*> writes;
  };

  struct Attempt {
    PendingCall& wish;
    // The copy of the call that is passed to the user's function.
    Call call;
    std::size_t line = 0;
    bool is_over = false;
  };

  void start_waiting();
  void finish(PendingCall& wish);
  void release_client(const PendingCall& wish);
  IdempotencyKey next_id(const PendingCall& wish) const;
  void send(PendingCall& wish);
  void repeat(PendingCall& wish);
  NodeId member_for(const PendingCall& wish) const;
  void begin(PendingCall& wish, NodeId member);
  void end(Attempt& attempt);
  void keep(const Attempt& attempt);
  Instant stamp();

  const Definition& definition_;
  scenarios::Cluster& cluster_;
  Story& story_;
  const MachineOf machine_of_;
  // These are deques because fibers and scheduled events hold references to their elements.
  std::deque<PendingCall> pending_calls_;
  std::deque<Attempt> attempts_;
  std::deque<PendingCall*> waiting_;
  std::size_t in_progress_ = 0;
  std::map<std::uint32_t, Writer> writers_;
  History history_;
  Instant stamped_;
};

}  // namespace holdfast::testing
