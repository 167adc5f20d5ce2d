#pragma once

// The part of a simulated cluster that exists only in runs with clients.  It boots the clients'
// machine, builds the server of each member, and tells the judges (which check the log's properties
// during a run) what the clients experience.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/client/messages.h"
#include "protocol/fiber/stack_pool.h"
#include "protocol/node.h"

#include "sim/network/streams.h"
#include "sim/world.h"

#include "properties/judge_set.h"
#include "properties/rules/responses.h"
#include "scenarios/backups/backup.h"
#include "scenarios/cluster/addresses.h"
#include "scenarios/cluster/application.h"
#include "scenarios/cluster/conditions.h"
#include "scenarios/cluster/machines/fault_history.h"
#include "scenarios/cluster/machines/membership_tracker.h"
#include "scenarios/plan/cluster_options.h"
#include "scenarios/plan/operations.h"

namespace holdfast::scenarios {

class ClientCalls;
class ClientPool;
class LinkWatch;
class SimServer;
class SimServerPorts;
struct LastFailure;
struct RpcExchange;

// The Unix time at which a run begins.
inline constexpr std::int64_t kWallAtZeroMs = 1'800'000'000'000;

class ClusterClients {
 public:
  // The parts of the cluster that this class uses.  The references must stay valid while it is in
  // use.
  struct Host {
    sim::World& world;
    const ClusterOptions& options;
    properties::JudgeSet& judge_set;
    Notebook& notebook;
    StackPool& stacks;
    // The number of machines that are members or may become members.  The clients run on the next
    // machine.
    int members = 0;
    const MembershipTracker& membership;
    FaultHistory& faults;
    // The backup from which the log was restored, or null.
    const Backup* restored = nullptr;
    // These two return the node and the server of a member, or null while that member is down.
    std::function<const Node*(NodeId)> node;
    std::function<SimServer*(NodeId)> server;
    // Returns for how long the clients have reached a sound quorum and its coordinator.
    std::function<Duration()> reachable_for;
    // Returns the members that currently act as coordinators (leaders).
    std::function<std::vector<NodeId>()> coordinators;
    // Returns true if a fault has ever damaged the member's disk.
    std::function<bool(NodeId)> was_damaged;
    // True if the members run a user's service, and so take no appends.
    bool has_service = false;
  };

  // Must be called before any machine of the world boots.
  explicit ClusterClients(Host host);
  ~ClusterClients();

  ClusterClients(const ClusterClients&) = delete;
  ClusterClients& operator=(const ClusterClients&) = delete;

  // The machine on which all clients run.
  NodeId machine() const { return sim::node_at(static_cast<unsigned>(host_.members)); }

  // Creates the process of the clients' machine.  `boot` counts that machine's boots, from 1.
  std::unique_ptr<Process> boot(const Ports& ports, std::uint64_t boot);

  // Creates the server for a member's `node`.  `boot` counts that member's boots, from 1.
  // `has_found_damage` becomes the field of SimServer::Host.
  std::unique_ptr<SimServer> make_server(SimServerPorts& ports,
                                         Node& node,
                                         std::uint64_t boot,
                                         std::function<bool()> has_found_damage);

  // Returns the limit that the machine's configuration file has now.
  std::size_t entry_bytes_max_of(NodeId id) const;

  // In a run with a service: the machine's next process says that it runs none.
  void start_without_service(NodeId id) { to_lack_service_.insert(id); }

  // True if the machine's latest process was started in that way.
  bool lacks_service(NodeId id) const { return lacks_service_.contains(id); }

  // Returns false while a member has booted with a file without roles, and may refuse all clients.
  bool all_have_roles() const { return lacks_roles_.empty(); }

  // Performs an operation on the clients, or on a member's server.  Does nothing if the machine in
  // question is down or paused.
  void perform(const Operation& operation);

  // Runs `client` on a fiber of the clients' machine, unless that is down or paused.
  void start(const std::function<void(ClientCalls&)>& client);

  const AddressBook& addresses() const { return addresses_; }

  // Null unless the setting judge.links is on.
  LinkWatch* link_watch() { return link_watch_.get(); }

  // Starts the calls and commands that must succeed once all machines are healed (last_commands.h),
  // and passes their result to `done`.  Requires: the clients' machine is up and not paused.
  void run_last_commands(std::function<void(LastFailure)> done);

  // Requires: the clients' machine is up.
  std::size_t last_steps_passed() const;

  // True if all machines have finished their start, and none has been told to shut down.
  bool are_all_running() const;

  // The cluster calls these two when the simulated world reports that a machine booted, paused or
  // went down, or a fault began or ended.  The judges do not require the cluster to be available
  // just after such events.
  void on_life(const sim::LifeNote& note);
  void on_fault(const sim::FaultNote& note);

  // Switches off the second processes that run on copies of the `healed` machines' disks.
  void on_heal(sim::NodeSet healed) const;

  // The cluster calls this with each event of a member or listener.
  void on_event(const Node& node, const sim::TraceEvent& event);

 private:
  bool faults_have_ended() const;
  bool is_mute(NodeId id) const;
  sim::Streams::Tuning tuning() const;
  std::uint64_t wall_ms(NodeId id) const;
  bool may_lack_right_clocks(const Node& coordinator) const;
  void check_links(const Node& node);
  void check_clocks_of(sim::NodeSet members);
  void restart_all();
  MemberList with_addresses(MemberList list) const;
  bool start_rpc(NodeId at, std::shared_ptr<RpcExchange> exchange);
  void compare_with_backup(NodeId member, const protocol_client::Response& response);
  void check_move(const Node& node, const protocol_client::ChangeMembersRequest& done);
  void check_encoding(NodeId member, const protocol_client::Response& response);
  void check_freshness(const Node& node, const protocol_client::Response& response);
  void read_if_roles_are_old(const Node& node);
  void check_roles_known(const Node& node, const protocol_client::Response& response);
  void check_has_roles(NodeId member, const protocol_client::Response& response);
  bool is_entry_lost_everywhere() const;
  void ask_about_lost_entries();
  MemberFile file_of(NodeId id) const;
  void watch();
  std::function<void(const protocol_client::Response&)> observe(
      const Node& node, const protocol_client::Request& request);

  const Host host_;
  sim::World& world_;
  properties::JudgeSet& judge_set_;
  // The process on the clients' machine.  The pointer is valid only while that machine is up.
  ClientPool* client_pool_ = nullptr;
  AddressBook addresses_;
  properties::CutOffReports cut_off_reports_;
  properties::MoveOrder move_order_;
  // The addresses at which the operator has told members to call a moved member.
  std::set<std::pair<NodeId, std::string>> told_addresses_;
  // The newest roles and revocations.
  Access access_;
  properties::RoleChanges role_changes_;
  std::map<NodeId, Instant> mute_until_;
  std::map<NodeId, MemberFile> files_;
  // The machines whose latest process was started without [roles].
  std::set<NodeId> lacks_roles_;
  // The highest entry_bytes_max that a file has had.
  std::size_t stored_bytes_max_ = 0;
  bool has_asked_about_loss_ = false;
  std::set<NodeId> to_lack_service_;
  std::set<NodeId> lacks_service_;
  // The ids and addresses of the newest list, its version, and when they have last changed.
  std::vector<ListedMember> listed_;
  std::uint64_t version_ = 0;
  Instant listed_at_;
  // Decides when reports must be right.  Present only in runs whose faults stay within what
  // the protocol promises to survive (sim::Profile::kDefault), and only until the faults end.
  std::optional<Conditions> conditions_;
  std::unique_ptr<LinkWatch> link_watch_;
};

}  // namespace holdfast::scenarios
