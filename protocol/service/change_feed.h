#pragma once

// Keeps the latest events that the service has emitted, and gives them to consumers (ADR 0032).
// It lives on the member's thread, so a consumer never waits for a call of the service.

#include <cstdint>

#include <tl/expected.hpp>

#include "protocol/env/amount.h"

#include "protocol/service/kept_events.h"
#include "protocol/service/service_setup.h"

namespace holdfast::protocol_service {

// Only the fiber of Replicator::run() changes this object.
class ChangeFeed {
 public:
  explicit ChangeFeed(const ServiceSetup& setup);

  // Call this for each command, in the order of the log.  It drops events that exceed the limits.
  void add(Position position, EmittedEvents events);

  // Replaces all events by those of a snapshot, whose state ends with `last_command`.
  void restore(KeptEvents kept, Position last_command);

  // Returns the first events from `from` on, which may be none.  Every error is of kind kTruncated.
  tl::expected<EventPage, Failed> read(Position from) const;

  // True if the service emits events, and none from `from` on is dropped.
  bool keeps(Position from) const { return kept_.has_begun() && from >= kept_.begin; }

  const KeptEvents& kept() const { return kept_; }

  std::uint64_t bytes() const { return bytes_.used(); }

  void check_state() const;

 private:
  std::uint64_t counted_bytes() const;
  void drop_excess();

  const ServiceSetup& setup_;
  KeptEvents kept_;
  // The limit applies while no hold asks for the oldest event.
  Amount bytes_;
  const std::uint64_t held_bytes_max_;
  // The position after the last command.
  Position end_;
};

}  // namespace holdfast::protocol_service
