#pragma once

// The operator of a run with restores.  It takes the steps of `holdfast restore`
// (docs/internals/adr/0014-restored-clusters.md), and decides by the same functions.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/server/restore/succession.h"

#include "scenarios/backups/backup.h"
#include "scenarios/restores/restore_clients.h"

namespace holdfast::scenarios {

class RestoreOperator {
 public:
  // Starts the operator.  The arguments must outlive it, and `site` must not run after its end.
  RestoreOperator(RestoreSite& site, RestoreClients& clients);

  // True once the restores are over, and the last cluster has served every client.
  bool is_done() const { return is_done_; }

  // What the operator waits for.
  const std::string& step() const { return step_; }

  // How often each way of a restore was taken.
  const std::map<std::string, std::uint64_t>& ways() const { return ways_; }

 private:
  using Machine = RestoreSite::Machine;

  struct Taken {
    std::uint64_t cluster = 0;
    Backup backup;
  };

  // One attempt at a restore.
  struct Attempt {
    std::uint64_t cluster = 0;
    // For each name that the operator reaches: the restored directory, and the machine as it was.
    std::map<NodeId, storage::MemoryImage*> staged{};
    std::map<NodeId, Machine> before{};
  };

  void run();
  void change_members(ClientMachine& machine);
  void restore_once();
  Attempt stage(const Backup& backup);
  // Starts some or all of the new machines.  Returns false if the operator takes them for failed.
  bool try_out(const Attempt& attempt);
  bool put_back(const Attempt& attempt);
  void commit(const Attempt& attempt, const Taken& taken, std::optional<std::uint64_t> reported);
  void finish();

  // Tries until the present cluster has given a backup.
  Backup back_up();
  protocol_client::ClusterClient client_of(std::uint64_t cluster);
  // Does RestoreSite::restart() after a while, and waits for it.
  void restart(NodeId name, const std::function<void(Machine&)>& change);
  void rest(std::int64_t ms_max);
  bool happens(std::uint64_t percent);

  RestoreSite& site_;
  RestoreClients& clients_;
  ClientMachine* machine_ = nullptr;
  // The cluster that the operator's folder names, with its earlier ids.
  std::uint64_t cluster_ = RestoreSite::kFirstCluster;
  std::vector<std::uint64_t> earlier_ids_;
  std::uint64_t last_drawn_ = RestoreSite::kFirstCluster;
  std::vector<Taken> backups_;
  bool has_moved_names_ = false;
  bool is_done_ = false;
  std::string step_;
  std::map<std::string, std::uint64_t> ways_;
};

}  // namespace holdfast::scenarios
