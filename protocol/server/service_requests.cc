// The part of RequestHandler for a member that has a service or a state machine inside.

#include <string>
#include <utility>

#include "protocol/client/roles.h"
#include "protocol/server/request_handler.h"
#include "protocol/service/replicator.h"

namespace holdfast::protocol_server {
namespace {

// Returns the error of a machine that runs no service.  If the machine knows no coordinator, the
// reason may be that all others run the service and refuse this machine.  The error is then a
// temporary one, so that the client tries the others.
Failed lacks_service(const Node& node) {
  return {.kind = node.coordinator() ? ErrorKind::kBadRequest : ErrorKind::kNotReady,
          .text = "nothing was done: the machine at " + node.options().client_address +
                  " runs no service; start it with the service's own program, or use `holdfast "
                  "append` and `holdfast read` for a plain log",
          .cause = ErrorCause::kNoService};
}

std::string exceeds_entries(std::size_t bytes, std::size_t bytes_max) {
  return "has " + std::to_string(bytes) + " bytes, and entry_bytes_max allows " +
         std::to_string(bytes_max);
}

// Returns an unknown outcome with `is_too_old` set, which stops the client from repeating the
// command.
Failed cannot_tell(const std::string& why, std::optional<Position> chosen = std::nullopt) {
  return {.kind = ErrorKind::kUnknown, .text = why, .position = chosen, .is_too_old = true};
}

decltype(Response::body) response_to(const CommandResult& result, std::size_t bytes_max) {
  const std::string position = "position " + std::to_string(result.position.value);
  switch (result.kind) {
    case CommandResult::Kind::kAnswered:
      if (result.answer->size() <= bytes_max) return Answered{result.position, *result.answer};
      return cannot_tell("the command was applied at " + position + ", but its answer " +
                         exceeds_entries(result.answer->size(), bytes_max));
    case CommandResult::Kind::kTooOld:
      return cannot_tell(
          "outcome unknown: the command is too old to tell whether it was applied, and was not "
          "repeated; look for its effect with a query",
          result.position);
    case CommandResult::Kind::kSuperseded:
      return cannot_tell("outcome unknown: this client has a later command at " + position +
                         ", so this one was not repeated; send one command at a time, with rising "
                         "sequence numbers");
    case CommandResult::Kind::kKeyInUse:
      return Failed{.kind = ErrorKind::kBadRequest,
                    .text = "nothing was applied: the key belongs to another command, at " +
                            position + "; use a higher sequence number"};
    case CommandResult::Kind::kBadAfter:
      return Failed{.kind = ErrorKind::kBadRequest,
                    .text =
                        "nothing was applied: `after` is beyond the end of the log; use a position "
                        "that this cluster has reported"};
  }
  HOLDFAST_UNREACHABLE("command result");
}

}  // namespace

std::optional<Failed> RequestHandler::refusal_by_program(const Request& request) const {
  const std::string program = service_ != nullptr ? "service" : "state machine";
  if (appends_in(request) > 0) {
    return Failed{.kind = ErrorKind::kBadRequest,
                  .text = "nothing written: this log belongs to a " + program +
                          (service_ != nullptr ? "; send it a command with `holdfast submit`"
                                               : "; write through the program that contains it"),
                  .cause = ErrorCause::kLogOfProgram};
  }
  const auto* const retention = std::get_if<RetentionRequest>(&request.body);
  if (retention == nullptr || (retention->age_ms.value_or(0) | retention->bytes.value_or(0)) == 0)
    return std::nullopt;
  return Failed{.kind = ErrorKind::kBadRequest,
                .text = "nothing was changed: this log takes no limits, because its " + program +
                        " truncates it; `holdfast retention show` lists the holds that keep more",
                .cause = ErrorCause::kLimitsOfProgram};
}

RequestHandler::Answer RequestHandler::answer(const SubmitRequest& request,
                                              const StartingRequest& starting) {
  if (service_ == nullptr) return lacks_service(node_);
  const std::size_t bytes_max = node_.options().entry_bytes_max;
  const std::string_view caller = service_->wants_caller() && starting.request.client
                                      ? *starting.request.client
                                      : std::string_view();
  const std::size_t overhead = kRecordOverheadBytes + (caller.empty() ? 0 : caller.size() + 2);
  if (request.command->size() + overhead > bytes_max) {
    const std::size_t room = bytes_max - std::min(bytes_max, overhead);
    return Failed{
        .kind = ErrorKind::kTooLarge,
        .text = "nothing written: the command " + exceeds_entries(request.command->size(), room),
        .cause = ErrorCause::kCommandTooLarge};
  }
  if (auto failed = refusal_of_entry(starting)) return std::move(*failed);
  if (service_->is_overloaded()) {
    return Failed{.kind = ErrorKind::kOverloaded,
                  .text = "nothing written: the service is far behind its log; retry"};
  }
  const ServiceRecord command{.kind = ServiceRecord::Kind::kCommand,
                              .bytes = *request.command,
                              .key = request.key,
                              .after = request.after,
                              .caller = caller};
  Replicator::Submitted submitted;
  Answer written = write(starting, [&](Log::Writer& writer) {
    submitted = service_->submit(writer, command, starting.entry_time(), starting.deadline);
    return submitted.written;
  });
  if (submitted.result) return response_to(*submitted.result, bytes_max);
  if (submitted.refusal) return std::move(*submitted.refusal);
  if (!submitted.written.ok()) return written;
  return Failed{.kind = ErrorKind::kUnknown,
                .text = "outcome unknown: the last attempt is at position " +
                        std::to_string(submitted.written.position.value) +
                        " of the log, but this member has no answer to it yet"};
}

RequestHandler::Answer RequestHandler::answer(const QueryRequest& request, Instant deadline) {
  if (service_ == nullptr) return lacks_service(node_);
  auto answered = service_->query(request, deadline);
  if (!answered) return std::move(answered.error());
  const std::size_t bytes_max = node_.options().entry_bytes_max;
  if (answered->answer.size() <= bytes_max) return std::move(*answered);
  return Failed{.kind = ErrorKind::kTooLarge,
                .text = "the answer " + exceeds_entries(answered->answer.size(), bytes_max) +
                        "; ask for less"};
}

// A watch gets here only on a machine without a service.  On any other, Dispatcher gives it to
// WaitingQueries.
RequestHandler::Answer RequestHandler::answer(const WatchRequest&, Instant) {
  return lacks_service(node_);
}

// The same holds for this request, with WaitingChanges.
RequestHandler::Answer RequestHandler::answer(const ChangesRequest&, Instant) {
  return lacks_service(node_);
}

RequestHandler::Answer RequestHandler::answer(const DumpRequest& request, Instant deadline) {
  if (service_ == nullptr) return lacks_service(node_);
  auto page = service_->dump(request, deadline);
  if (!page) return std::move(page.error());
  return std::move(*page);
}

RequestHandler::Answer RequestHandler::answer(const ServiceRequest& request,
                                              const StartingRequest& starting) {
  if (service_ == nullptr) return lacks_service(node_);
  if (request.purpose != ServiceRequest::Purpose::kAccept) {
    if (auto failed = leadership_.lead(starting.deadline)) return std::move(*failed);
  }
  if (auto failed = refusal_by_list(node_.members().list(), starting.request))
    return std::move(*failed);
  if (auto failed = service_->administer(request, starting.deadline)) return std::move(*failed);
  return status();
}

}  // namespace holdfast::protocol_server
