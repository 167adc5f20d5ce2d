#pragma once

// Models of register services, used to calibrate the model checker.  Each client writes its value
// to one server, waits for the answer, and then reads from the next server.  The models, and the
// way their states are counted, follow Stateright's examples (github.com/stateright/stateright:
// single-copy-register, linearizable-register, paxos), which publish the numbers of states.

#include <cstdint>
#include <memory>

#include "sim/explore/automata.h"

#include "scenarios/calibration/register_history.h"

namespace holdfast::scenarios {

struct RegisterSystem {
  std::unique_ptr<ClientRecord> record;
  std::unique_ptr<explore::Behaviour> behaviour;
  std::unique_ptr<explore::Judge> judge;  // A RegisterHistory, which checks linearizability.
};

// Each server keeps its own single value and answers immediately.
RegisterSystem single_copy_register(std::uint32_t servers, std::uint32_t clients);

// The multi-writer form of Attiya, Bar-Noy and Dolev, "Sharing Memory Robustly in Message-Passing
// Systems", 1995.  A server asks a majority for the newest value, and then writes to a majority.
RegisterSystem abd_register(std::uint32_t servers, std::uint32_t clients);

// Single-decree Paxos.  A server proposes the first value that a client writes to it, and announces
// the decision once a majority has accepted.
RegisterSystem decided_register(std::uint32_t servers, std::uint32_t clients);

}  // namespace holdfast::scenarios
