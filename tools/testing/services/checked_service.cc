#include "tools/testing/services/checked_service.h"

#include <algorithm>
#include <charconv>
#include <exception>
#include <utility>

#include <fmt/format.h>

#include "tools/testing/machines/story.h"

namespace holdfast::testing {
namespace {

constexpr std::uint64_t kInventedStartMs = 1'800'000'000'000;
constexpr std::uint64_t kDayMs = 86'400'000;

Command command_of(const AppliedCommand& applied) {
  return {applied.bytes, applied.position, applied.time_ms, applied.client == 0};
}

Leader tick_of(ServiceObject& object, std::uint64_t time_ms) {
  Leader leader(time_ms);
  object.tick(leader);
  return leader;
}

std::string submitted_text(const Leader& leader) {
  std::string text;
  for (const std::string& command : leader.commands())
    text += (text.empty() ? "" : ", ") + in_quotes(command);
  return text.empty() ? "nothing" : text;
}

}  // namespace

std::string Tagged::encode() const {
  return fmt::format("{} {} {}", first, second, bytes);
}

Tagged Tagged::decode(std::string_view encoded) {
  Tagged tagged;
  const char* next = encoded.data();
  const char* const end = next + encoded.size();
  for (std::uint64_t* const number : {&tagged.first, &tagged.second}) {
    next = std::from_chars(next, end, *number).ptr;
    if (next != end) ++next;
  }
  tagged.bytes.assign(next, end);
  return tagged;
}

CheckedService::CheckedService(const ServiceDefinition& service, const Observer& observer)
    : service_(service),
      observer_(observer),
      served_(service.type.make()),
      model_(service.type.make()) {}

// Returns a new object restored from a snapshot of `model_`, the reference object that has applied
// every command.  Reports a violation and returns null if restore() throws, or if the copy saves
// another state.
std::unique_ptr<ServiceObject> CheckedService::copy_of_model() const {
  const SavedValues saved = saved_of(*model_);
  std::unique_ptr<ServiceObject> copy = service_.type.make();
  try {
    saved.restore_into(*copy);
  } catch (const std::exception& error) {
    observer_.object(kRestores, fmt::format("restore() fails: {}", error.what()), Site::here());
    return nullptr;
  }
  const std::string how = "an object, and a new one that was restored from it,";
  return differ(kRestores, how, {"", saved}, {"", saved_of(*copy)}) ? nullptr : std::move(copy);
}

// Reports a violation of `property` and returns true if two objects of the user's class gave
// different answers or saved different states.  `how` describes the two objects in the message.
bool CheckedService::differ(std::string_view property,
                            const std::string& how,
                            const Effect& one,
                            const Effect& other) const {
  std::string text;
  if (one.answer != other.answer) {
    text = fmt::format("{} answer {} and {}", how, in_quotes(one.answer), in_quotes(other.answer));
  } else if (one.state != other.state) {
    text = fmt::format("{} save {} and {}",
                       how,
                       one.state.text_beside(other.state),
                       other.state.text_beside(one.state));
  }
  if (text.empty()) return false;
  if (property == kDeterministic)
    text += "; look for a static variable, an address, or a field without an initial value";
  if (property == kRestores) text += "; look for a field that save() or restore() leaves out";
  observer_.object(property, text, Site::here());
  return true;
}

std::uint64_t CheckedService::last_time() const {
  return commands_.empty() ? kInventedStartMs - 1 : commands_.back().time_ms;
}

// Chooses the time to pass to the service's tick() in the model checker, which has no clock.
// Normally that is one day after the last command, when all deadlines should have passed.  While a
// command is in flight, it is the earliest time at which tick() submits as many commands as it
// would after that day.  The tick then falls on the moment at which a lease expires, which lets the
// search try the race between the expiry and a command that renews the lease.
std::uint64_t CheckedService::invented_time_of_tick() const {
  std::uint64_t early = last_time();
  std::uint64_t due = early + kDayMs;
  if (!observer_.has_open_command()) return due;
  const auto count_at = [&](std::uint64_t ms) { return tick_of(*served_, ms).commands().size(); };
  const std::size_t all = count_at(due);
  if (count_at(early) >= all) return due;
  while (early + 1 < due) {
    const std::uint64_t middle = early + (due - early) / 2;
    (count_at(middle) >= all ? due : early) = middle;
  }
  return due;
}

// Checks the user's invariants, also on `restored`, a copy restored from a snapshot.  If save()
// omits a field that only the invariants read, no command's answer would reveal that.
void CheckedService::check_conditions(const ServiceObject* restored) const {
  const AppliedCommand& last = commands_.back();
  for (const ServiceDefinition::Condition& condition : service_.conditions) {
    const bool holds = condition.holds(*model_, commands_);
    if (holds && (restored == nullptr || condition.holds(*restored, commands_))) continue;
    const std::string when = fmt::format("after {} -> {}; save() writes {}",
                                         in_quotes(last.bytes),
                                         in_quotes(last.answer),
                                         saved_of(*model_).text_beside({}));
    observer_.object(
        holds ? kRestores : condition.name,
        holds ? fmt::format("{} holds for an object, but not for one that was restored from it, {}",
                            condition.name,
                            when)
              : "the condition is false " + when,
        condition.site);
  }
}

std::string CheckedService::apply(const Command& command) {
  Tagged request = command.is_from_tick && !observer_.invents_time
                       ? Tagged{.bytes = std::string(command.bytes)}
                       : Tagged::decode(command.bytes);
  if (request.first == 0 && !command.is_from_tick) return Tagged{commands_.size()}.encode();
  const std::uint64_t invented_ms = command.is_from_tick
                                        ? std::max(last_time(), std::exchange(request.second, 0))
                                        : last_time() + 1;
  AppliedCommand applied{request.bytes,
                         command.position,
                         observer_.invents_time ? invented_ms : command.time_ms,
                         request.first,
                         request.second};
  observer_.serves(applied.client, "apply() of " + in_quotes(applied.bytes));
  const std::string after = "after " + in_quotes(applied.bytes);
  for (const AppliedCommand& earlier : commands_) {
    if (applied.client == 0 || earlier.client != applied.client) continue;
    if (earlier.sequence < applied.sequence) continue;
    observer_.object(kExactlyOnce,
                     fmt::format("command {} of client {} is applied at position {}, after its "
                                 "command {} at position {}",
                                 applied.sequence,
                                 applied.client,
                                 applied.position,
                                 earlier.sequence,
                                 earlier.position),
                     Site::here());
  }
  const std::unique_ptr<ServiceObject> copy = copy_of_model();
  const auto effect_on = [&](ServiceObject& object) {
    std::string answer = object.apply(command_of(applied));
    return Effect{std::move(answer), saved_of(object)};
  };
  const Effect expected = effect_on(*model_);
  const Effect served = effect_on(*served_);
  const bool is_wrong =
      (!was_restored_ &&
       differ(
           kDeterministic, after + ", two objects that got the same commands", expected, served)) ||
      (copy != nullptr &&
       differ(kRestores,
              after + ", an object, and one that was restored from it just before,",
              expected,
              effect_on(*copy))) ||
      differ(kRestores,
             after + ", an object, and one that was restored from a snapshot,",
             expected,
             served);
  applied.answer = served.answer;
  commands_.push_back(std::move(applied));
  // The invariants are checked on a copy restored just now, so that a mistake in restore() shows at
  // the command that exposes it, not at the next one.
  check_conditions(is_wrong ? nullptr : copy_of_model().get());
  if (observer_.applied) observer_.applied(commands_);
  return Tagged{commands_.size(), 0, served.answer}.encode();
}

std::string CheckedService::query(std::string_view question) const {
  const Tagged request = Tagged::decode(question);
  if (request.first == 0) return Tagged{commands_.size()}.encode();
  observer_.serves(request.first, "query() of " + in_quotes(request.bytes));
  const SavedValues before = saved_of(*served_);
  const std::string answer = served_->query(request.bytes);
  const std::string asked = "the query " + in_quotes(request.bytes);
  if (!differ(kReadsOnly,
              "before and after " + asked + ", the calls of save()",
              {"", before},
              {"", saved_of(*served_)})) {
    if (const std::unique_ptr<ServiceObject> copy = copy_of_model()) {
      differ(kRestores,
             "to " + asked + ", an object, and a new one that was restored from its state,",
             {answer},
             {copy->query(request.bytes)});
    }
  }
  return Tagged{commands_.size(), 0, answer}.encode();
}

// Ticks are compared too, because no answer shows that restore() fails to rebuild a field which
// only tick() reads.
void CheckedService::compare_ticks(const Leader& served) const {
  const Leader expected = tick_of(*model_, served.time_ms());
  const auto agrees = [&](std::string_view property, std::string_view other, const Leader& its) {
    if (its.commands() == expected.commands()) return true;
    observer_.object(property,
                     fmt::format("tick() submits {} for an object, but {} for {}",
                                 submitted_text(expected),
                                 submitted_text(its),
                                 other),
                     Site::here());
    return false;
  };
  constexpr std::string_view kRestored =
      "one that was restored from it; look for an index or a field that restore() does not rebuild";
  if (!(was_restored_ ? agrees(kRestores, kRestored, served)
                      : agrees(kDeterministic, "another one that got the same commands", served)))
    return;
  if (const std::unique_ptr<ServiceObject> copy = copy_of_model())
    agrees(kRestores, kRestored, tick_of(*copy, served.time_ms()));
}

void CheckedService::tick(Leader& leader) {
  observer_.serves(0, "tick()");
  const SavedValues before = saved_of(*served_);
  const Leader own =
      tick_of(*served_, observer_.invents_time ? invented_time_of_tick() : leader.time_ms());
  if (!differ(kReadsOnly,
              "before and after tick(), the calls of save()",
              {"", before},
              {"", saved_of(*served_)}))
    compare_ticks(own);
  for (const std::string& command : own.commands())
    leader.submit(observer_.invents_time ? Tagged{0, own.time_ms(), command}.encode() : command);
}

void CheckedService::save(Sink& out) const {
  out.write(commands_, *served_);
}

void CheckedService::restore(Source& in) {
  observer_.serves(0, "restore()");
  in.read(commands_, *served_);
  was_restored_ = true;
  for (const AppliedCommand& applied : commands_)
    model_->apply(command_of(applied));
  differ(kRestores,
         "an object that got all commands, and one that was restored from a snapshot,",
         {"", saved_of(*model_)},
         {"", saved_of(*served_)});
}

ServiceType checked_type(const ServiceDefinition& service,
                         const CheckedService::Observer& observer) {
  return {[&service, &observer] { return std::make_unique<CheckedService>(service, observer); },
          service.type.has_tick};
}

}  // namespace holdfast::testing
