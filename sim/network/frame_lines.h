#pragma once

// Lines for a process in a world that carries only frames between nodes: they suffer what frames
// suffer, which is more than a real connection does.  Duplicates are the exception: a
// protocol that answers each reply with the next request would multiply them.
//
//   if (FrameLines::carries(frame)) { if (auto heard = lines.hear(frame)) node.on_line(...); }

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/lines.h"
#include "protocol/env/network.h"
#include "protocol/env/state_hash.h"

namespace holdfast::sim {

class FrameLines final : public Lines {
 public:
  // `network` outlives it.  `life` tells the lives of the process apart.
  FrameLines(Network& network, NodeId self, std::uint64_t life)
      : network_(network),
        self_(self),
        life_(life) {}

  // Of a node.
  static std::string address_of(NodeId node) { return std::to_string(int{node.value}); }

  void call(LineId line, const std::string& address) override;
  void send(LineId line, Frame frame) override;

  void hang_up(LineId line) override { ends_.erase(line); }

  // What was said on a line; none: the frame is of no line, or damaged.
  static std::optional<std::string_view> payload_of(std::string_view frame);

  // Looks at the beginning only; carries() checks the whole frame.
  static bool is_on_a_line(std::string_view frame);

  static bool carries(const Frame& frame) { return payload_of(*frame).has_value(); }

  struct Heard {
    LineId line;
    Frame frame;
  };

  // None: is_over().
  std::optional<Heard> hear(const Frame& frame);

  // It is of a line that this process had called, in this life or a former one, and that has ended;
  // nothing will ever be heard on it.  Requires: carries(frame).
  bool is_over(const Frame& frame) const;

  // Lines that end because the connection to `node` did.
  std::vector<LineId> cut(NodeId node);

  void add_state(StateHash& hash) const;

 private:
  // The caller and its number for a line name it in both processes.
  struct End {
    NodeId other;
    NodeId caller;
    std::uint64_t number = 0;
  };

  std::map<LineId, End>::const_iterator find(NodeId caller, std::uint64_t number) const;

  Network& network_;
  NodeId self_;
  std::uint64_t life_;
  std::map<LineId, End> ends_;
  std::uint64_t answered_ = 0;
};

}  // namespace holdfast::sim
