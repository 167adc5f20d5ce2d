#include "scenarios/subjects/machines/explore/port_gate.h"

#include <string>
#include <utility>
#include <vector>

#include "protocol/env/check.h"

#include "scenarios/subjects/machines/explore/reports.h"

namespace holdfast::testing::checker {
namespace {

constexpr std::size_t kWordsMax = 10;

// Tracer::record() takes an initializer_list, so this template expands the vector into arguments.
template <typename... Taken>
void record_words(Tracer& tracer, const explore::Seen& seen, Taken... taken) {
  if (sizeof...(Taken) == seen.words.size())
    return tracer.record(seen.kind, {taken...}, seen.bytes);
  if constexpr (sizeof...(Taken) < kWordsMax) {
    record_words(tracer, seen, taken..., seen.words[sizeof...(Taken)]);
  } else {
    HOLDFAST_UNREACHABLE("an event with too many words");
  }
}

}  // namespace

template <typename Effect>
void PortGate::emit(Effect effect) {
  if (is_gated_) {
    delayed_.emplace_back(std::move(effect));
  } else {
    effect();
  }
}

void PortGate::send(NodeId to, Frame frame) {
  emit([this, to, frame = std::move(frame)] { ports_.network.send(to, frame); });
}

void PortGate::record(EventKind kind,
                      std::initializer_list<std::uint64_t> words,
                      std::string_view bytes) {
  owner_.on_record(kind, words);
  if (!is_gated_) return ports_.tracer.record(kind, words, bytes);
  emit([this, seen = explore::Seen{.kind = kind, .words = words, .bytes = std::string(bytes)}] {
    record_words(ports_.tracer, seen);
  });
}

void PortGate::submit(Lane lane, Job job, Done done) {
  if (lane == Lane::kCommit) {
    return emit([this, job = std::move(job), done = std::move(done)]() mutable {
      pass_on(Lane::kCommit, std::move(job), std::move(done));
    });
  }
  emit([this, held = Held{std::move(job), std::move(done), owner_.name_job()}]() mutable {
    held_.push_back(std::move(held));
    if (!holds_) release();
  });
}

void PortGate::pass_on(Lane lane, Job job, Done done) {
  if (jobs_in_step_++ == 0) {
    ports_.tracer.record(EventKind::kNoted, {static_cast<std::uint64_t>(Report::kBusy)});
  }
  ++jobs_;
  ports_.disk.submit(lane, std::move(job), [this, done = std::move(done)] {
    --jobs_;
    owner_.step(done);
  });
}

void PortGate::moment(std::string_view name) {
  record(EventKind::kMoment, {0}, name);
  const auto open = [this] {
    is_gated_ = false;
    while (!is_gated_ && !delayed_.empty()) {
      const std::function<void()> effect = std::move(delayed_.front());
      delayed_.pop_front();
      effect();
    }
  };
  emit([this, open] {
    is_gated_ = true;
    pass_on(
        Lane::kBulk, [] {}, open);
  });
}

// Starts the oldest postponed disk job.  The job and its callback run in one event handler, so the
// model checker places no crash between the two.
void PortGate::release() {
  if (is_released_ || held_.empty()) return;
  is_released_ = true;
  const auto finish = [this] {
    is_released_ = false;
    if (held_.empty()) return;
    const Held held = std::move(held_.front());
    held_.pop_front();
    owner_.finish_bulk(held.job, held.done);
    if (!holds_) release();
  };
  pass_on(
      Lane::kBulk, [] {}, finish);
}

void PortGate::drop_held() {
  emit([this] { held_.clear(); });
}

void PortGate::end_step() {
  if (is_busy() || std::exchange(jobs_in_step_, 0) == 0) return;
  ports_.tracer.record(EventKind::kNoted, {static_cast<std::uint64_t>(Report::kIdle)});
}

void PortGate::add_state(StateHash& hash) const {
  hash.add(held_.size());
  for (const Held& held : held_)
    hash.add(held.name);
}

}  // namespace holdfast::testing::checker
