#pragma once

// The catalogue of the trace events that a node records.  There is one kind of event for each
// protocol action that a judge (a checker in tests) or a reader of a trace needs to see.  An
// event's arguments are 64-bit numbers called *words*.  Judges, traces and logs get the names and
// types of the words from here.
//
// A new event needs a row below and a list of its words in protocol/model/events.cc.  It may also
// get a line in the members' log output (real/member/event_text.cc), a sentence in the expected
// traces of scripted tests (scenarios/script/trace.cc), and a group in the diagrams of simulated
// runs (tools/holdfast-sim/picture/recorder.cc).
//
// An event described as "a replica answered" is recorded when the answer is sent.  At that time the
// replica believes that the effect of the request is durable.
//
// A position is *learned* when a replica knows its chosen value.  A *listener* is a machine that
// keeps a copy of the log but does not vote.  An *incarnation* numbers the disks of a member.
// After losing a disk, the member *registers* a higher incarnation with the other members, catches
// up, and then announces that this incarnation is about to vote.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "protocol/env/tracer.h"

#include "protocol/model/action.h"

namespace holdfast {

// The value of a word of type kPositionOrNone that holds no position.
inline constexpr std::uint64_t kNoPosition = ~std::uint64_t{0};

enum class WordType : std::uint8_t {
  kNumber,
  kYesOrNo,  // 1 for yes, 0 for no.
  kPosition,
  kPositionOrNone,  // A position, or kNoPosition.
  kBallot,
  kFlags,  // The event_flags() of a value.  The next word is the value's digest.
  kDigest,
  kStatus,
  kMember,
  kIncarnation,
  kBootNonce,
  kAnswer,
  kFailure,     // A Failure (protocol/paxos/coordinator.h).
  kStoreError,  // A StoreError::Kind.
  // The number of a client operation, unique in the run.  It is the first word of every client
  // event.
  kOperation,
  kOutcome,
  kReadError,  // A ReadError::Kind.
};

struct EventWord {
  std::string_view name;
  WordType type = WordType::kNumber;
};

// The name and type of every word that occurs in any event.
inline constexpr EventWord kEventWords[] = {
    {"answer", WordType::kAnswer},        {"ballot", WordType::kBallot},
    {"begin", WordType::kPosition},       {"begin_at", WordType::kPosition},
    {"boot", WordType::kBootNonce},       {"call", WordType::kNumber},
    {"client", WordType::kNumber},        {"depth", WordType::kNumber},
    {"digest", WordType::kDigest},        {"directory", WordType::kDigest},
    {"end", WordType::kPosition},         {"error", WordType::kStoreError},
    {"flags", WordType::kFlags},          {"from", WordType::kPosition},
    {"ids", WordType::kDigest},           {"incarnation", WordType::kIncarnation},
    {"listeners", WordType::kNumber},     {"member", WordType::kMember},
    {"op", WordType::kOperation},         {"outcome", WordType::kOutcome},
    {"performed", WordType::kBallot},     {"places", WordType::kNumber},
    {"position", WordType::kPosition},    {"promised", WordType::kBallot},
    {"reason", WordType::kReadError},     {"rounds", WordType::kNumber},
    {"sequence", WordType::kNumber},      {"status", WordType::kStatus},
    {"supporters", WordType::kNumber},    {"to", WordType::kPosition},
    {"truncate_to", WordType::kPosition}, {"upstream", WordType::kDigest},
    {"version", WordType::kNumber},       {"voted", WordType::kIncarnation},
    {"whole", WordType::kYesOrNo},        {"why", WordType::kFailure},
    {"won", WordType::kYesOrNo},
};

// Each row has an event's enumerator, number and name.  The event's words are listed in
// protocol/model/events.cc.  Recorded runs store the numbers, so never reuse a number.
#define HOLDFAST_EVENTS(X)                                                                       \
  /* The process has started. */                                                                 \
  X(kBooted, 1, "booted")                                                                        \
  /* The data directory was opened; the words give the state found in it. */                     \
  X(kRestored, 2, "restored")                                                                    \
  /* Follows kRestored, once for each interval of learned positions in the directory. */         \
  X(kRestoredLearned, 3, "restored_learned")                                                     \
  /* Follows kRestored, once for each record in the directory that is not learned. */            \
  X(kRestoredAction, 4, "restored_action")                                                       \
  /* The store failed and the node stops.  The event's bytes hold the error message. */          \
  X(kStopped, 5, "stopped")                                                                      \
  /* Follows kRestored, once for each interval of chosen positions that damage has destroyed. */ \
  X(kRestoredLost, 6, "restored_lost")                                                           \
  /* A replica answered a promise request with ACCEPT. */                                        \
  X(kPromised, 10, "promised")                                                                   \
  /* A replica answered a write request with ACCEPT. */                                          \
  X(kAccepted, 11, "accepted")                                                                   \
  /* A replica learned a position, so far only in memory. */                                     \
  X(kLearned, 12, "learned")                                                                     \
  /* A truncation became durable and moved the start of the log. */                              \
  X(kBegin, 13, "begin")                                                                         \
  /* A replica answered a request with REJECT, IGNORED or TRUNCATED. */                          \
  X(kRefused, 14, "refused")                                                                     \
  /* A change of the replica's status became durable. */                                         \
  X(kStatus, 15, "status")                                                                       \
  /* A replica noted in memory two incarnations of a member: the highest that the member has     \
     registered, and the highest that the member has announced as about to vote. */              \
  X(kKnown, 16, "known")                                                                         \
  /* A replica answered a member that registers.  The words are the same as for kKnown. */       \
  X(kVouched, 17, "vouched")                                                                     \
  /* A new member list took effect in memory.  The words "ids" have one bit for each member. */  \
  X(kMembersChanged, 18, "members_changed")                                                      \
  /* elect() was called. */                                                                      \
  X(kElecting, 20, "electing")                                                                   \
  /* A coordinator was elected, and has learned all positions up to the end of the log. */       \
  X(kElected, 21, "elected")                                                                     \
  /* elect() ended without success. */                                                           \
  X(kElectionLost, 22, "election_lost")                                                          \
  /* The coordinator stepped down. */                                                            \
  X(kSteppedDown, 23, "stepped_down")                                                            \
  /* A proposer sends a write for the first time. */                                             \
  X(kProposed, 24, "proposed")                                                                   \
  /* A proposer counted a quorum of ACCEPTs at one ballot. */                                    \
  X(kChosen, 25, "chosen")                                                                       \
  /* A member heard no live coordinator, and asks the others whether they would support its      \
     election. */                                                                                \
  X(kCanvassing, 26, "canvassing")                                                               \
  /* The result of kCanvassing: the number of supporters, including the member itself, and       \
     whether they are enough. */                                                                 \
  X(kCanvassed, 27, "canvassed")                                                                 \
  /* A coordinator stepped down in favour of another member. */                                  \
  X(kHandedOver, 28, "handed_over")                                                              \
  /* A replica began, or finished, catching up on a range of positions. */                       \
  X(kCatchingUp, 30, "catching_up")                                                              \
  X(kCaughtUp, 31, "caught_up")                                                                  \
  /* A recovering replica has registered with a quorum, and must learn [begin, end]. */          \
  X(kRegistered, 32, "registered")                                                               \
  /* A replica answered ACCEPT in the last phase of an election.  If the word "whole" is 1,      \
     it instead confirmed, before a membership change, that its disk has the whole log. */       \
  X(kSettled, 33, "settled")                                                                     \
  /* A member list became durable. */                                                            \
  X(kMembersStored, 34, "members_stored")                                                        \
  /* A listener changed its source of the log.  "upstream" is the directory id of the source (0  \
     for a member), and "depth" is the distance from a member (0 if there is no source). */      \
  X(kListening, 35, "listening")                                                                 \
  /* This machine accepted another listener.  The words give the number of its listeners and     \
     the limit. */                                                                               \
  X(kFeeding, 36, "feeding")                                                                     \
  /* This member's data directory is an older copy: the member in the word "member"              \
     remembers a later state of that directory. */                                               \
  X(kOlderCopy, 37, "older_copy")                                                                \
  /* This member passes over its lost positions below "position", which nobody supplies. */      \
  X(kPassedLost, 38, "passed_lost")                                                              \
  /* Client operations, as the application saw them. */                                          \
  X(kAppendCalled, 40, "append_called")                                                          \
  X(kAppendReturned, 41, "append_returned")                                                      \
  X(kTruncateCalled, 42, "truncate_called")                                                      \
  X(kTruncateReturned, 43, "truncate_returned")                                                  \
  X(kElectCalled, 44, "elect_called")                                                            \
  X(kElectReturned, 45, "elect_returned")                                                        \
  X(kReadCalled, 46, "read_called")                                                              \
  /* Recorded once for each entry that a read returns, before kReadReturned. */                  \
  X(kReadEntry, 47, "read_entry")                                                                \
  X(kReadReturned, 48, "read_returned")                                                          \
  X(kCatchupCalled, 49, "catchup_called")                                                        \
  X(kCatchupReturned, 50, "catchup_returned")                                                    \
  /* The reason why a read failed.  Recorded before the event for the return of the call. */     \
  X(kReadRefused, 51, "read_refused")                                                            \
  X(kBarrierCalled, 52, "barrier_called")                                                        \
  X(kBarrierReturned, 53, "barrier_returned")                                                    \
  X(kAwaitCalled, 54, "await_called")                                                            \
  X(kAwaitReturned, 55, "await_returned")                                                        \
  /* Events in tests of a user's state machine (protocol/host.h): a call to it, its answer, a    \
     note for the trace, and a place in its code at which the simulator may crash the member.    \
     The event's bytes hold the text. */                                                         \
  X(kAsked, 56, "asked")                                                                         \
  X(kAnswered, 57, "answered")                                                                   \
  X(kNoted, 58, "noted")                                                                         \
  X(kMoment, 59, "moment")

enum class EventKind : std::uint16_t {
#define HOLDFAST_EVENT_ENUMERATOR(kind, number, name) kind = number,
  HOLDFAST_EVENTS(HOLDFAST_EVENT_ENUMERATOR)
#undef HOLDFAST_EVENT_ENUMERATOR
};

// Every event number is below this limit, so a set of event kinds fits into a 64-bit mask.
inline constexpr std::size_t kEventNumbers = 64;

struct EventInfo {
  EventKind kind{};
  std::string_view name;
  // Every event has at least one word.
  std::span<const EventWord> words;
};

// Returns all events, in the order of HOLDFAST_EVENTS.
std::span<const EventInfo> all_events();

// Returns null if `kind` is not a known event, which can happen in a damaged trace.
const EventInfo* find_event(EventKind kind);

// Returns "?" if `kind` is not a known event.
std::string_view event_name(EventKind kind);

// Packs the properties of a value into one word.  Bit 0 is set if the value is learned, bit 1 if it
// is a tombstone (a marker of a truncation), and bit 2 if it holds a member list.  Bits 8 to 15
// hold the ValueType.  A word of 0 means that there is no value.
inline std::uint64_t event_flags(const Value& value, bool learned) {
  return (learned ? 1u : 0u) | (value.tombstone ? 2u : 0u) | (value.list ? 4u : 0u) |
         static_cast<std::uint64_t>(value.type) << 8;
}

// The outcome of a client operation, as stored in the word "outcome" of the events above.
enum class Outcome : std::uint8_t {
  kOk = 0,
  // The operation did not take effect and never will.
  kFailed = 1,
  // The operation may have taken effect, or may still do so.
  kUnknown = 2,
};

}  // namespace holdfast
