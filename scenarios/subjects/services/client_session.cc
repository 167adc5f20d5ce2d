#include "scenarios/subjects/services/client_session.h"

#include <algorithm>
#include <exception>

#include <fmt/format.h>

#include "scenarios/subjects/services/programs.h"

namespace holdfast::testing {
namespace {

using protocol_client::Consistency;
using protocol_client::ErrorKind;
using scenarios::Certificate;

constexpr Duration kRetryPause = Duration::milliseconds(50);
// Once a run's faults have ended, a simulated client is stopped after kLateRequestsMax more
// requests, or if it would sleep until more than kLateSleepMax after that end.  Otherwise a client
// that polls or sleeps could keep the run going.
constexpr std::uint64_t kLateRequestsMax = 20;
constexpr Duration kLateSleepMax = Duration::seconds(120);

// Returns true if another attempt would get the same error.
bool is_final(const protocol_client::Failed& failed) {
  return failed.kind == ErrorKind::kBadRequest || failed.kind == ErrorKind::kTooLarge;
}

}  // namespace

std::optional<std::string> run_client(const std::function<void()>& body) {
  try {
    body();
  } catch (const ClientEnd&) {
    return std::nullopt;
  } catch (const std::exception& error) {
    return fmt::format("the client's function throws {}", in_quotes(error.what(), 200));
  }
  return std::nullopt;
}

void ClientRecords::count(std::string_view name, Outcome outcome) {
  scenarios::CallCount& of_name = counts[std::string(name)];
  ++(outcome == Outcome::kOk       ? of_name.ok
     : outcome == Outcome::kFailed ? of_name.failed
                                   : of_name.unknown);
}

ClientSession::ClientSession(ClientRecords& records,
                             scenarios::ClientCalls& calls,
                             std::string kind,
                             NodeId first,
                             std::uint32_t arg)
    : records_(records),
      calls_(calls),
      kind_(std::move(kind)),
      arg_(arg),
      number_(++records.clients),
      writer_(calls.connect(first, Certificate::kWriter, arg % 3 == 0)),
      reader_(calls.connect(first, Certificate::kReader)) {}

ClientSession::~ClientSession() {
  records_.open.erase(request_);
}

std::uint64_t ClientSession::draw(std::uint64_t bound) {
  HOLDFAST_REQUIRE(bound > 0);
  return mix(arg_, ++draws_) % bound;
}

bool ClientSession::chooses(std::uint64_t parts) {
  return arg_ != 1 && mix(~std::uint64_t{arg_}, ++choices_) % parts == 0;
}

void ClientSession::sleep_for(Duration time) {
  Scheduler& scheduler = calls_.machine().scheduler;
  const Instant now = records_.cluster.world().now();
  if (time > records_.healed_at.value_or(now) + kLateSleepMax - now) throw ClientEnd{};
  scheduler.sleep_for(std::max(time, Duration::microseconds(1)));
}

void ClientSession::fail(std::string_view text, Site site) {
  records_.object(
      kExpected, fmt::format("client {} ({}): {}", number_, kind_, text), request_, site);
  throw ClientEnd{};
}

void ClientSession::begin_request(std::string_view name, const std::string& text) {
  if (records_.healed_at && ++requests_after_faults_ > kLateRequestsMax) throw ClientEnd{};
  const Instant now = records_.cluster.world().now();
  const std::string line = fmt::format("client {} ({}): {} {}", number_, kind_, name, text);
  request_ = records_.latest[number_] = ++records_.requests;
  traced_ = calls_.asked(line);
  const bool is_last = records_.healed_at && kind_ == kOwnClient;
  line_ = records_.story.add_call(now, request_, is_last, line, number_);
  floor_ = records_.acknowledged;
  records_.open[request_] = now;
}

void ClientSession::end_request(std::string_view name, Outcome outcome, const std::string& text) {
  records_.open.erase(request_);
  if (!name.empty()) records_.count(name, outcome);
  records_.story.extend(line_, " -> " + text);
  calls_.answered(traced_, outcome, text);
}

std::string ClientSession::submit(std::string command) {
  const std::string text = in_quotes(command);
  return send({number_, 0, std::move(command)}, text).bytes;
}

void ClientSession::probe_submit(std::string_view bytes) {
  send({.bytes = std::string(bytes)}, "an empty command");
}

void ClientSession::submit_poison() {
  begin_request("submit", "a command that stops the machines");
  const Answer answer =
      writer_.submit(Tagged{.bytes = std::string(kPoisonProbe)}.encode(), calls_.timeout() * 2);
  end_request("", scenarios::outcome_of(answer), answer ? "applied" : answer.error().text);
}

Tagged ClientSession::send(Tagged command, const std::string& text) {
  const std::string_view name = command.first == 0 ? "" : "submit";
  begin_request("submit", text);
  records_.submit_lines[number_] = line_;
  const Position after{records_.commands.empty() ? 0 : records_.commands.back().position};
  // Half of the clients choose their own keys.  The client library numbers the commands of the
  // rest.
  const bool has_own_keys = arg_ % 2 == 0;
  Answer answer;
  for (bool is_new = true;; calls_.machine().scheduler.sleep_for(kRetryPause)) {
    if (is_new) command.second = ++sequence_;
    const IdempotencyKey key = has_own_keys ? IdempotencyKey{number_, sequence_} : IdempotencyKey{};
    answer =
        is_new ? writer_.submit(command.encode(), calls_.timeout(), key)
               : writer_.submit_again(
                     command.encode(), calls_.timeout(), answer.error().key, answer.error().after);
    if (answer || answer.error().is_too_old || is_final(answer.error())) break;
    is_new = answer.error().kind != ErrorKind::kUnknown;
    if (is_new) records_.refused.emplace(number_, sequence_);
  }
  if (!answer) {
    end_request(name, scenarios::outcome_of(answer), answer.error().text);
    // The service may forget this client's session only if the run has lowered the limit on the
    // number of sessions, and other clients compete for them.  Any other failure is a violation.
    const bool may_expire = calls_.host().options.clients.sessions != 0 && records_.clients > 1;
    if (!may_expire || !answer.error().is_too_old || !answer.error().position)
      records_.object(
          kExpected, "a command gets no answer: " + answer.error().text, request_, Site::here());
    throw ClientEnd{};
  }
  Tagged tagged = Tagged::decode(answer->answer);
  end_request(name, Outcome::kOk, in_quotes(tagged.bytes));
  check_answer(command, *answer);
  if (has_own_keys && chooses(3)) repeat_late(command, after, std::move(*answer));
  return tagged;
}

void ClientSession::check_answer(const Tagged& command, const protocol_client::Answered& answered) {
  const Tagged answer = Tagged::decode(answered.answer);
  records_.answered(answered.position, answer);
  const AppliedCommands& all = records_.commands;
  const bool is_probe = command.first == 0;
  const AppliedCommand* const applied =
      answer.first == 0 || answer.first > all.size() ? nullptr : &all[answer.first - 1];
  if (!is_probe &&
      (applied == nullptr || applied->client != number_ || applied->sequence != command.second ||
       applied->position != answered.position.value || applied->answer != answer.bytes)) {
    records_.object(
        kLinearizable,
        fmt::format(
            "a command is answered with position {}, but was not applied there with that answer",
            answered.position.value),
        request_,
        Site::here());
  } else if (answer.first < floor_ + (is_probe ? 0 : 1)) {
    records_.object(kLinearizable,
                    fmt::format("a command is applied as number {}, though an answer had included "
                                "{} commands before it was sent",
                                answer.first,
                                floor_),
                    request_,
                    Site::here());
  }
  records_.acknowledged = std::max(records_.acknowledged, answer.first);
  calls_.host().notebook.acknowledged(answered.position);
}

// Sends an answered command again later, as if the network had held back a copy of the request.
void ClientSession::repeat_late(const Tagged& command,
                                Position after,
                                protocol_client::Answered first) {
  const Duration delay = Duration::milliseconds(std::int64_t{1} << mix(arg_, ++choices_) % 12);
  const IdempotencyKey key{number_, command.second};
  calls_.machine().scheduler.spawn([=, &records = records_, &calls = calls_, request = request_] {
    calls.machine().scheduler.sleep_for(delay);
    records.story.add(records.cluster.world().now(),
                      fmt::format("client {} repeats {}", key.client, in_quotes(command.bytes)));
    const Answer again = calls.connect(calls.any_machine(), Certificate::kWriter)
                             .submit_again(command.encode(), calls.timeout(), key, after);
    // Only the position and the user's bytes are compared.  The numbers in an answer can differ,
    // because a machine with a flaw (programs.h) may have given one of the two answers.
    const auto essence = [](const protocol_client::Answered& one) {
      return std::pair(one.position, Tagged::decode(one.answer).bytes);
    };
    if (again ? essence(*again) == essence(first) : again.error().kind == ErrorKind::kUnknown)
      return;
    records.object(kExactlyOnce,
                   "a repeated command gets another answer than at first",
                   request,
                   Site::here());
  });
}

std::string ClientSession::query(std::string question) {
  return ask({number_, 0, std::move(question)}, Consistency::kLinearizable, std::nullopt).bytes;
}

std::string ClientSession::stale_query(std::string question) {
  return ask({number_, 0, std::move(question)}, Consistency::kStale, std::nullopt).bytes;
}

void ClientSession::probe_query(NodeId machine) {
  ask({}, Consistency::kLinearizable, machine);
}

std::uint32_t ClientSession::version() const {
  return records_.commands.empty() ? 1 : records_.commands.back().version;
}

// The library's watch returns whenever the whole Tagged answer changes, and that includes the
// number of applied commands.  So this watches repeatedly, until the user's own bytes change.
std::string ClientSession::watch(std::string question, std::string previous) {
  std::string answer = seen_for_ == question ? Tagged::decode(seen_.answer).bytes : query(question);
  if (answer != previous) return answer;
  begin_request("watch", in_quotes(question));
  records_.open.erase(request_);
  while (answer == previous)
    answer = await_change({number_, 0, question}).bytes;
  end_request("watch", Outcome::kOk, in_quotes(answer));
  return answer;
}

void ClientSession::probe_watch() {
  ask({}, Consistency::kLinearizable, calls_.any_machine());
  while (!records_.healed_at)
    await_change({});
}

// Waits until the answer to `question` differs from `seen_`, and returns it.  Once the faults have
// ended, a watch that sees no change ends the client, so that the run can end.
Tagged ClientSession::await_change(const Tagged& question) {
  for (;; calls_.machine().scheduler.sleep_for(kRetryPause)) {
    const bool is_last = records_.healed_at.has_value();
    const auto at = calls_.machine().addresses.client_address(calls_.any_machine());
    const Answer answer = chooses(2)
                              ? reader_.watch(at, question.encode(), seen_, calls_.timeout() / 2)
                              : reader_.watch(question.encode(), seen_, calls_.timeout() / 2);
    if (!answer && is_final(answer.error()))
      fail("a watch fails: " + answer.error().text, Site::here());
    if (is_last && ++requests_after_faults_ > kLateRequestsMax) throw ClientEnd{};
    if (!answer || *answer == seen_) {
      if (is_last) throw ClientEnd{};
      continue;
    }
    const std::uint64_t before = Tagged::decode(std::exchange(seen_, *answer).answer).first;
    Tagged tagged = Tagged::decode(seen_.answer);
    if (tagged.first >= before) return tagged;
    records_.object(
        kWatches,
        fmt::format("a watch sees {} commands, after an answer with {}", tagged.first, before),
        request_,
        Site::here());
    throw ClientEnd{};
  }
}

Tagged ClientSession::ask(const Tagged& question,
                          Consistency consistency,
                          std::optional<NodeId> only_at) {
  const bool is_stale = consistency == Consistency::kStale;
  const std::string_view name = only_at ? "" : is_stale ? "stale_query" : "query";
  begin_request(is_stale ? "stale query" : "query",
                only_at ? fmt::format("at machine {}", only_at->value) : in_quotes(question.bytes));
  // A poison command (programs.h) that a machine has reached is already in the log.  So a
  // linearizable answer is judged as covering that position, even if the answer names a lower one.
  const Position poison = records_.poison_position();
  Answer answer;
  for (;; calls_.machine().scheduler.sleep_for(kRetryPause)) {
    const std::optional<NodeId> at = only_at      ? only_at
                                     : chooses(2) ? std::optional(calls_.any_machine())
                                                  : std::nullopt;
    answer = at ? reader_.query(calls_.machine().addresses.client_address(*at),
                                question.encode(),
                                calls_.timeout(),
                                consistency)
                : reader_.query(question.encode(), calls_.timeout(), consistency);
    if (answer || is_final(answer.error())) break;
  }
  if (!answer) {
    end_request(name, Outcome::kFailed, answer.error().text);
    records_.object(
        kExpected, "a query gets no answer: " + answer.error().text, request_, Site::here());
    throw ClientEnd{};
  }
  Tagged tagged = Tagged::decode(answer->answer);
  if (tagged.first != 0 && tagged.first <= records_.commands.size()) {
    const std::uint64_t position = records_.commands[tagged.first - 1].position;
    records_.story.extend(line_, fmt::format(" after position {}", position));
  }
  end_request(name, Outcome::kOk, in_quotes(tagged.bytes));
  seen_ = *answer;
  seen_for_ = question.bytes;
  if (is_stale) return tagged;
  records_.answered(std::max(answer->position, poison), tagged);
  if (tagged.first < floor_) {
    records_.object(
        kLinearizable,
        fmt::format("a query sees {} commands, though an answer had included {} before it was sent",
                    tagged.first,
                    floor_),
        request_,
        Site::here());
  }
  records_.acknowledged = std::max(records_.acknowledged, tagged.first);
  return tagged;
}

}  // namespace holdfast::testing
