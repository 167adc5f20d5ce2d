// The part of Replicator that depends on the other members' reports: the service's name and
// version, the comparison of answers, and the notice of outages.

#include <algorithm>
#include <utility>

#include "protocol/replica/member_lists.h"
#include "protocol/service/replicator.h"

namespace holdfast::protocol_service {
namespace {

using Standing = ServiceReport::Standing;
using Votes = ServiceReports::Result;

}  // namespace

ServiceReports::Voters Replicator::voters() const {
  return {host_.node().members().now(), host_.node().options().self, host_.scheduler().now()};
}

ServiceReport Replicator::own_report() const {
  const bool has_voted = unfinished_ && (unfinished_->vote.state != 0 || !hashes_state());
  return {.name = std::string(info_.name),
          .oldest = info_.oldest,
          .newest = info_.newest,
          .standing = differs_   ? Standing::kDiffers
                      : skipped_ ? Standing::kSkipped
                                 : Standing::kAgrees,
          .check = answers_.check(),
          .mark = has_voted ? unfinished_->vote : ServiceVote{},
          .worked_ms = outages_ == 0 ? worked_ms_ : 0,
          .room = static_cast<std::uint64_t>(std::max<std::int64_t>(surroundings_.room(), 0))};
}

void Replicator::send_report() {
  if (!surroundings_.send_report || is_starting() || host_.node().listener().listens()) return;
  const std::string report = encode_report(own_report());
  for (const NodeId id : host_.node().members().now().members)
    if (id != host_.node().options().self) surroundings_.send_report(id, report);
}

void Replicator::take_report(NodeId member, std::string_view bytes) {
  std::optional<ServiceReport> report = decode_report(bytes);
  if (!report) return;
  if (report->worked_ms > worked_ms_ && !host_.node().coordinating()) {
    worked_ms_ = report->worked_ms;
    outages_ = 0;
  }
  note_dispute(*report);
  reports_.take(member, std::move(*report), host_.scheduler().now());
}

void Replicator::exchange_reports() {
  for (;; host_.scheduler().sleep_for(settings_.outage / 8)) {
    note_working();
    send_report();
    advanced_.notify_all();
    if (is_starting() || host_.node().listener().listens()) {
      is_split_ = false;
      continue;
    }
    if (const auto name = has_identity() ? std::nullopt : name_of_others())
      refuse_name(*name, "most members run");
    note_votes();
  }
}

// --- the name and the version

// Returns the name that a quorum of other members has, if it differs from that of this program.
std::optional<std::string> Replicator::name_of_others() const {
  const ServiceReports::Voters all = voters();
  std::map<std::string, std::size_t> counts;
  for (const NodeId id : all.members.members) {
    const ServiceReport* const report = reports_.of(id, all.now);
    if (report == nullptr || report->name == info_.name) continue;
    if (all.members.quorum().reached(++counts[report->name])) return report->name;
  }
  return std::nullopt;
}

void Replicator::refuse_name(std::string_view name, std::string_view whose) {
  const std::string why = std::string(whose) + " the service " + quoted_bytes(name) +
                          ", but this program is " + quoted_bytes(info_.name);
  const std::string next =
      "start the right program; if the class was only renamed, give it `static constexpr "
      "holdfast::ServiceInfo info{.name = " +
      quoted_bytes(name) + "};`";
  fail(why, next);
}

// A new log takes no commands until it has a kIdentity record, so that every command is applied
// with a version that the log names.
bool Replicator::awaits_identity() const {
  return settings_.is_automatic && is_new_log();
}

// Appends the log's first kIdentity record, once a quorum runs this service.  A new log gets the
// newest version that all these members support.  A log that already has commands keeps their
// version, because a higher one would rule out going back to the older program.
void Replicator::append_identity() {
  if (has_identity()) return;
  const ServiceReports::Voters all = voters();
  std::uint32_t shared = info_.newest;
  const auto others = reports_.failing(all, [&](const ServiceReport& report) {
    if (report.name != info_.name || report.newest < info_.oldest) return false;
    shared = std::min(shared, report.newest);
    return true;
  });
  if (!all.members.quorum().reached(all.members.members.size() - others.size())) return;
  append_and_apply({.kind = ServiceRecord::Kind::kIdentity,
                    .bytes = info_.name,
                    .version = is_new_log() ? shared : context_.version});
}

std::optional<Failed> Replicator::raise_version(std::uint32_t version, Instant deadline) {
  const auto lacking = [&] {
    std::vector<NodeId> ids = reports_.failing(voters(), [&](const ServiceReport& report) {
      return report.name == log_name_ && report.oldest <= version && version <= report.newest;
    });
    if (version > info_.newest) ids.push_back(host_.node().options().self);
    return ids;
  };
  const auto is_done = [&] { return has_identity() && context_.version >= version; };
  const auto may_raise = [&] { return may_lead() && has_identity() && lacking().empty(); };
  maybe(advanced_.await_until(deadline, [&] { return is_done() || may_raise(); }));
  if (auto refusal = refusal_of_suspended()) return refusal;
  if (!is_done() && may_raise()) {
    append_and_apply(
        {.kind = ServiceRecord::Kind::kIdentity, .bytes = log_name_, .version = version});
    if (!is_done())
      return Failed{.kind = ErrorKind::kUnknown, .text = "the version is not confirmed; repeat it"};
  }
  if (is_done()) return std::nullopt;
  const std::vector<NodeId> ids = lacking();
  return Failed{.kind = ErrorKind::kNotReady,
                .text = "the version is unchanged: " +
                        (ids.empty() ? "the log has no name of the service yet"
                                     : "these members are down, or their program lacks version " +
                                           std::to_string(version) + ": " + to_text(ids))};
}

// --- the comparison

void Replicator::note_difference(Interval positions, std::string_view from) {
  if (differs_) return;
  differs_ = positions;
  results_.clear();
  host_.note("differs from " + std::string(from));
  say(Level::kError,
      "service_diverged",
      {{"from", std::to_string(positions.first.value)},
       {"to", std::to_string(positions.last.value)},
       {"why", "this machine's answers or state differ from " + std::string(from)},
       {"next", "see `holdfast status`, and docs/operate/services.md, \"When answers differ\""}});
  unwritten_trail_ = answers_.trail();
  write_trail();
}

// If `report` has other digests than this member for the same check, saves this member's recent
// answers for the file answers.txt.  Every member does so, so that an operator can compare their
// files.  The answers are copied at once, because the next report replaces the differing digests,
// and the next check drops the answers.
void Replicator::note_dispute(const ServiceReport& report) {
  const ServiceVote own = answers_.check();
  if (differs_ || report.standing != Standing::kAgrees) return;
  if (report.check.at == own.at && report.check != own &&
      std::exchange(disputed_, own.at) != own.at)
    unwritten_trail_ = answers_.trail();
}

// Writes the saved answers to answers.txt.  The file only helps an operator to find out why members
// differ, so an error is ignored.
void Replicator::write_trail() {
  if (std::string trail = std::exchange(unwritten_trail_, {}); !trail.empty())
    maybe(host_.files().write("answers.txt", std::move(trail)).has_value());
}

Votes Replicator::votes_on_check() const {
  if (differs_ || skipped_ || answers_.check().at == Position{}) return Votes::kOpen;
  return reports_.count(voters(), own_report(), &ServiceReport::check);
}

void Replicator::note_votes() {
  const ServiceVote own = answers_.check();
  const Votes votes = votes_on_check();
  if (!std::exchange(is_split_, votes == Votes::kSplit) && is_split_) {
    say(Level::kWarning,
        "service_diverged",
        {{"from", std::to_string(answers_.unagreed_upto(own.at).first.value)},
         {"to", std::to_string(own.at.value)},
         {"why", "no quorum of members has given the same answers"},
         {"next", "see `holdfast status`, and docs/operate/services.md, \"When answers differ\""}});
  }
  if (votes == Votes::kOutvoted && may_lead())
    return note_difference(answers_.unagreed_upto(own.at), "a quorum");
  // The stored reports are compared again, because one may have arrived before this member reached
  // the same check.
  for (const NodeId id : voters().members.members) {
    if (const ServiceReport* const report = reports_.of(id, host_.scheduler().now()))
      note_dispute(*report);
  }
  write_trail();
}

void Replicator::append_check() {
  const Instant now = host_.scheduler().now();
  if (!has_identity() || differs_ || !answers_.has_unrecorded() || now < next_check_) return;
  const ServiceVote last = answers_.check();
  if (last.at != Position{} && votes_on_check() != Votes::kAgreed) return;
  next_check_ = now + settings_.compare_interval;
  append_and_apply({.kind = ServiceRecord::Kind::kCheck,
                    .mark = last.at,
                    .history = last.history,
                    .answers = last.answers});
}

// --- outages

// Outages are measured in the log's time, by which a service also lets its leases expire.  So a
// clock that jumps ahead counts as an outage too.
bool Replicator::follows_outage(EntryTime time) const {
  return time.ms > worked_ms_ + static_cast<std::uint64_t>(settings_.outage.ns() / 1'000'000);
}

void Replicator::note_working() {
  // The service does not count as working while a quorum is silent, or a call lasts, for this long.
  const Duration hitch = settings_.outage * 5 / 8;
  if (!may_lead() || is_suspended() || age_of_call() > hitch) return;
  const ServiceReports::Voters all = voters();
  const auto heard = std::ranges::count_if(all.members.members, [&](NodeId id) {
    return id == all.self || reports_.of(id, all.now, hitch) != nullptr ||
           host_.node().silence_of(id) <= hitch;
  });
  const std::optional<EntryTime> time = surroundings_.time();
  if (!time || !all.members.quorum().reached(static_cast<std::size_t>(heard))) return;
  if (has_identity() && follows_outage(*time)) ++outages_;
  worked_ms_ = std::max(worked_ms_, time->ms);
}

// Returns true if the coordinator may append a command with this time.
bool Replicator::is_open(EntryTime time) const {
  if (!settings_.is_automatic) return true;
  if (!may_lead() || is_suspended() || awaits_identity() || context_.version < info_.oldest)
    return false;
  // A request that has waited carries an old time, but the log would raise its timestamp to that of
  // the last entry.  So the test for an outage uses the present time.
  if (const std::optional<EntryTime> now = surroundings_.time(); now && now->ms > time.ms)
    time = *now;
  return !has_identity() || (outages_ == 0 && !follows_outage(time));
}

void Replicator::append_resume() {
  const std::uint64_t outages = outages_;
  if (outages == 0 || !append_and_apply({.kind = ServiceRecord::Kind::kResume})) return;
  outages_ -= std::min(outages, outages_);
  advanced_.notify_all();
}

}  // namespace holdfast::protocol_service
