#include "tools/testing/machines/state_machine_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "sim/plan/keyed_random.h"

#include "tools/testing/machines/clients.h"
#include "tools/testing/machines/story.h"

namespace holdfast::testing {
namespace {

using properties::PropertyInfo;

constexpr const char* kFolder = "/state";
constexpr std::string_view kStandbysAgree = "standbys_agree";
constexpr std::string_view kRecovers = "recovers";
constexpr std::string_view kKeepsRunning = "keeps_running";
// How Host::stop() begins its text.
constexpr std::string_view kUserStop = "the state machine stopped: ";

// How long a member that was struck at a moment stays down.
constexpr Duration kDown = Duration::milliseconds(20);
// The last calls are repeated so often, or after so long without an answer; and given up then.
constexpr Duration kRound = Duration::milliseconds(50);
constexpr Duration kNoAnswer = Duration::seconds(3);
constexpr Duration kRecoveryMax = Duration::seconds(30);

// 1 is aimed at all moments, and each higher number at a third of their names.  So a frequent
// moment does not take every strike, and a strike hits the same one when calls before it are left
// out.
bool is_aimed_at(std::uint32_t strike, std::string_view moment) {
  return strike == 1 || (strike > 1 && mix(hash_bytes(moment), strike) % 3 == 0);
}

// Sees no event; the run objects through it.
class Voice final : public properties::Judge {
 public:
  Voice(const PropertyInfo& info, const properties::JudgeContext& context)
      : Judge(info, {}, context) {}

  void on_event(const properties::Event&) override {}
};

class StateMachineRun final : public scenarios::StateMachines {
 public:
  StateMachineRun(const Definition& definition,
                  std::span<const PropertyInfo> properties,
                  std::unique_ptr<DeterminismGuard> determinism_guard)
      : definition_(definition),
        properties_(properties),
        determinism_guard_(std::move(determinism_guard)) {}

  std::unique_ptr<Host> create_host(NodeId id, Node& node, Files& files) override {
    node.log().record_calls([this] { return ++log_calls_; });
    Room& room = rooms_.try_emplace(id, *this, id).first->second;
    auto host = std::make_unique<Host>(node, files, kFolder, definition_.make, &room);
    room.host = host.get();
    return host;
  }

  void begin(scenarios::Cluster& cluster) override {
    cluster_ = &cluster;
    clients_.emplace(definition_, cluster, story_, [this](NodeId id) { return machine_of(id); });
    for (const PropertyInfo& info : properties_) {
      auto voice = std::make_unique<Voice>(info, cluster.judge_set().context());
      voices_[info.name] = voice.get();
      cluster.judge_set().add_judge(std::move(voice));
    }
  }

  void perform(const scenarios::Operation& operation) override {
    if (operation.kind == scenarios::OperationKind::kAsk) return clients_->ask(operation);
    if (!core_) rooms_.at(operation.node).strike = operation.arg;
  }

  void after_event() override {
    if (determinism_guard_) determinism_guard_->after_event();
    if (const auto stopped = std::exchange(stopped_, std::nullopt))
      object(kKeepsRunning, stopped->first, stopped->second, Site::here());
    if (!definition_.applied && definition_.invariants.empty()) return;
    instances_.clear();
    for (const auto& [id, room] : rooms_) {
      if (const StateMachine* const machine = machine_of(id))
        instances_.push_back({id, room.host->node().coordinating(), machine});
    }
    if (definition_.applied) compare_states();
    for (const Invariant& invariant : definition_.invariants) {
      if (std::string wrong = invariant.find(instances_); !wrong.empty())
        object(invariant.name, NodeId{}, std::move(wrong), invariant.site);
    }
  }

  void begin_last_calls(sim::NodeSet core) override;

  bool last_calls_are_over() const override { return is_over_; }

  void finish() override {
    const History& history = clients_->history();
    for (const Check& check : definition_.checks) {
      if (determinism_guard_) determinism_guard_->before_check(definition_.keys.size());
      auto objection = check.find(history);
      if (!objection) continue;
      if (objection->is_undecided) {
        why_undecided_ = fmt::format("the check {} cannot decide\n{}", check.name, objection->text);
        continue;
      }
      if (shown_.empty()) shown_.insert(objection->calls.begin(), objection->calls.end());
      object(check.name, NodeId{}, std::move(objection->text), check.site);
    }
  }

  std::string why_undecided() const override { return why_undecided_; }

  std::uint64_t calls() const override { return clients_->calls(); }

  std::vector<scenarios::CallCount> call_counts() const override { return clients_->counts(); }

  std::string story() const override {
    const properties::Violation& first = cluster_->judge_set().verdict().violations().front();
    const Instant seen = Instant() + Duration::nanoseconds(first.time_ns);
    return story_.tell(shown_.empty() ? std::max(seen, objected_at_) : Instant::never(), shown_);
  }

  void on_event(const sim::TraceEvent& event) override {
    if (event.kind == EventKind::kStopped) on_stop(event);
  }

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote& note) override {
    using Moment = sim::LifeMoment;
    story_.on_life(note);
    // First lives begin before the cluster is known, with disks that have not failed.
    if (note.moment == Moment::kBooted && note.life > 1)
      rooms_.at(note.node).errors_at_boot = disk_errors(note.node);
    if (note.moment != Moment::kPowerLost && note.moment != Moment::kKilled) return;
    rooms_.at(note.node).host = nullptr;
    clients_->on_death(note.node);
  }

  void on_fault(const sim::FaultNote& note) override { story_.on_fault(note); }

  void on_heal(Instant, sim::NodeSet core) override {
    core_ = core;
    for (auto& [id, room] : rooms_)
      room.strike = 0;
  }

 private:
  // One member, over all its lives.
  struct Room final : Host::Watcher {
    Room(StateMachineRun& of, NodeId member) : run(of), id(member) {}

    void on_note(std::string_view text) override { record(EventKind::kNoted, text); }

    void on_moment(std::string_view name) override {
      record(EventKind::kMoment, name);
      if (host == nullptr || !is_aimed_at(strike, name)) return;
      strike = 0;
      run.strike(id, name);
    }

    void record(EventKind kind, std::string_view text) const {
      // Fibers that unwind may still have something to say.
      if (host == nullptr) return;
      const std::optional<Position> end = host->log().reader().learned();
      host->node().ports().tracer.record(kind, {end ? end->value : kNoPosition}, text);
    }

    StateMachineRun& run;
    const NodeId id;
    // Null while it is down.
    Host* host = nullptr;
    // The `arg` of the strike that waits for a moment; 0: none does.
    std::uint32_t strike = 0;
    std::uint64_t errors_at_boot = 0;
  };

  // One of the last calls.
  struct Task {
    const CallKind* kind = nullptr;
    std::string key;
    NodeId member;
    Instant due = {};
    bool is_done = false;
  };

  // Who held which state first.
  struct Sighting {
    std::string state;
    NodeId member;
  };

  StateMachine* machine_of(NodeId id) const {
    const auto room = rooms_.find(id);
    if (room == rooms_.end() || room->second.host == nullptr) return nullptr;
    return room->second.host->node().is_ready() ? room->second.host->machine() : nullptr;
  }

  // Once for each promise.
  void object(std::string_view name, NodeId member, std::string text, Site site) {
    if (objected_.empty()) objected_at_ = cluster_->world().now();
    if (!objected_.insert(name).second) return;
    voices_.at(name)->object(member, std::move(text), {site.file, site.line});
  }

  std::uint64_t disk_errors(NodeId id) const;
  void on_stop(const sim::TraceEvent& event);
  void strike(NodeId id, std::string_view moment);
  void compare_states();
  void next_round();
  std::string laggard() const;
  void give_up(const Task* task);

  const Definition& definition_;
  const std::span<const PropertyInfo> properties_;
  const std::unique_ptr<DeterminismGuard> determinism_guard_;
  scenarios::Cluster* cluster_ = nullptr;
  std::map<NodeId, Room> rooms_;
  Story story_;
  std::optional<Clients> clients_;
  std::map<std::string_view, Voice*> voices_;
  std::set<std::string_view> objected_;
  Instant objected_at_;
  std::string why_undecided_;
  // Who has stopped without a reason in this event, and the objection to it.
  std::optional<std::pair<NodeId, std::string>> stopped_;
  // The calls that show the first violation.
  std::set<std::uint64_t> shown_;
  std::uint64_t log_calls_ = 0;
  std::uint64_t strikes_ = 0;
  std::vector<Instance> instances_;
  // By Applied::next.
  std::map<Position, Sighting> states_;
  // Once it is healed.
  std::optional<sim::NodeSet> core_;
  std::vector<Task> tasks_;
  Instant deadline_;
  bool is_over_ = false;
};

std::uint64_t StateMachineRun::disk_errors(NodeId id) const {
  using enum sim::DiskFault;
  std::uint64_t errors = 0;
  for (const auto fault :
       {kOpenError, kReadError, kAppendError, kSyncError, kDirectoryError, kFull})
    errors += cluster_->world().disk(id).faults().of(fault);
  return errors;
}

// Only an error of the disk in this very life is a reason for a state machine to stop.
void StateMachineRun::on_stop(const sim::TraceEvent& event) {
  const bool is_own = event.bytes.starts_with(kUserStop);
  const std::string_view reason = event.bytes.substr(is_own ? kUserStop.size() : 0);
  story_.add_stop(event.at, event.node, reason);
  if (!is_own || disk_errors(event.node) != rooms_.at(event.node).errors_at_boot) return;
  stopped_.emplace(
      event.node,
      fmt::format("the state machine of member {} has stopped, though its disk reported no "
                  "error: {}",
                  event.node.value,
                  in_quotes(reason, reason.size())));
  // Or the log's own judge would say the same, less clearly, at every restart.
  cluster_->judge_set().on_storage_fault(event.node);
}

// The step goes on to its end, since a fiber that was held here would show the others a state that
// production never has.  But nothing that the step asked of the disk happens.
void StateMachineRun::strike(NodeId id, std::string_view moment) {
  sim::World& world = cluster_->world();
  const auto key = sim::KeyedRandom(world.options().seed).at("strike").at(++strikes_);
  const sim::PowerLoss power{
      sim::chance(key.draw(0), 500'000) ? sim::UnsyncedData::kLost : sim::UnsyncedData::kPrefix,
      static_cast<sim::UnsyncedEntries>(sim::below(key.draw(1), 4))};
  const std::string text =
      fmt::format("member {} loses power at the crash point {}, and is down for {} ms",
                  id.value,
                  in_quotes(moment),
                  kDown.ns() / 1'000'000);
  world.at(world.now(), [this, &world, id, power, text] {
    if (core_ || !world.up(id)) return;
    story_.add(world.now(), text);
    world.crash(id, {.commit = {}, .bulk = {}, .power = power});
    // Healing boots the core, and nobody else comes back after it.
    world.at(world.now() + kDown, [this, &world, id] {
      if (!core_ && !world.up(id)) world.boot(id);
    });
  });
}

void StateMachineRun::compare_states() {
  for (const Instance& instance : instances_) {
    Applied now = definition_.applied(*instance.machine);
    const auto first = states_.find(now.next);
    if (first == states_.end()) {
      states_.emplace(now.next, Sighting{std::move(now.state), instance.member});
    } else if (first->second.state != now.state) {
      object(kStandbysAgree,
             instance.member,
             fmt::format(
                 "with everything below position {} applied, member {} holds {}, but {} {} there",
                 now.next.value,
                 instance.member.value,
                 in_quotes(now.state),
                 first->second.member == instance.member
                     ? "earlier, perhaps before a restart, it held"
                     : fmt::format("member {} held", first->second.member.value),
                 in_quotes(first->second.state)),
             definition_.applied_site);
    }
  }
}

// Reads come first: they show what the faults have left, before a write can cover it.
void StateMachineRun::begin_last_calls(sim::NodeSet core) {
  const auto write = std::ranges::find(definition_.calls, Role::kWrite, &CallKind::role);
  for (const CallKind& kind : definition_.calls) {
    if (kind.role != Role::kRead) continue;
    for (const std::string& key : definition_.keys)
      for_each_node(core, [&](NodeId id) { tasks_.push_back({&kind, key, id}); });
  }
  if (write != definition_.calls.end()) {
    NodeId last;
    for_each_node(core, [&](NodeId id) { last = id; });
    tasks_.push_back({&*write, definition_.keys.front(), last});
  }
  deadline_ = cluster_->world().now() + kRecoveryMax;
  next_round();
}

void StateMachineRun::next_round() {
  sim::World& world = cluster_->world();
  const Task* open = nullptr;
  for (Task& task : tasks_) {
    if (task.is_done || (task.kind->role == Role::kWrite && open != nullptr)) continue;
    if (open == nullptr) open = &task;
    if (world.now() < task.due || world.now() >= deadline_) continue;
    // A member that is down or knows no coordinator is asked again in the next round.
    const Node* const node = cluster_->node(task.member);
    if (machine_of(task.member) == nullptr || !node->coordinator()) continue;
    task.due = world.now() + kNoAnswer;
    clients_->ask_last(*task.kind, task.key, task.member, [this, &task](const Call& call) {
      task.is_done = task.is_done || call.outcome == Outcome::kOk;
      task.due = cluster_->world().now() + kRound * 4;
    });
  }
  is_over_ = open == nullptr && laggard().empty();
  if (!is_over_ && world.now() >= deadline_) give_up(open);
  if (!is_over_) world.at(world.now() + kRound, [this] { next_round(); });
}

// Empty, or which member of the core is behind another.
std::string StateMachineRun::laggard() const {
  if (!definition_.applied) return "";
  std::optional<std::pair<Position, NodeId>> least;
  std::optional<std::pair<Position, NodeId>> most;
  std::string down;
  for_each_node(*core_, [&](NodeId id) {
    const StateMachine* const machine = machine_of(id);
    if (machine == nullptr) {
      down = fmt::format("member {} does not stay up", id.value);
      return;
    }
    const std::pair here(definition_.applied(*machine).next, id);
    least = std::min(least.value_or(here), here);
    most = std::max(most.value_or(here), here);
  });
  if (!down.empty() || least->first == most->first) return down;
  return fmt::format("member {} has not applied position {}, while member {} has reached {}",
                     least->second.value,
                     least->first.value,
                     most->second.value,
                     most->first.value);
}

void StateMachineRun::give_up(const Task* task) {
  is_over_ = true;
  const std::string when =
      fmt::format("{} s after the last fault has ended, ", kRecoveryMax.ns() / 1'000'000'000);
  if (task == nullptr) return object(kRecovers, NodeId{}, when + laggard(), Site::here());
  const NodeId member = task->kind->role == Role::kRead ? task->member : NodeId{};
  const std::uint64_t latest = clients_->latest_at(member, task->kind->name, task->key);
  if (latest != 0) shown_.insert(latest);
  object(kRecovers,
         member,
         fmt::format("{}{} {} has not succeeded{}",
                     when,
                     task->kind->name,
                     task->key,
                     member == NodeId{} ? "" : fmt::format(" at member {}", member.value)),
         Site::here());
}

}  // namespace

std::vector<PropertyInfo> properties_of(const Definition& definition) {
  constexpr std::string_view kPage = "docs/test/state-machines.md";
  std::vector<PropertyInfo> all;
  for (const Check& check : definition.checks)
    all.push_back({.name = check.name, .statement = check.statement, .reference = kPage});
  for (const Invariant& invariant : definition.invariants) {
    all.push_back({.name = invariant.name,
                   .statement = "the condition holds for the running instances after every step",
                   .reference = kPage});
  }
  all.push_back({.name = kStandbysAgree,
                 .statement = "instances that have applied the same positions hold the same state",
                 .reference = kPage,
                 .impact = "what a client sees depends on the member, or changes with a takeover"});
  all.push_back(
      {.name = kKeepsRunning,
       .statement = "a state machine stops only after an error of its disk",
       .reference = kPage,
       .impact = "the member is down until an operator steps in, and its state may be lost"});
  all.push_back({.name = kRecovers,
                 .modality = properties::Modality::kEventually,
                 .failure = properties::FailureClass::kLiveness,
                 .statement = "when the faults have ended, calls succeed and all members catch up",
                 .reference = kPage,
                 .impact = "clients get no answer until an operator steps in"});
  return all;
}

std::unique_ptr<scenarios::StateMachines> make_state_machines(
    const Definition& definition,
    std::span<const PropertyInfo> properties,
    std::unique_ptr<DeterminismGuard> determinism_guard) {
  return std::make_unique<StateMachineRun>(definition, properties, std::move(determinism_guard));
}

}  // namespace holdfast::testing
