#include "tools/holdfast-sim/upgrades/explore.h"

#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/plan/text.h"

#include "scenarios/releases/mixed_node_factory.h"
#include "tools/holdfast-sim/explore/bounds.h"
#include "tools/holdfast-sim/explore/log.h"
#include "tools/holdfast-sim/explore/report.h"

namespace holdfast::tools {
namespace {

using scenarios::LogOperation;
using scenarios::MixedNodeFactory;
using scenarios::Release;

constexpr const char* kDefaultBudget = "append=1,crash=1,upgrade=1,downgrade=1";

std::string members_text(std::uint32_t nodes) {
  std::vector<explore::Node> ids;
  for (explore::Node node = 0; node < MixedNodeFactory::kMembers; ++node)
    if (explore::is_at(nodes, node)) ids.push_back(node + 1);
  return ids.empty() ? "none" : fmt::format("{}", fmt::join(ids, ","));
}

scenarios::Configuration configuration_of(const Release& release) {
  using What = explore::Command::What;
  scenarios::Configuration configuration{.name = std::string(release.version()),
                                         .node_factory = {.members = MixedNodeFactory::kMembers}};
  for (explore::Node node = 0; node < MixedNodeFactory::kMembers; ++node)
    configuration.script.push_back({.what = What::kBoot, .node = node});
  configuration.script.push_back({.what = What::kSettle});
  configuration.script.push_back(
      {.what = What::kPerform, .operation = static_cast<std::uint8_t>(LogOperation::kElect)});
  configuration.script.push_back({.what = What::kSettle});
  return configuration;
}

struct ReleaseModel final : ExploreModel {
  Findings findings(const ExploreReport&) const override {
    const std::string& upgraded = schedule_settings.at("upgraded");
    return {.text = fmt::format("  upgraded at first: {}\n", upgraded),
            .json = {{"upgraded", upgraded}}};
  }
};

class ExplorableRelease final : public Explorable {
 public:
  explicit ExplorableRelease(const Release& release) : release_(release) {}

  ExplorableInfo info() const override {
    return {.noun = "release",
            .unnamed = ExplorableInfo::Default::kLast,
            .names = {{std::string(release_.version()),
                       "three members, of which member 1 coordinates at first"}},
            .settings = {{"upgraded",
                          "MEMBERS",
                          "the members that begin with today's code, such as 1,3, or none "
                          "(default: one search for each mixture)"}},
            .help = fmt::format("--budget comes on top of {}; the other names are those\nof "
                                "holdfast-sim explore.\n",
                                kDefaultBudget)};
  }

  // Returns one search for each subset of members that is upgraded.  Symmetric subsets, such as {2}
  // and {3}, are both searched, because member ids break ties and so affect the behaviour.
  std::vector<ModelSettings> searches(const ModelSettings& given) const override {
    if (given.has("upgraded")) return {given};
    std::vector<ModelSettings> all;
    for (std::uint32_t nodes = 0; nodes < 1u << MixedNodeFactory::kMembers; ++nodes)
      all.emplace_back(given).values["upgraded"] = members_text(nodes);
    return all;
  }

  MadeModel model(const ModelSettings& given) const override {
    const std::string upgraded = given.get("upgraded", "none");
    const auto members = upgraded == "none" ? sim::NodeSet() : sim::parse_nodes(upgraded);
    if (!members || !(*members - sim::NodeSet::first(MixedNodeFactory::kMembers)).empty()) {
      return tl::unexpected(
          std::string("--upgraded takes members from 1 to 3, such as 1,3, or none"));
    }
    // The budget limits how often each kind of event may happen.  The default budget is meant for a
    // new search, so the replay of a saved counterexample starts from an empty one, written
    // "crash=0".
    ModelSettings settings = given;
    settings.values["budget"] = given.is_replay ? "crash=0" : kDefaultBudget;
    for (const std::string& item : given.list("budget")) {
      if (item.starts_with("change=")) {
        return tl::unexpected(
            std::string("the members cannot change in this search; `run` changes them"));
      }
      settings.add_to_list("budget", item);
    }
    const auto nodes = static_cast<std::uint32_t>(members->indexes.words[0]);
    const auto node_factory = std::make_shared<MixedNodeFactory>(release_,
                                                                 nodes,
                                                                 given.get("links") == "connections"
                                                                     ? explore::Links::kConnections
                                                                     : explore::Links::kUnordered);
    const scenarios::Configuration configuration = configuration_of(release_);
    auto model = std::make_unique<ReleaseModel>();
    describe_log(given.is_replay ? from_boot(configuration) : configuration, node_factory, *model);
    model->goal.reset();
    // The search starts after a script has booted the members and made member 1 run for
    // coordinator.  If the script cannot be completed, that is reported as a failure of liveness.
    model->exit_code_if_unreachable = kExitLiveness;
    if (std::string problem = apply_common_settings(settings, *model); !problem.empty()) {
      return tl::unexpected(std::move(problem));
    }
    model->schedule_settings = {{"upgraded", members_text(nodes)},
                                {"budget", budget_setting(*model, model->whole_bounds().budget)}};
    return model;
  }

 private:
  const Release& release_;
};

}  // namespace

std::shared_ptr<const Explorable> explorable_release(const Release& release) {
  return std::make_shared<ExplorableRelease>(release);
}

}  // namespace holdfast::tools
