// The part of Replicator that answers commands and queries.

#include <algorithm>
#include <utility>

#include "protocol/env/hash.h"

#include "protocol/service/replicator.h"
#include "protocol/text/terminal_text.h"

namespace holdfast::protocol_service {
namespace {

// A round for waiting queries ends when its answers have this size.
constexpr std::size_t kRoundBytesMax = 16 << 20;

// Registers a waiting call of submit().  The destructor removes it, also when the fiber is
// cancelled.
class WaitingCall {
 public:
  WaitingCall(std::multiset<Position>& all, Position since) : all_(all), own_(all.insert(since)) {}

  ~WaitingCall() { all_.erase(own_); }

  WaitingCall(const WaitingCall&) = delete;
  WaitingCall& operator=(const WaitingCall&) = delete;

 private:
  std::multiset<Position>& all_;
  const std::multiset<Position>::iterator own_;
};

// The text is shortened and escaped, because an exception may quote a client's bytes, and gRPC
// accepts only a short text in UTF-8.
tl::unexpected<Failed> query_failure(ErrorKind kind, std::string_view text) {
  return tl::unexpected(Failed{.kind = kind, .text = terminal_text(text.substr(0, 500))});
}

Replicator::Submitted refused(const std::string& why) {
  return {{Outcome::kFailed, Failure::kBusy, {}},
          {},
          Failed{.kind = ErrorKind::kNotReady, .text = "nothing written: " + why}};
}

}  // namespace

bool Replicator::is_named_by_skip(std::string_view command) const {
  return std::ranges::any_of(
      settings_.skips, [&](const CommandSkip& skip) { return skip.hash == hash_bytes(command); });
}

std::optional<Failed> Replicator::refusal_of_suspended() const {
  if (!is_suspended()) return std::nullopt;
  return Failed{.kind = ErrorKind::kNotReady,
                .text = "the service on this machine is suspended; see `holdfast status`"};
}

std::optional<Failed> Replicator::refusal_of_command(std::string_view command) const {
  if (!is_named_by_skip(command)) return refusal_of_suspended();
  return Failed{.kind = ErrorKind::kBadRequest,
                .text =
                    "nothing written: this command has stopped the service before, and the flag "
                    "--skip refuses it; do not repeat it until the program is corrected"};
}

std::optional<Position> Replicator::late_copy_of(const ServiceRecord& command) const {
  const auto late = late_.find({command.key.client, command.key.sequence});
  if (late == late_.end() || late->second.position < applied_ ||
      late->second.hash != hash_bytes(command.bytes))
    return std::nullopt;
  return late->second.position;
}

// If an earlier attempt of the same command is still in progress, the repeat waits for its result
// instead of appending again.  Otherwise, clients that time out while their appends are queued
// would make that queue ever longer.
Replicator::Submitted Replicator::submit(Log::Writer& writer,
                                         const ServiceRecord& command,
                                         EntryTime time,
                                         Instant deadline) {
  if (command.key == IdempotencyKey{} || !settings_.is_automatic)
    return submit_once(writer, command, time, deadline);
  const std::pair key(command.key.client, command.key.sequence);
  const std::uint64_t hash = hash_bytes(command.bytes);
  for (auto found = attempts_.find(key); found != attempts_.end(); found = attempts_.find(key)) {
    const std::shared_ptr<const OpenAttempt> first = found->second;
    if (!advanced_.await_until(deadline, [&] { return first->ended.has_value(); }))
      return refused("an earlier attempt is still being written; retry");
    // An answer holds for the repeat too.  Any other result depends on `after`, so it is shared
    // only if both attempts have the same `after`.
    const std::optional<CommandResult>& result = first->ended->result;
    if (result && first->hash == hash &&
        (result->kind == CommandResult::Kind::kAnswered || first->after == command.after))
      return *first->ended;
  }
  const auto own = attempts_[key] = std::make_shared<OpenAttempt>(OpenAttempt{hash, command.after});
  own->ended = submit_once(writer, command, time, deadline);
  attempts_.erase(key);
  if (own.use_count() > 1) advanced_.notify_all();
  return *own->ended;
}

Replicator::Submitted Replicator::submit_once(Log::Writer& writer,
                                              const ServiceRecord& command,
                                              EntryTime time,
                                              Instant deadline) {
  const auto may_go_on = [&] {
    return is_open(time) || is_suspended() || !host_.node().coordinating();
  };
  if (!advanced_.await_until(deadline, may_go_on)) {
    const std::string why = trouble_with_identity();
    return refused("the coordinator's service takes no commands now; " +
                   (why.empty() ? "retry" : why));
  }
  if (auto refusal = refusal_of_command(command.bytes))
    return {{Outcome::kFailed, Failure::kBusy, {}}, {}, std::move(refusal)};
  if (!is_open(time)) return {{Outcome::kFailed, Failure::kNotElected, {}}};
  // The call is registered before the append, because the command may be applied before the append
  // returns.
  const WaitingCall waiting(waiting_since_, applied_);
  const std::optional<Position> copy = late_copy_of(command);
  ServiceRecord stored = command;
  if (!has_identity()) stored.caller = {};
  const Instant began = host_.scheduler().now();
  Submitted submitted{copy ? WriteResult{Outcome::kOk, Failure::kNone, *copy}
                           : writer.append_timed(time, encode_service_record(stored))};
  if (!submitted.written.ok()) return submitted;
  const Position position = submitted.written.position;
  // On a slow link the append may have used up the time.  The service then still gets an eighth of
  // that time, so that the client need not send the command again.
  const Instant now = host_.scheduler().now();
  if (!await_applied(position, std::max(deadline, now + (now - began) / 8))) {
    // A command that is not applied in time is remembered, so that a retry waits for the same
    // entry.  The exception is an invalid `after` (the client's position that must lie below the
    // entry): a retry may correct that, and then needs an entry of its own.
    if (command.key != IdempotencyKey{} && command.after.value_or(Position{}) < position)
      late_[{command.key.client, command.key.sequence}] = {position, hash_bytes(command.bytes)};
    return submitted;
  }
  if (const auto result = results_.find(position); result != results_.end()) {
    submitted.result = result->second;
    // `copy` is set if this call retries a command that timed out earlier.  Its result is then
    // kept, because several retries may wait for it.
    if (!copy) results_.erase(result);
  }
  host_.moment("before_answer");
  return submitted;
}

tl::expected<Answered, Failed> Replicator::query(const QueryRequest& request, Instant deadline) {
  Position wanted = ready_after_;
  if (request.consistency == Consistency::kLinearizable) {
    const auto upto = host_.log().reader().barrier(deadline - host_.scheduler().now());
    if (!upto) {
      return query_failure(
          ErrorKind::kDeadline,
          "this machine cannot confirm that it is current: " + upto.error().text());
    }
    wanted = upto->value_or(Position{});
  }
  const auto is_current = [&] { return applied_ > wanted && !awaits_identity(); };
  if (!advanced_.await_until(deadline, is_current)) {
    return query_failure(ErrorKind::kNotReady,
                         "the service on this machine has not applied position " +
                             std::to_string(wanted.value) + " yet; retry");
  }
  if (auto refusal = refusal_of_suspended()) return tl::unexpected(std::move(*refusal));
  if (worker_.has_queue()) return ask_by(deadline, request.question);
  return ask(std::make_shared<ServiceCall>(ServiceCall::kQuery), request.question);
}

Replicator::QueryResult Replicator::ask(const ServiceCallPtr& call, const std::string& question) {
  return *work(call, [question](ServiceWorkspace& workspace) {
    auto answer = workspace.state.query(question);
    return StateResult<QueryResult>(
        tl::in_place,
        answer ? QueryResult(Answered{workspace.state.last_command(), std::move(*answer)})
               : query_failure(ErrorKind::kBadRequest, "the service's " + answer.error()));
  });
}

// Runs the query if the worker can begin it by `deadline`.  A query that is refused must never run
// later, because the client then sends it to another member.
Replicator::QueryResult Replicator::ask_by(Instant deadline, const std::string& question) {
  Scheduler& scheduler = host_.scheduler();
  const auto busy = [] {
    return query_failure(ErrorKind::kNotReady,
                         "the service on this machine is busy with earlier calls; retry");
  };
  // No query is queued while a call into the service is slow.  Queries that time out stay in the
  // worker's queue, and would pile up if that call never ends.
  while (has_slow_call()) {
    if (scheduler.now() >= deadline) return busy();
    scheduler.sleep_until(std::min(deadline, scheduler.now() + settings_.check_interval));
  }
  if (is_suspended()) return busy();
  const auto call = std::make_shared<ServiceCall>(ServiceCall::kQuery);
  const auto result = std::make_shared<std::optional<QueryResult>>();
  Fiber asking = scheduler.spawn([this, call, result, question] {
    QueryResult answered = ask(call, question);
    host_.moment("before_query_answer");
    *result = std::move(answered);
    answered_.notify_all();
  });
  const auto has_ended = [&] { return result->has_value() || crashed_ == call; };
  if (!answered_.await_until(deadline, has_ended) && call->withdraw()) {
    asking.cancel();
    return busy();
  }
  answered_.await(has_ended);
  if (*result) return std::move(**result);
  return query_failure(ErrorKind::kBadRequest,
                       "the service's query() crashed, and stops this machine; do not repeat the "
                       "question until the program is corrected");
}

std::optional<Failed> Replicator::refusal_of_waiting() const {
  if (is_suspended() || status().is_ready) return refusal_of_suspended();
  return Failed{.kind = ErrorKind::kNotReady,
                .text = "the service on this machine is not ready; go on at another machine"};
}

// The job has its own fiber, so that the round can end while query() hangs or has crashed.
QueryRound Replicator::ask_round(std::vector<RoundQuestion> questions) {
  const auto call = std::make_shared<ServiceCall>(ServiceCall::kQuery);
  const auto result = std::make_shared<std::optional<QueryRound>>();
  auto job = [call,
              now = settings_.worker_clock,
              bytes_max = host_.node().options().entry_bytes_max,
              questions = std::move(questions)](ServiceWorkspace& workspace) {
    StateResult<QueryRound> round(QueryRound{workspace.state.last_command()});
    const Instant began = now();
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < questions.size() && bytes < kRoundBytesMax; ++i) {
      call->reach(i);
      auto text = workspace.state.query(*questions[i].text);
      QueryRound::Answer& answer = round->answers.emplace_back();
      if (!text) {
        answer.text = query_failure(ErrorKind::kBadRequest, "the service's " + text.error());
      } else if (text->size() > bytes_max) {
        answer.text =
            query_failure(ErrorKind::kTooLarge, "the answer exceeds entry_bytes_max; ask for less");
      } else if (answer.hash = hash_bytes(*text); answer.hash != questions[i].known) {
        bytes += text->size();
        answer.text = std::make_shared<const std::string>(std::move(*text));
      }
    }
    round->took = now() - began;
    return round;
  };
  host_.scheduler().spawn([this, call, result, job = std::move(job)]() mutable {
    *result = std::move(*work(call, std::move(job)));
    answered_.notify_all();
  });
  const auto has_ended = [&] { return result->has_value() || crashed_ == call; };
  // The round is given up if one question takes half of `stuck_after`, at the latest.  After all of
  // that time this machine would stop being ready, and the client would take the same question to
  // another machine.
  for (std::optional<std::size_t> reached; !has_ended(); reached = call->reached()) {
    const Instant until = host_.scheduler().now() + settings_.stuck_after / 4;
    if (!answered_.await_until(until, has_ended) && reached && reached == call->reached()) break;
  }
  if (is_suspended()) return {};
  return *result ? std::move(**result) : QueryRound{.fatal = call->reached()};
}

void Replicator::report_metrics() {
  if (!report_failure_.empty()) say_reports_are_off();
  for (; report_failure_.empty(); host_.scheduler().sleep_for(Duration::seconds(1))) {
    using Reported = StateResult<ServiceMetrics>;
    Reported reported = *work(ServiceCall::kReport, [](ServiceWorkspace& workspace) {
      return StateResult<Reported>(tl::in_place, workspace.state.report());
    });
    if (!reported) turn_reports_off(reported.error());
    if (report_failure_.empty()) metrics_ = std::move(*reported);
  }
}

// Stops calling the service's report(), which supplies its metrics, after it has failed.  All
// machines reach the same state, so the failure would otherwise hit all of them, and again after
// each start.  Metrics are not worth an outage of the service.
void Replicator::turn_reports_off(const std::string& why) {
  constexpr std::size_t kReasonBytesMax = 200;
  if (!report_failure_.empty()) return;
  report_failure_ = why.substr(0, kReasonBytesMax);
  metrics_ = {};
  settings_.keep_report_failure(report_failure_);
  say_reports_are_off();
}

void Replicator::say_reports_are_off() const {
  say(Level::kWarning,
      "service_report_failed",
      {{"why", report_failure_},
       {"next",
        "the service works, but its own metrics are turned off; start a corrected program, or "
        "remove log/state/reports-off from the data directory and start this one again"}});
}

}  // namespace holdfast::protocol_service
