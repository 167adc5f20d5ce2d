#pragma once

// The two facts of a member's status that come from its data directory and not from the log: how
// much of the disk the log takes, and the last backup of which the member was told.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "protocol/client/messages.h"
#include "protocol/link/loop.h"

#include "real/config/config.h"

namespace holdfast::real {

class DirectoryFacts {
 public:
  // `loop` must outlive this object.  Requires: config.self is set.
  DirectoryFacts(Loop& loop, const Config& config);

  // Notes that a backup of the log up to `end` has just been completed.  The note is not synced,
  // and errors are ignored, because a lost note only makes the last backup seem older.
  void note_backup(Position end);

  // Sets MemberStatus::log_disk_bytes and MemberStatus::last_backup.
  void describe(MemberStatus& status) const;

 private:
  struct Size;

  void read_note();
  void measure();

  Loop& loop_;
  const std::string note_file_;
  const std::uint64_t cluster_;
  // The backup as of `noted_`.  From then on its age follows the monotonic clock.
  std::optional<protocol_client::LastBackup> backup_;
  Instant noted_;
  // Shared with the background thread, whose work may outlast this object.
  const std::shared_ptr<Size> size_;
  Timer timer_;
};

}  // namespace holdfast::real
