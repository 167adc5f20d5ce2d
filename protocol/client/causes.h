#pragma once

// Causes of errors that need their own advice, but have no ErrorKind of their own.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/client/messages.h"
#include "protocol/link/hello.h"

namespace holdfast::protocol_client {

// Returns `failed` with `words` before its text.
inline Failed prefixed(const std::string& words, Failed failed) {
  failed.text.insert(0, words);
  return failed;
}

// Returns the cause of the error kRefused for a machine's answer to the client's hello.
inline ErrorCause cause_of(Verdict verdict) {
  if (verdict == Verdict::kCluster) return ErrorCause::kOtherCluster;
  return verdict == Verdict::kFull ? ErrorCause::kTooManyConnections : ErrorCause::kNone;
}

// Turns the error of a repeated append into kUnknown, because an earlier attempt may be in the log.
inline void make_unknown(Failed& failed) {
  if (failed.kind == ErrorKind::kTooLarge) {
    failed.text += "; shorten the entry, or raise tunables.entry_bytes_max at all members";
    failed.cause = ErrorCause::kRepeatTooLarge;
  }
  failed.kind = ErrorKind::kUnknown;
}

// Returns true if the last attempt of an append was refused for its size, also after
// make_unknown().
inline bool is_too_large(const Failed& failed) {
  return failed.kind == ErrorKind::kTooLarge || failed.cause == ErrorCause::kRepeatTooLarge;
}

// Returns true if an append was refused because an entry with other bytes has its key.  Then no
// earlier attempt with these bytes is in the log either.
inline bool is_key_in_use(const Failed& failed) {
  return failed.kind == ErrorKind::kBadRequest && failed.position;
}

// Returns the error kTruncated if entries of the Unix time `since_ms` or later may have been
// truncated.  `found` is the machine's answer to a FindRequest for that time, and `status` is its
// status after that answer.  In a truncated log, only an older entry that is still there proves
// that no wanted entry is gone.
inline std::optional<Failed> gap_since(std::uint64_t since_ms,
                                       Position found,
                                       const MemberStatus& status) {
  // MemberStatus::log_time_ahead_ms is 0 for a lead of less than this, so a time counts as lying in
  // the future only with this margin.
  constexpr std::uint64_t kAheadMs = 10'000;
  const bool is_to_come =
      status.clock_ms != 0 && since_ms > status.clock_ms + status.log_time_ahead_ms + kAheadMs;
  // Position 0 never has an entry, so a log that begins at position 1 has lost nothing.
  if (found > status.begin || status.begin <= Position{1} || is_to_come) return std::nullopt;
  return Failed{
      .kind = ErrorKind::kTruncated,
      .text = "entries since that time may be missing: the log is truncated below position " +
              std::to_string(status.begin.value) + ", and has no entry from before that time",
      .position = status.begin.previous()};
}

// Returns true if a machine has refused the connection because it has another cluster id.
inline bool is_other_cluster(const Failed& failed) {
  return failed.cause == ErrorCause::kOtherCluster;
}

inline constexpr std::string_view kClusterHasChanged =
    "If it was restored from a backup, the cluster has changed: use its new file, and note that "
    "positions after the backup's end now have other entries.";

}  // namespace holdfast::protocol_client
