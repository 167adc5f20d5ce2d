#pragma once

// What surrounds the node of a simulated member that has clients: the code of protocol/service
// and protocol/link, wired as holdfastd wires it.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "protocol/link/journal.h"
#include "protocol/link/lossy_lines.h"
#include "protocol/link/mesh.h"
#include "protocol/node.h"
#include "protocol/service/client_connections.h"
#include "protocol/service/server.h"

#include "sim/network/step_loop.h"
#include "sim/network/streams.h"

#include "scenarios/plan/cluster_options.h"

namespace holdfast::scenarios {

// The store that `make` opens, with writes that give up the ballast when they find the disk full.
std::shared_ptr<ReplicaStore> store_with_ballast(
    Files& files, const std::function<std::shared_ptr<ReplicaStore>(Files&)>& make);

// Stands between the world and the node, as real::Machine does.
class SimServerPorts final : private Network, private Disk, private Tracer {
 public:
  explicit SimServerPorts(const Ports& world) : world_(world), loop_(world.clock) {}

  Ports for_node() { return {loop_, *this, *this, world_.random, *this}; }

  Network& network() { return world_.network; }

  Random& random() { return world_.random; }

  sim::StepLoop& loop() { return loop_; }

  // How long the disk has been at the oldest commit.
  Duration commit_waits() const;

  // Called when the node has learned something.
  void tell_learned(std::function<void()> learned) { learned_ = std::move(learned); }

  // Takes the node's frames from now on.  Null: they are lost.
  void send_by(Network* members) { members_ = members; }

 private:
  void send(NodeId to, Frame frame) override;
  void submit(Lane lane, Job job, Done done) override;
  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override;

  void reach(Point point) override { world_.tracer.reach(point); }

  Ports world_;
  sim::StepLoop loop_;
  Network* members_ = nullptr;
  // When the commits that are not done were submitted.
  std::deque<Instant> commits_;
  std::function<void()> learned_;
};

class SimServer final : private protocol_link::Journal, private protocol_link::LogOutput {
 public:
  // What it is told by the world, and tells it.
  struct Host {
    std::uint64_t life = 0;
    Files& files;
    std::function<std::uint64_t()> free_bytes;
    // The machine of all clients.
    NodeId clients;
    // Whether the name server answers for that member.
    std::function<bool(NodeId)> finds_name_of;
    std::function<void()> end_process;
    // The machine's wall clock, in Unix milliseconds.
    std::function<std::uint64_t()> wall_ms;
    // For the judges: each request of a client, and each answer.
    std::function<void(const protocol_client::Request&)> asked;
    std::function<void(const protocol_client::Response&)> answered;
  };

  // Everything given by reference outlives it.  It ends the node's fibers.
  SimServer(SimServerPorts& ports, Node& node, const ClientSettings& settings, Host host);
  ~SimServer() override;

  // The calls of the process go through here to the node; each is followed by end_step().
  void start();
  // False: it is for the node.
  bool on_frame(const Frame& frame);
  void on_alarm();

  void on_disconnect(NodeId node) { streams_.cut(node); }

  void end_step();

  void on_term() { server_.on_term(); }

  // Makes the connections between members follow the node's member list, as real::Member does.
  void follow_members();

  // As SIGTERM.
  void stop();
  void block_log(Duration time);

  // As /readyz.
  bool is_ready() const { return server_.is_ready(); }

  // The same, if it had not found that its disk does not answer.
  bool is_ready_but_for_silent_disk() const;

  // Which limit is exceeded; empty: none.
  std::string excess() const;

 private:
  void say(protocol_link::Level level, std::string_view event, const Fields& fields) override;

  bool has_room() override { return ports_.loop().now() >= log_blocked_until_; }

  void write(std::string_view) override { log_has_blocked_ |= !has_room(); }

  void accept(protocol_link::ConnectionPtr connection);
  protocol_link::NetworkOptions network_options() const;
  protocol_service::ClientConnectionsOptions connection_options() const;
  protocol_service::Server::Host server_host();
  protocol_service::Server::Settings server_settings() const;

  SimServerPorts& ports_;
  Node& node_;
  const ClientSettings& settings_;
  Host host_;
  protocol_link::LossyLines log_lines_;
  Instant log_blocked_until_;
  bool log_has_blocked_ = false;
  bool is_stopping_ = false;
  bool takes_clients_ = true;
  sim::Streams streams_;
  protocol_link::Mesh mesh_;
  protocol_service::BallastKeeper ballast_;
  const protocol_service::ClientConnectionsOptions connection_options_;
  protocol_service::Server server_;
  protocol_service::ClientConnections client_connections_;
};

}  // namespace holdfast::scenarios
