#include "scenarios/subjects/machines/clients.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "protocol/env/hash.h"

namespace holdfast::testing {
namespace {

constexpr int kAttemptsOfWrite = 3;
constexpr std::array kPauses{Duration::milliseconds(1),
                             Duration::milliseconds(30),
                             Duration::milliseconds(300),
                             Duration::seconds(1)};

}  // namespace

Clients::Clients(const Definition& definition,
                 scenarios::Cluster& cluster,
                 Story& story,
                 MachineOf machine_of)
    : definition_(definition),
      cluster_(cluster),
      story_(story),
      machine_of_(std::move(machine_of)) {}

void Clients::ask(const scenarios::Operation& operation) {
  const auto kind = std::ranges::find(definition_.calls, operation.call, &CallKind::name);
  HOLDFAST_REQUIRE(kind != definition_.calls.end(), operation.call);
  const bool shares_client = kind->role == Role::kWrite && !definition_.has_client_for_each_write;
  waiting_.push_back(&pending_calls_.emplace_back(
      PendingCall{.kind = &*kind,
                  .key = operation.key,
                  .first_member = operation.node,
                  .arg = operation.arg,
                  .attempts_left = kind->role == Role::kWrite ? kAttemptsOfWrite : 1,
                  .client = shares_client ? operation.client : 0}));
  start_waiting();
}

void Clients::start_waiting() {
  const std::size_t most = definition_.calls_at_a_time;
  while (!waiting_.empty() && (most == 0 || in_progress_ < most)) {
    PendingCall& wish = *waiting_.front();
    waiting_.pop_front();
    wish.is_in_progress = true;
    ++in_progress_;
    if (wish.client != 0 && std::exchange(writers_[wish.client].is_busy, true)) wish.client = 0;
    send(wish);
  }
}

// Ends a call for which the client makes no further attempt.
void Clients::finish(PendingCall& wish) {
  if (!std::exchange(wish.is_in_progress, false)) return;
  --in_progress_;
  sim::World& world = cluster_.world();
  if (!waiting_.empty()) world.at(world.now(), [this] { start_waiting(); });
  if (wish.client != 0) release_client(wish);
}

void Clients::release_client(const PendingCall& wish) {
  Writer& writer = writers_.at(wish.client);
  writer.is_busy = false;
  if (wish.number == 0) return;
  // An unacknowledged write may still take effect, or leave a gap in its client's sequence numbers.
  // So the writer forgets its writes, which gives its next write a new client id.
  if (!wish.is_acknowledged) return writer.writes.clear();
  const bool may_repeat = std::ranges::count(definition_.without, Faults::kNetwork) == 0;
  if (may_repeat && (wish.arg & kRepeatsOldWrite) != 0 && !writer.writes.empty()) {
    const std::size_t old = wish.arg / (2 * kRepeatsOldWrite) % writer.writes.size();
    PendingCall& copy = pending_calls_.emplace_back(*writer.writes[old]);
    copy.is_late_copy = true;
    copy.attempts_left = 1;
    repeat(copy);
  }
  writer.writes.push_back(&wish);
}

// Returns the idempotency key for the call `wish`: a client id and a sequence number.  The id is
// the number of the client's first call, so no two calls have the same key.
IdempotencyKey Clients::next_id(const PendingCall& wish) const {
  if (wish.client == 0 || writers_.at(wish.client).writes.empty()) return {wish.number, 1};
  const IdempotencyKey last = writers_.at(wish.client).writes.back()->id;
  return {last.client, last.sequence + 1};
}

void Clients::ask_last(const CallKind& kind,
                       const std::string& key,
                       NodeId member,
                       std::function<void(const Call&)> done) {
  send(pending_calls_.emplace_back(
      PendingCall{.kind = &kind, .key = key, .first_member = member, .done = std::move(done)}));
}

// Returns the member to which the next attempt of the call goes.  Attempts rotate through the
// members.  A call for the coordinator goes on to the coordinator that this member knows, if any.
NodeId Clients::member_for(const PendingCall& wish) const {
  const auto index = static_cast<int>(sim::index_of(wish.first_member)) + wish.attempts;
  const NodeId asked = sim::node_at(static_cast<unsigned>(index % cluster_.members()));
  const Node* const node = cluster_.node(asked);
  if (wish.kind->to == To::kAnyMember || node == nullptr) return asked;
  return node->coordinator().value_or(asked);
}

void Clients::send(PendingCall& wish) {
  const NodeId member = member_for(wish);
  ++wish.attempts;
  --wish.attempts_left;
  if (machine_of_(member) == nullptr) return repeat(wish);
  // A paused member gets the call when it resumes.
  sim::World& world = cluster_.world();
  wish.sent_to = member;
  world.at(world.now(), member, [this, &wish, member] {
    cluster_.node(member)->act([&] { begin(wish, member); });
  });
}

void Clients::repeat(PendingCall& wish) {
  if (wish.attempts_left == 0) return finish(wish);
  sim::World& world = cluster_.world();
  world.at(world.now() + kPauses[(wish.arg & kPauseBits) >> 2], [this, &wish] { send(wish); });
}

Instant Clients::stamp() {
  stamped_ = std::max(stamped_ + Duration::nanoseconds(1), cluster_.world().now());
  return stamped_;
}

void Clients::begin(PendingCall& wish, NodeId member) {
  wish.sent_to = {};
  const bool is_first = wish.number == 0;
  if (is_first) {
    wish.number = history_.size() + 1;
    wish.id = next_id(wish);
  }
  const CallKind& kind = *wish.kind;
  Call call{.number = wish.number,
            .name = kind.name,
            .role = kind.role,
            .key = wish.key,
            .input = kind.role == Role::kWrite ? fmt::format("<{}>", wish.number) : "",
            .member = member,
            .called = is_first ? stamp() : history_[wish.number - 1].called,
            .seed = wish.arg,
            .given_id = wish.id};
  // A new attempt replaces the call's entry in the history, because the failure of an earlier
  // attempt says nothing about this one.
  history_.resize(std::max<std::size_t>(history_.size(), wish.number));
  if (!wish.is_late_copy) history_[wish.number - 1] = call;
  Node& node = *cluster_.node(member);
  node.ports().tracer.record(EventKind::kAsked, {call.number}, question_of(call));
  std::string attempt_text = wish.is_late_copy ? " again, late," : is_first ? "" : " again";
  if (is_first && wish.id.sequence > 1) {
    attempt_text =
        fmt::format(", write {} of the client of call {},", wish.id.sequence, wish.id.client);
  }
  const std::size_t line =
      story_.add_call(cluster_.world().now(),
                      call.number,
                      wish.done != nullptr,
                      fmt::format("call {}{} at member {}{}: ",
                                  call.number,
                                  attempt_text,
                                  member.value,
                                  node.coordinating() ? " (coordinator)" : ""));
  Attempt& attempt = attempts_.emplace_back(Attempt{wish, std::move(call), line});
  node.scheduler().spawn([this, &attempt, &node, machine = machine_of_(member)] {
    attempt.wish.kind->body(*machine, attempt.call);
    const Call& answered = attempt.call;
    node.ports().tracer.record(EventKind::kAnswered,
                               {answered.number, static_cast<std::uint64_t>(answered.outcome)},
                               answered.output.empty() ? "" : in_quotes(answered.output));
    end(attempt);
  });
}

// Copies the key and the input into the history, because the user's function may have changed them.
void Clients::keep(const Attempt& attempt) {
  if (attempt.wish.is_late_copy) return;
  Call& kept = history_[attempt.wish.number - 1];
  kept.key = attempt.call.key;
  kept.input = attempt.call.input;
  kept.member = attempt.call.member;
}

void Clients::end(Attempt& attempt) {
  PendingCall& wish = attempt.wish;
  const Call& call = attempt.call;
  attempt.is_over = true;
  keep(attempt);
  const bool is_lost = call.outcome == Outcome::kOk && wish.attempts_left > 0 &&
                       (wish.arg & kAnswerArrives) == 0 && !wish.has_lost_answer;
  wish.has_lost_answer = wish.has_lost_answer || is_lost;
  wish.is_open = wish.is_open || is_lost || call.outcome == Outcome::kUnknown;
  story_.extend(attempt.line,
                fmt::format("{} -> {}{}",
                            question_of(call),
                            answer_of(call),
                            is_lost ? ", but the answer is lost" : ""));
  if (wish.is_late_copy) return;
  Call& kept = history_[wish.number - 1];
  wish.is_acknowledged = call.outcome == Outcome::kOk && !is_lost;
  if (wish.is_acknowledged || !wish.is_open) {
    kept.outcome = call.outcome;
    kept.output = call.output;
    kept.returned = stamp();
  }
  // The delay of an answer depends on its text, so that two runs with different answers also differ
  // in their event times, and thus in the hash by which runs are compared.
  sim::World& world = cluster_.world();
  const auto travel = static_cast<std::int64_t>(hash_bytes(call.output) % 100'000);
  world.at(world.now() + Duration::nanoseconds(travel), [this, &attempt] {
    if (attempt.wish.done) attempt.wish.done(attempt.call);
    attempt.wish.is_acknowledged ? finish(attempt.wish) : repeat(attempt.wish);
  });
}

void Clients::on_death(NodeId member) {
  for (PendingCall& wish : pending_calls_)
    if (wish.sent_to == member) finish(wish);
  for (Attempt& attempt : attempts_) {
    if (attempt.is_over || attempt.call.member != member) continue;
    attempt.call.outcome = Outcome::kUnknown;
    end(attempt);
  }
}

const History& Clients::history() {
  for (Attempt& attempt : attempts_) {
    if (std::exchange(attempt.is_over, true)) continue;
    keep(attempt);
    story_.extend(attempt.line, question_of(attempt.call) + " -> no answer");
  }
  return history_;
}

std::vector<scenarios::CallCount> Clients::counts() const {
  std::vector<scenarios::CallCount> counts;
  for (const CallKind& kind : definition_.calls) {
    scenarios::CallCount& count = counts.emplace_back(scenarios::CallCount{.name = kind.name});
    for (const Call& call : history_) {
      if (call.name != kind.name) continue;
      ++(call.outcome == Outcome::kOk       ? count.ok
         : call.outcome == Outcome::kFailed ? count.failed
                                            : count.unknown);
    }
  }
  return counts;
}

std::uint64_t Clients::latest_at(NodeId member,
                                 const std::string& name,
                                 const std::string& key) const {
  const auto found = std::find_if(history_.rbegin(), history_.rend(), [&](const Call& call) {
    return (member == NodeId{} || call.member == member) && call.name == name && call.key == key;
  });
  return found == history_.rend() ? 0 : found->number;
}

}  // namespace holdfast::testing
