#pragma once

// Checks the metrics from one object's report().  Names must be valid, because a real member leaves
// out a sample with an invalid name.  Counters must not fall, because Prometheus would misread
// them.

#include <map>
#include <string>
#include <utility>

#include "protocol/service/service_metrics.h"

namespace holdfast::testing {

class MetricRules {
 public:
  // Returns what is wrong with the object's next report, or an empty string.
  std::string judge(const ServiceMetrics& metrics);

 private:
  // The last sample of each counter, by its name and labels.
  std::map<std::pair<std::string, ServiceMetrics::Labels>, ServiceMetrics::Sample> counters_;
};

}  // namespace holdfast::testing
