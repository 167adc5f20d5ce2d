#pragma once

// Follows the machines of one run from the simulator's side.  It begins the plan when the nodes are
// ready, gives them their roles, notices servers that keep ending, and carries out strikes.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scenarios/subjects/protocols/callers.h"
#include "tools/testing/posix/executables.h"
#include "tools/testing/posix/first_disks.h"
#include "tools/testing/posix/remote_process.h"
#include "tools/testing/posix/strikes.h"

namespace holdfast::posix {

// A run gets this multiple of Program::timeout to become ready, and to recover after its faults
// have ended.  The modelled TCP alone needs up to 200 such timeouts to give up a dead connection.
inline constexpr int kSettleTimeouts = 600;

class ServerRun final : public MachineWatcher, private Findings {
 public:
  // All of these must outlive the run.
  struct Parts {
    const testing::Program& program;
    const Executables& executables;
    const FirstDisks& disks;
    const scenarios::RunPlan& plan;
    testing::user::RunRecorder& recorder;
  };

  explicit ServerRun(const Parts& parts);

  const testing::user::Servers& servers() const override { return servers_; }

  void on_boot(testing::NodeContext& context, BootSettings& settings) override;
  bool allows(testing::NodeContext& context, const Message& output) override;

  void on_done(NodeId id, const Message& request) override { strikes_.on_done(id, request); }

  // How often the run has met each goal of Findings::count_goal().
  const std::map<std::string, std::uint64_t>& goals() const { return goals_; }

  // If the run has made no progress, and a server has not become ready after a restart, this
  // replaces the violation's advice by that fact.
  void name_hung_starts(testing::user::Violation& violation) const;

 private:
  struct Server {
    // When the server was last started, unless it has ended by itself since.
    std::optional<Instant> up_since;
    int status = 0;
    // How often the server has ended in a row, each time soon after its start.  The second number
    // counts only equal statuses while no fault can happen.
    int ends = 0;
    int ends_without_faults = 0;
  };

  void begin_call(testing::Call& call) override;
  void end_call(const testing::Call& call) override;
  void fail(std::string_view property, const std::string& text) override;
  void count_goal(const std::string& goal, std::uint64_t times) override;

  void start(const testing::user::Servers::Stage& stage);
  void begin_plan();
  void boot(int first, int last);
  void on_ready(NodeId id);
  void on_printed(testing::NodeContext& context, std::string_view line);
  void on_line(LineSource source, std::string_view line);
  void on_exit(int status);
  void strike(testing::NodeContext& context, const Strikes::Hit& hit);
  void fail_to_serve(const std::string& text);

  Instant now() const { return stage_->world.now(); }

  const Parts parts_;
  testing::user::Servers servers_;
  std::optional<testing::user::Servers::Stage> stage_;
  Strikes strikes_;
  std::unique_ptr<LineReader> reader_;
  // The machine whose output is being handled.
  NodeId writer_;
  std::map<NodeId, Server> by_node_;
  std::set<NodeId> ready_;
  // The nodes that have been ready at some time.  The command `ready` runs only until it first
  // succeeds, so without a text for `ready`, a node counts as ready once it sends data.  The value
  // is the time of the node's last start, unless the node has been ready since.
  std::map<NodeId, std::optional<Instant>> restarts_;
  // The end of the faults.  It is known once the plan has begun.
  std::optional<Instant> healed_at_;
  std::map<std::string, std::uint64_t> goals_;
};

}  // namespace holdfast::posix
