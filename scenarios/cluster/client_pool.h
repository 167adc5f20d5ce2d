#pragma once

// The process in which all simulated clients run.  Each client is a fiber that uses the real client
// library.  The clients record their calls and the results as trace events for the judges.
//
// One client is the probe.  It repeatedly appends an entry and then asks all members for their
// status, each time over new connections.

#include <cstdint>
#include <functional>
#include <optional>

#include "protocol/env/process.h"

#include "protocol/client/tail.h"

#include "sim/network/step_loop.h"

#include "scenarios/cluster/client_calls.h"
#include "scenarios/cluster/last_commands.h"
#include "scenarios/cluster/operator.h"
#include "scenarios/cluster/rpc_client.h"

namespace holdfast::scenarios {

class ClientPool final : public Process {
 public:
  struct Host {
    std::uint64_t life = 0;
    AddressBook& addresses;
    // Called after each round of the probe, with whether its append was acknowledged, and whether
    // the members' statuses say that appends work.
    std::function<void(bool acknowledged, bool status_says_yes)> probed;
    // The functions of Conditions (conditions.h) with these names.
    std::function<std::optional<Position>()> overdue;
    std::function<Duration()> reachable_for;
    // If true, there is no probe, and clients may run users' code.
    bool has_service = false;
    sim::Streams::Tuning tuning = {};
  };

  // The references must outlive the pool.
  ClientPool(const Ports& ports, StackPool& stacks, ClientCalls::Host shared, Host host);

  ~ClientPool() override { scheduler_.shut_down(); }

  void start() override;
  void on_frame(const Frame& frame) override;
  void on_alarm() override;
  void on_disconnect(NodeId member) override;

  // Starts the clients that perform `operation`.  Must be called as a step (one run of an event
  // handler) of this process.
  void perform(const Operation& operation);
  // The same for a client that runs `body`.
  void start_client(const std::function<void(ClientCalls&)>& body);
  // Makes the probe, and the readers (the clients that keep reading new entries), stop after their
  // current round of requests.
  void close();

  // Starts LastCommands::run(), and passes its result to `done`.  Must be called as a
  // step of this process.
  void run_last_commands(NodeId newcomer, std::function<void(LastFailure)> done);

  std::size_t last_steps_passed() const { return last_commands_.steps_passed(); }

  bool finds_name_of(NodeId member) const;

 private:
  void end_step();
  void spawn(std::uint32_t count, const std::function<void()>& body);

  void probe();
  bool forwards();
  bool append(NodeId first, const Notebook::Attempt& entry, bool forward);
  void append_other_bytes(NodeId first, IdempotencyKey key);
  void append_without_role(SimClient& client);
  void append_until_revoked(NodeId first);
  void append_again(NodeId first, std::uint32_t count);
  void stream(NodeId first, std::uint32_t count, std::optional<std::size_t> bytes = std::nullopt);
  void truncate(NodeId first, std::uint32_t keep);
  void retain(std::uint32_t keep);
  void tail(std::optional<NodeId> at);
  void follow(SimClient& client,
              protocol_client::TailSource& source,
              std::optional<Position>& from);
  bool poll(protocol_client::TailSource& source, std::optional<Position>& from);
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
  ClientCalls calls_;
  RpcClient rpc_;
  Operator operator_;
  LastCommands last_commands_;
  bool is_closed_ = false;
  // The first entry that find() has seen whose timestamp is present and not flagged as unsure.
  std::optional<protocol_client::ReadEntry> oldest_seen_;
  // Readers are numbered in the order in which they start.  Those with a number below
  // `readers_gone_` must stop.
  std::uint64_t readers_ = 0;
  std::uint64_t readers_gone_ = 0;
};

}  // namespace holdfast::scenarios
