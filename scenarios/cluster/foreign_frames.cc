#include "scenarios/cluster/foreign_frames.h"

#include <limits>
#include <memory>
#include <string>
#include <utility>

#include "protocol/env/hash.h"

#include "protocol/codec/codec.h"

namespace holdfast::scenarios {
namespace {

// The forged frames of this file name positions that are less than this far after the log's end.
constexpr std::uint64_t kReach = 8;
constexpr Ballot kHighest{std::numeric_limits<std::uint64_t>::max() >> 1};

Action lie(Position position, Value value) {
  return {.position = position,
          .promised = kHighest,
          .performed = kHighest,
          .learned = true,
          .value = std::move(value)};
}

Message harmful(Position near, std::uint64_t draw) {
  const Position position = near + mix(draw, 1) % kReach;
  const Value value = Value::append(std::make_shared<const std::string>("nobody wrote this"), {});
  switch (mix(draw, 2) % 4) {
    case 0:
      return PromiseRequest{
          .ballot = kHighest,
      };
    case 1:
      return WriteRequest{.ballot = kHighest, .position = position, .value = value};
    case 2:
      return Learned{lie(position, value)};
    default:
      return Learned{lie(position, Value::truncate(position))};
  }
}

}  // namespace

Frame foreign_frame(const NodeOptions& options, Position near, std::uint64_t draw) {
  Envelope envelope{.cluster = options.cluster,
                    .log = options.log,
                    .config = options.membership.digest(),
                    .sender = options.self,
                    .boot = {mix(draw, 3)},
                    .request = {mix(draw, 4)},
                    .body = harmful(near, draw)};
  switch (mix(draw, 5) % 4) {
    case 0:
      ++envelope.cluster;
      break;
    case 1:
      ++envelope.log;
      break;
    case 2:
      ++envelope.config;
      break;
    default:
      envelope.sender = NodeId{9};
      break;
  }
  return Codec().encode(envelope);
}

Frame frame_of_earlier_log(const Node& receiver, std::uint64_t draw) {
  const NodeOptions& options = receiver.options();
  const Members& members = receiver.members();
  if (!receiver.is_ready() || !members.founding().is_complete()) return nullptr;
  std::string numbers = members.founding().bytes();
  numbers.back() ^= 1;
  const NodeId sender{static_cast<std::uint8_t>(options.self == NodeId{1} ? 2 : 1)};
  const Position near = receiver.image().first_missing(Position{});
  // The forged frame leaves out the sender's count of synced batches.  With it the sender would
  // count as a voter of another log, and a quorum of such voters makes the receiver stop.
  return Codec().encode(Envelope{.cluster = options.cluster,
                                 .log = options.log,
                                 .config = members.founders(),
                                 .sender = sender,
                                 .boot = {mix(draw, 3)},
                                 .request = {mix(draw, 4)},
                                 .version = members.version(),
                                 .body = harmful(near, draw),
                                 .founding = Founding::of_bytes(numbers).value()});
}

}  // namespace holdfast::scenarios
