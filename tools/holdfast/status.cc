#include "tools/holdfast/status.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "protocol/client/health.h"
#include "protocol/client/survey.h"
#include "protocol/link/units.h"

#include "real/config/exit_code.h"
#include "real/server/status_json.h"

#include "tools/holdfast/times.h"
#include "tools/holdfast/wrapped.h"

namespace holdfast::tools {
namespace {

using nlohmann::ordered_json;
using real::ExitCode;
using real::MemberStatus;
using real::Survey;
using Level = real::Outlook::Level;
using Row = Survey::Row;

std::string uptime_text(Duration uptime) {
  const std::int64_t seconds = uptime.ns() / 1'000'000'000;
  if (seconds < 120) return fmt::format("{} s", seconds);
  if (seconds < 7200) return fmt::format("{} min", seconds / 60);
  return seconds < 172'800 ? fmt::format("{} h", seconds / 3600)
                           : fmt::format("{} d", seconds / 86'400);
}

std::string coloured(const std::string& text, Level level) {
  const char* const refusal = std::getenv("NO_COLOR");
  if (::isatty(STDOUT_FILENO) != 1 || (refusal != nullptr && *refusal != '\0')) return text;
  const int colour = level == Level::kWell ? 32 : level == Level::kAtRisk ? 33 : 31;
  return fmt::format("\033[1;{}m{}\033[0m", colour, text);
}

std::string notes_of(const Row& row) {
  const std::string member = fmt::format("member {}: ", row.member.id.value);
  if (!row.status) return wrapped(member, row.status.error().text, 2);
  const MemberStatus& status = *row.status;
  const std::string trouble = status.disk ? real::trouble_of(*status.disk) : "";
  return (status.waits_for.empty() ? "" : wrapped(member, status.waits_for, 2)) +
         (trouble.empty() ? "" : wrapped(member, trouble, 2));
}

std::string text_of(const Survey& found, const std::string& cluster) {
  constexpr const char* kFormat = "{:<7}{:<11}{:<12}{:>8}{:>11}{:>8}  {}\n";
  std::string text = coloured(wrapped("", found.outlook.answer, 0), found.outlook.level);
  if (!found.outlook.next_step.empty()) text += wrapped("", found.outlook.next_step, 0);
  if (!found.change.empty()) text += wrapped("", found.change, 0);
  text +=
      '\n' + fmt::format(kFormat, "member", "status", "role", "lag", "disk free", "up", "address");
  std::string notes;
  // Of the member that knows most.
  const MemberStatus* best = nullptr;
  for (const Row& row : found.rows) {
    const int id = row.member.id.value;
    const std::string address = row.member.address.text();
    notes += notes_of(row);
    if (!row.status) {
      text += fmt::format(kFormat, id, "no answer", "-", "-", "-", "-", address);
      continue;
    }
    const MemberStatus& status = *row.status;
    text += fmt::format(kFormat,
                        id,
                        real::status_name(status.status),
                        real::role_name(status.role),
                        row.lag,
                        status.disk ? real::size_text(status.disk->free_bytes) : "-",
                        uptime_text(status.uptime),
                        address);
    if (row.lag == 0 && status.learned) best = &status;
  }
  if (best != nullptr) {
    notes += wrapped("",
                     fmt::format("The log of {} has the positions {} to {}.",
                                 cluster,
                                 best->begin.value,
                                 best->learned->value),
                     0);
  }
  return text + (notes.empty() ? "" : "\n") + notes;
}

}  // namespace

int show_status(const Call& call, bool json) {
  real::Client client(call.client);
  const Survey found = survey(client, call.patience);
  const std::string& cluster = call.config.cluster_name;
  const std::string text =
      json ? survey_json(found, cluster).dump(2) + "\n" : text_of(found, cluster);
  std::fwrite(text.data(), 1, text.size(), stdout);
  if (found.outlook.level == Level::kStopped) return static_cast<int>(ExitCode::kNoAnswer);
  return static_cast<int>(found.outlook.level == Level::kRefused ? ExitCode::kRefused
                                                                 : ExitCode::kDone);
}

int watch_status(const Call& call, bool json, Output& output) {
  real::Client client(call.client);
  const std::string& cluster = call.config.cluster_name;
  const char* const fresh = ::isatty(STDOUT_FILENO) == 1 ? "\033[H\033[2J" : "";
  while (true) {
    const Survey found = survey(client, call.patience);
    // With the time, so that a screen that stands still does not pass for a healthy cluster.
    const std::string text = json ? survey_json(found, cluster).dump() + "\n"
                                  : fmt::format("{}{}As of {:%T} UTC.\n\n",
                                                fresh,
                                                text_of(found, cluster),
                                                fmt::gmtime(std::time(nullptr)));
    std::fwrite(text.data(), 1, text.size(), stdout);
    if (!output.flush()) return static_cast<int>(ExitCode::kDone);
    ::sleep(1);
  }
}

std::string entry_json(const real::ReadEntry& entry) {
  ordered_json out = {{"position", entry.position.value}};
  if (entry.time_ms != 0) out["time"] = time_text(entry.time_ms);
  try {
    out["text"] = *entry.bytes;
    return out.dump();
  } catch (const nlohmann::json::type_error&) {
    // Not UTF-8.
    out.erase("text");
    std::string digits;
    for (const char byte : *entry.bytes)
      digits += fmt::format("{:02x}", static_cast<unsigned char>(byte));
    out["hex"] = std::move(digits);
    return out.dump();
  }
}

}  // namespace holdfast::tools
