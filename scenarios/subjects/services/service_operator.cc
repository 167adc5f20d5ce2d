#include "scenarios/subjects/services/service_operator.h"

#include <utility>

#include <fmt/format.h>

#include "protocol/client/member_change.h"
#include "protocol/client/service_snapshot.h"

namespace holdfast::testing {
namespace {

using protocol_client::ClientResult;
using protocol_client::MemberStatus;
using scenarios::ClientCalls;
using scenarios::Operation;

// In this time a server measures its disk at least once, and a watch begins to wait.
constexpr Duration kSettle = Duration::milliseconds(250);

template <typename T>
void record_end(ClientCalls& calls, std::uint64_t command, const ClientResult<T>& result) {
  calls.answered(command, scenarios::outcome_of(result), result ? "done" : result.error().text);
}

}  // namespace

void ServiceOperator::tell(const std::string& text) const {
  run_.records.story.add(run_.records.cluster.world().now(), text);
}

void ServiceOperator::restart(NodeId id, const std::string& how) const {
  tell(fmt::format("member {} is restarted {}", id.value, how));
  run_.records.cluster.clients()->perform(
      {.at = {}, .node = id, .kind = scenarios::OperationKind::kStop});
}

void ServiceOperator::perform(const Operation& operation) {
  const std::string& call = operation.call;
  const NodeId id = operation.node;
  Programs& programs = run_.programs;
  const auto start = [&](std::function<void(ClientSession&)> body) {
    run_.start(operation, std::move(body));
  };
  if (call == kUpgradeCall || call == kGoBackCall) {
    const bool is_later = call == kUpgradeCall;
    if (!programs.install(
            id, is_later ? CheckedService::Release::kLater : CheckedService::Release::kEarlier))
      return;
    run_.records.count(is_later ? "upgrade" : "going back", Outcome::kOk);
    restart(id, is_later ? "with the later release" : "with the earlier release");
  } else if (call == kFinishCall) {
    start([this](ClientSession& session) { finish(session.calls()); });
  } else if (call == kSnapshotNowCall) {
    start([id, accepts = operation.arg % 2 == 0, this](ClientSession& session) {
      snapshot(session.calls(), accepts ? std::optional(id) : std::nullopt);
    });
  } else if (call == kFlawCall) {
    plant_flaw(operation);
  } else if (call == kPoisonCall) {
    const bool is_founder = id.value <= run_.records.cluster.members() - run_.options.newcomers;
    if (!programs.plant_poison(is_founder && operation.arg % 2 == 0 ? id : NodeId{})) return;
    start([](ClientSession& session) { session.submit_poison(); });
  } else if (call == kPlainCall) {
    if (!programs.allow_plain()) return;
    run_.records.count("wrong program", Outcome::kOk);
    run_.records.cluster.clients()->start_without_service(id);
    restart(id, "without the service");
  } else if (call == kStrangerCall) {
    if (!programs.install_stranger(id)) return;
    run_.records.count("wrong program", Outcome::kOk);
    restart(id, "with the program of another service");
  } else if (call == kConsumeCall) {
    if (run_.service.type.has_dump)
      run_.start(operation, [](ClientSession& session) { session.consume(); });
  } else if (call == kWatchCall) {
    start([](ClientSession& session) { session.probe_watch(); });
  } else {
    experiments_.push_back(operation);
  }
}

void ServiceOperator::plant_flaw(const Operation& operation) const {
  if (operation.arg % 5 == 0) {
    if (!run_.programs.plant_flaw(operation.node, Programs::Flaw::kRestore, 0)) return;
    run_.records.count("differing machine", Outcome::kOk);
    return restart(operation.node, "with a build that restores a snapshot wrongly");
  }
  const auto flaw = operation.arg % 4 == 0 ? Programs::Flaw::kState : Programs::Flaw::kAnswers;
  const bool is_in_build = operation.arg % 2 == 1;
  const std::uint64_t number =
      is_in_build ? 1 + operation.arg / 4 % (run_.records.commands.size() + 1) : 0;
  if (!run_.programs.plant_flaw(operation.node, flaw, number)) return;
  run_.records.count("differing machine", Outcome::kOk);
  if (is_in_build) return restart(operation.node, "with a build that answers differently");
  tell(fmt::format("member {} gets another state from the next command on", operation.node.value));
}

void ServiceOperator::finish(ClientCalls& calls) const {
  using Change = protocol_client::ChangeMembersRequest;
  scenarios::SimClient client =
      calls.connect(calls.any_machine(), scenarios::Certificate::kOperator);
  const std::uint64_t command = calls.asked("holdfast upgrade --finish");
  if (auto* const judge = calls.host().judges.settings())
    judge->began(command, {properties::SettingsJudge::format(kNewestFormat)});
  const Change change{.purpose = Change::Purpose::kFinishUpgrade, .format = kNewestFormat};
  const protocol_client::ChangeControl control{.timeout = calls.timeout(),
                                               .poll_interval = calls.timeout() / 20,
                                               .request_timeout = calls.timeout(),
                                               .report = [](const std::string&) {},
                                               .is_interrupted = [] { return false; }};
  const auto list = client.members(calls.timeout()).and_then([&](auto seen) {
    return change_and_wait(client, change, std::move(seen), control);
  });
  if (!list || !run_.programs.close_way_back(run_.records.cluster.members()))
    return record_end(calls, command, list);
  const auto raised =
      client.administer({.purpose = protocol_client::ServiceRequest::Purpose::kRaiseVersion,
                         .version = run_.service.type.info.newest},
                        calls.timeout());
  if (raised) run_.records.count("finish", Outcome::kOk);
  record_end(calls, command, raised);
}

ClientResult<MemberStatus> ServiceOperator::snapshot(ClientCalls& calls,
                                                     std::optional<NodeId> accepted) const {
  scenarios::SimClient client =
      calls.connect(calls.any_machine(), scenarios::Certificate::kOperator);
  const std::uint64_t command = calls.asked(
      "holdfast service snapshot" + (accepted ? fmt::format(" --accept {}", accepted->value) : ""));
  auto written = write_service_snapshot(client, accepted, calls.timeout() * 2);
  record_end(calls, command, written);
  return written;
}

void ServiceOperator::repair() {
  // If a machine has a flaw, the operator first asks on purpose to accept that machine's state.
  // The members must refuse this mistake.
  if (const NodeId flawed = run_.programs.flawed();
      flawed != NodeId{} && !std::exchange(has_erred_, true)) {
    return run_.start({.at = {}, .node = NodeId{1}},
                      [=, this](ClientSession& session) { snapshot(session.calls(), flawed); });
  }
  const NodeId survivor = run_.programs.survivor();
  const auto accepted = survivor == NodeId{} ? std::nullopt : std::optional(survivor);
  run_.start({.at = {}, .node = NodeId{1}},
             [=, this](ClientSession& session) { snapshot(session.calls(), accepted); });
}

bool ServiceOperator::experiment() {
  if (experiments_.empty()) return false;
  const Operation operation = experiments_.back();
  experiments_.pop_back();
  run_.start(operation, [=, this](ClientSession& session) {
    if (operation.call == kLastWatchCall) watch_last(session, operation);
    if (operation.call == kSlowQueryCall) ask_slowly(session.calls(), operation.node);
    if (operation.call == kTightDiskCall) tighten_disk(session.calls());
  });
  return true;
}

// Checks that a waiting watch notices a change of its answer.  The change comes from a command, or
// from a snapshot that a machine with a flaw restores.  The watch is sent as a single request, not
// through the client library.  The library would send it again after a timeout, and the new request
// would see the change even if the waiting one had missed it.
void ServiceOperator::watch_last(ClientSession& session, const Operation& operation) const {
  ClientCalls& calls = session.calls();
  const NodeId at = operation.node;
  const bool restores = run_.programs.plant_flaw(at, Programs::Flaw::kState, 0);
  session.probe_submit(kStirProbe);
  const auto address = calls.machine().addresses.client_address(at);
  const std::string question = Tagged{}.encode();
  const auto ask = [=](ClientCalls& with) {
    return with.connect(at, scenarios::Certificate::kReader)
        .query(address, question, with.timeout());
  };
  const auto before = ask(calls);
  if (!before) return;
  const auto has_changed = std::make_shared<bool>(false);
  const auto change = [=, this](ClientSession& other) {
    Scheduler& scheduler = other.calls().machine().scheduler;
    scheduler.sleep_for(kSettle / 5);
    restores ? void(snapshot(other.calls(), std::nullopt)) : other.probe_submit(kStirProbe);
    scheduler.sleep_for(kSettle);
    const auto now = ask(other.calls());
    scheduler.sleep_for(kSettle);
    *has_changed = now && now->answer != before->answer;
  };
  sim::World& world = run_.records.cluster.world();
  world.at(world.now(), [=, this] { run_.start(operation, change); });
  scenarios::StreamDialer dialer(calls.machine(), scenarios::Certificate::kReader);
  const Instant deadline = dialer.now() + calls.timeout() * 3 + kSettle * 3;
  const auto channel = dialer.open(address, hello_of(calls.options_for(at), NodeId{}), deadline);
  if (!channel) return;
  const protocol_client::WatchRequest watch{question, before->position, hash_bytes(before->answer)};
  if (!send_request(**channel, {.id = 1, .body = watch}, dialer.now(), deadline)) return;
  const auto response = receive_response(**channel, 1, deadline + kSettle);
  const auto* const failed =
      response ? std::get_if<protocol_client::Failed>(&response->body) : nullptr;
  if (failed == nullptr || failed->kind != protocol_client::ErrorKind::kNotCaughtUp ||
      !*has_changed)
    return;
  run_.records.object(kWatches,
                      fmt::format("a watch at machine {} misses a change of its answer", at.value),
                      0,
                      Site::here());
}

void ServiceOperator::ask_slowly(ClientCalls& calls, NodeId first) const {
  tell("a client asks a question that takes long");
  const std::size_t before = run_.programs.slowed().size();
  maybe(calls.connect(first, scenarios::Certificate::kReader)
            .query(Tagged{.bytes = std::string(kSlowProbe)}.encode(), calls.timeout() * 3)
            .has_value());
  if (const std::size_t members = run_.programs.slowed().size() - before; members > 1)
    run_.records.object(
        kOneMember, fmt::format("one slow query has run on {} machines", members), 0, Site::here());
}

// Checks that no snapshot is written into the reserve of a nearly full disk.  This needs the store
// that keeps the log in memory, because any other store would use up the few free bytes itself.
void ServiceOperator::tighten_disk(ClientCalls& calls) const {
  const NodeId id = run_.coordinator();
  if (id == NodeId{} || run_.options.store != scenarios::StoreKind::kMemory) return;
  // Either the coordinator lacks room, or all other machines do.
  const sim::NodeSet all = sim::NodeSet::first(run_.records.cluster.members());
  const bool is_alone = run_.records.cluster.node(id)->members().count() == 1;
  const sim::NodeSet tight =
      is_alone || calls.below(2) == 0 ? sim::NodeSet::of(id) : all - sim::NodeSet::of(id);
  sim::World& world = run_.records.cluster.world();
  for_each_node(tight, [&](NodeId one) {
    tell(fmt::format("the disk of member {} has 4 bytes free above its reserve", one.value));
    world.disk(one).set_full(static_cast<std::uint64_t>(run_.options.clients.reserve_bytes) + 4);
  });
  calls.machine().scheduler.sleep_for(kSettle * 3);
  const auto written = snapshot(calls, std::nullopt);
  for_each_node(tight, [&](NodeId one) { world.disk(one).clear_full(); });
  calls.machine().scheduler.sleep_for(kSettle * 3);
  if (!written || written->member != id) return;
  run_.records.object(kKeepsReserve,
                      fmt::format("member {} has written a snapshot into the reserve of a disk; "
                                  "a disk below its reserve causes an election",
                                  id.value),
                      0,
                      Site::here());
}

}  // namespace holdfast::testing
