#pragma once

// The functions that implement the commands of test scripts, grouped by source file.  `commands()`
// in command.h lists them.

#include "scenarios/script/command.h"

namespace holdfast::scenarios::script {

// The default time for which a command waits for a client operation.  It is long enough for any
// operation whose messages are answered, and too short for any message to be resent.
inline constexpr Duration kDefaultTimeout = Duration::milliseconds(90);

// commands_stage.cc: creating and running the cluster, and choosing what is printed.
void run_cluster(ScriptContext& script_context, const Command& command);
void run_trace(ScriptContext& script_context, const Command& command);
void run_run(ScriptContext& script_context, const Command& command);
void run_show(ScriptContext& script_context, const Command& command);

// commands_client.cc: client operations.
void run_elect(ScriptContext& script_context, const Command& command);
void run_append(ScriptContext& script_context, const Command& command);
void run_truncate(ScriptContext& script_context, const Command& command);
void run_read(ScriptContext& script_context, const Command& command);
void run_catchup(ScriptContext& script_context, const Command& command);
void run_barrier(ScriptContext& script_context, const Command& command);
void run_await(ScriptContext& script_context, const Command& command);

// commands_members.cc: the cluster's list of members.
void run_members(ScriptContext& script_context, const Command& command);

// commands_messages.cc: holding back, dropping and duplicating messages.
void run_hold(ScriptContext& script_context, const Command& command);
void run_drop(ScriptContext& script_context, const Command& command);
void run_pass(ScriptContext& script_context, const Command& command);
void run_isolate(ScriptContext& script_context, const Command& command);
void run_release(ScriptContext& script_context, const Command& command);
void run_discard(ScriptContext& script_context, const Command& command);
void run_heal(ScriptContext& script_context, const Command& command);
void run_duplicate(ScriptContext& script_context, const Command& command);

// commands_machine.cc: faults of machines and disks.
void run_crash(ScriptContext& script_context, const Command& command);
void run_restart(ScriptContext& script_context, const Command& command);
void run_wipe(ScriptContext& script_context, const Command& command);
void run_stall(ScriptContext& script_context, const Command& command);
void run_resume(ScriptContext& script_context, const Command& command);

}  // namespace holdfast::scenarios::script
