#include "real/disk/disk_watch.h"

#include <utility>

#include <sys/statvfs.h>

namespace holdfast::real {

DiskWatch::FreeBytes DiskWatch::free_bytes_of(std::string directory) {
  return [directory = std::move(directory)]() -> std::optional<std::uint64_t> {
    struct statvfs status {};
    // A file system that does not know its size, such as ramfs, reports 0 blocks in all.
    if (::statvfs(directory.c_str(), &status) != 0 || status.f_blocks == 0) return std::nullopt;
    return std::uint64_t{status.f_bavail} * status.f_frsize;
  };
}

}  // namespace holdfast::real
