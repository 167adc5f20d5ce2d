#pragma once

// The operator of a simulated service.  It upgrades the machines one by one, goes back to the
// earlier release, finishes the upgrade, asks for snapshots, and causes the mishaps of programs.h.
// A plan names these actions as calls that begin with `holdfast_`.

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "scenarios/subjects/services/client_session.h"
#include "scenarios/subjects/services/programs.h"

namespace holdfast::testing {

inline constexpr std::string_view kOneMember = "query_holds_one_member";
inline constexpr std::string_view kKeepsReserve = "snapshot_keeps_reserve";

// Installs the later or the earlier release at the operation's node, and restarts it.
inline constexpr std::string_view kUpgradeCall = "holdfast_upgrade";
inline constexpr std::string_view kGoBackCall = "holdfast_go_back";
// These run the commands `holdfast upgrade --finish` and `holdfast service snapshot`.  If the
// operation's `arg` is even, the second gets `--accept` with the operation's node.
inline constexpr std::string_view kFinishCall = "holdfast_finish";
inline constexpr std::string_view kSnapshotNowCall = "holdfast_snapshot";
// These cause the mishaps of programs.h.  The operation's `arg` picks the variant.
inline constexpr std::string_view kFlawCall = "holdfast_flaw";
inline constexpr std::string_view kPoisonCall = "holdfast_poison";
inline constexpr std::string_view kStrangerCall = "holdfast_stranger";
inline constexpr std::string_view kPlainCall = "holdfast_plain";
// A client watches the number of commands for a while.
inline constexpr std::string_view kWatchCall = "holdfast_watch";
// A consumer follows the feed, if the class has dump().
inline constexpr std::string_view kConsumeCall = "holdfast_consume";
// These three are experiments: checks that need a healthy cluster, and so are postponed until the
// faults have ended.
inline constexpr std::string_view kLastWatchCall = "holdfast_last_watch";
inline constexpr std::string_view kSlowQueryCall = "holdfast_slow_query";
inline constexpr std::string_view kTightDiskCall = "holdfast_tight_disk";

inline constexpr std::array kOperatorCalls{kUpgradeCall,
                                           kGoBackCall,
                                           kFinishCall,
                                           kSnapshotNowCall,
                                           kFlawCall,
                                           kPoisonCall,
                                           kStrangerCall,
                                           kPlainCall,
                                           kWatchCall,
                                           kConsumeCall,
                                           kLastWatchCall,
                                           kSlowQueryCall,
                                           kTightDiskCall};

class ServiceOperator {
 public:
  struct Run {
    const ServiceDefinition& service;
    const scenarios::ClusterOptions& options;
    ClientRecords& records;
    Programs& programs;
    // Starts a client.  The run does not end until that client has finished.
    std::function<void(const scenarios::Operation&, std::function<void(ClientSession&)>)> start;
    // Returns 0 if no machine coordinates.
    std::function<NodeId()> coordinator;
  };

  explicit ServiceOperator(Run run) : run_(std::move(run)) {}

  void perform(const scenarios::Operation& operation);

  // Does what `holdfast status` advises for a machine that is suspended.
  void repair();

  // Starts the next experiment.  Returns false if none is left.  Requires: no fault is left, and
  // all machines answer.
  bool experiment();

 private:
  void tell(const std::string& text) const;
  void restart(NodeId id, const std::string& how) const;
  void plant_flaw(const scenarios::Operation& operation) const;
  void finish(scenarios::ClientCalls& calls) const;
  protocol_client::ClientResult<protocol_client::MemberStatus> snapshot(
      scenarios::ClientCalls& calls, std::optional<NodeId> accepted) const;
  void watch_last(ClientSession& session, const scenarios::Operation& operation) const;
  void ask_slowly(scenarios::ClientCalls& calls, NodeId first) const;
  void tighten_disk(scenarios::ClientCalls& calls) const;

  const Run run_;
  std::vector<scenarios::Operation> experiments_;
  bool has_erred_ = false;
};

}  // namespace holdfast::testing
