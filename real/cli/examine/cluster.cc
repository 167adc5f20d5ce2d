#include <algorithm>
#include <chrono>
#include <set>
#include <string_view>

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>

#include "protocol/client/causes.h"
#include "protocol/client/health.h"
#include "protocol/client/notices.h"
#include "protocol/client/survey.h"

#include "real/cli/examine/findings.h"
#include "real/program/build.h"
#include "real/wire/monotonic.h"
#include "real/wire/tls_care.h"

namespace holdfast::tools {
namespace {

using real::Survey;
using enum Finding::Level;

constexpr Duration kSlowLookUp = Duration::seconds(1);

bool is_loopback(const addrinfo& found) {
  if (found.ai_family == AF_INET6)
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6*>(found.ai_addr)->sin6_addr);
  return ntohl(reinterpret_cast<const sockaddr_in*>(found.ai_addr)->sin_addr.s_addr) >> 24 == 127;
}

void examine_names(const real::Config& config, Findings& findings) {
  std::set<std::string> hosts;
  for (const real::Config::Member& member : config.members)
    hosts.insert({member.address.host, member.client_address.host});
  for (const auto& seed : config.seeds)
    hosts.insert({seed.address.host, seed.client_address.host});
  const std::size_t before = findings.size();
  std::vector<std::string> on_loopback;
  bool some_are_elsewhere = false;
  for (const std::string& host : hosts) {
    const addrinfo hints{.ai_socktype = SOCK_STREAM};
    addrinfo* found = nullptr;
    const Instant began = real::monotonic_now();
    if (const int problem = ::getaddrinfo(host.c_str(), nullptr, &hints, &found)) {
      findings.push_back({kProblem,
                          "names",
                          host + " has no address: " + ::gai_strerror(problem),
                          "Correct the name, or add it to the name server."});
      continue;
    }
    is_loopback(*found) ? on_loopback.push_back(host) : void(some_are_elsewhere = true);
    ::freeaddrinfo(found);
    if (real::monotonic_now() - began < kSlowLookUp) continue;
    findings.push_back(
        {kWarning, "names", host + " takes seconds to look up", "Check /etc/resolv.conf."});
  }
  for (const std::string& host : some_are_elsewhere ? on_loopback : std::vector<std::string>()) {
    findings.push_back({kProblem,
                        "names",
                        host + " means this machine's loopback, which other machines cannot reach",
                        "Remove it from the 127.0.1.1 line of /etc/hosts, or use an IP address."});
  }
  if (findings.size() == before) findings.push_back({kFine, "names", "all hosts have an address"});
}

void examine_member(const Survey::Row& row, std::size_t answering, Findings& findings) {
  const int id = row.member.id.value;
  const auto add = [&](Finding::Level level, const std::string& text, std::string step) {
    findings.push_back({level, "members", fmt::format("member {}: {}", id, text), std::move(step)});
  };
  if (!row.status && row.trouble != real::CoordinatorTrouble::kNone)
    return add(kProblem, row.status.error().text, "It runs and coordinates; see `appends`.");
  if (!row.status && row.status.error().cause == protocol_client::ErrorCause::kRepairsDirectory)
    return add(kWarning, row.status.error().text, "Wait for the repair, and check its disk.");
  if (!row.status && row.status.error().kind == real::ErrorKind::kNotReady)
    return add(kWarning, row.status.error().text, "Check again in a minute.");
  if (!row.status && real::is_other_cluster(row.status.error()))
    return add(kProblem, row.status.error().text, "Use the file of the cluster that runs there.");
  if (!row.status && row.status.error().kind == real::ErrorKind::kRefused)
    return add(kProblem, row.status.error().text, "Read the log of the machine at that address.");
  if (!row.status) return add(kProblem, row.status.error().text, "Read its log, and start it.");
  const real::MemberStatus& status = *row.status;
  if (protocol_client::passes_over_lost(status)) {
    add(kProblem, status.waits_for, "See `damage`.");
  } else if (protocol_client::has_lost_vote(status)) {
    add(kWarning, status.waits_for, "See `appends`.");
  } else if (!status.waits_for.empty()) {
    add(kWarning, status.waits_for, "Check again in a minute.");
  }
  if (const std::string trouble = status.disk ? real::trouble_of(*status.disk) : "";
      !trouble.empty())
    add(kProblem, trouble, "Run `holdfast doctor` on that machine.");
  if (real::certificate_seconds_left(status).value_or(0) < 0)
    add(kProblem,
        "accepts no new connections",
        "Its certificate or an authority has expired; `holdfastd --check` there names the file.");
  if (status.connected + 1 < answering) {
    add(kWarning,
        fmt::format(
            "is connected to {} of the {} others that answer", status.connected, answering - 1),
        "Its log says why (member_unreachable): look for a firewall, or a wrong certificate.");
  }
}

bool has_topic(const std::vector<real::Notice>& notices, std::string_view topic) {
  return std::ranges::count(notices, topic, &real::Notice::topic) != 0;
}

// Compares this program's version with `theirs`, which all members that answer must be running.
Finding examine_version(const std::string& theirs) {
  const std::string text = "the members that answer run " + theirs;
  if (theirs == version()) return {kFine, "versions", text + ", like this program"};
  return {kWarning,
          "versions",
          text + ", and this program is " + version(),
          "Upgrade the older side; until then some commands may be refused."};
}

// Compares this machine's clock with that of `middle`, the member whose clock shows the median
// time.
Finding examine_own_clock(const Survey::Row& middle) {
  using std::chrono::milliseconds;
  const auto shown = std::chrono::system_clock::now().time_since_epoch() / milliseconds(1);
  const real::ClockReading own{.offset_ms = shown - real::monotonic_now().ns() / 1'000'000};
  const std::string difference = real::difference_of(own, *middle.clock);
  const int id = middle.member.id.value;
  if (difference.empty()) return {kFine, "clock", fmt::format("agrees with that of member {}", id)};
  return {kWarning,
          "clock",
          fmt::format("this machine's clock is {} that of member {}", difference, id),
          "Run a time service on both, such as systemd-timesyncd or chrony."};
}

// Compares the members' versions, clocks and certificates, and adds the notices of
// `holdfast status`.
void compare_members(const Survey& found, Findings& findings) {
  const std::vector<real::Notice> notices = real::notices_of(found);
  for (const real::Notice& notice : notices)
    findings.push_back({kWarning, notice.topic, notice.text, notice.next_step});
  const real::MemberStatus* any = nullptr;
  // `first` is the member whose certificate expires first.
  const real::MemberStatus* first = nullptr;
  for (const Survey::Row& row : found.rows) {
    if (!row.status) continue;
    any = &*row.status;
    if (any->certificate_expires &&
        (first == nullptr || any->certificate_expires < first->certificate_expires))
      first = any;
  }
  if (any != nullptr && !has_topic(notices, "versions"))
    findings.push_back(examine_version(any->version));
  if (const Survey::Row* const middle = real::middle_clock(found)) {
    findings.push_back(examine_own_clock(*middle));
    if (!has_topic(notices, "clock"))
      findings.push_back({kFine, "clock", "the clocks of the members that answer agree"});
  }
  if (first != nullptr && !has_topic(notices, "certificate")) {
    findings.push_back({kFine,
                        "certificate",
                        "the certificates of the members that answer are valid until " +
                            real::date_text(*first->certificate_expires) + " or later"});
  }
}

// A file needs two of the members, so that one answers while the other is down.
bool lists_enough_members(const real::Config& config, const Survey& found) {
  const auto is_listed = [&](const Survey::Row& row) {
    return std::ranges::count(config.members, row.member.id, &real::Config::Member::id) != 0;
  };
  return std::ranges::count_if(found.rows, is_listed) >=
         std::min<std::ptrdiff_t>(2, std::ssize(found.rows));
}

void examine_answers(const real::Config& config, const Survey& found, Findings& findings) {
  using Level = real::HealthSummary::Level;
  const real::HealthSummary& health_summary = found.health_summary;
  const auto level = health_summary.level == Level::kWell     ? kFine
                     : health_summary.level == Level::kAtRisk ? kWarning
                                                              : kProblem;
  findings.push_back({level, "appends", health_summary.answer, health_summary.next_step});
  const auto answering =
      std::ranges::count_if(found.rows, [](const auto& row) { return !!row.status; });
  for (const Survey::Row& row : found.rows)
    examine_member(row, static_cast<std::size_t>(answering), findings);
  compare_members(found, findings);
  if (found.change.empty() && found.rows.size() % 2 == 0) {
    findings.push_back(
        {kWarning,
         "members",
         fmt::format(
             "{} survive no more failures than {}", found.rows.size(), found.rows.size() - 1),
         "Add a member: `holdfast member add`."});
  }
  if (!lists_enough_members(config, found)) {
    findings.push_back(
        {kWarning,
         "file",
         config.file + " lists too few of the current members",
         "Run `holdfast apply FOLDER`, or paste what `holdfast member config` prints."});
  }
}

// Asks the listener (a non-voting copy of the log) at `at` directly.  The survey of the cluster
// finds a listener only through the machine that feeds it, and this one may have none.
void examine_listener(real::Client& client,
                      const real::Address& at,
                      Duration patience,
                      Findings& findings) {
  const auto status = client.status(at, patience);
  const auto branch = client.listeners(at, patience);
  if (!status || !branch) {
    return findings.push_back({kWarning,
                               "listeners",
                               "this machine is no member, and does not answer at " + at.text(),
                               "Start it, if it is meant to be a listener."});
  }
  const std::string why = real::why_unready(*status, *branch);
  if (why.empty() && branch->upstream)
    return findings.push_back(
        {kFine, "listeners", status->waits_for + "; it learns from " + *branch->upstream});
  if (why.empty()) return;
  findings.push_back({kProblem,
                      "listeners",
                      "this machine is not ready: " + why,
                      branch->upstreams.empty()
                          ? "Unless it is catching up, check that it reaches the members."
                          : "It may use only some upstreams. Check member.upstreams in its file, "
                            "and run `holdfast listeners reset " +
                                at.text() + "`."});
}

}  // namespace

Findings examine_cluster(const real::Config& config,
                         const real::Config& machine,
                         Duration patience) {
  Findings findings;
  if (config.cluster == 1) {
    findings.push_back(
        {kWarning,
         "file",
         "cluster.id is 1, as in the example, so nothing keeps two such clusters apart",
         "Make the next cluster with `holdfast new-cluster`, which generates a random id."});
  }
  examine_names(config, findings);
  const auto options = config.client_options();
  // examine_machine() has already reported why the certificates cannot be loaded.
  if (!options) return findings;
  real::Client client(*options);
  const Survey found = survey_with_holds(client, patience);
  examine_answers(config, found, findings);
  const auto is_self = [&](const Survey::Row& row) { return row.member.id == machine.self->id; };
  if (machine.self && std::ranges::none_of(found.rows, is_self))
    examine_listener(client, machine.self->reached.client_address, patience, findings);
  return findings;
}

}  // namespace holdfast::tools
