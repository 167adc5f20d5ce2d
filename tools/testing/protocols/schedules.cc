#include "tools/testing/protocols/schedules.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "sim/explore/cluster_space.h"
#include "sim/explore/search.h"

namespace holdfast::testing::own {
namespace {

using explore::Kind;
using explore::System;
using explore::SystemEvent;

// The audit tries that two histories with one digest go on alike.
constexpr explore::Terms kTerms{
    .disks = explore::Disks::kSlow, .identity = explore::Identity::kState, .audit = true};
// A process does not say which frames it will never need.
constexpr explore::Reductions kReductions{.dead_frames = false, .idle_deliveries = true};

// One life of a node in the checker, whose disk is the bytes that were saved last.
class Player final : public explore::Actor, private DurableState {
 public:
  Player(const Variant& variant, NodeId id, const Ports& ports, const explore::Image& image)
      : protocol_(variant.protocol),
        tracer_(ports.tracer),
        image_(image),
        process_adapter_(variant, id, ports, *this) {
    history_.add(image);
  }

  void start() override { process_adapter_.start(image_); }

  void on_frame(const Frame& frame) override { process_adapter_.on_frame(frame); }

  void on_alarm() override { process_adapter_.on_alarm(); }

  void watch_states() override {}

  void begin_step(const StateName& input) override { history_.add(input); }

  StateName state_name() const override {
    StateHash hash;
    hash.add(image_);
    hash.add(fails_);
    return process_adapter_.add_state(hash) ? hash.name() : history_.name();
  }

  bool deaf_to(const Frame&, explore::Losses) const override { return false; }

  void perform(explore::Operation operation) override {
    process_adapter_.on_request(protocol_.requests[operation.kind].name, operation.serial + 1);
  }

  bool hears() const override { return true; }

  explore::Kinds asks() const override {
    return static_cast<explore::Kinds>((1u << protocol_.requests.size()) - 1);
  }

  void break_disk(bool done) override {
    fails_ = done ? Fails::kAfterWriting : Fails::kBeforeWriting;
  }

  bool ended() const override { return ended_; }

  std::vector<explore::Image> survivors() const override { return {image_}; }

 private:
  enum class Fails : std::uint8_t { kNever, kBeforeWriting, kAfterWriting };

  bool write(const std::string& bytes) override {
    if (fails_ != Fails::kBeforeWriting) image_ = bytes;
    return fails_ == Fails::kNever;
  }

  void give_up() override {
    tracer_.record(kSaid, {}, "crashed");
    ended_ = true;
  }

  Files* files() override { return nullptr; }

  const Protocol& protocol_;
  Tracer& tracer_;
  explore::Image image_;
  StateHash history_;
  Fails fails_ = Fails::kNever;
  bool ended_ = false;
  ProcessAdapter process_adapter_;
};

class ProtocolNodeFactory final : public explore::NodeFactory, public explore::Oracle {
 public:
  explicit ProtocolNodeFactory(const Variant& variant) : variant_(variant) {}

  explore::Node nodes() const override {
    return static_cast<explore::Node>(variant_.protocol.nodes);
  }

  explore::Image first_image(explore::Node) const override { return {}; }

  std::unique_ptr<explore::Actor> boot(explore::Node node,
                                       std::uint32_t,
                                       const Ports& ports,
                                       const explore::Image& image) const override {
    return std::make_unique<Player>(variant_, explore::id_of(node), ports, image);
  }

  std::string name_of(std::uint8_t kind) const override {
    return variant_.protocol.requests[kind].name;
  }

  std::string start() const override { return {}; }

  explore::Ruling judge(const std::string& memory,
                        const explore::Observed& observed) const override {
    using What = explore::Observed::What;
    const NodeId id = explore::id_of(observed.node);
    std::vector<Saying> sayings;
    if (observed.what != What::kStep) sayings.push_back({id, "crashed", {}});
    if (observed.what == What::kWipe) sayings.push_back({id, "wiped", {}});
    for (const explore::Seen& seen : observed.seen) {
      if (seen.kind == kThrown) return {.memory = {}, .violation = std::string(kNoException)};
      if (seen.kind == kSaid) sayings.push_back(saying_of(id, seen.bytes));
    }
    JudgeSet judge_set(variant_.protocol, memory);
    for (const Saying& saying : sayings)
      if (const auto violation = judge_set.hear(saying, 0))
        return {.memory = {}, .violation = violation->judge};
    return {.memory = judge_set.memory(), .violation = {}};
  }

 private:
  const Variant& variant_;
};

explore::Bounds bounds_of(const Protocol& protocol) {
  const auto byte = [](int count) { return static_cast<std::uint8_t>(count); };
  explore::Bounds bounds{.budget = {.alarms = byte(protocol.bounds.alarms),
                                    .crashes = byte(protocol.bounds.crashes),
                                    .wipes = byte(protocol.wipes),
                                    .duplicates = byte(protocol.bounds.duplicates),
                                    .disk_errors = byte(protocol.bounds.disk_errors)}};
  for (std::size_t kind = 0; kind < protocol.requests.size(); ++kind) {
    const ProtocolRequest& request = protocol.requests[kind];
    bounds.budget.operations[kind] = byte(request.explored);
    if (!request.nodes.empty()) bounds.where.operations[kind] = 0;
    for (const int id : request.nodes)
      bounds.where.operations[kind] |= 1u << (id - 1);
  }
  return bounds;
}

explore::Bounds no_bounds() {
  constexpr std::uint8_t kMost = 255;
  explore::Bounds bounds{.budget = {.alarms = kMost,
                                    .crashes = kMost,
                                    .wipes = kMost,
                                    .duplicates = kMost,
                                    .disk_errors = kMost}};
  bounds.budget.operations.fill(kMost);
  return bounds;
}

// The search names a frame by its bytes, and a schedule by where it came from.  None: the events
// do not lead there again.
std::optional<Schedule> schedule_of(const ProtocolNodeFactory& troupe,
                                    const explore::Members& members,
                                    const std::vector<explore::EventName>& events) {
  System system(troupe, troupe, no_bounds(), kTerms, kReductions);
  Schedule schedule;
  for (const explore::EventName name : events) {
    const explore::Named named = explore::Named::of(name);
    SystemEvent event{.kind = named.kind, .node = named.node, .argument = named.argument};
    if (is_delivery(named.kind)) {
      const explore::Sent& sent = members.message(named.argument);
      const auto found = std::ranges::find_if(system.flying(), [&](const System::Flying& each) {
        return each.sent.to == sent.to && *each.sent.frame == *sent.frame;
      });
      if (found == system.flying().end()) return std::nullopt;
      event = {.kind = named.kind, .frame = found->origin};
    }
    if (!system.apply(event)) return std::nullopt;
    schedule.push_back(event);
  }
  return system.violation().empty() ? std::nullopt : std::optional(schedule);
}

// Plays a schedule, and shows it to a run recorder as the world would.
class Performance {
 public:
  explicit Performance(const Variant& variant)
      : troupe_(variant),
        system_(troupe_, troupe_, no_bounds(), kTerms, kReductions),
        run_recorder_(variant.protocol, Telling::kStory) {}

  // False: it is not possible.
  bool apply(const SystemEvent& event) {
    const std::vector<System::Flying> before = system_.flying();
    if (!system_.apply(event)) return false;
    at_ = at_ + Duration::milliseconds(1);
    const explore::Observed& observed = system_.observed();
    if (is_delivery(event.kind)) {
      const System::Flying& frame =
          *std::ranges::find(before, event.frame, &System::Flying::origin);
      if (event.kind == Kind::kDuplicate) show(sim::FrameMoment::kDuplicated, frame);
      show(sim::FrameMoment::kDelivered, frame);
    }
    if (event.kind == Kind::kBoot) show(sim::LifeMoment::kBooted, observed);
    if (event.kind == Kind::kCrash || event.kind == Kind::kWipe)
      show(sim::LifeMoment::kPowerLost, observed);
    if (event.kind == Kind::kWipe) show(sim::LifeMoment::kWiped, observed);
    for (const explore::Seen& seen : observed.seen)
      run_recorder_.on_event({0, at_, explore::id_of(observed.node), seen.kind, {}, seen.bytes});
    for (const System::Flying& frame : system_.flying())
      if (std::ranges::count(before, frame.origin, &System::Flying::origin) == 0)
        show(sim::FrameMoment::kSent, frame);
    run_recorder_.on_world_event({.index = events_++, .time_ns = at_.ns()});
    return true;
  }

  RunRecorder& run_recorder() { return run_recorder_; }

 private:
  void show(sim::FrameMoment moment, const System::Flying& frame) {
    run_recorder_.on_frame({at_,
                            moment,
                            explore::id_of(frame.origin.sender),
                            explore::id_of(frame.sent.to),
                            frame.sent.frame});
  }

  void show(sim::LifeMoment moment, const explore::Observed& observed) {
    run_recorder_.on_life({at_, moment, explore::id_of(observed.node), observed.life});
  }

  ProtocolNodeFactory troupe_;
  System system_;
  RunRecorder run_recorder_;
  Instant at_;
  std::uint64_t events_ = 0;
};

}  // namespace

Exploration explore_all(const Variant& variant, std::uint64_t states_max) {
  using End = Exploration::End;
  const ProtocolNodeFactory troupe(variant);
  explore::Members members(troupe, kTerms);
  explore::ClusterSpace space(members, troupe, bounds_of(variant.protocol), kReductions);
  explore::Limits limits;
  limits.states = std::min(limits.states, states_max);
  const explore::Result result = search(space, explore::Order::kBreadthFirst, limits);
  Exploration found{.states = result.progress.states,
                    .transitions = result.progress.transitions,
                    .problem = members.problem()};
  if (!found.problem.empty()) {
    found.end = End::kNotDeterministic;
  } else if (result.ending == explore::Ending::kViolation) {
    auto schedule = schedule_of(troupe, members, result.violation.events);
    found.end = schedule ? End::kViolation : End::kNotDeterministic;
    if (schedule) found.schedule = std::move(*schedule);
    if (!schedule)
      found.problem =
          "the schedule that broke " + result.violation.text + " does not break it again";
  } else if (result.ending != explore::Ending::kExhausted) {
    found.end = End::kTooMany;
  }
  return found;
}

tl::expected<RunSummary, std::string> play(const Variant& variant, const Schedule& schedule) {
  Performance performance(variant);
  for (std::size_t i = 0; i < schedule.size() && !performance.run_recorder().breached(); ++i) {
    if (performance.apply(schedule[i])) continue;
    return tl::unexpected(fmt::format(
        "event {} of the schedule is not possible; if the protocol has changed, explore it again",
        i + 1));
  }
  return performance.run_recorder().take();
}

}  // namespace holdfast::testing::own
