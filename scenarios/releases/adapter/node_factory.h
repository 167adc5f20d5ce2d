#pragma once

// Lets the current model checker run the members of an earlier release.  It wraps that release's
// own model-checker nodes in the release-independent interfaces of plug.h.  Names in namespace
// `holdfast` and headers in angle brackets refer to the release whose plug-in includes this file.

#include <memory>
#include <string>
#include <vector>

#if __has_include(<scenarios/explore/log_company.h>)  // Up to release 0.2.0.
#include <scenarios/explore/log_company.h>

namespace holdfast::scenarios {
using LogNodeFactory = LogCompany;
using LogNodeFactoryOptions = LogCompanyOptions;
}  // namespace holdfast::scenarios
#else
#include <scenarios/explore/log_node_factory.h>
#endif

#include "scenarios/releases/adapter/world_ports.h"

namespace holdfast::plugged {

template <typename OwnPorts>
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
  OwnPorts ports_;
  const std::unique_ptr<explore::Actor> actor_;
};

// `OwnPorts` gives a node of the release its clock, network and disk.  It is the class WorldPorts
// (world_ports.h), extended with any further functions that the release's interfaces require.
template <typename OwnPorts>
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
    return std::make_unique<Actor<OwnPorts>>(node_factory_, node, life, ports, image);
  }

 private:
  const scenarios::LogNodeFactory node_factory_;
};

}  // namespace holdfast::plugged
