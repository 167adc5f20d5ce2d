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

  // Call this when the running member has found damage.
  void on_damage(const std::string& finding, const std::string& next);

  // Returns when damage was last found, in Unix milliseconds, or 0 if it never was.  The result is
  // never later than the opening of the store, even if the clock has been set back since.
  // Requires: on_opened() has been called.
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
