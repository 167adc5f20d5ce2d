#pragma once

// NodeOptions holds all settings of one member, and NodeOptions::Setting describes those that can
// be set by name.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/model/lineage.h"
#include "protocol/model/member_list.h"
#include "protocol/model/membership.h"
#include "protocol/model/types.h"
#include "protocol/replica/mesos_compat.h"

namespace holdfast {

// Selects what starts an election.  All members of a log must use the same value.
enum class Elections : std::uint8_t {
  kByApplication,  // The application starts elections, by calling Log::Writer::start().
  kByElector,      // The member starts them automatically (protocol/paxos/elector.h).
};

// Whether members with empty data directories may initialise a new log without an operator's
// command.
enum class AutoInitialise : std::uint8_t { kOff, kOn };

// Whether a member compares the end of its log with those of the other members, to detect diverged
// logs (protocol/recovery/comparison.h).
enum class Comparisons : std::uint8_t { kOff, kOn };

// The settings of one member, fixed before it starts.  A program sets the fields directly.
// Configuration files and the simulator set the numeric fields by name, and have their own defaults
// (see settings()).
struct NodeOptions {
  // The highest values of `window` and of `window_max`.
  static constexpr std::size_t kNearWindowMax = 4096;
  static constexpr std::size_t kFarWindowMax = 32'768;

  // The ids of the cluster and the log that this member belongs to.  They are stored in the data
  // directory at the first start, and checked at every later start and in every frame.  Both must
  // be non-zero.
  std::uint64_t cluster = 1;
  std::uint64_t log = 1;
  NodeId self;
  // The members with which the log was first configured.
  Membership membership{{NodeId{1}}};
  // True if this machine is a newcomer, which means that it is not in `membership`.  A newcomer
  // keeps up with the log, and votes once a membership change adds it.  `self` may be 0: the
  // machine then learns its id when it is about to join (Node::Callbacks::invited), and must be
  // restarted with that id.
  bool newcomer = false;
  // The addresses at which other machines, clients, browsers and gRPC clients reach this machine.
  // A newcomer must set `address`.
  std::string address;
  std::string client_address;
  std::string http_address;
  std::string grpc_address;
  // For a newcomer: the addresses of some of the members.
  std::vector<std::string> contacts;

  // The maximum number of positions that a coordinator has written but not yet acknowledged, from 1
  // to 4096.
  std::size_t window = 64;

  // The maximum size of an entry, in bytes.
  std::size_t entry_bytes_max = 1 << 20;

  // An append is recognised as a duplicate if its idempotency key occurs within this number of
  // positions at the end of the log.  The range is 1 to 65536, and each position costs up to 130
  // bytes of memory.  All members must use the same value.
  std::size_t key_positions = 16384;

  // How long a request waits for replies before it is sent again.  The time starts at `resend_min`
  // and doubles up to `resend_max`.
  Duration resend_min = Duration::milliseconds(100);
  Duration resend_max = Duration::seconds(2);

  // The timeouts of an election and of each write of a coordinator.
  Duration election_deadline = Duration::seconds(10);
  Duration write_deadline = Duration::seconds(10);

  // After a failed Paxos attempt at a single position, the proposer waits a random time in
  // [backoff, 2 * backoff) before it retries.  The time should be much longer than a message takes,
  // so that one of two competing proposers can finish.  Mesos uses 100 ms.
  Duration backoff = Duration::milliseconds(100);

  // How often an idle coordinator announces which positions are chosen.
  Duration chosen_interval = Duration::milliseconds(500);

  // Catch-up.  A replica that lacks chosen positions waits `fetch_delay` for messages in transit
  // before it fetches the positions, and pauses for `fetch_pause` between two rounds of requests.
  // The other three fields limit the positions and bytes of one request, and the number of parallel
  // requests.  `fetch_bytes_max` also limits the entries that a coordinator sends in one frame.
  Duration fetch_delay = Duration::milliseconds(50);
  Duration fetch_pause = Duration::milliseconds(1);
  std::size_t fetch_positions_max = 256;
  std::size_t fetch_bytes_max = 256 << 10;
  std::size_t fetches_in_flight = 4;

  // A voting member that catches up buffers this many bytes of fetched entries, and writes them as
  // one separate batch (WriteBatch::apart).  With 0, fetched entries are written as soon as they
  // arrive, in the same batches as the member's votes.
  std::size_t fetched_apart_bytes = 0;

  // The maximum number of listeners (machines without a vote) that receive the log directly from
  // this machine.
  std::size_t feeds_max = 8;

  // The maximum number of missing positions for which a proposer runs Paxos in parallel.
  std::size_t fills_in_flight = 8;

  // With kOn, a member with an empty data directory starts to vote by itself once every member
  // reports an empty directory.  With kOff, an operator must initialise the log on every member, so
  // the loss of all disks at once is never mistaken for a first start.
  AutoInitialise auto_initialise = AutoInitialise::kOff;

  Comparisons comparisons = Comparisons::kOff;

  // Recovery of a lost disk.  `recovery_deadline` is how long one attempt waits for the other
  // members to answer.  The pause between two attempts is a random time in [recovery_pause, 2 *
  // recovery_pause).  If a recovering member sees no progress of a coordinator for
  // `close_deadline`, it runs Paxos for the missing positions itself.
  Duration recovery_deadline = Duration::seconds(10);
  Duration recovery_pause = Duration::milliseconds(500);
  Duration close_deadline = Duration::seconds(3);

  // How long a starting member waits for the other members to report the highest promise and the
  // last position that it had announced to them.  If its data directory has less, the directory is
  // an outdated copy (protocol/recovery/witness.h).  With 0, the member neither asks for these
  // numbers nor announces them.
  Duration witness_deadline;

  // About this many bytes may wait in memory for a slow disk.  Above the limit, the replica drops
  // requests, which their senders resend later, and a coordinator starts no more appends.  The same
  // number also limits the cache of recent entries that stay in memory after they are written.
  std::size_t unwritten_bytes_max = 64 << 20;

  // The maximum number of records that one batch deletes after a truncation.
  std::size_t erase_records_max = 256;

  // A member records on disk which ballot rounds (the counters in its ballots) it may have used, so
  // that it never reuses one after a restart.  One disk write reserves this many rounds.
  std::uint64_t rounds_per_reservation = 16;

  // The maximum number of requests for which a replica reads from its disk at the same time.
  // Beyond that, fetches wait in a queue as long as fewer than 64 requests are being served or
  // waiting.  Other requests are dropped, and their senders resend them.
  std::size_t reads_in_flight_max = 64;

  Elections elections = Elections::kByApplication;

  // Used only with Elections::kByElector.  The coordinator sends a heartbeat every
  // `heartbeat_interval`.  A member suspects a failure when it hears no coordinator for
  // `election_timeout`, counted in whole intervals.  It then waits for a random time of up to
  // `election_timeout`, and starts an election.  If its connection to the coordinator has ended, it
  // waits only up to an eighth of the timeout.  The timeout must be much longer than a round trip.
  // It must also be much longer than any process pause that the cluster should tolerate without
  // changing its coordinator.
  Duration heartbeat_interval = Duration::milliseconds(100);
  Duration election_timeout = Duration::seconds(1);

  // Used only with Elections::kByElector: the members in the order in which they should become
  // coordinator, the most preferred first.  Members that are not listed share the last rank.  An
  // empty list means no preference.
  std::vector<NodeId> preference;

  // For tests only.
  MesosCompat mesos_compat;

  // While this machine has no vote, it receives the log only from these addresses, unless
  // Node::reset_upstreams() has stored others.  If there are none, it may use any machine.
  std::vector<std::string> upstreams{};

  // For tests only.  If false, members do not track the history of each other's directories
  // (protocol/model/lineage.h).  A restart then gives the model checker far fewer new states to
  // explore, but an older copy of a directory may go unnoticed.
  bool keeps_marks = true;

  // A long catch-up keeps up to this many bytes in flight, and takes `catch_up_share` per cent of
  // the time while clients append (protocol/paxos/copy_window.h).  With 0, the `fetch_` settings
  // alone set its pace.
  std::size_t catch_up_bytes = 0;
  std::size_t catch_up_share = 50;

  // Truncated records are deleted when this many bytes have been written since the truncation, or
  // `free_interval` after the last deletion.  At twice as many bytes, appends wait for the deletion
  // (protocol/replica/record_eraser.h).  With 0, records are deleted at once, and nothing waits.
  std::size_t free_bytes = 0;
  Duration free_interval = Duration::seconds(10);

  // The *scrub* checks all stored records in the background, at `scrub_bytes` a second.  A round
  // begins `scrub_interval` after the start of the previous one.  An interval of 0 turns it off.
  Duration scrub_interval{};
  std::size_t scrub_bytes = 8 << 20;

  // These two adapt `window` and `resend_min` to the measured links (protocol/paxos/links.h).  The
  // bandwidth then limits the window in bytes.  Its limit in positions is near_window(), and grows
  // with the round trip up to `window_max`.  If `window_max` is not above `window`, the window
  // stays fixed.  A request is first resent after `resend_min` plus `resend_round_trips` round
  // trips.
  std::size_t window_max = 0;
  std::size_t resend_round_trips = 0;

  // If this process has run the member before: what Node::as_previous_boot() returned at its end.
  // It must never come from a disk, because it could then be as old as the directory.
  std::optional<PreviousBoot> previous_boot{};

  // Returns the most positions that are in flight between members that are near each other.
  std::size_t near_window() const;

  // Returns the size of the largest answer to a fetch that this machine asks for, or 0 if the
  // answering machine decides.
  std::size_t catch_up_answer_bytes() const { return catch_up_bytes / 4; }

  // Validates the options.  Returns an error message for the operator, or an empty string if they
  // are valid.
  std::string invalid() const;

  // Returns a copy of these options with `key_positions` at its maximum.  A member that is started
  // from a configuration file runs with this copy.  The reason is that `key_positions` must be the
  // same on all members, while their configuration files may differ.
  NodeOptions as_deployed() const;

  // settings() returns a description of all fields that can be set by name.  It is defined in
  // options.cc.
  struct Setting;
  static std::span<const Setting> settings();

 private:
  std::string invalid_elections() const;
};

// Describes one numeric field of NodeOptions.  `name` is the name of the field, its key in the
// [tunables] section of a configuration file and, with the prefix "log.", the name of the
// simulator's setting.  Values are in the setting's `unit`, and times are in nanoseconds.
struct NodeOptions::Setting {
  enum class Unit : std::uint8_t { kCount, kBytes, kTime };
  // The places in which a setting can be given by name.
  enum class Place : std::uint8_t { kConfiguration, kSimulator };

  struct Numbers {
    // The minimum.  NodeOptions::invalid() refuses a lower value.
    std::int64_t min = 1;
    // The maximum that can be set by name.  A program that sets the field directly may exceed it,
    // except for `window` and `key_positions`.
    std::int64_t max = 0;
    std::int64_t simulated_max = max;
    // The defaults in configuration files and in the simulator, if they differ from the default in
    // NodeOptions.
    std::optional<std::int64_t> configured;
    std::optional<std::int64_t> simulated;
    // The only place in which the setting exists.  Absent if it exists in both places.
    std::optional<Place> only_in;
  };

  std::string_view name;
  std::variant<std::size_t NodeOptions::*, Duration NodeOptions::*> field;
  Unit unit;
  Numbers numbers;
  // A description of the setting for operators.
  std::string_view text;

  bool is_in(Place place) const { return numbers.only_in.value_or(place) == place; }

  // Returns the setting's value in `options`, capped at the largest std::int64_t.
  std::int64_t value_in(const NodeOptions& options) const;
  void set(NodeOptions& options, std::int64_t value) const;

  // Returns options in which every setting has its default for `place`.
  static NodeOptions defaults(Place place);
};

}  // namespace holdfast
