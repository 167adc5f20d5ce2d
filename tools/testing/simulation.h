#pragma once

// The header to include for testing your own service (docs/test/services.md) or state machine
// (docs/test/state-machines.md) under simulated faults.  Link with holdfast::testing.
//
//   Simulation<Ledger> bank("bank");
//   bank.client("transfer", [](Session& s) { s.submit("transfer 1 2 57"); });
//   return main_of(argc, argv, {bank});
//
//   Simulation<Store> store("store");
//   store.write("put", [](Store& s, Call& call) { call.outcome = s.put(call.key, call.input); })
//        .read("get", [](Store& s, Call& call) { call.returns(s.get(call.key)); })
//        .check(linearizable(register_model));
//   return main_of(argc, argv, {store});

#include "real/api/log.h"
#include "real/api/service.h"

#include "scenarios/subjects/definition/checks.h"
#include "scenarios/subjects/definition/history_text.h"
#include "scenarios/subjects/definition/simulation.h"
#include "scenarios/subjects/services/simulation.h"
#include "tools/testing/runner/plays.h"
#include "tools/testing/runner/program.h"
