#include <nlohmann/json.hpp>

#include "protocol/model/points.h"

#include "real/program/build.h"
#include "sim/plan/faults.h"

#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/guarantees.h"
#include "tools/holdfast-sim/list.h"

namespace holdfast::tools {
namespace {

using Json = nlohmann::ordered_json;

Json scenarios_json(scenarios::Subjects subjects) {
  Json rows = Json::array();
  for (const scenarios::Subject* const subject : subjects) {
    for (const scenarios::Scenario& scenario : subject->scenarios()) {
      rows.push_back(
          {{"name", scenario.name}, {"summary", scenario.summary}, {"planted", scenario.planted}});
    }
  }
  return rows;
}

Json properties_json(scenarios::Subjects subjects) {
  Json rows = Json::array();
  for (const properties::PropertyInfo* const property : scenarios::all_properties(subjects)) {
    const properties::PropertyInfo& info = *property;
    rows.push_back({{"name", info.name},
                    {"modality", name_of(info.modality)},
                    {"kind", name_of(info.failure)},
                    {"total_order", info.order == properties::Order::kTotal},
                    {"beyond", info.beyond == properties::Beyond::kHolds},
                    {"statement", info.statement},
                    {"reference", info.reference}});
  }
  return rows;
}

Json guarantees_json() {
  const auto or_null = [](std::string_view text) { return text.empty() ? Json() : Json(text); };
  Json rows = Json::array();
  for (const Guarantee& guarantee : guarantees()) {
    rows.push_back({{"statement", guarantee.statement},
                    {"page", guarantee.page},
                    {"judge", or_null(guarantee.judge)},
                    {"mutant", or_null(guarantee.mutant)},
                    {"test", or_null(guarantee.test)},
                    {"why_no_seed", or_null(guarantee.why_no_seed)}});
  }
  return rows;
}

Json faults_json() {
  Json rows = Json::array();
  for (const sim::FaultInfo& fault : sim::kFaultCatalogue) {
    rows.push_back({{"name", fault.name},
                    {"class", name_of(fault.fault_class)},
                    {"description", fault.description}});
  }
  return rows;
}

Json points_json() {
  Json rows = Json::array();
  for (const PointInfo& point : points())
    rows.push_back({{"name", point.name}, {"text", point.text}, {"rare", point.rare}});
  return rows;
}

Json settings_json(const scenarios::Subject& subject) {
  Json rows = Json::array();
  for (const SettingLine& setting : settings(subject)) {
    rows.push_back(
        {{"name", setting.name}, {"default", setting.value}, {"description", setting.help}});
  }
  return rows;
}

}  // namespace

std::string list_json(scenarios::Subjects subjects) {
  const scenarios::Subject& first = *subjects.front();
  Json json = {{"schema", "holdfast-sim/list/1"},
               {"version", version()},
               {"core", hex16(source_hash(first.code_digest()))},
               {"scenarios", scenarios_json(subjects)},
               {"properties", properties_json(subjects)},
               {"faults", faults_json()},
               {"points", first.runs_log() ? points_json() : Json::array()},
               {"settings", settings_json(first)}};
  if (first.kind() == scenarios::Subject::Kind::kLog) json["guarantees"] = guarantees_json();
  return json.dump(2) + "\n";
}

}  // namespace holdfast::tools
