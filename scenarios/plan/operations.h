#pragma once

// The workload of a simulated run: a list of operations that applications and clients perform at
// given times.  The plan of a run (run_plan.h) holds this list and the list of faults.  Operations
// are generated from a seed or by the property-testing library RapidCheck.  They are removed when a
// failing run is minimised, and are saved as text with the plan (plan_file.h).

#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "sim/plan/options.h"
#include "sim/plan/topology.h"

namespace holdfast::scenarios {

enum class OperationKind : std::uint8_t {
  kElect = 1,      // Starts the node's Log::Writer, which runs a leader election.
  kAppend = 2,     // Appends `arg` entries at once, after starting the node's writer if necessary.
  kTruncate = 3,   // Truncates all but the last `arg` acknowledged positions.
  kRead = 4,       // Reads the last `arg` positions known to be chosen, or all if `arg` is 0.
  kCatchUp = 5,    // Fetches missing entries from other members, then reads the whole log.
  kRetry = 6,      // Repeats `arg` earlier appends with their idempotency keys.
  kBarrier = 7,    // Waits until the node has all acknowledged entries, then reads the whole log.
  kAwait = 8,      // Waits for the highest position acknowledged to any client, then reads it.
  kCopy = 9,       // Like kCatchUp, but starts over if unread entries get truncated.
  kOversize = 10,  // Appends an entry that is `arg` bytes too large, which must be refused.
  kStranger = 11,  // The nodes get frames of another cluster or log; `arg` picks them.
  // Asks the coordinator (the leader), if there is one, to change the member list to `members`.
  kChange = 12,

  // The kinds from kCall to kStop need a run with clients (ClientSettings).  The clients run on a
  // separate machine, and `node` is the member that they contact first.
  kCall = 13,          // `arg` clients connect, append one entry each, and disconnect.
  kCallAgain = 14,     // A client repeats `arg` earlier appends with their idempotency keys.
  kStream = 15,        // A client has `arg` appends in flight on one connection.
  kCallTruncate = 16,  // A client truncates all but the last `arg` acknowledged positions.
  kTail = 17,          // `arg` clients each choose a member and keep reading new entries.
  kTailAt = 18,        // Like kTail, but all of the clients read at `node`.
  kLeave = 19,         // `arg` of the clients from kTail or kTailAt disconnect.
  kStall = 20,         // A client sends `arg` reads to `node` and never reads the answers.
  kHandOver = 21,      // A client asks the coordinator to hand its role over to `node`.
  kBlockName = 22,     // Name look-ups for `node` hang for `arg` ms.
  kBlockLog = 23,      // The consumer of the node's diagnostic log output hangs for `arg` ms.
  kStop = 24,          // The node is told to shut down, and is then restarted.

  // kAsk and kStrike need a run in which a user's state machine runs on the members
  // (scenarios/cluster/state_machines.h).  In kAsk, a client sends a call to the state machine, and
  // contacts `node` first.  Operation::call names the call, Operation::key is the key that the call
  // acts on, and `arg` seeds the call's random numbers.
  kAsk = 25,
  // The node loses power when it next reaches a selected crash point.  A crash point is a named
  // place in the state machine's code (Host::moment() in protocol/host.h).  If `arg` is 1, all
  // crash points are selected; a higher value selects a pseudo-random third of them.
  kStrike = 26,

  // kUpgrade and kDowngrade need a run with an earlier release (scenarios/cluster/rollout.h).  From
  // its next start on, the node runs the current code (kUpgrade) or the earlier release
  // (kDowngrade).  Unless `arg` is 0, the node's process is ended immediately.
  kUpgrade = 27,
  kDowngrade = 28,

  // The kinds up to kFind need a run with clients.  In kRetain, the operator
  // (scenarios/cluster/operator.h) protects the last `arg` acknowledged positions by a hold, and
  // then sets or removes a limit on the age or size of the log.
  kRetain = 29,

  // Commands of the operator.  The first three need a run with newcomers.
  kMemberAdd = 30,       // Adds `arg` machines, from `node` on, as members.
  kMemberReplace = 31,   // Replaces the member `arg` with the machine `node`.
  kMemberRemove = 32,    // Removes the member `node`.
  kMemberMove = 33,      // Lists the member `node` under one of its two names.
  kMemberMistype = 34,   // Adds or moves `node` with a wrong address; `arg` picks the mistake.
  kMemberCancel = 35,    // Cancels the change of members that is under way.
  kHold = 36,            // Holds the last `arg` acknowledged positions; `node` picks the name.
  kRelease = 37,         // Releases a hold; `node` picks the name.
  kSteerListeners = 38,  // Disconnects a listener of `node`, or changes the upstreams of `node`.

  kRevoke = 39,  // A client appends, loses its role, and appends again on the same connection.
  kFind = 40,    // A client reads entries at `node`, and searches there for one of their times.

  // The kinds from kAppendKeyless to kRescue need no clients.
  kAppendKeyless = 41,  // Appends one entry without an idempotency key.
  kFollow = 42,         // Takes `arg` batches from a Follower that starts at the log's beginning.
  kCopyAtOnce = 43,     // Like kCopy, but by one call of Log::Reader::copy().
  // Merges copies of the disks of `node` and of some other machines, which `arg` picks, as if all
  // other disks were lost.  The cluster is not affected.
  kRescue = 44,

  // The remaining kinds need a run with clients.  These five are calls of the gRPC API at `node`.
  kRpcAppend = 45,    // `arg` clients append one entry each.
  kRpcStream = 46,    // A client sends `arg` entries in one stream.
  kRpcRead = 47,      // A client reads about the last `arg` positions, in one of several ways.
  kRpcTail = 48,      // Like kRpcRead, but the client also waits for new entries.
  kRpcTruncate = 49,  // A client truncates all but the last `arg` acknowledged positions.

  kBackup = 50,         // The operator takes a backup, and restores it on a spare machine.
  kShowRetention = 51,  // The operator asks `node` first for the limits and holds.
  kRenumber = 52,       // The operator moves `node` (`arg` 2: all) after a loss of address.
  kBadRequest = 53,     // A client sends `node` a request that must be refused; `arg` picks it.
  kCallLarge = 54,      // A client appends one entry of `arg` KiB.

  // These two need no clients.  The coordinator's application performs them.
  kAppendLarge = 55,  // Appends one entry of `arg` KiB.
  kBurst = 56,        // Appends `arg` entries of a few bytes in one call.

  // Needs clients.  For `arg` ms, `node` accepts new connections from other machines of the log and
  // never reads them, as a proxy without its server does.  Connections that exist go on working.
  kMute = 57,

  // Needs a run with an earlier release.  The coordinator, whichever release it runs, finishes an
  // upgrade: it raises the log to the format `arg`, or to the newest one that it has.
  kFinish = 58,

  // Needs clients.  From its next start on, `node` has the MemberFile `arg`.
  kConfigure = 59,
};

// The variants of a member's configuration file.  Any other number stands for the usual file.
enum class MemberFile : std::uint32_t { kUsual = 0, kWithoutRoles = 1, kWithLargeEntries = 2 };

// The entry_bytes_max of MemberFile::kWithLargeEntries.
inline constexpr std::uint32_t kLargeEntryKibibytes = 128;

// True for the kinds that a run with clients performs on the clients' machine or on a server.
constexpr bool is_for_clients(OperationKind kind) {
  if (kind == OperationKind::kMute || kind == OperationKind::kConfigure) return true;
  return kind >= OperationKind::kCall && kind < OperationKind::kAppendLarge &&
         (kind < OperationKind::kAppendKeyless || kind > OperationKind::kRescue);
}

// True for the kinds that need a run with an earlier release.
constexpr bool is_for_rollout(OperationKind kind) {
  return kind == OperationKind::kUpgrade || kind == OperationKind::kDowngrade ||
         kind == OperationKind::kFinish;
}

struct Operation {
  // Simulated time since the start of the run.
  Duration at;
  // The node whose application performs the operation.  Nothing happens if the node is down.
  NodeId node;
  OperationKind kind = OperationKind::kAppend;
  std::uint32_t arg = 1;
  // The new member list.  Used only by kChange.
  sim::NodeSet members{};
  // The name of the call and its key, both without spaces.  Used only by kAsk.
  std::string call = {};
  std::string key = {};
  // Used only by kAsk.  Writes with the same number come from one client, if that client is free.
  // With 0, the call has a client of its own.
  std::uint32_t client = 0;

  bool operator==(const Operation&) const = default;
};

// How often one kind of call to a user's state machine ended in each way, as its clients saw it.
// The attempts of a call count as one call.
struct CallCount {
  std::string name;
  std::uint64_t ok = 0;
  std::uint64_t failed = 0;
  std::uint64_t unknown = 0;
};

// Formats an operation, for example as "append at=1500ms node=2 arg=3" or "change at=2s node=1
// members=1,2,4".
std::string to_string(const Operation& operation);
std::ostream& operator<<(std::ostream& out, const Operation& operation);

// Parses the format of to_string().  On failure, returns nullopt and sets `error` to a message that
// says what is wrong and how to fix it.
std::optional<Operation> parse_operation(std::string_view line, std::string& error);

// How often each kind of operation is generated.  Each duration is the mean time between two
// operations of that kind; 0 turns the kind off.
struct WorkloadOptions {
  Duration appends_every = Duration::milliseconds(40);
  Duration elections_every = Duration::seconds(2);
  Duration truncations_every = Duration::seconds(1);
  Duration reads_every = Duration::milliseconds(500);
  Duration catchups_every = Duration::seconds(1);
  Duration retries_every;
  Duration barriers_every;
  Duration awaits_every;
  Duration copies_every;
  Duration oversizes_every;
  Duration strangers_every;
  std::uint32_t burst_max = 8;
  // The share of writes and elections, in parts per million, that are given to one favoured node.
  // The rest go to random nodes, which thereby compete with the favoured node for the role of
  // coordinator.
  std::int64_t favourite_ppm = 800'000;
};

WorkloadOptions draw_workload(std::uint64_t seed, Duration length);

// Returns the single operation that is performed during a fault of the kind sim::FaultKind::kPhase,
// which blocks some links for a period.  `arg` is the argument of that fault, and selects the
// operation.
Operation phase_operation(std::int64_t nodes, std::int64_t arg);

// Generates the operations of a run, sorted by time.  All of them come before world.length.
std::vector<Operation> draw_operations(const sim::WorldOptions& world,
                                       const WorkloadOptions& workload);

}  // namespace holdfast::scenarios
