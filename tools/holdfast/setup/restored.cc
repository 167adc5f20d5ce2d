#include "tools/holdfast/setup/restored.h"

#include <algorithm>
#include <ctime>
#include <map>
#include <random>
#include <utility>

#include <fmt/format.h>

#include "protocol/service/records.h"
#include "protocol/text/terminal_text.h"

#include "real/backup/backup.h"

#include "tools/holdfast/setup/config_text.h"
#include "tools/holdfast/setup/names.h"
#include "tools/holdfast/setup/steps.h"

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
  text.set("cluster", "founders", "");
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

std::string restore_steps(const ClusterFolder& folder,
                          const Seats& seats,
                          std::uint64_t cluster,
                          const RestoredArguments& arguments) {
  const fs::path root = arguments.output;
  std::string said = fmt::format("The files of the restored cluster are in {}.\n\n", root.string());
  std::string stops, restores, starts, left_out;
  std::vector<fs::path> members;
  for (const Holder& holder : folder.holders) {
    if (is_left_out(holder, seats)) left_out += " " + holder.name;
    if (!holder.is_machine() || is_left_out(holder, seats)) continue;
    real::Config::Self self = *holder.config.self;
    const bool votes = seats.contains(holder.name);
    if (votes) self.reached = seats.at(holder.name);
    said += fmt::format("{}: {} at {}\n",
                        holder.name,
                        votes ? fmt::format("member {}", self.reached.id.value) : "a listener",
                        self.reached.address.text());
    const MachineSteps steps(root / holder.name / fs::path(holder.config.file).filename(),
                             cluster,
                             self,
                             holder.config.tls ? holder.config.tls->files.key : "");
    stops += votes ? steps.set_aside_member() : steps.set_aside_listener();
    starts += steps.start_prepared(root);
    if (!votes) continue;
    restores += steps.restore(arguments.input);
    members.push_back(root / holder.name);
  }
  if (!left_out.empty()) said += "Left out, and to be stopped if they still run:" + left_out + "\n";
  return fmt::format(
      "{}\nIf a step fails, run all steps again: they leave restored machines as they are.\n"
      "Stop the old cluster, and move its data into folders named old.*:\n\n{}\n"
      "Restore each member:\n\n{}\n"
      "Start the machines, if most members are restored:\n\n"
      "{}{}  holdfast upgrade --finish --deadline 10m --config {}\n\n"
      "Every client needs its new file from {}. Use that folder from now on.\n"
      "A gRPC client notices the restore only if it sends the metadata holdfast-cluster.\n",
      said,
      stops,
      restores,
      mark_if_quorum_is_prepared(root, members),
      starts,
      for_shell(root / seats.begin()->first),
      root.string());
}

// Returns the arguments with which the raised copy of the backup is restored.
SetupResult<RestoredArguments> write_raised_backup(RestoredArguments arguments) {
  const auto backup = real::survey_backup(arguments.input);
  if (!backup) return tl::unexpected(SetupError{backup.error(), real::ExitCode::kDamaged});
  if (!backup->is_of_service)
    return bad_usage("--raise-positions: " + arguments.input + " is the backup of a plain log");
  const auto now = static_cast<std::uint64_t>(std::time(nullptr));
  const Position begin = protocol_service::raised_begin(now + 1);
  if (now + 60 < backup->head.taken || begin <= backup->head.end)
    return bad_usage(
        "--raise-positions: the backup is younger than this machine's time; set its clock");
  std::string copy = fs::path(arguments.output + "/").parent_path().string() + ".backup";
  if (std::error_code error; fs::exists(arguments.output, error))
    return tl::unexpected(SetupError{arguments.output + ": exists", real::ExitCode::kForeign});
  if (const auto done = real::write_moved_backup(arguments.input, copy, begin); !done)
    return tl::unexpected(SetupError{done.error(), real::ExitCode::kStorage});
  arguments.input = std::move(copy);
  return arguments;
}

SetupResult<std::string> write_cluster_of(const ClusterFolder& folder,
                                          const RestoredArguments& arguments) {
  SetupResult<std::vector<std::string>> names = arguments.members;
  if (names->empty()) names = present_folders(folder);
  if (!names) return tl::unexpected(names.error());
  const auto seats = seats_of(folder, *names);
  if (!seats) return tl::unexpected(seats.error());
  const auto backup = real::survey_backup(arguments.input);
  if (!backup) return tl::unexpected(SetupError{backup.error(), real::ExitCode::kDamaged});
  const std::uint64_t old_id = folder.model().config.cluster;
  // Each restore gets a new id.  With the id of an earlier restore, its machines and clients would
  // mix two logs.
  const std::uint64_t new_id = backup->other_cluster(std::random_device()());
  std::vector<File> files;
  auto copied = copy_credentials(folder, "authorities", files);
  for (const Holder& holder : folder.holders) {
    if (!copied || is_left_out(holder, *seats)) continue;
    const auto file = restored_configuration(holder, *seats, new_id);
    if (!file) return tl::unexpected(file.error());
    files.push_back(*file);
    if (holder.is_machine()) files.push_back(mark_to_prepare(holder.name));
    copied = copy_credentials(folder, holder.name, files);
  }
  if (copied) copied = create_folder(arguments.output, files);
  if (!copied) return tl::unexpected(copied.error());
  std::string steps = (backup->is_of_service ? kRunTheService : "") +
                      restore_steps(folder, *seats, new_id, arguments);
  if (backup->is_of_service && !arguments.raises_positions) {
    steps =
        "Warning: the service will give out positions again that the old cluster has used. If they "
        "are\nfencing tokens or ids, remove the new folder, and add --raise-positions.\n" +
        steps;
  }
  if (folder.other_cluster_at) {
    steps = fmt::format(
        "Warning: another cluster than that of {} runs at {}.\n"
        "The steps stop it, and take away all that it has acknowledged.\n{}",
        folder.path.string(),
        folder.other_cluster_at->text(),
        steps);
  }
  if (backup->head.cluster == old_id) return steps;
  return fmt::format("Note: the backup is of another cluster, {} with the id {}.\n{}",
                     real::terminal_text(backup->head.cluster_name),
                     backup->head.cluster,
                     steps);
}

}  // namespace

SetupResult<std::string> write_restored_cluster(const ClusterFolder& folder,
                                                const RestoredArguments& arguments) {
  if (!arguments.raises_positions) return write_cluster_of(folder, arguments);
  return write_raised_backup(arguments).and_then([&](const RestoredArguments& raised) {
    auto steps = write_cluster_of(folder, raised);
    if (std::error_code ignored; !steps) fs::remove(raised.input, ignored);
    return steps;
  });
}

}  // namespace holdfast::tools
