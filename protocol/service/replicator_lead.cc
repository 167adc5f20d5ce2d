// The part of Replicator that runs only at the coordinator: periodic calls of the service's tick(),
// snapshots and truncation.

#include <algorithm>
#include <utility>

#include "protocol/replica/member_lists.h"
#include "protocol/service/replicator.h"
#include "protocol/text/units.h"

namespace holdfast::protocol_service {
namespace {

// The longest pause between two attempts at a snapshot that lacks room or votes, in multiples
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
  Fiber checking = scheduler.spawn([this] {
    for (;; host_.scheduler().sleep_for(settings_.check_interval)) {
      if (is_suspended()) continue;
      append_identity();
      note_working();
      advanced_.notify_all();
      append_resume();
      append_check();
    }
  });
  const AtScopeEnd stop_both([&] {
    ticking.cancel();
    checking.cancel();
    has_taken_over_ = false;
  });
  for (;; scheduler.sleep_for(settings_.check_interval)) {
    if (is_snapshot_due() && surroundings_.time() && !write_snapshot())
      attempted_at_ = scheduler.now();
    // The log is truncated even without a new snapshot, because an earlier coordinator may not have
    // done so, or a reader may since have moved or removed its hold (its claim against truncation).
    truncate();
  }
}

bool Replicator::is_wanted() const {
  return wanted_ && snapshot_.mark <= wanted_->after &&
         (is_writing_snapshot_ || host_.scheduler().now() < wanted_->until);
}

bool Replicator::is_accepted() const {
  return is_wanted() && wanted_->is_accepted;
}

// Returns the position from which on other members may have given other answers than this one.
Position Replicator::first_unagreed() const {
  return differs_ ? differs_->first : skipped_.value_or(answers_.unagreed_upto(applied_).first);
}

std::string Replicator::refusal_of_accepting() const {
  const std::string from = std::to_string(first_unagreed().value);
  return "this member's state may contradict answers that clients have got from position " + from +
         " on. To keep them, accept the member that has given them; if all are suspended, first "
         "start one with the program that has. To give them up, add --discard-from " +
         from;
}

bool Replicator::is_snapshot_due() const {
  if (awaits_identity() || context_.version < info_.oldest) return false;
  if (is_accepted()) return true;
  if (differs_) return false;
  if (skipped_) {
    const auto has_skipped = [](const ServiceReport& report) {
      return report.standing == ServiceReport::Standing::kSkipped;
    };
    return !is_pausing() && reports_.failing(voters(), has_skipped).empty();
  }
  if (is_wanted()) return true;
  if (is_pausing()) return false;
  // An earlier coordinator that does not run the replicated service may have truncated the log past
  // the start of the latest snapshot.  The service's state then exists only in memory, so a new
  // snapshot is due at once.
  if (host_.log().reader().beginning() > needs_from()) return true;
  if (is_split_) return false;
  return raised_at_ > snapshot_.mark ||
         command_bytes_ - snapshot_.command_bytes >=
             std::max(settings_.options.snapshot_after_bytes, snapshot_.sum.size);
}

std::optional<Failed> Replicator::administer(const ServiceRequest& request, Instant deadline) {
  if (request.purpose == ServiceRequest::Purpose::kRaiseVersion)
    return raise_version(request.version, deadline);
  const auto is_done = [&] { return snapshot_.mark > request.after; };
  const bool accepts = request.purpose == ServiceRequest::Purpose::kAccept;
  const auto refuse = [](ErrorKind kind, const std::string& why) {
    return Failed{.kind = kind, .text = "there is no new snapshot: " + why};
  };
  if (request.after > host_.log().reader().first_missing())
    return refuse(ErrorKind::kNotReady, "this member is behind; retry");
  if (is_done()) return std::nullopt;
  if (!accepts && is_suspended()) return refuse(ErrorKind::kChangeRefused, trouble());
  if (is_suspended() && request.discards_from != first_unagreed())
    return refuse(ErrorKind::kChangeRefused, refusal_of_accepting());
  const Instant until = deadline + settings_.retry_interval;
  wanted_ = accepts || !is_accepted()
                ? WantedSnapshot{request.after, accepts, until, request.discards_from}
                : WantedSnapshot{request.after, true, until, wanted_->discards_from};
  const auto has_ended = [&] { return is_done() || !wanted_ || !host_.node().coordinating(); };
  if (!advanced_.await_until(deadline, has_ended))
    return refuse(ErrorKind::kDeadline, "it is being written, or waits for the members' votes");
  if (is_done()) return std::nullopt;
  if (!wanted_) return refuse(ErrorKind::kChangeRefused, trouble_with_snapshots());
  Failed failed = refuse(ErrorKind::kNotCoordinator, "this member does not coordinate");
  failed.coordinator = host_.node().coordinator();
  return failed;
}

// Returns true during the pause after a failed snapshot.  Commands wait while the state is saved,
// so the pause doubles as long as the last snapshot would still not fit on the disk, or lacked
// votes.  Attempts never stop, because the state may have shrunk.
bool Replicator::is_pausing() const {
  if (!attempted_at_) return false;
  const bool will_fail = missing_for(failed_.needed_bytes) > 0 || failed_.is_lasting;
  const std::int64_t doublings = will_fail ? std::min<std::int64_t>(failed_.count - 1, 32) : 0;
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
  const Log::Reader reader = host_.log().reader();
  const Position begin = reader.beginning();
  const Position end = reader.first_missing();
  // A coordinator has the whole log.  So if the search for a snapshot has read all of it, the log
  // has none.
  const auto lacks_snapshot = [&] {
    return is_searching_ && searched_ >= end && reader.beginning() == begin;
  };
  advanced_.await([&] { return (!is_searching_ && applied_ >= end) || lacks_snapshot(); });
  if (is_searching_ && has_passed_over_) {
    fail("the log has no snapshot of version " + std::to_string(info_.oldest) +
             " or later of the service, and this program supports no earlier one",
         "start a program that supports the earlier version too, run `holdfast upgrade --finish`, "
         "and wait for a snapshot");
  }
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
  return !is_suspended() && !awaits_identity() && write_snapshot() && truncate();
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
  std::optional<Setback> setback = saved.setback ? saved.setback : await_votes(saved.snapshot);
  if (!setback) setback = lack_of_room_at_quorum(saved.snapshot.sum.size);
  if (!setback) setback = append_pieces(writer, saved);
  if (setback) {
    note_setback(*setback, saved);
    return false;
  }
  host_.moment("before_snapshot_end");
  const Snapshot& snapshot = saved.snapshot;
  const std::optional<Position> end = append(writer, end_of(snapshot));
  if (!end || !await_applied(*end, Instant::never())) return false;
  host_.note("wrote the snapshot at position " + std::to_string(mark->value));
  say(Level::kInfo,
      "snapshot_written",
      {{"position", std::to_string(mark->value)}, {"bytes", std::to_string(snapshot.sum.size)}});
  return true;
}

// Waits until a quorum has the same answers and state at the snapshot's mark.  If the operator has
// declared this member's state right (is_accepted()), less is needed: it is enough that all who
// disagree are suspended, because those answer no client.
std::optional<Replicator::Setback> Replicator::await_votes(const Snapshot& snapshot) {
  using Result = ServiceReports::Result;
  const bool is_lost = host_.log().reader().beginning() > needs_from();
  if (!is_suspended() && (!snapshot.context || is_lost)) return std::nullopt;
  for (; may_lead(); host_.scheduler().sleep_for(settings_.check_interval / 4)) {
    if (is_accepted() && wanted_->discards_from == first_unagreed()) return std::nullopt;
    if (differs_) break;
    ServiceReport own = own_report();
    own.mark = snapshot.vote;
    const Result votes = reports_.count(voters(), own, &ServiceReport::mark);
    if (votes == Result::kAgreed) return std::nullopt;
    if (votes == Result::kOpen) continue;
    if (votes == Result::kOutvoted)
      note_difference(answers_.unagreed_upto(own.mark.at.previous()), "a quorum");
    if (is_accepted() && !is_suspended() && reports_.is_unopposed(voters(), own.mark))
      return std::nullopt;
    break;
  }
  if (!may_lead()) return Setback{"this member no longer coordinates"};
  return Setback{
      .why = is_accepted()
                 ? refusal_of_accepting()
                 : "the members' answers or states differ at position " +
                       std::to_string(snapshot.mark.value) +
                       "; choose a member with `holdfast service snapshot --accept MEMBER`",
      .lacks_votes = true,
      .is_lasting = true};
}

ServiceRecord Replicator::end_of(const Snapshot& snapshot) const {
  ServiceRecord end{.kind = ServiceRecord::Kind::kEnd,
                    .mark = snapshot.mark,
                    .size = snapshot.sum.size,
                    .checksum = snapshot.sum.checksum,
                    .history = snapshot.vote.history};
  if (!snapshot.context) return end;
  end.bytes = log_name_;
  end.version = snapshot.context->version;
  end.answers = snapshot.vote.answers;
  end.state = snapshot.vote.state;
  end.resumed_ms = snapshot.context->resumed_ms;
  return end;
}

void Replicator::note_setback(const Setback& setback, const Saved& saved) {
  const bool lacks_room = setback.missing_bytes > 0;
  failed_ = {.count = failed_.count + 1,
             .needed_bytes = lacks_room ? kSnapshotCopies * saved.snapshot.sum.size : 0,
             .why = lacks_room ? "" : setback.why,
             .lacks_votes = setback.lacks_votes,
             .is_lasting = setback.is_lasting};
  wanted_.reset();
  const std::string remedy = lacks_room ? "free that much space on this disk; " : "";
  say(Level::kWarning,
      "snapshot_failed",
      {{"why", setback.why},
       {"missing_bytes", std::to_string(setback.missing_bytes)},
       {"next", remedy + "the log grows until a later attempt succeeds"}});
}

// Fails unless a quorum of members has `bytes` of free disk space.  A member without a recent
// report counts as having enough.
std::optional<Replicator::Setback> Replicator::lack_of_room_at_quorum(std::uint64_t bytes) const {
  const ServiceReports::Voters all = voters();
  std::vector<NodeId> lacking;
  for (const NodeId id : all.members.members) {
    const ServiceReport* const report = reports_.of(id, all.now);
    if (report != nullptr && report->room < bytes) lacking.push_back(id);
  }
  if (all.members.quorum().reached(all.members.members.size() - lacking.size()))
    return std::nullopt;
  return Setback{.why = "it needs " + size_text(bytes) +
                        " free above store.reserve at the members " + to_text(lacking),
                 .is_lasting = true};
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

bool Replicator::append_and_apply(const ServiceRecord& record) {
  Log::Writer writer = host_.log().current_writer();
  const std::optional<Position> position = append(writer, record);
  return position && await_applied(*position, Instant::never());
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
  if (!time || !is_open(*time)) return false;
  Leader now(time->ms, context_.version, context_.resumed_ms);
  const Leader leader = *work(ServiceCall::kTick, [now](ServiceWorkspace& workspace) mutable {
    return workspace.state.tick(now).map([&] { return std::move(now); });
  });
  std::vector<KeyedEntry> entries;
  for (const std::string& command : leader.commands()) {
    if (is_named_by_skip(command)) continue;
    entries.push_back(
        {encode_service_record({.kind = ServiceRecord::Kind::kTick, .bytes = command}), {}});
    if (entries.back().bytes->size() <= host_.node().options().entry_bytes_max) continue;
    fail("tick() submitted a command of " + std::to_string(command.size()) + " bytes",
         "submit smaller commands, or raise entry_bytes_max on all machines");
  }
  if (entries.empty()) return true;
  // Whether this member still coordinates, and the time, are checked again, because the service's
  // tick() may have taken long.
  const std::optional<EntryTime> later = may_lead() ? surroundings_.time() : std::nullopt;
  if (!later || !is_open(*later) || leader.resumed_ms() != context_.resumed_ms) return false;
  const WriteResult last =
      host_.log().current_writer().append_many(*later, std::move(entries)).back();
  return last.ok() && await_applied(last.position, Instant::never());
}

}  // namespace holdfast::protocol_service
