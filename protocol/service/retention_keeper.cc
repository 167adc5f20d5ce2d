#include "protocol/service/retention_keeper.h"

#include <algorithm>
#include <functional>
#include <string>
#include <variant>

namespace holdfast::real {
namespace {

using Purpose = RetentionRequest::Purpose;

// Clocks that differ by less only delay a truncation.
constexpr std::uint64_t kSkewMaxMs = 60'000;

}  // namespace

RetentionKeeper::RetentionKeeper(
    const Node& node, Desk& desk, const ClientLine::Way& way, Journal& journal, Duration interval)
    : node_(node),
      desk_(desk),
      way_(way),
      journal_(journal),
      interval_(interval),
      timer_(way.loop, [this] { tick(); }) {
  timer_.set(way_.loop.now() + interval_);
}

void RetentionKeeper::tick() {
  timer_.set(way_.loop.now() + interval_);
  if (stage_ == Stage::kAsking) return;
  if (stage_ == Stage::kReadingClocks) return carry_out();
  const MemberListPtr& list = node_.members().list();
  if (!node_.is_ready() || !node_.coordinating() || !list || !list->retention.has_limit()) {
    report_.reset();
  } else if (!report_ || !report_->is_due) {
    ask({.purpose = Purpose::kShow});
  } else {
    read_clocks();
  }
}

void RetentionKeeper::ask(const RetentionRequest& request) {
  stage_ = Stage::kAsking;
  desk_.handle({.body = request},
               [this, request](const Response& response) { take(request, response); });
}

// May be inside a step of the node.
void RetentionKeeper::take(const RetentionRequest& request, const Response& response) {
  stage_ = Stage::kResting;
  const auto* const report = std::get_if<RetentionReport>(&response.body);
  if (request.purpose == Purpose::kShow) {
    report_ = report == nullptr ? std::nullopt : std::optional(*report);
    if (report_ && report_->is_due) timer_.set(way_.loop.now());
    return;
  }
  // The next look tells.
  report_->is_due = false;
  if (report == nullptr || !report->is_due) return;
  removed_bytes_ += report->bytes_to_go;
  journal_.say(Level::kInfo,
               "retention_truncated",
               {{"to", std::to_string(report->keep_from.value)},
                {"bytes", std::to_string(report->bytes_to_go)}});
}

void RetentionKeeper::read_clocks() {
  stage_ = Stage::kReadingClocks;
  clocks_ = {desk_.wall_ms()};
  for (const NodeId id : node_.members().now().members) {
    if (id == node_.options().self || report_->retention.age_ms == 0) continue;
    const auto up = [this, id] {
      if (!lines_.at(id)->send({.id = 1, .body = StatusRequest{}}).value_or(false))
        note_clock(id, 0);
    };
    const auto answered = [this, id](const Response& response) {
      const auto* const status = std::get_if<MemberStatus>(&response.body);
      note_clock(id, status == nullptr ? 0 : status->clock_ms);
    };
    const auto ended = [this, id](const std::string&) { note_clock(id, 0); };
    lines_[id] = std::make_unique<ClientLine>(way_, id, ClientLine::Events{up, answered, ended});
  }
  if (lines_.empty()) carry_out();
}

void RetentionKeeper::note_clock(NodeId member, std::uint64_t clock_ms) {
  if (clock_ms != 0) clocks_.push_back(clock_ms);
  lines_.erase(member);
  if (lines_.empty()) carry_out();
}

void RetentionKeeper::carry_out() {
  lines_.clear();
  const std::uint64_t own = clocks_.front();
  std::ranges::sort(clocks_, std::greater());
  std::uint64_t now_ms = 0;
  for (std::size_t count = 1; count <= clocks_.size() && now_ms == 0; ++count)
    if (node_.members().quorum().reached(count)) now_ms = clocks_[count - 1];
  if (report_->retention.age_ms != 0 && now_ms + kSkewMaxMs < own &&
      way_.loop.now() >= quiet_until_) {
    quiet_until_ = way_.loop.now() + OncePerMinute::kMinute;
    journal_.say(Level::kWarning,
                 "retention_waits",
                 {{"why",
                   now_ms == 0 ? "too few members tell their time at their client addresses"
                               : "this member's clock is " + std::to_string((own - now_ms) / 1000) +
                                     " s ahead of a quorum's"},
                  {"next", "run `holdfast doctor`"}});
  }
  ask({.purpose = Purpose::kCarryOut, .now_ms = now_ms});
}

}  // namespace holdfast::real
