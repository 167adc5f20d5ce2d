#pragma once

// The latest events of a service, as a machine keeps them and a snapshot stores them (ADR 0032).

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/model/types.h"
#include "protocol/service/snapshot_streams.h"

namespace holdfast::protocol_service {

// The events of one command.  It is null if the command has emitted none.
using EmittedEvents = std::shared_ptr<const std::vector<std::string>>;

// An event counts with this many further bytes in memory, and with that many in a page.
inline constexpr std::uint64_t kKeptEventOverhead = 128;
inline constexpr std::uint64_t kSentEventOverhead = 24;

inline std::uint64_t size_of_events(const std::vector<std::string>& events,
                                    std::uint64_t overhead) {
  std::uint64_t bytes = 0;
  for (const std::string& event : events)
    bytes += event.size() + overhead;
  return bytes;
}

struct KeptEvents {
  struct OfCommand {
    Position position = {};
    EmittedEvents events = {};

    void save(Sink& out) const { out.write(position.value, *events); }

    void restore(Source& in) {
      std::vector<std::string> stored;
      in.read(position.value, stored);
      events = std::make_shared<const std::vector<std::string>>(std::move(stored));
    }
  };

  // The position after the last event that was dropped, or 0.  All later events are kept.
  Position begin = {};
  // In the order of the log.
  std::deque<OfCommand> commands = {};

  // False if the service has never emitted an event.
  bool has_begun() const { return begin != Position{} || !commands.empty(); }

  void save(Sink& out) const { out.write(begin.value, commands); }

  void restore(Source& in) { in.read(begin.value, commands); }
};

}  // namespace holdfast::protocol_service
