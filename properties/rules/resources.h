#pragma once

// The rules of the judge `bounded` on a member's waiting writes and on its recalls.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "protocol/env/time.h"

#include "properties/judge_set.h"

namespace holdfast::properties {

// Belongs to one process of a member.  Reports only the first limit that the process exceeds.
class ResourceCheck {
 public:
  // The bytes that wait for a member's disk.
  struct Unwritten {
    std::size_t waiting = 0;
    // The member's setting unwritten_bytes_max.
    std::size_t limit = 0;
    // What a member just below its limit may still accept: a window of writes, and the answers to
    // its own requests.
    std::size_t in_flight = 0;
    bool coordinates = false;
  };

  // `judges` must outlive this object.
  ResourceCheck(JudgeSet& judges, NodeId id) : judges_(judges), id_(id) {}

  // Call after each step of the member.  A coordinator writes every entry that its clients wait for
  // before it hands over, so a member that has coordinated is not checked until its disk has caught
  // up.
  void check_unwritten(const Unwritten& bytes);

  // Reports that the member has exceeded a limit.
  void report(const std::string& excess, CheckSite where = CheckSite::current());

 private:
  enum class Backlog : std::uint8_t { kOfFollower, kOfCoordinator };

  JudgeSet& judges_;
  const NodeId id_;
  Backlog backlog_ = Backlog::kOfFollower;
  bool has_reported_ = false;
};

// When a member gets a frame from a newly started process, it sends a *recall*: a request that
// checks whether that process runs on an older copy of its disk.  A backlog of such frames must not
// prompt one recall each, because every recall causes three further frames.
class RecallRate {
 public:
  // Counts a recall that member `id` has sent; `resend_min` is its shortest pause before a repeated
  // request.  The member may send a few for each machine within a quarter of `resend_min`.
  void on_recall(JudgeSet& judges, NodeId id, Instant now, Duration resend_min);

 private:
  struct Burst {
    Instant since;
    std::size_t recalls = 0;
  };

  std::map<NodeId, Burst> bursts_;
};

}  // namespace holdfast::properties
