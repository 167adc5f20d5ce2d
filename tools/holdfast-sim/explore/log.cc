#include "tools/holdfast-sim/explore/log.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "real/program/interrupt.h"

#include "scenarios/explore/exploration.h"
#include "scenarios/explore/storage_check.h"
#include "scenarios/explore/trial.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explore/bounds.h"
#include "tools/holdfast-sim/explore/report.h"

namespace holdfast::tools {
namespace {

using scenarios::Configuration;

constexpr const char* kAssumptions[] = {
    "time advances only to an alarm that fires, and briefly when another member has restarted",
    "random draws are fixed for each boot of a member",
    "a write to the store is atomic (--storage checks this)",
    "what a member's fibers do next depends only on their inputs and their declared state",
    "a lost frame is modelled as one that is never delivered",
};

std::string storage_text(const scenarios::StorageChecked& storage, std::uint64_t changes) {
  std::string text = fmt::format(
      "storage: {} of {} opens, writes and deletions tried, {} losses of power, {} images "
      "opened by LevelDB, {} of them with the change in flight\n",
      grouped(storage.steps),
      grouped(changes),
      grouped(storage.losses),
      grouped(storage.images),
      grouped(storage.kept));
  text += "  " +
          (storage.problem.empty()
               ? "each change is complete or absent, and all earlier changes are present"
               : storage.problem) +
          "\n";
  return text;
}

std::string tried_text(const scenarios::ReplayVerdict& tried, std::size_t events) {
  std::string text = "replayed on LevelDB and simulated files, with the simulator's judges: ";
  if (tried.violations.empty()) {
    text += "nothing is wrong\n";
  } else {
    text += fmt::format("after event {}: {}\n", tried.wrong_after, tried.violations.front());
    for (std::size_t i = 1; i < tried.violations.size(); ++i)
      text += fmt::format("  and {}\n", tried.violations[i]);
  }
  if (tried.events < events) {
    text += fmt::format("  BUT event {} is not possible there\n", tried.events + 1);
  }
  if (!tried.problem.empty()) text += "  BUT " + tried.problem + "\n";
  return text;
}

nlohmann::ordered_json tried_json(const scenarios::ReplayVerdict& tried) {
  return {{"events", tried.events},
          {"judged_by", scenarios::tried_properties()},
          {"wrong_after", tried.wrong_after},
          {"violations", tried.violations},
          {"reopened", tried.reopened},
          {"problem", tried.problem}};
}

// Returns "on" if the members keep marks, or else "off".  A mark is what a member remembers about
// another member's disk, to detect that the disk was replaced by an older copy.  If a replayed
// schedule file lacks this setting, marks are on only in a configuration that tests older copies.
std::string marks_of(const ModelSettings& settings, const Configuration& configuration) {
  const bool by_default = configuration.node_factory.keeps_marks &&
                          (!settings.is_replay || configuration.node_factory.older_copies);
  return settings.get("marks", by_default ? "on" : "off");
}

struct LogModel final : ExploreModel {
  Findings findings(const ExploreReport&) const override {
    const bool keeps_marks = configuration.node_factory.keeps_marks;
    std::vector<std::string> names;
    names.reserve(reached.size());
    for (const Point point : reached)
      names.emplace_back(points()[static_cast<std::size_t>(point)].name);
    return {.text = keeps_marks ? "" : "  the members keep no marks\n",
            .json = {{"marks", keeps_marks}, {"points", names}}};
  }

  Findings cross_check(const ExploreReport& report,
                       const ExploreWatch::Limits& limits) const override {
    const explore::Explored& explored = report.explored;
    if (explored.result.ending != explore::Ending::kViolation && !report.command.empty()) {
      return checks_storage ? check_stores(limits) : Findings{};
    }
    return explored.not_deterministic || explored.is_stuck ? Findings{} : try_schedule(report);
  }

  // Takes every write to storage that occurred during the model checker's search, and repeats it on
  // the real LevelDB store to check that store too.
  Findings check_stores(const ExploreWatch::Limits& limits) const {
    ExploreWatch watch(name + ", writes of stores", limits);
    const scenarios::StorageChecked storage = scenarios::check_storage(
        stores, {.go_on = [&](std::uint64_t done) {
          return watch.go_on({.states = stores.steps(), .expanded = done, .transitions = done});
        }});
    Findings found{.text = storage_text(storage, stores.steps())};
    found.json["storage"] = {{"changes", stores.steps()},
                             {"tried", storage.steps},
                             {"losses", storage.losses},
                             {"images", storage.images},
                             {"kept", storage.kept},
                             {"problem", storage.problem}};
    if (storage.stopped) {
      found.exit_code = interrupt_signal() != 0 ? 128 + interrupt_signal() : kExitUnfinished;
    }
    if (!storage.problem.empty()) found.exit_code = kExitSafety;
    return found;
  }

  // Replays the model checker's counterexample in the simulator, whose checks should find a
  // violation too.
  Findings try_schedule(const ExploreReport& report) const {
    const auto events = explore::events_of(report.explored.counterexample);
    Configuration whole = configuration;
    whole.bounds = whole_bounds();
    const scenarios::ReplayVerdict tried =
        scenarios::try_events(whole, {.terms = terms, .reductions = reductions}, events);
    Findings found{.text = tried_text(tried, events.size())};
    found.json["violation"]["tried"] = tried_json(tried);
    if (!tried.agrees(events.size())) found.exit_code = kExitNotDeterministic;
    if (report.exit_code == kExitPassed && !tried.violations.empty()) found.exit_code = kExitSafety;
    return found;
  }

  Configuration configuration;
  bool checks_storage = false;
  scenarios::StoreTrace stores;
  std::set<Point> reached;
};

class ExplorableLog final : public Explorable {
 public:
  ExplorableInfo info() const override {
    ExplorableInfo info{
        .noun = "configuration",
        .unnamed = ExplorableInfo::Default::kNone,
        .settings = {{"from-boot",
                      "",
                      "start with all members down, and skip the configuration's setup script"},
                     {"storage",
                      "",
                      "afterwards repeat every write of the search on real LevelDB, with a power "
                      "failure after each of its file operations"},
                     {"disks",
                      "WORD",
                      "eager (disk jobs complete at once), or slow (each job completes as a "
                      "separate event)"},
                     {"marks",
                      "WORD",
                      "on (members check each other's boots, as in production), or off (far fewer "
                      "states)"}},
        .help =
            "actions: elect, append, truncate, catchup, read, retry, overreach, trim, change, "
            "disconnect, damage\n"};
    for (const Configuration& each : scenarios::configurations()) {
      info.names.push_back(
          {each.name, each.text + (each.node_factory.keeps_marks ? "" : "; --marks off")});
    }
    return info;
  }

  MadeModel model(const ModelSettings& settings) const override {
    auto model = std::make_unique<LogModel>();
    Configuration configuration =
        *std::ranges::find(scenarios::configurations(), settings.name, &Configuration::name);
    // A saved counterexample begins at the members' boot, so a replay must not run the script that
    // normally starts the cluster.  from_boot() removes it, and allows its events in the search.
    if (settings.has("from-boot") || settings.is_replay) {
      configuration = scenarios::from_boot(configuration);
    }
    // The file of a saved counterexample states its model of the network only if that is not the
    // one in which messages arrive in any order, so a replay starts from that default.
    if (settings.is_replay) configuration.bounds.links = explore::Links::kUnordered;
    if (settings.is_replay) configuration.bounds.budget = {};
    const std::string marks = marks_of(settings, configuration);
    if (marks != "on" && marks != "off") {
      return tl::unexpected(fmt::format("--marks: '{}' is none of on, off", marks));
    }
    configuration.node_factory.keeps_marks = marks == "on";
    model->configuration = configuration;
    configuration.node_factory.reached = &model->reached;
    if (settings.has("storage") && !settings.is_replay) {
      configuration.node_factory.stores = &model->stores;
      model->checks_storage = true;
    }
    describe_log(configuration,
                 std::make_shared<scenarios::LogNodeFactory>(configuration.node_factory),
                 *model);
    if (configuration.node_factory.wanted != 0) {
      model->goal.reset();
      model->why_no_goal = fmt::format(
          "--liveness expects every machine to vote, and the members of '{}' change", model->name);
    }
    const std::string disks = settings.get("disks", "eager");
    if (disks != "eager" && disks != "slow") {
      return tl::unexpected(fmt::format("--disks: '{}' is none of eager, slow", disks));
    }
    if (disks == "slow") model->terms.disks = explore::Disks::kSlow;
    if (std::string problem = apply_common_settings(settings, *model); !problem.empty()) {
      return tl::unexpected(std::move(problem));
    }
    model->schedule_settings = {{"disks", disks},
                                {"marks", marks},
                                {"budget", budget_setting(*model, model->whole_bounds().budget)}};
    return model;
  }
};

}  // namespace

void describe_log(const Configuration& configuration,
                  const std::shared_ptr<const explore::NodeFactory>& node_factory,
                  ExploreModel& model) {
  static_cast<explore::Model&>(model) = scenarios::model_of(configuration, node_factory);
  model.name = configuration.name;
  for (std::uint8_t kind = 0; kind < scenarios::kLogOperations; ++kind)
    model.operations.push_back(node_factory->name_of(kind));
  model.assumptions.assign(std::begin(kAssumptions), std::end(kAssumptions));
  model.hidden_state =
      "the member keeps state that the checker does not see: a global variable, an order by "
      "address, or a field that protocol/node_state.cc does not hash\n";
}

std::shared_ptr<const Explorable> explorable_log() {
  return std::make_shared<ExplorableLog>();
}

}  // namespace holdfast::tools
