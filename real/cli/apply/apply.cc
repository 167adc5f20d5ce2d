#include "real/cli/apply/apply.h"

#include <algorithm>
#include <cstdio>
#include <functional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/client/member_change.h"
#include "protocol/text/terminal_text.h"

#include "real/cli/apply/plan.h"
#include "real/cli/call.h"
#include "real/cli/machine/machine.h"
#include "real/cli/machine/process.h"
#include "real/cli/members.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
#include "real/client/retry.h"
#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

constexpr Duration kApplyPause = Duration::milliseconds(100);

tl::unexpected<SetupError> failure_at(const Holder& machine, const SetupError& error) {
  return tl::unexpected(SetupError{machine.name + ": " + error.text, error.code});
}

tl::unexpected<SetupError> failure_of_log(const std::string& what, const real::Failed& failed) {
  return tl::unexpected(SetupError{what + ": " + failed.text, exit_code_for(failed.kind)});
}

SetupResult<real::ClientOptions> administrator_of(const ClusterFolder& folder) {
  auto options = folder.options_of(folder.administrator());
  if (!options) return bad_usage("tls: " + options.error());
  return std::move(*options);
}

// One run of apply.  Each step looks again before it acts, because the plan may be minutes old.
class Application {
 public:
  Application(std::string path, const ApplyOptions& options)
      : path_(std::move(path)),
        options_(options) {}

  SetupResult<void> run() {
    const auto plan = open().and_then([this] { return check_machines(); }).and_then([this] {
      return plan_for(folder_, sightings_, options_);
    });
    if (!plan) return tl::unexpected(plan.error());
    show(*plan);
    if (options_.dry_run) return {};
    if (plan->lines.empty()) return folder_.save().map([this] { show_processes(); });
    if (auto agreed = ask_operator("", options_); !agreed) return agreed;
    auto done = folder_.save()
                    .and_then([this] { return refresh_addresses(); })
                    .and_then([&] { return update_machines(plan->installs, plan->restarts); })
                    .and_then([this] { return change_members(); })
                    .and_then([this] { return retire_machines(); })
                    .and_then([this] { return refresh_addresses(); })
                    .and_then([this] { return update_machines({}, {}); })
                    .and_then([this] { return change_access(); });
    if (done && !options_.is_quiet) say("Done.");
    show_processes();
    if (!done) done.error().text += "; to go on, type the command again";
    return done;
  }

 private:
  SetupResult<void> open() {
    auto opened = ClusterFolder::open(path_, kStatusPatience);
    if (!opened) return tl::unexpected(opened.error());
    folder_ = std::move(*opened);
    folder_.pending = settled(folder_);
    return folder_.check_no_other_cluster();
  }

  SetupResult<void> open_and_save() {
    return open().and_then([this] { return folder_.save(); });
  }

  const Holder& holder(const std::string& name) const { return **folder_.find(name); }

  static Machine machine_of(const Holder& one) { return Machine(one.config, one.program); }

  SetupResult<void> check_machines() {
    if (auto known = check_machine_names(folder_, options_); !known) return known;
    std::vector<std::string> failed;
    real::ExitCode code = real::ExitCode::kNoAnswer;
    for (const Holder& one : folder_.holders) {
      if (!one.is_machine() || !options_.includes(one.name)) continue;
      auto branch = folder_.inspect(one);
      if (!is_wanted(folder_, one, branch)) continue;
      const auto report = machine_of(one).look();
      if (report) {
        sightings_.emplace(one.name, Sighting{*report, std::move(branch)});
        continue;
      }
      code = report.error().code;
      complain(one.name + ": " + report.error().text, code);
      failed.push_back(one.name);
    }
    if (failed.empty()) return {};
    return tl::unexpected(
        SetupError{fmt::format("nothing was changed; correct that, or add --skip {}",
                               fmt::join(failed, " --skip ")),
                   code});
  }

  void show(const Plan& plan) const {
    if (!options_.is_quiet) {
      for (const std::string& note : plan.notes)
        say("Note: " + note + ".");
      if (plan.lines.empty()) say("Nothing to do: the machines and the log match " + path_ + ".");
    }
    if (plan.lines.empty() || (options_.is_quiet && options_.yes)) return;
    say("The plan for " + path_ + ":");
    for (const std::string& line : plan.lines)
      say("  " + line);
  }

  void show_processes() const {
    std::vector<int> processes;
    for (const Holder& one : folder_.holders) {
      if (!one.is_machine() || !machine_of(one).is_local()) continue;
      const int process = process_in(one.config.self->data_directory);
      if (process > 0) processes.push_back(process);
    }
    if (processes.empty() || options_.is_quiet) return;
    say(fmt::format("The processes run on this machine, and log to {}/*/*.log.", for_shell(path_)));
    say(fmt::format("To stop them: kill {}", fmt::join(processes, " ")));
  }

  // Waits until `why_not` returns "".  The deadline begins again whenever `progress_` has grown.
  SetupResult<void> await(const std::function<std::string()>& why_not) {
    progress_ = 0;
    for (Instant end = real::monotonic_now() + options_.deadline;;) {
      const std::uint64_t before = progress_;
      const std::string why = why_not();
      if (why.empty()) return {};
      if (progress_ > before) end = real::monotonic_now() + options_.deadline;
      if (real::monotonic_now() >= end)
        return tl::unexpected(SetupError{why, real::ExitCode::kNoAnswer});
      real::sleep_until(real::monotonic_now() + kApplyPause);
    }
  }

  // Like await(), for a fact about the members and the log.
  SetupResult<void> await_cluster(const std::function<std::string()>& why_not) {
    if (why_not().empty()) return {};
    return await([&] {
      const auto opened = open_and_save();
      progress_ = std::max(progress_, folder_.list.version);
      return opened ? why_not() : opened.error().text;
    });
  }

  SetupResult<void> await_coordinator() {
    return await_cluster([this] {
      return folder_.access ? "" : "no coordinator answers; `holdfast status` says why";
    });
  }

  SetupResult<void> await_files(const std::string& name) {
    return await([&] {
      const std::string why = why_not_in_use(holder(name), folder_.inspect(holder(name)));
      return why.empty() ? why : name + " is not ready, and its log may say why: " + why;
    });
  }

  SetupResult<void> await_vote(const std::string& name) {
    if (holder(name).listed_as == NodeId{}) return {};
    return await([&] {
             const auto branch = folder_.inspect(holder(name));
             if (branch && branch->learned) progress_ = std::max(progress_, branch->learned->value);
             return branch && branch->votes ? ""
                                            : name + " does not vote; `holdfast status` says why";
           })
        .map([&] { progress(name + " votes"); });
  }

  void progress(const std::string& line) const {
    if (!options_.is_quiet) say(line);
  }

  // Adds the machine to `restarts` instead, if it turns out to need that.
  SetupResult<void> install(const std::string& name, std::vector<std::string>& restarts) {
    const Holder& one = holder(name);
    Machine machine = machine_of(one);
    auto report = machine.look();
    if (report && report->action == MachineReport::Action::kRestart) {
      restarts.push_back(name);
      return {};
    }
    const bool founds = folder_.pending.first_start && one.config.self->id != NodeId{};
    if (!report) return failure_at(one, report.error());
    const std::vector<std::string> shown = report->notes;
    report = founds ? machine.found() : machine.install();
    if (!report) return failure_at(one, report.error());
    for (const std::string& note : report->notes)
      if (std::ranges::count(shown, note) == 0) say("Note: " + name + ": " + note + ".");
    say(name +
        (report->action == MachineReport::Action::kStart ? " has started" : " has its file"));
    return {};
  }

  SetupResult<void> restart(const std::string& name) {
    const auto ready = open_and_save().and_then(
        [&] { return await_cluster([&] { return why_no_restart(folder_, holder(name)); }); });
    if (!ready) return ready;
    say("restarting " + name);
    Machine machine = machine_of(holder(name));
    auto report = machine.look();
    if (report && options_.restarts && report->action != MachineReport::Action::kRestart)
      report = machine.stop();
    if (report) report = machine.install();
    if (!report) return failure_at(holder(name), report.error());
    return await_files(name).and_then([&] { return await_vote(name); });
  }

  // Also brings the files that refresh_addresses() has changed to their machines.
  SetupResult<void> update_machines(std::vector<std::string> installs,
                                    std::vector<std::string> restarts) {
    for (const std::string& name : std::exchange(refreshed_, {}))
      if (std::ranges::count(installs, name) + std::ranges::count(restarts, name) == 0)
        installs.push_back(name);
    if (installs.empty() && restarts.empty()) return {};
    const bool had_all = options_.only.empty() && options_.skip.empty();
    SetupResult<void> done;
    for (const std::string& name : installs)
      if (done) done = install(name, restarts);
    std::erase_if(installs,
                  [&](const auto& name) { return std::ranges::count(restarts, name) != 0; });
    for (const std::string& name : installs)
      if (done) done = await_files(name);
    if (done) done = open_and_save();
    for (const std::string& name : installs)
      if (done) done = await_vote(name);
    for (const std::string& name : restarts)
      if (done) done = restart(name);
    if (done) done = open_and_save();
    // A machine that is left out may be needed for a quorum.
    return done && had_all && folder_.pending.leaving.empty() ? await_coordinator() : done;
  }

  SetupResult<void> change_members() {
    if (folder_.pending.joining.empty()) return {};
    const auto is_quiet = [this]() -> std::string {
      return folder_.list.goal.empty() ? ""
                                       : "a change of the members waits: " + folder_.list.waits_for;
    };
    const auto options =
        await_coordinator().and_then([&] { return await_cluster(is_quiet); }).and_then([this] {
          return administrator_of(folder_);
        });
    if (!options) return tl::unexpected(options.error());
    const real::ChangeMembersRequest change = change_of_members(folder_, sightings_);
    if (change.add.empty() && change.remove.empty()) return {};
    real::Client client(*options);
    const auto report = [](const std::string& text) {
      if (!text.empty()) say(text);
    };
    const auto list =
        real::change_and_wait(client,
                              change,
                              folder_.list,
                              {.timeout = options_.deadline,
                               .report = report,
                               .is_interrupted = [] { return false; },
                               .request_timeout_max = protocol_client::kDistantRequestTimeout});
    if (!list) return failure_of_log("the change of the members is not done", list.error());
    say("the members are now " + real::names_of(list->members));
    return await_cluster([&] {
      return folder_.access && folder_.list.version >= list->version ? ""
                                                                     : "no coordinator answers";
    });
  }

  // Returns the line that says how it went.  A machine that is replaced is often dead.
  std::string stop_for_good(const Holder& one) const {
    Machine machine = machine_of(one);
    const bool is_skipped = std::ranges::count(options_.skip, one.name) != 0;
    const auto stopped = is_skipped ? bad_usage("it is skipped") : machine.stop();
    if (stopped) return one.name + " has stopped";
    if (machine.is_local() || stopped.error().code != real::ExitCode::kNoAnswer)
      return one.name + " was not stopped, so switch it off: " + stopped.error().text;
    return machine.host() + " cannot be reached, and is left as it is" +
           (one.config.tls ? "; the key of " + one.name + " is revoked below, which shuts it out"
                           : "");
  }

  SetupResult<void> retire_machines() {
    if (folder_.pending.leaving.empty()) return {};
    if (auto ready = await_coordinator(); !ready) return ready;
    for (const std::string& name : folder_.pending.leaving) {
      const Holder& one = holder(name);
      if (one.listed_as != NodeId{}) continue;
      say(stop_for_good(one));
      // If another machine has the same key, settled() takes this back.
      if (const auto own = one.certificate()) folder_.pending.revoke[own->key] = own->name;
      if (auto done = folder_.save().and_then([&] { return folder_.retire(name); }); !done)
        return done;
    }
    return open_and_save();
  }

  SetupResult<void> refresh_addresses() {
    std::vector<File> files;
    for (const Holder& one : folder_.holders) {
      if ((one.is_machine() && !sightings_.contains(one.name)) || !folder_.list.goal.empty() ||
          !needs_new_addresses(folder_, one, members_after(folder_, {})))
        continue;
      std::vector<real::Config::Member> members = folder_.members();
      // The machine's own file decides where it listens.
      for (real::Config::Member& member : members) {
        if (member.id != one.listed_as) continue;
        member = one.config.self->reached;
        member.id = one.listed_as;
      }
      ConfigText text(one.config);
      text.set_members(members);
      const auto file = text.as_file(one.config.file);
      if (!file) return tl::unexpected(file.error());
      files.push_back(*file);
      if (one.is_machine()) refreshed_.push_back(one.name);
      if (!one.is_machine())
        say("Give the client its file again, which has new addresses: " + one.config.file);
    }
    if (files.empty()) return {};
    return replace_files(files).and_then([this] { return open_and_save(); });
  }

  SetupResult<void> change_access() {
    if (folder_.pending.roles.empty() && folder_.pending.revoke.empty()) return {};
    const auto options =
        await_coordinator()
            .and_then([this] { return give_pending_roles(folder_, options_.deadline); })
            .and_then([this] { return administrator_of(folder_); });
    if (!options) return tl::unexpected(options.error());
    KeyNames keys = folder_.pending.revoke;
    for (const Holder& one : folder_.holders) {
      if (keys.empty() || !one.is_machine()) continue;
      const auto branch = folder_.inspect(one);
      if (branch && branch->files && keys.erase(branch->files->key) != 0)
        say("the old key of " + one.name + " is not revoked yet, because that machine uses it");
    }
    if (keys.empty()) return {};
    const auto report = real::Client(*options).retention(
        {.purpose = real::RetentionRequest::Purpose::kRevoke, .keys = keys}, options_.deadline);
    if (!report) return failure_of_log("the keys are not revoked", report.error());
    for (const auto& [key, name] : keys) {
      say("revoked the old key of " + name);
      folder_.pending.revoke.erase(key);
    }
    return remember_revoked(folder_.model().config.file, report->access.revoked).and_then([this] {
      return folder_.save();
    });
  }

  const std::string path_;
  const ApplyOptions& options_;
  ClusterFolder folder_;
  // The machines to work on, as they were when the plan was made.
  Sightings sightings_;
  // The machines that lack the addresses which their files in the folder have got.
  std::vector<std::string> refreshed_;
  std::uint64_t progress_ = 0;
};

}  // namespace

bool ApplyOptions::includes(const std::string& machine) const {
  return std::ranges::count(skip, machine) == 0 &&
         (only.empty() || std::ranges::count(only, machine) != 0);
}

SetupResult<void> check_machine_names(const ClusterFolder& folder, const ApplyOptions& options) {
  for (const auto* const names : {&options.only, &options.skip}) {
    for (const std::string& name : *names) {
      const auto found = folder.find(name);
      if (!found) return tl::unexpected(found.error());
      if (!(*found)->is_machine()) return bad_usage(name + " is a client; name a machine's folder");
    }
  }
  return {};
}

SetupResult<void> ask_operator(const std::string& consequence, const ApplyOptions& options) {
  std::fflush(stdout);
  return options.yes || is_confirmed(consequence) ? SetupResult<void>() : bad_usage("");
}

void say(const std::string& line) {
  std::puts(real::terminal_text(line).c_str());
  std::fflush(stdout);
}

int exit_code_after(const SetupResult<void>& outcome) {
  if (outcome) return 0;
  const SetupError& error = outcome.error();
  return error.text.empty() ? static_cast<int>(error.code) : complain(error.text, error.code);
}

SetupResult<void> apply_folder(const std::string& path, const ApplyOptions& options) {
  return Application(path, options).run();
}

SetupResult<void> give_pending_roles(ClusterFolder& folder, Duration patience) {
  if (folder.pending.roles.empty()) return {};
  const auto options = administrator_of(folder);
  if (!options) return tl::unexpected(options.error());
  real::Client client(*options);
  const auto before = client.show_retention(patience);
  if (!before) return failure_of_log("the roles are not in force", before.error());
  RoleTable has = before->access.roles;
  RoleTable changed;
  if (has.empty()) {
    // The first roles must include those of the members' files, and an administrator.
    const auto& first = folder.model().config.roles;
    has = first ? first->table() : RoleTable();
    const auto own = folder.find("client");
    if (const auto peer = own ? (*own)->certificate() : std::nullopt; peer && !first)
      has["administer"].insert(peer->name);
    changed = has;
  }
  for (const auto& [role, names] : folder.pending.roles) {
    changed[role] = has[role];
    if (!has[role].contains("*")) changed[role].insert(names.begin(), names.end());
  }
  if (const auto after = client.set_roles(changed, patience); !after)
    return failure_of_log("the roles are not in force", after.error());
  for (const auto& [role, names] : std::exchange(folder.pending.roles, {}))
    say(fmt::format("{} may now {}", fmt::join(names, ", "), role));
  return folder.save();
}

}  // namespace holdfast::tools
