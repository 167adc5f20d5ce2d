// A member of release 0.2.0 for the simulator, with that release's application; and the entry of
// the plug-in.  In this folder, names in `holdfast` and headers in angle brackets are those of that
// release.

#include "scenarios/releases/adapter/member.h"

#include <memory>
#include <utility>

#include <protocol/fiber/stack_pool.h>
#include <protocol/link/hello.h>
#include <sim/frame_lines.h>
#include <storage/durable_store.h>

#include "scenarios/releases/0.2.0/files.h"
#include "scenarios/releases/adapter/node_factory.h"
#include "scenarios/releases/adapter/node_factory_source.h"

namespace holdfast::plugged {
namespace {

NodeOptions options_of(const plug::Settings& settings) {
  NodeOptions options = basic_options_of(settings);
  take(settings, "comparisons", options.comparisons);
  take(settings, "newcomer", options.newcomer);
  options.address = settings.address;
  options.contacts = settings.contacts;
  for (const NodeOptions::Setting& setting : NodeOptions::settings())
    setting.set(options, settings.numbers.at(std::string(setting.name)));
  return options;
}

// A store with its files, which the jobs of a disk may use after the member's end.
struct OwningStore {
  explicit OwningStore(std::shared_ptr<plug::Files> its) : files(std::move(its)) {}

  WorldFiles files;
  std::shared_ptr<ReplicaStore> store;
};

std::shared_ptr<ReplicaStore> make_store(const plug::Settings& settings,
                                         std::shared_ptr<plug::Files> files) {
  storage::LevelDbOptions options;
  take(settings, "write_buffer_bytes", options.database.write_buffer_bytes);
  take(settings, "compact_after_erased", options.compact_after_erased);
  take(settings, "compact_after_bytes", options.compact_after_bytes);
  storage::DurableOptions durable;
  take(settings, "log_zeros", durable.log_zeros);
  const auto owner = std::make_shared<OwningStore>(std::move(files));
  owner->store = storage::make_durable_store(owner->files, settings.directory, options, durable);
  return {owner, owner->store.get()};
}

class Member final : public BasicMember {
 public:
  Member(const plug::Settings& settings, plug::Machine machine, StackPool& stacks)
      : ports_(machine.ports, machine.notebook),
        lines_(
            ports_, NodeId{settings.self}, static_cast<std::uint64_t>(settings.numbers.at("life"))),
        settings_(application_of(settings)),
        node_(options_of(settings),
              {ports_, ports_, ports_, ports_, ports_, &lines_},
              make_store(settings, std::move(machine.files)),
              {.ready = nullptr,
               .stopped = [stopped = std::move(machine.stopped)](const StoreError&) { stopped(); }},
              &stacks),
        application_(node_, ports_.all(), ports_.page(), settings_) {
    settings_.is_newcomer = [ask = std::move(machine.is_newcomer)](NodeId id) {
      return ask(id.value);
    };
  }

  void on_frame(const plug::Bytes& frame) override {
    ports_.step([&] {
      if (!sim::FrameLines::carries(frame)) return node_.on_frame(frame);
      if (const auto heard = lines_.hear(frame)) node_.on_line(heard->line, heard->frame);
    });
    // Traces do not show stamps otherwise.
    if (is_ready() && node_.image().last_stamp() && !std::exchange(has_stamp_, true)) {
      ports_.world().note("has an entry with a time");
    }
  }

  void on_disconnect(std::uint8_t member) override {
    ports_.step([&] {
      node_.on_disconnect(NodeId{member});
      for (const LineId line : lines_.cut(NodeId{member}))
        node_.on_line_end(line, "the connection ended");
    });
  }

  bool is_newcomer() const override {
    return has_status(Status::kEmpty) && node_.directory() != DirectoryId{};
  }

  bool needs_upgrade() const override { return false; }

  void set_short_of_space(bool is_short) override {
    ports_.step([&] { node_.set_short_of_space(is_short); });
  }

  void perform(const plug::Operation& operation) override {
    const auto kind = static_cast<scenarios::OperationKind>(operation.kind);
    // The later ones are for clients.
    if (kind > scenarios::OperationKind::kChange) return;
    sim::NodeSet members;
    for (const NodeId id : ids_of(operation.members))
      members = members | sim::NodeSet::of(id);
    begin({.at = {},
           .node = node_.options().self,
           .kind = kind,
           .arg = operation.arg,
           .members = members});
  }

 private:
  NotebookPorts& ports() override { return ports_; }

  Node& node() override { return node_; }

  const Node& node() const override { return node_; }

  scenarios::Application& application() override { return application_; }

  NotebookPorts ports_;
  sim::FrameLines lines_;
  scenarios::Application::Settings settings_;
  Node node_;
  scenarios::Application application_;
  bool has_stamp_ = false;
};

class Core final : public plug::Core {
 public:
  std::array<std::uint16_t, 2> wire_versions() const override {
    return {real::kWireVersionMin, real::kWireVersion};
  }

  void initialise(const plug::Settings& settings, std::shared_ptr<plug::Files> files) override {
    initialise_log(*make_store(settings, std::move(files)), options_of(settings), settings);
  }

  std::unique_ptr<plug::Member> boot(const plug::Settings& settings,
                                     plug::Machine machine) override {
    return std::make_unique<Member>(settings, std::move(machine), stacks_);
  }

  std::unique_ptr<plug::NodeFactory> node_factory(std::uint8_t members) override {
    return std::make_unique<NodeFactory<WorldPorts>>(members);
  }

 private:
  StackPool stacks_;
};

}  // namespace
}  // namespace holdfast::plugged

extern "C" __attribute__((visibility("default"))) holdfast::plug::Core* holdfast_plug_core() {
  return new holdfast::plugged::Core;
}
