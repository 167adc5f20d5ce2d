#include "real/daemon/http_pages.h"

#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/client/health.h"
#include "protocol/client/notices.h"

#include "real/daemon/status_json.h"
#include "real/daemon/status_page.h"

namespace holdfast::real {
namespace {

using nlohmann::ordered_json;

constexpr std::string_view kPaths = "/, /metrics, /healthz, /readyz, /status.json, /cluster.json";

// A survey is one round of asking all members for their status.  A page waits for a new survey if
// the last one is older than this.
constexpr Duration kFresh = Duration::seconds(2);
// Pages wait this long for the other members to report their status.  The time for /status.json is
// short, because programs poll it, and expect a quick answer.
constexpr Duration kStatusPatience = Duration::milliseconds(250);
constexpr Duration kClusterPatience = Duration::seconds(4);
// The other members' status reports are ignored once they are older than this, because this
// member's own status is then more accurate.
constexpr Duration kStale = Duration::seconds(5);

std::int64_t ms_of(Duration time) {
  return time.ns() / 1'000'000;
}

bool is_verbose(std::string_view query) {
  const std::string all = fmt::format("&{}&", query);
  return all.find("&verbose&") != std::string::npos || all.find("&verbose=") != std::string::npos;
}

ordered_json events_json(const RecentEvents* recent_events) {
  ordered_json all = ordered_json::array();
  if (recent_events == nullptr) return all;
  for (const RecentEvents::Event& event : recent_events->events())
    all.push_back({{"time_ms", event.time_ms}, {"text", event.text}});
  return all;
}

// Returns null if no change of the members is under way.
ordered_json change_json(const ListOfMembers& list) {
  if (list.goal.empty()) return nullptr;
  ordered_json goal = ordered_json::array();
  for (const ListedClient& member : list.goal)
    goal.push_back({{"member", member.id.value}, {"address", member.address}});
  return {{"goal", std::move(goal)}, {"waits_for", list.waits_for}};
}

// Describes the machine from which this non-voting machine copies the log.  Returns null if this
// machine votes, or is a member that is recovering in order to vote again.
ordered_json learns_json(const Branch& branch) {
  if (branch.votes || (!branch.upstream && branch.waits_for.empty())) return nullptr;
  return {{"upstream", branch.upstream ? ordered_json(*branch.upstream) : ordered_json(nullptr)},
          {"depth", branch.depth},
          {"age_ms", ms_of(branch.age)},
          {"waits_for", branch.waits_for}};
}

ordered_json listeners_json(const Branch& branch) {
  ordered_json all = ordered_json::array();
  for (const Branch::Fed& listener : branch.listeners) {
    const std::string& http = listener.http_address;
    all.push_back({{"address", listener.address},
                   {"client_address", listener.client_address},
                   {"http_address", http.empty() ? ordered_json(nullptr) : ordered_json(http)}});
  }
  return all;
}

}  // namespace

// Returns null if neither the member list nor the configuration has an HTTP address for the member.
ordered_json HttpPages::http_address_of(const ListedClient& listed) const {
  if (!listed.http_address.empty()) return listed.http_address;
  for (const Config::Member& member : config_.members)
    if (member.id == listed.id && member.http_address) return member.http_address->text();
  return nullptr;
}

// Returns the web origins (scheme, host and port) of the status pages of all members and non-voting
// machines.  A browser may read this member's metrics from those pages, and from no other site.
std::vector<std::string> HttpPages::origins_of_pages() const {
  std::vector<std::string> origins;
  const auto add = [&origins](const std::string& http_address, const std::string& client_address) {
    const auto http = Address::parse(http_address);
    if (!http) return;
    std::vector<std::string> hosts{http->host};
    // The host of the client address is allowed too, because an HTTP port that listens at a
    // wildcard address such as 0.0.0.0 is opened in a browser by the machine's host name.
    if (const auto client = Address::parse(client_address)) hosts.push_back(client->host);
    if (http->host == "127.0.0.1" || http->host == "::1") hosts.emplace_back("localhost");
    for (const std::string& host : hosts) {
      std::string origin = "http://" + Address{host, http->port}.text();
      // Browsers omit the default port from an origin.
      if (origin.ends_with(":80")) origin.resize(origin.size() - 3);
      origins.push_back(std::move(origin));
    }
  };
  for (const ListedClient& member : sources_.members().members) {
    const ordered_json http = http_address_of(member);
    if (http.is_string()) add(http.get<std::string>(), member.client_address);
  }
  for (const Branch::Fed& listener : sources_.branch().listeners)
    add(listener.http_address, listener.client_address);
  return origins;
}

HttpPages::HttpPages(const Config& config, Sources sources)
    : config_(config),
      sources_(std::move(sources)) {}

HttpAnswer HttpPages::answer(std::string_view path) const {
  if (path == "/metrics") {
    return {.content_type = "text/plain; version=0.0.4; charset=utf-8",
            .body = sources_.metrics(),
            .readers = origins_of_pages()};
  }
  // Any answer at all shows that the event loop is running.
  if (path == "/healthz") return {.body = "ok\n"};
  if (path == "/readyz") {
    HttpAnswer plain = ready();
    // Only /readyz?verbose makes this member ask the other members for their status.
    plain.instead = [this](std::string_view query, Duration waited) -> std::optional<HttpAnswer> {
      if (!is_verbose(query)) return ready();
      return when_asked(&HttpPages::ready_in_words, kClusterPatience, waited);
    };
    return plain;
  }
  if (path == "/status.json") return awaiting(&HttpPages::status_json, kStatusPatience);
  if (path == "/cluster.json") return awaiting(&HttpPages::cluster_json, kClusterPatience);
  if (path == "/") {
    return {.content_type = "text/html; charset=utf-8", .body = std::string(kStatusPage)};
  }
  return {.status = 404, .body = fmt::format("page not found; try {}\n", kPaths)};
}

HttpPages::Asked HttpPages::ask_others() const {
  if (!sources_.survey) return tl::unexpected<std::string>("it is not set up to");
  Asked asked = sources_.survey();
  if (asked && asked->age > kStale) return tl::unexpected(std::string());
  return asked;
}

// Renders `page` with the status that the other members have reported.  Returns nullopt if there is
// no recent report yet, and the request has waited less than `patience`.
std::optional<HttpAnswer> HttpPages::when_asked(Page page,
                                                Duration patience,
                                                Duration waited) const {
  const Asked asked = ask_others();
  const bool is_final = asked ? asked->age <= kFresh : !asked.error().empty();
  if (!is_final && waited < patience) return std::nullopt;
  return (this->*page)(asked);
}

HttpAnswer HttpPages::awaiting(Page page, Duration patience) const {
  if (auto now = when_asked(page, patience, Duration())) return std::move(*now);
  return {.instead = [=, this](std::string_view, Duration waited) {
    return when_asked(page, patience, waited);
  }};
}

HealthSummary HttpPages::health_summary(const Asked& asked) const {
  if (asked) return asked->survey.health_summary;
  return health_summary_alone(sources_.status(), sources_.members().members.size());
}

HttpAnswer HttpPages::ready() const {
  const std::string why = why_unready(sources_.status(), sources_.branch());
  if (why.empty()) return {.body = "ready\n"};
  return {.status = 503, .body = why + "\n"};
}

HttpAnswer HttpPages::ready_in_words(const Asked& asked) const {
  const HealthSummary found = health_summary(asked);
  std::string text = found.answer + "\n" + (found.next_step.empty() ? "" : found.next_step + "\n");
  for (const Notice& notice : asked ? notices_of(asked->survey) : std::vector<Notice>())
    text += notice.text + " " + notice.next_step + "\n";
  const HttpAnswer plain = ready();
  text +=
      plain.status == 200 ? "This machine is ready.\n" : "This machine is not ready: " + plain.body;
  return {.status = plain.status, .body = std::move(text)};
}

HttpAnswer HttpPages::cluster_json(const Asked& asked) const {
  if (!asked && asked.error().empty())
    return {.status = 503, .body = "the members are being asked; try again in a second\n"};
  if (!asked)
    return {.status = 502, .body = "this member cannot ask the others: " + asked.error() + "\n"};
  ordered_json out = survey_json(asked->survey, config_.cluster_name);
  out["age_ms"] = ms_of(asked->age);
  return {.content_type = "application/json", .body = json_text(out)};
}

HttpAnswer HttpPages::status_json(const Asked& asked) const {
  const MemberStatus status = sources_.status();
  const ListOfMembers list = sources_.members();
  ordered_json members = ordered_json::array();
  for (const ListedClient& member : list.members) {
    const auto seen =
        recent_events_ == nullptr ? std::nullopt : recent_events_->last_seen_ms(member.id);
    members.push_back({{"member", member.id.value},
                       {"client_address", member.client_address},
                       {"http_address", http_address_of(member)},
                       {"last_seen_ms", seen ? ordered_json(*seen) : nullptr}});
  }
  const HealthSummary found = health_summary(asked);
  ordered_json out{{"schema", "holdfast/member/1"},
                   {"answer", found.answer},
                   {"next_step", found.next_step},
                   {"level", name_of(found.level)},
                   {"others_asked", asked.has_value()},
                   {"cluster", config_.cluster_name},
                   {"member", status.member.value}};
  out.update(real::status_json(status));
  out["members"] = std::move(members);
  out["members_version"] = list.version;
  out["change"] = change_json(list);
  const Branch branch = sources_.branch();
  out["learns_from"] = learns_json(branch);
  out["listeners"] = listeners_json(branch);
  out["events"] = events_json(recent_events_);
  return {.content_type = "application/json", .body = json_text(out)};
}

}  // namespace holdfast::real
