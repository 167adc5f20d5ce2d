#pragma once

// Reaches one machine of a cluster's folder.  A machine on loopback runs from its file in the
// folder, as a process of this user.  Any other one runs `holdfast install`, by ssh and sudo.

#include <cstdint>
#include <string>

#include "real/cli/machine/installation.h"
#include "real/cli/machine/report.h"
#include "real/config/config.h"

namespace holdfast::tools {

// Every call blocks, prints nothing, and can be broken off and repeated.  An error names the cause
// and the next step, but not the machine.  Its code is kNoAnswer if the machine was not reached, or
// the connection broke; the step may then have been taken.  Texts are not escaped for a terminal.
class Machine {
 public:
  using Outcome = SetupResult<MachineReport>;

  // `config` is what the machine should have, as load_config() or parse_config() returns it.  Its
  // `file` is the machine's file in the folder, but its text may differ from that file.  `program`
  // is the path of a service's program on the machine, or empty.  Requires: config.self is set.
  explicit Machine(real::Config config, std::string program = "");

  const real::Config& config() const { return config_; }

  const std::string& host() const { return config_.self->reached.address.host; }

  bool is_local() const;

  // Says what install() would do, or fails as it would.  Changes nothing.
  Outcome look();

  // Like look(), for a machine that a restore is about to work on.  It accepts the directory of any
  // cluster and an unfinished restore, and reports no action.
  Outcome look(RestoreIds ids);

  // Gives the machine the file, and starts, reloads or restarts it if need be.  It does not wait
  // until the member votes, or has read the file again.
  Outcome install();

  // Like install(), for the first start of a cluster.  The log begins once ALL members have been
  // started in this way.  A machine that has been installed before gets no such permission.
  Outcome found();

  // Stops the machine, also for later reboots, unless it now belongs to another cluster or member.
  // `stored` describes the directory of the file's cluster, even if that is only staged.
  Outcome stop();

  // The steps of a restore.  config() is the machine's file in the new cluster, with
  // cluster.on_trial.  For a machine that the new cluster lacks it is the old file.  Each step
  // fails with kForeign at the directory of a third cluster.

  // Writes the backup beside the data, while the old member runs on.  Only founders need it.
  Outcome stage(RestoreIds ids, const std::string& backup);

  // Stops the machine, sets its data and file aside, and gives it the new ones.  install() then
  // starts it.  Once the file is no longer on trial, a member may come without staged data.
  Outcome swap(RestoreIds ids);

  // Deletes the new cluster's data, staged or swapped in.  An old member that runs is left alone.
  // Fails with kRefused after the commit.
  Outcome discard(RestoreIds ids);

  // Does what discard() does, brings the old file and data back, and starts the old member.
  Outcome put_back(RestoreIds ids);

  // Durably forbids discard() and put_back().  `stored` describes the data that this restore has
  // set aside.
  Outcome commit(RestoreIds ids);

  // Returns the free space that stage() needs for a backup with so many bytes and entries.
  std::uint64_t room_to_stage(std::uint64_t bytes, std::uint64_t entries) const;

 private:
  Outcome ask(InstallRequest request);
  Outcome ask_by_ssh(const InstallRequest& request);

  real::Config config_;
  std::string program_;
  bool needs_sudo_ = false;
};

}  // namespace holdfast::tools
