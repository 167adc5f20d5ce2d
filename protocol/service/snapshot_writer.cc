#include "protocol/service/snapshot_writer.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/env/at_scope_end.h"
#include "protocol/env/check.h"

#include "protocol/replica/member_lists.h"
#include "protocol/text/units.h"

namespace holdfast::protocol_service {
namespace {

// A snapshot needs room twice: in the temporary file, and in the log.
constexpr std::uint64_t kSnapshotCopies = 2;

}  // namespace

void SnapshotWriter::run() {
  for (;; setup_.host.scheduler().sleep_for(setup_.settings.check_interval)) {
    if (is_due() && setup_.surroundings.time() && !write()) uses_.pause.note_attempt();
    // The log is truncated even without a new snapshot, because an earlier coordinator may not have
    // done so, or a reader may since have moved or removed its hold (its claim against truncation).
    truncate();
  }
}

bool SnapshotWriter::is_wanted() const {
  return wanted_ && uses_.snapshots.latest().mark <= wanted_->after &&
         (is_writing() || setup_.now() < wanted_->until);
}

std::string SnapshotWriter::refusal_of_accepting() const {
  const std::string from = std::to_string(first_unagreed().value);
  return "this member's state may contradict answers that clients have got from position " + from +
         " on. To keep them, accept the member that has given them; if all are suspended, first "
         "start one with the program that has. To give them up, add --discard-from " +
         from;
}

bool SnapshotWriter::is_due() const {
  if (uses_.snapshots.awaits_identity() || uses_.identity.is_too_old()) return false;
  if (is_accepted()) return true;
  if (uses_.comparison.differs()) return false;
  if (uses_.comparison.skipped()) {
    const auto has_skipped = [](const ServiceReport& report) {
      return report.standing == ServiceReport::Standing::kSkipped;
    };
    return !uses_.pause.is_pausing() && uses_.reports.failing(setup_.voters(), has_skipped).empty();
  }
  if (is_wanted()) return true;
  if (uses_.pause.is_pausing()) return false;
  // An earlier coordinator that does not run the replicated service may have truncated the log past
  // the start of the latest snapshot.  The service's state then exists only in memory, so a new
  // snapshot is due at once.
  if (uses_.snapshots.is_lost()) return true;
  if (uses_.comparison.is_split()) return false;
  const LogSnapshot& latest = uses_.snapshots.latest();
  return uses_.identity.raised_at() > latest.mark ||
         uses_.snapshots.command_bytes() - latest.command_bytes >=
             std::max(setup_.settings.options.snapshot_after_bytes, latest.sum.size);
}

std::optional<Failed> SnapshotWriter::administer(const ServiceRequest& request,
                                                 Instant deadline,
                                                 const std::function<std::string()>& trouble) {
  const auto is_done = [&] { return uses_.snapshots.latest().mark > request.after; };
  const bool accepts = request.purpose == ServiceRequest::Purpose::kAccept;
  const auto refuse = [](ErrorKind kind, const std::string& why) {
    return Failed{.kind = kind, .text = "there is no new snapshot: " + why};
  };
  if (request.after > setup_.reader().first_missing())
    return refuse(ErrorKind::kNotReady, "this member is behind; retry");
  if (is_done()) return std::nullopt;
  if (!accepts && uses_.comparison.is_suspended())
    return refuse(ErrorKind::kChangeRefused, trouble());
  if (uses_.comparison.is_suspended() && request.discards_from != first_unagreed())
    return refuse(ErrorKind::kChangeRefused, refusal_of_accepting());
  const Instant until = deadline + setup_.settings.retry_interval;
  wanted_ = accepts || !is_accepted() ? Wanted{request.after, accepts, until, request.discards_from}
                                      : Wanted{request.after, true, until, wanted_->discards_from};
  const auto has_ended = [&] { return is_done() || !wanted_ || !setup_.coordinates(); };
  if (!uses_.cursor.advanced().await_until(deadline, has_ended))
    return refuse(ErrorKind::kDeadline, "it is being written, or waits for the members' votes");
  if (is_done()) return std::nullopt;
  if (!wanted_) return refuse(ErrorKind::kChangeRefused, uses_.pause.trouble());
  Failed failed = refuse(ErrorKind::kNotCoordinator, "this member does not coordinate");
  failed.coordinator = setup_.host.node().coordinator();
  return failed;
}

bool SnapshotWriter::write() {
  if (!uses_.lead.may_lead() || is_writing()) return false;
  stage_ = Stage::kWriting;
  saved_.reset();
  const AtScopeEnd end_writing([this] { stage_ = Stage::kIdle; });
  Log::Writer writer = setup_.host.log().current_writer();
  const std::optional<Position> mark =
      uses_.lead.append(writer, {.kind = ServiceRecord::Kind::kMark});
  if (!mark || !uses_.cursor.await_applied(*mark, Instant::never())) return false;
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
  setup_.host.moment("before_snapshot_end");
  const LogSnapshot& snapshot = saved.snapshot;
  const std::optional<Position> end = uses_.lead.append(writer, end_of(snapshot));
  if (!end || !uses_.cursor.await_applied(*end, Instant::never())) return false;
  setup_.host.note("wrote the snapshot at position " + std::to_string(mark->value));
  setup_.say(
      Level::kInfo,
      "snapshot_written",
      {{"position", std::to_string(mark->value)}, {"bytes", std::to_string(snapshot.sum.size)}});
  return true;
}

void SnapshotWriter::save() {
  HOLDFAST_REQUIRE(awaits_state());
  HOLDFAST_REQUIRE(!uses_.cursor.is_searching() && uses_.snapshots.unfinished());
  const std::size_t entry_bytes = setup_.host.node().options().entry_bytes_max;
  const std::size_t room = std::max(entry_bytes, kRecordOverheadBytes + 1) - kRecordOverheadBytes;
  const std::uint64_t free = setup_.free_bytes();
  outgoing_ = Outgoing::kFilled;
  auto job = [snapshot = *uses_.snapshots.unfinished(),
              events = std::make_shared<const KeptEvents>(uses_.feed.kept()),
              first = setup_.settings.piece_bytes,
              room,
              free](ServiceWorkspace& workspace) mutable {
    Spool::Place place = workspace.place;
    place.bytes_max = free / kSnapshotCopies;
    Spool& spool = workspace.outgoing = Spool(std::move(place));
    SpoolSink sink(spool, first, std::min(kPieceBytesMax, room));
    return workspace.state.save(&sink, *events).map([&](std::uint64_t state) {
      sink.finish();
      snapshot.vote.state = state;
      snapshot.sum = spool.sum();
      if (spool.error().empty()) return Saved{snapshot, spool.pieces()};
      const std::uint64_t needed = kSnapshotCopies * snapshot.sum.size;
      return Saved{snapshot, 0, Setback{spool.error(), needed - std::min(needed, free)}};
    });
  };
  saved_ = *uses_.worker.run(ServiceCall::kSave, job);
  uses_.snapshots.note_saved(saved_->snapshot);
}

void SnapshotWriter::check_state() const {
  HOLDFAST_CHECK(!is_writing() || !saved_ || has_spooled());
  HOLDFAST_CHECK(!saved_ || saved_->setback || saved_->snapshot.vote.state != 0);
}

void SnapshotWriter::free_spool() {
  if (is_writing() || !has_spooled()) return;
  outgoing_ = Outgoing::kEmpty;
  uses_.worker.run(ServiceCall::kSpool, [](ServiceWorkspace& workspace) {
    workspace.outgoing = Spool();
    return StateResult<>();
  });
}

// Waits until a quorum has the same answers and state at the snapshot's mark.  If the operator has
// declared this member's state right (is_accepted()), less is needed: it is enough that all who
// disagree are suspended, because those answer no client.
std::optional<SnapshotWriter::Setback> SnapshotWriter::await_votes(const LogSnapshot& snapshot) {
  using Result = ServiceReports::Result;
  AnswerComparison& comparison = uses_.comparison;
  const bool is_lost = uses_.snapshots.is_lost();
  if (!comparison.is_suspended() && (!snapshot.context || is_lost)) return std::nullopt;
  for (; uses_.lead.may_lead();
       setup_.host.scheduler().sleep_for(setup_.settings.check_interval / 4)) {
    if (is_accepted() && wanted_->discards_from == first_unagreed()) return std::nullopt;
    if (comparison.differs()) break;
    ServiceReport own = uses_.exchange.own_report();
    own.mark = snapshot.vote;
    const Result votes = uses_.reports.count(setup_.voters(), own, &ServiceReport::mark);
    if (votes == Result::kAgreed) return std::nullopt;
    if (votes == Result::kOpen) continue;
    if (votes == Result::kOutvoted)
      comparison.note_difference(comparison.answers().unagreed_upto(own.mark.at.previous()),
                                 "a quorum");
    if (is_accepted() && !comparison.is_suspended() &&
        uses_.reports.is_unopposed(setup_.voters(), own.mark))
      return std::nullopt;
    break;
  }
  if (!uses_.lead.may_lead()) return Setback{"this member no longer coordinates"};
  return Setback{
      .why = is_accepted()
                 ? refusal_of_accepting()
                 : "the members' answers or states differ at position " +
                       std::to_string(snapshot.mark.value) +
                       "; choose a member with `holdfast service snapshot --accept MEMBER`",
      .lacks_votes = true,
      .is_lasting = true};
}

ServiceRecord SnapshotWriter::end_of(const LogSnapshot& snapshot) const {
  HOLDFAST_REQUIRE(snapshot.sum.size > 0, snapshot.mark);
  ServiceRecord end{.kind = ServiceRecord::Kind::kEnd,
                    .mark = snapshot.mark,
                    .size = snapshot.sum.size,
                    .checksum = snapshot.sum.checksum,
                    .history = snapshot.vote.history};
  if (!snapshot.context) return end;
  end.bytes = uses_.identity.name();
  end.version = snapshot.context->version;
  end.answers = snapshot.vote.answers;
  end.state = snapshot.vote.state;
  end.resumed_ms = snapshot.context->resumed_ms;
  return end;
}

void SnapshotWriter::note_setback(const Setback& setback, const Saved& saved) {
  const bool lacks_room = setback.missing_bytes > 0;
  uses_.pause.note_failure(
      {.needed_bytes = lacks_room ? kSnapshotCopies * saved.snapshot.sum.size : 0,
       .why = lacks_room ? "" : setback.why,
       .lacks_votes = setback.lacks_votes,
       .is_lasting = setback.is_lasting});
  wanted_.reset();
  const std::string remedy = lacks_room ? "free that much space on this disk; " : "";
  setup_.say(Level::kWarning,
             "snapshot_failed",
             {{"why", setback.why},
              {"missing_bytes", std::to_string(setback.missing_bytes)},
              {"next", remedy + "the log grows until a later attempt succeeds"}});
}

// Fails unless a quorum of members has `bytes` of free disk space.  A member without a recent
// report counts as having enough.
std::optional<SnapshotWriter::Setback> SnapshotWriter::lack_of_room_at_quorum(
    std::uint64_t bytes) const {
  const ServiceReports::Voters all = setup_.voters();
  std::vector<NodeId> lacking;
  for (const NodeId id : all.members.members) {
    const ServiceReport* const report = uses_.reports.of(id, all.now);
    if (report != nullptr && report->room < bytes) lacking.push_back(id);
  }
  if (all.members.quorum().reached(all.members.members.size() - lacking.size()))
    return std::nullopt;
  return Setback{.why = "it needs " + size_text(bytes) +
                        " free above store.reserve at the members " + to_text(lacking),
                 .is_lasting = true};
}

// Only one piece is in flight at a time, so that the snapshot does not crowd out commands.
std::optional<SnapshotWriter::Setback> SnapshotWriter::append_pieces(Log::Writer& writer,
                                                                     const Saved& saved) {
  HOLDFAST_CHECK(is_writing() && has_spooled());
  std::uint64_t left = saved.snapshot.sum.size;
  for (std::size_t index = 0; index < saved.pieces; ++index) {
    // The room is checked for each piece, because commands and other programs use disk space
    // meanwhile.
    if (const std::uint64_t missing = setup_.missing_for(left); missing > 0)
      return Setback{"the rest of the snapshot does not fit", missing};
    const auto [piece, error] =
        *uses_.worker.run(ServiceCall::kSpool, [index](ServiceWorkspace& workspace) {
          std::string bytes = workspace.outgoing.get(index);
          return StateResult<std::pair<std::string, std::string>>(
              tl::in_place, std::move(bytes), workspace.outgoing.error());
        });
    if (!error.empty()) return Setback{error};
    left -= piece.size();
    setup_.host.moment("before_snapshot_piece");
    if (!uses_.lead.append(writer, {.kind = ServiceRecord::Kind::kPiece, .bytes = piece}))
      return Setback{"this member no longer appends: it has lost its role, or its disk is low"};
  }
  return std::nullopt;
}

bool SnapshotWriter::truncate() {
  // The fiber must not wait between reading the holds (readers' claims against truncation) and the
  // write, or it could miss a new hold.
  const LogSnapshot& latest = uses_.snapshots.latest();
  Position to = std::min(latest.mark, setup_.surroundings.pinned().value_or(Position::max()));
  const MemberListPtr& list = setup_.host.node().members().list();
  if (const Retention::Hold* const hold = list ? list->retention.lowest_hold() : nullptr)
    to = std::min(to, hold->from);
  // No snapshot contains the plain entries, which clients appended directly and not as commands.
  // So only an operator or a retention limit may delete them.
  if (const auto plain = uses_.cursor.plain_entries()) to = std::min(to, plain->first);
  if (to <= setup_.reader().beginning()) return true;
  setup_.host.moment("before_truncation");
  return setup_.host.log().current_writer().truncate(to).ok();
}

}  // namespace holdfast::protocol_service
