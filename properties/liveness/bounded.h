#pragma once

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
        "disk without further writes",
    .reference =
        "docs/operate/maintenance.md, A disk is full; docs/operate/deploy.md, A disk does not "
        "answer",
};

// No event shows memory, disk space or queues, so the runner measures them and calls object().
//
// Does not apply: to disks without the setting judge.disks; to connections, requests, waiting reads
// and log lines without simulated clients.
//
// Cannot see: memory that is not counted as unwritten (CommitQueue::waiting_bytes()).
class Bounded : public Judge {
 public:
  explicit Bounded(const Bench& bench) : Judge(kBounded, {}, bench) {}

  void on_event(const Event&) override {}
};

}  // namespace holdfast::properties
