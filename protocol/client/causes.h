#pragma once

// Causes of errors that need their own advice, but have no ErrorKind of their own.

#include <string>
#include <string_view>

#include "protocol/client/messages.h"
#include "protocol/link/hello.h"

namespace holdfast::protocol_client {

inline constexpr std::string_view kShortenEntry =
    "; shorten the entry, or raise tunables.entry_bytes_max at all members";

// Turns the error of a repeated append into kUnknown, because an earlier attempt may be in the log.
inline void make_unknown(Failed& failed) {
  if (failed.kind == ErrorKind::kTooLarge) failed.text += kShortenEntry;
  failed.kind = ErrorKind::kUnknown;
}

// Returns true if the last attempt of an append was refused for its size, also after
// make_unknown().
inline bool is_too_large(const Failed& failed) {
  return failed.kind == ErrorKind::kTooLarge || failed.text.ends_with(kShortenEntry);
}

// Returns true if a machine has refused the connection because it has another cluster id.
inline bool is_other_cluster(const Failed& failed) {
  return failed.text.find(verdict_text(Verdict::kCluster)) != std::string::npos;
}

// Part of the text of kNotAllowed from a machine that refuses every client.  Clients recognise the
// cause by these words, also in the answers of release 0.3.0.
inline constexpr std::string_view kClientsUnknownText = "cannot tell its clients apart";

inline constexpr std::string_view kClusterHasChanged =
    "If it was restored from a backup, the cluster has changed: use its new file, and note that "
    "positions after the backup's end now have other entries.";

}  // namespace holdfast::protocol_client
