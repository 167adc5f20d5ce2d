#pragma once

// Builds and connects the objects with which a member serves its clients.  The server program,
// holdfastd, and the simulator both use this class, so the simulator tests the wiring that runs in
// production.  Each of the two supplies only its access to the machine (Host) and its Settings.
//
// A request passes these objects in turn; each may answer it instead of passing it on:
//
//   Admission       refuses the request if the client lacks the role for it
//   AddressGuard    checks the addresses in a change of members
//   Forwarder       sends a write to the coordinator, if the client asked for that
//   Dispatcher      starts the request on the node
//
// A *step* is one call into the Node, which lasts until all of the node's fibers wait.  An
// *endpoint* is a network address at which the member accepts clients.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "protocol/link/live_callbacks.h"
#include "protocol/node.h"
#include "protocol/server/address_guard.h"
#include "protocol/server/admission.h"
#include "protocol/server/attendance.h"
#include "protocol/server/ballast_keeper.h"
#include "protocol/server/disk_gauge.h"
#include "protocol/server/dispatcher.h"
#include "protocol/server/forwarder.h"
#include "protocol/server/retention_keeper.h"
#include "protocol/server/shutdown.h"

namespace holdfast::protocol_server {

class Server {
 public:
  using Reply = Dispatcher::Reply;

  // What the process provides.  A function with a default value may be left empty.
  struct Host {
    Loop& loop;
    Journal& journal;
    BallastKeeper& ballast;
    Dispatcher::Host machine;
    // Opens a connection to another machine, with this member's certificate.
    Dial dial;
    // Returns the connections between the members.
    std::function<Mesh&()> mesh;
    // Returns the free space on the file system of the data directory.
    DiskGauge::FreeBytes free_bytes;
    // Returns how long the oldest unfinished write has been waiting for the disk.
    std::function<Duration()> commit_waits;
    // Calls Node::set_unfit() in a step of the node.
    std::function<void(bool)> set_unfit;
    // Sees each request before it is handled.  Returns the function that receives the response,
    // which must pass the response on to `reply`.
    std::function<Reply(const Request&, Reply reply)> observe;
    // Makes all endpoints refuse new connections and requests.
    std::function<void()> wind_down;
    // Returns the number of requests, at all endpoints, that wait for their responses.
    std::function<std::size_t()> requests_waiting;
    // Returns true if the member's certificates are about to expire.
    std::function<bool()> certificates_are_ending = {};
    // Called after each periodic check of the disk, when is_ready() may have changed.
    std::function<void()> disk_checked = {};
    // Describes the machine's configuration and certificates.
    std::function<MachineFiles()> files = [] { return MachineFiles(); };
    // Called when a client reports that it has completed a backup which ends at this position.
    std::function<void(Position)> backed_up = {};
  };

  struct Settings {
    // The limits on requests.  The server sets `disk` itself, and adds the links to each status.
    Dispatcher::Limits limits = {};
    // The roles from the configuration file.  They are copied into the log, unless that has already
    // been done once.
    std::optional<Roles> roles = {};
    Callers callers = Callers::kAnonymous;
    // The first message (the hello) and the limits of the connections on which this member acts as
    // a client of another member.
    Hello hello = {};
    Connection::Limits connection_limits = {};
    // How long the other member may take to accept such a connection.
    Duration call_deadline = ClientConnection::kCallDeadline;
    // The disk counts as nearly full when fewer bytes than this are free.
    std::uint64_t disk_reserve_bytes = 0;
    // The disk counts as unresponsive when a write has waited for this long.
    Duration disk_silence = DiskGauge::kSilence;
    // The time between two checks of the retention limits (the log's maximum age and size) and of
    // the members' clocks.  A shutdown drains for two intervals at most.
    Duration retention_interval = RetentionKeeper::kInterval;
    // Returns a member's client address as this member's configuration has it, or "" if it has
    // none.  This address is tried when the one in the member list does not answer.
    std::function<std::string(NodeId)> configured_address_of = {};
    // If true, a listener sends writing clients to the coordinator instead of passing writes on.
    bool listener_refuses_writes = false;
  };

  // `node` and the references in `host` must outlive the server.  The node's fibers must end before
  // the server is destroyed.
  Server(Node& node, Host host, Settings settings);

  // Checks the disk now, and periodically from now on.  Call it once.
  void watch_disk() { disk_.begin(); }

  // Call one of these two before the first request if a program inside the member writes the log.
  // Clients can then no longer append, set limits, or truncate what that program needs.  `service`
  // gets their commands and queries, and must live until the node's fibers have ended.
  void serve(Replicator& service);

  void leave_log_to_state_machine() { dispatcher_.leave_log_to_state_machine(); }

  // Handles a client's request, and calls `reply` once, possibly inside a step of the node.  Inside
  // a step, only a request that changes nothing may be passed, as a gRPC read does for its next
  // page.
  void handle(Request request, Reply reply);

  // The host calls this when the member becomes the coordinator or stops being it.
  void on_term();

  // The host calls this when the member has learned the chosen value of a position.
  void on_learned() { dispatcher_.on_learned(); }

  // Tells the node whether it should leave coordinating to another member, because its disk is
  // nearly full, its certificates are about to expire, or its service is stuck.  The server does
  // this after each check of the disk; the host calls it after each check of the certificates.
  void update_fitness();

  // True if the member can serve clients.  This is what the HTTP health check /readyz reports.
  bool is_ready() const;

  // True while the entries of writes in progress move to the coordinator, or from it to the others.
  bool are_entries_moving() const;

  // Starts an orderly shutdown (shutdown.h).  Call it at most once, outside a step of the node.
  void begin_shutdown() { shutdown_.begin(); }

  // True once the shutdown is complete and the process may exit.
  bool has_shut_down() const { return shutdown_.is_over(); }

  // The parts of the server, for status pages, metrics and invariant checks in tests.
  const Dispatcher& dispatcher() const { return dispatcher_; }

  // Null unless the member runs a service.
  const Replicator* service() const { return service_; }

  const DiskGauge& disk() const { return disk_; }

  const Forwarder& forwarder() const { return forwarder_; }

  const RetentionKeeper& retention() const { return retention_; }

  // Requires: the node has not stopped, because that drops the requests in progress.
  void check_state() const;

 private:
  std::optional<std::uint64_t> free_bytes() const;
  Duration commit_waits() const;
  void on_disk_checked();
  void propose_first_roles();
  Reply with_first_roles(Reply reply);
  void note_listeners();
  Reply with_details(ListenersRequest::Detail detail, Reply reply);
  Dispatcher::Limits completed(Dispatcher::Limits limits) const;

  Node& node_;
  const Host host_;
  // The value that was last given to Host::set_unfit.
  bool is_unfit_ = false;
  // The table [roles] of the configuration file, to be copied into the log.  Reset if the log
  // refuses the table.
  std::optional<Roles> first_roles_;
  bool proposes_first_roles_ = false;
  LiveCallbacks proposals_;
  Replicator* service_ = nullptr;
  DiskGauge disk_;
  Dispatcher dispatcher_;
  const ClientConnection::Context context_;
  Forwarder forwarder_;
  RetentionKeeper retention_;
  AddressGuard guard_;
  Admission admission_;
  Shutdown shutdown_;
  Attendance attendance_;
};

}  // namespace holdfast::protocol_server
