#include "protocol/service/log_applier.h"

#include <algorithm>
#include <utility>

namespace holdfast::protocol_service {
namespace {

using RecordKind = ServiceRecord::Kind;

// A service may log this many lines in a second, each of this size.
constexpr std::size_t kLinesPerSecondMax = 100;
constexpr std::size_t kLineBytesMax = 2000;

}  // namespace

void LogApplier::run() {
  LogCursor& cursor = uses_.cursor;
  while (true) {
    Follower::Batch batch = cursor.next();
    if (batch.kind == Follower::Kind::kTruncated) {
      uses_.search.begin(batch.next);
    } else if (cursor.is_searching()) {
      uses_.search.take(batch);
    } else {
      cursor.begin_batch();
      follow(std::move(batch));
      cursor.end_batch();
    }
    cursor.advanced().notify_all();
    uses_.writer.free_spool();
  }
}

void LogApplier::follow(Follower::Batch batch) {
  std::vector<Entry> commands;
  for (Entry& entry : batch.entries) {
    const ServiceRecord record = uses_.cursor.read(entry);
    const Position origin = record.origin.value_or(entry.position);
    const bool is_command = record.kind == RecordKind::kCommand || record.kind == RecordKind::kTick;
    if ((is_command || record.kind == RecordKind::kMark) && uses_.identity.is_too_old())
      return uses_.search.pass_over(entry.position);
    if (!is_command) {
      if (record.kind != RecordKind::kPiece) apply(std::exchange(commands, {}), entry.position);
      if (!take_record(record, entry)) return;
    } else if (!uses_.comparison.skips(record, origin, uses_.snapshots.latest().vote.at)) {
      uses_.comparison.add_position(origin);
      uses_.snapshots.add_command(entry);
      commands.push_back(std::move(entry));
    }
  }
  apply(std::move(commands), batch.next);
}

// Handles an entry that is not a command.  Returns false if it has started a search for a snapshot.
bool LogApplier::take_record(const ServiceRecord& record, const Entry& entry) {
  const Position origin = record.origin.value_or(entry.position);
  if (uses_.snapshots.completes(record, entry.position)) return take_end(record);
  if (record.kind == RecordKind::kIdentity) {
    if (!uses_.snapshots.is_new_log()) uses_.identity.note_raise(entry.position);
    uses_.identity.take(record, entry.position);
    uses_.comparison.add_position(origin);
  } else if (record.kind == RecordKind::kResume) {
    uses_.identity.note_resume(entry.stamp.time_ms);
    uses_.comparison.add_position(origin);
  } else if (record.kind == RecordKind::kCheck) {
    if (const auto positions = uses_.comparison.pass_check(record, origin))
      uses_.comparison.note_difference(*positions, "a check in the log");
    uses_.exchange.send();
  } else if (record.kind == RecordKind::kMark && uses_.writer.awaits_state()) {
    uses_.writer.save();
  } else if (record.kind == RecordKind::kMark && uses_.comparison.hashes_state() &&
             entry.position != uses_.snapshots.latest().mark) {
    uses_.snapshots.note_state(uses_.worker.hash_state());
    uses_.exchange.send();
  }
  return true;
}

// Handles the end record of a complete snapshot, and compares the snapshot with this machine's
// state at its mark.  They differ if they are based on different commands (after a rescue or a
// skipped command), or have different answers or saved values.  This machine then starts to restore
// the snapshot, and the result is false.
bool LogApplier::take_end(const ServiceRecord& end) {
  HOLDFAST_REQUIRE(end.kind == RecordKind::kEnd && uses_.snapshots.unfinished());
  AnswerComparison& comparison = uses_.comparison;
  const ServiceVote own = uses_.snapshots.unfinished()->vote;
  const bool has_same_commands = end.history == own.history;
  const bool is_same =
      end.answers == own.answers && (end.state == own.state || end.state == 0 || own.state == 0);
  if (has_same_commands && !is_same)
    comparison.note_difference(comparison.answers().unagreed_upto(own.at.previous()),
                               "a snapshot in the log");
  if (!has_same_commands || !is_same) {
    setup_.reach(Point::kSnapshotDiffers);
    uses_.search.begin(uses_.snapshots.unfinished()->mark);
    return false;
  }
  uses_.snapshots.adopt();
  comparison.adopt(end, own);
  return true;
}

void LogApplier::apply(std::vector<Entry> commands, Position next) {
  if (!commands.empty()) {
    for (auto& [given, hash, lines] : uses_.worker.apply(std::move(commands))) {
      if (given.position >= logged_upto_) log_lines(given.position, lines);
      uses_.feed.add(given.position, given.result.events);
      uses_.comparison.add_answer(std::move(given), hash);
    }
    setup_.surroundings.changed();
  }
  uses_.cursor.advance(next);
  logged_upto_ = std::max(logged_upto_, next);
  uses_.results.prune(next);
}

void LogApplier::log_lines(Position position, const std::vector<std::string>& lines) {
  for (const std::string& line : lines) {
    if (const Instant now = setup_.now(); now >= lines_until_) {
      lines_until_ = now + Duration::seconds(1);
      lines_ = 0;
    }
    if (++lines_ > kLinesPerSecondMax + 1) return;
    const bool is_last = lines_ > kLinesPerSecondMax;
    setup_.say(Level::kInfo,
               "service_says",
               {{"position", std::to_string(position.value)},
                {"text",
                 is_last ? "(further lines of this second are left out)"
                         : line.substr(0, kLineBytesMax)}});
  }
}

}  // namespace holdfast::protocol_service
