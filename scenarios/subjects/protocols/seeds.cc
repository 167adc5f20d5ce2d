#include "scenarios/subjects/protocols/seeds.h"

#include <algorithm>
#include <cerrno>
#include <exception>
#include <map>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/time_watch.h"
#include "sim/world.h"

#include "scenarios/subjects/protocols/callers.h"

namespace holdfast::testing::user {
namespace {

using scenarios::RunPlan;

constexpr std::uint64_t kEventsMax = 2'000'000;
// After this many events, a run asks whether it has been interrupted.  The events of programs take
// far longer than those of protocols.
constexpr std::uint64_t kEventsPerLook = 20'000;
constexpr std::uint64_t kProgramEventsPerLook = 200;

constexpr const char* kFolder = "/station";
constexpr const char* kFile = "/station/saved";
constexpr const char* kNewFile = "/station/saved.new";

// read_saved() and write_saved() return an errno, or 0.
int read_saved(Files& files, std::string& bytes) {
  if (!files.exists(kFolder)) {
    if (const int error = files.make_directory(kFolder)) return error;
  }
  // The directories are synced before the read, because a killed process may have left directory
  // entries that a loss of power could still undo.
  if (const int error = files.sync_directory("/")) return error;
  if (const int error = files.sync_directory(kFolder)) return error;
  std::unique_ptr<OpenFile> file;
  std::uint64_t size = 0;
  if (const int error = files.open(kFile, Opening::kRead, &file))
    return error == ENOENT ? 0 : error;
  if (const int error = files.size(kFile, &size)) return error;
  bytes.resize(size);
  std::size_t got = 0;
  return file->read(0, bytes.size(), bytes.data(), &got);
}

int write_saved(Files& files, const std::string& bytes) {
  std::unique_ptr<OpenFile> file;
  if (const int error = files.open(kNewFile, Opening::kEmpty, &file)) return error;
  if (const int error = file->write(0, bytes)) return error;
  if (const int error = file->sync()) return error;
  if (const int error = files.rename(kNewFile, kFile)) return error;
  return files.sync_directory(kFolder);
}

// Even an ordered link can reorder messages that two faults held back and release at the same
// instant.  So each message gets a sequence number, and one that was overtaken counts as lost.
class FrameOrder {
 public:
  Frame numbered(NodeId from, const Frame& frame) {
    return {frame.get(), Number{frame, from, ++sent_}};
  }

  bool is_overtaken(NodeId to, const Frame& frame) {
    const Number* const number = std::get_deleter<Number>(frame);
    if (number == nullptr) return false;
    std::uint64_t& latest = delivered_[{number->from, to}];
    return std::exchange(latest, std::max(latest, number->value)) >= number->value;
  }

 private:
  // A Number holds a message's sequence number.  It is stored as the deleter of the message's
  // shared pointer, so that it travels with the message without changing its bytes.
  struct Number {
    Frame bytes;
    NodeId from;
    std::uint64_t value = 0;

    void operator()(const std::string*) const {}
  };

  std::uint64_t sent_ = 0;
  std::map<std::pair<NodeId, NodeId>, std::uint64_t> delivered_;
};

// A copy of a disk's files, from which a later boot can tell what a loss of power has destroyed.
struct FilesAtCrash {
  explicit FilesAtCrash(const sim::FileSystem& disk) {
    const sim::FileSystemImage image = disk.snapshot();
    directories = image.directories;
    for (const auto& [path, bytes] : image.files)
      files.emplace(path, *disk.find(path));
  }

  std::vector<std::string> directories;
  std::map<std::string, sim::File> files;
};

// Returns File::bytes from the offset `at` on, with at most `count` bytes.
std::string_view part_of(const sim::File& file, std::size_t at, std::size_t count) {
  return std::string_view(file.bytes).substr(std::min(at, file.bytes.size()), count);
}

// Says how a loss of power has changed the contents of a file.
std::string loss_text(const sim::File& before, const sim::File& after) {
  const auto byte_of = [](const sim::File& file, std::size_t at) {
    return at < file.bytes.size() ? file.bytes[at] : '\0';
  };
  const std::size_t end = std::min<std::size_t>(
      {before.size(), after.size(), std::max(before.bytes.size(), after.bytes.size())});
  std::size_t first = end;
  std::size_t last = 0;
  bool are_zeros = true;
  for (std::size_t at = 0; at < end; ++at) {
    if (byte_of(before, at) == byte_of(after, at)) continue;
    first = std::min(first, at);
    last = at;
    are_zeros = are_zeros && byte_of(after, at) == '\0';
  }
  std::vector<std::string> effects;
  if (first != end) {
    effects.push_back(fmt::format(
        "{} between offsets {} and {}", are_zeros ? "zeros" : "other bytes", first, last + 1));
  }
  if (after.size() != before.size())
    effects.push_back(fmt::format("{} bytes long instead of {}", after.size(), before.size()));
  if (effects.empty()) return "";
  const auto is_lost_by_failed_sync = [&](const sim::File::Change& change) {
    return change.forgotten &&
           part_of(before, change.at, change.written) != part_of(after, change.at, change.written);
  };
  return fmt::format("(now {}){}",
                     fmt::join(effects, ", and "),
                     std::ranges::any_of(before.unsynced, is_lost_by_failed_sync)
                         ? ", because a sync of it failed"
                         : "");
}

// Adds to the timeline what a loss of power has done to the files.
void note_losses(const FilesAtCrash& before, const sim::FileSystem& disk, Tracer& tracer) {
  const sim::FileSystemImage after = disk.snapshot();
  const auto note = [&](const std::string& text) {
    tracer.record(kUserNote, {}, "crashed_disk " + text);
  };
  const auto parent_of = [](const std::string& path) {
    return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
  };
  const auto is_kept = [&](const std::string& directory) {
    return directory == "/" || std::ranges::count(after.directories, directory) != 0;
  };
  for (const std::string& path : before.directories) {
    if (!is_kept(path) && is_kept(parent_of(path)))
      note(fmt::format(
          "has lost the directory {}, because {} was not synced", path, parent_of(path)));
  }
  // All lost files are named in one line, because a shortened timeline has room for only one.
  std::vector<std::string> lost;
  for (const auto& [path, file] : before.files) {
    const auto kept = after.files.find(path);
    if (kept == after.files.end()) {
      if (is_kept(parent_of(path))) lost.push_back(path);
    } else if (kept->second != file.bytes) {
      const std::string loss = loss_text(file, *disk.find(path));
      if (!loss.empty()) note(fmt::format("has lost changes of {} {}", path, loss));
    }
  }
  if (!lost.empty()) {
    note(fmt::format("has lost {}, whose {} not synced",
                     fmt::join(lost, " and "),
                     lost.size() == 1 ? "name was" : "names were"));
  }
  for (const auto& [path, bytes] : after.files)
    if (!before.files.contains(path))
      note(fmt::format("has {} again, whose removal was not synced", path));
}

// All processes of a run share these objects.
struct Surroundings {
  const Variant& variant;
  sim::World& world;
  Callers& callers;
  RunRecorder& recorder;
  FrameOrder& order;
};

// A Life is one boot of a node in the simulated world.
class Life final : public Process, private ProcessHost, private Network {
 public:
  Life(const Surroundings& run, NodeId id, const Ports& ports, Files& files)
      : run_(run),
        id_(id),
        ports_(ports),
        files_(files),
        process_adapter_(
            run.variant, id, {ports.clock, *this, ports.disk, ports.random, ports.tracer}, *this) {}

  void start() override {
    if (!run_.variant.has_saves) return process_adapter_.start("");
    ports_.disk.submit(
        Lane::kCommit,
        [this] { error_ = read_saved(files_, found_); },
        [this] { error_ == 0 ? process_adapter_.start(found_) : give_up(); });
  }

  void on_frame(const Frame& frame) override {
    run_.recorder.begin_step(run_.world.now(), id_);
    if (run_.order.is_overtaken(id_, frame))
      return ports_.tracer.record(
          kRemarked, {}, "loses that frame, which a later one has overtaken");
    process_adapter_.on_frame(frame);
  }

  void on_alarm() override { process_adapter_.on_alarm(); }

  void on_disconnect(NodeId other) override { process_adapter_.on_disconnect(other); }

  ProcessAdapter& process_adapter() { return process_adapter_; }

 private:
  void send(NodeId to, Frame frame) override {
    if (run_.variant.protocol.links == LinkKind::kOrdered) frame = run_.order.numbered(id_, frame);
    ports_.network.send(to, std::move(frame));
  }

  bool write(const std::string& bytes) override {
    if (error_ == 0) error_ = write_saved(files_, bytes);
    return error_ == 0;
  }

  void give_up() override { run_.world.end_process(id_); }

  Files* files() override { return &files_; }

  void reply(const Call& call, std::optional<NodeId> elsewhere) override {
    run_.callers.on_reply(id_, call, elsewhere);
  }

  const Surroundings run_;
  const NodeId id_;
  const Ports& ports_;
  Files& files_;
  std::string found_;
  // This is the first error of the disk.  Nothing is written after it.
  int error_ = 0;
  ProcessAdapter process_adapter_;
};

class Run final : private sim::NodeFactory {
 public:
  Run(const Variant& variant,
      const RunPlan& plan,
      RunRecorder& recorder,
      const scenarios::RunHooks& hooks)
      : variant_(variant),
        protocol_(variant.protocol),
        plan_(plan),
        hooks_(hooks),
        run_recorder_(recorder),
        callers_(protocol_, world_, recorder, std::bind_front(&Run::deliver, this)),
        world_(world_of(protocol_, plan), *this, run_recorder_) {}

  RunSummary play() {
    world_.set_event_sink(&run_recorder_);
    if (variant_.servers != nullptr) {
      callers_.set_servers(*variant_.servers);
      variant_.servers->start({world_, callers_, [this] { begin_plan(); }});
    } else {
      begin_plan();
      world_.boot_all();
    }
    run_until([&] { return is_over_ || run_recorder_.breached(); });
    if (hooks_.until_event == 0 && !is_over_) run_recorder_.check_calls();
    RunSummary summary = run_recorder_.take();
    summary.fingerprint = world_.fingerprint();
    summary.simulated = world_.now() - Instant();
    summary.counters = world_.counters();
    summary.calls = callers_.counts();
    summary.requests = run_recorder_.history().size();
    for (const auto& [name, count] : requests_) {
      summary.requests += static_cast<std::uint64_t>(count);
      std::uint64_t& reported = summary.reported[name];
      reported -= std::min(reported, static_cast<std::uint64_t>(count));
    }
    summary.undecided = (summary.undecided || !is_over_) && !summary.violation;
    if (summary.violation) summary.note = summary.violation->at_end ? progress_notes() : "";
    if (hooks_.until_event != 0 && world_.events() >= hooks_.until_event)
      summary.note += "stopped at the event asked for" + machine_notes();
    if (hooks_.after_result) hooks_.after_result(world_);
    return summary;
  }

 private:
  // Describes each machine and its files.  Each line begins with a line break.
  std::string machine_notes() {
    std::string text;
    for (NodeId id{1}; id.value <= protocol_.nodes; ++id.value) {
      const char* const state = !world_.up(id) ? "down" : world_.paused(id) ? "paused" : "up";
      text += fmt::format("\n  node {}: {}", id.value, state);
      world_.disk(id).show_power_loss();
      const sim::FileSystem& disk = world_.disk(id).file_system();
      for (const auto& [path, bytes] : disk.snapshot().files) {
        const std::shared_ptr<sim::File> file = disk.find(path);
        const char* const remark = file->unsynced.empty() ? "" : ", with unsynced changes";
        text += fmt::format("\n    {}: {} bytes{}", path, file->size(), remark);
      }
    }
    return text;
  }

  void begin_plan() {
    const Duration start = world_.now() - Instant();
    std::vector<sim::Fault> faults = plan_.faults;
    for (sim::Fault& fault : faults)
      fault.at = fault.at + start;
    world_.schedule(faults);
    for (scenarios::Operation operation : plan_.operations) {
      // The code behind Variant::servers carries out these aimed crashes.
      if (operation.kind == scenarios::OperationKind::kStrike) continue;
      operation.at = operation.at + start;
      if (!callers_.schedule(operation))
        request(Instant() + operation.at, operation.node, operation.call);
    }
    schedule_end();
  }

  void schedule_end() {
    const Duration settle = settle_of(protocol_);
    const Instant healed = world_.now() + plan_.world.length;
    world_.at(healed, [this] {
      world_.heal(sim::NodeSet::first(protocol_.nodes));
      if (protocol_.calls.empty()) return;
      callers_.make_last_calls([this] {
        const Duration timeout = timeout_of(protocol_);
        const Instant last = last_requests(world_.now(), timeout);
        world_.at(protocol_.requests.empty() ? last : last + timeout * 10,
                  [this] { await_conditions(); });
      });
    });
    if (protocol_.calls.empty()) last_requests(healed + settle / 2, settle / 200);
    world_.at(healed + settle, [this] {
      if (protocol_.calls.empty()) return await_conditions();
      if (callers_.unfinished()) end();
    });
  }

  Instant last_requests(Instant at, Duration gap) {
    for (const ProtocolRequest& each : protocol_.requests) {
      for (const NodeId id : nodes_of(protocol_, each.nodes)) {
        request(at, id, each.name);
        at = at + gap;
      }
    }
    return at;
  }

  // Ends the run once the conditions of Protocol::eventually() hold, or their time is over.
  void await_conditions(Duration waited = {}) {
    const std::optional<Violation> unmet = unmet_condition();
    const Duration settle = settle_of(protocol_);
    if (!unmet || unmet->judge == kNoException || waited >= settle) return end(unmet);
    const Duration pause = std::max(timeout_of(protocol_), settle / 2000);
    world_.at(world_.now() + pause, [=, this] { await_conditions(waited + pause); });
  }

  std::optional<Violation> unmet_condition() const {
    std::vector<const ProtocolProcess*> processes;
    std::string wrong;
    for (const auto& [id, life] : lives_) {
      processes.push_back(world_.up(id) ? life->process_adapter().process() : nullptr);
      if (processes.back() == nullptr) wrong = fmt::format("node {} does not stay up", id.value);
    }
    for (const EndCondition& condition : protocol_.end_conditions) {
      try {
        if (wrong.empty()) wrong = condition.find(processes);
      } catch (const std::exception& error) {
        const std::string text =
            fmt::format("the condition {} threw: {}", condition.name, error.what());
        return Violation{.judge = std::string(kNoException), .text = text, .at = world_.now()};
      }
      if (wrong.empty()) continue;
      return Violation{.judge = condition.name,
                       .text = "no fault is left, but " + wrong,
                       .at = world_.now(),
                       .at_end = true};
    }
    return std::nullopt;
  }

  void end(const std::optional<Violation>& unmet = std::nullopt) {
    is_over_ = true;
    run_recorder_.check_calls();
    if (const auto stuck = callers_.unfinished()) run_recorder_.object(*stuck, "ended");
    if (unmet) run_recorder_.object(*unmet, "ended");
    run_recorder_.hear(world_.now(), {NodeId{}, "ended", {}});
  }

  std::string progress_notes() {
    std::string text;
    for (const auto& [id, life] : lives_) {
      if (!world_.up(id) || hooks_.until_violation) continue;
      const std::string note = life->process_adapter().progress_note();
      if (!note.empty()) text += fmt::format("node {}: {}\n", id.value, note);
    }
    return text;
  }

  bool deliver(const Call& call) {
    ProcessAdapter& process_adapter = lives_.at(call.member)->process_adapter();
    process_adapter.on_call(call);
    return process_adapter.started();
  }

  void run_until(const std::function<bool()>& done) {
    const std::uint64_t last = hooks_.until_event != 0 ? hooks_.until_event : kEventsMax;
    const std::uint64_t look = variant_.servers != nullptr ? kProgramEventsPerLook : kEventsPerLook;
    sim::TimeWatch time_watch;
    while (!done() && world_.events() < last && !(hooks_.interrupted && hooks_.interrupted())) {
      world_.run_until(done, std::min(look, last - world_.events()));
      time_watch.look(world_);
    }
    const std::string text = time_watch.standstill();
    if (done() || world_.events() < kEventsMax || text.empty()) return;
    run_recorder_.object(
        {.judge = std::string(kTimePasses), .text = text, .at = world_.now(), .at_end = true},
        "ended");
  }

  void request(Instant at, NodeId id, const std::string& name) {
    world_.at(at, id, [this, id, name] {
      ProcessAdapter& process_adapter = lives_.at(id)->process_adapter();
      if (process_adapter.started()) process_adapter.on_request(name, ++requests_[name]);
    });
  }

  std::unique_ptr<Process> boot(NodeId id, const Ports& ports, Files& files) override {
    callers_.on_boot(id);
    if (const auto before = files_at_crash_.extract(id))
      note_losses(before.mapped(), world_.disk(id).file_system(), ports.tracer);
    auto life = std::make_unique<Life>(
        Surroundings{variant_, world_, callers_, run_recorder_, order_}, id, ports, files);
    lives_[id] = life.get();
    return life;
  }

  // Copies the node's files, so that the next boot can report what the loss of power has destroyed.
  // Copying is slow, so it is done only if a timeline or a trace is wanted.
  void power_failed(NodeId id) override {
    if (!variant_.has_saves && (run_recorder_.wants_frames() || hooks_.watcher != nullptr))
      files_at_crash_.insert_or_assign(id, FilesAtCrash(world_.disk(id).file_system()));
  }

  void wiped(NodeId id) override {
    ++wipes_;
    files_at_crash_.erase(id);
  }

  std::vector<NodeId> with_role(sim::Role role) override {
    const auto index = static_cast<std::size_t>(role);
    std::vector<NodeId> ids;
    if (index >= protocol_.roles.size()) return ids;
    for (const auto& [id, life] : lives_)
      if (world_.up(id) && life->process_adapter().current_role() == protocol_.roles[index])
        ids.push_back(id);
    return ids;
  }

  bool may_wipe(NodeId) override { return wipes_ < variant_.protocol.wipes; }

  const Variant& variant_;
  const Protocol& protocol_;
  const RunPlan& plan_;
  const scenarios::RunHooks& hooks_;
  RunRecorder& run_recorder_;
  Callers callers_;
  FrameOrder order_;
  // This has the latest boot of each node.  A pointer is valid only while its node is up.
  std::map<NodeId, Life*> lives_;
  std::map<std::string, std::int64_t> requests_;
  std::map<NodeId, FilesAtCrash> files_at_crash_;
  int wipes_ = 0;
  bool is_over_ = false;
  // The world is declared last, because its destructor ends processes that use the other fields.
  sim::World world_;
};

}  // namespace

RunSummary play(const Variant& variant,
                const RunPlan& plan,
                RunRecorder& recorder,
                const scenarios::RunHooks& hooks) {
  return Run(variant, plan, recorder, hooks).play();
}

RunSummary play(const Variant& variant,
                const RunPlan& plan,
                Telling telling,
                const scenarios::RunHooks& hooks) {
  RunRecorder recorder(variant.protocol, telling, hooks.watcher, hooks.events);
  return play(variant, plan, recorder, hooks);
}

}  // namespace holdfast::testing::user
