#include "tools/testing/posix/kernel/files/name_calls.h"

#include <cstdio>
#include <cstring>

#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

bool is_read_only(const Paths::Place& place) {
  return (place.parent && place.parent->is_real()) || (place.inode && place.inode->is_real());
}

// Returns 0 if a new file or directory can be created at `place`, and otherwise a negated errno.
long obstacle_at(const tl::expected<Paths::Place, long>& place) {
  return !place ? place.error() : place->inode ? -EEXIST : is_read_only(*place) ? -EROFS : 0;
}

void lose_name(Inode& inode) {
  inode.links = inode.is_directory() ? 0 : inode.links - 1;
}

}  // namespace

long NameCalls::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_open:
      return open({a[0]}, a[1], a[2]);
    case SYS_openat:
      return open({a[1], a[0]}, a[2], a[3]);
    case SYS_creat:
      return open({a[0]}, O_WRONLY | O_CREAT | O_TRUNC, a[1]);
    case SYS_mkdir:
      return make_directory(entry_of(a[0]), a[1]);
    case SYS_mkdirat:
      return make_directory(entry_of(a[1], a[0]), a[2]);
    case SYS_symlink:
      return make_symbolic_link(a[0], entry_of(a[1]));
    case SYS_symlinkat:
      return make_symbolic_link(a[0], entry_of(a[2], a[1]));
    case SYS_link:
      return link({a[0], AT_FDCWD, AT_SYMLINK_NOFOLLOW}, entry_of(a[1]));
    case SYS_linkat: {
      const bool follows = (a[4].value & AT_SYMLINK_FOLLOW) != 0;
      return link({a[1], a[0], follows ? 0 : AT_SYMLINK_NOFOLLOW}, entry_of(a[3], a[2]));
    }
    case SYS_unlink:
      return remove(entry_of(a[0]), 0);
    case SYS_rmdir:
      return remove(entry_of(a[0]), AT_REMOVEDIR);
    case SYS_unlinkat:
      return remove(entry_of(a[1], a[0]), a[2]);
    case SYS_rename:
      return rename(entry_of(a[0]), entry_of(a[1]), 0);
    case SYS_renameat:
      return rename(entry_of(a[1], a[0]), entry_of(a[3], a[2]), 0);
    case SYS_renameat2:
      // Other flags, such as RENAME_EXCHANGE, are refused, as on some real file systems.
      if ((unsigned{a[4]} & ~RENAME_NOREPLACE) != 0) return threads_.decline(call, EINVAL);
      return rename(entry_of(a[1], a[0]), entry_of(a[3], a[2]), a[4]);
    case SYS_truncate: {
      const auto file = open_file({a[0]}, O_WRONLY, 0);
      return !file ? file.error() : (*file)->type() == S_IFREG ? (*file)->truncate(a[1]) : -EINVAL;
    }
    case SYS_chdir:
      return change_directory({a[0]});
    case SYS_fchdir:
      return change_directory({".", a[0]});
    case SYS_getcwd: {
      const std::string& path = threads_.process().working_directory;
      if (std::size_t{a[1]} <= path.size()) return -ERANGE;
      std::memcpy(a[0], path.c_str(), path.size() + 1);
      return std::ssize(path) + 1;
    }
    default:
      return answer_about_nodes(call);
  }
}

long NameCalls::answer_about_nodes(const SystemCall& call) {
  if (call.number != SYS_mknod && call.number != SYS_mknodat) return kNotModelled;
  const auto& a = call.arguments;
  const bool has_directory = call.number == SYS_mknodat;
  mode_t mode = has_directory ? a[2] : a[1];
  if ((mode & S_IFMT) == 0) mode |= S_IFREG;
  if (!S_ISREG(mode) && !S_ISFIFO(mode) && !S_ISSOCK(mode)) return threads_.decline(call, EPERM);
  const Paths::Found made = make_node(has_directory ? Name{a[1], a[0]} : Name{a[0]}, mode);
  return made ? 0 : made.error();
}

NameCalls::Place NameCalls::entry_of(const char* name, int directory) {
  return paths_.resolve({name, directory, AT_SYMLINK_NOFOLLOW});
}

Paths::Found NameCalls::create(const Place& place, mode_t mode, const std::string& target) {
  if (const long error = obstacle_at(place)) return tl::unexpected(error);
  const bool is_directory = S_ISDIR(mode);
  if (place->ends_with_slash && !is_directory)
    return tl::unexpected(S_ISREG(mode) ? -EISDIR : -ENOENT);
  Message result;
  const auto kind = is_directory ? Message::Kind::kMakeDirectory : Message::Kind::kOpen;
  const long error = disk_.ask({kind, {}, place->path}, &result);
  Paths::Found made = tl::unexpected(error);
  if (error == 0) {
    Inode& inode = **(made = paths_.remember(place->path, result));
    inode.attributes.mode = S_ISLNK(mode) ? mode : mode & ~threads_.process().umask;
    inode.link_target = target;
    inode.touch();
    place->parent->touch();
  }
  disk_.changed(error, is_directory ? "mkdir" : S_ISLNK(mode) ? "symlink" : "create", place->path);
  return made;
}

tl::expected<std::shared_ptr<DiskFile>, long> NameCalls::open_file(Name name,
                                                                   int flags,
                                                                   mode_t mode) {
  if ((flags & O_PATH) != 0) flags &= O_PATH | O_DIRECTORY | O_NOFOLLOW;
  const bool creates = (flags & O_CREAT) != 0;
  const bool must_create = creates && (flags & O_EXCL) != 0;
  const bool empties = (flags & O_TRUNC) != 0;
  const bool writes = empties || (flags & O_ACCMODE) != O_RDONLY;
  name.flags = must_create || (flags & O_NOFOLLOW) != 0 ? AT_SYMLINK_NOFOLLOW : 0;
  const Place place = paths_.resolve(name);
  const bool exists = place && place->inode;
  if (!place || (!exists && !creates)) return tl::unexpected(place ? -ENOENT : place.error());
  const Paths::Found found =
      exists && !must_create ? place->inode : create(place, S_IFREG | (mode & 07777));
  if (!found) return tl::unexpected(found.error());
  Inode& inode = **found;
  if (inode.is_link() && (flags & O_PATH) == 0) return tl::unexpected(-ELOOP);
  if (inode.is_directory() && (creates || writes)) return tl::unexpected(-EISDIR);
  if (!inode.is_directory() && (flags & O_DIRECTORY) != 0) return tl::unexpected(-ENOTDIR);
  if (inode.is_real() && writes) return tl::unexpected(-EROFS);
  const auto file = std::make_shared<DiskFile>(disk_, threads_, *found);
  file->flags = flags & (O_ACCMODE | O_APPEND | O_SYNC | O_DIRECT | O_PATH);
  if (!exists || inode.is_directory() || (flags & O_PATH) != 0) return file;
  if (file->type() == S_IFSOCK) return tl::unexpected(-ENXIO);
  if (file->type() == S_IFIFO || inode.text) return file;
  if (inode.is_real()) {
    if (file->real_descriptor() < 0) return tl::unexpected(-EACCES);
    real_files_.note_use(inode.real_path);
    return file;
  }
  inode.path = place->path;
  long error = disk_.ask({Message::Kind::kOpen, {}, inode.path});
  if (error == 0 && empties) error = inode.resize(0);
  if (error != 0 || empties) disk_.changed(error, empties ? "truncate" : "open", place->path);
  if (error != 0) return tl::unexpected(error);
  return file;
}

long NameCalls::open(const Name& name, int flags, mode_t mode) {
  if (const auto device = paths_.device(name)) return descriptors_.add(device, flags);
  // O_TMPFILE is refused, as on some real file systems.
  if ((flags & O_TMPFILE) == O_TMPFILE) return threads_.decline("open(O_TMPFILE)", EOPNOTSUPP);
  // As on Linux, a lack of descriptors is detected first, so that this error does not leave a file
  // created or truncated.
  if (descriptors_.lowest_free() < 0) return -EMFILE;
  const auto file = open_file(name, flags, mode);
  if (!file) return file.error();
  if ((*file)->type() != S_IFIFO || (flags & O_PATH) != 0) return descriptors_.add(*file, flags);
  std::weak_ptr<Pipe>& known = pipes_[(*file)->inode()->number()];
  const std::shared_ptr<Pipe> pipe = known.expired() ? std::make_shared<Pipe>() : known.lock();
  known = pipe;
  return open_pipe(pipe, flags, threads_, descriptors_);
}

long NameCalls::make_directory(const Place& place, mode_t mode) {
  const Paths::Found made = create(place, S_IFDIR | (mode & 01777));
  return made ? 0 : made.error();
}

long NameCalls::make_symbolic_link(const char* target, const Place& place) {
  if (*target == '\0') return -ENOENT;
  const Paths::Found made = create(place, S_IFLNK | 0777, target);
  return made ? 0 : made.error();
}

long NameCalls::link(const Name& from, const Place& to) {
  const Place old = paths_.resolve(from);
  if (!old || !old->inode) return old ? -ENOENT : old.error();
  if (const long error = obstacle_at(to)) return error;
  if (old->inode->is_real()) return -EXDEV;
  if (old->inode->is_directory()) return -EPERM;
  const long error = disk_.ask({Message::Kind::kLink, {}, old->path, to->path});
  if (error == 0) {
    ++old->inode->links;
    paths_.set(to->path, old->inode);
    to->parent->touch();
  }
  return disk_.changed(error, "link", old->path + " as " + to->path);
}

long NameCalls::remove(const Place& place, int flags) {
  if (!place || !place->inode) return place ? -ENOENT : place.error();
  const bool is_directory = place->inode->is_directory();
  if (is_directory != (flags == AT_REMOVEDIR)) return is_directory ? -EISDIR : -ENOTDIR;
  if (!place->parent) return -EINVAL;
  if (is_read_only(*place)) return -EROFS;
  const long error = disk_.ask(
      {is_directory ? Message::Kind::kRemoveDirectory : Message::Kind::kRemove, {}, place->path});
  if (error == 0) {
    lose_name(*place->inode);
    paths_.set(place->path, nullptr);
    place->parent->touch();
  }
  return disk_.changed(error, "remove", place->path);
}

long NameCalls::rename(const Place& from, const Place& to, unsigned flags) {
  if (!from || !to) return from ? to.error() : from.error();
  if (!from->inode) return -ENOENT;
  if (!from->parent || !to->parent) return -EBUSY;
  if (is_read_only(*from) || is_read_only(*to)) return -EROFS;
  const std::shared_ptr<Inode>& replaced = to->inode;
  if (replaced && flags != 0) return -EEXIST;
  if (replaced == from->inode) return 0;
  if (to->path.starts_with(from->path + '/')) return -EINVAL;
  if (replaced && replaced->is_directory() != from->inode->is_directory())
    return replaced->is_directory() ? -EISDIR : -ENOTDIR;
  long error = 0;
  if (replaced && replaced->is_directory()) {
    error = disk_.ask({Message::Kind::kRemoveDirectory, {}, to->path});
    if (error == 0) paths_.set(to->path, nullptr);
  }
  if (error == 0) error = disk_.ask({Message::Kind::kRename, {}, from->path, to->path});
  if (error == 0) {
    if (replaced) lose_name(*replaced);
    paths_.move(from->path, to->path);
    from->parent->touch();
    to->parent->touch();
  }
  return disk_.changed(error, "rename", from->path + " to " + to->path);
}

long NameCalls::change_directory(const Name& name) {
  const Paths::Found found = paths_.find(name);
  if (!found || !(*found)->is_directory()) return found ? -ENOTDIR : found.error();
  threads_.process().working_directory = (*found)->path;
  return 0;
}

}  // namespace holdfast::posix
