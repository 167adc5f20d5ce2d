#include "scenarios/subjects/machines/explore/node_factory.h"

#include <algorithm>
#include <exception>
#include <list>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/env/check.h"

#include "protocol/fiber/event.h"
#include "protocol/fiber/stack_note.h"

#include "sim/network/sim_non_voter_network.h"

#include "scenarios/explore/disk_image.h"
#include "scenarios/subjects/machines/explore/folder_port.h"
#include "scenarios/subjects/machines/explore/packing.h"
#include "scenarios/subjects/machines/explore/port_gate.h"
#include "scenarios/subjects/machines/explore/reports.h"
#include "scenarios/subjects/machines/explore/trails.h"

namespace holdfast::testing::checker {
namespace {

using explore::Image;
using explore::Operation;

// If one event of the model checker makes a member start more disk jobs than this, the member is
// assumed to be in an endless loop.
constexpr std::size_t kJobsInStepMax = 1000;

// A member's disk holds the log and the folder of the user's state machine.
struct Contents {
  Image log;
  std::string folder;

  Image image() const {
    Image bytes;
    if (log.empty() && folder.empty()) return bytes;
    pack(bytes, log);
    pack(bytes, folder);
    return bytes;
  }

  static Contents of(const Image& image) {
    if (image.empty()) return {};
    Unpacker in(image);
    return {.log = in.text(), .folder = in.text()};
  }
};

NodeOptions options_of(const Setup& setup, explore::Node node) {
  std::vector<NodeId> members;
  NodeOptions options;
  for (explore::Node each = 0; each < setup.members; ++each) {
    members.push_back(explore::id_of(each));
    options.contacts.push_back(sim::SimNonVoterNetwork::address_of(explore::id_of(each)));
  }
  options.self = explore::id_of(node);
  options.address = sim::SimNonVoterNetwork::address_of(options.self);
  options.membership = Membership(std::move(members));
  options.window = 4;
  // In the model checker, time passes only if the search may fire timers.  So a member must not
  // pause between two requests for missing entries.
  options.fetch_pause = Duration{};
  // The table of idempotency keys is kept small, because allocating it is the most expensive part
  // of starting a member.
  options.key_positions = 64;
  // Marks, by which members notice that a directory was replaced by an older copy, are turned off.
  // They would multiply the states with every restart, and a state machine cannot see them.
  options.keeps_marks = false;
  return options;
}

std::string contents_text(const Folder& folder) {
  std::vector<std::string> files;
  for (const auto& [name, file] : folder.names())
    files.push_back(fmt::format("'{}' holds {}", name, shown(folder.contents(file))));
  return files.empty() ? "it has no files" : fmt::format("{}", fmt::join(files, ", "));
}

}  // namespace

class NodeFactory::Member final : public explore::Actor,
                                  private PortGate::Owner,
                                  private Host::Watcher {
 public:
  Member(const NodeFactory& node_factory,
         explore::Node node,
         std::uint32_t life,
         const Ports& ports,
         const Image& image)
      : node_factory_(node_factory),
        setup_(node_factory.setup_),
        definition_(*setup_.definition),
        life_(life),
        image_(image),
        port_gate_(ports, *this),
        lines_(port_gate_, explore::id_of(node), life),
        store_(std::make_shared<scenarios::CheckedStore>(Contents::of(image).log)),
        files_(Folder::of(Contents::of(image).folder), setup_.tears),
        trails_(setup_.trusts_digest),
        node_(options_of(setup_, node),
              Ports{ports.clock, port_gate_, port_gate_, ports.random, port_gate_, &lines_},
              store_,
              callbacks(),
              &node_factory.stacks_),
        host_(node_, files_, std::string(FolderPort::kPath), definition_.make, this) {
    // The log gives its traced calls the constant number 0 here, because a counter would keep the
    // model checker from merging states that are otherwise equal.
    node_.log().record_calls([] { return std::uint64_t{0}; });
  }

  ~Member() override { is_leaving_ = true; }

  const StateMachine* machine() const { return host_.machine(); }

  void start() override {
    begin([](explore::NodeProcess& life) { life.start(); }, kNoCrashWithin);
    const auto cut_short = node_factory_.cut_short_.find(image_);
    const bool is_cut = cut_short != node_factory_.cut_short_.end() && !cut_short->second.empty();
    report(Report::kFound,
           contents_text(files_.folder()) +
               (is_cut ? "; the crash came in a job that " + cut_short->second : ""));
    // A disk job is identified by a hash of the history of the fiber that submits it (trails.h).
    // So state hashing is turned on even in a search that does not merge equal states.
    if (!node_.scheduler().watched()) watch_states();
    trails_.start(node_.scheduler());
    step([&] { node_.start(); });
  }

  void on_frame(const Frame& frame) override {
    begin([frame](explore::NodeProcess& life) { life.deliver(frame); });
    step([&] {
      if (!sim::SimNonVoterNetwork::carries(frame)) {
        node_.on_frame(frame);
      } else if (const auto heard = lines_.hear(frame)) {
        node_.on_line(heard->line, heard->frame);
      }
    });
  }

  void on_alarm() override {
    begin([](explore::NodeProcess& life) { life.ring(); }, kNoCrashWithin);
    step([&] { node_.on_alarm(); });
  }

  void perform(Operation operation) override {
    begin([operation](explore::NodeProcess& life) { life.perform(operation); });
    step([&] {
      if (operation.kind == kJob) return port_gate_.release();
      const auto resume = std::ranges::find(resumes_, operation.kind);
      if (resume != resumes_.end()) return node_.act([&] { wake(resume - resumes_.begin()); });
      node_.act([&] { operation.kind == kElect ? spawn_election() : spawn_call(operation); });
    });
  }

  void break_disk(bool done) override {
    begin([done](explore::NodeProcess& life) { life.break_disk(done); });
    files_.fail_next(done);
  }

  void watch_states() override {
    node_.watch_states([this](StateHash& hash) {
      if (is_leaving_) return;
      const StateName object = object_name();
      hash.add(object);
      store_->add_state(hash);
      files_.add_state(hash);
      lines_.add_state(hash);
      hash.add(std::uint64_t{is_electing_});
      for (const auto& [number, turn] : paused_)
        hash.add(number);
      // The node's own hash omits which member it takes for the coordinator, because it runs no
      // automatic elections here.  The user's state machine may read that value, so it is added.
      hash.add(node_.coordinator());
      trails_.on_surroundings([&] { return view(object); });
    });
  }

  void begin_step(const StateName& input) override { node_.begin_watched_step(input); }

  StateName state_name() const override {
    StateHash hash;
    hash.add(trails_.with_trails([&] { return node_.state_name(); }));
    port_gate_.add_state(hash);
    hash.add(terms_);
    return hash.name();
  }

  bool deaf_to(const Frame& frame, explore::Losses losses) const override {
    if (sim::SimNonVoterNetwork::carries(frame)) return lines_.is_over(frame);
    if (losses == explore::Losses::kNone) return node_.deaf_to(frame, Losses::kNone);
    const bool disks = losses == explore::Losses::kDisks;
    return node_.deaf_to(frame, disks ? Losses::kDisks : Losses::kMemories);
  }

  bool hears() const override { return node_.is_open(); }

  // Returns the kinds of operations that the model checker may start at this member now.  A former
  // coordinator still gets calls for the coordinator, as a client may not know it stepped down.
  explore::Kinds asks() const override {
    unsigned kinds = port_gate_.oldest() != nullptr ? explore::kinds_of(kJob) : 0;
    if (!node_.is_ready()) return static_cast<explore::Kinds>(kinds);
    const bool votes = node_.image().metadata().status == Status::kVoting;
    if (votes && !is_electing_) kinds |= explore::kinds_of(kElect);
    if (terms_ > 0) kinds |= explore::kinds_of(kRetry);
    for (std::size_t i = 0; i < std::min(paused_.size(), resumes_.size()); ++i)
      kinds |= explore::kinds_of(resumes_[i]);
    for (std::size_t place = 0; place < setup_.calls.size(); ++place) {
      if (terms_ > 0 || setup_.kind_of(place).to == testing::To::kAnyMember)
        kinds |= explore::kinds_of(static_cast<std::uint8_t>(kFirstCall + place));
    }
    return static_cast<explore::Kinds>(kinds);
  }

  bool ended() const override { return has_stopped_ && !port_gate_.is_busy(); }

  // Returns every disk state that a crash could leave now.  The crash may interrupt the state
  // machine's oldest pending file job after any of that job's changes.
  std::vector<Image> survivors() const override {
    std::vector<Image> all;
    add_survivors(files_.folder(), {}, all);
    if (port_gate_.oldest() == nullptr || has_stopped_) return all;
    const FolderPort::Done done = files_.run(*port_gate_.oldest());
    const std::string deeds = fmt::format("{}", fmt::join(done.deeds, ", "));
    for (const Folder& stage : done.stages)
      add_survivors(stage, deeds, all);
    add_survivors(files_.folder(), deeds, all);
    return all;
  }

 private:
  // This argument of begin() marks a member's startup and its timer handlers, within which the
  // model checker cannot crash it.  File jobs submitted there are postponed to events of their own,
  // so that a crash can still interrupt them.
  static constexpr bool kNoCrashWithin = true;

  struct OpenCall {
    testing::Call call;
    // This is the call's input as it was last reported to the code that checks the history.
    std::string told;
  };

  Node::Callbacks callbacks() {
    return {.ready = [this] { trails_.adopt(origin("run"), [&] { host_.ready(); }); },
            .stopped = [this](const StoreError& error) { on_stopped(error); },
            .elected =
                [this](std::uint64_t) {
                  ++terms_;
                  trails_.adopt(origin("lead"), [&] { host_.elected(); });
                },
            .lost = [this](std::uint64_t, Failure) { host_.lost(); }};
  }

  // Prepares the member for one event of the model checker.  `again` repeats that event, and is
  // kept so that the state machine can be rebuilt to check a user's invariant on it.  If `holds` is
  // true, the file jobs that the event submits are postponed to later events.
  template <typename Again>
  void begin(Again again, bool holds = false) {
    if (!definition_.invariants.empty()) steps_.emplace_back(std::move(again));
    port_gate_.hold(holds || setup_.slow_files);
  }

  void step(const std::function<void()>& code) override {
    try {
      code();
    } catch (const std::exception& error) {
      wrong(fmt::format("no_exception: {} throws: {}", subject(), error.what()));
    }
    if (machine() != nullptr && definition_.violation) {
      if (const std::string found = definition_.violation(*machine()); !found.empty()) wrong(found);
    }
    tell_calls();
    tell_applied();
    if (!files_.unmodelled().empty()) unmodelled(files_.unmodelled());
    if (port_gate_.jobs_in_step() > kJobsInStepMax && !has_stopped_) {
      unmodelled("passes crash points or starts disk jobs without end");
      node_.act([&] { node_.fail({.kind = StoreError::Kind::kIo, .text = "without end"}); });
    }
    if (!port_gate_.is_busy()) tell_instance();
    port_gate_.end_step();
  }

  void on_stopped(const StoreError& error) {
    has_stopped_ = true;
    paused_.clear();
    port_gate_.drop_held();
    if (!files_.unmodelled().empty()) return unmodelled(files_.unmodelled());
    if (files_.has_failed()) return;
    wrong(fmt::format("no_stop: member {} stops without a fault of its disk: {}",
                      node_.options().self.value,
                      error.text));
  }

  void spawn_election() {
    node_.scheduler().spawn([this] {
      const StackNote note(node_.scheduler(), "elect", [](StateHash&) {});
      is_electing_ = true;
      maybe(node_.log().writer().start().ok());
      is_electing_ = false;
    });
  }

  void spawn_call(Operation operation) {
    const std::uint64_t number = setup_.number_of(operation);
    const std::uint64_t attempt = operation.kind == kRetry ? 1 + operation.serial : 0;
    port_gate_.record(EventKind::kAsked, {number, attempt}, {});
    trails_.adopt({.high = number, .low = attempt}, [&] {
      node_.scheduler().spawn([this, number, attempt] { serve(number, attempt); });
    });
  }

  void serve(std::uint64_t number, std::uint64_t attempt) {
    const auto open = calls_.insert(calls_.end(), {setup_.call_of(number), {}});
    testing::Call& call = open->call;
    call.member = node_.options().self;
    call.is_retry = attempt != 0;
    open->told = call.input;
    const testing::CallKind& kind = setup_.kind_of(setup_.place_of(number));
    kind.client ? kind.client(*host_.machine(), call, [&] { pause(number); })
                : kind.body(*host_.machine(), call);
    tell_calls();
    const auto outcome = static_cast<std::uint64_t>(call.outcome);
    port_gate_.record(EventKind::kAnswered, {number, attempt, outcome}, call.output);
    calls_.erase(open);
  }

  // Suspends a client's fiber between two requests, until the model checker resumes it.  The
  // fiber's local variables cannot be hashed, so the state's hash includes the fiber's history
  // instead (trails.h).
  void pause(std::uint64_t number) {
    if (paused_.size() == resumes_.size()) return;
    Event turn(node_.scheduler());
    paused_[number] = &turn;
    const StackNote note(node_.scheduler(), "client", [&](StateHash& hash) { hash.add(number); });
    const NotedWait wait(node_.scheduler(), "for its turn");
    turn.wait();
  }

  void wake(std::ptrdiff_t place) {
    paused_.extract(std::next(paused_.begin(), place)).mapped()->notify_all();
  }

  // Passes each changed input of an unfinished call on to the history of calls.  Reports an error
  // if a call has drawn a random number although the search has no --seed.
  void tell_calls() {
    for (auto& [call, told] : calls_) {
      if (call.draws > 0 && !setup_.seed) {
        unmodelled(fmt::format(
            "draws a number in the call '{}'; give --seed N to search with one sequence of draws",
            call.name));
      }
      if (call.input == told) continue;
      told = call.input;
      port_gate_.record(
          EventKind::kNoted, {static_cast<std::uint64_t>(Report::kInput), call.number}, told);
    }
  }

  void tell_applied() {
    if (machine() == nullptr || has_stopped_ || !definition_.applied) return;
    testing::Applied now = definition_.applied(*machine());
    if (told_applied_ && told_applied_->next == now.next && told_applied_->state == now.state)
      return;
    port_gate_.record(EventKind::kNoted,
                      {static_cast<std::uint64_t>(Report::kApplied), now.next.value},
                      now.state);
    told_applied_ = std::move(now);
  }

  void tell_instance() {
    if (machine() == nullptr || has_stopped_ || definition_.invariants.empty()) return;
    const testing::Instance instance{node_.options().self, node_.coordinating(), nullptr};
    const StateName name =
        chained(object_name(), {.high = instance.member.value, .low = instance.coordinates});
    if (std::exchange(told_instance_, name) == name) return;
    if (!node_factory_.replays_.contains(name))
      node_factory_.replays_.emplace(name, InstanceReplay{life_, image_, steps_, instance});
    port_gate_.record(EventKind::kNoted,
                      {static_cast<std::uint64_t>(Report::kInstance), name.high, name.low},
                      {});
  }

  StateName object_name() const {
    StateHash hash;
    if (machine() != nullptr) hash.add(definition_.digest(*machine()));
    return hash.name();
  }

  // Returns a hash of everything that the user's code can read when a fiber resumes now.
  StateName view(const StateName& object) const {
    const LogImage& log = node_.image();
    StateHash hash;
    hash.add(object);
    hash.add(answers_);
    hash.add(node_.ports().clock.now());
    hash.add(log.begin().position);
    hash.add(log.begin().made_at);
    hash.add(log.first_missing(Position{}));
    hash.add(log.end());
    hash.add(log.metadata().status);
    hash.add(terms_ << 1 | std::uint64_t{node_.coordinating()});
    hash.add(node_.coordinator());
    return hash.name();
  }

  StateName origin(std::string_view function) const {
    StateHash hash;
    hash.add(function);
    if (!setup_.trusts_digest) hash.add(view({}));
    return hash.name();
  }

  void on_record(EventKind kind, std::initializer_list<std::uint64_t> words) override {
    const bool is_of_call = kind >= EventKind::kAppendCalled && kind <= EventKind::kAwaitReturned;
    if (!is_of_call || !node_.scheduler().in_fiber()) return;
    StateHash hash;
    hash.add(kind);
    for (const std::uint64_t word : words)
      hash.add(word);
    trails_.on_result(hash.name());
  }

  StateName name_job() override {
    Scheduler& scheduler = node_.scheduler();
    return chained(scheduler.moment(), scheduler.in_fiber() ? trails_.running() : StateName{});
  }

  void finish_bulk(const Disk::Job& job, const Disk::Done& end) override {
    const FolderPort::Done done = files_.run(job);
    if (!done.deeds.empty()) report(Report::kFiles, fmt::format("{}", fmt::join(done.deeds, ", ")));
    for (const Folder& stage : done.stages) {
      if (stage.survivors(kSurvivorsMax).size() <= kSurvivorsMax) continue;
      unmodelled(fmt::format(
          "has so many unsynced changes that a loss of power could leave more than {} different "
          "folders; use a smaller budget or fewer --tears",
          kSurvivorsMax));
    }
    answers_ = done.answers.name();
    end();
    answers_ = {};
  }

  void on_note(std::string_view text) override { report(Report::kNote, text); }

  void on_moment(std::string_view name) override {
    tell_calls();
    port_gate_.moment(name);
  }

  void add_survivors(const Folder& folder, const std::string& job, std::vector<Image>& all) const {
    std::vector<std::string> folders = folder.survivors(kSurvivorsMax);
    // A process that is killed or stops loses no unsynced change, but a later loss of power still
    // can.  So if the search allows a second fault, the folder may also survive with its unsynced
    // changes still pending.
    const explore::Budget& budget = setup_.bounds.budget;
    if (budget.crashes + budget.disk_errors > 1) folders.insert(folders.begin(), folder.bytes());
    for (const Image& log : store_->survivors()) {
      for (const std::string& each : folders) {
        const Image image = Contents{log, each}.image();
        if (std::ranges::find(all, image) != all.end()) continue;
        all.push_back(image);
        if (node_factory_.narrates_) node_factory_.cut_short_[image] = job;
      }
    }
  }

  std::string subject() const {
    return fmt::format("the machine on member {}", node_.options().self.value);
  }

  void report(Report what, std::string_view text) {
    port_gate_.record(EventKind::kNoted, {static_cast<std::uint64_t>(what)}, text);
  }

  void wrong(const std::string& violation) { report(Report::kWrong, violation); }

  void unmodelled(const std::string& what) {
    wrong(fmt::format("{}{} {}", kUnmodelled, subject(), what));
  }

  const NodeFactory& node_factory_;
  const Setup& setup_;
  const testing::Definition& definition_;
  const std::uint32_t life_;
  const Image image_;
  // These functions repeat the member's events since its boot, to rebuild its state machine for
  // checking the user's invariants.  They are recorded only if the user has defined invariants.
  std::vector<std::function<void(explore::NodeProcess&)>> steps_;
  bool is_leaving_ = false;
  bool has_stopped_ = false;
  bool is_electing_ = false;
  // This counts the elections that the member has won since its boot.
  std::uint64_t terms_ = 0;
  // While the callback of a state machine's disk job runs, this is a hash of the results of that
  // job's file calls.
  StateName answers_;
  std::optional<testing::Applied> told_applied_;
  StateName told_instance_;
  std::list<OpenCall> calls_;
  const std::vector<std::uint8_t> resumes_ = setup_.resumes();
  // This maps the number of each client that is between two requests to the event that resumes it.
  std::map<std::uint64_t, Event*> paused_;
  PortGate port_gate_;
  sim::SimNonVoterNetwork lines_;
  std::shared_ptr<scenarios::CheckedStore> store_;
  // `files_` is mutable because the const method survivors() runs a pending disk job on it.  That
  // is safe, because the model checker calls nothing else on this object afterwards.
  mutable FolderPort files_;
  mutable Trails trails_;
  Node node_;
  Host host_;
};

explore::ExecutionOptions terms_of(const Setup& setup) {
  return {
      .disks = explore::Disks::kEager, .identity = explore::Identity::kState, .audit = setup.audit};
}

Image NodeFactory::first_image(explore::Node node) const {
  scenarios::DiskImage disk;
  disk.apply(initial_batch(options_of(setup_, node), Position{}));
  return Contents{.log = disk.bytes(), .folder = {}}.image();
}

std::unique_ptr<explore::Actor> NodeFactory::boot(explore::Node node,
                                                  std::uint32_t life,
                                                  const Ports& ports,
                                                  const Image& image) const {
  auto member = std::make_unique<Member>(*this, node, life, ports, image);
  last_booted_ = member.get();
  return member;
}

const testing::Instance& NodeFactory::instance(const StateName& name) const {
  InstanceReplay& specimen = replays_.at(name);
  if (specimen.alive) return specimen.instance;
  const explore::Node node = specimen.instance.member.value - 1u;
  specimen.alive = std::make_unique<explore::NodeProcess>(
      *this, node, specimen.life, specimen.image, terms_of(setup_));
  const Member* const member = last_booted_;
  for (const auto& step : specimen.steps)
    step(*specimen.alive);
  specimen.instance.machine = member->machine();
  return specimen.instance;
}

}  // namespace holdfast::testing::checker
