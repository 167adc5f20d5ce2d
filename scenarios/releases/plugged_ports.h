#pragma once

#include <utility>

#include "protocol/env/process.h"

#include "scenarios/releases/plug.h"

namespace holdfast::scenarios {

// Presents the clock, network, disk, randomness and tracer of a simulated node through the
// interface of plug.h, for a plug-in (a shared library) that contains an earlier release of
// holdfast.
class PluggedPorts final : public plug::Ports {
 public:
  explicit PluggedPorts(const holdfast::Ports& ports) : ports_(ports) {}

  std::int64_t now() const override { return ports_.clock.now().ns(); }

  void set_alarm(std::int64_t at) override { ports_.clock.set_alarm(Instant::at(at)); }

  void send(std::uint8_t to, Frame frame) override {
    ports_.network.send(NodeId{to}, std::move(frame));
  }

  void submit(std::uint8_t lane, Disk::Job job, Disk::Done done) override {
    ports_.disk.submit(static_cast<Lane>(lane), std::move(job), std::move(done));
  }

  std::uint64_t draw(std::uint8_t stream) override {
    return ports_.random.draw(static_cast<RandomStream>(stream));
  }

  void record(std::uint16_t kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override {
    ports_.tracer.record(static_cast<EventKind>(kind), words, bytes);
  }

 private:
  const holdfast::Ports ports_;
};

}  // namespace holdfast::scenarios
