#include "tools/testing/posix/kernel/files/attribute_calls.h"

#include <linux/magic.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <utime.h>

namespace holdfast::posix {
namespace {

constexpr timespec kNow{0, UTIME_NOW};

Name by_descriptor(int descriptor) {
  return {"", descriptor == AT_FDCWD ? -1 : descriptor, AT_EMPTY_PATH};
}

Name link_itself(const char* name) {
  return {name, AT_FDCWD, AT_SYMLINK_NOFOLLOW};
}

// `times` has the time of the last access, and then that of the last change.
timespec time_of_change(const timeval* times) {
  return times == nullptr ? kNow : timespec{times[1].tv_sec, times[1].tv_usec * 1000};
}

}  // namespace

long AttributeCalls::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_stat:
      return status({a[0]}, a[1]);
    case SYS_lstat:
      return status(link_itself(a[0]), a[1]);
    case SYS_fstat:
      return status(by_descriptor(a[0]), a[1]);
    case SYS_newfstatat:
      return status({a[1].value == 0 ? "" : static_cast<const char*>(a[1]), a[0], a[3]}, a[2]);
    case SYS_statx:
      return extended_status({a[1], a[0], a[2]}, a[4]);
    case SYS_access:
      return access({a[0]}, a[1]);
    case SYS_faccessat:
      return access({a[1], a[0]}, a[2]);
    case SYS_faccessat2:
      return access({a[1], a[0], a[3]}, a[2]);
    case SYS_readlink:
      return read_link(link_itself(a[0]), {static_cast<char*>(a[1]), unsigned{a[2]}});
    case SYS_readlinkat:
      return read_link({a[1], a[0], AT_SYMLINK_NOFOLLOW},
                       {static_cast<char*>(a[2]), unsigned{a[3]}});
    case SYS_statfs:
      return describe_disk({a[0]}, a[1]);
    case SYS_fstatfs:
      return describe_disk(by_descriptor(a[0]), a[1]);
    // Extended attributes are refused.  Some real file systems lack them too, so programs must
    // cope.
    case SYS_setxattr:
    case SYS_lsetxattr:
    case SYS_fsetxattr:
    case SYS_getxattr:
    case SYS_lgetxattr:
    case SYS_fgetxattr:
    case SYS_listxattr:
    case SYS_llistxattr:
    case SYS_flistxattr:
    case SYS_removexattr:
    case SYS_lremovexattr:
    case SYS_fremovexattr:
      return threads_.decline(call, EOPNOTSUPP);
    default:
      return answer_about_changes(call);
  }
}

long AttributeCalls::answer_about_changes(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_chmod:
      return set_mode({a[0]}, a[1]);
    case SYS_fchmod:
      return set_mode(by_descriptor(a[0]), a[1]);
    case SYS_fchmodat:
      return set_mode({a[1], a[0]}, a[2]);
    case SYS_chown:
      return set_owner({a[0]}, a[1], a[2]);
    case SYS_lchown:
      return set_owner(link_itself(a[0]), a[1], a[2]);
    case SYS_fchown:
      return set_owner(by_descriptor(a[0]), a[1], a[2]);
    case SYS_fchownat:
      return set_owner({a[1], a[0], a[4]}, a[2], a[3]);
    case SYS_utime: {
      const utimbuf* const times = a[1];
      return set_time({a[0]}, times == nullptr ? kNow : timespec{times->modtime, 0});
    }
    case SYS_utimes:
      return set_time({a[0]}, time_of_change(a[1]));
    case SYS_futimesat:
      return set_time(a[1].value == 0 ? by_descriptor(a[0]) : Name{a[1], a[0]},
                      time_of_change(a[2]));
    case SYS_utimensat: {
      const timespec* const times = a[2];
      return set_time(a[1].value == 0 ? by_descriptor(a[0]) : Name{a[1], a[0], a[3]},
                      times == nullptr ? kNow : times[1]);
    }
    default:
      return kNotModelled;
  }
}

long AttributeCalls::status(const Name& name, struct stat* result) {
  const bool is_open = (name.flags & AT_EMPTY_PATH) != 0 && *name.text == '\0';
  const auto description = is_open ? descriptors_.find(name.directory) : paths_.device(name);
  *result = {.st_dev = 1, .st_nlink = 1, .st_uid = kUserId, .st_gid = kUserId, .st_blksize = 4096};
  if (description && !std::dynamic_pointer_cast<DiskFile>(description)) {
    result->st_mode = description->type() | 0666;
    return 0;
  }
  const Paths::Found found = paths_.find(name);
  if (!found) return found.error();
  const Inode& inode = **found;
  // MariaDB maps its log, and never syncs it, if that has the device of /dev/shm.
  result->st_dev = inode.is_real() ? 2 : MemoryFolder::has_file(inode.number()) ? 3 : 1;
  result->st_ino = inode.attributes.number;
  result->st_nlink = inode.links;
  result->st_mode = static_cast<mode_t>(inode.attributes.mode);
  result->st_size = inode.is_link() ? std::ssize(inode.link_target) : inode.size;
  result->st_blocks = (inode.size + 511) / 512;
  result->st_atim = result->st_mtim = result->st_ctim =
      timespec_of(Duration::nanoseconds(inode.attributes.modified_ns));
  return 0;
}

long AttributeCalls::extended_status(const Name& name, struct statx* result) {
  // Rust finds out whether Linux has this call by passing null.
  if (name.text == nullptr || result == nullptr) return -EFAULT;
  struct stat plain = {};
  if (const long error = status(name, &plain)) return error;
  const statx_timestamp time{plain.st_mtim.tv_sec, static_cast<unsigned>(plain.st_mtim.tv_nsec)};
  *result = {.stx_mask = STATX_BASIC_STATS,
             .stx_blksize = static_cast<unsigned>(plain.st_blksize),
             .stx_nlink = static_cast<unsigned>(plain.st_nlink),
             .stx_uid = plain.st_uid,
             .stx_gid = plain.st_gid,
             .stx_mode = static_cast<std::uint16_t>(plain.st_mode),
             .stx_ino = plain.st_ino,
             .stx_size = static_cast<std::uint64_t>(plain.st_size),
             .stx_blocks = static_cast<std::uint64_t>(plain.st_blocks),
             .stx_atime = time,
             .stx_ctime = time,
             .stx_mtime = time,
             .stx_dev_minor = static_cast<unsigned>(plain.st_dev)};
  return 0;
}

long AttributeCalls::access(const Name& name, int wanted) {
  if (paths_.device(name)) return 0;
  const Paths::Found found = paths_.find(name);
  if (!found) return found.error();
  if ((wanted & W_OK) != 0 && (*found)->is_real()) return -EROFS;
  return (wanted & X_OK) != 0 && ((*found)->attributes.mode & 0111) == 0 ? -EACCES : 0;
}

long AttributeCalls::read_link(const Name& name, std::span<char> to) {
  const Paths::Found found = paths_.find(name);
  if (!found && paths_.device(name)) return -EINVAL;
  if (!found || !(*found)->is_link()) return found ? -EINVAL : found.error();
  return static_cast<long>((*found)->link_target.copy(to.data(), to.size()));
}

long AttributeCalls::describe_disk(const Name& name, struct statfs* result) {
  constexpr fsblkcnt_t kBlocks = 1 << 24;
  const Paths::Found found = paths_.find(name);
  if (!found) return found.error();
  Message space{.numbers = {0, -1}};
  if (disk_.may_fail()) disk_.ask({Message::Kind::kSpace}, &space);
  const fsblkcnt_t free = std::min(static_cast<fsblkcnt_t>(space.numbers[1]) / kPageBytes, kBlocks);
  *result = {.f_type = !(*found)->is_real() && MemoryFolder::has_file((*found)->number())
                           ? TMPFS_MAGIC
                           : EXT4_SUPER_MAGIC,
             .f_bsize = kPageBytes,
             .f_blocks = kBlocks,
             .f_bfree = free,
             .f_bavail = free,
             .f_files = kBlocks,
             .f_ffree = kBlocks,
             .f_namelen = NAME_MAX,
             .f_frsize = kPageBytes,
             // Without this flag, ST_VALID, the C library would look for /proc/mounts.
             .f_flags = 0x20};
  return 0;
}

long AttributeCalls::change(const Name& name, const std::function<long(Attributes&)>& edit) {
  const Paths::Found found = paths_.find(name);
  if (!found || (*found)->is_real()) return found ? -EROFS : found.error();
  const long result = edit((*found)->attributes);
  (*found)->save_attributes();
  return result;
}

long AttributeCalls::set_mode(const Name& name, mode_t mode) {
  return change(name, [&](Attributes& file) {
    file.mode = (file.mode & S_IFMT) | (mode & 07777);
    return 0L;
  });
}

long AttributeCalls::set_owner(const Name& name, int user, int group) {
  const auto stays = [](int id) { return id == -1 || id == kUserId; };
  return change(name, [&](Attributes&) { return stays(user) && stays(group) ? 0L : -EPERM; });
}

long AttributeCalls::set_time(const Name& name, timespec time) {
  return change(name, [&](Attributes& file) -> long {
    if (time.tv_nsec == UTIME_OMIT) return 0;
    const bool is_now = time.tv_nsec == UTIME_NOW;
    if (!is_now && (time.tv_nsec < 0 || time.tv_nsec >= 1'000'000'000)) return -EINVAL;
    file.modified_ns = is_now ? disk_.file_time() : duration_of(&time).ns();
    return 0;
  });
}

}  // namespace holdfast::posix
