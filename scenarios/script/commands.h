#pragma once

// The commands of scripts, a group per source file.  `commands()` in command.h lists them.

#include "scenarios/script/command.h"

namespace holdfast::scenarios::script {

// How long a command waits for a client.  Longer than anything takes that gets its answers, shorter
// than any resend.
inline constexpr Duration kPatience = Duration::milliseconds(90);

// commands_stage.cc: the world and what is shown of it.
void run_cluster(ScriptContext& script_context, const Command& command);
void run_trace(ScriptContext& script_context, const Command& command);
void run_run(ScriptContext& script_context, const Command& command);
void run_show(ScriptContext& script_context, const Command& command);

// commands_client.cc: what applications do.
void run_elect(ScriptContext& script_context, const Command& command);
void run_append(ScriptContext& script_context, const Command& command);
void run_truncate(ScriptContext& script_context, const Command& command);
void run_read(ScriptContext& script_context, const Command& command);
void run_catchup(ScriptContext& script_context, const Command& command);
void run_barrier(ScriptContext& script_context, const Command& command);
void run_await(ScriptContext& script_context, const Command& command);

// commands_members.cc: who the members are.
void run_members(ScriptContext& script_context, const Command& command);

// commands_messages.cc: what becomes of messages.
void run_hold(ScriptContext& script_context, const Command& command);
void run_drop(ScriptContext& script_context, const Command& command);
void run_pass(ScriptContext& script_context, const Command& command);
void run_isolate(ScriptContext& script_context, const Command& command);
void run_release(ScriptContext& script_context, const Command& command);
void run_discard(ScriptContext& script_context, const Command& command);
void run_heal(ScriptContext& script_context, const Command& command);
void run_duplicate(ScriptContext& script_context, const Command& command);

// commands_machine.cc: what becomes of machines and disks.
void run_crash(ScriptContext& script_context, const Command& command);
void run_restart(ScriptContext& script_context, const Command& command);
void run_wipe(ScriptContext& script_context, const Command& command);
void run_stall(ScriptContext& script_context, const Command& command);
void run_resume(ScriptContext& script_context, const Command& command);

}  // namespace holdfast::scenarios::script
