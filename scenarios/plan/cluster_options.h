#pragma once

// What of a simulated cluster can be chosen besides its world (sim/plan/options.h): the members'
// own settings, where they store, and what is broken on purpose.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/replica/options.h"

#include "sim/plan/options.h"

namespace holdfast::scenarios {

enum class StoreKind : std::uint8_t {
  kLevelDb,
  kMemory,
};

// Members that serve clients as in production (protocol/service), and those clients.
struct ClientSettings {
  // 1: the last node is no member, but the machine of all clients.
  std::int64_t on = 0;
  // Of each member.
  std::int64_t connections_max = 64;
  std::int64_t requests_max = 256;
  std::int64_t awaiting_max = 256;
  std::int64_t queue_bytes_max = 64 << 10;
  std::int64_t reserve_bytes = 2 << 20;
  // What the files of members with even numbers have for `key_positions`; 0: what the others have.
  std::int64_t even_key_positions = 0;
  // From `clocks_wrong_from` on, the wall clocks of the first `wrong_clocks` members are behind by
  // `clock_error`, or ahead if `clocks_ahead` is 1.
  std::int64_t wrong_clocks = 0;
  std::int64_t clocks_ahead = 0;
  Duration clock_error;
  Duration clocks_wrong_from;
  // For the judges `available` and `truthful`; the timeouts of clients are parts of it.
  Duration bound = Duration::seconds(3);
};

// The options that members have in common, with the defaults of simulated ones, and what else there
// is to choose.  member_options() fills in who a member is.
struct ClusterOptions : NodeOptions {
  ClusterOptions();

  StoreKind store = StoreKind::kLevelDb;
  // LevelDB's memtable: small ones are flushed and compacted within a run.
  std::int64_t write_buffer_bytes = 256 << 10;
  // See storage::LevelDbOptions.
  std::int64_t compact_after_erased = 10'000;
  std::int64_t compact_after_bytes = 8 << 20;
  // 0: LevelDB runs without the Env that syncs directories.  It then loses acknowledged writes on a
  // strict disk, which the testbed must notice.
  std::int64_t directory_sync = 1;
  // 1: the canary.  Each node answers before its commit is durable, which the testbed must notice.
  std::int64_t canary = 0;
  // 1: an application goes on with its writer after a refused write, until it is told that it is
  // not elected.  Careless, and allowed.
  std::int64_t careless_clients = 0;

  // The first position of the log: keys change their width and old releases their sign at 2^31,
  // 2^32 and 10^10.
  std::uint64_t first_position = 0;

  // So many of the last nodes are no members at first.
  std::int64_t newcomers = 0;

  // The elector only.  0: no preference.  Else the members coordinate in the order of their ids,
  // beginning with this one and going round.
  std::int64_t preferred = 0;

  // What the judge of steadiness objects to (properties/liveness/steady.h); 0: to nothing.
  std::int64_t elections_max = 0;
  Duration leaderless_max;

  // 1: it objects to members that keep too much in memory for their disks, or on them.  Not where
  // resends are frequent: a member also asks itself again, and its answers wait as well.
  std::int64_t judges_disks = 0;

  // 1: it objects to different learned values that nobody has noticed by the end of the run.
  std::int64_t judges_conflicts = 0;

  ClientSettings clients;

  // Of all settings.
  bool operator==(const ClusterOptions& other) const;
};

// Chooses every setting anew for a seed, over orders of magnitude.
ClusterOptions draw_cluster_options(std::uint64_t seed);

// Of the nodes of a world, those that are or may become members: the first ones.
inline int members_in(const sim::WorldOptions& world, const ClusterOptions& cluster) {
  return static_cast<int>(world.nodes - cluster.clients.on);
}

// The settings of one member.  Requires: 1 <= nodes.
NodeOptions member_options(const ClusterOptions& options, int nodes, NodeId self);

// Empty, or the first thing wrong and what to do.
std::string validate(const ClusterOptions& options);

// Name and value of each setting, as set_option() reads them.
std::vector<std::pair<std::string, std::string>> list_options(const ClusterOptions& options);

// One line per setting: name, value with unit, what it is.
std::string describe(const ClusterOptions& options);

// Returns what is wrong, or nothing.
std::string set_option(ClusterOptions& options, std::string_view name, std::string_view value);

// The same for a name that may be the world's or the cluster's.
std::string set_option(sim::WorldOptions& world,
                       ClusterOptions& cluster,
                       std::string_view name,
                       std::string_view value);

}  // namespace holdfast::scenarios
