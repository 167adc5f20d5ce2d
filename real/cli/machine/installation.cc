#include "real/cli/machine/installation.h"

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/backup/replacement.h"
#include "real/cli/machine/process.h"
#include "real/cli/machine/system_files.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
#include "real/config/changed_keys.h"
#include "real/daemon/preflight.h"
#include "real/member/data_directory.h"
#include "real/member/service_mark.h"
#include "real/program/build_stamp.h"
#include "real/program/child.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;
using Need = MachineReport::Action;
using StepResult = SetupResult<void>;

tl::unexpected<SetupError> foreign_error(std::string text) {
  return tl::unexpected(SetupError{std::move(text), real::ExitCode::kForeign});
}

StepResult from_store(const StoreResult<void>& result) {
  if (result) return {};
  return tl::unexpected(SetupError{result.error().text, real::exit_code_of(result.error().kind)});
}

// [[members]] only says where to start looking, so a running member does not need a newer one.
Need need_of_key(const std::string& key) {
  if (key == "members") return Need::kWrite;
  return real::is_reloaded(key) ? Need::kReload : Need::kRestart;
}

bool has_same_addresses(const real::Config::Member& a, const real::Config::Member& b) {
  return std::tie(a.address, a.client_address, a.http_address, a.grpc_address) ==
         std::tie(b.address, b.client_address, b.http_address, b.grpc_address);
}

std::uint64_t free_bytes_at(fs::path path) {
  while (path.has_relative_path() && !path_exists(path))
    path = path.parent_path();
  std::error_code error;
  const fs::space_info room = fs::space(path, error);
  return error ? 0 : room.available;
}

class Installation {
 public:
  Installation(const real::Config& config, const InstallRequest& request)
      : config_(config),
        request_(request),
        directory_(config.self->data_directory),
        account_(is_local() || request.units != InstallRequest().units
                     ? Account{::geteuid(), ::getegid()}
                     : account_for(directory_)),
        process_(request, directory_),
        swap_(directory_, request.ids.new_cluster) {}

  SetupResult<MachineReport> run() {
    const StepResult done = check_account(directory_, account_)
                                .and_then([this] { return look_around(); })
                                .and_then([this] { return take_step(); });
    if (!done) return tl::unexpected(done.error());
    report_.is_committed = swap_.is_committed();
    return report_;
  }

 private:
  StepResult take_step() {
    if (is_restore()) {
      if (auto fits = check_restore(); !fits) return fits;
    }
    switch (request_.step) {
      case InstallStep::kLook:
        return is_restore() ? StepResult() : plan();
      case InstallStep::kInstall:
        return plan().and_then([this] { return install(); });
      case InstallStep::kStop:
        return stop();
      case InstallStep::kStage:
        return stage();
      case InstallStep::kSwap:
        return swap();
      case InstallStep::kDiscard:
        return discard();
      case InstallStep::kPutBack:
        return discard().and_then([this] { return put_back(); });
      case InstallStep::kCommit:
        return commit();
    }
    return {};
  }

  bool is_local() const { return request_.supervisor == Supervisor::kUser; }

  bool is_restore() const { return request_.ids.new_cluster != 0; }

  bool is_founder() const { return config_.listed_ids().founders().contains(config_.self->id); }

  fs::path beside_file(const std::string& ending) const {
    return request_.target.string() + "." + ending;
  }

  // Has the machine's earlier file, from the swap until the restore is committed or undone.
  fs::path file_before_restore() const {
    return beside_file("before-" + std::to_string(request_.ids.new_cluster));
  }

  StepResult read_installed() {
    auto text = read_optional_file(request_.target);
    if (!text) return tl::unexpected(text.error());
    installed_text_ = std::move(*text);
    auto parsed = real::parse_config(installed_text_.value_or(""), request_.target);
    installed_.reset();
    if (parsed && parsed->self) installed_.emplace(std::move(*parsed));
    return {};
  }

  StepResult look_around() {
    if (auto read = read_installed(); !read) return read;
    if (installed_) report_.file = real::without_pem_texts(installed_->text);
    if (auto read = read_drop_ins(); !read) return read;
    const ActingAs member(account_);
    const std::string identity = directory_ + "/identity";
    if (std::error_code ignored; fs::is_other(identity, ignored))
      return foreign_error(identity + ": is no ordinary file; move it away");
    const auto owner = real::owner_in(identity);
    // The checks of the directory have better advice for a wrong owner or a wrong path.
    if (!owner && owner.error().error_number != EACCES && owner.error().error_number != ENOTDIR)
      return from_store(tl::unexpected(owner.error()));
    if (owner && *owner) {
      report_.cluster = (*owner)->cluster;
      report_.member = (*owner)->member;
    }
    report_.free_bytes = free_bytes_at(directory_);
    report_.is_running = is_directory_in_use(directory_);
    report_.is_of_service = !real::check_no_service(directory_);
    report_.is_swapping = swap_.is_closed();
    return {};
  }

  StepResult put_config(const fs::path& path, const std::string& text) const {
    return put_file(path, text, is_local() ? 0600 : 0640, account_.group);
  }

  // Runs work on the data directory with the rights of the member.
  template <typename Work>
  StepResult in_directory(const Work& work) const {
    const ActingAs member(account_);
    return from_store(work());
  }

  // --- checks

  StepResult check_same_directory() const {
    const std::string before = installed_ ? installed_->self->data_directory : directory_;
    std::error_code ignored;
    if (fs::equivalent(before, directory_, ignored) || !path_exists(before + "/identity"))
      return {};
    return foreign_error(
        fmt::format("{} keeps its data in {}, but the new file says {}; correct "
                    "member.data_directory, or stop the member and move the data",
                    request_.target.string(),
                    before,
                    directory_));
  }

  // On loopback a file is edited in its place, so it does not show the member's earlier directory.
  // Elsewhere the address may still belong to the machine that this one is to replace.
  StepResult check_no_other_process() const {
    if (!is_local() || report_.is_running || report_.cluster != 0 || !ask_process(config_) ||
        is_directory_in_use(directory_))
      return {};
    return foreign_error(
        fmt::format("a member answers at {}, but does not keep its data in {}; correct "
                    "member.data_directory, or stop the member and move the data",
                    config_.self->reached.client_address.text(),
                    directory_));
  }

  // Checks what `holdfastd --check` does.
  StepResult check_start() const {
    if (auto on_disk = from_store(real::check_on_disk(config_)); !on_disk) return on_disk;
    const ActingAs member(account_);
    const auto checked = real::check_before_start(real::with_given_id(config_));
    if (checked) return {};
    // A missing or empty directory is not the member's yet, but provide_directory() sees to that.
    const bool is_provided = !path_exists(directory_) || real::is_of_another_user(directory_);
    if (checked.error().code == real::ExitCode::kStorage && is_provided && report_.cluster == 0)
      return {};
    return tl::unexpected(SetupError{checked.error().text, checked.error().code});
  }

  StepResult check_install() const {
    if (report_.is_swapping) return foreign_error(real::unfinished_swap(directory_).text);
    if (auto same = check_same_directory(); !same) return same;
    if (auto alone = check_no_other_process(); !alone) return alone;
    if (auto starts = check_start(); !starts) return starts;
    if (!installed_ || installed_->cluster == config_.cluster) return {};
    return foreign_error(fmt::format(
        "{} is a file of cluster {}, but the new one is of cluster {}; use the files of the "
        "cluster that runs now or, if that cluster is gone, delete the machine's file",
        request_.target.string(),
        installed_->cluster,
        config_.cluster));
  }

  StepResult check_restore() const {
    const std::uint64_t found = report_.cluster;
    if (found == 0 || found == request_.ids.old_cluster || found == request_.ids.new_cluster ||
        request_.step == InstallStep::kLook)
      return check_same_directory();
    return foreign_error(fmt::format(
        "{0}: belongs to cluster {1}, which this restore does not replace; use that cluster's "
        "folder or, for a machine that was skipped, add --instead-of {1}",
        directory_,
        found));
  }

  // --- installing

  fs::path drop_ins() const { return request_.units / (process_.unit() + ".service.d"); }

  StepResult read_drop_ins() {
    if (is_local()) return {};
    auto words = command_in(drop_ins());
    if (words && words->empty()) words = command_in(request_.units / "holdfastd@.service.d");
    if (!words) return tl::unexpected(words.error());
    drop_in_command_ = std::move(*words);
    report_.has_program = !drop_in_command_.empty();
    return {};
  }

  // Returns the command with which a service's program checks `file`, or none if that is unknown.
  std::vector<std::string> check_command(const std::string& file) const {
    std::vector<std::string> words;
    if (request_.supervisor == Supervisor::kSystemd) words = drop_in_command_;
    const auto flag = std::ranges::find(words, "--config");
    // Only systemd can interpret quotes, variables and the like.
    const auto is_plain = [](const std::string& word) {
      return word.find_first_of("\"'\\$;") == std::string::npos;
    };
    if (words.end() - flag >= 2 && words.front().starts_with('/') &&
        std::ranges::all_of(words, is_plain)) {
      flag[1] = file;
      words.insert(flag, "--check");
      return words;
    }
    if (is_local() || request_.program.empty()) return {};
    return {request_.program, "--check", "--config", file};
  }

  // A service's program has the release that it was linked with, which may not read the new file.
  // Its output is not shown, because such a release quotes a key that it takes for a file's name.
  StepResult check_with_program() const {
    const fs::path draft = request_.target.parent_path() / ("." + process_.unit() + ".draft");
    const std::vector<std::string> words = check_command(draft);
    if (words.empty()) return {};
    if (auto written = put_config(draft, config_.text); !written) return written;
    const auto ran = [&] {
      const ActingAs member(account_);
      return run_child(
          {.words = words, .output = ChildOptions::kCollect, .errors = ChildOptions::kWithOutput});
    }();
    if (auto dropped = drop_file(draft); !dropped) return dropped;
    if (!ran) return bad_usage(words.front() + ": the member's user cannot run it; install it");
    // The other exit codes are about the data directory, which has its own checks.
    if (ran->exit_code != static_cast<int>(real::ExitCode::kUsage)) return {};
    return bad_usage(fmt::format(
        "{} refuses the new file, so the machine keeps its own; build the service with release {} "
        "of holdfast, and install that program first; if it has that release, its --check says why",
        words.front(),
        version()));
  }

  // A drop-in that names a program is kept, because it may have flags of the operator.
  StepResult plan_program() {
    const std::string& program = request_.program;
    if (report_.has_program || (is_local() && !program.empty())) return {};
    if (program.empty()) {
      const bool is_started = !report_.is_running || need_ == Need::kRestart;
      if (!report_.is_of_service || !is_started || request_.supervisor == Supervisor::kNobody)
        return {};
      return bad_usage(directory_ +
                       ": holds the log of a service; name its program, with --program "
                       "or in the file `program` of the machine's folder");
    }
    if (!program.starts_with('/') || !consists_of(program, "/._+-") ||
        ::access(program.c_str(), X_OK) != 0)
      return bad_usage(program +
                       ": is no program on this machine; install it, and give its "
                       "absolute path, without spaces or special characters");
    drop_ins_.emplace_back(
        drop_ins() / "program.conf",
        fmt::format("[Service]\nExecStart=\nExecStart={} --config /etc/holdfast/%i.toml\n",
                    program));
    need_ = Need::kRestart;
    return {};
  }

  // A member that has run in this directory before has a drop-in of the operator's for that.
  StepResult check_sandbox() const {
    if (request_.supervisor != Supervisor::kSystemd || request_.units != InstallRequest().units ||
        (report_.cluster != 0 && installed_ && installed_->self->data_directory == directory_))
      return {};
    std::error_code ignored;
    const std::string place = fs::weakly_canonical(directory_, ignored).string() + "/";
    for (const char* const hidden : {"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/"}) {
      if (!place.starts_with(hidden) && !directory_.starts_with(hidden)) continue;
      return bad_usage(fmt::format(
          "member.data_directory: systemd hides {} from the member; choose a directory elsewhere, "
          "such as in /var/lib/holdfast",
          hidden));
    }
    return {};
  }

  StepResult plan_unit() {
    return check_sandbox().and_then([this] { return plan_program(); }).and_then([this] {
      return plan_data_drop_in();
    });
  }

  StepResult plan_data_drop_in() {
    if (is_local() || directory_.starts_with("/var/lib/holdfast/")) return {};
    if (directory_.find_first_of("\"\\%\n") != std::string::npos)
      return bad_usage("member.data_directory: systemd needs a path without \", \\ and %");
    const fs::path file = drop_ins() / "data.conf";
    const std::string text = fmt::format(
        "[Unit]\nRequiresMountsFor=\"{0}\"\n[Service]\nReadWritePaths=\"{0}\"\n", directory_);
    if (read_setup_file(file) == text) return {};
    drop_ins_.emplace_back(file, text);
    need_ = std::max(need_, Need::kWrite);
    return {};
  }

  void add_changed_key(const std::string& key) {
    if (std::ranges::count(report_.changed_keys, key) == 0) report_.changed_keys.push_back(key);
    need_ = std::max(need_, need_of_key(key));
  }

  // A file that was put in its place by hand has whatever mode it was given.
  bool has_wrong_mode() const {
    if (!installed_ || is_local()) return false;
    const bool has_key = installed_->tls && installed_->tls->pems.key.is_inside();
    return !is_readable_by(request_.target, account_) ||
           (has_key && !is_private_to(request_.target, account_));
  }

  // A file that names PEM files equals one that has their texts inside.
  void compare_files() {
    std::string before = installed_text_.value_or("");
    if (installed_ && !is_local()) {
      if (const auto whole = with_pem_inside(*installed_, request_.target)) before = whole->text;
    }
    is_file_new_ = before != config_.text || has_wrong_mode();
    if (!is_file_new_) return;
    need_ = std::max(need_, Need::kWrite);
    if (!installed_ || !has_same_addresses(installed_->self->reached, config_.self->reached))
      need_ = Need::kRestart;
    if (!installed_) return;
    for (const std::string& key : real::changed_keys(before, config_.text))
      add_changed_key(key);
  }

  // The process may be behind its file, after an edit of that file in its place.
  void compare_process() {
    if (!report_.is_running || need_ == Need::kRestart) return;
    if (request_.supervisor == Supervisor::kNobody) return;
    const auto state = ask_process(config_);
    // On loopback, silence is the only sign of an edited address.
    if (!state && is_local()) need_ = Need::kRestart;
    if (!state) return;
    lacks_log_ = state->lacks_log;
    for (const std::string& key : state->stale_keys)
      if (key != "members") add_changed_key(key);
    // An earlier release cannot read certificates inside the file.
    if (need_ == Need::kReload && state->release != version() && config_.tls &&
        config_.tls->pems.key.is_inside())
      need_ = Need::kRestart;
  }

  StepResult plan() {
    if (auto checked = check_install(); !checked) return checked;
    report_.notes = real::warnings_before_start(config_);
    if (path_exists(beside_file("to-reload"))) need_ = Need::kReload;
    if (path_exists(beside_file("to-restart"))) need_ = Need::kRestart;
    compare_files();
    compare_process();
    StepResult planned = plan_unit();
    if (planned && (is_file_new_ || !drop_ins_.empty())) planned = check_with_program();
    if (!planned) return planned;
    if (!process_.is_enabled()) need_ = std::max(need_, Need::kWrite);
    report_.action = report_.is_running ? need_ : Need::kStart;
    if (request_.supervisor == Supervisor::kNobody)
      report_.action = is_file_new_ || !drop_ins_.empty() ? Need::kWrite : Need::kNothing;
    return {};
  }

  // The permit cannot harm a log that any member still has.  But if all have lost their disks, it
  // would begin an empty log.  So it is given only before the machine has its file, or on loopback
  // its log file: these outlive the data, and exist before the member can vote.
  StepResult permit_founding() {
    const std::string permit = directory_ + "/" + real::kMayFound;
    if (!request_.founds || !is_founder()) return {};
    if (!path_exists(is_local() ? process_.log_file() : request_.target)) {
      const ActingAs member(account_);
      return put_empty_file(permit);
    }
    if (!path_exists(permit) && (report_.cluster == 0 || lacks_log_)) {
      report_.notes.emplace_back(
          "this machine has been installed before, so it founds no log, but recovers from the "
          "other members; if the whole cluster is new, run `holdfast init --running` at each");
    }
    return {};
  }

  // The marks make a repeated command finish the work, although the file is then no longer new.
  StepResult write_files() const {
    StepResult done;
    if (report_.action == Need::kReload) done = put_config(beside_file("to-reload"), "");
    if (report_.action == Need::kRestart) done = put_config(beside_file("to-restart"), "");
    for (const auto& [file, text] : drop_ins_)
      if (done) done = put_file(file, text, 0644, ::getegid());
    // The file of a trial must not push out the one from before the restore.
    const bool was_on_trial = installed_ && installed_->heritage.is_on_trial;
    if (done && is_file_new_ && installed_text_ && installed_text_ != config_.text && !is_local() &&
        !was_on_trial)
      done = put_config(beside_file("previous"), *installed_text_);
    return done && is_file_new_ ? put_config(request_.target, config_.text) : done;
  }

  StepResult install() {
    const Need action = report_.action;
    StepResult done =
        provide_directory(directory_, account_).and_then([this] { return permit_founding(); });
    if (!done || action == Need::kNothing) return done;
    done = write_files().and_then([this] { return process_.enable(); });
    if (done && action == Need::kReload) done = process_.reload();
    if (done && action >= Need::kStart) done = process_.restart(config_);
    return done.and_then([this] { return drop_file(beside_file("to-reload")); }).and_then([this] {
      return drop_file(beside_file("to-restart"));
    });
  }

  void open_stored(const std::string& folder) {
    if (folder.empty()) return;
    const ActingAs member(account_);
    auto stored = real::open_stopped(folder);
    if (!stored) return;
    report_.stored.emplace();
    report_.stored->metadata = std::move(stored->metadata);
    report_.stored->end = stored->end;
  }

  // Returns true if the machine has a file of `cluster`, and no data of another one.
  bool is_machine_of(std::uint64_t cluster) const {
    return installed_ && installed_->cluster == cluster &&
           (report_.cluster == 0 || report_.cluster == cluster);
  }

  StepResult stop() {
    const NodeId own = config_.self->id;
    const bool is_other_member =
        own != NodeId{} && report_.member != NodeId{} && report_.member != own;
    if (is_other_member && report_.cluster == config_.cluster) return {};
    if (is_machine_of(config_.cluster)) {
      if (auto stopped = process_.stop(); !stopped) return stopped;
      report_.is_running = false;
    }
    open_stored(real::DirectorySwap(directory_, config_.cluster).new_folder());
    return {};
  }

  // --- restoring

  bool joins_heir() const { return config_.cluster == request_.ids.new_cluster; }

  // Finds what would keep the heir from starting here, while the old cluster still runs.
  StepResult check_heir() {
    const auto checked = [this] {
      const ActingAs member(account_);
      return real::check_before_start(config_);
    }();
    if (!checked && checked.error().code == real::ExitCode::kUsage)
      return bad_usage(checked.error().text);
    // The mark of a service is set aside together with the old data.
    report_.is_of_service = false;
    return plan_unit().and_then([this] { return check_with_program(); });
  }

  // A member that has the heir's file may have voted.  If it has lost its data since, it must not
  // get the backup again, because it has forgotten its promises.
  StepResult stage() {
    if (!joins_heir() || is_machine_of(config_.cluster)) return {};
    if (auto fits = check_heir(); !fits || !is_founder()) return fits;
    return from_store(real::check_on_disk(config_))
        .and_then([this] { return provide_directory(directory_, account_); })
        .and_then([this] {
          return in_directory([this] {
            return request_.backup.empty()
                       ? real::stage_stream(STDIN_FILENO, config_)
                       : real::stage_directory(request_.backup, config_, nullptr);
          });
        });
  }

  // The directory is closed first, so that no reboot starts a member with a mixture of files.
  StepResult close_and_stop() const {
    return in_directory([this] { return swap_.close(); }).and_then([this] {
      return process_.stop();
    });
  }

  StepResult swap() {
    const std::uint64_t heir = request_.ids.new_cluster;
    if ((is_machine_of(heir) || swap_.is_committed()) && !report_.is_swapping) return {};
    if (joins_heir() && is_founder() && config_.heritage.is_on_trial && swap_.new_folder().empty())
      return foreign_error(directory_ + ": the backup is not staged there; repeat the restore");
    StepResult done =
        provide_directory(directory_, account_).and_then([this] { return close_and_stop(); });
    report_.is_running = false;
    if (done && joins_heir() && installed_text_ && !(installed_ && installed_->cluster == heir))
      done = put_config(file_before_restore(), *installed_text_);
    if (done && joins_heir()) done = put_config(request_.target, config_.text);
    if (done) done = in_directory([this] { return swap_.swap(); });
    // A machine that leaves stays closed, because it still has the old cluster's file.
    return done && joins_heir() ? in_directory([this] { return swap_.open(); }) : done;
  }

  StepResult discard() const {
    const std::uint64_t heir = request_.ids.new_cluster;
    const bool has_new_file = installed_ && installed_->cluster == heir;
    if (swap_.is_committed() || (has_new_file && !installed_->heritage.is_on_trial)) {
      return tl::unexpected(SetupError{
          directory_ + ": the restore is committed, so the earlier cluster cannot be put back",
          real::ExitCode::kRefused});
    }
    if (!path_exists(directory_)) return {};
    if (has_new_file || report_.cluster == heir || report_.is_swapping) {
      if (auto stopped = close_and_stop(); !stopped) return stopped;
    }
    return in_directory([this] { return swap_.discard(); });
  }

  StepResult put_back() {
    const auto before = read_optional_file(file_before_restore());
    if (!before) return tl::unexpected(before.error());
    StepResult done = in_directory([this] { return swap_.put_back(); });
    if (!done) return done;
    if (*before)
      done = put_config(request_.target, **before);
    else if (installed_ && installed_->cluster == request_.ids.new_cluster && !is_local())
      done = drop_file(request_.target);
    done = done.and_then([this] { return drop_file(file_before_restore()); }).and_then([this] {
      return in_directory([this] { return swap_.open(); });
    });
    if (done) done = read_installed();
    if (!done || !installed_ || !path_exists(directory_ + "/identity")) return done;
    done = process_.enable();
    return done && !is_directory_in_use(directory_) ? process_.restart(*installed_) : done;
  }

  StepResult commit() {
    const bool is_swapped = joins_heir() ? is_machine_of(config_.cluster) && !report_.is_swapping
                                         : report_.cluster == 0;
    if (!is_swapped)
      return foreign_error(directory_ + ": its data is not swapped yet; repeat the restore");
    const auto before = read_optional_file(file_before_restore());
    if (!before) return tl::unexpected(before.error());
    StepResult done =
        in_directory([this] { return swap_.commit().and_then([this] { return swap_.open(); }); });
    if (done && *before && !is_local()) done = put_config(beside_file("previous"), **before);
    if (done) open_stored(swap_.old_folder());
    return done.and_then([this] { return drop_file(file_before_restore()); });
  }

  const real::Config& config_;
  const InstallRequest& request_;
  const std::string directory_;
  const Account account_;
  const MemberProcess process_;
  const real::DirectorySwap swap_;
  MachineReport report_;
  // The machine's present file, and its meaning if it is valid.
  std::optional<std::string> installed_text_;
  std::optional<real::Config> installed_;
  // The command that the present drop-ins give the unit, if any.
  std::vector<std::string> drop_in_command_;
  // The plan: what a running member needs, and which files are to be written.
  Need need_ = Need::kNothing;
  bool is_file_new_ = false;
  bool lacks_log_ = false;
  std::vector<std::pair<fs::path, std::string>> drop_ins_;
};

}  // namespace

SetupResult<MachineReport> carry_out(const real::Config& config, const InstallRequest& request) {
  HOLDFAST_REQUIRE(config.self.has_value());
  // A command whose connection has broken may still be at work on the machine.
  const real::Descriptor folder =
      real::open_descriptor(request.target.parent_path(), O_RDONLY | O_DIRECTORY);
  maybe(::flock(folder.get(), LOCK_EX) == 0);
  // The certificates to check are those of the new text, and not those of the machine's file.
  real::Config wanted = config;
  if (wanted.tls) wanted.tls->pems.read_configuration = nullptr;
  return Installation(wanted, request).run();
}

}  // namespace holdfast::tools
