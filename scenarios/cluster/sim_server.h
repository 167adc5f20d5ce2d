#pragma once

// The server of a simulated member, in runs with clients.  It runs the same
// protocol_server::Server and protocol_link::Mesh as the production daemon holdfastd, over
// simulated connections, disks and clocks.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/link/journal.h"
#include "protocol/link/lossy_lines.h"
#include "protocol/link/mesh.h"
#include "protocol/node.h"
#include "protocol/server/client_connections.h"
#include "protocol/server/server.h"

#include "sim/network/step_loop.h"
#include "sim/network/streams.h"

#include "scenarios/cluster/addresses.h"
#include "scenarios/cluster/rpc_port.h"
#include "scenarios/plan/cluster_options.h"

namespace holdfast::scenarios {

// Returns the store that `make` opens.  When one of its writes finds the disk full, the store
// deletes the ballast (a file that only reserves disk space) and tries again.
std::shared_ptr<ReplicaStore> store_with_ballast(
    Files& files, const std::function<std::shared_ptr<ReplicaStore>(Files&)>& make);

// The ports (interfaces to the clock, network, disk and tracer) for a node that has a server.  As
// in production (real::Machine), they send the node's frames over the server's connections, and let
// the server observe the node's commits (synced writes) and trace events.
class SimServerPorts final : private Network,
                             private NonVoterNetwork,
                             private Disk,
                             private Tracer {
 public:
  explicit SimServerPorts(const Ports& world);

  Ports for_node() { return {loop_, *this, *this, world_.random, *this, this}; }

  Network& network() { return world_.network; }

  Random& random() { return world_.random; }

  sim::StepLoop& loop() { return loop_; }

  // How long the oldest unfinished commit has been waiting for the disk.
  Duration commit_waits() const;

  // Sets a function that is called each time the node learns the chosen value of a log position.
  void tell_learned(std::function<void()> learned) { learned_ = std::move(learned); }

  // Sets a function that sees each frame that the node gives to an established link.
  using Sent = std::function<void(NodeId to, const Frame&, FrameLabel)>;

  void tell_sent(Sent sent) { sent_ = std::move(sent); }

  // From now on the node's frames are sent through `mesh`.  While that is null, they are
  // dropped.
  void send_by(protocol_link::Mesh* mesh) { mesh_ = mesh; }

  // While this is on, the node's answers to a StandingRequest have the id 0.
  void hide_id(bool is_on) { hides_id_ = is_on; }

  bool hides_id() const { return hides_id_; }

 private:
  void send(NodeId to, Frame frame) override;
  void send_labelled(NodeId to, Frame frame, FrameLabel label) override;
  LinkView view_of(NodeId member) override;
  LinkView line_view(ConnectionId connection) override;
  void call(ConnectionId connection, const std::string& address) override;
  void send(ConnectionId connection, Frame frame) override;
  void hang_up(ConnectionId connection) override;
  void submit(Lane lane, Job job, Done done) override;

  Lane freeing_lane() const override { return Lane::kFree; }

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override;

  void reach(Point point) override { world_.tracer.reach(point); }

  Ports world_;
  sim::StepLoop loop_;
  protocol_link::Mesh* mesh_ = nullptr;
  // The submission times of the unfinished commits, oldest first.
  std::deque<Instant> commits_;
  std::function<void()> learned_;
  Sent sent_;
  bool hides_id_ = false;
};

class SimServer final : private protocol_link::Journal,
                        private protocol_link::LogOutput,
                        private Network {
 public:
  // The parts of the simulated world that the server uses.
  struct Host {
    std::uint64_t life = 0;
    Files& files;
    std::function<std::uint64_t()> free_bytes;
    // The members that the machine's configuration names besides the founders, and its roles.
    std::vector<NodeId> later_members;
    std::optional<protocol_client::Roles> roles;
    const AddressBook& addresses;
    // Returns true if the simulated name server resolves that member's name now.
    std::function<bool(NodeId)> finds_name_of;
    std::function<void()> end_process;
    // Returns the machine's wall clock in Unix milliseconds.
    std::function<std::uint64_t()> wall_ms;
    // Shows a client's request to the code that checks the log's properties.  The result is called
    // with the response.
    using Answered = std::function<void(const protocol_client::Response&)>;
    std::function<Answered(const protocol_client::Request&)> asked;
    sim::Streams::Tuning tuning = {};
    // If set, this function sees each frame that the node gets from another member.
    std::function<void(const Frame&)> delivered = {};
    // Returns true while new connections of other machines must get no answer.
    std::function<bool()> is_mute = [] { return false; };
    protocol_link::Program program = protocol_link::Program::kUnstated;
    // The highest entry_bytes_max that any machine has had.
    std::size_t stored_bytes_max = 0;
    // Returns true if the store remembers damage.  It is called only while the node is ready.
    std::function<bool()> has_found_damage = [] { return false; };
  };

  // The references must outlive the server.  The server's destructor ends the node's fibers.
  SimServer(SimServerPorts& ports, Node& node, const ClientSettings& settings, Host host);
  ~SimServer() override;

  // The member's process forwards the simulator's calls to the following functions.  It calls
  // end_step() at the end of each step, that is, after handling each event.
  void start();
  // Handles a frame that belongs to one of the server's connections.  Returns false for any other
  // frame, which the caller must give to the node.
  bool on_frame(const Frame& frame);
  void on_alarm();

  void on_disconnect(NodeId node) { streams_.cut(node); }

  void probe_connections() { streams_.probe(); }

  void end_step();

  // Takes a call of the gRPC API.
  void accept_rpc(const std::shared_ptr<RpcExchange>& exchange) { rpc_.accept(exchange); }

  protocol_server::Server& server() { return server_; }

  void on_term() { server_.on_term(); }

  // Updates the connections to other members so that they match the node's current member list.
  void follow_members();

  // Returns the network for a second process with this member's id, which runs on a copy of its
  // disk.  No member calls the copy, but the copy keeps calling the other members for as long as
  // this member's process runs.
  Network& network_of_copy();
  void switch_copy_off();

  // Makes this newcomer answer as if its configuration file named no id, until it is offered the id
  // that it really has.
  void hide_id() { ports_.hide_id(true); }

  std::map<NodeId, protocol_link::LinkState> links() const { return mesh_.links(); }

  // Returns the address at which this member is connected to `member`.
  std::optional<protocol_link::Address> reached_at(NodeId member) const {
    return mesh_.reached_at(member);
  }

  void set_heritage(const protocol_link::Heritage& heritage) {
    client_connections_.set_heritage(heritage);
  }

  // Starts an orderly shutdown, as SIGTERM does in holdfastd.
  void stop();
  void block_log(Duration time);

  bool is_stopping() const { return is_stopping_; }

  // True if the member can serve clients, which is what /readyz reports in holdfastd.
  bool is_ready() const { return server_.is_ready(); }

  // The same as is_ready(), but an unresponsive disk does not count against the member.
  bool is_ready_but_for_silent_disk() const;

  // Returns a description of a resource limit that the server exceeds, or "" if it exceeds none.
  std::string excess() const;

  void check_state() const;

 private:
  void say(protocol_link::Level level, std::string_view event, const Fields& fields) override;

  bool has_room() override { return ports_.loop().now() >= log_blocked_until_; }

  void write(std::string_view) override { log_has_blocked_ |= !has_room(); }

  // The world has no link from a machine to itself, so this function delivers such frames.
  void send(NodeId to, Frame frame) override;
  protocol_link::Dial dial();
  void deliver(const Frame& frame);
  void on_line(ConnectionId line, const Frame& frame);
  void accept(protocol_link::ConnectionPtr connection);
  protocol_link::NetworkOptions network_options() const;
  protocol_server::ClientConnectionsOptions connection_options() const;
  protocol_server::Server::Host server_host();
  protocol_server::Server::Settings server_settings() const;

  SimServerPorts& ports_;
  Node& node_;
  const ClientSettings& settings_;
  Host host_;
  protocol_link::LossyLogWriter log_lines_;
  Instant log_blocked_until_;
  bool log_has_blocked_ = false;
  bool is_stopping_ = false;
  bool takes_clients_ = true;
  sim::Streams streams_;
  // The calling ends of the connections from this machine to its own ports.
  sim::Streams loopback_;
  // The connections that arrived while Host::is_mute was true.  They stay open and unread for as
  // long as the process runs.
  std::vector<protocol_link::ConnectionPtr> unanswered_;
  protocol_link::Mesh mesh_;
  std::optional<protocol_link::Mesh> mesh_of_copy_;
  protocol_server::BallastKeeper ballast_;
  const protocol_server::ClientConnectionsOptions connection_options_;
  protocol_server::Server server_;
  protocol_server::ClientConnections client_connections_;
  RpcPort rpc_;
};

}  // namespace holdfast::scenarios
