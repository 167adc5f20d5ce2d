#include "real/cli/setup/restored.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/text/terminal_text.h"

#include "real/backup/backup_copy.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/steps.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

// Maps the name of each machine's configuration folder to that machine's id and addresses in the
// cluster that is restored from the backup.
using Seats = std::map<std::string, real::Config::Member>;

// Returns the names of the present members' configuration folders.  A backup does not list the
// members.  So if none answers, this works only if no member's folder was added after the setup.
SetupResult<std::vector<std::string>> present_folders(const ClusterFolder& folder) {
  std::vector<std::string> names;
  std::string all;
  for (const Holder& holder : folder.holders) {
    if (!holder.is_machine()) continue;
    all += " " + holder.name;
    if (folder.present ? holder.listed_as != NodeId{} : !holder.is_listener())
      names.push_back(holder.name);
  }
  if (names.size() == folder.members().size()) return names;
  return bad_usage(fmt::format("{}; after {}, name the members of the new cluster, out of:{}",
                               folder.present ? "some members have no folder with their address"
                                              : "no member answers, and the members have changed",
                               folder.path.string(),
                               all));
}

// Members keep their ids where these are known, so that cluster.preference keeps its meaning.
SetupResult<Seats> seats_of(const ClusterFolder& folder, const std::vector<std::string>& names) {
  Seats seats;
  for (const std::string& name : names) {
    const auto found = folder.find(name);
    if (!found) return tl::unexpected(found.error());
    const Holder& holder = **found;
    if (!holder.is_machine()) return bad_usage(name + " is a client, and cannot be a member");
    if (seats.contains(name)) return bad_usage(name + " is named twice");
    real::Config::Member seat = holder.config.self->reached;
    for (const real::Config::Member& listed : folder.members())
      if (listed.id == holder.listed_as && listed.address != seat.address) seat = listed;
    if (holder.listed_as != NodeId{}) seat.id = holder.listed_as;
    if (seat.id == NodeId{}) seat.id.value = static_cast<std::uint8_t>(holder.number_as("member"));
    const auto has_id = [&](const auto& other) { return other.second.id == seat.id; };
    if (seats.size() == 255) return bad_usage("a cluster has at most 255 members");
    while (seat.id == NodeId{} || std::ranges::any_of(seats, has_id))
      ++seat.id.value;
    seats.emplace(name, seat);
  }
  return seats;
}

SetupResult<File> restored_configuration(const Holder& holder,
                                         const Seats& seats,
                                         std::uint64_t cluster) {
  std::vector<real::Config::Member> members;
  for (const auto& [name, seat] : seats)
    members.push_back(seat);
  std::ranges::sort(members, {}, &real::Config::Member::id);
  ConfigText text(holder.config);
  text.set("cluster", "id", std::to_string(cluster));
  text.set_members(members);
  if (const auto seat = seats.find(holder.name); seat != seats.end()) {
    for (const char* const key : {"address", "client_address", "http_address", "grpc_address"})
      text.set("member", key, "");
    text.set("member", "id", std::to_string(int{seat->second.id.value}));
  }
  return text.as_file(holder.name / fs::path(holder.config.file).filename());
}

// Adds the certificates and keys of the folder `name`, which may be missing.
SetupResult<void> copy_credentials(const ClusterFolder& folder,
                                   const std::string& name,
                                   std::vector<File>& files) {
  std::error_code error;
  for (fs::directory_iterator at(folder.path / name, error), end; !error && at != end;
       at.increment(error)) {
    const fs::path& path = at->path();
    if (path.extension() == ".toml" || path.extension() == ".log" || !at->is_regular_file(error))
      continue;
    if (path.filename() == kToPrepare || path.filename() == kPrepared) continue;
    const auto text = read_setup_file(path);
    if (!text) return tl::unexpected(text.error());
    files.push_back(
        {name / path.filename(), *text, text->find("PRIVATE KEY") != std::string::npos});
  }
  if (!error || error == std::errc::no_such_file_or_directory) return {};
  return bad_usage((folder.path / name).string() + ": cannot be read: " + error.message());
}

bool is_left_out(const Holder& holder, const Seats& seats) {
  return holder.is_machine() && !holder.is_listener() && !seats.contains(holder.name);
}

// Returns the keys that only machines which are left out have.
KeyNames keys_left_out(const ClusterFolder& folder, const Seats& seats) {
  KeyNames keys;
  for (const Holder& holder : folder.holders)
    if (const auto own = holder.certificate(); own && is_left_out(holder, seats))
      keys[own->key] = own->name;
  for (const Holder& holder : folder.holders)
    if (const auto own = holder.certificate(); own && !is_left_out(holder, seats))
      keys.erase(own->key);
  return keys;
}

std::string restore_steps(const ClusterFolder& folder,
                          const Seats& seats,
                          const fs::path& root,
                          bool is_of_service) {
  std::string said = fmt::format("The files of the restored cluster are in {}.\n\n", root.string());
  std::string members, listeners, left_out;
  for (const Holder& holder : folder.holders) {
    if (is_left_out(holder, seats)) left_out += " " + holder.name;
    if (!holder.is_machine() || is_left_out(holder, seats)) continue;
    const bool votes = seats.contains(holder.name);
    const real::Config::Member& at = votes ? seats.at(holder.name) : holder.config.self->reached;
    said += fmt::format("{}: {} at {}\n",
                        holder.name,
                        votes ? fmt::format("member {}", at.id.value) : "a listener",
                        at.address.text());
    const bool names_program = is_of_service && is_this_machine(at.address.host);
    (votes ? members : listeners) += fmt::format("  holdfast restore {}{}\n",
                                                 for_shell(root / holder.name),
                                                 names_program ? " --program holdfastd" : "");
  }
  if (!left_out.empty()) said += "Left out, and to be stopped if they still run:" + left_out + "\n";
  return fmt::format(
      "{0}\nEach of these commands stops a machine, moves its data into a folder old.N, restores "
      "it,\n"
      "and starts it. It can be repeated, and `holdfast restore {3}` runs all of them.\n\n{1}{2}\n"
      "Every client needs its new file from {3}. Use that folder from now on.\n",
      said,
      members,
      listeners,
      for_shell(root));
}

constexpr const char* kCopyFile = "restored.backup";

// Writes the folder of the restored cluster.
class Preparation {
 public:
  Preparation(const ClusterFolder& folder, const RestoredArguments& arguments, Seats seats)
      : folder_(folder),
        arguments_(arguments),
        seats_(std::move(seats)) {}

  SetupResult<std::string> run() {
    const auto original = real::survey_backup(arguments_.input);
    if (!original) return tl::unexpected(SetupError{original.error(), real::ExitCode::kDamaged});
    backup_ = *original;
    if (const auto fits = check_origin(); !fits) return tl::unexpected(fits.error());
    note_differences();
    const auto fill = [this](const fs::path& draft) {
      return choose_backup(draft).and_then([this] { return files(); });
    };
    return create_folder(arguments_.output, fill).map([this] {
      return notes_ + (backup_.is_of_service ? kRunTheService : "") +
             restore_steps(folder_, seats_, arguments_.output, backup_.is_of_service);
    });
  }

 private:
  // The backup may also be of the cluster from which the folder's one was restored.
  SetupResult<void> check_origin() const {
    const real::BackupHead& head = backup_.head;
    const real::Config& own = folder_.model().config;
    const auto refuse = [](std::string text) {
      return tl::unexpected(SetupError{std::move(text), real::ExitCode::kRefused});
    };
    if (arguments_.is_forced) return {};
    if (const auto earlier = RestorePlan::read(folder_.path);
        head.cluster != own.cluster && !(earlier && earlier->replaced == head.cluster)) {
      return refuse(
          fmt::format("{} is the backup of {} with the id {}, but {} is the folder of {} "
                      "with the id {}; name the right backup, or add --yes",
                      arguments_.input,
                      head.cluster_name,
                      head.cluster,
                      folder_.path.string(),
                      own.cluster_name,
                      own.cluster));
    }
    if (own.tls || head.access.roles.empty()) return {};
    return refuse(
        fmt::format("{} has roles, which need TLS; use a folder with TLS, or add --yes to "
                    "drop the roles and let everybody in",
                    arguments_.input));
  }

  // The roles of a backup may be out of date, so only those of a cluster that answers are taken.
  // Machines that are left out lose their keys, as when they are removed.
  Access restored_access() {
    Access access = backup_.head.access;
    if (!folder_.model().config.tls) return {.revoked = access.revoked};
    access.revoked.merge(folder_.revoked_keys());
    access.revoked.merge(keys_left_out(folder_, seats_));
    if (folder_.access) {
      access.roles = folder_.access->roles;
      access.authors = folder_.access->authors;
      return access;
    }
    const auto administrator = folder_.find("client");
    auto own = administrator ? (*administrator)->certificate() : std::nullopt;
    if (own && access.revoked.contains(own->key)) own.reset();
    const fs::path file = fs::path(arguments_.output) / (own ? "client" : seats_.begin()->first);
    notes_ += "The old cluster does not answer. " + roles_to_confirm(access, for_shell(file));
    return real::admitting_only(access, own ? std::set{own->name} : std::set<std::string>());
  }

  void note_differences() {
    if (folder_.other_cluster_at) {
      notes_ += fmt::format(
          "Another cluster than that of {} runs at {}.\n"
          "The steps refuse to stop it and set its entries aside, unless you add --replace.\n",
          folder_.path.string(),
          folder_.other_cluster_at->text());
    }
    if (folder_.access) {
      notes_ +=
          "Warning: the old cluster still works. Stop its writers now: all that it has "
          "acknowledged since\nthe backup, or acknowledges during the restore, stays only in the "
          "folders old.N.\n";
    }
  }

  // Chooses the given backup, or writes a changed copy of it into `draft`.
  SetupResult<void> choose_backup(const fs::path& draft) {
    real::BackupChanges changes{.end = arguments_.end};
    if (Access access = restored_access();
        folder_.model().config.tls || access != backup_.head.access)
      changes.access = std::move(access);
    std::error_code ignored;
    path_ = fs::absolute(arguments_.input, ignored);
    if (!changes.end && !changes.access) return {};
    path_ = kCopyFile;
    const auto copy = real::copy_backup(arguments_.input, draft / path_, changes).and_then([&] {
      return real::survey_backup(draft / path_);
    });
    if (!copy) return tl::unexpected(SetupError{copy.error(), real::ExitCode::kStorage});
    backup_ = *copy;
    return {};
  }

  SetupResult<std::vector<File>> files() const {
    // Each restore gets a new id.  With the id of an earlier restore, its machines and clients
    // would mix two logs.
    const std::uint64_t new_id = backup_.restored_cluster;
    const std::uint64_t replaced = folder_.model().config.cluster;
    std::vector<File> files{{kRestorePlanFile, fmt::format("{}\n{}", replaced, path_.string())}};
    auto copied = copy_credentials(folder_, "authorities", files);
    for (const Holder& holder : folder_.holders) {
      if (!copied || is_left_out(holder, seats_)) continue;
      if (const auto own = holder.certificate();
          own && backup_.head.access.revoked.contains(own->key)) {
        if (!holder.is_machine()) continue;
        return bad_usage(
            fmt::format("{0} is revoked, and could not take part; delete that folder, or run "
                        "`holdfast renew-certificates {1} {0} --new-key`",
                        for_shell(holder.name),
                        for_shell(folder_.path)));
      }
      const auto file = restored_configuration(holder, seats_, new_id);
      if (!file) return tl::unexpected(file.error());
      files.push_back(*file);
      if (holder.is_machine()) files.push_back(mark_to_prepare(holder.name));
      copied = copy_credentials(folder_, holder.name, files);
    }
    return copied.map([&] { return files; });
  }

  const ClusterFolder& folder_;
  const RestoredArguments& arguments_;
  const Seats seats_;
  // The backup that the machines get, and its path from the new folder.
  real::BackupSurvey backup_;
  fs::path path_;
  std::string notes_;
};

}  // namespace

std::string roles_to_confirm(const Access& access, const std::string& config) {
  std::string text = fmt::format(
      "The backup's roles may be out of date, so they are not in force.\n"
      "After the restore, repeat any later revocations that `holdfast revoke` does not list.\n"
      "Then let the clients in with `holdfast roles set ROLE CLIENT...`, using {}.\n",
      config);
  for (const auto& [role, names] : access.roles) {
    text += real::terminal_text(
                fmt::format("The backup gives {} to: {}", role, fmt::join(names, ", "))) +
            "\n";
  }
  return text;
}

SetupResult<RestorePlan> RestorePlan::read(const fs::path& folder) {
  const std::string text = read_setup_file(folder / kRestorePlanFile).value_or("");
  const std::size_t line_end = text.find('\n');
  RestorePlan plan;
  if (line_end == std::string::npos ||
      std::from_chars(text.data(), text.data() + line_end, plan.replaced).ec != std::errc()) {
    return bad_usage(
        fmt::format("{} is not from `holdfast prepare-restore`, or lacks its file {}; run that "
                    "command first, and name the folder that it writes",
                    folder.string(),
                    kRestorePlanFile));
  }
  plan.backup = folder / text.substr(line_end + 1);
  return plan;
}

SetupResult<std::string> write_restored_cluster(const ClusterFolder& folder,
                                                const RestoredArguments& arguments) {
  SetupResult<std::vector<std::string>> names = arguments.members;
  if (names->empty()) names = present_folders(folder);
  if (!names) return tl::unexpected(names.error());
  auto seats = seats_of(folder, *names);
  if (!seats) return tl::unexpected(seats.error());
  auto steps = Preparation(folder, arguments, std::move(*seats)).run();
  if (!steps && steps.error().code == real::ExitCode::kForeign &&
      RestorePlan::read(arguments.output)) {
    steps.error().text = fmt::format(
        "{0}: already exists, with a prepared restore; go on with `holdfast restore {1}` if it is "
        "the one that you want",
        arguments.output,
        for_shell(arguments.output));
  }
  return steps;
}

}  // namespace holdfast::tools
