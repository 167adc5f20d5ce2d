#include "protocol/service/report_exchange.h"

#include <cstddef>
#include <map>
#include <utility>

namespace holdfast::protocol_service {
namespace {

using Votes = ServiceReports::Result;

}  // namespace

bool ReportExchange::has_vote() const {
  return !uses_.cursor.is_starting() && !setup_.host.node().listener().listens();
}

ServiceReport ReportExchange::own_report() const {
  const std::optional<LogSnapshot>& unfinished = uses_.snapshots.unfinished();
  const bool has_voted =
      unfinished && (unfinished->vote.state != 0 || !uses_.comparison.hashes_state());
  return {.name = std::string(setup_.info.name),
          .oldest = setup_.info.oldest,
          .newest = setup_.info.newest,
          .standing = uses_.comparison.standing(),
          .check = uses_.comparison.answers().check(),
          .mark = has_voted ? unfinished->vote : ServiceVote{},
          .worked_ms = uses_.outages.reported_ms(),
          .room = setup_.free_bytes()};
}

void ReportExchange::send() {
  if (!setup_.surroundings.send_report || !has_vote()) return;
  const std::string report = encode_report(own_report());
  for (const NodeId id : setup_.host.node().members().now().members)
    if (id != setup_.host.node().options().self) setup_.surroundings.send_report(id, report);
}

void ReportExchange::take(NodeId member, std::string_view bytes) {
  std::optional<ServiceReport> report = decode_report(bytes);
  if (!report) return;
  uses_.outages.take_report(*report);
  uses_.comparison.note_dispute(*report);
  uses_.reports.take(member, std::move(*report), setup_.now());
}

void ReportExchange::run() {
  for (;; setup_.host.scheduler().sleep_for(setup_.settings.outage / 8)) {
    uses_.outages.note_working();
    send();
    uses_.cursor.advanced().notify_all();
    if (!has_vote()) {
      uses_.comparison.note_votes(Votes::kOpen);
      continue;
    }
    if (const auto name = uses_.identity.is_known() ? std::nullopt : name_of_others())
      uses_.identity.refuse_name(*name, "most members run");
    count_votes();
  }
}

// Returns the name that a quorum of other members has, if it differs from that of this program.
std::optional<std::string> ReportExchange::name_of_others() const {
  const ServiceReports::Voters all = setup_.voters();
  std::map<std::string, std::size_t> counts;
  for (const NodeId id : all.members.members) {
    const ServiceReport* const report = uses_.reports.of(id, all.now);
    if (report == nullptr || report->name == setup_.info.name) continue;
    if (all.members.quorum().reached(++counts[report->name])) return report->name;
  }
  return std::nullopt;
}

Votes ReportExchange::votes_on_check() const {
  if (uses_.comparison.is_suspended() || uses_.comparison.answers().check().at == Position{})
    return Votes::kOpen;
  return uses_.reports.count(setup_.voters(), own_report(), &ServiceReport::check);
}

void ReportExchange::count_votes() {
  AnswerComparison& comparison = uses_.comparison;
  const ServiceVote own = comparison.answers().check();
  const Votes votes = votes_on_check();
  comparison.note_votes(votes);
  if (votes == Votes::kOutvoted && uses_.lead.may_lead())
    return comparison.note_difference(comparison.answers().unagreed_upto(own.at), "a quorum");
  // The stored reports are compared again, because one may have arrived before this member reached
  // the same check.
  const ServiceReports::Voters all = setup_.voters();
  for (const NodeId id : all.members.members) {
    if (const ServiceReport* const report = uses_.reports.of(id, all.now))
      comparison.note_dispute(*report);
  }
  comparison.write_trail();
}

void ReportExchange::append_check() {
  const Instant now = setup_.now();
  const Answers& answers = uses_.comparison.answers();
  if (!uses_.identity.is_known() || uses_.comparison.differs() || !answers.has_unrecorded() ||
      now < next_check_)
    return;
  const ServiceVote last = answers.check();
  if (last.at != Position{} && votes_on_check() != Votes::kAgreed) return;
  next_check_ = now + setup_.settings.compare_interval;
  uses_.lead.append_and_apply({.kind = ServiceRecord::Kind::kCheck,
                               .mark = last.at,
                               .history = last.history,
                               .answers = last.answers});
}

}  // namespace holdfast::protocol_service
