#include "scenarios/subjects/protocols/callers.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/plan/keyed_random.h"
#include "sim/plan/text.h"

#include "scenarios/subjects/protocols/plans.h"

namespace holdfast::testing::user {
namespace {

// More calls at a time would make histories too hard to check.
constexpr std::ptrdiff_t kOpenCallsMax = 16;
constexpr std::int64_t kTimeoutsPerCall = 10;

}  // namespace

Callers::Callers(const Protocol& protocol,
                 sim::World& world,
                 RunRecorder& recorder,
                 Deliver deliver)
    : protocol_(protocol),
      world_(world),
      recorder_(recorder),
      deliver_(std::move(deliver)) {}

bool Callers::schedule(const scenarios::Operation& operation) {
  const auto kind = std::ranges::find(protocol_.calls, operation.call, &ProtocolCall::name);
  if (kind == protocol_.calls.end()) return false;
  world_.at(Instant() + operation.at, [this, kind, operation] {
    const std::string& key = operation.key.empty() ? protocol_.keys.front() : operation.key;
    const auto rivals = std::ranges::count_if(open_, [&](const auto& each) {
      const std::string& other = each.second.call.key;
      return !servers_.limits_calls_by_key || other.empty() || other == key;
    });
    if (rivals < kOpenCallsMax) begin(*kind, key, operation.arg, operation.node);
  });
  return true;
}

std::uint64_t Callers::begin(const ProtocolCall& kind,
                             const std::string& key,
                             std::uint64_t seed,
                             NodeId node) {
  OpenCall& open = open_[++begun_];
  open = {.call = make_call(kind, begun_, key, seed),
          .kind = &kind,
          .deadline = world_.now() + timeout_of(protocol_) * kTimeoutsPerCall};
  open.call.member = node;
  recorder_.record_call(world_.now(), open.call);
  attempt(open, Duration());
  return begun_;
}

Duration Callers::latency(const OpenCall& open) const {
  const sim::NetworkOptions& network = world_.options().network;
  return (network.delay_base +
          sim::uniform(mix(open.call.seed, open.attempt), Duration(), network.delay_spread)) /
         4;
}

sim::World::Action Callers::during_attempt(const OpenCall& open,
                                           std::function<void(OpenCall&)> act) {
  return [this, number = open.call.number, attempt = open.attempt, act = std::move(act)] {
    const auto found = open_.find(number);
    if (found != open_.end() && found->second.attempt == attempt) act(found->second);
  };
}

void Callers::attempt(OpenCall& open, Duration pause) {
  const auto deliver = [this](OpenCall& same) {
    same.is_delivered = deliver_(same.call);
    if (!same.is_delivered) retry(same);
  };
  const auto arrive = [this, deliver](OpenCall& same) {
    if (!world_.up(same.call.member)) return retry(same);
    world_.at(world_.now(), same.call.member, during_attempt(same, deliver));
    if (same.kind->patience == 0) return;
    world_.at(world_.now() + timeout_of(protocol_) * same.kind->patience,
              during_attempt(same, [this](OpenCall& late) { retry(late); }));
  };
  world_.at(world_.now() + pause + latency(open), during_attempt(open, arrive));
}

void Callers::retry(OpenCall& open, NodeId hint) {
  ++open.attempt;
  if (std::exchange(open.is_delivered, false) && open.call.role != Role::kRead)
    open.is_in_doubt = true;
  if (world_.now() >= open.deadline || (open.is_in_doubt && !open.kind->repeats))
    return end(open, Outcome::kFailed);
  // `hint` is the node to which the call was redirected.  Two nodes may redirect to each other, so
  // only a redirection of the first attempt is followed without a pause.
  const bool is_prompt = hint != NodeId{} && open.attempt == 1;
  const std::vector<NodeId> nodes = nodes_of(protocol_, open.kind->nodes);
  const auto last =
      static_cast<std::size_t>(std::ranges::find(nodes, open.call.member) - nodes.begin());
  open.call.member = hint != NodeId{} ? hint : nodes[(last + 1) % nodes.size()];
  attempt(open, is_prompt ? Duration() : timeout_of(protocol_) / 4);
}

void Callers::on_reply(NodeId node, const Call& call, std::optional<NodeId> elsewhere) {
  const auto found = open_.find(call.number);
  if (found == open_.end() || found->second.call.member != node) return;
  // A process may not change the input, because the checks would never learn the new input of a
  // call that gets no answer.
  if (call.input != found->second.call.input)
    throw std::invalid_argument(
        "the answer has another `input` than its call; leave that field as it is, and change a "
        "copy");
  const auto arrive =
      [this, elsewhere, outcome = call.outcome, output = call.output](OpenCall& open) {
        if (elsewhere) open.is_delivered = false;
        if (elsewhere || outcome == Outcome::kUnknown)
          return retry(open, elsewhere.value_or(NodeId{}));
        open.call.output = output;
        end(open, outcome);
      };
  // Runs are compared by a hash that covers the times of their events.  A delay that depends on the
  // output makes that hash cover the answers too.
  const auto mark =
      Duration::nanoseconds(static_cast<std::int64_t>(hash_bytes(call.output) % 1000));
  world_.at(world_.now() + latency(found->second) + mark, during_attempt(found->second, arrive));
}

void Callers::on_boot(NodeId node) {
  for (const auto& [number, open] : open_) {
    if (open.call.member != node) continue;
    // The node has restarted, so the call is retried.  The retry waits for one network delay,
    // because an answer from before the restart may still be on its way.
    world_.at(world_.now() + latency(open) + Duration::microseconds(1),
              during_attempt(open, [this, was_delivered = open.is_delivered](OpenCall& same) {
                if (was_delivered || !same.is_delivered) retry(same);
              }));
  }
}

void Callers::end(OpenCall& open, Outcome outcome) {
  open.call.outcome = outcome != Outcome::kOk && open.is_in_doubt ? Outcome::kUnknown : outcome;
  recorder_.record_call(world_.now(), open.call);
  const std::uint64_t number = open.call.number;
  open_.erase(number);
  if (last_calls_.empty() || std::ranges::count(last_calls_.front().tried, number) == 0) return;
  const auto failures =
      static_cast<std::int64_t>(outcome == Outcome::kOk ? 0 : last_calls_.front().tried.size());
  if (failures == 0) last_calls_.pop_front();
  world_.at(world_.now() + timeout_of(protocol_) * failures, [this] { next_last_call(); });
}

void Callers::make_last_calls(std::function<void()> done) {
  begun_during_faults_ = begun_;
  done_ = std::move(done);
  for (const ProtocolCall& kind : protocol_.calls)
    for (const std::string& key : protocol_.keys)
      if (kind.role == Role::kRead) last_calls_.push_back({&kind, key});
  for (const bool reads : {false, true})
    for (const ProtocolCall& kind : protocol_.calls)
      if ((kind.role == Role::kRead) == reads)
        last_calls_.push_back({&kind, protocol_.keys.front()});
  std::erase_if(last_calls_, [this](const LastCall& each) {
    return std::ranges::count(servers_.own_calls, each.kind->name) != 0;
  });
  for (int id = 1; id <= servers_.count && !servers_.calls.empty(); ++id)
    last_calls_.push_back({.key = protocol_.keys.front(), .server = id});
  next_last_call();
}

void Callers::next_last_call() {
  if (last_calls_.empty() && !unfinished()) {
    // The servers are not checked any more, because the requests that `done_` makes can stop them.
    servers_ = {};
    return done_();
  }
  if (last_calls_.empty())
    return world_.at(world_.now() + timeout_of(protocol_), [this] { next_last_call(); });
  LastCall& next = last_calls_.front();
  if (next.server != 0) {
    const std::string& name = servers_.calls[next.tried.size() % servers_.calls.size()];
    next.kind = &*std::ranges::find(protocol_.calls, name, &ProtocolCall::name);
  }
  const std::vector<NodeId> nodes = nodes_of(protocol_, next.kind->nodes);
  const std::size_t turn = last_calls_.size() + next.tried.size();
  const std::uint64_t seed = static_cast<std::uint64_t>(next.server) << 32 | turn;
  next.tried.push_back(begin(*next.kind, next.key, seed, nodes[turn % nodes.size()]));
}

std::string Callers::lack_of_servers() const {
  const int asked = last_calls_.empty() ? 0 : last_calls_.front().server;
  if (asked != 0) {
    return fmt::format(
        "node {} does not serve: the call '{}' fails there.\nIf only some nodes are meant to "
        "answer, write after_faults = \"run\" in [nodes].",
        asked,
        fmt::join(servers_.calls, "' and the call '"));
  }
  for (int id = 1; id <= servers_.count && last_calls_.empty(); ++id)
    if (!servers_.stays_up({static_cast<std::uint8_t>(id)}, world_.now()))
      return fmt::format("the server of node {} does not stay up", id);
  return "";
}

std::string Callers::lack_of_own_calls() const {
  const History& history = recorder_.history();
  const auto later = std::ranges::upper_bound(history, begun_during_faults_, {}, &Call::number);
  for (const std::string& name : servers_.own_calls) {
    const auto is_success = [&](const Call& call) {
      return call.name == name && call.outcome == Outcome::kOk;
    };
    if (std::none_of(later, history.end(), is_success)) return name;
  }
  return "";
}

std::optional<Violation> Callers::unfinished() const {
  Violation violation{.judge = std::string(kCallsSucceed),
                      .text = fmt::format("all faults ended {} ago, but ",
                                          sim::format_duration(settle_of(protocol_))),
                      .at = world_.now(),
                      .at_end = true};
  if (const std::string lack = lack_of_servers(); !lack.empty()) {
    violation.judge = kNodesServe;
    violation.text += lack;
    if (!last_calls_.empty() && !last_calls_.front().tried.empty())
      violation.calls = {last_calls_.front().tried.front()};
    return violation;
  }
  if (const std::string name = last_calls_.empty() ? lack_of_own_calls() : ""; !name.empty()) {
    violation.text += fmt::format(
        "the client has not reported a success of the call '{}' since.\nIt must keep making each "
        "kind of call, and flush each line.",
        name);
    return violation;
  }
  if (last_calls_.empty()) {
    const auto hangs = std::ranges::find_if(
        open_, [](const auto& each) { return each.second.kind->patience == 0; });
    if (hangs == open_.end()) return std::nullopt;
    violation.text +=
        fmt::format("call {} ({}) has not returned", hangs->first, hangs->second.call.name);
    violation.calls = {hangs->first};
    return violation;
  }
  const LastCall& stuck = last_calls_.front();
  violation.text += fmt::format("the call '{}' does not succeed", stuck.kind->name);
  if (counts()[static_cast<std::size_t>(stuck.kind - protocol_.calls.data())].ok == 0) {
    violation.text +=
        ".\nIt never has.  Do the nodes start and stay up, and does the call report its success?";
  }
  // The violation names the first call of this kind after the last one that succeeded.
  for (const Call& call : recorder_.history()) {
    if (call.name != stuck.kind->name) continue;
    if (violation.calls.empty()) violation.calls = {call.number};
    if (call.outcome == Outcome::kOk) violation.calls.clear();
  }
  return violation;
}

std::vector<scenarios::CallCount> Callers::counts() const {
  std::vector<scenarios::CallCount> all;
  for (const ProtocolCall& kind : protocol_.calls) {
    scenarios::CallCount count{kind.name};
    for (const Call& call : recorder_.history()) {
      if (call.name != kind.name) continue;
      ++(call.outcome == Outcome::kOk       ? count.ok
         : call.outcome == Outcome::kFailed ? count.failed
                                            : count.unknown);
    }
    all.push_back(count);
  }
  return all;
}

}  // namespace holdfast::testing::user
