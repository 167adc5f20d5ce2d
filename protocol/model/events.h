#pragma once

// The typed events a node records, one per step of the protocol that a judge or a reader of a
// trace needs.  Judges, traces and logs know the words of an event from here.  A new one needs a
// row below and its words in protocol/model/events.cc.  It may also get a line in the log of
// members (real/member/event_text.cc), a sentence in golden traces (scenarios/script/trace.cc), and
// a group in pictures of runs (tools/holdfast-sim/picture/recorder.cc).
//
// "Said" events mean: the effect is durable as far as the replica believes, and the answer leaves
// in this step.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "protocol/env/tracer.h"

#include "protocol/model/action.h"

namespace holdfast {

// No position, in a word that may hold one.
inline constexpr std::uint64_t kNoPosition = ~std::uint64_t{0};

enum class WordType : std::uint8_t {
  kNumber,
  kYesOrNo,  // 1 or 0
  kPosition,
  kPositionOrNone,  // or kNoPosition
  kBallot,
  kFlags,  // event_flags() of a value; its digest follows
  kDigest,
  kStatus,
  kMember,
  kIncarnation,
  kBootNonce,
  kAnswer,
  kFailure,     // protocol/paxos/coordinator.h
  kStoreError,  // StoreError::Kind
  kOperation,   // unique in the run; the first word of all events of clients
  kOutcome,
  kReadError,  // ReadError::Kind
};

struct EventWord {
  std::string_view name;
  WordType type = WordType::kNumber;
};

// Every word that events have.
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

// Kind, number, name; protocol/model/events.cc has the words.  Recordings have the numbers: never
// reuse one.
#define HOLDFAST_EVENTS(X)                                                                      \
  /* A life begins. */                                                                          \
  X(kBooted, 1, "booted")                                                                       \
  /* What the directory said. */                                                                \
  X(kRestored, 2, "restored")                                                                   \
  /* One per interval, after kRestored. */                                                      \
  X(kRestoredLearned, 3, "restored_learned")                                                    \
  /* One per unlearned record. */                                                               \
  X(kRestoredAction, 4, "restored_action")                                                      \
  /* The store failed and the node stops; bytes: text. */                                       \
  X(kStopped, 5, "stopped")                                                                     \
  /* A replica said ACCEPT to a promise. */                                                     \
  X(kPromised, 10, "promised")                                                                  \
  /* A replica said ACCEPT to a write. */                                                       \
  X(kAccepted, 11, "accepted")                                                                  \
  /* A replica learned a position (in memory). */                                               \
  X(kLearned, 12, "learned")                                                                    \
  /* begin moved, durably. */                                                                   \
  X(kBegin, 13, "begin")                                                                        \
  /* A replica said REJECT / IGNORED / TRUNCATED. */                                            \
  X(kRefused, 14, "refused")                                                                    \
  /* The status of the replica changed, durably. */                                             \
  X(kStatus, 15, "status")                                                                      \
  /* A replica knows (in memory) that a member has an incarnation registered, and which one was \
     about to vote. */                                                                          \
  X(kKnown, 16, "known")                                                                        \
  /* A replica said so to a member that registers. */                                           \
  X(kVouched, 17, "vouched")                                                                    \
  /* Another list of members took effect (in memory); one bit for each id. */                   \
  X(kMembersChanged, 18, "members_changed")                                                     \
  /* elect() was called. */                                                                     \
  X(kElecting, 20, "electing")                                                                  \
  /* A coordinator is elected; its fill covered positions up to the end. */                     \
  X(kElected, 21, "elected")                                                                    \
  /* elect() ended without success. */                                                          \
  X(kElectionLost, 22, "election_lost")                                                         \
  /* The coordinator stepped down. */                                                           \
  X(kSteppedDown, 23, "stepped_down")                                                           \
  /* A proposer sends a write for the first time. */                                            \
  X(kProposed, 24, "proposed")                                                                  \
  /* A proposer counted a quorum of ACCEPTs at one ballot. */                                   \
  X(kChosen, 25, "chosen")                                                                      \
  /* No live coordinator was heard of: the others are asked whether they would support an       \
     election. */                                                                               \
  X(kCanvassing, 26, "canvassing")                                                              \
  /* ... and so many would, itself included; `won` if that is enough. */                        \
  X(kCanvassed, 27, "canvassed")                                                                \
  /* A coordinator stepped down in favour of a member. */                                       \
  X(kHandedOver, 28, "handed_over")                                                             \
  /* Catch-up of a range begins, is completed. */                                               \
  X(kCatchingUp, 30, "catching_up")                                                             \
  X(kCaughtUp, 31, "caught_up")                                                                 \
  /* A recovering replica is registered at a quorum, and must learn [begin, end]. */            \
  X(kRegistered, 32, "registered")                                                              \
  /* A replica said ACCEPT to an election that settles, or to what comes before a new list of   \
     members: then its disk has the whole log. */                                               \
  X(kSettled, 33, "settled")                                                                    \
  /* The list of members is on the disk. */                                                     \
  X(kMembersStored, 34, "members_stored")                                                       \
  /* A machine without a vote learns from another one: the directory above its own (0: a        \
     member's) and the distance from a member; depth 0: it learns from nobody. */               \
  X(kListening, 35, "listening")                                                                \
  /* One more machine learns from this one: how many do now. */                                 \
  X(kFeeding, 36, "feeding")                                                                    \
  /* That member remembers more of this one than its directory shows. */                        \
  X(kOlderCopy, 37, "older_copy")                                                               \
  /* Client operations, as the application saw them. */                                         \
  X(kAppendCalled, 40, "append_called")                                                         \
  X(kAppendReturned, 41, "append_returned")                                                     \
  X(kTruncateCalled, 42, "truncate_called")                                                     \
  X(kTruncateReturned, 43, "truncate_returned")                                                 \
  X(kElectCalled, 44, "elect_called")                                                           \
  X(kElectReturned, 45, "elect_returned")                                                       \
  X(kReadCalled, 46, "read_called")                                                             \
  /* One per entry, before kReadReturned. */                                                    \
  X(kReadEntry, 47, "read_entry")                                                               \
  X(kReadReturned, 48, "read_returned")                                                         \
  X(kCatchupCalled, 49, "catchup_called")                                                       \
  X(kCatchupReturned, 50, "catchup_returned")                                                   \
  /* Why a read failed, before its ...Returned. */                                              \
  X(kReadRefused, 51, "read_refused")                                                           \
  X(kBarrierCalled, 52, "barrier_called")                                                       \
  X(kBarrierReturned, 53, "barrier_returned")                                                   \
  X(kAwaitCalled, 54, "await_called")                                                           \
  X(kAwaitReturned, 55, "await_returned")                                                       \
  /* In tests of a user's state machine (protocol/host.h); bytes: text.  A call, its answer, a  \
     note and a moment. */                                                                      \
  X(kAsked, 56, "asked")                                                                        \
  X(kAnswered, 57, "answered")                                                                  \
  X(kNoted, 58, "noted")                                                                        \
  X(kMoment, 59, "moment")

enum class EventKind : std::uint16_t {
#define HOLDFAST_EVENT_ENUMERATOR(kind, number, name) kind = number,
  HOLDFAST_EVENTS(HOLDFAST_EVENT_ENUMERATOR)
#undef HOLDFAST_EVENT_ENUMERATOR
};

// All numbers are below: a set of kinds fits into a word.
inline constexpr std::size_t kEventNumbers = 64;

struct EventInfo {
  EventKind kind{};
  std::string_view name;
  // At least one.
  std::span<const EventWord> words;
};

// In the order above.
std::span<const EventInfo> all_events();

// Null for a number that names no kind, as a damaged trace may have.
const EventInfo* find_event(EventKind kind);

// "?" for a number that names no kind.
std::string_view event_name(EventKind kind);

// Bit 0: learned; bit 1: tombstone; bit 2: a list of members; bits 8 to 15: the type.  0: no value.
inline std::uint64_t event_flags(const Value& value, bool learned) {
  return (learned ? 1u : 0u) | (value.tombstone ? 2u : 0u) | (value.list ? 4u : 0u) |
         static_cast<std::uint64_t>(value.type) << 8;
}

// The outcomes of client operations, as words of the events above.
enum class Outcome : std::uint8_t {
  kOk = 0,
  // It did not happen and never will.
  kFailed = 1,
  // It may have happened, or may yet.
  kUnknown = 2,
};

}  // namespace holdfast
