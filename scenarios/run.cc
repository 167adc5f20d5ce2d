#include "scenarios/run.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "sim/plan/keyed_random.h"
#include "sim/plan/text.h"
#include "sim/time_watch.h"

#include "properties/facts/progress_report.h"
#include "properties/liveness/first_attempt.h"
#include "properties/safety/repaired.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/cluster/disk_room.h"
#include "scenarios/cluster/first_attempts.h"
#include "scenarios/cluster/last_commands.h"
#include "scenarios/cluster/recovery_watch.h"
#include "scenarios/cluster/rollout.h"
#include "scenarios/cluster/state_machines.h"
#include "scenarios/healed_core.h"
#include "scenarios/log_subject.h"

namespace holdfast::scenarios {
namespace {

using sim::KeyedRandom;
using sim::NodeSet;

// The run polls RunHooks::interrupted at least once in this number of events.
constexpr std::uint64_t kEventsPerLook = 20'000;
// The condition that a run waits for looks at every node, which is slow.  So a world with more than
// kNodesAtOnce nodes evaluates it only once in kEventsPerRound events.
constexpr std::int64_t kNodesAtOnce = 8;
constexpr std::uint64_t kEventsPerRound = 64;
// An idle cluster is watched for this number of periods of its most frequent timer.
constexpr std::int64_t kIdlePeriods = 8;
// An idle cluster may send this number of frames per machine and period of its fastest timer: a
// request and a reply each for heartbeats, for announcements of chosen positions, for a listener's
// request for entries, and for a change of members that has to wait.
constexpr std::uint64_t kIdleFrames = 8;
// The steady load skips an append while the application has this number of fibers running.
constexpr std::size_t kLoadInFlight = 8;
// Truncated entries must leave the disks within this number of events.
constexpr std::uint64_t kRoomEvents = 50'000;

// Returns true if members must notice that they have learned different values for a position.  They
// can only if they compare their logs, and if all faults end early enough for that.
bool can_notice_conflicts(const RunPlan& plan) {
  const Duration calm_from = plan.world.length - plan.cluster.resend_max * 3;
  return plan.cluster.comparisons == Comparisons::kOn &&
         std::ranges::all_of(plan.faults, [&](const sim::Fault& fault) {
           return fault.at + fault.duration <= calm_from;
         });
}

class Run {
 public:
  Run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks, const ClusterExtras& extras)
      : plan_(plan),
        hooks_(hooks),
        state_machines_(extras.state_machines),
        rollout_(extras.earlier ? std::make_unique<Rollout>(*extras.earlier, plan) : nullptr),
        cluster_(
            plan.world, plan.cluster, stacks, hooks.watcher, {state_machines_, rollout_.get()}),
        world_(cluster_.world()) {
    world_.set_event_sink(hooks.events);
    if (state_machines_) state_machines_->begin(cluster_);
    if (plan.cluster.judges_conflicts != 0 && can_notice_conflicts(plan)) {
      cluster_.judge_set().conflict()->watch();
    }
  }

  RunResult play() {
    if (hooks_.at_start) hooks_.at_start(cluster_);
    world_.schedule(plan_.faults);
    cluster_.schedule(plan_.operations);
    if (plan_.cluster.steady_load != Duration()) keep_appending(plan_.cluster.steady_load);
    if (run_with_faults() && plan_.world.profile == sim::Profile::kDefault && find_damage() &&
        recover()) {
      check_migration();
      state_machines_ ? make_last_calls() : settle();
      end_repairs();
    }
    // The judges' demands on the end of a run do not apply to a run that was stopped early.
    if (!is_beyond() && !is_stopped_early_) {
      if (state_machines_) state_machines_->finish();
      if (!objected())
        for_each_node(all_members(), [&](NodeId id) { cluster_.disks().stores().audit(id); });
      cluster_.judge_set().finish();
      if (state_machines_ && !state_machines_->why_undecided().empty())
        undecided(state_machines_->why_undecided());
    }
    if (!state_machines_ && !has_chosen()) undecided("no entry was chosen");
    if (hooks_.at_end) hooks_.at_end(cluster_);
    RunResult result = conclude();
    if (hooks_.after_result) hooks_.after_result(world_);
    return result;
  }

 private:
  void settle() {
    await_health();
    if (!read_everything()) return;
    check_witnesses();
    check_original();
    is_load_over_ = true;
    check_depths();
    check_idle_frames();
    check_first_attempts();
    check_listeners_disks();
    check_room();
    run_last_commands();
  }

  // Waits until `late` returns no machine.  Objects with `text` if that does not happen.
  template <typename Late>
  void demand(const properties::PropertyInfo& property, Late late, const char* text) {
    if (run_until([&] { return !late(); }, events_for_a_wait()) || !late()) return;
    excuse_if_disks_were_lost();
    if (!is_cut_short()) cluster_.judge_set().object(property, *late(), text);
  }

  // Checks that the healed quorum alone can convert the member list to the current format.
  void check_migration() {
    const auto late = [&] { return cluster_.coordinator_with_older_list(core_); };
    demand(properties::kMigrated, late, "its list keeps an old format");
  }

  // The later phases expect that no member stops, so all damage must be found before them.
  bool find_damage() {
    const auto late = [&] { return cluster_.disks().damage().with_unfound_damage(); };
    if (!late()) return true;
    heal(all_members());
    if (run_until([&] { return !late(); }, events_for_a_wait())) return true;
    if (is_cut_short()) return false;
    cluster_.judge_set().object(
        properties::kRepaired, *late(), "this machine neither rebuilds its store nor ends a scrub");
    return false;
  }

  void end_repairs() {
    const auto late = [&] { return cluster_.disks().repairs().in_repair(); };
    if (!late() || is_cut_short()) return;
    heal(core_ | all_members());
    demand(properties::kRepaired, late, "its repair does not end");
  }

  void check_first_attempts() {
    // With `d8`, a member behaves as in Mesos, and fetches nothing by itself.
    if (cluster_.clients() || rollout_ || plan_.cluster.mesos_compat.d8 || undecided_ || objected())
      return;
    const auto restless =
        judge_first_attempts(cluster_, plan_.cluster, [this](const auto& reached) {
          return run_until(reached, events_for_a_wait());
        });
    if (restless) excuse_if_disks_were_lost();
    if (restless && !is_cut_short())
      cluster_.judge_set().object(properties::kFirstAttempt, *restless, "this machine never rests");
  }

  // Appends at each `interval`, unless earlier appends are piling up.
  void keep_appending(Duration interval) {
    world_.at(world_.now() + interval, [this, interval] {
      if (is_load_over_) return;
      keep_appending(interval);
      std::optional<NodeId> writer;
      for_each_node(cluster_.lists_in_use().front().members & cluster_.voting(), [&](NodeId id) {
        // Only a coordinator appends until the first append after the faults has succeeded.  An
        // append on another member may start an election, which would compete with that append's.
        if ((!writer && appended_ && is_ready(id)) || cluster_.coordinates(id)) writer = id;
      });
      if (!writer) return;
      cluster_.with_application(*writer, [](Application& application) {
        if (application.running() < kLoadInFlight) application.perform({.at = {}, .node = {}});
      });
      with_earlier(*writer, [](EarlierMember& member) { member.perform({.at = {}, .node = {}}); });
    });
  }

  // Checks that each member remembers how far the others' logs reach, by which it detects an older
  // copy of their disks.  The simulator injects such a copy only if it can be detected, so members
  // that remember nothing would escape that fault.  The check appends, because a member repeats a
  // lost report of its log's end only after a new vote.
  void check_witnesses() {
    if (plan_.cluster.witness_deadline == Duration() || is_cut_short()) return;
    const Position end = cluster_.judge_set().whole_log()->end();
    std::optional<std::pair<NodeId, NodeId>> missing;
    const auto all_remember = [&] {
      missing.reset();
      const NodeSet voters = cluster_.lists_in_use().front().members & cluster_.voting();
      for_each_node(voters, [&](NodeId witness) {
        if (!is_ready(witness) || cluster_.node(witness) == nullptr) return;
        const Watermarks& known = cluster_.node(witness)->watermarks();
        for_each_node(voters - NodeSet::of(witness), [&](NodeId other) {
          if (!known.contains(other) || known.at(other).end < end) missing = {witness, other};
        });
      });
      return !missing;
    };
    if (plan_.cluster.steady_load == Duration()) keep_appending(plan_.cluster.chosen_interval);
    if (run_until(all_remember, events_for_a_wait()) || !missing) return;
    excuse_if_disks_were_lost();
    if (is_cut_short()) return;
    cluster_.judge_set().watermark()->object(
        missing->first,
        "this member never hears that member " + std::to_string(int{missing->second.value}) +
            " has position " + std::to_string(end.value) + " on its disk");
  }

  // A second machine has recovered under member 1's id and was switched off, while member 1 kept
  // running.  Checks that the other members count member 1's votes again.
  void check_original() {
    if (plan_.cluster.stand_in_at == Duration() || rollout_) return;
    const NodeId id{1};
    const auto counts_it = [&](NodeId other) {
      return is_ready(id) && is_ready(other) &&
             cluster_.node(other)->image().metadata().known.voted(id) <=
                 cluster_.node(id)->image().metadata().incarnation;
    };
    const auto is_back = [&] {
      return cluster_.voting().contains(id) && std::ranges::all_of(member_ids(), counts_it);
    };
    if (run_until(is_back, events_for_a_wait()) || is_cut_short()) return;
    cluster_.judge_set().object(
        properties::kProgress,
        id,
        "this member keeps a directory that another one has replaced, so its votes never count");
  }

  void run_last_commands() {
    ClusterClients* const clients = cluster_.clients();
    if (clients == nullptr || plan_.cluster.judges_links != 0 || is_cut_short()) return;
    heal(all_members() | NodeSet::of(clients->machine()));
    const std::uint64_t limit = world_.events() + events_for_a_wait();
    const auto within_limit = [&](auto done) {
      return run_until(done, limit - std::min(limit, world_.events()));
    };
    const NodeId machine = clients->machine();
    const LastFailure unfinished{"the operator's last commands do not end"};
    LastFailure failure = unfinished;
    while (within_limit([&] { return clients->are_all_running(); })) {
      last_commands_.reset();
      const std::size_t passed = clients->last_steps_passed();
      clients->run_last_commands([this](LastFailure said) { last_commands_ = std::move(said); });
      if (!within_limit([&] { return last_commands_.has_value(); })) {
        // An earlier failure is not the cause if its step has passed since.
        if (clients->last_steps_passed() != passed) failure = unfinished;
        break;
      }
      if (last_commands_->text.empty()) return;
      failure = *last_commands_;
      if (failure.is_final) break;
    }
    excuse_if_disks_were_lost();
    if (is_cut_short()) return;
    cluster_.judge_set().object(
        *failure.property, machine, "no fault is left, but " + failure.text);
  }

  void make_last_calls() {
    if (cluster_.clients()) heal(all_members() | NodeSet::of(cluster_.clients()->machine()));
    state_machines_->begin_last_calls(core_);
    const auto over = [&] { return state_machines_->last_calls_are_over(); };
    if (!run_until(over, plan_.events_max)) end_at_limit("during its final calls");
  }

  // Ends a run that has reached its limit on events.  A long run is only undecided, but a run whose
  // virtual time stands still fails, in every profile.
  bool end_at_limit(const std::string& when) {
    if (const std::string text = time_watch_.standstill(); !text.empty() && !is_cut_short()) {
      const properties::JudgeContext judges = cluster_.judge_set().context();
      judges.verdict.add({.property = properties::kProgress.name,
                          .failure = properties::kProgress.failure,
                          .seq = judges.facts.seq(),
                          .time_ns = world_.now().ns(),
                          .text = text,
                          .where = properties::CheckSite::current()});
    }
    return undecided("the run reached the limit on events " + when);
  }

  // Runs at most `events` events, until `reached` returns true.  Returns false if the events ran
  // out, or if the run has to end.
  template <typename Done>
  bool run_until(Done reached, std::uint64_t events) {
    const auto violated = [&] { return is_beyond() || ends_at_violation(); };
    // done() is called after every event.  It skips most calls of `reached` in a large world,
    // because `reached` looks at every node.
    const std::uint64_t every = plan_.world.nodes > kNodesAtOnce ? kEventsPerRound : 1;
    std::uint64_t asked = 0;
    const auto done = [&] {
      if (state_machines_) state_machines_->after_event();
      cluster_.recovery().after_event();
      return violated() || (asked++ % every == 0 && reached());
    };
    while (!violated() && !reached()) {
      if (events == 0) return false;
      std::uint64_t some = std::min(events, kEventsPerLook);
      if (hooks_.until_event != 0) {
        is_stopped_early_ = world_.events() >= hooks_.until_event;
        if (is_stopped_early_) return undecided("stopped at the event asked for");
        some = std::min(some, hooks_.until_event - world_.events());
      }
      const std::uint64_t before = world_.events();
      const sim::RunEnd end = world_.run_until(done, some);
      events -= std::min(events, world_.events() - before);
      time_watch_.look(world_);
      if (end == sim::RunEnd::kQuiet && !violated() && !reached()) return false;
      if (!violated() && !reached() && is_hopeless()) return false;
      if (hooks_.interrupted && hooks_.interrupted()) return undecided("interrupted");
    }
    return !violated();
  }

  // Returns the number of events after which a wait for progress fails.  A long clog can leave more
  // frames in flight than the plan's limit, and each of them and its answer is sent and delivered.
  std::uint64_t events_for_a_wait() const {
    if (world_.counters().network.clogged == 0) return plan_.liveness_events_max;
    return std::max(plan_.liveness_events_max, 4 * world_.frames_in_flight());
  }

  // The frequent scrubs of a run with damage make a wait costly.  So a wait ends early if the
  // damage has left the cluster beyond repair, and that has lasted.
  bool is_hopeless() {
    constexpr Duration kLasted = Duration::seconds(20);
    return plan_.cluster.repairs != 0 && world_.now() > Instant() + plan_.world.length + kLasted &&
           !cluster_.disks().damage().with_unfound_damage() &&
           (!cluster_.has_quorums(all_members()) || cluster_.disks().repairs().has_lost_for_good());
  }

  // Returns true if a judge has reported a violation.  Calls RunHooks::at_violation the first time.
  bool objected() {
    const properties::Verdict& verdict = cluster_.judge_set().verdict();
    if (verdict.clean()) return false;
    if (boots_at_violation_) return true;
    boots_at_violation_ = world_.counters().boots;
    if (hooks_.at_violation) hooks_.at_violation(verdict.violations());
    return true;
  }

  // A run goes on after a violation, to show its effects, unless a member keeps restarting.
  bool ends_at_violation() {
    constexpr std::uint64_t kBootsMax = 200;
    return objected() &&
           (hooks_.until_violation || world_.counters().boots > *boots_at_violation_ + kBootsMax);
  }

  bool is_beyond() {
    if (cluster_.beyond_promise().empty()) return false;
    undecided(cluster_.beyond_promise());
    return true;
  }

  bool undecided(std::string why) {
    if (!undecided_) undecided_ = std::move(why);
    return false;
  }

  // Returns true if the run is ending early, without a verdict or at a violation.  A wait that has
  // failed in such a run proves nothing.
  bool is_cut_short() { return undecided_ || ends_at_violation(); }

  // Marks the run as undecided, instead of failed, if too many disks were lost for a quorum.  Call
  // this only after the run has missed a goal.
  void excuse_if_disks_were_lost() {
    const bool has_quorums = cluster_.has_quorums(all_members());
    if ((has_quorums && !cluster_.disks().repairs().has_lost_for_good()) || is_cut_short()) return;
    cluster_.disks().rescues().demand_complete_rescue();
    undecided(has_quorums ? "damage has destroyed every copy of an entry"
                          : "more disks were lost than a quorum can tolerate");
  }

  bool has_chosen() const {
    const properties::ChosenLog& log = cluster_.judge_set().facts().chosen();
    return log.frontier().value > plan_.cluster.first_position;
  }

  NodeSet all_members() const { return NodeSet::first(cluster_.members()); }

  void heal(NodeSet nodes) {
    if (nodes == core_) return;
    core_ = nodes;
    world_.heal(core_);
    had_delayed_frames_ |= cluster_.recovery().has_delayed_frames();
    // The waits that follow count events, and so must not begin while a link is still blocked.
    if (!run_until([&] { return !cluster_.recovery().has_delayed_frames(); }, plan_.events_max))
      end_at_limit("while it waited for delayed frames");
  }

  // Phase 1: the applications use the log while faults are injected.
  bool run_with_faults() {
    const Instant end = Instant() + plan_.world.length;
    bool over = false;
    world_.at(end, [&] { over = true; });
    if (run_until([&] { return over; }, plan_.events_max)) return true;
    return end_at_limit("in its first phase");
  }

  // Phase 2: a quorum of members is healed, and must get an append acknowledged.
  bool recover() {
    // A member that has missed another member's change of address cannot connect to that member.
    // It needs the help of the others, so all members are healed.
    const ClusterClients* const clients = cluster_.clients();
    const bool was_renumbered = clients != nullptr && clients->addresses().has_renumbered();
    // All are healed after damage too, because any member may have the last copy of an entry.
    const bool needs_all =
        was_renumbered || !core_.empty() || !cluster_.disks().damage().damaged().empty();
    const NodeSet core = needs_all ? all_members() : draw_core(plan_, cluster_);
    std::vector<NodeId> ids;
    for_each_node(core, [&](NodeId id) { ids.push_back(id); });
    must_vote_ = core & cluster_.lists_in_use().front().members;
    heal(core);
    // If the members hold elections by themselves, or the member list changes, the append may
    // succeed on any member.
    const bool automatic =
        plan_.cluster.elections == Elections::kByElector || plan_.cluster.newcomers != 0;
    const std::uint64_t pick =
        sim::below(KeyedRandom(plan_.world.seed).at("leader").draw(), ids.size());
    const auto by = automatic ? std::nullopt : std::optional(ids[pick]);
    // If the run tests a user's state machine, it must not add an entry of its own to the log.  The
    // calls that the state machine's clients make after the faults append instead.
    appended_ = state_machines_ != nullptr;
    if (wait_for(automatic ? member_ids() : std::vector<NodeId>{*by})) return true;
    excuse_if_disks_were_lost();
    if (is_cut_short()) return false;
    liveness_failed_ = true;
    cluster_.judge_set().object(
        properties::kProgress,
        by.value_or(NodeId{}),
        std::string(appended_ ? "the recovery of a member" : "an append") +
            " did not complete after a quorum was healed\n" +
            properties::to_text(properties::progress_report(cluster_.judge_set().facts())));
    return false;
  }

  std::vector<NodeId> member_ids() const {
    std::vector<NodeId> ids;
    for_each_node(all_members(), [&](NodeId id) { ids.push_back(id); });
    return ids;
  }

  bool is_ready(NodeId id) {
    if (const Node* const node = cluster_.node(id)) return node->is_ready();
    return rollout_ && rollout_->member(id) != nullptr && rollout_->member(id)->standing().ready;
  }

  // Runs `action` on member `id` if it runs an earlier release and is not paused.
  void with_earlier(NodeId id, const std::function<void(EarlierMember&)>& action) {
    if (!rollout_ || rollout_->member(id) == nullptr || world_.paused(id)) return;
    world_.step(id, [&] { action(*rollout_->member(id)); });
  }

  // Returns true once one of `candidates` has had an append acknowledged, and all healed members
  // vote.
  bool wait_for(const std::vector<NodeId>& candidates) {
    const auto met = [&] {
      // A machine need not come to vote if a change has meanwhile removed it from the member list.
      const NodeSet members = must_vote_ & cluster_.lists_in_use().front().members;
      return appended_ && (members - cluster_.voting()).size() == 0;
    };
    // A member may stop after a disk error and boot again, so each boot is asked to append.
    std::vector<std::uint64_t> asked_life(candidates.size());
    const auto to_ask = [&](std::size_t i) {
      return !appended_ && is_ready(candidates[i]) && cluster_.life(candidates[i]) != asked_life[i];
    };
    // A change in progress may lead to a member list in which the machines without faults (`core_`)
    // are no quorum.  The faults of all other machines are then ended too.
    const auto needs_others = [&] {
      return core_ != all_members() && !cluster_.has_quorums(core_);
    };
    const auto done = [&] {
      for (std::size_t i = 0; i < candidates.size(); ++i)
        if (to_ask(i)) return true;
      return met() || needs_others();
    };
    std::uint64_t left = events_for_a_wait();
    while (!met()) {
      const std::uint64_t before = world_.events();
      if (!run_until(done, left)) break;
      left -= std::min(left, world_.events() - before);
      if (needs_others()) heal(all_members());
      for (std::size_t i = 0; i < candidates.size(); ++i) {
        if (!to_ask(i)) continue;
        asked_life[i] = cluster_.life(candidates[i]);
        cluster_.with_application(candidates[i], [&](Application& application) {
          application.persist_until_appended([this](std::uint64_t) { appended_ = true; });
        });
        with_earlier(candidates[i], [&](EarlierMember& member) {
          member.persist_until_appended([this] { appended_ = true; });
        });
      }
    }
    return met();
  }

  // Gives the judge `recovery_time` the time to see whether all that is unhealthy now ends.
  void await_health() {
    RecoveryWatch& watch = cluster_.recovery();
    watch.mark();
    const auto ailing = [&] { return watch.ailing(); };
    // A long clog can release more repeated frames than a wait has events.
    if (had_delayed_frames_) maybe(run_until([&] { return !ailing(); }, plan_.events_max));
    demand(properties::kProgress, ailing, "it does not become healthy");
  }

  // Returns true if the machine runs an earlier release, or would boot one.
  bool is_earlier(NodeId id) const {
    return rollout_ && (rollout_->has_earlier(id) || rollout_->member(id) != nullptr);
  }

  // Returns true if a machine has been upgraded since the last reads began, and so has yet to read.
  bool has_late_upgrade() {
    return std::ranges::any_of(
        member_ids(), [&](NodeId id) { return !is_earlier(id) && !readers_.contains(id); });
  }

  // Phase 3: with no fault left, every machine must read the log, unless too many disks were lost.
  bool read_everything() {
    if (is_cut_short()) return false;
    heal(all_members());
    properties::WholeLog& judge = *cluster_.judge_set().whole_log();
    const std::vector<NodeId> ids = member_ids();
    // A member of an earlier release is only asked to catch up, and need not read the log.
    for (const NodeId id : ids) {
      if (!is_earlier(id)) {
        judge.require_read(id);
        readers_ = readers_ | NodeSet::of(id);
      }
      with_earlier(id, [&](EarlierMember& member) {
        catching_up_ = catching_up_ | NodeSet::of(id);
        member.catch_up_then([this, id] { catching_up_ = catching_up_ - NodeSet::of(id); });
      });
    }
    if (!catching_up_.empty())
      world_.at(world_.now() + Duration::seconds(5), [this] { catching_up_ = NodeSet(); });
    keep_a_coordinator();
    // A machine may stop after a disk error and boot again, so each boot is asked to read.
    std::vector<std::uint64_t> asked_life(ids.size());
    const auto to_ask = [&](NodeId id) {
      return cluster_.life(id) != asked_life[sim::index_of(id)] && judge.awaits(id) && is_ready(id);
    };
    const auto met = [&] { return judge.done() && catching_up_.empty(); };
    const auto done = [&] { return met() || std::ranges::any_of(ids, to_ask); };
    const std::uint64_t limit = world_.events() + events_for_a_wait();
    while (!met() && run_until(done, limit - std::min(limit, world_.events()))) {
      for (const NodeId id : ids) {
        if (!to_ask(id)) continue;
        asked_life[sim::index_of(id)] = cluster_.life(id);
        cluster_.with_application(
            id, [&](Application& own) { own.persist_until_read(judge.end(), read_level(id)); });
      }
    }
    if (met()) return !has_late_upgrade() || read_everything();
    excuse_if_disks_were_lost();
    if (!is_cut_short()) judge.report_missing_reads();
    return false;
  }

  Application::ReadLevel read_level(NodeId id) const {
    using Level = Application::ReadLevel;
    // With `d8`, a member behaves as in Mesos and fetches nothing by itself, so the read has to ask
    // for a catch-up.
    if (plan_.cluster.mesos_compat.d8) return Level::kCatchUp;
    constexpr std::array kLevels{Level::kLocal, Level::kAwait, Level::kCatchUp, Level::kBarrier};
    const std::uint64_t draw = KeyedRandom(plan_.world.seed).at("read level").draw(id.value);
    const Level level = kLevels[sim::below(draw, kLevels.size())];
    // If the member list can change, a local read is replaced by one that asks other members.  A
    // member that was removed while it was away gets no messages, and finds out only by asking.
    return level == Level::kLocal && plan_.cluster.newcomers != 0 ? Level::kAwait : level;
  }

  // Only a coordinator announces chosen entries, and decides the writes that a barrier waits for.
  // So if the application holds the elections, it must replace a deposed coordinator.
  void keep_a_coordinator() {
    if (plan_.cluster.elections == Elections::kByElector) return;
    world_.at(world_.now() + plan_.cluster.election_deadline, [this] {
      const properties::WholeLog& judge = *cluster_.judge_set().whole_log();
      if (judge.done()) return;
      const auto coordinates = [&](NodeId id) {
        const properties::ReplicaView& view = cluster_.judge_set().facts().replica(id);
        return view.elected && view.truncated_or_learned(judge.end());
      };
      const std::vector<NodeId> ids = member_ids();
      const NodeSet voters = cluster_.lists_in_use().front().members & cluster_.voting();
      const auto voter = std::ranges::find_if(ids, [&](NodeId id) { return voters.contains(id); });
      if (voter != ids.end() && std::ranges::none_of(ids, coordinates))
        cluster_.perform({.at = {}, .node = *voter, .kind = OperationKind::kElect});
      keep_a_coordinator();
    });
  }

  // Checks that an idle cluster sends only the frames that its timers explain.  Unfinished work may
  // send more for a while, so the check passes as soon as one interval stays within that number.
  void check_idle_frames() {
    const ClusterOptions& options = plan_.cluster;
    Duration period = options.chosen_interval;
    if (options.elections == Elections::kByElector)
      period = std::min(period, options.heartbeat_interval);
    if (options.newcomers != 0) period = std::min(period, options.recovery_pause);
    const Duration span = period * kIdlePeriods;
    const std::uint64_t allowed =
        kIdleFrames * static_cast<std::uint64_t>(kIdlePeriods * plan_.world.nodes);
    const std::uint64_t limit = world_.events() + events_for_a_wait();
    std::uint64_t most = 0;
    while (world_.events() < limit && !is_cut_short()) {
      const std::uint64_t before = world_.counters().network.sent;
      const Instant end = world_.now() + span;
      // run_until() looks at the time only after an event, so an empty event marks the end.
      world_.at(end, [] {});
      const bool is_over = run_until([&] { return world_.now() >= end; }, limit - world_.events());
      const std::uint64_t sent = world_.counters().network.sent - before;
      if (is_over && sent <= allowed) return;
      most = std::max(most, sent);
    }
    if (is_cut_short()) return;
    cluster_.judge_set().bounded()->object(
        NodeId{},
        "the idle cluster does not come to rest: it sends up to " + std::to_string(most) +
            " frames in " + sim::format_duration(span) + ", and its timers explain " +
            std::to_string(allowed));
  }

  // Returns the machines that have read the log and adopted the latest list, and are not in it.
  std::vector<NodeId> listeners() {
    const properties::Facts& facts = cluster_.judge_set().facts();
    const auto& latest = *facts.chosen().lists().rbegin();
    std::vector<NodeId> ids = member_ids();
    std::erase_if(ids, [&](NodeId id) {
      return cluster_.node(id) == nullptr || !readers_.contains(id) ||
             facts.replica(id).version != latest.first ||
             latest.second.members.contains(*facts.member(id));
    });
    return ids;
  }

  // No listener may keep another listener as its upstream while a member that does not coordinate
  // has room for it.  Runs with clients are left out, because their operator keeps listeners away
  // from members.
  void check_depths() {
    if (plan_.cluster.newcomers == 0 || cluster_.clients() != nullptr || rollout_) return;
    const auto has_place = [&](NodeId id) {
      const NodeSet voters = cluster_.lists_in_use().front().members & cluster_.voting();
      return voters.contains(id) && is_ready(id) && !cluster_.node(id)->coordinating() &&
             cluster_.node(id)->listeners() < plan_.cluster.feeds_max;
    };
    NodeId deep;
    const auto is_flat = [&] {
      deep = {};
      for (const NodeId id : listeners())
        if (!cluster_.node(id)->listener().path().empty()) deep = id;
      return deep == NodeId{} || std::ranges::none_of(member_ids(), has_place);
    };
    if (run_until(is_flat, events_for_a_wait()) || is_cut_short()) return;
    cluster_.judge_set().feeds()->object(
        deep, "this listener stays below another one, although a member has a free place");
  }

  // A listener may hold the last copy of the log one day, so it must store the entries that it
  // learns without waiting for further appends.  The listeners' own reports only decide when the
  // power is cut; the judge checks what their disks then hold.
  void check_listeners_disks() {
    if (plan_.cluster.newcomers == 0) return;
    properties::WholeLog& judge = *cluster_.judge_set().whole_log();
    std::vector<Position> unwritten(static_cast<std::size_t>(cluster_.members()));
    const auto has_written = [&](NodeId id) {
      const LogImage& image = cluster_.node(id)->image();
      Position& next = unwritten[sim::index_of(id)];
      next = std::max(next, image.begin().position);
      while (next <= judge.end() && image.is_durable(next))
        next = next.next();
      return next > judge.end();
    };
    run_until([&] { return std::ranges::all_of(listeners(), has_written); }, events_for_a_wait());
    if (is_cut_short()) return;
    if (has_late_upgrade()) {
      if (read_everything()) check_listeners_disks();
      return;
    }
    const std::vector<NodeId> ids = listeners();
    for (const NodeId id : ids) {
      world_.crash(id, {});
      world_.boot(id);
    }
    const auto is_open = [&](NodeId id) {
      return cluster_.node(id) && cluster_.node(id)->is_open();
    };
    run_until([&] { return std::ranges::all_of(ids, is_open); }, events_for_a_wait());
    if (is_cut_short()) return;
    for (const NodeId id : ids)
      is_open(id) ? judge.check_stored(id) : judge.object(id, "this listener cannot open its disk");
  }

  // After a truncation, the disks must free their space without waiting for further writes.
  void check_room() {
    if (plan_.cluster.judges_disks == 0) return;
    std::string too_much;
    NodeId who;
    const auto roomy = [&] {
      too_much.clear();
      for_each_node(core_, [&](NodeId id) {
        const Node* const node = cluster_.node(id);
        if (node == nullptr || !node->is_ready()) return;
        const std::uint64_t used = world_.disk(id).used_bytes();
        const std::uint64_t room = room_for(node->image(), plan_.cluster, plan_.world.disk);
        if (used <= room) return;
        who = id;
        too_much = std::to_string(used) + " bytes are on the disk; the log needs " +
                   std::to_string(room) + " at most";
      });
      return too_much.empty();
    };
    if (run_until(roomy, kRoomEvents) || too_much.empty() || undecided_) return;
    cluster_.judge_set().bounded()->object(who, too_much);
  }

  RunResult conclude() {
    RunResult result;
    const properties::Verdict& verdict = cluster_.judge_set().verdict();
    result.fingerprint = world_.fingerprint();
    result.simulated = world_.now() - Instant();
    result.counters = world_.counters();
    result.points = cluster_.points();
    result.operations = state_machines_ ? state_machines_->calls() : cluster_.operations();
    if (state_machines_) result.calls = state_machines_->call_counts();
    for (std::string& meter : cluster_.recovery().meters())
      result.observations.push_back({.name = std::move(meter), .times = 1, .runs = 1});
    result.violations = verdict.violations();
    result.exit_code = verdict.exit_code();
    if (!verdict.clean()) {
      result.outcome = RunOutcome::kViolated;
      if (state_machines_) result.story = state_machines_->story();
    } else if (undecided_) {
      result.outcome = RunOutcome::kUndecided;
      result.note = *undecided_;
    }
    if (liveness_failed_) {
      result.note = properties::to_text(properties::progress_report(cluster_.judge_set().facts()));
    }
    return result;
  }

  const RunPlan& plan_;
  const RunHooks& hooks_;
  StateMachines* const state_machines_;
  const std::unique_ptr<Rollout> rollout_;
  Cluster cluster_;
  sim::World& world_;
  sim::TimeWatch time_watch_;
  NodeSet core_;
  // The healed machines that are in the member list, and so must come to vote.
  NodeSet must_vote_;
  // The members of an earlier release that are catching up for the run's final read of the log.
  NodeSet catching_up_;
  // The machines that had to read the whole log, which are all that ran the current code by then.
  NodeSet readers_;
  // The result of the latest attempt at the commands that must work after all faults have ended
  // (cluster/last_commands.h).  It is empty until that attempt has ended.
  std::optional<LastFailure> last_commands_;
  bool appended_ = false;
  bool is_load_over_ = false;
  bool is_stopped_early_ = false;
  bool had_delayed_frames_ = false;
  bool liveness_failed_ = false;
  std::optional<std::uint64_t> boots_at_violation_;
  std::optional<std::string> undecided_;
};

}  // namespace

RunResult run(const RunPlan& plan, StackPool& stacks, const RunHooks& hooks) {
  HOLDFAST_REQUIRE(validate(plan).empty(), validate(plan));
  return subject_of(plan).run(plan, stacks, hooks);
}

RunResult run_cluster(const RunPlan& plan,
                      StackPool& stacks,
                      const RunHooks& hooks,
                      const ClusterExtras& extras) {
  return Run(plan, stacks, hooks, extras).play();
}

}  // namespace holdfast::scenarios
