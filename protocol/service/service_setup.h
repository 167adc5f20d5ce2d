#pragma once

// What every part of Replicator (replicator.h) may know: its member, its settings, and the facts
// about the service's class.  The parts refer to it and to each other, so none of them may be
// moved.

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/model/points.h"
#include "protocol/service/replicator.h"
#include "protocol/service/reports.h"

namespace holdfast::protocol_service {

struct ServiceSetup {
  Host& host;
  const ReplicatorSettings settings;
  // These five are copies from ServiceType.
  const ServiceInfo info;
  const bool has_info;
  const bool has_tick;
  const bool has_report;
  const bool has_dump;
  Replicator::Surroundings surroundings = {};

  Instant now() const { return host.scheduler().now(); }

  Log::Reader reader() const { return host.log().reader(); }

  bool coordinates() const { return host.node().coordinating(); }

  ServiceReports::Voters voters() const {
    return {host.node().members().now(), host.node().options().self, now()};
  }

  void reach(Point point) const { host.node().ports().tracer.reach(point); }

  std::uint64_t entry_bytes_max() const { return host.node().options().entry_bytes_max; }

  // A page of events ends at this size, unless its first command or event is larger.
  std::uint64_t event_page_bytes() const {
    return std::min(lowered(Limit::kEventPage, std::uint64_t{256} << 10), entry_bytes_max());
  }

  // How many bytes may be written before the disk is nearly full.
  std::uint64_t free_bytes() const {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(surroundings.room(), 0));
  }

  // How many bytes the operator must free before `bytes` can be written.
  std::uint64_t missing_for(std::uint64_t bytes) const {
    const std::int64_t room = surroundings.room();
    const auto wanted = static_cast<std::int64_t>(bytes);
    return bytes > 0 && wanted > room ? static_cast<std::uint64_t>(wanted - room) : 0;
  }

  // Writes an event to the journal.  `more` goes before the last of `fields`, which is the advice.
  void say(Level level,
           std::string_view event,
           Journal::Fields fields,
           const Journal::Fields& more = {}) const {
    if (!more.empty()) fields.insert(fields.end() - 1, more.begin(), more.end());
    if (surroundings.journal != nullptr) surroundings.journal->say(level, event, fields);
  }

  // Stops the member.  `next` tells the operator what to do.
  [[noreturn]] void fail(const std::string& why,
                         std::string_view next,
                         const Journal::Fields& more = {},
                         int error_number = 0) const {
    say(Level::kError, "service_failed", {{"why", why}, {"next", std::string(next)}}, more);
    host.stop(why, error_number);
  }
};

}  // namespace holdfast::protocol_service
