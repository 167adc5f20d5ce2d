#include "real/disk/ballast.h"

#include <cerrno>
#include <mutex>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "real/disk/machine_files.h"
#include "real/wire/descriptor.h"

namespace holdfast::real {
namespace {

int allocate(const std::string& path, std::uint64_t bytes) {
  const Descriptor file = open_descriptor(path, O_RDWR | O_CREAT);
  if (!file.is_open()) return errno;
  // Unlike fallocate(), this call writes the blocks if the file system cannot just reserve them.
  return ::posix_fallocate(file.get(), 0, static_cast<off_t>(bytes));
}

}  // namespace

Ballast::Ballast(std::string path, Journal& journal)
    : BallastKeeper(machine_files(), allocate, std::move(path), journal) {}

void Ballast::give_up_for(const std::string& file) {
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  give_up(machine_files(), file);
}

}  // namespace holdfast::real
