#include "sim/explore/fair_run.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "sim/explore/bounds.h"

namespace holdfast::explore {
namespace {

// A fair run continues from a state without further faults, to check that the cluster makes
// progress.  If it exceeds this limit or Goal::rounds_max, the state is reported as stuck.
constexpr std::uint32_t kStepsOfRoundMax = 20'000;

// An operation is requested again if it has not ended after this number of rounds.  In a round, all
// frames are delivered and all disk jobs finish, and then the nodes' timers fire.
constexpr std::uint32_t kPatience = 8;

// The operations that this liveness check requests get a serial number above those of all
// operations that the search itself can request.
constexpr std::uint8_t kSerial = 200;

}  // namespace

std::string FairRun::stuck(Words locals, Words flying) {
  ++runs_;
  Now now{.locals = {locals.begin(), locals.end()}, .flying = {flying.begin(), flying.end()}};
  std::vector<Fingerprint> way;
  for (std::uint32_t round = 0; round < goal_.rounds_max; ++round) {
    const Fingerprint name = name_of(now);
    const auto known = good_.find(name);
    const bool good = known != good_.end() && round + known->second < goal_.rounds_max;
    way.push_back(name);
    if (!good && !settle(now))
      return std::string(kStuck) + "the members send each other frames without end";
    if (!good) work(now);
    if (good || reached(now)) {
      const std::uint32_t last = round + (good ? known->second : 0);
      for (std::uint32_t i = 0; i <= round; ++i)
        good_.emplace(way[i], last - i);
      return {};
    }
  }
  return std::string(kStuck) + (now.work == 0 ? goal_.if_not : goal_.works[now.work - 1].if_not);
}

Fingerprint FairRun::name_of(const Now& now) const {
  std::vector<std::uint32_t> words(now.locals);
  words.insert(words.end(), now.flying.begin(), now.flying.end());
  words.push_back(static_cast<std::uint32_t>(now.work));
  words.push_back(now.worker << 2 | (now.asked ? 2u : 0u) | (now.done ? 1u : 0u));
  words.push_back(now.quiet);
  return fingerprint_of(words);
}

// Applies the event.  Returns false if the node did not change, sent nothing and recorded nothing.
bool FairRun::execute(Now& now, Node node, LocalEvent event) {
  ++steps_;
  const Reaction& reaction = members_.react(now.locals[node], event);
  if (members_.nothing(now.locals[node], reaction)) return false;
  now.locals[node] = reaction.next;
  now.flying.insert(now.flying.end(), reaction.sent.begin(), reaction.sent.end());
  if (!now.asked || node != now.worker) return true;
  for (const Seen& seen : members_.observed(reaction.seen).seen)
    now.done = now.done || goal_.works[now.work - 1].done(seen);
  return true;
}

// Boots nodes, finishes disk jobs and delivers frames until only timers are left to fire.  Returns
// false if there is still work after kStepsOfRoundMax steps.
bool FairRun::settle(Now& now) {
  for (std::uint32_t steps = 0; steps < kStepsOfRoundMax; ++steps) {
    bool any = false;
    for (Node node = 0; node < now.locals.size(); ++node) {
      const Local& local = members_.local(now.locals[node]);
      if (!local.up) {
        if (is_at(goal_.boots, node)) any = execute(now, node, {LocalEventKind::kBoot, 0}) || any;
        continue;
      }
      const EnabledEvents standing = local.standing;
      for (std::uint32_t lane = 0; lane < standing.jobs.size(); ++lane)
        if (standing.jobs[lane])
          any = execute(now, node, {LocalEventKind::kFinishJob, lane}) || any;
    }
    if (any) continue;
    if (now.flying.empty()) return true;
    const Message message = now.flying.front();
    now.flying.erase(now.flying.begin());
    const Node to = members_.message(message).to;
    if (members_.local(now.locals[to]).standing.hears) {
      execute(now, to, {LocalEventKind::kDeliver, message});
    }
  }
  return false;
}

void FairRun::work(Now& now) {
  const auto asks = [&](Node node, Kinds bits) {
    return (members_.local(now.locals[node]).standing.asks & bits) == bits;
  };
  if (now.work == 0) {
    for (Node node = 0; node < now.locals.size(); ++node)
      if (!asks(node, goal_.all_ask)) return ring(now);
    now.work = 1;
  }
  if (now.done) {
    ++now.work;
    now.asked = now.done = false;
  }
  if (reached(now)) return;
  const std::uint8_t kind = goal_.works[now.work - 1].kind;
  const Kinds bit = kinds_of(kind);
  if (now.asked && ++now.quiet >= kPatience) now.asked = !asks(now.worker, bit);
  if (now.asked) return ring(now);
  for (Node node = 0; node < now.locals.size(); ++node) {
    if (!asks(node, bit)) continue;
    now.asked = true;
    now.worker = node;
    now.quiet = 0;
    execute(now, node, LocalEvent::of({.kind = kind, .serial = kSerial}));
    return;
  }
  // No node can perform the present operation, so the run repeats the preceding one in
  // `goal_.works`, the list of operations that must succeed in turn.  `now.work` counts from 1.
  now.work = std::max<std::size_t>(now.work - 1, 1);
  ring(now);
}

void FairRun::ring(Now& now) {
  for (Node node = 0; node < now.locals.size(); ++node)
    if (members_.local(now.locals[node]).standing.alarm)
      execute(now, node, {LocalEventKind::kRing, 0});
}

}  // namespace holdfast::explore
