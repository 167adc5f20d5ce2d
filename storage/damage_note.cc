#include "storage/damage_note.h"

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

#include "protocol/env/check.h"

#include "storage/files/file_checks.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kFindingBytesMax = 16 << 10;

}  // namespace

// The first line of the file has the finding, and each further line the name of a table.
bool note_damage(leveldb::Env& env,
                 const std::string& directory,
                 std::string_view finding,
                 const std::vector<std::string>& suspects) {
  if (!noted_damage(env, directory).value_or("").empty()) return true;
  std::string text = printable_finding(std::string(finding.substr(0, kFindingBytesMax / 2))) + "\n";
  for (const std::string& table : suspects)
    text += table + "\n";
  return write_whole(env, directory + "/" + kDamageName, text).ok();
}

std::vector<std::string> noted_suspects(leveldb::Env& env, const std::string& directory) {
  std::string text;
  maybe(read_start(env, directory + "/" + kDamageName, kFindingBytesMax, text).ok());
  std::istringstream lines(text.substr(text.find('\n') + 1));
  return {std::istream_iterator<std::string>(lines), {}};
}

std::optional<std::string> noted_damage(leveldb::Env& env, const std::string& directory) {
  const std::string name = directory + "/" + kDamageName;
  if (!env.FileExists(name)) return std::nullopt;
  std::string text;
  if (!read_start(env, name, kFindingBytesMax, text).ok()) return "";
  text.resize(std::min(text.size(), text.find('\n')));
  text.erase(text.find_last_not_of('\0') + 1);
  return printable_finding(std::move(text));
}

std::string printable_finding(std::string text) {
  const auto is_unprintable = [](char c) { return c < ' ' || c > '~'; };
  std::ranges::replace_if(text, is_unprintable, '?');
  return text;
}

}  // namespace holdfast::storage
