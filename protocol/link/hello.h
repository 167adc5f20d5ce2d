#pragma once

// The handshake of every connection.  The caller's first frame, the hello, says who is calling whom
// and which protocol versions the caller supports.  The reply is called the welcome.
//
// The handshake cheaply rejects unrelated programs, garbage and members of other clusters.  It does
// not authenticate the caller.  A calling member must also echo a random challenge from the
// welcome, so that a recorded and replayed hello is not accepted as a member's.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/env/namespaces.h"
#include "protocol/env/node_id.h"

#include "protocol/link/heritage.h"
#include "protocol/link/peer.h"

namespace holdfast::protocol_link {

// The newest and the oldest version of the protocol between members that this release supports.  A
// release that adds a version also supports the previous one, so that members can be upgraded or
// downgraded one at a time.  Each connection uses the newest version that both sides support.
// Versions 5 and 6 have the same frames.  By offering version 6, a machine says that it can read
// logs in format 5 (kFormat5 in protocol/model/member_list.h).
inline constexpr std::uint16_t kWireVersion = 6;
inline constexpr std::uint16_t kWireVersionMin = 5;

// The same for the protocol between clients and members.
inline constexpr std::uint16_t kClientVersion = 7;
inline constexpr std::uint16_t kClientVersionMin = 6;
// The first version of the clients' protocol that has fields for the gaps that a restore leaves in
// the positions, and for the order of a stream's appends.
inline constexpr std::uint16_t kGapsVersion = 7;

// Maximum size of a hello or a welcome.  Longer ones are not read.
inline constexpr std::size_t kHelloBytesMax = 64;

// The value of Hello::config with which a client says that it comes to write, to administer or to
// report on the cluster.  A member that has reached its limit on clients may still accept such a
// client.
inline constexpr std::uint64_t kUrgentClient = 1;

enum class Party : std::uint8_t {
  kMember = 1,
  kClient = 2,
  kNonVoter = 3,  // on the members' port: a non-voting machine, or a member that calls one
};

// Says whether a machine runs a replicated service on its log.  Machines with and without a service
// refuse each other's connections, so that a machine without the service never learns, coordinates
// or truncates the log of a service (ADR 0030).
enum class Program : std::uint8_t {
  kUnstated = 0,  // never refused; sent by clients, command-line tools and release 0.4.0
  kPlain = 1,
  kService = 2,
};

// The first frame of a connection.  It does not contain the member's incarnation (a number that
// rises when the member recovers from a lost disk), because that number can change while the
// connection stays open.  The header of every message carries the incarnation instead
// (protocol/codec/wire.proto).
struct Hello {
  Party party = Party::kMember;
  // The range of protocol versions that the caller supports.
  std::uint16_t version_min = kWireVersionMin;
  std::uint16_t version_max = kWireVersion;
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  // A member sends the digest of the member list with which the log began.  A client sends 0 or
  // kUrgentClient.
  std::uint64_t config = 0;
  // The caller's member id, even if the member connects as a client.  0 if the caller is not a
  // member.
  NodeId sender;
  // The member that the caller expects to reach.  A client may send 0 to accept any machine.
  NodeId receiver;
  // A random number that tells two processes with the same member id apart.  0 for a client.
  std::uint64_t process = 0;
  Program program = Program::kUnstated;

  bool operator==(const Hello&) const = default;
};

enum class Verdict : std::uint8_t {
  kWelcome = 0,
  kGarbage = 1,        // the first frame is not a hello
  kVersion = 2,        // the two sides support no common version
  kParty = 3,          // a client connected to the members' port, or the reverse
  kCluster = 4,        // the caller belongs to another cluster
  kLog = 5,            // the caller belongs to another log
  kMemberList = 6,     // the caller's `config` (its initial member list) differs
  kWrongReceiver = 7,  // the hello is addressed to another member
  kNoMember = 8,       // the sender is not in the member list, or is this member itself
  kFull = 9,           // too many connections
  kProgram = 10,       // one side runs a service, and the other does not
  kOnTrial = 11,       // a restore is under way, and this cluster may yet take the client over
};

// Returns the text that follows "refused: " in a message, including what to do.  Accepts any
// numeric value, because a later release may have more verdicts.
std::string_view verdict_text(Verdict verdict);

// Returns the text for Verdict::kVersion.  `own` is this side's hello, and `newest` is the newest
// version that the other side supports.  The advice in the text depends on the two.
std::string_view version_refusal(std::uint16_t newest, const Hello& own);

std::string encode(const Hello& hello);
std::optional<Hello> decode_hello(std::string_view bytes);

// The answer to a hello.
struct Welcome {
  Verdict verdict = Verdict::kWelcome;
  // The largest frame that the answering side accepts.
  std::uint32_t frame_bytes_max = 0;
  // The protocol version that the connection uses from now on.  With kVersion, the newest version
  // of the answering side.
  std::uint16_t version = kWireVersion;
  // A random number that the caller must echo with encode_proof().  It is set only when a member
  // accepts another member.
  std::uint64_t challenge = 0;
  // Hello::process of the answering side.
  std::uint64_t process = 0;
  // The wall clock of the answering side in Unix milliseconds, or 0.  It is set only for a caller
  // of Party::kNonVoter, and is sent only if `process` is not 0.
  std::uint64_t clock_ms = 0;
  // The id of the answering cluster if it accepts a client that has named one of its earlier ids,
  // and otherwise 0.
  std::uint64_t heir = 0;

  bool operator==(const Welcome&) const = default;
};

std::string encode(const Welcome& welcome);
// Returns nullopt if `bytes` is not a welcome, which means that the other side is not a holdfast
// server.
std::optional<Welcome> decode_welcome(std::string_view bytes);

// Encodes the proof: the frame in which the caller echoes Welcome::challenge.
std::string encode_proof(std::uint64_t challenge);
std::optional<std::uint64_t> decode_proof(std::string_view bytes);

// Checks the `welcome` that answered our hello `own`.  Returns why the connection cannot be used,
// in the style of verdict_text(), or an empty string if it can be used.
std::string_view refusal_in(const Welcome& welcome, const Hello& own);

// Returns the newest version that both sides support, or nullopt if there is none.
std::optional<std::uint16_t> common_version(const Hello& a, const Hello& b);

// Decides whether to accept an incoming `hello`.  `own` is the hello that the receiving member
// itself would send, and `own.party` says whether the port is for members or for clients.  This
// function does not check that the sender is in the member list; its caller must do that.
Verdict judge(const Hello& hello, const Hello& own);

// Like judge(), for the client port, where a restored cluster also accepts the clients of earlier
// ones.  `peer` is what the caller's certificate says.
Verdict judge_client(Hello hello, const Peer& peer, const Hello& own, const Heritage& heritage);

}  // namespace holdfast::protocol_link
