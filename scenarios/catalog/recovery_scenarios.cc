#include "scenarios/catalog/recovery_scenarios.h"

#include <algorithm>
#include <array>
#include <string>

#include "protocol/env/check.h"

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {

using sim::Fault;
using sim::FaultKind;
using sim::NodeSet;
using sim::Role;

namespace {

// Returns a plan without random faults.  A recovery in it takes many small steps, so that a fault
// can hit each of them.
RunPlan recovery_plan(std::string_view name, std::uint64_t seed, int members) {
  RunPlan plan;
  plan.scenario = std::string(name);
  const sim::WorldOptions drawn = sim::draw_world_options(seed, sim::Profile::kDefault, members);
  const ClusterOptions cluster = draw_cluster_options(seed);
  plan.world.seed = seed;
  plan.world.nodes = members;
  plan.world.quorum = members / 2 + 1;
  plan.world.length = Duration();
  plan.world.network.delay_base = std::min(drawn.network.delay_base, ms(2));
  plan.world.network.delay_spread = std::min(drawn.network.delay_spread, ms(10));
  plan.world.clock = drawn.clock;
  plan.cluster.store = cluster.store;
  plan.cluster.first_position = cluster.first_position;
  plan.cluster.write_deadline = Duration::seconds(1);
  plan.cluster.fetch_positions_max = 4;
  plan.cluster.fetches_in_flight = 1;
  return plan;
}

}  // namespace

class RecoveryPlanBuilder {
 public:
  RecoveryPlanBuilder(RunPlan& plan, const sim::KeyedRandom& key)
      : plan_(plan),
        key_(key),
        from_(plan.world.length),
        turn_(static_cast<int>(sim::below(key.at("turn").draw(), members()))) {}

  int members() const { return static_cast<int>(plan_.world.nodes); }

  std::uint64_t seed() const { return plan_.world.seed; }

  std::int64_t draw(std::string_view what, std::int64_t from, std::int64_t to) const {
    return sim::uniform(key_.at(what).draw(), from, to);
  }

  // Scenarios refer to members by role numbers ("parts") from 1 to members().  Returns the member
  // that has the number `part`; the assignment depends on the seed.
  NodeId who(int part) const {
    return NodeId{static_cast<std::uint8_t>(1 + (part - 1 + turn_) % members())};
  }

  // Returns the members that play the parts `from` to `to`, inclusive.
  NodeSet parts(int from, int to) const {
    NodeSet set;
    for (int part = from; part <= to; ++part)
      set = set | NodeSet::of(who(part));
    return set;
  }

  void act(std::int64_t at_ms, int part, OperationKind kind, std::uint32_t arg = 1) {
    plan_.operations.push_back(
        {.at = from_ + ms(at_ms), .node = who(part), .kind = kind, .arg = arg});
  }

  void appends(std::int64_t from_ms, std::int64_t to_ms, int part, std::int64_t every_ms) {
    for (std::int64_t at = from_ms; at < to_ms; at += every_ms)
      act(at, part, OperationKind::kAppend, 2);
  }

  void fault(std::int64_t from_ms, std::int64_t to_ms, Fault fault) {
    fault.at = from_ + ms(from_ms);
    fault.duration = ms(to_ms - from_ms);
    plan_.faults.push_back(fault);
  }

  void wipe(std::int64_t from_ms, std::int64_t to_ms, int part) {
    fault(from_ms, to_ms, {.kind = FaultKind::kWipe, .target = who(part)});
  }

  // Adds a fault on the links between `others` and the member with the role number `part`.
  void links(std::int64_t from_ms,
             std::int64_t to_ms,
             FaultKind kind,
             int part,
             std::pair<NodeSet, sim::Direction> others) {
    fault(from_ms,
          to_ms,
          {.kind = kind,
           .target = who(part),
           .group = {.nodes = others.first},
           .arg = static_cast<std::int64_t>(others.second)});
  }

  void ends(std::int64_t at_ms) { plan_.world.length = from_ + ms(at_ms); }

  RunPlan& plan() { return plan_; }

 private:
  RunPlan& plan_;
  sim::KeyedRandom key_;
  Duration from_;
  int turn_;
};

namespace {

using sim::Direction;

void tell_under_load(RecoveryPlanBuilder& t) {
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 2400, 1, 20);
  // A second member appends now and then, for which it has to take over as the coordinator.
  t.appends(1300, 2400, 2, 600);
  t.wipe(500, 500 + t.draw("down", 10, 400), static_cast<int>(t.draw("victim", 1, t.members())));
  t.ends(2500);
}

// The member crashes in the K-th step of its recovery that makes any request (a send, a disk job or
// an alarm), and the seeds cover every K.  Further crashes hit the recoveries that follow.
void tell_crash_steps(RecoveryPlanBuilder& t) {
  constexpr std::array kCrashes{
      FaultKind::kCrashLost, FaultKind::kCrashPrefix, FaultKind::kCrashTorn, FaultKind::kRestart};
  constexpr std::int64_t kSteps = 48;
  const FaultKind crash = kCrashes[t.seed() / kSteps % kCrashes.size()];
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 2900, 1, 20);
  t.wipe(500, 560, 2);
  const auto step = static_cast<std::int64_t>(t.seed() % kSteps) + 1;
  t.fault(561, 600, {.kind = crash, .target = t.who(2), .arg = step});
  t.fault(900, 950, {.kind = crash, .target = Role::kRecovering, .arg = t.draw("second", 1, 20)});
  t.fault(1200, 1250, {.kind = crash, .target = Role::kRecovering, .arg = t.draw("third", 1, 20)});
  t.ends(3000);
}

void tell_wiped_again(RecoveryPlanBuilder& t) {
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 2900, 1, 25);
  t.appends(450, 2900, 3, 500);
  for (const int victim : {2, 3}) {
    const std::int64_t at = victim == 2 ? 400 : 1600;
    t.wipe(at, at + 50, victim);
    const std::int64_t again = at + 50 + t.draw(victim == 2 ? "again" : "once more", 2, 150);
    t.fault(again, again + 40, {.kind = FaultKind::kWipe, .target = Role::kRecovering});
  }
  t.ends(3000);
}

// The coordinator reaches only one other member, which votes and then loses its disk.  Either the
// coordinator gets these votes, and hears later that the disk which held them is lost.  Or the
// votes are delayed, and arrive only when the member has recovered.
void tell_dead_votes(RecoveryPlanBuilder& t) {
  const int victim = t.members();
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 2900, 1, 15);
  t.links(380, 1300, FaultKind::kFreeze, 1, {t.parts(2, victim - 1), Direction::kOut});
  if (t.draw("held", 0, 1) == 1)
    t.links(380, 1900, FaultKind::kFreeze, victim, {t.parts(1, 1), Direction::kOut});
  t.wipe(t.draw("wiped", 405, 440), 500, victim);
  t.act(t.draw("rival", 1000, 1800), 2, OperationKind::kElect);
  t.ends(3000);
}

// A coordinator is deposed without knowing it.  Its writes are held while another member loses its
// disk, forgets its promise, and recovers.
void tell_deposed_writer(RecoveryPlanBuilder& t) {
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 380, 1, 20);
  t.links(390, 1900, FaultKind::kFreeze, 1, {t.parts(2, t.members()), Direction::kOut});
  t.act(400, 1, OperationKind::kAppend, 8);
  t.act(t.draw("elected", 430, 600), 2, OperationKind::kElect);
  t.appends(700, 2900, 2, 40);
  t.wipe(t.draw("wiped", 500, 900), 1000, 3);
  t.act(t.draw("late", 1700, 2000), 1, OperationKind::kAppend, 8);
  t.ends(3000);
}

// The log is truncated while a recovering member fetches it from its beginning.
void tell_truncation(RecoveryPlanBuilder& t) {
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 2400, 1, 10);
  t.wipe(600, 650, 2);
  const std::int64_t every = t.draw("every", 15, 60);
  for (std::int64_t at = t.draw("first", 560, 700); at < 1800; at += every)
    t.act(at, 1, OperationKind::kTruncate, static_cast<std::uint32_t>(t.draw("keep", 0, 12)));
  t.ends(2500);
}

// One member, the victim, loses its disk three times.  Each recovery picks an incarnation number,
// which tells the new disk from the earlier ones.  The first two numbers are registered only at the
// first coordinator, and the second is above the first.  The third recovery cannot reach that
// member and picks a number below the second.  The victim votes, and then hears from that member
// again.
void tell_outnumbered(RecoveryPlanBuilder& t) {
  const int victim = t.members();
  const NodeSet others = t.parts(2, victim - 1);
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 380, 1, 20);
  for (const std::int64_t at : {400, 850}) {
    t.wipe(at, at + 60, victim);
    // The recovering victim asks `others` for its earlier incarnation numbers, and then checks
    // their boots.  The last answers are held until it can no longer send to them, so it cannot
    // register its new number there.
    t.links(at, at + 150, FaultKind::kFreeze, victim, {others, Direction::kIn});
    t.links(at + 140, at + 220, FaultKind::kFreeze, victim, {others, Direction::kOut});
    t.links(at + 200, at + 350, FaultKind::kFreeze, victim, {others, Direction::kIn});
    t.links(at + 300, at + 500, FaultKind::kCut, victim, {others, Direction::kOut});
  }
  t.wipe(1300, 1380, victim);
  t.links(1300, 2600, FaultKind::kCut, victim, {t.parts(1, 1), Direction::kBoth});
  t.appends(1500, 3900, 2, 100);
  // The first coordinator runs for election again, so that `victim` hears from it after the cut.
  t.act(2700, 1, OperationKind::kElect);
  t.appends(2800, 3900, 1, 100);
  t.ends(4000);
}

// The machines are switched on one after the other, some of them twice, while messages get lost.
void tell_first_start(RecoveryPlanBuilder& t) {
  t.plan().cluster.auto_initialise = AutoInitialise::kOn;
  t.plan().cluster.first_position = 0;
  for (int part = 1; part <= t.members(); ++part) {
    const std::string name = std::to_string(part);
    t.fault(
        1, 2 + t.draw("on" + name, 0, 800), {.kind = FaultKind::kCrashLost, .target = t.who(part)});
    if (t.draw("twice" + name, 0, 1) == 0) continue;
    t.fault(900, 950, {.kind = FaultKind::kCrashTorn, .target = t.who(part), .arg = 1 + part});
  }
  t.fault(2, 2000, {.kind = FaultKind::kLoss, .arg = t.draw("lost", 1, 300'000)});
  for (const std::int64_t at : {200, 600, 1100, 1500})
    t.fault(at,
            at + 60,
            {.kind = FaultKind::kCrashLost,
             .target = Role::kRecovering,
             .arg = t.draw("step" + std::to_string(at), 1, 10)});
  t.appends(100, 3900, 1, 100);
  t.appends(1000, 3900, 2, 350);
  t.ends(4000);
}

constexpr std::array<RecoveryScenario, 8> kStories{{
    {"recovery_under_load", "a member loses its disk while clients append", tell_under_load},
    {"recovery_crash_steps", "crashes at every step of a recovery", tell_crash_steps},
    {"recovery_wiped_again",
     "members lose their disks in turn, and again while they recover",
     tell_wiped_again},
    {"recovery_dead_votes",
     "messages that a member sent before it lost its disk arrive after it has recovered",
     tell_dead_votes},
    {"recovery_deposed_writer",
     "a deposed coordinator's writes are held across a recovery",
     tell_deposed_writer},
    {"recovery_truncation", "the log is truncated under a member that recovers", tell_truncation},
    {"recovery_outnumbered",
     "an incarnation whose disk was lost had registered a higher number, but at one member only",
     tell_outnumbered},
    {"first_start",
     "empty members initialise a log through staggered boots, crashes and lost messages",
     tell_first_start,
     true},
}};

RunPlan draw_alone(std::string_view name, std::uint64_t seed, sim::Profile profile, int members) {
  const auto* const story = std::ranges::find(kStories, name, &RecoveryScenario::name);
  HOLDFAST_REQUIRE(story != kStories.end(), name);
  const std::array<const RecoveryScenario*, 1> alone{story};
  RunPlan plan = draw_recovery_chain(alone, seed, members);
  plan.world.profile = profile;
  return plan;
}

// Draws three, five or seven members.
int drawn_size(std::uint64_t seed) {
  return 3 + 2 * static_cast<int>(sim::below(sim::KeyedRandom(seed).at("recovery size").draw(), 3));
}

}  // namespace

std::span<const RecoveryScenario> recovery_scenarios() {
  return kStories;
}

RunPlan draw_recovery_chain(std::span<const RecoveryScenario* const> stories,
                            std::uint64_t seed,
                            int members) {
  HOLDFAST_REQUIRE(!stories.empty());
  std::string name;
  for (const RecoveryScenario* story : stories)
    name += (name.empty() ? "" : "+") + std::string(story->name);
  RunPlan plan = recovery_plan(name, seed, members);
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("recovery");
  for (std::size_t i = 0; i < stories.size(); ++i) {
    HOLDFAST_REQUIRE(i == 0 || !stories[i]->from_nothing, stories[i]->name);
    RecoveryPlanBuilder teller(plan, key.at(stories[i]->name).at(i));
    stories[i]->tell(teller);
  }
  return plan;
}

RunPlan draw_recovery_all_disks(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = recovery_plan("recovery_all_disks", seed, 3);
  // The default profile allows only faults that the log must survive.  This scenario loses all
  // disks, so it uses kBeyond, which has no such limit.
  plan.world.profile = profile == sim::Profile::kDefault ? sim::Profile::kBeyond : profile;
  RecoveryPlanBuilder t(plan, sim::KeyedRandom(seed).at("recovery_all_disks"));
  t.act(1, 1, OperationKind::kElect);
  t.appends(20, 900, 1, 20);
  for (int part = 1; part <= 3; ++part) {
    const std::int64_t at = 1000 + t.draw("at" + std::to_string(part), 0, 20);
    t.wipe(at, at + t.draw("down" + std::to_string(part), 25, 500), part);
  }
  t.act(3000, 1, OperationKind::kElect);
  t.act(3000, 2, OperationKind::kRead, 0);
  t.ends(5000);
  return plan;
}

RunPlan draw_recovery_hour(std::uint64_t seed, sim::Profile profile) {
  RunPlan plan = recovery_plan("wipe_hour", seed, 5);
  plan.world.profile = profile;
  // These settings keep the events so few that the simulated hour takes seconds of real time.
  plan.cluster.chosen_interval = Duration::seconds(2);
  plan.cluster.fetch_positions_max = 256;
  plan.cluster.fetches_in_flight = 3;
  RecoveryPlanBuilder t(plan, sim::KeyedRandom(seed).at("wipe_hour"));
  constexpr std::int64_t kHour = 3'600'000;
  constexpr std::int64_t kMinute = 60'000;
  t.act(1, 1, OperationKind::kElect);
  t.appends(500, kHour, 1, 2500);
  t.appends(20'000, kHour, 2, 5 * kMinute);
  for (std::int64_t at = 2000; at < kHour; at += 10 * kMinute)
    t.act(at, 1, OperationKind::kTruncate, 100);
  for (std::int64_t minute = 0; minute < 60; ++minute) {
    const std::string name = std::to_string(minute);
    const std::int64_t at = minute * kMinute + t.draw("at" + name, 1000, 50'000);
    t.wipe(at,
           at + t.draw("down" + name, 10, 5000),
           static_cast<int>(t.draw("victim" + name, 1, t.members())));
  }
  t.ends(kHour);
  return plan;
}

RunPlan draw_recovery_under_load(std::uint64_t seed, sim::Profile profile) {
  return draw_alone("recovery_under_load", seed, profile, drawn_size(seed));
}

RunPlan draw_recovery_crash_steps(std::uint64_t seed, sim::Profile profile) {
  return draw_alone("recovery_crash_steps", seed, profile, 3);
}

RunPlan draw_recovery_wiped_again(std::uint64_t seed, sim::Profile profile) {
  return draw_alone("recovery_wiped_again", seed, profile, drawn_size(seed));
}

RunPlan draw_recovery_dead_votes(std::uint64_t seed, sim::Profile profile) {
  return draw_alone("recovery_dead_votes", seed, profile, 5);
}

RunPlan draw_recovery_deposed_writer(std::uint64_t seed, sim::Profile profile) {
  return draw_alone("recovery_deposed_writer", seed, profile, drawn_size(seed));
}

RunPlan draw_recovery_truncation(std::uint64_t seed, sim::Profile profile) {
  return draw_alone("recovery_truncation", seed, profile, drawn_size(seed));
}

RunPlan draw_recovery_outnumbered(std::uint64_t seed, sim::Profile profile) {
  return draw_alone("recovery_outnumbered", seed, profile, 7);
}

RunPlan draw_first_start(std::uint64_t seed, sim::Profile profile) {
  return draw_alone("first_start", seed, profile, drawn_size(seed));
}

}  // namespace holdfast::scenarios
