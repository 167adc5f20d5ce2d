#pragma once

// Observes a user's protocol during a simulated run or a schedule (a sequence of the model
// checker's events).  It numbers the events, passes them to the judges (the user's property
// checkers, see protocol.h), and records a readable timeline.  Everything after the first violation
// is ignored.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sim/event_record.h"
#include "sim/observer.h"
#include "sim/world.h"

#include "scenarios/plan/subject.h"
#include "scenarios/run.h"
#include "scenarios/subjects/protocols/call_history.h"
#include "scenarios/subjects/protocols/judge_set.h"

namespace holdfast::testing::user {

// A line of the timeline, with the details by which timeline.h rates it.
struct StoryLine {
  struct Event {
    // One of the kinds in process_adapter.h.
    EventKind kind = {};
    // The number of the call that begins or ends here, or 0.
    std::uint64_t call = 0;
  };

  struct FaultAt {
    sim::FaultMoment moment;
    sim::Fault fault;
  };

  struct FrameAt {
    sim::FrameMoment moment;
    Frame frame;
  };

  scenarios::TimelineLine line;
  // The number of world events before this line.  A world event is one event of the simulator's
  // queue, such as a delivery or a timer.
  std::uint64_t step = 0;
  std::variant<Event, sim::LifeNote, FaultAt, FrameAt> detail;
};

// The result of a run or a schedule.
struct RunSummary {
  std::optional<Violation> violation;
  // The timeline.  Empty unless Telling::kStory was requested.
  std::vector<StoryLine> story;
  std::uint64_t fingerprint = 0;
  std::uint64_t world_events = 0;
  // True if the run reached its limit of events before its end, or a check could not decide.
  bool undecided = false;
  // Why a check could not decide, or what the processes of a run without progress wait for.
  std::string note;
  // The remaining fields are set only for a simulated run, not for a schedule of the model checker.
  Duration simulated;
  sim::WorldCounters counters;
  std::uint64_t requests = 0;
  std::vector<scenarios::CallCount> calls;
  // How often the processes emitted each observation, or took each role.
  std::map<std::string, std::uint64_t> reported;
};

enum class Telling : std::uint8_t { kNothing, kStory };

class RunRecorder final : public sim::Observer, public sim::EventSink {
 public:
  // `watcher` receives all notifications of a sim::Observer up to the first violation.  The events
  // in them have the same numbers as for the judges.  `events` receives every world event.  Both
  // may be null.  All arguments must outlive the recorder.
  RunRecorder(const Protocol& protocol,
              Telling telling,
              sim::Observer* watcher = nullptr,
              sim::EventSink* events = nullptr)
      : protocol_(protocol),
        judge_set_(protocol),
        tells_(telling == Telling::kStory),
        watcher_(watcher),
        event_sink_(events) {}

  // Numbers an observation (an event for the judges), passes it to the judges and adds it to the
  // timeline.  Call this for observations that no process emits, such as `ended` at the end of the
  // run.
  void hear(Instant at, const Observation& observation);

  // Records that a call begins or, the second time, how it ends.
  void record_call(Instant at, const Call& call);

  // Applies the protocol's checks to the calls so far.  After a violation, the timeline ends with
  // the last answer among the calls that the violation names.
  void check_calls();

  // `notice` is called before the checks of the history, so that a watch for hangs can allow them
  // more time than a step.
  void before_checks(std::function<void()> notice) { before_checks_ = std::move(notice); }

  // Records a violation as an event of its own, which is shown as `text`.
  void object(Violation violation, std::string_view text);

  // Returns the summary of the run so far, for the case that the test's own process crashes in the
  // present step.
  RunSummary summary_at_crash() const;

  // Records the time and the node of the step that begins now.
  void begin_step(Instant at, NodeId node) { step_ = {at, node}; }

  // Returns the world's time in the present step.
  Instant now() const { return step_.first; }

  const History& history() const { return calls_.history(); }

  bool breached() const { return account_.violation.has_value(); }

  RunSummary take() { return std::move(account_); }

  void on_event(const sim::TraceEvent& event) override;

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;
  void on_heal(Instant at, sim::NodeSet core) override;

  bool wants_frames() const override {
    return tells_ || (watcher_ != nullptr && watcher_->wants_frames());
  }

  void on_frame(const sim::FrameNote& note) override;
  void on_world_event(const sim::EventRecord& record) override;

 private:
  void add(StoryLine line);
  // Passes an event to `watcher_`.  `event.sequence` is the event's number, or 0 if the event is
  // not passed to the judges.
  void show(const sim::TraceEvent& event, std::uint64_t call = 0);

  bool is_watched() const { return watcher_ != nullptr && !breached(); }

  const Protocol& protocol_;
  JudgeSet judge_set_;
  const bool tells_;
  sim::Observer* const watcher_;
  sim::EventSink* const event_sink_;
  RunSummary account_;
  std::uint64_t events_ = 0;
  CallHistory calls_;
  std::function<void()> before_checks_;
  // The last event of each call, by the call's number.
  std::map<std::uint64_t, Violation> call_events_;
  std::pair<Instant, NodeId> step_;
};

// Formats an event that a RunRecorder has passed to its watcher.
scenarios::EventText event_text(const sim::TraceEvent& event);

// Formats a frame with Protocol::frame_text if the protocol sets that function, and otherwise shows
// the frame's bytes.
std::string frame_text(const Protocol& protocol, std::string_view bytes);

}  // namespace holdfast::testing::user
