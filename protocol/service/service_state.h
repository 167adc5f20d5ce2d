#pragma once

// The replicated state of a service: the user's object and the clients' sessions.  This is the only
// code that calls that object.  Its calls may block, and never overlap.  An exception of the object
// becomes an error text, after which the state is unusable, except for one from query(),
// dump() or report().

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/service/service_class.h"
#include "protocol/service/sessions.h"
#include "protocol/service/spool.h"

namespace holdfast::protocol_service {

// Why the service has failed.
struct StateError {
  std::string text;
  bool is_out_of_memory = false;
  // The errno of the system call that failed, or 0.
  int error_number = 0;
};

template <typename T = void>
using StateResult = tl::expected<T, StateError>;

// The values of Command::version and Command::resumed_ms for the commands that follow.  They come
// from the log's kIdentity and kResume records.
struct ServiceContext {
  std::uint32_t version = 1;
  std::uint64_t resumed_ms = 0;
};

class ServiceState {
 public:
  ServiceState(ServiceType type, SessionLimits limits)
      : type_(std::move(type)),
        limits_(limits),
        sessions_(limits) {}

  // Starts over with a new object.  Call it before the other functions.
  StateResult<> reset();

  // Sets the context of the following calls.
  void enter(ServiceContext context) { context_ = context; }

  // `lines` is Command::lines.
  StateResult<CommandResult> apply(const ServiceRecord& command,
                                   Position position,
                                   std::uint64_t time_ms,
                                   std::vector<std::string>* lines = nullptr);
  StateResult<std::string> query(std::string_view question) const;
  StateResult<Dump> dump() const;
  StateResult<> tick(Leader& leader);

  StateResult<ServiceMetrics> report() const;

  // Returns a hash of the saved values, which is never 0.  If `out` is null, they are only hashed.
  // `events` go into the snapshot too, but not into the hash, because machines may keep more or
  // fewer of them.
  StateResult<std::uint64_t> save(Sink* out, const KeptEvents& events = {}) const;
  // Returns the events that the snapshot has.
  StateResult<KeptEvents> restore(Source& in);

  void check_state() const { sessions_.check_state(); }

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
  ServiceContext context_;
};

}  // namespace holdfast::protocol_service
