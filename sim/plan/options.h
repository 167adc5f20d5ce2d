#pragma once

// All settings of a simulation (a "world"), apart from its list of faults (faults.h).
//
// Each setting, called a knob, has a name, a unit, a range and a help text.  visit_knobs()
// (knobs.h) enumerates the knobs for printing, parsing, validation and comparison.
// draw_world_options() derives a value for every knob from a seed, and switches off whole classes
// of faults for some seeds.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>

#include "protocol/env/time.h"

#include "sim/disk/disk_options.h"
#include "sim/plan/topology.h"

namespace holdfast::sim {

// Says how many faults may be active at once (fault_budget.h).
enum class Profile : std::uint8_t {
  kDefault,  // Only as many as the protocol promises to survive.
  kBeyond,   // No limits.  The run checks only those safety properties that must hold even then.
};

// How the faults of a run are arranged.  Different styles find different bugs.
enum class Style : std::uint8_t {
  kUniform,  // Any fault may occur at any time.
  // Links are often frozen: they hold back their frames (messages) for a long time, so stale
  // messages arrive late.
  kFrozen,
  // The run is a series of phases, each with one client operation and a random set of frozen links.
  kPhases,
  kMixed,  // A combination of the other styles.
};

struct NetworkOptions {
  Duration delay_base = Duration::microseconds(200);
  Duration delay_spread = Duration::microseconds(800);
  // Each directed link gets a fixed, random extra delay of up to this value.
  Duration link_bias_max;
  // The share of frames that are much slower than usual.  Their delay is doubled between 1 and
  // `tail_doublings_max` times, each further doubling being half as likely.
  std::int64_t tail_ppm = 0;
  std::int64_t tail_doublings_max = 6;
  std::int64_t loss_ppm = 0;
  std::int64_t duplicate_ppm = 0;
  Duration duplicate_delay_max = Duration::milliseconds(100);
  std::int64_t corrupt_ppm = 0;
  // A frame sent while this many are in flight on the link is dropped.
  std::int64_t queue_frames = 10'000;
  // If 1, the frames of a link arrive in the order in which they were sent.
  std::int64_t in_order = 0;
  // If 1, a frozen link releases the frames that it held in random order.
  std::int64_t release_shuffled = 1;
  Duration release_spread = Duration::milliseconds(1);
  // From the time `bandwidth_from` on, each directed link carries this many kilobits a second; 0
  // means no limit.  Frames wait for the link in a queue, which drops those that would make it
  // longer than `queue_bytes`, unless that is 0.  If `bandwidth_node` is not 0, only the links to
  // and from that node have the limit.
  std::int64_t bandwidth_kbit = 0;
  std::int64_t bandwidth_node = 0;
  Duration bandwidth_from = {};
  std::int64_t queue_bytes = 0;
  // A connection has at most this many bytes on their way, even if its link could carry more; 0
  // means no limit.
  std::int64_t send_buffer_bytes = 0;
};

// Returns the longest round trip of an idle link without faults.
inline Duration round_trip_of(const NetworkOptions& network) {
  return (network.delay_base + network.delay_spread + network.link_bias_max) * 2;
}

// Returns the time that a link with the limit on bandwidth takes for `bytes`.
inline Duration time_to_carry(const NetworkOptions& network, std::uint64_t bytes) {
  if (network.bandwidth_kbit == 0) return {};
  return Duration::nanoseconds(static_cast<std::int64_t>(bytes) * 8'000'000 /
                               network.bandwidth_kbit);
}

struct ClockOptions {
  // The upper limit for the random time that a clock shows when its machine boots.
  Duration origin_max = Duration::seconds(1000);
  // Each node's clock runs fast or slow by up to this rate.
  std::int64_t drift_max_ppm = 0;
};

// Controls how draw_faults() (schedule.h) generates faults.  Each ..._every field is the mean time
// between faults of one class; 0 disables the class.
struct ScheduleOptions {
  Style style = Style::kUniform;
  Duration cuts_every;
  Duration freezes_every;
  Duration clogs_every;
  Duration bursts_every;
  Duration crashes_every;
  Duration pauses_every;
  Duration clocks_every;
  Duration disks_every;
  Duration wipes_every;
  Duration copies_every;
  Duration beyond_every;
  Duration fault_length_min = Duration::milliseconds(10);
  Duration fault_length_max = Duration::seconds(1);
  // Among faults with a target, the share that targets a role (such as leader) instead of a
  // specific node.
  std::int64_t role_ppm = 300'000;
  // The share of crashes that happen within a step of the node (its handling of one event), so that
  // only some of its sends and disk requests take effect.  The other crashes happen between steps.
  std::int64_t step_cut_ppm = 500'000;
  Duration phase_length = Duration::milliseconds(50);
  // The share of directed links that are frozen in each phase.
  std::int64_t phase_links_ppm = 250'000;
};

struct WorldOptions {
  std::uint64_t seed = 1;
  // From this time on, random decisions use `rekey_seed` instead of `seed`; 0 means never.  This
  // lets you test how much a failure depends on chance after that time.  Random values that are
  // fixed for the whole run, such as a link's extra delay or a clock's drift, do not change.
  Duration rekey_at;
  std::uint64_t rekey_seed = 0;
  std::int64_t nodes = 3;
  std::int64_t quorum = 2;
  Profile profile = Profile::kDefault;
  // The length of the period in which new faults can begin.
  Duration length = Duration::seconds(10);
  // A node that stopped by itself is restarted after a random delay between these two values.
  Duration restart_min = Duration::milliseconds(10);
  Duration restart_max = Duration::seconds(1);
  std::int64_t down_max = 8;
  std::int64_t broken_disks_max = 1;
  NetworkOptions network;
  ClockOptions clock;
  DiskOptions disk;
  ScheduleOptions schedule;
};

bool operator==(const WorldOptions& a, const WorldOptions& b);

enum class KnobUnit : std::uint8_t { kCount, kPpm, kTime, kSeed, kName };

struct Knob {
  std::string_view name;
  KnobUnit unit;
  std::int64_t min;
  std::int64_t max;
  std::string_view help;
  // For KnobUnit::kName: the names of the possible values.
  std::span<const std::string_view> names;
};

// Formats a value with its unit, for example "20000ppm", "1500ms" or "phases".
std::string format_knob(const Knob& knob, std::int64_t value);

// Returns nullopt if `text` is not a value in the knob's unit.  Does not check the range.
std::optional<std::int64_t> parse_knob(const Knob& knob, std::string_view text);

// Describes the knob's valid values for an error message, for example "use 1 to 7".
std::string expected_of(const Knob& knob);

// Returns an empty string if the options are valid.  Otherwise describes the first error and how to
// fix it.
std::string validate(const WorldOptions& options);

// Returns one line per knob, with its name, its value and unit, and its help text.
std::string describe(const WorldOptions& options);

// Sets the knob called `name` from text in the format of format_knob().  Returns an error message,
// or an empty string on success.
std::string set_knob(WorldOptions& options, std::string_view name, std::string_view value);

WorldOptions draw_world_options(std::uint64_t seed, Profile profile);

// Like the overload above, but with a given number of nodes.  Requires: 1 <= nodes <= 7.
WorldOptions draw_world_options(std::uint64_t seed, Profile profile, int nodes);

}  // namespace holdfast::sim
