#pragma once

// The replicated state of a service: the user's object and the clients' sessions.  This is the only
// code that calls that object.  Its calls may block, and never overlap.  An exception of the object
// becomes an error text, after which the state is unusable, except for one from query().

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/service/service_class.h"
#include "protocol/service/sessions.h"
#include "protocol/service/spool.h"

namespace holdfast::protocol_service {

template <typename T = void>
using StateResult = tl::expected<T, std::string>;

class ServiceState {
 public:
  ServiceState(ServiceType type, SessionLimits limits)
      : type_(std::move(type)),
        limits_(limits),
        sessions_(limits) {}

  // Starts over with a new object.  Call it before the other functions.
  StateResult<> reset();

  StateResult<CommandResult> apply(const ServiceRecord& command,
                                   Position position,
                                   std::uint64_t time_ms);
  StateResult<std::string> query(std::string_view question) const;
  StateResult<> tick(Leader& leader);

  StateResult<> save(Sink& out) const;
  StateResult<> restore(Source& in);

  // The position of the last command that the object has applied, or 0.
  Position last_command() const { return last_command_; }

  std::size_t sessions() const { return sessions_.size(); }

  const ServiceObject* object() const { return object_.get(); }

 private:
  const ServiceType type_;
  const SessionLimits limits_;
  std::unique_ptr<ServiceObject> object_;
  Sessions sessions_;
  Position last_command_;
};

}  // namespace holdfast::protocol_service
