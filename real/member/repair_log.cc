#include "real/member/repair_log.h"

#include <algorithm>

#include "real/wire/monotonic.h"
#include "storage/repair/repairing_store.h"

namespace holdfast::real {
namespace {

constexpr Duration kRepairLook = Duration::milliseconds(100);

}  // namespace

RepairLog::RepairLog(Loop& loop, Journal& journal, const storage::RepairingStore& store)
    : loop_(loop),
      journal_(journal),
      store_(store),
      timer_(loop, [this] { look(); }) {}

void RepairLog::on_damage(const std::string& finding, const std::string& next) {
  journal_.say(Level::kError, "damage_found", {{"why", finding}, {"next", next}});
}

void RepairLog::on_failed_opening() {
  if (store_.opening().is_new) on_damage(store_.opening().finding, "the member cannot start");
}

// All recorded damage was found before the store opened.  So the result is capped at the time of
// the opening, in case the clock was ahead when the damage was recorded.
std::uint64_t RepairLog::found_ms() const {
  if (store_.findings().empty()) return 0;
  const auto open_ms = static_cast<std::uint64_t>((loop_.now() - opened_at_).ns() / 1'000'000);
  const std::uint64_t now_ms = wall_clock_ms();
  return std::min(store_.findings().back().at_ms, now_ms - std::min(now_ms, open_ms));
}

void RepairLog::on_opened() {
  opened_at_ = loop_.now();
  const auto& [finding, is_new, rebuilt] = store_.opening();
  if (is_new) on_damage(finding, "check the disk; the member repairs its directory");
  if (rebuilt) {
    journal_.say(Level::kWarning,
                 "rebuilt",
                 {{"kept", std::to_string(rebuilt->kept)},
                  {"lost", std::to_string(rebuilt->lost.positions())},
                  {"next",
                   rebuilt->keeps_state
                       ? "the member fetches the lost positions"
                       : "the member recovers as after a lost disk, and fetches what it lacks"}});
  }
  if (!finding.empty() || store_.is_repairing()) look();
}

void RepairLog::look() {
  if (store_.is_repairing()) return timer_.set(loop_.now() + kRepairLook);
  journal_.say(Level::kInfo, "repaired", {{"next", "check the disk, and replace it if it fails"}});
}

}  // namespace holdfast::real
