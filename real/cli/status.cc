#include "real/cli/status.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <map>
#include <vector>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <unistd.h>

#include "protocol/client/health.h"
#include "protocol/client/notices.h"
#include "protocol/client/survey.h"
#include "protocol/text/terminal_text.h"
#include "protocol/text/units.h"

#include "real/cli/setup/files.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/pending.h"
#include "real/cli/times.h"
#include "real/cli/wrapped.h"
#include "real/config/exit_code.h"
#include "real/daemon/status_json.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;
using real::MemberStatus;
using real::Survey;
using Level = real::HealthSummary::Level;
using Row = Survey::Row;

// Maps each member to the time of its last answer.
using LastSeen = std::map<NodeId, std::time_t>;

constexpr std::size_t kColumns = 80;

std::string coloured(const std::string& text, Level level) {
  const char* const refusal = std::getenv("NO_COLOR");
  if (::isatty(STDOUT_FILENO) != 1 || (refusal != nullptr && *refusal != '\0')) return text;
  const int colour = level == Level::kWell ? 32 : level == Level::kAtRisk ? 33 : 31;
  return fmt::format("\033[1;{}m{}\033[0m", colour, text);
}

std::string notes_of(const Row& row, const LastSeen& seen) {
  const std::string member = fmt::format("member {}: ", row.member.id.value);
  if (!row.status) {
    const auto last = seen.find(row.member.id);
    const std::string since =
        last == seen.end() ? "" : fmt::format("; last seen {:%T} UTC", fmt::gmtime(last->second));
    return wrapped(member, row.status.error().text + since, 2);
  }
  const MemberStatus& status = *row.status;
  const std::string trouble = status.disk ? real::trouble_of(*status.disk) : "";
  return (status.waits_for.empty() ? "" : wrapped(member, status.waits_for, 2)) +
         (trouble.empty() ? "" : wrapped(member, trouble, 2));
}

struct Column {
  // The cells are the heading, and then one for each member.
  std::vector<std::string> cells;
  bool is_number = false;
};

using Table = std::vector<Column>;

std::string lines_of(const Table& table) {
  std::vector<std::string> lines(table.front().cells.size());
  for (const Column& column : table) {
    const std::size_t width = std::ranges::max(column.cells, {}, &std::string::size).size();
    for (std::size_t i = 0; i < lines.size(); ++i) {
      lines[i] += column.is_number ? fmt::format("{:>{}}  ", column.cells[i], width)
                                   : fmt::format("{:<{}}  ", column.cells[i], width);
    }
  }
  std::string text;
  for (const std::string& line : lines)
    text += line.substr(0, line.find_last_not_of(' ') + 1) + '\n';
  return text;
}

Column column_of(const Survey& found, const char* heading, std::string (*cell)(const Row&)) {
  Column column{{heading}};
  for (const Row& row : found.rows)
    column.cells.push_back(real::terminal_text(cell(row)));
  return column;
}

// Like column_of(), but shows "-" for the members that do not answer.
Column answers_of(const Survey& found, const char* heading, std::string (*cell)(const Row&)) {
  Column column{{heading}};
  for (const Row& row : found.rows)
    column.cells.push_back(row.status ? real::terminal_text(cell(row)) : "-");
  return column;
}

Column numbers(Column column) {
  column.is_number = true;
  return column;
}

std::string state_of(const Row& row) {
  if (row.status) return std::string(protocol_client::shown_status(*row.status));
  if (row.status.error().cause == protocol_client::ErrorCause::kRepairsDirectory)
    return std::string(protocol_client::kRepairingName);
  return row.status.error().kind == real::ErrorKind::kNotReady ? "not ready" : "no answer";
}

std::string disk_of(const Row& row) {
  return row.status->disk ? real::size_text(row.status->disk->free_bytes) : "-";
}

std::string certificate_of(const Row& row) {
  const auto left = real::certificate_seconds_left(*row.status);
  if (!left) return "-";
  return *left < 0 ? "expired" : real::seconds_text(*left) + " left";
}

bool runs_service(const Row& row) {
  return row.status && row.status->service;
}

std::string service_of(const Row& row) {
  if (!row.status->service) return "none";
  if (row.status->service->is_suspended) return "suspended";
  if (!row.status->service->is_ready) return "not ready";
  if (row.status->service->differs) return "differs";
  const std::uint64_t unapplied = real::unapplied_of(*row.status);
  return unapplied == 0 ? "ready" : fmt::format("{} behind", unapplied);
}

// Describes which versions of its service the machine supports, and which one it uses.  Returns ""
// if it runs no service, or if the service has only one version.
std::string program_of(const Row& row) {
  if (!runs_service(row) || row.status->service->newest == 1) return "";
  const real::ServiceStatus& service = *row.status->service;
  return fmt::format("{} to {}, uses {}", service.oldest, service.newest, service.version);
}

std::string snapshot_text(const Survey& found) {
  std::optional<real::ServiceStatus> latest;
  for (const Row& row : found.rows) {
    if (runs_service(row) && (!latest || latest->next < row.status->service->next))
      latest = row.status->service;
  }
  if (!latest || !latest->is_ready) return "";
  if (latest->snapshot == Position{}) return "Its service has no snapshot yet. ";
  return fmt::format("Its service has a snapshot of {} at position {}. ",
                     real::size_text(latest->snapshot_bytes),
                     latest->snapshot.value);
}

// Returns "" if no member tells the size, as those of 0.4.0, which know of no backups either.
std::string size_and_backup_text(const Survey& found) {
  const std::uint64_t bytes = real::log_disk_bytes_of(found);
  const auto backup = real::last_backup_of(found);
  const std::string size =
      bytes == 0 ? "" : fmt::format("The log takes {} on disk. ", real::size_text(bytes));
  if (!backup) return size.empty() ? "" : wrapped("", size + "No backup is known.", 0);
  const std::string when = backup->age
                               ? real::seconds_text(backup->age->ns() / 1'000'000'000) + " ago"
                               : "at an unknown time";
  return wrapped(
      "", fmt::format("{}Last backup: {}, up to position {}.", size, when, backup->end.value), 0);
}

// Returns one table, or two if one would be wider than kColumns.
std::string tables_of(const Survey& found) {
  const Column ids = column_of(
      found, "member", [](const Row& row) { return std::to_string(int{row.member.id.value}); });
  Table state{
      ids,
      column_of(found, "status", state_of),
      answers_of(found,
                 "role",
                 [](const Row& row) { return std::string(real::role_name(row.status->role)); }),
      numbers(answers_of(found, "lag", [](const Row& row) { return std::to_string(row.lag); })),
      numbers(answers_of(found, "disk free", disk_of)),
      numbers(answers_of(found, "up", [](const Row& row) {
        return real::seconds_text(row.status->uptime.ns() / 1'000'000'000);
      }))};
  if (std::ranges::any_of(found.rows, runs_service))
    state.push_back(answers_of(found, "service", service_of));
  Table setup{ids,
              answers_of(found, "version", [](const Row& row) { return row.status->version; })};
  if (std::ranges::any_of(found.rows, [](const Row& row) { return !program_of(row).empty(); })) {
    setup.push_back(answers_of(found, "service's versions", [](const Row& row) {
      return program_of(row).empty() && runs_service(row) ? "1" : program_of(row);
    }));
  }
  if (std::ranges::any_of(
          found.rows, [](const Row& row) { return row.status && row.status->certificate_expires; }))
    setup.push_back(answers_of(found, "certificate", certificate_of));
  setup.push_back(
      column_of(found, "address", [](const Row& row) { return row.member.address.text(); }));
  Table both = state;
  both.insert(both.end(), setup.begin() + 1, setup.end());
  const std::string wide = lines_of(both);
  bool fits = true;
  for (std::size_t at = 0; at < wide.size(); at = wide.find('\n', at) + 1)
    fits &= wide.find('\n', at) - at <= kColumns;
  return fits ? wide : lines_of(state) + '\n' + lines_of(setup);
}

// Returns a table with a row for each pair of connected members, or "" if no member reports a link.
// A row has the longer round trip and the larger backlog of the two directions.
std::string links_of(const Survey& found) {
  struct Pair {
    Duration round_trip;
    real::LinkStatus fuller;
  };

  std::map<std::pair<NodeId, NodeId>, Pair> pairs;
  for (const Row& row : found.rows) {
    if (!row.status) continue;
    for (const real::LinkStatus& link : row.status->links) {
      Pair& pair = pairs[std::minmax(row.member.id, link.to)];
      pair.round_trip = std::max(pair.round_trip, link.round_trip);
      if (link.backlog_bytes > pair.fuller.backlog_bytes) pair.fuller = link;
    }
  }
  Table table{
      {.cells = {"link"}}, {.cells = {"round trip"}, .is_number = true}, {.cells = {"backlog"}}};
  const auto ms = [](Duration time) { return static_cast<double>(time.ns()) / 1e6; };
  for (const auto& [ids, pair] : pairs) {
    const real::LinkStatus& link = pair.fuller;
    table[0].cells.push_back(fmt::format("between {} and {}", ids.first.value, ids.second.value));
    table[1].cells.push_back(fmt::format("{:.1f} ms", ms(pair.round_trip)));
    table[2].cells.push_back(link.backlog_bytes == 0
                                 ? "-"
                                 : fmt::format("{} to {}, for {:.1f} s",
                                               real::size_text(link.backlog_bytes),
                                               link.to.value,
                                               ms(link.backlog_age) / 1000));
  }
  return pairs.empty() ? "" : '\n' + lines_of(table);
}

std::string summary_of(const Survey& found, const std::string& cluster) {
  std::string text;
  // A member's `learned` stops before its first lost position, but the log goes on.
  Position next = found.next;
  for (const Row& row : found.rows) {
    if (row.status && row.status->lost > 0 && row.status->end)
      next = std::max(next, row.status->end->next());
  }
  if (found.begin < next) {
    text = fmt::format("{} log of {} has the positions {} to {}. ",
                       found.health_summary.level == Level::kStopped
                           ? "As far as the members that answer know, the"
                           : "The",
                       cluster,
                       found.begin.value,
                       next.value - 1);
  }
  for (const Interval& gap : found.gaps.list()) {
    if (gap.last < found.begin) continue;
    text += fmt::format("A restore has left out {} to {}. ", gap.first.value, gap.last.value);
  }
  text += snapshot_text(found);
  if (const std::size_t count = found.listeners.size(); count > 0) {
    text += fmt::format("{}{} {} the log; see `holdfast listeners`.",
                        found.has_more_listeners ? "At least " : "",
                        count,
                        count == 1 ? "listener learns" : "listeners learn");
  }
  return text.empty() ? "" : wrapped("", text, 0);
}

std::string text_of(const Survey& found, const std::string& cluster, const LastSeen& seen) {
  std::string text =
      coloured(wrapped("", found.health_summary.answer, 0), found.health_summary.level);
  if (!found.health_summary.next_step.empty())
    text += wrapped("", found.health_summary.next_step, 0);
  for (const real::Notice& notice : real::notices_of(found)) {
    text += '\n' + coloured(wrapped("", notice.text, 0), Level::kAtRisk) +
            wrapped("", notice.next_step, 0);
  }
  std::string notes;
  for (const Row& row : found.rows)
    notes += notes_of(row, seen);
  notes += summary_of(found, cluster) + size_and_backup_text(found);
  return text + '\n' + tables_of(found) + links_of(found) + (notes.empty() ? "" : "\n") + notes;
}

// A cluster can be founded without `holdfast apply`.  The folder must learn of that, or a later
// `apply` would found a second log on machines that have lost everything.
void note_founding(const std::filesystem::path& folder) {
  const FolderLock lock(folder, FolderLock::kTry);
  auto pending = Pending::read(folder);
  if (lock.is_busy() || !pending) return;
  pending->first_start = false;
  if (const auto written = pending->write(folder); !written) {
    warn(written.error().text + "; repeat this command as the folder's owner, or a later " +
         "`holdfast apply` may take the cluster for a new one");
  }
}

// The members cannot tell that a command was broken off, but the cluster's folder can.
void warn_of_unfinished_work(const real::Config& config, const Survey& found) {
  std::error_code ignored;
  const std::filesystem::path folder = std::filesystem::proximate(
      std::filesystem::absolute(config.file, ignored).parent_path() / "..", ignored);
  if (!std::filesystem::exists(folder / Pending::kFile, ignored)) return;
  const Pending pending = Pending::read(folder).value_or(Pending());
  const auto votes = [](const Row& row) {
    return row.status && row.status->status == Status::kVoting;
  };
  if (!pending.restore.empty()) {
    warn("a restore is under way; before anything else, finish it with `holdfast restore " +
         for_shell(folder) + "`");
  } else if (pending.first_start && std::ranges::any_of(found.rows, votes)) {
    note_founding(folder);
  } else if (pending.first_start && found.health_summary.level == Level::kStopped) {
    warn("the first start is unfinished; finish it with `holdfast apply " + for_shell(folder) +
         "`, unless the cluster has run before: then restore a backup");
  }
}

}  // namespace

int show_status(const Call& call, bool json, Output& output) {
  real::Client client(call.client);
  const Survey found = survey_with_holds(client, call.patience);
  const std::string& cluster = call.config.cluster_name;
  warn_of_unfinished_work(call.config, found);
  output.print_unescaped(
      json ? json_for(output, real::json_text(real::survey_json(found, cluster), 2))
           : text_of(found, cluster, {}));
  if (found.health_summary.level == Level::kStopped) return static_cast<int>(ExitCode::kNoAnswer);
  return static_cast<int>(found.health_summary.level == Level::kRefused ? ExitCode::kRefused
                                                                        : ExitCode::kDone);
}

int watch_status(const Call& call, bool json, Output& output) {
  real::Client client(call.client);
  const std::string& cluster = call.config.cluster_name;
  const char* const fresh = output.is_terminal() ? "\033[H\033[2J" : "";
  LastSeen seen;
  while (true) {
    const Survey found = survey_with_holds(client, call.patience);
    for (const Row& row : found.rows)
      if (row.status) seen[row.member.id] = std::time(nullptr);
    // The screen shows the time, so that a frozen screen is not mistaken for a healthy cluster.
    const std::string text =
        json ? json_for(output, real::json_text(real::survey_json(found, cluster)))
             : fmt::format("{}{}As of {:%T} UTC.\n\n",
                           fresh,
                           text_of(found, cluster, seen),
                           fmt::gmtime(std::time(nullptr)));
    output.print_unescaped(text);
    if (!output.flush()) return static_cast<int>(ExitCode::kDone);
    warn_of_unfinished_work(call.config, found);
    ::sleep(1);
  }
}

std::string json_for(const Output& output, std::string json) {
  if (!output.is_terminal()) return json;
  // Only DEL and the C1 characters need escaping here, because JSON escapes the other controls.
  std::string safe;
  for (std::size_t i = 0; i < json.size(); ++i) {
    const auto next = static_cast<unsigned char>(json[i + 1]);
    if (json[i] == '\xc2' && next < 0xa0) {
      safe += fmt::format("\\u{:04x}", next);
      ++i;
    } else {
      safe += json[i] == '\x7f' ? "\\u007f" : std::string(1, json[i]);
    }
  }
  return safe;
}

}  // namespace holdfast::tools
