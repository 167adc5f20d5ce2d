#include "scenarios/subjects/services/service_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "protocol/client/backup.h"
#include "protocol/server/server.h"
#include "protocol/service/replicator.h"

#include "scenarios/backups/backup.h"
#include "scenarios/subjects/services/client_session.h"
#include "scenarios/subjects/services/end_conditions.h"
#include "scenarios/subjects/services/service_operator.h"
#include "scenarios/subjects/services/service_properties.h"

namespace holdfast::testing {
namespace {

// Counts the commands, and quotes the last few.
std::string last_of(const AppliedCommands& commands) {
  constexpr std::size_t kQuoted = 4;
  if (commands.empty()) return "no command";
  const std::size_t first = commands.size() - std::min(commands.size(), kQuoted);
  std::string text = first == 0 ? "the commands" : fmt::format("{} commands, and then", first);
  for (std::size_t at = first; at < commands.size(); ++at)
    text += " " + in_quotes(commands[at].bytes);
  return text;
}

using protocol_service::Replicator;
using scenarios::ClientCalls;
using scenarios::OperationKind;

constexpr Duration kLook = Duration::milliseconds(50);
// A time without a coordinator counts as an outage if it exceeds the service's setting for outages
// (`outage_ms`) by this much.
constexpr std::uint64_t kOutageMarginMs = 60;
// The first position of a log that release 0.4.0 has restored with --raise-positions.
constexpr std::uint64_t kRaisedBegin = 900'000'000'000'000;
// The operator repeats a repair after this time.
constexpr Duration kRepairPause = Duration::seconds(3);
// Once the faults have ended, the run fails if a request or the log's compaction takes longer than
// this.
constexpr Duration kAnswerMax = Duration::seconds(30);
// The library's notes that begin with one of these words are counted in the run's summary, under
// the name beside the word.
constexpr std::pair<std::string_view, std::string_view> kCountedNotes[] = {
    {"wrote", kSnapshotCall}, {"restored", "restore"}, {"skips", "skipped command"}};
// Calls that a member makes to its own log are numbered from this value on, so that their numbers
// differ from those of the simulated clients' calls.
constexpr std::uint64_t kFirstLogCall = 1'000'000;

// Returns true if the backup has a whole snapshot, or all commands from the first on.  It only
// looks for a snapshot's first and last entry, because the library's restore checks those between.
bool has_state(const scenarios::Backup& backup) {
  using Kind = protocol_service::ServiceRecord::Kind;
  std::set<Position> marks;
  for (const protocol_client::ReadEntry& entry : backup.entries) {
    const auto record = protocol_service::decode_service_record(*entry.bytes);
    if (record.kind == Kind::kMark) marks.insert(record.origin.value_or(entry.position));
    if (record.is_first || (record.kind == Kind::kEnd && marks.contains(record.mark))) return true;
  }
  return backup.range.begin == Position{} || backup.entries.empty();
}

// Moves the backup's entries to higher positions, as a restore by release 0.4.0 could.  This tests
// that such logs and their backups stay readable.
void raise_positions(scenarios::Backup& backup) {
  const std::uint64_t distance = kRaisedBegin - backup.range.begin.value;
  bool is_first = backup.range.begin == Position{};
  for (protocol_client::ReadEntry& entry : backup.entries) {
    auto record = protocol_service::decode_service_record(*entry.bytes);
    if (record.kind < protocol_service::ServiceRecord::Kind::kForeign) {
      record.origin = entry.position;
      record.is_first = std::exchange(is_first, false);
      entry.bytes = encode_service_record(record);
    }
    entry.position = entry.position + distance;
  }
  backup.range.begin = backup.range.begin + distance;
  backup.range.end = backup.range.end + distance;
}

// What is left of the cluster from whose backup a run is restored.
struct FormerCluster {
  scenarios::Backup backup;
  // The commands that the backup contains.  `last_position` is the position of the cluster's last
  // command, even if the backup lacks it, and `clients` counts the cluster's clients.
  AppliedCommands commands;
  std::uint64_t last_position = 0;
  std::uint64_t clients = 0;
  // For ClientRecords::lost_consumer.
  std::optional<Position> lost_consumer = {};
};

class ServiceRun final : public HostedRun {
 public:
  // `former` is null unless the log is restored.  The references must outlive the run.
  ServiceRun(const ServiceRunning& how,
             const scenarios::ClusterOptions& options,
             std::unique_ptr<DeterminismGuard> guard,
             const FormerCluster* former)
      : HostedRun(
            [this](Host& host) { return make_program(host); }, how.properties, std::move(guard)),
        service_(how.service),
        options_(options),
        former_(former),
        observer_{.object = std::bind_front(&ServiceRun::object_to_class, this),
                  .applied = std::bind_front(&ServiceRun::on_applied, this),
                  .serves = std::bind_front(&ServiceRun::on_call, this),
                  .is_new = [this](std::size_t count) { return count > records_->commands.size(); },
                  .questions = &questions_,
                  .rehearses = how.rehearses},
        end_conditions_(how.service),
        programs_(
            how.service, options, observer_, [this](auto property, NodeId id, std::string text) {
              object(property, id, std::move(text), Site::here());
            }) {
    ends_at_violation_ = true;
    log_calls_ = kFirstLogCall;
  }

  void connect(Host& host, protocol_server::Server& server) override {
    servers_[id_of(host)] = &server;
    if (auto* const service = dynamic_cast<Replicator*>(host.machine())) server.serve(*service);
  }

  void check_state(const Host& host) const override {
    if (const auto* const service = dynamic_cast<const Replicator*>(host.machine()))
      service->check_state(Activity::kBusy);
  }

  const scenarios::Backup* restored_from() const override {
    return former_ == nullptr ? nullptr : &former_->backup;
  }

  // Returns what a later run needs to restore a cluster from this run's backup.  Returns nullopt if
  // this run has taken no backup that contains a command.
  std::optional<FormerCluster> remains() const;

  void begin(scenarios::Cluster& cluster) override;
  void perform(const scenarios::Operation& operation) override;
  void on_event(const sim::TraceEvent& event) override;

  void begin_last_calls(sim::NodeSet) override {
    records_->healed_at = waits_since_ = cluster_->world().now();
    programs_.end_faults();
    look();
  }

  bool last_calls_are_over() const override { return is_over_; }

  void finish() override;

  std::string why_undecided() const override { return why_undecided_; }

  std::uint64_t calls() const override { return records_->requests; }

  std::vector<scenarios::CallCount> call_counts() const override;

 private:
  bool expects_stop(NodeId id, std::string_view reason) const override {
    return programs_.expects_stop(id, reason);
  }

  void on_moment(NodeId id, std::string_view name) override {
    if (name == "before_query_answer" && programs_.take_slow_call(id))
      cluster_->node(id)->scheduler().sleep_for(options_.clients.bound / 2);
  }

  std::unique_ptr<StateMachine> make_program(Host& host) {
    const NodeId id = id_of(host);
    const bool is_plain = cluster_->clients()->lacks_service(id);
    return is_plain ? programs_.make_plain(id, host) : programs_.make(id, host);
  }

  Replicator* service_at(NodeId id) const { return dynamic_cast<Replicator*>(machine_of(id)); }

  void on_call(std::uint64_t client, const std::string& call) {
    served_client_ = client;
    if (determinism_guard_) determinism_guard_->set_last_call(call);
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
  void check_new(const AppliedCommand& command);
  void check_machines();
  void note_coordinator();
  bool needs_repair() const;
  void check_spool();
  void compact();
  void append_plain();
  void truncate(ClientCalls& calls, const scenarios::Operation& operation);
  void back_up(ClientCalls& calls, NodeId first);
  void look();
  std::string lack_of_compaction() const;
  void judge_end();
  void give_up(std::string_view property, const std::string& why, Site site = Site::here());

  const ServiceDefinition& service_;
  const scenarios::ClusterOptions& options_;
  const FormerCluster* const former_;
  std::vector<std::string> questions_;
  const CheckedService::Observer observer_;
  EndConditions end_conditions_;
  Programs programs_;
  std::optional<ClientRecords> records_;
  std::optional<ServiceOperator> operator_;
  // Each pointer is valid while its machine runs.
  std::map<NodeId, const protocol_server::Server*> servers_;
  // The first complete backup that has a command.
  std::optional<scenarios::Backup> backup_;
  // `led_ms_` is the last time at which a coordinator was seen.  `outages_` maps the end of each
  // long period without a coordinator to its start.  All are Unix times in milliseconds.
  std::uint64_t led_ms_ = scenarios::kWallAtZeroMs;
  std::map<std::uint64_t, std::uint64_t> outages_;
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
  Instant repaired_at_;
  bool is_over_ = false;
  std::string why_undecided_;
  // The positions of the acknowledged entries from append_plain().  Nullopt until it has tried one.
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
  records_.emplace(ClientRecords{cluster,
                                 story_,
                                 object_to,
                                 std::bind_front(&Programs::judge_answer, &programs_),
                                 std::bind_front(&Programs::poison_position, &programs_)});
  const auto start = [this](const scenarios::Operation& operation, auto body) {
    start_client(kOwnClient, operation, [body](ClientSession& session) {
      run_client([&] { body(session); });
    });
  };
  operator_.emplace(ServiceOperator::Run{
      service_, options_, *records_, programs_, start, [this] { return coordinator(); }});
  if (former_ != nullptr) {
    records_->commands = former_->commands;
    records_->acknowledged = former_->commands.size();
    records_->clients = former_->clients;
    records_->lost_consumer = former_->lost_consumer;
    records_->count("restored cluster", Outcome::kOk);
    story_.add({}, "the log is restored from a backup with " + last_of(records_->commands));
    // The check of the log's times is turned off.  This run's clocks start over, so the times in
    // the restored log are ahead of them for a while.
    cluster.judge_set().times()->stop_watching();
  }
  cluster.world().at(Instant(), [this] { check_machines(); });
  // A service truncates its log by itself, so the check for unrequested truncations must
  // allow any position.
  cluster.judge_set().times()->asked_to_truncate(Position::max());
}

NodeId ServiceRun::coordinator() const {
  NodeId found;
  for_each_node(sim::NodeSet::first(cluster_->members()), [&](NodeId id) {
    if (service_at(id) != nullptr && cluster_->node(id)->coordinating()) found = id;
  });
  return found;
}

void ServiceRun::on_applied(const AppliedCommands& commands) {
  AppliedCommands& all = records_->commands;
  const AppliedCommand& last = commands.back();
  check_spool();
  if (commands.size() == all.size() + 1) {
    all.push_back(last);
    check_new(last);
    const std::string at = fmt::format(" at position {}", last.position);
    if (last.client != 0) return story_.extend(records_->submit_lines.at(last.client), at);
    records_->count(kTickCall, Outcome::kOk);
    story_.add(
        cluster_->world().now(),
        fmt::format("tick: submit {}{} -> {}", in_quotes(last.bytes), at, in_quotes(last.answer)));
  } else if (const AppliedCommand& first = all.at(commands.size() - 1); first != last) {
    const auto text_of = [](const AppliedCommand& one) {
      return fmt::format("{} at position {} in version {} -> {}",
                         in_quotes(one.bytes),
                         one.position,
                         one.version,
                         in_quotes(one.answer));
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

void ServiceRun::check_new(const AppliedCommand& command) {
  const auto objects = [&](std::string_view property, const std::string& text) {
    object(property,
           {},
           fmt::format("the command at position {} {}", command.position, text),
           Site::here());
  };
  const bool needs_caller =
      service_.type.info.wants_caller && (!service_.earlier || options_.clients.upgrades == 0);
  const std::string sender =
      command.client == 0 ? "" : peer_of(scenarios::Certificate::kWriter).name;
  if (command.caller != sender && (needs_caller || !command.caller.empty()))
    objects(kCallers, "has the caller " + in_quotes(command.caller) + ", not " + in_quotes(sender));
  if (former_ != nullptr && command.position <= former_->last_position) {
    objects(kTokensRise,
            fmt::format("follows a restore, but the old cluster had reached position {}",
                        former_->last_position));
  }
  const auto outage = outages_.upper_bound(command.time_ms);
  if (former_ != nullptr || outage == outages_.begin()) return;
  const auto& [until, since] = *std::prev(outage);
  if (command.resumed_ms > since) return;
  objects(kResumes,
          fmt::format("follows {} ms without a coordinator, but its resumed_ms is older",
                      until - since));
}

// Judges the machines' statuses, and notes the times without a coordinator.
void ServiceRun::check_machines() {
  sim::World& world = cluster_->world();
  bool is_led = false;
  for_each_node(sim::NodeSet::first(cluster_->members()), [&](NodeId id) {
    if (service_at(id) == nullptr) return;
    programs_.judge_status(id, service_at(id)->status());
    is_led |= cluster_->node(id)->coordinating() && !world.paused(id);
  });
  if (is_led || records_->commands.empty()) note_coordinator();
  if (!is_over_) world.at(world.now() + kLook / 5, [this] { check_machines(); });
}

void ServiceRun::note_coordinator() {
  const auto now_ms = static_cast<std::uint64_t>(scenarios::kWallAtZeroMs +
                                                 cluster_->world().now().ns() / 1'000'000);
  const auto outage_ms = static_cast<std::uint64_t>(options_.clients.outage_ms);
  if (outage_ms != 0 && now_ms - led_ms_ > outage_ms + kOutageMarginMs) outages_[now_ms] = led_ms_;
  led_ms_ = now_ms;
}

bool ServiceRun::needs_repair() const {
  bool is_needed = false;
  for_each_node(sim::NodeSet::first(cluster_->members()), [&](NodeId id) {
    if (service_at(id) == nullptr) return;
    const protocol_client::ServiceStatus status = service_at(id)->status();
    // A suspended machine needs the operator only if some member has applied the poison command
    // (programs.h).  If all have skipped it, they write a snapshot and resume by themselves.
    is_needed |= status.differs || (status.is_suspended && programs_.survivor() != NodeId{});
  });
  return is_needed;
}

void ServiceRun::perform(const scenarios::Operation& operation) {
  scenarios::ClusterClients& clients = *cluster_->clients();
  if (operation.kind == OperationKind::kMemberRemove && !programs_.allow_removal()) return;
  if (operation.kind == OperationKind::kMemberReplace && !programs_.allow_replacement()) return;
  if (std::ranges::count(kOperatorCalls, operation.call) != 0) return operator_->perform(operation);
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

// Reports a violation if the coordinator could not use the temporary file for a snapshot, although
// its disk had no error.  This is checked after each command, because a later snapshot that
// succeeds would hide the failure.
void ServiceRun::check_spool() {
  const NodeId id = coordinator();
  if (id == NodeId{} || disk_errors(id) != 0) return;
  const std::string trouble = service_at(id)->trouble();
  if (trouble.find("temporary file") != std::string::npos)
    object(kCompacts, id, "its disk has reported no error, but " + trouble, Site::here());
}

void ServiceRun::compact() {
  const NodeId id = coordinator();
  if (id == NodeId{}) return;
  cluster_->with_application(id, [&](scenarios::Application&) {
    auto* const replicator = service_at(id);
    story_.add(cluster_->world().now(), fmt::format("member {} begins a snapshot", id.value));
    cluster_->node(id)->scheduler().spawn([replicator] { replicator->compact(); });
  });
}

// Appends an entry that is not a command, like those that a log has from the time before it had a
// service.  The service must keep such entries until an operator truncates them.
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
  scenarios::Backup backup;
  std::vector<protocol_client::ReadEntry>& entries = backup.entries;
  // The backup pauses after this request, so that the log can change before the next one.
  const auto catch_up = [&](const auto& at) {
    auto upto = client.catchup(at, calls.timeout());
    calls.machine().scheduler.sleep_for(kLook * static_cast<std::int64_t>(calls.below(8)));
    return upto;
  };
  const auto end = take_backup(
      client,
      {.timeout = calls.timeout(),
       .catch_up = catch_up,
       .begin =
           [&](const protocol_client::BackupRange& range) {
             backup.range = {.begin = range.begin, .end = range.end, .format = range.format};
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
  if (!is_complete) return;
  const AppliedCommands& all = records_->commands;
  if (!backup_ && !all.empty() && all.front().position <= backup.range.end.value) backup_ = backup;
  if (has_state(backup)) return;
  object(kWholeBackups,
         {},
         fmt::format("a backup begins at position {}, and has no whole snapshot",
                     backup.range.begin.value),
         Site::here());
}

void ServiceRun::on_event(const sim::TraceEvent& event) {
  HostedRun::on_event(event);
  // A coordinator is noted here too, because check_machines() only polls, and would miss a member
  // that coordinates just briefly between two of its calls.
  if (event.kind == EventKind::kElected ||
      (event.kind == EventKind::kProposed && cluster_->node(event.node) != nullptr &&
       cluster_->node(event.node)->coordinating()))
    note_coordinator();
  if (event.kind == EventKind::kNoted) {
    story_.add(event.at, fmt::format("member {} {}", event.node.value, event.bytes));
    programs_.judge_note(event.node, event.bytes);
    for (const auto& [word, name] : kCountedNotes)
      if (event.bytes.starts_with(word)) records_->count(name, Outcome::kOk);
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
// finish, then one command and a query at every member must succeed, the log must be truncated,
// and the test's conditions for the end must hold.
void ServiceRun::look() {
  sim::World& world = cluster_->world();
  if (running_ > 0 && !needs_repair()) waits_since_ = world.now();
  for (const auto& [request, since] : records_->open) {
    if (world.now() < std::max(since, *records_->healed_at) + kAnswerMax) continue;
    if (cluster_->judge_set().verdict().clean()) shown_.insert(request);
    return give_up(kRecovers, "a request has no answer");
  }
  if (needs_repair()) {
    has_probed_ = false;
    if (world.now() >= waits_since_ + kAnswerMax) return give_up(kRecovers, "a machine differs");
    if (world.now() >= repaired_at_ + kRepairPause) {
      repaired_at_ = world.now();
      operator_->repair();
    }
  } else if (running_ == 0 && !has_probed_) {
    start_client(kOwnClient, {.at = {}, .node = NodeId{1}}, [this](ClientSession& session) {
      run_client([&] {
        session.probe_submit();
        for_each_node(sim::NodeSet::first(cluster_->members()),
                      [&](NodeId id) { session.probe_query(id); });
      });
      has_probed_ = true;
    });
  } else if (running_ == 0 && !operator_->experiment()) {
    judge_end();
  }
  if (!is_over_) world.at(world.now() + kLook, [this] { look(); });
}

void ServiceRun::judge_end() {
  const std::string lack = lack_of_compaction();
  // The end conditions are skipped after a violation, because the user's class is then known to be
  // wrong, and might fail while it applies the commands again.
  const bool is_sound = cluster_->judge_set().verdict().clean();
  const auto unmet = is_sound ? end_conditions_.first_unmet(records_->commands) : std::nullopt;
  is_over_ = lack.empty() && !unmet;
  for (int i = 0; is_over_ && is_sound && i < cluster_->members(); ++i) {
    const NodeId id = sim::node_at(static_cast<unsigned>(i));
    if (cluster_->node(id) == nullptr || !cluster_->node(id)->is_ready()) continue;
    // A machine may still work on a late copy of a command, or for a client that has given up.
    if (service_at(id) != nullptr && servers_.at(id)->dispatcher().requests() == 0)
      service_at(id)->check_state(Activity::kIdle);
  }
  if (is_over_ || cluster_->world().now() < waits_since_ + kAnswerMax) return;
  if (!lack.empty()) return give_up(kCompacts, lack);
  if (unmet) give_up(unmet->condition.name, unmet->text, unmet->condition.site);
}

// Returns "" if the coordinator has no snapshot or truncation left to make.
std::string ServiceRun::lack_of_compaction() const {
  const NodeId id = coordinator();
  if (id == NodeId{}) return "no member coordinates";
  const Node& node = *cluster_->node(id);
  const protocol_client::ServiceStatus status = service_at(id)->status();
  const auto drawn = static_cast<std::uint64_t>(options_.clients.snapshot_after_bytes);
  const std::uint64_t due_bytes = drawn != 0 ? drawn : ServiceOptions().snapshot_after_bytes;
  std::uint64_t bytes = 0;
  for (const AppliedCommand& command : records_->commands)
    if (command.position > status.snapshot.value) bytes += command.bytes.size();
  if (bytes >= std::max(due_bytes, status.snapshot_bytes))
    return fmt::format("{} bytes of commands have no snapshot", bytes);
  const Retention kept = node.members().describe().retention;
  const Position wanted =
      std::min(status.snapshot, kept.holds.empty() ? Position::max() : kept.lowest_hold()->from);
  if (plain_ || node.image().begin().position >= node.members().gaps().slot_of(wanted)) return "";
  return fmt::format("the log is not truncated to position {}", wanted.value);
}

void ServiceRun::give_up(std::string_view property, const std::string& why, Site site) {
  is_over_ = true;
  if (!cluster_->has_quorums(sim::NodeSet::first(cluster_->members()))) {
    cluster_->disks().rescues().demand_complete_rescue();
    why_undecided_ = "more disks were lost than a quorum can tolerate";
    return;
  }
  object(property,
         {},
         fmt::format("no fault is left, but after {} s {}", kAnswerMax.ns() / 1'000'000'000, why),
         site);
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

std::optional<FormerCluster> ServiceRun::remains() const {
  if (!backup_) return std::nullopt;
  FormerCluster former{
      *backup_, records_->commands, records_->commands.back().position, records_->clients};
  const protocol_client::BackupRange& range = former.backup.range;
  std::erase_if(former.commands,
                [&](const AppliedCommand& command) { return command.position > range.end.value; });
  if (former.backup.entries.size() % 4 == 0) {
    raise_positions(former.backup);
  } else if (former.last_position > range.end.value) {
    former.lost_consumer = Position{former.last_position + 1};
  }
  return former;
}

// Returns the plan for the former cluster, whose backup the run of `plan` restores.  It has the
// calls from the first third of `plan` except the operator's, no faults, and one backup.
scenarios::RunPlan former_plan(scenarios::RunPlan plan) {
  plan.cluster.clients.restored_entries = 0;
  plan.world.length = plan.world.length / 3;
  // The seed is changed, because otherwise the clients of both clusters would draw the same ids.
  plan.world.seed = mix(plan.world.seed, 1);
  plan.faults.clear();
  std::erase_if(plan.operations, [&](const scenarios::Operation& operation) {
    return operation.kind != OperationKind::kAsk || operation.at >= plan.world.length ||
           std::ranges::count(kOperatorCalls, operation.call) != 0;
  });
  plan.operations.push_back(
      {.at = plan.world.length * 3 / 4, .node = NodeId{1}, .kind = OperationKind::kBackup});
  std::ranges::stable_sort(plan.operations, {}, &scenarios::Operation::at);
  return plan;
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

scenarios::RunResult run_service(const ServiceRunning& how,
                                 const scenarios::RunPlan& plan,
                                 StackPool& stacks,
                                 const scenarios::RunHooks& hooks) {
  std::optional<FormerCluster> former;
  const auto play = [&](const scenarios::RunPlan& played, const scenarios::RunHooks& its_hooks) {
    std::unique_ptr<DeterminismGuard> owned = how.make_guard ? how.make_guard() : nullptr;
    DeterminismGuard* const guard = owned.get();
    ServiceRun run(how, played.cluster, std::move(owned), former ? &*former : nullptr);
    scenarios::RunResult result;
    const auto body = [&] {
      result = run_cluster(played, stacks, its_hooks, {.state_machines = &run});
    };
    guard != nullptr ? guard->watch(body) : body();
    return std::pair(std::move(result), run.remains());
  };
  if (plan.cluster.clients.restored_entries == 0) return play(plan, hooks).first;
  // A failure of the former cluster is played again, so that the caller's hooks see it.
  auto [result, remains] = play(former_plan(plan), {});
  if (result.outcome == scenarios::RunOutcome::kViolated)
    return play(former_plan(plan), hooks).first;
  former = std::move(remains);
  scenarios::RunPlan restored = plan;
  restored.cluster.clients.restored_entries = 0;
  if (former) restored.cluster.first_position = former->backup.range.begin.value;
  return play(restored, hooks).first;
}

}  // namespace holdfast::testing
