// A member of release 0.1.0 for the simulator, with that release's application; and the entry of
// the plug-in.

#include <memory>
#include <utility>
#include <vector>

#include <protocol/env/hash.h>
#include <protocol/events.h>
#include <protocol/fiber/stack_pool.h>
#include <protocol/node.h>
#include <real/ports/hello.h>
#include <scenarios/application.h>

#include "scenarios/releases/0.1.0/parts.h"

namespace holdfast::plugged {
namespace {

std::vector<NodeId> ids_of(const std::vector<std::uint8_t>& numbers) {
  std::vector<NodeId> ids;
  ids.reserve(numbers.size());
  for (const std::uint8_t number : numbers)
    ids.push_back(NodeId{number});
  return ids;
}

template <typename Number>
void take(const plug::Settings& settings, const char* name, Number& field) {
  field = static_cast<Number>(settings.numbers.at(name));
}

void take(const plug::Settings& settings, const char* name, Duration& field) {
  field = Duration::nanoseconds(settings.numbers.at(name));
}

NodeOptions options_of(const plug::Settings& settings) {
  NodeOptions options;
  options.cluster = settings.cluster;
  options.log = settings.log;
  options.self = NodeId{settings.self};
  options.membership = Membership(ids_of(settings.members));
  options.preference = ids_of(settings.preference);
  take(settings, "auto_initialise", options.auto_initialise);
  take(settings, "backoff", options.backoff);
  take(settings, "chosen_interval", options.chosen_interval);
  take(settings, "close_deadline", options.close_deadline);
  take(settings, "election_deadline", options.election_deadline);
  take(settings, "election_timeout", options.election_timeout);
  take(settings, "elections", options.elections);
  take(settings, "entry_bytes_max", options.entry_bytes_max);
  take(settings, "erase_records_max", options.erase_records_max);
  take(settings, "fetch_bytes_max", options.fetch_bytes_max);
  take(settings, "fetch_delay", options.fetch_delay);
  take(settings, "fetch_pause", options.fetch_pause);
  take(settings, "fetch_positions_max", options.fetch_positions_max);
  take(settings, "fetched_apart_bytes", options.fetched_apart_bytes);
  take(settings, "fetches_in_flight", options.fetches_in_flight);
  take(settings, "fills_in_flight", options.fills_in_flight);
  take(settings, "heartbeat_interval", options.heartbeat_interval);
  take(settings, "key_positions", options.key_positions);
  take(settings, "recovery_deadline", options.recovery_deadline);
  take(settings, "recovery_pause", options.recovery_pause);
  take(settings, "resend_max", options.resend_max);
  take(settings, "resend_min", options.resend_min);
  take(settings, "rounds_per_reservation", options.rounds_per_reservation);
  take(settings, "window", options.window);
  take(settings, "write_deadline", options.write_deadline);
  return options;
}

scenarios::Application::Settings application_of(const plug::Settings& settings) {
  scenarios::Application::Settings application;
  take(settings, "clients.entry_bytes_max", application.entry_bytes_max);
  take(settings, "clients.patience", application.patience);
  take(settings, "clients.careless", application.careless);
  return application;
}

// The release takes three things for damage, and refuses the directory: a log that ends within its
// first sector, an unfinished write when the directory cannot be listed, and an unfinished write
// with an empty log behind it.  If the lengths of that write add up, the complaint is LevelDB's.
bool is_known_fault(std::uint64_t kind, std::string_view text, const Mount& mount) {
  if (static_cast<StoreError::Kind>(kind) != StoreError::Kind::kCorrupt) return false;
  const auto says = [&](std::string_view part) {
    return text.find(part) != std::string_view::npos;
  };
  return mount.has_misled() || says("the end is damaged, and a newer log follows it") ||
         (mount.has_several_logs() && says("while opening it: Corruption: checksum mismatch"));
}

// The clients of both releases share one notebook, so that operations have unique numbers and an
// append is retried under the other release.  This life writes into a page of its own, which is
// brought up to date before each step and handed in afterwards.
class MemberPorts final : public WorldPorts {
 public:
  MemberPorts(plug::Ports& world, plug::Notebook& shared, const Mount& mount)
      : WorldPorts(world),
        shared_(shared),
        mount_(mount) {}

  bool met_known_fault() const { return met_known_fault_; }

  scenarios::Notebook& page() { return page_; }

  template <typename Step>
  void step(const Step& body) {
    page_.ids_.last_ = shared_.last_operation();
    if (const auto position = shared_.last_acknowledged()) page_.acknowledged(Position{*position});
    body();
    shared_.used_operations(page_.ids().last());
    if (!std::exchange(has_appended_, false)) return;
    if (const auto position = page_.last_acknowledged()) shared_.acknowledged(position->value);
    for (const auto& [key, bytes, outcome] : std::exchange(page_.attempts_, {}))
      shared_.note({key.client, key.sequence, bytes, static_cast<std::uint8_t>(outcome)});
  }

  // Puts so many earlier appends on the page.
  void borrow_attempts(std::uint32_t count) {
    for (std::uint32_t i = 0; i < count; ++i) {
      const auto attempt = shared_.pick(mix(shared_.last_operation(), i));
      if (!attempt) return;
      page_.note({.client = attempt->client, .sequence = attempt->sequence},
                 attempt->bytes,
                 static_cast<Outcome>(attempt->outcome));
    }
  }

  void submit(Lane lane, Job job, Done done) override {
    WorldPorts::submit(lane, std::move(job), [this, done = std::move(done)] { step(done); });
  }

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override {
    if (kind == EventKind::kAppendCalled || kind == EventKind::kAppendReturned) {
      has_appended_ = true;
    }
    if (kind == EventKind::kStopped && is_known_fault(*words.begin(), bytes, mount_)) {
      met_known_fault_ = true;
      return world().note("a known fault of release 0.1.0: " + std::string(bytes));
    }
    WorldPorts::record(kind, words, bytes);
  }

 private:
  plug::Notebook& shared_;
  const Mount& mount_;
  scenarios::Notebook page_;
  bool has_appended_ = false;
  bool met_known_fault_ = false;
};

class Member final : public plug::Member {
 public:
  Member(const plug::Settings& settings, plug::Machine machine, StackPool& stacks)
      : mount_(std::make_shared<Mount>(std::move(machine.files))),
        ports_(machine.ports, machine.notebook, *mount_),
        settings_(application_of(settings)),
        node_(options_of(settings),
              ports_.all(),
              make_store(settings, mount_),
              {.ready = nullptr,
               .stopped = [stopped = std::move(machine.stopped)](const StoreError&) { stopped(); }},
              &stacks),
        application_(node_, ports_.all(), ports_.page(), settings_) {}

  void start() override {
    ports_.step([&] { node_.start(); });
  }

  void on_frame(const plug::Bytes& frame) override {
    ports_.step([&] { node_.on_frame(frame); });
  }

  void on_alarm() override {
    ports_.step([&] { node_.on_alarm(); });
  }

  void on_disconnect(std::uint8_t member) override {
    ports_.step([&] { node_.on_disconnect(NodeId{member}); });
  }

  bool is_ready() const override { return node_.is_ready(); }

  bool votes() const override {
    return is_ready() && node_.image().metadata().status == Status::kVoting;
  }

  bool coordinates() const override { return node_.coordinating(); }

  std::uint8_t coordinator() const override { return node_.coordinator().value_or(NodeId{}).value; }

  bool needs_upgrade() const override { return ports_.met_known_fault(); }

  void perform(std::uint8_t number, std::uint32_t arg) override {
    const auto kind = static_cast<scenarios::OperationKind>(number);
    // The later ones are for clients and for changes of the members.
    if (kind > scenarios::OperationKind::kStranger) return;
    act([&] {
      if (kind == scenarios::OperationKind::kRetry) ports_.borrow_attempts(arg);
      application_.perform({.at = {}, .node = node_.options().self, .kind = kind, .arg = arg});
    });
  }

  void catch_up_then(std::function<void()> done) override {
    act([&] { application_.catch_up_then(std::move(done)); });
  }

  void persist_until_appended(std::function<void()> done) override {
    act([&] { application_.persist_until_appended([done](std::uint64_t) { done(); }); });
  }

 private:
  void act(const std::function<void()>& action) {
    ports_.step([&] { node_.act(action); });
  }

  const std::shared_ptr<Mount> mount_;
  MemberPorts ports_;
  const scenarios::Application::Settings settings_;
  Node node_;
  scenarios::Application application_;
};

class Core final : public plug::Core {
 public:
  std::array<std::uint16_t, 2> wire_versions() const override {
    return {real::kWireVersionMin, real::kWireVersion};
  }

  void initialise(const plug::Settings& settings, std::shared_ptr<plug::Files> files) override {
    const auto store = make_store(settings, std::make_shared<Mount>(std::move(files)));
    const auto opened = store->open();
    HOLDFAST_CHECK(opened.has_value(), opened ? std::string() : opened.error().text);
    Position first;
    take(settings, "first_position", first.value);
    const auto written = store->write(initial_batch(options_of(settings), first));
    HOLDFAST_CHECK(written.has_value(), written ? std::string() : written.error().text);
  }

  std::unique_ptr<plug::Member> boot(const plug::Settings& settings,
                                     plug::Machine machine) override {
    return std::make_unique<Member>(settings, std::move(machine), stacks_);
  }

  std::unique_ptr<plug::Company> company(std::uint8_t members) override {
    return make_company(members);
  }

 private:
  StackPool stacks_;
};

}  // namespace
}  // namespace holdfast::plugged

extern "C" __attribute__((visibility("default"))) holdfast::plug::Core* holdfast_plug_core() {
  return new holdfast::plugged::Core;
}
