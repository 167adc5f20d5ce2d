#pragma once

// Runs the *scrub*: the store checks all its records in the background, slowly and round after
// round.  So damage is found, and stops this member, before another member depends on those
// records.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>

#include "protocol/env/process.h"

#include "protocol/fiber/scheduler.h"
#include "protocol/replica/commit_queue.h"
#include "protocol/replica/log_image.h"
#include "protocol/replica/options.h"

namespace holdfast {

class Scrubber {
 public:
  // The references must outlive the scrubber.
  struct Wiring {
    const NodeOptions& options;
    Ports ports;
    Scheduler& scheduler;
    const LogImage& image;
    CommitQueue& commits;
    std::shared_ptr<ReplicaStore> store;
    // Called if the store fails.  It must stop the node.
    std::function<void(const StoreError&)> failed;
  };

  explicit Scrubber(Wiring wiring) : w_(std::move(wiring)), ended_(w_.scheduler) {}

  // Starts the fiber, unless NodeOptions::scrub_interval is 0.
  void start();

  // Returns the time within which every record was either checked or written, or nullopt if there
  // is no scrub.
  std::optional<Duration> age() const;

 private:
  void run();
  void step(std::size_t bytes);

  const Wiring w_;
  // The store's last report, and its time.
  Scrubbed last_;
  Instant reported_at_;
  Event ended_;
};

}  // namespace holdfast
