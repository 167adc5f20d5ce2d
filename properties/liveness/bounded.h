#pragma once

// This judge checks that the use of resources, such as memory, disk space and queues, stays within
// its limits.

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kBounded{
    .name = "bounded",
    .modality = Modality::kAlways,
    .order = Order::kPerNode,
    .failure = FailureClass::kLiveness,
    .statement =
        "queued disk writes and clients' connections, requests and waiting reads stay within their "
        "limits; a member never blocks on its log output; truncated entries are deleted from the "
        "disk without further writes; an idle cluster sends only the frames that its timers "
        "explain, and a backlog of frames does not multiply; a client backs off",
    .reference =
        "docs/operate/disasters.md, A disk is full; docs/operate/monitor.md, A disk does not "
        "answer",
};

// Events do not show the use of resources, so the code that runs the simulation measures it and
// reports an exceeded limit by calling Judge::object() (properties/facts/judge.h).
//
// Disks are checked only with the setting judge.disks.  Connections, requests, waiting reads and
// log output are checked only in runs with simulated clients.  Frames are counted at the end of a
// run, when every machine has read the log.
//
// The only memory that is measured is data waiting to be written to disk
// (CommitQueue::waiting_bytes() in protocol/replica/commit_queue.h).
class Bounded : public Judge {
 public:
  explicit Bounded(const JudgeContext& context) : Judge(kBounded, {}, context) {}

  void on_event(const Event&) override {}
};

}  // namespace holdfast::properties
