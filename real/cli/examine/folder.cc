#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/client/survey.h"

#include "real/cli/examine/findings.h"
#include "real/cli/setup/authority_change.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/renewal.h"
#include "real/cli/setup/restored.h"
#include "real/config/changed_keys.h"

namespace holdfast::tools {
namespace {

using enum Finding::Level;

// Returns true for the keys that `member config --write` sets.  A running machine needs no restart
// when they change, because it takes the member list from the log.
bool follows_from_list(const std::string& key) {
  return key == "members" || key == "member.id";
}

class Comparison {
 public:
  explicit Comparison(const ClusterFolder& folder)
      : folder_(folder),
        path_(for_shell(folder.path)) {}

  Findings run() && {
    if (has_unfinished_restore())
      return {{kProblem,
               "folder",
               "the restore of " + path_ + " is not finished",
               "Unless a later one has taken its place, go on:",
               "  holdfast restore " + path_ + "\n"}};
    if (const auto current = folder_.check_is_current(); !current) {
      return {{kProblem,
               "folder",
               fmt::format("another cluster than that of {} answers at {}",
                           path_,
                           folder_.other_cluster_at->text()),
               "Use the folder of that cluster; after a restore, that is the one which `holdfast "
               "prepare-restore` wrote."}};
    }
    if (!folder_.present)
      return {{kProblem,
               "members",
               "no machine of " + path_ + " answers",
               "Start the members. `holdfast status` says why each does not answer."}};
    find_machines_without_folder();
    compare_lists();
    for (const Holder& holder : folder_.holders) {
      note_replaced_keys(holder);
      if (folder_.is_revoked(holder)) {
        note_revoked(holder);
        continue;
      }
      holder.is_machine() ? compare_machine(holder) : compare_roles(holder);
      if (holder.config.tls && !holder.is_gone) examine_certificate(holder);
    }
    note_open_work();
    if (findings_.empty())
      findings_.push_back({kFine, "folder", path_ + ", the machines and the log agree"});
    return std::move(findings_);
  }

 private:
  void add(const char* topic, std::string text, std::string next_step, std::string commands = "") {
    findings_.push_back(
        {kWarning, topic, std::move(text), std::move(next_step), std::move(commands)});
  }

  std::string path_of(const Holder& holder) const { return for_shell(folder_.path / holder.name); }

  std::string with_config(const std::string& words) const {
    return fmt::format(
        "  holdfast {} --config {}\n", words, for_shell(folder_.model().config.file));
  }

  // `holdfast restore` renames a marker file in each machine's folder from kToPrepare to kPrepared.
  // A remaining kToPrepare alone proves nothing, because it also stays if the machines were
  // restored by hand.  So a restore counts as unfinished only if some other marker has been
  // renamed, or if the old cluster still answers.
  bool has_unfinished_restore() const {
    const auto has = [this](const char* mark) {
      return std::ranges::any_of(folder_.holders,
                                 [mark](const Holder& one) { return one.has_mark(mark); });
    };
    return RestorePlan::read(folder_.path) && has(kToPrepare) &&
           (has(kPrepared) || folder_.other_cluster_at);
  }

  void find_machines_without_folder() {
    const auto note = [this](const std::string& who, const std::string& address, const char* kind) {
      add("folder",
          fmt::format("{} at {} has no folder in {}, so renewals and restores leave it out",
                      who,
                      address,
                      path_),
          fmt::format("Copy its files from /etc/holdfast into a new folder {}/{}N, with a free "
                      "number for N.",
                      path_,
                      kind));
    };
    for (const real::Config::Member& member : folder_.members())
      if (std::ranges::count(folder_.holders, member.id, &Holder::listed_as) == 0)
        note(fmt::format("member {}", member.id.value), member.address.text(), "member");
    const auto options = folder_.model().config.client_options();
    if (!options) return;
    real::Client client(*options);
    const real::Survey found = survey_with_all_listeners(client, folder_.patience);
    for (const real::Survey::Listener& listener : found.listeners) {
      const auto is_it = [&](const Holder& one) {
        return one.is_machine() && one.config.self->reached.address.text() == listener.address;
      };
      if (std::ranges::none_of(folder_.holders, is_it))
        note("the listener", listener.address, "listener");
    }
  }

  bool lists_present_members(const real::Config& config) const {
    return std::ranges::equal(
        config.members, folder_.members(), [](const auto& one, const auto& other) {
          return one.id == other.id && one.address == other.address &&
                 one.client_address == other.client_address;
        });
  }

  void compare_lists() {
    std::string names, files;
    for (const Holder& holder : folder_.holders) {
      if (holder.is_gone || folder_.is_revoked(holder) || lists_present_members(holder.config))
        continue;
      names += (names.empty() ? "" : ", ") + holder.name;
      files += " " + for_shell(holder.config.file);
    }
    if (!names.empty())
      add("members",
          "the files of " + names + " list other members than the log",
          "Update them, and give the clients theirs:",
          with_config("member config --write" + files));
  }

  void note_replaced_keys(const Holder& holder) {
    if (const auto keys = folder_.keys_to_revoke(holder); folder_.access && !keys.empty())
      add("certificate",
          holder.name + " has a new key, but an old one still works",
          "When the new key is in use, revoke the old one:",
          with_config(fmt::format("revoke {}", fmt::join(keys, " "))));
  }

  void note_revoked(const Holder& holder) {
    if (holder.listed_as == NodeId{})
      return add("certificate",
                 holder.name + " is revoked",
                 "If it is gone for good, delete " + path_of(holder) +
                     ". Otherwise give it a new key with `holdfast renew-certificates --new-key`.");
    findings_.push_back(
        {kProblem,
         "certificate",
         fmt::format("{} is revoked, but is still member {}", holder.name, holder.listed_as.value),
         "Replace or remove that member, or give it a new key with `holdfast renew-certificates "
         "--new-key`."});
  }

  void note_absent(const Holder& machine, const real::Failed& failed) {
    if (machine.listed_as != NodeId{})
      return add("machines",
                 machine.name + " cannot be compared: " + failed.text,
                 "Start it, and compare again.");
    const MachineSteps steps = machine.steps_with_key();
    add("machines",
        machine.name + " is no member, and does not answer",
        fmt::format(
            "If it is gone for good, {}delete {}. If it is new, or should run:",
            machine.config.tls ? "run `holdfast revoke " + path_of(machine) + "`, and " : "",
            path_of(machine)),
        steps.copy_folder() + steps.start());
  }

  void compare_machine(const Holder& machine) {
    const auto in_use = folder_.files_at(machine);
    if (!in_use) return note_absent(machine, in_use.error());
    const MachineSteps steps = machine.steps();
    if (machine.listed_as == NodeId{} && !machine.is_listener()) {
      add("members",
          machine.name + " runs as a listener, and is no member",
          fmt::format("If it is new, run `holdfast member add {}`. If it was removed, stop it.",
                      machine.config.self->reached.address.text()));
    }
    auto keys = real::differing_keys(real::hashes_by_key(machine.config.text), in_use->values);
    // A machine of 0.4.0 also reports the paths of its PEM files.
    std::erase_if(keys, real::is_pem_key);
    const bool has_old_list =
        std::erase_if(keys, follows_from_list) != 0 || !lists_present_members(machine.config);
    if (const std::string update =
            steps.edit_configuration("member config --yes --config " + steps.file_on_machine());
        has_old_list && !update.empty())
      add("members",
          "the file on the machine of " + machine.name +
              " lists other members, or other addresses, than the log or the folder",
          "Update it. If that changes nothing, make [[members]] the same in both files:",
          update);
    if (!keys.empty()) {
      add("files",
          fmt::format("the file on the machine of {} differs from {} in {}",
                      machine.name,
                      for_shell(machine.config.file),
                      fmt::join(keys, ", ")),
          "If the machine's file is right, copy it into the folder. If the folder's is right:",
          steps.copy_configuration() + steps.restart());
    }
    std::vector<std::string> pending = in_use->pending;
    std::erase_if(pending, follows_from_list);
    const bool needs_restart = !std::ranges::all_of(pending, real::is_pem_key);
    if (!pending.empty())
      add("files",
          fmt::format("{} runs without the changes of {} in its file",
                      machine.name,
                      fmt::join(pending, ", ")),
          needs_restart ? "Restart it, while all other members vote." : "Make it read the file:",
          needs_restart ? steps.restart() : steps.reload());
    if (uses_other_certificates(machine, *in_use))
      add("certificate",
          machine.name + " uses other certificates than its folder has",
          "Unless they were renewed on the machine, put those of the folder in use:",
          machine.steps_with_key().copy_certificates() + steps.reload());
  }

  void compare_roles(const Holder& client) {
    const auto certificate = client.certificate();
    if (!certificate || !folder_.has_log_roles()) return;
    for (std::size_t role = 0; role < real::kRoleNames.size(); ++role)
      if (real::has_role(folder_.access->roles, static_cast<real::Role>(role), certificate->name))
        return;
    add("roles",
        client.name + " has no role in the log",
        fmt::format(
            "Run `holdfast roles add ROLE {0}`. If the client is gone, run `holdfast revoke "
            "{1}`, and delete {1}.",
            for_shell(certificate->name),
            path_of(client)));
  }

  // Returns false, and notes a problem, if the machines would refuse the holder's certificate.
  bool is_accepted(const Holder& holder) {
    const auto& tls = folder_.model().config.tls;
    if (!tls) return true;
    const std::string why =
        why_refused(holder.config.tls->pems.certificate.read().value_or(""),
                    (holder.is_machine() ? tls->pems.authority : tls->pems.client_authority)
                        .read()
                        .value_or(""),
                    holder.bearer());
    if (why.empty()) return true;
    findings_.push_back(
        {kProblem,
         "certificate",
         fmt::format("the machines refuse the certificate of {}: {}", holder.name, why),
         fmt::format("Run `holdfast renew-certificates {} {} --reissue`. If the problem stays, "
                     "change the authority (docs/operate/change-authority.md).",
                     path_,
                     for_shell(holder.name))});
    return false;
  }

  void examine_certificate(const Holder& holder) {
    if (!is_accepted(holder)) return;
    const std::string kind = holder.is_machine() ? "members" : "clients";
    const auto authority = folder_.signer(kind);
    if (!authority || folder_.is_changing_authority(kind)) return;
    const std::string text = holder.config.tls->pems.certificate.read().value_or("");
    const bool has_other_host =
        holder.is_machine() && !is_for_host(text, host_in_certificate(holder));
    if (authority->has_signed(text) && !has_other_host) return;
    add("certificate",
        fmt::format("the certificate of {} is {}",
                    holder.name,
                    authority->has_signed(text) ? "not for its host, " + host_in_certificate(holder)
                                                : "not from the folder's authority"),
        fmt::format(
            "Unless you have made it yourself, run `holdfast renew-certificates {} {} --reissue`.",
            path_,
            for_shell(holder.name)));
  }

  void note_open_work() {
    if (folder_.is_changing_authority("members") || folder_.is_changing_authority("clients")) {
      const auto next = folder_.authority(std::string("members") + ClusterFolder::kNew);
      const auto& tls = folder_.model().config.tls;
      const bool has_round_1 =
          !next || (tls && next->is_in(tls->pems.authority.read().value_or("")));
      const bool has_round_2 =
          !next || (tls && next->has_signed(tls->pems.certificate.read().value_or("")));
      add("certificate",
          "a change of the authorities is under way",
          fmt::format("When all machines and clients have the folder's files, run `holdfast "
                      "renew-certificates {} --change-authority {}`.",
                      path_,
                      1 + has_round_1 + has_round_2));
    }
  }

  const ClusterFolder& folder_;
  const std::string path_;
  Findings findings_;
};

}  // namespace

Findings examine_folder(const ClusterFolder& folder) {
  return Comparison(folder).run();
}

}  // namespace holdfast::tools
