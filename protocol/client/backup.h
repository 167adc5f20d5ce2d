#pragma once

// The logic of `holdfast backup`: which member is read, which positions and settings the backup
// gets, and when the backup starts over.  While it runs, it keeps retention from deleting the
// entries that it has yet to copy (protocol/server/backup_pins.h).  The caller writes the file.

#include <cstdint>
#include <functional>
#include <optional>

#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

// What a backup holds besides its entries.
struct BackupRange {
  // The first and the last position, both inclusive.
  Position begin;
  Position end;
  // The log's limits and holds, or nullopt for a stored backup that lacks them.
  std::optional<Retention> retention{};
  // The log's access settings, which are empty if `retention` is unset, and the log's format.
  Access access{};
  std::uint32_t format = kFormat4;
  // The positions that earlier restores have left out.
  RestoreGaps gaps{};
};

struct BackupControl {
  // The timeout of each request.
  Duration timeout;
  // False if the output cannot be discarded, as with a pipe.  `begin` is then called at most once.
  bool can_begin_again = true;
  // Calls ClusterClient::catchup(), and may show the progress.
  std::function<ClientResult<std::optional<Position>>(const Address&)> catch_up;
  // `begin` discards any earlier output and starts a backup.  `add` gets its pages in order.  Both
  // return false to end the call.
  std::function<bool(const BackupRange&)> begin;
  std::function<bool(const Entries&)> add;
  // The member or listener that is read.  If it is unset, a voting member is chosen.
  std::optional<Address> at{};
  // A page that keeps arriving may take this long, even if `timeout` is shorter.
  Duration page_time_max{};
};

enum class BackupEnd : std::uint8_t {
  kComplete,   // the output has every entry that was acknowledged before the call
  kEmpty,      // the log has no position
  kOvertaken,  // truncations overtook every attempt
  kStopped,    // BackupControl::begin or add returned false
};

ClientResult<BackupEnd> take_backup(ClusterClient& client, const BackupControl& control);

}  // namespace holdfast::protocol_client
