#pragma once

// A deliberate bug that tests the simulator itself: a disk that reports a commit (a synced write)
// as done before it is durable.  A node on this disk therefore replies before its sync.  The
// simulator must always detect this bug.

#include <utility>

#include "protocol/env/disk.h"

namespace holdfast::scenarios {

class EagerDisk final : public Disk {
 public:
  explicit EagerDisk(Disk& disk) : disk_(disk) {}

  void submit(Lane lane, Job job, Done done) override {
    if (lane == Lane::kBulk || !opened_) {
      // Bulk jobs (reads, deletions and compaction) and the first job, which opens the store,
      // complete normally.  Only later commits are reported early, so the node's own assertions do
      // not notice the bug.
      opened_ = true;
      disk_.submit(Lane::kCommit, std::move(job), std::move(done));
      return;
    }
    disk_.submit(Lane::kCommit, std::move(job), [] {});
    disk_.submit(
        Lane::kBulk, [] {}, std::move(done));
  }

 private:
  Disk& disk_;
  bool opened_ = false;
};

}  // namespace holdfast::scenarios
