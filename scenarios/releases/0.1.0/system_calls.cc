// Release 0.1.0 writes its logs and tables with system calls, not through a port.  The linker sends
// those of the plug-in here (--wrap), and they reach simulated files only.

#include <cerrno>
#include <map>
#include <memory>
#include <string>

#include <fcntl.h>
#include <protocol/env/hash.h>
#include <real/ports/monotonic.h>
#include <real/server/log_sectors.h>
#include <sys/stat.h>

#include "scenarios/releases/0.1.0/parts.h"

namespace holdfast::plugged {
namespace {

struct Descriptor {
  Mount* mount = nullptr;
  // Follows renames.
  std::string path;
  std::unique_ptr<plug::File> file;
};

struct Kernel {
  std::map<std::string, Mount*> mounts;
  std::map<int, Descriptor> descriptors;
};

Kernel& kernel() {
  // lint: allow(static) system calls have no other context; it is empty between runs
  static Kernel one;
  return one;
}

Mount& mount_of(const std::string& path) {
  const auto found = kernel().mounts.find(path.substr(0, path.find('/', 1)));
  HOLDFAST_CHECK(found != kernel().mounts.end(), path);
  return *found->second;
}

plug::File& file_of(int descriptor) {
  return *kernel().descriptors.at(descriptor).file;
}

int result(int error) {
  if (error == 0) return 0;
  errno = error;
  return -1;
}

int open_file(const std::string& path, int flags) {
  Mount& mount = mount_of(path);
  const plug::Opening how = (flags & O_ACCMODE) == O_RDONLY ? plug::Opening::kRead
                            : (flags & O_TRUNC) != 0        ? plug::Opening::kEmpty
                                                            : plug::Opening::kKeep;
  if ((flags & O_CREAT) == 0 && !mount.files().exists(mount.within(path))) return result(ENOENT);
  std::unique_ptr<plug::File> file;
  if (const int error = mount.files().open(mount.within(path), how, &file); error != 0) {
    return result(error);
  }
  int number = 0;
  while (kernel().descriptors.contains(number))
    ++number;
  kernel().descriptors[number] = {.mount = &mount, .path = path, .file = std::move(file)};
  return number;
}

// The release asks for sizes, and whether a name still is that of a file that it has open.
int describe(const std::string& path, struct stat* found) {
  const Mount& mount = mount_of(path);
  std::uint64_t bytes = 0;
  const int error = mount.files().size(mount.within(path), &bytes);
  *found = {};
  found->st_size = static_cast<off_t>(bytes);
  found->st_ino = hash_bytes(path);
  return result(error);
}

int rename_file(const std::string& from, const std::string& to) {
  const Mount& mount = mount_of(from);
  const int error = mount.files().rename(mount.within(from), mount.within(to));
  for (auto& [number, descriptor] : kernel().descriptors)
    if (error == 0 && descriptor.path == from) descriptor.path = to;
  return result(error);
}

}  // namespace

Mount::Mount(std::shared_ptr<plug::Files> files) : files_(std::move(files)) {
  int number = 0;
  do {
    path_ = "/disk" + std::to_string(number++);
  } while (!kernel().mounts.emplace(path_, this).second);
}

Mount::~Mount() {
  std::erase_if(kernel().descriptors, [&](const auto& each) { return each.second.mount == this; });
  kernel().mounts.erase(path_);
}

// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming): the linker's names
extern "C" {

int __wrap_open(const char* path, int flags, ...) {
  return open_file(path, flags);
}

int __wrap_close(int descriptor) {
  return result(kernel().descriptors.erase(descriptor) == 1 ? 0 : EBADF);
}

ssize_t __wrap_pread(int descriptor, char* to, std::size_t bytes, off_t at) {
  std::size_t got = 0;
  const int error = file_of(descriptor).read(static_cast<std::uint64_t>(at), bytes, to, &got);
  const Descriptor& open = kernel().descriptors.at(descriptor);
  const bool is_cut = error == 0 && at == 0 && got > 0 && got < real::kSectorBytes;
  if (is_cut && open.path.ends_with(".log")) open.mount->note_misleading();
  return error == 0 ? static_cast<ssize_t>(got) : result(error);
}

ssize_t __wrap_pwrite(int descriptor, const char* from, std::size_t bytes, off_t at) {
  const int error = file_of(descriptor).write(static_cast<std::uint64_t>(at), {from, bytes});
  return error == 0 ? static_cast<ssize_t>(bytes) : result(error);
}

int __wrap_fdatasync(int descriptor) {
  return result(file_of(descriptor).sync());
}

int __wrap_ftruncate(int descriptor, off_t bytes) {
  return result(file_of(descriptor).truncate(static_cast<std::uint64_t>(bytes)));
}

int __wrap_sync_file_range(int descriptor, off_t from, off_t bytes, unsigned) {
  const auto begin = static_cast<std::uint64_t>(from);
  return result(file_of(descriptor)
                    .write_back(begin,
                                begin + static_cast<std::uint64_t>(bytes),
                                holdfast::plug::WriteBack::kFinish));
}

int __wrap_stat(const char* path, struct stat* found) {
  return describe(path, found);
}

int __wrap_fstat(int descriptor, struct stat* found) {
  return describe(std::string(kernel().descriptors.at(descriptor).path), found);
}

int __wrap_rename(const char* from, const char* to) {
  return rename_file(from, to);
}

int __wrap_unlink(const char* path) {
  const Mount& mount = mount_of(path);
  return result(mount.files().remove(mount.within(path)));
}
}

// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming): the linker's names

}  // namespace holdfast::plugged

// Only SyncGaps asks.  While no time passes, a table never waits for a gap between syncs.
holdfast::Instant holdfast::real::monotonic_now() {
  return {};
}
