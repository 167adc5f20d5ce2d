#include "real/cli/machine/report.h"

#include <algorithm>
#include <array>
#include <variant>

#include <nlohmann/json.hpp>

#include "protocol/codec/codec.h"

namespace holdfast::tools {
namespace {

// In the order of MachineReport::Action.
constexpr std::array<const char*, 5> kActionNames{"nothing", "write", "reload", "start", "restart"};

nlohmann::json stored_as_json(const Restored& stored) {
  std::string record;
  Codec().encode_record(stored.metadata, record);
  nlohmann::json object;
  object["metadata"] = std::vector<std::uint8_t>(record.begin(), record.end());
  if (stored.end) object["end"] = stored.end->value;
  return object;
}

std::optional<Restored> stored_from_json(const nlohmann::json& object) {
  const auto bytes = object.at("metadata").get<std::vector<std::uint8_t>>();
  const auto record = Codec().decode_record(std::string(bytes.begin(), bytes.end()));
  if (!record || !std::holds_alternative<Metadata>(*record)) return std::nullopt;
  Restored stored;
  stored.metadata = std::get<Metadata>(*record);
  if (object.contains("end")) stored.end = Position{object.at("end").get<std::uint64_t>()};
  return stored;
}

nlohmann::json report_as_json(const MachineReport& report) {
  nlohmann::json object;
  object["action"] = kActionNames.at(static_cast<std::size_t>(report.action));
  object["changed_keys"] = report.changed_keys;
  object["file"] = report.file;
  object["notes"] = report.notes;
  object["cluster"] = report.cluster;
  object["member"] = report.member.value;
  object["free_bytes"] = report.free_bytes;
  object["running"] = report.is_running;
  object["service"] = report.is_of_service;
  object["swapping"] = report.is_swapping;
  object["has_program"] = report.has_program;
  object["committed"] = report.is_committed;
  if (report.stored) object["stored"] = stored_as_json(*report.stored);
  return object;
}

MachineReport report_from_json(const nlohmann::json& object) {
  MachineReport report;
  // An action that a later release has added counts as the last one, a restart.
  const std::string action = object.at("action").get<std::string>();
  report.action = static_cast<MachineReport::Action>(
      std::find(kActionNames.begin(), kActionNames.end() - 1, action) - kActionNames.begin());
  object.at("changed_keys").get_to(report.changed_keys);
  object.at("file").get_to(report.file);
  object.at("notes").get_to(report.notes);
  object.at("cluster").get_to(report.cluster);
  object.at("member").get_to(report.member.value);
  object.at("free_bytes").get_to(report.free_bytes);
  object.at("running").get_to(report.is_running);
  object.at("service").get_to(report.is_of_service);
  object.at("swapping").get_to(report.is_swapping);
  object.at("has_program").get_to(report.has_program);
  object.at("committed").get_to(report.is_committed);
  if (object.contains("stored")) report.stored = stored_from_json(object.at("stored"));
  return report;
}

}  // namespace

std::string report_json(const SetupResult<MachineReport>& outcome) {
  nlohmann::json object;
  if (outcome) {
    object = report_as_json(*outcome);
  } else {
    object["error"] = outcome.error().text;
    object["exit_code"] = static_cast<int>(outcome.error().code);
  }
  return object.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
}

// The start-up files of a login shell may print lines of their own before the report.
std::optional<SetupResult<MachineReport>> report_in(const std::string& output) {
  const std::size_t line = output.rfind('\n', output.find_last_not_of("\r\n")) + 1;
  try {
    const auto object = nlohmann::json::parse(output.substr(line));
    if (!object.contains("error")) return SetupResult<MachineReport>(report_from_json(object));
    return SetupResult<MachineReport>(
        tl::unexpect,
        SetupError{object.at("error").get<std::string>(),
                   static_cast<real::ExitCode>(object.at("exit_code").get<int>())});
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

}  // namespace holdfast::tools
