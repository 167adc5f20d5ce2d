#pragma once

// At the coordinator: appends the commands of clients and of the service's tick(), and waits until
// they are applied.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "protocol/service/outage_watch.h"

namespace holdfast::protocol_service {

class CommandIntake {
 public:
  using Submitted = Replicator::Submitted;

  struct Uses {
    LogCursor& cursor;
    const ServiceIdentity& identity;
    WatchedWorker& worker;
    CommandResults& results;
    const AnswerComparison& comparison;
    const LogSnapshots& snapshots;
    const ServiceLead& lead;
    const IdentityWriter& identity_writer;
    const OutageWatch& outages;
  };

  CommandIntake(const ServiceSetup& setup, Uses uses) : setup_(setup), uses_(uses) {}

  // Replicator describes these two.
  Submitted submit(Log::Writer& writer,
                   const ServiceRecord& command,
                   EntryTime time,
                   Instant deadline);
  bool tick();

  void check_state(Activity activity) const;

 private:
  // A call of submit() for a command with a key.
  struct OpenAttempt {
    std::uint64_t hash;
    std::optional<Position> after;
    std::optional<Submitted> ended = {};
  };

  Submitted submit_once(Log::Writer& writer,
                        const ServiceRecord& command,
                        EntryTime time,
                        Instant deadline);
  bool is_open(EntryTime time) const;
  std::optional<EntryTime> time_if_open() const;
  bool is_named_by_skip(std::string_view command) const;
  std::optional<Failed> refusal_of(std::string_view command) const;

  const ServiceSetup& setup_;
  const Uses uses_;
  // The open attempts, by their client and sequence number.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::shared_ptr<OpenAttempt>> attempts_;
};

}  // namespace holdfast::protocol_service
