#pragma once

// Runs a service (service_class.h) on a member or listener.  Every machine applies the commands of
// the log, and restores a snapshot if the commands that it needs are truncated.  The coordinator
// also calls the service's tick(), writes snapshots and truncates the log.  The members compare
// their answers and states.  records.h lists the kinds of entries, such as *mark*, *check* and
// *identity*. ADR 0025 and ADR 0030 have the design, and say why it is safe.
//
// A restore may have moved entries to higher positions.  Commands, checks and the fields of records
// go by the *origin* of an entry, which is the position that it had at first.
//
// The work is done by parts that each own their state.  Replicator::Parts (replicator.cc) lists
// them, and docs/internals/architecture.md says what each does.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/amount.h"

#include "protocol/client/messages.h"
#include "protocol/host.h"
#include "protocol/link/journal.h"
#include "protocol/service/query_round.h"
#include "protocol/service/records.h"
#include "protocol/service/service_worker.h"

namespace holdfast::protocol_service {

inline constexpr std::size_t kPieceBytesMax = 512 << 10;

// Names a command that the operator wants skipped because applying it stops every member: its
// position, and the hash of its bytes.
struct CommandSkip {
  Position position;
  std::uint64_t hash = 0;

  // The value of the flag --skip.
  std::string text() const;
  static std::optional<CommandSkip> parse(std::string_view text);
};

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
  std::vector<CommandSkip> skips = {};
  // The shortest time between two checks, the log entries at which members compare their answers.
  Duration compare_interval = Duration::seconds(1);
  // If the service does not work for longer than this, that counts as an outage.  Members send each
  // other eight reports (reports.h) within this time.
  Duration outage = Duration::seconds(2);
  // Reads a steady clock on the worker's thread.  Without it, calls of the service take no time.
  std::function<Instant()> worker_clock = [] { return Instant(); };
  // The version with which commands are applied until the log names one (kIdentity).  Only the
  // model checker changes it.
  std::uint32_t first_version = 1;
  // Why the service's report(), which supplies its metrics, has failed in an earlier process.
  // Unless this is empty, report() is not called.
  std::string report_failure = {};
  // Stores `report_failure` for the next process.
  std::function<void(const std::string&)> keep_report_failure = [](const std::string&) {};
};

// Any function of this class that can wait must be called on a fiber of the member.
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
    // Sends a report to another member, which passes it to take_report().
    std::function<void(NodeId, const std::string&)> send_report = {};
    // Called when the answers to queries may have changed, or there may be new events.
    std::function<void()> changed = [] {};
  };

  // `queue` is that of ServiceWorker.
  Replicator(Host& host, ServiceType type, const ReplicatorSettings& settings, OwnFiles* queue);
  ~Replicator() override;

  void surround(Surroundings surroundings);

  void run() override;
  void lead() override;

  struct Submitted {
    WriteResult written;
    // Unset if the write has failed, or this machine has not applied it by the deadline.
    std::optional<CommandResult> result = {};
    // Set if nothing was written, because the service takes no such command now.
    std::optional<Failed> refusal = {};
  };

  // Appends a command, and waits until it is applied.  If an earlier attempt of the same command is
  // under way on this member, or has timed out and is not applied yet, the call waits for that
  // attempt instead.
  Submitted submit(Log::Writer& writer,
                   const ServiceRecord& command,
                   EntryTime time,
                   Instant deadline);

  // An exception or a crash of the service's query() is an error of kind kBadRequest.  Other errors
  // are temporary, and mean that query() was not called.  A call that has begun by the deadline is
  // awaited without a limit.
  tl::expected<Answered, Failed> query(const QueryRequest& request, Instant deadline);

  // Asks the questions one after the other, between two commands.
  QueryRound ask_round(std::vector<RoundQuestion> questions);

  // Returns a page of the service's dump().  The first page is asked for like a query, and has the
  // same errors.  A later page fails with kNotReady if this machine no longer has that dump.
  tl::expected<EventPage, Failed> dump(const DumpRequest& request, Instant deadline);

  // Returns the next events from `from` on, which may be none, or an error of kind kTruncated.
  // Never waits.  Requires: refusal_of_waiting() has no error.
  tl::expected<EventPage, Failed> changes(Position from) const;

  // True if the service emits events, and this machine has all of them from `from` on.
  bool keeps_events_from(Position from) const;

  // The size of the events that this machine keeps, as ServiceOptions::feed_bytes counts it.
  std::uint64_t feed_bytes() const;

  // Returns the error for a query that wants to wait here, or nullopt if the service is ready.
  std::optional<Failed> refusal_of_waiting() const;

  // Does what `request` says, or returns the reason why it is not done by the deadline.  Requires:
  // this member is the coordinator, unless the request's purpose is kAccept.
  std::optional<Failed> administer(const ServiceRequest& request, Instant deadline);

  // May be called outside a step of the node.
  void take_report(NodeId member, std::string_view bytes);

  bool wants_caller() const;

  // The last result of the service's report().  It is empty once that function has failed.
  const ServiceMetrics& metrics() const;

  // compact() writes a snapshot and truncates the log; tick() calls the service's tick(), and waits
  // until its commands are applied.  Both return false unless they got that far.
  bool compact();
  bool tick();

  // The log must keep this position and all later ones.
  Position needs_from() const;

  bool is_overloaded() const;

  ServiceStatus status() const;

  // Call this several times a second.  It notices and logs slow calls.
  void watch();

  // True if another member should coordinate, because the service here is stuck, restoring or
  // suspended.
  bool is_unfit() const;

  // Call this, in a step of the node, if the running call into the service has crashed with
  // `signal`.  If that call is a query, its client gets an error, so that it does not try the same
  // query on another member.
  void on_crash(const std::string& signal);

  // Tells an operator what holds the service back, or returns "".
  std::string trouble() const;

  // For the model checker: all state besides that of the workspace.
  std::string digest() const;

  const ServiceWorker& worker() const;

  void check_state(Activity activity) const;

 private:
  struct Parts;

  const std::unique_ptr<Parts> parts_;
};

}  // namespace holdfast::protocol_service
