#include "sim/explore/life.h"

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::explore {
namespace {

constexpr Instant kBirth = Instant::at(1'000'000'000);

std::size_t lane_index(Lane lane) {
  return lane == Lane::kCommit ? 0 : 1;
}

}  // namespace

// One object implements all of a node's interfaces to the outside (clock, network, disk and so on),
// so that it can collect everything that the node does while it handles one event.
class NodeProcess::Ports final : public Clock,
                                 public Network,
                                 public Disk,
                                 public Random,
                                 public Tracer {
 public:
  Ports(Node node, std::uint32_t life) : key_(mix(node + 1, life)) {}

  holdfast::Ports all() { return {*this, *this, *this, *this, *this}; }

  Effects take_effects() { return std::exchange(effects_, {}); }

  bool alarm_is_set() const { return alarm_ != Instant::never(); }

  void pass_time() {
    now_ = std::max(now_, alarm_);
    alarm_ = Instant::never();
  }

  bool has_job(Lane lane) const { return !lanes_[lane_index(lane)].empty(); }

  // Requires: has_job(lane).
  std::pair<Job, Done> take_job(Lane lane) {
    auto& jobs = lanes_[lane_index(lane)];
    HOLDFAST_REQUIRE(!jobs.empty(), lane_index(lane));
    auto job = std::move(jobs.front());
    jobs.pop_front();
    return job;
  }

  Fingerprint draws_name() const {
    StateHash hash;
    for (const auto& [stream, count] : draws_) {
      hash.add(stream);
      hash.add(count);
    }
    return hash.name();
  }

  // After this call, the node's frames, disk jobs and events are ignored.
  void cut_off() { dead_ = true; }

  Instant now() const override { return now_; }

  void set_alarm(Instant at) override { alarm_ = at; }

  void send(NodeId to, Frame frame) override {
    if (!dead_) effects_.sent.push_back({.to = to.value - 1u, .frame = std::move(frame)});
  }

  void submit(Lane lane, Job job, Done done) override {
    if (!dead_) lanes_[lane_index(lane)].emplace_back(std::move(job), std::move(done));
  }

  std::uint64_t draw(RandomStream stream) override {
    const auto number = static_cast<std::uint64_t>(stream);
    return mix(mix(key_, number), ++draws_[number]);
  }

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override {
    if (!dead_)
      effects_.seen.push_back({.kind = kind, .words = words, .bytes = std::string(bytes)});
  }

  void reach(Point) override {}

 private:
  std::uint64_t key_;
  Instant now_ = kBirth;
  Instant alarm_ = Instant::never();
  std::array<std::deque<std::pair<Job, Done>>, kLanes.size()> lanes_;
  std::map<std::uint64_t, std::uint64_t> draws_;
  Effects effects_;
  bool dead_ = false;
};

std::vector<Cut> cuts(const EnabledEvents& standing) {
  std::vector<Cut> all;
  for (const bool commit : {false, true}) {
    for (const bool bulk : {false, true}) {
      if (commit <= standing.jobs[0] && bulk <= standing.jobs[1]) all.push_back({{commit, bulk}});
    }
  }
  return all;
}

NodeProcess::NodeProcess(const NodeFactory& node_factory,
                         Node node,
                         std::uint32_t life,
                         const Image& image,
                         ExecutionOptions terms)
    : node_(node),
      terms_(terms),
      ports_(std::make_unique<Ports>(node, life)),
      actor_(node_factory.boot(node, life, ports_->all(), image)) {
  if (terms_.identity == Identity::kState) actor_->watch_states();
}

NodeProcess::~NodeProcess() {
  ports_->cut_off();
}

template <typename Step>
Effects NodeProcess::step(const Fingerprint& input, Step step) {
  if (terms_.identity == Identity::kState) actor_->begin_step(input);
  step();
  jobs_run_ = 0;
  for (bool busy = terms_.disks == Disks::kEager; busy;) {
    busy = false;
    for (const Lane lane : kLanes) {
      if (actor_->ended() || !ports_->has_job(lane) || jobs_left_ == jobs_run_) continue;
      finish(lane);
      ++jobs_run_;
      busy = true;
    }
  }
  return ports_->take_effects();
}

void NodeProcess::finish(Lane lane) {
  auto [job, done] = ports_->take_job(lane);
  job();
  done();
}

Effects NodeProcess::start() {
  return step(name_of(Given::kBoot, 0), [&] { actor_->start(); });
}

Effects NodeProcess::deliver(const Frame& frame) {
  return step(fingerprint_of_frame(node_, *frame), [&] { actor_->on_frame(frame); });
}

Effects NodeProcess::ring() {
  return step(name_of(Given::kRing, 0), [&] {
    ports_->pass_time();
    actor_->on_alarm();
  });
}

Effects NodeProcess::finish_job(Lane lane) {
  return step(name_of(Given::kFinishJob, static_cast<std::uint32_t>(lane_index(lane))),
              [&] { finish(lane); });
}

Effects NodeProcess::perform(Operation operation) {
  const std::uint32_t argument = std::uint32_t{operation.kind} << 8 | operation.serial;
  return step(name_of(Given::kPerform, argument), [&] { actor_->perform(operation); });
}

Effects NodeProcess::break_disk(bool done) {
  return step(name_of(Given::kDiskError, done ? 1 : 0), [&] { actor_->break_disk(done); });
}

EnabledEvents NodeProcess::standing() const {
  EnabledEvents standing{.hears = actor_->hears(),
                         .alarm = ports_->alarm_is_set(),
                         .asks = actor_->asks(),
                         .jobs = {}};
  for (const Lane lane : kLanes)
    standing.jobs[lane_index(lane)] = ports_->has_job(lane);
  return standing;
}

bool NodeProcess::deaf_to(const Frame& frame, Losses losses) const {
  return actor_->deaf_to(frame, losses);
}

Fingerprint NodeProcess::state_name() const {
  HOLDFAST_REQUIRE(terms_.identity == Identity::kState);
  return chained(ports_->draws_name(), actor_->state_name());
}

std::vector<Image> NodeProcess::crash(Cut cut) {
  for (const Lane lane : kLanes) {
    if (cut.ran[lane_index(lane)]) ports_->take_job(lane).first();
  }
  return actor_->survivors();
}

Fingerprint name_of(Given given, std::uint32_t argument) {
  return fingerprint_of(std::array{static_cast<std::uint32_t>(given), argument});
}

Fingerprint fingerprint_of_frame(Node to, std::string_view bytes) {
  StateHash hash;
  hash.add(std::uint64_t{to});
  hash.add(bytes);
  return hash.name();
}

}  // namespace holdfast::explore
