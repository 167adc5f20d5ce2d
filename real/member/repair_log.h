#pragma once

// Writes the events `damage_found`, `rebuilt` and `repaired` to a member's log.

#include <cstdint>
#include <string>

#include "protocol/link/journal.h"
#include "protocol/link/loop.h"

namespace holdfast::storage {
class RepairingStore;
}

namespace holdfast::real {

class RepairLog {
 public:
  // The arguments must outlive this object.
  RepairLog(Loop& loop, Journal& journal, const storage::RepairingStore& store);

  // Call one of these two when the store's opening has ended.
  void on_opened();
  void on_failed_opening();

  // The running member has found damage.
  void on_damage(const std::string& finding, const std::string& next);

  // Returns the Unix time of the last finding in milliseconds, or 0.  If the clock has been set
  // back since, so is this time.  Requires: on_opened() has been called.
  std::uint64_t found_ms() const;

 private:
  void look();

  Loop& loop_;
  Journal& journal_;
  const storage::RepairingStore& store_;
  Timer timer_;
  Instant opened_at_;
};

}  // namespace holdfast::real
