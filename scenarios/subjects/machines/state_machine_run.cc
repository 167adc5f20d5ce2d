#include "scenarios/subjects/machines/state_machine_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "scenarios/subjects/machines/clients.h"
#include "scenarios/subjects/machines/conditions.h"
#include "scenarios/subjects/machines/story.h"

namespace holdfast::testing {
namespace {

using properties::PropertyInfo;

constexpr std::string_view kStandbysAgree = "standbys_agree";
// Once a run's faults have ended, some final calls must succeed.  The run checks on them every
// kRound, repeats a call that has no answer after kNoAnswer, and fails after kRecoveryMax.
constexpr Duration kRound = Duration::milliseconds(50);
constexpr Duration kNoAnswer = Duration::seconds(3);
constexpr Duration kRecoveryMax = Duration::seconds(30);

std::string at_deadline() {
  return fmt::format("{} s after the last fault has ended, ", kRecoveryMax.ns() / 1'000'000'000);
}

class StateMachineRun final : public HostedRun {
 public:
  StateMachineRun(const Definition& definition,
                  std::span<const PropertyInfo> properties,
                  std::unique_ptr<DeterminismGuard> determinism_guard)
      : HostedRun(definition.make, properties, std::move(determinism_guard)),
        definition_(definition) {}

  void begin(scenarios::Cluster& cluster) override {
    HostedRun::begin(cluster);
    clients_.emplace(definition_, cluster, story_, [this](NodeId id) { return machine_of(id); });
  }

  void perform(const scenarios::Operation& operation) override {
    operation.kind == scenarios::OperationKind::kAsk ? clients_->ask(operation) : aim(operation);
  }

  void after_event() override {
    HostedRun::after_event();
    if (!definition_.applied && definition_.invariants.empty()) return;
    find_instances(sim::NodeSet::first(cluster_->members()));
    if (definition_.applied) compare_states();
    for (const Invariant& invariant : definition_.invariants) {
      if (std::string wrong = evaluate(invariant, instances_); !wrong.empty())
        object(invariant.name, NodeId{}, std::move(wrong), invariant.site);
    }
  }

  void begin_last_calls(sim::NodeSet core) override;

  bool last_calls_are_over() const override { return is_over_; }

  void finish() override {
    const History& history = clients_->history();
    for (const Check& check : definition_.checks) {
      if (determinism_guard_) determinism_guard_->before_check(definition_.keys.size());
      auto objection = evaluate(check, history);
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

 private:
  // A Task is a call that must succeed after the faults have ended.
  struct Task {
    const CallKind* kind = nullptr;
    std::string key;
    NodeId member;
    Instant due = {};
    bool is_done = false;
  };

  // A Sighting is the first state that was seen at a position, and the member that held it.
  struct Sighting {
    std::string state;
    NodeId member;
  };

  void on_death(NodeId id) override { clients_->on_death(id); }

  void find_instances(sim::NodeSet members);
  void compare_states();
  void next_round();
  bool judge_end();
  std::string laggard() const;
  void give_up(const Task* task);

  const Definition& definition_;
  std::optional<Clients> clients_;
  std::string why_undecided_;
  std::vector<Instance> instances_;
  // The key is the first log position that the state machine had not applied when it was seen.
  std::map<Position, Sighting> states_;
  std::vector<Task> tasks_;
  Instant deadline_;
  bool is_over_ = false;
};

void StateMachineRun::find_instances(sim::NodeSet members) {
  instances_.clear();
  for_each_node(members, [&](NodeId id) {
    if (const StateMachine* const machine = machine_of(id))
      instances_.push_back({id, cluster_->node(id)->coordinating(), machine});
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

// Plans the calls that must succeed after the faults have ended: reads of every key at each member
// in `core`, and then one write.  An earlier write could hide what the faults have damaged.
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
  if (open == nullptr && laggard().empty()) {
    is_over_ = judge_end();
  } else if (world.now() >= deadline_) {
    give_up(open);
  }
  if (!is_over_) world.at(world.now() + kRound, [this] { next_round(); });
}

// Checks the conditions of Simulation::eventually().  Returns false if one does not hold yet but
// still has time.  After the deadline, such a condition is reported as a violation.
bool StateMachineRun::judge_end() {
  find_instances(*core_);
  for (const Invariant& condition : definition_.end_conditions) {
    const std::string wrong = evaluate(condition, instances_);
    if (wrong.empty()) continue;
    if (cluster_->world().now() < deadline_) return false;
    object(condition.name, NodeId{}, at_deadline() + wrong, condition.site);
  }
  return true;
}

// Among the members whose faults have ended, looks for one that is down or has applied fewer
// entries than another.  Returns a text that names it, or an empty string.
std::string StateMachineRun::laggard() const {
  if (!definition_.applied && definition_.end_conditions.empty()) return "";
  std::optional<std::pair<Position, NodeId>> least;
  std::optional<std::pair<Position, NodeId>> most;
  std::string down;
  for_each_node(*core_, [&](NodeId id) {
    const StateMachine* const machine = machine_of(id);
    if (machine == nullptr) {
      down = fmt::format("member {} does not stay up", id.value);
      return;
    }
    const std::pair here(definition_.applied ? definition_.applied(*machine).next : Position{}, id);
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
  const std::string when = at_deadline();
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
  for (const Invariant& condition : definition.end_conditions) {
    all.push_back({.name = condition.name,
                   .modality = properties::Modality::kEventually,
                   .failure = properties::FailureClass::kLiveness,
                   .statement = "the condition holds for the instances when the faults have ended",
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
