#pragma once

// Judges of results that trace events do not show.  The code that runs the simulation shows
// those results to the rules in properties/rules, or calls Judge::object() if a call of its clients
// does not get the expected reply.

#include "properties/facts/judge.h"

namespace holdfast::properties {

// To test this property, simulated clients send forbidden and invalid requests, both in holdfast's
// own protocol and by gRPC (scenarios/cluster/bad_requests.cc).  The simulation has no TLS, so a
// number stands for the client's certificate.
inline constexpr PropertyInfo kAccess{
    .name = "access",
    .statement =
        "a request whose client lacks the role or is revoked, or that is invalid, is refused with "
        "the error that says so, and has no effect, even if its client never gets the answer",
    .reference = "docs/operate/access.md, Roles; docs/program/grpc.md, Failures",
};

// The status and the report on retention are compared with the log only once all faults have ended
// (scenarios/cluster/last_commands.cc).  The judge `no_holes` checks the entries of each page.
inline constexpr PropertyInfo kReports{
    .name = "reports",
    .statement =
        "a gRPC call that succeeds has returned all that was asked for; the status and the report "
        "on retention agree with the log; limits remove what they must",
    .reference = "real/endpoints/grpc/holdfast.proto; docs/operate/retention.md",
};

// The checks are in scenarios/backups/.  They do not see the files of backups and rescues.  The
// judge `no_holes` checks the entries of a backup, and `settings` its limits and holds.
inline constexpr PropertyInfo kBackups{
    .name = "backups",
    .statement =
        "a backup has every acknowledged entry; a restore keeps entries, positions, keys, times, "
        "limits and holds; what a rescue calls certain was chosen, and it says if entries may be "
        "missing",
    .reference = "docs/operate/disasters.md, Restoring a backup and A majority is lost",
};

// A summary is a stored record that lets a member start without reading all other records.  In the
// simulation, every start reads them anyway, and compares the two results.  The other checks of
// this property are made on copies of the disks (scenarios/backups/directory_audit.h).
inline constexpr PropertyInfo kStored{
    .name = "stored",
    .statement =
        "a start from a summary finds what a scan of all records finds; no position is in two "
        "records; deleted entries are not read; damage is an error, never a hole, and a scrub "
        "and a check find it; a start refuses the directory of another cluster, log or member",
    .reference = "docs/internals/storage.md, Runs, notes and summaries",
};

// The check is in properties/rules/durable_state.h.  It does not see the bytes of learned entries,
// which the judge `no_holes` checks when they are read.
inline constexpr PropertyInfo kRestoredState{
    .name = "restored",
    .statement =
        "a start finds exactly what the member's finished writes have made durable, and all or "
        "nothing of an unfinished one: each field of the metadata, the beginning, the learned "
        "positions, each vote, the last time and the recent keys",
    .reference = "docs/internals/storage.md",
};

inline constexpr PropertyInfo kMigrated{
    .name = "migrated",
    .statement =
        "the first write of a boot migrates an older directory, and the coordinator of a healthy "
        "quorum migrates an older member list",
    .reference = "docs/internals/upgrades.md",
};

// This property is checked only once no fault has begun or ended for a while
// (scenarios/cluster/conditions.h).
inline constexpr PropertyInfo kFresh{
    .name = "fresh",
    .statement =
        "a machine that has long lacked an acknowledged entry says that it is out of touch; a "
        "reader "
        "leaves it, or warns if there is no other; the coordinator names the members that are cut "
        "off",
    .reference = "docs/operate/listeners.md, Machines that are out of touch",
};

template <const PropertyInfo& kInfo>
class ReportedJudge : public Judge {
 public:
  explicit ReportedJudge(const JudgeContext& context) : Judge(kInfo, {}, context) {}

  void on_event(const Event&) override {}
};

}  // namespace holdfast::properties
