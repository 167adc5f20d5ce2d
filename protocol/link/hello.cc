#include "protocol/link/hello.h"

#include <algorithm>
#include <cstring>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "protocol/link/little_endian.h"

namespace holdfast::protocol_link {
namespace {

// A hello and a welcome begin differently, so that a server that only echoes is not mistaken for a
// member.
constexpr std::string_view kHelloMagic = "hfhello\n";
constexpr std::string_view kWelcomeMagic = "hfreply\n";
constexpr std::string_view kProofMagic = "hfproof\n";

constexpr std::size_t kHelloBytes = 8 + 2 + 2 + 1 + 1 + 1 + 3 * 8 + 8;
static_assert(kHelloBytes + 8 + 1 <= kHelloBytesMax);
constexpr std::size_t kWelcomeBytes = 8 + 1 + 4 + 2;

}  // namespace

std::string_view verdict_text(Verdict verdict) {
  switch (verdict) {
    case Verdict::kWelcome:
      return "welcome";
    case Verdict::kGarbage:
      return "the first message was not a holdfast hello";
    case Verdict::kVersion:
      return "no common version of the wire protocol: upgrade the older side";
    case Verdict::kParty:
      return "wrong port: members connect to members[].address, clients to "
             "members[].client_address";
    case Verdict::kCluster:
      return "the cluster id differs: compare [cluster] id in both configurations";
    case Verdict::kLog:
      return "the log id differs: compare [cluster] log in both configurations";
    case Verdict::kMemberList:
      return "the member list differs: compare [[members]] in both configurations";
    case Verdict::kWrongReceiver:
      return "a different member listens at this address: correct members[].address in the "
             "configuration";
    case Verdict::kNoMember:
      return "the caller's member id is not that of another member, or a second process uses it";
    case Verdict::kFull:
      return "too many connections";
    case Verdict::kProgram:
      return "one of the two machines runs a service, and the other does not: start the service's "
             "program on every machine, or holdfastd on every machine";
    case Verdict::kOnTrial:
      return "a restore is under way: try again when `holdfast restore` has ended";
  }
  return "a reason that this release does not know: upgrade the older side";
}

std::string_view version_refusal(std::uint16_t newest, const Hello& own) {
  if (own.party == Party::kClient && newest < kClientVersionMin) {
    return "no common version of the wire protocol: the client is from a release before 0.4.0; "
           "upgrade it, or build it again with this release's library";
  }
  if (newest < kWireVersionMin) {
    return "no common version of the wire protocol: the other machine runs a release before 0.4.0; "
           "stop all machines, install this release on each, and start them again";
  }
  if (newest >= kWireVersion) return verdict_text(Verdict::kVersion);
  return "no common version of the wire protocol: the other machine runs release 0.4.0, which this "
         "one refuses while it opens its directory, while it migrates a log of an older format, "
         "and once the log has format 5; if this lasts, upgrade that machine too";
}

std::string encode(const Hello& hello) {
  std::string out(kHelloMagic);
  put_number(out, hello.version_min, 2);
  put_number(out, hello.version_max, 2);
  put_number(out, static_cast<std::uint64_t>(hello.party), 1);
  put_number(out, hello.sender.value, 1);
  put_number(out, hello.receiver.value, 1);
  put_number(out, hello.cluster, 8);
  put_number(out, hello.log, 8);
  put_number(out, hello.config, 8);
  HOLDFAST_CHECK(out.size() + 8 == kHelloBytes, out.size());
  const bool has_program = hello.program != Program::kUnstated;
  if (hello.process != 0 || has_program) put_number(out, hello.process, 8);
  if (has_program) put_number(out, static_cast<std::uint64_t>(hello.program), 1);
  put_number(out, hash_bytes(out), 8);
  return out;
}

std::optional<Hello> decode_hello(std::string_view bytes) {
  // A longer hello is accepted, because a later version may add fields in front of the checksum.
  if (bytes.size() < kHelloBytes || !bytes.starts_with(kHelloMagic)) return std::nullopt;
  std::string_view sum = bytes.substr(bytes.size() - 8);
  if (hash_bytes(bytes.substr(0, bytes.size() - 8)) != take_number(sum, 8)) return std::nullopt;
  bytes.remove_prefix(kHelloMagic.size());
  Hello hello;
  hello.version_min = static_cast<std::uint16_t>(take_number(bytes, 2));
  hello.version_max = static_cast<std::uint16_t>(take_number(bytes, 2));
  const std::uint64_t party = take_number(bytes, 1);
  if (party < static_cast<std::uint64_t>(Party::kMember) ||
      party > static_cast<std::uint64_t>(Party::kNonVoter)) {
    return std::nullopt;
  }
  hello.party = static_cast<Party>(party);
  hello.sender.value = static_cast<std::uint8_t>(take_number(bytes, 1));
  hello.receiver.value = static_cast<std::uint8_t>(take_number(bytes, 1));
  hello.cluster = take_number(bytes, 8);
  hello.log = take_number(bytes, 8);
  hello.config = take_number(bytes, 8);
  if (bytes.size() >= 16) hello.process = take_number(bytes, 8);
  if (bytes.size() > 8) hello.program = static_cast<Program>(take_number(bytes, 1));
  return hello;
}

std::string encode(const Welcome& welcome) {
  std::string out(kWelcomeMagic);
  put_number(out, static_cast<std::uint64_t>(welcome.verdict), 1);
  put_number(out, welcome.frame_bytes_max, 4);
  put_number(out, welcome.version, 2);
  const bool is_long = welcome.process != 0 || welcome.heir != 0;
  if (welcome.challenge != 0 || is_long) put_number(out, welcome.challenge, 8);
  if (is_long) put_number(out, welcome.process, 8);
  if (is_long) put_number(out, welcome.clock_ms, 8);
  if (welcome.heir != 0) put_number(out, welcome.heir, 8);
  return out;
}

std::optional<Welcome> decode_welcome(std::string_view bytes) {
  // A longer welcome is accepted, because a later version may add fields.
  if (bytes.size() < kWelcomeBytes || bytes.size() > kHelloBytesMax ||
      !bytes.starts_with(kWelcomeMagic)) {
    return std::nullopt;
  }
  bytes.remove_prefix(kWelcomeMagic.size());
  Welcome welcome{.verdict = static_cast<Verdict>(take_number(bytes, 1))};
  welcome.frame_bytes_max = static_cast<std::uint32_t>(take_number(bytes, 4));
  welcome.version = static_cast<std::uint16_t>(take_number(bytes, 2));
  if (bytes.size() >= 8) welcome.challenge = take_number(bytes, 8);
  if (bytes.size() >= 8) welcome.process = take_number(bytes, 8);
  if (bytes.size() >= 8) welcome.clock_ms = take_number(bytes, 8);
  if (bytes.size() >= 8) welcome.heir = take_number(bytes, 8);
  return welcome;
}

std::string encode_proof(std::uint64_t challenge) {
  std::string out(kProofMagic);
  put_number(out, challenge, 8);
  return out;
}

std::optional<std::uint64_t> decode_proof(std::string_view bytes) {
  if (bytes.size() != kProofMagic.size() + 8 || !bytes.starts_with(kProofMagic)) {
    return std::nullopt;
  }
  bytes.remove_prefix(kProofMagic.size());
  return take_number(bytes, 8);
}

std::string_view refusal_in(const Welcome& welcome, const Hello& own) {
  if (welcome.verdict == Verdict::kWelcome) {
    if (own.version_min <= welcome.version && welcome.version <= own.version_max) return "";
  } else if (welcome.verdict != Verdict::kVersion) {
    return verdict_text(welcome.verdict);
  }
  if (own.party != Party::kClient) return version_refusal(welcome.version, own);
  // Only the members' port sets `process`, so this client has called the wrong port.  The version
  // in that welcome is one of the members' protocol, and says nothing about the clients' protocol.
  if (welcome.process != 0) return verdict_text(Verdict::kParty);
  if (welcome.version >= kClientVersionMin) return verdict_text(Verdict::kVersion);
  return "no common version of the wire protocol: the machine runs a release before 0.4.0; upgrade "
         "the cluster, or use a client of the machine's own release";
}

std::optional<std::uint16_t> common_version(const Hello& a, const Hello& b) {
  const std::uint16_t latest = std::min(a.version_max, b.version_max);
  if (latest < std::max(a.version_min, b.version_min)) return std::nullopt;
  return latest;
}

Verdict judge(const Hello& hello, const Hello& own) {
  const bool is_guest = hello.party == Party::kNonVoter && own.party == Party::kMember;
  if (hello.party != own.party && !is_guest) return Verdict::kParty;
  if (!common_version(hello, own)) return Verdict::kVersion;
  if (hello.cluster != own.cluster) return Verdict::kCluster;
  if (hello.log != own.log) return Verdict::kLog;
  const bool are_stated = hello.program != Program::kUnstated && own.program != Program::kUnstated;
  if (are_stated && hello.program != own.program) return Verdict::kProgram;
  // A machine without a vote needs no further checks.  It knows only an address, and may not yet
  // know the founders of the log.
  if (is_guest) return Verdict::kWelcome;
  // A client that knows only a machine's address sends the receiver 0, which matches any machine.
  const bool is_any = hello.party == Party::kClient && hello.receiver == NodeId{};
  if (hello.receiver != own.sender && !is_any) return Verdict::kWrongReceiver;
  if (hello.party == Party::kMember && hello.config != own.config) return Verdict::kMemberList;
  return Verdict::kWelcome;
}

// A machine of the old cluster calls the client port to pass writes on.  A listener without an id
// that does so in clear text looks like a client, so it hangs up by itself when it sees
// Welcome::heir.  Release 0.4.0 does not know that field, and is refused by its version.
Verdict judge_client(Hello hello, const Peer& peer, const Hello& own, const Heritage& heritage) {
  const Verdict verdict = judge(hello, own);
  const bool is_machine = hello.sender != NodeId{} || peer.is_member;
  if (verdict != Verdict::kCluster || is_machine || hello.version_max < kGapsVersion)
    return verdict;
  if (heritage.is_on_trial) return Verdict::kOnTrial;
  if (heritage.includes(hello.cluster)) hello.cluster = own.cluster;
  return judge(hello, own);
}

}  // namespace holdfast::protocol_link
