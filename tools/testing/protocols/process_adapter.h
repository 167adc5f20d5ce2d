#pragma once

// Runs a user's ProtocolProcess (the code of one node, see protocol.h) from its start until it
// ends.  The simulator and the model checker both use this adapter.  A Ports struct holds a node's
// interfaces to the clock, the network, the disk and the tracer.  The adapter reports what happens
// to the tracer, as trace events of the three kinds below.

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

// Each of these events carries a text.  For kSaid, the text is what the process has reported with
// NodeContext::emit() for the user's property checks.  For kRemarked, it is the adapter's note of
// what happened, such as "alarm" or "disconnected from 2", and appears only in the printed timeline
// of the run.  For kThrown, it is the message of an exception that the process threw.
inline constexpr EventKind kSaid = EventKind::kNoted;
inline constexpr EventKind kRemarked = EventKind::kMoment;
inline constexpr EventKind kThrown = EventKind::kStopped;

// A protocol together with those of its on/off options (Protocol::switches) that are turned on.
struct Variant {
  const Protocol& protocol;
  std::set<std::string, std::less<>> switches = {};
};

// Turns on the switch `name`.  Returns an error message if the protocol has no such switch,
// otherwise an empty string.
std::string turn_on(Variant& variant, const std::string& name);

// The storage for a node's durable state.
class DurableState {
 public:
  virtual ~DurableState() = default;

  // Stores `bytes`, and returns false if that fails.  Called inside a disk job (a function passed
  // to Disk::submit()).
  virtual bool write(const std::string& bytes) = 0;

  // Called after a write has failed, during a step (one run of an event handler).  The
  // implementation must end the node's process when that step ends.
  virtual void give_up() = 0;

  // Returns the node's file system, or null if the process may not use files or disk jobs.
  virtual Files* files() = 0;
};

class ProcessAdapter final : private NodeContext,
                             private Clock,
                             private Network,
                             private Disk,
                             private Tracer {
 public:
  // `variant`, `durable_state` and the objects behind `ports` must outlive this object.
  ProcessAdapter(const Variant& variant,
                 NodeId self,
                 const Ports& ports,
                 DurableState& durable_state);
  ~ProcessAdapter() override;

  // Each of these functions runs one step of the process.  start() creates the process, and the
  // others do nothing until then.
  void start(std::string saved);
  void on_frame(const Frame& frame);
  void on_alarm();
  void on_disconnect(NodeId other);
  void on_request(const std::string& name, std::int64_t number);

  bool started() const { return process_ != nullptr; }

  // Hashes all state that affects future behaviour.  Returns false if ProtocolProcess::digest()
  // returns nullopt.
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
