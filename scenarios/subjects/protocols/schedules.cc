#include "scenarios/subjects/protocols/schedules.h"

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "scenarios/subjects/definition/history_text.h"
#include "scenarios/subjects/protocols/plans.h"

namespace holdfast::testing::user {
namespace {

using explore::Kind;

// With `audit`, the model checker verifies that states which it merges, because their hashes are
// equal, really behave alike afterwards.
constexpr explore::ExecutionOptions kTerms{
    .disks = explore::Disks::kSlow, .identity = explore::Identity::kState, .audit = true};
// The model checker can drop messages that will never have an effect (`dead_frames`).  That is off
// here, because a user's process does not say which messages those are.
constexpr explore::Reductions kReductions{.dead_frames = false, .idle_deliveries = true};

// A Player is one boot of a node in the checker.  Its disk holds the bytes that were saved last.
class Player final : public explore::Actor, private ProcessHost {
 public:
  Player(const Variant& variant,
         const Renumbering& renumbered,
         NodeId id,
         const Ports& ports,
         const explore::Image& image)
      : protocol_(variant.protocol),
        renumbered_(renumbered),
        id_(id),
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
    if (operation.kind < protocol_.requests.size())
      return process_adapter_.on_request(protocol_.requests[operation.kind].name,
                                         operation.serial + 1);
    const std::size_t kind = operation.kind - protocol_.requests.size();
    const std::uint64_t number = renumbered_(operation).serial * protocol_.calls.size() + kind + 1;
    Call call = make_call(protocol_.calls[kind], number, protocol_.keys.front(), number);
    call.member = id_;
    tracer_.record(kCallState, {}, testing::to_text(History{call}));
    process_adapter_.on_call(call);
  }

  bool hears() const override { return true; }

  explore::Kinds asks() const override {
    return static_cast<explore::Kinds>(
        (1u << (protocol_.requests.size() + protocol_.calls.size())) - 1);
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

  // A call that is redirected to another node fails and is not retried, because the model checker
  // tries the call at every node anyway.
  void reply(const Call& call, std::optional<NodeId> elsewhere) override {
    Call ended = call;
    if (elsewhere) ended.outcome = Outcome::kFailed;
    if (ended.outcome == Outcome::kUnknown) return;
    ended.returned = Instant::at(1);
    tracer_.record(kCallState, {}, testing::to_text(History{ended}));
  }

  const Protocol& protocol_;
  const Renumbering& renumbered_;
  const NodeId id_;
  Tracer& tracer_;
  explore::Image image_;
  StateHash history_;
  Fails fails_ = Fails::kNever;
  bool ended_ = false;
  ProcessAdapter process_adapter_;
};

class ProtocolNodeFactory final : public explore::NodeFactory, public explore::Oracle {
 public:
  ProtocolNodeFactory(const Variant& variant, Renumbering renumbered)
      : variant_(variant),
        renumbered_(std::move(renumbered)) {}

  explore::Node nodes() const override {
    return static_cast<explore::Node>(variant_.protocol.nodes);
  }

  explore::Image first_image(explore::Node) const override { return {}; }

  std::unique_ptr<explore::Actor> boot(explore::Node node,
                                       std::uint32_t,
                                       const Ports& ports,
                                       const explore::Image& image) const override {
    return std::make_unique<Player>(variant_, renumbered_, explore::id_of(node), ports, image);
  }

  std::string name_of(std::uint8_t kind) const override {
    return operations_of(variant_.protocol)[kind].name;
  }

  std::string start() const override { return {'\0'}; }

  explore::OracleState judge(const std::string& memory,
                             const explore::Observed& observed) const override {
    using What = explore::Observed::What;
    const NodeId id = explore::id_of(observed.node);
    // `memory` holds the history of calls, if any, then a zero byte, and then the numbers that the
    // user's invariant checks remember.
    const std::size_t split = memory.find('\0');
    std::string history = memory.substr(0, split);
    JudgeSet judge_set(variant_.protocol, std::string_view(memory).substr(split + 1));
    std::optional<Violation> violation;
    if (observed.what != What::kStep) violation = judge_set.hear({id, "crashed", {}}, 0);
    if (observed.what == What::kWipe && !violation)
      violation = judge_set.hear({id, "wiped", {}}, 0);
    for (const explore::Seen& seen : observed.seen) {
      if (violation) break;
      if (seen.kind == kThrown) return {.memory = {}, .violation = std::string(kNoException)};
      if (seen.kind == kSaid) violation = judge_set.hear(observation_of(id, seen.bytes), 0);
      if (seen.kind != kCallState) continue;
      CallHistory calls(parse_history(history).value());
      calls.update(parse_history(seen.bytes).value().front(), Instant());
      std::string undecided;
      violation = calls.check(variant_.protocol, undecided);
      if (!violation && !undecided.empty())
        return {.memory = {}, .violation = std::string(kUndecidedPrefix) + undecided};
      history = testing::to_text(calls.history());
    }
    if (violation) return {.memory = {}, .violation = violation->judge};
    return {.memory = history + '\0' + judge_set.memory(), .violation = {}};
  }

 private:
  const Variant variant_;
  const Renumbering renumbered_;
};

explore::Bounds bounds_of(const Protocol& protocol) {
  const auto byte = [](int count) { return static_cast<std::uint8_t>(count); };
  explore::Bounds bounds{.budget = {.alarms = byte(protocol.bounds.alarms),
                                    .crashes = byte(protocol.bounds.crashes),
                                    .wipes = byte(protocol.wipes),
                                    .duplicates = byte(protocol.bounds.duplicates),
                                    .disk_errors = byte(protocol.bounds.disk_errors)}};
  if (protocol.links == LinkKind::kOrdered) {
    bounds.links = explore::Links::kConnections;
    bounds.budget.duplicates = 0;
  }
  const std::vector<ProtocolRequest> operations = operations_of(protocol);
  for (std::size_t kind = 0; kind < operations.size(); ++kind) {
    const ProtocolRequest& request = operations[kind];
    bounds.budget.operations[kind] = byte(request.explored);
    if (!request.nodes.empty()) bounds.where.operations[kind] = 0;
    for (const int id : request.nodes)
      bounds.where.operations[kind] |= 1u << (id - 1);
  }
  return bounds;
}

}  // namespace

explore::Model model_of(const Variant& variant, const Renumbering& renumbered) {
  const auto code = std::make_shared<ProtocolNodeFactory>(variant, renumbered);
  return {.code = {code, code},
          .bounds = bounds_of(variant.protocol),
          .terms = kTerms,
          .reductions = kReductions};
}

RunSummary summary_of(const Protocol& protocol,
                      const std::vector<explore::PlayedEvent>& events,
                      sim::Observer* watcher,
                      sim::EventSink* sink) {
  using explore::id_of;
  RunRecorder recorder(protocol, Telling::kStory, watcher, sink);
  Instant at;
  // The HTML report matches a message's sending to its delivery by the address of the Frame, so
  // equal bytes must share one Frame object.
  std::map<std::string, Frame> frames;
  const auto show_frame = [&](sim::FrameMoment moment, const explore::PlayedEvent::Post& post) {
    Frame& frame = frames[post.frame];
    if (!frame) frame = std::make_shared<const std::string>(post.frame);
    recorder.on_frame({at, moment, id_of(post.from), id_of(post.to), frame});
  };
  for (std::uint64_t index = 0; index < events.size(); ++index) {
    const explore::PlayedEvent& happened = events[index];
    const explore::Observed& observed = happened.observed;
    const Kind kind = happened.event.kind;
    const auto show_boot = [&](sim::LifeMoment moment) {
      recorder.on_life({at, moment, id_of(observed.node), observed.life});
    };
    at = at + Duration::milliseconds(1);
    const explore::PlayedEvent::Post input{
        happened.event.frame.sender, happened.to, happened.frame};
    if (kind == Kind::kDuplicate) show_frame(sim::FrameMoment::kDuplicated, input);
    if (is_delivery(kind)) show_frame(sim::FrameMoment::kDelivered, input);
    if (kind == Kind::kBoot) show_boot(sim::LifeMoment::kBooted);
    if (kind == Kind::kCrash || kind == Kind::kWipe) show_boot(sim::LifeMoment::kPowerLost);
    if (kind == Kind::kWipe) show_boot(sim::LifeMoment::kWiped);
    for (const explore::Seen& seen : observed.seen)
      recorder.on_event({0, at, id_of(observed.node), seen.kind, {}, seen.bytes});
    for (const explore::PlayedEvent::Post& post : happened.sent)
      show_frame(sim::FrameMoment::kSent, post);
    for (const explore::PlayedEvent::Post& post : happened.gone)
      if (kind == Kind::kCut) show_frame(sim::FrameMoment::kCut, post);
    recorder.on_world_event({.index = index, .time_ns = at.ns()});
  }
  return recorder.take();
}

}  // namespace holdfast::testing::user
