#include "protocol/server/waiting_changes.h"

#include <utility>

#include "protocol/env/check.h"

namespace holdfast::protocol_server {
namespace {

// How often the waiting requests are checked for their deadline, and for a reason to refuse them.
constexpr Duration kChangesSweepInterval = Duration::milliseconds(100);

}  // namespace

WaitingChanges::WaitingChanges(Loop& loop, Host host)
    : loop_(loop),
      host_(std::move(host)),
      sweep_due_(loop, [this] { sweep(); }) {}

std::optional<Response> WaitingChanges::response_to(const Waiting& waiting,
                                                    const std::optional<Failed>& refusal) const {
  const Request& request = waiting.pending.request;
  if (refusal) return Response{request.id, *refusal};
  auto page = host_.read(std::get<ChangesRequest>(request.body).from);
  if (!page) return Response{request.id, std::move(page.error())};
  if (page->events.empty() && loop_.now() < waiting.deadline) return std::nullopt;
  return Response{request.id, std::move(*page)};
}

void WaitingChanges::add(PendingRequest pending) {
  const Instant deadline = loop_.now() + pending.request.patience;
  Waiting waiting{std::move(pending), deadline};
  if (auto response = response_to(waiting, host_.refusal()))
    return waiting.pending.reply(std::move(*response));
  if (places_.is_full()) {
    return waiting.pending.reply(
        {waiting.pending.request.id,
         Failed{.kind = ErrorKind::kOverloaded,
                .text = "too many consumers wait at this machine; ask another, or a listener"}});
  }
  if (waiting_.empty()) sweep_due_.set(loop_.now() + kChangesSweepInterval);
  places_.add(1);
  waiting_.push_back(std::move(waiting));
}

void WaitingChanges::on_changed() {
  if (!waiting_.empty()) sweep_due_.set(loop_.now());
}

// A reply may add the consumer's next request at once, so the loop works on a list of its own.
void WaitingChanges::sweep() {
  const std::optional<Failed> refusal = host_.refusal();
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    if (auto response = response_to(waiting, refusal)) {
      places_.remove(1);
      waiting.pending.reply(std::move(*response));
    } else {
      waiting_.push_back(std::move(waiting));
    }
  }
  if (!waiting_.empty()) sweep_due_.set(loop_.now() + kChangesSweepInterval);
}

void WaitingChanges::check_state() const {
  HOLDFAST_CHECK(places_.used() == waiting_.size(), places_.used(), waiting_.size());
  HOLDFAST_CHECK(waiting_.empty() || sweep_due_.is_set());
}

}  // namespace holdfast::protocol_server
