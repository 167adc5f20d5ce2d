#pragma once

// Implements the interfaces through which an earlier release of holdfast uses its clock, network,
// disk, randomness and tracer, by forwarding each call to the current simulator.  Names in
// namespace `holdfast` and headers in angle brackets refer to the release that is compiled with
// this file into a plug-in (a shared library).

#include <cstdint>
#include <utility>

#include <protocol/env/process.h>

#include "scenarios/releases/plug.h"

namespace holdfast::plugged {

class WorldPorts : public Clock, public Network, public Disk, public Random, public Tracer {
 public:
  explicit WorldPorts(plug::Ports& world) : world_(world) {}

  Ports all() { return {*this, *this, *this, *this, *this}; }

  // Returns how many frames the release could not decode.
  std::uint64_t unreadable_frames() const { return unreadable_frames_; }

  Instant now() const override { return Instant::at(world_.now()); }

  void set_alarm(Instant at) override { world_.set_alarm(at.ns()); }

  void send(NodeId to, Frame frame) override { world_.send(to.value, std::move(frame)); }

  void submit(Lane lane, Job job, Done done) override {
    world_.submit(static_cast<std::uint8_t>(lane), std::move(job), std::move(done));
  }

  std::uint64_t draw(RandomStream stream) override {
    return world_.draw(static_cast<std::uint8_t>(stream));
  }

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override {
    world_.record(static_cast<std::uint16_t>(kind), words, bytes);
  }

  // The release's coverage points (markers on rarely run code paths) are not passed on, because
  // coverage is measured for the current code only.
  void reach(Point point) override { unreadable_frames_ += point == Point::kFrameCorrupt ? 1 : 0; }

 private:
  plug::Ports& world_;
  std::uint64_t unreadable_frames_ = 0;
};

}  // namespace holdfast::plugged
