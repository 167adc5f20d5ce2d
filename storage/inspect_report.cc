#include "storage/inspect_report.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/env/check.h"

#include "protocol/model/text.h"

namespace holdfast::storage {

namespace {

using Json = nlohmann::ordered_json;

constexpr int kJsonVersion = 1;

std::string_view name_of(Severity severity) {
  switch (severity) {
    case Severity::kNote:
      return "note";
    case Severity::kDamaged:
      return "damaged";
    case Severity::kUnreadable:
      return "unreadable";
    case Severity::kForeign:
      return "foreign";
    case Severity::kLocked:
      return "locked";
  }
  HOLDFAST_UNREACHABLE("severity");
}

std::string_view verdict_of(const Inspection& inspection) {
  const Severity worst = inspection.worst();
  return worst == Severity::kNote ? "sound" : name_of(worst);
}

std::string record_text(const Action& action) {
  std::string text =
      fmt::format("  {:>12}  promised={}", action.position.value, action.promised.value);
  if (!action.value) return text + "  promise only\n";
  return text + fmt::format(" performed={}  {}  {}\n",
                            action.performed.value,
                            action.learned ? "learned  " : "unlearned",
                            value_text(*action.value, ValueText::kRecord));
}

Json known_json(const Incarnations& known) {
  Json json = Json::array();
  for (const auto& [member, registered, voted] : known.list())
    json.push_back(
        {{"member", member.value}, {"incarnation", registered.value}, {"voted", voted.value}});
  return json;
}

Json listed_json(const std::vector<ListedMember>& members) {
  Json json = Json::array();
  for (const ListedMember& member : members) {
    json.push_back({{"id", member.id.value},
                    {"first_life", member.first_life.value},
                    {"directory", member.directory.value},
                    {"address", member.address},
                    {"client_address", member.client_address},
                    {"http_address", member.http_address},
                    {"grpc_address", member.grpc_address}});
  }
  return json;
}

Json access_json(const Access& access) {
  Json json;
  for (const auto& [role, names] : access.roles)
    json["roles"].push_back({{"role", role}, {"names", names}});
  for (const auto& [hold, name] : access.owners)
    json["owners"].push_back({{"hold", hold}, {"name", name}});
  for (const auto& [setting, author] : access.authors) {
    json["authors"].push_back(
        {{"setting", setting}, {"name", author.name}, {"time_ms", author.time_ms}});
  }
  return json;
}

Json list_json(const MemberList& list) {
  Json json;
  json["version"] = list.version;
  json["founders"] = list.founders;
  json["format"] = list.format;
  json["member"] = listed_json(list.members);
  json["goal"] = listed_json(list.goal);
  json["known"] = known_json(list.known);
  if (list.retention_changes != 0) {
    json["retention"] = {{"changes", list.retention_changes},
                         {"age_ms", list.retention.age_ms},
                         {"bytes", list.retention.bytes},
                         {"hold", Json::array()}};
    for (const Retention::Hold& hold : list.retention.holds)
      json["retention"]["hold"].push_back({{"name", hold.name}, {"from", hold.from.value}});
  }
  if (list.access != Access{}) json["access"] = access_json(list.access);
  for (const Interval& gap : list.gaps.list())
    json["gaps"].push_back({{"first", gap.first.value}, {"last", gap.last.value}});
  return json;
}

// Returns the metadata's fields whose protobuf field numbers in log.proto are 109 or higher, under
// their names there.  The text report is made from this JSON object too, so a field that is added
// here appears in both reports.
Json later_fields(const Metadata& metadata) {
  Json json = Json::object();
  if (metadata.list) json["list"] = list_json(*metadata.list);
  if (metadata.directory != DirectoryId{}) json["directory"] = metadata.directory.value;
  if (!metadata.upstreams.empty()) json["upstreams"] = metadata.upstreams;
  for (const auto& [member, watermark] : metadata.watermarks) {
    json["watermarks"].push_back({{"member", member.value},
                                  {"incarnation", watermark.incarnation.value},
                                  {"promised", watermark.promised.value},
                                  {"end", watermark.end.value}});
  }
  if (metadata.confirmed_format != kUnstatedFormat)
    json["confirmed_format"] = metadata.confirmed_format;
  if (metadata.count != 0) json["count"] = metadata.count;
  for (const Lineage::Boot& boot : metadata.boots)
    json["boots"].push_back({{"nonce", boot.nonce.value}, {"opened_at", boot.opened_at}});
  for (const auto& [member, mark] : metadata.marks) {
    json["marks"].push_back({{"member", member.value},
                             {"life", mark.life.value},
                             {"boot", mark.boot.value},
                             {"count", mark.count}});
  }
  std::string founding;
  for (const char byte : metadata.founding.bytes())
    founding += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  if (!founding.empty()) json["founding"] = founding;
  if (metadata.founder_number != 0) json["founder_number"] = metadata.founder_number;
  for (const Interval& lost : metadata.lost.list())
    json["lost"].push_back({{"first", lost.first.value}, {"last", lost.last.value}});
  return json;
}

// Returns one line with the plain values of `object`, followed by lines for the objects within it,
// whose labels begin with `prefix`.  Strings are escaped, because addresses and names may hold any
// bytes.
std::string fields_text(const std::string& label, const Json& object, const std::string& prefix) {
  std::string values;
  std::string inner;
  for (const auto& [name, value] : object.items()) {
    for (const Json& each : value.is_array() ? value : Json::array({value})) {
      if (each.is_object()) {
        inner += fields_text(prefix + name, each, prefix + name + ".");
      } else {
        values += " " + name + "=" + each.dump(-1, ' ', true, Json::error_handler_t::replace);
      }
    }
  }
  return values.empty() ? inner : fmt::format("{:<10}{}\n{}", label, values, inner);
}

std::string metadata_text(const Metadata& metadata) {
  std::string text = fmt::format(
      "metadata   status={} promised={}\n", status_name(metadata.status), metadata.promised.value);
  text += fmt::format("identity   member={} incarnation={} cluster={} log={} config={:016x}\n",
                      metadata.member.value,
                      metadata.incarnation.value,
                      metadata.cluster,
                      metadata.log,
                      metadata.config);
  text += fmt::format("ballots    rounds_reserved={}\n", metadata.rounds_reserved);
  if (metadata.settled.ballot != Ballot{}) {
    text += fmt::format("settled    ballot={} upto={}\n",
                        metadata.settled.ballot.value,
                        metadata.settled.upto.value);
  }
  for (const auto& [member, registered, voted] : metadata.known.list())
    text += fmt::format("known      member={} incarnation={} voted={}\n",
                        member.value,
                        registered.value,
                        voted.value);
  return text + fields_text("state", later_fields(metadata), "");
}

// Returns the position under which clients know a slot (protocol/model/restore_gaps.h).
Position known_as(const Inspection& inspection, Position slot) {
  const bool has_list = inspection.metadata && inspection.metadata->list;
  return has_list ? inspection.metadata->list->gaps.position_of(slot) : slot;
}

Action known_as(const Inspection& inspection, Action action) {
  action.position = known_as(inspection, action.position);
  if (action.value) action.value->to = known_as(inspection, action.value->to);
  return action;
}

std::string range_text(const Inspection& inspection) {
  std::string text =
      fmt::format("records    {} ({} unlearned)\n", inspection.record_count, inspection.unlearned);
  text += fmt::format("begin      {}", known_as(inspection, inspection.begin.position).value);
  if (inspection.begin.made_at)
    text += fmt::format(" (made at {})", inspection.begin.made_at->value);
  text += inspection.end
              ? fmt::format("\nend        {}\n", known_as(inspection, *inspection.end).value)
              : "\nend        none\n";
  for (const Interval& hole : inspection.holes)
    text += fmt::format("hole       {}..{}\n",
                        known_as(inspection, hole.first).value,
                        known_as(inspection, hole.last).value);
  return text;
}

Json value_json(const Value& value) {
  Json json;
  json["type"] = type_name(value.type, Letters::kUpper);
  switch (value.type) {
    case ValueType::kNop:
      json["tombstone"] = value.tombstone;
      if (value.begin_at) json["begin_at"] = value.begin_at->value;
      if (value.list) json["list"] = list_json(*value.list);
      return json;
    case ValueType::kTruncate:
      json["to"] = value.to.value;
      return json;
    case ValueType::kAppend:
      json["bytes"] = value.bytes->size();
      json["hash"] = fmt::format("{:016x}", value.digest());
      json["client"] = value.key.client;
      json["sequence"] = value.key.sequence;
      json["checksum"] = value.checksum.has_value();
      if (!value.stamp) return json;
      json["time_ms"] = value.stamp.time_ms;
      json["total_bytes"] = value.stamp.total_bytes;
      if (value.stamp.is_unsure()) json["unsure_from"] = value.stamp.unsure_from.value;
      return json;
  }
  HOLDFAST_UNREACHABLE("value type");
}

Json record_json(const Action& action) {
  Json json;
  json["position"] = action.position.value;
  json["promised"] = action.promised.value;
  if (!action.value) return json;
  json["performed"] = action.performed.value;
  json["learned"] = action.learned;
  json["value"] = value_json(*action.value);
  return json;
}

Json metadata_json(const Metadata& metadata) {
  Json json;
  json["status"] = status_name(metadata.status);
  json["promised"] = metadata.promised.value;
  json["cluster"] = metadata.cluster;
  json["log"] = metadata.log;
  json["config"] = metadata.config;
  json["member"] = metadata.member.value;
  json["incarnation"] = metadata.incarnation.value;
  json["rounds_reserved"] = metadata.rounds_reserved;
  json["settled_ballot"] = metadata.settled.ballot.value;
  json["settled_upto"] = metadata.settled.upto.value;
  json["known"] = known_json(metadata.known);
  json.update(later_fields(metadata));
  return json;
}

std::string head_text(const Inspection& inspection) {
  std::string text = fmt::format("directory  {}\n", inspection.directory);
  if (inspection.metadata) text += metadata_text(*inspection.metadata);
  return text + range_text(inspection);
}

// Invalid UTF-8 is replaced, because file names may hold any bytes.
std::string text_of_json(const Json& json, int indent) {
  return json.dump(indent, ' ', false, Json::error_handler_t::replace);
}

Json summary_json(const Inspection& inspection) {
  Json json;
  json["version"] = kJsonVersion;
  json["directory"] = inspection.directory;
  json["verdict"] = verdict_of(inspection);
  json["exit_code"] = exit_code(inspection);
  json["findings"] = Json::array();
  for (const Finding& finding : inspection.findings)
    json["findings"].push_back({{"severity", name_of(finding.severity)}, {"text", finding.text}});
  if (inspection.metadata) json["metadata"] = metadata_json(*inspection.metadata);
  json["begin"] = known_as(inspection, inspection.begin.position).value;
  if (inspection.begin.made_at) json["begin_at"] = inspection.begin.made_at->value;
  if (inspection.end) json["end"] = known_as(inspection, *inspection.end).value;
  json["record_count"] = inspection.record_count;
  if (inspection.in_runs != 0) json["in_runs"] = inspection.in_runs;
  json["unlearned"] = inspection.unlearned;
  json["holes"] = Json::array();
  for (const Interval& hole : inspection.holes)
    json["holes"].push_back({{"first", known_as(inspection, hole.first).value},
                             {"last", known_as(inspection, hole.last).value}});
  return json;
}

std::string whole_report(const Inspection& inspection, InspectionReport::Form form, Detail detail) {
  InspectionReport report(form, detail);
  std::string text;
  for (std::size_t i = 0; detail == Detail::kRecords && i < inspection.records.size(); ++i)
    text += report.add(inspection, inspection.records[i]);
  return text + report.end(inspection);
}

// The records come first in the JSON object, because the verdict is certain only after them.
constexpr const char* kBeforeJsonRecords = "{\n  \"records\": [";

}  // namespace

std::string InspectionReport::add(const Inspection& inspection, const Action& record) {
  HOLDFAST_REQUIRE(detail_ == Detail::kRecords);
  const bool is_first = !std::exchange(has_records_, true);
  const Action shown = known_as(inspection, record);
  if (form_ == Form::kText) return (is_first ? head_text(inspection) : "") + record_text(shown);
  return (is_first ? kBeforeJsonRecords : ",") + ("\n    " + text_of_json(record_json(shown), -1));
}

std::string InspectionReport::end(const Inspection& inspection) const {
  if (form_ == Form::kJson) {
    const std::string summary = text_of_json(summary_json(inspection), 2) + "\n";
    if (detail_ == Detail::kSummary) return summary;
    return (has_records_ ? "" : kBeforeJsonRecords) + ("\n  ]," + summary.substr(1));
  }
  std::string text = has_records_ ? "" : head_text(inspection);
  for (const Finding& finding : inspection.findings)
    text += fmt::format("{:<10} {}\n", name_of(finding.severity), finding.text);
  return text + fmt::format("verdict    {}\n", verdict_of(inspection));
}

std::string to_text(const Inspection& inspection, Detail detail) {
  return whole_report(inspection, InspectionReport::Form::kText, detail);
}

std::string to_json(const Inspection& inspection, Detail detail) {
  return whole_report(inspection, InspectionReport::Form::kJson, detail);
}

}  // namespace holdfast::storage
