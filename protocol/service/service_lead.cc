#include "protocol/service/service_lead.h"

#include <algorithm>
#include <vector>

#include "protocol/env/check.h"

#include "protocol/replica/member_lists.h"

namespace holdfast::protocol_service {

void ServiceLead::take_over() {
  stage_ = Stage::kNotTakenOver;
  const Log::Reader reader = setup_.reader();
  const Position begin = reader.beginning();
  const Position end = reader.first_missing();
  // A coordinator has the whole log.  So if the search for a snapshot has read all of it, the log
  // has none.
  const auto lacks_snapshot = [&] {
    return cursor_.is_searching() && search_.searched() >= end && reader.beginning() == begin;
  };
  cursor_.advanced().await(
      [&] { return (!cursor_.is_searching() && cursor_.applied() >= end) || lacks_snapshot(); });
  if (search_.has_passed_over()) {
    setup_.fail(
        "the log has no snapshot of version " + std::to_string(setup_.info.oldest) +
            " or later of the service, and this program supports no earlier one",
        "start a program that supports the earlier version too, run `holdfast upgrade --finish`, "
        "and wait for a snapshot");
  }
  if (cursor_.is_searching()) {
    setup_.fail("the log begins at position " + std::to_string(begin.value) +
                    ", and has no whole snapshot of a service",
                "restore a backup of this service, or begin with a new cluster");
  }
  HOLDFAST_CHECK(cursor_.applied() >= end, cursor_.applied(), end);
  stage_ = Stage::kTakenOver;
}

std::optional<Position> ServiceLead::append(Log::Writer& writer, const ServiceRecord& record) {
  // The record needs a timestamp, which is unknown until the members' clocks have been read.  The
  // append waits up to `retry_interval` for that, and otherwise fails.
  const Instant deadline = setup_.now() + setup_.settings.retry_interval;
  std::optional<EntryTime> time = setup_.surroundings.time();
  for (; !time && setup_.now() < deadline; time = setup_.surroundings.time())
    setup_.host.scheduler().sleep_for(setup_.settings.check_interval);
  if (!time) return std::nullopt;
  const WriteResult written = writer.append_timed(*time, encode_service_record(record));
  return written.ok() ? std::optional(written.position) : std::nullopt;
}

bool ServiceLead::append_and_apply(const ServiceRecord& record) {
  Log::Writer writer = setup_.host.log().current_writer();
  const std::optional<Position> position = append(writer, record);
  return position && cursor_.await_applied(*position, Instant::never());
}

void IdentityWriter::append_first() {
  if (uses_.identity.is_known()) return;
  const ServiceInfo& info = setup_.info;
  const ServiceReports::Voters all = setup_.voters();
  std::uint32_t shared = info.newest;
  const auto others = uses_.reports.failing(all, [&](const ServiceReport& report) {
    if (report.name != info.name || report.newest < info.oldest) return false;
    shared = std::min(shared, report.newest);
    return true;
  });
  if (!all.members.quorum().reached(all.members.members.size() - others.size())) return;
  uses_.lead.append_and_apply(
      {.kind = ServiceRecord::Kind::kIdentity,
       .bytes = info.name,
       .version = uses_.snapshots.is_new_log() ? shared : uses_.identity.context().version});
}

std::optional<Failed> IdentityWriter::raise_version(std::uint32_t version, Instant deadline) {
  const ServiceIdentity& identity = uses_.identity;
  const auto lacking = [&] {
    std::vector<NodeId> ids =
        uses_.reports.failing(setup_.voters(), [&](const ServiceReport& report) {
          return report.name == identity.name() && report.oldest <= version &&
                 version <= report.newest;
        });
    if (version > setup_.info.newest) ids.push_back(setup_.host.node().options().self);
    return ids;
  };
  const auto is_done = [&] { return identity.is_known() && identity.context().version >= version; };
  const auto may_raise = [&] {
    return uses_.lead.may_lead() && identity.is_known() && lacking().empty();
  };
  maybe(uses_.cursor.advanced().await_until(deadline, [&] { return is_done() || may_raise(); }));
  if (auto refusal = uses_.comparison.refusal()) return refusal;
  if (!is_done() && may_raise()) {
    uses_.lead.append_and_apply(
        {.kind = ServiceRecord::Kind::kIdentity, .bytes = identity.name(), .version = version});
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

std::string IdentityWriter::trouble() const {
  if (uses_.search.has_passed_over())
    return "its service waits for a snapshot of version " + std::to_string(setup_.info.oldest) +
           " or later";
  if (uses_.snapshots.awaits_identity())
    return "its service waits until a quorum of members runs the same program";
  if (uses_.cursor.is_starting() || !uses_.identity.is_too_old()) return "";
  return "its program lacks version 1, so the log needs `holdfast upgrade --finish`";
}

}  // namespace holdfast::protocol_service
