#pragma once

// Converts holdfast's structs into Protocol Buffers messages.

#include "protocol/codec/log.pb.h"
#include "protocol/codec/wire.pb.h"
#include "protocol/model/messages.h"
#include "protocol/model/metadata.h"
#include "protocol/model/non_voter_messages.h"

namespace holdfast::codec {

// Each function requires that `out` is empty.
void print(const Action& action, log::Action& out);
void print(const Metadata& metadata, log::Metadata& out);
void print(const Envelope& envelope, wire::Envelope& out);
void print(const LineMessage& message, wire::LineMessage& out);

}  // namespace holdfast::codec
