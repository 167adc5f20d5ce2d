#pragma once

// Manages the connections between members: it connects and reconnects to the other members, accepts
// or refuses incoming connections, and drops frames that cannot be sent.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/network.h"
#include "protocol/env/random.h"

#include "protocol/link/dial.h"
#include "protocol/link/hello.h"
#include "protocol/link/journal.h"
#include "protocol/link/lingering_connections.h"
#include "protocol/link/loop.h"
#include "protocol/link/non_voter_port.h"
#include "protocol/link/pacer.h"
#include "protocol/link/refusal_log.h"

namespace holdfast::protocol_link {

// The first bytes of a report (Mesh::send_report()).  Other frames begin with a checksum.
inline constexpr std::string_view kReportPrefix = "\xffreport:";

struct MemberAddress {
  NodeId id;
  Address address;
};

struct NetworkOptions {
  // The hello, which is the first frame of a connection (hello.h), that this member sends.  Its
  // receiver is filled in for each connection.
  Hello hello;
  // All members, plus this machine even if it is not a member.  This machine listens at the address
  // in its own entry.
  std::vector<MemberAddress> members;
  // If set, this machine listens here instead of at its address in `members`.
  std::optional<Address> listen{};
  // If true, this machine does not connect to the members until Mesh::follow() is given a member
  // list that includes this machine.
  bool is_newcomer = false;

  // The limit on the size of a frame does not depend on any setting, because a machine must be able
  // to copy whatever was stored under earlier settings.  It leaves room for the largest answer to a
  // fetch (64 MiB), one more entry of the largest size (64 MiB), the other fields of their
  // positions, and a member list.
  Connection::Limits limits{.frame_bytes_max = 160 << 20, .queue_bytes_max = 64 << 20};

  // If set, incoming and outgoing connections between members use TLS only.  Only the socket
  // implementation reads this field.
  std::shared_ptr<real::Tls> tls;

  // The initial and the maximum limit on the pause between two attempts to connect to a member.
  // The actual pause is random, between half of the current limit and the full limit.
  Duration reconnect_min = Duration::milliseconds(50);
  Duration reconnect_max = Duration::seconds(2);
  // A connection attempt is abandoned if no reply to the hello has arrived within this time.  The
  // kernel alone would wait for minutes when packets are lost.
  Duration call_deadline = Duration::seconds(5);

  // An incoming connection must send its hello within `hello_deadline`.  At most `strangers_max`
  // connections may wait for their hello; one more closes the oldest.
  Duration hello_deadline = Duration::seconds(5);
  std::size_t strangers_max = 64;

  // Returns the kind of a frame that has no label (FrameLabel), for NetworkCounters::by_kind.  If
  // unset, frames are not counted by kind.
  std::function<std::size_t(std::string_view frame)> kind_of;

  Pace pace = {};
};

struct FrameCounts {
  std::uint64_t sent = 0;      // passed to a connection, or queued until one is established
  std::uint64_t dropped = 0;   // not sent: unknown receiver, no connection, or a full queue
  std::uint64_t received = 0;  // delivered to this member
};

// Frame counts: the inherited fields hold the totals, and `by_kind` the counts for each kind of
// frame.
struct NetworkCounters : FrameCounts {
  std::map<std::size_t, FrameCounts> by_kind;
  // The incoming connections that were refused or never completed the handshake.
  std::uint64_t refused = 0;
};

// The state of the outgoing connection to one member.
struct LinkState {
  bool up = false;
  // The protocol version of the connection, or 0 while there is no connection.
  std::uint16_t version = 0;
  // The memory used by the frames that wait to be sent to the member.
  std::size_t queued_bytes = 0;
  // The measured round trip, or 0 while there is no connection.
  Duration round_trip = {};
  // The bytes of entries whose arrival the member has not confirmed, and the age of the oldest.
  std::uint64_t backlog_bytes = 0;
  Duration backlog_age = {};
};

// Implements the Network interface on top of connections.  Each member opens a connection to every
// other member and uses it only for sending; it receives on the connections that the others have
// opened.  When a connection ends, its queued frames are lost and the member connects again.
//
// If two processes connect with the same member id, this machine listens to the one that answers at
// that member's address.  The other process cannot displace a connection, and its frames are
// dropped.
class Mesh : public Network {
 public:
  // The mesh's dependencies.  The referenced objects must outlive the mesh.
  struct Host {
    Loop& loop;
    Random& random;
    Journal& journal;
    Dial dial;
  };

  // `deliver` is called for each frame from a member.  `disconnected` is called when a member's
  // incoming connection has ended.
  struct Callbacks {
    std::function<void(const Frame&)> deliver;
    std::function<void(NodeId)> disconnected;
    // Callbacks for the connections of lines(), which link this machine with non-voting machines.
    NonVoterPort::Callbacks lines = {};
  };

  // The limits that a connection must have when it is passed to accept(): enough for the handshake
  // only.
  static constexpr Connection::Limits kHandshakeLimits{.frame_bytes_max = kHelloBytesMax,
                                                       .queue_bytes_max = kHelloBytesMax};

  Mesh(Host host, NetworkOptions options, Callbacks callbacks);
  ~Mesh() override;

  // Starts connecting to the other members.  Call it once.
  void begin();

  // Takes over an incoming connection on the members' port and waits for its hello.
  void accept(ConnectionPtr connection);

  // Logs that the listening socket cannot accept connections, with the reason `why`.
  void note_accept_failure(const std::string& why) { refusals_.note_accept_failure(why); }

  // Closes all connections.  Afterwards no frames are delivered, and send() drops its frames.
  void end();

  void send(NodeId to, Frame frame) override;
  void send_labelled(NodeId to, Frame frame, FrameLabel label) override;

  void note_kind(std::uint8_t kind) override { noted_kind_ = kind; }

  // A *report* is a short frame that the replicated services of two members exchange.  It goes to
  // the function given to take_reports(), and never to the node.  A report is dropped if the
  // connection to `to` is down.
  void send_report(NodeId to, std::string_view report);

  void take_reports(std::function<void(NodeId from, std::string_view report)> take) {
    take_report_ = std::move(take);
  }

  LinkView view_of(NodeId member) override;

  // Switches to a new member list.  Connections to and from removed members stay allowed, so that
  // those members learn of their removal.  `founders` is the digest of the member list with which
  // the log began.  Hellos carry that digest to identify the log.
  void follow(const std::vector<MemberAddress>& members, std::uint64_t founders);

  // From now on, refuses members and non-voting machines that support only protocol versions below
  // `version`.  No further frame of theirs is delivered, and their connections end.  If `version`
  // is lower than before, the members that are not connected are called at once.  Until the first
  // call, the requirement is `version_min` of NetworkOptions::hello.
  void require_version(std::uint16_t version);

  // Sets the source of Welcome::clock_ms.
  void tell_time(std::function<std::uint64_t()> wall_ms) { wall_ms_ = std::move(wall_ms); }

  // Connects to `member` at `address` instead of at its address in the member list.  This lasts
  // until follow() is given a list in which that member's address has changed.  Does nothing if
  // this machine has no link to that member.
  void call_at(NodeId member, const Address& address);

  // Returns the address of the established connection to `member`, if there is one.
  std::optional<Address> reached_at(NodeId member) const;

  NonVoterNetwork& lines() { return lines_; }

  const NetworkOptions& options() const { return options_; }

  const NetworkCounters& counters() const { return counters_; }

  // Returns the number of members to which an outgoing connection is established.
  std::size_t connected() const;

  // Returns the protocol version of the connection to each connected member.
  std::map<NodeId, std::uint16_t> versions() const;

  // Returns the state of the outgoing connection to every other member.
  std::map<NodeId, LinkState> links() const;

  void check_state() const;

 private:
  class Link;
  class Caller;

  void admit(Caller& caller, const Hello& hello);
  void admit_non_voter(Caller& caller, std::uint16_t version);
  void let_in(Caller& caller, NodeId member);
  bool is_impostor(NodeId member, std::uint64_t process) const;
  void note_two_processes(NodeId member, const std::string& from, const std::string& and_from);
  Verdict judge_hello(const Hello& hello) const;

  void refuse(Caller& caller, Verdict verdict) { refuse(caller, verdict, verdict_text(verdict)); }

  void refuse(Caller& caller, Verdict verdict, std::string_view why);
  // Closes the oldest connections that wait for their handshake, until there is room for one more.
  void make_room_for_stranger();
  void note_refusal(const Caller& caller, const std::string& sort, std::string_view why);
  void drop(Caller& caller);
  void deliver(NodeId from, const Frame& frame);
  std::size_t kind_of(const Frame& frame) const;
  // Adds `change` to the counter `what`, in the totals and for frames of this `kind`.
  void count(std::size_t kind, std::uint64_t FrameCounts::*what, int change = 1);

  Loop& loop_;
  Random& random_;
  Journal& journal_;
  const Dial dial_;
  NetworkOptions options_;
  Callbacks callbacks_;
  std::function<std::uint64_t()> wall_ms_;
  std::function<void(NodeId, std::string_view)> take_report_;
  NetworkCounters counters_;
  // The kind of the frame that is being delivered, once the node has reported it.
  std::uint8_t noted_kind_ = 0;
  OncePerMinute quiet_;
  RefusalLog refusals_;
  LingeringConnections lingering_connections_;

  NonVoterPort lines_;
  std::map<NodeId, std::unique_ptr<Link>> links_;
  // For each member that call_at() has redirected, the address that it has in the member list.
  std::map<NodeId, Address> replaced_;
  // The ids that are allowed to connect as members.
  std::set<NodeId> members_;
  // All incoming connections, by serial number, whether or not their handshake is complete.
  std::map<std::uint64_t, std::unique_ptr<Caller>> callers_;
  std::uint64_t last_caller_ = 0;
  // The keys of the entries in `callers_` whose handshake is not complete yet.
  std::set<std::uint64_t> strangers_;
};

}  // namespace holdfast::protocol_link
