#pragma once

// Has the store check all its records in the background, slowly and again and again, so that
// damage stops the member before another one needs those records.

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

  // Every record has been checked, or written, within this time.  Absent without a scrub.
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
