#include "protocol/service/outage_watch.h"

#include <algorithm>
#include <cstddef>
#include <optional>

namespace holdfast::protocol_service {

bool OutageWatch::follows_outage(EntryTime time) const {
  return time.ms > worked_ms_ + static_cast<std::uint64_t>(setup_.settings.outage.ns() / 1'000'000);
}

void OutageWatch::note_working() {
  // The service does not count as working while a quorum is silent, or a call lasts, for this long.
  const Duration hitch = setup_.settings.outage * 5 / 8;
  if (!uses_.lead.may_lead() || uses_.comparison.is_suspended() ||
      uses_.worker.age_of_call() > hitch)
    return;
  const ServiceReports::Voters all = setup_.voters();
  const auto heard = std::ranges::count_if(all.members.members, [&](NodeId id) {
    return id == all.self || uses_.reports.of(id, all.now, hitch) != nullptr ||
           setup_.host.node().silence_of(id) <= hitch;
  });
  const std::optional<EntryTime> time = setup_.surroundings.time();
  if (!time || !all.members.quorum().reached(static_cast<std::size_t>(heard))) return;
  if (uses_.identity.is_known() && follows_outage(*time)) ++unrecorded_;
  worked_ms_ = std::max(worked_ms_, time->ms);
}

void OutageWatch::take_report(const ServiceReport& report) {
  if (report.worked_ms <= worked_ms_ || setup_.coordinates()) return;
  worked_ms_ = report.worked_ms;
  unrecorded_ = 0;
}

void OutageWatch::append_resume() {
  const std::uint64_t outages = unrecorded_;
  if (outages == 0 || !uses_.lead.append_and_apply({.kind = ServiceRecord::Kind::kResume})) return;
  unrecorded_ -= std::min(outages, unrecorded_);
  uses_.cursor.advanced().notify_all();
}

}  // namespace holdfast::protocol_service
