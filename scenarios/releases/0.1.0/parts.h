#pragma once

// The parts of the plug-in of release 0.1.0.  In this folder, names in `holdfast` and headers in
// angle brackets are those of that release.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <protocol/env/process.h>
#include <protocol/replica_store.h>

#include "scenarios/releases/plug.h"

namespace holdfast::plugged {

// The ports of the release on those of the world.
class WorldPorts : public Clock, public Network, public Disk, public Random, public Tracer {
 public:
  explicit WorldPorts(plug::Ports& world) : world_(world) {}

  Ports all() { return {*this, *this, *this, *this, *this}; }

  plug::Ports& world() { return world_; }

  Instant now() const override { return Instant::at(world_.now()); }

  void set_alarm(Instant at) override { world_.set_alarm(at.ns()); }

  void send(NodeId to, Frame frame) override { world_.send(to.value, std::move(frame)); }

  void submit(Lane lane, Job job, Done done) override {
    world_.submit(static_cast<std::uint8_t>(lane), std::move(job), std::move(done));
  }

  bool sync_directory(const std::string&) override {
    HOLDFAST_UNREACHABLE("the store syncs its directory itself");
  }

  std::uint64_t draw(RandomStream stream) override {
    return world_.draw(static_cast<std::uint8_t>(stream));
  }

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override {
    world_.record(static_cast<std::uint16_t>(kind), words, bytes);
  }

  // Points measure what the seeds reach of today's code.
  void reach(Point) override {}

 private:
  plug::Ports& world_;
};

// While it lives, the system calls of the release find `files` below path().
class Mount {
 public:
  explicit Mount(std::shared_ptr<plug::Files> files);
  ~Mount();

  Mount(const Mount&) = delete;
  Mount& operator=(const Mount&) = delete;

  const std::string& path() const { return path_; }

  plug::Files& files() const { return *files_; }

  // The name that files() has for a path below path().
  std::string within(const std::string& path) const { return path.substr(path_.size()); }

  // The release has met something that it is known to take for damage.
  void note_misleading() { has_misled_ = true; }

  bool has_misled() const { return has_misled_; }

  // The directory had several logs when it was last listed.
  void note_logs(std::size_t count) { has_several_logs_ = count > 1; }

  bool has_several_logs() const { return has_several_logs_; }

 private:
  const std::shared_ptr<plug::Files> files_;
  std::string path_;
  bool has_misled_ = false;
  bool has_several_logs_ = false;
};

// As the daemon of the release makes it.
std::shared_ptr<ReplicaStore> make_store(const plug::Settings& settings,
                                         std::shared_ptr<Mount> mount);

std::unique_ptr<plug::Company> make_company(std::uint8_t members);

}  // namespace holdfast::plugged
