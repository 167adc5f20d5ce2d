#include "protocol/codec/access_codec.h"

#include "protocol/codec/log.pb.h"

namespace holdfast {

std::string encode_access(const Access& access) {
  log::Access out;
  for (const auto& [role, names] : access.roles) {
    log::Access::Role& added = *out.add_role();
    added.set_role(role);
    for (const std::string& name : names)
      added.add_client(name);
  }
  for (const auto& [hold, owner] : access.owners) {
    log::Access::Owner& added = *out.add_owner();
    added.set_hold(hold);
    added.set_client(owner);
  }
  for (const auto& [setting, author] : access.authors) {
    log::Access::Author& added = *out.add_author();
    added.set_setting(setting);
    added.set_client(author.name);
    added.set_time_ms(author.time_ms);
  }
  return out.SerializeAsString();
}

std::optional<Access> decode_access(const std::string& bytes) {
  log::Access in;
  if (!in.ParsePartialFromString(bytes)) return std::nullopt;
  Access access;
  for (const log::Access::Role& each : in.role())
    access.roles[each.role()] = std::set(each.client().begin(), each.client().end());
  for (const log::Access::Owner& each : in.owner())
    access.owners[each.hold()] = each.client();
  for (const log::Access::Author& each : in.author())
    access.authors[each.setting()] = {each.client(), each.time_ms()};
  // This finds missing, repeated and unknown fields.
  if (encode_access(access) != bytes) return std::nullopt;
  return access;
}

}  // namespace holdfast
