#pragma once

// Watches a run or a schedule of a user's protocol: numbers its events, passes them to the judges,
// and keeps the story.  Nothing after the first violation counts.

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sim/event_record.h"
#include "sim/observer.h"

#include "tools/testing/protocols/judge_set.h"

namespace holdfast::testing::own {

struct StoryLine {
  struct Event {
    // From 1; 0: a remark, which judges do not hear.
    std::uint64_t number = 0;
  };

  struct FaultAt {
    sim::FaultMoment moment;
    sim::Fault fault;
  };

  struct FrameAt {
    sim::FrameMoment moment;
    NodeId to;
    Frame frame;
  };

  Instant at;
  // How many events of the world came before.
  std::uint64_t step = 0;
  // Of a frame: the sender.
  NodeId node;
  std::string what;
  std::string text;
  std::variant<Event, sim::LifeNote, FaultAt, FrameAt> detail;
};

// What came of a run or a schedule.
struct RunSummary {
  std::optional<Violation> violation;
  // Empty unless it was asked for.
  std::vector<StoryLine> story;
  std::uint64_t fingerprint = 0;
  std::uint64_t world_events = 0;
  // The events ran out before the end.
  bool undecided = false;
};

enum class Telling : std::uint8_t { kNothing, kStory };

class RunRecorder final : public sim::Observer, public sim::EventSink {
 public:
  // The protocol outlives it.
  RunRecorder(const Protocol& protocol, Telling telling)
      : protocol_(protocol),
        judge_set_(protocol),
        tells_(telling == Telling::kStory) {}

  // What the world says.
  void hear(Instant at, const Saying& saying);

  bool breached() const { return account_.violation.has_value(); }

  RunSummary take() { return std::move(account_); }

  void on_event(const sim::TraceEvent& event) override;

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;
  void on_heal(Instant at, sim::NodeSet core) override;

  bool wants_frames() const override { return tells_; }

  void on_frame(const sim::FrameNote& note) override;
  void on_world_event(const sim::EventRecord& record) override;

 private:
  void add(StoryLine line);

  const Protocol& protocol_;
  JudgeSet judge_set_;
  const bool tells_;
  RunSummary account_;
  std::uint64_t events_ = 0;
};

// A line each, in the columns of traces.  `whole`: also every frame as it is sent.
std::vector<std::string> story_lines(const RunSummary& account, bool whole);

}  // namespace holdfast::testing::own
