#pragma once

// The messages between members, as plain structs.  protocol/codec encodes them into frames.
//
// docs/internals/protocol.md defines the terms.  In short: an *action* is a replica's record for
// one position.  An *explicit* promise is a Paxos promise for one position, and an *implicit*
// promise covers all positions that have no record.  An *incarnation* numbers the data directories
// of a member, and rises when the member replaces a lost disk.  The member then *registers* the new
// number with the other members.  An action is *learned* when the replica knows that its value is
// chosen.  A *boot* is one run of a member's process.

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "protocol/model/action.h"
#include "protocol/model/founding.h"
#include "protocol/model/incarnations.h"
#include "protocol/model/lineage.h"
#include "protocol/model/record_run.h"
#include "protocol/model/types.h"
#include "protocol/model/watermark.h"

namespace holdfast {

// A replica's answer to a promise request or a write request.
enum class Answer : std::uint8_t {
  kAccept = 1,
  kReject = 2,     // The replica has promised a higher ballot.
  kIgnored = 3,    // Neither a yes nor a no, for example because the replica is not VOTING.
  kTruncated = 4,  // The position is truncated.  This counts neither for nor against the request.
};

// The first position of a replica's log that is not truncated, and the position of the TRUNCATE
// entry that made it the first.
struct Begin {
  Position position;
  // Absent if the log was never truncated, or only by records that the Apache Mesos log wrote,
  // which do not store this position.
  std::optional<Position> made_at;

  auto operator<=>(const Begin&) const = default;
};

// Paxos phase 1a.  With a position it asks for an explicit promise, and without one for an implicit
// promise.
struct PromiseRequest {
  Ballot ballot;
  std::optional<Position> position;
  // Allowed only without `position`.  It is set in the last phase of an election ("settling"), when
  // the candidate has learned everything up to the position `settles`.  The request asks the
  // replica to repeat its promise and to store the pair (ballot, settles).  An ACCEPT means that
  // this pair is durable.  It also means that no position above `settles` was decided or promised
  // to a higher ballot at this replica.
  std::optional<Position> settles{};
  // Allowed only with `settles`.  It is set before the coordinator writes a new member list.  An
  // ACCEPT then also means that every position up to `settles` is learned or truncated on the
  // replica's disk.
  bool whole = false;
  // Allowed only with `whole`: the format of the new list.  A release that does not know the format
  // drops the request.
  std::uint32_t format = kUnstatedFormat;
};

// Paxos phase 1b.
struct PromiseReply {
  Answer answer = Answer::kIgnored;
  // For kReject, the higher ballot that the replica has promised.  Otherwise the ballot of the
  // request.
  Ballot ballot;
  // The position of the request.
  std::optional<Position> position;
  // For kAccept of an implicit promise: the highest position that has any record.
  Position end;
  // For kAccept of an explicit promise: the position's record before the promise, if that record
  // holds a value.
  std::optional<Action> action;
  // The start of the replica's log.  Set for kAccept of an implicit promise, and for kTruncated.
  Begin begin;
};

// Paxos phase 2a, for one position or for several consecutive positions.  Combining positions only
// saves frames, processing and syncs: each position is still decided independently.
struct WriteRequest {
  // The decoder refuses a request with more positions than this.
  static constexpr std::size_t kPositionsMax = 4096;

  Ballot ballot;
  Position position;
  Value value;
  // The values for the positions that follow `position`, in order.
  std::vector<Value> rest{};
  // In the place of `rest`: all values, including the first, as a run of appends.
  EncodedRunPtr encoded{};

  std::uint64_t count() const { return encoded ? encoded->count : rest.size() + 1; }

  Position last() const { return position + (count() - 1); }

  // Returns the value of each position.
  std::vector<Value> values() const {
    std::vector<Value> all;
    for (Action& record : RecordRun({.position = position, .value = value}, encoded).records())
      all.push_back(std::move(*record.value));
    all.insert(all.end(), rest.begin(), rest.end());
    return all;
  }
};

// Paxos phase 2b.
struct WriteReply {
  Answer answer = Answer::kIgnored;
  // For kReject, the higher ballot that the replica has promised.  Otherwise the ballot of the
  // request.
  Ballot ballot;
  Position position;
  // Set only for kAccept, and only if the replica has already learned the position under a
  // different ballot than the request's.  It holds the learned action.  The write was then not
  // performed, and the reply is not a vote.
  std::optional<Action> learned;
  // For kTruncated only: the start of the replica's log.
  Begin begin;
  // For kIgnored, and for kAccept without `learned`: the number of positions directly after
  // `position` that got the same answer.
  std::uint64_t more = 0;

  Position last() const { return position + more; }
};

// Announces that `action` is chosen.  Has no reply.  Requires: action.learned.
struct Learned {
  Action action;
};

// Asks for the learned actions in a range of positions.  Needs no ballot.
struct FetchRequest {
  // An upper bound on the encoding overhead of one value in a reply.
  static constexpr std::uint64_t kPositionBytes = 128;
  // The decoder refuses a higher `bytes_max`.
  static constexpr std::uint64_t kBytesMax = 64 << 20;

  static std::size_t bytes_of(const Action& learned) {
    return learned.value->size() + kPositionBytes;
  }

  Position from;
  Position to;  // The range includes this position.
  // A reply with several actions has at most this size, counted by bytes_of().  With 0, the
  // answering machine's NodeOptions::fetch_bytes_max applies.
  std::uint64_t bytes_max = 0;
  // If true, the reply has Value::abridged() values, which serve only to compare logs and must not
  // be stored.
  bool is_abridged = false;
};

// The actions in [from, upto] that the replica has learned, in ascending order.  Any requested
// positions above `upto` were left out to limit the size of the reply.
struct FetchReply {
  Position from;
  Position upto;  // Inclusive.  It is below `from` if the reply covers no position of the range.
  std::vector<Action> actions;
  // The start of the answering replica's log.  All lower positions are truncated there.
  Begin begin;
};

// Asks a replica for its status.
struct RecoverRequest {
  // If set, the sender has lost its disk and also registers this new incarnation.  A VOTING replica
  // makes the number durable before it answers, and no longer counts votes of the sender's earlier
  // incarnations.
  std::optional<Incarnation> registering;
  // Allowed only with `registering`.  The sender has learned the entries that it needs, and will
  // vote as soon as enough other members have made this announcement durable too.
  bool about_to_vote = false;
};

// A replica's status.  Only a VOTING replica fills in the other fields.
struct RecoverReply {
  Status status = Status::kEmpty;
  Begin begin;
  Position end;
  // The ballot of the replica's highest implicit promise.
  Ballot promised;
  // Set if the request registers an incarnation: what the replica remembers of the other members'
  // directories (protocol/model/lineage.h).  The recovering member has lost its own marks, and
  // adopts these.
  VoterMarks marks{};
};

// A message without contents, sent for the sake of Envelope::chosen.  The coordinator uses it to
// tell an idle cluster which positions are chosen.  Has no reply.
struct ChosenNotice {};

// Says that the sender is alive.  The sender is the elected coordinator of `ballot`, or a candidate
// to which a quorum has promised `ballot`.  Voting members reply without accessing their disks.
struct Heartbeat {
  Ballot ballot;
  // False if the sender is a candidate whose election is not finished yet.
  bool elected = false;
};

struct HeartbeatReply {
  // The ballot of the replica's highest implicit promise.  If it is above the heartbeat's ballot,
  // the sender of the heartbeat must step down.
  Ballot promised;
  // True if this member could take over as coordinator: it lags by fewer than NodeOptions::window
  // positions, and its disk keeps up.
  bool ready = false;
};

// A pre-vote: asks whether the receiver would support an election of the sender.  The receiver
// promises and stores nothing, whatever it answers.
struct CanvassRequest {};

struct CanvassReply {
  bool supports = false;
  // The ballot of the replica's highest implicit promise, so that the candidate can choose a higher
  // one.
  Ballot promised;
  // The member that the answering member believes to be the coordinator of `ballot`, or 0 if it
  // knows of none.
  NodeId coordinator;
  Ballot ballot;
};

// Says that the coordinator of `ballot` has stepped down in favour of the receiver, which may start
// an election immediately.  Has no reply.
struct HandOver {
  Ballot ballot;
};

// Asks the coordinator to fill all unused positions up to `upto` with NOPs.  A recovering replica
// must learn all those positions, and running its own ballots there would depose the coordinator.
// Has no reply: the coordinator's progress shows in Envelope::chosen.
struct CloseRequest {
  Position upto;
};

// A voting member announces its *watermark*: the incarnation, the highest implicit promise and the
// last position that are durable in its data directory (protocol/model/watermark.h).  Has no reply.
struct WatermarkNotice {
  Watermark watermark;
};

// A starting member asks for the highest watermark that the receiver remembers for it, in order to
// detect that its own data directory is an outdated copy.  A running member also sends this to a
// voter whose present boot it has not checked yet, because the reply has that voter's history.
struct RecallRequest {
  // The last state of the receiver's data directory that the sender has heard of
  // (protocol/model/lineage.h).  From it the receiver can tell whether it runs on an older copy.
  std::optional<VoterMark> mark{};
  // The first position that RecallReply::votes should cover.
  Position from{};
};

struct RecallReply {
  // The highest watermark that the requesting member has announced.  Absent if the answering member
  // remembers none.
  std::optional<Watermark> watermark;

  // `mark` is the last state of the requesting member's directory that the answering member has
  // heard of.  `lineage` is the history of the answering member's own directory, if that member
  // votes.
  std::optional<VoterMark> mark{};
  std::optional<Lineage> lineage{};
  // The votes that the answering member has cast for the requesting member's proposals, at
  // positions that it has not learned.  If they do not all fit, `next` is the position of the first
  // one that is left out.
  std::vector<Action> votes{};
  std::optional<Position> next{};
};

using Message = std::variant<PromiseRequest,
                             PromiseReply,
                             WriteRequest,
                             WriteReply,
                             Learned,
                             FetchRequest,
                             FetchReply,
                             RecoverRequest,
                             RecoverReply,
                             ChosenNotice,
                             Heartbeat,
                             HeartbeatReply,
                             CanvassRequest,
                             CanvassReply,
                             HandOver,
                             CloseRequest,
                             WatermarkNotice,
                             RecallRequest,
                             RecallReply>;

// A message together with the header fields that every frame carries.
struct Envelope {
  // These two ids identify the log.  A frame that belongs to another log is dropped.
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  // Digest of the member list that the log was founded with.
  std::uint64_t config = 0;
  NodeId sender;
  Incarnation incarnation;
  // Identifies the sender's current boot.
  BootNonce boot;
  // In a reply, the `boot` of the request that it answers.  In other messages, 0.
  BootNonce echo;
  // In a request, an id that the sender chose and that is unique within its boot.  A reply repeats
  // the id of its request.  In a message that has no reply, 0.
  RequestId request;
  // The position up to which the sender knows the log to be chosen, with the ballot of the
  // coordinator that announced this.
  ChosenUpto chosen;
  // The incarnations that members have registered with the sender.
  Incarnations known;
  // The version of the sender's member list.
  std::uint64_t version = 0;
  // The sender's member list.  It is included only for a receiver that has an older list.
  MemberListPtr list{};
  Message body;
  // Set only by voters: the number of synced batches that the sender's directory has counted, or 0
  // while the present boot is not recorded on its disk yet (protocol/model/lineage.h).
  std::optional<std::uint64_t> count{};
  // The sender's Metadata::founding.
  Founding founding{};
};

}  // namespace holdfast
