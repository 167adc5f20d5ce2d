#pragma once

// The faults of a run, represented as plain values.  A list of them can be generated from a seed,
// written to a file, edited and shrunk.  kFaultCatalogue describes each kind of fault and the
// meaning of its fields; World (world.h) injects the faults.

#include <array>
#include <cstddef>
#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

#include "sim/plan/role.h"
#include "sim/plan/topology.h"

namespace holdfast::sim {

// The numbers of the fault kinds are hashed into a run's fingerprint (the hash of all its events),
// so never reuse a number.
#define HOLDFAST_FAULTS(X) \
  X(kCut, 1)               \
  X(kIsolate, 2)           \
  X(kSplit, 3)             \
  X(kBridge, 4)            \
  X(kRing, 5)              \
  X(kFreeze, 6)            \
  X(kPhase, 7)             \
  X(kClog, 8)              \
  X(kSwizzle, 9)           \
  X(kLoss, 10)             \
  X(kDuplicate, 11)        \
  X(kCorrupt, 12)          \
  X(kCrashLost, 20)        \
  X(kCrashPrefix, 21)      \
  X(kCrashTorn, 22)        \
  X(kRestart, 23)          \
  X(kPause, 24)            \
  X(kSlow, 25)             \
  X(kCrashInWrite, 26)     \
  X(kDrift, 30)            \
  X(kJump, 31)             \
  X(kOpenError, 40)        \
  X(kReadError, 41)        \
  X(kWriteError, 42)       \
  X(kSyncError, 43)        \
  X(kDirectoryError, 44)   \
  X(kDiskFull, 45)         \
  X(kDiskStall, 46)        \
  X(kDiskSlow, 47)         \
  X(kWipe, 48)             \
  X(kCrashSectors, 60)     \
  X(kCrashStretched, 61)   \
  X(kBitFlip, 62)          \
  X(kStaleCopy, 63)        \
  X(kOverwrite, 64)        \
  X(kCutFile, 65)          \
  X(kBadSector, 66)

enum class FaultKind : std::uint8_t {
#define HOLDFAST_FAULT_ENUMERATOR(name, number) name = number,
  HOLDFAST_FAULTS(HOLDFAST_FAULT_ENUMERATOR)
#undef HOLDFAST_FAULT_ENUMERATOR
};

// A group of fault kinds that is enabled or disabled as a whole for a run.
enum class FaultClass : std::uint8_t {
  kCuts,
  kFreezes,
  kPhases,
  kClogs,
  kBursts,
  kCrashes,
  kPauses,
  kClocks,
  kDisks,
  kWipes,
  kBeyond,  // Faults that the protocol does not promise to survive.
};
inline constexpr std::size_t kFaultClassCount = 11;

// Says which field of Fault::group a kind of fault uses.
enum class GroupMeaning : std::uint8_t { kNone, kNodes, kLinks, kKey };

// Says what Fault::arg means for a kind of fault.
enum class ArgMeaning : std::uint8_t { kNone, kDirection, kVariant, kCount, kPpm, kPercent, kTime };

// The values of Fault::arg for faults that act on the links of their target.
enum class Direction : std::uint8_t { kOut = 0, kIn = 1, kBoth = 2 };

struct FaultInfo {
  FaultKind kind;
  FaultClass fault_class;
  // The name used in reports and in plan files, which store the options, faults and operations of
  // one run.
  std::string_view name;
  bool targeted;
  bool lasts;
  GroupMeaning group;
  ArgMeaning arg;
  std::int64_t arg_min;
  std::int64_t arg_max;
  std::string_view description;
};

inline constexpr std::size_t kFaultKindCount = 37;
extern const std::array<FaultInfo, kFaultKindCount> kFaultCatalogue;

// Returns true for the faults that damage stored files.  With Profile::kDefault, they happen only
// where NodeFactory::may_damage() allows them.
constexpr bool is_damage(FaultKind kind) {
  return kind == FaultKind::kBitFlip || kind == FaultKind::kOverwrite ||
         kind == FaultKind::kCutFile || kind == FaultKind::kBadSector;
}

const FaultInfo& info(FaultKind kind);
std::optional<FaultKind> fault_kind_named(std::string_view name);

// Returns the kind's index in kFaultCatalogue, for use in arrays of counters.
std::size_t catalogue_index(FaultKind kind);

// The target of a fault: no single node, a specific node, or a node that has the given role (such
// as leader) when the fault fires.
using Target = std::variant<std::monostate, NodeId, Role>;

// The nodes, links or random seed (`key`) that a fault uses in addition to its target.  Each kind
// of fault uses at most one of the three.
struct Group {
  NodeSet nodes{};
  LinkSet links{};
  // The seed for the fault's random choices.
  std::uint64_t key = 0;

  bool empty() const { return *this == Group(); }

  bool operator==(const Group&) const = default;
};

struct Fault {
  FaultKind kind = FaultKind::kCut;
  // The fault's start time, measured from the start of the run.
  Duration at;
  // How long the fault lasts, if its kind has a duration.  For a crash, how long the node stays
  // down.
  Duration duration;
  Target target;
  Group group{};
  std::int64_t arg = 0;

  bool operator==(const Fault&) const = default;
};

// Returns the hash that seeds the fault's random decisions.  It depends only on the fault's own
// fields, so removing another fault from the plan does not change those decisions.
std::uint64_t identity(const Fault& fault);

// Formats the fault as in a plan file: "crash_torn at=1500ms for=200ms target=coordinator n=2".
std::string to_string(const Fault& fault);
std::ostream& operator<<(std::ostream& out, const Fault& fault);

std::string_view name_of(FaultClass fault_class);
std::string_view name_of(Role role);
std::string to_string(const Target& target);

// Returns an empty string if the fault is valid in a simulation with `nodes` nodes.  Otherwise
// returns a message that says what is wrong and how to fix it.
std::string validate(const Fault& fault, int nodes);

}  // namespace holdfast::sim
