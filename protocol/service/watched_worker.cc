#include "protocol/service/watched_worker.h"

#include <optional>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::protocol_service {

WatchedWorker::WatchedWorker(const ServiceSetup& setup,
                             const LogCursor& cursor,
                             const ServiceIdentity& identity,
                             ServiceType type,
                             OwnFiles* queue)
    : setup_(setup),
      cursor_(cursor),
      identity_(identity),
      worker_(
          {std::move(type), setup.settings.sessions}, setup.settings.spool_memory_bytes, queue) {}

std::vector<WatchedWorker::AppliedCommand> WatchedWorker::apply(std::vector<Entry> commands) {
  struct Batch {
    std::vector<AppliedCommand> commands;
    std::size_t sessions = 0;
  };

  HOLDFAST_REQUIRE(!cursor_.is_searching());
  HOLDFAST_REQUIRE(applying_ == nullptr);
  const auto applying = applying_ = std::make_shared<const Applying>(
      Applying{std::make_shared<ServiceCall>(ServiceCall::kApply), std::move(commands)});
  auto done = run(applying->call, [applying](ServiceWorkspace& workspace) {
    StateResult<Batch> batch;
    batch->commands.reserve(applying->commands.size());
    for (const Entry& entry : applying->commands) {
      applying->call->reach(batch->commands.size());
      const ServiceRecord record = decode_service_record(*entry.bytes);
      const Position origin = record.origin.value_or(entry.position);
      std::vector<std::string> lines;
      auto result = workspace.state.apply(record, origin, entry.stamp.time_ms, &lines);
      if (!result) return StateResult<Batch>(tl::unexpect, result.error());
      GivenAnswer given{origin, entry.bytes, std::move(*result)};
      const std::uint64_t hash = given.hash();
      batch->commands.push_back({std::move(given), hash, std::move(lines)});
    }
    batch->sessions = workspace.state.sessions();
    return batch;
  });
  applying_.reset();
  HOLDFAST_CHECK(done->commands.size() == applying->commands.size());
  sessions_ = done->sessions;
  return std::move(done->commands);
}

WatchedWorker::Restored WatchedWorker::restore(Position mark) {
  HOLDFAST_REQUIRE(cursor_.is_searching(), mark);
  Restored restored = *run(ServiceCall::kRestore, [mark](ServiceWorkspace& workspace) {
    Spool spool = std::exchange(workspace.incoming, {});
    SpoolSource source(spool);
    return workspace.state.restore(source)
        .map([&](KeptEvents events) {
          return Restored{
              std::move(events), workspace.state.last_command(), workspace.state.sessions()};
        })
        .map_error([&](StateError error) {
          error.text.insert(0,
                            "with the snapshot at position " + std::to_string(mark.value) + ", ");
          error.error_number = spool.error_number();
          return error;
        });
  });
  sessions_ = restored.sessions;
  return restored;
}

void WatchedWorker::check_state() const {
  worker_.check_state();
  HOLDFAST_CHECK(applying_ == nullptr || !cursor_.is_searching());
  HOLDFAST_CHECK(!watched_.is_logged || watched_.call != nullptr);
  // The copy lags while a job that changes the sessions is open.
  if (applying_ == nullptr && !cursor_.is_searching())
    HOLDFAST_CHECK(sessions_ == worker_.sessions(), sessions_, worker_.sessions());
}

std::uint64_t WatchedWorker::hash_state() {
  return *run(ServiceCall::kSave,
              [](ServiceWorkspace& workspace) { return workspace.state.save(nullptr); });
}

// Returns the fields of an event that name the command which `call` applies, if it applies one.
Journal::Fields WatchedWorker::command_of(const ServiceCallPtr& call) const {
  const auto index = applying_ && applying_->call == call ? call->reached() : std::nullopt;
  if (!index) return {{"position", std::to_string(cursor_.applied().value)}};
  const Entry& entry = applying_->commands.at(*index);
  const ServiceRecord command = decode_service_record(*entry.bytes);
  const CommandSkip skip{command.origin.value_or(entry.position), hash_bytes(command.bytes)};
  return {{"position", std::to_string(skip.position.value)},
          {"command", quoted_bytes(command.bytes)},
          {"skip", skip.text()}};
}

// After a lack of memory the advice does not suggest --skip, because other machines may have
// applied the command and answered it.
void WatchedWorker::fail(const ServiceCallPtr& call, const StateError& error) const {
  const std::string next = error.is_out_of_memory
                               ? "give this machine more memory, and start it again"
                               : advice_for(call);
  setup_.fail(error.text, next, command_of(call), error.error_number);
}

// Returns what the operator should do after `call` has failed.
std::string WatchedWorker::advice_for(const ServiceCallPtr& call) const {
  if (call != nullptr && call->name() == ServiceCall::kReport)
    return "start this machine again, which then no longer calls report()";
  const Journal::Fields command = command_of(call);
  const std::string correct = "correct the service's program, and start it again";
  if (command.size() == 1) return correct;
  return correct + "; or, if this command stops all members, start each with --skip " +
         command.back().value;
}

ServiceCallPtr WatchedWorker::watch() {
  if (ServiceCallPtr call = worker_.oldest_call(); call != watched_.call)
    watched_ = {std::move(call), setup_.now()};
  if (!has_slow_call() || std::exchange(watched_.is_logged, true)) return nullptr;
  return watched_.call;
}

Duration WatchedWorker::age_of_call() const {
  const bool is_open = watched_.call != nullptr && !watched_.call->is_over();
  return is_open ? setup_.now() - watched_.since : Duration();
}

std::string_view WatchedWorker::name_of_call() const {
  HOLDFAST_REQUIRE(watched_.call != nullptr);
  return watched_.call->name();
}

void WatchedWorker::say_slow(const ServiceCallPtr& call) const {
  const std::string next =
      "commands and queries on this machine wait for that call; if it never returns, " +
      advice_for(call);
  setup_.say(Level::kWarning,
             "service_slow",
             {{"call", std::string(call->name())}, {"next", next}},
             command_of(call));
}

void WatchedWorker::say_crashed(const ServiceCallPtr& call, const std::string& signal) const {
  const std::string next = "a core dump shows the input and the function; " + advice_for(call);
  setup_.say(Level::kError,
             "service_crashed",
             {{"call", std::string(call == nullptr ? "none" : call->name())},
              {"signal", signal},
              {"next", next}},
             command_of(call));
}

std::string WatchedWorker::trouble() const {
  if (!has_slow_call()) return "";
  return "its service has waited for " + std::string(name_of_call()) + " for " +
         std::to_string(age_of_call().ns() / 1'000'000'000) + " s";
}

void MetricsReporter::run() {
  if (!is_on()) say_off();
  for (; is_on(); setup_.host.scheduler().sleep_for(Duration::seconds(1))) {
    using Reported = StateResult<ServiceMetrics>;
    Reported reported = *worker_.run(ServiceCall::kReport, [](ServiceWorkspace& workspace) {
      return StateResult<Reported>(tl::in_place, workspace.state.report());
    });
    if (!reported) turn_off(reported.error().text);
    if (is_on()) metrics_ = std::move(*reported);
  }
}

void MetricsReporter::turn_off(const std::string& why) {
  constexpr std::size_t kReasonBytesMax = 200;
  if (!is_on()) return;
  failure_ = why.substr(0, kReasonBytesMax);
  metrics_ = {};
  setup_.settings.keep_report_failure(failure_);
  say_off();
}

void MetricsReporter::say_off() const {
  setup_.say(
      Level::kWarning,
      "service_report_failed",
      {{"why", failure_},
       {"next",
        "the service works, but its own metrics are turned off; start a corrected program, or "
        "remove log/state/reports-off from the data directory and start this one again"}});
}

std::string MetricsReporter::trouble() const {
  if (is_on()) return "";
  return "the metrics of its service are turned off until the program is corrected: " +
         quoted_bytes(failure_);
}

}  // namespace holdfast::protocol_service
