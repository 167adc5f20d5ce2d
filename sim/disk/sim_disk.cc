#include "sim/disk/sim_disk.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::sim {
namespace {

// Each kind of random decision has its own number, so that the decisions are independent.
enum Stream : std::uint64_t { kDisk = 201, kLatency, kTail, kPowerLoss, kTurns };

std::uint64_t below(std::uint64_t random, std::int64_t bound) {
  return bound <= 0 ? 0 : random % static_cast<std::uint64_t>(bound);
}

DiskFault data_fault(UnsyncedData kind) {
  switch (kind) {
    case UnsyncedData::kLost:
      return DiskFault::kDataLost;
    case UnsyncedData::kPrefix:
      return DiskFault::kDataPrefix;
    case UnsyncedData::kTorn:
      return DiskFault::kDataTorn;
    case UnsyncedData::kSectors:
      return DiskFault::kDataSectors;
    case UnsyncedData::kStretched:
      return DiskFault::kDataStretched;
  }
  HOLDFAST_UNREACHABLE("a power loss of no kind");
}

std::uint64_t key_of(NodeId node, std::uint64_t seed) {
  return mix(mix(seed, kDisk), node.value);
}

}  // namespace

SimDisk::SimDisk(
    NodeId node, std::uint64_t seed, const DiskOptions& options, DiskHost& host, StackPool& stacks)
    : node_(node),
      key_(key_of(node, seed)),
      options_(options),
      host_(host),
      files_(options.directories),
      port_(files_, key_, faults_),
      threads_(stacks, port_, options.turns_per_million) {
  clear_errors();
  if (takes_turns()) port_.run_on(threads_);
}

void SimDisk::rekey(std::uint64_t seed) {
  key_ = key_of(node_, seed);
  port_.rekey(key_);
}

void SimDisk::submit(Lane lane, Job job, Done done) {
  HOLDFAST_REQUIRE(job != nullptr);
  if (port_.dead()) return;
  Queue& waiting = queue(lane);
  waiting.jobs.push_back({.job = std::move(job), .done = std::move(done)});
  if (waiting.jobs.size() == 1) begin_front(lane);
}

void SimDisk::begin_front(Lane lane) {
  Queue& waiting = queue(lane);
  waiting.ticket = next_ticket_++;
  waiting.held = false;
  if (takes_turns()) threads_.begin(lane, [&job = waiting.jobs.front().job] { job(); });
  const Duration latency = draw_latency(lane, waiting.begun++);
  const LaneLatency& usual = latency_of(lane);
  waiting.is_delayed = latency > usual.base + usual.spread;
  host_.disk_wakeup(node_, waiting.ticket, latency);
}

Duration SimDisk::draw_latency(Lane lane, std::uint64_t job) {
  const LaneLatency& shape = latency_of(lane);
  const std::uint64_t key = mix(mix(key_, kLatency + 100 * static_cast<std::uint64_t>(lane)), job);
  const auto extra = static_cast<std::int64_t>(below(key, shape.spread.ns()));
  std::int64_t ns = shape.base.ns() + extra;
  const std::uint64_t tail = mix(key, kTail);
  if (tail % 1'000'000 < shape.tail_per_million) {
    faults_.add(DiskFault::kTailLatency);
    const auto coins = static_cast<std::uint32_t>(std::countr_zero(tail / 1'000'000));
    ns <<= std::min(1 + coins, shape.tail_doublings_max);
  }
  if (slow_factor_ > 1) faults_.add(DiskFault::kSlow);
  return Duration::nanoseconds(ns) * slow_factor_;
}

void SimDisk::complete(std::uint64_t ticket) {
  for (const Lane lane : {Lane::kCommit, Lane::kBulk, Lane::kFree}) {
    Queue& waiting = queue(lane);
    if (waiting.jobs.empty() || waiting.ticket != ticket) continue;
    if (stalled_) {
      waiting.held = true;
    } else {
      finish_front(lane);
    }
    return;
  }
}

void SimDisk::finish_front(Lane lane) {
  Queue& waiting = queue(lane);
  run_front(lane);
  // The job must live until `done` has returned, because `done` may read data that the job owns.
  const Pending finished = std::move(waiting.jobs.front());
  waiting.jobs.pop_front();
  if (!waiting.jobs.empty()) begin_front(lane);
  if (finished.done) finished.done();
}

void SimDisk::run_front(Lane lane) {
  const RunningFiles running(port_);
  if (takes_turns()) {
    threads_.finish(lane, mix(key_, kTurns + queue(lane).ticket));
    return;
  }
  queue(lane).jobs.front().job();
  port_.drain();
}

void SimDisk::crash(const CrashChoice& choice) {
  HOLDFAST_REQUIRE(!port_.dead());
  const Lane second = choice.first == Lane::kCommit ? Lane::kBulk : Lane::kCommit;
  for (const Lane lane : {choice.first, second, Lane::kFree}) {
    run_at_crash(lane, lane == Lane::kCommit ? choice.commit : choice.bulk);
  }
  port_.die();
  // LevelDB's destructor waits for its background work.  That work ends at once, because all file
  // operations now fail.
  const RunningFiles running(port_);
  threads_.finish_begun();
  for (Queue& waiting : queues_)
    waiting.jobs.clear();
  power_loss_ = choice.power;
  if (!choice.power) faults_.add(DiskFault::kProcessKilled);
}

void SimDisk::run_at_crash(Lane lane, const JobFate& fate) {
  Queue& waiting = queue(lane);
  if (waiting.jobs.empty()) return;
  if (fate.kind == JobFate::Kind::kDropped || port_.dead()) {
    // A job that has already begun cannot be dropped.  It fails at its next file operation.
    const bool never_ran = !takes_turns() || threads_.drop(lane);
    faults_.add(never_ran ? DiskFault::kJobDropped : DiskFault::kJobCut);
    return;
  }
  if (fate.kind == JobFate::Kind::kCut) port_.die_after(fate.operation, fate.tear);
  run_front(lane);
  faults_.add(port_.dead() ? DiskFault::kJobCut : DiskFault::kJobUnanswered);
  port_.cancel_death();
}

void SimDisk::boot() {
  show_power_loss();
  begin_life();
}

void SimDisk::show_power_loss() {
  if (port_.dead() && power_loss_) lose_power(*std::exchange(power_loss_, std::nullopt));
}

void SimDisk::lose_power(const PowerLoss& loss) {
  const LossReport report = files_.lose_power(loss, mix(mix(key_, kPowerLoss), crash_number_++));
  if (report.files_hurt > 0) faults_.add(data_fault(loss.data));
  if (report.changes_lost > 0) faults_.add(DiskFault::kEntriesLost);
}

void SimDisk::begin_life() {
  HOLDFAST_REQUIRE(idle());
  power_loss_.reset();
  port_.begin_life();
}

void SimDisk::wipe() {
  begin_life();
  files_.wipe();
  faults_.add(DiskFault::kWipe);
}

void SimDisk::restore_snapshot(const FileSystemImage& image) {
  begin_life();
  files_.restore(image);
  faults_.add(DiskFault::kStaleCopy);
}

std::optional<std::string> SimDisk::flip_bit(std::string_view pattern, std::uint64_t choice) {
  std::optional<std::string> path = files_.flip_bit(pattern, choice);
  if (path) faults_.add(DiskFault::kBitFlip);
  return path;
}

void SimDisk::set_errors(DiskOperation operation, std::uint32_t per_million) {
  port_.set_errors(operation, per_million);
}

void SimDisk::clear_errors() {
  port_.clear_errors();
  for (std::size_t kind = 0; kind < kDiskOperationCount; ++kind) {
    port_.set_errors(static_cast<DiskOperation>(kind), options_.errors_per_million[kind]);
  }
}

void SimDisk::set_stalled() {
  if (!stalled_) faults_.add(DiskFault::kStall);
  stalled_ = true;
}

void SimDisk::clear_stalled() {
  stalled_ = false;
  for (Queue& waiting : queues_) {
    if (waiting.jobs.empty() || !waiting.held) continue;
    waiting.held = false;
    host_.disk_wakeup(node_, waiting.ticket, Duration());
  }
}

void SimDisk::set_slow(std::int64_t factor) {
  HOLDFAST_REQUIRE(factor >= 1, factor);
  slow_factor_ = factor;
}

bool SimDisk::idle() const {
  return std::all_of(
      queues_.begin(), queues_.end(), [](const Queue& waiting) { return waiting.jobs.empty(); });
}

bool SimDisk::is_delayed() const {
  return std::ranges::any_of(
      queues_, [](const Queue& waiting) { return !waiting.jobs.empty() && waiting.is_delayed; });
}

}  // namespace holdfast::sim
