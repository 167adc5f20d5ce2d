#include "real/cli/restore/run.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/server/restore/succession.h"

#include "real/cli/backup.h"
#include "real/cli/call.h"
#include "real/cli/machine/machine.h"
#include "real/cli/setup/names.h"
#include "real/client/retry.h"
#include "real/config/changed_keys.h"
#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

using protocol_server::Inheritance;
using RestoreStage = RestoreRecord::Stage;

// One machine of a restore.
struct RestoreTarget {
  const Holder& holder;
  Machine machine;
  RestoreIds ids;
  bool is_member = false;
  bool is_left_out = false;
};

SetupResult<void> without_report(const Machine::Outcome& outcome) {
  return outcome.map([](const MachineReport&) {});
}

tl::unexpected<SetupError> with_sequel(SetupError error, const std::string& sequel) {
  if (!error.text.empty()) complain(error.text, error.code);
  return tl::unexpected(SetupError{sequel, error.code});
}

std::string reason_for_new_files(const Inheritance& inheritance) {
  std::vector<int> missing;
  for (const NodeId id : inheritance.missing)
    missing.push_back(id.value);
  switch (inheritance.obstacle) {
    case Inheritance::Obstacle::kNone:
      break;
    case Inheritance::Obstacle::kOtherLog:
      return "the backup is rescued, or of another cluster, and may differ from what they have "
             "read";
    case Inheritance::Obstacle::kNoList:
    case Inheritance::Obstacle::kOutdatedList:
      return "the old cluster may still run: the data of its present members was not found";
    case Inheritance::Obstacle::kMayStillRun:
      return fmt::format("the old cluster may still run: the data of its members {} was not found",
                         fmt::join(missing, ", "));
  }
  return "";
}

// Takes a recorded restore from its stage to an end.
class RestoreRun {
 public:
  RestoreRun(ClusterFolder& folder, RestoreRecord record, const RestoreOptions& options)
      : folder_(folder),
        record_(std::move(record)),
        options_(options),
        copy_(folder.path / kRestoreCopyFile),
        command_("`holdfast restore " + for_shell(folder.path) + "`") {}

  bool is_committed() const { return record_.stage == RestoreStage::kCommit; }

  SetupResult<void> begin(const real::BackupChanges& changes) {
    const auto staged = copy_backup(changes).and_then([this] {
      return until_failure([this](RestoreTarget& one) {
        if (one.is_left_out) return SetupResult<void>();
        // A listener gets no backup, and only checks that it could start.
        if (one.is_member) say(one.holder.name + ": writing the backup beside its data");
        return without_report(one.machine.stage(one.ids, one.is_member ? copy_ : ""));
      });
    });
    if (staged) return enter(RestoreStage::kSwap).and_then([this] { return try_out(); });
    return give_up_staging().and_then([&]() -> SetupResult<void> {
      return with_sequel(staged.error(), "no machine was stopped, and the cluster is as it was");
    });
  }

  SetupResult<void> go_on() {
    if (is_committed()) record_.skipped.clear();
    record_.skipped.insert(options_.apply.skip.begin(), options_.apply.skip.end());
    if (auto aimed = aim({.is_on_trial = true}); !aimed) return aimed;
    if (record_.stage == RestoreStage::kStage) return give_up_staging();
    if (record_.stage == RestoreStage::kPutBack) return put_back();
    if (is_committed() || options_.may_replace(record_.new_cluster) || is_committed_elsewhere()) {
      if (!options_.undoes) return check_not_undone().and_then([this] { return commit(); });
      return refusal("it is too late to undo the restore; finish it with " + command_);
    }
    return options_.undoes ? undo() : try_out();
  }

 private:
  using Step = std::function<SetupResult<void>(RestoreTarget&)>;

  SetupResult<void> enter(RestoreStage stage) {
    record_.stage = stage;
    return record_.save(folder_);
  }

  // Gives each machine that is worked on its configuration in the new cluster.
  SetupResult<void> aim(const real::Heritage& heritage) {
    targets_.clear();
    // The members come first, so that no other machine is stopped unless they all have swapped.
    std::vector<std::reference_wrapper<const Holder>> holders(folder_.holders.begin(),
                                                              folder_.holders.end());
    std::stable_partition(holders.begin(), holders.end(), [this](const Holder& one) {
      return record_.seats.contains(one.name);
    });
    for (const Holder& holder : holders) {
      const auto found = record_.machines.find(holder.name);
      if (found == record_.machines.end() || record_.skipped.contains(holder.name)) continue;
      const bool is_left_out = record_.left_out.contains(holder.name);
      const auto file = is_left_out
                            ? SetupResult<File>(File{holder.config.file, holder.config.text})
                            : record_.file_of(holder, heritage);
      if (!file) return tl::unexpected(file.error());
      const auto config = real::parse_config(file->text, file->path);
      if (!config) return bad_usage(config.error().front().to_text());
      targets_.push_back({holder,
                          Machine(*config, holder.program),
                          {found->second, record_.new_cluster},
                          record_.seats.contains(holder.name),
                          is_left_out});
    }
    return {};
  }

  // These three print each failure, and return an error without a text.

  static SetupResult<void> take(const Step& step, RestoreTarget& one) {
    auto done = step(one);
    if (!done)
      complain(one.holder.name + ": " + std::exchange(done.error().text, ""), done.error().code);
    return done;
  }

  SetupResult<void> until_failure(const Step& step) {
    for (RestoreTarget& one : targets_)
      if (auto done = take(step, one); !done) return done;
    return {};
  }

  SetupResult<void> on_all(const Step& step) {
    SetupResult<void> outcome;
    for (RestoreTarget& one : targets_)
      if (auto done = take(step, one); !done) outcome = done;
    return outcome;
  }

  // Calls `is_reached` until it returns true or an error, or the deadline has passed.
  SetupResult<void> await(const char* what, const std::function<SetupResult<bool>()>& is_reached) {
    const Instant end = real::monotonic_now() + options_.apply.deadline;
    while (true) {
      const auto reached = is_reached();
      if (!reached || *reached) return reached.map([](auto) {});
      if (real::monotonic_now() > end)
        return tl::unexpected(SetupError{what, real::ExitCode::kNoAnswer});
      real::sleep_until(real::monotonic_now() + Duration::milliseconds(100));
    }
  }

  // Each attempt draws a new id, because the machines and clients of two logs must never mix.
  SetupResult<void> copy_backup(const real::BackupChanges& changes) {
    std::error_code ignored;
    if (std::filesystem::equivalent(copy_, options_.input, ignored))
      return bad_usage(copy_ + ": the restore needs that name; give the backup another one");
    std::filesystem::remove(copy_, ignored);
    std::filesystem::remove(copy_ + ".part", ignored);
    const auto copy = real::copy_backup(options_.input, copy_, changes).and_then([this] {
      return real::survey_backup(copy_);
    });
    if (!copy) return tl::unexpected(SetupError{copy.error(), real::ExitCode::kStorage});
    record_.new_cluster = copy->restored_cluster;
    return aim({.is_on_trial = true}).and_then([this] { return enter(RestoreStage::kStage); });
  }

  // A backup that stays on a machine only takes space, until the next restore deletes it.
  SetupResult<void> give_up_staging() {
    if (folder_.pending.restore.empty()) return {};
    (void)on_all([](RestoreTarget& one) {
      // Another copy of the folder may have gone on with this restore.
      return without_report(one.machine.look(one.ids).and_then([&](const MachineReport& seen) {
        const bool is_in_use = seen.cluster == one.ids.new_cluster || seen.is_swapping;
        return is_in_use ? Machine::Outcome(seen) : one.machine.discard(one.ids);
      }));
    });
    return record_.close(folder_);
  }

  // Returns true if another copy of the folder has committed this restore.
  bool is_committed_elsewhere() {
    return std::ranges::any_of(targets_, [](RestoreTarget& one) {
      const auto seen = one.machine.look(one.ids);
      if (!seen) return false;
      auto keys = real::values_by_key(seen->file);
      return seen->is_committed || (keys["cluster.id"] == std::to_string(one.ids.new_cluster) &&
                                    !keys.contains("cluster.on_trial"));
    });
  }

  // Until the machines have their marks, another copy of the folder can undo the restore.  A commit
  // would then set aside the data of the cluster that works.
  SetupResult<void> check_not_undone() {
    const auto is_final = [this](const Holder& one) {
      return one.config.cluster == record_.new_cluster && !one.config.heritage.is_on_trial;
    };
    if (options_.may_replace(record_.new_cluster) || std::ranges::any_of(folder_.holders, is_final))
      return {};
    std::size_t restored = 0;
    std::size_t undone = 0;
    (void)on_all([&](RestoreTarget& one) {
      if (!one.is_member) return SetupResult<void>();
      return one.machine.look(one.ids).map([&](const MachineReport& seen) {
        if (seen.is_swapping) return;
        const bool has_new_file =
            real::values_by_key(seen.file)["cluster.id"] == std::to_string(record_.new_cluster);
        if (seen.cluster == record_.new_cluster) {
          ++restored;
        } else if (seen.cluster != 0 || !has_new_file) {
          ++undone;
        }
      });
    });
    if (2 * restored > record_.seats.size()) return {};
    if (2 * undone <= record_.seats.size()) {
      return tl::unexpected(SetupError{
          fmt::format("too few members show the restored data, so nothing was changed; repair the "
                      "machines, and run {}; if most are gone for good, add --skip for each, and "
                      "--instead-of {}",
                      command_,
                      record_.new_cluster),
          real::ExitCode::kNoAnswer});
    }
    record_.stage = RestoreStage::kPutBack;
    return record_.close(folder_).and_then([]() -> SetupResult<void> {
      return refusal(
          "another copy of the folder has undone that restore, so it is given up, and "
          "no machine was changed");
    });
  }

  SetupResult<void> try_out() {
    SetupResult<void> tried;
    if (record_.stage == RestoreStage::kSwap) {
      tried = until_failure([](RestoreTarget& one) {
                say(one.holder.name + ": stopping, and setting its data aside");
                return without_report(one.machine.swap(one.ids));
              }).and_then([this] { return enter(RestoreStage::kTrial); });
    }
    tried = tried.and_then([this] { return until_failure(start); }).and_then([this] {
      return until_failure([this](RestoreTarget& one) { return await_work(one); });
    });
    if (tried) return commit();
    if (!tried.error().text.empty()) complain(tried.error().text, tried.error().code);
    return undo().and_then([&]() -> SetupResult<void> {
      if (is_committed()) return {};
      return tl::unexpected(
          SetupError{"the restore has failed, and nothing was dropped", tried.error().code});
    });
  }

  static SetupResult<void> start(RestoreTarget& one) {
    if (one.is_left_out) return {};
    say(one.holder.name + ": starting");
    return without_report(one.machine.install());
  }

  // A catch-up needs a quorum but writes nothing, so the old cluster can still be put back.
  SetupResult<void> await_work(RestoreTarget& one) {
    if (one.is_left_out) return {};
    const real::Config& config = one.machine.config();
    const auto options = config.client_options();
    if (!options) return bad_usage(options.error());
    real::Client client(*options);
    const real::Address& at = config.self->reached.client_address;
    return await("does not work in the restored cluster; read its log", [&]() -> SetupResult<bool> {
      if (one.is_member ? client.catchup(at, kFirstAnswerTime).has_value()
                        : client.status(at, kFirstAnswerTime).has_value())
        return true;
      const auto seen = one.machine.look(one.ids);
      if (!seen || seen->is_running) return false;
      return tl::unexpected(
          SetupError{"has exited after its start; read its log", real::ExitCode::kNoAnswer});
    });
  }

  // Puts the old cluster back if that is provably safe, and otherwise goes on if a quorum works.
  SetupResult<void> undo() {
    std::vector<Restored> stopped;
    (void)on_all([&](RestoreTarget& one) {
      if (one.is_left_out) return SetupResult<void>();
      return one.machine.stop().map([&](const MachineReport& seen) {
        if (seen.stored && seen.stored->metadata.cluster == record_.new_cluster)
          stopped.push_back(*seen.stored);
      });
    });
    if (protocol_server::may_put_back(stopped))
      return enter(RestoreStage::kPutBack).and_then([this] { return put_back(); });
    say("The old cluster cannot be put back, because the restored one may have taken entries.");
    if (record_.stage == RestoreStage::kTrial) {
      (void)on_all(start);
      const auto works = [this](RestoreTarget& one) { return one.is_member && await_work(one); };
      if (!options_.undoes && std::ranges::any_of(targets_, works)) return commit();
    }
    return tl::unexpected(SetupError{
        fmt::format("the restore is unfinished, and the cluster may be down; repair the machines, "
                    "and run {}; if most are gone for good, add --skip for each, and --instead-of "
                    "{}, and then restore onto others",
                    command_,
                    record_.new_cluster),
        real::ExitCode::kNoAnswer});
  }

  // The new data goes first, so that it can never find a quorum beside the old cluster.
  SetupResult<void> put_back() {
    bool is_refused = false;
    std::size_t kept = 0;
    const auto discarded = on_all([&](RestoreTarget& one) {
      auto done = without_report(one.machine.discard(one.ids));
      is_refused |= !done && done.error().code == real::ExitCode::kRefused;
      if (!done && one.is_member) ++kept;
      return done;
    });
    if (is_refused) return with_sequel(discarded.error(), "use the folder that has committed it");
    if (2 * kept > record_.seats.size()) {
      return with_sequel(
          discarded.error(),
          "the old cluster is not back yet; repair these machines, and run " + command_);
    }
    const auto back = on_all([](RestoreTarget& one) {
      say(one.holder.name + ": putting the old data back");
      return without_report(one.machine.put_back(one.ids));
    });
    if (!back) {
      return with_sequel(
          back.error(),
          "the old cluster is back, except on these machines; repair them, and run " + command_ +
              ", with --skip for any that is gone for good");
    }
    say("The old cluster is back, with all its entries.");
    return record_.close(folder_);
  }

  // Marks the old data on each machine, and decides from it whether clients keep their files.
  SetupResult<Inheritance> inherit() {
    protocol_server::Succession succession{.old_cluster = record_.old_cluster,
                                           .old_earlier_ids = record_.old_earlier_ids,
                                           .backup_cluster = record_.backup_cluster,
                                           .reported_version = record_.reported_version};
    marked_ = on_all([&](RestoreTarget& one) {
      // A machine that was skipped still has the old data.
      return one.machine.look(one.ids)
          .and_then([&](const MachineReport& seen) {
            // It may have missed earlier restores too.
            if (std::ranges::count(record_.old_earlier_ids, seen.cluster) != 0 ||
                options_.may_replace(seen.cluster))
              one.ids.old_cluster = seen.cluster;
            const bool is_swapped = seen.cluster == one.ids.new_cluster && !seen.is_swapping;
            return is_swapped ? Machine::Outcome(seen) : one.machine.swap(one.ids);
          })
          .and_then([&](const MachineReport&) { return one.machine.commit(one.ids); })
          .map([&](const MachineReport& seen) {
            if (!seen.stored) return;
            succession.set_aside.push_back(seen.stored->metadata);
            if (seen.stored->metadata.cluster == record_.old_cluster)
              old_end_ = std::max(old_end_, seen.stored->end.value_or(old_end_));
          });
    });
    // The old data may have been deleted since an earlier run has decided.
    for (const Holder& holder : folder_.holders) {
      const real::Config& config = holder.config;
      if (config.cluster == record_.new_cluster && !config.heritage.earlier_ids.empty())
        return Inheritance{.earlier_ids = config.heritage.earlier_ids};
    }
    Inheritance inheritance = inheritance_of(succession);
    // While the trial lasts, running clients wait for the evidence of the missing machines.
    if (!marked_ && inheritance.earlier_ids.empty()) return tl::unexpected(marked_.error());
    return inheritance;
  }

  SetupResult<void> rewrite_folder(const real::Heritage& heritage) {
    std::vector<File> files;
    for (const Holder& holder : folder_.holders) {
      if (record_.left_out.contains(holder.name)) continue;
      const auto file = record_.file_of(holder, heritage);
      if (!file) return tl::unexpected(file.error());
      files.push_back(*file);
    }
    return replace_files(files);
  }

  SetupResult<void> end_trial(RestoreTarget& one) {
    if (one.is_left_out) return {};
    const auto seen = one.machine.look();
    // Only `holdfast apply` restarts machines without costing the quorum.
    if (seen && seen->action == MachineReport::Action::kRestart) {
      say(one.holder.name + ": its file has changes that need `holdfast apply`");
      return {};
    }
    return without_report(one.machine.install()).and_then([&] {
      return await("has not taken its new file; read its log", [&] {
        return one.machine.look().map(
            [](const MachineReport& now) { return now.action != MachineReport::Action::kReload; });
      });
    });
  }

  // The backup lacks these revocations, so a later restore needs them from the folder.
  SetupResult<void> remember_left_out() const {
    KeyNames keys;
    for (const Holder& holder : folder_.holders)
      if (const auto own = holder.certificate(); own && record_.left_out.contains(holder.name))
        keys[own->key] = own->name;
    for (const Holder& holder : folder_.holders)
      if (const auto own = holder.certificate(); own && !record_.left_out.contains(holder.name))
        keys.erase(own->key);
    if (keys.empty()) return {};
    keys.merge(folder_.revoked_keys());
    return remember_revoked(folder_.model().config.file, keys);
  }

  SetupResult<void> commit() {
    // A later run only fetches the skipped machines, and must keep what has been noted since.
    if (!is_committed()) {
      folder_.pending.first_start = false;
      folder_.pending.joining.clear();
      folder_.pending.leaving.clear();
    }
    const auto inheritance =
        enter(RestoreStage::kCommit).and_then([this] { return aim({}); }).and_then([this] {
          return inherit();
        });
    const auto done = inheritance.and_then([this](const Inheritance& decided) {
      const real::Heritage heritage{.earlier_ids = decided.earlier_ids};
      return rewrite_folder(heritage)
          .and_then([&] { return aim(heritage); })
          .and_then(
              [this] { return on_all([this](RestoreTarget& one) { return end_trial(one); }); })
          .and_then([this] { return marked_; });
    });
    if (!done) {
      return with_sequel(done.error(),
                         "the restore can no longer be undone, but is unfinished; correct that and "
                         "run " +
                             command_ + ", with --skip for a machine that stays away");
    }
    if (auto remembered = remember_left_out(); !remembered) return remembered;
    for (const Holder& holder : folder_.holders) {
      if (!record_.left_out.contains(holder.name)) continue;
      if (auto retired = folder_.retire(holder.name); !retired) return retired;
    }
    // A later machine may get the name of a retired one.
    for (const std::string& name : std::exchange(record_.left_out, {})) {
      record_.machines.erase(name);
      record_.skipped.erase(name);
    }
    report(*inheritance);
    return record_.close(folder_);
  }

  void report(const Inheritance& inheritance) const {
    say("The cluster is restored. Each machine keeps its old data in a folder old.N.");
    if (const auto backup = real::BackupReader::open(copy_)) {
      // Clients keep their files only if the backup is of this log, and most members were seen.
      const Position first = (*backup)->head().end.next();
      if (!inheritance.earlier_ids.empty() && first <= old_end_)
        say(fmt::format(
            "The old log is dropped from position {} to {}.", first.value, old_end_.value));
      say(real::resume_text((*backup)->head(), record_.new_cluster));
      report_retention((*backup)->head());
      fmt::print("{}", record_.advice);
    }
    if (inheritance.earlier_ids.empty()) {
      say(fmt::format("Every client needs its new file from {}, because {}.",
                      folder_.path.string(),
                      reason_for_new_files(inheritance)));
    } else {
      say("Clients keep their files.");
    }
    if (!record_.skipped.empty())
      say(fmt::format(
          "When {} can be reached, run {}.", fmt::join(record_.skipped, ", "), command_));
    if (!folder_.pending.roles.empty())
      say("Some roles are still to be given: run `holdfast apply " + for_shell(folder_.path) +
          "`.");
  }

  ClusterFolder& folder_;
  RestoreRecord record_;
  const RestoreOptions& options_;
  const std::string copy_;
  const std::string command_;
  std::vector<RestoreTarget> targets_;
  // Whether every machine has taken the mark of the commit.
  SetupResult<void> marked_;
  // The highest position in the old cluster's data that has been set aside.
  Position old_end_{};
};

// Deals with the restore that the folder remembers.  Returns true if nothing more is asked for.
SetupResult<bool> settle_earlier(const RestoreOptions& options, const std::string& request) {
  auto folder = ClusterFolder::read(options.folder);
  const auto found = folder.and_then(RestoreRecord::of);
  if (!found || !*found) return found.map([](const auto&) { return false; });
  const RestoreRecord& record = **found;
  const bool is_same = request.empty() || request == record.request;
  if (folder->pending.restore.empty()) {
    if (!is_same || options.undoes || options.may_replace(record.new_cluster)) return false;
    say(
        fmt::format("The cluster is restored already, and keeps the entries that it has taken "
                    "since. To drop them and restore again, give --input and --instead-of {}.",
                    record.new_cluster));
    if (record.skipped.empty()) return true;
  } else if (!is_same && record.stage != RestoreStage::kStage &&
             record.stage != RestoreStage::kPutBack) {
    return refusal(
        fmt::format("another restore is under way; first finish it with `holdfast restore {}`, or "
                    "add --undo to that to put the old cluster back",
                    for_shell(options.folder)));
  }
  say(record.stage == RestoreStage::kCommit && !record.skipped.empty()
          ? fmt::format("Still to restore: {}", fmt::join(record.skipped, ", "))
          : "An earlier restore is unfinished: that of " + record.source + ".");
  if (!options.undoes &&
      (record.stage == RestoreStage::kSwap || record.stage == RestoreStage::kTrial)) {
    say("To put the old cluster back instead, run `holdfast restore " + for_shell(options.folder) +
        " --undo`.");
  }
  if (options.apply.dry_run) return true;
  const auto asked = ask_operator(
      options.undoes ? "This undoes that restore" : "This goes on with it", options.apply);
  RestoreRun run(*folder, record, options);
  return asked.and_then([&] { return run.go_on(); }).map([&] {
    if (!run.is_committed() && request.empty()) say("That restore is given up.");
    return run.is_committed() || request.empty();
  });
}

}  // namespace

SetupResult<void> restore_folder(const RestoreOptions& options) {
  const FolderLock lock(options.folder, FolderLock::kWait);
  SetupResult<RestoreSource> source = RestoreSource();
  if (!options.input.empty()) source = RestoreSource::read(options);
  const auto is_settled = source.and_then(
      [&](const RestoreSource& one) { return settle_earlier(options, one.request); });
  if (!is_settled || *is_settled) return is_settled.map([](auto) {});
  if (options.input.empty())
    return bad_usage("no restore is under way; name a backup with --input");
  auto folder =
      ClusterFolder::open(options.folder, std::min(options.apply.deadline, kFirstAnswerTime));
  if (!folder) return tl::unexpected(folder.error());
  const auto plan = plan_restore(*folder, *source, options);
  if (!plan || options.apply.dry_run) return plan.map([](const RestorePlan&) {});
  return ask_operator("This stops the cluster, and replaces its log by the backup", options.apply)
      .and_then([&] { return RestoreRun(*folder, plan->record, options).begin(plan->changes); });
}

}  // namespace holdfast::tools
