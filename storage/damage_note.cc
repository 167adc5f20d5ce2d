#include "storage/damage_note.h"

#include <algorithm>
#include <utility>

#include "storage/files/file_checks.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kFindingBytesMax = 16 << 10;

}  // namespace

bool note_damage(leveldb::Env& env, const std::string& directory, std::string_view finding) {
  if (!noted_damage(env, directory).value_or("").empty()) return true;
  return write_whole(env, directory + "/" + kDamageName, std::string(finding) + "\n").ok();
}

std::optional<std::string> noted_damage(leveldb::Env& env, const std::string& directory) {
  const std::string name = directory + "/" + kDamageName;
  if (!env.FileExists(name)) return std::nullopt;
  std::string text;
  if (!read_start(env, name, kFindingBytesMax, text).ok()) return "";
  text.erase(text.find_last_not_of(std::string_view("\n\0", 2)) + 1);
  return printable_finding(std::move(text));
}

std::string printable_finding(std::string text) {
  const auto is_unprintable = [](char c) { return c < ' ' || c > '~'; };
  std::ranges::replace_if(text, is_unprintable, '?');
  return text;
}

}  // namespace holdfast::storage
