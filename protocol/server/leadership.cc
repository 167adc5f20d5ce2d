#include "protocol/server/leadership.h"

#include <algorithm>
#include <string>

namespace holdfast::protocol_server {
namespace {

ErrorKind error_kind_of_failure(Failure failure) {
  switch (failure) {
    case Failure::kTooFewVoters:
      return ErrorKind::kTooFewVoters;
    case Failure::kNotVoting:
      return ErrorKind::kNotVoting;
    case Failure::kDeadline:
      return ErrorKind::kDeadline;
    case Failure::kTooLarge:
      return ErrorKind::kTooLarge;
    case Failure::kBadTruncate:
      return ErrorKind::kBadTruncate;
    case Failure::kKeyInUse:
      return ErrorKind::kBadRequest;
    case Failure::kTooOld:
      return ErrorKind::kUnknown;
    case Failure::kNone:
    case Failure::kNotElected:
    case Failure::kBusy:
    case Failure::kRejected:
    case Failure::kHigherPromise:
    case Failure::kHigherPair:
    case Failure::kTruncated:
    case Failure::kLearned:
    case Failure::kRestarted:
    case Failure::kUnreachable:
    case Failure::kHandedOver:
    case Failure::kForgone:
    case Failure::kNewMembers:
    case Failure::kRemoved:
    case Failure::kBadMembers:
      return ErrorKind::kLostElection;
  }
  HOLDFAST_UNREACHABLE("failure");
}

}  // namespace

Failed failed_write(Failure failure) {
  return {.kind = error_kind_of_failure(failure),
          .text = "nothing written: " + std::string(failure_text(failure))};
}

Leadership::Leadership(Node& node) : node_(node), changed_(node.scheduler()) {}

// Keeps a fiber's place in the queue of waiters.  The destructor frees the place, also when the
// fiber is cancelled.
class Leadership::Waiter {
 public:
  explicit Waiter(Leadership& of)
      : of_(of),
        number_(of.waiters_.empty() ? 0 : *of.waiters_.rbegin() + 1) {
    of_.waiters_.insert(number_);
  }

  ~Waiter() {
    of_.waiters_.erase(number_);
    if (of_.node_.coordinator()) of_.changed_.notify_all();
  }

  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;

  bool is_first() const { return *of_.waiters_.begin() == number_; }

 private:
  Leadership& of_;
  const std::uint64_t number_;
};

bool Leadership::await_coordinator(Instant deadline) {
  if (node_.coordinator() && waiters_.empty()) return true;
  Scheduler& scheduler = node_.scheduler();
  const Waiter place(*this);
  while (!node_.coordinator() || !place.is_first()) {
    if (scheduler.now() >= deadline) return false;
    // The loop polls, because `changed_` is not notified when another member becomes the
    // coordinator.
    maybe(changed_.wait_until(
        std::min(deadline, scheduler.now() + node_.options().heartbeat_interval)));
  }
  return true;
}

std::optional<Failed> Leadership::lead(Instant deadline) {
  // A member without a vote fails at once: it cannot be elected, and may never hear of a
  // coordinator.
  if (node_.image().metadata().status != Status::kVoting && !node_.coordinator()) {
    return failed_write(Failure::kNotVoting);
  }
  if (!await_coordinator(deadline)) {
    return Failed{.kind = ErrorKind::kDeadline,
                  .text =
                      "nothing written: this member knows of no coordinator; check that a quorum "
                      "of members is up",
                  .cause = ErrorCause::kNoCoordinator};
  }
  if (node_.coordinating()) return std::nullopt;
  const NodeId coordinator = *node_.coordinator();
  return Failed{.kind = ErrorKind::kNotCoordinator,
                .text = "nothing written: member " + std::to_string(int{coordinator.value}) +
                        " coordinates, as far as this member knows",
                .coordinator = coordinator,
                .cause = ErrorCause::kOtherCoordinator};
}

}  // namespace holdfast::protocol_server
