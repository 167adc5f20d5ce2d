#include "tools/testing/posix/kernel/files/memory_folder.h"

#include <cerrno>

#include <sys/stat.h>

namespace holdfast::posix {
namespace {

bool is_in_memory_folder(std::string_view path) {
  constexpr std::string_view kFolder = MemoryFolder::kPath;
  return path.starts_with(kFolder) && (path == kFolder || path[kFolder.size()] == '/');
}

}  // namespace

MemoryFolder::MemoryFolder() {
  names_[std::string(kPath)] = {next_number_++, S_IFDIR | 01777};
}

bool MemoryFolder::covers(const Message& request) {
  using enum Message::Kind;
  const Message::Kind kind = request.kind;
  if (kind == kSync) return has_file(request.numbers[1]);
  if (kind == kDescribe || kind == kForget || kind == kWrite || kind == kResize || kind == kReserve)
    return has_file(request.numbers[0]);
  return is_in_memory_folder(request.text) ||
         ((kind == kRename || kind == kLink) && is_in_memory_folder(request.data));
}

Message MemoryFolder::answer(const Message& request) {
  using enum Message::Kind;
  const auto& [kind, numbers, path, data] = request;
  if (kind == kWrite) return {kResult, {0, std::ssize(request.text)}};
  if (kind == kRemove || kind == kRemoveDirectory || kind == kRename || kind == kLink)
    return {kResult, {change_name(request)}};
  if (kind == kList) {
    std::string entries = data;
    for (const auto& [name, attributes] : below(path))
      if (name.find('/') == std::string::npos) add_entry(entries, name, attributes);
    return {kResult, {}, entries};
  }
  if (kind != kLookUp && kind != kOpen && kind != kMakeDirectory) return {kResult};
  if (!names_.contains(path)) {
    if (kind == kLookUp) return {kResult, {ENOENT}};
    names_[path] = {next_number_++, kind == kOpen ? S_IFREG | 0644U : S_IFDIR | 0755U};
  }
  return {kResult, {0, 0, 1}, bytes_of(names_[path])};
}

int MemoryFolder::change_name(const Message& request) {
  using enum Message::Kind;
  const auto& [kind, numbers, from, to] = request;
  if (from == kPath) return EBUSY;
  if (kind == kRemoveDirectory && !below(from).empty()) return ENOTEMPTY;
  if (kind == kRename || kind == kLink) {
    if (!is_in_memory_folder(from) || !is_in_memory_folder(to)) return EXDEV;
    names_[to] = names_.at(from);
    for (const auto& [name, attributes] : below(from)) {
      names_[to + '/' + name] = attributes;
      names_.erase(from + '/' + name);
    }
  }
  if (kind != kLink) names_.erase(from);
  return 0;
}

std::map<std::string, Attributes> MemoryFolder::below(const std::string& path) const {
  std::map<std::string, Attributes> found;
  for (const auto& [name, attributes] : names_)
    if (name.starts_with(path + '/')) found[name.substr(path.size() + 1)] = attributes;
  return found;
}

}  // namespace holdfast::posix
