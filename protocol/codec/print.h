#pragma once

// Converts holdfast's structs into Protocol Buffers messages.

#include <span>

#include "protocol/codec/log.pb.h"
#include "protocol/codec/wire.pb.h"
#include "protocol/model/messages.h"
#include "protocol/model/metadata.h"
#include "protocol/model/non_voter_messages.h"
#include "protocol/model/store_notes.h"

namespace holdfast::codec {

// Each function requires that `out` is empty.
void print(const Action& action, log::Action& out);
void print(const Metadata& metadata, log::Metadata& out);
void print(std::span<const Action* const> run, log::Run& out);
void print(const StoreNote& note, log::Note& out);
void print(const StoreSummary& summary, log::Summary& out);
void print(const Envelope& envelope, wire::Envelope& out);
void print(const LineMessage& message, wire::LineMessage& out);

// Prints only what all records of a run share.
void print_ballots(const Action& first, log::Run& out);

}  // namespace holdfast::codec
