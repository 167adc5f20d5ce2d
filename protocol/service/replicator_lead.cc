// The part of Replicator that runs only at the coordinator: periodic calls of the service's tick(),
// snapshots and truncation.

#include <algorithm>
#include <utility>

#include "protocol/service/replicator.h"

namespace holdfast::protocol_service {
namespace {

// The longest pause between two attempts at a snapshot that does not fit on the disk, in multiples
// of `retry_interval`.
constexpr std::int64_t kPauseIntervalsMax = 60;

// Runs a function at the end of a scope, also when a cancelled fiber unwinds through it.
class AtScopeEnd {
 public:
  explicit AtScopeEnd(std::function<void()> function) : function_(std::move(function)) {}

  ~AtScopeEnd() { function_(); }

  AtScopeEnd(const AtScopeEnd&) = delete;
  AtScopeEnd& operator=(const AtScopeEnd&) = delete;

 private:
  const std::function<void()> function_;
};

}  // namespace

void Replicator::lead() {
  take_over();
  if (!settings_.is_automatic) return;
  Scheduler& scheduler = host_.scheduler();
  // The periodic calls of the service's tick() have their own fiber, so that they go on while a
  // large snapshot is appended.
  Fiber ticking = scheduler.spawn([this] {
    while (has_tick_) {
      host_.scheduler().sleep_for(
          std::max(settings_.options.tick_interval, Duration::milliseconds(1)));
      tick();
    }
  });
  const AtScopeEnd stop_ticking([&] { ticking.cancel(); });
  for (;; scheduler.sleep_for(settings_.check_interval)) {
    // An earlier coordinator that does not run the replicated service may have truncated the log
    // past the start of the latest snapshot.  The service's state then exists only in memory, so a
    // new snapshot is due at once.
    const bool is_lost = host_.log().reader().beginning() > snapshot_.mark;
    const bool is_due =
        is_lost || command_bytes_ - snapshot_.command_bytes >=
                       std::max(settings_.options.snapshot_after_bytes, snapshot_.sum.size);
    if (is_due && !is_pausing() && surroundings_.time() && !write_snapshot())
      attempted_at_ = scheduler.now();
    // The log is truncated even without a new snapshot, because an earlier coordinator may not have
    // done so, or a reader may have released positions that it kept from being truncated.
    truncate();
  }
}

// Returns true during the pause after a failed snapshot.  Commands wait while the state is saved,
// so the pause doubles as long as the last snapshot would still not fit on the disk.  Attempts
// never stop, because the state may have shrunk.
bool Replicator::is_pausing() const {
  if (!attempted_at_) return false;
  const bool lacks_room = missing_for(failed_.needed_bytes) > 0;
  const std::int64_t doublings = lacks_room ? std::min<std::int64_t>(failed_.count - 1, 32) : 0;
  const std::int64_t intervals = std::min(std::int64_t{1} << doublings, kPauseIntervalsMax);
  return host_.scheduler().now() < *attempted_at_ + settings_.retry_interval * intervals;
}

std::uint64_t Replicator::missing_for(std::uint64_t bytes) const {
  const std::int64_t room = surroundings_.room();
  const auto wanted = static_cast<std::int64_t>(bytes);
  return bytes > 0 && wanted > room ? static_cast<std::uint64_t>(wanted - room) : 0;
}

// Waits until all entries of earlier coordinators are applied, so that the next entry that begins a
// snapshot (a mark) is this member's own.
void Replicator::take_over() {
  has_taken_over_ = false;
  const LogImage& image = host_.node().image();
  const Position begin = image.begin().position;
  const Position end = image.first_missing(Position{});
  // A coordinator has the whole log.  So if the search for a snapshot has read all of it, the log
  // has none.
  const auto lacks_snapshot = [&] {
    return is_searching_ && searched_ >= end && image.begin().position == begin;
  };
  advanced_.await([&] { return (!is_searching_ && applied_ >= end) || lacks_snapshot(); });
  if (is_searching_) {
    fail("the log begins at position " + std::to_string(begin.value) +
             ", and has no whole snapshot of a service",
         "restore a backup of this service, or begin with a new cluster");
  }
  has_taken_over_ = true;
}

bool Replicator::may_lead() const {
  return has_taken_over_ && host_.node().coordinating();
}

bool Replicator::compact() {
  return write_snapshot() && truncate();
}

bool Replicator::write_snapshot() {
  if (!may_lead() || is_writing_snapshot_) return false;
  is_writing_snapshot_ = true;
  saved_.reset();
  const AtScopeEnd end_writing([this] { is_writing_snapshot_ = false; });
  Log::Writer writer = host_.log().current_writer();
  const std::optional<Position> mark = append(writer, {.kind = ServiceRecord::Kind::kMark});
  if (!mark || !await_applied(*mark, Instant::never())) return false;
  // `saved_` holds the service's saved state.  This attempt at a snapshot fails if that state is
  // missing, or belongs to an earlier attempt that was cancelled while the state was being saved.
  if (!saved_ || saved_->snapshot.mark != *mark) return false;
  const Saved saved = *saved_;
  if (const auto setback = saved.setback ? saved.setback : append_pieces(writer, saved)) {
    note_setback(*setback, saved);
    return false;
  }
  host_.moment("before_snapshot_end");
  const Snapshot& snapshot = saved.snapshot;
  const std::optional<Position> end = append(writer,
                                             {.kind = ServiceRecord::Kind::kEnd,
                                              .mark = *mark,
                                              .size = snapshot.sum.size,
                                              .checksum = snapshot.sum.checksum,
                                              .history = snapshot.history});
  if (!end || !await_applied(*end, Instant::never())) return false;
  host_.note("wrote the snapshot at position " + std::to_string(mark->value));
  say(Level::kInfo,
      "snapshot_written",
      {{"position", std::to_string(mark->value)}, {"bytes", std::to_string(snapshot.sum.size)}});
  return true;
}

void Replicator::note_setback(const Setback& setback, const Saved& saved) {
  const bool lacks_room = setback.missing_bytes > 0;
  failed_ = {.count = failed_.count + 1,
             .needed_bytes = lacks_room ? kSnapshotCopies * saved.snapshot.sum.size : 0,
             .why = lacks_room ? "" : setback.why};
  const std::string remedy = lacks_room ? "free that much space on this disk; " : "";
  say(Level::kWarning,
      "snapshot_failed",
      {{"why", setback.why},
       {"missing_bytes", std::to_string(setback.missing_bytes)},
       {"next", remedy + "the log grows until a later attempt succeeds"}});
}

// Only one piece is in flight at a time, so that the snapshot does not crowd out commands.
std::optional<Replicator::Setback> Replicator::append_pieces(Log::Writer& writer,
                                                             const Saved& saved) {
  std::uint64_t left = saved.snapshot.sum.size;
  for (std::size_t index = 0; index < saved.pieces; ++index) {
    // The room is checked for each piece, because commands and other programs use disk space
    // meanwhile.
    if (const std::uint64_t missing = missing_for(left); missing > 0)
      return Setback{"the rest of the snapshot does not fit", missing};
    const auto [piece, error] = *work(ServiceCall::kSpool, [index](ServiceWorkspace& workspace) {
      std::string bytes = workspace.outgoing.get(index);
      return StateResult<std::pair<std::string, std::string>>(
          tl::in_place, std::move(bytes), workspace.outgoing.error());
    });
    if (!error.empty()) return Setback{error};
    left -= piece.size();
    host_.moment("before_snapshot_piece");
    if (!append(writer, {.kind = ServiceRecord::Kind::kPiece, .bytes = piece}))
      return Setback{"this member no longer appends: it has lost its role, or its disk is low"};
  }
  return std::nullopt;
}

std::optional<Position> Replicator::append(Log::Writer& writer, const ServiceRecord& record) {
  // The record needs a timestamp, which is unknown until the members' clocks have been read.  The
  // append waits up to `retry_interval` for that, and otherwise fails.
  const Instant deadline = host_.scheduler().now() + settings_.retry_interval;
  std::optional<EntryTime> time = surroundings_.time();
  for (; !time && host_.scheduler().now() < deadline; time = surroundings_.time())
    host_.scheduler().sleep_for(settings_.check_interval);
  if (!time) return std::nullopt;
  const WriteResult written = writer.append_timed(*time, encode_service_record(record));
  return written.ok() ? std::optional(written.position) : std::nullopt;
}

bool Replicator::truncate() {
  // The fiber must not wait between reading the holds (readers' claims against truncation) and the
  // write, or it could miss a new hold.
  Position to = std::min(snapshot_.mark, surroundings_.pinned().value_or(Position::max()));
  const MemberListPtr& list = host_.node().members().list();
  if (const Retention::Hold* const hold = list ? list->retention.lowest_hold() : nullptr)
    to = std::min(to, hold->from);
  // No snapshot contains the plain entries, which clients appended directly and not as commands.
  // So only an operator or a retention limit may delete them.
  if (const auto plain = plain_entries()) to = std::min(to, plain->first);
  if (to <= host_.log().reader().beginning()) return true;
  host_.moment("before_truncation");
  return host_.log().current_writer().truncate(to).ok();
}

bool Replicator::tick() {
  const std::optional<EntryTime> time = may_lead() ? surroundings_.time() : std::nullopt;
  if (!time) return false;
  const Leader leader =
      *work(ServiceCall::kTick, [now = Leader(time->ms)](ServiceWorkspace& workspace) mutable {
        return workspace.state.tick(now).map([&] { return std::move(now); });
      });
  std::vector<KeyedEntry> entries;
  for (const std::string& command : leader.commands()) {
    entries.push_back(
        {encode_service_record({.kind = ServiceRecord::Kind::kTick, .bytes = command}), {}});
    if (entries.back().bytes->size() <= host_.node().options().entry_bytes_max) continue;
    fail("tick() submitted a command of " + std::to_string(command.size()) + " bytes",
         "submit smaller commands, or raise entry_bytes_max on all machines");
  }
  if (entries.empty()) return true;
  // Whether this member still coordinates, and the time, are checked again, because the service's
  // tick() may have taken long.
  const std::optional<EntryTime> now = may_lead() ? surroundings_.time() : std::nullopt;
  if (!now) return false;
  const WriteResult last =
      host_.log().current_writer().append_many(*now, std::move(entries)).back();
  return last.ok() && await_applied(last.position, Instant::never());
}

}  // namespace holdfast::protocol_service
