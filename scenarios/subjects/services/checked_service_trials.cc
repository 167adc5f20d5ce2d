// The part of CheckedService that tries the calls which production may make in any state, but which
// a short run rarely has at the right moment.  Only the later release is tried, because the program
// of the earlier one cannot be corrected any more.

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "protocol/env/hash.h"

#include "scenarios/subjects/machines/conditions.h"
#include "scenarios/subjects/machines/hosted_run.h"
#include "scenarios/subjects/machines/story.h"
#include "scenarios/subjects/services/checked_service.h"
#include "scenarios/subjects/services/damaged_commands.h"
#include "scenarios/subjects/services/failing_allocation.h"

namespace holdfast::testing {
namespace {

constexpr std::uint64_t kDamagedCopies = 8;
// Each costly trial is made after only one command in this many.
constexpr std::uint64_t kLongCommandOneIn = 256;
constexpr std::uint64_t kLongQuestionOneIn = 64;
constexpr std::uint64_t kLackOfMemoryOneIn = 4;
// A rehearsal (see rehearse()) gets a time that is this much later than the real call's, so that
// the day, hour, minute, second and millisecond all differ.
constexpr std::uint64_t kRehearsalMs = 90'061'001;
constexpr std::uint64_t kRehearsalPositions = 1'000'003;
constexpr std::size_t kTickCommandsMax = 4;
constexpr std::size_t kRequestBytesShown = 240;
constexpr std::string_view kRestoredPair = "an object, and a new one that was restored from it,";

std::uint64_t seed_of(const AppliedCommand& command, std::uint64_t number) {
  return mix(mix(command.time_ms, hash_bytes(command.bytes)), command.position + number);
}

// Returns a time of up to 19 hours, with the same chance for each power of 2.
std::uint64_t some_delay_ms(std::uint64_t seed) {
  const std::uint64_t power = std::uint64_t{1} << (seed % 26);
  return power + mix(seed, 1) % power;
}

std::string request_text(std::string_view bytes) {
  if (bytes.size() <= 4 * kRequestBytesShown) return in_quotes(bytes, kRequestBytesShown);
  return fmt::format("{} ({} bytes)", in_quotes(bytes), bytes.size());
}

// Returns the damaged copy of `applied` with this number, from 1 to kDamagedCopies.
std::string damaged_copy(const AppliedCommand& applied, std::string_view other, std::uint64_t i) {
  const std::uint64_t seed = seed_of(applied, i);
  auto larger = i == kDamagedCopies ? with_larger_number(applied.bytes, seed) : std::nullopt;
  return larger ? std::move(*larger) : damaged_command(applied.bytes, other, seed);
}

// Returns a copy of `like` that has these `bytes` and comes from a client.  A client can send any
// bytes, also those that tick() submits.
AppliedCommand of_client(AppliedCommand like, std::string bytes) {
  like.bytes = std::move(bytes);
  like.client = std::max<std::uint64_t>(like.client, 1);
  return like;
}

Leader leader_at(const AppliedCommand& last, std::uint64_t later_ms) {
  return Leader(last.time_ms + later_ms, last.version, last.resumed_ms);
}

}  // namespace

// Gives an earlier command to another object.  That has no effect on the objects that are compared,
// unless the class keeps state in a static variable.  Exceptions are ignored here, because
// try_bad_commands() reports them.
void CheckedService::disturb(const AppliedCommand& like) const {
  if (commands_.empty() || release_ == Release::kEarlier || !service_.gets_bad_requests()) return;
  const AppliedCommand old = of_client(like, commands_[seed_of(like, 0) % commands_.size()].bytes);
  observer_.serves(like.client, "apply() of the repeated command " + in_quotes(old.bytes));
  if (const std::unique_ptr<UserObject> other = copy_of_model())
    thrown_by([&] { other->apply(command_of(old)); });
}

// Calls `body` with a copy of the model, which is then thrown away (see Observer::rehearses).
// Exceptions are ignored here, because other trials report them.
void CheckedService::rehearse(const std::string& call,
                              const std::function<void(UserObject&)>& body) const {
  observer_.serves(0, call);
  thrown_by([&] {
    UserObject other(type_of(service_, release_));
    saved(model()).restore_into(other);
    body(other);
  });
}

void CheckedService::rehearse_apply(const AppliedCommand& applied) const {
  if (!observer_.rehearses) return;
  const bool damages = service_.gets_bad_requests() && release_ == Release::kLater;
  for (std::uint64_t i = damages ? 0 : kDamagedCopies; i <= kDamagedCopies; ++i) {
    AppliedCommand other =
        i == kDamagedCopies ? applied : of_client(applied, damaged_copy(applied, "", i + 1));
    other.time_ms += kRehearsalMs;
    other.position += kRehearsalPositions;
    rehearse("apply() of " + request_text(other.bytes),
             [&](UserObject& object) { object.apply(command_of(other)); });
  }
}

void CheckedService::rehearse_query(const std::string& question) const {
  if (!observer_.rehearses || !service_.gets_bad_requests() || release_ != Release::kLater) return;
  const std::string other = damaged_command(question, "", commands_.size());
  rehearse("query() of " + request_text(other), [&](UserObject& object) { object.query(other); });
}

void CheckedService::rehearse_tick(const Leader& like) const {
  if (!observer_.rehearses) return;
  Leader leader(like.time_ms() + kRehearsalMs, like.version(), like.resumed_ms());
  rehearse("tick()", [&](UserObject& object) { object.tick(leader); });
}

// Returns true if a very long request is to be tried after `command`, which is so for one command
// in `one_in`.  The model checker gets none, because it applies each command thousands of times.
bool CheckedService::stretches(const AppliedCommand& command, std::uint64_t one_in) const {
  return service_.gets_bad_requests() && !observer_.invents_time &&
         mix(seed_of(command, 0), one_in) % one_in == 0;
}

// Restores an object from `state`, applies `applied` and saves the object, while one allocation
// fails.  The class is allowed to throw, because a member then stops, which is safe.  It is a
// violation if the class goes on and gets another result than with enough memory.
void CheckedService::try_lack_of_memory(const SavedValues& state,
                                        const AppliedCommand& applied) const {
  const std::uint64_t seed = mix(seed_of(applied, 0), kLackOfMemoryOneIn);
  if (release_ == Release::kEarlier || seed % kLackOfMemoryOneIn != 0) return;
  constexpr std::size_t kRestore = 0;
  constexpr std::size_t kApply = 1;
  constexpr std::size_t kSave = 2;
  const std::array<std::string, 3> calls{"restore() before " + in_quotes(applied.bytes),
                                         "apply() of " + in_quotes(applied.bytes),
                                         "save() after " + in_quotes(applied.bytes)};
  const auto step = [&](std::size_t number, UserObject& object, Effect& effect) {
    if (number == kRestore) state.restore_into(object);
    if (number == kApply) effect = output_of(object, applied);
    if (number == kSave) effect.state = saved(object);
  };
  UserObject first(service_.type);
  Effect expected;
  std::array<std::uint64_t, calls.size()> allocations{};
  const auto count = [&] {
    for (std::size_t i = 0; i < calls.size(); ++i)
      allocations[i] = allocations_of([&] { step(i, first, expected); });
  };
  // If the state cannot be restored, this trial is skipped, because other checks report that.
  if (thrown_by(count)) return;
  for (std::size_t failing = 0; failing < calls.size(); ++failing) {
    if (allocations[failing] == 0) continue;
    const std::uint64_t number = 1 + mix(seed, failing) % allocations[failing];
    const std::string call = fmt::format(
        "{}, whose allocation {} of {} fails", calls[failing], number, allocations[failing]);
    observer_.serves(applied.client, call);
    auto object = std::make_unique<UserObject>(service_.type);
    Effect effect;
    Ending ending = Ending::kReturns;
    for (std::size_t i = 0; i < calls.size() && ending == Ending::kReturns; ++i) {
      // After a restore() with a failed allocation, apply() is left out, because the command could
      // overwrite what restore() has lost, and so hide the loss.
      if (failing == kRestore && i == kApply) continue;
      ending =
          with_failing_allocation(i == failing ? number : 0, [&] { step(i, *object, effect); });
    }
    if (ending == Ending::kTerminates) std::ignore = object.release();
    if (ending == Ending::kReturns &&
        differ(kPassesBadAlloc,
               call + ", does not throw: an object with enough memory, and this one,",
               failing == kRestore ? Effect{"", state} : expected,
               effect))
      return;
  }
}

// Sometimes asks a very long question.  query() is allowed to throw, but it must not crash, for
// example by overflowing the stack.
void CheckedService::try_long_question(const UserObject& copy,
                                       const AppliedCommand& last,
                                       const std::string& when) const {
  if (!stretches(last, kLongQuestionOneIn)) return;
  const std::string question = stretched_command(questions_for(last)[1], seed_of(last, 4));
  observer_.serves(last.client, fmt::format("query() of {} {}", request_text(question), when));
  thrown_by([&] { copy.query(question); });
}

// Tries an old command and damaged copies of `applied` in the place of `applied`.  `state` is the
// state that the model of the later release had before `applied`.
void CheckedService::try_bad_commands(const SavedValues& state,
                                      const AppliedCommand& applied) const {
  if (!service_.gets_bad_requests()) return;
  const auto survives = [&](std::string_view kind, std::string bytes) {
    const std::string call = fmt::format("apply() of the {} command {}", kind, request_text(bytes));
    return try_command(state, of_client(applied, std::move(bytes)), kSurvives, call);
  };
  for (std::uint64_t i = 0; i <= kDamagedCopies; ++i) {
    const std::string& other = commands_[seed_of(applied, i) % commands_.size()].bytes;
    if (!(i == 0 ? survives("repeated", other)
                 : survives("damaged", damaged_copy(applied, other, i))))
      return;
  }
  if (stretches(applied, kLongCommandOneIn))
    survives("damaged", stretched_command(applied.bytes, seed_of(applied, 5)));
}

// Applies `command` to new objects with `state`.  An exception violates `property`.  Returns false
// after a violation.
bool CheckedService::try_command(const SavedValues& state,
                                 const AppliedCommand& command,
                                 std::string_view property,
                                 const std::string& call) const {
  UserObject clean(service_.type);
  UserObject dirty(service_.type, UserObject::Memory::kDirty);
  const auto restore_both = [&] {
    state.restore_into(clean);
    state.restore_into(dirty);
  };
  // If the state cannot be restored, this trial is skipped, because other checks report that.
  if (thrown_by(restore_both)) return false;
  observer_.serves(command.client, call);
  const std::string after = "after " + call;
  std::string failure;
  bool is_applied = false;
  try {
    const Effect effect = effect_of(clean, command);
    const Effect other = effect_of(dirty, command);
    is_applied = true;
    if (differ(kDeterministic, after + ", two objects with the same state", effect, other))
      return false;
    return effect.state == state || try_sequel(clean, command, property, after);
  } catch (const CallFailed& failed) {
    failure = !is_applied && call.starts_with(failed.function)
                  ? call + " throws " + in_quotes(failed.what(), kRequestBytesShown)
                  : after + ", " + failed.text();
  } catch (const std::runtime_error& error) {
    failure = after + ", restore() fails: " + error.what();
  }
  observer_.object(property, failure, Site::here());
  return false;
}

// The trial command `last` has left `object` in a state that the run itself does not reach.  This
// calls the class's other functions in that state, and compares their results with those of an
// object that was restored from it.  Returns false after a violation.
bool CheckedService::try_sequel(UserObject& object,
                                const AppliedCommand& last,
                                std::string_view property,
                                const std::string& after) const {
  const SavedValues state = saved(object);
  UserObject restored(service_.type);
  state.restore_into(restored);
  if (differ(kRestores,
             fmt::format("{}, {}", after, kRestoredPair),
             {"", state},
             {"", saved(restored)}))
    return false;
  ServiceMetrics metrics;
  object.report(metrics);
  object.check_state();
  std::vector<std::string> questions = questions_for(last);
  questions.resize(std::min<std::size_t>(questions.size(), 2));
  if (readings_differ(kRestores,
                      after,
                      kRestoredPair,
                      readings_of(object, questions, last, after),
                      readings_of(restored, questions, last, after)))
    return false;
  if (!service_.gets_bad_requests()) return true;
  AppliedCommand next = of_client(last, commands_[seed_of(last, 2) % commands_.size()].bytes);
  ++next.position;
  const std::uint64_t seed = seed_of(last, 3);
  const std::uint64_t later_ms =
      std::array{std::uint64_t{0}, kDayMs, some_delay_ms(seed / 3)}[seed % 3];
  next.time_ms += later_ms;
  const std::string call =
      fmt::format("apply() of {} {} ms {}", in_quotes(next.bytes), later_ms, after);
  observer_.serves(last.client, call);
  Effect effect;
  if (const auto thrown = thrown_by([&] { effect = output_of(object, next); })) {
    observer_.object(
        property, call + " throws " + in_quotes(*thrown, kRequestBytesShown), Site::here());
    return false;
  }
  effect.state = saved(object);
  return !differ(
      kRestores, fmt::format("in {}, {}", call, kRestoredPair), effect, effect_of(restored, next));
}

// Returns the clients' latest question, an earlier one, and damaged copies.
std::vector<std::string> CheckedService::questions_for(const AppliedCommand& last) const {
  std::vector<std::string> questions;
  if (const auto* const asked = observer_.questions; asked != nullptr && !asked->empty())
    questions = {asked->back(), (*asked)[seed_of(last, 1) % asked->size()]};
  if (!service_.gets_bad_requests()) return questions;
  // If the test's clients have asked nothing, two substitutes are tried and damaged instead.
  if (questions.empty()) questions = {"", last.bytes};
  for (const std::uint64_t i : {0, 1})
    questions.push_back(damaged_command(questions[i], last.bytes, seed_of(last, i)));
  return questions;
}

// Returns the results of query() for each question, of dump(), and of tick() at several times.  An
// exception of query() counts as a result, because in production it only fails that query.
std::vector<CheckedService::Reading> CheckedService::readings_of(
    UserObject& object,
    const std::vector<std::string>& questions,
    const AppliedCommand& last,
    const std::string& when) const {
  std::vector<Reading> readings;
  for (const std::string& question : questions) {
    Reading& reading = readings.emplace_back();
    reading.call = "query() of " + request_text(question);
    observer_.serves(last.client, reading.call + " " + when);
    if (thrown_by([&] { reading.result = object.query(question); }))
      reading.result = "(an exception)";
  }
  if (service_.type.has_dump) {
    observer_.serves(last.client, "dump() " + when);
    Dump dump;
    object.dump(dump);
    // A consumer reads one dump only, so the order may differ, as that of an unordered container.
    std::ranges::sort(dump.events);
    Reading& reading = readings.emplace_back(Reading{"dump()", ""});
    for (const std::string& event : dump.events)
      reading.result += (reading.result.empty() ? "" : ", ") + event;
  }
  // tick() is tried at random times too, because a wrong deadline changes the result only at times
  // between the wrong deadline and the right one.
  const std::uint64_t seed = seed_of(last, 6);
  for (const std::uint64_t later_ms :
       {std::uint64_t{0}, kDayMs, some_delay_ms(seed), some_delay_ms(mix(seed, 2))}) {
    if (!service_.type.has_tick) break;
    Reading& reading = readings.emplace_back();
    reading.call = "tick()";
    if (later_ms != 0)
      reading.call += later_ms == kDayMs ? " a day later" : fmt::format(" {} ms later", later_ms);
    observer_.serves(last.client, reading.call + " " + when);
    Leader leader = leader_at(last, later_ms);
    object.tick(leader);
    for (const std::string& command : leader.commands())
      reading.result += (reading.result.empty() ? "" : ", ") + command;
  }
  return readings;
}

// Like differ(), for the results of the same calls.  `who` describes the two objects.
bool CheckedService::readings_differ(std::string_view property,
                                     const std::string& when,
                                     std::string_view who,
                                     const std::vector<Reading>& one,
                                     const std::vector<Reading>& other) const {
  const auto [first, second] =
      std::ranges::mismatch(one, other, {}, &Reading::result, &Reading::result);
  return first != one.end() && differ(property,
                                      fmt::format("{}, in {}, {}", when, first->call, who),
                                      {first->result},
                                      {second->result});
}

// Checks that query() and tick() leave the state unchanged, and give the same results when they are
// repeated.  They must also give these results on `copy`, an object restored from the model.
void CheckedService::try_readings(UserObject& copy,
                                  const AppliedCommand& last,
                                  const std::string& when) {
  const std::vector<std::string> questions = questions_for(last);
  const SavedValues before = saved(served_);
  const std::vector<Reading> first = readings_of(served_, questions, last, when);
  if (differ(kReadsOnly,
             when + ", before and after query() and tick(), the calls of save()",
             {"", before},
             {"", saved(served_)}))
    return;
  disturb(last);
  const std::vector<Reading> second = readings_of(served_, questions, last, when);
  if (!readings_differ(kDeterministic, when, "two calls of one object", first, second))
    readings_differ(
        kRestores, when, kRestoredPair, first, readings_of(copy, questions, last, when));
}

// Checks that report() gives valid metrics, throws nothing and leaves the state unchanged.  The
// metrics of `copy` are not compared with the original's, because they need not be part of the
// state.
void CheckedService::try_reports(const UserObject& copy,
                                 const AppliedCommand& last,
                                 const std::string& when) {
  observer_.serves(last.client, "report() " + when);
  const SavedValues before = saved(served_);
  ServiceMetrics metrics;
  std::string wrong;
  try {
    served_.report(metrics);
    wrong = metric_rules_.judge(std::exchange(metrics, {}));
    observer_.serves(last.client, "report() of an object that was restored " + when);
    copy.report(metrics);
  } catch (const CallFailed& failed) {
    wrong = failed.text();
  }
  if (!wrong.empty()) return observer_.object(kReports, when + ", " + wrong, Site::here());
  differ(kReadsOnly,
         "before and after report(), the calls of save()",
         {"", before},
         {"", saved(served_)});
}

// A run ends before most of a service's deadlines.  So this calls tick() as if a day had passed,
// and tries the commands that it submits.
void CheckedService::try_later_tick(const AppliedCommand& last, const std::string& when) {
  Leader leader = leader_at(last, kDayMs);
  served_.tick(leader);
  AppliedCommand command{.position = last.position + 1,
                         .time_ms = leader.time_ms(),
                         .version = last.version,
                         .resumed_ms = last.resumed_ms};
  const std::span commands(leader.commands());
  for (const std::string& bytes : commands.first(std::min(commands.size(), kTickCommandsMax))) {
    command.bytes = bytes;
    const std::string call =
        fmt::format("apply() of {} (from tick(), a day {})", in_quotes(bytes), when);
    if (!try_command(saved(*later_), command, kKeepsRunning, call)) return;
  }
}

// Tries report(), query() and tick() in the present state.  They get the time and the version of
// the command `last`.  `when` describes the state for messages.
void CheckedService::try_other_calls(const AppliedCommand& last, const std::string& when) {
  if (release_ == Release::kEarlier) return;
  const std::unique_ptr<UserObject> copy = copy_of_model();
  if (copy == nullptr) return;
  if (service_.type.has_report) try_reports(*copy, last, when);
  try_readings(*copy, last, when);
  try_long_question(*copy, last, when);
  if (service_.type.has_tick && !commands_.empty()) try_later_tick(last, when);
}

}  // namespace holdfast::testing
