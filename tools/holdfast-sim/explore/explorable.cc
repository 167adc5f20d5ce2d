#include "tools/holdfast-sim/explore/explorable.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/codec/codec.h"

#include "tools/holdfast-sim/base/event_text.h"
#include "tools/holdfast-sim/explore/bounds.h"
#include "tools/holdfast-sim/explore/picture.h"
#include "tools/holdfast-sim/explore/report.h"

namespace holdfast::tools {

std::string ModelSettings::get(const std::string& setting, const std::string& otherwise) const {
  return has(setting) ? values.at(setting) : otherwise;
}

std::vector<std::string> ModelSettings::list(const std::string& setting) const {
  if (!has(setting)) return {};
  std::vector<std::string> items;
  std::string_view rest = values.at(setting);
  for (std::size_t end = 0; end != std::string_view::npos; rest.remove_prefix(end + 1)) {
    end = rest.find(',');
    items.emplace_back(rest.substr(0, end));
  }
  return items;
}

void ModelSettings::add_to_list(const std::string& setting, const std::string& item) {
  const std::string before = has(setting) ? values[setting] + "," : "";
  values[setting] = before + item;
}

std::string ExploreModel::describe_frame(const std::string& frame) const {
  Codec codec;
  return frame_text(codec, frame);
}

std::string ExploreModel::timeline(const explore::Explored& explored, bool trace) const {
  const std::size_t from = trace ? 0 : explored.script_events;
  std::string text;
  for (std::size_t i = from; i < explored.counterexample.size(); ++i) {
    const explore::PlayedEvent& happened = explored.counterexample[i];
    text += fmt::format("  {:>4}  {}\n", i - from + 1, event_text(*this, happened));
    for (const explore::Seen& seen : happened.observed.seen) {
      text += fmt::format(
          "         {}: {}\n", event_name(seen.kind), words_text(seen.kind, seen.words));
    }
  }
  return text;
}

std::string ExploreModel::page(const ExploreReport& report, const std::string& replay) const {
  return page_of(picture_of(report, replay));
}

std::vector<ModelSetting> common_settings() {
  return {{"budget",
           "WHAT=N,...",
           "how often each action or fault may happen, instead of the default budget (--list); the "
           "faults are alarm, crash, wipe, duplicate, cut and error"},
          {"where", "WHAT=M+M,...", "limit an action or fault to these members"},
          {"links",
           "WORD",
           "any: frames may arrive in any order; connections: frames keep their order, and are "
           "lost when their receiver crashes"},
          {"histories", "", "never merge states that a member reached by different histories"},
          {"keep-dead", "", "keep frames in flight even if they can no longer have an effect"},
          {"keep-idle", "", "also explore deliveries that have no effect"},
          {"audit",
           "",
           "check that histories that were merged into one state behave the same afterwards"}};
}

std::string apply_common_settings(const ModelSettings& settings, ExploreModel& model) {
  if (settings.has("links")) {
    const std::string links = settings.get("links");
    if (links != "any" && links != "unordered" && links != "connections") {
      return fmt::format("--links: '{}' is none of any, connections", links);
    }
    model.bounds.links =
        links == "connections" ? explore::Links::kConnections : explore::Links::kUnordered;
  }
  if (settings.has("histories")) model.terms.identity = explore::Identity::kHistory;
  if (settings.has("keep-dead")) model.reductions.dead_frames = false;
  if (settings.has("keep-idle")) model.reductions.idle_deliveries = false;
  if (settings.has("audit")) model.terms.audit = true;
  if (settings.has("budget")) model.bounds.budget = {};
  for (const std::string& item : settings.list("budget"))
    if (std::string problem = set_budget(item, model); !problem.empty()) return problem;
  for (const std::string& item : settings.list("where"))
    if (std::string problem = set_where(item, model); !problem.empty()) return problem;
  return {};
}

tl::expected<const Explorable*, std::string> find_explorable(const Explorables& subjects,
                                                             std::string& name) {
  using Default = ExplorableInfo::Default;
  const ExplorableInfo first = subjects.front()->info();
  if (name.empty() && first.unnamed == Default::kFirst) name = first.names.front().name;
  if (name.empty() && first.unnamed == Default::kLast) {
    name = subjects.back()->info().names.back().name;
  }
  std::vector<std::string> known;
  for (const auto& subject : subjects) {
    for (const ExplorableInfo::Named& each : subject->info().names) {
      if (each.name == name) return subject.get();
      known.push_back(each.name);
    }
  }
  const std::string what = name.empty() ? fmt::format("no {} is named", first.noun)
                                        : fmt::format("'{}' is not a {}", name, first.noun);
  return tl::unexpected(
      fmt::format("{}; use one of {} (--list describes them)", what, fmt::join(known, ", ")));
}

}  // namespace holdfast::tools
