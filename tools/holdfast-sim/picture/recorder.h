#pragma once

// Records a simulated run for the visualisations of `--html` and `--perfetto`.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/codec/codec.h"

#include "sim/event_record.h"
#include "sim/observer.h"

#include "tools/holdfast-sim/picture/picture.h"

namespace holdfast::scenarios {
class Cluster;
}

namespace holdfast::tools {

// Observes a simulated run and builds the data for its visualisation (picture.h).  Use it as both
// `watcher` and `events` in scenarios::RunHooks.  It does not affect the run: it only reads the
// members' states between two world events.  A world event is one event of the simulator's queue,
// such as a delivery or a timer.  It may produce several protocol events (protocol/model/events.h),
// and each of those is one row of the picture.
class PictureRecorder final : public sim::Observer, public sim::EventSink {
 public:
  // Records the part `window` of a run that has `nodes` nodes.
  PictureRecorder(int nodes,
                  PictureWindow window,
                  const scenarios::Subject& tested = scenarios::log_subject());

  // Sets the cluster from which the members' states are read.  The cluster must outlive the last
  // call of the functions below.
  void attach(scenarios::Cluster& cluster) { cluster_ = &cluster; }

  // For callers that have no cluster to attach: sets a member's state, or the description of what
  // it stores at one log position (its record), from the current world event on.
  void show(NodeId node, MemberState state);
  void show(NodeId node, Position position, std::string record);

  // Returns the picture after the run has ended.  The caller must fill in the fields that identify
  // the run, such as the scenario and the seed.
  Picture take();

  void on_world_event(const sim::EventRecord& record) override;

  void on_event(const sim::TraceEvent& event) override;
  void on_point(NodeId node, Point point) override;
  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;
  void on_heal(Instant at, sim::NodeSet core) override;

  bool wants_frames() const override { return true; }

  void on_frame(const sim::FrameNote& note) override;

 private:
  using SpanKind = PictureSpan::Kind;

  // A frame (network message) in flight on one link.  Frames are identified by their memory
  // address, so this struct keeps the bytes alive to prevent another frame from getting the same
  // address.
  struct Flight {
    Frame frame;
    NodeId from;
    NodeId to;

    auto operator<=>(const Flight&) const = default;
  };

  using Flights = std::multimap<Flight, std::optional<std::uint32_t>>;

  struct Departure {
    Flight flight;
    std::optional<std::uint32_t> message;
  };

  // A span (a fault, operation or other activity that lasts for several rows) that has not ended
  // yet.  `node` and `key` identify its operation or fault.
  struct OpenSpan {
    NodeId node;
    std::uint64_t key = 0;
    PictureSpan span;
  };

  bool in_window() const;

  // Returns true until the first row inside the window has been added.
  bool before_window() const { return picture_.rows_seen == 0; }

  std::uint16_t kind_of(std::string_view name, PictureGroup group);
  std::uint32_t text_of(std::string text);
  // Adds the row if it is inside the window and there is room, and sets `here_`.
  void add(PictureRow row);
  // Adds a line of the trace, whose group follows from its kind.
  void add_line(const scenarios::TimelineLine& line);
  // Adds an event of a system under test other than holdfast's replicated log, such as a user's
  // protocol.
  void add_event(const sim::TraceEvent& event, scenarios::EventText text);
  void open_window();

  void open_span(OpenSpan span);
  // Closes the open spans for which the predicate `ends` returns true.
  template <typename Ends>
  void close_spans(Ends ends, std::string_view outcome);
  void close_span(SpanKind kind, NodeId node, std::uint64_t key, std::string_view outcome);
  void follow_client(const sim::TraceEvent& event, std::string_view name, std::string_view text);
  void follow_coordinator(const sim::TraceEvent& event);
  void end_life(NodeId node, std::string_view how);

  bool at_sender(const sim::FrameNote& note) const;
  // Finds the in-flight copy of the frame that `note` refers to.
  Flights::iterator copy_of(const sim::FrameNote& note);
  void note_sent(const sim::FrameNote& note);
  void note_copy(const sim::FrameNote& note);
  void note_damage(const sim::FrameNote& note);
  void note_fate(const sim::FrameNote& note);
  // Adds a message to the picture and returns its index, or nullopt if it is outside the window.
  std::optional<std::uint32_t> add_message(PictureMessage message);

  void note_state(NodeId node);
  void note_records();

  const PictureWindow window_;
  scenarios::Cluster* cluster_ = nullptr;
  Codec codec_;
  Picture picture_;
  std::unordered_map<std::string, std::uint32_t> texts_;
  std::map<std::string, std::uint16_t, std::less<>> kinds_;
  // The number of world events that have completed.
  std::uint64_t passed_ = 0;
  // The simulated time passed to the latest on_...() call.  It is used for on_point(), which has no
  // timestamp.
  Instant latest_;
  std::optional<std::uint64_t> sequence_;
  // `window_ends_` is set at the last protocol event of the window.  `window_over_` is set when the
  // world event that contains that protocol event has completed.
  bool window_ends_ = false;
  bool window_over_ = false;
  // The index of the row that was just added.  Absent if that row was dropped, because it is
  // outside the window or beyond the limit of rows.
  std::optional<RowIndex> here_;
  // The frames in flight, each with its index in Picture::messages.  Frames outside the window have
  // no index.
  Flights flights_;
  // The frame that was sent last, until it is known whether its link accepted or dropped it.
  std::optional<Departure> departing_;
  std::vector<OpenSpan> open_;
  std::vector<MemberState> states_;
  // The boots, crashes and pauses during the current world event.  Used only if the system under
  // test is not holdfast's replicated log.
  std::vector<sim::LifeNote> changed_lives_;
  // The log positions at which a member's record may have changed during the current world event.
  std::vector<std::pair<NodeId, Position>> named_;
  // Each member's records before the window begins, as indexes into Picture::texts.
  std::map<std::pair<NodeId, Position>, std::uint32_t> before_;
};

}  // namespace holdfast::tools
