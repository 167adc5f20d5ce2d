#include "real/cli/restore_run.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/client/causes.h"
#include "protocol/text/terminal_text.h"

#include "real/backup/backup.h"
#include "real/cli/backup.h"
#include "real/cli/call.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/restored.h"
#include "real/cli/setup/shell.h"
#include "real/client/retry.h"
#include "real/config/changed_keys.h"
#include "real/disk/machine_files.h"
#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;
using real::ExitCode;

constexpr Duration kAnswerTime = Duration::seconds(2);
constexpr Duration kLookPause = Duration::milliseconds(100);

bool is_founder(const Holder& holder) {
  return holder.is_machine() && holder.config.self->id != NodeId{};
}

// Returns true for the keys that `prepare-restore` sets.
bool is_set_by_restore(const std::string& key) {
  return key == "members" || key == "cluster.id" || key == "cluster.preference" ||
         key == "member.id" || (key.starts_with("member.") && key.ends_with("address"));
}

// `on_machine` is the text of the configuration that the machine uses now.  Keys that only this
// text has are added to the machine's file in the cluster's folder, so that the restore does not
// undo an edit made on the machine.  Fails if the two give a key different values.
SetupResult<void> keep_edits(const Holder& machine, const std::string& on_machine) {
  const auto in_folder = real::values_by_key(machine.config.text);
  ConfigText text(machine.config);
  std::vector<std::string> kept, replaced;
  for (const auto& [key, value] : real::values_by_key(on_machine)) {
    const auto own = in_folder.find(key);
    const std::size_t dot = key.find('.');
    if (is_set_by_restore(key) || (own != in_folder.end() && own->second == value)) continue;
    const bool is_new = own == in_folder.end() && dot != std::string::npos;
    (is_new ? kept : replaced).push_back(key);
    if (!is_new) continue;
    const std::string name = key.substr(dot + 1);
    text.add(key.substr(0, dot), consists_of(name, "_-") ? name : toml_text(name), value);
  }
  const auto file = text.as_file(machine.config.file);
  if (!file) replaced.insert(replaced.end(), kept.begin(), kept.end());
  if (!replaced.empty()) {
    return tl::unexpected(SetupError{
        fmt::format("the file on its machine differs from {} in {}; give both the right values",
                    machine.config.file,
                    fmt::join(replaced, ", ")),
        ExitCode::kRefused});
  }
  if (kept.empty()) return {};
  fmt::print("{}: keeps {} from the file on its machine\n",
             machine.name,
             real::terminal_text(fmt::format("{}", fmt::join(kept, ", "))));
  return replace_files({*file});
}

class RestoreRun {
 public:
  RestoreRun(const RestoreRunArguments& arguments, ClusterFolder folder, RestorePlan plan)
      : arguments_(arguments),
        folder_(std::move(folder)),
        plan_(std::move(plan)) {
    std::error_code ignored;
    holdfast_ = fs::read_symlink("/proc/self/exe", ignored);
    if (!arguments.input.empty()) plan_.backup = arguments.input;
    if (!arguments.replaces_any) replaced_ = plan_.replaced;
    if (const auto backup = real::BackupReader::open(plan_.backup)) head_ = (*backup)->head();
  }

  // An empty `name` stands for all machines.
  int run(const std::string& name) {
    std::vector<const Holder*> machines;
    for (const Holder& holder : folder_.holders) {
      const bool is_marked = holder.has_mark(kToPrepare) || holder.has_mark(kPrepared);
      if (holder.is_machine() && is_marked && (name.empty() || name == holder.name))
        machines.push_back(&holder);
    }
    if (machines.empty())
      return complain(
          arguments_.folder +
              " is not the folder of a machine that `holdfast prepare-restore` has written",
          ExitCode::kUsage);
    if (const auto checked = check_backup(machines); !checked)
      return complain(checked.error().text, checked.error().code);
    if (const int code = stage_all(machines); code != 0) return code;
    // After a failure no further machine is stopped, because the remaining ones could still be a
    // working majority of the old cluster.
    for (const Holder* const machine : machines) {
      const auto done = prepare(*machine).and_then([&] { return start(*machine); });
      if (done) continue;
      return complain(machine->name + ": " + done.error().text + "; no further machine was stopped",
                      done.error().code);
    }
    return finish();
  }

 private:
  SetupResult<void> check_backup(const std::vector<const Holder*>& machines) const {
    const auto is_waiting = [](const Holder* machine) {
      return is_founder(*machine) && machine->has_mark(kToPrepare);
    };
    const auto first = std::ranges::find_if(machines, is_waiting);
    if (first == machines.end()) return {};
    const auto fits = real::check_restored_cluster(plan_.backup, (*first)->config);
    if (fits) return {};
    const bool is_other = fits.error().kind == StoreError::Kind::kForeign;
    return tl::unexpected(SetupError{
        (is_other ? plan_.backup + ": is not the backup of this restore" : fits.error().text) +
            "; no machine was changed; name the right file with --input",
        real::exit_code_of(fits.error().kind)});
  }

  SetupResult<void> in_shell(const std::string& command,
                             const char* what,
                             std::string* output = nullptr) const {
    const int code = run_in_shell(command, output);
    if (code == 0) return {};
    // Codes from 126 on come from the shell or from ssh, and not from `holdfast restore`.
    const bool is_ours =
        code >= static_cast<int>(ExitCode::kUsage) && code <= static_cast<int>(ExitCode::kDiskFull);
    const bool is_foreign = code == static_cast<int>(ExitCode::kForeign);
    return tl::unexpected(SetupError{
        fmt::format("{} has failed with the exit code {}; correct the cause above, and repeat this "
                    "command{}",
                    what,
                    code,
                    is_foreign ? ", with --replace if that cluster's data is to be set aside" : ""),
        is_ours ? static_cast<ExitCode>(code) : ExitCode::kNoAnswer});
  }

  // Writes the backup beside the present data of each machine in `chosen`, without stopping it.  If
  // the restore has not begun yet, this is done on all other machines too, and must succeed on a
  // majority of the new cluster's members.  Returns the exit code.
  int stage_all(const std::vector<const Holder*>& chosen) const {
    std::size_t ready = 0;
    int code = 0;
    bool lacks_chosen = false;
    for (const Holder& machine : folder_.holders) {
      const bool is_chosen = std::ranges::count(chosen, &machine) != 0;
      if (!machine.is_machine() || (!is_chosen && !folder_.awaits_restore())) continue;
      const auto staged = stage(machine);
      if (staged && is_founder(machine)) ++ready;
      if (staged) continue;
      code = complain(machine.name + ": " + staged.error().text, staged.error().code);
      lacks_chosen |= is_chosen;
    }
    const bool has_majority = !folder_.awaits_restore() || 2 * ready > folder_.members().size();
    if (code == 0 || (has_majority && !lacks_chosen)) return 0;
    complain(fmt::format("no machine was stopped{}; to give the restore up, delete the folder "
                         "`restoring` in each data directory",
                         has_majority ? "; to go on without a machine, name the folder of each "
                                        "other one in turn"
                                      : ""),
             ExitCode::kDone);
    return code;
  }

  SetupResult<void> stage(const Holder& machine) const {
    if (!machine.has_mark(kToPrepare)) return {};
    const MachineSteps steps = machine.steps_with_key();
    std::string on_machine;
    return in_shell(steps.show_configuration(), "reaching the machine", &on_machine)
        .and_then([&] {
          const bool is_expected =
              real::values_by_key(on_machine)["cluster.id"] == std::to_string(plan_.replaced);
          return keep_edits(machine, is_expected ? on_machine : "");
        })
        .and_then([&] {
          return in_shell(
              steps.stage_directory(is_founder(machine) ? plan_.backup : "", replaced_, holdfast_),
              "writing the backup");
        });
  }

  // Replaces the machine's data directory, and then renames its marker file from kToPrepare to
  // kPrepared.  That happens before the machine is started, so a machine that still has kToPrepare
  // has never voted in the restored cluster, and its directory can safely be replaced.
  SetupResult<void> prepare(const Holder& machine) const {
    if (!machine.has_mark(kToPrepare)) return {};
    return in_shell(machine.steps_with_key().replace_directory(replaced_, holdfast_), "the restore")
        .and_then([&]() -> SetupResult<void> {
          const fs::path own = fs::path(machine.config.file).parent_path();
          if (real::machine_files().rename(own / kToPrepare, own / kPrepared) == 0 &&
              real::machine_files().sync_directory(own) == 0)
            return {};
          return tl::unexpected(
              SetupError{(own / kToPrepare).string() +
                             ": cannot be renamed; correct that, and repeat this command",
                         ExitCode::kStorage});
        });
  }

  SetupResult<void> start(const Holder& machine) const {
    auto options = machine.config.client_options();
    if (!options) return bad_usage(options.error());
    const real::Address& at = machine.config.self->reached.client_address;
    options->members = {{NodeId{}, at}};
    options->configured.clear();
    real::Client client(*options);
    if (arguments_.program != "holdfastd" && client.status(at, kAnswerTime)) {
      warn(machine.name + " runs already, so --program has no effect; to change the program, " +
           "stop that process and repeat this command");
    } else if (const auto started =
                   in_shell(machine.steps().start_quietly(arguments_.program), "the start");
               !started) {
      return started;
    }
    const Instant end = real::monotonic_now() + arguments_.patience;
    auto status = client.status(at, kAnswerTime);
    for (; !status && !real::is_other_cluster(status.error()) && real::monotonic_now() < end;
         status = client.status(at, kAnswerTime))
      real::sleep_until(real::monotonic_now() + kLookPause);
    if (!status && real::is_other_cluster(status.error()))
      return tl::unexpected(
          SetupError{"another cluster answers at " + at.text() + "; use the folder of that cluster",
                     ExitCode::kRefused});
    if (!status)
      return tl::unexpected(SetupError{"is restored, but does not answer: " + status.error().text +
                                           "; read its log, and repeat this command",
                                       ExitCode::kNoAnswer});
    fmt::print("{}: runs in the restored cluster\n", machine.name);
    return {};
  }

  // Waits until the cluster works, if no member is left to restore.
  int finish() const {
    std::string left;
    bool lacks_member = false;
    for (const Holder& holder : folder_.holders) {
      if (!holder.is_machine() || !holder.has_mark(kToPrepare)) continue;
      left += " " + holder.name;
      lacks_member |= is_founder(holder);
    }
    if (!left.empty()) fmt::print("Still to restore:{}\n", left);
    if (lacks_member) return 0;
    const real::Config& config = folder_.model().config;
    const auto options = config.client_options();
    if (!options) return complain(options.error(), ExitCode::kUsage);
    real::Client client(*options);
    const Instant end = real::monotonic_now() + arguments_.patience;
    while (!client.show_retention(kAnswerTime)) {
      if (real::monotonic_now() > end)
        return complain("the members have no coordinator yet; see `holdfast status --config " +
                            for_shell(config.file) + "`",
                        ExitCode::kNoAnswer);
      real::sleep_until(real::monotonic_now() + kLookPause);
    }
    fmt::print("The restored cluster works. Give each client its file from {}.\n",
               folder_.path.string());
    if (!head_) return 0;
    report_retention(*head_);
    fmt::print("{}\n", real::resume_text(*head_, config.cluster));
    return 0;
  }

  const RestoreRunArguments& arguments_;
  const ClusterFolder folder_;
  RestorePlan plan_;
  std::string holdfast_;
  // The id of the cluster whose data directories the restore is allowed to move aside.  Unset if
  // that is allowed for any cluster.
  std::optional<std::uint64_t> replaced_;
  std::optional<real::BackupHead> head_;
};

}  // namespace

int restore_machines(const RestoreRunArguments& arguments) {
  std::error_code ignored;
  fs::path path = fs::path(arguments.folder + "/").lexically_normal().parent_path();
  if (path.empty() || path.filename() == "." || path.filename() == "..")
    path = fs::weakly_canonical(arguments.folder, ignored);
  const bool is_of_machine = !real::configurations_in(path).empty();
  const std::string name = is_of_machine ? path.filename() : "";
  if (is_of_machine) path = path.has_parent_path() ? path.parent_path() : ".";
  auto plan = RestorePlan::read(path);
  auto folder = plan.and_then([&](const RestorePlan&) { return ClusterFolder::read(path); });
  if (!folder) return complain(folder.error().text, folder.error().code);
  return RestoreRun(arguments, std::move(*folder), std::move(*plan)).run(name);
}

}  // namespace holdfast::tools
