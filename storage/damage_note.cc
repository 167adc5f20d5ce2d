#include "storage/damage_note.h"

#include <algorithm>
#include <memory>

#include "storage/files/file_checks.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kFindingBytesMax = 16 << 10;

}  // namespace

bool note_damage(leveldb::Env& env, const std::string& directory, std::string_view finding) {
  if (!noted_damage(env, directory).value_or("").empty()) return true;
  leveldb::WritableFile* opened = nullptr;
  if (!env.NewWritableFile(directory + "/" + kDamageName, &opened).ok()) return false;
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  return file->Append(std::string(finding) + "\n").ok() && file->Sync().ok() && file->Close().ok();
}

std::optional<std::string> noted_damage(leveldb::Env& env, const std::string& directory) {
  const std::string name = directory + "/" + kDamageName;
  if (!env.FileExists(name)) return std::nullopt;
  std::string text;
  if (!read_start(env, name, kFindingBytesMax, text).ok()) return "";
  text.erase(text.find_last_not_of(std::string_view("\n\0", 2)) + 1);
  const auto is_unprintable = [](char c) { return c < ' ' || c > '~'; };
  std::ranges::replace_if(text, is_unprintable, '?');
  return text;
}

}  // namespace holdfast::storage
