#include "scenarios/explore/trial.h"

#include <set>
#include <string_view>
#include <utility>

#include "properties/judge_set.h"
#include "scenarios/explore/file_store.h"
#include "scenarios/explore/log_oracle.h"

namespace holdfast::scenarios {
namespace {

using explore::Kind;
using explore::Observed;

properties::Members members_of(const LogNodeFactoryOptions& node_factory) {
  properties::Members members;
  for (explore::Node node = 0; node < node_factory.members; ++node)
    members.ids.push_back(explore::id_of(node));
  members.founders = node_factory.members - std::size_t{node_factory.newcomers};
  members.quorum = members.founders / 2 + 1;
  return members;
}

// Returns true if a replay checks `property`.  `progress` and `steady` are left out, because they
// apply only to a cluster without faults.
bool is_tried(std::string_view property) {
  return property != "progress" && property != "steady";
}

// Returns kBeyond, under which fewer properties are checked, if the search may lose more disks than
// the log is designed to survive.
properties::Profile profile_of(const Configuration& configuration) {
  const unsigned survives = (configuration.node_factory.members - 1u) / 2;
  return configuration.bounds.budget.wipes > survives ? properties::Profile::kBeyond
                                                      : properties::Profile::kBudget;
}

// Passes the events of a replay to the judges.
class JudgedReplay {
 public:
  JudgedReplay(const LogNodeFactoryOptions& node_factory, properties::Profile profile)
      : judge_set_(members_of(node_factory), profile) {}

  void hear(const explore::PlayedEvent& happened) {
    const NodeId node = explore::id_of(happened.observed.node);
    const Kind kind = happened.event.kind;
    if (kind == Kind::kBoot) {
      // end() tells the invariant checks that the previous process is gone, in case it stopped by
      // itself.
      end(node);
      alive_.insert(node);
      judge_set_.on_boot(node);
    }
    if (kind == Kind::kDiskError) judge_set_.on_storage_fault(node);
    for (const explore::Seen& seen : happened.observed.seen) {
      judge_set_.on_event({.seq = ++seq_,
                           .time_ns = static_cast<std::int64_t>(seq_),
                           .node = node,
                           .kind = seen.kind,
                           .words = seen.words,
                           .bytes = seen.bytes});
    }
    if (happened.observed.what != Observed::What::kStep) end(node);
    if (happened.observed.what == Observed::What::kWipe) judge_set_.on_wipe(node);
  }

  std::vector<std::string> violations() const {
    std::vector<std::string> all;
    for (const properties::Violation& each : judge_set_.verdict().violations()) {
      if (is_tried(each.property)) all.push_back(std::string(each.property) + ": " + each.text);
    }
    return all;
  }

  // Call this after the last event.
  void finish() { judge_set_.finish(); }

  const properties::JudgeSet& judge_set() const { return judge_set_; }

 private:
  void end(NodeId node) {
    if (alive_.erase(node) > 0) judge_set_.on_crash(node);
  }

  properties::JudgeSet judge_set_;
  std::set<NodeId> alive_;
  std::uint64_t seq_ = 0;
};

}  // namespace

ReplayVerdict try_events(const Configuration& configuration,
                         const ExploreOptions& options,
                         const std::vector<explore::SystemEvent>& events) {
  KeptFiles kept;
  LogNodeFactoryOptions node_factory_options = configuration.node_factory;
  node_factory_options.files = &kept;
  node_factory_options.stores = nullptr;
  const LogNodeFactory node_factory(node_factory_options);
  const LogOracle oracle(node_factory_options.members, node_factory_options.newcomers);
  explore::System system(
      node_factory, oracle, configuration.bounds, options.terms, options.reductions);
  JudgedReplay judged_replay(node_factory_options, profile_of(configuration));
  ReplayVerdict tried;
  for (const explore::SystemEvent& event : events) {
    const auto happened = play_event(system, event);
    if (!happened) break;
    judged_replay.hear(*happened);
    ++tried.events;
    if (!tried.violations.empty()) continue;
    tried.violations = judged_replay.violations();
    tried.wrong_after = tried.events;
  }
  if (tried.violations.empty()) {
    judged_replay.finish();
    tried.violations = judged_replay.violations();
  }
  tried.reopened = kept.reopened;
  tried.problem = std::move(kept.problem);
  return tried;
}

std::vector<std::string> tried_properties() {
  std::vector<std::string> names;
  for (const properties::PropertyInfo* const info :
       JudgedReplay({}, properties::Profile::kBudget).judge_set().active_properties())
    if (is_tried(info->name)) names.emplace_back(info->name);
  return names;
}

}  // namespace holdfast::scenarios
