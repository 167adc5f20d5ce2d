#include "scenarios/subjects/protocols/process_adapter.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "scenarios/subjects/protocols/judge_set.h"

namespace holdfast::testing::user {
namespace {

constexpr const char* kNotModelled =
    "the model checker has neither files nor disk jobs; keep durable state with save(), or play "
    "seeds only";

void check_state_of(const ProtocolProcess& process) {
  try {
    process.check_state();
  } catch (const std::exception& error) {
    throw std::logic_error(fmt::format("check_state(): {}", error.what()));
  }
}

}  // namespace

std::string turn_on(Variant& variant, const std::string& name) {
  const std::vector<std::string>& all = variant.protocol.switches;
  if (std::ranges::count(all, name) == 0) {
    return fmt::format("'{}' is not a switch of {}; {}",
                       name,
                       variant.protocol.name,
                       all.empty() ? "it has none" : fmt::format("use {}", fmt::join(all, ", ")));
  }
  variant.switches.insert(name);
  return "";
}

ProcessAdapter::ProcessAdapter(const Variant& variant,
                               NodeId self,
                               const Ports& ports,
                               ProcessHost& host)
    : variant_(variant),
      self_(self),
      outer_(ports),
      own_{*this, *this, *this, ports.random, *this},
      host_(host) {}

// The user's process is destroyed first, because its destructor may still call this adapter.
ProcessAdapter::~ProcessAdapter() {
  process_.reset();
}

void ProcessAdapter::guard(const std::function<void()>& code) {
  try {
    code();
    if (process_ && !is_stopped_) check_state_of(*process_);
  } catch (const ProcessFailure& failure) {
    outer_.tracer.record(kProcessFailed, {}, failure.what());
  } catch (const std::exception& error) {
    outer_.tracer.record(kThrown, {}, error.what());
  }
}

void ProcessAdapter::start(std::string saved) {
  saved_ = std::move(saved);
  outer_.tracer.record(kRemarked, {}, "starts " + saved_);
  guard([&] {
    process_ = variant_.protocol.make(*this);
    if (!process_) throw std::invalid_argument("make returned no process");
    process_->start();
  });
}

void ProcessAdapter::input(char kind, std::string_view text, std::function<void()> act) {
  if (!process_ || is_stopped_) return;
  if (blocking_saves_ == 0) return guard(act);
  inputs_.push_back({kind + std::string(text), std::move(act)});
}

void ProcessAdapter::output(char kind, std::string_view text, std::function<void()> act) {
  if (blocking_saves_ == 0) return act();
  outputs_.push_back({kind + std::string(text), std::move(act)});
}

void ProcessAdapter::on_frame(const Frame& frame) {
  input('f', *frame, [this, frame] { process_->on_frame(frame); });
}

void ProcessAdapter::on_alarm() {
  input('a', "", [this] { fire_earliest_timer(); });
}

// Fires at most one timer, so that each timer is an event of its own.  It is possible that none is
// due any more, because this call may have been postponed while save_and_wait() blocked the
// process.
void ProcessAdapter::fire_earliest_timer() {
  const auto timer =
      std::ranges::min_element(timers_, {}, [](const auto& each) { return each.second; });
  if (timer != timers_.end() && timer->second < alarm_ && timer->second <= now()) {
    const std::string name = timer->first;
    cancel_timer(name);
    outer_.tracer.record(kRemarked, {}, "timer " + name);
    process_->on_timer(name);
  } else if (alarm_ <= now()) {
    set_alarm(Instant::never());
    outer_.tracer.record(kRemarked, {}, "alarm ");
    process_->on_alarm();
  } else {
    update_alarm();
  }
}

void ProcessAdapter::on_disconnect(NodeId other) {
  input('d', std::to_string(other.value), [this, other] {
    outer_.tracer.record(kRemarked, {}, fmt::format("disconnected from {}", other.value));
    process_->on_disconnect(other);
  });
}

void ProcessAdapter::on_request(const std::string& name, std::int64_t number) {
  input('r', fmt::format("{} {}", name, number), [this, name, number] {
    emit(name, {number});
    process_->on_request(name, number);
  });
}

void ProcessAdapter::on_call(const Call& call) {
  input('c', std::to_string(call.number), [this, call] {
    outer_.tracer.record(kRemarked, {}, fmt::format("receives call {}", call.number));
    process_->on_call(call);
  });
}

bool ProcessAdapter::add_state(StateHash& hash) const {
  const std::optional<std::string> digest = process_ ? process_->digest() : std::nullopt;
  if (!digest) return false;
  hash.add(*digest);
  hash.add(saved_);
  hash.add(now());
  hash.add(alarm_);
  hash.add(saving_.size());
  for (const Save& save : saving_) {
    hash.add(save.bytes);
    hash.add(save.blocks);
  }
  for (const std::deque<Deferred>* queue : {&inputs_, &outputs_}) {
    hash.add(queue->size());
    for (const Deferred& each : *queue)
      hash.add(each.text);
  }
  hash.add(role_);
  for (const auto& [name, at] : timers_) {
    hash.add(name);
    hash.add(at);
  }
  return true;
}

bool ProcessAdapter::has(std::string_view name) const {
  if (std::ranges::count(variant_.protocol.switches, name) == 0) {
    throw std::invalid_argument(
        fmt::format("has(\"{}\"): no such switch; add it to `switches`", name));
  }
  return variant_.switches.contains(name);
}

void ProcessAdapter::save(std::string bytes) {
  begin_save({.bytes = std::move(bytes)});
}

void ProcessAdapter::save_and_wait(const std::string& bytes) {
  // `outputs_` queues the process's output until a blocking save completes.  An empty entry
  // separates the output that waits for earlier saves from the output that waits for this one.
  if (blocking_saves_++ > 0) outputs_.emplace_back();
  begin_save({.bytes = bytes, .blocks = true});
}

void ProcessAdapter::begin_save(Save save) {
  outer_.tracer.record(kRemarked, {}, "saves " + save.bytes);
  saving_.push_back(save);
  const auto written = std::make_shared<bool>(false);
  outer_.disk.submit(
      Lane::kCommit,
      [this, written, bytes = std::move(save.bytes)] { *written = host_.write(bytes); },
      [this, written] { end_save(*written); });
}

void ProcessAdapter::end_save(bool written) {
  const Save save = std::move(saving_.front());
  saving_.pop_front();
  outer_.tracer.record(kRemarked, {}, (written ? "saved " : "save_failed ") + save.bytes);
  if (!written) return host_.give_up();
  if (!save.blocks) return input('s', save.bytes, [this, save] { process_->on_saved(save.bytes); });
  --blocking_saves_;
  const auto run_first = [this](std::deque<Deferred>& queue) {
    if (queue.empty() || is_stopped_) return false;
    const Deferred next = std::move(queue.front());
    queue.pop_front();
    if (next.act) guard(next.act);
    return next.act != nullptr;
  };
  while (run_first(outputs_)) {
  }
  while (blocking_saves_ == 0 && run_first(inputs_)) {
  }
}

Files& ProcessAdapter::files() {
  if (host_.files() == nullptr) throw std::logic_error(kNotModelled);
  return *host_.files();
}

void ProcessAdapter::emit(std::string_view what, const std::vector<std::int64_t>& values) {
  if (!is_word(what)) {
    throw std::invalid_argument(
        fmt::format("emit(\"{}\"): that is not a word; use letters, digits, - and _", what));
  }
  const std::string text = to_text(Observation{self_, std::string(what), values});
  output('e', text, [this, text] { outer_.tracer.record(kSaid, {}, text); });
}

void ProcessAdapter::answer(const Call& call) {
  const std::string text =
      fmt::format("{} {} {}", call.number, static_cast<int>(call.outcome), call.output);
  output('a', text, [this, call] { host_.reply(call, std::nullopt); });
}

void ProcessAdapter::redirect(const Call& call, NodeId to) {
  if (to.value > variant_.protocol.nodes) {
    throw std::invalid_argument(fmt::format(
        "redirect(): there is no node {}; use 0 to {}", to.value, variant_.protocol.nodes));
  }
  output('r', std::to_string(call.number), [this, call, to] { host_.reply(call, to); });
}

void ProcessAdapter::role(std::string_view name) {
  if (name == role_) return;
  if (!is_word(name)) {
    throw std::invalid_argument(
        fmt::format("role(\"{}\"): that is not a word; use letters, digits, - and _", name));
  }
  role_ = name;
  outer_.tracer.record(kNewRole, {}, name);
}

void ProcessAdapter::note(std::string_view text) {
  outer_.tracer.record(kUserNote, {}, text);
}

void ProcessAdapter::stop(std::string_view why) {
  note(fmt::format("stops {}", why));
  output('x', "", [this] {
    if (!std::exchange(is_stopped_, true)) host_.give_up();
  });
}

void ProcessAdapter::set_alarm(Instant at) {
  alarm_ = at;
  update_alarm();
}

void ProcessAdapter::set_timer(const std::string& name, Duration after) {
  timers_[name] = now() + after;
  update_alarm();
}

void ProcessAdapter::cancel_timer(const std::string& name) {
  timers_.erase(name);
  update_alarm();
}

void ProcessAdapter::update_alarm() {
  Instant earliest = alarm_;
  for (const auto& [name, at] : timers_)
    earliest = std::min(earliest, at);
  outer_.clock.set_alarm(earliest);
}

void ProcessAdapter::send(NodeId to, Frame frame) {
  if (to == self_ || to.value < 1 || to.value > variant_.protocol.nodes || frame == nullptr) {
    throw std::invalid_argument(
        fmt::format("node {} sends to {}; a frame needs bytes, and another node of 1 to {}",
                    self_.value,
                    to.value,
                    variant_.protocol.nodes));
  }
  output(
      static_cast<char>(to.value), *frame, [this, to, frame] { outer_.network.send(to, frame); });
}

void ProcessAdapter::submit(Lane lane, Job job, Done done) {
  if (host_.files() == nullptr) throw std::logic_error(kNotModelled);
  // A disk job may run on a separate stack.  So an exception in it is caught there, and its message
  // is thrown again when the job's completion is delivered to the process.
  const auto thrown = std::make_shared<std::optional<std::string>>();
  outer_.disk.submit(
      lane,
      [thrown, job = std::move(job)] {
        try {
          job();
        } catch (const std::exception& error) {
          *thrown = error.what();
        }
      },
      [this, thrown, done = std::move(done)] {
        input('j', "", [thrown, done] {
          if (*thrown) throw std::runtime_error(**thrown);
          if (done) done();
        });
      });
}

}  // namespace holdfast::testing::user
