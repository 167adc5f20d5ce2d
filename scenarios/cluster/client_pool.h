#pragma once

// One life of the machine on which all simulated clients run, each on a fiber and with the code of
// the client library.  They record what they call and what they are told.
//
// One of them is the probe: it appends and asks for the status in turns, each time as a new client.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "protocol/env/process.h"

#include "protocol/client/cluster_client.h"

#include "sim/network/step_loop.h"

#include "scenarios/cluster/application.h"
#include "scenarios/cluster/stream_dialer.h"
#include "scenarios/plan/cluster_options.h"

namespace holdfast::scenarios {

class ClientPool final : public Process {
 public:
  struct Host {
    NodeId self;
    std::uint64_t life = 0;
    int members = 0;
    // After each turn of the probe.
    std::function<void(bool acknowledged, bool status_says_yes)> probed;
    // Reads below it are no longer judged.
    std::function<Position()> forgotten;
  };

  // Everything given by reference outlives it.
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

  // Each is a step.
  void perform(const Operation& operation);
  // The probe and all readers go.
  void close();

  bool finds_name_of(NodeId member) const;

 private:
  class Client;

  // An append of which the client has not been told the outcome.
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
  void append_without_role(NodeId first);
  void append_again(NodeId first, std::uint32_t count);
  void stream(NodeId first, std::uint32_t count);
  Position first_of_last(std::uint32_t count) const;
  void truncate(NodeId first, std::uint32_t keep);
  void retain(NodeId first, std::uint32_t keep);
  void tail(std::optional<NodeId> at);
  std::optional<Position> barrier(Client& client, const protocol_link::Address& at);
  void record_page(std::optional<Position>& from, const protocol_client::Entries& page);
  void stall(NodeId at, std::uint32_t count);

  Ports ports_;
  const ClusterOptions& options_;
  Notebook& notebook_;
  Host host_;
  sim::StepLoop loop_;
  sim::Streams streams_;
  Scheduler scheduler_;
  ClientMachine machine_;
  bool is_closed_ = false;
  // Readers are numbered as they come; those below `readers_gone_` go.
  std::uint64_t readers_ = 0;
  std::uint64_t readers_gone_ = 0;
  // For each append under way, a position that its entry is not below.
  std::map<std::uint64_t, Position> floors_;
  // The judges know that retention may truncate to any position up to this one.
  Position released_;
};

}  // namespace holdfast::scenarios
