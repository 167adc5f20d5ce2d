#pragma once

// The public header for code that runs on the fibers of a member (docs/program/cpp.md).  It
// provides Log::Reader and Log::Writer with their result types, Follower, and StateMachine with its
// Host and OwnFiles.

#include "protocol/fiber/event.h"
#include "protocol/follower.h"
#include "protocol/host.h"
#include "protocol/log.h"
#include "protocol/own_files.h"
