#include "real/cli/apply/plan.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/renewal.h"
#include "real/config/changed_keys.h"
#include "real/wire/certificates.h"

namespace holdfast::tools {
namespace {

bool has_member(const ClusterFolder& folder, unsigned id) {
  return std::ranges::any_of(folder.members(),
                             [id](const auto& one) { return one.id.value == id; });
}

bool is_replaced(const Pending& pending, NodeId member) {
  return member != NodeId{} && std::ranges::any_of(pending.joining, [member](const auto& one) {
           return one.second == member.value;
         });
}

// With one or two members, each of them is needed for a quorum.
bool is_too_small(const ClusterFolder& folder) {
  return folder.members().size() < 3;
}

// Describes what changes, with both values, so that an edit on the machine is not lost unseen.
std::string changes_text(const Holder& machine, const MachineReport& report) {
  auto had = real::values_by_key(report.file);
  auto gets = real::values_by_key(machine.config.text);
  const auto shown = [](std::string value) {
    std::erase(value, '\n');
    return value.empty() ? "unset" : value;
  };
  std::set<std::string> changes;
  for (const std::string& key : report.changed_keys) {
    if (real::is_pem_key(key)) {
      changes.insert("certificates");
    } else if (key == "members" || had[key] == gets[key]) {
      changes.insert(key);
    } else {
      changes.insert(fmt::format(
          "{} is {} on the machine, and becomes {}", key, shown(had[key]), shown(gets[key])));
    }
  }
  if (report.file.empty() || changes.empty()) return "";
  return fmt::format(" ({})", fmt::join(changes, "; "));
}

class Planner {
 public:
  Planner(const ClusterFolder& folder, const Sightings& sightings, const ApplyOptions& options)
      : folder_(folder),
        sightings_(sightings),
        options_(options),
        change_(change_of_members(folder, sightings)),
        path_(for_shell(folder.path)) {}

  SetupResult<Plan> run() {
    for (const Holder& holder : folder_.holders) {
      if (const std::string why = contradiction_of(holder); !why.empty())
        return refusal(why + "; nothing was changed");
      if (sightings_.contains(holder.name)) add_machine(holder, sightings_.at(holder.name));
      add_notes(holder);
    }
    if (auto added = add_restarts(); !added) return tl::unexpected(added.error());
    add_members();
    add_access();
    if (folder_.pending.authority != Pending::Stage::kNone) {
      note(
          "a change of the authorities is under way; go on with `holdfast renew-certificates {} "
          "--change-authority`",
          path_);
    }
    return std::move(plan_);
  }

 private:
  template <typename... Parts>
  void step(fmt::format_string<Parts...> text, Parts&&... parts) {
    plan_.lines.push_back(fmt::format(text, std::forward<Parts>(parts)...));
  }

  template <typename... Parts>
  void note(fmt::format_string<Parts...> text, Parts&&... parts) {
    plan_.notes.push_back(fmt::format(text, std::forward<Parts>(parts)...));
  }

  bool founds(const Holder& holder) const {
    return folder_.pending.first_start && holder.is_machine() && holder.config.self->id != NodeId{};
  }

  // After a change of the authorities, no machine answers a copy of the folder from before it.
  bool may_undo_authorities(const Holder& holder) const {
    const Sighting& seen = sightings_.at(holder.name);
    const auto changes = [&](const char* key) {
      return std::ranges::count(seen.report.changed_keys, key) != 0;
    };
    const bool had_tls = real::values_by_key(seen.report.file).contains("tls.authority");
    return !folder_.present && !seen.branch && seen.report.is_running && had_tls &&
           (changes("tls.authority") || changes("tls.client_authority")) && options_.only.empty();
  }

  // Returns a role that was edited in the machine's file, although only the log can change it.
  std::optional<std::string> edited_role(const Holder& holder) const {
    if (!folder_.has_log_roles() || !holder.config.roles) return std::nullopt;
    const MachineReport& report = sightings_.at(holder.name).report;
    RoleTable in_log = folder_.access->roles;
    for (const auto& [role, names] : holder.config.roles->table()) {
      if (!report.file.empty() && names != in_log[role] &&
          std::ranges::contains(report.changed_keys, "roles." + role))
        return role;
    }
    return std::nullopt;
  }

  std::string contradiction_of(const Holder& holder) const {
    if (!sightings_.contains(holder.name))
      return founds(holder) ? "the first start needs all members, also " + holder.name : "";
    if (folder_.is_revoked(holder)) {
      return fmt::format(
          "the key of {0} is revoked; replace that member, or run `holdfast "
          "renew-certificates {1} {0} --new-key`",
          holder.name,
          path_);
    }
    if (may_undo_authorities(holder)) {
      return fmt::format(
          "{0} runs with other authorities than {1} has, which may be an old copy; use the newest "
          "folder or, to replace the machines' authorities, name the machines after {1}",
          holder.name,
          path_);
    }
    if (const auto role = edited_role(holder)) {
      return fmt::format(
          "the file of {0} changes roles.{1}, but the roles are kept in the log; use `holdfast "
          "roles set {1}`, and delete [roles] from the members' files",
          holder.name,
          *role);
    }
    const real::Config::Member& own = holder.config.self->reached;
    for (const real::Config::Member& listed : folder_.members()) {
      if (listed.id != holder.listed_as || listed.address == own.address) continue;
      return fmt::format(
          "{} has the address {}, but the log has {} for member {}; correct the "
          "file, or move the member (docs/operate/maintenance.md)",
          holder.name,
          own.address.text(),
          listed.address.text(),
          listed.id.value);
    }
    const auto joins = folder_.pending.joining.find(holder.name);
    if (joins != folder_.pending.joining.end() && has_member(folder_, joins->second) &&
        holder.listed_as == NodeId{} && std::ranges::count(change_.add, own.address.text()) == 0) {
      return fmt::format(
          "{} cannot replace member {}, because {} on {} has the data of a former member; stop "
          "that member and empty the directory, or delete {}",
          holder.name,
          joins->second,
          holder.config.self->data_directory,
          own.address.host,
          for_shell(folder_.path / holder.name));
    }
    if (joins == folder_.pending.joining.end() || joins->second == 0 || !holder.config.tls ||
        !folder_.present || !has_member(folder_, joins->second) ||
        std::ranges::any_of(folder_.holders, [&](const Holder& one) {
          return one.listed_as.value == joins->second;
        }))
      return "";
    return fmt::format(
        "member {0} has no folder in {1}, so its key cannot be revoked; put that "
        "folder back, or use `holdfast member replace {0} {2}`",
        joins->second,
        path_,
        own.address.text());
  }

  void add_machine(const Holder& machine, const Sighting& seen) {
    using enum MachineReport::Action;
    const MachineReport& report = seen.report;
    for (const std::string& text : report.notes)
      note("{}: {}", machine.name, text);
    if (report.action == kRestart || (options_.restarts && report.is_running))
      return plan_.restarts.push_back(machine.name);
    const std::string& host = machine.config.self->reached.address.host;
    const std::string changes = changes_text(machine, report);
    if (report.action == kStart) {
      starting_.push_back(machine.listed_as == NodeId{} ? machine.config.self->id
                                                        : machine.listed_as);
      const char* const how = founds(machine)       ? ", for the first start of the cluster"
                              : report.cluster == 0 ? ", with an empty directory"
                                                    : "";
      step("start {} on {}{}{}", machine.name, host, how, changes);
    } else if (report.action != kNothing) {
      step("give {} on {} its file, without a restart{}", machine.name, host, changes);
    } else if (founds(machine) || !why_not_in_use(machine, seen.branch).empty() ||
               (machine.listed_as != NodeId{} && !seen.branch->votes)) {
      step("wait for {} on {}, which runs but is not ready", machine.name, host);
    } else {
      return;
    }
    plan_.installs.push_back(machine.name);
  }

  SetupResult<void> add_restarts() {
    std::stable_partition(
        plan_.restarts.begin(), plan_.restarts.end(), [this](const std::string& name) {
          const auto status = folder_.statuses.find((*folder_.find(name))->listed_as);
          return status == folder_.statuses.end() ||
                 status->second.role != real::MemberRole::kCoordinator;
        });
    // A voter may lack a coordinator during an election.  The restart itself waits for one.
    for (const auto& [id, status] : folder_.statuses)
      if (status.status == Status::kVoting) starting_.push_back(id);
    for (const std::string& name : plan_.installs)
      starting_.push_back((*folder_.find(name))->listed_as);
    for (const std::string& name : plan_.restarts) {
      const Holder& machine = **folder_.find(name);
      if (const std::string why = why_no_restart(folder_, machine, starting_); !why.empty())
        return refusal(why + "; nothing was changed");
      starting_.push_back(machine.listed_as);
      step("restart {} on {}{}{}",
           name,
           machine.config.self->reached.address.host,
           changes_text(machine, sightings_.at(name).report),
           is_too_small(folder_) && machine.listed_as != NodeId{}
               ? "; appends pause meanwhile, because the cluster has fewer than three members"
               : "");
    }
    return {};
  }

  void add_members() {
    const std::vector<real::Config::Member> after = members_after(folder_, change_);
    if (!folder_.list.goal.empty() && !folder_.pending.joining.empty())
      step("wait for the change of the members that is under way");
    for (const std::string& address : change_.add)
      step("add the machine at {} as a member", address);
    for (const NodeId id : change_.remove)
      step("remove member {}", id.value);
    if (change_.two && !change_.add.empty())
      note("two members survive no failure; add a third one");
    for (const Holder& holder : folder_.holders) {
      const bool leaves = folder_.pending.leaving.contains(holder.name);
      if (leaves && holder.listed_as != NodeId{} && folder_.list.goal.empty() &&
          std::ranges::count(change_.remove, holder.listed_as) == 0) {
        note("{} stays a member, and gets no new file, until its successor is applied",
             holder.name);
      } else if (leaves) {
        step("stop {} on {} if it can be reached, {}and move its folder into {}",
             holder.name,
             holder.config.self->reached.address.host,
             holder.config.tls ? "revoke its key, " : "",
             (folder_.path / ClusterFolder::kRetired).string());
      } else if ((!holder.is_machine() || sightings_.contains(holder.name)) &&
                 needs_new_addresses(folder_, holder, after)) {
        step("write the members' addresses into the file of {}", holder.name);
      }
    }
    for (const real::Config::Member& member : folder_.members()) {
      if (!folder_.present ||
          std::ranges::count(folder_.holders, member.id, &Holder::listed_as) != 0)
        continue;
      note(
          "member {} at {} has no folder in {}, so it is left alone; copy its file from "
          "/etc/holdfast into a new folder memberN, or run `holdfast member remove`",
          member.id.value,
          member.address.text(),
          path_);
    }
  }

  void add_access() {
    for (const auto& [role, names] : folder_.pending.roles)
      step("give the role {} to {}", role, fmt::to_string(fmt::join(names, ", ")));
    for (const auto& [key, name] : folder_.pending.revoke)
      step("revoke the old key of {}, which then stops working", name);
  }

  void add_notes(const Holder& holder) {
    const std::string own = for_shell(folder_.path / holder.name);
    if (folder_.pending.leaving.contains(holder.name)) return;
    if (folder_.is_revoked(holder))
      return note("{} is revoked; if it is gone for good, delete {}", holder.name, own);
    if (holder.is_machine() && folder_.present && holder.listed_as == NodeId{} &&
        !holder.is_listener() &&
        std::ranges::count(change_.add, holder.config.self->reached.address.text()) == 0) {
      note(
          "{} is no member, and is not added; if it is gone for good, delete {}; else start it, "
          "and run `holdfast member add {}`",
          holder.name,
          own,
          holder.config.self->reached.address.text());
    }
    const auto certificate = holder.certificate();
    if (!certificate) return;
    if (const std::string why = fault_of_certificate(holder); !why.empty())
      note("{}; run `holdfast renew-certificates {} {} --reissue`", why, path_, holder.name);
    const auto names = [&](const auto& role) {
      return role.second.contains(certificate->name) || role.second.contains("*");
    };
    if (!holder.is_machine() && folder_.has_log_roles() &&
        std::ranges::none_of(folder_.access->roles, names) &&
        std::ranges::none_of(folder_.pending.roles, names)) {
      note("{} has no role; run `holdfast roles add ROLE {}`, or revoke it and delete {}",
           holder.name,
           for_shell(certificate->name),
           own);
    }
  }

  std::string fault_of_certificate(const Holder& holder) const {
    const std::string text = pem_texts_of(holder.config)["certificate"];
    PemTexts trusted = pem_texts_of(folder_.model().config);
    const std::string& bundle = trusted[holder.is_machine() ? "authority" : "client_authority"];
    const std::string why = bundle.empty() ? "" : why_refused(text, bundle, holder.bearer());
    if (!why.empty()) return "the machines refuse the certificate of " + holder.name + ": " + why;
    if (!holder.is_machine() || is_for_host(text, host_in_certificate(holder))) return "";
    return "the certificate of " + holder.name + " is not for " + host_in_certificate(holder);
  }

  const ClusterFolder& folder_;
  const Sightings& sightings_;
  const ApplyOptions& options_;
  const real::ChangeMembersRequest change_;
  const std::string path_;
  Plan plan_;
  // The members that vote by the time of the next restart, because apply waits for them.
  std::vector<NodeId> starting_;
};

}  // namespace

SetupResult<Plan> plan_for(const ClusterFolder& folder,
                           const Sightings& sightings,
                           const ApplyOptions& options) {
  return Planner(folder, sightings, options).run();
}

Pending settled(const ClusterFolder& folder) {
  Pending pending = folder.pending;
  for (const auto& [id, status] : folder.statuses)
    if (status.status == Status::kVoting) pending.first_start = false;
  for (const Holder& holder : folder.holders) {
    if (is_replaced(pending, holder.listed_as)) {
      pending.leaving.insert(holder.name);
    } else if (holder.listed_as != NodeId{} && folder.list.goal.empty()) {
      pending.leaving.erase(holder.name);
    }
    // A renewal that was killed may not have replaced the key.
    if (const auto own = holder.certificate(); own && !pending.leaving.contains(holder.name))
      pending.revoke.erase(own->key);
  }
  if (!folder.access) return pending;
  std::erase_if(pending.revoke,
                [&](const auto& key) { return folder.access->revoked.contains(key.first); });
  std::erase_if(pending.joining, [&](const auto& joins) {
    const Holder& machine = **folder.find(joins.first);
    return folder.is_revoked(machine) ||
           (machine.listed_as != NodeId{} && folder.list.goal.empty() &&
            !has_member(folder, joins.second));
  });
  return pending;
}

bool is_wanted(const ClusterFolder& folder,
               const Holder& machine,
               const real::ClientResult<real::Branch>& branch) {
  // A member that is being replaced may be dead, so it is left alone unless no quorum can do
  // without it.
  const bool is_replaced_now =
      is_replaced(folder.pending, folder.present ? machine.listed_as : machine.config.self->id);
  if (is_replaced_now) return is_too_small(folder) || folder.pending.first_start;
  if (folder.pending.leaving.contains(machine.name)) return false;
  if (machine.listed_as != NodeId{}) return true;
  if (folder.is_revoked(machine)) return false;
  if (!folder.present) return true;
  return machine.is_listener() || folder.pending.joining.contains(machine.name) ||
         branch.has_value();
}

real::ChangeMembersRequest change_of_members(const ClusterFolder& folder,
                                             const Sightings& sightings) {
  real::ChangeMembersRequest change;
  for (const auto& [name, replaced] : folder.pending.joining) {
    if (!sightings.contains(name)) continue;
    const Holder& machine = **folder.find(name);
    if (machine.listed_as == NodeId{}) {
      // A machine that has an id, but is not listed, has been removed.
      if (sightings.at(name).report.member != NodeId{} && folder.present &&
          folder.list.goal.empty())
        continue;
      change.add.push_back(machine.config.self->reached.address.text());
    }
    if (has_member(folder, replaced))
      change.remove.push_back(NodeId{static_cast<std::uint8_t>(replaced)});
  }
  change.two = members_after(folder, change).size() == 2;
  return change;
}

std::vector<real::Config::Member> members_after(const ClusterFolder& folder,
                                                const real::ChangeMembersRequest& change) {
  std::vector<real::Config::Member> after;
  for (const real::Config::Member& member : folder.members())
    if (std::ranges::count(change.remove, member.id) == 0) after.push_back(member);
  after.resize(after.size() + change.add.size());
  return after;
}

// Of two addresses, one answers while the other machine is down, or is the holder itself.
bool needs_new_addresses(const ClusterFolder& folder,
                         const Holder& holder,
                         const std::vector<real::Config::Member>& members) {
  const auto is_member = [&](const real::Config::Member& one) {
    // A later machine at the same address has another id, so it refuses calls for the earlier one.
    const auto found = std::ranges::find(members, one.id, &real::Config::Member::id);
    return found != members.end() && found->address == one.address;
  };
  const bool has_left =
      holder.is_machine() && holder.config.self->id != NodeId{} && holder.listed_as == NodeId{};
  return folder.present && !has_left && !folder.is_revoked(holder) &&
         std::ranges::count_if(holder.config.members, is_member) <
             std::min<std::ptrdiff_t>(2, std::ssize(members));
}

std::string why_not_in_use(const Holder& machine, const real::ClientResult<real::Branch>& branch) {
  if (!branch) return "it does not answer: " + branch.error().text;
  if (!machine.config.tls || !branch->files) return "";
  const auto own = real::Certificates::read({machine.config.tls->pems});
  if (!own) return own.error();
  const bool is_same = branch->files->certificate == (*own)->hash_of_own() &&
                       branch->files->authorities == (*own)->hash_of_authorities();
  return is_same ? "" : "it uses other certificates than its folder has";
}

std::string why_no_restart(const ClusterFolder& folder,
                           const Holder& machine,
                           const std::vector<NodeId>& starting) {
  const NodeId own = folder.present ? machine.listed_as : machine.config.self->id;
  const auto status_of = [&](NodeId id) {
    return folder.statuses.contains(id) ? &folder.statuses.at(id) : nullptr;
  };
  if (is_too_small(folder) || (folder.present ? own == NodeId{} : machine.is_listener()) ||
      (status_of(own) != nullptr && status_of(own)->status != Status::kVoting))
    return "";
  std::vector<int> missing;
  for (const real::Config::Member& member : folder.members()) {
    const real::MemberStatus* const status = status_of(member.id);
    const bool votes = status != nullptr && status->status == Status::kVoting &&
                       status->coordinator && !status->out_of_touch;
    if (member.id != own && !votes && std::ranges::count(starting, member.id) == 0)
      missing.push_back(member.id.value);
  }
  if (2 * (folder.members().size() - 1 - missing.size()) > folder.members().size()) return "";
  return fmt::format(
      "{} needs a restart, but the others have no quorum without it; first bring "
      "back member {}",
      machine.name,
      fmt::join(missing, " or "));
}

}  // namespace holdfast::tools
