// The part of Replicator that runs on every machine: it follows the log, and restores snapshots.

#include "protocol/service/replicator.h"

#include <algorithm>
#include <utility>

#include "protocol/env/hash.h"

namespace holdfast::protocol_service {
namespace {

using RecordKind = ServiceRecord::Kind;

// An entry takes roughly this many bytes in the log in addition to its contents.
constexpr std::uint64_t kStoredOverheadBytes = 32;

// A service may log this many lines in a second, each of this size.
constexpr std::size_t kLinesPerSecondMax = 100;
constexpr std::size_t kLineBytesMax = 2000;

// The results of applying one batch of commands on the worker.
struct AppliedBatch {
  struct One {
    GivenAnswer given;
    std::uint64_t hash = 0;
    std::vector<std::string> lines = {};
  };

  std::vector<One> commands;
  std::size_t sessions = 0;
};

}  // namespace

Replicator::Replicator(Host& host,
                       ServiceType type,
                       const ReplicatorSettings& settings,
                       OwnFiles* queue)
    : host_(host),
      settings_(settings),
      has_tick_(type.has_tick),
      has_report_(type.has_report),
      info_(type.info),
      has_info_(type.has_info),
      worker_({std::move(type), settings.sessions}, settings.spool_memory_bytes, queue),
      follower_(host.node()),
      advanced_(host.scheduler()),
      answered_(host.scheduler()),
      ready_after_(host.log().reader().learned().value_or(Position{})),
      logged_upto_(ready_after_.next()),
      context_{.version = settings.first_version} {}

void Replicator::fail(const std::string& why, std::string_view next, const Journal::Fields& more) {
  say(Level::kError, "service_failed", with({{"why", why}, {"next", std::string(next)}}, more));
  host_.stop(why);
}

Journal::Fields Replicator::with(Journal::Fields fields, const Journal::Fields& more) {
  fields.insert(fields.end() - 1, more.begin(), more.end());
  return fields;
}

void Replicator::say(Level level, std::string_view event, const Journal::Fields& fields) const {
  if (surroundings_.journal != nullptr) surroundings_.journal->say(level, event, fields);
}

void Replicator::run() {
  work(ServiceCall::kConstructor,
       [](ServiceWorkspace& workspace) { return workspace.state.reset(); });
  if (settings_.is_automatic) host_.scheduler().spawn([this] { exchange_reports(); });
  if (settings_.is_automatic && has_report_) host_.scheduler().spawn([this] { report_metrics(); });
  while (true) {
    Follower::Batch batch = follower_.next();
    if (batch.kind == Follower::Kind::kTruncated) {
      begin_search(batch.next);
    } else if (is_searching_) {
      search(batch);
      fail_if_too_old();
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
         {"why", "a client appended it before the log had this service"},
         {"next",
          "the service keeps the log from here on, until `holdfast truncate` deletes the plain "
          "entries"}});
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
  if (record.kind == RecordKind::kMark) {
    unfinished_ = {position,
                   {},
                   answers_.pass_mark(record.origin.value_or(position)),
                   command_bytes_,
                   has_identity() ? std::optional(context_) : std::nullopt};
  }
  if (!unfinished_) return false;
  if (record.kind == RecordKind::kMark || record.kind == RecordKind::kPiece)
    attempted_at_ = host_.scheduler().now();
  if (record.kind == RecordKind::kPiece)
    unfinished_->sum.add(record.bytes.size(), hash_bytes(record.bytes));
  return record.kind == RecordKind::kEnd && record.mark == unfinished_->vote.at &&
         unfinished_->sum == PieceSum{record.size, record.checksum};
}

void Replicator::follow(Follower::Batch batch) {
  std::vector<Entry> commands;
  for (Entry& entry : batch.entries) {
    const ServiceRecord record = read(entry);
    const Position origin = record.origin.value_or(entry.position);
    const bool is_command = record.kind == RecordKind::kCommand || record.kind == RecordKind::kTick;
    if ((is_command || record.kind == RecordKind::kMark) && context_.version < info_.oldest) {
      has_passed_over_ = true;
      return begin_search(entry.position);
    }
    if (!is_command) {
      if (record.kind != RecordKind::kPiece) apply(std::exchange(commands, {}), entry.position);
      if (!take_record(record, entry)) return;
    } else if (!is_skipped(record, origin)) {
      answers_.add_position(origin);
      command_bytes_ += entry.bytes->size() + kStoredOverheadBytes;
      commands.push_back(std::move(entry));
    }
  }
  apply(std::move(commands), batch.next);
}

// Handles an entry that is not a command.  Returns false if it has started a search for a snapshot.
bool Replicator::take_record(const ServiceRecord& record, const Entry& entry) {
  const Position origin = record.origin.value_or(entry.position);
  if (completes_snapshot(record, entry.position)) return take_end(record);
  if (record.kind == RecordKind::kIdentity) {
    if (!is_new_log()) raised_at_ = entry.position;
    take_identity(record, entry.position);
    answers_.add_position(origin);
  } else if (record.kind == RecordKind::kResume) {
    context_.resumed_ms = entry.stamp.time_ms;
    answers_.add_position(origin);
  } else if (record.kind == RecordKind::kCheck) {
    if (const auto positions = answers_.pass_check(record, origin, skipped_.has_value()))
      note_difference(*positions, "a check in the log");
    send_report();
  } else if (record.kind == RecordKind::kMark && is_writing_snapshot_ && !saved_) {
    save();
  } else if (record.kind == RecordKind::kMark && hashes_state() &&
             entry.position != snapshot_.mark) {
    unfinished_->vote.state = *work(ServiceCall::kSave, [](ServiceWorkspace& workspace) {
      return workspace.state.save(nullptr);
    });
    send_report();
  }
  return true;
}

// Handles the end record of a complete snapshot, and compares the snapshot with this machine's
// state at its mark.  They differ if they are based on different commands (after a rescue or a
// skipped command), or have different answers or saved values.  This machine then starts to restore
// the snapshot, and the result is false.
bool Replicator::take_end(const ServiceRecord& end) {
  const ServiceVote own = unfinished_->vote;
  const bool has_same_commands = end.history == own.history;
  const bool is_same =
      end.answers == own.answers && (end.state == own.state || end.state == 0 || own.state == 0);
  if (has_same_commands && !is_same)
    note_difference(answers_.unagreed_upto(own.at.previous()), "a snapshot in the log");
  if (!has_same_commands || !is_same) {
    begin_search(unfinished_->mark);
    return false;
  }
  adopt_snapshot();
  answers_.adopt(end, own);
  if (differs_ && differs_->last < own.at) differs_.reset();
  if (skipped_ && *skipped_ < own.at) skipped_.reset();
  return true;
}

// Adopts the service's name and version from a kIdentity record, or from the end of a snapshot.
// Stops the member if this program has another name or lacks that version.
void Replicator::take_identity(const ServiceRecord& record, Position position) {
  if (record.bytes != info_.name) refuse_name(record.bytes, "the log belongs to");
  if (record.version > info_.newest) {
    fail("the log has version " + std::to_string(record.version) + " of the service at position " +
             std::to_string(position.value) + ", and this program supports versions up to " +
             std::to_string(info_.newest),
         "start a program that supports that version; an older one needs a backup from before "
         "`holdfast upgrade --finish`");
  }
  log_name_ = record.bytes;
  context_.version = std::max(context_.version, record.version);
}

// Returns true if a flag --skip names `command`.  Such a flag also covers later commands with the
// same bytes.  It has no effect once there is a snapshot above the position that it names.
bool Replicator::is_skipped(const ServiceRecord& command, Position origin) {
  const auto covers = [&](const CommandSkip& skip) {
    return (origin == skip.position || (skipped_ && origin > skip.position)) &&
           snapshot_.vote.at < skip.position && hash_bytes(command.bytes) == skip.hash;
  };
  if (std::ranges::none_of(settings_.skips, covers)) {
    if (std::ranges::count(settings_.skips, origin, &CommandSkip::position) != 0 &&
        snapshot_.vote.at < origin) {
      say(Level::kWarning,
          "configuration_warning",
          {{"why",
            "--skip has the wrong hash, so the command " + quoted_bytes(command.bytes) +
                " is applied; its flag is --skip " +
                CommandSkip{origin, hash_bytes(command.bytes)}.text()}});
    }
    return false;
  }
  if (!std::exchange(skipped_, origin)) {
    host_.note("skips the command at position " + std::to_string(origin.value));
    say(Level::kWarning,
        "command_skipped",
        {{"position", std::to_string(origin.value)},
         {"command", quoted_bytes(command.bytes)},
         {"next", "this machine answers nothing until a snapshot decides; see `holdfast status`"}});
  }
  results_.clear();
  return true;
}

void Replicator::apply(std::vector<Entry> commands, Position next) {
  if (!commands.empty()) {
    const auto applying = applying_ = std::make_shared<const Applying>(
        Applying{std::make_shared<ServiceCall>(ServiceCall::kApply), std::move(commands)});
    auto done = work(applying->call, [applying](ServiceWorkspace& workspace) {
      StateResult<AppliedBatch> batch;
      batch->commands.reserve(applying->commands.size());
      for (const Entry& entry : applying->commands) {
        applying->call->reach(batch->commands.size());
        const ServiceRecord record = decode_service_record(*entry.bytes);
        const Position origin = record.origin.value_or(entry.position);
        std::vector<std::string> lines;
        auto result = workspace.state.apply(record, origin, entry.stamp.time_ms, &lines);
        if (!result) return StateResult<AppliedBatch>(tl::unexpect, result.error());
        const GivenAnswer given{origin, entry.bytes, std::move(*result)};
        batch->commands.push_back({given, given.hash(), std::move(lines)});
      }
      batch->sessions = workspace.state.sessions();
      return batch;
    });
    applying_.reset();
    sessions_ = done->sessions;
    for (auto& [given, hash, lines] : done->commands) {
      if (given.position >= logged_upto_) log_lines(given.position, lines);
      if (!waiting_since_.empty() && !is_suspended())
        results_.emplace_hint(results_.end(), given.position, given.result);
      if (has_identity()) answers_.add_answer(std::move(given), hash);
    }
    surroundings_.changed();
  }
  applied_ = next;
  logged_upto_ = std::max(logged_upto_, next);
  std::erase_if(late_, [this](const auto& late) { return late.second.position < applied_; });
  const Position wanted = waiting_since_.empty() ? applied_ : *waiting_since_.begin();
  results_.erase(results_.begin(), results_.lower_bound(wanted));
}

void Replicator::log_lines(Position position, const std::vector<std::string>& lines) {
  for (const std::string& line : lines) {
    if (const Instant now = host_.scheduler().now(); now >= lines_until_) {
      lines_until_ = now + Duration::seconds(1);
      lines_ = 0;
    }
    if (++lines_ > kLinesPerSecondMax + 1) return;
    const bool is_last = lines_ > kLinesPerSecondMax;
    say(Level::kInfo,
        "service_says",
        {{"position", std::to_string(position.value)},
         {"text",
          is_last ? "(further lines of this second are left out)"
                  : line.substr(0, kLineBytesMax)}});
  }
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
              return workspace.state.save(&sink).map([&](std::uint64_t state) {
                sink.finish();
                snapshot.vote.state = state;
                snapshot.sum = spool.sum();
                if (spool.error().empty()) return Saved{snapshot, spool.pieces()};
                const std::uint64_t needed = kSnapshotCopies * snapshot.sum.size;
                return Saved{snapshot, 0, Setback{spool.error(), needed - std::min(needed, free)}};
              });
            });
  unfinished_->vote = saved_->snapshot.vote;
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
    if (record.is_first && is_new_log() && !has_passed_over_) {
      // Release 0.4.0 has moved a log that was never truncated, so that log needs no snapshot.
      is_searching_ = false;
      first_ = applied_ = entry.position;
      return follower_.seek(first_);
    }
    if (record.version != 0) take_identity(record, entry.position);
    if (completes_snapshot(record, entry.position)) {
      if (std::max(record.version, settings_.first_version) >= info_.oldest) return restore(record);
      has_passed_over_ = true;
    }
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

// Stops the member if the log's version of the service is older than this program supports.  A
// lagging machine cannot know whether the version is raised further on in the log.  So it stops
// only after it has read up to a read barrier, which covers everything chosen so far.
void Replicator::fail_if_too_old() {
  while (is_searching_ && has_passed_over_ && context_.version < info_.oldest) {
    if (barrier_ && *barrier_ < searched_) {
      fail("the log has version " + std::to_string(context_.version) +
               " of the service, and this program supports versions from " +
               std::to_string(info_.oldest) + " on",
           "start a program that supports both versions, and run `holdfast upgrade --finish`");
    }
    if (searched_ < host_.log().reader().first_missing()) return;
    if (const auto upto = host_.log().reader().barrier(settings_.retry_interval); upto && !barrier_)
      barrier_ = *upto;
    host_.scheduler().sleep_for(settings_.check_interval);
  }
}

// Returns true if calling save() on the restored state gives the same values as the snapshot has.
// The test is skipped for a class without `info`, because such a class has no versions, and its
// save() may have changed in an upgrade.
bool Replicator::saves_as(const ServiceRecord& end) {
  return !has_info_ || end.state == 0 ||
         end.state == *work(ServiceCall::kSave, [](ServiceWorkspace& workspace) {
           return workspace.state.save(nullptr);
         });
}

void Replicator::restore(const ServiceRecord& end) {
  context_ = {std::max(end.version, settings_.first_version), end.resumed_ms};
  log_name_ = end.bytes;
  sessions_ = *work(ServiceCall::kRestore, [mark = unfinished_->mark](ServiceWorkspace& workspace) {
    Spool spool = std::exchange(workspace.incoming, {});
    SpoolSource source(spool);
    return workspace.state.restore(source)
        .map([&] { return workspace.state.sessions(); })
        .map_error([&](const std::string& why) {
          return "with the snapshot at position " + std::to_string(mark.value) + ", " + why;
        });
  });
  const bool is_same = saves_as(end);
  adopt_snapshot();
  answers_.restore(end);
  differs_.reset();
  skipped_.reset();
  if (!is_same) note_difference({end.mark, end.mark}, "the snapshot that it has restored");
  is_searching_ = has_passed_over_ = false;
  ready_after_ = std::max(ready_after_, follower_.position().previous());
  applied_ = snapshot_.mark;
  follower_.seek(applied_);
  surroundings_.changed();
  host_.note("restored the snapshot at position " + std::to_string(applied_.value));
  say(Level::kInfo,
      "snapshot_restored",
      {{"position", std::to_string(applied_.value)}, {"bytes", std::to_string(end.size)}});
}

bool Replicator::await_applied(Position position, Instant deadline) {
  return advanced_.await_until(deadline, [&] { return applied_ > position; });
}

bool Replicator::is_overloaded() const {
  const Log::Reader reader = host_.log().reader();
  return reader.gaps().count(applied_, reader.first_missing()) > settings_.backlog_max;
}

ServiceStatus Replicator::status() const {
  const bool is_stuck =
      has_slow_call() ||
      (applying_since_ && host_.scheduler().now() - *applying_since_ > settings_.stuck_after);
  return {.next = applied_,
          .is_ready = !is_searching_ && !is_stuck && applied_ > ready_after_ && !is_suspended() &&
                      !awaits_identity(),
          .snapshot = snapshot_.mark,
          .snapshot_bytes = snapshot_.sum.size,
          .sessions = sessions_,
          .name = std::string(info_.name),
          .oldest = info_.oldest,
          .newest = info_.newest,
          .version = context_.version,
          .compares = true,
          .differs = differs_ || is_split_ || (failed_.lacks_votes && !skipped_),
          .is_suspended = is_suspended()};
}

std::string Replicator::digest() const {
  std::string out;
  const auto add = [&](std::initializer_list<std::uint64_t> numbers) {
    for (const std::uint64_t number : numbers)
      put_varint(number, out);
  };
  add({applied_.value,
       ready_after_.value,
       follower_.position().value,
       answers_.history(),
       command_bytes_});
  add({is_searching_, searched_.value, has_taken_over_, is_writing_snapshot_, has_spooled_});
  for (const auto& one : {std::optional(snapshot_),
                          unfinished_,
                          saved_ ? std::optional(saved_->snapshot) : std::nullopt}) {
    add({one.has_value()});
    if (one) add({one->mark.value, one->sum.checksum, one->vote.history, one->command_bytes});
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
