// The work of the coordinator: ticks, snapshots and truncation.

#include <algorithm>
#include <utility>

#include "protocol/service/replicated/replicator.h"

namespace holdfast::protocol_service {
namespace {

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
  // Ticks go on while a large snapshot is appended.
  Fiber ticking = scheduler.spawn([this] {
    while (has_tick_) {
      host_.scheduler().sleep_for(
          std::max(settings_.options.tick_interval, Duration::milliseconds(1)));
      tick();
    }
  });
  const AtScopeEnd stop_ticking([&] { ticking.cancel(); });
  for (Instant next_attempt;; scheduler.sleep_for(settings_.check_interval)) {
    // A coordinator without the service may have truncated the snapshot.  Then the state exists
    // only in memory.
    const bool is_lost = host_.log().reader().beginning() > snapshot_.mark;
    const bool is_due =
        is_lost || command_bytes_ - snapshot_.command_bytes >=
                       std::max(settings_.options.snapshot_after_bytes, snapshot_.sum.size);
    if (is_due && scheduler.now() >= next_attempt && surroundings_.time() && !write_snapshot())
      next_attempt = scheduler.now() + settings_.retry_interval;
    // An earlier coordinator may have left this undone, or a hold may have moved.
    truncate();
  }
}

// Waits until all entries of earlier coordinators are applied, so that the next mark is our own.
void Replicator::take_over() {
  has_taken_over_ = false;
  const LogImage& image = host_.node().image();
  const Position begin = image.begin().position;
  const Position end = image.first_missing(Position{});
  // A coordinator has the whole log, so a search that has read all of it has failed.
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
  // The save of an attempt that was cancelled may have ended late.
  if (!saved_ || saved_->snapshot.mark != *mark) return false;
  const Saved saved = *saved_;
  if (const std::string error = append_pieces(writer, saved); !error.empty()) {
    say(Level::kWarning,
        "snapshot_failed",
        {{"why", error}, {"next", "the log grows until a later attempt succeeds"}});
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

// One piece is in flight at a time, so commands keep their share.  Returns an error text, or "".
std::string Replicator::append_pieces(Log::Writer& writer, const Saved& saved) {
  if (!saved.error.empty()) return saved.error;
  for (std::size_t index = 0; index < saved.pieces; ++index) {
    const auto [piece, error] = *work([index](ServiceWorkspace& workspace) {
      std::string bytes = workspace.outgoing.get(index);
      return StateResult<std::pair<std::string, std::string>>(
          tl::in_place, std::move(bytes), workspace.outgoing.error());
    });
    if (!error.empty()) return error;
    host_.moment("before_snapshot_piece");
    if (!append(writer, {.kind = ServiceRecord::Kind::kPiece, .bytes = piece}))
      return "this member no longer appends: it has lost its role, or its disk is nearly full";
  }
  return "";
}

std::optional<Position> Replicator::append(Log::Writer& writer, const ServiceRecord& record) {
  // The time is unknown for a moment when the members' clocks have not been read.
  const Instant deadline = host_.scheduler().now() + settings_.retry_interval;
  std::optional<EntryTime> time = surroundings_.time();
  for (; !time && host_.scheduler().now() < deadline; time = surroundings_.time())
    host_.scheduler().sleep_for(settings_.check_interval);
  if (!time) return std::nullopt;
  const WriteResult written = writer.append_timed(*time, encode_service_record(record));
  return written.ok() ? std::optional(written.position) : std::nullopt;
}

bool Replicator::truncate() {
  // There is no wait between the look at the holds and the write.
  Position to = std::min(snapshot_.mark, surroundings_.pinned().value_or(Position::max()));
  const MemberListPtr& list = host_.node().members().list();
  if (const Retention::Hold* const hold = list ? list->retention.lowest_hold() : nullptr)
    to = std::min(to, hold->from);
  if (to <= host_.log().reader().beginning()) return true;
  host_.moment("before_truncation");
  return host_.log().current_writer().truncate(to).ok();
}

bool Replicator::tick() {
  const std::optional<EntryTime> time = may_lead() ? surroundings_.time() : std::nullopt;
  if (!time) return false;
  const Leader leader = *work([now = Leader(time->ms)](ServiceWorkspace& workspace) mutable {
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
  // tick() may have taken long.
  const std::optional<EntryTime> now = may_lead() ? surroundings_.time() : std::nullopt;
  if (!now) return false;
  const WriteResult last =
      host_.log().current_writer().append_many(*now, std::move(entries)).back();
  return last.ok() && await_applied(last.position, Instant::never());
}

}  // namespace holdfast::protocol_service
