#include "scenarios/catalog/client_scenarios.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string_view>

#include "sim/plan/keyed_random.h"
#include "sim/plan/schedule.h"

#include "scenarios/catalog/client_aims.h"
#include "scenarios/catalog/client_scripts.h"
#include "scenarios/catalog/durations.h"
#include "scenarios/catalog/shares.h"

namespace holdfast::scenarios {
namespace {

using sim::KeyedRandom;

// The first phase of most runs lasts at most this long.
constexpr Duration kUsualLengthMax = ms(8000);

KeyedRandom clients_key(std::uint64_t seed) {
  return KeyedRandom(seed).at("clients");
}

// In half of the runs there are one or two non-voting machines, which the operator may turn into
// members.
std::int64_t draw_newcomers(const KeyedRandom& key) {
  const KeyedRandom one = key.at("newcomers");
  if (aim_of(key) == Aim::kSilentMove) return 0;
  return sim::chance(one.draw(0), aim_of(key) == Aim::kMinority ? 800'000 : 500'000)
             ? sim::uniform(one.draw(1), 1, 2)
             : 0;
}

// Draws the length of the run's first phase.  That phase is long, because some judges apply only
// when no fault has begun or ended for twice ClientSettings::bound.
Duration draw_length(const KeyedRandom& key, std::uint64_t seed) {
  using enum Aim;
  const Aim aim = aim_of(key);
  if (aim == kMinority || aim == kRivalCopies || aim == kLowDisks || aim == kRush ||
      aim == kSilentMove || is_script(aim))
    return kUsualLengthMax;
  if (aim != kNone) return kUsualLengthMax / 2;
  return sim::uniform(key.at("length").draw(), kUsualLengthMax / 2, kUsualLengthMax) *
         length_factor(seed);
}

// Returns true for the runs in which old entries are read from a slow disk, so that much happens
// while a request reads.
bool reads_slowly(const KeyedRandom& key) {
  return meets(key, Aim::kSlowReads, 15);
}

// Returns true for the runs in which the members cannot read each other's clocks, and the
// coordinator's clock is far off.
bool hides_clocks(const KeyedRandom& key) {
  return meets(key, Aim::kHiddenClocks, 2);
}

sim::WorldOptions draw_world(std::uint64_t seed, sim::Profile profile, const KeyedRandom& key) {
  sim::WorldOptions world;
  world.seed = seed;
  world.profile = profile;
  const bool has_five = sim::chance(key.at("five").draw(), 250'000);
  const std::int64_t members = (has_five ? 5 : 3) + draw_newcomers(key);
  world.nodes = members + 1;
  world.quorum = world.nodes / 2 + 1;
  world.broken_disks_max = members;
  world.length = draw_length(key, seed);
  const bool is_aimed = aim_of(key) != Aim::kNone;
  world.restart_max = ms(300);
  world.network.delay_base =
      sim::log_uniform(key.at("delay").draw(), Duration::microseconds(20), ms(2));
  world.network.delay_spread =
      sim::log_uniform(key.at("spread").draw(), Duration::microseconds(20), ms(3));
  if (sim::chance(key.at("lossy").draw(), 300'000) && !is_aimed) {
    world.network.loss_ppm = world.network.duplicate_ppm = world.network.corrupt_ppm = 3000;
  }
  if (sim::chance(key.at("bandwidth").draw(0), 500'000))
    world.network.bandwidth_kbit =
        sim::log_uniform(key.at("bandwidth").draw(1), 200'000, 10'000'000);
  const Duration usual_length = world.length / length_factor(seed);
  const auto every = [&](std::string_view name, std::int64_t percent) {
    if (is_aimed || !sim::chance(key.at(name).draw(0), percent * 10'000)) return Duration();
    return sim::log_uniform(key.at(name).draw(1), usual_length / 6, usual_length);
  };
  sim::ScheduleOptions& schedule = world.schedule;
  schedule.cuts_every = every("cuts", 25);
  schedule.freezes_every = every("freezes", 10);
  schedule.clogs_every = every("clogs", 5);
  schedule.bursts_every = every("bursts", 5);
  schedule.crashes_every = every("crashes", 25);
  schedule.pauses_every = every("pauses", 10);
  schedule.clocks_every = every("clocks", 5);
  schedule.disks_every = every("disks", 15);
  schedule.wipes_every = every("wipes", 25);
  schedule.copies_every = every("copies", 25);
  schedule.fault_length_min = ms(200);
  schedule.fault_length_max = usual_length * 4;
  return world;
}

ClusterOptions draw_cluster(const KeyedRandom& key) {
  const auto number = [&](std::string_view name, std::int64_t from, std::int64_t to) {
    return sim::log_uniform(key.at(name).draw(), from, to);
  };
  ClusterOptions o;
  o.store = sim::chance(key.at("store").draw(), 600'000) ? StoreKind::kMemory : StoreKind::kLevelDb;
  o.elections = Elections::kByElector;
  o.comparisons = Comparisons::kOn;
  // These timeouts are much shorter than the time that the simulated cluster gets to recover from a
  // fault (ClientSettings::bound).  That mirrors production, where the default timeouts are much
  // shorter than a client's deadline.
  o.election_timeout = o.witness_deadline = o.resend_max = ms(200);
  o.heartbeat_interval = o.resend_min = ms(40);
  o.election_deadline = o.write_deadline = o.recovery_deadline = ms(500);
  o.chosen_interval = ms(100);
  o.window = number("window", 4, 64);
  o.entry_bytes_max = number("entry_bytes_max", 32, 1 << 10);
  if (sim::chance(key.at("preferred").draw(0), 200'000))
    o.preferred = sim::uniform(key.at("preferred").draw(1), 1, 3);
  if (hides_clocks(key) || aim_of(key) == Aim::kOutage) o.preferred = 1;
  if (reads_slowly(key)) o.unwritten_bytes_max = number("unwritten_bytes_max", 4 << 10, 16 << 10);
  o.newcomers = draw_newcomers(key);
  if (o.newcomers != 0) o.recovery_pause = ms(100);
  ClientSettings& clients = o.clients;
  clients.on = 1;
  clients.connections_max = number("connections_max", 16, 64);
  clients.requests_max = number("requests_max", 16, 256);
  clients.awaiting_max = number("awaiting_max", 4, 256);
  clients.queue_bytes_max = number("queue_bytes_max", 8 << 10, 64 << 10);
  clients.link_window_bytes = number("link_window_bytes", 256, 16 << 10);
  if (sim::chance(key.at("adapts").draw(), 500'000)) {
    // The send queues of these runs are short, and must hold the largest window as real ones do.
    o.window_max = o.window;
    o.window = std::max<std::size_t>(o.window / 4, 1);
    o.resend_round_trips = 2;
  }
  if (sim::chance(key.at("keys").draw(), 500'000))
    clients.even_key_positions = number("even_key_positions", 1, 64);
  if (sim::chance(key.at("forgets").draw(), 250'000)) {
    clients.forgets_keys = 1;
    o.key_positions = number("key_positions", 8, 128);
  }
  if (sim::chance(key.at("copies_run").draw(), 500'000)) o.copies_run = 1;
  if (sim::chance(key.at("restored").draw(), 250'000)) {
    clients.restored_entries = number("restored_entries", 1, 200);
    o.first_position = static_cast<std::uint64_t>(number("first_position", 1, 100) - 1);
  }
  return o;
}

// In half of the runs the wall clocks of a minority are wrong, from the start or from some moment.
void draw_clocks(RunPlan& plan, const KeyedRandom& run) {
  const KeyedRandom key = run.at("clocks");
  ClientSettings& clients = plan.cluster.clients;
  if (hides_clocks(run)) {
    clients.wrong_clocks = 1;
    clients.clocks_ahead = sim::chance(key.draw(2), 500'000) ? 1 : 0;
    clients.clock_error = Duration::seconds(3600);
    clients.clocks_wrong_from = sim::uniform(key.draw(5), ms(1), plan.world.length / 2);
    return;
  }
  if (!sim::chance(key.draw(0), 500'000)) return;
  const std::int64_t founders = members_in(plan.world, plan.cluster) - plan.cluster.newcomers;
  clients.wrong_clocks = sim::uniform(key.draw(1), 1, founders / 2);
  clients.clocks_ahead = sim::chance(key.draw(2), 300'000) ? 1 : 0;
  clients.clock_error = sim::log_uniform(key.draw(3), ms(200), Duration::seconds(3600));
  if (sim::chance(key.draw(4), 400'000))
    clients.clocks_wrong_from = sim::uniform(key.draw(5), ms(1), plan.world.length);
}

// In some runs, adds long-lasting disk faults.  A disk either stalls, or still works but has so
// little free space (1 MB) that it is below the reserve that a member wants to keep free.
void add_poor_disks(std::vector<sim::Fault>& faults, const RunPlan& plan, const KeyedRandom& key) {
  if (plan.world.length < ms(600)) return;
  const std::int64_t members = members_in(plan.world, plan.cluster);
  const std::int64_t count =
      sim::chance(key.draw(0), 350'000) ? sim::log_uniform(key.draw(1), 1, members) : 0;
  for (std::int64_t i = 0; i < count; ++i) {
    const KeyedRandom one = key.at(static_cast<std::uint64_t>(i));
    const bool is_low = sim::chance(one.draw(0), 700'000);
    sim::Target target = sim::node_at(static_cast<unsigned>(sim::below(one.draw(1), members)));
    if (sim::chance(one.draw(2), 500'000)) target = sim::Role::kCoordinator;
    faults.push_back({.kind = is_low ? sim::FaultKind::kDiskFull : sim::FaultKind::kDiskStall,
                      .at = sim::uniform(one.draw(3), ms(300), plan.world.length / 2),
                      .duration = sim::uniform(one.draw(4), ms(500), plan.world.length * 2),
                      .target = target,
                      .arg = is_low ? 1'000'000 : 0});
  }
  std::ranges::stable_sort(faults, {}, &sim::Fault::at);
}

// A coordinator whose disk is low must hand over.  If all disks are low, no member can take over,
// and appends are refused.
void add_low_disks(std::vector<sim::Fault>& faults, const RunPlan& plan, const KeyedRandom& key) {
  const auto add = [&](sim::Target target) {
    faults.push_back({.kind = sim::FaultKind::kDiskFull,
                      .at = ms(500),
                      .duration = plan.world.length,
                      .target = target,
                      .arg = 1'000'000});
  };
  if (sim::chance(key.draw(), 500'000)) {
    add(sim::Role::kCoordinator);
  } else {
    for_each_node(sim::NodeSet::first(members_in(plan.world, plan.cluster)), add);
  }
  std::ranges::stable_sort(faults, {}, &sim::Fault::at);
}

void add_slow_disks(std::vector<sim::Fault>& faults, const RunPlan& plan, const KeyedRandom& key) {
  for_each_node(sim::NodeSet::first(members_in(plan.world, plan.cluster)), [&](NodeId id) {
    faults.push_back({.kind = sim::FaultKind::kDiskSlow,
                      .at = plan.world.length / 8,
                      .duration = plan.world.length * 7 / 8,
                      .target = id,
                      .arg = sim::uniform(key.at("slowness").draw(), 10, 40)});
  });
  std::ranges::stable_sort(faults, {}, &sim::Fault::at);
}

// In some runs the members lose each other for longer than a call waits.  So calls end without a
// coordinator, and must report correctly what their earlier attempts may have written.
struct Outage {
  Duration at;
  Duration length;
  // The clients reach this member, and in most of these runs no other.
  NodeId reached;
  bool hides_others = false;
};

std::optional<Outage> draw_outage(const RunPlan& plan, const KeyedRandom& clients) {
  const KeyedRandom key = clients.at("outage");
  const Duration length = plan.cluster.clients.bound / 2;
  if (plan.world.length < length * 2 || !meets(clients, Aim::kOutage, 15)) return std::nullopt;
  const std::int64_t founders = members_in(plan.world, plan.cluster) - plan.cluster.newcomers;
  // A run that aims at an outage prefers member 1 (index 0) as its coordinator, and the clients
  // reach that member.
  const auto reached = aim_of(clients) == Aim::kOutage ? 0 : sim::below(key.draw(2), founders);
  return Outage{.at = sim::uniform(key.draw(1), length / 2, plan.world.length - length),
                .length = length,
                .reached = sim::node_at(static_cast<unsigned>(reached)),
                .hides_others = sim::chance(key.draw(3), 700'000)};
}

void add_outage(std::vector<sim::Fault>& faults, const RunPlan& plan, const Outage& outage) {
  const int machines = members_in(plan.world, plan.cluster);
  for_each_node(sim::NodeSet::first(machines), [&](NodeId id) {
    const bool is_hidden = outage.hides_others && id != outage.reached;
    faults.push_back({.kind = sim::FaultKind::kCut,
                      .at = outage.at,
                      .duration = outage.length,
                      .target = id,
                      .group = {.nodes = sim::NodeSet::first(machines + (is_hidden ? 1 : 0))},
                      .arg = static_cast<std::int64_t>(sim::Direction::kBoth)});
  });
  std::ranges::stable_sort(faults, {}, &sim::Fault::at);
}

// In some runs the coordinator is cut off from the members, but not from the clients, and is paused
// for this long.  For a moment after the pause it does not know that it has a successor.
constexpr Duration kDeposedPause = ms(700);

std::optional<Duration> draw_deposition(const RunPlan& plan, const KeyedRandom& run) {
  if (plan.world.length < kDeposedPause * 4 || !meets(run, Aim::kDeposition, 15))
    return std::nullopt;
  return sim::uniform(
      run.at("deposition").draw(1), kDeposedPause, plan.world.length - kDeposedPause * 2);
}

void add_deposition(std::vector<sim::Fault>& faults, const RunPlan& plan, Duration at) {
  faults.push_back({.kind = sim::FaultKind::kCut,
                    .at = at,
                    .duration = kDeposedPause * 2,
                    .target = sim::Role::kCoordinator,
                    .group = {.nodes = sim::NodeSet::first(members_in(plan.world, plan.cluster))},
                    .arg = static_cast<std::int64_t>(sim::Direction::kBoth)});
  faults.push_back({.kind = sim::FaultKind::kPause,
                    .at = at,
                    .duration = kDeposedPause,
                    .target = sim::Role::kCoordinator});
  std::ranges::stable_sort(faults, {}, &sim::Fault::at);
}

// In some runs up to two machines are cut off from the others for good, while their readers can
// still reach them.
bool has_minority(const RunPlan& plan, const KeyedRandom& run) {
  return plan.world.length > ms(2000) && meets(run, Aim::kMinority, 15);
}

// The second machine of the minority is a listener, if the run has one.
sim::NodeSet draw_minority(const RunPlan& plan, const KeyedRandom& key) {
  const int machines = members_in(plan.world, plan.cluster);
  const std::int64_t founders = machines - plan.cluster.newcomers;
  const auto one =
      sim::NodeSet::of(sim::node_at(static_cast<unsigned>(sim::below(key.draw(1), founders))));
  return machines > 3 ? one | sim::NodeSet::of(sim::node_at(static_cast<unsigned>(machines - 1)))
                      : one;
}

void add_minority(std::vector<sim::Fault>& faults, const RunPlan& plan, const KeyedRandom& key) {
  const int machines = members_in(plan.world, plan.cluster);
  const sim::NodeSet minority = draw_minority(plan, key);
  for_each_node(minority, [&](NodeId id) {
    faults.push_back({.kind = sim::FaultKind::kCut,
                      .at = sim::uniform(key.draw(2), ms(1000), ms(2000)),
                      .duration = plan.world.length,
                      .target = id,
                      .group = {.nodes = sim::NodeSet::first(machines) - minority},
                      .arg = static_cast<std::int64_t>(sim::Direction::kBoth)});
  });
  std::ranges::stable_sort(faults, {}, &sim::Fault::at);
}

// A majority of the members lose power in turn, and second processes start soon afterwards from
// copies of their disks.  A copy then connects just after its original has reconnected, so the two
// compete for the one connection that each peer keeps for their id.
void add_rival_copies(std::vector<sim::Fault>& faults, const RunPlan& plan) {
  const std::int64_t founders = members_in(plan.world, plan.cluster) - plan.cluster.newcomers;
  for (std::int64_t i = 0; i <= founders / 2; ++i) {
    const NodeId id = sim::node_at(static_cast<unsigned>(i));
    faults.push_back({.kind = sim::FaultKind::kCrashLost,
                      .at = ms(400 + 150 * i),
                      .duration = ms(20),
                      .target = id});
    faults.push_back({.kind = sim::FaultKind::kStaleCopy,
                      .at = ms(1000),
                      .duration = plan.world.length * 4,
                      .target = id});
  }
  std::ranges::stable_sort(faults, {}, &sim::Fault::at);
}

// The coordinator is cut off and paused at `at`.  Meanwhile the operator changes a setting or the
// members through its successor, and changes that back around the end of the pause.
void add_reversal(std::vector<Operation>& operations,
                  const RunPlan& plan,
                  Duration at,
                  const KeyedRandom& key) {
  using enum OperationKind;
  const bool adds = plan.cluster.newcomers != 0 && sim::chance(key.draw(2), 500'000);
  const auto last = static_cast<unsigned>(members_in(plan.world, plan.cluster) - 1);
  const NodeId node = sim::node_at(adds ? static_cast<unsigned>(sim::below(key.draw(3), last)) : 0);
  operations.push_back({.at = at / 2, .node = node, .kind = kRelease});
  operations.push_back({.at = at + ms(400), .node = node, .kind = adds ? kMemberRemove : kHold});
  // These truncations are in progress when the coordinator is cut off from the other members at
  // `at`, so their outcome stays unknown.
  for (std::uint32_t i = 0; i < 3; ++i) {
    const Duration lead = sim::log_uniform(key.draw(5 + i), ms(1), ms(16));
    operations.push_back({.at = at - lead, .node = node, .kind = kCallTruncate, .arg = 3 - i});
  }
  const bool only_looks = !adds && sim::chance(key.draw(4), 500'000);
  for (const std::int64_t after_ms : {0, 30, 60}) {
    operations.push_back({.at = at + kDeposedPause + ms(after_ms),
                          .node = node,
                          .kind = only_looks ? kShowRetention : (adds ? kMemberAdd : kRelease)});
  }
}

// Opens streams of the gRPC API at each member shortly before that member begins to shut down.
void add_streams_at_stops(std::vector<Operation>& operations, const KeyedRandom& key) {
  for (const Operation& stop : std::vector(operations)) {
    if (stop.kind != OperationKind::kStop) continue;
    const KeyedRandom one = key.at(static_cast<std::uint64_t>(stop.at.ns()));
    for (std::uint64_t i = 0; i < 4; ++i) {
      const Duration lead = std::min(stop.at, sim::uniform(one.draw(i), ms(30), ms(120)));
      operations.push_back(
          {.at = stop.at - lead, .node = stop.node, .kind = OperationKind::kRpcStream, .arg = 20});
    }
  }
}

// One member or all members get new addresses and restart, so that the others must connect to the
// new addresses.  Further changes of addresses or members are left out, because a member that was
// away might then know no valid address at all.
void add_renumbering(std::vector<Operation>& operations,
                     const RunPlan& plan,
                     const KeyedRandom& key) {
  if (plan.cluster.newcomers != 0 || !sim::chance(key.draw(0), 250'000)) return;
  const auto members = static_cast<std::uint64_t>(members_in(plan.world, plan.cluster));
  const NodeId node = sim::node_at(static_cast<unsigned>(sim::below(key.draw(1), members)));
  const bool is_all = sim::chance(key.draw(3), 400'000);
  std::erase_if(operations, [&](const Operation& operation) {
    return operation.kind == OperationKind::kMemberMove && (is_all || operation.node == node);
  });
  const Duration at = sim::uniform(key.draw(2), Duration(), plan.world.length / 2);
  operations.push_back(
      {.at = at, .node = node, .kind = OperationKind::kRenumber, .arg = is_all ? 2u : 1u});
  operations.push_back(
      {.at = at + plan.world.length / 4, .node = node, .kind = OperationKind::kStop});
}

constexpr Share kShares[] = {
    {OperationKind::kCall, 70, 12, 100},          {OperationKind::kCallAgain, 50, 8, 8},
    {OperationKind::kStream, 50, 6, 100},         {OperationKind::kCallTruncate, 40, 6, 50},
    {OperationKind::kTail, 40, 3, 100},           {OperationKind::kTailAt, 30, 4, 80},
    {OperationKind::kLeave, 30, 3, 100},          {OperationKind::kStall, 25, 4, 200},
    {OperationKind::kHandOver, 40, 4, 1},         {OperationKind::kBlockName, 15, 2, 8000},
    {OperationKind::kBlockLog, 30, 3, 8000},      {OperationKind::kStop, 25, 3, 1},
    {OperationKind::kRetain, 50, 8, 50},          {OperationKind::kHold, 40, 10, 50},
    {OperationKind::kRelease, 30, 10, 1},         {OperationKind::kMemberMove, 50, 3, 1},
    {OperationKind::kMemberMistype, 25, 3, 1000}, {OperationKind::kSteerListeners, 50, 12, 1},
    {OperationKind::kRevoke, 50, 2, 1},           {OperationKind::kFind, 40, 8, 50},
    {OperationKind::kRpcAppend, 50, 8, 8},        {OperationKind::kRpcStream, 50, 4, 60},
    {OperationKind::kRpcRead, 60, 10, 100},       {OperationKind::kRpcTail, 40, 3, 100},
    {OperationKind::kRpcTruncate, 25, 4, 50},     {OperationKind::kBackup, 50, 4, 1},
    {OperationKind::kShowRetention, 30, 4, 1},    {OperationKind::kBadRequest, 60, 12, 1000},
    {OperationKind::kRescue, 60, 4, 1000},        {OperationKind::kMemberCancel, 15, 2, 1}};

// Most runs have many kinds of operations.  The others have a few, and repeat them often.
void add_common_operations(std::vector<Operation>& operations,
                           const RunPlan& plan,
                           const KeyedRandom& key) {
  const std::int64_t repeats =
      std::max<std::int64_t>(1, plan.world.length.ns() / kUsualLengthMax.ns());
  const KeyedRandom few = key.at("few");
  if (aim_of(clients_key(plan.world.seed)) != Aim::kNone) {
    add_shares(operations, few_of(kShares, 4, few.at("kinds")), plan, key);
  } else if (sim::chance(few.draw(), 200'000)) {
    add_shares(operations, few_of(kShares, 5, few.at("kinds")), plan, key, repeats * 6);
  } else {
    add_shares(operations, kShares, plan, key, repeats);
  }
}

// Begins streams just before the coordinator, the members or the roles change, so that the change
// meets requests that are in flight, and others that wait for room in the window.
void add_streams_at_changes(std::vector<Operation>& operations,
                            const RunPlan& plan,
                            const KeyedRandom& key) {
  using enum OperationKind;
  if (!sim::chance(key.draw(), 400'000)) return;
  std::set<Duration> moments;
  for (const sim::Fault& fault : plan.faults)
    if (fault.target == sim::Target(sim::Role::kCoordinator)) moments.insert(fault.at);
  constexpr std::array kChanges{kHandOver, kMemberAdd, kMemberReplace, kMemberRemove, kRevoke};
  for (const Operation& operation : operations)
    if (std::ranges::count(kChanges, operation.kind) != 0) moments.insert(operation.at);
  const auto members = static_cast<std::uint64_t>(members_in(plan.world, plan.cluster));
  const auto window =
      static_cast<std::int64_t>(std::max(plan.cluster.window, plan.cluster.window_max));
  for (const Duration at : moments) {
    const KeyedRandom one = key.at(static_cast<std::uint64_t>(at.ns()));
    const Duration lead = sim::log_uniform(one.draw(0), ms(1) / 20, ms(10));
    if (at <= lead || at >= plan.world.length || !sim::chance(one.draw(1), 600'000)) continue;
    operations.push_back(
        {.at = at - lead,
         .node = sim::node_at(static_cast<unsigned>(sim::below(one.draw(2), members))),
         .kind = kStream,
         .arg = static_cast<std::uint32_t>(
             sim::uniform(one.draw(3), window, std::min(window * 2, window + 64)))});
  }
}

// Adds commands with which non-voting machines become members, and other members leave.  Some of
// these changes are cancelled soon after they start.
void add_member_commands(std::vector<Operation>& operations,
                         const RunPlan& plan,
                         const KeyedRandom& key) {
  const std::int64_t members = members_in(plan.world, plan.cluster);
  const std::int64_t founders = members - plan.cluster.newcomers;
  for (std::int64_t i = sim::uniform(key.draw(), 1, 6); i > 0; --i) {
    const KeyedRandom one = key.at(static_cast<std::uint64_t>(i));
    constexpr std::array kKinds{
        OperationKind::kMemberAdd, OperationKind::kMemberReplace, OperationKind::kMemberRemove};
    const OperationKind kind = kKinds[sim::below(one.draw(0), kKinds.size())];
    // A command that adds a machine usually names one that is not an initial member.  Sometimes it
    // names any machine, because a removed member can come back after it has lost its disk.
    const bool names_any =
        kind == OperationKind::kMemberRemove || sim::chance(one.draw(1), 200'000);
    const std::int64_t node = sim::uniform(one.draw(2), names_any ? 1 : founders + 1, members);
    const std::int64_t arg_max = kind == OperationKind::kMemberReplace ? members : 2;
    const Operation command{
        .at = sim::uniform(one.draw(3), ms(1), plan.world.length - ms(1)),
        .node = NodeId{static_cast<std::uint8_t>(node)},
        .kind = kind,
        .arg = static_cast<std::uint32_t>(sim::uniform(one.draw(4), 1, arg_max))};
    operations.push_back(command);
    const Duration later = command.at + sim::log_uniform(one.draw(5), ms(1), ms(500));
    if (sim::chance(one.draw(6), 300'000) && later < plan.world.length)
      operations.push_back(
          {.at = later, .node = command.node, .kind = OperationKind::kMemberCancel});
  }
}

// Adds kMute operations, during which a member accepts new connections but never reads them.  That
// matters only while connections are being made, so a single muted member is also restarted.  In
// runs with hidden clocks or slow reads, this function also adds many changes of the retention
// limits and many searches by time.
void add_mutes_and_limits(std::vector<Operation>& operations,
                          const RunPlan& plan,
                          const KeyedRandom& run) {
  using enum OperationKind;
  const KeyedRandom key = run.at("mutes");
  const int members = members_in(plan.world, plan.cluster);
  if (hides_clocks(run) || (reads_slowly(run) && sim::chance(key.draw(0), 700'000))) {
    constexpr Share kLimits[] = {{kRetain, 100, 30, 4}, {kFind, 100, 30, 20}};
    add_shares(operations, kLimits, plan, key);
  }
  const auto mute = [&](Duration at, NodeId id, Duration time) {
    const auto arg = static_cast<std::uint32_t>(time.ns() / ms(1).ns());
    operations.push_back({.at = at, .node = id, .kind = kMute, .arg = arg});
  };
  if (hides_clocks(run)) {
    for_each_node(sim::NodeSet::first(members),
                  [&](NodeId id) { mute(ms(60), id, plan.world.length); });
  } else if (aim_of(run) == Aim::kNone && sim::chance(key.draw(1), 150'000)) {
    const Duration at = sim::uniform(key.draw(2), Duration(), plan.world.length / 2);
    const NodeId id = sim::node_at(static_cast<unsigned>(sim::below(key.draw(3), members)));
    mute(at, id, sim::uniform(key.draw(4), ms(300), ms(1500)));
    operations.push_back({.at = at, .node = id, .kind = kStop});
  }
}

}  // namespace

std::vector<sim::Fault> draw_client_faults(const RunPlan& plan) {
  const KeyedRandom run = clients_key(plan.world.seed);
  std::vector<sim::Fault> faults = sim::draw_faults(plan.world);
  const bool is_aimed = aim_of(run) != Aim::kNone;
  // In some runs with wrong wall clocks, member 3, whose clock is correct, is down for the first
  // half of the run, so that the other members cannot tell which of their clocks is wrong.
  if (plan.cluster.clients.wrong_clocks != 0 && !is_aimed &&
      sim::chance(run.at("unread").draw(), 300'000)) {
    faults.insert(faults.begin(),
                  {.kind = sim::FaultKind::kCrashLost,
                   .at = {},
                   .duration = plan.world.length / 2,
                   .target = NodeId{3}});
  }
  if (!is_aimed) add_poor_disks(faults, plan, run.at("poor_disks"));
  if (reads_slowly(run)) add_slow_disks(faults, plan, run);
  if (const auto outage = draw_outage(plan, run)) add_outage(faults, plan, *outage);
  if (plan.world.length > ms(600) && meets(run, Aim::kLowDisks, 0))
    add_low_disks(faults, plan, run.at("low disks"));
  if (const auto at = draw_deposition(plan, run)) add_deposition(faults, plan, *at);
  if (has_minority(plan, run)) add_minority(faults, plan, run.at("minority"));
  if (plan.cluster.copies_run != 0 && plan.world.length > ms(4500) &&
      meets(run, Aim::kRivalCopies, 30))
    add_rival_copies(faults, plan);
  add_faults_of_aim(faults, plan, aim_of(run));
  add_faults_of_script(faults, plan, aim_of(run));
  return faults;
}

std::vector<Operation> draw_client_operations(const RunPlan& plan) {
  const KeyedRandom run = clients_key(plan.world.seed);
  const KeyedRandom key = run.at("operations");
  const std::int64_t members = members_in(plan.world, plan.cluster);
  std::vector<Operation> operations;
  if (plan.world.length < ms(2)) return operations;
  add_common_operations(operations, plan, key);
  // Some truncations race with a request for a hold, a reader's claim that would keep the same
  // positions from being truncated.
  for (const Operation& truncation : std::vector(operations)) {
    const KeyedRandom one = key.at("race").at(static_cast<std::uint64_t>(truncation.at.ns()));
    if (truncation.kind != OperationKind::kCallTruncate || !sim::chance(one.draw(0), 300'000))
      continue;
    operations.push_back(
        {.at = truncation.at / 2, .node = NodeId{1}, .kind = OperationKind::kRelease});
    operations.push_back({.at = truncation.at + sim::uniform(one.draw(1), Duration(), ms(1)),
                          .node = NodeId{1},
                          .kind = OperationKind::kHold,
                          .arg = truncation.arg + 2});
  }
  // More readers arrive than a member has connections for.  They come early enough that they could
  // keep the writers out for the whole time within which appends must succeed
  // (ClientSettings::bound).
  if (const KeyedRandom rush = key.at("rush"); meets(run, Aim::kRush, 5)) {
    operations.push_back(
        {.at = sim::uniform(rush.draw(1), ms(1), std::max(ms(1), plan.world.length / 8)),
         .node = sim::node_at(static_cast<unsigned>(sim::below(rush.draw(2), members))),
         .kind = OperationKind::kTailAt,
         .arg = static_cast<std::uint32_t>(plan.cluster.clients.connections_max * 5 / 4)});
  }
  const bool is_aimed = aim_of(run) != Aim::kNone;
  if (plan.cluster.newcomers != 0 && !is_aimed)
    add_member_commands(operations, plan, key.at("members"));
  if (has_minority(plan, run)) {
    operations.push_back(
        {.at = ms(400), .node = NodeId{1}, .kind = OperationKind::kTail, .arg = 6});
    for_each_node(draw_minority(plan, run.at("minority")), [&](NodeId id) {
      operations.push_back({.at = ms(400), .node = id, .kind = OperationKind::kTailAt, .arg = 1});
      for (std::int64_t i = 0; i < 6; ++i) {
        const Duration at = plan.world.length * 2 / 3 + ms(i);
        operations.push_back({.at = at, .node = id, .kind = OperationKind::kRpcRead, .arg = 1});
      }
    });
  }
  add_mutes_and_limits(operations, plan, run);
  add_operations_of_aim(operations, plan, run);
  add_streams_at_stops(operations, key.at("stops"));
  add_streams_at_changes(operations, plan, key.at("changes"));
  add_operations_of_script(operations, plan, aim_of(run));
  if (const auto outage = draw_outage(plan, run)) {
    // The stream has more appends than the coordinator keeps in flight (its window), so only the
    // first ones are written during the outage.
    const bool is_native = sim::chance(run.at("outage").draw(4), 400'000);
    operations.push_back({.at = outage->at + ms(1),
                          .node = outage->reached,
                          .kind = is_native ? OperationKind::kStream : OperationKind::kRpcStream,
                          .arg = static_cast<std::uint32_t>(
                              std::max(plan.cluster.window, plan.cluster.window_max) + 4)});
  }
  if (!is_aimed) add_renumbering(operations, plan, key.at("renumbering"));
  if (const auto at = draw_deposition(plan, run))
    add_reversal(operations, plan, *at, run.at("deposition"));
  std::ranges::stable_sort(operations, {}, &Operation::at);
  return operations;
}

RunPlan draw_clients(std::uint64_t seed, sim::Profile profile) {
  const KeyedRandom key = clients_key(seed);
  RunPlan plan{
      .scenario = "clients", .world = draw_world(seed, profile, key), .cluster = draw_cluster(key)};
  adapt_to_aim(plan.cluster, aim_of(key));
  adapt_to_script(plan.cluster, aim_of(key));
  draw_clocks(plan, key);
  plan.faults = draw_client_faults(plan);
  plan.operations = draw_client_operations(plan);
  return plan;
}

}  // namespace holdfast::scenarios
