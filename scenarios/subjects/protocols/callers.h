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

// The nodes that run a server.  Each must work again after the faults, because a cluster that has
// lost one for good still answers its clients.
struct Servers {
  // Returns the node that a last call must ask, or 0 if the call may choose.
  static int asked_by(const Call& call) { return static_cast<int>(call.seed >> 32); }

  // The servers are the nodes from 1 to this number.
  int count = 0;
  // The kinds of calls that obey asked_by().  Unless there are none, one must succeed at each node.
  std::vector<std::string> calls = {};
  std::function<bool(NodeId, Instant now)> stays_up = {};
};

class Callers {
 public:
  // Gives a call to the node Call::member, in a step of that node.  Returns false if its process
  // has not started yet.
  using Deliver = std::function<bool(const Call&)>;

  // The constructor only stores its arguments.
  Callers(const Protocol& protocol, sim::World& world, RunRecorder& recorder, Deliver deliver);

  // Schedules the operation if it is a call, and says whether it is.
  bool schedule(const scenarios::Operation& operation);

  // Reads every key, makes each other kind of call, reads again, and asks each of `servers`, which
  // may be null.  Each call is repeated until it succeeds, and `done` is called after the last one.
  void make_last_calls(const Servers* servers, std::function<void()> done);

  // Returns a violation if one of the last calls has not succeeded yet, a server does not stay up,
  // or a call without a limit on its patience is open.
  std::optional<Violation> unfinished() const;

  void on_reply(NodeId node, const Call& call, std::optional<NodeId> elsewhere);

  // The node's earlier process will not answer any more.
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
    // True while a node has the present attempt.
    bool is_delivered = false;
    // True if an earlier attempt may still take effect.
    bool is_in_doubt = false;
  };

  struct LastCall {
    const ProtocolCall* kind = nullptr;
    std::string key;
    // The node that must answer, or 0.
    int server = 0;
    // The numbers of the calls that were made for it.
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
  // Returns what a server still lacks, or an empty string.
  std::string lack_of_servers() const;
  Duration latency(const OpenCall& open) const;

  const Protocol& protocol_;
  sim::World& world_;
  RunRecorder& recorder_;
  const Deliver deliver_;
  std::uint64_t begun_ = 0;
  std::map<std::uint64_t, OpenCall> open_;
  std::deque<LastCall> last_calls_;
  Servers servers_;
  std::function<void()> done_;
};

}  // namespace holdfast::testing::user
