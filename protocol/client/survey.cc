#include "protocol/client/survey.h"

#include <algorithm>
#include <map>

#include "protocol/client/causes.h"
#include "protocol/client/codec.h"
#include "protocol/client/health.h"
#include "protocol/client/member_change.h"
#include "protocol/model/quorum.h"

namespace holdfast::protocol_client {
namespace {

constexpr std::size_t kListenersAskedMax = 100;
constexpr Duration kListenersTime = Duration::seconds(2);
constexpr Duration kListenerTime = Duration::seconds(1);
// A coordinator counts as stuck after this time, which is longer than a client waits for one
// attempt of a write.
constexpr Duration kStuckTime = Duration::seconds(4);
constexpr std::int64_t kNsPerMs = 1'000'000;

Position first_unlearned(Position begin, std::optional<Position> learned) {
  return std::max(begin, learned ? learned->next() : Position{});
}

std::uint64_t lag_of(const Survey& found, Position begin, std::optional<Position> learned) {
  return found.gaps.count(first_unlearned(begin, learned), found.next);
}

// Returns how many positions the member has not learned: the distance from its first unlearned
// position to the log's end, minus the positions in that range that it has already learned.
std::uint64_t missing_of(const Survey& found, const MemberStatus& status) {
  const std::uint64_t lag = lag_of(found, status.begin, status.learned);
  return lag == 0 ? 0 : lag - std::min(lag - 1, status.learned_above);
}

// Returns what the membership change in progress waits for.  Members' addresses are replaced by
// their ids, because the status output shows only client addresses.
std::string obstacle_of(const ListOfMembers& list) {
  std::string text = " " + list.waits_for + " ";
  for (const ListedClient& member : list.members) {
    for (const char* const after : {" ", ","}) {
      const std::string word = " " + member.address + after;
      const std::size_t at = member.address.empty() ? std::string::npos : text.find(word);
      if (at == std::string::npos) continue;
      text.replace(at, word.size(), " member " + std::to_string(int{member.id.value}) + after);
    }
  }
  return text.substr(1, text.size() - 2);
}

std::string change_text(const ListOfMembers& list) {
  if (list.goal.empty())
    return list.waits_for.empty() ? ""
                                  : "A change of the members waits: " + obstacle_of(list) + ".";
  return "The members are changing to " + names_of(list.goal) +
         (list.waits_for.empty() ? "" : ", but that waits: " + obstacle_of(list)) + ".";
}

Survey::Row ask(ClusterClient& client, const ClientOptions::Member& member, Duration patience) {
  const Instant asked = client.dialer().now();
  Survey::Row row{member, status_with_retries(client, member.id, patience)};
  if (!row.status || row.status->clock_ms == 0) return row;
  const std::int64_t half_ms = (client.dialer().now() - asked).ns() / 2 / kNsPerMs;
  // The cap prevents an overflow below, and lies far beyond any real date.
  const auto shown =
      static_cast<std::int64_t>(std::min(row.status->clock_ms, std::uint64_t{1} << 56));
  row.clock = {.offset_ms = shown - asked.ns() / kNsPerMs - half_ms, .uncertainty_ms = half_ms + 1};
  return row;
}

void ask_again(ClusterClient& client, Survey::Row& row, Duration patience) {
  Survey::Row now = ask(client, row.member, patience);
  row.status = std::move(now.status);
  row.clock = now.clock;
}

bool coordinates(const Survey::Row& row) {
  return row.status && row.status->role == MemberRole::kCoordinator;
}

void ask_coordinators_later(ClusterClient& client, Survey& found, Duration patience) {
  client.dialer().sleep_until(client.dialer().now() + client.options().pause * 5);
  for (Survey::Row& row : found.rows)
    if (coordinates(row)) ask_again(client, row, patience);
}

// Asks the coordinators again before a member is reported as cut off, because a member that has
// just begun to vote has not answered a heartbeat yet.
void confirm_cut_off(ClusterClient& client, Survey& found, Duration patience) {
  std::vector<const MemberStatus*> answers;
  for (const Survey::Row& row : found.rows)
    if (row.status) answers.push_back(&*row.status);
  if (!cut_off_among(answers).empty()) ask_coordinators_later(client, found, patience);
}

// A member that does not answer this client still counts as voting if the coordinator hears it.  In
// that case the coordinator is asked again a little later, because the member may have failed only
// just now.
void confirm_heard(ClusterClient& client, Survey& found, Duration patience) {
  const auto is_silent = [&](const LinkStatus& link) {
    return std::ranges::any_of(found.rows, [&](const Survey::Row& row) {
      return row.member.id == link.to && !row.status;
    });
  };
  const auto has_such_link = [&](const Survey::Row& row) {
    return coordinates(row) && std::ranges::any_of(row.status->links, is_silent);
  };
  if (std::ranges::any_of(found.rows, has_such_link))
    ask_coordinators_later(client, found, patience);
}

// Two coordinators are rivals only if both remain after a pause, because a deposed coordinator that
// reaches a quorum steps down within a heartbeat.
void find_rivals(ClusterClient& client, Survey& found, Duration patience) {
  const auto has_quorum = [&](const Survey::Row& row) {
    return coordinates(row) && Quorum(found.rows.size()).reached(row.status->connected + 1);
  };
  if (std::ranges::count_if(found.rows, has_quorum) < 2) return;
  ask_coordinators_later(client, found, patience);
  if (std::ranges::count_if(found.rows, has_quorum) < 2) return;
  for (Survey::Row& row : found.rows)
    if (has_quorum(row)) row.trouble = CoordinatorTrouble::kHasRival;
}

// Members keep naming a failed coordinator until their election timeout ends.  So this function
// waits until a member hears from `coordinator` again, or no member names it any more.
bool is_still_heard(ClusterClient& client, Survey& found, NodeId coordinator, Duration patience) {
  Dialer& dialer = client.dialer();
  const auto names_it = [&](const Survey::Row& row) {
    return row.status && row.status->coordinator == coordinator && row.status->age;
  };
  const Instant since = dialer.now();
  const Instant end = since + std::min(patience, client.options().silence);
  while (std::ranges::any_of(found.rows, names_it) && dialer.now() < end) {
    dialer.sleep_until(dialer.now() + client.options().pause);
    for (Survey::Row& row : found.rows) {
      if (!names_it(row)) continue;
      const Duration waited = dialer.now() - since;
      ask_again(client, row, patience);
      if (names_it(row) && *row.status->age < waited) return true;
    }
  }
  return false;
}

void find_silent_coordinator(ClusterClient& client, Survey& found, Duration patience) {
  if (std::ranges::any_of(found.rows, coordinates)) return;
  for (Survey::Row& row : found.rows) {
    if (row.status || !is_still_heard(client, found, row.member.id, patience)) continue;
    ask_again(client, row, patience);
    if (row.status) return;
    const ErrorKind kind = row.status.error().kind;
    if (kind == ErrorKind::kOverloaded) row.trouble = CoordinatorTrouble::kOverloaded;
    if (kind > kLastSentError) row.trouble = CoordinatorTrouble::kUnreachable;
  }
}

HealthSummary summarize(const Survey& found) {
  std::vector<SeenMember> seen;
  seen.reserve(found.rows.size());
  for (const Survey::Row& row : found.rows) {
    seen.push_back(
        {.id = row.member.id,
         .status = row.status ? std::optional(*row.status) : std::nullopt,
         .is_starting = !row.status && row.status.error().kind == ErrorKind::kNotReady,
         .trouble = row.trouble,
         .is_repairing = !row.status && row.status.error().cause == ErrorCause::kRepairsDirectory});
  }
  return health_summary_of(seen);
}

// Opens a new connection, because a member announces its limit on entries only in the handshake.
std::optional<std::size_t> entry_limit_of(ClusterClient& client,
                                          const ClientOptions::Member& member,
                                          Duration patience) {
  const auto channel = client.dialer().open(
      member.address,
      urgent_hello_of(client.options(), member.id),
      client.dialer().now() + std::min(patience, client.options().connect_deadline));
  if (!channel || (*channel)->frame_bytes_max() < kClientOverheadBytes) return std::nullopt;
  return (*channel)->frame_bytes_max() - kClientOverheadBytes;
}

// Returns true if a link of the coordinator has a backlog, and has carried entries between its two
// statuses.
bool has_moving_backlog(const MemberStatus& before, const MemberStatus& after) {
  return std::ranges::any_of(after.links, [&](const LinkStatus& link) {
    const auto earlier = std::ranges::find(before.links, link.to, &LinkStatus::to);
    if (link.backlog_bytes == 0 || earlier == before.links.end()) return false;
    // A smaller backlog shows progress only if it is still old.  A young one may be new, after the
    // earlier backlog was dropped with its connection.
    return after.learned > before.learned ||
           (link.backlog_bytes < earlier->backlog_bytes && link.backlog_age > kStuckTime / 2);
  });
}

// Asks the coordinator for the retention settings.  The request also reveals whether writes are
// stuck, because the coordinator answers only when its writes in flight are chosen.
void ask_for_holds(ClusterClient& client, Survey& found, Survey::Row& row, Duration patience) {
  const Address& at = row.member.address;
  auto report = client.show_retention(at, std::min(patience, client.options().silence));
  const auto is_late = [&] { return !report && report.error().kind == ErrorKind::kDeadline; };
  if (is_late()) report = client.show_retention(at, kStuckTime);
  if (report) {
    found.retention = std::move(*report);
    return;
  }
  if (is_late()) {
    const MemberStatus before = *row.status;
    ask_again(client, row, patience);
    if (coordinates(row) && has_moving_backlog(before, *row.status)) {
      if (found.health_summary.level != HealthSummary::Level::kWell) return;
      found.health_summary = {
          HealthSummary::Level::kAtRisk,
          "Writes are slow: entries wait for the links between the members.",
          "Wait for the backlog. If it lasts, write less, or get faster links."};
      return;
    }
    if (coordinates(row)) row.trouble = CoordinatorTrouble::kStuck;
  } else {
    return;
  }
  found.health_summary = summarize(found);
}

// True if no member knows a coordinator, and some member answers at its client address from the
// configuration file but not at the one from the member list.
bool is_renumbered(ClusterClient& client, const Survey& found) {
  const auto knows_coordinator = [](const Survey::Row& row) {
    return row.status && row.status->coordinator;
  };
  const auto has_moved = [&](const Survey::Row& row) {
    const ClientOptions& options = client.options();
    return row.status && fallback_of(options, row.member.id) != nullptr &&
           !client.dialer().open(row.member.address,
                                 urgent_hello_of(options, row.member.id),
                                 client.dialer().now() + options.connect_deadline);
  };
  return std::ranges::none_of(found.rows, knows_coordinator) &&
         std::ranges::any_of(found.rows, has_moved);
}

// Returns the status of the machine at `at`, whatever its id is.
std::optional<MemberStatus> status_of_any(ClusterClient& client, const Address& at) {
  Dialer& dialer = client.dialer();
  const Instant began = dialer.now();
  const Instant deadline = began + client.options().connect_deadline;
  const auto channel = dialer.open(at, urgent_hello_of(client.options(), NodeId{}), deadline);
  if (!channel) return std::nullopt;
  // The answer takes one round trip, and connecting has taken at least two, so the answer gets half
  // of that time in addition.
  const Duration grace = (dialer.now() - began) / 2;
  const auto reply = exchange(
      **channel, {.id = 1, .body = StatusRequest{}}, dialer.now() + grace, deadline + grace);
  const auto* const status = reply ? std::get_if<MemberStatus>(&reply->body) : nullptr;
  return status != nullptr ? std::optional(*status) : std::nullopt;
}

// Rewrites the error text of each member at whose address an empty machine without an id answers.
// A member that joined after the log began loses its id with its disk, and must get the id back
// from a machine that its configuration names.
void explain_lost_ids(ClusterClient& client, const ListOfMembers& list, Survey& found) {
  for (Survey::Row& row : found.rows) {
    if (row.status || row.status.error().kind != ErrorKind::kRefused) continue;
    const auto machine = status_of_any(client, row.member.address);
    if (!machine || machine->member != NodeId{} || machine->status != Status::kEmpty) continue;
    const std::string at = row.member.address.text();
    const auto listed = std::ranges::find(list.members, row.member.id, &ListedClient::id);
    const bool is_misspelled = machine->learned && listed != list.members.end();
    row.status.error().cause = ErrorCause::kNone;
    row.status.error().text =
        at + (is_misspelled
                  ? ": the machine learns the log, but does not find its address in the list"
                  : ": the machine has an empty directory, and has found no member");
    if (found.health_summary.level != HealthSummary::Level::kAtRisk) continue;
    if (is_misspelled) {
      found.health_summary.next_step = "Member " + std::to_string(int{row.member.id.value}) +
                                       " has lost its disk. Write `address = \"" + listed->address +
                                       "\"` under [member] in its file, and restart it.";
      continue;
    }
    std::string command = "holdfast listeners reset " + at;
    for (const ListedClient& other : list.members)
      if (other.id != row.member.id) command += " " + other.address;
    found.health_summary.next_step = "Member " + std::to_string(int{row.member.id.value}) +
                                     " has lost its disk. If its file lists only members that have "
                                     "left, tell it the present ones: `" +
                                     command + "`.";
  }
}

bool finds_only_another_cluster(const Survey& found) {
  return std::ranges::none_of(found.rows, [](const auto& row) { return !!row.status; }) &&
         std::ranges::any_of(found.rows,
                             [](const auto& row) { return is_other_cluster(row.status.error()); });
}

// Finds all listeners (machines that copy the log without a vote).  They form trees below the
// members, so each machine is asked which listeners copy from it.
class Descent {
 public:
  enum class Extent : std::uint8_t { kLimited, kWhole };

  Descent(ClusterClient& client, Survey& found, Duration patience, Extent extent)
      : client_(client),
        found_(found),
        extent_(extent),
        deadline_(client.dialer().now() + std::min(patience, kListenersTime)),
        answer_time_(
            std::max(kListenerTime, std::min(patience, client.options().connect_deadline * 2))) {}

  void run() {
    for (const Survey::Row& row : found_.rows) {
      if (!row.status || !has_time()) continue;
      if (const auto branch = client_.listeners(row.member.address, answer_time_))
        descend(*branch, "member " + std::to_string(int{row.member.id.value}), 1);
    }
    // A listener that seems gone may learn from a machine that was not asked.
    if (found_.has_more_listeners) return;
    for (const auto& [address, since] : gone_) {
      if (std::ranges::count(found_.listeners, address, &Survey::Listener::address) == 0)
        found_.gone.push_back({address, since});
    }
  }

 private:
  bool has_time() {
    if (extent_ == Extent::kWhole) return true;
    const bool has =
        client_.dialer().now() < deadline_ && found_.listeners.size() < kListenersAskedMax;
    found_.has_more_listeners |= !has && !found_.listeners.empty();
    return has;
  }

  void descend(const Branch& above, const std::string& name, std::uint32_t depth) {
    for (const auto& [address, since] : above.gone) {
      Duration& shortest = gone_.try_emplace(address, since).first->second;
      shortest = std::min(shortest, since);
    }
    for (const Branch::Fed& fed : above.listeners) {
      // A listener (a machine that copies the log without a vote) is skipped if it is already
      // recorded.  Two machines may report it if it switched from one to the other during the
      // survey.
      if (std::ranges::count(found_.listeners, fed.address, &Survey::Listener::address) != 0)
        continue;
      if (!has_time()) return;
      const auto at = Address::parse(fed.client_address);
      const ClientResult<Branch> branch =
          at ? client_.listeners(*at, answer_time_)
             : tl::unexpected(Failed{.kind = ErrorKind::kUnreachable,
                                     .text = "it does not say where clients reach it"});
      if (branch && branch->votes) continue;
      const std::uint64_t lag = branch ? lag_of(found_, found_.begin, branch->learned) : 0;
      found_.listeners.push_back({fed.address, name, depth, branch, lag, fed.client_address});
      if (branch) descend(*branch, fed.address, depth + 1);
    }
  }

  ClusterClient& client_;
  Survey& found_;
  const Extent extent_;
  const Instant deadline_;
  // A distant machine needs time for the connection, and then for its answer.
  const Duration answer_time_;
  std::map<std::string, Duration> gone_;
};

Survey survey_members(ClusterClient& client, Duration patience) {
  Survey found;
  const auto newest = client.members(patience);
  if (newest) found.change = change_text(*newest);
  for (const auto& member : std::vector(client.options().members)) {
    // An entry without an id is no member, and is skipped.  The configuration file of a listener (a
    // machine without a vote) has such an entry for the listener itself.
    if (member.id == NodeId{}) continue;
    const auto& status = found.rows.emplace_back(ask(client, member, patience)).status;
    if (!status) continue;
    if (found.gaps.empty()) found.gaps = status->gaps;
    found.begin = std::max(found.begin, status->begin);
    found.next = std::max(found.next, first_unlearned(status->begin, status->learned));
  }
  confirm_cut_off(client, found, patience);
  confirm_heard(client, found, patience);
  find_rivals(client, found, patience);
  find_silent_coordinator(client, found, patience);
  for (Survey::Row& row : found.rows) {
    const auto lag = [&] { return row.status ? missing_of(found, *row.status) : 0; };
    // A member may seem to lag only because it was asked earlier than the others, so it is asked
    // again.
    if (lag() > kFarBehind) ask_again(client, row, patience);
    row.lag = lag();
    // The member list is fetched again from the coordinator, because only it knows what a
    // membership change waits for.
    if (coordinates(row)) {
      if (const auto list = client.members(row.member.id, patience))
        found.change = change_text(*list);
    }
  }
  found.health_summary = summarize(found);
  if (newest) explain_lost_ids(client, *newest, found);
  if (finds_only_another_cluster(found) || (!newest && is_other_cluster(newest.error()))) {
    found.health_summary.next_step =
        "A cluster with another id answers. " + std::string(kClusterHasChanged);
  } else if (std::ranges::any_of(found.rows, [](const Survey::Row& row) {
               return !row.status && is_other_cluster(row.status.error());
             })) {
    found.health_summary.next_step +=
        " A cluster with another id answers at a member's address: if a restore is under way, "
        "finish that instead.";
  }
  if (is_renumbered(client, found)) {
    found.health_summary.next_step =
        "Members answer at the addresses in this file, but call each other at older ones. Switch "
        "off any machine at the old addresses, and run `holdfast member move --all`.";
  }
  return found;
}

}  // namespace

Survey survey(ClusterClient& client, Duration patience) {
  Survey found = survey_members(client, patience);
  Descent(client, found, patience, Descent::Extent::kLimited).run();
  return found;
}

Survey survey_with_all_listeners(ClusterClient& client, Duration patience) {
  Survey found = survey_members(client, patience);
  Descent(client, found, patience, Descent::Extent::kWhole).run();
  return found;
}

Survey survey_with_holds(ClusterClient& client, Duration patience) {
  Survey found = survey(client, patience);
  for (Survey::Row& row : found.rows)
    if (row.status) row.entry_bytes_max = entry_limit_of(client, row.member, patience);
  if (found.health_summary.level == HealthSummary::Level::kStopped) return found;
  for (Survey::Row& row : found.rows)
    if (coordinates(row)) ask_for_holds(client, found, row, patience);
  return found;
}

std::uint64_t percent_learned(const Survey& found, std::uint64_t lag) {
  const std::uint64_t all = found.gaps.count(found.begin, found.next);
  if (lag == 0) return 100;
  return lag >= all ? 0 : 100 * (all - lag) / all;
}

ClientResult<MemberStatus> status_with_retries(ClusterClient& client,
                                               NodeId member,
                                               Duration patience) {
  Dialer& dialer = client.dialer();
  const Instant deadline = dialer.now() + patience;
  while (true) {
    auto status = client.status(member, deadline - dialer.now());
    if (status || status.error().cause != ErrorCause::kTooManyConnections) return status;
    const Instant next = dialer.now() + drawn_pause(dialer.random(), client.options().pause);
    if (next >= deadline) return status;
    dialer.sleep_until(next);
  }
}

}  // namespace holdfast::protocol_client
