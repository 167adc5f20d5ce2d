#pragma once

// The public header for code that runs on the fibers of a cluster member (docs/program/cpp.md).  It
// provides:
//   Log::Reader, Log::Writer   read the log and append to it; their result types are included
//   Follower                   reads the log's entries in order as they arrive
//   StateMachine               the base class of an application's replicated state
//   Host                       a StateMachine's interface to the member that runs it
//   OwnFiles                   files in which a StateMachine can keep its own data

#include "protocol/fiber/event.h"
#include "protocol/follower.h"
#include "protocol/host.h"
#include "protocol/log.h"
#include "protocol/own_files.h"
