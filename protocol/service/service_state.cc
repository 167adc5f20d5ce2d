#include "protocol/service/service_state.h"

#include <exception>
#include <new>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/fiber/fiber.h"

namespace holdfast::protocol_service {
namespace {

// A snapshot that has events begins with this number, which is no position.  That of a service
// without events begins with the position of its last command, as in release 0.4.0.
constexpr std::uint64_t kEventsFollow = ~std::uint64_t{0};

// Runs `call`, and turns an exception into an error that names `function`, the user's function.
template <typename Call>
StateResult<> catching(std::string_view function, const Call& call) {
  try {
    call();
    return {};
  } catch (const Cancelled&) {
    throw;
  } catch (const std::exception& error) {
    return tl::unexpected(
        StateError{.text = std::string(function) + " failed: " + error.what(),
                   .is_out_of_memory = dynamic_cast<const std::bad_alloc*>(&error) != nullptr});
  } catch (...) {  // lint: allow(catch-all) Cancelled is passed on above
    return tl::unexpected(
        StateError{std::string(function) + " threw something other than a std::exception"});
  }
}

class HashingSink final : public Sink {
 public:
  explicit HashingSink(Sink* next) : next_(next) {}

  std::uint64_t hash() const { return hash_ | 1; }

 private:
  void write_number(std::uint64_t number) override {
    hash_ = mix(hash_, number);
    if (next_ != nullptr) next_->write(number);
  }

  void write_text(std::string_view text) override {
    hash_ = mix(hash_, hash_bytes(text));
    if (next_ != nullptr) next_->write(text);
  }

  Sink* const next_;
  std::uint64_t hash_ = 0;
};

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
                                               std::uint64_t time_ms,
                                               std::vector<std::string>* lines) {
  if (auto known = sessions_.find(command, position)) return std::move(*known);
  const bool is_from_tick = command.kind == ServiceRecord::Kind::kTick;
  HOLDFAST_REQUIRE(object_ != nullptr && position > last_command_, position, last_command_);
  Payload answer;
  std::vector<std::string> events;
  const StateResult<> applied = catching("apply()", [&] {
    answer = std::make_shared<const std::string>(object_->apply({command.bytes,
                                                                 position.value,
                                                                 time_ms,
                                                                 is_from_tick,
                                                                 context_.version,
                                                                 context_.resumed_ms,
                                                                 command.caller,
                                                                 lines,
                                                                 &events}));
  });
  if (!applied) {
    StateError error = applied.error();
    error.text.insert(0, "at position " + std::to_string(position.value) + ", ");
    return tl::unexpected(std::move(error));
  }
  sessions_.add(command, position, answer);
  last_command_ = position;
  CommandResult result{.position = position, .answer = std::move(answer)};
  if (!events.empty())
    result.events = std::make_shared<const std::vector<std::string>>(std::move(events));
  return result;
}

StateResult<std::string> ServiceState::query(std::string_view question) const {
  std::string answer;
  return catching("query()", [&] { answer = object_->query(question); }).map([&] {
    return std::move(answer);
  });
}

StateResult<Dump> ServiceState::dump() const {
  Dump out;
  return catching("dump()", [&] { object_->dump(out); }).map([&] { return std::move(out); });
}

StateResult<> ServiceState::tick(Leader& leader) {
  return catching("tick()", [&] { object_->tick(leader); });
}

StateResult<ServiceMetrics> ServiceState::report() const {
  ServiceMetrics metrics;
  return catching("report()", [&] { object_->report(metrics); }).map([&] {
    return std::move(metrics);
  });
}

StateResult<std::uint64_t> ServiceState::save(Sink* out, const KeptEvents& events) const {
  HashingSink sink(out);
  sink.set_version(context_.version);
  const StateResult<> saved = catching("save()", [&] {
    if (out != nullptr && events.has_begun()) out->write(kEventsFollow, events);
    sink.write(last_command_.value, sessions_, *object_);
  });
  return saved.map([&] { return sink.hash(); });
}

StateResult<KeptEvents> ServiceState::restore(Source& in) {
  in.set_version(context_.version);
  KeptEvents events;
  const StateResult<> restored = reset().and_then([&] {
    return catching("restore()", [&] {
      in.read(last_command_.value);
      if (last_command_.value == kEventsFollow) in.read(events, last_command_.value);
      in.read(sessions_, *object_);
    });
  });
  if (restored && !in.at_end())
    return tl::unexpected(StateError{"restore() read less than save() wrote"});
  return restored.map([&] { return std::move(events); });
}

}  // namespace holdfast::protocol_service
