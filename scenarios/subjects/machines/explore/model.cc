#include "scenarios/subjects/machines/explore/model.h"

#include <memory>

#include <fmt/format.h>

#include "protocol/env/check.h"

namespace holdfast::testing::checker {
namespace {

using explore::ClusterSpace;
using explore::Command;

explore::Code code_of(const Setup& setup, bool narrates) {
  const auto node_factory = std::make_shared<NodeFactory>(setup, narrates);
  return {node_factory, std::make_shared<Oracle>(setup, *node_factory)};
}

// Runs the cluster until no frame is in flight, and no job or client waits.  Returns false if the
// cluster never becomes idle.
bool come_to_rest(ClusterSpace& space, const Setup& setup) {
  constexpr unsigned kRoundsMax = 200;
  std::vector<std::uint8_t> kinds = setup.resumes();
  kinds.insert(kinds.begin(), kJob);
  for (unsigned round = 0; round < kRoundsMax; ++round) {
    space.start_after({{.what = Command::What::kSettle}});
    bool any = false;
    for (const std::uint8_t kind : kinds) {
      for (explore::Node node = 0; node < setup.members && (kind == kJob || !any); ++node) {
        const Command work{.what = Command::What::kPerform, .node = node, .operation = kind};
        any = space.start_after({work}).empty() || any;
      }
    }
    if (!any) return true;
  }
  return false;
}

// Brings the cluster to the state in which the search begins: boots the members, elects the first,
// and performs the operations of `setup.script`.  Returns an error message, or "" on success.
std::string play_script(const Setup& setup, ClusterSpace& space) {
  for (explore::Node node = 0; node < setup.members; ++node)
    space.start_after({{.what = Command::What::kBoot, .node = node}});
  std::vector<std::uint8_t> kinds = setup.script;
  kinds.insert(kinds.begin(), kElect);
  bool rests = come_to_rest(space, setup);
  for (const std::uint8_t kind : kinds) {
    const Command command{.what = Command::What::kPerform, .node = 0, .operation = kind};
    if (!space.start_after({command}).empty()) {
      return fmt::format("member 1 cannot take '{}' before the search", setup.name_of(kind));
    }
    rests = rests && come_to_rest(space, setup);
  }
  // come_to_rest() ends with a command that cannot run, and start_after() then leaves the search's
  // initial state incomplete.  This call with no commands completes that state.
  space.start_after({});
  return rests ? "" : "the machine starts disk jobs without end, and never becomes idle";
}

}  // namespace

explore::Model model_of(const Setup& setup) {
  HOLDFAST_REQUIRE(setup.definition->digest != nullptr);
  const auto script = [&setup](ClusterSpace& space) {
    const std::string problem = play_script(setup, space);
    explore::Transitions first;
    space.initial(first);
    // If the commands that run before the search have violated a property, the search reports that
    // violation, so `problem` is dropped.
    return space.violation(first.next(0)).empty() ? problem : "";
  };
  Setup only_script = setup;
  only_script.bounds.budget = {};
  return {.code = code_of(setup, false),
          .code_for_replay = [&setup] { return code_of(setup, true); },
          .script = script,
          .script_budget = only_script.whole_bounds().budget,
          .bounds = setup.bounds,
          .terms = terms_of(setup)};
}

const Reached& reached_in(const explore::Model& model) {
  return static_cast<const Oracle&>(*model.code.oracle).reached();
}

}  // namespace holdfast::testing::checker
