#pragma once

// Lets the current model checker run the members of the earlier release.  It wraps that release's
// own model-checker nodes in the release-independent interfaces of plug.h.  Names in namespace
// `holdfast` and headers in angle brackets refer to that release.  Include this header in exactly
// one translation unit, because it includes a source file.

#include <memory>
#include <string>
#include <vector>

#include <scenarios/explore/log_node_factory.h>

#include "scenarios/releases/adapter/world_ports.h"

namespace holdfast::scenarios {

// Replaces the release's FileStore, which replayed counterexamples on LevelDB.  FileStore depends
// on the release's simulator, and the plug-in never uses it.
class NoFileStore final : public ExploredStore {
 public:
  NoFileStore(const explore::Image&, KeptFiles&) { HOLDFAST_UNREACHABLE("no files are kept"); }

  void refuse_next(bool) override {}

  std::vector<explore::Image> survivors() const override { return {}; }

  void add_state(StateHash&) const override {}

  StoreResult<Restored> open() override { return {}; }

  StoreResult<void> write(const WriteBatch&) override { return {}; }

  StoreResult<std::vector<Action>> read(Position, Position, std::size_t) override { return {}; }

  StoreResult<std::size_t> erase_below(Position, std::size_t) override { return {}; }
};

}  // namespace holdfast::scenarios

#define FileStore NoFileStore  // NOLINT(readability-identifier-naming): replaces a class
#include <scenarios/explore/log_node_factory.cc>  // NOLINT(bugprone-suspicious-include): see above
#undef FileStore

namespace holdfast::plugged {

class Actor final : public plug::Actor {
 public:
  Actor(const scenarios::LogNodeFactory& node_factory,
        explore::Node node,
        std::uint32_t life,
        plug::Ports& world,
        const explore::Image& image)
      : ports_(world),
        actor_(node_factory.boot(node, life, ports_.all(), image)) {}

  void start() override { actor_->start(); }

  void on_frame(const plug::Bytes& frame) override { actor_->on_frame(frame); }

  void on_alarm() override { actor_->on_alarm(); }

  void watch_states() override { actor_->watch_states(); }

  void begin_step(const plug::StateName& input) override {
    actor_->begin_step({.high = input[0], .low = input[1]});
  }

  plug::StateName state_name() const override {
    const StateName name = actor_->state_name();
    return {name.high, name.low};
  }

  bool deaf_to(const plug::Bytes& frame, std::uint8_t losses) const override {
    return actor_->deaf_to(frame, static_cast<explore::Losses>(losses));
  }

  void perform(std::uint8_t kind, std::uint8_t serial) override { actor_->perform({kind, serial}); }

  bool hears() const override { return actor_->hears(); }

  std::uint16_t asks() const override { return actor_->asks(); }

  void break_disk(bool done) override { actor_->break_disk(done); }

  bool ended() const override { return actor_->ended(); }

  std::vector<std::string> survivors() const override { return actor_->survivors(); }

 private:
  WorldPorts ports_;
  const std::unique_ptr<explore::Actor> actor_;
};

class NodeFactory final : public plug::NodeFactory {
 public:
  explicit NodeFactory(const scenarios::LogNodeFactoryOptions& options) : node_factory_(options) {}

  std::string first_image(std::uint32_t node) const override {
    return node_factory_.first_image(node);
  }

  std::unique_ptr<plug::Actor> boot(std::uint32_t node,
                                    std::uint32_t life,
                                    plug::Ports& ports,
                                    const std::string& image) const override {
    return std::make_unique<Actor>(node_factory_, node, life, ports, image);
  }

 private:
  const scenarios::LogNodeFactory node_factory_;
};

}  // namespace holdfast::plugged
