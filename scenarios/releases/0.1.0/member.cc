// A member of release 0.1.0 for the simulator, with that release's application; and the entry of
// the plug-in.

#include "scenarios/releases/adapter/member.h"

#include <memory>
#include <utility>

#include <protocol/events.h>
#include <protocol/fiber/stack_pool.h>
#include <protocol/node.h>
#include <real/ports/hello.h>
#include <scenarios/application.h>

#include "scenarios/releases/0.1.0/parts.h"

namespace holdfast::plugged {
namespace {

NodeOptions options_of(const plug::Settings& settings) {
  NodeOptions options = basic_options_of(settings);
  take(settings, "backoff", options.backoff);
  take(settings, "chosen_interval", options.chosen_interval);
  take(settings, "close_deadline", options.close_deadline);
  take(settings, "election_deadline", options.election_deadline);
  take(settings, "election_timeout", options.election_timeout);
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

// Keeps the known faults of the release from the judges.
class MemberPorts final : public WithDirectorySync<NotebookPorts> {
 public:
  MemberPorts(plug::Ports& world, plug::Notebook& shared, const Mount& mount)
      : WithDirectorySync(world, shared),
        mount_(mount) {}

  bool met_known_fault() const { return met_known_fault_; }

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override {
    if (kind == EventKind::kStopped && is_known_fault(*words.begin(), bytes, mount_)) {
      met_known_fault_ = true;
      return world().note("a known fault of release 0.1.0: " + std::string(bytes));
    }
    NotebookPorts::record(kind, words, bytes);
  }

 private:
  const Mount& mount_;
  bool met_known_fault_ = false;
};

class Member final : public BasicMember {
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

  void on_frame(const plug::Bytes& frame) override {
    ports_.step([&] { node_.on_frame(frame); });
  }

  void on_disconnect(std::uint8_t member) override {
    ports_.step([&] { node_.on_disconnect(NodeId{member}); });
  }

  bool is_newcomer() const override { return false; }

  bool needs_upgrade() const override { return ports_.met_known_fault(); }

  // The release does not watch the free space.
  void set_short_of_space(bool) override {}

  void perform(const plug::Operation& operation) override {
    const auto kind = static_cast<scenarios::OperationKind>(operation.kind);
    // The later ones are for clients and for changes of the members.
    if (kind > scenarios::OperationKind::kStranger) return;
    begin({.at = {}, .node = node_.options().self, .kind = kind, .arg = operation.arg});
  }

 private:
  NotebookPorts& ports() override { return ports_; }

  Node& node() override { return node_; }

  const Node& node() const override { return node_; }

  scenarios::Application& application() override { return application_; }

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
    initialise_log(*store, options_of(settings), settings);
  }

  std::unique_ptr<plug::Member> boot(const plug::Settings& settings,
                                     plug::Machine machine) override {
    return std::make_unique<Member>(settings, std::move(machine), stacks_);
  }

  std::unique_ptr<plug::NodeFactory> node_factory(std::uint8_t members) override {
    return make_node_factory(members);
  }

 private:
  StackPool stacks_;
};

}  // namespace
}  // namespace holdfast::plugged

extern "C" __attribute__((visibility("default"))) holdfast::plug::Core* holdfast_plug_core() {
  return new holdfast::plugged::Core;
}
