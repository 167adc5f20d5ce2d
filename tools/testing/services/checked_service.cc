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

// Returns null, and objects, if restore() does not even give the same saved state.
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

// `how` names the two objects.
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

std::uint64_t CheckedService::invented_time(bool is_from_tick) const {
  const auto ticks = std::ranges::count(commands_, 0u, &AppliedCommand::client) + is_from_tick;
  return kInventedStartMs + static_cast<std::uint64_t>(ticks) * kDayMs + commands_.size();
}

// A field that only conditions look at shows in no answer if save() leaves it out.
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
  const Tagged request = command.is_from_tick ? Tagged{.bytes = std::string(command.bytes)}
                                              : Tagged::decode(command.bytes);
  if (request.first == 0 && !command.is_from_tick) return Tagged{commands_.size()}.encode();
  AppliedCommand applied{
      request.bytes,
      command.position,
      observer_.invents_time ? invented_time(command.is_from_tick) : command.time_ms,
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
  // Finds a fault of restore() with the command that shows it, and not only with the next one.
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

void CheckedService::tick(Leader& leader) {
  observer_.serves(0, "tick()");
  const SavedValues before = saved_of(*served_);
  Leader own(observer_.invents_time ? invented_time(true) : leader.time_ms());
  served_->tick(own);
  differ(kReadsOnly,
         "before and after tick(), the calls of save()",
         {"", before},
         {"", saved_of(*served_)});
  for (const std::string& command : own.commands())
    leader.submit(command);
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
