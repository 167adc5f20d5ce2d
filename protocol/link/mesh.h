#pragma once

// The connections between members: whom to call and when again, whom to let in, and what to drop.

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
#include "protocol/link/refusal_log.h"

namespace holdfast::protocol_link {

struct MemberAddress {
  NodeId id;
  Address address;
};

struct NetworkOptions {
  // The member's own hello; the receiver is filled in per call.
  Hello hello;
  // All members, and this machine, also if it is none: its address is where it listens.
  std::vector<MemberAddress> members;
  // Where it listens instead of that.
  std::optional<Address> listen{};
  // Members are not called before follow() says that this machine is one.
  bool is_newcomer = false;

  Connection::Limits limits{.frame_bytes_max = 16 << 20, .queue_bytes_max = 64 << 20};

  // With it members are called, and listened to, by TLS only.  Only the sockets look at it.
  std::shared_ptr<real::Tls> tls;

  // Between two attempts to reach a member: at first, and at most.  Each pause is drawn between
  // half of it and the whole.
  Duration reconnect_min = Duration::milliseconds(50);
  Duration reconnect_max = Duration::seconds(2);
  // An attempt that has not come to a welcome by then is given up: the kernel alone would wait
  // for minutes where packets vanish.
  Duration call_deadline = Duration::seconds(5);

  // A new caller has this long to say hello, and so many may be about to: of those that come
  // then, the oldest is sent away.
  Duration hello_deadline = Duration::seconds(5);
  std::size_t strangers_max = 64;

  // By which frames are counted apart; none: they are not.
  std::function<std::size_t(std::string_view frame)> kind_of;
  // The first wire version with frames of a kind: they are lost on older connections.  None: any.
  std::function<std::uint16_t(std::size_t kind)> version_of = {};
};

struct FrameCounts {
  std::uint64_t sent = 0;      // given to a connection, or kept for one that is about to stand
  std::uint64_t dropped = 0;   // not even that: to nobody, no connection, or the queue is full
  std::uint64_t received = 0;  // handed over
};

// Of all frames, and of each kind.
struct NetworkCounters : FrameCounts {
  std::map<std::size_t, FrameCounts> by_kind;
  std::uint64_t refused = 0;  // connections that were none of ours
};

// The way to one member.
struct LinkState {
  bool up = false;
  // What it speaks, while there is a connection.
  std::uint16_t version = 0;
  // In memory, of frames that wait to be sent to it.
  std::size_t queued_bytes = 0;
};

// The network port over connections.
//
// A member calls every other and sends on that connection only; it receives on those it is called
// on.  A connection that ends takes what was queued with it, and is dialled again.
class Mesh : public Network {
 public:
  // What is given by reference outlives the mesh.
  struct Host {
    Loop& loop;
    Random& random;
    Journal& journal;
    Dial dial;
  };

  // What arrives, and a member whose connection to this one has ended.
  struct Callbacks {
    std::function<void(const Frame&)> deliver;
    std::function<void(NodeId)> disconnected;
    // What lines() brings.
    NonVoterPort::Callbacks lines = {};
  };

  // Of a connection that is given to accept().
  static constexpr Connection::Limits kStrangerLimits{.frame_bytes_max = kHelloBytesMax,
                                                      .queue_bytes_max = kHelloBytesMax};

  Mesh(Host host, NetworkOptions options, Callbacks callbacks);
  ~Mesh() override;

  // Calls the members.  Once.
  void begin();

  // Somebody has called the members' port.
  void accept(ConnectionPtr connection);

  // No call can be accepted, and why.
  void note_deaf(const std::string& why) { refusals_.note_deaf(why); }

  // Ends all connections; nothing is delivered any more, and what is sent is dropped.
  void end();

  void send(NodeId to, Frame frame) override;

  // The members are these now.  Those that were left out may still call and are still called, so
  // that they hear of it.  `founders`: the digest that names the log.
  void follow(const std::vector<MemberAddress>& members, std::uint64_t founders);

  NonVoterNetwork& lines() { return lines_; }

  const NetworkOptions& options() const { return options_; }

  const NetworkCounters& counters() const { return counters_; }

  // Members to which a connection stands.
  std::size_t connected() const;

  // What each of them speaks.
  std::map<NodeId, std::uint16_t> versions() const;

  // Of all members but this one.
  std::map<NodeId, LinkState> links() const;

 private:
  class Link;
  class Caller;

  void admit(Caller& caller, const Hello& hello);
  void admit_guest(Caller& caller, std::uint16_t version);
  void let_in(Caller& caller, NodeId member);
  Verdict judge_hello(const Hello& hello) const;
  void refuse(Caller& caller, Verdict verdict);
  // Closes what has to give way.
  void make_room_for_stranger();
  void note_refusal(const Caller& caller, const std::string& sort, std::string_view why);
  void drop(Caller& caller);
  std::size_t kind_of(const Frame& frame) const;
  // One more, or one less, of a kind.
  void count(std::size_t kind, std::uint64_t FrameCounts::*what, int change = 1);

  Loop& loop_;
  Random& random_;
  Journal& journal_;
  const Dial dial_;
  NetworkOptions options_;
  Callbacks callbacks_;
  NetworkCounters counters_;
  OncePerMinute quiet_;
  RefusalLog refusals_;
  LingeringConnections lingering_connections_;

  NonVoterPort lines_;
  std::map<NodeId, std::unique_ptr<Link>> links_;
  // Who may call as a member.
  std::set<NodeId> members_;
  // Who called and was not let in yet, and who was.
  std::map<std::uint64_t, std::unique_ptr<Caller>> callers_;
  std::uint64_t last_caller_ = 0;
  // Of these, who was not let in yet.
  std::set<std::uint64_t> strangers_;
};

}  // namespace holdfast::protocol_link
