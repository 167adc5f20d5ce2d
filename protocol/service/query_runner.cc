#include "protocol/service/query_runner.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "protocol/env/hash.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/text/terminal_text.h"

namespace holdfast::protocol_service {
namespace {

// A round for waiting queries ends when its answers have this size.
constexpr std::size_t kRoundBytesMax = 16 << 20;

// The text is shortened and escaped, because an exception may quote a client's bytes, and gRPC
// accepts only a short text in UTF-8.
tl::unexpected<Failed> query_failure(ErrorKind kind, std::string_view text) {
  return tl::unexpected(Failed{.kind = kind, .text = terminal_text(text.substr(0, 500))});
}

}  // namespace

void QueryRunner::note_crash(ServiceCallPtr call) {
  crashed_ = std::move(call);
  answered_.notify_all();
}

QueryRunner::Result QueryRunner::query(const Question& question,
                                       Consistency consistency,
                                       Instant deadline) {
  Position wanted = uses_.cursor.ready_after();
  if (consistency == Consistency::kLinearizable) {
    const auto upto = setup_.reader().barrier(deadline - setup_.now());
    if (!upto) {
      auto failure =
          query_failure(ErrorKind::kDeadline,
                        "this machine cannot confirm that it is current: " + upto.error().text());
      failure.value().cause = ErrorCause::kCannotConfirmRead;
      return failure;
    }
    wanted = upto->value_or(Position{});
  }
  const auto is_current = [&] {
    return uses_.cursor.applied() > wanted && !uses_.snapshots.awaits_identity();
  };
  if (!uses_.cursor.advanced().await_until(deadline, is_current)) {
    return query_failure(ErrorKind::kNotReady,
                         "the service on this machine has not applied position " +
                             std::to_string(wanted.value) + " yet; retry");
  }
  if (auto refusal = uses_.comparison.refusal()) return tl::unexpected(std::move(*refusal));
  if (uses_.worker.inner().has_queue()) return ask_by(deadline, question);
  return ask(std::make_shared<ServiceCall>(question.function), question);
}

QueryRunner::Result QueryRunner::ask(const ServiceCallPtr& call, const Question& question) {
  return *uses_.worker.run(call, [question](ServiceWorkspace& workspace) {
    auto answer = question.answer(workspace.state);
    return StateResult<Result>(
        tl::in_place,
        answer ? Result(Answered{workspace.state.last_command(), std::move(*answer)})
               : query_failure(ErrorKind::kBadRequest, "the service's " + answer.error().text));
  });
}

// Runs the query if the worker can begin it by `deadline`.  A query that is refused must never run
// later, because the client then sends it to another member.
QueryRunner::Result QueryRunner::ask_by(Instant deadline, const Question& question) {
  Scheduler& scheduler = setup_.host.scheduler();
  const auto busy = [] {
    return query_failure(ErrorKind::kNotReady,
                         "the service on this machine is busy with earlier calls; retry");
  };
  // No query is queued while a call into the service is slow.  Queries that time out stay in the
  // worker's queue, and would pile up if that call never ends.
  while (uses_.worker.has_slow_call()) {
    if (scheduler.now() >= deadline) return busy();
    scheduler.sleep_until(std::min(deadline, scheduler.now() + setup_.settings.check_interval));
  }
  if (uses_.comparison.is_suspended()) return busy();
  const auto call = std::make_shared<ServiceCall>(question.function);
  const auto result = std::make_shared<std::optional<Result>>();
  Fiber asking = scheduler.spawn([this, call, result, question] {
    Result answered = ask(call, question);
    setup_.host.moment("before_query_answer");
    *result = std::move(answered);
    answered_.notify_all();
  });
  const auto has_ended = [&] { return result->has_value() || crashed_ == call; };
  if (!answered_.await_until(deadline, has_ended) && call->withdraw()) {
    setup_.reach(Point::kQueryWithdrawn);
    asking.cancel();
    return busy();
  }
  answered_.await(has_ended);
  if (*result) return std::move(**result);
  return query_failure(ErrorKind::kBadRequest,
                       "the service's " + std::string(question.function) +
                           " crashed, and stops this machine; do not repeat the question until the "
                           "program is corrected");
}

// The job has its own fiber, so that the round can end while query() hangs or has crashed.
QueryRound QueryRunner::ask_round(std::vector<RoundQuestion> questions) {
  const auto call = std::make_shared<ServiceCall>(ServiceCall::kQuery);
  const auto result = std::make_shared<std::optional<QueryRound>>();
  auto job = [call,
              now = setup_.settings.worker_clock,
              bytes_max = setup_.host.node().options().entry_bytes_max,
              round_bytes_max = lowered(Limit::kRoundBytes, kRoundBytesMax),
              questions = std::move(questions)](ServiceWorkspace& workspace) {
    StateResult<QueryRound> round(QueryRound{workspace.state.last_command()});
    const Instant began = now();
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < questions.size() && bytes < round_bytes_max; ++i) {
      call->reach(i);
      auto text = workspace.state.query(*questions[i].text);
      QueryRound::Answer& answer = round->answers.emplace_back();
      if (!text) {
        answer.text = query_failure(ErrorKind::kBadRequest, "the service's " + text.error().text);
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
  setup_.host.scheduler().spawn([this, call, result, job = std::move(job)]() mutable {
    *result = std::move(*uses_.worker.run(call, std::move(job)));
    answered_.notify_all();
  });
  const auto has_ended = [&] { return result->has_value() || crashed_ == call; };
  // The round is given up if one question takes half of `stuck_after`, at the latest.  After all of
  // that time this machine would stop being ready, and the client would take the same question to
  // another machine.
  for (std::optional<std::size_t> reached; !has_ended(); reached = call->reached()) {
    const Instant until = setup_.now() + setup_.settings.stuck_after / 4;
    if (!answered_.await_until(until, has_ended) && reached && reached == call->reached()) break;
  }
  if (uses_.comparison.is_suspended()) return {};
  return *result ? std::move(**result) : QueryRound{.fatal = call->reached()};
}

}  // namespace holdfast::protocol_service
