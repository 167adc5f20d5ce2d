#pragma once

// The builder with which a user describes the test of a service: what its clients do, and what must
// always hold.  See docs/test/services.md.

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/service/service_class.h"

#include "scenarios/subjects/definition/simulation.h"

namespace holdfast::testing {

// One simulated client.  Its calls return when they have an answer.  If they cannot get one, they
// end the client's function by an exception that is not a std::exception; do not catch it.
class Session {
 public:
  virtual ~Session() = default;

  virtual std::string submit(std::string command) = 0;
  // A linearizable query, and one that may see an older state.
  virtual std::string query(std::string question) = 0;
  virtual std::string stale_query(std::string question) = 0;

  // Waits until the answer to `question` differs from `previous`, and returns it.  `previous` is
  // this client's last answer to that question.
  virtual std::string watch(std::string question, std::string previous) {
    std::string answer = query(question);
    for (; answer == previous; answer = query(question))
      sleep_for(Duration::milliseconds(50));
    return answer;
  }

  // The version of the last command that any machine has applied.  Later commands have at least
  // this version.
  virtual std::uint32_t version() const { return 1; }

  // Lets simulated time pass, for example until a lease has ended.
  virtual void sleep_for(Duration time) = 0;

  // Returns a number below `bound`, which must be positive.  A replay gets the same numbers.
  virtual std::uint64_t draw(std::uint64_t bound) = 0;

  // The number of this client.  No other client of the run has it.
  virtual std::uint64_t number() const = 0;

  // Fails the test with `text`, unless `condition` holds.
  void expect(bool condition, std::string_view text, Site site = Site::here()) {
    if (!condition) fail(text, site);
  }

 protected:
  [[noreturn]] virtual void fail(std::string_view text, Site site) = 0;
};

// A command that the service has applied, with its answer.
struct AppliedCommand {
  std::string bytes;
  std::uint64_t position = 0;
  std::uint64_t time_ms = 0;
  // `client` is the sender's Session::number(), or 0 for a command from tick().  `sequence` numbers
  // the commands of that client.
  std::uint64_t client = 0;
  std::uint64_t sequence = 0;
  std::string answer = {};
  // The next three fields mean the same as in Command.
  std::uint32_t version = 1;
  std::uint64_t resumed_ms = 0;
  std::string caller = {};
  // What the command has passed to Command::emit().
  std::vector<std::string> events = {};

  bool operator==(const AppliedCommand&) const = default;

  void save(Sink& out) const {
    out.write(bytes, position, time_ms, client, sequence, answer, version, resumed_ms, caller);
    out.write(events);
  }

  void restore(Source& in) {
    in.read(bytes, position, time_ms, client, sequence, answer, version, resumed_ms, caller);
    in.read(events);
  }
};

// All commands so far, in the order of the log.
using AppliedCommands = std::vector<AppliedCommand>;

struct ServiceDefinition {
  struct Client {
    std::string name;
    std::function<void(Session&)> body;
    Site site = {};
  };

  struct Condition {
    std::string name;
    std::function<bool(const ServiceObject&, const AppliedCommands&)> holds;
    Site site = {};
  };

  std::string name;
  ServiceType type;
  std::vector<Client> clients = {};
  std::vector<Condition> conditions = {};
  std::vector<Faults> without = {};
  bool may_read_real_clock = false;
  std::optional<ServiceType> earlier = {};
  std::vector<Condition> end_conditions = {};
  bool may_read_environment = false;

  bool gets_bad_requests() const { return std::ranges::count(without, Faults::kBadRequests) == 0; }
};

Definition definition_of(const ServiceDefinition& service);

template <typename Service>

requires(!std::derived_from<Service, StateMachine>) class Simulation<Service> {
  static_assert(ServiceClass<Service>,
                "a service needs apply(), query() const, save() const and restore()");

 public:
  // The test constructs each object as Service(arguments...).  The names of simulations, clients
  // and conditions may contain only letters, digits and `_`.
  template <typename... Arguments>
  explicit Simulation(std::string name, Arguments... arguments)
      : service_{.name = std::move(name), .type = service_type<Service>(arguments...)} {
    changed();
  }

  // Adds a kind of client.  Each run starts many clients of each kind, often several at once.
  // `body` must keep its state in local variables.
  Simulation& client(std::string name,
                     std::function<void(Session&)> body,
                     Site site = Site::here()) {
    service_.clients.push_back({std::move(name), std::move(body), site});
    return changed();
  }

  // The same with the name client1, client2, and so on.
  Simulation& client(std::function<void(Session&)> body, Site site = Site::here()) {
    return client("client" + std::to_string(service_.clients.size() + 1), std::move(body), site);
  }

  using OfState = std::function<bool(const Service&)>;
  using OfStateAndCommands = std::function<bool(const Service&, const AppliedCommands&)>;

  // Adds a condition on the state, which must hold after every command.
  Simulation& always(std::string name, OfState holds, Site site = Site::here()) {
    return always(std::move(name), with_commands(std::move(holds)), site);
  }

  // The same for a condition that also needs all commands and answers so far.
  Simulation& always(std::string name, OfStateAndCommands holds, Site site = Site::here()) {
    service_.conditions.push_back(erased(std::move(name), std::move(holds), site));
    return changed();
  }

  // Adds a condition that must hold within 30 simulated seconds after the faults and the clients
  // have ended.  Only tick() changes the state in that time.  The model checker does not judge it.
  Simulation& eventually(std::string name, OfState holds, Site site = Site::here()) {
    return eventually(std::move(name), with_commands(std::move(holds)), site);
  }

  // The same for a condition that also needs all commands and answers, of which there may be none.
  Simulation& eventually(std::string name, OfStateAndCommands holds, Site site = Site::here()) {
    service_.end_conditions.push_back(erased(std::move(name), std::move(holds), site));
    return changed();
  }

  // Adds a condition on all commands and answers so far, which must hold after every command.
  Simulation& check(std::string name,
                    std::function<bool(const AppliedCommands&)> holds,
                    Site site = Site::here()) {
    const auto of_commands = [holds](const Service&, const AppliedCommands& all) {
      return holds(all);
    };
    return always(std::move(name), of_commands, site);
  }

  // Describes a consumer of the service's feed (docs/program/feed.md), which begins with Model()
  // and passes each event to `take`.  After every command, a consumer that has followed all events
  // must have the same model as one that has only read the class's dump().  Runs in which an
  // earlier version has applied commands are left out, because that version may emit no events.
  template <std::regular Model>
  Simulation& consumer(std::string name,
                       std::function<void(Model&, const std::string& event)> take,
                       Site site = Site::here()) {
    static_assert(ServiceObjectOf<Service>::kHasDump,
                  "the class needs `void dump(holdfast::Dump&) const`");
    const auto agrees = [take, type = service_.type](const ServiceObject& object,
                                                     const AppliedCommands& commands) {
      const auto after_dump = [&take](const ServiceObject& of) {
        Dump dump;
        of.dump(dump);
        Model model{};
        for (const std::string& event : dump.events)
          take(model, event);
        return model;
      };
      Model early = after_dump(*type.make());
      for (const AppliedCommand& command : commands) {
        if (command.version < type.info.newest) return true;
        for (const std::string& event : command.events)
          take(early, event);
      }
      return early == after_dump(object);
    };
    service_.conditions.push_back({std::move(name), agrees, site});
    return changed();
  }

  // Tests the upgrade from the class of the earlier release, whose objects are constructed as
  // Earlier(arguments...).  Most runs begin with that class.  They upgrade the machines one by one,
  // sometimes go back, and finish the upgrade.  At the versions that both classes support, the
  // classes must answer alike, and restore each other's snapshots.
  template <ServiceClass Earlier, typename... Arguments>
  Simulation& upgrades_from(Arguments... arguments) {
    service_.earlier = service_type<Earlier>(arguments...);
    return changed();
  }

  // These two are as for a state machine (scenarios/subjects/definition/simulation.h).
  Simulation& without(Faults faults) {
    service_.without.push_back(faults);
    return changed();
  }

  Simulation& allow_real_clock() {
    service_.may_read_real_clock = true;
    return changed();
  }

  // Allows the class to read files, environment variables, the time zone and other facts of its
  // machine.  Use this only for code on which no answer depends, such as a logging library.
  Simulation& allow_environment() {
    service_.may_read_environment = true;
    return changed();
  }

  // NOLINTNEXTLINE(google-explicit-constructor): so that any Simulation converts to a Definition.
  operator const Definition&() const { return definition_; }

 private:
  static OfStateAndCommands with_commands(OfState holds) {
    return [holds = std::move(holds)](const Service& state, const AppliedCommands&) {
      return holds(state);
    };
  }

  static ServiceDefinition::Condition erased(std::string name,
                                             OfStateAndCommands holds,
                                             Site site) {
    const auto of_object = [holds = std::move(holds)](const ServiceObject& object,
                                                      const AppliedCommands& commands) {
      return holds(static_cast<const ServiceObjectOf<Service>&>(object).service(), commands);
    };
    return {std::move(name), of_object, site};
  }

  Simulation& changed() {
    definition_ = definition_of(service_);
    return *this;
  }

  ServiceDefinition service_;
  Definition definition_;
};

}  // namespace holdfast::testing
