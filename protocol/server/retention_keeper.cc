#include "protocol/server/retention_keeper.h"

#include <algorithm>
#include <string>
#include <variant>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

namespace holdfast::protocol_server {
namespace {

using Purpose = RetentionRequest::Purpose;

// A warning is logged if the members' clocks differ by more than this.  A smaller difference only
// delays the truncation of old entries.
constexpr std::uint64_t kSkewMaxMs = 60'000;
constexpr std::uint64_t kMuchBytes = 16 << 20;

}  // namespace

RetentionKeeper::RetentionKeeper(const Node& node,
                                 Dispatcher& dispatcher,
                                 const ClientConnection::Context& context,
                                 Journal& journal,
                                 const QuorumClock::Settings& settings)
    : node_(node),
      dispatcher_(dispatcher),
      context_(context),
      journal_(journal),
      interval_(settings.interval),
      clock_(node, dispatcher, context, journal, settings),
      timer_(context.loop, [this] { tick(); }) {
  timer_.set(context_.loop.now() + interval_);
}

void RetentionKeeper::tick() {
  timer_.set(context_.loop.now() + interval_);
  if (is_asking_) return;
  const MemberListPtr& list = node_.members().list();
  if (!node_.is_ready() || !node_.coordinating() || !list || !list->retention.has_limit()) {
    report_.reset();
  } else if (!report_ || !report_->is_due) {
    ask({.purpose = Purpose::kShow, .now_ms = dispatcher_.wall_ms()});
  } else {
    carry_out();
  }
}

void RetentionKeeper::ask(const RetentionRequest& request) {
  HOLDFAST_REQUIRE(!is_asking_);
  is_asking_ = true;
  dispatcher_.handle({.body = request},
                     [this, request, token = requests_.token()](const Response& response) {
                       take(request, response);
                     });
}

// This may be called from inside an event handler of the node, so the next request is sent later,
// from the timer.
void RetentionKeeper::take(const RetentionRequest& request, const Response& response) {
  HOLDFAST_CHECK(is_asking_);
  is_asking_ = false;
  const auto* const report = std::get_if<RetentionReport>(&response.body);
  if (request.purpose == Purpose::kShow) {
    report_ = report == nullptr ? std::nullopt : std::optional(*report);
    if (report_ && report_->is_due) timer_.set(context_.loop.now());
    return;
  }
  HOLDFAST_CHECK(report_.has_value());
  // The truncation has been attempted, so the saved report must not trigger it again.  The timer's
  // next tick asks again whether one is due.
  report_->is_due = false;
  if (report == nullptr || !report->is_due) return;
  removed_bytes_ += report->bytes_to_go;
  // After a large truncation the next check comes sooner, because under a high load the log would
  // grow far beyond its limit in a whole interval.
  if (report->bytes_to_go >= lowered(Limit::kLargeTruncation, kMuchBytes))
    timer_.set(context_.loop.now() + interval_ / 4);
  journal_.say(Level::kInfo,
               "retention_truncated",
               {{"to", std::to_string(report->keep_from.value)},
                {"bytes", std::to_string(report->bytes_to_go)}});
}

void RetentionKeeper::carry_out() {
  HOLDFAST_REQUIRE(report_ && report_->is_due);
  const auto known = clock_.bounds();
  const bool waits = report_->retention.age_ms != 0 && (!known || known->width_ms() > kSkewMaxMs);
  if (waits && context_.loop.now() >= next_warning_) {
    next_warning_ = context_.loop.now() + OncePerMinute::kMinute;
    const std::string why = known ? "the clocks of the members that answer differ by " +
                                        std::to_string(known->width_ms() / 1000) + " s"
                                  : "too few members tell their time";
    journal_.say(
        Level::kWarning, "retention_waits", {{"why", why}, {"next", "run `holdfast doctor`"}});
  }
  // The age limit is applied as of the earliest time that the members' clocks allow, less the
  // largest error of a timestamp, because an entry may be that much younger than its timestamp
  // says.
  const std::uint64_t earliest_ms = known ? known->earliest_ms : 0;
  ask({.purpose = Purpose::kCarryOut,
       .now_ms = earliest_ms - std::min(earliest_ms, ClockReadings::kErrorMaxMs)});
}

void RetentionKeeper::check_state() const {
  HOLDFAST_CHECK(timer_.is_set());
  HOLDFAST_CHECK(!is_asking_ || requests_.count() > 0);
  clock_.check_state();
}

}  // namespace holdfast::protocol_server
