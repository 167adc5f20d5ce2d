#include "protocol/service/service_state.h"

#include <exception>
#include <utility>

#include "protocol/fiber/fiber.h"

namespace holdfast::protocol_service {
namespace {

// Runs `call`, and turns an exception into an error that names `function`, the user's function.
template <typename Call>
StateResult<> catching(std::string_view function, const Call& call) {
  try {
    call();
    return {};
  } catch (const Cancelled&) {
    throw;
  } catch (const std::exception& error) {
    return tl::unexpected(std::string(function) + " failed: " + error.what());
  } catch (...) {  // lint: allow(catch-all) Cancelled is passed on above
    return tl::unexpected(std::string(function) + " threw something other than a std::exception");
  }
}

}  // namespace

StateResult<> ServiceState::reset() {
  // The old object is destroyed first, because two large states may not fit into memory.
  object_.reset();
  sessions_ = Sessions(limits_);
  last_command_ = {};
  return catching("the constructor", [&] { object_ = type_.make(); });
}

StateResult<CommandResult> ServiceState::apply(const ServiceRecord& command,
                                               Position position,
                                               std::uint64_t time_ms) {
  if (auto known = sessions_.find(command, position)) return std::move(*known);
  const bool is_from_tick = command.kind == ServiceRecord::Kind::kTick;
  Payload answer;
  const StateResult<> applied = catching("apply()", [&] {
    answer = std::make_shared<const std::string>(
        object_->apply({command.bytes, position.value, time_ms, is_from_tick}));
  });
  if (!applied)
    return tl::unexpected("at position " + std::to_string(position.value) + ", " + applied.error());
  sessions_.add(command, position, answer);
  last_command_ = position;
  return CommandResult{.position = position, .answer = std::move(answer)};
}

StateResult<std::string> ServiceState::query(std::string_view question) const {
  std::string answer;
  return catching("query()", [&] { answer = object_->query(question); }).map([&] {
    return std::move(answer);
  });
}

StateResult<> ServiceState::tick(Leader& leader) {
  return catching("tick()", [&] { object_->tick(leader); });
}

StateResult<> ServiceState::save(Sink& out) const {
  return catching("save()", [&] { out.write(last_command_.value, sessions_, *object_); });
}

StateResult<> ServiceState::restore(Source& in) {
  StateResult<> restored = reset().and_then([&] {
    return catching("restore()", [&] { in.read(last_command_.value, sessions_, *object_); });
  });
  if (restored && !in.at_end())
    return tl::unexpected(std::string("restore() read less than save() wrote"));
  return restored;
}

}  // namespace holdfast::protocol_service
