#pragma once

// The catalogue of coverage points: rare code paths in the protocol and the storage that a good
// test run must reach.  The simulator counts how often each point is reached.  A batch of simulated
// runs of the size used in CI fails if it misses a point, unless that point is marked as rare.

#include <cstdint>
#include <span>
#include <string_view>

#include "protocol/env/tracer.h"

namespace holdfast {

// Each row has the point's enumerator, its description, and whether it is marked as rare.  A
// description starts with the component or activity that contains the point;
// docs/reference/glossary.md defines the terms.
#define HOLDFAST_POINTS(X)                                                                        \
  X(kFillNop, "fill: no member has a value, so a NOP is written", false)                          \
  X(kFillAdopts, "fill: adopts the value of the highest ballot", false)                           \
  X(kFillLearned, "fill: a promise answer says the position is learned", false)                   \
  X(kFillTruncated, "fill: the position turns out to be truncated", false)                        \
  X(kFillRejected, "fill: refused, tries again under a higher ballot", false)                     \
  X(kFetchLearns, "catch-up: positions fetched without a ballot", false)                          \
  X(kFetchUnanswered, "catch-up: no member answers a fetch in time", false)                       \
  X(kFetchCut, "catch-up: an answer was cut at its size bound", false)                            \
  X(kWrittenApart, "catch-up: a voter writes what it fetched separately from its votes", false)   \
  X(kFetchTombstone, "catch-up: a truncated prefix is skipped in one step", false)                \
  X(kElectRejected, "elect: refused", false)                                                      \
  X(kElectIgnored, "elect: too many replicas do not vote", true)                                  \
  X(kElectTimedOut, "elect: the deadline passes", false)                                          \
  X(kElectFills, "elect: positions are missing", false)                                           \
  X(kElectOvertaken, "elect: superseded between its fill and its settling", true)                 \
  X(kSettleRefused, "acceptor: an election that settles was overtaken", true)                     \
  X(kFillVoid, "fill: a vote that a later election made void is not adopted", true)               \
  X(kStepDownRejected, "coordinator: steps down on a refused write", false)                       \
  X(kStepDownPromise, "coordinator: steps down on a higher implicit promise", false)              \
  X(kStepDownPair, "coordinator: steps down on a chosen mark of a higher ballot", true)           \
  X(kStepDownDeadline, "coordinator: steps down on a missed deadline", false)                     \
  X(kStepDownTruncated, "coordinator: steps down on TRUNCATED", true)                             \
  X(kStepDownLearned, "coordinator: a window position was learned from elsewhere", true)          \
  X(kStepDownFull, "coordinator: steps down with a full window", false)                           \
  X(kWindowOutOfOrder, "coordinator: a later position is chosen before an earlier", false)        \
  X(kWritesTogether, "coordinator: several writes in one frame", false)                           \
  X(kWindowQueued, "coordinator: an append waits for room in the window", false)                  \
  X(kWriteResent, "coordinator: a write is sent again", false)                                    \
  X(kWriteResendAccepted, "acceptor: a resent write is answered from its vote", false)            \
  X(kWriteOnLearned, "acceptor: a write to a learned position is answered", false)                \
  X(kWriteOnLearnedOther, "acceptor: a write to a position learned under another ballot", true)   \
  X(kWriteOnTruncated, "acceptor: a write below begin", false)                                    \
  X(kPromiseOnLearned, "acceptor: an explicit promise on a learned position", false)              \
  X(kPromiseOnTruncated, "acceptor: an explicit promise below begin", false)                      \
  X(kPromiseResent, "acceptor: an equal ballot is a resend", false)                               \
  X(kPromiseRaisedByWrite, "acceptor: a write raises the position's promise", false)              \
  X(kReplyHeld, "replica: an answer waits for an earlier commit", false)                          \
  X(kDiskBehind, "replica: a request is dropped, too much is queued for the disk", true)          \
  X(kBatchShared, "replica: a commit carries several positions", false)                           \
  X(kLearnedByMark, "learner: learned by chosen_upto without the value", false)                   \
  X(kLearnedLate, "learner: a learned message for a truncated position is dropped", true)         \
  X(kLearnedTwice, "learner: a learned message for a learned position", false)                    \
  X(kTruncateLearned, "learner: a TRUNCATE moves begin", false)                                   \
  X(kTombstoneStored, "learner: a tombstone moves begin", false)                                  \
  X(kBeginPastEnd, "learner: begin = end + 1", true)                                              \
  X(kEraseSlices, "learner: deletion takes more than one slice", false)                           \
  X(kEraseResumed, "replica: deletion resumed after a restart", false)                            \
  X(kRestoredHoles, "replica: opened with holes", false)                                          \
  X(kRestoredUnlearned, "replica: opened with unlearned positions", false)                        \
  X(kReadTruncated, "reader: the range is truncated", false)                                      \
  X(kReadMissing, "reader: the range has a hole", false)                                          \
  X(kReadPending, "reader: the range has an unlearned position", false)                           \
  X(kReadPastEnd, "reader: the range ends past the log", false)                                   \
  X(kReadRaced, "reader: truncated while reading", true)                                          \
  X(kCopyRetried, "reader: a truncation overtook a copy, which is read again", false)             \
  X(kBarrierWaits, "reader: a barrier waits for what is chosen elsewhere", false)                 \
  X(kBarrierFails, "reader: a barrier misses its deadline", false)                                \
  X(kBarrierCloses, "reader: a barrier asks the coordinator to decide up to its end", false)      \
  X(kAwaitWaits, "reader: a read waits for a position", false)                                    \
  X(kTruncateInvalid, "writer: truncate refused by validation", false)                            \
  X(kAppendTooLarge, "writer: an entry over the limit", true)                                     \
  X(kAppendKnown, "writer: an append is answered from its key", false)                            \
  X(kAppendJoined, "writer: an append joins one of the same key in flight", false)                \
  X(kStaleAnswer, "node: an answer to an earlier boot or a closed request", false)                \
  X(kDuplicateAnswer, "node: a second answer of one member", false)                               \
  X(kFrameCorrupt, "node: a frame that does not decode", false)                                   \
  X(kFrameForeign, "node: a frame of another cluster, log or member list", true)                  \
  X(kNonVoterAsked, "node: a replica that does not vote is asked to vote", false)                 \
  X(kDisconnected, "elector: the connection to the coordinator ended", false)                     \
  X(kCanvassWon, "elector: a quorum would support an election", false)                            \
  X(kCanvassRefused, "elector: others hear a coordinator, no election", false)                    \
  X(kCanvassOvertaken, "elector: a coordinator appeared during the canvass", true)                \
  X(kCanvassUnanswered, "elector: too few members answer a canvass", false)                       \
  X(kElectionForgone, "elector: a rival appeared before any member was asked", true)              \
  X(kHeartbeatRefused, "elector: steps down, a heartbeat's answer names a higher promise", false) \
  X(kUnreachable, "elector: steps down, no quorum answers its heartbeats", false)                 \
  X(kHandedOver, "elector: the coordinator hands over to another member", true)                   \
  X(kHandOverLate, "elector: told to take over after another election", true)                     \
  X(kFormerIncarnation, "node: a vote of a member's former incarnation is not counted", false)    \
  X(kVoteForgotten, "coordinator: a vote it held is of a former incarnation", true)               \
  X(kRangeClosed, "coordinator: closes a range for a recovering member", false)                   \
  X(kStartingAll, "recovery: all members are EMPTY in two rounds without a reboot", true)         \
  X(kStartingRaced, "recovery: a member booted between the two rounds", true)                     \
  X(kVotingFirst, "recovery: all are STARTING, the first becomes VOTING", true)                   \
  X(kVotingFollows, "recovery: a STARTING member hears a VOTING one", true)                       \
  X(kRecoveryBegins, "recovery: a lost disk is noticed", false)                                   \
  X(kRecoveryResumed, "recovery: restarted while RECOVERING", false)                              \
  X(kRecoveryRenumbered, "recovery: the incarnation is taken, a higher one is used", true)        \
  X(kRecoveryCloses, "recovery: asks the coordinator to close the range", false)                  \
  X(kRecoveryBallots, "recovery: no coordinator closes the range, so it runs ballots", false)     \
  X(kRecoveryDone, "recovery: VOTING again", false)                                               \
  X(kRecoveryEmptyLog, "recovery: nothing but a truncated prefix was missing", true)              \
  X(kRenumberedVoting, "recovery: a voter takes a higher incarnation and keeps voting", true)     \
  X(kStaleDirectory, "recovery: the directory is an old copy, starts over", true)                 \
  X(kOutnumbered, "node: a frame has its own id with a higher incarnation", true)                 \
  X(kStoreFull, "storage: the disk is full and the node stops", false)                            \
  X(kStoreError, "storage: an I/O error stops the node", false)                                   \
  X(kListLearned, "members: a new list takes effect", true)                                       \
  X(kListTold, "members: a member whose list is older is told the present one", true)             \
  X(kListAskedFor, "members: a frame names a newer list, which is requested", true)               \
  X(kFenced, "members: a request under another list is not served", true)                         \
  X(kBorn, "members: a newcomer begins to vote", true)                                            \
  X(kRetired, "members: a member that was removed votes no more", true)                           \
  X(kSummaryIncomplete, "members: no confirmation, entries are missing or not on the disk", true) \
  X(kChangeGivenUp, "members: no quorum confirms in time, the change is tried again", true)       \
  X(kFeedRefused, "listeners: a member refuses to serve a listener", true)                        \
  X(kListenerFed, "listeners: a listener received entries", true)                                 \
  X(kWitnessMissing, "start: a member does not say in time what it remembers of this one", true)  \
  X(kOlderCopy, "start: a member remembers more than the directory shows", true)                  \
  X(kBootUnchecked, "marks: a frame waits until the boot of its sender is checked", true)         \
  X(kBootRefused, "marks: a boot does not descend from the mark of its member", true)             \
  X(kVoteReturned, "marks: a witness returns a vote under this member's ballot", true)            \
  X(kFreeingBehind, "replica: appends wait until truncated records are deleted", true)            \
  X(kCopyWindowGrows, "catch-up: more bytes are asked for at a time", true)                       \
  X(kScrubbed, "storage: a scrub has checked every record", true)                                 \
  X(kRunVoted, "acceptor: one decision votes for several positions", false)                       \
  X(kRunSplitByWrite, "acceptor: a write to a part of a run dissolves it", false)                 \
  X(kRunSplitByPromise, "acceptor: a promise for one position dissolves a run", false)            \
  X(kRunSplitByMark, "learner: a chosen mark within a run dissolves it", false)                   \
  X(kRunSplitByTruncation, "learner: a truncation within a run dissolves it", false)              \
  X(kLostAsked, "acceptor: a promise is asked for at a position that damage has destroyed", true) \
  X(kLostFromListener, "replica: a listener supplies an entry that damage has destroyed", true)   \
  X(kLostFetched, "replica: every position that damage has destroyed is on the disk again", true) \
  X(kBootAsked, "marks: a frame of a boot that is not checked prompts a recall", true)            \
  X(kForwardSplit, "server: a forwarded request is split into single appends", true)              \
  X(kForwardRefused, "server: a forwarded write is refused, and waits for another try", true)     \
  X(kForwardOvertaken, "server: a refused write fails, because a later one got through", true)    \
  X(kForwardExpired, "server: a write times out while it is forwarded", true)                     \
  X(kForwardUnreachable, "server: the coordinator cannot be called, so clients go there", true)   \
  X(kRequestsFull, "server: a request is refused, because too many are in progress", true)        \
  X(kAttemptShared, "service: a repeated command waits for its open attempt", true)               \
  X(kLateCopyAwaited, "service: a repeated command waits for an entry that timed out", true)      \
  X(kQueryWithdrawn, "service: a query is withdrawn, because earlier calls take too long", true)  \
  X(kSnapshotDiffers, "service: a machine differs from a snapshot, and restores it", true)        \
  X(kVersionPassedOver, "service: entries of a version that is too old are passed over", true)    \
  X(kEventsHeld, "service: events are kept beyond the usual limit for a hold", true)              \
  X(kConsumerBehind, "service: a consumer asks for events that are dropped", true)                \
  X(kConsumerLost, "service: a consumer has seen a position that a restore has lost", true)       \
  X(kDumpContinued, "service: a dump has a further page", true)                                   \
  X(kDumpsFull, "service: a dump is refused, because others are in progress", true)               \
  X(kWindowUnused, "link: a window that was not used is halved", true)                            \
  X(kSendQueueFull, "link: a frame is dropped, because the send queue is full", true)             \
  X(kQueueFlushed, "link: frames still wait when their connection is closed", true)               \
  X(kWaitingFrameLost, "link: a call fails while frames wait for it", true)                       \
  X(kLargeWriteSpared, "client: a large write is held back, because the target refuses", true)    \
  X(kSearchFinds, "client: a search at other addresses finds a list of members", true)            \
  X(kSecondAddress, "client: a member is called at its configured address instead", true)         \
  X(kQueryProbed, "client: a member that is slow with a query is asked for its status", true)     \
  X(kDirectoryMigrated, "start: a directory in an older format is migrated", true)                \
  X(kTableBegun, "storage: distant positions begin a table of their own", true)                   \
  X(kDamageGone, "storage: the check at a start does not find the noted damage", true)            \
  X(kUnfinishedWrite, "storage: a start skips an unfinished write", true)                         \
  X(kOpenedBySummary, "storage: a start reads a summary instead of older records", true)          \
  X(kMarkInNote, "storage: a note says that stored votes are learned", true)                      \
  X(kScrubReadsAgain, "storage: a scrub repeats a read that failed", true)                        \
  X(kCompacted, "storage: the range of deleted records is compacted", true)                       \
  X(kCompactedAgain, "storage: a compaction freed too little and is repeated", true)              \
  X(kCrashedState, "storage: a damaged store knows its state after a crash", true)                \
  X(kTableRepaired, "storage: a damaged table is repaired in place", true)                        \
  X(kOlderVersionDeleted, "storage: a repair deletes what a damaged block may have hidden", true) \
  X(kRebuilt, "storage: a damaged store is rebuilt with its promises and votes", true)            \
  X(kRebuiltWithoutState, "storage: a damaged store is rebuilt without its votes", true)          \
  X(kRepairEnded, "storage: a repair ends, and the damaged files are removed", true)              \
  X(kRepairRefused, "storage: too few members for a repair", true)                                \
  X(kListMigrated, "members: a coordinator has migrated the list of an older log", true)          \
  X(kBootContinued, "start: the previous boot of this process vouches for the directory", true)

enum class Point : std::uint16_t {
#define HOLDFAST_POINT_ENUMERATOR(name, text, rare) name,
  HOLDFAST_POINTS(HOLDFAST_POINT_ENUMERATOR)
#undef HOLDFAST_POINT_ENUMERATOR
      kCount
};

struct PointInfo {
  std::string_view name;
  std::string_view text;
  bool rare;
};

// Returns the descriptions of all points, indexed by Point.
std::span<const PointInfo> points();

}  // namespace holdfast
