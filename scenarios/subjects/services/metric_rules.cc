#include "scenarios/subjects/services/metric_rules.h"

#include <algorithm>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "scenarios/subjects/machines/story.h"

namespace holdfast::testing {
namespace {

// Returns true if Prometheus accepts `name`.  `signs` lists the characters that are allowed besides
// letters and digits.
bool is_prometheus_name(std::string_view name, std::string_view signs) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto is_allowed = [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || is_digit(c) ||
           signs.find(c) != std::string_view::npos;
  };
  return !name.empty() && !is_digit(name[0]) && !name.starts_with("__") &&
         std::ranges::all_of(name, is_allowed);
}

std::string problem_of_names(const ServiceMetrics::Sample& sample) {
  constexpr std::string_view kRule = "use letters, digits and _, and begin with a letter";
  if (!is_prometheus_name(sample.name, "_:")) return fmt::format("has no valid name; {}", kRule);
  if (sample.name.starts_with("holdfast_") || sample.name.starts_with("process_"))
    return "begins like the member's own metrics; choose another prefix";
  for (const auto& [label, value] : sample.labels) {
    if (!is_prometheus_name(label, "_"))
      return fmt::format("has the invalid label {}; {}", in_quotes(label), kRule);
    if (label == "cluster" || label == "member")
      return fmt::format("has the label {}, which the member adds itself; rename it", label);
  }
  return "";
}

}  // namespace

std::string MetricRules::judge(const ServiceMetrics& metrics) {
  std::map<std::string, bool> is_counter;
  std::set<std::pair<std::string, ServiceMetrics::Labels>> seen;
  for (const ServiceMetrics::Sample& sample : metrics.samples()) {
    const auto about = [&](std::string_view problem) {
      return fmt::format("the metric {} {}", in_quotes(sample.name), problem);
    };
    if (const std::string problem = problem_of_names(sample); !problem.empty())
      return about(problem);
    if (is_counter.try_emplace(sample.name, sample.is_counter).first->second != sample.is_counter)
      return about("is both a gauge and a counter; rename one");
    if (!seen.emplace(sample.name, sample.labels).second)
      return about("comes twice with the same labels; give each sample its own");
    if (!sample.is_counter) continue;
    ServiceMetrics::Sample& last = counters_[{sample.name, sample.labels}];
    if (sample.value < last.value) {
      return about(fmt::format(
          "is a counter, but falls from {} to {}; make it a gauge", last.value, sample.value));
    }
    last = sample;
  }
  return "";
}

}  // namespace holdfast::testing
