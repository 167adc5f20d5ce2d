#pragma once

// The process in which all simulated clients run.  Each client is a fiber that uses the real client
// library.  The clients record their calls and the results as trace events for the judges, which
// check the log's properties during a run.
//
// One client is the probe.  It repeatedly appends an entry and then asks all members for their
// status, each time over new connections.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "protocol/env/process.h"

#include "protocol/client/cluster_client.h"

#include "sim/network/step_loop.h"

#include "properties/clients/real_time_order.h"
#include "scenarios/cluster/application.h"
#include "scenarios/cluster/operator.h"
#include "scenarios/cluster/stream_dialer.h"
#include "scenarios/plan/cluster_options.h"

namespace holdfast::scenarios {

class ClientPool final : public Process {
 public:
  struct Host {
    NodeId self;
    std::uint64_t life = 0;
    int members = 0;
    // Called after each round of the probe, with whether its append was acknowledged, and whether
    // the members' statuses say that appends work.
    std::function<void(bool acknowledged, bool status_says_yes)> probed;
    // Returns the position below which the judges have discarded their record of the log.  Reads
    // below that position cannot be checked, so they are not recorded.
    std::function<Position()> forgotten;
    // Returns the members of the latest member list.
    std::function<sim::NodeSet()> listed;
    // Takes the role of Certificate::kContractor away, on all machines.
    std::function<void()> revoke;
    // The judges of the operator's commands and of the order of streams; null if not active.
    properties::SettingsJudge* settings = nullptr;
    properties::RealTimeOrder* order = nullptr;
  };

  // The references must outlive the pool.
  ClientPool(const Ports& ports,
             const ClusterOptions& options,
             Notebook& notebook,
             StackPool& stacks,
             Host host);

  ~ClientPool() override { scheduler_.shut_down(); }

  void start() override;
  void on_frame(const Frame& frame) override;
  void on_alarm() override;
  void on_disconnect(NodeId member) override;

  // Starts the clients that perform `operation`.  Must be called as a step (one run of an event
  // handler) of this process.
  void perform(const Operation& operation);
  // Makes the probe, and the readers (the clients that keep reading new entries), stop after their
  // current round of requests.
  void close();

  // Starts Operator::run_last_commands(), and passes its result to `done`.  Must be called as a
  // step of this process.
  void run_last_commands(NodeId newcomer, std::function<void(std::string)> done);

  bool finds_name_of(NodeId member) const;

 private:
  class Client;

  // An append whose client has not received the outcome yet.
  struct Append {
    std::uint64_t op = 0;
    IdempotencyKey key;
    Payload bytes;
  };

  void end_step();
  void spawn(std::uint32_t count, const std::function<void()>& body);
  protocol_client::ClientOptions options_for(NodeId first) const;
  NodeId any_member();
  Notebook::Attempt new_entry();
  Append called(const Notebook::Attempt& entry);
  void returned(const Append& append,
                const protocol_client::ClientResult<Position>& result,
                std::uint64_t sent);

  void probe();
  bool forwards();
  bool append(NodeId first, const Notebook::Attempt& entry, bool forward);
  Client writer(NodeId first, bool forward, Certificate certificate);
  bool append_by(Client& client, const Notebook::Attempt& entry);
  void append_without_role(Client& client);
  void append_until_revoked(NodeId first);
  void append_again(NodeId first, std::uint32_t count);
  void stream(NodeId first, std::uint32_t count);
  Position first_of_last(std::uint32_t count) const;
  void truncate(NodeId first, std::uint32_t keep);
  void retain(std::uint32_t keep);
  void tail(std::optional<NodeId> at);
  std::optional<Position> barrier(Client& client, const protocol_link::Address& at);
  void record_page(std::optional<Position>& from, const protocol_client::Entries& page);
  void find(NodeId at, std::uint32_t back);
  void stall(NodeId at, std::uint32_t count);

  Ports ports_;
  const ClusterOptions& options_;
  Notebook& notebook_;
  Host host_;
  sim::StepLoop loop_;
  sim::Streams streams_;
  Scheduler scheduler_;
  ClientMachine machine_;
  Operator operator_;
  bool is_closed_ = false;
  // Readers are numbered in the order in which they start.  Those with a number below
  // `readers_gone_` must stop.
  std::uint64_t readers_ = 0;
  std::uint64_t readers_gone_ = 0;
  // For each append in progress, by operation id, the lowest position that its entry can get.
  std::map<std::uint64_t, Position> floors_;
  // The keys that append_again() has used.  Their entries may have landed before their streams sent
  // them.
  std::set<IdempotencyKey> repeated_;
  // The judges have been told that retention (automatic truncation by age or size) may truncate the
  // log to any position up to this one.
  Position released_;
};

}  // namespace holdfast::scenarios
