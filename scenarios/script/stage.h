#pragma once

// The simulated cluster on which a test script runs.  No faults occur unless the script injects
// them.  Each member has one client, and all messages are listed in a readable trace.  All judges,
// which check correctness properties during the run, are enabled.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/fiber/stack_pool.h"
#include "protocol/log.h"

#include "scenarios/cluster/cluster.h"
#include "scenarios/script/message_queue.h"
#include "scenarios/script/trace.h"

namespace holdfast::scenarios::script {

// The writer and reader that the client on a member uses.  Each boot of the member gets new ones.
struct Client {
  Log::Writer writer;
  Log::Reader reader;
};

class ScriptCluster {
 public:
  // Requires: the validate() functions in sim/plan/options.h and scenarios/plan/cluster_options.h
  // report no error for `world` and `cluster`.
  ScriptCluster(const sim::WorldOptions& world, const ClusterOptions& cluster, Trace::Shown shown);
  ~ScriptCluster();

  ScriptCluster(const ScriptCluster&) = delete;
  ScriptCluster& operator=(const ScriptCluster&) = delete;

  // The default settings for scripts.  Delays are fixed, and timeouts are much longer than a round
  // trip, so that a trace clearly shows whether a member reacted to a timeout or to a reply.
  static sim::WorldOptions quiet_world();
  static ClusterOptions calm_members();

  Cluster& cluster() { return *cluster_; }

  sim::World& world() { return cluster_->world(); }

  Trace& trace() { return trace_; }

  MessageQueue& mail() { return *mail_; }

  int nodes() const { return nodes_; }

  // The context passed to a client operation.  It is valid while the member's process runs.
  struct Call {
    Client& client;
    Node& node;
    Tracer& tracer;
    // The id that identifies the operation in the events recorded with `tracer`.
    std::uint64_t op;
  };

  // Starts a client operation on `node`.  `body` runs on a fiber of the member and returns the
  // result as text; `what` is the operation's name in the trace.  Requires: the member is running
  // and its log is open.
  void begin(NodeId node, std::string what, std::function<std::string(const Call&)> body);

  // Runs the simulation until all operations have finished and their messages have arrived, waiting
  // at most `limit` for the operations.  Unfinished operations are noted in the trace.
  void settle(Duration limit);

  void run(Duration length);

  // Returns the violations that the judges have found since the last call.
  std::vector<std::string> new_violations();

  // Ends the run, so that the judges make their final checks.
  void finish() { cluster_->judge_set().finish(); }

 private:
  // Identifies one boot of a member, by its id and its boot count.
  using Life = std::pair<NodeId, std::uint32_t>;

  struct Operation {
    Life life;
    std::string what;
  };

  bool over();
  Client& client_on(NodeId node);

  Life life_of(NodeId node) const { return {node, trace_.life(node)}; }

  StackPool stacks_;
  Trace trace_;
  std::map<std::uint64_t, Operation> waiting_;
  std::map<Life, std::unique_ptr<Client>> clients_;
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<MessageQueue> mail_;
  int nodes_;
  std::uint64_t operations_ = 0;
  std::size_t violations_told_ = 0;
};

}  // namespace holdfast::scenarios::script
