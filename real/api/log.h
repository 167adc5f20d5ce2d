#pragma once

// For code that runs on fibers of a member (docs/program/cpp.md): Log::Reader, Log::Writer and
// their results; Follower; and StateMachine with its Host and OwnFiles.

#include "protocol/fiber/event.h"
#include "protocol/follower.h"
#include "protocol/host.h"
#include "protocol/log.h"
#include "protocol/own_files.h"
