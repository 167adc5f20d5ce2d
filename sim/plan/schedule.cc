#include "sim/plan/schedule.h"

#include <algorithm>
#include <array>
#include <span>

#include "protocol/env/check.h"

#include "sim/plan/keyed_random.h"
#include "sim/plan/topology.h"

namespace holdfast::sim {
namespace {

struct WeightedKind {
  FaultKind kind;
  std::uint32_t weight;
};

using K = FaultKind;

std::span<const WeightedKind> kinds_of(FaultClass fault_class) {
  static constexpr std::array kCuts{WeightedKind{K::kCut, 4},
                                    WeightedKind{K::kIsolate, 3},
                                    WeightedKind{K::kSplit, 3},
                                    WeightedKind{K::kBridge, 1},
                                    WeightedKind{K::kRing, 1}};
  static constexpr std::array kFreezes{WeightedKind{K::kFreeze, 1}};
  static constexpr std::array kPhases{WeightedKind{K::kPhase, 1}};
  static constexpr std::array kClogs{WeightedKind{K::kClog, 2}, WeightedKind{K::kSwizzle, 1}};
  static constexpr std::array kBursts{
      WeightedKind{K::kLoss, 2}, WeightedKind{K::kDuplicate, 2}, WeightedKind{K::kCorrupt, 1}};
  static constexpr std::array kCrashes{WeightedKind{K::kCrashLost, 4},
                                       WeightedKind{K::kCrashPrefix, 2},
                                       WeightedKind{K::kCrashTorn, 2},
                                       WeightedKind{K::kCrashSectors, 1},
                                       WeightedKind{K::kCrashStretched, 1},
                                       WeightedKind{K::kRestart, 3}};
  static constexpr std::array kPauses{WeightedKind{K::kPause, 3}, WeightedKind{K::kSlow, 2}};
  static constexpr std::array kClocks{WeightedKind{K::kDrift, 1}, WeightedKind{K::kJump, 1}};
  static constexpr std::array kDisks{WeightedKind{K::kOpenError, 1},
                                     WeightedKind{K::kReadError, 1},
                                     WeightedKind{K::kWriteError, 2},
                                     WeightedKind{K::kSyncError, 2},
                                     WeightedKind{K::kDirectoryError, 1},
                                     WeightedKind{K::kDiskFull, 2},
                                     WeightedKind{K::kDiskStall, 2},
                                     WeightedKind{K::kDiskSlow, 2}};
  static constexpr std::array kWipes{WeightedKind{K::kWipe, 1}};
  static constexpr std::array kBeyond{WeightedKind{K::kBitFlip, 1}, WeightedKind{K::kStaleCopy, 1}};
  switch (fault_class) {
    case FaultClass::kCuts:
      return kCuts;
    case FaultClass::kFreezes:
      return kFreezes;
    case FaultClass::kPhases:
      return kPhases;
    case FaultClass::kClogs:
      return kClogs;
    case FaultClass::kBursts:
      return kBursts;
    case FaultClass::kCrashes:
      return kCrashes;
    case FaultClass::kPauses:
      return kPauses;
    case FaultClass::kClocks:
      return kClocks;
    case FaultClass::kDisks:
      return kDisks;
    case FaultClass::kWipes:
      return kWipes;
    case FaultClass::kBeyond:
      return kBeyond;
  }
  HOLDFAST_UNREACHABLE("a fault class without kinds");
}

// Each random decision about a fault uses its own number from this list to draw from the fault's
// random key, so that the decisions are independent.
enum Decision : std::uint64_t {
  kGap,
  kKind,
  kLength,
  kAim,
  kWho,
  kGroup,
  kArg,
  kMode,
  kLead,
  kInWrite,
};

class Drawing {
 public:
  explicit Drawing(const WorldOptions& options)
      : options_(options),
        random_(KeyedRandom(options.seed).at("faults")) {}

  std::vector<Fault> all();
  Fault draw_fault(FaultKind kind, Duration at, KeyedRandom key) const;

 private:
  void draw_class(FaultClass fault_class, Duration every);
  void draw_phases();
  void draw_copies();
  void add_crash(Fault fault, KeyedRandom key);
  void add_wipe(const Fault& fault, KeyedRandom key);
  Duration draw_length(KeyedRandom key) const;
  Target draw_target(KeyedRandom key) const;
  Group draw_group(const FaultInfo& kind, KeyedRandom key) const;
  std::int64_t draw_arg(const FaultInfo& kind, KeyedRandom key) const;
  std::int64_t draw_time_arg(FaultKind kind, KeyedRandom key) const;
  LinkSet draw_held_links(KeyedRandom key) const;
  NodeSet draw_side(KeyedRandom key) const;

  int nodes() const { return static_cast<int>(options_.nodes); }

  const WorldOptions& options_;
  KeyedRandom random_;
  std::vector<Fault> faults_;
};

Duration Drawing::draw_length(KeyedRandom key) const {
  return log_uniform(
      key.draw(kLength), options_.schedule.fault_length_min, options_.schedule.fault_length_max);
}

Target Drawing::draw_target(KeyedRandom key) const {
  if (!chance(key.draw(kAim), options_.schedule.role_ppm)) {
    return node_at(static_cast<unsigned>(below(key.draw(kWho), nodes())));
  }
  constexpr std::array<std::uint32_t, 4> kWeights{5, 2, 2, 3};
  return static_cast<Role>(weighted(key.draw(kWho), kWeights));
}

// Draws at least one node, and at most all but one.  Small sets are as likely as large ones.
NodeSet Drawing::draw_side(KeyedRandom key) const {
  if (nodes() == 1) return NodeSet::first(1);
  const KeyedRandom members = key.at(kGroup);
  const auto size = static_cast<int>(uniform(members.draw(100), 1, nodes() - 1));
  NodeSet side;
  for (std::uint64_t attempt = 0; side.size() < size; ++attempt) {
    side = side |
           NodeSet::of(node_at(static_cast<unsigned>(below(members.draw(attempt + 200), nodes()))));
  }
  return side;
}

LinkSet Drawing::draw_held_links(KeyedRandom key) const {
  const NodeSet everybody = NodeSet::first(nodes());
  const KeyedRandom links = key.at(kGroup);
  // A quarter of the draws select all links from one node, or all links to one node.
  const std::uint64_t shape = below(links.draw(), 8);
  const NodeSet one = NodeSet::of(node_at(static_cast<unsigned>(below(links.draw(1), nodes()))));
  if (shape == 0) return links_from_to(one, everybody);
  if (shape == 1) return links_from_to(everybody, one);
  LinkSet held;
  for_each_link(links_from_to(everybody, everybody), [&](NodeId from, NodeId to) {
    const std::uint64_t draw = links.at(from.value).draw(to.value);
    if (chance(draw, options_.schedule.phase_links_ppm)) held.add(from, NodeSet::of(to));
  });
  return held;
}

Group Drawing::draw_group(const FaultInfo& kind, KeyedRandom key) const {
  switch (kind.group) {
    case GroupMeaning::kNone:
      return {};
    case GroupMeaning::kKey:
      return {.key = key.draw(kGroup)};
    case GroupMeaning::kNodes: {
      // An empty group stands for all other nodes.  Half of the faults on one node's links get it,
      // and so affect all links of that node.
      const bool everybody = kind.targeted && kind.kind != K::kBridge;
      if (everybody && chance(key.draw(kMode), 500'000)) return {};
      return {.nodes = draw_side(key)};
    }
    case GroupMeaning::kLinks:
      if (kind.kind != K::kPhase && chance(key.draw(kMode), 500'000)) return {};
      return {.links = draw_held_links(key)};
  }
  HOLDFAST_UNREACHABLE("a meaning of a group without a draw");
}

std::int64_t Drawing::draw_time_arg(FaultKind kind, KeyedRandom key) const {
  if (kind == K::kJump) {
    return log_uniform(key.draw(kArg), Duration::milliseconds(1), Duration::seconds(600)).ns();
  }
  return log_uniform(key.draw(kArg), Duration::microseconds(10), Duration::milliseconds(200)).ns();
}

std::int64_t Drawing::draw_arg(const FaultInfo& kind, KeyedRandom key) const {
  switch (kind.arg) {
    case ArgMeaning::kNone:
      return 0;
    case ArgMeaning::kDirection:
      return uniform(key.draw(kArg), 0, 2);
    case ArgMeaning::kVariant:
      // The argument selects how a ring-shaped partition cuts links: in both directions (0) or in
      // one (1).  With three or fewer nodes the first kind would cut no link, so the second is
      // used.
      return nodes() <= 3 ? 1 : uniform(key.draw(kArg), 0, 1);
    case ArgMeaning::kCount:
      if (kind.kind == K::kDiskFull) return log_uniform(key.draw(kArg), 1, 100'000);
      if (kind.kind == K::kDiskSlow) return log_uniform(key.draw(kArg), 2, 200);
      return 0;
    case ArgMeaning::kPpm: {
      if (kind.kind == K::kDrift) return uniform(key.draw(kArg), kind.arg_min, kind.arg_max);
      return log_uniform(key.draw(kArg), 5'000, kWhole);
    }
    case ArgMeaning::kPercent:
      return log_uniform(key.draw(kArg), 5, 400);
    case ArgMeaning::kTime:
      return draw_time_arg(kind.kind, key);
  }
  HOLDFAST_UNREACHABLE("a meaning of an argument without a draw");
}

Fault Drawing::draw_fault(FaultKind kind, Duration at, KeyedRandom key) const {
  const FaultInfo& what = info(kind);
  Fault fault{.kind = kind, .at = at, .duration = {}, .target = {}};
  if (what.lasts) fault.duration = draw_length(key);
  if (what.targeted) fault.target = draw_target(key);
  fault.group = draw_group(what, key);
  fault.arg = draw_arg(what, key);
  return fault;
}

// Adds the crash to the schedule, in 7 % of the cases for all machines at once.  Some crashes get
// an `arg` above 0, which makes them happen while the node is handling an event.
void Drawing::add_crash(Fault fault, KeyedRandom key) {
  if (chance(key.draw(kMode), options_.schedule.step_cut_ppm)) {
    fault.arg = log_uniform(key.draw(kArg), 1, 32);
  }
  if (!chance(key.draw(kLead), 70'000)) {
    // A disk is idle most of the time, and a power failure then finds no unsynced data.  So some
    // crashes wait for a write.
    if (fault.kind != FaultKind::kRestart && chance(key.draw(kInWrite), 300'000)) {
      fault.kind = FaultKind::kCrashInWrite;
      fault.arg = 0;
    }
    faults_.push_back(fault);
    return;
  }
  for (int i = 0; i < nodes(); ++i) {
    fault.target = node_at(static_cast<unsigned>(i));
    faults_.push_back(fault);
  }
}

// Adds the loss of a disk.  That alone exposes few bugs, because they also need late frames of the
// old coordinator.  So most losses come with a fault that holds back the coordinator's frames or
// pauses its process.
void Drawing::add_wipe(const Fault& fault, KeyedRandom key) {
  faults_.push_back(fault);
  if (!chance(key.draw(kMode), 600'000)) return;
  const KeyedRandom companion = key.at(kLead);
  const Duration lead =
      log_uniform(companion.draw(kLead), Duration::microseconds(10), Duration::milliseconds(100));
  const bool pause = chance(companion.draw(kMode), 250'000);
  Fault other = draw_fault(pause ? K::kPause : K::kFreeze, fault.at, companion);
  other.at = fault.at > lead ? fault.at - lead : Duration();
  other.duration = lead + fault.duration * uniform(companion.draw(kLength), 1, 4);
  other.target = Role::kCoordinator;
  faults_.push_back(other);
}

void Drawing::draw_class(FaultClass fault_class, Duration every) {
  if (every == Duration()) return;
  const std::span<const WeightedKind> kinds = kinds_of(fault_class);
  std::array<std::uint32_t, 8> weights{};
  for (std::size_t i = 0; i < kinds.size(); ++i)
    weights[i] = kinds[i].weight;
  Duration at;
  for (std::uint64_t number = 0; number < 1000; ++number) {
    const KeyedRandom key = random_.at(static_cast<std::uint64_t>(fault_class)).at(number);
    at = at + uniform(key.draw(kGap), Duration::nanoseconds(1), every * 2);
    if (at >= options_.length) return;
    const FaultKind kind = kinds[weighted(key.draw(kKind), weights)].kind;
    const Fault fault = draw_fault(kind, at, key);
    if (fault_class == FaultClass::kCrashes) {
      add_crash(fault, key);
    } else if (fault_class == FaultClass::kWipes) {
      add_wipe(fault, key);
    } else {
      faults_.push_back(fault);
    }
  }
}

// Divides the run into phases, each of which holds back the frames on some links.  A phase ends
// after a drawn time, because other conditions might never hold: heartbeats keep the world busy, an
// operation may need the held links, and no frame arrives if all links are held.
void Drawing::draw_phases() {
  const Duration mean = options_.schedule.phase_length;
  Duration at;
  for (std::uint64_t number = 0; number < 1000 && at < options_.length; ++number) {
    const KeyedRandom key = random_.at(static_cast<std::uint64_t>(FaultClass::kPhases)).at(number);
    Fault phase{.kind = K::kPhase, .at = at, .duration = {}, .target = {}};
    phase.duration =
        log_uniform(key.draw(kLength), std::max(mean / 4, Duration::nanoseconds(1)), mean * 4);
    phase.group.links = draw_held_links(key);
    phase.arg = uniform(key.draw(kArg), 0, kWhole);
    faults_.push_back(phase);
    at = at + phase.duration;
  }
}

void Drawing::draw_copies() {
  const Duration every = options_.schedule.copies_every;
  Duration at;
  for (std::uint64_t number = 0; number < 1000 && every != Duration(); ++number) {
    const KeyedRandom key = random_.at("copies").at(number);
    at = at + uniform(key.draw(kGap), Duration::nanoseconds(1), every * 2);
    if (at >= options_.length) return;
    faults_.push_back(draw_fault(K::kStaleCopy, at, key));
  }
}

std::vector<Fault> Drawing::all() {
  const ScheduleOptions& schedule = options_.schedule;
  const bool frozen = schedule.style == Style::kFrozen || schedule.style == Style::kMixed;
  const bool phases = schedule.style == Style::kPhases || schedule.style == Style::kMixed;
  if (phases) draw_phases();
  // A freeze or a phase is a fault that holds back the frames on some links.  The style kPhases has
  // no network faults but phases, and the styles kFrozen and kMixed have many freezes.
  const bool only_phases = schedule.style == Style::kPhases;
  const Duration freezes = frozen ? options_.length / 25 : schedule.freezes_every;
  draw_class(FaultClass::kCuts, only_phases ? Duration() : schedule.cuts_every);
  draw_class(FaultClass::kFreezes, only_phases ? Duration() : freezes);
  draw_class(FaultClass::kClogs, only_phases ? Duration() : schedule.clogs_every);
  draw_class(FaultClass::kBursts, only_phases ? Duration() : schedule.bursts_every);
  draw_class(FaultClass::kCrashes, schedule.crashes_every);
  draw_class(FaultClass::kPauses, schedule.pauses_every);
  draw_class(FaultClass::kClocks, schedule.clocks_every);
  draw_class(FaultClass::kDisks, schedule.disks_every);
  draw_class(FaultClass::kWipes, schedule.wipes_every);
  draw_copies();
  draw_class(FaultClass::kBeyond, schedule.beyond_every);
  std::stable_sort(
      faults_.begin(), faults_.end(), [](const Fault& a, const Fault& b) { return a.at < b.at; });
  return std::move(faults_);
}

}  // namespace

std::vector<Fault> draw_faults(const WorldOptions& options) {
  const std::string problem = validate(options);
  HOLDFAST_REQUIRE(problem.empty(), problem);
  return Drawing(options).all();
}

Fault draw_fault(const WorldOptions& options, FaultKind kind, Duration at, KeyedRandom key) {
  return Drawing(options).draw_fault(kind, at, key);
}

}  // namespace holdfast::sim
