#include "sim/network/sim_non_voter_network.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <string_view>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::sim {
namespace {

constexpr std::string_view kFramePrefix = "on a line:";

struct Head {
  std::uint64_t sum;
  std::uint64_t number;
  std::uint8_t caller;
  std::uint8_t sender;
  // The sender's boot count.  It makes the frames of different boots differ, so that a frame's
  // bytes identify the connection that carried it.
  std::uint16_t life;
};

constexpr std::size_t kHeadBytes = kFramePrefix.size() + sizeof(Head);

// Requires: the frame has at least kHeadBytes bytes.
Head head_of(std::string_view frame) {
  Head head;
  std::memcpy(&head, frame.data() + kFramePrefix.size(), sizeof(head));
  return head;
}

std::uint64_t sum_of(const Head& head, std::string_view payload) {
  return mix(mix(head.number, std::uint64_t{head.caller} << 8 | head.sender), hash_bytes(payload));
}

}  // namespace

void SimNonVoterNetwork::call(ConnectionId line, const std::string& address) {
  HOLDFAST_REQUIRE(line.value % 2 == 1 && !ends_.contains(line), line.value);
  NodeId to;
  maybe(std::from_chars(address.data(), address.data() + address.size(), to.value).ptr);
  if (to == self_) return;
  open(line, {.other = to, .caller = self_, .number = life_ << 32 | line.value});
}

void SimNonVoterNetwork::open(ConnectionId line, const End& end) {
  ends_[line] = end;
  lines_[{end.caller, end.number}] = line;
}

void SimNonVoterNetwork::hang_up(ConnectionId line) {
  if (const auto end = ends_.extract(line))
    lines_.erase({end.mapped().caller, end.mapped().number});
}

void SimNonVoterNetwork::send(ConnectionId line, Frame frame) {
  const auto at = ends_.find(line);
  if (at == ends_.end()) return;
  const End& end = at->second;
  Head head;
  // memset() also clears the padding, which becomes part of the frame.
  std::memset(&head, 0, sizeof(head));
  head.number = end.number;
  head.caller = end.caller.value;
  head.sender = self_.value;
  head.life = static_cast<std::uint16_t>(life_);
  head.sum = sum_of(head, *frame);
  std::string bytes(kFramePrefix);
  bytes.append(reinterpret_cast<const char*>(&head), sizeof(head)).append(*frame);
  network_.send(end.other, std::make_shared<const std::string>(std::move(bytes)));
}

bool SimNonVoterNetwork::is_on_a_line(std::string_view frame) {
  return frame.starts_with(kFramePrefix);
}

std::optional<std::string_view> SimNonVoterNetwork::payload_of(std::string_view frame) {
  if (frame.size() < kHeadBytes || !is_on_a_line(frame)) return std::nullopt;
  const Head head = head_of(frame);
  const std::string_view payload = frame.substr(kHeadBytes);
  if (head.sum != sum_of(head, payload)) return std::nullopt;
  return payload;
}

bool SimNonVoterNetwork::is_over(const Frame& frame) const {
  HOLDFAST_REQUIRE(carries(frame), frame->size());
  const Head head = head_of(*frame);
  return head.caller == self_.value && !lines_.contains({self_, head.number});
}

std::optional<SimNonVoterNetwork::Heard> SimNonVoterNetwork::hear(const Frame& frame) {
  if (is_over(frame)) return std::nullopt;
  const Head head = head_of(*frame);
  const std::pair key{NodeId{head.caller}, head.number};
  if (!lines_.contains(key)) {
    open(ConnectionId{2 * ++answered_},
         {.other = {head.sender}, .caller = {head.caller}, .number = head.number});
  }
  return Heard{lines_.at(key), std::make_shared<const std::string>(frame->substr(kHeadBytes))};
}

std::vector<ConnectionId> SimNonVoterNetwork::cut(NodeId node) {
  std::vector<ConnectionId> ended;
  for (const auto& [line, end] : ends_)
    if (end.other == node) ended.push_back(line);
  for (const ConnectionId line : ended)
    hang_up(line);
  return ended;
}

void SimNonVoterNetwork::add_state(StateHash& hash) const {
  hash.add(life_);
  hash.add(answered_);
  for (const auto& [line, end] : ends_) {
    hash.add(line);
    hash.add(end.other);
    hash.add(end.number);
  }
}

}  // namespace holdfast::sim
