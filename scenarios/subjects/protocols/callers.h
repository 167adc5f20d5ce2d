#pragma once

// The clients of a user's protocol in a simulated run.  They follow redirections, try other nodes,
// and repeat calls.  They are outside the simulated network, so they reach every node that is up,
// also a former leader that is cut off from the others.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/world.h"

#include "scenarios/subjects/protocols/run_recorder.h"

namespace holdfast::testing::user {

inline constexpr std::string_view kNodesServe = "nodes_serve";

class Callers;

// The nodes that run a server.  Each server is checked separately after the faults have ended,
// because a cluster that has lost one for good still answers its clients.
struct Servers {
  struct Stage {
    sim::World& world;
    Callers& callers;
    // Schedules the plan's faults and operations, whose times count from this call.
    std::function<void()> begin_plan;
  };

  // Returns the node that one of the final calls (Callers::make_last_calls()) must ask, or 0 if the
  // call is free to ask any node.
  static int asked_by(const Call& call) { return static_cast<int>(call.seed >> 32); }

  // The servers are the nodes from 1 to this number.
  int count = 0;
  // The names of the calls that go to the node which asked_by() returns.  One of these calls must
  // succeed at each server.  If the list is empty, that is not checked.
  std::vector<std::string> calls = {};
  std::function<bool(NodeId, Instant now)> stays_up = {};
  // The names of the calls that clients make by themselves.  After the faults, the run waits until
  // each has succeeded.
  std::vector<std::string> own_calls = {};
  // If true, the limit on open calls holds for each key, and not for all keys together.
  bool limits_calls_by_key = false;
  // Boots the machines, and calls Stage::begin_plan once, now or later.
  std::function<void(const Stage&)> start = {};
};

class Callers {
 public:
  // Gives a call to the node Call::member, in a step of that node.  Returns false if its process
  // has not started yet.
  using Deliver = std::function<bool(const Call&)>;

  // The constructor only stores its arguments.
  Callers(const Protocol& protocol, sim::World& world, RunRecorder& recorder, Deliver deliver);

  // Call this before the run if it has servers.
  void set_servers(const Servers& servers) { servers_ = servers; }

  // Returns the number for a call that a client makes by itself.
  std::uint64_t new_number() { return ++begun_; }

  // Schedules the operation if it is a call, and says whether it is.
  bool schedule(const scenarios::Operation& operation);

  // Makes the final calls, which check that the protocol works after the faults.  They read every
  // key, make each other kind of call, and read again.  Then each server is asked.  Each call is
  // repeated until it succeeds, and `done` is called after the last one.
  void make_last_calls(std::function<void()> done);

  // Returns a violation if one of the final calls has not succeeded yet, or a server does not stay
  // up.  It is also a violation if a call without a timeout (ProtocolCall::patience is 0) is still
  // unanswered.
  std::optional<Violation> unfinished() const;

  void on_reply(NodeId node, const Call& call, std::optional<NodeId> elsewhere);

  // Retries the calls that were sent to `node`, because its earlier process cannot answer any more.
  void on_boot(NodeId node);

  std::vector<scenarios::CallCount> counts() const;

 private:
  struct OpenCall {
    Call call;
    const ProtocolCall* kind = nullptr;
    // No attempt begins after this time.
    Instant deadline;
    // The number of attempts that have ended.
    std::uint64_t attempt = 0;
    // True from the time that the present attempt has reached a node until that attempt ends.
    bool is_delivered = false;
    // True if an earlier attempt may still take effect.
    bool is_in_doubt = false;
  };

  struct LastCall {
    const ProtocolCall* kind = nullptr;
    std::string key;
    // The node that must answer, or 0 if any node will do.
    int server = 0;
    // The numbers of the calls that have been made so far to get this final call to succeed.
    std::vector<std::uint64_t> tried = {};
  };

  std::uint64_t begin(const ProtocolCall& kind,
                      const std::string& key,
                      std::uint64_t seed,
                      NodeId node);
  void attempt(OpenCall& open, Duration pause);
  // Returns an action that calls `act` if the present attempt is still under way by then.
  sim::World::Action during_attempt(const OpenCall& open, std::function<void(OpenCall&)> act);
  // Ends the present attempt without an answer, and goes on at `hint`, or else at the next node.
  void retry(OpenCall& open, NodeId hint = {});
  void end(OpenCall& open, Outcome outcome);
  void next_last_call();
  // Describes a server that has not answered its final call or does not stay up.  Returns an empty
  // string if there is none.
  std::string lack_of_servers() const;
  // Returns the name of one of Servers::own_calls that has not succeeded since the faults ended, or
  // an empty string.
  std::string lack_of_own_calls() const;
  Duration latency(const OpenCall& open) const;

  const Protocol& protocol_;
  sim::World& world_;
  RunRecorder& recorder_;
  const Deliver deliver_;
  std::uint64_t begun_ = 0;
  std::uint64_t begun_during_faults_ = 0;
  std::map<std::uint64_t, OpenCall> open_;
  std::deque<LastCall> last_calls_;
  Servers servers_;
  std::function<void()> done_;
};

}  // namespace holdfast::testing::user
