#pragma once

// The HTTP pages of a member: /metrics, /healthz, /readyz, /status.json, /cluster.json, and a
// status page for people.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "protocol/client/messages.h"

#include "real/config/config.h"
#include "real/daemon/recent_events.h"
#include "real/daemon/surveyor.h"
#include "real/ports/http_port.h"

namespace holdfast::real {

class HttpPages {
 public:
  struct Sources {
    std::function<MemberStatus()> status;
    std::function<ListOfMembers()> members;
    std::function<Branch()> branch;
    std::function<std::string()> metrics;
    // Returns the status of the whole cluster, like Surveyor::look() in surveyor.h.  If unset, the
    // pages do not ask the other members for their status.
    std::function<tl::expected<AgedSurvey, std::string>()> survey = {};
  };

  // `config` must outlive this object, and its `self` must be set.
  HttpPages(const Config& config, Sources sources);

  // Returns the answer for `path`.  Its callback HttpAnswer::instead is valid only while this
  // object exists.
  HttpAnswer answer(std::string_view path) const;

  // Sets the source of the events in /status.json.  With null, that page lists no events.
  void show(const RecentEvents* recent_events) { recent_events_ = recent_events; }

 private:
  // The survey of the cluster (the status of every member), or the reason why there is none.  An
  // empty error means that the survey is still in progress.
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
