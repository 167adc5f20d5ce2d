#pragma once

// The last command of each client with its answer, so that a repeated command is applied only once.
// The table is part of the replicated state.  ADR 0025 says why its rule of expiry is safe.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "protocol/env/amount.h"

#include "protocol/service/kept_events.h"
#include "protocol/service/records.h"
#include "protocol/service/snapshot_streams.h"

namespace holdfast::protocol_service {

struct CommandResult {
  enum class Kind : std::uint8_t {
    kAnswered,    // applied now or earlier, at `position`
    kTooOld,      // an earlier application may have been forgotten
    kSuperseded,  // the client has a later command, at `position`
    kKeyInUse,    // the key belongs to another command, at `position`
    kBadAfter,    // `after` is not below the command's own position
  };

  Kind kind = Kind::kAnswered;
  Position position = {};
  Payload answer = {};
  // Set only if the command has been applied just now.
  EmittedEvents events = {};
};

// The oldest sessions expire while one of these limits is exceeded.  The limits decide which
// commands are applied, so they are part of the log's format.  Only tests are allowed to change
// them, and must do so on all machines alike.
struct SessionLimits {
  std::size_t sessions = 65'536;
  std::uint64_t answer_bytes = 64 << 20;
};

class Sessions {
 public:
  explicit Sessions(SessionLimits limits)
      : sessions_max_(limits.sessions),
        answer_bytes_(limits.answer_bytes) {}

  // Returns the result of the command at `position`, or nullopt if it is to be applied.
  std::optional<CommandResult> find(const ServiceRecord& command, Position position) const;

  // Notes that the command was applied.
  void add(const ServiceRecord& command, Position position, Payload answer);

  std::size_t size() const { return sessions_.size(); }

  void save(Sink& out) const;
  // Requires: the table is empty.
  void restore(Source& in);

  void check_state() const;

 private:
  struct Session {
    std::uint64_t sequence = 0;
    Position position;
    std::uint64_t command_hash = 0;
    Payload answer;
  };

  // Replaces the client's earlier session, if there is one.
  void put(std::uint64_t client, Session session);

  std::size_t sessions_max_;
  std::map<std::uint64_t, Session> sessions_;
  std::map<Position, std::uint64_t> clients_by_age_;
  Amount answer_bytes_;
  // The position of the last command whose session has expired.
  Position expired_upto_;
};

}  // namespace holdfast::protocol_service
