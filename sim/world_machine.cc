#include "sim/world_machine.h"

#include <algorithm>
#include <utility>

#include "sim/plan/keyed_random.h"

namespace holdfast::sim {
namespace {

constexpr std::int64_t kDriftLowest = -500'000;
constexpr std::int64_t kDriftHighest = 1'000'000;

}  // namespace

WorldMachine::WorldMachine(std::unique_ptr<SimNode> node,
                           const WorldOptions& options,
                           WorldQueue& queue)
    : node_(std::move(node)),
      options_(options),
      queue_(queue) {
  const KeyedRandom drifts = KeyedRandom(options.seed).at("clock.drift");
  const std::int64_t most = options.clock.drift_max_ppm;
  change_drift(uniform(drifts.draw(id().value), -most, most));
}

void WorldMachine::plan_boot(Duration after) {
  QueuedEvent event;
  event.kind = WorldEventKind::kBoot;
  event.node = id().value;
  event.word = ++planned_boot_;
  queue_.push_numbered(queue_.now() + after, planned_boot_, std::move(event));
}

void WorldMachine::power_on() {
  cancel_planned_boot();
  if (node_->life() > 0) node_->disk().boot();
  const KeyedRandom origins = KeyedRandom(options_.seed).at("clock.origin").at(id().value);
  const Duration origin =
      uniform(origins.draw(node_->life() + 1), Duration(), options_.clock.origin_max);
  node_->begin_life(Instant() + origin);
}

std::vector<QueuedEvent> WorldMachine::crash(const CrashChoice& choice) {
  node_->disk().crash(choice);
  node_->end_life();
  pauses_ = 0;
  delayed_.clear();
  last_departure_ = Instant();
  ++alarm_event_;
  alarm_event_at_ = Instant::never();
  alarm_seen_ = Instant::never();
  return std::exchange(parked_, {});
}

bool WorldMachine::park_if_paused(QueuedEvent& event) {
  if (!paused()) return false;
  parked_.push_back(std::move(event));
  return true;
}

void WorldMachine::requeue_parked() {
  // The events that arrived during the pause are all queued for the present instant.  Their rising
  // numbers keep them in the order of their arrival, as a socket would.
  std::uint64_t number = 0;
  for (QueuedEvent& event : std::exchange(parked_, {}))
    queue_.push(queue_.now(), number++, std::move(event));
}

void WorldMachine::schedule_alarm() {
  const Instant local = node_->alarm();
  if (local == alarm_seen_) return;
  alarm_seen_ = local;
  const Instant at = node_->clock().reaches(local, queue_.now());
  if (at >= alarm_event_at_) return;
  alarm_event_at_ = at;
  QueuedEvent event;
  event.kind = WorldEventKind::kAlarm;
  event.node = id().value;
  event.life = node_->life();
  event.word = ++alarm_event_;
  queue_.push_numbered(at, alarm_event_, std::move(event));
}

bool WorldMachine::take_alarm(QueuedEvent& event) {
  if (event.word != alarm_event_ || park_if_paused(event)) return false;
  alarm_event_at_ = Instant::never();
  alarm_seen_ = Instant::never();
  if (node_->alarm() <= node_->clock().read(queue_.now())) return true;
  schedule_alarm();
  return false;
}

void WorldMachine::change_drift(std::int64_t more_ppm) {
  drift_ppm_ += more_ppm;
  node_->clock().set_drift(queue_.now(), std::clamp(drift_ppm_, kDriftLowest, kDriftHighest));
  alarm_seen_ = Instant::never();
  if (up()) schedule_alarm();
}

void WorldMachine::remove_drift() {
  change_drift(-drift_ppm_);
}

std::vector<Requests> WorldMachine::set_lag(Duration lag) {
  lag_ = lag;
  std::vector<Requests> released;
  if (lag > Duration()) return released;
  last_departure_ = Instant();
  for (Delayed& each : delayed_)
    released.push_back(std::move(each.requests));
  delayed_.clear();
  return released;
}

void WorldMachine::delay_requests() {
  Requests& requests = node_->requests();
  if (requests.size() == 0) return;
  const std::uint64_t number = departures_++;
  const KeyedRandom lags = KeyedRandom(options_.seed).at("lag").at(id().value);
  const Instant wanted = queue_.now() + uniform(lags.draw(number), Duration(), lag_);
  last_departure_ = std::max(last_departure_, wanted);
  delayed_.push_back({number, std::move(requests)});
  requests.clear();
  QueuedEvent event;
  event.kind = WorldEventKind::kDeparture;
  event.node = id().value;
  event.life = node_->life();
  event.word = number;
  // The serial number is the queue's tie-break, so delayed outputs that leave the node at the same
  // instant keep their order.
  queue_.push(last_departure_, number, std::move(event));
}

std::optional<Requests> WorldMachine::take_delayed(const QueuedEvent& departure) {
  if (delayed_.empty() || delayed_.front().number != departure.word) return std::nullopt;
  Requests requests = std::move(delayed_.front().requests);
  delayed_.pop_front();
  return requests;
}

}  // namespace holdfast::sim
