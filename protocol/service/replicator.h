#pragma once

// Runs a service (service_class.h) on a member or listener: applies the commands of the log, finds
// and restores a snapshot after a truncation, and at the coordinator ticks, writes snapshots and
// truncates.  ADR 0025 has the design and says why it is safe.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/client/messages.h"
#include "protocol/follower.h"
#include "protocol/host.h"
#include "protocol/link/journal.h"
#include "protocol/service/service_worker.h"

namespace holdfast::protocol_service {

inline constexpr std::size_t kPieceBytesMax = 512 << 10;

struct ReplicatorSettings {
  ServiceOptions options = {};
  SessionLimits sessions = {};
  // The size of the first pieces of a snapshot (SpoolSink), if the limit on entries allows it.
  std::size_t piece_bytes = kPieceBytesMax;
  std::uint64_t spool_memory_bytes = 8 << 20;
  // Commands are refused while this many learned positions wait to be applied.
  std::uint64_t backlog_max = 16'384;
  // How often the coordinator looks whether a snapshot or a truncation is due, and how long it
  // waits after a snapshot has failed.  That pause doubles while snapshots do not fit.
  Duration check_interval = Duration::milliseconds(100);
  Duration retry_interval = Duration::seconds(10);
  // The service is not ready while one call has run, or one batch of commands has waited or run,
  // for this long.
  Duration stuck_after = Duration::seconds(10);
  // If false, only calls of compact() and tick() start that work.
  bool is_automatic = true;
};

// Call the functions that may wait on a fiber of the member.
class Replicator final : public StateMachine {
 public:
  // What the member's server adds (Server::serve()).
  struct Surroundings {
    // Returns the time for a new entry, or nullopt while none should be appended.
    std::function<std::optional<EntryTime>()> time = [] { return EntryTime{}; };
    // Returns the lowest position that a running backup has yet to copy.
    std::function<std::optional<Position>()> pinned = [] { return std::nullopt; };
    Journal* journal = nullptr;
    // Returns how many bytes may be written before the disk is nearly full.  It may be negative.
    std::function<std::int64_t()> room = [] { return std::numeric_limits<std::int64_t>::max(); };
  };

  // `queue` is that of ServiceWorker.
  Replicator(Host& host, ServiceType type, const ReplicatorSettings& settings, OwnFiles* queue);

  void surround(Surroundings surroundings) { surroundings_ = std::move(surroundings); }

  void run() override;
  void lead() override;

  struct Submitted {
    WriteResult written;
    // Unset if the write has failed, or this machine has not applied it by the deadline.
    std::optional<CommandResult> result = {};
  };

  // Appends a command, and waits until it is applied.  If an earlier attempt has timed out here and
  // is not applied yet, it waits for that one instead.
  Submitted submit(Log::Writer& writer,
                   const ServiceRecord& command,
                   EntryTime time,
                   Instant deadline);

  // An exception or a crash of the service's query() is an error of kind kBadRequest.  Other errors
  // are temporary, and mean that query() was not called.  A call that has begun by the deadline is
  // awaited without a limit.
  tl::expected<Answered, Failed> query(const QueryRequest& request, Instant deadline);

  // compact() writes a snapshot and truncates the log; tick() calls the service's tick(), and waits
  // until its commands are applied.  Both return false unless they got that far.
  bool compact();
  bool tick();

  // The log must keep this position and all later ones.
  Position needs_from() const { return snapshot_.mark; }

  bool is_overloaded() const;

  ServiceStatus status() const;

  // Call this several times a second.  It notices and logs slow calls.
  void watch();

  // True if another member should coordinate, because the service here is stuck or restoring.
  bool is_unfit() const;

  // Call this in a step of the node if the running call has got this signal, and cannot go on.  A
  // query is then answered, so that its client does not take it to another member.
  void on_crash(const std::string& signal);

  // Tells an operator what holds the service back, or returns "".
  std::string trouble() const;

  // For the model checker: all state besides that of the workspace.
  std::string digest() const;

  const ServiceWorker& worker() const { return worker_; }

 private:
  // A snapshot in the log, as far as this machine has read it.
  struct Snapshot {
    Position mark = {};
    PieceSum sum = {};
    // The values of history_ and command_bytes_ at the mark.
    std::uint64_t history = 0;
    std::uint64_t command_bytes = 0;
  };

  // A snapshot needs room twice: in the temporary file, and in the log.
  static constexpr std::uint64_t kSnapshotCopies = 2;

  // Why a snapshot was not written.
  struct Setback {
    std::string why;
    std::uint64_t missing_bytes = 0;
  };

  // A snapshot in ServiceWorkspace::outgoing.
  struct Saved {
    Snapshot snapshot;
    std::size_t pieces = 0;
    std::optional<Setback> setback = {};
  };

  // This member's failed attempts since the latest whole snapshot.
  struct FailedSnapshots {
    std::int64_t count = 0;
    // The room that the last one lacked in all, or else why it failed.
    std::uint64_t needed_bytes = 0;
    std::string why = {};
  };

  // A command that is chosen, and was not applied by its deadline.
  struct LateCommand {
    Position position;
    std::uint64_t hash = 0;
  };

  // The call that watch() last saw at the head of the worker's queue.
  struct WatchedCall {
    ServiceCallPtr call = {};
    Instant since = {};
    bool is_logged = false;
  };

  using QueryResult = tl::expected<Answered, Failed>;

  // replicator.cc
  template <typename Job>
  auto work(const ServiceCallPtr& call, Job job);
  template <typename Job>
  auto work(std::string_view name, Job job);
  [[noreturn]] void fail(const std::string& why, std::string_view next);
  void say(Level level, std::string_view event, const Journal::Fields& fields) const;
  ServiceRecord read(const Entry& entry);
  void note_plain_entry(Position position);
  std::optional<Interval> plain_entries() const;
  bool completes_snapshot(const ServiceRecord& record, Position position);
  void follow(Follower::Batch batch);
  void apply(std::vector<Entry> commands, Position next);
  void adopt_snapshot();
  void save();
  void begin_search(Position from);
  void search(const Follower::Batch& batch);
  void restore(const ServiceRecord& end);
  bool await_applied(Position position, Instant deadline);
  std::optional<Position> late_copy_of(const ServiceRecord& command) const;
  QueryResult ask(const ServiceCallPtr& call, const std::string& question);
  QueryResult ask_by(Instant deadline, const std::string& question);

  // replicator_lead.cc
  void take_over();
  bool may_lead() const;
  bool write_snapshot();
  std::optional<Setback> append_pieces(Log::Writer& writer, const Saved& saved);
  void note_setback(const Setback& setback, const Saved& saved);
  bool is_pausing() const;
  std::uint64_t missing_for(std::uint64_t bytes) const;
  std::optional<Position> append(Log::Writer& writer, const ServiceRecord& record);
  bool truncate();

  // replicator_watch.cc
  Duration age_of_call() const;

  bool has_slow_call() const { return age_of_call() > settings_.stuck_after; }

  std::string trouble_with_calls() const;
  std::string trouble_with_snapshots() const;
  std::string trouble_with_plain_entries() const;

  Host& host_;
  const ReplicatorSettings settings_;
  const bool has_tick_;
  Surroundings surroundings_;
  ServiceWorker worker_;
  Follower follower_;
  // Notified after each batch of the log.
  Event advanced_;
  // Notified when a query has ended or crashed.
  Event answered_;

  // The first position that is not applied.
  Position applied_;
  // The service answers stale queries once it has applied this position.
  Position ready_after_;
  // Set while a batch of the log is being applied.
  std::optional<Instant> applying_since_;
  // A digest of the positions of all commands, and the size of those since this machine's start.
  std::uint64_t history_ = 0;
  std::uint64_t command_bytes_ = 0;
  std::size_t sessions_ = 0;
  // The latest whole snapshot, and the one whose end has not come yet.
  Snapshot snapshot_;
  std::optional<Snapshot> unfinished_;
  // When this machine last saw any coordinator work on a snapshot that has no end.
  std::optional<Instant> attempted_at_;
  FailedSnapshots failed_;
  // True while this machine looks for a snapshot, and applies nothing.  It has found none below
  // `searched_`.
  bool is_searching_ = false;
  Position searched_;
  // Includes every plain entry that this machine has read, and that is not truncated.
  std::optional<Interval> plain_;

  // For each call of submit() that waits, applied_ at its start; and the results that they may
  // want.
  std::multiset<Position> waiting_since_;
  std::map<Position, CommandResult> results_;
  // The late commands, by their client and sequence number.
  std::map<std::pair<std::uint64_t, std::uint64_t>, LateCommand> late_;

  WatchedCall watched_;
  // The time at which watch() first saw this machine restore a snapshot or apply its stored log.
  std::optional<Instant> starting_since_;
  ServiceCallPtr crashed_;

  bool has_taken_over_ = false;
  // True while write_snapshot() runs.  The state is then saved at the next mark.
  bool is_writing_snapshot_ = false;
  std::optional<Saved> saved_;
  // True if ServiceWorkspace::outgoing is not empty.
  bool has_spooled_ = false;
};

// Runs a job of the worker.  Stops the member if the service has failed.
template <typename Job>
auto Replicator::work(const ServiceCallPtr& call, Job job) {
  auto result = worker_.run(call, std::move(job));
  if (!result) fail(result.error(), "correct the service's program, and start it again");
  return result;
}

template <typename Job>
auto Replicator::work(std::string_view name, Job job) {
  return work(std::make_shared<ServiceCall>(name), std::move(job));
}

}  // namespace holdfast::protocol_service
