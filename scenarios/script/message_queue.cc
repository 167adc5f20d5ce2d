#include "scenarios/script/message_queue.h"

#include <algorithm>
#include <utility>

#include "sim/network/sim_non_voter_network.h"

#include "scenarios/script/frame_text.h"

namespace holdfast::scenarios::script {
namespace {

// Members with higher ids get each message a little later, so that a broadcast arrives in the order
// in which the trace lists it.
Duration travel_time(NodeId to) {
  return Duration::milliseconds(1) + Duration::microseconds(10) * to.value;
}

}  // namespace

bool Route::takes(NodeId sender, NodeId receiver, std::string_view kind) const {
  if (from != NodeId{0} && from != sender) return false;
  if (to != NodeId{0} && to != receiver) return false;
  return kinds.empty() || std::find(kinds.begin(), kinds.end(), kind) != kinds.end();
}

MessageQueue::MessageQueue(sim::World& world, Trace& trace) : world_(world), trace_(trace) {
  world_.set_courier(
      [this](NodeId from, NodeId to, const Frame& frame) { return take(from, to, frame); });
}

std::string_view MessageQueue::mark_of(NodeId to) const {
  return world_.up(to) ? "" : "nobody there";
}

MessageQueue::QueuedMessage MessageQueue::open(NodeId from, NodeId to, const Frame& frame) {
  if (const auto payload = sim::SimNonVoterNetwork::payload_of(*frame)) {
    auto said = codec_.decode_line(*payload);
    HOLDFAST_CHECK(said.has_value(), said ? std::string() : said.error().text);
    return {from, to, std::string(kind_of(said->body)), std::move(*said), frame};
  }
  auto envelope = codec_.decode(*frame);
  HOLDFAST_CHECK(envelope.has_value(), envelope ? std::string() : envelope.error().text);
  return {from, to, std::string(kind_of(envelope->body)), std::move(*envelope), frame};
}

void MessageQueue::show(const QueuedMessage& letter, std::string_view mark) {
  std::visit([&](const auto& message) { trace_.sent(letter.from, letter.to, message, mark); },
             letter.message);
}

std::optional<Duration> MessageQueue::take(NodeId from, NodeId to, const Frame& frame) {
  QueuedMessage letter = open(from, to, frame);
  std::string kind = letter.kind;
  // If several rules match, the newest one applies.
  const auto rule = std::find_if(rules_.rbegin(), rules_.rend(), [&](const Rule& each) {
    return each.route.takes(from, to, kind);
  });
  std::optional<Duration> travel;
  if (rule == rules_.rend() || rule->fate == Fate::kDelivered) {
    show(letter, mark_of(to));
    travel = travel_time(to);
  } else if (rule->fate == Fate::kLost) {
    show(letter, "lost");
  } else {
    show(letter, "held");
    held_.push_back(letter);
  }
  last_.insert_or_assign({from, to, std::move(kind)}, std::move(letter));
  return travel;
}

void MessageQueue::transmit(const QueuedMessage& letter, std::string_view mark) {
  show(letter, world_.up(letter.to) ? mark : mark_of(letter.to));
  trace_.end_step();
  world_.transmit(letter.from, letter.to, letter.frame, travel_time(letter.to));
}

// Removes the rules with this fate, and also the exceptions that pass() has added.
void MessageQueue::end(Fate fate) {
  std::erase_if(rules_, [fate](const Rule& rule) {
    return rule.fate == fate || rule.fate == Fate::kDelivered;
  });
}

std::size_t MessageQueue::release(const Route& route, std::size_t count) {
  end(Fate::kHeld);
  std::vector<QueuedMessage> kept;
  std::size_t released = 0;
  for (QueuedMessage& letter : std::exchange(held_, {})) {
    if (released < count && route.takes(letter.from, letter.to, letter.kind)) {
      transmit(letter, "released");
      ++released;
    } else {
      kept.push_back(std::move(letter));
    }
  }
  held_ = std::move(kept);
  return released;
}

std::size_t MessageQueue::discard() {
  end(Fate::kHeld);
  return std::exchange(held_, {}).size();
}

void MessageQueue::mend() {
  end(Fate::kLost);
}

std::size_t MessageQueue::repeat(const Route& route) {
  std::size_t repeated = 0;
  for (const auto& [key, letter] : last_) {
    if (!route.takes(letter.from, letter.to, letter.kind)) continue;
    transmit(letter, "again");
    ++repeated;
  }
  return repeated;
}

}  // namespace holdfast::scenarios::script
