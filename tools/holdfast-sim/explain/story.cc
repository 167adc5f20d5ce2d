#include "tools/holdfast-sim/explain/story.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "protocol/env/hash.h"

#include "protocol/model/messages.h"
#include "protocol/model/text.h"

#include "sim/network/streams.h"

#include "scenarios/cluster/cluster.h"
#include "scenarios/run.h"
#include "tools/holdfast-sim/base/failure.h"
#include "tools/holdfast-sim/base/state.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/base/trace.h"
#include "tools/holdfast-sim/explain/request_lines.h"

namespace holdfast::tools {
namespace {

using scenarios::LineKind;
using scenarios::LineMark;
using scenarios::TimelineLine;

// A timeline with more lines is shortened to its end; `replay --trace` shows all lines.
constexpr std::size_t kLinesMax = 200;
constexpr std::size_t kLastLines = 100;
// A shortened timeline also keeps up to this many earlier requests and answers that concern the
// failure.
constexpr std::size_t kEarlierRequestLinesMax = 40;

TimelineLine exchange_line(
    Instant at, NodeId from, NodeId to, std::string_view name, std::string words) {
  return {.at = at,
          .node = from,
          .to = to,
          .kind = LineKind::kExchange,
          .name = std::string(name),
          .words = std::move(words)};
}

TimelineLine disk_line(
    Instant at, NodeId node, LineKind kind, std::string_view name, std::string_view words) {
  return {
      .at = at, .node = node, .kind = kind, .name = std::string(name), .words = std::string(words)};
}

std::string carried_text(const PromiseReply& reply) {
  const std::string head = "ballot " + ballot_text(reply.ballot);
  if (!reply.position) {
    return fmt::format(
        "{}, carries begin {}, end {}", head, reply.begin.position.value, reply.end.value);
  }
  const std::string about = fmt::format("{}, position {}", head, reply.position->value);
  if (!reply.action || !reply.action->value) return about + ", carries no vote";
  return fmt::format("{}, carries {} {} by {}",
                     about,
                     reply.action->learned ? "the learned" : "a vote for",
                     value_text(*reply.action->value),
                     ballot_text(reply.action->performed));
}

class Story final : public sim::Observer, public sim::EventSink {
 public:
  explicit Story(std::uint64_t until)
      : until_(until),
        trace_([this](TimelineLine line) { lines_.push_back(std::move(line)); },
               {.until = until, .frames = false, .points = false}) {}

  void attach(scenarios::Cluster* cluster) { cluster_ = cluster; }

  void on_event(const sim::TraceEvent& event) override {
    if (over_) return;
    trace_.on_event(event);
    requests_.on_event(event);
    over_ = event.sequence >= until_;
    if (over_ && event.kind == EventKind::kAccepted) tell_request_of(event);
    if (!over_) tell_own(event);
  }

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote& note) override {
    if (over_) return;
    trace_.on_life(note);
    if (note.moment == sim::LifeMoment::kPowerLost || note.moment == sim::LifeMoment::kKilled ||
        note.moment == sim::LifeMoment::kStopped) {
      end_life(note);
    }
  }

  void on_fault(const sim::FaultNote& note) override {
    trace_.on_fault(note);
    if (note.fault.kind != sim::FaultKind::kDiskStall) return;
    if (note.moment == sim::FaultMoment::kBegan) ++members_[note.node].stalls;
    if (note.moment == sim::FaultMoment::kEnded) --members_[note.node].stalls;
  }

  void on_heal(Instant at, sim::NodeSet core) override {
    trace_.on_heal(at, core);
    for_each_node(core, [&](NodeId id) { members_[id].stalls = 0; });
  }

  bool wants_frames() const override { return true; }

  void on_frame(const sim::FrameNote& note) override {
    if (over_) return;
    if (requests_.on_frame(note, lines_.size())) lines_.emplace_back();
    if (note.moment != sim::FrameMoment::kDelivered) return;
    const auto payload = sim::Streams::payload_of(*note.frame);
    const auto envelope = codec_.decode(payload.value_or(*note.frame));
    // The network may duplicate a frame, but a connection delivers it once, so it is shown once.
    if (!envelope || (payload && !received_.insert(hash_bytes(*note.frame)).second)) return;
    if (const auto* write = std::get_if<WriteRequest>(&envelope->body)) {
      writes_.push_back({note.at,
                         note.from,
                         note.to,
                         write->ballot,
                         {write->position, write->last()},
                         lines_.size()});
      lines_.emplace_back();
    } else if (const auto* promise = std::get_if<PromiseReply>(&envelope->body)) {
      if (promise->answer != Answer::kAccept) return;
      lines_.push_back(
          exchange_line(note.at, note.from, note.to, "promise answer", carried_text(*promise)));
    } else if (const auto* bounds = std::get_if<RecoverReply>(&envelope->body)) {
      if (bounds->status != Status::kVoting) return;
      std::string text =
          fmt::format("begin {}, end {}", bounds->begin.position.value, bounds->end.value);
      // A recovering member asks repeatedly, so an answer is shown only if it has changed.
      if (std::exchange(members_[note.to].told[note.from], text) == text) return;
      lines_.push_back(exchange_line(note.at, note.from, note.to, "bounds answer", text));
    }
  }

  void on_world_event(const sim::EventRecord& record) override {
    if (ended_ || cluster_ == nullptr) return;
    const NodeId id{record.node};
    const Instant at = Instant::at(record.time_ns);
    if (record.kind == sim::WorldEventKind::kDisk) end_job(id, at, record.content);
    for (int i = 0; i < cluster_->members() && !over_; ++i)
      look_at_disk(sim::node_at(static_cast<unsigned>(i)), at);
    // An empty line is reserved before the lines of the simulator's next step.  If that step turns
    // out to have completed a disk write, end_job() puts "commit ends" there.
    step_line_ = lines_.size();
    lines_.emplace_back();
    ended_ = over_;
  }

  std::vector<TimelineLine> take(const ViolationRecord& failure) {
    for (const RequestLines::Line& line : requests_.select(failure)) {
      lines_[line.index] = exchange_line(line.at, line.from, line.to, line.what, line.text);
      if (line.concerns_failure) lines_[line.index].mark = LineMark::kRequest;
    }
    std::erase_if(lines_, [](const TimelineLine& line) { return line.name.empty(); });
    return std::move(lines_);
  }

 private:
  struct Job {
    std::uint64_t ticket = 0;
    Instant begun;
    std::size_t line = 0;
  };

  // A request for votes that has arrived, and the line that is reserved for it.
  struct Write {
    Instant at;
    NodeId from;
    NodeId to;
    Ballot ballot;
    Interval positions;
    std::size_t line = 0;
  };

  struct Member {
    // `opened` is true once the member's first disk job after its boot has ended.  That job only
    // opens the data directory, so it is not shown as a commit.
    bool opened = false;
    // A ticket is the serial number that a disk job gets when it begins.
    std::uint64_t last_ticket = 0;
    std::optional<Job> job;
    int stalls = 0;
    // The next four fields describe the disk as it was when the member was last examined.
    std::uint64_t file_changes = 0;
    std::optional<Metadata> metadata;
    std::map<Position, Action> records;
    sim::DiskFaultCounts faults;
    // `told` holds the bounds of the log that each other member last reported to this member.
    std::map<NodeId, std::string> told;
  };

  // Adds what a member has read from its own log.
  void add_own(const sim::TraceEvent& event, std::string_view name, std::string words) {
    lines_.push_back(exchange_line(event.at, event.node, {}, name, std::move(words)));
  }

  // Adds the write request that led to `vote` to the timeline.  If several requests asked for that
  // vote, the latest is shown.
  void tell_request_of(const sim::TraceEvent& vote) {
    const Position position{vote.words.begin()[0]};
    const Ballot ballot{vote.words.begin()[1]};
    const auto write = std::find_if(writes_.rbegin(), writes_.rend(), [&](const Write& each) {
      return each.to == vote.node && each.ballot == ballot && each.positions.first <= position &&
             position <= each.positions.last;
    });
    if (write == writes_.rend()) return;
    const auto [first, last] = write->positions;
    const std::string positions = first == last
                                      ? fmt::format("position {}", first.value)
                                      : fmt::format("positions {} to {}", first.value, last.value);
    TimelineLine& line = lines_[write->line];
    line = exchange_line(write->at,
                         write->from,
                         write->to,
                         "write request",
                         fmt::format("ballot {}, {}", ballot_text(ballot), positions));
    line.mark = LineMark::kRequest;
  }

  void tell_own(const sim::TraceEvent& event) {
    const Node* node = cluster_ == nullptr ? nullptr : cluster_->node(event.node);
    if (node == nullptr || !node->is_ready()) return;
    const auto own_end = [&] {
      add_own(event, "own end", std::to_string(node->image().voting_end().value));
    };
    if (event.kind == EventKind::kBarrierCalled || event.kind == EventKind::kCatchupCalled) {
      members_[event.node].told.clear();
      own_end();
    }
    if (event.kind != EventKind::kPromised) return;
    const std::uint64_t position = event.words.begin()[0];
    const Ballot ballot{event.words.begin()[1]};
    if (ballot !=
        Ballot::of(ballot.round(), node->image().metadata().incarnation.value, event.node))
      return;
    if (position == kNoPosition) return own_end();
    add_own(event,
            "own record",
            fmt::format("position {}: {}", position, record_text(*node, {position})));
  }

  // Returns whether the member's disk has changed since the previous call.
  bool has_changed(NodeId id, Member& member) {
    const std::uint64_t changes = cluster_->world().disk(id).file_changes();
    const storage::MemoryImage& image = cluster_->image(id);
    if (changes == member.file_changes && image.metadata() == member.metadata &&
        image.records() == member.records) {
      return false;
    }
    member.file_changes = changes;
    member.metadata = image.metadata();
    member.records = image.records();
    return true;
  }

  void end_job(NodeId id, Instant at, std::uint64_t ticket) {
    Member& member = members_[id];
    if (member.stalls > 0 || id.value > cluster_->members()) return;
    member.last_ticket = std::max(member.last_ticket, ticket);
    const bool changed = has_changed(id, member);
    // The first disk job after a boot opens the data directory, and is not shown as a commit.  If
    // the member is down now, this job was instead the last one before it stopped.
    const bool opening = cluster_->world().up(id) && !std::exchange(member.opened, true);
    const std::string text = fmt::format("disk job {}", ticket);
    if (changed && !opening)
      lines_[step_line_] = disk_line(at, id, LineKind::kCommit, "commit ends", text);
    if (!member.job || member.job->ticket != ticket) return;
    lines_[member.job->line] =
        changed ? disk_line(member.job->begun, id, LineKind::kCommit, "commit begins", text)
                : TimelineLine();
    member.job.reset();
  }

  void look_at_disk(NodeId id, Instant at) {
    Member& member = members_[id];
    if (!member.opened || member.job || cluster_->world().disk(id).idle()) return;
    member.job = Job{.ticket = member.last_ticket + 1, .begun = at, .line = lines_.size()};
    lines_.push_back(disk_line(at,
                               id,
                               LineKind::kUnsynced,
                               "disk job begins",
                               fmt::format("disk job {}", member.job->ticket)));
  }

  void end_life(const sim::LifeNote& note) {
    if (cluster_ == nullptr) return;
    Member& member = members_[note.node];
    const sim::DiskFaultCounts& faults = cluster_->world().disk(note.node).faults();
    const auto tell = [&](sim::DiskFault fault, std::string_view text) {
      for (std::uint64_t n = member.faults.of(fault); n < faults.of(fault); ++n)
        lines_.push_back(disk_line(note.at, note.node, LineKind::kUnsynced, "disk job lost", text));
    };
    tell(sim::DiskFault::kJobDropped, "it never ran");
    tell(sim::DiskFault::kJobCut, "it was cut off in the middle");
    tell(sim::DiskFault::kJobUnanswered, "it ran to its end, but the member was not told");
    member.faults = faults;
    member.opened = false;
    member.job.reset();
    member.told.clear();
  }

  const std::uint64_t until_;
  Trace trace_;
  Codec codec_;
  RequestLines requests_;
  std::vector<Write> writes_;
  // `received_` holds the hashes of the members' frames that have arrived on connections.
  std::set<std::uint64_t> received_;
  scenarios::Cluster* cluster_ = nullptr;
  std::map<NodeId, Member> members_;
  // Lines without a name are placeholders, which take() removes.
  std::vector<TimelineLine> lines_ = std::vector<TimelineLine>(1);
  std::size_t step_line_ = 0;
  // `over_` is set after the last trace event that is to be shown, and `ended_` once the simulator
  // has finished the step that recorded this event.
  bool over_ = false;
  bool ended_ = false;
};

}  // namespace

bool has_story(const scenarios::RunPlan& plan, const SeedRecord& record) {
  return subject_of(plan).runs_log() && !record.found.empty() &&
         record.found.front().event <= kToldEvents;
}

scenarios::Timeline tell_story(const scenarios::RunPlan& plan,
                               const ViolationRecord& failure,
                               StackPool& stacks) {
  Story story(failure.event);
  scenarios::RunHooks hooks;
  hooks.watcher = &story;
  hooks.events = &story;
  hooks.until_violation = true;
  hooks.at_start = [&](scenarios::Cluster& cluster) { story.attach(&cluster); };
  hooks.at_end = [&](scenarios::Cluster&) { story.attach(nullptr); };
  scenarios::run(plan, stacks, hooks);
  return {.lines = story.take(failure)};
}

scenarios::Timeline end_of_story(scenarios::Timeline story, const ViolationRecord& failure) {
  const std::size_t all = story.lines.size();
  if (all <= kLinesMax) return story;
  const std::set<std::string> named = numbers_after("#", failure.text);
  std::vector<std::size_t> costs(all, 0);
  std::size_t requests = 0;
  for (std::size_t i = all - kLastLines; i-- > 0;) {
    const TimelineLine& line = story.lines[i];
    if (line.mark == LineMark::kRequest && ++requests <= kEarlierRequestLinesMax) continue;
    if (!line.event || !named.contains(std::to_string(*line.event)))
      costs[i] = scenarios::kLeaveOut;
  }
  return shortened(std::move(story), costs, kLinesMax);
}

std::string impact_text(std::string_view property, const scenarios::Subject& subject) {
  const std::string_view impact = subject.impact_of(property);
  return impact.empty() ? "" : fmt::format("  impact: {}\n", impact);
}

std::string account_with_impact(const SeedRecord& record, const scenarios::Subject& subject) {
  const ViolationRecord* worst = worst_of(record);
  return account_of(record, record.exit_code()) +
         (worst == nullptr ? "" : impact_text(worst->property, subject));
}

}  // namespace holdfast::tools
