#include "protocol/client/health_summary.h"

#include <algorithm>
#include <vector>

#include "protocol/env/check.h"

#include "protocol/client/health.h"

namespace holdfast::protocol_client {
namespace {

using Level = HealthSummary::Level;
using Ids = std::vector<NodeId>;

// Sorts the members by their state.  Each member is in exactly one of the lists from `voting` to
// `empty`.
struct Groups {
  Ids voting;
  // These members answer the coordinator, but not the caller.
  Ids hidden;
  Ids down;
  Ids starting;
  Ids stalled;
  Ids cut_off;
  Ids recovering;
  Ids empty;
  // The starting members that repair their directories.
  Ids repairing;
  // The empty or recovering members whose votes a repair could not save.
  Ids damaged;
  Ids low;
  Ids coordinators;
  bool refuses = false;
  // True if so many members are empty or recover that the rest is no quorum.
  bool is_quorum_lost = false;
  // True if damage has destroyed positions of a member.
  bool has_lost = false;
  // True if a voting member has heard of a coordinator lately, or has just started.
  bool is_in_touch = false;
  // True if each voting member is connected to a quorum.
  bool are_connected = true;
};

bool is_heard_by_coordinator(NodeId member, const std::vector<const MemberStatus*>& answers) {
  return std::ranges::any_of(answers, [member](const MemberStatus* status) {
    return status->role == MemberRole::kCoordinator &&
           std::ranges::count(status->links, member, &LinkStatus::to) != 0 &&
           std::ranges::count(status->unheard, member) == 0;
  });
}

Groups groups_of(std::span<const SeenMember> members) {
  Groups groups;
  std::vector<const MemberStatus*> answers;
  for (const SeenMember& member : members)
    if (member.status) answers.push_back(&*member.status);
  const Ids cut_off = cut_off_among(answers);
  for (const auto& [id, status, is_starting, trouble, is_repairing] : members) {
    if (is_repairing) groups.repairing.push_back(id);
    if (!status) {
      const bool votes = !is_starting && is_heard_by_coordinator(id, answers);
      (votes ? groups.hidden : is_starting ? groups.starting : groups.down).push_back(id);
      continue;
    }
    if (status->disk && status->disk->silent != Duration()) {
      groups.stalled.push_back(id);
    } else if (status->status == Status::kVoting) {
      (std::ranges::count(cut_off, id) != 0 ? groups.cut_off : groups.voting).push_back(id);
    } else {
      (status->status == Status::kRecovering ? groups.recovering : groups.empty).push_back(id);
      if (status->is_repairing) groups.damaged.push_back(id);
    }
    if (status->disk && status->disk->wanted_bytes) groups.low.push_back(id);
    if (status->role == MemberRole::kCoordinator) groups.coordinators.push_back(id);
    if (status->status == Status::kVoting && status->connected < members.size() / 2)
      groups.are_connected = false;
    groups.is_in_touch |= status->status == Status::kVoting && !status->out_of_touch;
    groups.refuses |= status->refuses_appends;
    groups.has_lost |= status->lost > 0;
  }
  groups.is_quorum_lost =
      members.size() - groups.empty.size() - groups.recovering.size() <= members.size() / 2;
  return groups;
}

// Returns a text such as "member 2" or "members 1, 2 and 3".
std::string named(const Ids& ids) {
  std::string text = ids.size() == 1 ? "member " : "members ";
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (i > 0) text += i + 1 == ids.size() ? " and " : ", ";
    text += std::to_string(int{ids[i].value});
  }
  return text;
}

std::string disks_are_full(const Ids& ids) {
  if (ids.empty()) return "no member has space";
  return ids.size() == 1 ? "the disk of " + named(ids) + " is nearly full"
                         : "the disks of " + named(ids) + " are nearly full";
}

constexpr const char* kMakeSpace =
    "Free space there, or delete old entries for good with `holdfast truncate --to POSITION`.";

std::string step_for_endless_repair(const Groups& groups) {
  const bool lacks_disks = groups.empty.size() + groups.recovering.size() > groups.damaged.size();
  return "The repair cannot end: damage has destroyed the votes of " + named(groups.damaged) +
         ", and a recovery needs a majority that has its votes. The intact entries are still "
         "there. " +
         (lacks_disks ? "Bring back a disk that another member has lost, or rescue" : "Rescue") +
         " the log: see docs/operate/disasters.md, A majority is lost.";
}

// Returns the advice about the members that cast no votes.  Requires: there is such a member.
std::string step_for_absent(const Groups& groups, bool has_quorum) {
  if (groups.is_quorum_lost && !groups.damaged.empty()) return step_for_endless_repair(groups);
  if (!groups.repairing.empty()) {
    return "Wait for the repair at " + named(groups.repairing) + ", and stop no other member." +
           (groups.down.empty() ? "" : " Start " + named(groups.down) + ", or repair the network.");
  }
  if (!groups.down.empty()) {
    const std::string start = "Start " + named(groups.down) + ", or repair the network. ";
    if (has_quorum) return start + "To replace a lost machine, see `holdfast new-member --help`.";
    return start + "If most disks are lost for good, see `holdfast rescue --help`.";
  }
  if (!groups.stalled.empty())
    return "Check the disk and the kernel's log of " + named(groups.stalled) + ".";
  if (!groups.cut_off.empty()) {
    return "The coordinator gets no answer from " + named(groups.cut_off) +
           ". Check the network between them, and the addresses in `holdfast member list`.";
  }
  if (!groups.starting.empty())
    return "Wait for " + named(groups.starting) + " to finish starting, and stop no other member.";
  if (groups.voting.empty() && groups.recovering.empty()) {
    return "If this cluster is new, run `holdfast apply` with its folder. Without a folder, stop "
           "each member, run `holdfast init` there, and start it again. If the cluster is not "
           "new, its disks are lost: restore a backup.";
  }
  Ids waiting = groups.recovering;
  waiting.insert(waiting.end(), groups.empty.begin(), groups.empty.end());
  if (has_quorum) return "Wait for " + named(waiting) + " to recover, and stop no other member.";
  return "Too many disks are lost for " + named(waiting) +
         " to recover. Bring an original disk back, or see `holdfast rescue --help`.";
}

// True if the two members vote in different logs, each of which has a coordinator.
bool write_different_logs(const SeenMember& one, const SeenMember& other) {
  const auto is_led = [](const SeenMember& member) {
    return member.status && member.status->status == Status::kVoting && member.status->coordinator;
  };
  if (one.id == other.id || !is_led(one) || !is_led(other)) return false;
  const bool are_rivals =
      one.trouble == CoordinatorTrouble::kHasRival && other.trouble == one.trouble;
  return are_rivals || one.status->founding.contradicts(other.status->founding);
}

std::optional<HealthSummary> summary_of_trouble(const SeenMember& member) {
  const std::string name = named({member.id});
  switch (member.trouble) {
    case CoordinatorTrouble::kNone:
    case CoordinatorTrouble::kHasRival:
      return std::nullopt;
    case CoordinatorTrouble::kUnreachable:
      return HealthSummary{
          Level::kStopped,
          "Appends from here do not work: " + name +
              " coordinates, but its client address does not answer.",
          "Run `holdfast hand-over`. Then check the firewall, the client address and the "
          "certificate of " +
              name + "."};
    case CoordinatorTrouble::kOverloaded:
      return HealthSummary{
          Level::kRefused,
          "Appends are refused: " + name + " coordinates, and has too many requests in progress.",
          "Reduce the load. If the requests do not end, read the log of " + name + "."};
    case CoordinatorTrouble::kStuck:
      return HealthSummary{
          Level::kStopped,
          "Appends do not work: " + name + " coordinates, but no quorum confirms its writes.",
          "Look for a slow disk or link."};
  }
  HOLDFAST_UNREACHABLE("trouble of a coordinator");
}

// Returns a summary if the configured addresses lead to two different clusters, or if a coordinator
// has a fault.  These causes are checked first, because a summary based on the number of voting
// members would hide them or give a wrong reason.
std::optional<HealthSummary> summary_of_coordinators(std::span<const SeenMember> members) {
  for (const SeenMember& one : members) {
    for (const SeenMember& other : members) {
      if (!write_different_logs(one, other)) continue;
      return HealthSummary{
          Level::kRefused,
          "Appends are not safe: the client addresses of " + named({one.id, other.id}) +
              " lead to two clusters with the same id, and both take writes.",
          "Stop the writers. Correct the addresses, or stop the cluster that you do not want."};
    }
  }
  for (const SeenMember& member : members)
    if (auto summary = summary_of_trouble(member)) return summary;
  return std::nullopt;
}

std::optional<HealthSummary> summary_of_refusal(const MemberStatus& status) {
  if (status.status != Status::kVoting || status.refuses_clients.empty()) return std::nullopt;
  const bool coordinates = status.role == MemberRole::kCoordinator;
  return HealthSummary{
      coordinates ? Level::kRefused : Level::kAtRisk,
      (coordinates ? "Appends are refused: " : "Appends may fail: ") + named({status.member}) +
          (passes_over_lost(status) ? " lacks recent entries." : " refuses all clients."),
      "It says: " + status.refuses_clients + "."};
}

// Returns the summary for a member that refuses all clients, preferably the coordinator.
std::optional<HealthSummary> summary_of_refusals(std::span<const SeenMember> members) {
  std::optional<HealthSummary> found;
  for (const SeenMember& member : members) {
    auto summary = member.status ? summary_of_refusal(*member.status) : std::nullopt;
    if (summary && (!found || summary->level == Level::kRefused)) found = std::move(summary);
  }
  return found;
}

HealthSummary summary_without_coordinator(const Groups& groups) {
  // While members are cut off from each other, damage is not reported as the cause: the entries
  // that one member has lost may be on another that it cannot reach.
  const bool is_cut = groups.down.empty() && !groups.are_connected;
  if (groups.has_lost && !groups.is_in_touch && !is_cut) {
    return {Level::kStopped,
            "Appends do not work: damage has destroyed entries, which the running members lack.",
            groups.down.empty() ? "No member has these entries. Start the listeners that are down. "
                                  "Rescue the log if none has them: see "
                                  "docs/operate/disasters.md, Damage."
                                : step_for_absent(groups, false)};
  }
  if (groups.is_in_touch) {
    return {Level::kAtRisk,
            "Appends wait: no member that answers coordinates.",
            "An election takes a few seconds. If this lasts, check the links between the members."};
  }
  return {Level::kStopped,
          "Appends do not work: the members run, but elect no coordinator.",
          groups.are_connected
              ? "The members are connected. Look for a link or a disk that is too slow for the "
                "entries, and raise the tunable election_timeout if it has to stay so."
              : "Check the links between the members. If their addresses have changed, switch off "
                "any machine at the old ones, and run `holdfast member move --all`."};
}

// True if the coordinator's disk has stalled and all voters are low on space.  The coordinator then
// keeps its role, and takes appends only until its memory for them is full.
bool has_stalled_without_successor(const Groups& groups) {
  const auto is_in = [](const Ids& ids) {
    return [&ids](NodeId id) { return std::ranges::count(ids, id) != 0; };
  };
  return std::ranges::all_of(groups.coordinators, is_in(groups.stalled)) &&
         std::ranges::all_of(groups.voting, is_in(groups.low));
}

HealthSummary summary_of_log(std::span<const SeenMember> members) {
  if (auto summary = summary_of_coordinators(members)) return std::move(*summary);
  const Groups groups = groups_of(members);
  const std::size_t quorum = members.size() / 2 + 1;
  const std::size_t votes = groups.voting.size() + groups.hidden.size();
  const std::string count = std::to_string(votes) + " of " + std::to_string(members.size()) +
                            (votes == 1 ? " members votes" : " members vote");
  if (groups.down.size() == members.size()) {
    return {
        Level::kStopped,
        "No member answers, so appends from here do not work.",
        "Check that the members run, and that this machine has their addresses and reaches them."};
  }
  if (votes < quorum) {
    return {Level::kStopped,
            "Appends do not work: " + count + ", and " + std::to_string(quorum) + " are needed.",
            step_for_absent(groups, false)};
  }
  if (groups.refuses)
    return {
        Level::kRefused, "Appends are refused: " + disks_are_full(groups.low) + ".", kMakeSpace};
  if (groups.coordinators.empty()) return summary_without_coordinator(groups);
  if (has_stalled_without_successor(groups)) {
    return {Level::kRefused,
            "Appends stop soon, or have stopped: the disk of the coordinator does not answer, "
            "and " +
                disks_are_full(groups.low) + ".",
            "Free space on " + named(groups.voting) + ", and check the disk of " +
                named(groups.coordinators) + "."};
  }
  if (votes < members.size()) {
    return {Level::kAtRisk,
            votes == quorum ? "Appends work; one more failure stops them."
                            : "Appends work, but only " + count + ".",
            step_for_absent(groups, true)};
  }
  if (!groups.low.empty())
    return {Level::kAtRisk, "Appends work, but " + disks_are_full(groups.low) + ".", kMakeSpace};
  if (!groups.hidden.empty()) {
    return {Level::kAtRisk,
            "Appends work, but this client cannot talk to " + named(groups.hidden) + ".",
            "The coordinator can. Check the client address, the certificates and the clocks."};
  }
  // Here all members vote.  If the cluster still cannot survive a failure, it was set up that
  // small, so its level is kWell and not kAtRisk.
  if (votes == quorum) return {Level::kWell, "Appends work; any failure stops them.", ""};
  return {Level::kWell, "Appends work.", ""};
}

HealthSummary summary_of_log(const MemberStatus& own, std::size_t members) {
  constexpr const char* kAsk = "Run `holdfast status`, which asks all members.";
  if (own.status != Status::kVoting)
    return {Level::kAtRisk, "This machine does not vote, and cannot tell if appends work.", kAsk};
  if (auto summary = summary_of_refusal(own)) return std::move(*summary);
  if (own.refuses_appends)
    return {Level::kRefused, "Appends are refused: " + disks_are_full({}) + ".", kMakeSpace};
  if (!own.coordinator)
    return {Level::kStopped, "Appends do not seem to work: no coordinator is known here.", kAsk};
  const std::size_t reached = std::size_t{own.connected} + 1;
  const std::string links = "this member reaches " + std::to_string(own.connected) + " of the " +
                            std::to_string(members - 1) + " others.";
  if (reached < members / 2 + 1)
    return {Level::kStopped, "Appends do not seem to work: " + links, kAsk};
  if (reached < members) return {Level::kAtRisk, "Appends seem to work, but " + links, kAsk};
  if (const std::string trouble = own.disk ? trouble_of(*own.disk) : ""; !trouble.empty())
    return {
        Level::kAtRisk, "Appends may work, but this member is in trouble: " + trouble + ".", kAsk};
  return {Level::kWell, "Appends seem to work.", ""};
}

// Adapts the wording to a service, whose clients submit commands and cannot truncate the log.
HealthSummary for_service(HealthSummary summary) {
  constexpr std::string_view kAppends = "Appends";
  if (summary.answer.starts_with(kAppends)) summary.answer.replace(0, kAppends.size(), "Commands");
  if (summary.next_step == kMakeSpace)
    summary.next_step = "Free space there. The service needs its log, unless a hold keeps more.";
  return summary;
}

}  // namespace

std::string_view name_of(HealthSummary::Level level) {
  switch (level) {
    case Level::kWell:
      return "well";
    case Level::kAtRisk:
      return "at_risk";
    case Level::kRefused:
      return "refused";
    case Level::kStopped:
      return "stopped";
  }
  HOLDFAST_UNREACHABLE("level");
}

HealthSummary health_summary_of(std::span<const SeenMember> members) {
  HealthSummary summary = summary_of_log(members);
  if (auto refusal = summary_of_refusals(members); refusal && refusal->level >= summary.level)
    summary = std::move(*refusal);
  const bool is_of_service = is_log_of_service(members);
  const auto is_ready = [](const SeenMember& member) {
    return member.status && member.status->service && member.status->service->is_ready;
  };
  for (const auto& [id, status, is_starting, trouble, is_repairing] : members) {
    if (summary.level == Level::kStopped || summary.level == Level::kRefused) break;
    if (!status || status->role != MemberRole::kCoordinator) continue;
    if (!is_of_service || (status->service && status->service->is_ready)) continue;
    if (status->service && status->service->is_suspended) {
      return {Level::kRefused,
              "Commands do not work now: " + named({id}) + " coordinates, and is suspended.",
              "See the notices about suspended members."};
    }
    return {
        Level::kRefused,
        "Commands do not work now: " + named({id}) +
            " coordinates, and has no service that is ready.",
        std::ranges::any_of(members, is_ready)
            ? "Run `holdfast hand-over --to MEMBER` for a member whose service is ready, or wait."
            : "No member's service is ready. If that lasts, see `service_slow` in their logs."};
  }
  std::vector<NodeId> differing;
  for (const SeenMember& member : members) {
    if (member.status && member.status->service && member.status->service->differs)
      differing.push_back(member.id);
  }
  if (summary.level == Level::kWell && !differing.empty()) {
    summary = {Level::kAtRisk,
               "Commands work, but the members differ in their answers or states.",
               "Restart no other member; see the notices about " + named(differing) + "."};
  }
  return is_of_service ? for_service(std::move(summary)) : summary;
}

HealthSummary health_summary_alone(const MemberStatus& own, std::size_t members) {
  return own.service ? for_service(summary_of_log(own, members)) : summary_of_log(own, members);
}

}  // namespace holdfast::protocol_client
