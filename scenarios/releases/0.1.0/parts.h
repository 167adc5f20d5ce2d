#pragma once

// The parts of the plug-in of release 0.1.0.  In this folder, names in `holdfast` and headers in
// angle brackets are those of that release.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <protocol/env/check.h>
#include <protocol/replica_store.h>

#include "scenarios/releases/plug.h"

namespace holdfast::plugged {

// The Disk of this release has one more function.
template <typename Base>
class WithDirectorySync : public Base {
 public:
  using Base::Base;

  bool sync_directory(const std::string&) override {
    HOLDFAST_UNREACHABLE("the store syncs its directory itself");
  }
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

std::unique_ptr<plug::NodeFactory> make_node_factory(std::uint8_t members);

}  // namespace holdfast::plugged
