#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/model/membership.h"
#include "protocol/model/types.h"
#include "protocol/replica/mesos_compat.h"

namespace holdfast {

// Who decides when a member runs for coordinator.  The same at every member of a log.
enum class Elections : std::uint8_t {
  kByApplication,  // the application on it, by Log::Writer::start()
  kByElector,      // the member itself (protocol/paxos/elector.h)
};

// Whether members may make an empty log theirs without an operator.
enum class AutoInitialise : std::uint8_t { kOff, kOn };

// Whether a member compares the end of its log with what others have
// (protocol/recovery/comparison.h).
enum class Comparisons : std::uint8_t { kOff, kOn };

// Everything one member is told before it starts.  A program fills it in; configuration files and
// the simulator set the numbers by name, with defaults of their own (settings()).
struct NodeOptions {
  // Whose member this is: stored in its directory at the first start, checked at every later one
  // and in every frame.  Both non-zero.
  std::uint64_t cluster = 1;
  std::uint64_t log = 1;
  NodeId self;
  // The members that founded the log.
  Membership membership{{NodeId{1}}};
  // This machine is none of them.  It keeps up with the log, and votes once a change of the members
  // names it.  `self` may be 0: it learns its id when it is to join (Node::Callbacks::invited),
  // and has to start again under that one.
  bool newcomer = false;
  // Where other machines, clients and browsers reach this one; newcomers need the first.
  std::string address;
  std::string client_address;
  std::string http_address;
  std::string grpc_address;
  // Newcomers: where some of the members are.
  std::vector<std::string> contacts;

  // Positions a coordinator may have written but not yet acknowledged.  1 to 4096.
  std::size_t window = 64;

  // The largest entry, in bytes.
  std::size_t entry_bytes_max = 1 << 20;

  // An append whose key is among the last so many positions is not appended again.  1 to 65536;
  // 40 to 56 bytes of memory each.  The same at every member.
  std::size_t key_positions = 16384;

  // How long a request waits for its answers before it is sent again; doubles up to the maximum.
  Duration resend_min = Duration::milliseconds(100);
  Duration resend_max = Duration::seconds(2);

  // How long an election, and each write of a coordinator, may take before it is given up.
  Duration election_deadline = Duration::seconds(10);
  Duration write_deadline = Duration::seconds(10);

  // A refused fill waits a random time in [backoff, 2 * backoff) before its next attempt: long
  // against the time of a message, so that one of two rivals finishes (Mesos: 100 ms).
  Duration backoff = Duration::milliseconds(100);

  // How often an idle coordinator tells what is chosen.
  Duration chosen_interval = Duration::milliseconds(500);

  // Catch-up: how long a replica waits for what is on its way before it asks, the pause between
  // two rounds of questions, and the bounds of one question.  `fetch_bytes_max` also bounds the
  // entries that a coordinator sends in one frame.
  Duration fetch_delay = Duration::milliseconds(50);
  Duration fetch_pause = Duration::milliseconds(1);
  std::size_t fetch_positions_max = 256;
  std::size_t fetch_bytes_max = 256 << 10;
  std::size_t fetches_in_flight = 4;

  // A voting member that catches up keeps so many bytes of what it fetched in memory, and writes
  // them in one piece (WriteBatch::apart).  0: they go with its votes, as they come.
  std::size_t fetched_apart_bytes = 0;

  // How many machines without a vote may learn from this one.
  std::size_t feeds_max = 8;

  // Positions a proposer fills at the same time.
  std::size_t fills_in_flight = 8;

  // An EMPTY member may become VOTING by itself once every member says it is EMPTY.  Off: the log
  // is initialised by an operator's command at every member, and the loss of all disks at once is
  // never taken for a first start.
  AutoInitialise auto_initialise = AutoInitialise::kOff;

  Comparisons comparisons = Comparisons::kOff;

  // Recovery: how long the others have to answer before they are asked again, the pause between two
  // attempts (a random time in [pause, 2 * pause)), and how long nothing may be heard of the
  // coordinator's progress before a recovering member runs ballots itself.
  Duration recovery_deadline = Duration::seconds(10);
  Duration recovery_pause = Duration::milliseconds(500);
  Duration close_deadline = Duration::seconds(3);

  // How long a member that starts waits for the others to say what they remember of it
  // (protocol/recovery/witness.h).  0: it does not ask, and announces nothing.
  Duration witness_deadline;

  // So many bytes, or a little more, may wait in memory for a disk that does not answer.  What
  // comes then is not taken: others send it again, and a coordinator takes no more appends.  As
  // many bytes of the latest entries stay in memory after they are written.
  std::size_t unwritten_bytes_max = 64 << 20;

  // Records deleted by one job after a truncation.
  std::size_t erase_records_max = 256;

  // Ballot rounds made durable by one write.
  std::uint64_t rounds_per_reservation = 16;

  // Requests that a replica may be serving from its disk at the same time; more are dropped, and
  // the members that sent them ask again.
  std::size_t reads_in_flight_max = 64;

  Elections elections = Elections::kByApplication;

  // The elector only.  A coordinator says that it is alive every `heartbeat_interval`; a member
  // that hears none for `election_timeout`, counted in whole intervals, runs after another random
  // wait of up to `election_timeout`.  The timeout must be long against a round trip and against
  // the pauses of a process that are not worth a change of coordinator.  Where the connection to
  // the coordinator ended, a member runs after a random wait of up to an eighth of it.
  Duration heartbeat_interval = Duration::milliseconds(100);
  Duration election_timeout = Duration::seconds(1);

  // The elector only: members in the order in which they should coordinate, the most preferred
  // first; those not named share the last place.  Empty: no preference.
  std::vector<NodeId> preference;

  // For tests only.
  MesosCompat mesos_compat;

  // What is wrong with these options, in words for the operator; empty when nothing is.
  std::string invalid() const;

  // What a member runs with if its configuration file has these options.  Files differ between
  // members, so none of their settings may change what the log means.
  NodeOptions as_deployed() const;

  // The catalogue of what is set by name, in options.cc.
  struct Setting;
  static std::span<const Setting> settings();

 private:
  std::string invalid_elections() const;
};

// A number of NodeOptions and its name: that of the field, of the key in [tunables], and, after
// "log.", of the simulator's setting.  Values are in its unit, times in nanoseconds.
struct NodeOptions::Setting {
  enum class Unit : std::uint8_t { kCount, kBytes, kTime };
  // Where it is set by name.
  enum class Place : std::uint8_t { kConfiguration, kSimulator };

  struct Numbers {
    // invalid() refuses less.
    std::int64_t min = 1;
    // The most that can be set by name.  Programs may go beyond, except with `window` and
    // `key_positions`.
    std::int64_t max = 0;
    std::int64_t simulated_max = max;
    // Defaults, where they are not those of NodeOptions.
    std::optional<std::int64_t> configured;
    std::optional<std::int64_t> simulated;
    // None: both places have it.
    std::optional<Place> only_in;
  };

  std::string_view name;
  std::variant<std::size_t NodeOptions::*, Duration NodeOptions::*> field;
  Unit unit;
  Numbers numbers;
  // What it is, for operators.
  std::string_view text;

  bool is_in(Place place) const { return numbers.only_in.value_or(place) == place; }

  // At most the largest std::int64_t.
  std::int64_t value_in(const NodeOptions& options) const;
  void set(NodeOptions& options, std::int64_t value) const;

  // Options with the defaults of that place.
  static NodeOptions defaults(Place place);
};

}  // namespace holdfast
