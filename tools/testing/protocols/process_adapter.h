#pragma once

// One life of a user's process, as far as seeds and the model checker have it in common.  It tells
// what happens through the tracer of its ports, in the bytes of three kinds of events.

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "protocol/env/state_hash.h"

#include "protocol/model/events.h"

#include "tools/testing/protocols/protocol.h"

namespace holdfast::testing::user {

// An observation for the judges; a word and a text for the story alone; what was thrown.
inline constexpr EventKind kSaid = EventKind::kNoted;
inline constexpr EventKind kRemarked = EventKind::kMoment;
inline constexpr EventKind kThrown = EventKind::kStopped;

// A protocol, and which of its switches are on.
struct Variant {
  const Protocol& protocol;
  std::set<std::string, std::less<>> switches = {};
};

// Turns a switch on.  Returns what is wrong with the name, or an empty string.
std::string turn_on(Variant& variant, const std::string& name);

// Where durable state goes.
class DurableState {
 public:
  virtual ~DurableState() = default;

  // In a disk job.  False: it failed.
  virtual bool write(const std::string& bytes) = 0;

  // In a step: a write failed, and the process ends with this step.
  virtual void give_up() = 0;

  // Null: the process may have neither files nor disk jobs.
  virtual Files* files() = 0;
};

class ProcessAdapter final : private NodeContext,
                             private Clock,
                             private Network,
                             private Disk,
                             private Tracer {
 public:
  // All of them outlive it.
  ProcessAdapter(const Variant& variant,
                 NodeId self,
                 const Ports& ports,
                 DurableState& durable_state);
  ~ProcessAdapter() override;

  // Steps.  The process is made by the first; the others do nothing before that.
  void start(std::string saved);
  void on_frame(const Frame& frame);
  void on_alarm();
  void on_disconnect(NodeId other);
  void on_request(const std::string& name, std::int64_t number);

  bool started() const { return process_ != nullptr; }

  // Adds all that its future depends on.  False: the process has no digest.
  bool add_state(StateHash& hash) const;

 private:
  NodeId self() const override { return self_; }

  bool has(std::string_view name) const override;

  const Ports& ports() override { return own_; }

  const std::string& saved() const override { return saved_; }

  void save(std::string bytes) override;
  Files& files() override;
  void say(std::string_view what, const std::vector<std::int64_t>& values) override;

  Instant now() const override { return outer_.clock.now(); }

  void set_alarm(Instant at) override;
  void send(NodeId to, Frame frame) override;
  void submit(Lane lane, Job job, Done done) override;

  void record(EventKind, std::initializer_list<std::uint64_t>, std::string_view) override {}

  void reach(Point) override {}

  void guard(const std::function<void()>& code);
  void end_save(bool written);

  const Variant& variant_;
  const NodeId self_;
  const Ports outer_;
  const Ports own_;
  DurableState& durable_state_;
  std::string saved_;
  std::deque<std::string> saving_;
  Instant alarm_ = Instant::never();
  std::unique_ptr<ProtocolProcess> process_;
};

}  // namespace holdfast::testing::user
