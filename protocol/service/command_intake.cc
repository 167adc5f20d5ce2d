#include "protocol/service/command_intake.h"

#include <algorithm>
#include <string>
#include <vector>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::protocol_service {
namespace {

Replicator::Submitted refused(const std::string& why) {
  return {{Outcome::kFailed, Failure::kBusy, {}},
          {},
          Failed{.kind = ErrorKind::kNotReady, .text = "nothing written: " + why}};
}

}  // namespace

// Returns true if the coordinator may append a command with this time.
bool CommandIntake::is_open(EntryTime time) const {
  if (!setup_.settings.is_automatic) return true;
  if (!uses_.lead.may_lead() || uses_.comparison.is_suspended() ||
      uses_.snapshots.awaits_identity() || uses_.identity.is_too_old())
    return false;
  // A request that has waited carries an old time, but the log would raise its timestamp to that of
  // the last entry.  So the test for an outage uses the present time.
  if (const std::optional<EntryTime> now = setup_.surroundings.time(); now && now->ms > time.ms)
    time = *now;
  return !uses_.identity.is_known() || !uses_.outages.needs_resume_before(time);
}

// Returns the time for a new command, or nullopt if this member may not append one now.
std::optional<EntryTime> CommandIntake::time_if_open() const {
  const std::optional<EntryTime> time =
      uses_.lead.may_lead() ? setup_.surroundings.time() : std::nullopt;
  return time && is_open(*time) ? time : std::nullopt;
}

bool CommandIntake::is_named_by_skip(std::string_view command) const {
  return std::ranges::any_of(setup_.settings.skips, [&](const CommandSkip& skip) {
    return skip.hash == hash_bytes(command);
  });
}

std::optional<Failed> CommandIntake::refusal_of(std::string_view command) const {
  if (!is_named_by_skip(command)) return uses_.comparison.refusal();
  return Failed{.kind = ErrorKind::kBadRequest,
                .text =
                    "nothing written: this command has stopped the service before, and the flag "
                    "--skip refuses it; do not repeat it until the program is corrected"};
}

// If an earlier attempt of the same command is still in progress, the repeat waits for its result
// instead of appending again.  Otherwise, clients that time out while their appends are queued
// would make that queue ever longer.
CommandIntake::Submitted CommandIntake::submit(Log::Writer& writer,
                                               const ServiceRecord& command,
                                               EntryTime time,
                                               Instant deadline) {
  if (command.key == IdempotencyKey{} || !setup_.settings.is_automatic)
    return submit_once(writer, command, time, deadline);
  const std::pair key(command.key.client, command.key.sequence);
  const std::uint64_t hash = hash_bytes(command.bytes);
  for (auto found = attempts_.find(key); found != attempts_.end(); found = attempts_.find(key)) {
    const std::shared_ptr<const OpenAttempt> first = found->second;
    setup_.reach(Point::kAttemptShared);
    if (!uses_.cursor.advanced().await_until(deadline, [&] { return first->ended.has_value(); }))
      return refused("an earlier attempt is still being written; retry");
    // An answer holds for the repeat too.  Any other result depends on `after`, so it is shared
    // only if both attempts have the same `after`.
    const std::optional<CommandResult>& result = first->ended->result;
    if (result && first->hash == hash &&
        (result->kind == CommandResult::Kind::kAnswered || first->after == command.after))
      return *first->ended;
  }
  const auto own = attempts_[key] = std::make_shared<OpenAttempt>(OpenAttempt{hash, command.after});
  own->ended = submit_once(writer, command, time, deadline);
  attempts_.erase(key);
  if (own.use_count() > 1) uses_.cursor.advanced().notify_all();
  return *own->ended;
}

CommandIntake::Submitted CommandIntake::submit_once(Log::Writer& writer,
                                                    const ServiceRecord& command,
                                                    EntryTime time,
                                                    Instant deadline) {
  HOLDFAST_REQUIRE(command.kind == ServiceRecord::Kind::kCommand, command.kind);
  LogCursor& cursor = uses_.cursor;
  bool may_append = false;
  const auto may_go_on = [&] {
    may_append = is_open(time);
    return may_append || uses_.comparison.is_suspended() || !setup_.coordinates();
  };
  if (!cursor.advanced().await_until(deadline, may_go_on)) {
    const std::string why = uses_.identity_writer.trouble();
    return refused("the coordinator's service takes no commands now; " +
                   (why.empty() ? "retry" : why));
  }
  if (auto refusal = refusal_of(command.bytes))
    return {{Outcome::kFailed, Failure::kBusy, {}}, {}, std::move(refusal)};
  if (!may_append) return {{Outcome::kFailed, Failure::kNotElected, {}}};
  // The call is registered before the append, because the command may be applied before the append
  // returns.
  const CommandResults::Waiter waiting(uses_.results, cursor.applied());
  const std::optional<Position> copy = uses_.results.late_copy_of(command, cursor.applied());
  if (copy) setup_.reach(Point::kLateCopyAwaited);
  ServiceRecord stored = command;
  if (!uses_.identity.is_known()) stored.caller = {};
  const Instant began = setup_.now();
  Submitted submitted{copy ? WriteResult{Outcome::kOk, Failure::kNone, *copy}
                           : writer.append_timed(time, encode_service_record(stored))};
  if (!submitted.written.ok()) return submitted;
  const Position position = submitted.written.position;
  // On a slow link the append may have used up the time.  The service then still gets an eighth of
  // that time, so that the client need not send the command again.
  const Instant now = setup_.now();
  if (!cursor.await_applied(position, std::max(deadline, now + (now - began) / 8))) {
    // A command that is not applied in time is remembered, so that a retry waits for the same
    // entry.  The exception is an invalid `after` (the client's position that must lie below the
    // entry): a retry may correct that, and then needs an entry of its own.
    if (command.key != IdempotencyKey{} && command.after.value_or(Position{}) < position)
      uses_.results.note_late(command, position);
    return submitted;
  }
  submitted.result = uses_.results.find(position);
  // A suspended service answers no client.
  HOLDFAST_CHECK(!submitted.result || !uses_.comparison.is_suspended(), position);
  // `copy` is set if this call retries a command that timed out earlier.  Its result is then kept,
  // because several retries may wait for it.
  if (!copy) uses_.results.drop(position);
  setup_.host.moment("before_answer");
  return submitted;
}

void CommandIntake::check_state(Activity activity) const {
  for (const auto& [key, attempt] : attempts_)
    HOLDFAST_CHECK(!attempt->ended && attempt.use_count() > 1, key.first, key.second);
  if (activity == Activity::kIdle)
    HOLDFAST_CHECK(attempts_.empty() && uses_.results.waiters() == 0, attempts_.size());
}

bool CommandIntake::tick() {
  const std::optional<EntryTime> time = time_if_open();
  if (!time) return false;
  Leader now(time->ms, uses_.identity.context().version, uses_.identity.context().resumed_ms);
  const Leader leader =
      *uses_.worker.run(ServiceCall::kTick, [now](ServiceWorkspace& workspace) mutable {
        return workspace.state.tick(now).map([&] { return std::move(now); });
      });
  std::vector<KeyedEntry> entries;
  for (const std::string& command : leader.commands()) {
    if (is_named_by_skip(command)) continue;
    entries.push_back(
        {encode_service_record({.kind = ServiceRecord::Kind::kTick, .bytes = command}), {}});
    if (entries.back().bytes->size() <= setup_.host.node().options().entry_bytes_max) continue;
    setup_.fail("tick() submitted a command of " + std::to_string(command.size()) + " bytes",
                "submit smaller commands, or raise entry_bytes_max on all machines");
  }
  if (entries.empty()) return true;
  // Whether this member still coordinates, and the time, are checked again, because the service's
  // tick() may have taken long.
  const std::optional<EntryTime> later = time_if_open();
  if (!later || leader.resumed_ms() != uses_.identity.context().resumed_ms) return false;
  const WriteResult last =
      setup_.host.log().current_writer().append_many(*later, std::move(entries)).back();
  return last.ok() && uses_.cursor.await_applied(last.position, Instant::never());
}

}  // namespace holdfast::protocol_service
