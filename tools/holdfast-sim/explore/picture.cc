#include "tools/holdfast-sim/explore/picture.h"

#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/check.h"

#include "protocol/model/events.h"
#include "protocol/model/text.h"

#include "sim/plan/topology.h"

#include "tools/holdfast-sim/explore/bounds.h"
#include "tools/holdfast-sim/picture/recorder.h"

namespace holdfast::tools {
namespace {

using explore::Kind;
using explore::PlayedEvent;
using sim::FrameMoment;
using sim::LifeMoment;

// A trace event has at most this many numeric fields ("words").
constexpr std::size_t kWordsMax = 8;

class Drawing {
 public:
  explicit Drawing(int nodes)
      : recorder_(nodes, {}),
        members_(static_cast<std::size_t>(nodes)),
        lives_(members_.size()) {}

  void add(const PlayedEvent& happened) {
    at_ = at_ + Duration::milliseconds(1);
    before(happened);
    for (const explore::Seen& seen : happened.observed.seen)
      record(explore::id_of(happened.observed.node), seen);
    for (const PlayedEvent::Post& post : happened.sent)
      frame(FrameMoment::kSent, post);
    const bool cut = happened.event.kind == Kind::kCut;
    for (const PlayedEvent::Post& post : happened.gone)
      if (cut) frame(FrameMoment::kCut, post);
    after(happened);
    recorder_.on_world_event({.index = events_++, .time_ns = at_.ns()});
    for (std::size_t i = 0; i < members_.size(); ++i)
      recorder_.show(sim::node_at(static_cast<unsigned>(i)), members_[i]);
    for (auto& [where, text] : std::exchange(records_, {}))
      recorder_.show(where.first, where.second, std::move(text));
  }

  Picture take() { return recorder_.take(); }

 private:
  void before(const PlayedEvent& happened) {
    const explore::SystemEvent& event = happened.event;
    if (is_delivery(event.kind)) {
      const PlayedEvent::Post post{event.frame.sender, happened.to, happened.frame};
      if (event.kind == Kind::kDuplicate) frame(FrameMoment::kDuplicated, post);
      frame(FrameMoment::kDelivered, post);
    }
    if (event.kind != Kind::kBoot) return;
    ++lives_[event.node];
    members_[event.node] = {.life = MemberState::Life::kOpening};
    life(LifeMoment::kBooted, event.node);
  }

  void after(const PlayedEvent& happened) {
    switch (happened.event.kind) {
      case Kind::kCrash:
      case Kind::kCrashAtDelivery:
      case Kind::kCrashAtOperation:
        members_[happened.to] = {};
        return life(LifeMoment::kPowerLost, happened.to);
      case Kind::kWipe:
        members_[happened.to] = {};
        return life(LifeMoment::kWiped, happened.to);
      default:
        return;
    }
  }

  void life(LifeMoment moment, explore::Node node) {
    recorder_.on_life(
        {.at = at_, .moment = moment, .node = explore::id_of(node), .life = lives_[node]});
  }

  void frame(FrameMoment moment, const PlayedEvent::Post& post) {
    const Frame bytes = interned(post.frame);
    recorder_.on_frame({.at = at_,
                        .moment = moment,
                        .from = explore::id_of(post.from),
                        .to = explore::id_of(post.to),
                        .frame = bytes});
  }

  // Returns the one shared Frame with these bytes.  The recorder for the HTML page matches the
  // sending and the arrival of a message by the Frame's address, so equal bytes need one address.
  Frame interned(const std::string& bytes) {
    const auto known =
        std::ranges::find_if(frames_, [&](const Frame& each) { return *each == bytes; });
    if (known != frames_.end()) return *known;
    return frames_.emplace_back(std::make_shared<const std::string>(bytes));
  }

  void record(NodeId node, const explore::Seen& seen) {
    HOLDFAST_CHECK(seen.words.size() <= kWordsMax, seen.words.size());
    follow(members_[sim::index_of(node)], seen.kind, seen.words);
    follow_record(node, seen.kind, seen.words);
    // A TraceEvent takes its words as an initializer list, whose length is fixed at compile time,
    // so each length needs its own call.
    const auto say = [&](std::initializer_list<std::uint64_t> words) {
      recorder_.on_event({.sequence = sequence_++,
                          .at = at_,
                          .node = node,
                          .kind = seen.kind,
                          .words = words,
                          .bytes = seen.bytes});
    };
    const auto& w = seen.words;
    switch (w.size()) {
      case 0:
        return say({});
      case 1:
        return say({w[0]});
      case 2:
        return say({w[0], w[1]});
      case 3:
        return say({w[0], w[1], w[2]});
      case 4:
        return say({w[0], w[1], w[2], w[3]});
      case 5:
        return say({w[0], w[1], w[2], w[3], w[4]});
      case 6:
        return say({w[0], w[1], w[2], w[3], w[4], w[5]});
      case 7:
        return say({w[0], w[1], w[2], w[3], w[4], w[5], w[6]});
      default:
        return say({w[0], w[1], w[2], w[3], w[4], w[5], w[6], w[7]});
    }
  }

  // Updates a member's state from an event that the member recorded.
  static void follow(MemberState& state, EventKind kind, const std::vector<std::uint64_t>& w) {
    switch (kind) {
      case EventKind::kRestored:
        state.life = MemberState::Life::kUp;
        state.status = static_cast<Status>(w[0]);
        state.promised = {w[1]};
        state.begin = {w[2]};
        if (w[4] != kNoPosition) state.end = Position{w[4]};
        state.incarnation = {static_cast<std::uint16_t>(w[6])};
        return;
      case EventKind::kRestoredLearned:
        learn(state, {{w[0]}, {w[1]}});
        return;
      case EventKind::kStatus:
        state.status = static_cast<Status>(w[0]);
        state.incarnation = {static_cast<std::uint16_t>(w[1])};
        state.promised = std::max(state.promised, Ballot{w[2]});
        return;
      case EventKind::kPromised:
        if (w[0] == kNoPosition) state.promised = std::max(state.promised, Ballot{w[1]});
        return;
      case EventKind::kAccepted:
        state.end = std::max(state.end.value_or(Position{}), Position{w[0]});
        return;
      case EventKind::kLearned:
        state.end = std::max(state.end.value_or(Position{}), Position{w[0]});
        learn(state, {{w[0]}, {w[0]}});
        return;
      case EventKind::kBegin:
        state.begin = {w[0]};
        return;
      case EventKind::kElected:
        state.coordinating = true;
        return;
      case EventKind::kSteppedDown:
        state.coordinating = false;
        return;
      default:
        return;
    }
  }

  // Updates the text of a member's record at one position from an event that the member recorded.
  void follow_record(NodeId node, EventKind kind, const std::vector<std::uint64_t>& w) {
    const auto words = words_text(kind, w);
    // The text of the event begins with the position, which is cut off here.
    const std::size_t comma = words.find(", ");
    const std::string rest = comma == std::string::npos ? words : words.substr(comma + 2);
    if (kind == EventKind::kPromised && w[0] != kNoPosition) {
      records_[{node, {w[0]}}] = "promised " + ballot_text({w[1]});
    } else if (kind == EventKind::kAccepted || kind == EventKind::kRestoredAction) {
      records_[{node, {w[0]}}] = "accepted: " + rest;
    } else if (kind == EventKind::kLearned) {
      records_[{node, {w[0]}}] = "learned " + rest;
    }
  }

  static void learn(MemberState& state, Interval range) {
    IntervalSet all;
    for (const Interval& each : state.learned)
      all.add(each.first, each.last);
    all.add(range.first, range.last);
    state.learned = all.list();
  }

  PictureRecorder recorder_;
  std::vector<MemberState> members_;
  std::vector<std::uint32_t> lives_;
  std::vector<Frame> frames_;
  // `records_` holds, by member and log position, the new text of each stored log record that the
  // current event of the counterexample has changed.
  std::map<std::pair<NodeId, Position>, std::string> records_;
  Instant at_;
  std::uint64_t sequence_ = 0;
  std::uint64_t events_ = 0;
};

}  // namespace

Picture picture_of(const ExploreReport& report, std::string replay) {
  const explore::Explored& explored = report.explored;
  const int nodes = static_cast<int>(report.model.code.node_factory->nodes());
  Drawing drawing(nodes);
  for (const PlayedEvent& happened : explored.counterexample)
    drawing.add(happened);
  Picture picture = drawing.take();
  picture.quorum = nodes / 2 + 1;
  return with_result(std::move(picture), report, std::move(replay));
}

Picture with_result(Picture picture, const ExploreReport& report, std::string replay) {
  const explore::Explored& explored = report.explored;
  const auto events = static_cast<std::int64_t>(explored.counterexample.size());
  const std::int64_t end_ns = Duration::milliseconds(events).ns();
  const std::string& text = explored.result.violation.text;
  const std::size_t colon = text.find(':');
  picture.scenario = report.model.name;
  picture.profile = bounds_text(report.model);
  picture.replay = std::move(replay);
  picture.subject = report.model.name + ", explored";
  picture.result.figures.exit_code = report.exit_code;
  picture.result.figures.simulated_ns = end_ns;
  picture.result.figures.counters.events = explored.counterexample.size();
  if (text.empty()) return picture;
  const char* const oracle = report.model.is_users_code ? "" : "scenarios/explore/log_oracle.cc";
  picture.result.found.push_back(
      {.property = text.substr(0, colon),
       .kind = std::string(exit_name(report.exit_code)),
       .event = picture.last_sequence.value_or(0),
       .event_kind = {},
       .time_ns = end_ns,
       .node = 0,
       .text = colon == std::string::npos ? text : text.substr(colon + 2),
       .check = explored.is_stuck ? "sim/explore/fair_run.cc" : oracle});
  return picture;
}

}  // namespace holdfast::tools
