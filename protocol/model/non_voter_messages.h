#pragma once

// What is said on lines (protocol/env/non_voter_network.h): between members and machines that have
// no vote. None of it is counted as a vote.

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

// A listener's question: what comes at `from` and after?  The answer comes as soon as there is
// one, or after a while without news.
struct FeedRequest {
  // Of the listener.
  DirectoryId directory;
  Position from;
  // All that it could ask have refused: also a coordinator is to answer, and one that is cut off.
  bool last_resort = false;
  // Where others may learn from the listener, and clients read; empty: nowhere.
  std::string address{};
  std::string client_address{};
  std::string http_address{};

  bool operator==(const FeedRequest&) const = default;
};

enum class FeedRefusal : std::uint8_t {
  kNone = 0,
  kCoordinates = 1,  // has to serve clients
  kFull = 2,         // has as many listeners as it takes
  kNotVoting = 3,    // may not have the log itself
  kCircle = 4,       // learns from the listener, directly or through others
  kTooDeep = 5,      // there are too many between it and the members already
  kOutOfDate = 6,    // has heard nothing of a coordinator for long
  kSentAway = 7,     // an administrator wants the listener to learn elsewhere
};

struct FeedReply {
  FeedRefusal refusal = FeedRefusal::kNone;
  FetchReply learned;
  // The listeners between a member and this reader: from the one that learns from the member, to
  // the one that says this.
  std::vector<DirectoryId> path{};
  // How long ago a member said this that heard its coordinator then.
  Duration age{};
  // Of a refusal: the addresses of its own listeners, which may have a place.
  std::vector<std::string> others{};
};

// A coordinator asks a machine that is to join who it is.
struct StandingRequest {
  // The id under which it would join; 0: that is not settled yet.
  NodeId id;

  bool operator==(const StandingRequest&) const = default;
};

struct StandingReply {
  // 0: none.
  NodeId id;
  // EMPTY, with a directory: it never voted.
  Status status = Status::kEmpty;
  DirectoryId directory;
  // It has everything below.
  Position missing;
  // Where clients and browsers reach it.
  std::string client_address;
  std::string http_address{};
  std::string grpc_address{};

  bool operator==(const StandingReply&) const = default;
};

// A machine without a vote asks a member up to where everything is that was acknowledged to any
// client before.
struct BarrierRequest {
  bool operator==(const BarrierRequest&) const = default;
};

struct BarrierReply {
  // False: this member cannot tell, or has too many such questions.
  bool is_known = false;
  // None: the log is empty.
  std::optional<Position> upto;

  bool operator==(const BarrierReply&) const = default;
};

using LineBody = std::
    variant<FeedRequest, FeedReply, StandingRequest, StandingReply, BarrierRequest, BarrierReply>;

struct LineMessage {
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  // Digest of the member list that the log was founded with; 0: a listener that was not told yet.
  std::uint64_t founders = 0;
  // The largest pair the sender knows.
  ChosenUpto chosen;
  // Of the sender's member list.
  std::uint64_t version = 0;
  // The sender's, where the receiver has to know it.
  MemberListPtr list{};
  LineBody body;
};

}  // namespace holdfast
