#include "tools/holdfast-sim/explore/watch.h"

#include <chrono>
#include <ctime>

#include <fmt/format.h>

#include "real/program/interrupt.h"

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explore/estimate.h"

namespace holdfast::tools {
namespace {

constexpr std::int64_t kSecondNs = 1'000'000'000;

std::int64_t processor_ns() {
  return std::int64_t{std::clock()} * (kSecondNs / CLOCKS_PER_SEC);
}

std::int64_t now_ns() {
  return std::chrono::steady_clock::now().time_since_epoch().count();
}

// Returns the estimated number of states, such as " of about 12,000,000", or an empty string.
std::string expected_text(const explore::Progress& progress) {
  const auto expected = states_expected(progress.levels);
  if (!expected || *expected < progress.states) return {};
  // The estimate is rough, so it is rounded to two digits.
  std::uint64_t unit = 1;
  while (*expected / unit >= 100)
    unit *= 10;
  return fmt::format(" of about {}", grouped(*expected / unit * unit));
}

std::string frontier_in_short(const explore::Progress& progress) {
  if (progress.unfinished.ways > 0) {
    return fmt::format("{} transitions left from depth {} on",
                       grouped(progress.unfinished.ways),
                       progress.unfinished.depth);
  }
  return fmt::format("{} to expand", grouped(progress.states - progress.expanded));
}

}  // namespace

ExploreWatch::ExploreWatch(std::string name, Limits limits)
    : name_(std::move(name)),
      limits_(limits),
      began_ns_(now_ns()),
      processor_began_ns_(processor_ns()),
      next_line_ns_(began_ns_ + 2 * kSecondNs) {}

std::int64_t ExploreWatch::real_ns() const {
  return now_ns() - began_ns_;
}

bool ExploreWatch::go_on(const explore::Progress& progress) {
  const std::int64_t now = now_ns();
  if (line_.is_due()) line_.show(text_of(progress, now));
  if (!line_.is_on_terminal() && now >= next_line_ns_) {
    next_line_ns_ = now + 10 * kSecondNs;
    print_error("after {} s, {}\n", (now - began_ns_) / kSecondNs, text_of(progress, now));
  }
  if (interrupt_signal() != 0) stopped_by_ = "interrupted";
  if (limits_.real_ns > 0 && now - began_ns_ > limits_.real_ns) stopped_by_ = "the time is up";
  if (limits_.processor_ns > 0 && processor_ns() - processor_began_ns_ > limits_.processor_ns)
    stopped_by_ = "the time is up";
  if (limits_.bytes > 0 && progress.bytes > limits_.bytes) stopped_by_ = "the memory is used up";
  return stopped_by_.empty();
}

std::string ExploreWatch::text_of(const explore::Progress& progress, std::int64_t now) const {
  const double rate = ratio_of(static_cast<double>(progress.transitions), now - began_ns_) * 1e9;
  return fmt::format("{}: {} states{}, {}, depth {}, {} transitions/s, {} MB",
                     name_,
                     grouped(progress.states),
                     expected_text(progress),
                     frontier_in_short(progress),
                     grouped(progress.depth),
                     grouped(static_cast<std::uint64_t>(rate)),
                     grouped(progress.bytes / 1'000'000));
}

}  // namespace holdfast::tools
