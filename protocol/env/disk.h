#pragma once

// The interface through which a node runs blocking storage work in the background, so that its
// steps never block.  A step is one call into the node, such as the delivery of a frame
// (process.h).

#include <cstdint>
#include <functional>

namespace holdfast {

// A lane is a queue in which jobs wait.  The jobs of one lane run one after the other, in the order
// of submission.  The lanes do not wait for each other, so bulk work cannot delay the writes that
// store votes.
enum class Lane : std::uint8_t {
  kCommit,  // For synced writes, and for opening the store.
  kBulk,    // For reads.
  kFree,    // For deletions and compaction, if the disk has this lane (Disk::freeing_lane()).
};

// Runs a node's blocking storage jobs outside the node's steps.
class Disk {
 public:
  // Blocking work on files.  A job must not touch any fiber, or any state that the node reads
  // before the job's `done` callback runs.  It may use the file system (files.h), but not the
  // node's clock, network or other interfaces.
  using Job = std::function<void()>;
  // The completion callback.  It runs as a separate step, on the node's thread, after the job has
  // finished.
  using Done = std::function<void()>;

  virtual ~Disk() = default;

  // Queues `job`.  Neither `job` nor `done` runs inside this call.  A crash may interrupt a job at
  // any file operation, or drop the job entirely; `done` then never runs.
  virtual void submit(Lane lane, Job job, Done done) = 0;

  // Returns the lane to which deletions should be submitted.  A disk that does not override this
  // never gets a job for Lane::kFree.
  virtual Lane freeing_lane() const { return Lane::kBulk; }
};

}  // namespace holdfast
