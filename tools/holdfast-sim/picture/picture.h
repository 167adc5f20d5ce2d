#pragma once

// The data for visualising a run, from which `--html` makes a web page and `--perfetto` a trace
// file.  recorder.h fills in this data, and page.cc and perfetto.cc write it out.
//
// A row is one line of the run's trace (tools/holdfast-sim/base/trace.h): a protocol event
// (protocol/model/events.h), a frame (network message) being sent, delivered or lost, a fault, a
// boot or crash, or a coverage point (a marked path of the code) being reached.  The structs below
// refer to a row by its index in Picture::rows.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/node_id.h"

#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/base/event_text.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/base/state.h"

namespace holdfast::tools {

using RowIndex = std::uint32_t;

// The category of a row, which determines its shape, colour and lane in the picture.
enum class PictureGroup : std::uint8_t {
  kPromise,
  kVote,
  kPropose,
  kChoose,
  kLearn,
  kRefuse,
  kElection,
  kRecovery,
  kTruncation,
  kLife,
  kClient,
  kFault,
  kCrash,
  kDisk,
  // A line that only the report of a failure has, such as what a promise carried.
  kEvidence,
  kObservation,
  kOutput,
  kNote,
  kSystemCall,
  kTimer,
  kFrame,
  kPoint,
  kCount,
};

std::string_view name_of(PictureGroup group);

// Returns the group of a line of `tested`.  The recorder divides the log's own events further.
PictureGroup group_of(scenarios::LineKind kind, const scenarios::Subject& tested);

struct PictureKind {
  // The name that the trace uses, such as "accepted" or "frame sent".
  std::string name;
  PictureGroup group = PictureGroup::kPoint;
};

struct PictureRow {
  // The simulated time.
  std::int64_t time_ns = 0;
  // The number of the world event that produced this row, counting from 1.  A world event is one
  // event of the simulator's queue, such as a delivery or a timer, and may produce several rows.
  // The members' states that are shown for the row are those after that world event.
  std::uint64_t step = 0;
  // The node that the row belongs to, or 0 if it belongs to none.
  NodeId node;
  // For a frame: the node at the other end.  For evidence about a message: the receiver.
  NodeId peer;
  // Indexes into Picture::kinds and Picture::texts.
  std::uint16_t kind = 0;
  std::uint32_t text = 0;
  // The number of the protocol event, which the trace shows after '#'.  Absent if the row is not a
  // protocol event.
  std::optional<std::uint64_t> sequence;
  Topic subject;
  // For a frame: its index in Picture::messages.
  std::optional<std::uint32_t> message;
  // For a client's event: the id of the operation that the event belongs to.
  std::optional<std::uint64_t> operation;
  scenarios::LineMark mark = scenarios::LineMark::kNone;
};

// One copy of a frame, from when it is sent until it is delivered or lost.
struct PictureMessage {
  enum class Fate : std::uint8_t {
    // The frame is still in flight, or held back by a stalled link, at the end of the picture.
    kUnderWay,
    kDelivered,
    kLost,
    // The frame was dropped because its link was cut, when it was sent or when it arrived.
    kCut,
    kOverflowed,
    kReceiverDown,
  };

  NodeId from;
  NodeId to;
  Fate fate = Fate::kUnderWay;
  bool damaged = false;
  // True for the second copy of a duplicated frame.
  bool duplicate = false;
  // The row at which the frame was sent.  Absent if that was before the part of the run that is
  // shown (PictureWindow).
  std::optional<RowIndex> sent;
  // The row at which a stalled link first held the frame back, if that happened.
  std::optional<RowIndex> held;
  std::optional<RowIndex> ended;
};

std::string_view name_of(PictureMessage::Fate fate);

// Something that lasts from one row to a later one: a fault, a client's operation, an election, a
// term as coordinator (leader), or a member's fetching of missing entries (a catch-up).
struct PictureSpan {
  enum class Kind : std::uint8_t { kFault, kOperation, kCandidacy, kReign, kCatchUp, kCount };

  Kind kind = Kind::kFault;
  // The nodes that the span belongs to.  For a fault, these are the affected nodes; the set is
  // empty if the fault affects the whole network or all nodes.
  sim::NodeSet nodes;
  RowIndex first = 0;
  // The last row of the span.  Absent if the span continues beyond the end of the picture.
  std::optional<RowIndex> last;
  // True if the span began before the part of the run that is shown (PictureWindow).
  bool begun_before = false;
  // The label, such as "append", "cut at=1500ms for=200ms target=2" or "ballot 3.0.1".
  std::string text;
  // How the span ended, such as "ok", "unknown", "stepped down: ..." or "crash".
  std::string outcome;
};

std::string_view name_of(PictureSpan::Kind kind);

// A member's state from the world event `step` on.
struct PictureState {
  std::uint64_t step = 0;
  NodeId node;
  MemberState state;
};

// What a member held at one log position, from the world event `step` on.  This holds until the
// next PictureRecord for that member and position, or until the member's process ends.
struct PictureRecord {
  std::uint64_t step = 0;
  NodeId node;
  Position position;
  // The description of the record, as an index into Picture::texts.
  std::uint32_t text = 0;
};

// The part of a run that a picture shows, as a range of protocol event numbers.
struct PictureWindow {
  std::uint64_t from = 0;
  std::optional<std::uint64_t> to;
};

struct Picture {
  // The maximum number of rows.  More rows would overload a browser.
  static constexpr std::size_t kRowsMax = 400'000;

  std::string scenario;
  std::string profile;
  std::uint64_t seed = 0;
  // Describes what the picture shows, if that is not a simulated run identified by `scenario` and
  // `seed`.
  std::string subject;

  // The system under test; never null.
  const scenarios::Subject* tested = &scenarios::log_subject();
  std::string title() const;
  int nodes = 0;
  // The nodes up to this id are machines of the log, and the picture calls them members.
  int members = 0;
  int quorum = 0;
  // The command line that replays the run.
  std::string replay;
  PictureWindow window;
  // The number of the last protocol event of the whole run.  Absent if there was no event.
  std::optional<std::uint64_t> last_sequence;
  // The number of rows in the window, including those that were dropped because of kRowsMax.
  std::uint64_t rows_seen = 0;
  SeedRecord result;

  std::vector<PictureKind> kinds;
  std::vector<std::string> texts;
  std::vector<PictureRow> rows;
  std::vector<PictureMessage> messages;
  std::vector<PictureSpan> spans;
  std::vector<PictureState> states;
  std::vector<PictureRecord> records;

  bool fits() const { return rows_seen <= kRowsMax; }
};

// Merges the timeline of a failure into the picture, so that the page shows all that the terminal
// does.  A line that the picture has already passes its mark and its words to its row.  Any other
// line within the picture's time becomes a new row.
void add_timeline(Picture& picture, const scenarios::Timeline& timeline);

// Returns an empty string if the picture can be shown, otherwise the reason and what to do.
std::string problem_of(const Picture& picture);

// Renders the picture as one self-contained HTML page.
std::string page_of(const Picture& picture);

// Renders the picture in Chrome's trace format, which ui.perfetto.dev and chrome://tracing can
// load.
std::string perfetto_of(const Picture& picture);

}  // namespace holdfast::tools
