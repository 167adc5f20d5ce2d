#include "properties/clients/settings.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace holdfast::properties {
namespace {

using SettingValues = SettingsJudge::Values;

constexpr std::string_view kMemberPrefix = "member ";

SettingValues settings_of(const std::vector<ListedMember>& members, const MemberList& list) {
  const Retention& retention = list.retention;
  SettingValues values{SettingsJudge::roles(list.access.roles),
                       SettingsJudge::age_limit(retention.age_ms),
                       SettingsJudge::size_limit(retention.bytes),
                       SettingsJudge::format(list.format)};
  for (const ListedMember& member : members)
    values.insert(SettingsJudge::member(member.id, member.address, member.client_address));
  for (const Retention::Hold& hold : retention.holds)
    values.insert(SettingsJudge::hold(hold.name, hold.from));
  for (const auto& [key, name] : list.access.revoked)
    values.insert(SettingsJudge::revocation(key, true));
  return values;
}

std::string setting_in(const SettingValues& values, const std::string& name) {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

bool has_settings(const SettingValues& values, const SettingValues& wanted) {
  return std::ranges::all_of(
      wanted, [&](const auto& each) { return setting_in(values, each.first) == each.second; });
}

std::string setting_text(const std::string& name, const std::string& value) {
  return name + (value.empty() ? " is removed" : " is set to " + value);
}

}  // namespace

SettingValues::value_type SettingsJudge::member(NodeId id,
                                                const std::string& address,
                                                const std::string& client_address) {
  return {fmt::format("{}{}", kMemberPrefix, id.value),
          address.empty() ? "" : address + " and " + client_address};
}

SettingValues::value_type SettingsJudge::roles(const RoleTable& table) {
  std::string text;
  for (const auto& [role, names] : table)
    text += fmt::format("[{}: {}]", role, fmt::join(names, ", "));
  return {"the table of roles", text};
}

SettingValues::value_type SettingsJudge::revocation(const std::string& key, bool is_revoked) {
  return {"the key " + key.substr(0, 8), is_revoked ? "revoked" : ""};
}

SettingValues::value_type SettingsJudge::age_limit(std::uint64_t ms) {
  return {"the age limit", ms == 0 ? "" : fmt::format("{} ms", ms)};
}

SettingValues::value_type SettingsJudge::size_limit(std::uint64_t bytes) {
  return {"the size limit", bytes == 0 ? "" : fmt::format("{} bytes", bytes)};
}

SettingValues::value_type SettingsJudge::hold(const std::string& name,
                                              std::optional<Position> from) {
  return {"the hold " + name, from ? fmt::format("position {}", from->value) : ""};
}

SettingValues::value_type SettingsJudge::format(std::uint32_t number) {
  return {"the format", number > kFormat4 ? std::to_string(number) : ""};
}

SettingValues::value_type SettingsJudge::no_change() {
  return {"the change under way", ""};
}

void SettingsJudge::began(std::uint64_t op, Values wanted) {
  commands_[op] = {.wanted = std::move(wanted), .version_min = version_confirmed_};
}

void SettingsJudge::ended(std::uint64_t op, Outcome outcome) {
  if (outcome == Outcome::kUnknown) return;
  if (outcome == Outcome::kOk) check_success(op);
  commands_.erase(op);
  if (outcome == Outcome::kOk) return;
  for (Change& change : changes_) {
    if (change.commands.erase(op) == 0 || !change.commands.empty()) continue;
    violated(facts().members().clients,
             fmt::format("command {} says that nothing was changed, but {}", op, change.text));
  }
}

void SettingsJudge::read(std::uint64_t op, const Retention& retention, const Access& access) {
  // The retention settings are stored in the member list.  So until the log has such a list, empty
  // settings are the right answer and need no check.
  if (versions_.empty() && retention == Retention()) return;
  Values& wanted = commands_.at(op).wanted;
  wanted = settings_of({}, {.retention = retention, .access = access});
  for (const auto& [version, values] : versions_) {
    for (const auto& [name, value] : values)
      if (!name.starts_with(kMemberPrefix)) wanted.try_emplace(name);
  }
  wanted.erase(format(0).first);
}

void SettingsJudge::restored(const MemberList& list) {
  versions_[0] = settings_of(list.members, list);
}

void SettingsJudge::check_success(std::uint64_t op) {
  const Command& command = commands_.at(op);
  const auto has = [&](const auto& entry) { return has_settings(entry.second, command.wanted); };
  const auto first = std::find_if(versions_.lower_bound(command.version_min), versions_.end(), has);
  if (first == versions_.end()) {
    if (command.wanted.empty() || command.wanted == Values{no_change()}) return;
    std::string text;
    for (const auto& [name, value] : command.wanted)
      text += (text.empty() ? " in which " : " and ") + setting_text(name, value);
    return violated(facts().members().clients,
                    fmt::format("command {} succeeds, but there is no list{}", op, text));
  }
  version_confirmed_ = std::max(version_confirmed_, first->first);
  if (!std::all_of(first, versions_.end(), has)) return;
  for (const Retention::Hold& kept : latest_.retention.holds)
    if (command.wanted == Values{hold(kept.name, kept.from)}) confirmed_.push_back(kept);
  check_holds(facts().members().clients);
}

// Checks and records a member list that `node` has begun to use.  A version that is not the newest
// is skipped as already seen, because a coordinator uses each list before it proposes the next.
void SettingsJudge::adopted(NodeId node, const MemberList& list) {
  if (list.version <= latest_.version) return;
  const Values values = settings_of(list.members, list);
  // Each change of the settings must stem from an operator's command.  The first member list is
  // exempt, because it only records the members with which the log began.
  if (!versions_.empty()) explain(node, versions_.rbegin()->second, values);
  if (!list.goal.empty() && list.goal != latest_.goal)
    explain(node, values, settings_of(list.goal, list));
  const std::vector<ListedMember>& aim = list.goal.empty() ? list.members : list.goal;
  if (!latest_.goal.empty() &&
      !std::ranges::is_permutation(aim, latest_.goal, {}, &ListedMember::id, &ListedMember::id))
    explain(node, {{no_change().first, "any"}}, {});
  versions_[list.version] = values;
  latest_ = list;
  std::erase_if(confirmed_, [&](const Retention::Hold& kept) {
    return std::ranges::count(list.retention.holds, kept) == 0;
  });
}

void SettingsJudge::explain(NodeId node, const Values& before, const Values& after) {
  Values changed = after;
  for (const auto& [name, value] : before)
    changed.try_emplace(name);
  for (const auto& [name, value] : changed) {
    if (setting_in(before, name) == value) continue;
    Change change{.text = setting_text(name, value), .commands = {}};
    for (const auto& [op, command] : commands_)
      if (command.wanted.contains(name) && command.wanted.at(name) == value)
        change.commands.insert(op);
    if (change.commands.empty())
      violated(node, change.text + ", but no valid command that may still take effect asks so");
    changes_.push_back(std::move(change));
  }
}

void SettingsJudge::on_event(const Event& e) {
  begin_ = std::max(begin_, Position{e.word(0)});
  check_holds(e.node);
}

void SettingsJudge::check_holds(NodeId node) {
  std::erase_if(confirmed_, [&](const Retention::Hold& kept) {
    if (latest_.gaps.slot_of(kept.from) >= begin_) return false;
    violated(node,
             fmt::format("the log begins at position {}, but the hold {} keeps those from {} on",
                         begin_.value,
                         kept.name,
                         kept.from.value));
    return true;
  });
}

}  // namespace holdfast::properties
