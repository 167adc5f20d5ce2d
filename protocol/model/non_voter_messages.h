#pragma once

// The messages that machines without a vote exchange with members and with each other, over the
// connections of protocol/env/non_voter_network.h.  None of these messages counts as a vote.
//
// A *listener* is a machine that keeps a copy of the log but does not vote.  It receives the log
// from its *upstream*, which is a member or another listener.

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/model/member_list.h"
#include "protocol/model/messages.h"
#include "protocol/model/types.h"

namespace holdfast {

// A listener's long poll for the entries from position `from` on.  The upstream replies as soon as
// it has such entries, or with an empty reply after a timeout.
struct FeedRequest {
  // The id of the listener's data directory.
  DirectoryId directory;
  Position from;
  // True if every machine that the listener could ask has refused it.  The receiver should then
  // serve the listener even if the receiver is the coordinator or has lost contact with the
  // coordinator.
  bool last_resort = false;
  // The addresses at which other listeners, clients and browsers can reach the listener.  An
  // address is empty if the listener has none.
  std::string address{};
  std::string client_address{};
  std::string http_address{};
  // See FetchRequest::bytes_max.
  std::uint64_t bytes_max = 0;
  // If true, the reply only says how far the receiver has learned the log, and has no entries.
  bool without_entries = false;
  // The comparison_hash() of the entry that the listener already has at `from`, or 0.  If the
  // receiver has the same entry, its reply leaves that entry out.
  std::uint64_t known_hash = 0;

  bool operator==(const FeedRequest&) const = default;
};

// Why a machine refuses to be the upstream of a listener.
enum class FeedRefusal : std::uint8_t {
  kNone = 0,
  kCoordinates = 1,  // The machine is the coordinator, and has to serve clients.
  kFull = 2,         // The machine already has its maximum number of listeners.
  kNotVoting = 3,    // The machine has no vote and no upstream, or its member list may be too old.
  kCircle = 4,       // The machine receives the log from this listener, directly or indirectly.
  kTooDeep = 5,      // The chain of listeners from a member to the machine is already too long.
  kOutOfDate = 6,    // The machine has not been up to date for a long time.
  kSentAway = 7,     // An administrator has disconnected the listener from this machine.
};

struct FeedReply {
  FeedRefusal refusal = FeedRefusal::kNone;
  FetchReply learned;
  // The chain of listeners through which the entries came, from the one whose upstream is a member
  // to the sender of this reply.  Empty if the sender is a member.
  std::vector<DirectoryId> path{};
  // The sender's age (protocol/members/freshness.h).  It is 0 if the sender is the coordinator.
  Duration age{};
  // Set in a refusal: the addresses of the sender's own listeners, which the refused listener may
  // try instead.
  std::vector<std::string> others{};
};

// The coordinator asks a machine that is about to join for its identity and its progress.  A member
// that suspects that its member list is outdated also sends this request, because the reply then
// carries the newer list.
struct StandingRequest {
  // The id under which the machine would join, or 0 if that is not decided yet.
  NodeId id;

  bool operator==(const StandingRequest&) const = default;
};

struct StandingReply {
  // The machine's member id, or 0 if it has none.
  NodeId id;
  // The status kEmpty together with a non-zero `directory` means that the machine has never voted.
  Status status = Status::kEmpty;
  DirectoryId directory;
  // The first position that the machine lacks.  It has all lower positions.
  Position missing;
  // The addresses at which clients and browsers reach the machine.
  std::string client_address;
  std::string http_address{};
  std::string grpc_address{};
  // The history of the machine's data directory (protocol/model/lineage.h).  Set only by voters.
  std::optional<Lineage> lineage{};

  bool operator==(const StandingReply&) const = default;
};

// A listener asks a member for an upper bound on the positions of all entries that were
// acknowledged to clients before this request.  The listener needs that position for a linearizable
// read.
struct BarrierRequest {
  bool operator==(const BarrierRequest&) const = default;
};

struct BarrierReply {
  // False if the member could not determine the position, or is already serving too many of these
  // requests.
  bool is_known = false;
  // The requested position.  Absent if the log is empty.
  std::optional<Position> upto;

  bool operator==(const BarrierReply&) const = default;
};

using LineBody = std::
    variant<FeedRequest, FeedReply, StandingRequest, StandingReply, BarrierRequest, BarrierReply>;

// A message together with the header fields that every frame on these connections carries.
struct LineMessage {
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  // Digest of the member list that the log was founded with, or 0 if the sender is a listener that
  // does not know it yet.
  std::uint64_t founders = 0;
  // The position up to which the sender knows the log to be chosen, with the ballot of the
  // coordinator that announced this.
  ChosenUpto chosen;
  // The version of the sender's member list.
  std::uint64_t version = 0;
  // The sender's member list.  It is included only if the receiver needs it.
  MemberListPtr list{};
  LineBody body;
  // The sender's Metadata::founding.
  Founding founding{};
};

}  // namespace holdfast
