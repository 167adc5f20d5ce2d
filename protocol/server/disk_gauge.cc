#include "protocol/server/disk_gauge.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/text/units.h"

namespace holdfast::protocol_server {
namespace {

// Free space is checked this often.  That is long compared with the cost of a check, and short
// compared with the time that writes need to use up the space that is kept in reserve.
constexpr Duration kEvery = Duration::milliseconds(200);
// The disk stops counting as nearly full when the space to be kept in reserve and a margin are
// free.  The margin is a quarter of the reserve, but at most this many bytes.
constexpr std::uint64_t kMarginMax = 64 << 20;

std::string ms(Duration time) {
  return std::to_string(time.ns() / 1'000'000);
}

}  // namespace

DiskGauge::DiskGauge(
    Loop& loop, Journal& journal, std::uint64_t reserve, FreeBytes free_bytes, Hooks hooks)
    : loop_(loop),
      journal_(journal),
      reserve_(reserve),
      ask_(std::move(free_bytes)),
      hooks_(std::move(hooks)),
      timer_(loop, [this] { look(); }) {}

void DiskGauge::begin() {
  look();
}

void DiskGauge::look() {
  timer_.set(loop_.now() + kEvery);
  look_at_space();
  look_at_silence();
  if (hooks_.checked) hooks_.checked();
}

std::optional<std::uint64_t> DiskGauge::wanted_bytes() const {
  if (!is_low_) return std::nullopt;
  return reserve_ + std::min(reserve_ / 4, kMarginMax);
}

DiskStatus DiskGauge::status() const {
  return {.free_bytes = free_, .wanted_bytes = wanted_bytes(), .silent = silent_};
}

void DiskGauge::look_at_space() {
  const auto free = ask_();
  // A failed measurement is ignored, because the next write reports a failing disk.
  if (!free) return;
  free_ = *free;
  const bool was_low = is_low_;
  is_low_ = free_ < wanted_bytes().value_or(reserve_);
  if (is_low_ == was_low) return;
  journal_.say(is_low_ ? Level::kError : Level::kInfo,
               is_low_ ? "disk_low" : "disk_well",
               {{"free_bytes", std::to_string(free_)},
                {"reserve_bytes", std::to_string(reserve_)},
                {"next",
                 is_low_ ? "free space, or truncate the log; until then another member "
                           "coordinates, or, if none has space, appends are refused"
                         : "appends are accepted again"}});
}

void DiskGauge::look_at_silence() {
  if (!hooks_.commit_waits) return;
  const Duration waiting = hooks_.commit_waits();
  const Duration before =
      std::exchange(silent_, waiting < hooks_.silence_limit ? Duration() : waiting);
  if ((before == Duration()) == (silent_ == Duration())) return;
  if (silent_ == Duration()) {
    journal_.say(Level::kInfo, "disk_answers", {{"silent_ms", ms(before)}});
    return;
  }
  journal_.say(Level::kError,
               "disk_stalled",
               {{"silent_ms", ms(silent_)},
                {"next",
                 "this member does not vote until its disk answers; check the kernel log for "
                 "device errors, and replace the disk if it does not recover"}});
}

void DiskGauge::check_state() const {
  const bool has_begun = free_ > 0 || is_low_;
  HOLDFAST_CHECK(!has_begun || timer_.is_set());
  HOLDFAST_CHECK(!has_begun || is_low_ == (free_ < wanted_bytes().value_or(reserve_)), free_);
}

}  // namespace holdfast::protocol_server
