#pragma once

// The calls and commands that must work once all faults have ended.  Without them, a cluster that
// refuses everything would satisfy most judges of what clients are told.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "properties/facts/judge.h"
#include "scenarios/cluster/client_calls.h"
#include "scenarios/cluster/operator.h"
#include "scenarios/cluster/rpc_client.h"

namespace holdfast::scenarios {

// A description of the failure, or "", and the property that is violated if that never changes.
struct LastFailure {
  std::string text;
  const properties::PropertyInfo* property = &properties::kProgress;
  // If true, the step that has failed gets no further attempt.
  bool is_final = false;
};

class LastCommands {
 public:
  LastCommands(ClientCalls& calls, RpcClient& rpc, Operator& the_operator)
      : calls_(calls),
        rpc_(rpc),
        operator_(the_operator) {}

  // Runs the steps until one fails; the next call goes on with that step.  One step adds `newcomer`
  // as a member, unless that is 0.  Blocks the calling fiber.
  LastFailure run(NodeId newcomer);

  std::size_t steps_passed() const { return step_; }

 private:
  LastFailure change_settings();
  LastFailure write_natively();
  LastFailure use_rpc();
  LastFailure read_by_rpc();
  LastFailure send_bad_request();
  LastFailure hand_over();
  LastFailure ask_without_retries();
  LastFailure compare_status();
  LastFailure ask_status_without_member();
  LastFailure compare_retention();
  LastFailure release_holds();
  LastFailure limit_size();
  LastFailure back_up_slowly();
  LastFailure back_up_without_member();
  LastFailure limit_age();
  LastFailure renumber_all();
  LastFailure exchange_addresses();
  LastFailure write_by_seed();
  LastFailure repeat_old_append();
  LastFailure contest_hold();
  LastFailure revoke_visitor();
  LastFailure find_reader();
  LastFailure fill_holds();
  LastFailure call_late_members();
  void let_retention_work(Duration time);
  LastFailure await_truncation(std::uint64_t bytes_min, std::uint64_t bytes_max);

  LastFailure failed_command() const { return {operator_.last_failure()}; }

  NodeId any_of(sim::NodeSet machines);
  // Returns 0 if no member coordinates.
  NodeId coordinator() const;
  NodeId await_coordinator();
  // The members and listeners that have adopted the latest list.
  sim::NodeSet current_machines() const;

  ClientCalls& calls_;
  RpcClient& rpc_;
  Operator& operator_;
  NodeId newcomer_;
  std::size_t step_ = 0;
  // Decides which of the longer steps this run takes.
  std::optional<std::uint64_t> choice_;
  bool has_renumbered_ = false;
  sim::NodeSet exchanged_;
  // The bytes that limit_size() has appended.
  std::uint64_t appended_bytes_ = 0;
};

}  // namespace holdfast::scenarios
