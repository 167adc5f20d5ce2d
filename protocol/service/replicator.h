#pragma once

// Runs a service (service_class.h) on a member or listener.  Every machine applies the commands of
// the log, and restores a snapshot if the commands that it needs are truncated.  The coordinator
// also calls the service's tick(), writes snapshots and truncates the log.  The members compare
// their answers and states.  records.h lists the kinds of entries, such as *mark*, *check* and
// *identity*. ADR 0025 and ADR 0030 have the design, and say why it is safe.
//
// A restore may have moved entries to higher positions.  Commands, checks and the fields of records
// go by the *origin* of an entry, which is the position that it had at first.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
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
#include "protocol/service/query_round.h"
#include "protocol/service/reports.h"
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
    // Called when the answers to queries may have changed.
    std::function<void()> changed = [] {};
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

  // Returns the error for a query that wants to wait here, or nullopt if the service is ready.
  std::optional<Failed> refusal_of_waiting() const;

  // Does what `request` says, or returns the reason why it is not done by the deadline.  Requires:
  // this member is the coordinator, unless the request's purpose is kAccept.
  std::optional<Failed> administer(const ServiceRequest& request, Instant deadline);

  // May be called outside a step of the node.
  void take_report(NodeId member, std::string_view bytes);

  bool wants_caller() const { return info_.wants_caller; }

  // The last result of the service's report().  It is empty once that function has failed.
  const ServiceMetrics& metrics() const { return metrics_; }

  // compact() writes a snapshot and truncates the log; tick() calls the service's tick(), and waits
  // until its commands are applied.  Both return false unless they got that far.
  bool compact();
  bool tick();

  // The log must keep this position and all later ones.
  Position needs_from() const { return std::max(snapshot_.mark, first_); }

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

  const ServiceWorker& worker() const { return worker_; }

 private:
  // A snapshot in the log, as far as this machine has read it.
  struct Snapshot {
    Position mark = {};
    PieceSum sum = {};
    // This machine's digests, count of command bytes and context at the snapshot's mark.  The
    // context is unset if the log had not named the service yet (kIdentity).
    ServiceVote vote = {};
    std::uint64_t command_bytes = 0;
    std::optional<ServiceContext> context = {};
  };

  // A snapshot needs room twice: in the temporary file, and in the log.
  static constexpr std::uint64_t kSnapshotCopies = 2;

  // Why a snapshot was not written.
  struct Setback {
    std::string why;
    std::uint64_t missing_bytes = 0;
    bool lacks_votes = false;
    // True if the next attempt will probably fail too.
    bool is_lasting = false;
  };

  // An operator's request for a snapshot whose mark lies above `after`.
  struct WantedSnapshot {
    Position after;
    // True if the operator has declared this member's state right.  The snapshot is then written
    // even if suspended members disagree.
    bool is_accepted = false;
    Instant until;
    // ServiceRequest::discards_from.  If it equals first_unagreed(), an accepted snapshot needs the
    // agreement of no other member.
    std::optional<Position> discards_from = {};
  };

  // The commands that one job applies.
  struct Applying {
    ServiceCallPtr call;
    std::vector<Entry> commands;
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
    // If the last attempt failed for lack of disk space, `needed_bytes` is the total space that it
    // needed.  Otherwise `why` has the reason.
    std::uint64_t needed_bytes = 0;
    std::string why = {};
    bool lacks_votes = false;
    bool is_lasting = false;
  };

  // A command that is chosen, and was not applied by its deadline.
  struct LateCommand {
    Position position;
    std::uint64_t hash = 0;
  };

  // A call of submit() for a command with a key.
  struct OpenAttempt {
    std::uint64_t hash;
    std::optional<Position> after;
    std::optional<Submitted> ended = {};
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
  [[noreturn]] void fail(const std::string& why,
                         std::string_view next,
                         const Journal::Fields& more = {});
  // Puts `more` before the last of `fields`, which is the advice.
  static Journal::Fields with(Journal::Fields fields, const Journal::Fields& more);
  void say(Level level, std::string_view event, const Journal::Fields& fields) const;
  ServiceRecord read(const Entry& entry);
  void note_plain_entry(Position position);
  std::optional<Interval> plain_entries() const;
  bool completes_snapshot(const ServiceRecord& record, Position position);
  void follow(Follower::Batch batch);
  bool take_record(const ServiceRecord& record, const Entry& entry);
  bool take_end(const ServiceRecord& end);
  void take_identity(const ServiceRecord& record, Position position);
  bool is_skipped(const ServiceRecord& command, Position origin);
  void apply(std::vector<Entry> commands, Position next);
  void log_lines(Position position, const std::vector<std::string>& lines);
  void adopt_snapshot();
  void save();
  void begin_search(Position from);
  void search(const Follower::Batch& batch);
  void fail_if_too_old();
  bool saves_as(const ServiceRecord& end);
  void restore(const ServiceRecord& end);
  bool await_applied(Position position, Instant deadline);

  bool has_identity() const { return !log_name_.empty(); }

  bool is_new_log() const {
    return !answers_.has_history() && !skipped_ && snapshot_.mark == Position{};
  }

  bool is_starting() const { return is_searching_ || applied_ < ready_after_; }

  // replicator_calls.cc
  Submitted submit_once(Log::Writer& writer,
                        const ServiceRecord& command,
                        EntryTime time,
                        Instant deadline);
  std::optional<Failed> refusal_of_command(std::string_view command) const;
  std::optional<Failed> refusal_of_suspended() const;
  bool is_named_by_skip(std::string_view command) const;
  std::optional<Position> late_copy_of(const ServiceRecord& command) const;
  QueryResult ask(const ServiceCallPtr& call, const std::string& question);
  QueryResult ask_by(Instant deadline, const std::string& question);
  void report_metrics();
  void turn_reports_off(const std::string& why);
  void say_reports_are_off() const;

  // replicator_votes.cc
  bool is_suspended() const { return skipped_ || differs_; }

  bool hashes_state() const { return skipped_ || has_identity(); }

  ServiceReports::Voters voters() const;
  ServiceReport own_report() const;
  ServiceReports::Result votes_on_check() const;
  void send_report();
  void exchange_reports();
  void note_difference(Interval positions, std::string_view from);
  void note_votes();
  void note_dispute(const ServiceReport& report);
  void write_trail();
  std::optional<std::string> name_of_others() const;
  [[noreturn]] void refuse_name(std::string_view name, std::string_view whose);
  bool awaits_identity() const;
  void append_identity();
  void append_check();
  bool follows_outage(EntryTime time) const;
  void note_working();
  bool is_open(EntryTime time) const;
  void append_resume();
  std::optional<Failed> raise_version(std::uint32_t version, Instant deadline);

  // replicator_lead.cc
  void take_over();
  bool may_lead() const;
  bool is_wanted() const;
  bool is_accepted() const;
  Position first_unagreed() const;
  std::string refusal_of_accepting() const;
  bool is_snapshot_due() const;
  bool write_snapshot();
  std::optional<Setback> await_votes(const Snapshot& snapshot);
  std::optional<Setback> lack_of_room_at_quorum(std::uint64_t bytes) const;
  std::optional<Setback> append_pieces(Log::Writer& writer, const Saved& saved);
  ServiceRecord end_of(const Snapshot& snapshot) const;
  void note_setback(const Setback& setback, const Saved& saved);
  bool is_pausing() const;
  std::uint64_t missing_for(std::uint64_t bytes) const;
  std::optional<Position> append(Log::Writer& writer, const ServiceRecord& record);
  bool append_and_apply(const ServiceRecord& record);
  bool truncate();

  // replicator_watch.cc
  Duration age_of_call() const;

  bool has_slow_call() const { return age_of_call() > settings_.stuck_after; }

  Journal::Fields command_of(const ServiceCallPtr& call) const;
  std::string advice_for(const ServiceCallPtr& call, const std::string& why) const;
  std::string trouble_with_answers() const;
  std::string trouble_with_skips() const;
  std::string trouble_with_identity() const;
  std::string trouble_with_calls() const;
  std::string trouble_with_snapshots() const;
  std::string trouble_with_plain_entries() const;
  std::string trouble_with_reports() const;

  Host& host_;
  const ReplicatorSettings settings_;
  const bool has_tick_;
  const bool has_report_;
  const ServiceInfo info_;
  const bool has_info_;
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
  // Lines from Command::log() are dropped for commands below this position, because those commands
  // have been applied before or were already in the log when this process started.
  Position logged_upto_;
  // The number of lines that the service has logged in the second that ends at `lines_until_`.
  std::size_t lines_ = 0;
  Instant lines_until_;
  std::shared_ptr<const Applying> applying_;
  // The total size of the commands that this process has applied.  It decides when a snapshot is
  // due.
  std::uint64_t command_bytes_ = 0;
  std::size_t sessions_ = 0;
  // The latest whole snapshot, and the one whose end has not come yet.
  Snapshot snapshot_;
  std::optional<Snapshot> unfinished_;
  // When this machine last saw an attempt at a snapshot, by any coordinator, that has not been
  // completed.  The pause before the next attempt counts from this time.
  std::optional<Instant> attempted_at_;
  FailedSnapshots failed_;
  // True while this machine looks for a snapshot, and applies nothing.  It has found none below
  // `searched_`.
  bool is_searching_ = false;
  Position searched_;
  // True if this machine has left out commands or a snapshot because their version is older than
  // the program supports.
  bool has_passed_over_ = false;
  // The result of a read barrier after `has_passed_over_` was set.  See fail_if_too_old().
  std::optional<Position> barrier_;
  // The position of the service's very first entry, if a restore has moved it.
  Position first_;
  // Includes every plain entry that this machine has read, and that is not truncated.
  std::optional<Interval> plain_;

  // The service's name according to the log.  It is empty before the first kIdentity record.
  std::string log_name_;
  ServiceContext context_;
  // The position of the last kIdentity record, as written when the version is raised, unless that
  // record began a new log.  A snapshot is due after it.
  Position raised_at_;
  Answers answers_;
  ServiceReports reports_;
  // The positions between which this machine's answers first differ from the others', and the last
  // command that it has skipped.  Either suspends the service, until there is a snapshot above it.
  std::optional<Interval> differs_;
  std::optional<Position> skipped_;
  // The position of the last check at which another member's digests differed from this machine's,
  // and whether the members now disagree so much that no digests have a quorum.
  Position disputed_;
  bool is_split_ = false;
  // The answers that wait to be written to answers.txt.
  std::string unwritten_trail_;
  Instant next_check_;
  // The log's time at which the service was last known to work, and the number of earlier outages
  // that this member has yet to record in the log (kResume).
  std::uint64_t worked_ms_ = 0;
  std::uint64_t outages_ = 0;
  ServiceMetrics metrics_;
  // Why report() is no longer called, or empty.
  std::string report_failure_ = settings_.report_failure;

  // `waiting_since_` has, for each waiting call of submit(), the value of `applied_` when it began.
  // `results_` keeps the results of the commands from the lowest of these positions on.
  std::multiset<Position> waiting_since_;
  std::map<Position, CommandResult> results_;
  // The open attempts and the late commands, by their client and sequence number.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::shared_ptr<OpenAttempt>> attempts_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, LateCommand> late_;

  WatchedCall watched_;
  // The time at which watch() first saw this machine restore a snapshot or apply its stored log.
  std::optional<Instant> starting_since_;
  ServiceCallPtr crashed_;

  bool has_taken_over_ = false;
  // True while write_snapshot() runs.  The state is then saved at the next mark.
  bool is_writing_snapshot_ = false;
  std::optional<Saved> saved_;
  std::optional<WantedSnapshot> wanted_;
  // True if ServiceWorkspace::outgoing is not empty.
  bool has_spooled_ = false;
};

// Runs a job of the worker.  Stops the member if the service has failed.
template <typename Job>
auto Replicator::work(const ServiceCallPtr& call, Job job) {
  auto result = worker_.run(
      call, [context = context_, job = std::move(job)](ServiceWorkspace& workspace) mutable {
        workspace.state.enter(context);
        return job(workspace);
      });
  if (!result) fail(result.error(), advice_for(call, result.error()), command_of(call));
  return result;
}

template <typename Job>
auto Replicator::work(std::string_view name, Job job) {
  return work(std::make_shared<ServiceCall>(name), std::move(job));
}

}  // namespace holdfast::protocol_service
