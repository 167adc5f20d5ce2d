#include "scenarios/subjects/services/checked_service.h"

#include <algorithm>
#include <charconv>
#include <exception>
#include <utility>

#include <fmt/format.h>

#include "protocol/service/service_worker.h"

#include "scenarios/subjects/machines/conditions.h"
#include "scenarios/subjects/machines/hosted_run.h"
#include "scenarios/subjects/machines/story.h"

namespace holdfast::testing {
namespace {

using protocol_service::ServiceCall;

constexpr std::uint64_t kInventedStartMs = 1'800'000'000'000;

// Calls tick() with a Leader that equals `like` except for the time `time_ms`.  Returns that
// Leader, which holds the submitted commands.
Leader tick_of(ServiceObject& object, const Leader& like, std::uint64_t time_ms) {
  Leader leader(time_ms, like.version(), like.resumed_ms());
  object.tick(leader);
  return leader;
}

std::string quoted_list(const std::vector<std::string>& all) {
  std::string text;
  for (const std::string& one : all)
    text += (text.empty() ? "" : ", ") + in_quotes(one);
  return text.empty() ? "nothing" : text;
}

// Names the usual causes of a difference.  `text` shows the two results.
std::string_view hint_for(std::string_view property, const std::string& text) {
  if (property == kUpgrades) return "";
  if (property == kPassesBadAlloc) {
    return "; look for a `catch` that also takes std::bad_alloc, or for a stream, which swallows "
           "it unless you call exceptions(std::ios::badbit)";
  }
  if (property == kReadsOnly) return "; look for a `mutable` field or a static variable";
  if (text.find(in_quotes({&UserObject::kGone, 1}).substr(1, 4)) != std::string::npos)
    return "; look for a std::string_view of a command or a question that is kept after its call";
  if (property == kDeterministic) {
    return "; look for a static variable, an address, a variable without an initial value, or a "
           "kept std::string_view of a command";
  }
  return "; look for a field or an index that save() or restore() leaves out or casts to a "
         "narrower type, a `mutable` cache, a variable without an initial value, or a result that "
         "depends on the order of an unordered container";
}

}  // namespace

Command command_of(const AppliedCommand& applied, std::vector<std::string>* events) {
  return {applied.bytes,
          applied.position,
          applied.time_ms,
          applied.client == 0,
          applied.version,
          applied.resumed_ms,
          applied.caller,
          nullptr,
          events};
}

std::optional<std::string> objection_of(const ServiceDefinition::Condition& condition,
                                        const UserObject& object,
                                        const AppliedCommands& commands,
                                        std::string_view if_false) {
  const std::string name = "the test's condition " + condition.name;
  const RunningScope scope({name});
  bool holds = false;
  const std::string thrown =
      exception_in(condition.site, [&] { holds = condition.holds(object.inner(), commands); });
  if (holds) return std::nullopt;
  return thrown.empty() ? std::string(if_false) : thrown;
}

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

CheckedService::CheckedService(const ServiceDefinition& service,
                               const Observer& observer,
                               Release release)
    : service_(service),
      observer_(observer),
      release_(release),
      served_(type_of(service, release), UserObject::Memory::kDirty),
      unsaved_(type_of(service, release)),
      later_(std::make_unique<UserObject>(service.type)),
      earlier_(service.earlier ? std::make_unique<UserObject>(*service.earlier) : nullptr),
      version_(service.type.info.oldest) {}

// Runs `body`, which calls the user's `function` and, for the comparisons, other functions of the
// user's class.  The library would blame `function` for any exception, so an exception of another
// function is first reported here under the right name.
void CheckedService::blaming(std::string_view function, const std::function<void()>& body) const {
  try {
    body();
  } catch (const CallFailed& failed) {
    if (failed.function == function) throw;
    observer_.object(kKeepsRunning, failed.text(), Site::here());
    throw std::runtime_error("in the test's check of that call, " + failed.text());
  }
}

CheckedService::Effect CheckedService::output_of(UserObject& object,
                                                 const AppliedCommand& applied) {
  Effect effect;
  effect.answer = object.apply(command_of(applied, &effect.events));
  return effect;
}

CheckedService::Effect CheckedService::effect_of(UserObject& object,
                                                 const AppliedCommand& applied) const {
  Effect effect = output_of(object, applied);
  effect.state = saved(object);
  return effect;
}

void CheckedService::enter_version(std::uint32_t version) {
  version_ = version;
  if (earlier_ == nullptr || release_ == Release::kEarlier) return;
  const ServiceInfo& info = service_.earlier->info;
  if (version < info.oldest || version > info.newest) earlier_.reset();
}

// Returns a new object restored from a snapshot of the model, the reference object that has applied
// every command.  Reports a violation and returns null if restore() throws, or if the copy saves
// another state.
std::unique_ptr<UserObject> CheckedService::copy_of_model() const {
  const SavedValues state = saved(model());
  auto copy = std::make_unique<UserObject>(type_of(service_, release_));
  try {
    state.restore_into(*copy);
  } catch (const std::exception& error) {
    observer_.object(kRestores, fmt::format("restore() fails: {}", error.what()), Site::here());
    return nullptr;
  }
  copy->check_state();
  const std::string how = "an object, and a new one that was restored from it,";
  return differ(kRestores, how, {"", state}, {"", saved(*copy)}) ? nullptr : std::move(copy);
}

// Reports a violation of `property` and returns true if two objects of the user's class gave
// different answers or events, or saved different states.  `how` describes the two objects.
bool CheckedService::differ(std::string_view property,
                            const std::string& how,
                            const Effect& one,
                            const Effect& other) const {
  std::string text;
  if (one.answer != other.answer) {
    text = fmt::format("{} answer {} and {}", how, in_quotes(one.answer), in_quotes(other.answer));
  } else if (one.events != other.events) {
    text =
        fmt::format("{} emit {} and {}", how, quoted_list(one.events), quoted_list(other.events));
  } else if (one.state != other.state) {
    text = fmt::format("{} save {} and {}",
                       how,
                       one.state.text_beside(other.state),
                       other.state.text_beside(one.state));
  }
  if (text.empty()) return false;
  observer_.object(property, text.append(hint_for(property, text)), Site::here());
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
  const auto count_at = [&](std::uint64_t ms) {
    return tick_of(model(), Leader(ms, version_), ms).commands().size();
  };
  const std::size_t all = count_at(due);
  if (count_at(early) >= all) return due;
  while (early + 1 < due) {
    const std::uint64_t middle = early + (due - early) / 2;
    (count_at(middle) >= all ? due : early) = middle;
  }
  return due;
}

// Checks the user's invariants, also on `restored`, a copy restored from a snapshot.  If save()
// omits a field that only the invariants read, no command's answer would reveal that.  Returns true
// if all hold.
bool CheckedService::check_conditions(const UserObject* restored) const {
  const AppliedCommand& last = commands_.back();
  bool all_hold = true;
  for (const ServiceDefinition::Condition& condition : service_.conditions) {
    const auto wrong = objection_of(condition, *later_, commands_, "the condition is false");
    if (!wrong && (restored == nullptr || !objection_of(condition, *restored, commands_, "")))
      continue;
    all_hold = false;
    const std::string what = wrong.value_or(
        condition.name + " holds for an object, but not for one that was restored from it,");
    observer_.object(wrong ? std::string_view(condition.name) : kRestores,
                     fmt::format("{} after {} -> {}; save() writes {}",
                                 what,
                                 in_quotes(last.bytes),
                                 in_quotes(last.answer),
                                 saved(*later_).text_beside({})),
                     condition.site);
  }
  return all_hold;
}

void CheckedService::check_order(const AppliedCommand& applied) const {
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
}

// Applies the command to the model of the release that this machine does not run.  Reports a
// violation unless it gives the answer and the events of the release that the machine runs.
void CheckedService::apply_to_other_release(const AppliedCommand& applied, const Effect& served) {
  if (earlier_ == nullptr) return;
  const bool serves_earlier = release_ == Release::kEarlier;
  const Effect other = output_of(serves_earlier ? *later_ : *earlier_, applied);
  if (other.answer == served.answer && other.events == served.events) return;
  const auto text_of = [&](const Effect& one) {
    const bool shows_events = other.events != served.events;
    return in_quotes(one.answer) + (shows_events ? " and emits " + quoted_list(one.events) : "");
  };
  observer_.object(
      kUpgrades,
      fmt::format("in version {}, the earlier class answers {} with {}, and the later "
                  "one with {}; keep the old behaviour unless command.version is higher",
                  version_,
                  in_quotes(applied.bytes),
                  text_of(serves_earlier ? served : other),
                  text_of(serves_earlier ? other : served)),
      Site::here());
}

// Returns an object of the release `reader`, restored from a snapshot of the model of the release
// `writer`.  Reports a violation and returns null if that fails or gives another state.
std::unique_ptr<UserObject> CheckedService::restored_by(Release reader, Release writer) const {
  const auto name = [](Release release) {
    return release == Release::kEarlier ? "earlier" : "later";
  };
  auto copy = std::make_unique<UserObject>(type_of(service_, reader));
  const std::string what =
      fmt::format("the {} class restores a snapshot of version {} from the {} one",
                  name(reader),
                  version_,
                  name(writer));
  try {
    saved(writer == Release::kEarlier ? *earlier_ : *later_).restore_into(*copy);
  } catch (const std::exception& error) {
    observer_.object(
        kUpgrades,
        fmt::format(
            "{}, but {}; let in.version() and out.version() choose the layout", what, error.what()),
        Site::here());
    return nullptr;
  }
  const SavedValues expected = saved(reader == Release::kEarlier ? *earlier_ : *later_);
  return differ(kUpgrades,
                what + "; its own object and the restored one",
                {"", expected},
                {"", saved(*copy)})
             ? nullptr
             : std::move(copy);
}

// Checks that the two releases save the same values, and restore each other's snapshots.  A later
// class without `info` is allowed to change its layout over two releases, so for such a class only
// the restores are checked.
void CheckedService::compare_snapshots(const std::string& after) const {
  if (service_.type.has_info &&
      differ(kUpgrades,
             fmt::format("{}, in version {}, the earlier and the later class", after, version_),
             {"", saved(*earlier_)},
             {"", saved(*later_)}))
    return;
  if (restored_by(Release::kEarlier, Release::kLater) == nullptr) return;
  const std::unique_ptr<UserObject> copy = restored_by(Release::kLater, Release::kEarlier);
  const std::uint32_t next = service_.type.info.newest;
  if (copy == nullptr || next == version_) return;
  differ(kUpgrades,
         fmt::format(
             "{}, the later class has a state that its snapshot of version {} lacks, so "
             "either apply() sets a new field too early, or restore() gives it another value: in "
             "version {}, an object and a restored one",
             after,
             version_,
             next),
         {"", saved_of(*later_, next)},
         {"", saved_of(*copy, next)});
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
  applied.version = command.version;
  applied.resumed_ms = command.resumed_ms;
  applied.caller = command.caller;
  enter_version(command.version);
  check_order(applied);
  blaming(ServiceCall::kApply, [&] { apply_to_all(std::move(applied)); });
  for (const std::string& event : commands_.back().events)
    command.emit(event);
  if (observer_.applied) observer_.applied(commands_);
  return Tagged{commands_.size(), 0, commands_.back().answer}.encode();
}

void CheckedService::apply_to_all(AppliedCommand applied) {
  const bool is_new = observer_.is_new(commands_.size() + 1);
  if (is_new) rehearse_apply(applied);
  if (is_new && commands_.empty()) try_other_calls(applied, "before the first command");
  const std::string call = "apply() of " + in_quotes(applied.bytes);
  const std::string after = "after " + in_quotes(applied.bytes);
  observer_.serves(applied.client, call);
  const std::unique_ptr<UserObject> copy = copy_of_model();
  const SavedValues before = is_new ? saved(*later_) : SavedValues();
  const Effect expected = effect_of(model(), applied);
  if (is_new) disturb(applied);
  observer_.serves(applied.client, call);
  const Effect served = effect_of(served_, applied);
  served_.check_state();
  const Effect unsaved = output_of(unsaved_, applied);
  const std::string two = after + ", two objects that got the same commands";
  const bool is_wrong =
      (!was_restored_ && differ(kDeterministic, two, expected, served)) ||
      differ(kReadsOnly,
             two + ", of which only the first was saved in between,",
             {expected.answer, {}, expected.events},
             unsaved) ||
      copy == nullptr ||
      differ(kRestores,
             after + ", an object, and one that was restored from it just before,",
             expected,
             effect_of(*copy, applied)) ||
      differ(kRestores,
             after + ", an object, and one that was restored from a snapshot,",
             expected,
             served);
  apply_to_other_release(applied, expected);
  if (is_new && earlier_ != nullptr) compare_snapshots(after);
  applied.answer = served.answer;
  applied.events = served.events;
  commands_.push_back(std::move(applied));
  // The invariants are checked on a copy restored just now, so that a mistake in restore() shows at
  // the command that exposes it, not at the next one.
  const bool all_hold =
      check_conditions(is_wrong || release_ == Release::kEarlier ? nullptr : copy_of_model().get());
  if (!is_new || is_wrong || !all_hold) return;
  try_other_calls(commands_.back(), after);
  try_bad_commands(before, commands_.back());
  try_lack_of_memory(before, commands_.back());
}

std::string CheckedService::query(std::string_view question) const {
  const Tagged request = Tagged::decode(question);
  if (request.first == 0) return Tagged{commands_.size()}.encode();
  rehearse_query(request.bytes);
  observer_.serves(request.first, "query() of " + in_quotes(request.bytes));
  if (observer_.questions != nullptr) observer_.questions->push_back(request.bytes);
  Tagged answer{commands_.size()};
  blaming(ServiceCall::kQuery, [&] { answer.bytes = answer_query(request.bytes); });
  return answer.encode();
}

std::string CheckedService::answer_query(const std::string& question) const {
  const SavedValues before = saved(served_);
  std::string answer = served_.query(question);
  const std::string asked = "the query " + in_quotes(question);
  if (differ(kReadsOnly,
             "before and after " + asked + ", the calls of save()",
             {"", before},
             {"", saved(served_)}))
    return answer;
  if (const std::unique_ptr<UserObject> copy = copy_of_model()) {
    differ(kRestores,
           "to " + asked + ", an object, and a new one that was restored from its state,",
           {answer},
           {copy->query(question)});
  }
  return answer;
}

// Ticks are compared too, because no answer shows that restore() fails to rebuild a field which
// only tick() reads.
void CheckedService::compare_ticks(const Leader& served) const {
  const Leader expected = tick_of(model(), served, served.time_ms());
  const auto agrees = [&](std::string_view property, std::string_view other, const Leader& its) {
    if (its.commands() == expected.commands()) return true;
    observer_.object(property,
                     fmt::format("tick() submits {} for an object, but {} for {}",
                                 quoted_list(expected.commands()),
                                 quoted_list(its.commands()),
                                 other),
                     Site::here());
    return false;
  };
  constexpr std::string_view kRestored =
      "one that was restored from it; look for an index or a field that restore() does not rebuild";
  if (!(was_restored_ ? agrees(kRestores, kRestored, served)
                      : agrees(kDeterministic, "another one that got the same commands", served)))
    return;
  if (const std::unique_ptr<UserObject> copy = copy_of_model())
    agrees(kRestores, kRestored, tick_of(*copy, served, served.time_ms()));
}

void CheckedService::tick(Leader& leader) {
  rehearse_tick(leader);
  observer_.serves(0, "tick()");
  blaming(ServiceCall::kTick, [&] {
    const SavedValues before = saved(served_);
    const Leader own = tick_of(
        served_, leader, observer_.invents_time ? invented_time_of_tick() : leader.time_ms());
    if (!differ(kReadsOnly,
                "before and after tick(), the calls of save()",
                {"", before},
                {"", saved(served_)}))
      compare_ticks(own);
    for (const std::string& command : own.commands())
      leader.submit(observer_.invents_time ? Tagged{0, own.time_ms(), command}.encode() : command);
  });
}

void CheckedService::dump(Dump& out) const {
  for (const AppliedCommand& applied : commands_)
    out.emit(std::to_string(applied.position));
}

void CheckedService::save(Sink& out) const {
  out.write(commands_, served_);
}

// Rebuilds the models after a restore, by applying all commands again.  The answers are compared
// with the original ones, because a static variable may have changed them since.
void CheckedService::replay_commands() {
  for (const AppliedCommand& applied : commands_) {
    enter_version(applied.version);
    later_->apply(command_of(applied));
    if (earlier_ != nullptr) earlier_->apply(command_of(applied));
    const Effect again = output_of(unsaved_, applied);
    if (service_.earlier) continue;
    differ(kDeterministic,
           "to " + in_quotes(applied.bytes) + ", an object, and one that gets its commands later,",
           {applied.answer, {}, applied.events},
           again);
  }
}

void CheckedService::restore(Source& in) {
  observer_.serves(0, "restore()");
  blaming(ServiceCall::kRestore, [&] {
    in.read(commands_, served_);
    served_.check_state();
    was_restored_ = true;
    replay_commands();
    enter_version(in.version());
    differ(kRestores,
           "an object that got all commands, and one that was restored from a snapshot,",
           {"", saved(model())},
           {"", saved(served_)});
  });
}

ServiceType type_of(const ServiceDefinition& service, CheckedService::Release release) {
  const bool is_earlier = release == CheckedService::Release::kEarlier;
  ServiceType type = is_earlier ? *service.earlier : service.type;
  if (!type.has_info) type.info.name = service.type.info.name;
  type.has_report = false;
  type.has_dump = true;
  return type;
}

ServiceType checked_type(const ServiceDefinition& service,
                         const CheckedService::Observer& observer) {
  ServiceType type = service.type;
  type.make = [&service, &observer] { return std::make_unique<CheckedService>(service, observer); };
  return type;
}

}  // namespace holdfast::testing
