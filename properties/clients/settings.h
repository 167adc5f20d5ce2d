#pragma once

// This judge checks that the log's settings (its members, their addresses, the retention limits and
// the holds) are what the operator's commands have made them.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/model/member_list.h"

#include "properties/facts/judge.h"

namespace holdfast::properties {

inline constexpr PropertyInfo kSettings{
    .name = "settings",
    .modality = Modality::kAlways,
    .order = Order::kTotal,
    .statement =
        "members, addresses, limits, holds and the format change only as a command has asked; a "
        "command that succeeds has had its effect, one that is refused has none, and no truncation "
        "passes a hold that was confirmed",
    .reference = "docs/internals/default-run.md, The operator",
};

// The reference model is a map from the name of a setting to its value.  Each member list is one
// version of this map, and each command asks for some values.  Events hold only the digest of a
// list, so the code that runs the simulation shows this judge the lists and the commands.
//
// The judge does not apply to runs without simulated clients.  A command with an unknown outcome
// may take effect at any later time, and more than once.
class SettingsJudge : public Judge {
 public:
  // A setting that is not in the map has the value "", which means that it is not set.
  using Values = std::map<std::string, std::string>;

  // Each of these functions returns one setting with its value.  Empty addresses, a limit of 0 and
  // a hold without a position mean that the setting is not set.
  static Values::value_type member(NodeId id,
                                   const std::string& address = "",
                                   const std::string& client_address = "");
  static Values::value_type roles(const RoleTable& table);
  static Values::value_type revocation(const std::string& key, bool is_revoked);
  static Values::value_type age_limit(std::uint64_t ms);
  static Values::value_type size_limit(std::uint64_t bytes);
  static Values::value_type hold(const std::string& name, std::optional<Position> from);
  static Values::value_type format(std::uint32_t number);
  // A command that may give up a change of the members asks for this.
  static Values::value_type no_change();

  explicit SettingsJudge(const JudgeContext& context)
      : Judge(kSettings, {EventKind::kBegin}, context) {}

  // These two report that the command with the number `op` begins, and how it has ended.
  void began(std::uint64_t op, Values wanted);
  void ended(std::uint64_t op, Outcome outcome);

  // Reports that the command `op` has read these settings.  Call it just before ended().
  void read(std::uint64_t op, const Retention& retention, const Access& access = {});

  // Reports that the log was restored from a backup, and must begin with the settings of `list`.
  void restored(const MemberList& list);

  // Reports that `node` has adopted `list`.
  void adopted(NodeId node, const MemberList& list);

  void on_event(const Event& e) override;

 private:
  struct Command {
    Values wanted;
    // If the command succeeds, this version of the settings or a later one must have the values in
    // `wanted`.
    std::uint64_t version_min = 0;
  };

  // A change of one setting, and the commands that may have caused it.
  struct Change {
    std::string text;
    std::set<std::uint64_t> commands;
  };

  void explain(NodeId node, const Values& before, const Values& after);
  void check_success(std::uint64_t op);
  void check_holds(NodeId node);

  // The commands that may still take effect.
  std::map<std::uint64_t, Command> commands_;
  std::map<std::uint64_t, Values> versions_;
  MemberList latest_;
  // The highest version of the settings that a successful command has shown to be in force.  A
  // command that begins later must not rely on an older version.
  std::uint64_t version_confirmed_ = 0;
  std::vector<Change> changes_;
  // The holds in `latest_` that a successful command has set or seen.  The log must not be
  // truncated past any of them.
  std::vector<Retention::Hold> confirmed_;
  Position begin_;
};

}  // namespace holdfast::properties
