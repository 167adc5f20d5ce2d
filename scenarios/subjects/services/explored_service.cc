// For the model checker, a service is a state machine whose calls are the user's clients.  A client
// runs on the member that gets the call, so all its requests go to that member.  It pauses between
// two requests, so that each of them is an event of its own.

#include <exception>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "protocol/service/replicator.h"

#include "scenarios/subjects/machines/story.h"
#include "scenarios/subjects/services/checked_service.h"
#include "scenarios/subjects/services/client_session.h"

namespace holdfast::testing {
namespace {

using protocol_service::CommandResult;
using protocol_service::Replicator;

constexpr Duration kExploredTimeout = Duration::seconds(5);
// A client is stopped after this many requests, because one that polls would make the model
// checker's search endless.
constexpr std::uint64_t kExploredRequestsMax = 8;

class ExploredService final : public StateMachine {
 public:
  ExploredService(Host& host, std::shared_ptr<const ServiceDefinition> service)
      : host_(host),
        service_(std::move(service)),
        observer_{.object = std::bind_front(&ExploredService::object, this),
                  .applied = std::bind_front(&ExploredService::note_tick, this),
                  .invents_time = true,
                  .has_open_command = [this] { return open_commands_ > 0; }},
        replicator_(host,
                    checked_type(*service_, observer_),
                    {.is_automatic = false, .first_version = service_->type.info.newest},
                    nullptr) {}

  void run() override { replicator_.run(); }

  void lead() override { replicator_.lead(); }

  Host& host() { return host_; }

  Replicator& replicator() { return replicator_; }

  Replicator::Submitted submit(const protocol_service::ServiceRecord& command, Instant deadline) {
    Log::Writer writer = host_.log().current_writer();
    ++open_commands_;
    Replicator::Submitted submitted = replicator_.submit(writer, command, {}, deadline);
    --open_commands_;
    return submitted;
  }

  void object(std::string_view property, const std::string& text, Site) {
    if (violation_.empty()) violation_ = fmt::format("{}: {}", property, text);
  }

  const std::string& violation() const { return violation_; }

  // Returns the applied commands and their answers in place of the state of the user's object.
  // That suffices, because CheckedService verifies that the commands determine the state.
  Applied applied() const {
    const ServiceObject* const object = replicator_.worker().workspace().state.object();
    Applied applied;
    if (object == nullptr) return applied;
    for (const AppliedCommand& command : static_cast<const CheckedService*>(object)->commands()) {
      applied.next = applied.next.next();
      applied.state +=
          fmt::format("{}: {} -> {}; ", command.position, command.bytes, command.answer);
    }
    return applied;
  }

  std::string digest() const {
    const protocol_service::ServiceState& state = replicator_.worker().workspace().state;
    SavedValues saved;
    if (state.object() != nullptr) maybe(state.save(&saved).has_value());
    return saved.bytes() + replicator_.digest();
  }

 private:
  // Adds a note to the report if the last command came from tick().  Other commands are noted by
  // the client that sent them.
  void note_tick(const AppliedCommands& commands) {
    const AppliedCommand& last = commands.back();
    if (last.client != 0 || !host_.node().coordinating()) return;
    host_.note(
        fmt::format("applies {} from tick() -> {}", in_quotes(last.bytes), in_quotes(last.answer)));
  }

  Host& host_;
  const std::shared_ptr<const ServiceDefinition> service_;
  const CheckedService::Observer observer_;
  std::string violation_;
  // This counts the running calls of submit().  digest() need not hash it, because
  // Replicator::digest() already reflects those calls.
  std::size_t open_commands_ = 0;
  Replicator replicator_;
};

class ExploredSession final : public Session {
 public:
  ExploredSession(ExploredService& service, Call& call, const std::function<void()>& pause)
      : service_(service),
        call_(call),
        pause_(pause) {}

  std::string submit(std::string command) override {
    const std::string request = Tagged{number(), ++sequence_, command}.encode();
    const protocol_service::ServiceRecord record{
        protocol_service::ServiceRecord::Kind::kCommand, request, {number(), sequence_}};
    check_size("the entry of a command", *encode_service_record(record));
    const auto submitted = service_.submit(record, begin_request());
    if (!submitted.result || submitted.result->kind != CommandResult::Kind::kAnswered)
      throw ClientEnd{};
    const Tagged answer = decode_answer(*submitted.result->answer);
    saw(answer.first - 1);
    saw(answer.first);
    note("submit", command, answer);
    // When the model checker retries a call, the new attempt ends after its first command.  The
    // original attempt may still run, and two side by side would not behave like one client.
    if (!call_.is_retry) return answer.bytes;
    finish();
    throw ClientEnd{};
  }

  std::string query(std::string question) override {
    const Tagged answer = ask(number(), question, protocol_client::Consistency::kLinearizable);
    saw(answer.first);
    note("query", question, answer);
    return answer.bytes;
  }

  std::string stale_query(std::string question) override {
    const Tagged answer = ask(number(), question, protocol_client::Consistency::kStale);
    note("stale query", question, answer);
    return answer.bytes;
  }

  // Makes a linearizable query only to learn how many commands have been applied.  The client
  // number 0 keeps the query from being passed to the user's class.
  void read() { saw(ask(0, "", protocol_client::Consistency::kLinearizable).first); }

  void sleep_for(Duration) override {}

  std::uint64_t draw(std::uint64_t bound) override {
    HOLDFAST_REQUIRE(bound > 0);
    return mix(call_.seed, ++draws_) % bound;
  }

  std::uint64_t number() const override { return call_.number; }

  std::uint32_t version() const override { return service_.replicator().status().version; }

  void finish() {
    call_.outcome = Outcome::kOk;
    if (seen_)
      call_.output = fmt::format("{} {} commands before and after", seen_->first, seen_->second);
  }

 private:
  [[noreturn]] void fail(std::string_view text, Site site) override {
    service_.object(kExpected, fmt::format("{} ({}:{})", text, site.file, site.line), site);
    throw ClientEnd{};
  }

  // Reports a violation and ends the client if `bytes` exceed the size limit of an entry.  In
  // production the server enforces that limit, but the model checker runs no server.
  void check_size(std::string_view what, const std::string& bytes) {
    const std::size_t most = service_.host().node().options().entry_bytes_max;
    if (bytes.size() <= most) return;
    service_.object(
        kExpected,
        fmt::format("{} has {} bytes, and entry_bytes_max allows {}", what, bytes.size(), most),
        {});
    throw ClientEnd{};
  }

  Tagged decode_answer(const std::string& encoded) {
    Tagged answer = Tagged::decode(encoded);
    check_size("an answer", answer.bytes);
    return answer;
  }

  // Pauses the client unless this is its first request, and returns the request's deadline.
  Instant begin_request() {
    if (++requests_ > kExploredRequestsMax) throw ClientEnd{};
    if (requests_ > 1) pause_();
    return service_.host().scheduler().now() + kExploredTimeout;
  }

  Tagged ask(std::uint64_t client, const std::string& question, protocol_client::Consistency how) {
    if (call_.is_retry) throw ClientEnd{};
    const auto answered =
        service_.replicator().query({Tagged{client, 0, question}.encode(), how}, begin_request());
    if (answered) return decode_answer(answered->answer);
    if (answered.error().kind == protocol_client::ErrorKind::kBadRequest)
      service_.object(kExpected, answered.error().text, {});
    throw ClientEnd{};
  }

  void saw(std::uint64_t commands) {
    if (seen_ && commands < seen_->second)
      service_.object(kLinearizable, "a client's request misses what its last one has seen", {});
    seen_ = {seen_ ? seen_->first : commands, commands};
  }

  void note(std::string_view kind, const std::string& request, const Tagged& answer) {
    service_.host().note(fmt::format("answers client {}: {} {} -> {}",
                                     number(),
                                     kind,
                                     in_quotes(request),
                                     in_quotes(answer.bytes)));
  }

  ExploredService& service_;
  Call& call_;
  const std::function<void()>& pause_;
  std::uint64_t sequence_ = 0;
  std::uint64_t requests_ = 0;
  std::uint64_t draws_ = 0;
  // These are the numbers of applied commands before this client's first request and after its
  // last.
  std::optional<std::pair<std::uint64_t, std::uint64_t>> seen_;
};

CallKind call_of(std::string name, Role role, To to, std::function<void(ExploredSession&)> body) {
  const auto client = [body](
                          StateMachine& machine, Call& call, const std::function<void()>& pause) {
    auto& service = static_cast<ExploredService&>(machine);
    ExploredSession session(service, call, pause);
    call.input.clear();
    const std::optional<std::string> error = run_client([&] {
      body(session);
      session.finish();
    });
    if (error) service.object(kExpected, *error, {});
  };
  return {std::move(name), role, to, nullptr, client};
}

CallKind work_of(std::string_view name, bool (Replicator::*work)()) {
  return {
      std::string(name), Role::kOther, To::kCoordinator, [work](StateMachine& machine, Call& call) {
        const bool is_done = (static_cast<ExploredService&>(machine).replicator().*work)();
        call.outcome = is_done ? Outcome::kOk : Outcome::kUnknown;
      }};
}

std::optional<Objection> find_missed_command(const History& history) {
  for (const Call& earlier : history) {
    for (const Call& later : history) {
      if (earlier.output.empty() || later.output.empty() || earlier.returned >= later.called)
        continue;
      const std::uint64_t applied = Tagged::decode(earlier.output).second;
      const std::uint64_t seen = Tagged::decode(later.output).first;
      if (seen >= applied) continue;
      return Objection{fmt::format("call {} saw {} commands, though call {} had already seen {}",
                                   later.number,
                                   seen,
                                   earlier.number,
                                   applied),
                       {earlier.number, later.number}};
    }
  }
  return std::nullopt;
}

template <typename Result>
auto of_service(Result (ExploredService::*function)() const) {
  return [function](const StateMachine& machine) {
    return (static_cast<const ExploredService&>(machine).*function)();
  };
}

}  // namespace

Definition definition_of(const ServiceDefinition& service) {
  const auto shared = std::make_shared<const ServiceDefinition>(service);
  Definition definition{
      .name = service.name,
      .make = [shared](Host& host) { return std::make_unique<ExploredService>(host, shared); },
      .keys = {"a"},
      .checks = {{std::string(kLinearizable), "", find_missed_command}},
      .applied = of_service(&ExploredService::applied),
      .without = service.without,
      .may_read_real_clock = service.may_read_real_clock,
      .digest = of_service(&ExploredService::digest),
      .service = shared,
      .violation = of_service(&ExploredService::violation)};
  for (const ServiceDefinition::Client& client : service.clients)
    definition.calls.push_back(call_of(client.name, Role::kWrite, To::kCoordinator, client.body));
  definition.calls.push_back(work_of(kSnapshotCall, &Replicator::compact));
  definition.calls.push_back(
      call_of(std::string(kBarrierCall), Role::kOther, To::kAnyMember, &ExploredSession::read));
  if (service.type.has_tick) definition.calls.push_back(work_of(kTickCall, &Replicator::tick));
  return definition;
}

}  // namespace holdfast::testing
