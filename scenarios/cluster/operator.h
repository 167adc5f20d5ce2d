#pragma once

// The simulated operator, who runs on the clients' machine.  The operator changes members,
// addresses, limits and holds and takes backups with the code of the `holdfast` commands, and
// sometimes mistypes an address or stops waiting.  The commands and their results are recorded as
// trace events, and shown to the judge `settings` (properties/clients/settings.h).

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "protocol/client/member_change.h"

#include "properties/clients/settings.h"
#include "scenarios/backups/backup.h"
#include "scenarios/cluster/client_calls.h"
#include "scenarios/cluster/rpc_client.h"

namespace holdfast::scenarios {

class Operator {
 public:
  // `is_closed` returns true once the run's faults have ended.  The operator then interrupts the
  // commands that are waiting.
  Operator(ClientCalls& calls, RpcClient& rpc, std::function<bool()> is_closed)
      : calls_(calls),
        rpc_(rpc),
        is_closed_(std::move(is_closed)) {}

  // True for the kinds of operations that perform() accepts.
  static bool performs(OperationKind kind);

  // From now on the operator neither gives up nor leaves out a needed flag.
  void be_careful() { is_careful_ = true; }

  // The last command that has failed, with its error.
  const std::string& last_failure() const { return last_failure_; }

  // Call the following functions on a fiber.  They return when the command has ended.  False or
  // nullopt means that it has failed.
  void perform(const Operation& operation);

  // Runs `holdfast upgrade --finish`, unless the run began in the newest format or the command has
  // succeeded before.
  bool finish_upgrade();
  // Sometimes calls finish_upgrade(), so that other commands come both before and after it.
  void consider_finish();

  // Stores roles in the log that give Certificate::kContractor no permission.
  bool revoke_in_log();
  // Revokes the key of `who`, or takes that back.
  bool set_revoked(Certificate who, bool is_revoked);

  // Adds `count` machines, from `first` on.  `replaced` is 0 if no member leaves.
  bool add(NodeId first, std::uint32_t count, NodeId replaced);

  // Gives all machines new addresses and restarts them, unless a machine has got a new address
  // before.
  bool renumber_all();
  // Runs `holdfast member move --all`.  Succeeds only if the `moved` members then have the
  // addresses of the files.
  bool move_all(sim::NodeSet moved);

  void cancel();

  // Sets the hold, or releases it if `from` is absent.  Without `who`, the operator does that, or
  // sometimes a reader by gRPC.
  bool hold(const std::string& name,
            std::optional<Position> from,
            std::optional<Certificate> who = std::nullopt);

  // Sets a random age limit or size limit, or removes one.
  void set_limits();
  // These two set a limit; 0 removes it.
  bool set_age(std::uint64_t seconds);
  bool set_size(std::uint64_t mebibytes);

  std::optional<protocol_client::RetentionReport> show_retention(NodeId first);

  // Returns the new coordinator.
  std::optional<NodeId> hand_over(NodeId to);

  struct BackupTrouble {
    // The backup goes into a pipe whose reader calls this function before it reads.
    std::function<void()> stall;
    // The backup's member stops answering when the backup has begun.
    bool loses_member;
  };

  // Takes a backup, checks it, and checks what a restore makes of it.
  std::optional<Backup> back_up(const BackupTrouble& trouble = {});

 private:
  using Request = protocol_client::ChangeMembersRequest;
  using Values = properties::SettingsJudge::Values;

  properties::SettingsJudge* judge() { return calls_.host().judges.settings(); }

  // `call` gets a client that contacts `first` first, and the number of the command.
  template <typename Call>
  bool command(const std::string& text,
               NodeId first,
               Values wanted,
               const Call& call,
               Certificate who = Certificate::kOperator);
  bool change(const std::string& text, Request request, Values wanted);
  protocol_client::ChangeControl change_control();
  bool change_limits(const std::string& text,
                     protocol_client::RetentionLimits limits,
                     Values wanted);
  bool move(NodeId member, HostName name);
  void renumber(NodeId member);
  void mistype(NodeId machine, std::uint32_t which);
  void steer_listeners(NodeId machine);
  void check(const Backup& backup, Position acknowledged);

  ClientCalls& calls_;
  RpcClient& rpc_;
  const std::function<bool()> is_closed_;
  bool has_finished_ = false;
  bool is_careful_ = false;
  std::string last_failure_;
};

}  // namespace holdfast::scenarios
