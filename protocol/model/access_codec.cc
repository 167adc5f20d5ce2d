#include "protocol/model/access_codec.h"

#include <array>
#include <charconv>
#include <string_view>

namespace holdfast {
namespace {

using AccessRecord = std::array<std::string, 4>;

// Removes the digits at the front of `text`, and returns their value.  Returns 0 if there are no
// digits, or if the value overflows.
std::uint64_t take_decimal(std::string_view& text) {
  std::uint64_t number = 0;
  const char* const end = std::from_chars(text.data(), text.data() + text.size(), number).ptr;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return number;
}

}  // namespace

std::string encode_access(const Access& access) {
  std::string out;
  const auto put = [&](const AccessRecord& record) {
    for (const std::string& text : record)
      out.append(std::to_string(text.size())).append(":").append(text);
  };
  for (const auto& [role, names] : access.roles) {
    if (names.empty()) put({"nobody", role, "", ""});
    for (const std::string& name : names)
      put({"role", role, name, ""});
  }
  for (const auto& [hold, owner] : access.owners)
    put({"owner", hold, owner, ""});
  for (const auto& [setting, author] : access.authors)
    put({"author", setting, author.name, std::to_string(author.time_ms)});
  for (const auto& [key, name] : access.revoked)
    put({"revoked", key, name, ""});
  return out;
}

std::optional<Access> decode_access(const std::string& bytes) {
  Access access;
  for (std::string_view rest = bytes; !rest.empty();) {
    AccessRecord record;
    for (std::string& text : record) {
      const std::uint64_t size = take_decimal(rest);
      if (size >= rest.size()) return std::nullopt;
      text = rest.substr(1, size);
      rest.remove_prefix(1 + size);
    }
    const auto& [kind, key, name, time] = record;
    if (kind == "nobody") access.roles.try_emplace(key);
    if (kind == "role") access.roles[key].insert(name);
    if (kind == "revoked") access.revoked[key] = name;
    if (kind == "owner") access.owners[key] = name;
    if (std::string_view digits = time; kind == "author")
      access.authors[key] = {name, take_decimal(digits)};
  }
  // Encoding the result again detects all other mistakes, such as unknown or repeated records.
  if (encode_access(access) != bytes) return std::nullopt;
  return access;
}

}  // namespace holdfast
