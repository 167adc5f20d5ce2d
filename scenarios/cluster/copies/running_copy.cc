#include "scenarios/cluster/copies/running_copy.h"

#include "protocol/env/hash.h"

namespace holdfast::scenarios {

SecondProcess::SecondProcess(const NodeOptions& options,
                             const storage::MemoryImage& disk,
                             std::uint64_t seed,
                             StackPool& stacks)
    : seed_(seed),
      node_(options,
            {clock_, *this, *this, *this, *this},
            std::make_shared<storage::MemoryStore>(disk_),
            {.ready = [this] { on_ready(); }, .stopped = {}},
            &stacks) {
  disk_.copy_from(disk);
  node_.start();
}

void SecondProcess::on_ready() {
  if (votes()) node_.scheduler().spawn([this] { maybe(node_.log().writer().start().ok()); });
}

bool SecondProcess::votes() const {
  return node_.is_ready() && node_.image().metadata().status == Status::kVoting;
}

SentFrames SecondProcess::run_alone() {
  // Each step finishes one disk job or fires one alarm.  This number of steps is enough for the
  // process to send its requests at start-up, and to make one attempt at an election.
  constexpr int kSteps = 40;
  for (int step = 0; step < kSteps; ++step) {
    if (finish_job() || clock_.alarm() == Instant::never()) continue;
    clock_.advance(clock_.alarm() - clock_.now());
    node_.on_alarm();
  }
  return std::exchange(sent_, {});
}

void SecondProcess::hear(const Frame& frame) {
  if (!votes()) node_.on_frame(frame);
}

SentFrames SecondProcess::run_for(Duration time) {
  clock_.advance(time);
  if (!finish_job() && clock_.alarm() <= clock_.now()) node_.on_alarm();
  return std::exchange(sent_, {});
}

void SecondProcess::submit(Lane, Job job, Done done) {
  job();
  finished_.push_back(std::move(done));
}

bool SecondProcess::finish_job() {
  if (finished_.empty()) return false;
  finished_.front()();
  finished_.pop_front();
  return true;
}

std::uint64_t SecondProcess::draw(RandomStream) {
  return seed_ = mix(seed_, 1);
}

}  // namespace holdfast::scenarios
