// The part of Replicator that runs on every machine: it follows the log, restores snapshots, and
// answers commands and queries.

#include "protocol/service/replicator.h"

#include <algorithm>
#include <utility>

#include "protocol/env/hash.h"

#include "protocol/text/terminal_text.h"

namespace holdfast::protocol_service {
namespace {

using RecordKind = ServiceRecord::Kind;

// An entry takes roughly this many bytes in the log in addition to its contents.
constexpr std::uint64_t kStoredOverheadBytes = 32;

// Registers a waiting call of submit().  The destructor removes it, also when the fiber is
// cancelled.
class WaitingCall {
 public:
  WaitingCall(std::multiset<Position>& all, Position since) : all_(all), own_(all.insert(since)) {}

  ~WaitingCall() { all_.erase(own_); }

  WaitingCall(const WaitingCall&) = delete;
  WaitingCall& operator=(const WaitingCall&) = delete;

 private:
  std::multiset<Position>& all_;
  const std::multiset<Position>::iterator own_;
};

// The text is shortened and escaped, because an exception may quote a client's bytes, and gRPC
// accepts only a short text in UTF-8.
tl::unexpected<Failed> query_failure(ErrorKind kind, std::string_view text) {
  return tl::unexpected(Failed{.kind = kind, .text = terminal_text(text.substr(0, 500))});
}

}  // namespace

Replicator::Replicator(Host& host,
                       ServiceType type,
                       const ReplicatorSettings& settings,
                       OwnFiles* queue)
    : host_(host),
      settings_(settings),
      has_tick_(type.has_tick),
      worker_({std::move(type), settings.sessions}, settings.spool_memory_bytes, queue),
      follower_(host.node()),
      advanced_(host.scheduler()),
      answered_(host.scheduler()),
      ready_after_(host.log().reader().learned().value_or(Position{})) {}

void Replicator::fail(const std::string& why, std::string_view next) {
  say(Level::kError, "service_failed", {{"why", why}, {"next", std::string(next)}});
  host_.stop(why);
}

void Replicator::say(Level level, std::string_view event, const Journal::Fields& fields) const {
  if (surroundings_.journal != nullptr) surroundings_.journal->say(level, event, fields);
}

void Replicator::run() {
  work(ServiceCall::kConstructor,
       [](ServiceWorkspace& workspace) { return workspace.state.reset(); });
  while (true) {
    Follower::Batch batch = follower_.next();
    if (batch.kind == Follower::Kind::kTruncated) {
      begin_search(batch.next);
    } else if (is_searching_) {
      search(batch);
    } else {
      applying_since_ = host_.scheduler().now();
      follow(std::move(batch));
      applying_since_.reset();
    }
    advanced_.notify_all();
    // The temporary copy of the snapshot that was being appended (`outgoing`) is freed here,
    // because the fiber that appended it cannot wait for the worker after it was cancelled.
    if (is_writing_snapshot_ || !std::exchange(has_spooled_, false)) continue;
    work(ServiceCall::kSpool, [](ServiceWorkspace& workspace) {
      workspace.outgoing = Spool();
      return StateResult<>();
    });
  }
}

ServiceRecord Replicator::read(const Entry& entry) {
  const ServiceRecord record = decode_service_record(*entry.bytes);
  if (record.kind == RecordKind::kUnreadable) {
    fail("the entry at position " + std::to_string(entry.position.value) +
             " has a format that this release does not know",
         "build the service with the release of holdfast that the other members have");
  }
  if (record.kind == RecordKind::kForeign) note_plain_entry(entry.position);
  return record;
}

void Replicator::note_plain_entry(Position position) {
  if (!plain_) {
    say(Level::kWarning,
        "service_skips_entry",
        {{"position", std::to_string(position.value)},
         {"why", "a client appended it through a member that does not run the service"},
         {"next",
          "run the same program on every member; the service keeps the log from here on, until "
          "`holdfast truncate` deletes the plain entries"}});
  }
  const Interval known = plain_entries().value_or(Interval{position, position});
  plain_ = Interval{std::min(known.first, position), std::max(known.last, position)};
}

// Returns the part of the log that may have plain entries, which clients appended directly and not
// as commands of the service.
std::optional<Interval> Replicator::plain_entries() const {
  const Position begin = host_.log().reader().beginning();
  if (!plain_ || plain_->last < begin) return std::nullopt;
  return Interval{std::max(plain_->first, begin), plain_->last};
}

// A snapshot is stored in the log as a mark, pieces and an end record.  This adds `record` to the
// snapshot being read (`unfinished_`), and returns true if that snapshot is now complete.
bool Replicator::completes_snapshot(const ServiceRecord& record, Position position) {
  if (record.kind == RecordKind::kMark) unfinished_ = {position, {}, history_, command_bytes_};
  if (!unfinished_) return false;
  if (record.kind == RecordKind::kMark || record.kind == RecordKind::kPiece)
    attempted_at_ = host_.scheduler().now();
  if (record.kind == RecordKind::kPiece)
    unfinished_->sum.add(record.bytes.size(), hash_bytes(record.bytes));
  return record.kind == RecordKind::kEnd && record.mark == unfinished_->mark &&
         unfinished_->sum == PieceSum{record.size, record.checksum};
}

void Replicator::follow(Follower::Batch batch) {
  std::vector<Entry> commands;
  for (Entry& entry : batch.entries) {
    const ServiceRecord record = read(entry);
    if (record.kind == RecordKind::kCommand || record.kind == RecordKind::kTick) {
      history_ = mix(history_, entry.position.value);
      command_bytes_ += entry.bytes->size() + kStoredOverheadBytes;
      commands.push_back(std::move(entry));
    } else if (completes_snapshot(record, entry.position)) {
      // `history` is a digest of the positions of all commands.  It differs if a rescue (the
      // rebuilding of a cluster that lost its majority) has dropped a command that the snapshot
      // includes.  The state is then restored from that snapshot.
      if (record.history != unfinished_->history) return begin_search(record.mark);
      adopt_snapshot();
    } else if (record.kind == RecordKind::kMark && is_writing_snapshot_ && !saved_) {
      apply(std::exchange(commands, {}), entry.position);
      save();
    }
  }
  apply(std::move(commands), batch.next);
}

void Replicator::apply(std::vector<Entry> commands, Position next) {
  if (!commands.empty()) {
    using Results = std::map<Position, CommandResult>;
    auto done =
        work(ServiceCall::kApply,
             [commands = std::move(commands)](
                 ServiceWorkspace& workspace) -> StateResult<std::pair<Results, std::size_t>> {
               Results results;
               for (const Entry& entry : commands) {
                 auto result = workspace.state.apply(
                     decode_service_record(*entry.bytes), entry.position, entry.stamp.time_ms);
                 if (!result) return tl::unexpected(result.error());
                 results.emplace_hint(results.end(), entry.position, std::move(*result));
               }
               return std::pair(std::move(results), workspace.state.sessions());
             });
    sessions_ = done->second;
    if (!waiting_since_.empty()) results_.merge(done->first);
  }
  applied_ = next;
  std::erase_if(late_, [this](const auto& late) { return late.second.position < applied_; });
  const Position wanted = waiting_since_.empty() ? applied_ : *waiting_since_.begin();
  results_.erase(results_.begin(), results_.lower_bound(wanted));
}

void Replicator::adopt_snapshot() {
  snapshot_ = *std::exchange(unfinished_, std::nullopt);
  attempted_at_.reset();
  failed_ = {};
}

void Replicator::save() {
  const std::size_t entry_bytes = host_.node().options().entry_bytes_max;
  const std::size_t room = std::max(entry_bytes, kRecordOverheadBytes + 1) - kRecordOverheadBytes;
  const auto free = static_cast<std::uint64_t>(std::max<std::int64_t>(surroundings_.room(), 0));
  has_spooled_ = true;
  saved_ =
      *work(ServiceCall::kSave,
            [snapshot = *unfinished_, first = settings_.piece_bytes, room, free](
                ServiceWorkspace& workspace) mutable {
              Spool::Place place = workspace.place;
              place.bytes_max = free / kSnapshotCopies;
              Spool& spool = workspace.outgoing = Spool(std::move(place));
              SpoolSink sink(spool, first, std::min(kPieceBytesMax, room));
              return workspace.state.save(sink).map([&] {
                sink.finish();
                snapshot.sum = spool.sum();
                if (spool.error().empty()) return Saved{snapshot, spool.pieces()};
                const std::uint64_t needed = kSnapshotCopies * snapshot.sum.size;
                return Saved{snapshot, 0, Setback{spool.error(), needed - std::min(needed, free)}};
              });
            });
}

void Replicator::begin_search(Position from) {
  is_searching_ = true;
  searched_ = from;
  unfinished_.reset();
  applied_ = std::min(applied_, from);
  follower_.seek(from);
}

void Replicator::search(const Follower::Batch& batch) {
  for (const Entry& entry : batch.entries) {
    const ServiceRecord record = read(entry);
    if (completes_snapshot(record, entry.position)) return restore(record);
    const bool begins = record.kind == RecordKind::kMark;
    if (!begins && (record.kind != RecordKind::kPiece || !unfinished_)) continue;
    const auto error =
        work(ServiceCall::kSpool,
             [begins, owner = entry.bytes, piece = record.bytes](ServiceWorkspace& workspace) {
               if (begins) workspace.incoming = Spool(workspace.place);
               if (!begins) workspace.incoming.add(piece);
               return StateResult<std::string>(workspace.incoming.error());
             });
    if (!error->empty()) fail(*error, "free space there or repair the disk, and start again");
  }
  searched_ = batch.next;
}

void Replicator::restore(const ServiceRecord& end) {
  sessions_ = *work(ServiceCall::kRestore, [mark = end.mark](ServiceWorkspace& workspace) {
    Spool spool = std::exchange(workspace.incoming, {});
    SpoolSource source(spool);
    return workspace.state.restore(source)
        .map([&] { return workspace.state.sessions(); })
        .map_error([&](const std::string& why) {
          return "with the snapshot at position " + std::to_string(mark.value) + ", " + why;
        });
  });
  adopt_snapshot();
  history_ = end.history;
  is_searching_ = false;
  ready_after_ = std::max(ready_after_, follower_.position().previous());
  applied_ = end.mark;
  follower_.seek(applied_);
  host_.note("restored the snapshot at position " + std::to_string(end.mark.value));
  say(Level::kInfo,
      "snapshot_restored",
      {{"position", std::to_string(end.mark.value)}, {"bytes", std::to_string(end.size)}});
}

bool Replicator::await_applied(Position position, Instant deadline) {
  return advanced_.await_until(deadline, [&] { return applied_ > position; });
}

std::optional<Position> Replicator::late_copy_of(const ServiceRecord& command) const {
  const auto late = late_.find({command.key.client, command.key.sequence});
  if (late == late_.end() || late->second.position < applied_ ||
      late->second.hash != hash_bytes(command.bytes))
    return std::nullopt;
  return late->second.position;
}

Replicator::Submitted Replicator::submit(Log::Writer& writer,
                                         const ServiceRecord& command,
                                         EntryTime time,
                                         Instant deadline) {
  // The call is registered before the append, because the command may be applied before the append
  // returns.
  const WaitingCall waiting(waiting_since_, applied_);
  const std::optional<Position> copy = late_copy_of(command);
  const Instant began = host_.scheduler().now();
  Submitted submitted{copy ? WriteResult{Outcome::kOk, Failure::kNone, *copy}
                           : writer.append_timed(time, encode_service_record(command))};
  if (!submitted.written.ok()) return submitted;
  const Position position = submitted.written.position;
  // On a slow link the append may have used up the time.  The service then still gets an eighth of
  // that time, so that the client need not send the command again.
  const Instant now = host_.scheduler().now();
  if (!await_applied(position, std::max(deadline, now + (now - began) / 8))) {
    // A command that is not applied in time is remembered, so that a retry waits for the same
    // entry.  The exception is an invalid `after` (the client's position that must lie below the
    // entry): a retry may correct that, and then needs an entry of its own.
    if (command.key != IdempotencyKey{} && command.after.value_or(Position{}) < position)
      late_[{command.key.client, command.key.sequence}] = {position, hash_bytes(command.bytes)};
    return submitted;
  }
  if (const auto result = results_.find(position); result != results_.end()) {
    submitted.result = result->second;
    // `copy` is set if this call retries a command that timed out earlier.  Its result is then
    // kept, because several retries may wait for it.
    if (!copy) results_.erase(result);
  }
  host_.moment("before_answer");
  return submitted;
}

tl::expected<Answered, Failed> Replicator::query(const QueryRequest& request, Instant deadline) {
  Position wanted = ready_after_;
  if (request.consistency == Consistency::kLinearizable) {
    const auto upto = host_.log().reader().barrier(deadline - host_.scheduler().now());
    if (!upto) {
      return query_failure(
          ErrorKind::kDeadline,
          "this machine cannot confirm that it is current: " + upto.error().text());
    }
    wanted = upto->value_or(Position{});
  }
  if (!await_applied(wanted, deadline)) {
    return query_failure(ErrorKind::kNotReady,
                         "the service on this machine has not applied position " +
                             std::to_string(wanted.value) + " yet; retry");
  }
  if (worker_.has_queue()) return ask_by(deadline, request.question);
  return ask(std::make_shared<ServiceCall>(ServiceCall::kQuery), request.question);
}

Replicator::QueryResult Replicator::ask(const ServiceCallPtr& call, const std::string& question) {
  return *work(call, [question](ServiceWorkspace& workspace) {
    auto answer = workspace.state.query(question);
    return StateResult<QueryResult>(
        tl::in_place,
        answer ? QueryResult(Answered{workspace.state.last_command(), std::move(*answer)})
               : query_failure(ErrorKind::kBadRequest, "the service's " + answer.error()));
  });
}

// A query that is refused must never run later, because the client takes it to another member.
Replicator::QueryResult Replicator::ask_by(Instant deadline, const std::string& question) {
  Scheduler& scheduler = host_.scheduler();
  const auto busy = [] {
    return query_failure(ErrorKind::kNotReady,
                         "the service on this machine is busy with earlier calls; retry");
  };
  // No query is queued while a call into the service is slow.  Queries that time out stay in the
  // worker's queue, and would pile up if that call never ends.
  while (has_slow_call()) {
    if (scheduler.now() >= deadline) return busy();
    scheduler.sleep_until(std::min(deadline, scheduler.now() + settings_.check_interval));
  }
  const auto call = std::make_shared<ServiceCall>(ServiceCall::kQuery);
  const auto result = std::make_shared<std::optional<QueryResult>>();
  Fiber asking = scheduler.spawn([this, call, result, question] {
    *result = ask(call, question);
    answered_.notify_all();
  });
  const auto has_ended = [&] { return result->has_value() || crashed_ == call; };
  if (!answered_.await_until(deadline, has_ended) && call->withdraw()) {
    asking.cancel();
    return busy();
  }
  answered_.await(has_ended);
  if (*result) return std::move(**result);
  return query_failure(ErrorKind::kBadRequest,
                       "the service's query() crashed, and stops this machine; do not repeat the "
                       "question until the program is corrected");
}

bool Replicator::is_overloaded() const {
  return host_.node().image().first_missing(Position{}) > applied_ + settings_.backlog_max;
}

ServiceStatus Replicator::status() const {
  const bool is_stuck =
      has_slow_call() ||
      (applying_since_ && host_.scheduler().now() - *applying_since_ > settings_.stuck_after);
  return {.next = applied_,
          .is_ready = !is_searching_ && !is_stuck && applied_ > ready_after_,
          .snapshot = snapshot_.mark,
          .snapshot_bytes = snapshot_.sum.size,
          .sessions = sessions_};
}

std::string Replicator::digest() const {
  std::string out;
  const auto add = [&](std::initializer_list<std::uint64_t> numbers) {
    for (const std::uint64_t number : numbers)
      put_varint(number, out);
  };
  add({applied_.value, ready_after_.value, follower_.position().value, history_, command_bytes_});
  add({is_searching_, searched_.value, has_taken_over_, is_writing_snapshot_, has_spooled_});
  for (const auto& one : {std::optional(snapshot_),
                          unfinished_,
                          saved_ ? std::optional(saved_->snapshot) : std::nullopt}) {
    add({one.has_value()});
    if (one) add({one->mark.value, one->sum.checksum, one->history, one->command_bytes});
  }
  if (const auto plain = plain_entries()) add({plain->first.value, plain->last.value});
  for (const auto& [key, late] : late_)
    add({key.first, key.second, late.position.value, late.hash});
  add({waiting_since_.size()});
  for (const Position since : waiting_since_)
    add({since.value});
  for (const auto& [position, result] : results_) {
    add({position.value, static_cast<std::uint64_t>(result.kind), result.position.value});
    add({result.answer ? hash_bytes(*result.answer) : 0});
  }
  return out;
}

}  // namespace holdfast::protocol_service
