// Runs a member of the earlier release in the simulator, with that release's test application.
// This file also has the plug-in's entry point.  In this folder, names in `holdfast` and headers in
// angle brackets are those of that release.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <protocol/env/hash.h>
#include <protocol/fiber/stack_pool.h>
#include <protocol/link/hello.h>
#include <protocol/node.h>
#include <scenarios/cluster/application.h>
#include <sim/network/sim_non_voter_network.h>
#include <storage/durable_store.h>
#include <storage/repair/repairing_store.h>

#include "scenarios/releases/adapter/files.h"
#include "scenarios/releases/adapter/node_factory.h"
#include "scenarios/releases/adapter/notebook_ports.h"

// The release's application needs this function for the text of a failed check.  It is defined
// here, because the release's own definition would pull in most of that release's simulator.
std::string holdfast::scenarios::to_string(const scenarios::Operation& operation) {
  return "operation of kind " + std::to_string(static_cast<int>(operation.kind));
}

namespace holdfast::plugged {
namespace {

using Lines = sim::SimNonVoterNetwork;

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

NodeOptions node_options(const plug::Settings& settings) {
  NodeOptions options;
  options.cluster = settings.cluster;
  options.log = settings.log;
  options.self = NodeId{settings.self};
  options.membership = Membership(ids_of(settings.members));
  options.preference = ids_of(settings.preference);
  options.address = settings.address;
  options.contacts = settings.contacts;
  take(settings, "auto_initialise", options.auto_initialise);
  take(settings, "elections", options.elections);
  take(settings, "comparisons", options.comparisons);
  take(settings, "newcomer", options.newcomer);
  take(settings, "first_format", options.first_format);
  for (const NodeOptions::Setting& setting : NodeOptions::settings())
    setting.set(options, settings.numbers.at(std::string(setting.name)));
  return options;
}

scenarios::Application::Settings application_settings(
    const plug::Settings& settings, std::function<bool(std::uint8_t)> is_newcomer) {
  scenarios::Application::Settings application{
      .patience = Duration::nanoseconds(settings.numbers.at("clients.patience")),
      .is_newcomer = [ask = std::move(is_newcomer)](NodeId id) { return ask(id.value); }};
  take(settings, "clients.entry_bytes_max", application.entry_bytes_max);
  take(settings, "clients.careless", application.careless);
  take(settings, "clients.gives_times", application.gives_times);
  return application;
}

// Keeps a store and its files alive together, because disk jobs can still use them after the member
// has ended.
struct OwningStore {
  explicit OwningStore(std::shared_ptr<plug::Files> its) : files(std::move(its)) {}

  WorldFiles files;
  std::shared_ptr<ReplicaStore> store;
};

std::shared_ptr<ReplicaStore> make_store(const plug::Settings& settings,
                                         std::shared_ptr<plug::Files> files) {
  // With `verifies_at_start`, the earlier release also checks the summaries of the store's contents
  // that the current code has written.
  storage::LevelDbOptions options{.verifies_at_start = true};
  take(settings, "write_buffer_bytes", options.database.write_buffer_bytes);
  take(settings, "compact_after_erased", options.compact_after_erased);
  take(settings, "compact_after_bytes", options.compact_after_bytes);
  take(settings, "run_bytes", options.run_bytes);
  take(settings, "summary_bytes", options.summary_bytes);
  take(settings, "key_positions", options.key_positions);
  storage::DurableOptions durable;
  take(settings, "log_zeros", durable.log_zeros);
  const auto owner = std::make_shared<OwningStore>(std::move(files));
  owner->store = std::make_shared<storage::RepairingStore>(
      owner->files, settings.directory, options, durable, storage::RepairOptions{});
  return {owner, owner->store.get()};
}

class Member final : public plug::Member {
 public:
  Member(const plug::Settings& settings, plug::Machine machine, StackPool& stacks)
      : ports_(machine.ports, machine.notebook),
        lines_(
            ports_, NodeId{settings.self}, static_cast<std::uint64_t>(settings.numbers.at("life"))),
        settings_(application_settings(settings, std::move(machine.is_newcomer))),
        node_(node_options(settings),
              {ports_, ports_, ports_, ports_, ports_, &lines_},
              make_store(settings, std::move(machine.files)),
              {.ready = nullptr,
               .stopped = [stopped = std::move(machine.stopped)](const StoreError&) { stopped(); }},
              &stacks),
        application_(node_, ports_.all(), ports_.page(), settings_) {}

  void start() override {
    ports_.step([&] { node_.start(); });
  }

  void on_frame(const plug::Bytes& frame) override {
    ports_.step([&] {
      if (!Lines::carries(frame)) return node_.on_frame(frame);
      if (const auto heard = lines_.hear(frame)) node_.on_line(heard->line, heard->frame);
    });
  }

  void on_alarm() override {
    ports_.step([&] { node_.on_alarm(); });
  }

  void on_disconnect(std::uint8_t member) override {
    ports_.step([&] {
      node_.on_disconnect(NodeId{member});
      for (const auto line : lines_.cut(NodeId{member}))
        node_.on_line_end(line, "the connection ended");
    });
  }

  plug::Standing standing() const override {
    if (!node_.is_ready()) return {};
    const Metadata& metadata = node_.image().metadata();
    return {.ready = true,
            .votes = metadata.status == Status::kVoting,
            .coordinates = node_.coordinating(),
            .is_newcomer = metadata.status == Status::kEmpty && node_.directory() != DirectoryId{},
            .coordinator = node_.coordinator().value_or(NodeId{}).value,
            .list_format = metadata.list ? metadata.list->format : 0,
            .stored_format = metadata.stored_format()};
  }

  std::uint64_t unreadable_frames() const override { return ports_.unreadable_frames(); }

  void set_short_of_space(bool is_short) override {
    ports_.step([&] { node_.set_unfit(is_short); });
  }

  void perform(const plug::Operation& operation) override {
    const auto kind = static_cast<scenarios::OperationKind>(operation.kind);
    sim::NodeSet members;
    for (const NodeId id : ids_of(operation.members))
      members = members | sim::NodeSet::of(id);
    act([&] {
      if (kind == scenarios::OperationKind::kRetry) ports_.borrow_attempts(operation.arg);
      application_.perform(
          {.node = node_.options().self, .kind = kind, .arg = operation.arg, .members = members});
    });
  }

  void finish_upgrade(std::uint32_t format) override {
    spawn([this, format] {
      if (!node_.coordinating() || !store_first_list()) return;
      const auto raise = [format](MemberList& list) {
        list.format = std::max(list.format, std::min(format, kNewestFormat));
        return std::string();
      };
      maybe(node_.change_settings(raise, node_.scheduler().now() + settings_.patience).ok());
    });
  }

  void catch_up_then(std::function<void()> done) override {
    spawn([this, done = std::move(done)] {
      application_.catch_up(settings_.patience);
      done();
    });
  }

  void persist_until_appended(std::function<void()> done) override {
    act([&] { application_.persist_until_appended([done](std::uint64_t) { done(); }); });
  }

 private:
  void act(const std::function<void()>& action) {
    ports_.step([&] { node_.act(action); });
  }

  void spawn(const std::function<void()>& body) {
    act([&] { application_.spawn(body); });
  }

  // Stores the first member list, with the founders' addresses, as the first step of `holdfast
  // upgrade --finish` does.  Returns true if the log has a list afterwards.
  bool store_first_list() {
    if (node_.members().list()) return true;
    std::vector<ListedMember> goal = node_.members().describe().members;
    for (ListedMember& member : goal)
      member.address = Lines::address_of(member.id);
    return node_.change_members(goal, 0, settings_.patience).ok() && node_.members().list();
  }

  NotebookPorts ports_;
  Lines lines_;
  const scenarios::Application::Settings settings_;
  Node node_;
  scenarios::Application application_;
};

class Core final : public plug::Core {
 public:
  std::uint16_t wire_version() const override { return protocol_link::kWireVersion; }

  std::uint32_t newest_format() const override { return kNewestFormat; }

  void initialise(const plug::Settings& settings, std::shared_ptr<plug::Files> files) override {
    const auto store = make_store(settings, std::move(files));
    const auto opened = store->open();
    HOLDFAST_CHECK(opened.has_value(), opened ? std::string() : opened.error().text);
    Position first;
    take(settings, "first_position", first.value);
    const auto random = static_cast<std::uint32_t>(mix(settings.cluster, settings.self));
    const auto written = store->write(initial_batch(node_options(settings), first, random));
    HOLDFAST_CHECK(written.has_value(), written ? std::string() : written.error().text);
  }

  std::unique_ptr<plug::Member> boot(const plug::Settings& settings,
                                     plug::Machine machine) override {
    return std::make_unique<Member>(settings, std::move(machine), stacks_);
  }

  std::unique_ptr<plug::NodeFactory> node_factory(std::uint8_t members) override {
    return std::make_unique<NodeFactory>(
        scenarios::LogNodeFactoryOptions{.members = members, .format = kNewestFormat});
  }

 private:
  StackPool stacks_;
};

}  // namespace
}  // namespace holdfast::plugged

extern "C" __attribute__((visibility("default"))) holdfast::plug::Core* holdfast_plug_core() {
  return new holdfast::plugged::Core;
}
