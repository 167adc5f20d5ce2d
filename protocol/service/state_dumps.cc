#include "protocol/service/state_dumps.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/env/at_scope_end.h"
#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::protocol_service {
namespace {

// A dump that is not read is kept for the first time if another consumer needs its place, and
// otherwise for the second.
constexpr Duration kDumpKeptMin = Duration::seconds(10);
constexpr Duration kDumpKeptMax = Duration::seconds(60);

tl::unexpected<Failed> dump_failure(ErrorKind kind, std::string text) {
  return tl::unexpected(Failed{.kind = kind, .text = std::move(text)});
}

}  // namespace

StateDumps::Result StateDumps::page(const DumpRequest& request, Instant deadline) {
  if (!setup_.has_dump) {
    return dump_failure(ErrorKind::kBadRequest,
                        "the service's class has no `void dump(holdfast::Dump&) const`; add that "
                        "function, or read the changes from position 0");
  }
  if (request.offset == 0) return first_page(deadline);
  // Two consumers may have equal dumps, and a request does not say whose it is.
  for (Made& same : made_)
    if (same.hash == request.hash) same.read_at = setup_.now();
  const auto made = std::ranges::find(made_, request.hash, &Made::hash);
  if (made != made_.end() && request.offset < made->events.size())
    return page_of(made, request.offset);
  return dump_failure(ErrorKind::kNotReady, "this machine no longer has the dump; begin another");
}

StateDumps::Result StateDumps::first_page(Instant deadline) {
  if (places_.is_full()) drop_unread_for(kDumpKeptMin);
  if (places_.is_full()) {
    setup_.reach(Point::kDumpsFull);
    return dump_failure(ErrorKind::kOverloaded,
                        "other consumers are reading dumps at this machine; retry, or ask another");
  }
  const auto made = std::make_shared<Made>();
  const auto make = [made](const ServiceState& state) {
    return state.dump().map([&](Dump dump) {
      *made = {state.last_command(), std::move(dump.events), state.last_command().value};
      for (const std::string& event : made->events)
        made->hash = mix(made->hash, hash_bytes(event));
      return std::string();
    });
  };
  {
    ++making_;
    places_.add(1);
    const AtScopeEnd end_making([this] {
      --making_;
      places_.remove(1);
    });
    const auto asked =
        queries_.query({ServiceCall::kDump, make}, Consistency::kLinearizable, deadline);
    if (!asked) return tl::unexpected(asked.error());
  }
  places_.add(1);
  return page_of(made_.insert(made_.end(), std::move(*made)), 0);
}

StateDumps::Result StateDumps::page_of(std::vector<Made>::iterator made, std::size_t offset) {
  HOLDFAST_REQUIRE(offset <= made->events.size(), offset);
  Result page = EventPage{.next = made->last_command.next()};
  for (std::uint64_t bytes = 0; offset < made->events.size(); ++offset) {
    const std::string& event = made->events[offset];
    bytes += event.size() + kSentEventOverhead;
    if (!page->events.empty() && bytes > setup_.event_page_bytes()) {
      page->rest = DumpRequest{made->hash, offset};
      made->read_at = setup_.now();
      setup_.reach(Point::kDumpContinued);
      return page;
    }
    if (bytes > setup_.entry_bytes_max()) {
      page = dump_failure(ErrorKind::kTooLarge,
                          "the service's dump() has emitted an event of " +
                              std::to_string(event.size()) +
                              " bytes, which exceeds entry_bytes_max; emit smaller events");
      break;
    }
    page->events.push_back({made->last_command, event});
  }
  made_.erase(made);
  places_.remove(1);
  return page;
}

void StateDumps::watch() {
  drop_unread_for(kDumpKeptMax);
}

void StateDumps::drop_unread_for(Duration time) {
  const Instant now = setup_.now();
  places_.remove(std::erase_if(made_, [&](const Made& one) { return now - one.read_at > time; }));
}

void StateDumps::check_state(Activity activity) const {
  HOLDFAST_CHECK(places_.used() == made_.size() + making_, places_.used(), making_);
  HOLDFAST_CHECK(places_.used() <= places_.limit(), places_.used());
  HOLDFAST_CHECK(activity == Activity::kBusy || making_ == 0, making_);
}

}  // namespace holdfast::protocol_service
