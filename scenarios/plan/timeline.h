#pragma once

// A timeline is the list of lines that explains a run.  Each subject (system under test) produces
// the lines, and says what each is worth.  shortened() chooses among them, and
// tools/holdfast-sim/base/timeline_text.h prints them.  The page of a run draws the same lines.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/env/node_id.h"
#include "protocol/env/time.h"

namespace holdfast::scenarios {

enum class LineKind : std::uint8_t {
  // An event of the log, or an observation that a user's process has emitted.
  kEvent,
  kCall,
  kAnswer,
  // A process starts, pauses, resumes or takes a role.
  kLife,
  // A machine loses power or its disk, or its process is killed or stops.
  kCrash,
  kFault,
  // A fault ends or is skipped, or the machines are healed.
  kFaultEnd,
  // A disk job that changed the disk begins or ends.
  kCommit,
  // A disk job that never ended, or a change that a crash undid.
  kUnsynced,
  // A frame (network message) is sent, delivered or lost.
  kFrame,
  // What a member or a client asked or answered, in a form that helps to find the bug.
  kExchange,
  // A line that a process printed, or the status with which it ended.
  kOutput,
  // A note of a user's protocol, or a system call of a program.
  kNote,
  // A timer, a save or another input of a user's process.
  kRoutine,
  // The code has reached a coverage point.
  kPoint,
};

// Each value is the character that the terminal shows.
enum class LineMark : char {
  kNone = ' ',
  // The line shows the failure.
  kFailure = '*',
  // The line led to one that shows the failure.
  kCause = '>',
  // The line is a request or an answer that concerns the failure.
  kRequest = '+',
};

struct TimelineLine {
  Instant at;
  // The machine that the line is about, or 0.  A message goes from `node` to `to`.
  NodeId node;
  NodeId to;
  LineKind kind = LineKind::kEvent;
  LineMark mark = LineMark::kNone;
  // The number by which a violation can name the event, as in "#45".
  std::optional<std::uint64_t> event;
  // What happened, such as "power lost".  Empty if `words` is a whole sentence.
  std::string name;
  std::string words;
  // How many equal lines this one stands for.
  std::size_t times = 1;
  // How many lines shortened() has left out between the previous line and this one.
  std::size_t left_out_before = 0;
};

struct Timeline {
  enum class Layout : std::uint8_t {
    // The columns of `replay --trace`: time, machine, name and words.
    kTrace,
    // The same columns, after one for the mark.
    kMarkedTrace,
    // The time, the mark and a sentence.
    kSentences,
    // Numbered sentences, for the model checker, whose steps have no time.
    kSteps,
  };

  Layout layout = Layout::kTrace;
  std::vector<TimelineLine> lines;
  // How many lines shortened() has left out, and how the reader can see them.
  std::size_t left_out = 0;
  std::string see_more = "replay --trace shows all";
  // Advice that follows the lines, or nothing.
  std::string hint;

  bool empty() const { return lines.empty() && left_out == 0; }

  bool has(LineMark mark) const;
};

// The cost of a line that is left out even if there is room for it.
inline constexpr std::size_t kLeaveOut = SIZE_MAX;

// Returns the timeline with its `lines_max` cheapest lines, in their order.  Among lines of equal
// cost, it keeps the later ones.  Requires: `costs` has one element for each line.
Timeline shortened(Timeline timeline, std::span<const std::size_t> costs, std::size_t lines_max);

// Returns the timeline with its last `lines_max` lines.
Timeline shortened(Timeline timeline, std::size_t lines_max);

}  // namespace holdfast::scenarios
