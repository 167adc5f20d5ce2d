#include "real/daemon/status_json.h"

#include <algorithm>

#include "protocol/client/health.h"
#include "protocol/client/notices.h"

namespace holdfast::real {
namespace {

using nlohmann::ordered_json;

template <typename T>
ordered_json number_or_null(const std::optional<T>& value) {
  return value ? ordered_json(value->value) : ordered_json(nullptr);
}

ordered_json disk_json(const std::optional<DiskStatus>& disk) {
  if (!disk) return nullptr;
  return {{"free_bytes", disk->free_bytes},
          {"wanted_bytes", disk->wanted_bytes ? ordered_json(*disk->wanted_bytes) : nullptr},
          {"silent_ms", disk->silent.ns() / 1'000'000}};
}

ordered_json bytes_or_null(std::uint64_t bytes) {
  return bytes != 0 ? ordered_json(bytes) : nullptr;
}

ordered_json last_backup_json(const std::optional<protocol_client::LastBackup>& backup) {
  if (!backup) return nullptr;
  return {{"end", backup->end.value},
          {"age_ms", backup->age ? ordered_json(backup->age->ns() / 1'000'000) : nullptr}};
}

ordered_json links_json(const std::vector<LinkStatus>& links) {
  ordered_json out = ordered_json::array();
  for (const LinkStatus& link : links) {
    out.push_back({{"to", link.to.value},
                   {"round_trip_us", link.round_trip.ns() / 1000},
                   {"backlog_bytes", link.backlog_bytes},
                   {"backlog_age_ms", link.backlog_age.ns() / 1'000'000}});
  }
  return out;
}

}  // namespace

ordered_json status_json(const MemberStatus& status) {
  ordered_json out{
      {"status", protocol_client::shown_status(status)},
      {"role", role_name(status.role)},
      {"begin", status.begin.value},
      {"end", number_or_null(status.end)},
      {"learned", number_or_null(status.learned)},
      {"coordinator", number_or_null(status.coordinator)},
      {"incarnation", status.incarnation.value},
      {"connected", status.connected},
      {"links", links_json(status.links)},
      {"uptime_ms", status.uptime.ns() / 1'000'000},
      {"waits_for", status.waits_for},
      {"refuses_appends", status.refuses_appends},
      {"age_ms", status.age ? ordered_json(status.age->ns() / 1'000'000) : nullptr},
      {"out_of_touch", status.out_of_touch},
      {"scrub_age_ms",
       status.scrub_age ? ordered_json(status.scrub_age->ns() / 1'000'000) : nullptr},
      {"lost", status.lost},
      {"damage_found_ms",
       status.damage_found_ms != 0 ? ordered_json(status.damage_found_ms) : nullptr},
      {"repairing", status.is_repairing},
      {"repair_percent", status.repair_percent ? ordered_json(*status.repair_percent) : nullptr},
      {"log_time_ahead_ms", status.log_time_ahead_ms},
      {"disk", disk_json(status.disk)},
      {"log_disk_bytes", bytes_or_null(status.log_disk_bytes)},
      {"last_backup", last_backup_json(status.last_backup)},
      {"version", status.version},
      {"certificate_expires",
       status.certificate_expires ? ordered_json(*status.certificate_expires) : nullptr},
      {"clock_ms", status.clock_ms != 0 ? ordered_json(status.clock_ms) : nullptr}};
  if (const auto& service = status.service) {
    out["service"] = {{"ready", service->is_ready},
                      {"next", service->next.value},
                      {"unapplied", unapplied_of(status)},
                      {"snapshot", service->snapshot.value},
                      {"snapshot_bytes", service->snapshot_bytes},
                      {"sessions", service->sessions},
                      {"name", service->name},
                      {"version", service->version},
                      {"oldest", service->oldest},
                      {"newest", service->newest},
                      {"differs", service->differs},
                      {"suspended", service->is_suspended}};
  }
  return out;
}

namespace {

ordered_json row_json(const Survey& found, const Survey::Row& row) {
  ordered_json out = {{"member", row.member.id.value},
                      {"client_address", row.member.address.text()},
                      {"reachable", row.status.has_value()}};
  if (!row.status) {
    out["error"] = {{"kind", error_name(row.status.error().kind)},
                    {"text", row.status.error().text}};
    if (row.status.error().cause == protocol_client::ErrorCause::kRepairsDirectory)
      out["repairing"] = true;
    return out;
  }
  out.update(status_json(*row.status));
  out["lag"] = row.lag;
  out["percent_learned"] = percent_learned(found, row.lag);
  return out;
}

ordered_json listener_json(const Survey& found, const Survey::Listener& listener) {
  ordered_json out = {{"address", listener.address},
                      {"upstream", listener.upstream},
                      {"depth", listener.depth},
                      {"reachable", listener.branch.has_value()},
                      {"trouble", trouble_of(found, listener)}};
  if (!listener.branch) return out;
  out["lag"] = listener.lag;
  out["percent_learned"] = percent_learned(found, listener.lag);
  out["age_ms"] = listener.branch->age.ns() / 1'000'000;
  return out;
}

ordered_json notices_json(const Survey& found) {
  ordered_json out = ordered_json::array();
  for (const Notice& notice : notices_of(found))
    out.push_back(
        {{"topic", notice.topic}, {"text", notice.text}, {"next_step", notice.next_step}});
  return out;
}

}  // namespace

std::uint64_t log_disk_bytes_of(const Survey& found) {
  std::uint64_t most = 0;
  for (const Survey::Row& row : found.rows)
    if (row.status) most = std::max(most, row.status->log_disk_bytes);
  return most;
}

std::optional<protocol_client::LastBackup> last_backup_of(const Survey& found) {
  std::optional<protocol_client::LastBackup> last;
  for (const Survey::Row& row : found.rows) {
    if (!row.status || !row.status->last_backup) continue;
    // Positions decide first, because they depend on no clock.
    const protocol_client::LastBackup& told = *row.status->last_backup;
    if (!last || told.end > last->end ||
        (told.end == last->end && told.age && (!last->age || *told.age < *last->age)))
      last = told;
  }
  return last;
}

ordered_json survey_json(const Survey& found, const std::string& cluster) {
  const HealthSummary& health_summary = found.health_summary;
  const bool refused = std::ranges::any_of(
      found.rows, [](const Survey::Row& row) { return row.status && row.status->refuses_appends; });
  ordered_json out = {{"schema", "holdfast/status/1"},
                      {"answer", health_summary.answer},
                      {"next_step", health_summary.next_step},
                      {"level", name_of(health_summary.level)},
                      {"notices", notices_json(found)},
                      {"change", found.change},
                      {"cluster", cluster},
                      {"quorum_votes", health_summary.level != HealthSummary::Level::kStopped},
                      {"appends_refused", refused},
                      {"log_disk_bytes", bytes_or_null(log_disk_bytes_of(found))},
                      {"last_backup", last_backup_json(last_backup_of(found))},
                      {"members", ordered_json::array()},
                      {"listeners", ordered_json::array()},
                      {"has_more_listeners", found.has_more_listeners},
                      {"gone_listeners", ordered_json::array()}};
  for (const Survey::Row& row : found.rows)
    out["members"].push_back(row_json(found, row));
  for (const Survey::Listener& listener : found.listeners)
    out["listeners"].push_back(listener_json(found, listener));
  for (const auto& [address, since] : found.gone)
    out["gone_listeners"].push_back({{"address", address}, {"since_ms", since.ns() / 1'000'000}});
  return out;
}

std::string json_text(const ordered_json& json, int indent) {
  return json.dump(indent, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

std::string_view role_name(MemberRole role) {
  return role == MemberRole::kCoordinator ? "coordinator" : "follower";
}

}  // namespace holdfast::real
