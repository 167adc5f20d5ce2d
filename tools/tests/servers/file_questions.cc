// Questions about files, their names and their mappings.

#include <array>
#include <filesystem>
#include <thread>

#include <dirent.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/fs.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/uio.h>
#include <utime.h>

#include "tools/tests/servers/questions.h"

namespace holdfast::questions {
namespace {

alignas(4096) char bytes[8192];
struct stat status;

const struct stat& status_of(const char* name) {
  ::lstat(name, &status);
  return status;
}

void ask_about_opening() {
  const int file = file_with("a", "hello");
  HOLDFAST_ASK(call(SYS_open, "a", O_CREAT | O_EXCL | O_WRONLY, 0644));
  HOLDFAST_ASK(call(SYS_open, "no/x", O_CREAT | O_WRONLY, 0644));
  HOLDFAST_ASK(call(SYS_open, "a/x", O_CREAT | O_WRONLY, 0644));
  HOLDFAST_ASK(call(SYS_open, "new/", O_CREAT | O_WRONLY, 0644));
  HOLDFAST_ASK(call(SYS_open, "a", O_DIRECTORY));
  HOLDFAST_ASK(call(SYS_open, ".", O_WRONLY));
  HOLDFAST_ASK(call(SYS_open, "", O_RDONLY));
  HOLDFAST_ASK(call(SYS_openat, file, "x", O_RDONLY));
  HOLDFAST_ASK(call(SYS_openat, 99, "x", O_RDONLY));
  HOLDFAST_ASK(call(SYS_creat, "private", 0666));
  HOLDFAST_ASK(status_of("private").st_mode);
  HOLDFAST_ASK(call(SYS_stat, "a/x", &status));
  HOLDFAST_ASK(call(SYS_stat, "a/", &status));
  HOLDFAST_ASK(call(SYS_stat, "no/../a", &status));
  HOLDFAST_ASK(call(SYS_fstat, file, &status) + status.st_size);
  HOLDFAST_ASK(call(SYS_newfstatat, file, "", &status, 0));
  HOLDFAST_ASK(call(SYS_read, ::open("a", O_PATH), bytes, 1));
  HOLDFAST_ASK(call(SYS_fsync, ::open("a", O_PATH)));
  HOLDFAST_ASK(call(SYS_write, ::open("a", O_RDONLY), "x", 1));
  HOLDFAST_ASK(call(SYS_read, ::open("/dev/zero", O_RDONLY), bytes, 9));
  HOLDFAST_ASK(call(SYS_access, "a", X_OK));
  HOLDFAST_ASK(call(SYS_faccessat, AT_FDCWD, "a", W_OK));
  HOLDFAST_ASK(call(SYS_faccessat2, AT_FDCWD, "no", F_OK));
  HOLDFAST_ASK(call(SYS_dup, file));
  HOLDFAST_ASK(call(SYS_dup2, file, file));
  HOLDFAST_ASK(call(SYS_dup2, file, -1));
  HOLDFAST_ASK(call(SYS_dup3, file, file, 0));
  HOLDFAST_ASK(call(SYS_fcntl, file, F_DUPFD_CLOEXEC, 40));
  HOLDFAST_ASK(call(SYS_fcntl, 40, F_GETFD));
  HOLDFAST_ASK(call(SYS_fcntl, file, 9999));
  HOLDFAST_ASK(call(SYS_close_range, 40, 50, 0));
  HOLDFAST_ASK(call(SYS_close, 40));
  HOLDFAST_ASK(call(SYS_ioctl, file, TCGETS, bytes));
  HOLDFAST_ASK(call(SYS_ioctl, file, 0x7fff, bytes));
}

void ask_about_names() {
  HOLDFAST_ASK(call(SYS_mkdir, "d", 0777) + status_of("d").st_mode);
  HOLDFAST_ASK(call(SYS_mkdirat, AT_FDCWD, "d", 0755));
  HOLDFAST_ASK(call(SYS_mkdir, "e/", 0755));
  file_with("d/x");
  HOLDFAST_ASK(call(SYS_rmdir, "d"));
  HOLDFAST_ASK(call(SYS_rmdir, "e/."));
  HOLDFAST_ASK(call(SYS_unlink, "d"));
  HOLDFAST_ASK(call(SYS_unlinkat, AT_FDCWD, "a", AT_REMOVEDIR));
  HOLDFAST_ASK(call(SYS_rename, "d", "a"));
  HOLDFAST_ASK(call(SYS_rename, "a", "e"));
  HOLDFAST_ASK(call(SYS_rename, "e", "e/below"));
  HOLDFAST_ASK(call(SYS_rename, "e", "d"));
  HOLDFAST_ASK(call(SYS_rename, "a", "no/a"));
  HOLDFAST_ASK(call(SYS_renameat, AT_FDCWD, "d", AT_FDCWD, "e") + ::access("e/x", F_OK));
  HOLDFAST_ASK(call(SYS_renameat2, AT_FDCWD, "a", AT_FDCWD, "e/x", RENAME_NOREPLACE));
  const int here = ::open(".", O_RDONLY);
  HOLDFAST_ASK(call(SYS_chdir, "a"));
  HOLDFAST_ASK(call(SYS_chdir, "e") + ::rename("../e", "../moved") + ::access("x", F_OK));
  HOLDFAST_ASK(call(SYS_getcwd, bytes, 2));
  HOLDFAST_ASK(call(SYS_getcwd, bytes, 4096) > 0 && std::string(bytes).ends_with("/q/moved"));
  HOLDFAST_ASK(call(SYS_fchdir, here));
  HOLDFAST_ASK(call(SYS_getdents64, ::open("a", O_RDONLY), bytes, sizeof bytes));
  HOLDFAST_ASK(call(SYS_getdents64, ::open("moved", O_RDONLY), bytes, 8));
  HOLDFAST_ASK(call(SYS_getdents64, ::open("moved", O_RDONLY), bytes, sizeof bytes));
  DIR* const directory = ::opendir("moved");
  while (const dirent* const entry = ::readdir(directory))
    if (entry->d_name[0] == 'x') HOLDFAST_ASK(entry->d_ino == status_of("moved/x").st_ino);
  ::closedir(directory);
  HOLDFAST_ASK(std::filesystem::copy_file("a", "moved/copy") +
               std::filesystem::remove_all("moved"));
}

void ask_about_links() {
  const int file = file_with("first", "one");
  HOLDFAST_ASK(call(SYS_link, "first", "second") + status_of("first").st_nlink);
  HOLDFAST_ASK(call(SYS_link, "first", "second"));
  HOLDFAST_ASK(call(SYS_link, ".", "third"));
  HOLDFAST_ASK(::write(file, "more", 4) + status_of("second").st_size);
  HOLDFAST_ASK(::rename("first", "second") + ::access("first", F_OK));
  HOLDFAST_ASK(::unlink("first") + status_of("second").st_nlink);
  HOLDFAST_ASK(call(SYS_symlink, "second", "link") + status_of("link").st_size);
  HOLDFAST_ASK(call(SYS_lstat, "link", &status) + status.st_mode);
  HOLDFAST_ASK(::stat("link", &status) + status.st_size);
  HOLDFAST_ASK(call(SYS_readlink, "link", bytes, 3));
  HOLDFAST_ASK(call(SYS_readlinkat, AT_FDCWD, "second", bytes, 99));
  HOLDFAST_ASK(::open("link", O_RDONLY | O_NOFOLLOW));
  HOLDFAST_ASK(call(SYS_linkat, AT_FDCWD, "link", AT_FDCWD, "third", AT_SYMLINK_FOLLOW));
  HOLDFAST_ASK(status_of("third").st_nlink);
  HOLDFAST_ASK(call(SYS_symlinkat, "loop", AT_FDCWD, "loop") + ::open("loop", O_RDONLY));
  HOLDFAST_ASK(::symlink("missing", "dangling") + ::open("dangling", O_CREAT | O_EXCL, 0644));
  HOLDFAST_ASK(::open("dangling", O_CREAT, 0644) > 0 && ::access("missing", F_OK) == 0);
  HOLDFAST_ASK(::symlink("../q", "self") + ::access("self/self/second", F_OK));
  HOLDFAST_ASK(::unlink("link") + ::access("second", F_OK));
}

void ask_about_attributes() {
  const int file = file_with("t");
  const utimbuf seconds{1, 2};
  const timeval micro[]{{1, 0}, {3, 0}};
  const timespec nano[]{{0, UTIME_OMIT}, {4, 0}};
  const timespec wrong[]{{0, 0}, {0, -5}};
  HOLDFAST_ASK(call(SYS_chmod, "t", 0600) + status_of("t").st_mode);
  HOLDFAST_ASK(call(SYS_fchmod, file, 0700) + ::access("t", X_OK));
  HOLDFAST_ASK(call(SYS_fchmodat, AT_FDCWD, "no", 0600));
  HOLDFAST_ASK(call(SYS_chown, "t", ::getuid(), -1) + call(SYS_fchown, file, -1, ::getgid()));
  HOLDFAST_ASK(call(SYS_lchown, "dangling", -1, -1));
  HOLDFAST_ASK(call(SYS_fchownat, AT_FDCWD, "no", -1, -1, 0));
  HOLDFAST_ASK(call(SYS_utime, "t", &seconds) + status_of("t").st_mtime);
  HOLDFAST_ASK(call(SYS_utimes, "t", micro) + status_of("t").st_mtime);
  HOLDFAST_ASK(call(SYS_utimensat, file, nullptr, nano, 0) + status_of("t").st_mtime);
  HOLDFAST_ASK(call(SYS_utimensat, AT_FDCWD, "t", wrong, 0));
  HOLDFAST_ASK(call(SYS_utimensat, AT_FDCWD, "no", nullptr, 0));
  HOLDFAST_ASK(::write(file, "x", 1) == 1 && status_of("t").st_mtime > 4);
  HOLDFAST_ASK(call(SYS_futimesat, AT_FDCWD, ".", micro) + status_of(".").st_mtime);
  HOLDFAST_ASK(::unlink("t") == 0 && status_of(".").st_mtime > 4);
  struct statfs disk = {};
  HOLDFAST_ASK(call(SYS_statfs, "no", &disk));
  HOLDFAST_ASK(call(SYS_fstatfs, file, &disk) == 0 && disk.f_bavail > 0);
  for (const long number : {SYS_setxattr,
                            SYS_lsetxattr,
                            SYS_fsetxattr,
                            SYS_getxattr,
                            SYS_lgetxattr,
                            SYS_fgetxattr,
                            SYS_listxattr,
                            SYS_llistxattr,
                            SYS_flistxattr,
                            SYS_removexattr,
                            SYS_lremovexattr,
                            SYS_fremovexattr})
    HOLDFAST_ASK(fails(call(number, -1, "user.a")));
}

void ask_about_contents() {
  const int file = file_with("h", "ab");
  const int reader = ::open("h", O_RDONLY);
  const iovec two[]{{bytes, 2}, {bytes + 2, 3}};
  HOLDFAST_ASK(call(SYS_pwrite64, file, "z", 1, 100));
  HOLDFAST_ASK(call(SYS_pread64, file, bytes, 200, 0) + bytes[50]);
  HOLDFAST_ASK(::pwrite(::open("h", O_WRONLY | O_APPEND), "q", 1, 0) + status_of("h").st_size);
  HOLDFAST_ASK(call(SYS_preadv, file, two, 2, 99) + bytes[2]);
  HOLDFAST_ASK(call(SYS_pwritev, file, two, 2, -2));
  HOLDFAST_ASK(call(SYS_pwritev2, file, two, 2, 0, 0, RWF_DSYNC));
  HOLDFAST_ASK(call(SYS_preadv2, reader, two, 2, -1) + call(SYS_readv, reader, two, 2));
  HOLDFAST_ASK(call(SYS_writev, file, two, 2) + call(SYS_lseek, file, 0, SEEK_CUR));
  HOLDFAST_ASK(call(SYS_lseek, file, 0, SEEK_HOLE));
  HOLDFAST_ASK(call(SYS_lseek, file, 500, SEEK_DATA));
  HOLDFAST_ASK(call(SYS_lseek, file, 0, 77));
  HOLDFAST_ASK(call(SYS_ftruncate, reader, 0));
  HOLDFAST_ASK(call(SYS_truncate, "h", 5000) + ::pread(file, bytes, 200, 4900) + bytes[99]);
  HOLDFAST_ASK(::ftruncate(file, 1) + ::ftruncate(file, 9) + ::pread(file, bytes, 99, 0) +
               bytes[2]);
  HOLDFAST_ASK(call(SYS_fallocate, reader, 0, 0, 4096));
  HOLDFAST_ASK(call(SYS_fallocate, file, 0, 0, 0));
  HOLDFAST_ASK(call(SYS_fallocate, file, 0, 4000, 96) + status_of("h").st_size);
  HOLDFAST_ASK(call(SYS_fdatasync, reader) + call(SYS_syncfs, file) + call(SYS_sync));
  HOLDFAST_ASK(call(SYS_sync_file_range, file, 0, 0, 0) + call(SYS_fadvise64, file, 0, 0, 0));
  HOLDFAST_ASK(call(SYS_readahead, 99, 0, 1));
  HOLDFAST_ASK(::unlink("h") + ::pwrite(file, "d", 1, 0) + ::fsync(file));
  // A file system in memory may refuse O_DIRECT, or take any buffer.
  struct statfs disk = {};
  const int direct = ::open("direct", O_RDWR | O_CREAT | O_DIRECT, 0644);
  const bool is_in_memory = ::fstatfs(file, &disk) == 0 && disk.f_type == 0x01021994;
  HOLDFAST_ASK(is_in_memory || (::write(direct, bytes + 1, 100) == -1 && errno == EINVAL));
  HOLDFAST_ASK(is_in_memory || ::write(direct, bytes, 4096) == 4096);
  ::close(direct);
}

long lock(int file, int command, short type, off_t from, off_t length) {
  struct flock range = {type, SEEK_SET, from, length, 0};
  const long result = call(SYS_fcntl, file, command, &range);
  return result == 0 && command == F_OFD_GETLK ? range.l_type * 100 + range.l_start : result;
}

void ask_about_locks() {
  const int one = file_with("l");
  const int two = ::open("l", O_RDONLY);
  HOLDFAST_ASK(call(SYS_flock, one, LOCK_EX | LOCK_NB));
  HOLDFAST_ASK(call(SYS_flock, two, LOCK_SH | LOCK_NB));
  HOLDFAST_ASK(lock(two, F_SETLK, F_WRLCK, 0, 0));
  HOLDFAST_ASK(lock(one, F_OFD_SETLK, F_WRLCK, 0, 30) + lock(one, F_OFD_SETLK, F_UNLCK, 10, 10));
  HOLDFAST_ASK(lock(two, F_OFD_SETLK, F_RDLCK, 5, 1));
  HOLDFAST_ASK(lock(two, F_OFD_SETLK, F_RDLCK, 10, 10));
  HOLDFAST_ASK(lock(two, F_OFD_GETLK, F_RDLCK, 15, 0));
  HOLDFAST_ASK(lock(one, F_SETLK, F_WRLCK, 50, 1) + lock(two, F_OFD_GETLK, F_RDLCK, 40, 0));
  HOLDFAST_ASK(::close(::dup(two)) + lock(two, F_OFD_GETLK, F_RDLCK, 40, 0));
}

char* map(int file, int protection, int flags, off_t offset = 0) {
  return reinterpret_cast<char*>(call(SYS_mmap, nullptr, 4096, protection, flags, file, offset));
}

void ask_about_mappings() {
  const int file = file_with("m", "abc");
  constexpr int kBoth = PROT_READ | PROT_WRITE;
  const auto result = [](const void* address) { return address == MAP_FAILED ? -1 : 0; };
  HOLDFAST_ASK(result(map(::open("m", O_WRONLY), PROT_READ, MAP_SHARED)));
  HOLDFAST_ASK(result(map(::open("m", O_RDONLY), kBoth, MAP_SHARED)));
  HOLDFAST_ASK(result(map(file, PROT_READ, MAP_SHARED, 1)));
  char* const shared = map(file, kBoth, MAP_SHARED);
  char* const seen = map(file, PROT_READ, MAP_SHARED);
  char* const own = map(file, kBoth, MAP_PRIVATE);
  shared[0] = 'X';
  own[1] = 'Y';
  HOLDFAST_ASK(::pread(file, bytes, 9, 0) == 3 && bytes[0] == 'X' && bytes[1] == 'b' &&
               *seen == 'X');
  HOLDFAST_ASK(::pwrite(file, "Z", 1, 2) == 1 && shared[2] == 'Z' && own[2] == 'c');
  HOLDFAST_ASK(call(SYS_msync, shared, 4096, MS_SYNC));
  HOLDFAST_ASK(call(SYS_msync, shared + 1, 1, MS_SYNC));
  HOLDFAST_ASK(call(SYS_mprotect, map(::open("m", O_RDONLY), PROT_READ, MAP_SHARED), 1, kBoth));
  HOLDFAST_ASK(call(SYS_madvise, shared, 4096, MADV_DONTNEED) + shared[0]);
  HOLDFAST_ASK(call(SYS_mincore, shared, 4096, bytes) + (bytes[0] & 1));
  HOLDFAST_ASK(call(SYS_mlock, shared, 1) + call(SYS_munlock, shared, 1));
  HOLDFAST_ASK(call(SYS_mlockall, MCL_FUTURE) + call(SYS_munlockall));
  // What is written through a mapping that has grown must be in the file when no mapping is left.
  const int grown = file_with("grown", "a");
  char* const small = map(grown, PROT_READ, MAP_SHARED);
  HOLDFAST_ASK(::ftruncate(grown, 8192) + ::mprotect(small, 4096, kBoth));
  char* const large = reinterpret_cast<char*>(call(SYS_mremap, small, 4096, 8192, MREMAP_MAYMOVE));
  large[5000] = 'L';
  HOLDFAST_ASK(call(SYS_munmap, large, 4096) + ::munmap(large + 4096, 4096));
  HOLDFAST_ASK(::pread(grown, bytes, 1, 5000) + bytes[0]);
  const long heap = call(SYS_brk, 0);
  HOLDFAST_ASK(call(SYS_brk, heap + 5000) - heap + call(SYS_brk, heap) - heap);
}

void ask_about_queues() {
  const auto file = static_cast<unsigned>(file_with("aio", "abc"));
  const auto buffer = reinterpret_cast<__u64>(bytes);
  iocb reading{.aio_data = 7, .aio_fildes = file, .aio_buf = buffer, .aio_nbytes = 9};
  iocb writing = reading;
  iocb wrong = reading;
  writing.aio_lio_opcode = IOCB_CMD_PWRITE;
  wrong.aio_fildes = 99;
  const std::array requests{&reading, &writing, &wrong};
  aio_context_t queue = 0;
  std::array<io_event, 2> done{};
  HOLDFAST_ASK(call(SYS_io_setup, 4, &queue));
  HOLDFAST_ASK(call(SYS_io_submit, queue, 3, requests.data()));
  HOLDFAST_ASK(call(SYS_io_submit, queue, 1, &requests[2]));
  HOLDFAST_ASK(call(SYS_io_getevents, queue, 2, 2, done.data()));
  HOLDFAST_ASK(done[0].data * 1000 + done[0].res * 10 + done[1].res);
  HOLDFAST_ASK(call(SYS_io_cancel, queue, &reading, done.data()));
  bool has_failed = false;
  std::thread waiting([&] { has_failed = call(SYS_io_getevents, queue, 1, 1, done.data()) == -1; });
  ::usleep(10'000);
  HOLDFAST_ASK(call(SYS_io_destroy, queue) + call(SYS_io_destroy, queue));
  waiting.join();
  HOLDFAST_ASK(has_failed);
}

}  // namespace

void ask_about_files() {
  for (const auto ask : {ask_about_opening,
                         ask_about_names,
                         ask_about_links,
                         ask_about_attributes,
                         ask_about_contents,
                         ask_about_locks,
                         ask_about_mappings,
                         ask_about_queues})
    ask();
}

}  // namespace holdfast::questions
