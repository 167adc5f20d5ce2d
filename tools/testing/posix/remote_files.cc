#include "tools/testing/posix/remote_files.h"

#include <algorithm>
#include <cerrno>

#include <sys/stat.h>

#include "tools/testing/posix/kernel/files/attributes.h"

namespace holdfast::posix {

RemoteFiles::RemoteFiles(testing::NodeContext& context)
    : context_(context),
      files_(dynamic_cast<sim::SimFiles&>(context.files())) {}

std::optional<Message> RemoteFiles::perform(const Message& request) {
  using enum Message::Kind;
  if (request.kind == kForget) known_.erase(request.numbers[0]);
  if (request.kind == kDescribe) attributes_of(known_.at(request.numbers[0]).entry) = request.text;
  if (request.kind == kForget || request.kind == kDescribe) return std::nullopt;
  const bool is_awaited =
      may_fail() || (request.kind != kWrite && request.kind != kResize && request.kind != kReserve);
  Message result{kResult};
  result.numbers[0] = answer(request, result);
  HOLDFAST_CHECK(is_awaited || result.numbers[0] == 0, result.numbers[0]);
  return is_awaited ? std::optional(std::move(result)) : std::nullopt;
}

std::function<int()> RemoteFiles::job_of(const Message& request) {
  using enum Message::Kind;
  if (request.kind == kSync) {
    const auto scope = static_cast<SyncScope>(request.numbers[2]);
    return [&files = files_, known = known_.at(request.numbers[1]), scope] {
      const int error = known.file->sync();
      if (error == 0 && scope == SyncScope::kAll)
        files.file_system().sync_names_of(*known.entry.file);
      return error;
    };
  }
  if (request.kind == kSyncEverything) return [&files = files_] { return files.sync_everything(); };
  if (request.kind == kDiskWait) return [] { return 0; };
  return [&files = files_, path = request.text] { return files.sync_directory(path); };
}

std::string& RemoteFiles::attributes_of(const sim::Entry& entry) {
  std::string& bytes = entry.file ? entry.file->attributes : entry.directory->attributes;
  if (bytes.empty())
    bytes = bytes_of(Attributes{files_.file_system().new_number(),
                                entry.file ? S_IFREG | 0644U : S_IFDIR | 0755U});
  return bytes;
}

RemoteFiles::Known& RemoteFiles::describe(const std::string& path, Message& result) {
  const sim::Entry entry = files_.file_system().look_up(path);
  result.text = attributes_of(entry);
  result.numbers[1] = entry.file ? static_cast<std::int64_t>(entry.file->size()) : 0;
  result.numbers[2] = entry.file ? entry.file->links : 1;
  return known_.try_emplace(from_bytes<std::int64_t>(result.text), Known{entry}).first->second;
}

int RemoteFiles::answer(const Message& request, Message& result) {
  using enum Message::Kind;
  const auto& [kind, numbers, text, data] = request;
  const auto offset = static_cast<std::uint64_t>(numbers[1]);
  if (kind == kWrite) return write(request, result);
  if (kind == kList) return list(request, result);
  if (kind == kRemove) return files_.remove(text);
  if (kind == kRename) return files_.rename(text, data);
  if (kind == kLink) return files_.link(text, data);
  if (kind == kRemoveDirectory) return files_.remove_directory(text);
  if (kind == kReserve) return files_.reserve(*known_.at(numbers[0]).entry.file, offset);
  if (kind == kResize) {
    const Known& known = known_.at(numbers[0]);
    return offset > known.entry.file->size() ? files_.extend(*known.entry.file, offset)
                                             : known.file->truncate(offset);
  }
  int error = 0;
  if (kind == kRead) {
    std::size_t got = 0;
    result.text.resize(static_cast<std::size_t>(numbers[2]));
    error = known_.at(numbers[0]).file->read(offset, result.text.size(), result.text.data(), &got);
    result.text.resize(got);
  } else if (kind == kSpace) {
    result.numbers[1] = static_cast<std::int64_t>(files_.free_bytes().value_or(UINT64_MAX));
  } else if (kind == kOpen) {
    std::unique_ptr<OpenFile> file;
    error = files_.open(text, Opening::kKeep, &file);
    if (error == 0) describe(text, result).file = std::move(file);
  } else if (kind == kMakeDirectory) {
    error = files_.make_directory(text);
    if (error == 0) describe(text, result);
  } else {
    HOLDFAST_CHECK(kind == kLookUp, kind);
    if (!files_.exists(text)) return ENOENT;
    // The size is read only so that an injected disk error can hit this lookup.  The root directory
    // is exempt, because Linux always has it in memory.
    std::uint64_t size = 0;
    if (text != "/" && files_.size(text, &size) == EIO) return EIO;
    describe(text, result);
  }
  return error;
}

int RemoteFiles::write(const Message& request, Message& result) {
  const Known& known = known_.at(request.numbers[0]);
  const std::vector<sim::File::Change>& changes = known.entry.file->unsynced;
  const std::size_t before = changes.size();
  const int error = known.file->write(static_cast<std::uint64_t>(request.numbers[1]), request.text);
  // A failed write might still have written some bytes, so their number is reported in any case.
  result.numbers[1] =
      changes.size() > before ? static_cast<std::int64_t>(changes.back().written) : 0;
  return error;
}

int RemoteFiles::list(const Message& request, Message& result) {
  std::vector<std::string> names;
  if (const int error = files_.list(request.text, &names)) return error;
  // Linux lists a directory in no particular order, so the seed shuffles the names.
  const std::uint64_t order = context_.ports().random.draw(RandomStream::kWorkload);
  std::ranges::sort(
      names, {}, [&](const std::string& name) { return mix(order, hash_bytes(name)); });
  result.text = request.data;
  for (const std::string& name : names) {
    const sim::Entry entry = files_.file_system().look_up(request.text + '/' + name);
    add_entry(result.text, name, from_bytes<Attributes>(attributes_of(entry)));
  }
  return 0;
}

}  // namespace holdfast::posix
