#include "protocol/client/notices.h"

#include <algorithm>
#include <cstdlib>
#include <map>

#include "protocol/client/health.h"
#include "protocol/text/terminal_text.h"
#include "protocol/text/units.h"

namespace holdfast::protocol_client {
namespace {

using Notices = std::vector<Notice>;

constexpr std::int64_t kDay = 86'400;
constexpr std::int64_t kRenewalTime = 30 * kDay;
constexpr std::int64_t kClocksApartMs = 2000;
constexpr Duration kOldNews = Duration::seconds(10);
constexpr Duration kOldScrub = Duration::seconds(7 * kDay);
// This many listeners in trouble get a notice each; further listeners are only counted.
constexpr std::size_t kListenersNamed = 3;

std::string id_of(const Survey::Row& row) {
  return std::to_string(int{row.member.id.value});
}

std::string behind_text(const Survey& found, std::uint64_t lag) {
  return "is " + std::to_string(lag) + (lag == 1 ? " position" : " positions") +
         " behind (it has " + std::to_string(percent_learned(found, lag)) + "% of the log)";
}

void note_hold(const Survey& found, Notices& notices) {
  const auto* const hold = found.retention ? found.retention->retention.lowest_hold() : nullptr;
  if (hold == nullptr) return;
  const bool exceeds_limit = !found.retention->held_by.empty();
  const bool lacks_space = std::ranges::any_of(found.rows, [](const Survey::Row& row) {
    return row.status && row.status->disk && row.status->disk->wanted_bytes;
  });
  if (!exceeds_limit && !lacks_space) return;
  // The hold's name is empty in a survey for a status page, because that page needs no access role
  // and so must not reveal the name.
  const std::string& name = hold->name;
  const std::string word = name.empty() ? "NAME" : name.starts_with('-') ? "-- " + name : name;
  notices.push_back({"retention",
                     (name.empty() ? "A hold" : "The hold " + name) + " keeps the positions from " +
                         std::to_string(hold->from.value) + " on, " +
                         (exceeds_limit ? "and so keeps the log above its limit."
                                        : "so they cannot be truncated."),
                     "If no reader needs them, run `holdfast retention release " + word + "`."});
}

void note_lags(const Survey& found, Notices& notices) {
  const bool has_coordinator = std::ranges::any_of(found.rows, [](const Survey::Row& row) {
    return row.status && row.status->role == MemberRole::kCoordinator && !row.status->out_of_touch;
  });
  for (const Survey::Row& row : found.rows) {
    if (!row.status) continue;
    const bool recovers = row.status->status == Status::kRecovering && row.lag > 0;
    const bool follows = row.status->status == Status::kVoting && row.lag > kFarBehind;
    if (!follows && has_coordinator && row.status->status == Status::kVoting &&
        row.status->out_of_touch) {
      notices.push_back({"members",
                         "Member " + id_of(row) + " answers, but does not get the latest entries.",
                         "If this lasts, check its disk, and that its links pass large packets."});
    }
    if (!recovers && !follows) continue;
    notices.push_back({"members",
                       "Member " + id_of(row) + (recovers ? " recovers, and " : " ") +
                           behind_text(found, row.lag) + ".",
                       "It catches up by itself; replace no other disk until then."});
  }
}

// Returns the member with the latest program among those whose service answers clients, or null.
const Survey::Row* serving_member(const Survey& found) {
  const Survey::Row* best = nullptr;
  for (const Survey::Row& row : found.rows) {
    if (!row.status || !row.status->service || !row.status->service->is_ready) continue;
    if (best == nullptr || row.status->service->newest > best->status->service->newest) best = &row;
  }
  return best;
}

Notice notice_of_suspension(const Survey& found, const Survey::Row& row) {
  const ServiceStatus& service = *row.status->service;
  const std::string member = "Member " + id_of(row);
  if (!service.differs) {
    return {"service",
            member + " has skipped a command, and is suspended.",
            "Start every member that has stopped with the same --skip; a snapshot then follows. If "
            "a member has applied the command, or is gone, choose whose state holds with `holdfast "
            "service snapshot --accept MEMBER`."};
  }
  const std::string differs = member + " differs in its answers or its state, and is suspended.";
  const Survey::Row* const serving = serving_member(found);
  if (serving == nullptr) {
    return {"service",
            differs,
            "No member has the state that clients have seen. Start one member with the program "
            "that has answered them, and run `holdfast status` again."};
  }
  const std::string accept = "run `holdfast service snapshot --accept " + id_of(*serving) + "`.";
  const std::uint32_t newest = serving->status->service->newest;
  if (service.newest < newest) {
    return {"service",
            differs + " It runs an earlier program than the one that has answered clients.",
            "To keep those answers, " + accept};
  }
  if (service.newest > newest) {
    return {"service",
            differs + " It runs a later program than the one that has answered clients.",
            "Stop the roll, and start the earlier program there again."};
  }
  return {"service",
          differs,
          "If you have changed its program by mistake, start the other one again. Otherwise keep "
          "its file log/state/answers.txt, and " +
              accept};
}

void note_names(const Survey& found, Notices& notices) {
  std::map<std::string, std::string> members_by_name;
  for (const Survey::Row& row : found.rows) {
    if (row.status && row.status->service)
      members_by_name[terminal_text(row.status->service->name)] += " " + id_of(row);
  }
  if (members_by_name.size() < 2) return;
  std::string text;
  for (const auto& [name, ids] : members_by_name)
    text += (text.empty() ? "" : "; ") + name + " at" + ids;
  notices.push_back({"service",
                     "The members run different services: " + text + ".",
                     "Stop the wrong program at once, and start the right one."});
}

void note_services(const Survey& found, Notices& notices) {
  const bool is_of_service = is_log_of_service(found.rows);
  const bool has_suspended = std::ranges::any_of(found.rows, [](const Survey::Row& row) {
    return row.status && row.status->service && row.status->service->is_suspended;
  });
  note_names(found, notices);
  for (const Survey::Row& row : found.rows) {
    if (!row.status || (!is_of_service && !row.status->service)) continue;
    const std::uint64_t unapplied = unapplied_of(*row.status);
    if (!is_of_service) {
      notices.push_back({"service",
                         "Member " + id_of(row) +
                             " runs a service that most members do not run, so they refuse it.",
                         "If this is a plain log, stop that member, remove the file `service` from "
                         "its data directory, and start holdfastd there."});
    } else if (!row.status->service) {
      notices.push_back(
          {"service",
           "Member " + id_of(row) + " does not run the service, so the others refuse it.",
           "Start it with the service's program."});
    } else if (row.status->service->is_suspended) {
      notices.push_back(notice_of_suspension(found, row));
    } else if (row.status->service->differs && !has_suspended) {
      notices.push_back(
          {"service",
           "Member " + id_of(row) + " finds no quorum with its answers or its state.",
           "Compare the members' files log/state/answers.txt, correct the program, and "
           "choose a state with `holdfast service snapshot --accept MEMBER`."});
    } else if (!row.status->service->is_ready) {
      notices.push_back({"service",
                         "The service of member " + id_of(row) + " is not ready, at position " +
                             std::to_string(row.status->service->next.value) +
                             ": it is restoring a snapshot, applying the log, or stuck in a call.",
                         "Restart no other member until it is ready. If the position stays the "
                         "same, look for a function of the service that does not return."});
    } else if (unapplied > kFarBehind) {
      notices.push_back(
          {"service",
           "The service of member " + id_of(row) + " has yet to apply " +
               std::to_string(unapplied) + " positions.",
           "Its queries wait. If this lasts, look for a slow function of the service."});
    }
  }
}

void note_listeners(const Survey& found, Notices& notices) {
  std::size_t troubled = 0;
  for (const Survey::Listener& listener : found.listeners) {
    const std::string trouble = trouble_of(found, listener);
    if (trouble.empty() || ++troubled > kListenersNamed) continue;
    notices.push_back({"listeners",
                       "Listener " + listener.address + " " + trouble + ".",
                       listener.branch
                           ? "Its readers wait or see old entries. If this lasts, check its disk "
                             "and its link to " +
                                 listener.upstream + "."
                           : "Check that it runs, and that its client_address can be reached."});
  }
  if (troubled <= kListenersNamed) return;
  notices.push_back({"listeners",
                     std::to_string(troubled) + " listeners in all are behind or do not answer.",
                     "Run `holdfast listeners`."});
}

void note_gone_listeners(const Survey& found, Notices& notices) {
  if (found.gone.empty()) return;
  const Branch::Gone& first = found.gone.front();
  const std::string others =
      found.gone.size() == 1 ? "" : " So have " + std::to_string(found.gone.size() - 1) + " more.";
  notices.push_back({"listeners",
                     "Listener " + terminal_text(first.address) +
                         " has learned from no machine for " +
                         seconds_text(first.since.ns() / 1'000'000'000) + "." + others,
                     "Start it, or run `holdfast doctor` on its machine. If it has ended for good, "
                     "`holdfast listeners kick` with its address removes this notice."});
}

void note_certificates(const Survey& found, Notices& notices) {
  for (const Survey::Row& row : found.rows) {
    const auto left = row.status ? certificate_seconds_left(*row.status) : std::nullopt;
    if (!left || *left >= kRenewalTime) continue;
    notices.push_back({"certificate",
                       "The certificate of member " + id_of(row) +
                           (*left < 0 ? " expired " + seconds_text(-*left) + " ago."
                                      : " expires in " + seconds_text(*left) + "."),
                       "The date may be an authority's: `holdfastd --check` on that machine names "
                       "the file. Replace it, and send that member SIGHUP."});
  }
}

void note_scrubs(const Survey& found, Notices& notices) {
  for (const Survey::Row& row : found.rows) {
    if (!row.status || row.status->scrub_age <= kOldScrub) continue;
    notices.push_back({"scrub",
                       "Member " + id_of(row) + " has entries that were last checked " +
                           seconds_text(row.status->scrub_age->ns() / 1'000'000'000) + " ago.",
                       "Restart no other member until its scrub ends. If this lasts, raise its "
                       "tunable scrub_bytes."});
  }
}

// Makes one notice for all members that are repairing damage, or for all that have done so lately.
template <bool kIsRepairing>
void note_repairs(const Survey& found, Notices& notices) {
  std::string ids;
  std::size_t count = 0;
  std::uint64_t latest_s = 0;
  for (const Survey::Row& row : found.rows) {
    if (!row.status || row.status->lost > 0 || row.status->is_repairing != kIsRepairing) continue;
    const MemberStatus& status = *row.status;
    if (has_lost_vote(status)) continue;
    const std::uint64_t age_s =
        (status.clock_ms - std::min(status.clock_ms, status.damage_found_ms)) / 1000;
    if (!kIsRepairing && (status.damage_found_ms == 0 || age_s >= kDay)) continue;
    ids += (count == 0 ? "" : ", ") + id_of(row);
    latest_s = count++ == 0 ? age_s : std::min(latest_s, age_s);
  }
  const std::string ago = seconds_text(static_cast<std::int64_t>(latest_s)) + " ago, and ";
  if (count == 1) {
    notices.push_back({"damage",
                       "Member " + ids + " found damage on its disk " + ago +
                           (kIsRepairing ? "is repairing it." : "has repaired it."),
                       "Check that disk, and replace it if it fails."});
  } else if (count > 1) {
    notices.push_back({"damage",
                       "Members " + ids + " found damage on their disks, the last one " + ago +
                           (kIsRepairing ? "are repairing it." : "have repaired it."),
                       "Check these disks, and replace those that fail."});
  }
}

void note_damage(const Survey& found, Notices& notices) {
  for (const Survey::Row& row : found.rows) {
    if (!row.status) continue;
    const std::string destroyed = "Damage on the disk of member " + id_of(row) + " has destroyed ";
    const std::string positions = std::to_string(row.status->lost) + " positions, which ";
    if (has_lost_vote(*row.status)) {
      notices.push_back({"damage",
                         destroyed + "the record of its votes.",
                         "It votes again only after a recovery, which needs a majority without "
                         "it. Keep its directory, and check that disk."});
    } else if (passes_over_lost(*row.status)) {
      notices.push_back({"damage",
                         destroyed + positions + "no running machine has supplied.",
                         "Start the members and listeners that are down. If no copy is left, give "
                         "the positions up with `holdfast truncate`: see "
                         "docs/operate/disasters.md, Damage."});
    } else if (row.status->lost > 0) {
      notices.push_back({"damage",
                         destroyed + positions + "it has yet to fetch.",
                         "Start the members and listeners that are down. If this lasts although "
                         "all run, no copy is left: see docs/operate/disasters.md, Damage."});
    }
  }
  note_repairs<true>(found, notices);
  note_repairs<false>(found, notices);
}

void note_logs(const Survey& found, Notices& notices) {
  for (const Survey::Row& one : found.rows) {
    for (const Survey::Row& other : found.rows) {
      if (!one.status || !other.status || !one.status->founding.contradicts(other.status->founding))
        continue;
      notices.push_back(
          {"logs",
           "Members " + id_of(one) + " and " + id_of(other) +
               " have different logs with the same cluster id, and ignore each other.",
           "Stop the members with the log that you do not want, move their data "
           "directories away, and start them again."});
      return;
    }
  }
}

void note_versions(const Survey& found, Notices& notices) {
  std::map<std::string, std::string> members;
  for (const Survey::Row& row : found.rows) {
    if (!row.status) continue;
    std::string& ids = members[row.status->version];
    ids += (ids.empty() ? "" : ", ") + id_of(row);
  }
  if (members.size() < 2) return;
  std::string list;
  for (const auto& [version, ids] : members)
    list += (list.empty() ? "" : "; ") + version + " on " + ids;
  notices.push_back({"versions",
                     "The members run different versions: " + list + ".",
                     "Upgrade the rest, one at a time."});
}

void note_entry_limits(const Survey& found, Notices& notices) {
  // Maps each value of entry_bytes_max to the first member that has this value.
  std::map<std::size_t, std::string> limits;
  for (const Survey::Row& row : found.rows)
    if (row.entry_bytes_max) limits.try_emplace(*row.entry_bytes_max, id_of(row));
  if (limits.size() < 2) return;
  const auto text_of = [](const auto& limit) {
    return write_size(limit.first) + " at member " + limit.second;
  };
  notices.push_back({"limits",
                     "The tunable entry_bytes_max is " + text_of(*limits.begin()) + ", and " +
                         text_of(*limits.rbegin()) +
                         ". Whether a large entry is taken depends on which member coordinates.",
                     "Give all members the larger value, and restart them one at a time."});
}

void note_clocks(const Survey& found, Notices& notices) {
  const Survey::Row* const middle = middle_clock(found);
  if (const std::uint64_t ahead_ms = middle == nullptr ? 0 : middle->status->log_time_ahead_ms) {
    notices.push_back({"time",
                       "The log's time is " +
                           seconds_text(static_cast<std::int64_t>(ahead_ms / 1000)) +
                           " ahead of the members' clocks. Until they reach it, no lease ends, and "
                           "no entry ages.",
                       "If the clocks are right now, see docs/operate/retention.md, Times."});
  }
  for (const Survey::Row& row : found.rows) {
    const std::string difference = row.clock ? difference_of(*row.clock, *middle->clock) : "";
    if (difference.empty()) continue;
    notices.push_back({"clock",
                       "The clock of member " + id_of(row) + " is " + difference +
                           " that of member " + id_of(*middle) + ".",
                       "Run a time service on both: the times of entries, retention by age and "
                       "certificates depend on it."});
  }
}

}  // namespace

Notices notices_of(const Survey& found) {
  Notices notices;
  if (!found.change.empty()) {
    notices.push_back({"change",
                       found.change,
                       "It goes on once it can. To give it up, stop the command that waits for it "
                       "and run `holdfast member cancel`."});
  }
  note_logs(found, notices);
  note_damage(found, notices);
  note_entry_limits(found, notices);
  note_hold(found, notices);
  note_lags(found, notices);
  note_services(found, notices);
  note_certificates(found, notices);
  note_scrubs(found, notices);
  note_listeners(found, notices);
  note_gone_listeners(found, notices);
  note_clocks(found, notices);
  note_versions(found, notices);
  return notices;
}

std::uint64_t unapplied_of(const MemberStatus& status) {
  if (!status.service || !status.learned) return 0;
  const Position next = std::max(status.service->next, status.begin);
  return status.gaps.count(next, status.learned->next());
}

std::optional<std::int64_t> certificate_seconds_left(const MemberStatus& status) {
  if (!status.certificate_expires || status.clock_ms == 0) return std::nullopt;
  return std::max<std::int64_t>(*status.certificate_expires, 0) -
         static_cast<std::int64_t>(status.clock_ms / 1000);
}

std::string trouble_of(const Survey& found, const Survey::Listener& listener) {
  if (!listener.branch) return "does not answer: " + listener.branch.error().text;
  if (listener.lag > kFarBehind) return behind_text(found, listener.lag);
  if (listener.branch->upstream && listener.branch->age > kOldNews)
    return "has had no news for " + seconds_text(listener.branch->age.ns() / 1'000'000'000);
  return "";
}

std::string difference_of(const ClockReading& one, const ClockReading& other) {
  const std::int64_t ahead_ms = one.offset_ms - other.offset_ms;
  if (std::abs(ahead_ms) - one.uncertainty_ms - other.uncertainty_ms < kClocksApartMs) return "";
  return seconds_text(std::abs(ahead_ms) / 1000) + (ahead_ms > 0 ? " ahead of" : " behind");
}

const Survey::Row* middle_clock(const Survey& found) {
  std::vector<const Survey::Row*> rows;
  for (const Survey::Row& row : found.rows)
    if (row.clock) rows.push_back(&row);
  std::ranges::stable_sort(rows, {}, [](const Survey::Row* row) { return row->clock->offset_ms; });
  return rows.empty() ? nullptr : rows[(rows.size() - 1) / 2];
}

std::string seconds_text(std::int64_t seconds) {
  if (seconds < 120) return std::to_string(seconds) + " s";
  if (seconds < 7200) return std::to_string(seconds / 60) + " min";
  return seconds < 2 * kDay ? std::to_string(seconds / 3600) + " h"
                            : std::to_string(seconds / kDay) + " d";
}

}  // namespace holdfast::protocol_client
