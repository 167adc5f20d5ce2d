#pragma once

// Converts a member's calls to its store, and the outputs of its steps, into the form in which a
// recording holds them (recording.proto).  A step is one run of an event handler, and a recording
// is a file from which a member's run can be replayed (recording.h).  The recorder and the replay
// both use these functions.

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/network.h"
#include "protocol/env/non_voter_network.h"
#include "protocol/env/tracer.h"

#include "protocol/client/messages.h"
#include "protocol/codec/codec.h"
#include "protocol/model/replica_store.h"

#include "real/record/recording.pb.h"

namespace holdfast::real {

// These return a hash of the arguments of a store call.
std::uint64_t given_to_write(Codec& codec, const WriteBatch& batch);
std::uint64_t given_to_read(Position from, Position to, std::size_t bytes_max);
std::uint64_t given_to_erase(Position bound, std::size_t records_max);

// The functions named set_...() put the result of a store call into `call`, and those named
// ..._in() read it back.  Reading returns an error message if `call` does not hold a valid result
// of that kind.
void set_error(recording::Call& call, const StoreError& error);
void set_restored(recording::Call& call, Codec& codec, const Restored& restored);
void set_records(recording::Call& call, Codec& codec, const std::vector<Action>& actions);

StoreError error_in(const recording::Call& call);
tl::expected<Restored, std::string> restored_in(const recording::Call& call, Codec& codec);
tl::expected<std::vector<Action>, std::string> records_in(const recording::Call& call,
                                                          Codec& codec);

// A recording holds one digest (a 64-bit hash) for each output of a step.  An output is a trace
// event, a frame to a member, or a connect, send or close on a connection with a non-voting
// machine.  These functions compute the digests.  A digest also encodes the kind of the event or
// action, or the receiver of the frame, which the other functions here extract.
std::uint64_t digest_of_event(EventKind kind,
                              std::initializer_list<std::uint64_t> words,
                              std::string_view bytes);
EventKind kind_of_event(std::uint64_t digest);
std::uint64_t digest_of_send(NodeId to, const Frame& frame);
enum class ConnectionAction : std::uint8_t { kCalled, kSaid, kHungUp };
std::uint64_t digest_of_connection_action(ConnectionAction deed,
                                          ConnectionId line,
                                          std::string_view bytes);
std::string_view connection_action_of(std::uint64_t digest);
NodeId receiver_of_send(std::uint64_t digest);
// Returns the digest of a response to a client.  It leaves out the fields that do not come from the
// protocol code, such as the number of connected members and the state of the disk.
std::uint64_t digest_of_answer(const Response& response);

}  // namespace holdfast::real
