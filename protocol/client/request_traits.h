#pragma once

// States how clients and members treat each kind of request.  Code that depends on the kind of a
// request asks traits_of(), and keeps no list of kinds.  To add a kind, see "Adding a kind of
// request" in docs/internals/architecture.md.

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/client/messages.h"
#include "protocol/client/roles.h"

namespace holdfast::protocol_client {

// Each field answers one question.  No field has a default, so leaving one out does not compile.
struct RequestTraits {
  // Holds a T, and converts from and to it.
  template <typename T>
  class Stated {
   public:
    Stated() = delete;

    template <std::convertible_to<T> Value>
    Stated(Value value) : value_(value) {}  // NOLINT(google-explicit-constructor): stands for a T

    operator T() const { return value_; }  // NOLINT(google-explicit-constructor): stands for a T

   private:
    T value_;
  };

  // Says what the request changes.  While the member's Node is handling an event, only a request
  // that changes nothing is allowed to be passed to the server.
  enum class Effect : std::uint8_t {
    kNone,
    kWrites,       // it appends to the log, or truncates it
    kAdministers,  // it changes the coordinator, the members, the listeners or the settings
  };

  // Says what a machine other than the coordinator does if the client has set Request::forward.
  enum class Forwarding : std::uint8_t {
    kNone,               // it passes the request to its own RequestHandler
    kToCoordinator,      // it sends the request on to the coordinator
    kListenerRedirects,  // like kNone, except that a listener names the coordinator to the client
  };

  // Says what a shutdown does with a gRPC call that waits for the response.
  enum class AtShutdown : std::uint8_t {
    kStopped,  // it ends the call with kStopping, which promises that nothing was done
    kAwaited,  // it waits for the response, and reports kUnknown if none comes in time
  };

  // Says how the request's connection is counted.  A member keeps some connections free for
  // writers.
  enum class CountsAs : std::uint8_t { kNeither, kReader, kWriter };

  // Says when the member checks the client's role.
  enum class RoleCheck : std::uint8_t {
    kOnArrival,
    kAlsoOnResponse,  // for a request that may wait for long, and then reveals data
  };

  // Says whether a client that tries the members in turn sends the request again after an attempt
  // whose outcome is unknown (write_call.h).
  enum class Repeat : std::uint8_t {
    kNever,
    kAlways,                 // the request has an idempotency key, which makes a repeat safe
    kIfCoordinatorAnswered,  // a repeat is safe once the earlier attempt cannot arrive any more
    kAsQuery,                // a lost connection is no unknown outcome; see QueryCall
  };

  // The label `kind` in metrics.  All requests of a kind have the same name.
  Stated<std::string_view> name;
  // The role that the client needs, or nullopt if every client may make the request.
  Stated<std::optional<Role>> role;
  Stated<RoleCheck> role_check;
  // The first version of the client protocol (protocol/link/hello.h) that can carry the request.
  Stated<std::uint16_t> since;
  Stated<Effect> effect;
  // The number of entries that the request appends.  A request with entries waits in AppendBatcher,
  // and gets a time for them.
  Stated<std::size_t> entries;
  Stated<Forwarding> forwarding;
  Stated<AtShutdown> at_shutdown;
  Stated<CountsAs> counts_as;
  Stated<Repeat> repeat;
};

RequestTraits traits_of(const Request& request);

// Returns RequestTraits::name for the kind of request that has this index in Request::body.
std::string_view request_name(std::size_t index);

}  // namespace holdfast::protocol_client
