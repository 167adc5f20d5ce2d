#include "tools/holdfast-sim/programs/log_with_service.h"

#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/catalog/catalog.h"
#include "scenarios/catalog/shares.h"
#include "scenarios/catalog/swarm.h"
#include "scenarios/log_subject.h"
#include "scenarios/run.h"
#include "tools/testing/services/service_run.h"
#include "tools/testing/services/simulated_service.h"
#include "tools/testing/services/simulation.h"

namespace holdfast::tools {
namespace {

using scenarios::RunPlan;

// This service hashes each command into all later answers, so that a lost or repeated command
// shows.  Its tick() submits a command of its own after every few commands of clients.
struct Chain {
  std::uint64_t digest = 0;
  std::uint64_t since_tick = 0;

  std::string apply(const Command& command) {
    digest = mix(digest, hash_bytes(command.bytes) + command.time_ms);
    since_tick = command.is_from_tick ? 0 : since_tick + 1;
    return query("");
  }

  std::string query(std::string_view /*question*/) const { return std::to_string(digest % 10'000); }

  void tick(Leader& leader) const {
    if (since_tick > 2) leader.submit("tick");
  }

  void save(Sink& out) const { out.write(digest, since_tick); }

  void restore(Source& in) { in.read(digest, since_tick); }
};

testing::Definition chain_definition(testing::Simulation<Chain>& chain) {
  chain.client("write", [](testing::Session& session) {
    for (std::uint64_t left = 1 + session.draw(3); left > 0; --left)
      session.submit("write " + std::to_string(session.number()));
    session.query("");
  });
  chain.client("read", [](testing::Session& session) {
    session.draw(3) == 0 ? session.stale_query("") : session.query("");
  });
  return chain;
}

// The test of a user's service has no invalid requests, and no entries that are not commands.
constexpr scenarios::Share kOwnOperations[] = {{scenarios::OperationKind::kBadRequest, 50, 4, 1000},
                                               {scenarios::OperationKind::kAppend, 15, 4, 1}};

bool has_service(const RunPlan& plan) {
  return plan.cluster.clients.has_class != 0;
}

class LogWithService final : public scenarios::LogSubject {
 public:
  // A judge that both have is listed once.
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
    if (scenario.draw != scenarios::draw_swarm || !scenarios::swarm_has_service(seed, profile))
      return LogSubject::draw(scenario, seed, profile);
    RunPlan plan = service_.draw(scenario, seed, profile);
    plan.scenario = scenario.name;
    plan.subject = this;
    plan.cluster.clients.has_class = 1;
    scenarios::draw_long_log_options(seed, plan.cluster);
    add_shares(plan.operations, kOwnOperations, plan, sim::KeyedRandom(seed).at("own operations"));
    std::ranges::stable_sort(plan.operations, {}, &scenarios::Operation::at);
    return plan;
  }

  void redraw(const RunPlan& drawn, RunPlan& plan) const override {
    has_service(plan) ? service_.redraw(drawn, plan) : LogSubject::redraw(drawn, plan);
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
    const auto service =
        testing::make_service_run(*definition_.service, plan.cluster.clients, properties_, nullptr);
    scenarios::RunResult result =
        run_cluster(plan, stacks, hooks, {.state_machines = service.get()});
    // A summary would demand that each kind of call succeeds, also among a few seeds.
    result.calls.clear();
    return result;
  }

 private:
  testing::Simulation<Chain> chain_{"chain"};
  const testing::Definition definition_ = chain_definition(chain_);
  const std::vector<properties::PropertyInfo> properties_ = properties_of(*definition_.service);
  // Draws and validates plans.  It runs none, and so needs no guard.
  const testing::SimulatedService service_{definition_, nullptr, 0};
};

}  // namespace

const scenarios::Subject& log_with_service() {
  static const LogWithService subject;
  return subject;
}

}  // namespace holdfast::tools
