#pragma once

// Code shared by the plug-ins of the releases from 0.2.0 on, which have lists of members and a port
// for files.  Names in namespace `holdfast` and headers in angle brackets refer to the release
// whose plug-in includes this file.

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <protocol/fiber/stack_pool.h>
#include <protocol/link/hello.h>
#include <storage/durable_store.h>

#include "scenarios/releases/adapter/files.h"
#include "scenarios/releases/adapter/member.h"
#include "scenarios/releases/adapter/node_factory.h"

namespace holdfast::plugged {

inline NodeOptions listed_options_of(const plug::Settings& settings) {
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

// `options` has the settings that only some releases know.
inline std::shared_ptr<ReplicaStore> make_store(const plug::Settings& settings,
                                                std::shared_ptr<plug::Files> files,
                                                storage::LevelDbOptions options) {
  take(settings, "write_buffer_bytes", options.database.write_buffer_bytes);
  take(settings, "compact_after_erased", options.compact_after_erased);
  take(settings, "compact_after_bytes", options.compact_after_bytes);
  storage::DurableOptions durable;
  take(settings, "log_zeros", durable.log_zeros);
  const auto owner = std::make_shared<OwningStore>(std::move(files));
  owner->store = storage::make_durable_store(owner->files, settings.directory, options, durable);
  return {owner, owner->store.get()};
}

// `Own` says what differs between the releases:
//
//   Ports                            NotebookPorts, or a class derived from it
//   Lines                            the simulated connections of machines that do not vote
//   node_options(settings)           returns the NodeOptions
//   store_options(settings)          returns the `options` for make_store()
//   application_settings(settings)   returns the Application::Settings
//   performs(kind)                   returns true if the application has this operation
//   initialise(store, settings)      calls initialise_log()
//   checker_options(members)         returns the LogNodeFactoryOptions
template <typename Own>
class ListedMemberProcess final : public BasicMember {
 public:
  ListedMemberProcess(const plug::Settings& settings, plug::Machine machine, StackPool& stacks)
      : ports_(machine.ports, machine.notebook),
        lines_(
            ports_, NodeId{settings.self}, static_cast<std::uint64_t>(settings.numbers.at("life"))),
        settings_(Own::application_settings(settings)),
        node_(Own::node_options(settings),
              {ports_, ports_, ports_, ports_, ports_, &lines_},
              make_store(settings, std::move(machine.files), Own::store_options(settings)),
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
      if (!Own::Lines::carries(frame)) return node_.on_frame(frame);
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
      for (const auto line : lines_.cut(NodeId{member}))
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
    if (!Own::performs(kind)) return;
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

  typename Own::Ports ports_;
  typename Own::Lines lines_;
  scenarios::Application::Settings settings_;
  Node node_;
  scenarios::Application application_;
  bool has_stamp_ = false;
};

template <typename Own>
class ListedCore final : public plug::Core {
 public:
  std::array<std::uint16_t, 2> wire_versions() const override {
    return {real::kWireVersionMin, real::kWireVersion};
  }

  void initialise(const plug::Settings& settings, std::shared_ptr<plug::Files> files) override {
    Own::initialise(*make_store(settings, std::move(files), Own::store_options(settings)),
                    settings);
  }

  std::unique_ptr<plug::Member> boot(const plug::Settings& settings,
                                     plug::Machine machine) override {
    return std::make_unique<ListedMemberProcess<Own>>(settings, std::move(machine), stacks_);
  }

  std::unique_ptr<plug::NodeFactory> node_factory(std::uint8_t members) override {
    return std::make_unique<NodeFactory<WorldPorts>>(Own::checker_options(members));
  }

 private:
  StackPool stacks_;
};

}  // namespace holdfast::plugged
