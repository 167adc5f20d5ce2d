#include "real/member/repair_log.h"

#include <algorithm>

#include "real/wire/monotonic.h"
#include "storage/repair/repairing_store.h"

namespace holdfast::real {
namespace {

constexpr Duration kRepairLook = Duration::milliseconds(100);
constexpr Duration kRepairLinePause = Duration::seconds(3);
constexpr const char* kRepairsNext = "check the disk; the member repairs its directory";

std::string names_of_tables(const storage::Rebuilt& rebuilt) {
  std::string names;
  for (const std::string& table : rebuilt.tables)
    names += (names.empty() ? "" : ",") + table;
  return names.empty() ? "all" : names;
}

}  // namespace

RepairLog::RepairLog(Loop& loop, Journal& journal, const storage::RepairingStore& store)
    : loop_(loop),
      journal_(journal),
      store_(store),
      timer_(loop, [this] { opened_at_ ? look() : look_at_opening(); }) {}

void RepairLog::on_opening(const std::optional<std::string>& noted) {
  if (noted) logged_ms_ = wall_clock_ms();
  timer_.set(loop_.now() + kRepairLook);
}

// The store opens on another thread, so its progress is polled.
void RepairLog::look_at_opening() {
  timer_.set(loop_.now() + kRepairLook);
  const auto progress = store_.progress();
  if (!progress) return;
  if (!logged_ms_) on_damage(progress->finding, kRepairsNext);
  logged_ms_ = progress->found_ms;
  last_percent_ = progress->percent;
  if (last_line_at_ && loop_.now() - *last_line_at_ < kRepairLinePause) return;
  last_line_at_ = loop_.now();
  journal_.say(Level::kInfo, "repairing", {{"percent", std::to_string(progress->percent)}});
}

std::optional<unsigned> RepairLog::percent() const {
  if (opened_at_) return std::nullopt;
  if (const auto progress = store_.progress()) return progress->percent;
  // The store's thread has not begun yet, or has ended and the member has yet to hear of it.
  if (store_.is_repairing()) return 100U;
  if (logged_ms_) return last_percent_;
  return std::nullopt;
}

void RepairLog::on_damage(const std::string& finding, const std::string& next) {
  journal_.say(Level::kError, "damage_found", {{"why", finding}, {"next", next}});
}

void RepairLog::on_failed_opening() {
  if (store_.opening().is_new) on_damage(store_.opening().finding, "the member cannot start");
}

// All recorded damage was found before the store opened.  So the result is capped at the time of
// the opening, in case the clock was ahead when the damage was recorded.
std::uint64_t RepairLog::found_ms() const {
  if (!opened_at_) {
    const auto progress = store_.progress();
    return progress ? progress->found_ms : logged_ms_.value_or(0);
  }
  if (store_.findings().empty()) return 0;
  const auto open_ms = static_cast<std::uint64_t>((loop_.now() - *opened_at_).ns() / 1'000'000);
  const std::uint64_t now_ms = wall_clock_ms();
  return std::min(store_.findings().back().at_ms, now_ms - std::min(now_ms, open_ms));
}

void RepairLog::on_opened() {
  opened_at_ = loop_.now();
  timer_.cancel();
  const auto& [finding, is_new, rebuilt] = store_.opening();
  if (is_new && !logged_ms_) on_damage(finding, kRepairsNext);
  if (rebuilt) {
    journal_.say(Level::kWarning,
                 "rebuilt",
                 {{"kept", std::to_string(rebuilt->kept)},
                  {"lost", std::to_string(rebuilt->lost.positions())},
                  {"tables", names_of_tables(*rebuilt)},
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
