#include "tools/testing/program/program.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <span>
#include <string>
#include <vector>

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/commands.h"
#include "tools/testing/program/explore.h"
#include "tools/testing/program/offer.h"

namespace holdfast::testing {
namespace {

using Definitions = std::vector<const Definition*>;
using Words = std::span<const std::string>;

// Null: there is none of that name, which was said.
const Definition* find(const Definitions& all, const char* command, const std::string& name) {
  std::string names;
  for (const Definition* const definition : all) {
    if (definition->name == name) return definition;
    names += (names.empty() ? "" : ", ") + definition->name;
  }
  tools::complain(command, "'" + name + "' is not a simulation; use one of " + names);
  return nullptr;
}

// Without a name, the first simulation.
int explore(const Definitions& all, Words words) {
  if (words.empty() || words.front().starts_with('-'))
    return tools::explore_own(*all.front(), words);
  const Definition* const definition = find(all, "explore", words.front());
  return definition == nullptr ? tools::kExitUsage
                               : tools::explore_own(*definition, words.subspan(1));
}

int replay_schedule(const Definitions& all, Words words) {
  if (words.size() > 1) {
    return tools::complain(
        "replay", words.front() + " is a schedule of the model checker, which takes no flags");
  }
  const auto name = tools::simulation_of_own_schedule(words.front());
  if (!name) return tools::complain("replay", name.error());
  const Definition* const definition = find(all, "replay", *name);
  return definition == nullptr ? tools::kExitUsage
                               : tools::replay_own_schedule(*definition, words.front());
}

}  // namespace

int main_of(int argc, char** argv, std::initializer_list<AnySimulation> simulations) {
  Definitions definitions;
  for (const AnySimulation& simulation : simulations)
    definitions.push_back(&simulation.definition());
  const auto offer = tools::Offer::of(definitions);
  if (!offer) {
    tools::print_error("{}: {}\n", ::program_invocation_short_name, offer.error());
    return tools::kExitUsage;
  }
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  if (words == std::vector<std::string>{"list", "--names"}) {
    for (const Definition* const definition : definitions)
      std::puts(definition->name.c_str());
    return tools::kExitPassed;
  }
  if (!words.empty() && words[0] == "explore") return explore(definitions, Words(words).subspan(1));
  if (words.size() > 1 && words[0] == "replay" && tools::is_own_schedule(words[1]))
    return replay_schedule(definitions, Words(words).subspan(1));
  return tools::run_command_line(argc, argv);
}

}  // namespace holdfast::testing
