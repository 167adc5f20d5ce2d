#include "properties/impacts.h"

#include <utility>

namespace holdfast::properties {
namespace {

constexpr std::pair<std::string_view, std::string_view> kImpacts[] = {
    {"agreement", "two clients can read different entries at the same position"},
    {"learned_is_chosen",
     "a client can read an entry that a later coordinator replaces with another one"},
    {"voting",
     "a second value can be chosen at this position and replace an entry that was acknowledged"},
    {"lists",
     "the old and the new members can decide without each other, so a change of members can lose "
     "acknowledged entries"},
    {"feeds", "a client that reads from a listener can miss entries, or wait for them forever"},
    {"durability", "an entry that a client was told is in the log can be lost"},
    {"election_completeness",
     "the new coordinator can overwrite acknowledged entries, or serve a log without them"},
    {"validity", "a client can read an entry that nobody appended, or one with other bytes"},
    {"exactly_once",
     "a state machine can apply an entry twice, or apply one whose append was reported as failed"},
    {"once_per_key",
     "a client that retries with an idempotency key can have its entry applied twice"},
    {"real_time_order",
     "an entry can land before one that was acknowledged earlier, so readers apply them in the "
     "wrong order or miss it"},
    {"no_holes", "a reader can skip an entry, or get a wrong one, and is not told"},
    {"refusals",
     "a client can give up on entries that are there, or retry a read that will never succeed"},
    {"truncation", "entries that nobody truncated can be deleted, or truncated ones can come back"},
    {"monotonic",
     "other members rely on this member's promises and votes, so a later coordinator can choose "
     "another value and replace an entry that was acknowledged"},
    {"no_abort",
     "clients lose this member although its disk works, and the whole log if a quorum stops in "
     "the same way"},
    {"history",
     "clients have seen results that no single log explains: an entry was lost, repeated or out of "
     "order"},
    {"progress", "clients can wait forever although enough members are healthy"},
    {"steady", "appends are refused or end with an unknown outcome more often than they need to"},
    {"bounded",
     "a member can run out of memory, connections, bandwidth or disk space, and stop serving"},
    {"recovery_time", "an outage lasts much longer than the faults that have caused it"},
    {"truthful",
     "clients are sent to a member that cannot serve them, or an outage raises no alarm"},
    {"conflict", "members keep serving different entries at the same position, and nobody is told"},
    {"times", "retention can delete acknowledged entries early, and a read by time can miss them"},
    {"watermark",
     "a member can vote with an older copy of its disk unnoticed, and acknowledged entries can be "
     "lost"},
    {"whole_log",
     "a reader at this machine can wait forever for acknowledged entries, or a rescue from its "
     "disk can lack them"},
    {"settings",
     "an operator can switch off a machine that is still needed, or lose entries that a limit or a "
     "hold should keep"},
    {"access", "a client can read, truncate or change a log that it was never allowed to touch"},
    {"reports",
     "a reader can miss entries without being told, an operator can act on wrong figures, or a "
     "disk can fill up in spite of a limit"},
    {"fresh",
     "a reader can wait without end, and without a warning, for entries that are in the log"},
    {"backups",
     "a cluster that is restored or rescued can lack acknowledged entries, or delete entries that "
     "readers still need"},
    {"stored", "a member that restarts can forget votes or entries, or serve a damaged log"},
    {"repaired", "a member with a damaged log can count as healthy until its copy is needed"},
    {"traffic", "a slow link is filled with needless bytes, so appends wait or never end"},
    {"timely", "appends or a failover take far longer than the links make necessary"},
    {"restored", "a member that restarts can break its promises, or append a repeated entry twice"},
    {"heirs",
     "after a restore, clients with the same file can write to two logs, or miss entries unawares"},
    {"migrated",
     "an older release opens a directory that it cannot read, or members and settings cannot be "
     "changed"},
    {"first_attempt",
     "a call fails or is slow although nothing is wrong, and only a retry hides that"},
};

}  // namespace

std::string_view impact_of(std::string_view property) {
  for (const auto& [name, impact] : kImpacts)
    if (name == property) return impact;
  return {};
}

}  // namespace holdfast::properties
