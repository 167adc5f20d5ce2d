#pragma once

// Writes the events `damage_found`, `repairing`, `rebuilt` and `repaired` to a member's log.

#include <cstdint>
#include <optional>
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

  // Call this before the store opens, if it may repair itself.  `noted` is the damage that an
  // earlier start has noted, and has already logged.
  void on_opening(const std::optional<std::string>& noted);

  // Call one of these two when the store's opening has ended.
  void on_opened();
  void on_failed_opening();

  // Call this when the running member has found damage.
  void on_damage(const std::string& finding, const std::string& next);

  // Returns when damage was last found, in Unix milliseconds, or 0 if it never was.  The result is
  // never later than the opening of the store, even if the clock has been set back since.
  std::uint64_t found_ms() const;

  // Returns how far the repair has come.  Returns nullopt if there is none, or the store is open.
  std::optional<unsigned> percent() const;

 private:
  void look_at_opening();
  void look();

  Loop& loop_;
  Journal& journal_;
  const storage::RepairingStore& store_;
  Timer timer_;
  std::optional<Instant> opened_at_;
  // Set once `damage_found` has been logged for the damage that this opening repairs.
  std::optional<std::uint64_t> logged_ms_;
  unsigned last_percent_ = 0;
  std::optional<Instant> last_line_at_;
};

}  // namespace holdfast::real
