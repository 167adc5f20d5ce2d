#include "tools/testing/protocols/process_adapter.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "tools/testing/protocols/judge_set.h"

namespace holdfast::testing::user {
namespace {

constexpr const char* kNotModelled =
    "the model checker has neither files nor disk jobs; keep durable state with save(), or play "
    "seeds only";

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
                               DurableState& durable_state)
    : variant_(variant),
      self_(self),
      outer_(ports),
      own_{*this, *this, *this, ports.random, *this},
      durable_state_(durable_state) {}

// The destructor of the process may still use its context.
ProcessAdapter::~ProcessAdapter() {
  process_.reset();
}

void ProcessAdapter::guard(const std::function<void()>& code) {
  try {
    code();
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

void ProcessAdapter::on_frame(const Frame& frame) {
  if (process_) guard([&] { process_->on_frame(frame); });
}

void ProcessAdapter::on_alarm() {
  alarm_ = Instant::never();
  if (!process_) return;
  outer_.tracer.record(kRemarked, {}, "alarm ");
  guard([&] { process_->on_alarm(); });
}

void ProcessAdapter::on_disconnect(NodeId other) {
  if (!process_) return;
  outer_.tracer.record(kRemarked, {}, fmt::format("disconnected from {}", other.value));
  guard([&] { process_->on_disconnect(other); });
}

void ProcessAdapter::on_request(const std::string& name, std::int64_t number) {
  if (!process_) return;
  say(name, {number});
  guard([&] { process_->on_request(name, number); });
}

bool ProcessAdapter::add_state(StateHash& hash) const {
  const std::optional<std::string> digest = process_ ? process_->digest() : std::nullopt;
  if (!digest) return false;
  hash.add(*digest);
  hash.add(saved_);
  hash.add(now());
  hash.add(alarm_);
  hash.add(saving_.size());
  for (const std::string& bytes : saving_)
    hash.add(bytes);
  return true;
}

bool ProcessAdapter::has(std::string_view name) const {
  if (std::ranges::count(variant_.protocol.switches, name) == 0) {
    throw std::invalid_argument(
        fmt::format("has(\"{}\"): no such switch; add it to Protocol::switches", name));
  }
  return variant_.switches.contains(name);
}

void ProcessAdapter::save(std::string bytes) {
  outer_.tracer.record(kRemarked, {}, "saves " + bytes);
  saving_.push_back(bytes);
  const auto written = std::make_shared<bool>(false);
  outer_.disk.submit(
      Lane::kCommit,
      [this, written, bytes = std::move(bytes)] { *written = durable_state_.write(bytes); },
      [this, written] { end_save(*written); });
}

void ProcessAdapter::end_save(bool written) {
  const std::string bytes = std::move(saving_.front());
  saving_.pop_front();
  outer_.tracer.record(kRemarked, {}, (written ? "saved " : "save_failed ") + bytes);
  if (!written) return durable_state_.give_up();
  if (process_) guard([&] { process_->on_saved(bytes); });
}

Files& ProcessAdapter::files() {
  if (durable_state_.files() == nullptr) throw std::logic_error(kNotModelled);
  return *durable_state_.files();
}

void ProcessAdapter::say(std::string_view what, const std::vector<std::int64_t>& values) {
  if (!is_word(what)) {
    throw std::invalid_argument(
        fmt::format("emit(\"{}\"): that is not a word; use letters, digits, - and _", what));
  }
  outer_.tracer.record(
      kSaid, {}, to_text({.node = self_, .what = std::string(what), .values = values}));
}

void ProcessAdapter::set_alarm(Instant at) {
  alarm_ = at;
  outer_.clock.set_alarm(at);
}

void ProcessAdapter::send(NodeId to, Frame frame) {
  if (to == self_ || to.value < 1 || to.value > variant_.protocol.nodes || frame == nullptr) {
    throw std::invalid_argument(
        fmt::format("node {} sends to {}; a frame needs bytes, and another node of 1 to {}",
                    self_.value,
                    to.value,
                    variant_.protocol.nodes));
  }
  outer_.network.send(to, std::move(frame));
}

void ProcessAdapter::submit(Lane lane, Job job, Done done) {
  if (durable_state_.files() == nullptr) throw std::logic_error(kNotModelled);
  // A job may run on a stack of its own, so what it throws is thrown again in the step after it.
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
        guard([&] {
          if (*thrown) throw std::runtime_error(**thrown);
          if (done) done();
        });
      });
}

}  // namespace holdfast::testing::user
