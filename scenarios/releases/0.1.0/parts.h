#pragma once

// The parts of the plug-in that runs release 0.1.0 in the current simulator.  In this folder, names
// in namespace `holdfast` and headers in angle brackets refer to that release.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <protocol/env/check.h>
#include <protocol/replica_store.h>

#include "scenarios/releases/plug.h"

namespace holdfast::plugged {

// Adds sync_directory() to the class `Base`.  The Disk interface of this release declares that
// function, but nothing calls it in the simulator.
template <typename Base>
class WithDirectorySync : public Base {
 public:
  using Base::Base;

  bool sync_directory(const std::string&) override {
    HOLDFAST_UNREACHABLE("the store syncs its directory itself");
  }
};

// While this object exists, the release's system calls on paths below path() are redirected to the
// simulated `files`.
class Mount {
 public:
  explicit Mount(std::shared_ptr<plug::Files> files);
  ~Mount();

  Mount(const Mount&) = delete;
  Mount& operator=(const Mount&) = delete;

  const std::string& path() const { return path_; }

  plug::Files& files() const { return *files_; }

  // Converts a path below path() to the corresponding path in files().
  std::string within(const std::string& path) const { return path.substr(path_.size()); }

  // Records that the release has run into one of the known bugs that make it wrongly report its
  // data directory as corrupt.
  void note_misleading() { has_misled_ = true; }

  bool has_misled() const { return has_misled_; }

  // Records how many LevelDB log files the latest listing of the directory contained.
  void note_logs(std::size_t count) { has_several_logs_ = count > 1; }

  bool has_several_logs() const { return has_several_logs_; }

 private:
  const std::shared_ptr<plug::Files> files_;
  std::string path_;
  bool has_misled_ = false;
  bool has_several_logs_ = false;
};

// Creates the store in the same way as the daemon of this release does.
std::shared_ptr<ReplicaStore> make_store(const plug::Settings& settings,
                                         std::shared_ptr<Mount> mount);

std::unique_ptr<plug::NodeFactory> make_node_factory(std::uint8_t members);

}  // namespace holdfast::plugged
