#include "protocol/server/wanted_retention.h"

#include <algorithm>
#include <string_view>

#include "protocol/env/lowered_limits.h"

#include "protocol/client/roles.h"
#include "protocol/text/terminal_text.h"

namespace holdfast::protocol_server {
namespace {

using Purpose = RetentionRequest::Purpose;

// These are the lowest retention limits.  With lower ones, a log would lose entries and their
// idempotency keys before a client could repeat an append.
constexpr std::uint64_t kAgeMinMs = 1000;
constexpr std::uint64_t kBytesMin = 1 << 20;

// The name of a hold (a reader's claim against truncation) has few allowed characters, because it
// appears in messages, log lines and labels of metrics.
bool is_name(const std::string& name) {
  return !name.empty() && name.size() <= Retention::kNameBytesMax &&
         std::ranges::all_of(name, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  std::string_view("._-").find(c) != std::string_view::npos;
         });
}

Failed bad_setting(std::string why, ErrorCause cause = ErrorCause::kNone) {
  return {.kind = ErrorKind::kBadRequest, .text = std::move(why), .cause = cause};
}

std::optional<Failed> apply_limits(const RetentionRequest& request, Retention& retention) {
  const std::uint64_t age_ms = request.age_ms.value_or(retention.age_ms);
  const std::uint64_t bytes = request.bytes.value_or(retention.bytes);
  if (age_ms != 0 && (age_ms < kAgeMinMs || age_ms > kRetentionAgeMaxMs)) {
    return bad_setting("the age must be between 1s and 36500d", ErrorCause::kBadAge);
  }
  if (bytes != 0 && bytes < kBytesMin)
    return bad_setting("the size must be at least 1MiB", ErrorCause::kBadSize);
  retention.age_ms = age_ms;
  retention.bytes = bytes;
  if (request.age_ms || request.bytes) std::erase(retention.holds, restored_hold());
  return std::nullopt;
}

// This name is recorded as the author of a change of settings, or as the owner of a claim against
// truncation (a hold), if the request came with a member's TLS certificate.
constexpr const char* kByMember = "(a member)";

std::optional<Failed> apply_roles(const RoleTable& wanted, MemberList& list) {
  RoleTable& roles = list.access.roles;
  if (wanted.empty()) roles.clear();
  for (const auto& [role, names] : wanted) {
    if (std::ranges::count(kRoleNames, role) == 0)
      return bad_setting("the roles are read, append, truncate and administer",
                         ErrorCause::kNoSuchRole);
    roles[role] = names;
  }
  std::size_t bytes = 0;
  for (const auto& [role, names] : roles) {
    for (const std::string& name : names) {
      if (name.empty() || name.size() > Access::kNameBytesMax)
        return bad_setting("the name of a client has 1 to 256 bytes", ErrorCause::kBadClientName);
      bytes += name.size();
    }
  }
  if (bytes <= Access::kTableBytesMax) return std::nullopt;
  return bad_setting("the names of all roles exceed 16 KiB; let clients share a name");
}

// Returns the table that allows a client exactly what both tables allow it.
RoleTable allowed_by_both(RoleTable one, RoleTable other) {
  const auto both_allow = [&](Role role, const std::string& name) {
    return has_role(one, role, name) && has_role(other, role, name);
  };
  RoleTable both;
  for (std::size_t index = 0; index < kRoleNames.size(); ++index) {
    const auto role = static_cast<Role>(index);
    const std::string key(kRoleNames[index]);
    std::set<std::string>& names = both[key];
    // A client that one table names for the role may have it from `administer` in the other.
    for (RoleTable* const table : {&one, &other}) {
      for (const std::string& name : (*table)[key])
        if (both_allow(role, name)) names.insert(name);
      for (const std::string& name : (*table)["administer"])
        if (both_allow(role, name) && !both_allow(Role::kAdminister, name)) names.insert(name);
    }
  }
  return both;
}

// Copies the roles of the configuration file into the log, unless that has been done before.  Until
// now a request had to be allowed both by the file and by any roles in the log.  So the log gets
// only what both allow, and no client gains a right.
std::optional<Failed> apply_first_roles(const RetentionRequest& request, MemberList& list) {
  Access& access = list.access;
  if (has_first_roles(access)) return std::nullopt;
  access.authors[kFirstRoles] = {kByMember, request.now_ms};
  return apply_roles(
      access.roles.empty() ? request.roles : allowed_by_both(access.roles, request.roles), list);
}

std::optional<Failed> apply_revocations(const RetentionRequest& request, MemberList& list) {
  KeyNames& revoked = list.access.revoked;
  for (const auto& [key, name] : request.keys) {
    if (!is_key_fingerprint(key))
      return bad_setting("the fingerprint of a key has 64 hexadecimal digits");
    if (request.purpose == Purpose::kAdmit) {
      revoked.erase(key);
    } else {
      revoked.try_emplace(key, name.substr(0, Retention::kNameBytesMax));
    }
  }
  if (revoked.size() <= Access::kRevokedMax) return std::nullopt;
  return bad_setting(
      "the log keeps at most 256 revocations; take back those of expired certificates with "
      "`holdfast revoke --undo`");
}

std::optional<Failed> refusal_by_owner(const Request& request, const Access& access) {
  const auto owner = access.owners.find(std::get<RetentionRequest>(request.body).hold.name);
  if (owner == access.owners.end() || !request.client || owner->second == request.client ||
      has_role(access.roles, Role::kAdminister, *request.client)) {
    return std::nullopt;
  }
  return Failed{
      .kind = ErrorKind::kNotAllowed,
      .text = "nothing was done: the hold " + owner->first + " belongs to " +
              terminal_text(owner->second) +
              "; use another name, or the certificate of that client or of an administrator",
      .cause = ErrorCause::kHoldOfAnother};
}

void note_author(const Access::Author& author, const MemberList& before, MemberList& list) {
  Access& access = list.access;
  const Retention& now = list.retention;
  if (access.roles != before.access.roles) access.authors["roles"] = author;
  if (access.revoked != before.access.revoked) access.authors["revocations"] = author;
  if (now.age_ms != before.retention.age_ms || now.bytes != before.retention.bytes)
    access.authors["limits"] = author;
  for (const Retention::Hold& hold : now.holds) {
    if (std::ranges::count(before.retention.holds, hold) != 0) continue;
    access.authors["hold " + hold.name] = author;
    access.owners.try_emplace(hold.name, author.name);
  }
  for (const Retention::Hold& hold : before.retention.holds) {
    if (std::ranges::count(now.holds, hold.name, &Retention::Hold::name) != 0) continue;
    access.authors.erase("hold " + hold.name);
    access.owners.erase(hold.name);
  }
  if (!access.roles.empty()) return;
  access.owners.clear();
  access.authors.erase(kFirstRoles);
}

}  // namespace

bool has_first_roles(const Access& access) {
  return !access.roles.empty() && access.authors.contains(kFirstRoles);
}

Retention::Hold restored_hold() {
  return {.name = "restored", .from = Position{0}};
}

std::optional<Failed> apply(const RetentionRequest& request, Retention& retention) {
  if (request.purpose == Purpose::kCarryOut) return std::nullopt;
  if (request.purpose == Purpose::kShow || request.purpose == Purpose::kSet) {
    return apply_limits(request, retention);
  }
  const Retention::Hold& wanted = request.hold;
  if (!is_name(wanted.name))
    return bad_setting("the name of a hold has 1 to 64 letters, digits and . _ -",
                       ErrorCause::kBadHoldName);
  std::vector<Retention::Hold>& holds = retention.holds;
  const auto at = std::ranges::lower_bound(holds, wanted.name, {}, &Retention::Hold::name);
  const bool is_there = at != holds.end() && at->name == wanted.name;
  if (request.purpose == Purpose::kRelease) {
    if (is_there) holds.erase(at);
  } else if (is_there) {
    at->from = wanted.from;
  } else if (holds.size() < lowered(Limit::kHolds, Retention::kHoldsMax)) {
    holds.insert(at, wanted);
  } else {
    return bad_setting(
        "the log has " + std::to_string(holds.size()) + " holds, which is the limit; release one",
        ErrorCause::kTooManyHolds);
  }
  return std::nullopt;
}

std::optional<Failed> apply_settings(const Request& request,
                                     std::uint64_t now_ms,
                                     MemberList& list) {
  const auto& body = std::get<RetentionRequest>(request.body);
  const MemberListPtr before(list);
  if (auto refusal = refusal_by_list(before, request)) return refusal;
  if (auto refusal = refusal_by_owner(request, list.access)) return refusal;
  const bool sets_roles = body.purpose == Purpose::kSetRoles;
  auto wrong = sets_roles && body.now_ms != 0     ? apply_first_roles(body, list)
               : sets_roles                       ? apply_roles(body.roles, list)
               : body.purpose >= Purpose::kRevoke ? apply_revocations(body, list)
                                                  : apply(body, list.retention);
  if (wrong) return wrong;
  const std::string name = request.client.value_or(kByMember).substr(0, Access::kNameBytesMax);
  note_author({name, now_ms}, *before, list);
  return std::nullopt;
}

}  // namespace holdfast::protocol_server
