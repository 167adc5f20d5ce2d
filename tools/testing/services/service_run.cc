#include "tools/testing/services/service_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "protocol/client/backup.h"
#include "protocol/server/server.h"
#include "protocol/service/replicator.h"

#include "tools/testing/services/client_session.h"

namespace holdfast::testing {
namespace {

using protocol_service::Replicator;
using scenarios::ClientCalls;
using scenarios::OperationKind;

constexpr std::string_view kSameCommands = "standbys_agree";
constexpr std::string_view kCompacts = "compacts";
constexpr std::string_view kWholeBackups = "backups_restore";

constexpr Duration kLook = Duration::milliseconds(50);
// Once the faults have ended, the run fails if a request or the log's compaction takes longer than
// this.
constexpr Duration kAnswerMax = Duration::seconds(30);
// Calls that a member makes to its own log are numbered from this value on, so that their numbers
// differ from those of the simulated clients' calls.
constexpr std::uint64_t kFirstLogCall = 1'000'000;

protocol_service::ReplicatorSettings settings_of(const scenarios::ClientSettings& drawn) {
  protocol_service::ReplicatorSettings settings{.retry_interval = Duration::seconds(1)};
  const auto take = [](std::int64_t value, auto& setting) {
    if (value != 0) setting = static_cast<std::uint64_t>(value);
  };
  take(drawn.snapshot_after_bytes, settings.options.snapshot_after_bytes);
  take(drawn.piece_bytes, settings.piece_bytes);
  take(drawn.spool_memory_bytes, settings.spool_memory_bytes);
  take(drawn.sessions, settings.sessions.sessions);
  take(drawn.backlog_max, settings.backlog_max);
  return settings;
}

// Returns true if the entries have the end record of a snapshot that starts at `begin` or later.
// The library's own restore checks the pieces in between.
bool has_snapshot(const std::vector<protocol_client::ReadEntry>& entries, Position begin) {
  return std::ranges::any_of(entries, [&](const protocol_client::ReadEntry& entry) {
    const auto record = protocol_service::decode_service_record(*entry.bytes);
    return record.kind == protocol_service::ServiceRecord::Kind::kEnd && record.mark >= begin;
  });
}

class ServiceRun final : public HostedRun {
 public:
  ServiceRun(const ServiceDefinition& service,
             const scenarios::ClientSettings& drawn,
             std::span<const properties::PropertyInfo> properties,
             std::unique_ptr<DeterminismGuard> guard)
      : HostedRun(std::bind_front(&ServiceRun::make, this), properties, std::move(guard)),
        service_(service),
        settings_(settings_of(drawn)),
        observer_{.object = std::bind_front(&ServiceRun::object_to_class, this),
                  .applied = std::bind_front(&ServiceRun::on_applied, this),
                  .serves = std::bind_front(&ServiceRun::on_call, this)} {
    ends_at_violation_ = true;
    log_calls_ = kFirstLogCall;
  }

  void connect(Host& host, protocol_service::Server& server) override {
    server.serve(static_cast<Replicator&>(*host.machine()));
  }

  void begin(scenarios::Cluster& cluster) override;
  void perform(const scenarios::Operation& operation) override;
  void on_event(const sim::TraceEvent& event) override;

  void begin_last_calls(sim::NodeSet) override {
    records_->healed_at = waits_since_ = cluster_->world().now();
    look();
  }

  bool last_calls_are_over() const override { return is_over_; }

  void finish() override;

  std::string why_undecided() const override { return why_undecided_; }

  std::uint64_t calls() const override { return records_->requests; }

  std::vector<scenarios::CallCount> call_counts() const override;

 private:
  std::unique_ptr<StateMachine> make(Host& host) {
    return std::make_unique<Replicator>(
        host, checked_type(service_, observer_), settings_, &host.files());
  }

  void on_call(std::uint64_t client, const std::string& call) {
    served_client_ = client;
    if (determinism_guard_)
      determinism_guard_->set_last_words("The last call of the service was " + call + ".\n");
  }

  void object_to_class(std::string_view property, std::string text, Site site) {
    records_->object(property, std::move(text), records_->latest[served_client_], site);
  }

  // Returns 0 if no machine coordinates.
  NodeId coordinator() const;
  void on_applied(const AppliedCommands& commands);
  void start_client(const std::string& kind,
                    const scenarios::Operation& operation,
                    std::function<void(ClientSession&)> body);
  void check_spool();
  void compact();
  void append_plain();
  void truncate(ClientCalls& calls, const scenarios::Operation& operation);
  void back_up(ClientCalls& calls, NodeId first);
  void look();
  std::string lack_of_compaction() const;
  void give_up(std::string_view property, const std::string& why);

  const ServiceDefinition& service_;
  const protocol_service::ReplicatorSettings settings_;
  const CheckedService::Observer observer_;
  std::optional<ClientRecords> records_;
  // This maps the number of each simulated operator command, such as `holdfast truncate`, to its
  // line in the timeline, where its result is appended later.
  std::map<std::uint64_t, std::size_t> commands_;
  std::uint64_t running_ = 0;
  // This is the client whose request the user's class has received last.
  std::uint64_t served_client_ = 0;
  // The run's final phase, without faults, uses these: the last time at which a client was running,
  // and whether the closing command and queries, which check recovery, have succeeded.
  Instant waits_since_;
  bool has_probed_ = false;
  bool is_over_ = false;
  std::string why_undecided_;
  // The acknowledged entries that are no commands.  Absent if no such entry was attempted.
  std::optional<std::set<Position>> plain_;
  // The highest position to which the operator has asked to truncate.
  Position truncated_;
};

void ServiceRun::begin(scenarios::Cluster& cluster) {
  HostedRun::begin(cluster);
  const auto object_to = [this](auto property, auto text, std::uint64_t request, Site site) {
    if (request != 0 && cluster_->judge_set().verdict().clean()) shown_.insert(request);
    object(property, {}, std::move(text), site);
  };
  records_.emplace(ClientRecords{cluster, story_, object_to});
  // A service truncates its log by itself, so the check for unrequested truncations must
  // allow any position.
  cluster.judge_set().times()->asked_to_truncate(Position::max());
}

NodeId ServiceRun::coordinator() const {
  NodeId found;
  for_each_node(sim::NodeSet::first(cluster_->members()), [&](NodeId id) {
    if (machine_of(id) != nullptr && cluster_->node(id)->coordinating()) found = id;
  });
  return found;
}

void ServiceRun::on_applied(const AppliedCommands& commands) {
  AppliedCommands& all = records_->commands;
  const AppliedCommand& last = commands.back();
  check_spool();
  if (commands.size() == all.size() + 1) {
    all.push_back(last);
    if (last.client != 0) return;
    records_->count(kTickCall, Outcome::kOk);
    story_.add(cluster_->world().now(),
               fmt::format("tick: submit {} -> {}", in_quotes(last.bytes), in_quotes(last.answer)));
  } else if (const AppliedCommand& first = all.at(commands.size() - 1); first != last) {
    const auto text_of = [](const AppliedCommand& one) {
      return fmt::format(
          "{} at position {} -> {}", in_quotes(one.bytes), one.position, in_quotes(one.answer));
    };
    object(kSameCommands,
           {},
           fmt::format("command {} is {} on one machine, and {} on another",
                       commands.size(),
                       text_of(first),
                       text_of(last)),
           Site::here());
  }
}

void ServiceRun::perform(const scenarios::Operation& operation) {
  scenarios::ClusterClients& clients = *cluster_->clients();
  if (operation.kind == OperationKind::kStrike) return aim(operation);
  if (operation.kind == OperationKind::kCallTruncate)
    return clients.start([=, this](ClientCalls& calls) { truncate(calls, operation); });
  if (operation.kind == OperationKind::kAppend) return append_plain();
  if (operation.kind == OperationKind::kBackup)
    return clients.start([=, this](ClientCalls& calls) { back_up(calls, operation.node); });
  if (operation.kind == OperationKind::kStop)
    story_.add(cluster_->world().now(),
               fmt::format("member {} is restarted", operation.node.value));
  if (operation.kind != OperationKind::kAsk) return clients.perform(operation);
  if (operation.call == kSnapshotCall) return compact();
  // An explicit request to call the service's tick() is ignored, because here a timer calls it.
  if (operation.call == kTickCall) return;
  if (operation.call == kBarrierCall) {
    return start_client(operation.call, operation, [=](ClientSession& session) {
      run_client([&] { session.probe_query(operation.node); });
    });
  }
  const auto kind =
      std::ranges::find(service_.clients, operation.call, &ServiceDefinition::Client::name);
  start_client(kind->name, operation, [this, kind](ClientSession& session) {
    // The client's outcome is counted as unknown now, and corrected when its function returns.  So
    // a client that is cut short stays counted as unknown.
    records_->count(kind->name, Outcome::kUnknown);
    const std::optional<std::string> error = run_client([&] {
      kind->body(session);
      --records_->counts.at(kind->name).unknown;
      records_->count(kind->name, Outcome::kOk);
    });
    if (error) object(kExpected, {}, *error, kind->site);
  });
}

void ServiceRun::start_client(const std::string& kind,
                              const scenarios::Operation& operation,
                              std::function<void(ClientSession&)> body) {
  cluster_->clients()->start([=, this](ClientCalls& calls) {
    // The deleter of `counted` decrements `running_` even if a simulated crash unwinds this fiber.
    const std::shared_ptr<void> counted(nullptr, [this](void*) { --running_; });
    ++running_;
    ClientSession session(*records_, calls, kind, operation.node, operation.arg);
    body(session);
  });
}

// A later snapshot would hide that one has failed without a reason.
void ServiceRun::check_spool() {
  const NodeId id = coordinator();
  if (id == NodeId{} || disk_errors(id) != 0) return;
  const std::string trouble = static_cast<Replicator*>(machine_of(id))->trouble();
  if (trouble.find("temporary file") != std::string::npos)
    object(kCompacts, id, "its disk has reported no error, but " + trouble, Site::here());
}

void ServiceRun::compact() {
  const NodeId id = coordinator();
  if (id == NodeId{}) return;
  cluster_->with_application(id, [&](scenarios::Application&) {
    auto* const replicator = static_cast<Replicator*>(machine_of(id));
    story_.add(cluster_->world().now(), fmt::format("member {} begins a snapshot", id.value));
    cluster_->node(id)->scheduler().spawn([replicator] { replicator->compact(); });
  });
}

// A log has such entries from the time before it had a service.  Only an operator may delete them.
void ServiceRun::append_plain() {
  const NodeId id = coordinator();
  if (id == NodeId{}) return;
  if (!plain_) plain_.emplace();
  cluster_->with_application(id, [&](scenarios::Application& application) {
    application.append_once([this](const WriteResult& result) {
      if (result.ok()) plain_->insert(result.position);
    });
  });
}

// The members must refuse a truncation that removes the latest snapshot.  Otherwise a member that
// starts later cannot restore, and the run fails.
void ServiceRun::truncate(ClientCalls& calls, const scenarios::Operation& operation) {
  const Position to = calls.first_of_last(operation.arg);
  truncated_ = std::max(truncated_, to);
  const std::uint64_t op = calls.asked(fmt::format("holdfast truncate {}", to.value));
  const auto done =
      calls.connect(operation.node, scenarios::Certificate::kCleaner).truncate(to, calls.timeout());
  calls.answered(op, scenarios::outcome_of(done), done ? "done" : done.error().text);
}

void ServiceRun::back_up(ClientCalls& calls, NodeId first) {
  scenarios::SimClient client = calls.connect(first, scenarios::Certificate::kReader);
  const std::uint64_t op = calls.asked("holdfast backup");
  Position begin;
  std::vector<protocol_client::ReadEntry> entries;
  // The log goes on between the requests of a backup.
  const auto catch_up = [&](const auto& at) {
    auto upto = client.catchup(at, calls.timeout());
    calls.machine().scheduler.sleep_for(kLook * static_cast<std::int64_t>(calls.below(8)));
    return upto;
  };
  const auto end =
      take_backup(client,
                  {.timeout = calls.timeout(),
                   .catch_up = catch_up,
                   .lacks_retention = [](const auto&) {},
                   .begin =
                       [&](const protocol_client::BackupRange& range) {
                         begin = range.begin;
                         entries.clear();
                         return true;
                       },
                   .add =
                       [&](const protocol_client::Entries& page) {
                         entries.insert(entries.end(), page.entries.begin(), page.entries.end());
                         return true;
                       }});
  const bool is_complete = end == protocol_client::BackupEnd::kComplete;
  calls.answered(
      op, is_complete ? Outcome::kOk : Outcome::kFailed, is_complete ? "done" : "failed");
  if (!is_complete || begin == Position{} || has_snapshot(entries, begin)) return;
  object(kWholeBackups,
         {},
         fmt::format("a backup begins at position {}, and has no whole snapshot", begin.value),
         Site::here());
}

void ServiceRun::on_event(const sim::TraceEvent& event) {
  HostedRun::on_event(event);
  if (event.kind == EventKind::kNoted) {
    story_.add(event.at, fmt::format("member {} {}", event.node.value, event.bytes));
    records_->count(event.bytes.starts_with("wrote") ? kSnapshotCall : "restore", Outcome::kOk);
  } else if (event.kind == EventKind::kBegin && plain_) {
    const auto kept = plain_->lower_bound(truncated_);
    if (kept == plain_->end() || kept->value >= *event.words.begin()) return;
    object(kWholeBackups,
           event.node,
           fmt::format("the entry at position {} is deleted, but no snapshot has it", kept->value),
           Site::here());
  } else if (event.kind == EventKind::kAsked && event.bytes.starts_with("holdfast ")) {
    commands_[*event.words.begin()] = story_.add(event.at, std::string(event.bytes));
  } else if (event.kind == EventKind::kAnswered && commands_.contains(*event.words.begin())) {
    story_.extend(commands_.at(*event.words.begin()), " -> " + in_quotes(event.bytes));
  }
}

// Checks periodically that the service recovers once the faults have ended.  The clients must
// finish, then one command and a query at every member must succeed, and the log must be truncated.
void ServiceRun::look() {
  sim::World& world = cluster_->world();
  if (running_ > 0) waits_since_ = world.now();
  for (const auto& [request, since] : records_->open) {
    if (world.now() < std::max(since, *records_->healed_at) + kAnswerMax) continue;
    if (cluster_->judge_set().verdict().clean()) shown_.insert(request);
    return give_up(kRecovers, "a request has no answer");
  }
  if (running_ == 0 && !has_probed_) {
    start_client("the test's own", {.at = {}, .node = NodeId{1}}, [this](ClientSession& session) {
      run_client([&] {
        session.probe_submit();
        for_each_node(sim::NodeSet::first(cluster_->members()),
                      [&](NodeId id) { session.probe_query(id); });
      });
      has_probed_ = true;
    });
  } else if (running_ == 0) {
    const std::string lack = lack_of_compaction();
    is_over_ = lack.empty();
    if (!is_over_ && world.now() >= waits_since_ + kAnswerMax) give_up(kCompacts, lack);
  }
  if (!is_over_) world.at(world.now() + kLook, [this] { look(); });
}

// Returns "" if the coordinator has no snapshot or truncation left to make.
std::string ServiceRun::lack_of_compaction() const {
  const NodeId id = coordinator();
  if (id == NodeId{}) return "no member coordinates";
  const Node& node = *cluster_->node(id);
  const protocol_client::ServiceStatus status = static_cast<Replicator*>(machine_of(id))->status();
  std::uint64_t bytes = 0;
  for (const AppliedCommand& command : records_->commands)
    if (command.position > status.snapshot.value) bytes += command.bytes.size();
  if (bytes >= std::max(settings_.options.snapshot_after_bytes, status.snapshot_bytes))
    return fmt::format("{} bytes of commands have no snapshot", bytes);
  const Retention kept = node.members().describe().retention;
  const Position wanted =
      std::min(status.snapshot, kept.holds.empty() ? Position::max() : kept.lowest_hold()->from);
  if (plain_ || node.image().begin().position >= wanted) return "";
  return fmt::format("the log is not truncated to position {}", wanted.value);
}

void ServiceRun::give_up(std::string_view property, const std::string& why) {
  is_over_ = true;
  if (!cluster_->has_quorums(sim::NodeSet::first(cluster_->members()))) {
    cluster_->demand_complete_rescue();
    why_undecided_ = "more disks were lost than a quorum can tolerate";
    return;
  }
  object(property,
         {},
         fmt::format("no fault is left, but after {} s {}", kAnswerMax.ns() / 1'000'000'000, why),
         Site::here());
}

void ServiceRun::finish() {
  for (const AppliedCommand& command : records_->commands) {
    if (!records_->refused.contains({command.client, command.sequence})) continue;
    object(kExactlyOnce,
           {},
           fmt::format("client {} was told that {} was not applied, but it was, at position {}",
                       command.client,
                       in_quotes(command.bytes),
                       command.position),
           Site::here());
  }
}

std::vector<scenarios::CallCount> ServiceRun::call_counts() const {
  std::map<std::string, scenarios::CallCount> counts = records_->counts;
  // These calls must succeed in some run, so they get a row even if this run has not tried them.
  for (const ServiceDefinition::Client& client : service_.clients)
    counts.try_emplace(client.name);
  counts.try_emplace("submit");
  counts.try_emplace(std::string(kSnapshotCall));
  if (service_.type.has_tick) counts.try_emplace(std::string(kTickCall));
  std::vector<scenarios::CallCount> all;
  for (auto& [name, count] : counts)
    all.emplace_back(std::move(count)).name = name;
  return all;
}

}  // namespace

std::vector<properties::PropertyInfo> properties_of(const ServiceDefinition& service) {
  std::vector<properties::PropertyInfo> all;
  const auto add = [&](std::string_view name, std::string_view statement, std::string_view impact) {
    all.push_back({.name = name,
                   .statement = statement,
                   .reference = "docs/test/services.md",
                   .impact = impact});
  };
  const auto add_goal =
      [&](std::string_view name, std::string_view statement, std::string_view impact) {
        add(name, statement, impact);
        all.back().modality = properties::Modality::kEventually;
        all.back().failure = properties::FailureClass::kLiveness;
      };
  constexpr std::string_view kDiverges =
      "machines hold different states, and give different answers";
  for (const ServiceDefinition::Condition& condition : service.conditions)
    add(condition.name, "the condition holds after every command", "");
  add(kExpected, "clients get answers, and what they expect of them holds", "");
  add(kDeterministic, "the same commands give the same answers and the same state", kDiverges);
  add(kRestores,
      "an object that is restored from save() behaves like the original",
      "the state changes when a machine restarts");
  add(kReadsOnly, "query() and tick() do not change the state", kDiverges);
  add(kKeepsRunning,
      "a service stops only after an error of its disk",
      "the same command stops every member, also after a restart");
  add(kSameCommands, "all machines apply the same commands in the same order", kDiverges);
  add(kExactlyOnce,
      "a client's commands are applied at most once, in their order, and not at all after a "
      "refusal",
      "a command takes effect twice, or against the client's knowledge");
  add(kLinearizable,
      "an answer includes every command that was answered before its request",
      "a client misses an acknowledged command");
  add(kWholeBackups,
      "a backup has all commands, or a whole snapshot",
      "the backup cannot be restored");
  add_goal(kRecovers,
           "when the faults have ended, every member and listener answers",
           "clients get no answer until an operator steps in");
  add_goal(kCompacts,
           "when the faults have ended, snapshots are written and the log is truncated",
           "the disks fill up");
  return all;
}

std::unique_ptr<scenarios::StateMachines> make_service_run(
    const ServiceDefinition& service,
    const scenarios::ClientSettings& settings,
    std::span<const properties::PropertyInfo> properties,
    std::unique_ptr<DeterminismGuard> guard) {
  return std::make_unique<ServiceRun>(service, settings, properties, std::move(guard));
}

}  // namespace holdfast::testing
