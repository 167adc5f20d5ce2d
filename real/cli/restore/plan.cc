#include "real/cli/restore/plan.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/text/units.h"

#include "real/cli/backup.h"
#include "real/cli/call.h"
#include "real/cli/machine/machine.h"
#include "real/cli/setup/names.h"
#include "real/config/changed_keys.h"
#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

bool only_listens(const Holder& holder) {
  return holder.is_listener() && holder.config.self->id == NodeId{};
}

// Returns the keys in which a machine's file differs from the folder's, besides those of a restore.
std::vector<std::string> edits_in(const std::string& on_machine, const Holder& holder) {
  auto in_folder = real::values_by_key(holder.config.text);
  std::vector<std::string> keys;
  for (const auto& [key, value] : real::values_by_key(on_machine)) {
    const bool is_set_anyway = key == "members" || key == "cluster.id" || key == "member.id" ||
                               key == "cluster.earlier_ids" || real::is_pem_key(key);
    if (!is_set_anyway && in_folder[key] != value) keys.push_back(key);
  }
  return keys;
}

// Returns settings that keep every entry which either of the two would keep.  The cluster's may be
// newer than the backup's, but they may also be the mistake that the restore is to undo.
Retention most_lenient(const Retention& stored, const Retention& present) {
  const auto wider = [](std::uint64_t a, std::uint64_t b) {
    return a == 0 || b == 0 ? 0 : std::max(a, b);
  };
  Retention both{wider(stored.age_ms, present.age_ms), wider(stored.bytes, present.bytes)};
  std::vector<Retention::Hold> all = stored.holds;
  all.append_range(present.holds);
  std::ranges::stable_sort(all, {}, &Retention::Hold::from);
  // If there are too many holds, the lowest ones protect all that the others would.
  for (const Retention::Hold& hold : all) {
    if (both.holds.size() < Retention::kHoldsMax &&
        !std::ranges::contains(both.holds, hold.name, &Retention::Hold::name))
      both.holds.push_back(hold);
  }
  std::ranges::sort(both.holds, {}, &Retention::Hold::name);
  return both;
}

class RestorePlanner {
 public:
  RestorePlanner(const ClusterFolder& folder,
                 const RestoreSource& source,
                 const RestoreOptions& options)
      : folder_(folder),
        source_(source),
        options_(options),
        head_(source.backup.head),
        old_(folder.model().config) {}

  SetupResult<RestorePlan> run() {
    record_ = {
        .request = source_.request,
        .source = fmt::format("{}, up to position {}", options_.input, source_.chosen.end.value),
        .old_cluster = old_.cluster,
        .new_cluster = source_.backup.restored_cluster,
        // A rescued backup does not say which of its positions are uncertain.
        .backup_cluster = head_.cluster_name == "rescued" ? 0 : head_.cluster,
        .old_earlier_ids = old_.heritage.earlier_ids,
        .reported_version = folder_.list.version};
    return check_origin()
        .and_then([this] { return look_at_machines(); })
        .and_then([this] { return member_names(); })
        .and_then([this](const std::vector<std::string>& names) { return give_seats(names); })
        .and_then([this] { return choose_access(); })
        .and_then([this] { return check_machines(); })
        .map([this] {
          say_what_is_dropped();
          say_what_clients_need();
          return RestorePlan{
              record_,
              {.end = source_.chosen.end, .access = access_, .retention = choose_retention()}};
        });
  }

 private:
  // The flag names the id that it replaces, so it does not fit again once the restore has worked.
  SetupResult<void> check_origin() const {
    if (head_.cluster != old_.cluster && !options_.may_replace(old_.cluster)) {
      return refusal(fmt::format(
          "{} is the backup of {} with the id {}, but {} is the folder of {} with the id {} (each "
          "restore changes the id); name the right backup, or add --instead-of {} to drop what "
          "that cluster has",
          options_.input,
          head_.cluster_name,
          head_.cluster,
          folder_.path.string(),
          old_.cluster_name,
          old_.cluster,
          old_.cluster));
    }
    if (old_.tls || head_.access.roles.empty() || options_.drops_roles) return {};
    return refusal(options_.input +
                   " has roles, which need TLS; use a folder with TLS, or add --drop-roles "
                   "to let everybody in");
  }

  SetupResult<void> look_at_machines() {
    if (auto named = check_machine_names(folder_, options_.apply); !named) return named;
    record_.skipped = {options_.apply.skip.begin(), options_.apply.skip.end()};
    for (const Holder& holder : folder_.holders) {
      if (!holder.is_machine() || record_.skipped.contains(holder.name)) continue;
      Machine machine(holder.config, holder.program);
      seen_.emplace(holder.name, machine.look({record_.old_cluster, record_.new_cluster}));
    }
    return {};
  }

  // Returns the machine's report if it has the data of the old cluster, and otherwise nullptr.
  const MachineReport* old_data_at(const Holder& holder) const {
    const auto seen = seen_.find(holder.name);
    const bool has = seen != seen_.end() && seen->second && seen->second->cluster == old_.cluster;
    return has ? &*seen->second : nullptr;
  }

  // Returns the id under which running clients know the machine's address, or 0.
  NodeId id_of(const Holder& holder) const {
    if (holder.listed_as != NodeId{}) return holder.listed_as;
    for (const real::Config::Member& listed : folder_.members())
      if (listed.address == holder.config.self->reached.address) return listed.id;
    const MachineReport* const report = old_data_at(holder);
    return report != nullptr && report->member != NodeId{} ? report->member
                                                           : holder.config.self->id;
  }

  // By default these are the present members, with the changes that `new-member` has noted.  A
  // backup does not list the members, so if none answers, the folder must leave no doubt.
  SetupResult<std::vector<std::string>> member_names() const {
    if (!options_.members.empty()) return options_.members;
    const Pending& pending = folder_.pending;
    std::vector<std::string> names;
    std::string all;
    std::size_t present = 0;
    for (const Holder& holder : folder_.holders) {
      if (!holder.is_machine()) continue;
      all += " " + holder.name;
      const bool joins = pending.joining.contains(holder.name);
      const bool leaves = pending.leaving.contains(holder.name);
      const bool is_present = folder_.present ? holder.listed_as != NodeId{}
                                              : !only_listens(holder) && !joins && !leaves;
      if (is_present) ++present;
      const bool is_replaced = std::ranges::any_of(pending.joining, [&](const auto& joiner) {
        return joiner.second != 0 && joiner.second == id_of(holder).value;
      });
      if (joins || (is_present && !is_replaced)) names.push_back(holder.name);
    }
    if (present == folder_.members().size()) return names;
    return bad_usage(fmt::format("{}; after {}, name the members of the new cluster, out of:{}",
                                 folder_.present
                                     ? "some members have no folder with their address"
                                     : "no member answers, and the members have changed",
                                 folder_.path.string(),
                                 all));
  }

  SetupResult<void> give_seats(const std::vector<std::string>& names) {
    if (names.size() > 255) return bad_usage("a cluster has at most 255 members");
    std::vector<const Holder*> members;
    for (const std::string& name : names) {
      const auto found = folder_.find(name);
      if (!found) return tl::unexpected(found.error());
      if (!(*found)->is_machine()) return bad_usage(name + " is a client, and cannot be a member");
      if (std::ranges::count(names, name) > 1) return bad_usage(name + " is named twice");
      members.push_back(*found);
    }
    // A new machine must not take the id of one that clients know.
    std::ranges::stable_sort(
        members, {}, [&](const Holder* one) { return id_of(*one) == NodeId{}; });
    for (const Holder* const holder : members) {
      real::Config::Member seat = holder->config.self->reached;
      for (const real::Config::Member& listed : folder_.members())
        if (listed.id == holder->listed_as && listed.address != seat.address) seat = listed;
      seat.id = id_of(*holder);
      if (seat.id == NodeId{})
        seat.id.value = static_cast<std::uint8_t>(holder->number_as("member"));
      const auto has_id = [&](const auto& other) { return other.second.id == seat.id; };
      while (seat.id == NodeId{} || std::ranges::any_of(record_.seats, has_id))
        ++seat.id.value;
      record_.seats.emplace(holder->name, seat);
    }
    for (const Holder& holder : folder_.holders) {
      if (holder.is_machine() && !only_listens(holder) && !record_.seats.contains(holder.name))
        record_.left_out.insert(holder.name);
    }
    const auto is_there = [&](const auto& seat) { return !record_.skipped.contains(seat.first); };
    if (2 * std::ranges::count_if(record_.seats, is_there) > std::ssize(record_.seats)) return {};
    return bad_usage("--skip leaves no majority of the members; name the members of the new " +
                     ("cluster after " + folder_.path.string()) + " instead");
  }

  // The roles of a backup may be out of date, so only those of a cluster that answers are taken.
  // Machines that are left out lose their keys, as when they are removed.
  SetupResult<void> choose_access() {
    access_.revoked = head_.access.revoked;
    if (!old_.tls) return {};
    access_.owners = head_.access.owners;
    access_.revoked.merge(folder_.revoked_keys());
    KeyNames leaving;
    for (const Holder& holder : folder_.holders)
      if (const auto own = holder.certificate(); own && record_.left_out.contains(holder.name))
        leaving[own->key] = own->name;
    for (const Holder& holder : folder_.holders) {
      const auto own = holder.certificate();
      if (!own || record_.left_out.contains(holder.name)) continue;
      leaving.erase(own->key);
      if (!holder.is_machine() || !access_.revoked.contains(own->key)) continue;
      return bad_usage(
          fmt::format("{0} is revoked, and could not take part; delete that folder, "
                      "or run `holdfast renew-certificates {1} {0} --new-key`",
                      for_shell(holder.name),
                      for_shell(folder_.path)));
    }
    access_.revoked.merge(leaving);
    if (folder_.access) {
      access_.roles = folder_.access->roles;
      access_.authors = folder_.access->authors;
      if (is_same_log()) {
        for (const auto& [hold, owner] : folder_.access->owners)
          access_.owners[hold] = owner;
      }
      return {};
    }
    const auto administrator = folder_.find("client");
    auto own = administrator ? (*administrator)->certificate() : std::nullopt;
    if (own && access_.revoked.contains(own->key)) own.reset();
    const std::string file = folder_.path / (own ? "client" : record_.seats.begin()->first);
    record_.advice = roles_to_confirm(head_.access, for_shell(file));
    access_.authors = head_.access.authors;
    access_ = real::admitting_only(access_, own ? std::set{own->name} : std::set<std::string>());
    return {};
  }

  // Prints all that is wrong with the machines, so that one round of repairs is enough.
  SetupResult<void> check_machines() {
    std::optional<real::ExitCode> code;
    for (const Holder& holder : folder_.holders) {
      if (record_.left_out.contains(holder.name)) {
        plan_leaving(holder);
        continue;
      }
      const auto fits = record_.file_of(holder, {}).and_then([&](const File&) {
        return holder.is_machine() ? plan_machine(holder) : SetupResult<void>();
      });
      if (fits) continue;
      code = fits.error().code;
      complain(holder.name + ": " + fits.error().text, *code);
    }
    if (!code) return {};
    return tl::unexpected(SetupError{
        fmt::format("nothing was changed; correct that, or go on without a machine: add --skip and "
                    "its name, or name the members of the new cluster after {}",
                    folder_.path.string()),
        *code});
  }

  void plan_leaving(const Holder& holder) {
    const real::Config::Self& self = *holder.config.self;
    const bool has_successor = std::ranges::any_of(folder_.holders, [&](const Holder& other) {
      return other.is_machine() && !record_.left_out.contains(other.name) &&
             other.config.self->data_directory == self.data_directory &&
             is_same_host(other.config.self->reached.address.host, self.reached.address.host);
    });
    const bool is_stopped = !has_successor && old_data_at(holder) != nullptr;
    if (is_stopped) record_.machines[holder.name] = old_.cluster;
    say(fmt::format("{}: is left out{}",
                    holder.name,
                    is_stopped ? ", and is stopped" : "; stop it if it still runs"));
  }

  SetupResult<void> plan_machine(const Holder& holder) {
    record_.machines[holder.name] = old_.cluster;
    const auto seat = record_.seats.find(holder.name);
    const bool votes = seat != record_.seats.end();
    const bool is_skipped = record_.skipped.contains(holder.name);
    say(fmt::format("{}: {} at {}{}",
                    holder.name,
                    votes ? fmt::format("member {}", int{seat->second.id.value}) : "a listener",
                    (votes ? seat->second : holder.config.self->reached).address.text(),
                    is_skipped ? ", skipped for now" : ""));
    if (is_skipped) return {};
    const Machine::Outcome& seen = seen_.at(holder.name);
    if (!seen) return tl::unexpected(seen.error());
    if (seen->cluster != 0 && seen->cluster != old_.cluster) {
      if (!options_.may_replace(seen->cluster)) {
        return tl::unexpected(SetupError{
            fmt::format("has the data of another cluster, with the id {0}, perhaps after a restore "
                        "from another copy of this folder; use that copy, or add --instead-of {0} "
                        "to set the data aside",
                        seen->cluster),
            real::ExitCode::kForeign});
      }
      record_.machines[holder.name] = seen->cluster;
      say(fmt::format("{}: all entries of the cluster {} are dropped", holder.name, seen->cluster));
    }
    if (const auto edits = edits_in(seen->file, holder); !edits.empty()) {
      say(fmt::format("{}: the folder's file replaces the machine's, which differs in {}",
                      holder.name,
                      fmt::join(edits, ", ")));
    }
    const Machine machine(holder.config);
    if (source_.backup.is_of_service && !seen->has_program && holder.program.empty()) {
      return bad_usage("the log belongs to a service; write the path of its program into " +
                       (folder_.path / holder.name / Holder::kProgramFile).string());
    }
    return votes ? check_room(machine, *seen) : SetupResult<void>();
  }

  SetupResult<void> check_room(const Machine& machine, const MachineReport& seen) const {
    std::error_code ignored;
    const std::uint64_t bytes = std::filesystem::file_size(options_.input, ignored);
    // The folder's copy of the backup may be on the same disk as a local machine's data.
    const std::uint64_t needed =
        machine.room_to_stage(bytes, source_.backup.entries) + (machine.is_local() ? bytes : 0);
    if (seen.free_bytes >= needed) return {};
    return tl::unexpected(
        SetupError{fmt::format("{}: the restore needs {} beside the old data, but only {} are free",
                               machine.config().self->data_directory,
                               real::size_text(needed),
                               real::size_text(seen.free_bytes)),
                   real::ExitCode::kDiskFull});
  }

  // Counts the entries from `from` on at one member.  Returns "" if that member cannot tell.
  std::string dropped_at(real::Client& client, NodeId member, std::optional<Position> from) const {
    const Instant end = real::monotonic_now() + Duration::seconds(10);
    std::uint64_t count = 0;
    std::optional<Position> first;
    do {
      const auto page = client.read(member, {from, std::nullopt}, kFirstAnswerTime);
      if (!page) {
        if (page.error().kind != real::ErrorKind::kTruncated || !from || first) return "";
        // An earlier restore has left that position out, or it is truncated.
        const auto& gap = page.error().gap;
        return dropped_at(client, member, gap ? std::optional(gap->last.next()) : std::nullopt);
      }
      if (!first && !page->entries.empty()) first = page->entries.front().position;
      count += page->entries.size();
      from = page->next;
    } while (from && real::monotonic_now() < end);
    if (!first) return from ? "" : "The cluster has no later entry so far.";
    return fmt::format("This drops {}{} {} of the cluster, from position {} on.",
                       from ? "more than " : "",
                       count,
                       count == 1 ? "entry" : "entries",
                       first->value);
  }

  bool is_same_log() const {
    return head_.cluster == old_.cluster ||
           std::ranges::count(record_.old_earlier_ids, head_.cluster) != 0;
  }

  void say_what_is_dropped() const {
    fmt::print("{}", source_.chosen.text);
    const auto from = is_same_log() ? std::optional(source_.chosen.end.next()) : std::nullopt;
    std::string dropped;
    if (const auto options = folder_.options_of(folder_.model()); options && folder_.access) {
      real::Client client(*options);
      for (const real::Config::Member& member : folder_.members())
        if (dropped.empty()) dropped = dropped_at(client, member.id, from);
    }
    if (dropped.empty()) {
      say(fmt::format("The cluster does not say what it has. Any entry{} is dropped.",
                      from ? fmt::format(" from position {} on", from->value) : " of it"));
    } else {
      say(dropped);
      say("What it acknowledges until it is stopped is dropped too, and no writer is told.");
    }
    if (!record_.advice.empty())
      say("The cluster's roles are unknown, so at first only the administrator gets in.");
  }

  // Also prints the result, if the backup or the cluster has a limit.
  std::optional<Retention> choose_retention() const {
    std::optional<Retention> kept = head_.retention;
    const bool knows_present = folder_.access && is_same_log();
    if (kept && knows_present) kept = most_lenient(*kept, folder_.retention);
    if (kept &&
        (head_.retention->has_limit() || (knows_present && folder_.retention.has_limit()))) {
      say(fmt::format("The restored log has {}.{}",
                      stored_retention_text(kept),
                      knows_present ? "" : " Limits and holds from after the backup are lost."));
    }
    return kept;
  }

  // This is only a forecast.  The stopped directories decide.
  void say_what_clients_need() const {
    const auto found = std::ranges::count_if(folder_.holders, [&](const Holder& holder) {
      return holder.is_machine() && !only_listens(holder) && old_data_at(holder) != nullptr;
    });
    if (record_.backup_cluster == 0 || !is_same_log()) {
      say("Clients will need new files, because the backup is rescued, or of another cluster.");
    } else if (2 * found <= std::ssize(folder_.members())) {
      say("Clients will need new files, because most of the old members' data is out of reach.");
    }
  }

  const ClusterFolder& folder_;
  const RestoreSource& source_;
  const RestoreOptions& options_;
  const real::BackupHead& head_;
  const real::Config& old_;
  std::map<std::string, Machine::Outcome> seen_;
  RestoreRecord record_;
  Access access_;
};

}  // namespace

bool RestoreOptions::may_replace(std::uint64_t cluster) const {
  return std::ranges::count(instead_of, cluster) != 0;
}

SetupResult<RestoreSource> RestoreSource::read(const RestoreOptions& options) {
  if (!is_file_or_complain(options.input)) return bad_usage("");
  const auto backup = real::survey_backup(options.input, backup_progress("checking"));
  if (!backup) return tl::unexpected(SetupError{backup.error(), real::ExitCode::kDamaged});
  const Position end = backup->head.end;
  SetupResult<ChosenEnd> chosen =
      ChosenEnd{end, fmt::format("The backup is kept whole, up to position {}.\n", end.value)};
  if (options.limit.is_set()) chosen = choose_end(options.input, options.limit);
  if (!chosen) return tl::unexpected(chosen.error());
  return RestoreSource{
      *backup,
      *chosen,
      fmt::format(
          "{:x} {} {}", backup->digest, chosen->end.value, fmt::join(options.members, " "))};
}

SetupResult<RestorePlan> plan_restore(const ClusterFolder& folder,
                                      const RestoreSource& source,
                                      const RestoreOptions& options) {
  return RestorePlanner(folder, source, options).run();
}

}  // namespace holdfast::tools
