#pragma once

// The disks that the commands of `first` make.  One run without faults makes them, and every other
// run begins with copies.  That run is the same in each process, so a plan still decides its run.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/disk/file_system.h"

#include "scenarios/subjects/protocols/callers.h"
#include "tools/testing/posix/remote_process.h"

namespace holdfast::posix {

// Unlike a sim::FileSystemImage, this copy keeps attributes, hard links and reserved space.
class DiskCopy {
 public:
  explicit DiskCopy(const sim::FileSystem& disk) { add(disk, ""); }

  // Requires: the disk is new.
  void write_to(sim::FileSystem& disk) const;

 private:
  void add(const sim::FileSystem& disk, const std::string& path);

  // Each directory comes before its entries.  All names of a file share one object.
  std::vector<std::pair<std::string, sim::Entry>> entries_;
  std::map<std::uint64_t, std::shared_ptr<sim::File>> files_by_number_;
  std::uint64_t number_max_ = 0;
};

struct FirstDisks {
  // A node has no copy if its commands have used the network, because the disk might then depend
  // on the state of another machine.  Such a node runs them in each run.
  std::map<NodeId, DiskCopy> copies = {};
  // The time until the last copy was made.  The date of later runs is later by this much, so that
  // no file or certificate comes from the future.
  Duration took = {};
  std::set<std::string> real_files = {};
  // Says which command has failed, if one has.  No run can be played then.
  std::string problem = {};
};

// Watches the run that makes the disks.  It halts each node before its server starts.
class DiskMaker final : public MachineWatcher {
 public:
  // The arguments must outlive this object.
  DiskMaker(const testing::Program& program,
            testing::user::RunRecorder& recorder,
            FirstDisks& disks);

  const testing::user::Servers& servers() const override { return servers_; }

  void on_boot(testing::NodeContext&, BootSettings&) override {}

  bool allows(testing::NodeContext& context, const Message& output) override;

  void on_done(NodeId, const Message&) override {}

 private:
  void end_run();

  testing::user::RunRecorder& recorder_;
  FirstDisks& disks_;
  testing::user::Servers servers_;
  int nodes_left_ = 0;
};

sim::FileSystem& disk_of(testing::NodeContext& context);

}  // namespace holdfast::posix
