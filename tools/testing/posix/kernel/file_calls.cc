#include "tools/testing/posix/kernel/file_calls.h"

#include <cstdio>
#include <cstring>

#include <sys/mman.h>
#include <sys/statfs.h>
#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

tl::unexpected<long> failure(long error) {
  return tl::unexpected(error);
}

long describe_disk(struct statfs* result) {
  constexpr fsblkcnt_t kBlocks = 1 << 24;
  *result = {.f_bsize = 4096,
             .f_blocks = kBlocks,
             .f_bfree = kBlocks,
             .f_bavail = kBlocks,
             .f_namelen = NAME_MAX,
             .f_frsize = 4096};
  return 0;
}

long allocate(DiskFile& file, int mode, off_t end) {
  if (mode != 0) return mode == FALLOC_FL_KEEP_SIZE ? 0 : -EOPNOTSUPP;
  return end > file.inode()->size ? file.truncate(end) : 0;
}

}  // namespace

FileCalls::FileCalls(Threads& threads, Memory& memory, Descriptors& descriptors, RemoteDisk& disk)
    : threads_(threads),
      memory_(memory),
      descriptors_(descriptors),
      disk_(disk),
      working_directory_(remember({.path = "/", .is_directory = true})) {}

long FileCalls::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_open:
      return open(path_of(a[0]), a[1]);
    case SYS_openat:
      return open(path_of(a[1], a[0]), a[2]);
    case SYS_creat:
      return open(path_of(a[0]), O_WRONLY | O_CREAT | O_TRUNC);
    case SYS_mkdir:
      return make_directory(path_of(a[0]));
    case SYS_mkdirat:
      return make_directory(path_of(a[1], a[0]));
    case SYS_unlink:
      return remove(path_of(a[0]), 0);
    case SYS_rmdir:
      return remove(path_of(a[0]), AT_REMOVEDIR);
    case SYS_unlinkat:
      return remove(path_of(a[1], a[0]), a[2]);
    case SYS_rename:
      return rename(path_of(a[0]), path_of(a[1]), 0);
    case SYS_renameat:
      return rename(path_of(a[1], a[0]), path_of(a[3], a[2]), 0);
    case SYS_renameat2:
      return rename(path_of(a[1], a[0]), path_of(a[3], a[2]), a[4]);
    case SYS_truncate: {
      const auto file = open_file(path_of(a[0]), O_WRONLY);
      return file ? (*file)->truncate(a[1]) : file.error();
    }
    case SYS_mmap:
      return map(call);
    default:
      return answer_about_path(call);
  }
}

long FileCalls::answer_about_path(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_stat:
    case SYS_lstat:
      return status(AT_FDCWD, a[0], a[1], 0);
    case SYS_fstat:
      return status(a[0], "", a[1], AT_EMPTY_PATH);
    case SYS_newfstatat:
      return status(a[0], a[1], a[2], a[3]);
    case SYS_access:
    case SYS_chmod:
      return check(path_of(a[0]));
    case SYS_faccessat:
    case SYS_faccessat2:
    case SYS_fchmodat:
      return check(path_of(a[1], a[0]));
    case SYS_readlink:
      return check(path_of(a[0]), -EINVAL);
    case SYS_readlinkat:
      return check(path_of(a[1], a[0]), -EINVAL);
    case SYS_statfs:
      return check(path_of(a[0]), describe_disk(a[1]));
    case SYS_chdir:
      return change_directory(path_of(a[0]));
    case SYS_fchdir:
      return change_directory(path_of(".", a[0]));
    case SYS_getcwd: {
      const std::string& path = working_directory_->path;
      if (std::size_t{a[1]} <= path.size()) return -ERANGE;
      std::memcpy(a[0], path.c_str(), path.size() + 1);
      return std::ssize(path) + 1;
    }
    default:
      return answer_about_file(call);
  }
}

long FileCalls::answer_about_file(const SystemCall& call) {
  const auto& a = call.arguments;
  const auto file = descriptors_.find<DiskFile>(a[0]);
  const long invalid = descriptors_.find(a[0]) ? -EINVAL : -EBADF;
  const long no_offset = invalid == -EBADF ? -EBADF : -ESPIPE;
  switch (call.number) {
    case SYS_pread64:
      return file ? file->read_at(a[3], a[1], a[2]) : no_offset;
    case SYS_pwrite64:
      return file ? file->write_at(a[3], {static_cast<char*>(a[1]), std::size_t{a[2]}}) : no_offset;
    case SYS_pwritev:
      return file ? file->write_at(a[3], joined({static_cast<iovec*>(a[1]), unsigned{a[2]}}))
                  : no_offset;
    case SYS_lseek:
      return file ? file->seek(a[1], a[2]) : no_offset;
    case SYS_ftruncate:
      return file ? file->truncate(a[1]) : invalid;
    case SYS_fallocate:
      return file ? allocate(*file, a[1], a[2].value + a[3].value) : invalid;
    case SYS_fsync:
    case SYS_fdatasync:
      return file ? file->sync() : invalid;
    case SYS_flock:
      return file ? file->lock(a[1], threads_) : invalid;
    case SYS_getdents64:
      return file ? file->list(a[1], unsigned{a[2]}) : invalid;
    case SYS_fstatfs:
      return file ? describe_disk(a[1]) : invalid;
    // These calls make no data durable, so the model lets them succeed without an effect.
    case SYS_sync_file_range:
    case SYS_fadvise64:
    case SYS_readahead:
    case SYS_fchmod:
    case SYS_fchown:
      return file ? 0 : invalid;
    default:
      return kNotModelled;
  }
}

FileCalls::Path FileCalls::path_of(const char* name, int directory) const {
  if (name == nullptr || *name == '\0') return failure(name == nullptr ? -EFAULT : -ENOENT);
  const auto base = descriptors_.find<DiskFile>(directory);
  if (*name != '/' && directory != AT_FDCWD && !base) return failure(-EBADF);
  std::string path = *name == '/' ? "/" : (base ? base->inode() : working_directory_)->path;
  for (std::string_view rest = name; !rest.empty();) {
    const std::string_view part = rest.substr(0, rest.find('/'));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    if (part.size() > NAME_MAX || path.size() > PATH_MAX) return failure(-ENAMETOOLONG);
    if (part == "..") {
      path.erase(std::max<std::size_t>(path.rfind('/'), 1));
    } else if (!part.empty() && part != ".") {
      path.append(path == "/" ? "" : "/").append(part);
    }
  }
  return path;
}

std::shared_ptr<Inode> FileCalls::remember(Inode inode) {
  inode.number = ++inodes_made_;
  return inodes_[inode.path] = std::make_shared<Inode>(inode);
}

FileCalls::Found FileCalls::look_up(const Path& path) {
  if (!path) return failure(path.error());
  if (!inodes_.contains(*path)) {
    Message result;
    const long error = disk_.ask({Message::Kind::kLookUp, {}, *path}, &result);
    const off_t size = result.numbers[1];
    if (error == 0)
      return remember({.path = *path, .is_directory = size < 0, .size = std::max(size, 0L)});
    if (error != -ENOENT) return failure(disk_.noted(error, "look_up", *path));
  }
  if (const std::shared_ptr<Inode>& inode = inodes_[*path]) return inode;
  return failure(-ENOENT);
}

// Returns `result` if the path exists, and otherwise the negative errno of the look-up.
long FileCalls::check(const Path& path, long result) {
  if (path && descriptors_.device(*path)) return result;
  const Found found = look_up(path);
  return found ? result : found.error();
}

tl::expected<std::shared_ptr<DiskFile>, long> FileCalls::open_file(const Path& path, int flags) {
  if ((flags & O_TMPFILE) == O_TMPFILE) return failure(-EOPNOTSUPP);
  const Found found = look_up(path);
  const bool creates = (flags & O_CREAT) != 0;
  const bool empties = (flags & O_TRUNC) != 0;
  if (!found && (!path || found.error() != -ENOENT || !creates)) return failure(found.error());
  if (found && creates && (flags & O_EXCL) != 0) return failure(-EEXIST);
  Message result;
  if (found && (*found)->is_directory) {
    if (creates || empties || (flags & O_ACCMODE) != O_RDONLY) return failure(-EISDIR);
  } else if ((flags & O_DIRECTORY) != 0) {
    return failure(-ENOTDIR);
  } else if (const long error = disk_.ask({Message::Kind::kOpen, {empties}, *path}, &result)) {
    return failure(disk_.changed(error, "open", *path));
  }
  auto file = std::make_shared<DiskFile>(
      disk_, found ? *found : remember({.path = *path}), result.numbers[1]);
  file->flags = flags & (O_ACCMODE | O_APPEND | O_SYNC);
  if (empties) file->inode()->size = 0;
  if (empties || !found) disk_.changed(0, found ? "truncate" : "create", *path);
  return file;
}

long FileCalls::open(const Path& path, int flags) {
  if (const auto device = descriptors_.device(path.value_or("")))
    return descriptors_.add(device, flags);
  const auto file = open_file(path, flags);
  return file ? descriptors_.add(*file, flags) : file.error();
}

long FileCalls::status(int directory, const char* name, struct stat* result, int flags) {
  const bool is_open = (flags & AT_EMPTY_PATH) != 0 && (name == nullptr || *name == '\0');
  const Path path = is_open ? failure(-EBADF) : path_of(name, directory);
  const auto description =
      is_open ? descriptors_.find(directory) : descriptors_.device(path.value_or(""));
  const auto file = std::dynamic_pointer_cast<DiskFile>(description);
  *result = {.st_dev = 1, .st_nlink = 1, .st_uid = 1000, .st_gid = 1000, .st_blksize = 4096};
  if (description && !file) {
    result->st_mode = description->type() | 0666;
    return 0;
  }
  const Found found = file ? file->inode() : look_up(path);
  if (!found) return found.error();
  const Inode& inode = **found;
  result->st_ino = inode.number;
  result->st_nlink = inode.is_linked ? 1 : 0;
  result->st_mode = inode.is_directory ? S_IFDIR | 0755 : S_IFREG | 0644;
  result->st_size = inode.size;
  result->st_blocks = (inode.size + 511) / 512;
  return 0;
}

long FileCalls::make_directory(const Path& path) {
  if (const long error = check(path, -EEXIST); error != -ENOENT || !path) return error;
  const long error = disk_.ask({Message::Kind::kMakeDirectory, {}, *path});
  if (error == 0) remember({.path = *path, .is_directory = true});
  return disk_.changed(error, "mkdir", *path);
}

long FileCalls::remove(const Path& path, int flags) {
  const Found found = look_up(path);
  if (!found) return found.error();
  const bool is_directory = (*found)->is_directory;
  if (is_directory != (flags == AT_REMOVEDIR)) return is_directory ? -EISDIR : -ENOTDIR;
  const long error = disk_.ask(
      {is_directory ? Message::Kind::kRemoveDirectory : Message::Kind::kRemove, {}, *path});
  if (error == 0) std::exchange(inodes_[*path], nullptr)->is_linked = false;
  return disk_.changed(error, "remove", *path);
}

long FileCalls::rename(const Path& from, const Path& to, unsigned flags) {
  if ((flags & ~RENAME_NOREPLACE) != 0) return kNotModelled;
  if (const long error = to ? check(from) : to.error()) return error;
  const Found replaced = look_up(to);
  if (!replaced && replaced.error() != -ENOENT) return replaced.error();
  if (replaced && flags != 0) return -EEXIST;
  if (*from == *to) return 0;
  if (replaced && (*replaced)->is_directory) return kNotModelled;
  const long error = disk_.ask({Message::Kind::kRename, {}, *from, *to});
  if (error == 0) {
    if (replaced) (*replaced)->is_linked = false;
    // '0' follows '/', so these are the paths below a directory.
    inodes_.erase(inodes_.lower_bound(*to + '/'), inodes_.lower_bound(*to + '0'));
    std::vector moved{std::exchange(inodes_[*from], nullptr)};
    for (auto each = inodes_.lower_bound(*from + '/'); each != inodes_.lower_bound(*from + '0');
         ++each)
      moved.push_back(std::exchange(each->second, nullptr));
    for (const std::shared_ptr<Inode>& inode : moved)
      if (inode) inodes_[inode->path.replace(0, from->size(), *to)] = inode;
  }
  return disk_.changed(error, "rename", *from + " to " + *to);
}

long FileCalls::change_directory(const Path& path) {
  const Found found = look_up(path);
  if (!found || !(*found)->is_directory) return found ? -ENOTDIR : found.error();
  working_directory_ = *found;
  return 0;
}

// A mapping is a copy of the file, which later writes to the file update.  Shared writable mappings
// are refused, because writes to the copy would not reach the file.
long FileCalls::map(const SystemCall& call) {
  const auto& [at, length, protection, flags, descriptor, offset] = call.arguments;
  const bool is_shared = (flags.value & MAP_SHARED) != 0;
  if ((flags.value & MAP_ANONYMOUS) != 0 || (protection.value & PROT_EXEC) != 0 ||
      (is_shared && (protection.value & PROT_WRITE) != 0)) {
    return kNotModelled;
  }
  const auto file = descriptors_.find<DiskFile>(descriptor);
  if (!file) return -EBADF;
  const Argument address{memory_.map(at, length, PROT_READ | PROT_WRITE, flags)};
  const long got = address.value < 0 ? address.value : file->read_at(offset, address, length);
  if (got < 0) return got;
  if (file->inode()->mappings.empty()) mapped_.push_back(file->inode());
  file->inode()->mappings.push_back({{static_cast<char*>(address), std::size_t{length}},
                                     offset,
                                     (protection.value & PROT_WRITE) != 0});
  return address.value;
}

std::optional<long> FileCalls::on_memory_call(const SystemCall& call) {
  const auto& a = call.arguments;
  const bool unmaps =
      call.number == SYS_munmap || (call.number == SYS_mmap && (a[3].value & MAP_FIXED) != 0);
  const bool alters = call.number == SYS_mremap || call.number == SYS_mprotect ||
                      (call.number == SYS_madvise && int{a[2]} == MADV_DONTNEED);
  if (!unmaps && !alters) return std::nullopt;
  char* const from = a[0];
  char* const to = from + a[1].value;
  for (const std::shared_ptr<Inode>& inode : mapped_) {
    std::vector<Inode::Mapping> kept;
    for (const auto& [bytes, offset, is_writable] : inode->mappings) {
      char* const end = bytes.data() + bytes.size();
      if (alters && from < end && bytes.data() < to) {
        // Remapping a mapped file is not modelled.  It fails with ENOMEM, because callers handle
        // that error by mapping the file again.
        if (call.number == SYS_mremap) return -ENOMEM;
        return call.number == SYS_madvise && !is_writable ? 0 : kNotModelled;
      }
      char* const after = std::max(to, bytes.data());
      if (bytes.data() < from)
        kept.push_back({{bytes.data(), std::min(from, end)}, offset, is_writable});
      if (after < end) kept.push_back({{after, end}, offset + (after - bytes.data()), is_writable});
    }
    inode->mappings = std::move(kept);
  }
  std::erase_if(mapped_, [](const auto& inode) { return inode->mappings.empty(); });
  return std::nullopt;
}

}  // namespace holdfast::posix
