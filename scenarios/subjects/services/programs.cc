#include "scenarios/subjects/services/programs.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>

#include "protocol/follower.h"

namespace holdfast::testing {
namespace {

using protocol_service::ServiceRecord;
using Release = CheckedService::Release;

constexpr std::string_view kPoisonText = "the test's own command stops the machine";
constexpr std::string_view kStrangerName = "another service";
constexpr std::string_view kPlainText = "the operator stops holdfastd";
constexpr Duration kPlainLife = Duration::milliseconds(600);

// The flags in Tagged::second of an answer.  The bits above them count the applied kStirProbe
// commands.
constexpr std::uint64_t kIsFlawed = 1;
constexpr std::uint64_t kHasPoison = 2;
constexpr std::uint64_t kOneStir = 4;

protocol_service::ReplicatorSettings settings_of(const scenarios::ClientSettings& drawn) {
  protocol_service::ReplicatorSettings settings{.retry_interval = Duration::seconds(1)};
  const auto take = [](std::int64_t value, auto& setting) {
    if (value != 0) setting = static_cast<std::uint64_t>(value);
  };
  take(drawn.snapshot_after_bytes, settings.options.snapshot_after_bytes);
  take(drawn.piece_bytes, settings.piece_bytes);
  take(drawn.spool_memory_bytes, settings.spool_memory_bytes);
  take(drawn.sessions, settings.sessions.sessions);
  take(drawn.backlog_max, settings.backlog_max);
  if (drawn.check_ms != 0) settings.compare_interval = Duration::milliseconds(drawn.check_ms);
  if (drawn.outage_ms != 0) settings.outage = Duration::milliseconds(drawn.outage_ms);
  return settings;
}

// Stands for a plain holdfastd that was started by mistake on a machine of the service.  It stops
// after kPlainLife, as if the operator had noticed the mistake.
class NoService final : public StateMachine {
 public:
  NoService(Host& host, std::function<void(std::string)> object)
      : host_(host),
        object_(std::move(object)) {}

  void run() override {
    const auto learned = [this] { return host_.node().image().first_missing(Position{}); };
    const Position at_start = learned();
    host_.scheduler().sleep_for(kPlainLife);
    if (learned() > at_start) object_("a machine without the service learns the service's log");
    host_.stop(std::string(kPlainText));
  }

  void lead() override { object_("a machine without the service coordinates"); }

 private:
  Host& host_;
  const std::function<void(std::string)> object_;
};

}  // namespace

// Wraps a CheckedService, and adds the run's mishap (see programs.h) to its behaviour.
class Programs::Program final : public ServiceObject {
 public:
  Program(Programs& all, NodeId id)
      : all_(all),
        id_(id),
        machine_(all.machines_.at(id)),
        checked_(all.service_, all.observer_, machine_.running) {}

  std::string apply(const Command& command) override {
    judge_call("apply()");
    const Tagged request = command.is_from_tick ? Tagged{1} : Tagged::decode(command.bytes);
    if (request.first == 0 && request.bytes == kPoisonProbe) take_poison(command);
    if (request.first == 0 && request.bytes == kStirProbe) marks_ += kOneStir;
    // If one machine has applied the poison, its state is the one that will be kept.  So later
    // commands on a machine that has skipped the poison are not passed to the user's class.
    if (all_.lacks_poison(Position{command.position}, marks_)) return Tagged{0, marks_}.encode();
    ++commands_;
    if (id_ == all_.flawed_ && all_.flaw_ != Flaw::kRestore &&
        (commands_ == all_.flawed_from_ || std::exchange(all_.is_flaw_due_, false))) {
      marks_ |= kIsFlawed;
      if (all_.flaw_ == Flaw::kAnswers) machine_.wrong_at = Position{command.position};
    }
    const std::string answer = checked_.apply(command);
    // Half of the flaws show only in the events, as far as the commands have any.
    const std::optional<Position> wrong_at = machine_.wrong_at;
    const bool is_in_events = wrong_at && wrong_at->value % 2 == 0 && !command.events->empty();
    for (std::string& event : *command.events)
      event += is_in_events ? '!' : '.';
    return marked(answer, wrong_at && !is_in_events ? marks_ : marks_ & ~kIsFlawed);
  }

  std::string query(std::string_view question) const override {
    judge_call("query()");
    if (const Tagged request = Tagged::decode(question);
        request.first == 0 && request.bytes == kSlowProbe) {
      all_.slowed_.insert(id_);
      machine_.is_slow = true;
    }
    return marked(checked_.query(question), marks_);
  }

  void save(Sink& out) const override {
    judge_call("save()");
    out.write(commands_, marks_, checked_);
  }

  void restore(Source& in) override {
    judge_call("restore()");
    in.read(commands_, marks_, checked_);
    machine_.wrong_at.reset();
    if ((marks_ & kIsFlawed) != 0)
      all_.object_(kNoticed, id_, "a snapshot has the state that only one member had");
    machine_.has_restored_wrongly = id_ == all_.flawed_ && all_.flaw_ == Flaw::kRestore &&
                                    std::exchange(all_.is_flaw_due_, false);
    if (machine_.has_restored_wrongly) marks_ |= kIsFlawed;
  }

  void tick(Leader& leader) override {
    judge_call("tick()");
    checked_.tick(leader);
  }

  void dump(Dump& out) const override { checked_.dump(out); }

 private:
  static std::string marked(const std::string& encoded, std::uint64_t marks) {
    Tagged answer = Tagged::decode(encoded);
    answer.second = marks;
    return answer.encode();
  }

  void judge_call(std::string_view function) const {
    if (!machine_.is_stranger) return;
    all_.object_(kRightProgram,
                 id_,
                 fmt::format("the program of another service gets a call of {}", function));
  }

  // Stops the machine at the poison command, unless it is the one that survives it.  The machine's
  // next start gets the flag --skip, which a real operator would copy from its log output.
  void take_poison(const Command& command) {
    const Position position{command.position};
    all_.poison_at_ = std::min(position, all_.poison_at_.value_or(position));
    marks_ |= kHasPoison;
    if (id_ == all_.survivor_) return;
    machine_.skips.push_back({position, hash_bytes(command.bytes)});
    throw std::runtime_error(std::string(kPoisonText));
  }

  Programs& all_;
  const NodeId id_;
  Machine& machine_;
  CheckedService checked_;
  std::uint64_t commands_ = 0;
  std::uint64_t marks_ = 0;
};

Programs::Programs(const ServiceDefinition& service,
                   const scenarios::ClusterOptions& options,
                   const CheckedService::Observer& observer,
                   Objection object)
    : service_(service),
      options_(options),
      observer_(observer),
      object_(std::move(object)) {}

std::unique_ptr<StateMachine> Programs::make(NodeId id, Host& host) {
  Machine& machine = machines_[id];
  const bool has_earlier = service_.earlier && options_.clients.upgrades != 0;
  machine.running = has_earlier ? machine.installed : Release::kLater;
  machine.is_stranger = std::exchange(machine.starts_as_stranger, false);
  machine.wrong_at.reset();
  machine.has_restored_wrongly = false;
  ServiceType type = type_of(service_, machine.running);
  type.make = [this, id] { return std::make_unique<Program>(*this, id); };
  if (machine.is_stranger) type.info.name = kStrangerName;
  protocol_service::ReplicatorSettings settings = settings_of(options_.clients);
  settings.skips = machine.skips;
  host.scheduler().spawn([this, &host] { read_log(host); });
  return std::make_unique<protocol_service::Replicator>(host, type, settings, &host.files());
}

std::unique_ptr<StateMachine> Programs::make_plain(NodeId id, Host& host) {
  machines_.try_emplace(id);
  return std::make_unique<NoService>(host, std::bind_front(object_, kRightProgram, id));
}

// Reads the service's log for install() and judge_status().  Each entry is read once, at the
// machine that learns it first.
void Programs::read_log(Host& host) {
  for (Follower follower(host.node(), read_upto_);; follower.seek(read_upto_)) {
    const Follower::Batch batch = follower.next();
    read_upto_ = std::max(read_upto_, batch.next);
    for (const Entry& entry : batch.entries) {
      const ServiceRecord record = protocol_service::decode_service_record(*entry.bytes);
      if (record.kind == ServiceRecord::Kind::kForeign) continue;
      has_identity_ |= record.version != 0;
      if (record.kind == ServiceRecord::Kind::kEnd && record.state != 0)
        hashed_snapshots_.insert(record.mark);
      if (record.kind == ServiceRecord::Kind::kCheck && record.mark != Position{})
        recorded_at_.emplace(record.mark, entry.position);
    }
  }
}

// A new log takes its version from the programs that run when it begins.  So no other release is
// installed until the log has recorded that version (`has_identity_`).
bool Programs::install(NodeId id, Release release) {
  if (!service_.earlier || options_.clients.upgrades == 0 || is_way_back_closed_ || !has_identity_)
    return false;
  return std::exchange(machines_[id].installed, release) != release;
}

bool Programs::close_way_back(int machines) {
  for (int i = 1; i <= machines && service_.earlier && options_.clients.upgrades != 0; ++i)
    if (machines_[NodeId{static_cast<std::uint8_t>(i)}].installed != Release::kLater) return false;
  return is_way_back_closed_ = true;
}

bool Programs::begin(Mishap mishap) {
  if (mishap_ != Mishap::kNone || (mishap != Mishap::kPoison && has_removal_)) return false;
  mishap_ = mishap;
  return true;
}

bool Programs::allow_removal() {
  if (mishap_ == Mishap::kFlaw || mishap_ == Mishap::kStranger || survivor_ != NodeId{})
    return false;
  return has_removal_ = true;
}

bool Programs::allow_replacement() {
  return survivor_ == NodeId{} && (has_replacement_ = true);
}

bool Programs::install_stranger(NodeId id) {
  return begin(Mishap::kStranger) && (machines_[id].starts_as_stranger = true);
}

bool Programs::allow_plain() {
  return options_.clients.has_class != 0 && begin(Mishap::kStranger);
}

bool Programs::plant_flaw(NodeId id, Flaw flaw, std::uint64_t number) {
  if (!begin(Mishap::kFlaw)) return false;
  flawed_ = id;
  flaw_ = flaw;
  flawed_from_ = number;
  is_flaw_due_ = number == 0;
  return true;
}

bool Programs::plant_poison(NodeId survivor) {
  if (!begin(Mishap::kPoison)) return false;
  if (!has_removal_ && !has_replacement_) survivor_ = survivor;
  return true;
}

bool Programs::expects_stop(NodeId id, std::string_view reason) const {
  const Machine& machine = machines_.at(id);
  // lint: allow(error-text) this judges whether the message names what the test has planted
  const auto says = [&](std::string_view text) { return reason.find(text) != reason.npos; };
  return says(kPoisonText) || says(kPlainText) || (machine.is_stranger && says(kStrangerName)) ||
         (machine.running == Release::kEarlier && is_way_back_closed_ && says("versions up to"));
}

void Programs::judge_status(NodeId id, const protocol_client::ServiceStatus& status) const {
  const Machine& machine = machines_.at(id);
  if (status.differs && mishap_ != Mishap::kFlaw && survivor_ == NodeId{})
    object_(kNotSuspended, id, "all programs are correct, but this machine says that they differ");
  if (machine.has_restored_wrongly && status.is_ready &&
      type_of(service_, machine.running).has_info && hashed_snapshots_.contains(status.snapshot))
    object_(kNoticed, id, "this machine is ready, although restore() has changed its state");
  const std::optional<Position> wrong_at = machine.wrong_at;
  const auto check = wrong_at ? recorded_at_.upper_bound(*wrong_at) : recorded_at_.end();
  if (check == recorded_at_.end() || !status.is_ready || status.next <= check->second) return;
  object_(kNoticed,
          id,
          fmt::format("this machine is ready, although its answer at position {} contradicts the "
                      "check at position {}",
                      wrong_at->value,
                      check->second.value));
}

void Programs::judge_note(NodeId id, std::string_view note) const {
  if (!note.starts_with("differs") || id == flawed_) return;
  object_(
      kNotSuspended, id, fmt::format("member {} has a correct program, but {}", id.value, note));
}

bool Programs::lacks_poison(Position position, std::uint64_t marks) const {
  return survivor_ != NodeId{} && poison_at_ && position >= *poison_at_ &&
         (marks & kHasPoison) == 0;
}

void Programs::judge_answer(Position position, const Tagged& answer) const {
  if (!lacks_poison(position, answer.second)) return;
  object_(kSkipDecides,
          survivor_,
          fmt::format("the answer at position {} lacks the command at position {}, which this "
                      "member has applied, and may have answered",
                      position.value,
                      poison_at_->value));
}

}  // namespace holdfast::testing
