#pragma once

// Formats what travels on the connections of a run with clients (sim/network/streams.h), other than
// the protocol between members: handshakes (protocol/link/hello.h), and requests and their answers
// (protocol/client/messages.h).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/client/messages.h"
#include "protocol/model/interval_set.h"

namespace holdfast::tools {

struct ServiceMessage {
  enum class Kind : std::uint8_t {
    kHello,
    kWelcome,
    kRefusal,
    kProof,
    kRequest,
    // A request that one member passes on to another.
    kForwarded,
    kAnswer,
    kError,
  };

  // What a request asks for.
  enum class Purpose : std::uint8_t {
    kStatus,
    // Any other request that changes nothing.
    kQuery,
    // An append or a truncation.
    kWrite,
    // A change of the coordinator, the members, the listeners or the retention.
    kAdministration,
  };

  Kind kind = Kind::kHello;
  // The id of the connection, which is unique within a run.
  std::uint64_t connection = 0;
  // An answer has the id of its request.  0 in a handshake.
  std::uint64_t id = 0;
  // A single line that is safe to print, such as "append 5d0e0c1a" or "written at position 17".
  std::string text{};
  // For a request, this lists the arguments that `text` leaves out.  Each is preceded by ", ".
  std::string details{};
  Purpose purpose = Purpose::kQuery;
  // Of a write: the digest of the value that it asks for.
  std::optional<std::uint64_t> digest{};
  std::optional<Interval> positions{};
  // Of an append of several entries: the digests of all but the first.
  std::vector<std::uint64_t> more_digests{};
  // Set if `kind` is kError.
  std::optional<protocol_client::Failed> error{};
};

// Returns nullopt if `frame` is not on a connection, or carries something else.
std::optional<ServiceMessage> decode_service_message(std::string_view frame);

// Returns a name such as "forwarded request".
std::string_view kind_text(ServiceMessage::Kind kind);

// Formats the whole message, for example as "answer: written at position 17 (connection 3, request
// 1)".  Each boot of a machine numbers the connections that it opens from 1.
std::string service_text(const ServiceMessage& message);

}  // namespace holdfast::tools
