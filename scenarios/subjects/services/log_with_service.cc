#include "scenarios/subjects/services/log_with_service.h"

#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/catalog/catalog.h"
#include "scenarios/catalog/damage.h"
#include "scenarios/catalog/shares.h"
#include "scenarios/catalog/swarm.h"
#include "scenarios/log_subject.h"
#include "scenarios/run.h"
#include "scenarios/subjects/services/service_properties.h"
#include "scenarios/subjects/services/service_run.h"
#include "scenarios/subjects/services/simulated_service.h"
#include "scenarios/subjects/services/simulation.h"

namespace holdfast::tools {
namespace {

using scenarios::RunPlan;

// This service hashes each command into all later answers, so that a lost or repeated command
// shows.  Its tick() submits a command of its own after every few commands of clients.  A command
// emits up to three events.
struct FirstChain {
  std::uint64_t digest = 0;
  std::uint64_t since_tick = 0;

  std::string apply(const Command& command) {
    digest = mix(digest, hash_bytes(command.bytes) + command.time_ms);
    since_tick = command.is_from_tick ? 0 : since_tick + 1;
    for (std::uint64_t left = digest % 4; left > 0; --left)
      command.emit(std::to_string(digest >> (16 * left)));
    return query("");
  }

  std::string query(std::string_view /*question*/) const { return std::to_string(digest % 10'000); }

  void tick(Leader& leader) const {
    if (since_tick > 2) leader.submit("tick");
  }

  void dump(Dump& out) const { out.emit(query("")); }

  void save(Sink& out) const { out.write(digest, since_tick); }

  void restore(Source& in) { in.read(digest, since_tick); }
};

// The second release also hashes the caller and the last outage, and counts the commands.
struct Chain : FirstChain {
  static constexpr ServiceInfo info{.newest = 2, .wants_caller = true};

  std::uint64_t count = 0;

  std::string apply(const Command& command) {
    if (command.version < 2) return FirstChain::apply(command);
    digest = mix(digest, hash_bytes(command.caller) + command.resumed_ms);
    command.emit("count " + std::to_string(count));
    return FirstChain::apply(command) + " as " + std::to_string(++count);
  }

  void save(Sink& out) const {
    FirstChain::save(out);
    if (out.version() >= 2) out.write(count);
  }

  void restore(Source& in) {
    FirstChain::restore(in);
    if (in.version() >= 2) in.read(count);
  }
};

testing::Definition chain_definition(testing::Simulation<Chain>& chain) {
  // Bad requests reach only copies of the class, so they would not test the library.
  chain.upgrades_from<FirstChain>().without(testing::Faults::kBadRequests);
  chain.client("write", [](testing::Session& session) {
    for (std::uint64_t left = 1 + session.draw(3); left > 0; --left)
      session.submit("write " + std::to_string(session.number()));
    session.query("");
  });
  chain.client("read", [](testing::Session& session) {
    const std::string seen = session.draw(3) == 0 ? session.stale_query("") : session.query("");
    if (session.draw(4) == 0) session.watch("", seen);
  });
  return chain;
}

// The test of a user's service makes no invalid requests, and appends no entries other than
// commands.  These operations add both, in order to test the library.
constexpr scenarios::Share kOwnOperations[] = {{scenarios::OperationKind::kBadRequest, 50, 4, 1000},
                                               {scenarios::OperationKind::kAppend, 15, 4, 1}};

constexpr std::string_view kServiceScenario = "service";

bool has_service(const RunPlan& plan) {
  return plan.cluster.clients.has_class != 0;
}

class LogWithService final : public scenarios::LogSubject {
 public:
  LogWithService() {
    const auto of_log = LogSubject::scenarios();
    scenarios_.assign(of_log.begin(), of_log.end());
    scenarios_.push_back({kServiceScenario, "a service, with upgrades, bad programs and restores"});
  }

  std::span<const scenarios::Scenario> scenarios() const override { return scenarios_; }

  // Returns the properties of the log and of the service.  One that both have is listed once.
  std::vector<const properties::PropertyInfo*> properties() const override {
    std::vector<const properties::PropertyInfo*> all = LogSubject::properties();
    for (const properties::PropertyInfo& info : properties_) {
      if (std::ranges::count(all, info.name, &properties::PropertyInfo::name) == 0)
        all.push_back(&info);
    }
    return all;
  }

  std::string_view impact_of(std::string_view property) const override {
    const std::string_view of_log = LogSubject::impact_of(property);
    const auto own = std::ranges::find(properties_, property, &properties::PropertyInfo::name);
    return of_log.empty() && own != properties_.end() ? own->impact : of_log;
  }

  RunPlan draw(const scenarios::Scenario& scenario,
               std::uint64_t seed,
               sim::Profile profile) const override {
    const bool is_in_swarm =
        scenario.draw == scenarios::draw_swarm && scenarios::swarm_has_service(seed, profile);
    if (!is_in_swarm && scenario.name != kServiceScenario)
      return LogSubject::draw(scenario, seed, profile);
    RunPlan plan = service_.draw(scenario, seed, profile);
    plan.scenario = scenario.name;
    plan.subject = this;
    plan.cluster.clients.has_class = 1;
    scenarios::draw_long_log_options(seed, plan.cluster);
    add_shares(plan.operations, kOwnOperations, plan, sim::KeyedRandom(seed).at("own operations"));
    std::ranges::stable_sort(plan.operations, {}, &scenarios::Operation::at);
    if (scenarios::swarm_has_damage(seed, profile)) scenarios::add_damage(plan);
    return plan;
  }

  void redraw(const RunPlan& drawn, RunPlan& plan) const override {
    has_service(plan) ? service_.redraw(drawn, plan) : LogSubject::redraw(drawn, plan);
  }

  scenarios::Leeway leeway(const RunPlan& plan) const override {
    return has_service(plan) ? service_.leeway(plan) : LogSubject::leeway(plan);
  }

  std::string validate(const RunPlan& plan) const override {
    if (!has_service(plan)) return LogSubject::validate(plan);
    RunPlan valid = plan;
    std::erase_if(valid.operations, [](const scenarios::Operation& operation) {
      return std::ranges::count(kOwnOperations, operation.kind, &scenarios::Share::kind) != 0;
    });
    return service_.validate(valid);
  }

  scenarios::RunResult run(const RunPlan& plan,
                           StackPool& stacks,
                           const scenarios::RunHooks& hooks) const override {
    if (!has_service(plan)) return LogSubject::run(plan, stacks, hooks);
    scenarios::RunResult result =
        testing::run_service({*definition_.service, properties_}, plan, stacks, hooks);
    // The counts of calls are dropped in the swarm (the default mix of runs).  Its summary would
    // demand that each kind of call succeeds, even if only a few seeds had a service.
    if (plan.scenario != kServiceScenario) result.calls.clear();
    return result;
  }

 private:
  std::vector<scenarios::Scenario> scenarios_;
  testing::Simulation<Chain> chain_{"chain"};
  const testing::Definition definition_ = chain_definition(chain_);
  const std::vector<properties::PropertyInfo> properties_ = properties_of(*definition_.service);
  // This only draws and validates plans, and runs none.  So it needs no DeterminismGuard.
  const testing::SimulatedService service_{definition_, nullptr, 0};
};

}  // namespace

const scenarios::Subject& log_with_service() {
  static const LogWithService subject;
  return subject;
}

}  // namespace holdfast::tools
