#pragma once

// What a member says over HTTP: /metrics, /healthz, /readyz, /status.json, /cluster.json, and a
// page for people.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "protocol/client/messages.h"

#include "real/config/config.h"
#include "real/ports/http_port.h"
#include "real/server/recent_events.h"
#include "real/server/surveyor.h"

namespace holdfast::real {

class HttpPages {
 public:
  struct Sources {
    std::function<MemberStatus()> status;
    std::function<ListOfMembers()> members;
    std::function<Branch()> branch;
    std::function<std::string()> metrics;
    // Surveyor::look(); without it, the others are not asked.
    std::function<tl::expected<AgedSurvey, std::string>()> survey = {};
  };

  // `config` outlives it, and has a `self`.
  HttpPages(const Config& config, Sources sources);

  // What the answer holds is valid for as long as this object lives.
  HttpAnswer answer(std::string_view path) const;

  // Where /status.json has its events from; null: there are none.
  void show(const RecentEvents* recent_events) { recent_events_ = recent_events; }

 private:
  // What the others said, or why there is nothing: empty if they are still being asked.
  using Asked = tl::expected<AgedSurvey, std::string>;
  using Page = HttpAnswer (HttpPages::*)(const Asked&) const;

  Asked ask_others() const;
  std::optional<HttpAnswer> when_asked(Page page, Duration patience, Duration waited) const;
  HttpAnswer awaiting(Page page, Duration patience) const;
  HealthSummary health_summary(const Asked& asked) const;
  HttpAnswer ready() const;
  HttpAnswer ready_in_words(const Asked& asked) const;
  HttpAnswer status_json(const Asked& asked) const;
  HttpAnswer cluster_json(const Asked& asked) const;
  nlohmann::ordered_json http_address_of(const ListedClient& listed) const;
  std::vector<std::string> origins_of_pages() const;

  const Config& config_;
  Sources sources_;
  const RecentEvents* recent_events_ = nullptr;
};

}  // namespace holdfast::real
