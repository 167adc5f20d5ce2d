#pragma once

// How far a service has come in its log, and which name and version the log has given it so far.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "protocol/follower.h"
#include "protocol/service/service_setup.h"

namespace holdfast::protocol_service {

// Only the fiber of Replicator::run() moves the cursor.  At any time that fiber waits for the log,
// applies a batch of it, or searches it for a snapshot.
class LogCursor {
 public:
  explicit LogCursor(const ServiceSetup& setup);

  // Waits for the next batch of the log.
  Follower::Batch next();

  // Decodes an entry, and notes it if it is a plain one.  Stops the member if it is unreadable.
  ServiceRecord read(const Entry& entry);

  // A batch is applied between begin_batch() and end_batch(), unless a search begins meanwhile.
  void begin_batch();
  void advance(Position next);
  void end_batch();

  // Nothing is applied from begin_search() until end_search(), after which the log is applied from
  // `next` on.
  void begin_search(Position from);
  void end_search(Position next);

  // Keeps the service from being ready until it has applied all that the search has read.
  void postpone_readiness();

  // The first position that is not applied.
  Position applied() const { return applied_; }

  // The first position that is not read.
  Position unread() const { return follower_.position(); }

  // The service answers stale queries once it has applied this position.
  Position ready_after() const { return ready_after_; }

  bool is_searching() const { return std::holds_alternative<Searching>(activity_); }

  // True while this machine restores a snapshot or applies its stored log.
  bool is_starting() const { return is_searching() || applied_ < ready_after_; }

  // Notified after each batch of the log, and whenever else a waiting call may be able to go on.
  Event& advanced() { return advanced_; }

  bool await_applied(Position position, Instant deadline);

  // For how long the present batch has been applied, or zero.
  Duration age_of_batch() const;

  // age_of_start() counts from the first call of watch() that found is_starting() true.
  void watch();
  Duration age_of_start() const;

  // Returns the part of the log that may have plain entries, which clients appended directly and
  // not as commands of the service.
  std::optional<Interval> plain_entries() const;

  void check_state() const;

 private:
  struct Waiting {};

  struct Applying {
    Instant since;
  };

  struct Searching {};

  bool is_applying() const { return std::holds_alternative<Applying>(activity_); }

  void note_plain_entry(Position position);

  const ServiceSetup& setup_;
  Follower follower_;
  Event advanced_;
  std::variant<Waiting, Applying, Searching> activity_;
  Position applied_;
  Position ready_after_;
  std::optional<Instant> starting_since_;
  // Includes every plain entry that this machine has read, and that is not truncated.
  std::optional<Interval> plain_;
};

// The service's name, its version and its last outage, according to the records read so far.
class ServiceIdentity {
 public:
  explicit ServiceIdentity(const ServiceSetup& setup)
      : setup_(setup),
        context_{.version = setup.settings.first_version} {}

  // Adopts the name and the version from a kIdentity record, or from the end of a snapshot.  Stops
  // the member if this program has another name or lacks that version.
  void take(const ServiceRecord& record, Position position);

  // Replaces the name and the context with those of the snapshot that `end` completes.
  void restore(const ServiceRecord& end);

  void note_resume(std::uint64_t time_ms) { context_.resumed_ms = time_ms; }

  void note_raise(Position position) { raised_at_ = position; }

  // Stops the member, because `name` is not that of this program.  `whose` begins the reason.
  [[noreturn]] void refuse_name(std::string_view name, std::string_view whose) const;

  // False before the log's first kIdentity record.
  bool is_known() const { return !name_.empty(); }

  // True if the log's version is older than this program supports.
  bool is_too_old() const { return context_.version < setup_.info.oldest; }

  const std::string& name() const { return name_; }

  const ServiceContext& context() const { return context_; }

  // The position of the last kIdentity record, as written when the version is raised, unless that
  // record began a new log.  A snapshot is due after it.
  Position raised_at() const { return raised_at_; }

 private:
  const ServiceSetup& setup_;
  std::string name_;
  ServiceContext context_;
  Position raised_at_;
};

}  // namespace holdfast::protocol_service
