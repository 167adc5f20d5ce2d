#pragma once

// The settings of a simulated cluster: the members' options, their kind of store, and bugs that are
// planted on purpose.  The settings of the simulated network, clocks and disks are in
// sim/plan/options.h.

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/lowered_limits.h"
#include "protocol/env/time.h"

#include "protocol/model/member_list.h"
#include "protocol/replica/options.h"

#include "sim/plan/options.h"

namespace holdfast::scenarios {

enum class StoreKind : std::uint8_t {
  kLevelDb,
  kMemory,
};

// Settings for runs in which the members serve simulated clients with the production code in
// protocol/server.
struct ClientSettings {
  // If 1, the run has clients.  They all run on the last node, which is then not a member.
  std::int64_t on = 0;
  // The limits of each member: client connections, requests in progress, waiting reads, bytes of
  // answers queued for one client, and the free space below which a disk counts as low.
  std::int64_t connections_max = 64;
  std::int64_t requests_max = 256;
  std::int64_t awaiting_max = 256;
  std::int64_t queue_bytes_max = 64 << 10;
  std::int64_t reserve_bytes = 2 << 20;
  // If not 0, members with even ids use this value for NodeOptions::key_positions (for how many
  // positions idempotency keys are remembered), so that the members' configurations differ.
  std::int64_t even_key_positions = 0;
  // If 1, all members remember only NodeOptions::key_positions keys, so that short runs forget
  // some.
  std::int64_t forgets_keys = 0;
  // From the time `clocks_wrong_from` on, the wall clocks of the first `wrong_clocks` members are
  // behind by `clock_error`, or ahead by that much if `clocks_ahead` is 1.
  std::int64_t wrong_clocks = 0;
  std::int64_t clocks_ahead = 0;
  Duration clock_error;
  Duration clocks_wrong_from;
  // If not 0, the founders begin with directories restored from a backup with this number of
  // entries.
  std::int64_t restored_entries = 0;
  // If not 0, the run is one of scenarios/restores: an operator restores the log this number of
  // times while clients run.
  std::int64_t restores = 0;
  // How long the cluster may take to settle after a fault begins or ends.  After that time, the
  // simulator checks that appends succeed and that status reports are correct.  The clients'
  // timeouts are fractions of this time.
  Duration bound = Duration::seconds(3);

  // If 1, the members run holdfast-sim's own service (catalog/swarm.h).
  std::int64_t has_class = 0;
  // For the test of a user's service: the fields of ReplicatorSettings
  // (protocol/service/replicator.h).  0 leaves the value of production.
  std::int64_t snapshot_after_bytes = 0;
  std::int64_t piece_bytes = 0;
  std::int64_t spool_memory_bytes = 0;
  std::int64_t sessions = 0;
  std::int64_t backlog_max = 0;
  std::int64_t compares = 0;
  std::int64_t check_ms = 0;
  std::int64_t outage_ms = 0;
  // If 1, the machines begin with the earlier release of the user's service class, if the test has
  // one.
  std::int64_t upgrades = 0;

  // If 1, stores, links, servers and clients have the limits and timeouts of production, and not
  // those that follow from the fields above.
  std::int64_t is_production = 0;
  // Pace::window_bytes_min (protocol/link/pacer.h).  A low value splits even small frames.
  std::int64_t link_window_bytes = 16 << 10;
};

// The options that all members share, with defaults for simulation, and the other settings of the
// cluster.  member_options() adds the identity of one member.
struct ClusterOptions : NodeOptions {
  ClusterOptions();

  StoreKind store = StoreKind::kLevelDb;
  // The size of LevelDB's memtable.  With a small memtable, flushes and compactions happen even in
  // a short run.
  std::int64_t write_buffer_bytes = 256 << 10;
  // The store makes LevelDB compact the range of deleted keys after this many deletions, or once
  // this many bytes of table files hold only deleted records (see storage/leveldb_store.h).
  std::int64_t compact_after_erased = 10'000;
  std::int64_t compact_after_bytes = 8 << 20;
  // The size of a batch of entries that the store keeps as one record, and how many bytes of
  // records it writes between two summaries of its contents (see storage/leveldb_store.h).
  std::int64_t run_bytes = 1 << 10;
  std::int64_t summary_bytes = 2 << 10;
  // If 0, LevelDB runs without our leveldb::Env that syncs directories.  On a simulated disk that
  // requires those syncs, it then loses acknowledged writes, which the simulator must detect.
  std::int64_t directory_sync = 1;
  // If 1, turns on a planted bug that the simulator must detect: each node answers before its
  // commit is durable.
  std::int64_t canary = 0;
  // If 1, an application keeps using its Log::Writer after a refused write, until the writer
  // reports that the node is not the elected leader.  This is careless, but the API allows it.
  std::int64_t careless_clients = 0;

  // If not 0, the coordinator's application appends at this interval, from the start of the run
  // until every machine has read the log.
  Duration steady_load;

  // The first position of the log.  A value just below 2^31, 2^32 or 10^10 makes the run cross that
  // number.  At these numbers the storage keys, which encode positions, change their width.
  std::uint64_t first_position = 0;

  // The format of the directories with which the founders begin (older_directories.h).  A log that
  // is restored or initialises itself always has the newest format.
  std::uint32_t first_format = kNewestFormat;
  // If not 0, and `first_format` is not the newest, member 1 begins with this format instead.
  std::uint32_t odd_format = 0;

  // The number of nodes, counted from the last one, that are not members at the start of the run.
  std::int64_t newcomers = 0;

  // Applies only if the coordinator (the leader) is elected automatically.  The members are
  // preferred as coordinator in the order of their ids, starting at this id and wrapping around.  0
  // means no preference.
  std::int64_t preferred = 0;

  // The judge `recovery_time` objects at this share of its bounds.  A low value finds the seeds
  // that come closest to them.
  std::int64_t recovery_percent = 100;

  // If 1, the simulator reports a violation when a member has too much data in memory waiting to be
  // written, or uses too much disk space.  Do not use this in runs with short resend intervals.  A
  // member also resends protocol requests to itself, and the queued answers to those would count as
  // waiting data.
  std::int64_t judges_disks = 0;

  // If 1, a second process starts on each copy that is taken of a disk
  // (cluster/copies/running_copy.h).
  std::int64_t copies_run = 0;

  // If 1, half of the boots get NodeOptions::previous_boot, whatever has ended the boot before, and
  // whatever has happened to the disk since.
  std::int64_t boots_continue = 0;

  // If not 0, an empty machine takes the address of member 1 at this time, recovers in its place,
  // and is switched off.  The original keeps running.  Runs with clients ignore this setting.
  Duration stand_in_at;

  // If 1, the simulator checks that members detect disagreement.  If two members consider different
  // values chosen for one position, some member must have noticed that by the end of the run.
  std::int64_t judges_conflicts = 0;

  ClientSettings clients;

  // If not 0, ordinary appends have at most this size, however high `entry_bytes_max` is.
  std::int64_t usual_entry_bytes = 0;

  // If 1, the judges `traffic` and `timely` apply (cluster/link_watch.h), and the operator's last
  // commands are left out.  Only runs with clients use this setting.
  std::int64_t judges_links = 0;

  // If 1, each boot of each machine has its own, lower values of some settings (options_of_boot()).
  std::int64_t settings_vary = 0;

  LimitValues limits{};

  // If 1, faults may damage the members' files, and the members repair them.
  std::int64_t repairs = 0;

  // Returns the size up to which ordinary appends are drawn.
  std::size_t drawn_bytes_max() const {
    return usual_entry_bytes == 0 ? entry_bytes_max : static_cast<std::size_t>(usual_entry_bytes);
  }

  // Returns the format of the directory with which the founder `id` begins.
  std::uint32_t first_format_of(NodeId id) const {
    const bool is_odd = id == NodeId{1} && odd_format != 0 && first_format != kNewestFormat;
    return is_odd ? std::max(odd_format, kUnstatedFormat) : first_format;
  }

  // Compares all settings.
  bool operator==(const ClusterOptions& other) const;
};

// Chooses a random value for every setting from the seed.  The values range over orders of
// magnitude.
ClusterOptions draw_cluster_options(std::uint64_t seed);

// Chooses the settings that matter in long logs: the store's batches and summaries, the scrub, the
// freeing of disk space, the catch-up window and the lowered limits.
void draw_long_log_options(std::uint64_t seed, ClusterOptions& options);

// Lets about a tenth of the seeds begin with the directories of an earlier release.
void draw_first_formats(std::uint64_t seed, ClusterOptions& options);

// Returns the number of nodes that are members or may become members.  These are the nodes with the
// lowest ids.
inline int members_in(const sim::WorldOptions& world, const ClusterOptions& cluster) {
  return static_cast<int>(world.nodes - cluster.clients.on);
}

// Returns the options of the member `self`.  Requires: 1 <= nodes.
NodeOptions member_options(const ClusterOptions& options, int nodes, NodeId self);

// Returns the settings of the boot that `key` stands for.  They differ as on machines whose
// configuration files are edited one after the other.
ClusterOptions options_of_boot(const ClusterOptions& options, std::uint64_t key);

// Returns an empty string if the options are valid, otherwise the first problem and how to fix it.
std::string validate(const ClusterOptions& options);

// Returns the name and value of each setting, in the form that set_option() accepts.
std::vector<std::pair<std::string, std::string>> list_options(const ClusterOptions& options);

// Returns one line per setting, with its name, its value and unit, and its description.
std::string describe(const ClusterOptions& options);

// Changes the setting `name`.  Returns an error message, or an empty string on success.
std::string set_option(ClusterOptions& options, std::string_view name, std::string_view value);

// Like the function above, but `name` may be a setting of the simulated world (network, clocks and
// disks) or of the cluster.
std::string set_option(sim::WorldOptions& world,
                       ClusterOptions& cluster,
                       std::string_view name,
                       std::string_view value);

}  // namespace holdfast::scenarios
