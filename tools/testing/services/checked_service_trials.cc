// The part of CheckedService that tries the calls which production may make in any state, but which
// a short run rarely has at the right moment.  Only the later release is tried, because the program
// of the earlier one cannot be corrected any more.

#include <algorithm>
#include <optional>
#include <ranges>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>

#include "protocol/env/hash.h"

#include "tools/testing/machines/conditions.h"
#include "tools/testing/machines/hosted_run.h"
#include "tools/testing/machines/story.h"
#include "tools/testing/services/checked_service.h"
#include "tools/testing/services/damaged_commands.h"

namespace holdfast::testing {
namespace {

constexpr std::uint64_t kDamagedCopies = 8;
constexpr std::size_t kTickCommandsMax = 4;
constexpr std::size_t kRequestBytesShown = 240;
constexpr std::string_view kRestoredPair = "an object, and a new one that was restored from it,";

std::uint64_t seed_of(const AppliedCommand& command, std::uint64_t number) {
  return mix(mix(command.time_ms, hash_bytes(command.bytes)), command.position + number);
}

// Returns a command with the time of `like` that a client sends.  A client can send any bytes, also
// those that tick() submits.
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
// unless the class keeps state in a static variable.  try_bad_commands() reports exceptions.
void CheckedService::disturb(const AppliedCommand& like) const {
  if (commands_.empty() || release_ == Release::kEarlier || !service_.gets_bad_requests()) return;
  const AppliedCommand old = of_client(like, commands_[seed_of(like, 0) % commands_.size()].bytes);
  observer_.serves(like.client, "apply() of the repeated command " + in_quotes(old.bytes));
  if (const std::unique_ptr<UserObject> other = copy_of_model())
    thrown_by([&] { other->apply(command_of(old)); });
}

// `state` is that of the later model before `applied`.
void CheckedService::try_bad_commands(const SavedValues& state,
                                      const AppliedCommand& applied) const {
  if (!service_.gets_bad_requests()) return;
  for (std::uint64_t i = 0; i <= kDamagedCopies; ++i) {
    const std::uint64_t seed = seed_of(applied, i);
    const std::string& other = commands_[seed % commands_.size()].bytes;
    const AppliedCommand bad =
        of_client(applied, i == 0 ? other : damaged_command(applied.bytes, other, seed));
    const std::string call = fmt::format("apply() of the {} command {}",
                                         i == 0 ? "repeated" : "damaged",
                                         in_quotes(bad.bytes, kRequestBytesShown));
    if (!try_command(state, bad, kSurvives, call)) return;
  }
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
  // Other checks report that a state cannot be restored.
  if (thrown_by(restore_both)) return false;
  observer_.serves(command.client, call);
  const std::string after = "after " + call;
  std::string failure;
  bool is_applied = false;
  try {
    const Effect effect{clean.apply(command_of(command)), saved(clean)};
    const Effect other{dirty.apply(command_of(command)), saved(dirty)};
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

// `last` has left `object` in a state that the run does not have.  This calls the other functions
// in that state, and compares them with those of a restored object.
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
  std::vector<std::string> questions = questions_for(last);
  questions.resize(std::min<std::size_t>(questions.size(), 1));
  if (readings_differ(kRestores,
                      after,
                      kRestoredPair,
                      readings_of(object, questions, last, after),
                      readings_of(restored, questions, last, after)))
    return false;
  if (!service_.gets_bad_requests()) return true;
  AppliedCommand next = of_client(last, commands_[seed_of(last, 2) % commands_.size()].bytes);
  ++next.position;
  const bool is_late = seed_of(last, 3) % 2 == 0;
  next.time_ms += is_late ? kDayMs : 0;
  const std::string call =
      fmt::format("apply() of {} {}{}", in_quotes(next.bytes), is_late ? "a day " : "", after);
  observer_.serves(last.client, call);
  Effect effect;
  if (const auto thrown = thrown_by([&] { effect.answer = object.apply(command_of(next)); })) {
    observer_.object(
        property, call + " throws " + in_quotes(*thrown, kRequestBytesShown), Site::here());
    return false;
  }
  effect.state = saved(object);
  return !differ(kRestores,
                 fmt::format("in {}, {}", call, kRestoredPair),
                 effect,
                 {restored.apply(command_of(next)), saved(restored)});
}

// Returns the clients' latest question, an earlier one, and damaged copies.
std::vector<std::string> CheckedService::questions_for(const AppliedCommand& last) const {
  std::vector<std::string> questions;
  if (const auto* const asked = observer_.questions; asked != nullptr && !asked->empty())
    questions = {asked->back(), (*asked)[seed_of(last, 1) % asked->size()]};
  if (!service_.gets_bad_requests()) return questions;
  // A test may have no questions at all.
  if (questions.empty()) questions = {"", last.bytes};
  for (const std::uint64_t i : {0, 1})
    questions.push_back(damaged_command(questions[i], last.bytes, seed_of(last, i)));
  return questions;
}

// An exception of query() is one of its results, because in production it only fails that query.
std::vector<CheckedService::Reading> CheckedService::readings_of(
    UserObject& object,
    const std::vector<std::string>& questions,
    const AppliedCommand& last,
    const std::string& when) const {
  std::vector<Reading> readings;
  for (const std::string& question : questions) {
    Reading& reading = readings.emplace_back();
    reading.call = "query() of " + in_quotes(question, kRequestBytesShown);
    observer_.serves(last.client, reading.call + " " + when);
    if (thrown_by([&] { reading.result = object.query(question); }))
      reading.result = "(an exception)";
  }
  for (const std::uint64_t later_ms : {std::uint64_t{0}, kDayMs}) {
    if (!service_.type.has_tick) break;
    Reading& reading = readings.emplace_back();
    reading.call = later_ms == 0 ? "tick()" : "tick() a day later";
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

// `copy` is restored from the model.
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

// The metrics of two objects may differ, because they need not be part of the state.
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

// A run is too short for most deadlines, so their commands are tried here.
void CheckedService::try_later_tick(const AppliedCommand& last, const std::string& when) {
  Leader leader = leader_at(last, kDayMs);
  served_.tick(leader);
  AppliedCommand command{.position = last.position + 1,
                         .time_ms = leader.time_ms(),
                         .version = last.version,
                         .resumed_ms = last.resumed_ms};
  for (const std::string& bytes : leader.commands() | std::views::take(kTickCommandsMax)) {
    command.bytes = bytes;
    const std::string call =
        fmt::format("apply() of {} (from tick(), a day {})", in_quotes(bytes), when);
    if (!try_command(saved(*later_), command, kKeepsRunning, call)) return;
  }
}

// `last` gives the time and the version, and `when` describes the state.
void CheckedService::try_other_calls(const AppliedCommand& last, const std::string& when) {
  if (release_ == Release::kEarlier) return;
  const std::unique_ptr<UserObject> copy = copy_of_model();
  if (copy == nullptr) return;
  if (service_.type.has_report) try_reports(*copy, last, when);
  try_readings(*copy, last, when);
  if (service_.type.has_tick && !commands_.empty()) try_later_tick(last, when);
}

}  // namespace holdfast::testing
