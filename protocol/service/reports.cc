#include "protocol/service/reports.h"

#include <algorithm>
#include <utility>

namespace holdfast::protocol_service {

std::string encode_report(const ServiceReport& report) {
  std::string out;
  put_varint(report.name.size(), out);
  out += report.name;
  put_varint(report.oldest, out);
  put_varint(report.newest, out);
  put_varint(static_cast<std::uint64_t>(report.standing), out);
  for (const ServiceVote& vote : {report.check, report.mark}) {
    for (const std::uint64_t number : {vote.at.value, vote.history, vote.answers, vote.state})
      put_varint(number, out);
  }
  put_varint(report.worked_ms, out);
  put_varint(report.room, out);
  put_varint(hash_bytes(out), out);
  return out;
}

std::optional<ServiceReport> decode_report(std::string_view bytes) {
  FieldReader in(bytes);
  ServiceReport report{std::string(in.text()), in.version(), in.version()};
  report.standing = static_cast<ServiceReport::Standing>(
      in.number(static_cast<std::uint8_t>(ServiceReport::Standing::kDiffers)));
  for (ServiceVote* const vote : {&report.check, &report.mark})
    *vote = {Position{in.number(Position::max().value)}, in.number(), in.number(), in.number()};
  report.worked_ms = in.number();
  report.room = in.number();
  const std::uint64_t checksum = hash_bytes(bytes.substr(0, bytes.size() - in.rest().size()));
  if (in.number() != checksum || !in.is_whole() || !in.rest().empty()) return std::nullopt;
  return report;
}

void ServiceReports::take(NodeId member, ServiceReport report, Instant now) {
  heard_[member] = {std::move(report), now};
}

const ServiceReport* ServiceReports::of(NodeId member, Instant now, Duration age_max) const {
  const auto found = heard_.find(member);
  return found == heard_.end() || now - found->second.at > age_max ? nullptr
                                                                   : &found->second.report;
}

std::vector<NodeId> ServiceReports::failing(
    const Voters& voters, const std::function<bool(const ServiceReport&)>& test) const {
  std::vector<NodeId> ids;
  for (const NodeId id : voters.members.members) {
    const ServiceReport* const report = of(id, voters.now);
    if (id != voters.self && (report == nullptr || !test(*report))) ids.push_back(id);
  }
  return ids;
}

ServiceReports::Result ServiceReports::count(const Voters& voters,
                                             const ServiceReport& own,
                                             ServiceVote ServiceReport::*which) const {
  const ServiceVote& mine = own.*which;
  std::vector<ServiceVote> votes;
  bool has_dissent = false;
  bool is_awaited = false;
  for (const NodeId id : voters.members.members) {
    const ServiceReport* const report = id == voters.self ? &own : of(id, voters.now);
    if (report == nullptr) continue;
    ServiceVote vote = report->*which;
    if (mine.state == 0 || vote.state == 0) vote.state = mine.state;
    // A member that reports another position is not counted yet, because it may still skip a
    // command or turn out to differ before it reaches this one.
    is_awaited |= vote.at != mine.at;
    if (vote.at != mine.at) continue;
    // At a check, a member that has skipped a command counts neither for nor against, because that
    // command may lie above the check.
    if (which == &ServiceReport::check && report->standing == ServiceReport::Standing::kSkipped)
      continue;
    const bool has_vote = report->standing == own.standing;
    if (has_vote) votes.push_back(vote);
    has_dissent |= !has_vote || vote != mine;
  }
  const auto prevails = [&](const ServiceVote& vote) {
    const auto equal = static_cast<std::size_t>(std::ranges::count(votes, vote));
    return own.standing == ServiceReport::Standing::kSkipped
               ? equal == voters.members.members.size()
               : voters.members.quorum().reached(equal);
  };
  if (prevails(mine)) return Result::kAgreed;
  if (std::ranges::any_of(votes, prevails)) return Result::kOutvoted;
  return has_dissent && !is_awaited ? Result::kSplit : Result::kOpen;
}

bool ServiceReports::is_unopposed(const Voters& voters, const ServiceVote& own) const {
  std::size_t present = 1;
  for (const NodeId id : voters.members.members) {
    const ServiceReport* const report = id == voters.self ? nullptr : of(id, voters.now);
    if (report == nullptr) continue;
    if (report->standing == ServiceReport::Standing::kAgrees && report->mark != own) return false;
    ++present;
  }
  return voters.members.quorum().reached(present);
}

}  // namespace holdfast::protocol_service
