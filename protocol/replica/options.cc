#include "protocol/replica/options.h"

#include <algorithm>
#include <limits>

#include "protocol/env/lowered_limits.h"

#include "protocol/model/replica_store.h"
#include "protocol/replica/commit_queue.h"

namespace holdfast {
namespace {

using Setting = NodeOptions::Setting;
using Numbers = Setting::Numbers;
using Unit = Setting::Unit;
using Place = Setting::Place;

constexpr std::int64_t kMs = 1'000'000;
constexpr std::int64_t kSecond = 1000 * kMs;
constexpr std::int64_t kHour = 3600 * kSecond;

constexpr std::int64_t kWindowMax = NodeOptions::kNearWindowMax;
constexpr std::int64_t kFarWindowMax = NodeOptions::kFarWindowMax;
constexpr std::int64_t kKeyPositionsMax = Restored::kKeyPositionsMax;

// The window is the number of appends in flight.  It is kWindow until the links are measured.
constexpr std::int64_t kWindow = 250;
// Learned records normally wait for the next disk write, but kLazyPositionsMax of them start their
// own.  All appends in flight must stay below that if they are chosen at once, because the next
// appends would wait for the extra sync.
static_assert(kWindowMax < CommitQueue::kLazyPositionsMax);
// At this size one message holds half of the appends in flight (kWindow) if each has 1 KiB plus
// overhead.  The disks can then write one half while the other half is in transit.
constexpr std::int64_t kFetchBytes = 136 << 10;
// These defaults limit how fast a lagging member fetches missing entries if the setting
// `catch_up_bytes` is 0.  They are low, so that the members mostly serve clients meanwhile.
constexpr std::int64_t kFetchesInFlight = 1;
constexpr std::int64_t kFetchPositions = 512;
constexpr std::int64_t kFetchPause = 8 * kMs;
// A batch of fetched entries becomes a LevelDB table, so it should be large compared with the fixed
// cost of a table.
constexpr std::int64_t kFetchedApartBytes = 4 << 20;

constexpr Setting number(std::string_view name,
                         std::size_t NodeOptions::*field,
                         const Numbers& numbers,
                         std::string_view text) {
  return {name, field, Unit::kCount, numbers, text};
}

constexpr Setting bytes(std::string_view name,
                        std::size_t NodeOptions::*field,
                        Numbers numbers,
                        std::string_view text) {
  if (numbers.max == 0) numbers.max = 64 << 20;
  numbers.simulated_max = 256 << 20;
  return {name, field, Unit::kBytes, numbers, text};
}

constexpr Setting time(std::string_view name,
                       Duration NodeOptions::*field,
                       Numbers numbers,
                       std::string_view text) {
  if (numbers.max == 0) numbers.max = kHour;
  numbers.simulated_max = numbers.max;
  return {name, field, Unit::kTime, numbers, text};
}

// Keep this order.  The simulator's plan files, which replay a run, list the settings in this
// order, and a recorded plan has a digest of all its lines.
constexpr Setting kSettings[] = {
    number("window",
           &NodeOptions::window,
           {.max = kWindowMax, .configured = kWindow, .simulated = 16},
           "positions in flight at the coordinator; unset, it follows the links up to 32768"),
    time("resend_min",
         &NodeOptions::resend_min,
         {.simulated = 50 * kMs},
         "delay before a request is sent again; doubles up to resend_max; unset, it follows the "
         "links"),
    time("resend_max",
         &NodeOptions::resend_max,
         {.simulated = kSecond},
         "longest delay before a request is sent again; at least resend_min"),
    time("election_deadline",
         &NodeOptions::election_deadline,
         {.simulated = 5 * kSecond},
         "an election that takes longer is abandoned"),
    time("write_deadline",
         &NodeOptions::write_deadline,
         {.simulated = 5 * kSecond},
         "a coordinator whose write takes longer steps down"),
    time("backoff",
         &NodeOptions::backoff,
         {.simulated = 50 * kMs},
         "delay after a rejected attempt, up to twice this"),
    time("chosen_interval",
         &NodeOptions::chosen_interval,
         {.simulated = 200 * kMs},
         "how often an idle coordinator announces what is chosen"),
    time("fetch_delay",
         &NodeOptions::fetch_delay,
         {.min = 0, .simulated = 20 * kMs},
         "catch-up: wait for entries that are on their way"),
    time("fetch_pause",
         &NodeOptions::fetch_pause,
         {.min = 0, .configured = kFetchPause},
         "catch-up: pause between rounds while clients append; shorter slows them more"),
    number(
        "fetch_positions_max",
        &NodeOptions::fetch_positions_max,
        {.max = 65'536, .simulated_max = 100'000, .configured = kFetchPositions, .simulated = 64},
        "catch-up: positions per request"),
    bytes("fetch_bytes_max",
          &NodeOptions::fetch_bytes_max,
          {.configured = kFetchBytes, .simulated = 16 << 10},
          "catch-up: bytes per request; also the entries per frame of the coordinator"),
    number("fetches_in_flight",
           &NodeOptions::fetches_in_flight,
           {.max = 64, .configured = kFetchesInFlight, .simulated = 3},
           "catch-up: concurrent requests"),
    bytes("fetched_apart_bytes",
          &NodeOptions::fetched_apart_bytes,
          {.min = 0, .configured = kFetchedApartBytes},
          "catch-up: a voting member buffers this much and writes it at once; 0: no buffer"),
    number("fills_in_flight",
           &NodeOptions::fills_in_flight,
           {.max = 256, .simulated = 4},
           "catch-up and elections: concurrent ballots"),
    time("recovery_deadline",
         &NodeOptions::recovery_deadline,
         {.simulated = 2 * kSecond},
         "lost disk: how long the others have to answer"),
    time("recovery_pause",
         &NodeOptions::recovery_pause,
         {.simulated = 50 * kMs},
         "lost disk: delay before asking again, up to twice this"),
    time("close_deadline",
         &NodeOptions::close_deadline,
         {.simulated = 600 * kMs},
         "lost disk: a member without news of the coordinator for this long decides open positions "
         "itself"),
    number("erase_records_max",
           &NodeOptions::erase_records_max,
           {.max = 65'536, .simulated_max = 100'000, .simulated = 16},
           "records deleted per batch after a truncation"),
    number("rounds_per_reservation",
           &NodeOptions::rounds_per_reservation,
           {.max = 1 << 20, .simulated = 4},
           "ballot rounds reserved by one write"),
    bytes(
        "entry_bytes_max", &NodeOptions::entry_bytes_max, {.simulated = 1 << 10}, "largest entry"),
    number("key_positions",
           &NodeOptions::key_positions,
           {.max = kKeyPositionsMax, .simulated = 1024, .only_in = Place::kSimulator},
           "positions whose keys are remembered; with a configuration file always the maximum"),
    bytes("unwritten_bytes_max",
          &NodeOptions::unwritten_bytes_max,
          {.only_in = Place::kSimulator},
          "limit on the data queued in memory for a disk that does not answer"),
    time("heartbeat_interval",
         &NodeOptions::heartbeat_interval,
         {.simulated = 50 * kMs},
         "interval between heartbeats of the coordinator"),
    time("election_timeout",
         &NodeOptions::election_timeout,
         {.simulated = 500 * kMs},
         "a member without heartbeats for one to two times this starts an election; at least 3 "
         "heartbeats"),
    number("reads_in_flight_max",
           &NodeOptions::reads_in_flight_max,
           {.max = 4096},
           "concurrent reads from disk"),
    number("feeds_max",
           &NodeOptions::feeds_max,
           {.min = 1, .max = 4096, .simulated = 2},
           "maximum number of listeners that learn from this machine"),
    time("witness_deadline",
         &NodeOptions::witness_deadline,
         {.min = 0, .configured = kSecond},
         "how long a starting member waits for the others to say whether its directory is an older "
         "copy; 0s: it does not ask"),
    bytes("catch_up_bytes",
          &NodeOptions::catch_up_bytes,
          {.min = 0, .configured = 4 << 20},
          "catch-up: bytes in flight at most; 0: the settings for fetches set the pace"),
    number("catch_up_share",
           &NodeOptions::catch_up_share,
           {.max = 100},
           "catch-up: per cent of the time that it takes while clients append"),
    bytes("free_bytes",
          &NodeOptions::free_bytes,
          {.min = 0, .max = 1 << 30, .configured = 128 << 20},
          "truncated entries are deleted once so much is written; at twice that, appends wait"),
    time("free_interval",
         &NodeOptions::free_interval,
         {},
         "truncated entries are deleted at least this often"),
    time("scrub_interval",
         &NodeOptions::scrub_interval,
         {.min = 0, .max = 120 * kHour, .configured = 24 * kHour},
         "how often all stored entries are checked in the background; 0s: never"),
    bytes("scrub_bytes",
          &NodeOptions::scrub_bytes,
          {.max = 1 << 30},
          "what that check reads in a second"),
    // `window_max` and `resend_round_trips` have no keys in a configuration file.  A file turns
    // them off by setting `window` and `resend_min`, respectively.
    number(
        "window_max",
        &NodeOptions::window_max,
        {.min = 0, .max = kFarWindowMax, .configured = kFarWindowMax, .only_in = Place::kSimulator},
        "the window follows the links up to this many positions; 0: it is fixed"),
    number("resend_round_trips",
           &NodeOptions::resend_round_trips,
           {.min = 0, .max = 16, .configured = 2, .only_in = Place::kSimulator},
           "round trips that are added to resend_min"),
};

}  // namespace

std::int64_t NodeOptions::Setting::value_in(const NodeOptions& options) const {
  if (const auto* time = std::get_if<Duration NodeOptions::*>(&field)) return (options.**time).ns();
  constexpr std::size_t kMax = std::numeric_limits<std::int64_t>::max();
  const std::size_t count = options.*std::get<std::size_t NodeOptions::*>(field);
  return static_cast<std::int64_t>(std::min(count, kMax));
}

void NodeOptions::Setting::set(NodeOptions& options, std::int64_t value) const {
  if (const auto* time = std::get_if<Duration NodeOptions::*>(&field)) {
    options.** time = Duration::nanoseconds(value);
  } else {
    options.*std::get<std::size_t NodeOptions::*>(field) = static_cast<std::size_t>(value);
  }
}

NodeOptions NodeOptions::Setting::defaults(Place place) {
  NodeOptions options;
  for (const Setting& setting : kSettings) {
    const auto& value =
        place == Place::kConfiguration ? setting.numbers.configured : setting.numbers.simulated;
    if (value) setting.set(options, *value);
  }
  return options;
}

std::span<const NodeOptions::Setting> NodeOptions::settings() {
  return kSettings;
}

// Returns these options as a real member uses them: idempotency keys are remembered equally far
// back on all members.  If one member remembered fewer, a repeated append could be written a second
// time after that member became coordinator.
NodeOptions NodeOptions::as_deployed() const {
  NodeOptions options = *this;
  options.key_positions = kKeyPositionsMax;
  return options;
}

std::size_t NodeOptions::near_window() const {
  return std::max(window, std::min(window_max, lowered(Limit::kNearWindow, kNearWindowMax)));
}

std::string NodeOptions::invalid() const {
  if (cluster == 0) return "cluster: must not be 0";
  if (log == 0) return "log: must not be 0";
  const bool is_founder = membership.founders().contains(self);
  if (!is_founder && !newcomer) {
    return "self: member " + std::to_string(self.value) + " is not in the member list";
  }
  if (newcomer && address.empty()) return "address: a newcomer needs one";
  if (window < 1 || window > kWindowMax) {
    return "window: must be 1 to " + std::to_string(kWindowMax) + " positions";
  }
  if (window_max > kFarWindowMax)
    return "window_max: must be at most " + std::to_string(kFarWindowMax);
  if (key_positions < 1 || key_positions > kKeyPositionsMax) {
    return "key_positions: must be 1 to " + std::to_string(kKeyPositionsMax);
  }
  if (resend_max < resend_min) return "resend_max: must not be below resend_min";
  if (fetch_delay < Duration() || fetch_pause < Duration()) {
    return "fetch_delay, fetch_pause: must not be negative";
  }
  if (std::string wrong = invalid_elections(); !wrong.empty()) return wrong;
  for (const Setting& setting : kSettings) {
    const std::int64_t min = setting.numbers.min;
    if (setting.value_in(*this) >= min) continue;
    return std::string(setting.name) + (setting.unit == Unit::kTime
                                            ? ": must be positive"
                                            : ": must be at least " + std::to_string(min));
  }
  return "";
}

std::string NodeOptions::invalid_elections() const {
  // With fewer than three heartbeats per timeout, one lost heartbeat and a little clock drift would
  // look like a failed coordinator.
  if (election_timeout < heartbeat_interval * 3) {
    return "election_timeout: must be at least 3 heartbeat_interval";
  }
  for (auto it = preference.begin(); it != preference.end(); ++it) {
    if (std::find(preference.begin(), it, *it) != it) {
      return "preference: member " + std::to_string(it->value) + " is named twice";
    }
  }
  return "";
}

}  // namespace holdfast
