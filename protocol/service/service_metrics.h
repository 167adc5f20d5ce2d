#pragma once

// The metrics that a service adds to /metrics (docs/program/services.md).
//
//   void report(holdfast::ServiceMetrics& metrics) const {
//     metrics.gauge("shop_open_orders", "Orders that are not paid yet", open_.size());
//   }

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace holdfast {

class ServiceMetrics {
 public:
  using Labels = std::map<std::string, std::string>;

  struct Sample {
    std::string name;
    std::string help;
    double value = 0;  // lint: allow(double) printed only, decides nothing
    Labels labels;
    bool is_counter = false;
  };

  template <typename Number>
  void gauge(std::string name, std::string help, Number value, Labels labels = {}) {
    const auto number = static_cast<decltype(Sample::value)>(value);
    samples_.push_back({std::move(name), std::move(help), number, std::move(labels), false});
  }

  // A counter never falls while the process runs.
  template <typename Number>
  void counter(std::string name, std::string help, Number value, Labels labels = {}) {
    gauge(std::move(name), std::move(help), value, std::move(labels));
    samples_.back().is_counter = true;
  }

  const std::vector<Sample>& samples() const { return samples_; }

 private:
  std::vector<Sample> samples_;
};

}  // namespace holdfast
