#pragma once

// Lets the `explore` command search users' state machines and protocols with the model checker
// (docs/test/checker.md).

#include <memory>
#include <string>
#include <vector>

#include "scenarios/subjects/definition/definition.h"
#include "scenarios/subjects/protocols/protocol.h"
#include "tools/holdfast-sim/explore/command.h"

namespace holdfast::tools {

// The definition must outlive the result.  Each verdict lists `left_out` (Subject::left_out).
std::shared_ptr<const Explorable> explorable_state_machine(const testing::Definition& definition,
                                                           std::vector<std::string> left_out = {});

// The protocol must outlive the result, and testing::validate(protocol) must report no problem.
std::shared_ptr<const Explorable> explorable_protocol(const testing::Protocol& protocol);

}  // namespace holdfast::tools
