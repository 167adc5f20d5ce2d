#pragma once

// Runs a user's ProtocolProcess (the code of one node, see protocol.h) from its start until it
// ends.  The simulator and the model checker both use this adapter.  A Ports struct holds a node's
// interfaces to the clock, the network, the disk and the tracer.  The adapter reports what happens
// to the tracer, as trace events of the kinds below.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>

#include "protocol/env/state_hash.h"

#include "protocol/model/events.h"

#include "scenarios/subjects/protocols/protocol.h"

namespace holdfast::testing::user {

// Each of these events carries a text.  For kSaid, the text is what the process has reported with
// NodeContext::emit() for the user's property checks.  For kRemarked, it is the adapter's note of
// what happened, such as "alarm" or "disconnected from 2", and appears only in the printed timeline
// of the run.  For kThrown, it is the message of an exception that the process threw.
inline constexpr EventKind kSaid = EventKind::kNoted;
inline constexpr EventKind kRemarked = EventKind::kMoment;
inline constexpr EventKind kThrown = EventKind::kStopped;
// These events carry the text of NodeContext::note(), of NodeContext::role() and of a
// ProcessFailure, in this order.
inline constexpr EventKind kUserNote = EventKind::kRestored;
inline constexpr EventKind kNewRole = EventKind::kElected;
inline constexpr EventKind kProcessFailed = EventKind::kBooted;
// The model checker records this event when a call begins or ends.  Its text is the call, formatted
// as a history (history_text.h).
inline constexpr EventKind kCallState = EventKind::kAsked;

// An exception with which a process reports the violation of a built-in property.
struct ProcessFailure : std::runtime_error {
  ProcessFailure(std::string_view property, const std::string& text)
      : std::runtime_error(std::string(property) + " " + text) {}
};

// A protocol together with those of its on/off options (Protocol::switches) that are turned on.
struct Variant {
  const Protocol& protocol;
  std::set<std::string, std::less<>> switches = {};
  // False if the processes never call save().  A boot then does not look for saved state, because
  // doing so syncs directories, which would hide a sync that the user's code has forgotten.
  bool has_saves = true;
  // Null unless the nodes run the servers of `holdfast-sim exec` (callers.h).
  const struct Servers* servers = nullptr;
};

// Turns on the switch `name`.  Returns an error message if the protocol has no such switch,
// otherwise an empty string.
std::string turn_on(Variant& variant, const std::string& name);

// The simulator and the model checker provide storage and clients through this interface.
class ProcessHost {
 public:
  virtual ~ProcessHost() = default;

  // Stores `bytes`, and returns false if that fails.  Called inside a disk job (a function passed
  // to Disk::submit()).
  virtual bool write(const std::string& bytes) = 0;

  // Called after a write has failed or the process has stopped, during a step (one run of an event
  // handler).  The implementation must end the node's process when that step ends.
  virtual void give_up() = 0;

  // Returns the node's file system, or null if the process may not use files or disk jobs.
  virtual Files* files() = 0;

  // Passes an answer to the call's client, or a redirection if `elsewhere` is set.
  virtual void reply(const Call& call, std::optional<NodeId> elsewhere) = 0;
};

class ProcessAdapter final : private NodeContext,
                             private Clock,
                             private Network,
                             private Disk,
                             private Tracer {
 public:
  // `variant`, `host` and the objects behind `ports` must outlive this object.
  ProcessAdapter(const Variant& variant, NodeId self, const Ports& ports, ProcessHost& host);
  ~ProcessAdapter() override;

  // Each of these functions runs one step of the process.  start() creates the process, and the
  // others do nothing until then.
  void start(std::string saved);
  void on_frame(const Frame& frame);
  void on_alarm();
  void on_disconnect(NodeId other);
  void on_request(const std::string& name, std::int64_t number);
  void on_call(const Call& call);

  bool started() const { return process_ != nullptr; }

  // Returns null until start().
  const ProtocolProcess* process() const { return process_.get(); }

  const std::string& current_role() const { return role_; }

  std::string progress_note() { return process_ ? process_->progress_note() : ""; }

  // Hashes all state that affects future behaviour.  Returns false if ProtocolProcess::digest()
  // returns nullopt.
  bool add_state(StateHash& hash) const;

 private:
  struct Save {
    std::string bytes;
    bool blocks = false;
  };

  // An input or output that waits for a blocking save.  `text` identifies it in the state's hash.
  struct Deferred {
    std::string text;
    std::function<void()> act;
  };

  NodeId self() const override { return self_; }

  bool has(std::string_view name) const override;

  const Ports& ports() override { return own_; }

  const std::string& saved() const override { return saved_; }

  void save(std::string bytes) override;
  Files& files() override;
  void emit(std::string_view what, const std::vector<std::int64_t>& values) override;
  void save_and_wait(const std::string& bytes) override;
  void set_timer(const std::string& name, Duration after) override;
  void cancel_timer(const std::string& name) override;
  void answer(const Call& call) override;
  void redirect(const Call& call, NodeId to) override;
  void role(std::string_view name) override;
  void note(std::string_view text) override;
  void stop(std::string_view why) override;

  Instant now() const override { return outer_.clock.now(); }

  void set_alarm(Instant at) override;
  void send(NodeId to, Frame frame) override;
  void submit(Lane lane, Job job, Done done) override;

  void record(EventKind, std::initializer_list<std::uint64_t>, std::string_view) override {}

  void reach(Point) override {}

  void guard(const std::function<void()>& code);
  void begin_save(Save save);
  void end_save(bool written);
  // These run `act` at once or, while save_and_wait() blocks the process, queue it until the save
  // has completed.  `kind` and `text` identify a queued action in the state's hash.
  void input(char kind, std::string_view text, std::function<void()> act);
  void output(char kind, std::string_view text, std::function<void()> act);
  void fire_earliest_timer();
  void update_alarm();

  const Variant& variant_;
  const NodeId self_;
  const Ports outer_;
  const Ports own_;
  ProcessHost& host_;
  std::string saved_;
  std::deque<Save> saving_;
  int blocking_saves_ = 0;
  std::deque<Deferred> inputs_;
  std::deque<Deferred> outputs_;
  std::map<std::string, Instant> timers_;
  std::string role_;
  bool is_stopped_ = false;
  Instant alarm_ = Instant::never();
  std::unique_ptr<ProtocolProcess> process_;
};

}  // namespace holdfast::testing::user
