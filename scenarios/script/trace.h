#pragma once

// Builds the readable trace of a test script, with one line per message and per action of a member:
//
//   n1 -> n2 n3       write ballot=1.1 position=3 append "b" chosen=(1.1, 2)
//   n1                votes ballot=1.1 position=3
//   n2 -> n1          accepted ballot=1.1 position=3
//   n1                learns position=3 append "b"
//
// Within each step of a member (one run of an event handler), its actions are listed before its
// messages, and a broadcast takes one line.  `chosen=(1.1, 2)` means that, according to the leader
// with ballot 1.1, all positions up to 2 are chosen.  This field is shown only if it has changed
// since the sender's previous message.  A member's votes (acceptances of a value) and promises get
// their own line only if no message shows them.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/model/events.h"
#include "protocol/model/messages.h"
#include "protocol/model/non_voter_messages.h"

#include "sim/event_record.h"
#include "sim/observer.h"
#include "sim/world.h"

namespace holdfast::scenarios::script {

class Trace final : public sim::Observer, public sim::EventSink {
 public:
  // Adds a sent message.  `mark` is appended to its line, and says what happens to a message that
  // is not simply delivered, for example "lost" or "held".
  void sent(NodeId from, NodeId to, const Envelope& envelope, std::string_view mark);
  void sent(NodeId from, NodeId to, const LineMessage& message, std::string_view mark);

  // Adds a free-form line, such as the result of a client operation.  `who` may be empty.
  void say(std::string_view who, std::string_view what);

  // Remembers the text of `value`, so that the trace can show that text for events that carry only
  // the value's hash.
  void name(const Value& value);

  // Returns the lines added since the last call.  The trace shows the passing of time with lines of
  // the form "... ms later"; the next such line counts from this call.
  std::vector<std::string> take();

  // Says whether messages and actions are traced.  Lines added with say() are always included.
  enum class Shown : std::uint8_t { kNo, kYes };

  void show(Shown shown) { shown_ = shown; }

  // Call this first.  `world` supplies the time, and must exist for as long as the trace is used.
  void watch(const sim::World& world) { world_ = &world; }

  // Returns how many times `node` has booted, or 0 while it is down.
  std::uint32_t life(NodeId node) const;

  void on_event(const sim::TraceEvent& event) override;

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote& note) override;

  void on_fault(const sim::FaultNote&) override {}

  void on_heal(Instant, sim::NodeSet) override {}

  void on_world_event(const sim::EventRecord&) override { end_step(); }

  // Ends the current step, and turns its collected actions and messages into lines.
  void end_step();

 private:
  struct Done {
    std::string who;
    std::string text;
    // The action's line is omitted if a message sent in the same step already shows the text in
    // `covered_by`.
    std::string covered_by;
  };

  struct Sent {
    NodeId from;
    std::string to;
    std::string text;
    std::string mark;
    ChosenUpto chosen;
    bool says_done = false;
  };

  // The template parameter `Whole` is the decoded message: an Envelope between members, or a
  // LineMessage on a connection of a non-voting node.
  template <typename Whole>
  void add(NodeId from, NodeId to, const Whole& message, std::string_view mark);
  bool covered(std::string_view text);
  void line(std::string_view who, std::string_view what);
  std::string value_text(std::uint64_t flags, std::uint64_t digest) const;
  // Returns the format string `text` with each placeholder, such as {position}, replaced by the
  // field of `event` that has this name.
  std::string fill(std::string_view text, const sim::TraceEvent& event) const;

  Shown shown_ = Shown::kNo;
  const sim::World* world_ = nullptr;
  Instant last_line_;
  std::vector<Done> done_;
  std::vector<Sent> sent_;
  std::map<std::uint64_t, std::string> values_;
  std::map<NodeId, ChosenUpto> chosen_;
  std::map<NodeId, std::uint32_t> lives_;
  std::vector<std::string> lines_;
};

// Returns the node's name in scripts, such as "n3".
std::string name_of(NodeId node);

}  // namespace holdfast::scenarios::script
