#pragma once

// Tells apart the errors of one ErrorKind (messages.h), so that no code has to read their texts.

#include <cstdint>

namespace holdfast::protocol_client {

// The numbers are part of the protocol, and are never reused.
enum class ErrorCause : std::uint8_t {
  kNone = 0,

  // Why a member refuses a request.  The place that sets a cause has its text.
  kOtherCoordinator = 1,
  kNoCoordinator = 2,
  kTooManyReaders = 3,
  kShuttingDown = 4,
  kOutOfTouch = 5,
  kWaitsForOthers = 6,
  kOpensDirectory = 7,
  kSuccessorAbsent = 8,
  kTooManyRequests = 9,
  kNotForwarded = 10,
  kLostAfterForwarding = 11,
  kSettingsUnconfirmed = 12,
  kAfterBeyondEnd = 13,
  kAppendTooOld = 14,
  kNoDiskSpace = 15,
  kJustElected = 16,
  kNoSuchSuccessor = 17,
  kChangeOpen = 18,
  kNotItsListener = 19,
  kNotAListener = 20,
  kTooManyBackups = 21,
  kSettingsUnchanged = 22,
  kSettingsOpen = 23,
  kHoldTooLate = 24,
  kNoService = 25,
  kLogOfProgram = 26,
  kLimitsOfProgram = 27,
  kCommandTooLarge = 28,
  kTooManyWaitingReads = 29,
  kNotLearnedInTime = 30,
  kHoldOfAnother = 31,
  kCannotConfirmRead = 32,
  kNoSuchMember = 33,
  kOnePortTwice = 34,
  kMembersChanged = 35,
  kNoMemberLeft = 36,
  kTwoMembers = 37,
  kBadAge = 38,
  kBadSize = 39,
  kNoSuchRole = 40,
  kBadClientName = 41,
  kBadHoldName = 42,
  kTooManyHolds = 43,
  kStoppedDuringCall = 44,
  // A machine that is to join or to move has not answered yet, so a longer timeout may help.
  kMachineSilent = 45,
  // The first member list of another change, or of an earlier attempt, is being written.
  kChangeBeginning = 46,
  kRepairsDirectory = 47,

  // Causes of the client library; members never send them.
  kOtherCluster = 201,        // the machine has another cluster id
  kTooManyConnections = 202,  // the machine has no room for this connection
  kRepeatTooLarge = 203,      // with kUnknown: the last attempt was refused for its size
};

inline constexpr ErrorCause kLastSentCause = ErrorCause::kRepairsDirectory;

}  // namespace holdfast::protocol_client
