#include "protocol/members/upstream_probe.h"

#include <algorithm>
#include <cstdint>

#include "protocol/env/check.h"

#include "protocol/fiber/stack_note.h"

namespace holdfast {
namespace {

constexpr std::int64_t kPausesBetweenSearches = 3;
constexpr std::size_t kProbedMax = 256;

}  // namespace

UpstreamProbe::UpstreamProbe(Proposer::Wiring wiring,
                             NonVoterChannel& channel,
                             Duration pause,
                             std::function<FeedRequest()> request)
    : w_(wiring),
      channel_(channel),
      pause_(pause),
      request_(std::move(request)),
      answered_(wiring.scheduler) {}

void UpstreamProbe::begin(Search search) {
  HOLDFAST_REQUIRE(is_due() && !found_);
  search_ = std::move(search);
  depths_.assign(search_.addresses.size(), 1);
  is_running_ = true;
  w_.scheduler.spawn_counted(&is_running_, [this] { run(); });
}

void UpstreamProbe::run() {
  for (index_ = 0; index_ < depths_.size(); ++index_) {
    line_ = channel_.call(search_.addresses[index_]);
    const Instant deadline = w_.scheduler.now() + search_.timeout;
    FeedRequest question = request_();
    // The probe asks for no entries, because the present upstream sends them already, and they
    // would cross the listener's link twice.
    question.without_entries = true;
    channel_.say(line_, std::move(question));
    const StackNote note(w_.scheduler, "probe", [&](StateHash& hash) { hash.add(deadline); });
    const NotedWait wait(w_.scheduler, "for a better place");
    if (!answered_.await_until(deadline, [this] { return line_ == ConnectionId{}; })) hang_up();
  }
  is_running_ = false;
  due_at_ =
      w_.scheduler.now() + pause_ * (kPausesBetweenSearches + static_cast<std::int64_t>(index_));
}

void UpstreamProbe::hang_up() {
  channel_.hang_up(std::exchange(line_, {}));
  answered_.notify_all();
}

void UpstreamProbe::cancel() {
  depths_.clear();
  hang_up();
  if (const auto place = take()) channel_.hang_up(place->line);
  due_at_ = w_.scheduler.now() + pause_ * kPausesBetweenSearches;
}

void UpstreamProbe::on_reply(ConnectionId line, const FeedReply& reply) {
  if (line != line_) return;
  // A member that is cut off from the cluster may not know that yet, and accept a listener.  So the
  // reply is also checked for whether the member is behind this listener.
  const FetchReply& learned = reply.learned;
  const bool is_behind = learned.upto < learned.from && learned.from < request_().from;
  if (reply.refusal == FeedRefusal::kNone && !is_behind && reply.path.size() + 1 < search_.depth) {
    found_ = {search_.addresses[index_], std::exchange(line_, {})};
    depths_.clear();
  } else if (const std::size_t below = depths_[index_] + 1;
             search_.descends && below < search_.depth) {
    for (const std::string& other : reply.others) {
      const bool is_known =
          other == w_.options.address || std::ranges::count(search_.addresses, other) != 0;
      if (is_known || depths_.size() >= kProbedMax) continue;
      search_.addresses.push_back(other);
      depths_.push_back(below);
    }
  }
  hang_up();
}

void UpstreamProbe::on_line_end(ConnectionId line) {
  if (found_ && found_->line == line) found_.reset();
  if (line == line_) hang_up();
}

void UpstreamProbe::add_state(StateHash& hash) const {
  hash.add(due_at_);
  hash.add(std::uint64_t{is_running_});
  if (found_) {
    hash.add(found_->address);
    hash.add(found_->line);
  }
  if (!is_running_) return;
  hash.add(line_);
  hash.add(index_);
  hash.add(search_.depth);
  hash.add(search_.timeout);
  for (std::size_t i = 0; i < depths_.size(); ++i) {
    hash.add(search_.addresses[i]);
    hash.add(depths_[i]);
  }
}

void UpstreamProbe::check_state() const {
  HOLDFAST_CHECK(is_running_ == (w_.scheduler.fibers_counted_in(&is_running_) != 0));
  HOLDFAST_CHECK(is_running_ || line_ == ConnectionId{});
  HOLDFAST_CHECK(!found_ || depths_.empty(), depths_.size());
  HOLDFAST_CHECK(depths_.empty() || depths_.size() == search_.addresses.size(), depths_.size());
}

}  // namespace holdfast
