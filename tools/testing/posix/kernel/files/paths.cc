#include "tools/testing/posix/kernel/files/paths.h"

#include <cstring>

#include "protocol/env/hash.h"

namespace holdfast::posix {

Paths::Paths(Threads& threads,
             Descriptors& descriptors,
             RemoteDisk& disk,
             RealFiles& real_files,
             Simulator& simulator)
    : threads_(threads),
      descriptors_(descriptors),
      disk_(disk),
      real_files_(real_files),
      system_files_(simulator, threads, real_files) {}

std::string Paths::parent_of(const std::string& path) {
  return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

Paths::Found Paths::start_of(const Name& name) {
  if (*name.text == '/') return look_up("/");
  if (name.directory == AT_FDCWD) return look_up(threads_.process().working_directory);
  if (const auto base = descriptors_.find<DiskFile>(name.directory)) return base->inode();
  return tl::unexpected(descriptors_.find(name.directory) ? -ENOTDIR : -EBADF);
}

tl::expected<Paths::Place, long> Paths::resolve(const Name& name) {
  constexpr int kLinksMax = 40;
  if (name.text == nullptr) return tl::unexpected(-EFAULT);
  if (*name.text == '\0' && (name.flags & AT_EMPTY_PATH) == 0) return tl::unexpected(-ENOENT);
  if (std::strlen(name.text) >= PATH_MAX) return tl::unexpected(-ENAMETOOLONG);
  Found at = start_of(name);
  std::string rest = name.text;
  for (int links = 0; at && *at;) {
    rest.erase(0, rest.find_first_not_of('/'));
    if (rest.empty()) return Place{(*at)->path, *at};
    if (!(*at)->is_directory()) return tl::unexpected(-ENOTDIR);
    if ((*at)->links == 0) break;
    const std::string part = rest.substr(0, rest.find('/'));
    rest.erase(0, part.size());
    if (part.size() > NAME_MAX) return tl::unexpected(-ENAMETOOLONG);
    if (part == "." || part == "..") {
      if (part == "..") at = look_up(parent_of((*at)->path));
      continue;
    }
    const std::string path = ((*at)->path == "/" ? "" : (*at)->path) + '/' + part;
    const Found next = look_up(path);
    if (!next) return tl::unexpected(next.error());
    if (*next && (*next)->is_link() && (!rest.empty() || (name.flags & AT_SYMLINK_NOFOLLOW) == 0)) {
      if (++links > kLinksMax) return tl::unexpected(-ELOOP);
      rest.insert(0, (*next)->link_target);
      if (rest.starts_with('/')) at = look_up("/");
    } else if (rest.find_first_not_of('/') != std::string::npos) {
      at = next;
    } else {
      if (*next && !(*next)->is_directory() && !rest.empty()) return tl::unexpected(-ENOTDIR);
      return Place{path, *next, *at, !rest.empty()};
    }
  }
  return tl::unexpected(at ? -ENOENT : at.error());
}

Paths::Found Paths::find(const Name& name) {
  const auto place = resolve(name);
  if (!place || !place->inode) return tl::unexpected(place ? -ENOENT : place.error());
  return place->inode;
}

std::shared_ptr<Description> Paths::device(const Name& name) {
  if (name.text == nullptr) return nullptr;
  const auto base = descriptors_.find<DiskFile>(name.directory);
  if (!base && name.directory != AT_FDCWD && *name.text != '/') return nullptr;
  const std::string& folder = base ? base->inode()->path : threads_.process().working_directory;
  return descriptors_.device(normal_path(folder, name.text).c_str());
}

std::shared_ptr<Inode> Paths::look_up_real(const std::string& path) {
  const auto [known, is_new] = real_inodes_.try_emplace(path);
  if (!is_new) return known->second;
  std::optional<RealFiles::Found> found = real_files_.find(path);
  if (!found && (real_files_.leads_to_shown(path) || path == "/dev"))
    found = {{.number = hash_bytes(path) >> 1, .mode = S_IFDIR | 0555}};
  if (!found) return nullptr;
  const auto inode = known->second = std::make_shared<Inode>(nullptr, path);
  inode->attributes = found->attributes;
  inode->size = found->size;
  inode->real_path = found->real_path;
  return inode;
}

Paths::Found Paths::look_up(const std::string& path) {
  // Only the executables that a test starts can see real files.  The first process, which is the
  // test program itself, sees only the simulated disk.
  const bool sees_real = !threads_.process().is_first();
  if (sees_real && real_files_.covers(path)) return look_up_real(path);
  if (!inodes_.contains(path)) {
    Message result;
    const long error = disk_.ask({Message::Kind::kLookUp, {}, path}, &result);
    if (error == 0) return remember(path, result);
    if (error != -ENOENT && error != -ENOTDIR)
      return tl::unexpected(disk_.noted(error, "look_up", path));
  }
  const std::shared_ptr<Inode>& inode = inodes_[path];
  if (inode || !sees_real) return inode;
  const std::shared_ptr<Inode> system = system_files_.look_up(path);
  return system ? system : look_up_real(path);
}

std::shared_ptr<Inode> Paths::remember(const std::string& path, const Message& description) {
  const auto attributes = from_bytes<Attributes>(description.text);
  std::shared_ptr<Inode> inode = numbered_[attributes.number].lock();
  if (!inode) {
    numbered_[attributes.number] = inode = std::make_shared<Inode>(&disk_, path);
    inode->attributes = attributes;
    inode->link_target = description.text.substr(sizeof attributes);
    inode->size = description.numbers[1];
    inode->links = static_cast<nlink_t>(description.numbers[2]);
  }
  return inodes_[path] = inode;
}

void Paths::set(const std::string& path, std::shared_ptr<Inode> inode) {
  if (inode) inode->path = path;
  inodes_[path] = std::move(inode);
}

void Paths::move(const std::string& from, const std::string& to) {
  // '0' comes right after '/' in ASCII, so the range from "dir/" to "dir0" holds exactly the paths
  // below "dir".
  inodes_.erase(inodes_.lower_bound(to + '/'), inodes_.lower_bound(to + '0'));
  std::map moved(inodes_.lower_bound(from + '/'), inodes_.lower_bound(from + '0'));
  moved[from] = inodes_[from];
  for (auto& [path, inode] : moved) {
    set(path, nullptr);
    set(to + path.substr(from.size()), std::move(inode));
  }
  for (const std::shared_ptr<Process>& process : threads_.processes())
    if (std::string& own = process->working_directory; (own + '/').starts_with(from + '/'))
      own.replace(0, from.size(), to);
}

}  // namespace holdfast::posix
